/**
 * `npm run screenshots`: three people at real windows on a cluster of their own; what one of them sees becomes the
 * pictures in docs/screens. From one time to the next only these differ: the times of the day, which server serves whom,
 * and how long a failover takes.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ChatWindow, F2 } from '../test/support/harness/chat-window';
import { Cluster } from '../test/support/harness/cluster';
import { recordDemo } from './record-demo';
import { screenSvg } from './screen-svg';
import { shootWebApp } from './web-pictures';

const FOLDER = path.join(__dirname, '..', 'docs', 'screens');
const TYPING_MS = 300;
/** Long enough for a read marker to reach the servers, and for the counts to follow. */
const READ_MS = 1500;
const ESCAPE = '\u001b';
const SIZE = { columns: 120, rows: 24 };

/** Who enters what, in this order, and what Alice sees then. */
const TALK = [
  ['bob', 'morning. who took server 3 down last night?', /bob: morning/],
  ['alice', 'nobody did: `kill -9`, on **porpose**', /\d:\d\d +alice: nobody/],
  ['alice', 's/porpose/purpose/', /purpose \(edited/],
  ['carol', '/reply #2 and nobody here noticed', /1 reply/],
  ['bob', '/reply #2 how long did the failover take?', /2 replies/],
  ['bob', '/react heart', /❤/],
  ['carol', 'the password for staging is tulip-4711', /tulip/],
  ['carol', '/delete', /\(deleted/],
  ['bob', '@alice shall I try it with yours? ```\rnpm run status\rkill -9 $PID\r```', /│ kill -9/],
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
      await window.until(new RegExp(`^.*│.*${nick} has joined`, 'm'));
    }
    await shoot(cluster, windows);
  } finally {
    await Promise.all([...windows.values()].map((window) => window.dispose()));
    await cluster.stop();
  }
  await shootWebApp(FOLDER);
}

async function shoot(cluster: Cluster, windows: ReadonlyMap<string, ChatWindow>): Promise<void> {
  const [alice, bob] = [windows.get('alice'), windows.get('bob')];
  if (!alice || !bob) return;
  alice.say('/topic what a majority agreed on');
  await alice.until(/set the topic/);
  for (const [nick, line, seen] of TALK) {
    // One by one, as several lines at once would be a paste.
    for (const part of line.split('\r')) {
      windows.get(nick)?.say(part);
      await sleep(TYPING_MS);
    }
    await alice.until(seen);
  }
  alice.say('/create plans');
  await alice.until(/^ #plans/);
  alice.say('/private on');
  await alice.until(/#plans ◆/);
  alice.say('/join lobby');
  bob.say('/msg alice do you see it, too?');
  await alice.until(/@bob +1 !1/);
  windows.get('carol')?.write('go');
  await alice.until(/carol is typing/);
  save('conversation', alice);
  alice.say('/thread #2');
  await alice.until(/how long did/);
  alice.say('the window says so when it happens. @bob try it');
  await alice.until(/3 replies --/);
  await sleep(READ_MS);
  save('thread', alice);
  alice.write(ESCAPE);
  await sleep(TYPING_MS);
  const served = await alice.server();
  alice.write(F2);
  await alice.until(/all 3 servers/);
  await cluster.signal(`server ${served}`, 'SIGKILL');
  await alice.until(/reconnected after/);
  // Once there is a leader again, and before the killed server is back.
  await alice.until(/stops posting ─.*silent \d+ s.*up to date/s);
  save('cluster', alice);
}

function save(name: string, window: ChatWindow): void {
  writeFileSync(path.join(FOLDER, `${name}.svg`), screenSvg(window.terminal, `The chat window: ${name}`));
  process.stdout.write(`docs/screens/${name}.svg\n`);
}

run().catch((error: Error) => {
  process.stderr.write(`screenshots: ${error.message}\n`);
  process.exitCode = 1;
});
