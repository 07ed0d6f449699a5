/** `npm run bench:search`: how long a search takes, and what searches and files cost those who talk meanwhile. */
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Command as Options } from 'commander';
import { ChatSession } from '../../src/client/session/chat-session';
import { BenchCluster } from '../lib/cluster';
import { endWith, progress } from '../lib/command';
import { temporaryFolder } from '../lib/folders';
import { fill } from './fill';

const TURNS = 100;
const FILE_BYTES = 25 * 1024 * 1024;
/** Somebody posts so often, and somebody else searches so often. Milliseconds. */
const POST_MS = 10;
const SEARCH_MS = 100;
/** Each load lasts about as long as a file takes, and all take so many turns. */
const LOAD_MS = 6000;
const LOAD_TURNS = 3;

const { messages, servers } = new Options('bench:search')
  .description('Measures the search and files, on a cluster of its own on this machine.')
  .option('--messages <n>', 'how many messages there are, in 100 rooms', Number, 1_000_000)
  .option('--servers <n>', 'how many servers; each builds its own index', Number, 3)
  .parse()
  .opts<{ messages: number; servers: number }>();

const say = (line: string) => process.stdout.write(`${line}\n`);
const quantile = (times: readonly number[], share: number) =>
  times.toSorted((a, b) => a - b)[Math.floor(share * times.length)] ?? 0;

endWith(run());

async function run(): Promise<void> {
  const cluster = await BenchCluster.create({ servers, storage: 'disk' });
  try {
    const [folder, text] = ['history', 'text'].map((name) => path.join(temporaryFolder('bench'), name)) as [
      string,
      string,
    ];
    let sample = '';
    const onTexts = (texts: readonly string[]) => {
      appendFileSync(text, `${texts.join('\n')}\n`);
      sample ||= texts[1] ?? '';
    };
    await fill(cluster.config, { messages, size: 100, rooms: 100, folder, progress, onTexts });
    await cluster.serve();
    const [reader, poster] = ['asker', 'poster'].map(
      (nick) => new ChatSession(({ onEvent }) => cluster.client(nick, onEvent), { onEvent: () => {} }),
    ) as [ChatSession, ChatSession];
    await Promise.all([reader, poster].map((one) => one.post({ type: 'join', room: one.nick })));
    const serverMb = () => ((cluster.totalMb() - cluster.balancerMb()) / servers).toFixed(0);
    const [startedMs, beforeMb] = [performance.now(), serverMb()];
    // Each index is asked for by a search, or is due by itself.
    while ((await search(reader, 'tulip')).indexed !== undefined) progress('building the index');
    say(
      `${messages.toLocaleString('en')} messages: the index is built after ${((performance.now() - startedMs) / 1000).toFixed(0)} s`,
    );
    for (let cpuMs = -1000; cluster.cpuMs().servers > cpuMs + 300; await sleep(2000)) cpuMs = cluster.cpuMs().servers;
    const two = sample.split(' ').slice(1, 3).reverse().join(' ');
    await measureSearches(reader, text, { 'a rare word': 'tulip', 'an absent word': 'zeppelin', 'two words': two });
    await measurePosts(reader, poster, two);
    say(`memory of a server: ${beforeMb} MB at the start, ${serverMb()} MB at the end`);
    for (const one of [reader, poster]) one.drop();
  } finally {
    await cluster.stop();
  }
}

async function search(session: ChatSession, text: string) {
  const found = await session.sendQuery({ type: 'search', room: '', text, before: 0, limit: 20 });
  if (found.type === 'error') throw new Error(found.message);
  return found;
}

async function timeOf(act: () => unknown): Promise<number> {
  const startedMs = performance.now();
  await act();
  return performance.now() - startedMs;
}

/** @param file has all messages, for ripgrep */
async function measureSearches(reader: ChatSession, file: string, queries: Record<string, string>): Promise<void> {
  const hasRipgrep = !spawnSync('rg', ['--version']).error;
  for (const [what, text] of Object.entries(queries)) {
    const [own, theirs]: [number[], number[]] = [[], []];
    const words = text.split(' ');
    const patterns = [words, words.toReversed()].flatMap((order) => ['-e', order.join('.*')]);
    for (let turn = 0; turn < TURNS; turn += 1) {
      own.push(await timeOf(() => search(reader, text)));
      if (hasRipgrep && turn % 10 === 0) theirs.push(await timeOf(() => spawnSync('rg', ['-ic', ...patterns, file])));
      // A person gets only half of the index's time.
      await sleep(2 * (own.at(-1) ?? 0) + 10);
    }
    const ripgrep = hasRipgrep ? `; ripgrep ${quantile(theirs, 0.5).toFixed(1)} ms` : '';
    say(
      `${what}: ${(await search(reader, text)).messages.length} messages in ${quantile(own, 0.5).toFixed(1)} ms${ripgrep}`,
    );
  }
}

async function measurePosts(other: ChatSession, poster: ChatSession, text: string): Promise<void> {
  const content = randomBytes(FILE_BYTES);
  const read = async (offset: number, length: number) => content.subarray(offset, offset + length);
  const upload = async () => {
    const outcome = await other.upload({ room: other.nick, name: 'file', bytes: FILE_BYTES, read }, () => {});
    if (outcome.type === 'error') throw new Error(outcome.message);
  };
  const searches = async () => {
    for (const endMs = performance.now() + LOAD_MS; performance.now() < endMs; await sleep(SEARCH_MS))
      await search(other, text);
  };
  const loadOf = (what: string, load: () => Promise<void>) => ({
    what,
    load,
    times: [] as number[],
    took: [] as number[],
  });
  // A new journal grows, until it can use its files again. That makes its syncs slower.
  const first = loadOf('while a new cluster gets its first 25 MB', upload);
  const inTurns = [
    loadOf('usually', () => sleep(LOAD_MS)),
    loadOf('while a file of 25 MB is sent', upload),
    loadOf('while somebody searches', searches),
  ];
  for (const one of [first, ...Array.from({ length: LOAD_TURNS }, () => inTurns).flat()]) {
    const post = () => poster.post({ type: 'say', room: poster.nick, text: 'hello', kind: 'message' });
    const posting = setInterval(async () => one.times.push(await timeOf(post)), POST_MS);
    one.took.push(await timeOf(one.load));
    clearInterval(posting);
  }
  const all = [...inTurns, first];
  const usualMs = quantile(all[0]?.times ?? [], 0.99);
  for (const { what, times, took } of all) {
    const [p50, p99] = [quantile(times, 0.5), quantile(times, 0.99)];
    say(
      `posts ${what} (${(quantile(took, 0.5) / 1000).toFixed(1)} s): p50 ${p50.toFixed(1)} ms, p99 ${p99.toFixed(1)} ms, ${(p99 / usualMs).toFixed(2)} of the usual`,
    );
  }
}
