/** The web app at an address that is no longer the chat's URL. */
import { freePorts } from '../support/harness/ports';
import { cluster, enter, invite, join, press, say, sees, sharedCluster } from './browser';

let port: number;

async function configure(): Promise<void> {
  port = await freePorts(2);
  cluster.configure((written) => Object.assign(written, { url: `http://localhost:${port}` }));
}

const testMoved = sharedCluster({ closed: true, configure }, async () => {
  cluster.start('gateway 2', ['gateway', '--port', String(port + 1), '--web-port', String(port)]);
  await cluster.untilLogged('gateway 2', /gateway is ready/);
});

testMoved("after the chat's URL changes, a browser signs in at the new one as the same person", async () => {
  const page = await enter(await invite('paula'));
  await say(page, 'before the move');
  await sees(page, `This chat is now at localhost:${port}.`, 'main');
  await press(page, 'Sign in there');
  await join(page);
  await sees(page, 'paula', 'nav');
  await sees(page, 'before the move');
  await sees(page, 'Create a passkey', 'main');
  expect(new URL(page.url()).host).toBe(`localhost:${port}`);
});
