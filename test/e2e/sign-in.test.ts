/** Signing in, in a real browser. All tests share one closed cluster of three servers with two gateways, so each uses its own nicks. */

import type { Page } from 'playwright-core';
import { freePorts } from '../../bench/lib/ports';
import {
  cluster,
  enter,
  inspect,
  invite,
  join,
  openSettings,
  PHONE,
  ports,
  press,
  say,
  sees,
  sharedCluster,
  visit,
} from './browser';

/** The URLs of the two gateways. Passkeys need a host name. */
let first: string;
let second: string;

const testSignIn = sharedCluster({ servers: 3, closed: true }, async () => {
  const port = await freePorts(2);
  [first, second] = [`http://localhost:${ports.web}`, `http://localhost:${port}`];
  cluster.start('gateway 2', ['gateway', '--port', String(port + 1), '--web-port', String(port)]);
  await cluster.untilLogged('gateway 2', /gateway is ready/);
});

const signedInAs = (page: Page, nick: string) => sees(page, nick, 'nav');

/** Clears what the present site has stored, and opens `url`. */
async function clearAndOpen(page: Page, url: string): Promise<void> {
  const { origin } = new URL(page.url());
  const devTools = await page.context().newCDPSession(page);
  await page.goto(`${origin}/version`);
  await devTools.send('Storage.clearDataForOrigin', { origin, storageTypes: 'all' });
  await page.goto(url);
}

async function enterCode(page: Page, code: string): Promise<void> {
  await page.getByLabel('Link or code').fill(code);
  await press(page, 'Continue');
}

testSignIn(
  'a passkey signs in a cleared browser at another gateway, and one that signed out, until it is removed',
  async () => {
    const page = await enter(await invite('paula', '--url', first));
    const devTools = await page.context().newCDPSession(page);
    await devTools.send('WebAuthn.enable');
    await devTools.send('WebAuthn.addVirtualAuthenticator', {
      options: {
        protocol: 'ctap2',
        transport: 'internal',
        hasResidentKey: true,
        hasUserVerification: true,
        isUserVerified: true,
      },
    });
    await press(page, 'Create a passkey');
    await sees(page, 'Passkey created.', 'body');

    await clearAndOpen(page, second);
    await sees(page, /Ask an admin/, 'main');
    await inspect(page, 'signed-out');
    await press(page, 'Sign in with a passkey');
    await signedInAs(page, 'paula');

    await page.fill('textarea', 'half a thought');
    await openSettings(page, 'Sign out');
    await press(page.locator('.manage'), 'Sign out');
    await sees(page, 'You have signed out.', 'main');
    expect(await page.evaluate('Object.keys(localStorage)')).toEqual(['greeting']);
    await press(page, 'Sign in with a passkey');
    await openSettings(page, 'Devices');
    await press(page, /^Remove: passkey/);
    await press(page, 'Remove');
    await page.getByText(/^passkey from/).waitFor({ state: 'detached' });

    await page.goto(first);
    await press(page, 'Sign in with a passkey');
    await sees(page, /This passkey was removed/, 'main');
  },
);

testSignIn("a recovery code works once, and the next person at a browser gets nothing of the last one's", async () => {
  const [link, nextLink] = await Promise.all([invite('rita', '--url', first), invite('rolf', '--url', first)]);
  const lost = await enter(link, PHONE);
  await press(lost, 'Get a recovery code');
  const code = await lost.locator('.offer code').innerText();
  await inspect(lost, 'recovery-code');
  await lost.fill('textarea', 'half a thought');

  const page = await visit(second);
  await enterCode(page, code.toLowerCase());
  await signedInAs(page, 'rita');
  await sees(page, 'Get a recovery code', '.offer');
  await say(page, '/devices remove Chrome on Linux');
  await sees(lost, /rita has removed this device/, 'main');
  await enterCode(lost, code);
  await sees(lost, /has already been used/, 'main');

  await enterCode(lost, nextLink);
  await sees(await join(lost), 'Get a recovery code', '.offer');
  expect(await lost.inputValue('textarea')).toBe('');
});
