/**
 * `npm run screenshots`: makes the pictures in docs/screens. Three scripted users chat in real terminal windows on a
 * temporary cluster, and one user's screen is saved. Between runs, only the times of day, the assignment of clients to
 * servers and the duration of a failover differ.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { addPagerService, busyNight } from '../test/e2e/busy-night';
import { ChatWindow, F2 } from '../test/support/harness/chat-window';
import { Cluster, synod } from '../test/support/harness/cluster';
import { freePorts } from '../test/support/harness/ports';
import { closeAll, closedLater } from '../test/support/harness/programs';
import { recordDemo } from './record-demo';
import { screenSvg } from './screen-svg';
import { shootWebApp } from './web-pictures';

const FOLDER = path.join(__dirname, '..', 'docs', 'screens');
const TYPING_MS = 300;
/** How long to wait for a read marker to reach the servers, and for the unread counts on screen to be updated. */
const READ_MS = 1500;
const ESCAPE = '\u001b';
const CTRL_O = '\u000f';
const SIZE = { columns: 110, rows: 26 };
/** Wide enough for a thread beside its room. */
const THREAD_COLUMNS = 130;
/** The fewest rows at which the On call screen shows the schedules' timelines. More rows would only add warnings. */
const ON_CALL_SIZE = { ...SIZE, rows: 19 };
/** How long ago the alerts on the On call screen began. */
const ALERT_AGE_MS = 4 * 60_000;

/** The conversation after the alert. Each step has the speaker, their input, and what Alice's screen must then show. */
const TALK = [
  ['bob', '@alice this began with the last deploy. Can you look?', /Can you look/],
  ['alice', 'On it. The new query scans all of `orders`, so it needs an **index**:', /it needs an/],
  [
    'alice',
    '```sql\rCREATE INDEX CONCURRENTLY orders_by_customer\r  ON orders (customer_id, created_at DESC);\r```',
    /DESC/,
  ],
  ['carol', '/reply #2 Should we roll back in the meantime?', /1 reply/],
  ['bob', '/reply #2 No need, the index takes two minutes to build.', /2 replies/],
  ['carol', 'That did it, p99 is 80 ms: https://grafana.example.org/d/checkout', /d\/checkout/],
  ['bob', '/react tada', /🎉/],
  ['alice', '/react rocket', /🚀/],
  ['bob', 'For the review on Friday:', /Friday/],
  ['bob', '- [x] add the index', /add the index/],
  ['bob', '- [ ] run `EXPLAIN` on new queries in CI', /EXPLAIN/],
] as const;

async function run(): Promise<void> {
  mkdirSync(FOLDER, { recursive: true });
  writeFileSync(path.join(FOLDER, 'demo.svg'), await recordDemo());
  const cluster = await Cluster.start();
  const windows = new Map<string, ChatWindow>();
  try {
    for (const nick of ['alice', 'bob', 'carol']) {
      const window = new ChatWindow({ config: cluster.config, folder: cluster.folder, nick, ...SIZE });
      windows.set(nick, window);
      await window.until(new RegExp(`-- ${nick} has joined`));
    }
    await shoot(cluster, windows);
  } finally {
    await Promise.all([...windows.values()].map((window) => window.dispose()));
    await cluster.stop();
  }
  await shootOnCall();
  await shootWebApp(FOLDER);
}

async function shoot(cluster: Cluster, windows: ReadonlyMap<string, ChatWindow>): Promise<void> {
  const alice = windows.get('alice');
  const bob = windows.get('bob');
  if (!alice || !bob) return;
  alice.say('/topic Production, and who looks after it');
  await alice.until(/set the topic/);
  const SYNOD_TOKEN = await addBot(cluster);
  const post = (...flags: string[]) =>
    synod(['post', '--config', cluster.config, ...flags], '', { ...process.env, SYNOD_TOKEN });
  await post(
    '--alert',
    'checkout',
    '--severity',
    'critical',
    '--urgent',
    'Checkout is slow\n@alice p99 is 2.4 s, and the limit is 500 ms',
  );
  await alice.until(/FIRING.*Ctrl-O/s);
  alice.write(CTRL_O);
  await alice.until(/acknowledged by alice/);
  for (const [nick, line, seen] of TALK) {
    // Type the lines one by one, because the window would treat several at once as a paste.
    for (const part of line.split('\r')) {
      windows.get(nick)?.say(part);
      await sleep(TYPING_MS);
    }
    await alice.until(seen);
  }
  alice.say('/create plans');
  await alice.until(/┬ #plans/);
  alice.say('/private on');
  await alice.until(/#plans ◆/);
  alice.say('/join lobby');
  bob.say('/msg alice thanks for the quick fix');
  await alice.until(/@bob +1 !1/);
  windows.get('carol')?.write('go');
  await alice.until(/carol is typing/);
  save('conversation', alice);
  alice.resize(THREAD_COLUMNS);
  alice.say('/thread #2');
  await alice.until(/No need/);
  alice.say('It is built. @carol can you check the dashboard?');
  await alice.until(/3 replies --/);
  await sleep(READ_MS);
  save('thread', alice);
  alice.write(ESCAPE);
  alice.resize(SIZE.columns);
  await sleep(TYPING_MS);
  const served = await alice.server();
  alice.write(F2);
  await alice.until(/all 3 servers/);
  await cluster.signal(`server ${served}`, 'SIGKILL');
  await alice.until(/reconnected after/);
  // Take the picture when a new leader has been elected, and before the killed server has restarted.
  await alice.until(/stops posting ─(?=.*server \d leader).*silent \d+ s.*up to date/s);
  save('cluster', alice);
}

/** Takes the picture of the On call screen, as Maya sees it when she is paged during a bad night. */
async function shootOnCall(): Promise<void> {
  const cluster = await Cluster.create({ servers: 1 });
  try {
    await addPagerService(cluster);
    cluster.fastClock(1, false)(-ALERT_AGE_MS);
    cluster.startAll();
    const port = await freePorts(1);
    await Promise.all([cluster.untilServing(), cluster.startGateway('--web-port', String(port))]);
    const { maya } = await busyNight(cluster, port);
    const flags = [String((await maya.command('/devices add')).link)];
    const window = new ChatWindow({
      config: cluster.config,
      folder: cluster.folder,
      nick: 'maya',
      flags,
      ...ON_CALL_SIZE,
    });
    closedLater({ close: () => window.dispose() });
    await window.until(/up to date/);
    window.say('/oncall');
    await window.until(/3 alerts are paging you.*@oncall +YOU /s);
    await sleep(READ_MS);
    save('on-call', window);
  } finally {
    await closeAll();
    await cluster.stop();
  }
}

/** Creates the bot that fires the alert, and returns its token. */
async function addBot(cluster: Cluster): Promise<string> {
  const owner = cluster.client('dave');
  await owner.joined();
  return owner.add('bot', 'monitor');
}

function save(name: string, window: ChatWindow): void {
  writeFileSync(path.join(FOLDER, `${name}.svg`), screenSvg(window.terminal, `The chat window: ${name}`));
  process.stdout.write(`docs/screens/${name}.svg\n`);
}

run().catch((error: Error) => {
  process.stderr.write(`screenshots: ${error.message}\n`);
  process.exitCode = 1;
});
