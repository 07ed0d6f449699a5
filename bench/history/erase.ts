/** `npm run bench:erase`: what it costs to erase the first message of a long history, and to read pages whose messages have changed. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Command as Options } from 'commander';
import type { Command } from '../../src/chat/commands';
import type { ClientEvent } from '../../src/client/session/events';
import { endWith, progress } from '../../test/harness/command';
import { figure } from '../../test/harness/figures';
import { BenchCluster } from '../lib/cluster';
import { temporaryFolder } from '../lib/folders';
import { fill, SECRET } from './fill';

const ROOM = 'room-0';
const PAGE_MESSAGES = 100;
/** On a changed page, one in this many messages is edited, and another gets a reaction. */
const CHANGED_EVERY = 10;
const TURNS = 600;
const PAGE_PAUSE_MS = 3;

const { messages } = new Options('bench:erase')
  .description('Measures erasing and changed pages, on a cluster of its own on this machine.')
  .option('--messages <n>', 'how many messages follow the one that is erased', Number, 1_000_000)
  .parse()
  .opts<{ messages: number }>();

endWith(run());

async function run(): Promise<void> {
  const cluster = await BenchCluster.create({ servers: 3, storage: 'disk' });
  try {
    const folder = path.join(temporaryFolder('bench'), 'history');
    await fill(cluster.config, { messages, size: 100, rooms: 10, folder, progress, firstKey: cluster.firstKey });
    await cluster.serve();
    await measure(cluster);
  } finally {
    await cluster.stop();
  }
}

async function measure(cluster: BenchCluster): Promise<void> {
  let onEvent: (event: ClientEvent) => void = () => {};
  const client = cluster.client('filler-0', (event) => onEvent(event));
  const next = (type: ClientEvent['type'], act: () => void) =>
    new Promise<number>((resolve, reject) => {
      const startedAt = performance.now();
      onEvent = (event) => {
        if (event.type === 'error') reject(new Error(event.message));
        if (event.type === type) resolve(performance.now() - startedAt);
      };
      act();
    });
  const does = (command: Command) => next('ack', () => client.post(command, 'id'));
  // The third page of the room is changed, and the fifth is not.
  for (let index = 2 * PAGE_MESSAGES + 1; index <= 3 * PAGE_MESSAGES; index += CHANGED_EVERY) {
    await does({ type: 'edit', room: ROOM, index, text: 'x'.repeat(100) });
    await does({ type: 'react', room: ROOM, index: index + 1, emoji: '👍', on: true });
  }
  const filesOf = (id: number) =>
    ['history', 'snapshots', 'parts', 'journal'].flatMap((kind) =>
      readdirSync(path.join(cluster.dataDir(id), kind)).map((name) => path.join(cluster.dataDir(id), kind, name)),
    );
  const before = new Set(filesOf(1));
  const hasSecret = (id: number) => filesOf(id).some((file) => readFileSync(file).includes(SECRET));
  if (!hasSecret(1)) throw new Error('the secret is in no file to begin with');
  const erasedMs = await next('erased', () => client.post({ type: 'delete', room: ROOM, index: 1 }));
  const written = filesOf(1).filter((file) => !before.has(file));
  const writtenMb = written.reduce((sum, file) => sum + statSync(file).size, 0) / 1e6;
  progress('searching all files');
  if ([1, 2, 3].some(hasSecret)) throw new Error('the secret is still in a file');
  const times = { plain: [] as number[], changed: [] as number[] };
  for (let turn = 0; turn < TURNS; turn += 1) {
    for (const [which, page] of [
      ['plain', 5],
      ['changed', 3],
    ] as const) {
      const query = { type: 'history', room: ROOM, before: page * PAGE_MESSAGES + 1, limit: PAGE_MESSAGES } as const;
      times[which].push(await next('history', () => client.sendQuery(query)));
      await sleep(PAGE_PAUSE_MS);
    }
  }
  client.dispose();
  const [plain, changed] = [figure(times.plain, 2).median, figure(times.changed, 2).median];
  process.stdout.write(
    `a line ${messages.toLocaleString('en')} messages back: erased on 3 servers after ${(erasedMs / 1000).toFixed(1)} s; ` +
      `each wrote ${writtenMb.toFixed(1)} MB\n` +
      `a page of ${PAGE_MESSAGES} messages that far back: ${plain} ms; with 10 edits and 10 reactions: ${changed} ms, ratio ${(changed / plain).toFixed(2)}\n`,
  );
}
