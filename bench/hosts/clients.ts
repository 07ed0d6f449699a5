/**
 * The kinds of clients whose outages `bench:hosts` measures. Their messages are numbered from 0, and begin with the number, as in `m17`.
 */
import { appendFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from '../../test/faults/chaos/tools';
import type { ClientEvent } from '../../test/support/harness/json-client';
import { type Launch, launchChromium, launchFirefox, type Tab } from './browsers';
import { ROOT_CERTIFICATE, SYNOD, start, synod, until } from './install';
import type { Site } from './network';

/** The interval between a client's messages. Outages cannot be measured more precisely than this. */
export const TICK_MS = 250;
/**
 * The room in which the bystander posts and all read-only clients read. The bystander is a client that is kept away from the failing host.
 * Every other client posts in a room of its own.
 */
export const LOBBY = 'lobby';

export interface Client {
  readonly name: string;
  /**
   * When the client finished with each message (`Date.now`), by message number. A posting client finishes when its post is confirmed. A
   * read-only client finishes when it shows the post that the bystander sent under that number.
   */
  readonly doneMs: Map<number, number>;
  /** Posts a message. Absent if the client only reads. */
  readonly send?: (number: number, text: string) => void;
  /**
   * The client's home folder. It appears in the client's command line, and so identifies the client's TCP connections. Absent if the client
   * makes a new connection for each message.
   */
  readonly home?: string;
  /** Set for a browser. A tab with the role `opens` is closed before each fault, and opened when the fault begins. */
  readonly tab?: { readonly page: Tab; readonly role: Role; readonly screen: Screen };
}

/**
 * What a browser tab has displayed: the names of the pictures that loaded, and the numbers of messages that were skipped or shown twice.
 */
type Screen = Readonly<Record<'pictures' | 'lost' | 'doubled', Set<string | number>>>;

type Role = 'writes' | 'reads' | 'opens';
type Create = (name: string, admin: Terminal) => Promise<Client>;

export const CLIENTS: Readonly<Record<string, Create>> = {
  terminal: async (name, admin) => openTerminal(name, 'office', await admin.invite(name), name),
  'terminal-443': async (name, admin) => openTerminal(name, 'hotel', await admin.invite(name), name),
  'chromium-writes': tab(launchChromium, 'writes'),
  'firefox-writes': tab(launchFirefox, 'writes'),
  'chromium-reads': tab(launchChromium, 'reads'),
  'firefox-reads': tab(launchFirefox, 'reads'),
  'chromium-opens': tab(launchChromium, 'opens'),
  'firefox-opens': tab(launchFirefox, 'opens'),
  webhook: addWebhook,
};

export type Terminal = Awaited<ReturnType<typeof openTerminal>>;

/** Opens the "bystander": the admin's terminal client, which no fault hits because its site ("home") never uses the failing host. */
export async function openBystander(): Promise<Terminal> {
  const [link = ''] = /https:\S+/.exec(await synod('people', 'recover', 'ann', '--server-key')) ?? [];
  return openTerminal('bystander', 'home', link, LOBBY);
}

/** Runs `synod chat LINK --json`. */
async function openTerminal(name: string, site: Site, link: string, room: string) {
  const home = path.resolve('homes', name);
  const identity = path.join(home, 'identity.pem');
  const command = [SYNOD, 'chat', link, '--json', '--room', room, '--connect-timeout', '60'];
  const env = { NODE_EXTRA_CA_CERTS: ROOT_CERTIFICATE };
  const child = start(name, site, [...command, '--identity', identity], env);
  const doneMs = new Map<number, number>();
  const events: ClientEvent[] = [];
  createInterface({ input: child.stdout }).on('line', (line) => {
    const event: ClientEvent = JSON.parse(line);
    if (event.type === 'ack') doneMs.set(Number(event.id), Date.now());
    else if (event.type !== 'message') events.push(event);
  });
  child.stdin.on('error', () => {}); // If the client has exited, its messages are reported as lost.
  const write = (input: object) => child.stdin.write(`${JSON.stringify(input)}\n`);
  const linkFor = async (input: { type: string; nick: string; room?: string }) => {
    write({ ...input, id: input.nick });
    return String(
      (await until(`a link for ${input.nick}`, () => events.find((e) => e.id === input.nick && e.link))).link,
    );
  };
  await until(`${name} to connect`, () => events.some(({ type }) => type === 'welcome'));
  return {
    name,
    home,
    identity,
    doneMs,
    send: (id: number, text: string) => void write({ type: 'post', id, room, text }),
    invite: (nick: string) => linkFor({ type: 'invite-person', nick }),
    addWebhook: (nick: string) => {
      write({ type: 'join', room: nick, create: true });
      return linkFor({ type: 'add-webhook', nick, room: nick });
    },
  };
}

async function addWebhook(name: string, admin: Terminal): Promise<Client> {
  const url = await admin.addWebhook(name);
  const doneMs = new Map<number, number>();
  const send = (number: number, text: string) => {
    const flags = ['-fsS', '-m', '10', '--retry', '3', '--cacert', ROOT_CERTIFICATE];
    run('curl', [...flags, '-H', `Idempotency-Key: m${number}`, '-d', text, url]).then(
      () => doneMs.set(number, Date.now()),
      ({ message }) => appendFileSync(`logs/${name}.log`, `${message}\n`),
    );
  };
  return { name, doneMs, send };
}

/**
 * A browser script that scrolls the room to its end, and returns what has appeared since the last call, as JSON rows of kind, value and
 * time.
 */
const TAKE_NEWS = `if (!window.news) {
    window.news = [];
    const note = (kind, value) => news.push([kind, value, Date.now()]);
    const look = () => {
      const texts = [...document.querySelectorAll('article.message .text')];
      const numbers = texts.flatMap(({ textContent }) => textContent.match(/(?<=^m)\\d+/) ?? []).map(Number);
      for (let at = 1; at < numbers.length; at += 1) {
        if (numbers[at] <= numbers[at - 1]) note('doubled', numbers[at]);
        for (let missing = numbers[at - 1] + 1; missing < numbers[at]; missing += 1) note('lost', missing);
      }
      note('latest', numbers.at(-1) ?? -1);
    };
    new MutationObserver(look).observe(document, { childList: true, subtree: true });
    document.addEventListener('load', ({ target }) => target.naturalWidth && note('pictures', target.alt), true);
    look();
  }
  document.querySelector('.to-end')?.click();
  JSON.stringify(news.splice(0))`;

export const submit = (text: string) => `{
    const input = Object.assign(document.querySelector('textarea'), { value: ${JSON.stringify(text)} });
    input.dispatchEvent(new Event('input'));
    input.form.requestSubmit();
  }`;

function tab(launch: Launch, role: Role): Create {
  return async (name, admin) => {
    const home = path.resolve('homes', name);
    const page = await launch(name, home);
    const isIn = (room: string) => `Boolean(document.querySelector('textarea[aria-label$="${room}"]'))`;
    await page.open(await admin.invite(name));
    await until(`${name} to join`, () =>
      page.evaluate(`document.querySelector('.ending button')?.click(); ${isIn(LOBBY)}`),
    );
    await until(`the service worker of ${name}`, () => page.evaluate('Boolean(navigator.serviceWorker.controller)'));
    const screen: Screen = { pictures: new Set(), lost: new Set(), doubled: new Set() };
    const client = { name, home, tab: { page, role, screen }, doneMs: new Map<number, number>() };
    void collectNews(page, client.doneMs, screen);
    if (role !== 'writes') return client;
    await page.evaluate(submit(`/create ${name}`));
    await until(`the room of ${name}`, () => page.evaluate(isIn(name)));
    // A message that cannot be typed is reported as lost.
    return { ...client, send: (_, text) => void page.evaluate(submit(text)).catch(() => {}) };
  };
}

async function collectNews(page: Tab, doneMs: Map<number, number>, screen: Screen): Promise<never> {
  for (; ; await sleep(TICK_MS)) {
    const news = await page.evaluate(TAKE_NEWS).catch(() => '[]'); // Evaluating fails while the tab navigates.
    for (const [kind, value, timeMs] of JSON.parse(String(news))) {
      // A tab renders only the newest messages of a room. So once it shows a message, count all earlier messages as shown too.
      if (kind === 'latest') while (doneMs.size <= value) doneMs.set(doneMs.size, timeMs);
      else screen[kind as keyof Screen].add(value);
    }
  }
}
