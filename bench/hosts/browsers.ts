/** A Chromium or Firefox tab at the "office" site of network.ts, with its own profile that trusts the test CA. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { WebSocket } from 'ws';
import { CHROMIUM, findProgram } from '../../test/support/harness/browser';
import { ROOT_CERTIFICATE, start, until } from './install';
import { shell } from './network';

export const FIREFOX = ['firefox-esr', 'firefox'].map(findProgram).find(Boolean);

export interface Tab {
  /** Navigates the tab to a URL, without waiting for the page to load. */
  open(url: string): Promise<unknown>;
  /** Runs a script in the tab. @returns the value of its last expression, which must be a string, a number, a boolean or undefined */
  evaluate(script: string): Promise<unknown>;
}

export type Launch = (name: string, home: string) => Promise<Tab>;

function trustCa(database: string): Promise<string> {
  return shell(`mkdir -p ${database}; certutil -A -d sql:${database} -n pebble -t C,, -i ${ROOT_CERTIFICATE}`);
}

/** Starts Chromium with the profile in this folder, which may have been used before. */
export async function startChromium(home: string) {
  await trustCa(`${home}/.pki/nssdb`);
  const { chromium } = await import('playwright-core');
  const context = await chromium.launchPersistentContext(`${home}/profile`, {
    executablePath: findProgram('chromium-headless-shell') ?? String(CHROMIUM),
    args: ['--disable-gpu'],
    env: { ...process.env, HOME: home },
    viewport: { width: 800, height: 600 },
    reducedMotion: 'reduce',
  });
  return context.pages()[0] ?? (await context.newPage());
}

export const launchChromium: Launch = async (_, home) => {
  const page = await startChromium(home);
  return { open: (url) => page.goto(url, { waitUntil: 'commit' }), evaluate: (script) => page.evaluate(script) };
};

/** Starts Firefox and controls it with WebDriver BiDi. Playwright is not used, because it works only with its own build of Firefox. */
export const launchFirefox: Launch = async (name, home) => {
  await trustCa(`${home}/profile`);
  // Turn off the DNS cache, so that the tab's origin resolves to the host that is about to fail.
  const preferences = ['network.dnsCacheExpiration', 'network.dnsCacheExpirationGracePeriod'];
  writeFileSync(`${home}/profile/user.js`, preferences.map((one) => `user_pref("${one}", 0);\n`).join(''));
  const flags = ['--headless', '--window-size=800,600', '--remote-debugging-port=0', '--profile', `${home}/profile`];
  let output = '';
  start(name, 'office', [String(FIREFOX), ...flags]).stderr.on('data', (data) => {
    output += data;
  });
  const socket = new WebSocket(`${await until(name, () => /ws:\S+/.exec(output)?.[0])}/session`).setMaxListeners(0);
  await once(socket, 'open');
  socket.on('message', (data) => {
    const response = JSON.parse(String(data));
    socket.emit(`response ${response.id}`, response);
  });
  let lastId = 0;
  const call = async (method: string, params: object) => {
    const id = ++lastId;
    socket.send(JSON.stringify({ id, method, params }));
    const [{ result, message }] = await once(socket, `response ${id}`);
    if (!result || result.exceptionDetails) throw new Error(`${method}: ${message ?? result.exceptionDetails.text}`);
    return result;
  };
  await call('session.new', { capabilities: {} });
  const { context } = await call('browsingContext.create', { type: 'tab' });
  return {
    open: (url) => call('browsingContext.navigate', { context, url, wait: 'none' }),
    evaluate: async (expression) =>
      (await call('script.evaluate', { expression, target: { context }, awaitPromise: false })).result.value,
  };
};
