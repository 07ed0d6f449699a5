/**
 * Measures one build for `bench:years`, with that build's own data format, servers and client. Runs as a child process of main.ts, and
 * sends each result to it.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ChatSession } from '../../src/client/session/chat-session';
import type { ClientEvent, ErrorEvent } from '../../src/client/session/events';
import type { Query } from '../../src/client/session/queries';
import { endWith, progress } from '../../test/support/harness/command';
import { figure, quantile } from '../../test/support/harness/figures';
import { modulesOf } from '../against/modules';
import { nickOf } from '../history/filling';
import type { BenchCluster } from '../lib/cluster';
import { cpuMsOf, residentMbOf, sizeMbOf, writtenBytesOf } from '../lib/usage';
import { type DataSettings, fillWithChat, fillWithIndex, indexFolderOf } from './data';
import { DEAD_ROOM, LOBBY, MB, PAGE, QUIET_ROOM, RARE_WORD, say, THREAD_ROOM } from './generate';
import { pidsOf, untilIdle, untilIndexed } from './idle';

export type Settings = DataSettings & { readonly uploadMb: number; readonly only?: 'reads' | 'costs' };
export type Figure = readonly [name: string, value: number];

/** The room of everything that is posted during the measurement. */
const LIVE_ROOM = 'live';
const MENTIONS = 20;
const SIDEBAR_VERSION = 18;
const STARTS = 7;
const QUERY_TURNS = 7;
const PAIR_TURNS = 5;
const IDLE_TURNS = 2;
/** This pause is long enough for an unused search thread to end. */
const IDLE_MS = 31_000;
/** An empty query budget is full again after this time. */
const REFILL_MS = 500;
const POST_EVERY_MS = 10;
const USUAL_MS = 3000;
const STATUS_EVERY_MS = 250;

const readOf = <Sent extends Query>(name: string, expected: number, query: Sent) => ({ name, expected, query });
const pageOf = (room: string) => ({ type: 'history', room, before: 0, limit: PAGE }) as const;
const READS = {
  search: readOf('search in all rooms', 1, { type: 'search', room: '', text: RARE_WORD, before: 0, limit: 20 }),
  busy: readOf('opening a busy room', PAGE, pageOf(LOBBY)),
  quiet: readOf('opening a quiet room', PAGE, pageOf(QUIET_ROOM)),
  dead: readOf('opening a long dead room', PAGE, pageOf(DEAD_ROOM)),
  thread: readOf('opening a thread', PAGE, { type: 'thread', room: THREAD_ROOM, index: 1 }),
  inbox: readOf('opening the inbox', MENTIONS, { type: 'inbox' }),
  sidebar: readOf('opening the sidebar', 1, { type: 'sidebar', room: '' }),
};
type Read = (typeof READS)[keyof typeof READS];
/** Reads that a person makes one right after the other. The second is measured, with any wait for the budget that the first has spent. */
const PAIRS = [
  ['the inbox after a thread', READS.thread, READS.inbox],
  ['a long dead room after a quiet one', READS.quiet, READS.dead],
  ['a room after the sidebar', READS.sidebar, READS.dead],
  ['the search, repeated', READS.search, READS.search],
] as const;

const [root = '', json = ''] = process.argv.slice(2);
const settings: Settings = JSON.parse(json);
const build = modulesOf(root);
let cluster: BenchCluster;

process.once('disconnect', () => process.exit(1));
endWith(run());

async function run(): Promise<void> {
  const isReadsOnly = settings.only === 'reads';
  cluster = await build.BenchCluster.create({ servers: isReadsOnly ? 1 : 3, storage: 'disk' });
  try {
    await fillWithChat(build, cluster, settings);
    await Promise.race([isReadsOnly ? measureReads() : measure(), cluster.broken]);
  } finally {
    await cluster.stop();
  }
}

async function measureReads(): Promise<void> {
  await fillWithIndex(build, cluster, settings);
  await cluster.serve();
  await untilIndexed(cluster);
  const [reader, poster] = [await connect(nickOf(0)), await connect('ann')];
  await measureQueries(reader, poster);
  for (const session of [reader, poster]) await session.close();
}

async function measure(): Promise<void> {
  report('data without the index: MB', sizeMbOf(cluster.dataDir(1)));
  await cluster.serve();
  await reportCost('building the index', () => untilIndexed(cluster));
  report('size of the index: MB', sizeMbOf(indexFolderOf(cluster)));
  await measureStart();

  const erased = Promise.withResolvers<boolean>();
  const reader = await connect(nickOf(0), (event) => {
    if (event.type === 'erased') erased.resolve(event.erased === event.servers);
  });
  // Posts are faster through the leader. To average that out, three clients post in turn, and the balancer assigns them to different
  // servers.
  const posters = [await connect('ann'), await connect('bob'), await connect('cy')] as const;
  await done(reader.post(say(LIVE_ROOM, 'to be erased')));
  await measureQueries(reader, posters[0]);
  report('memory: MB', perServer(residentMbOf));
  await reportCost('erasing one new message', async () => {
    await done(reader.post({ type: 'delete', room: LIVE_ROOM, index: 1 }));
    if (!(await erased.promise)) throw new Error('not all servers have erased the message');
  });
  await measurePosts(reader, posters);
  for (const session of [reader, ...posters]) await session.close();

  const id = await stopFollower();
  cluster.wipe(id);
  report('an empty server catches up: s', (await timeOf(() => startFollower(id))) / 1000);
  await cluster.untilEqual();
}

async function measureStart(): Promise<void> {
  let id = 0;
  const cpuSeconds = () => cpuMsOf(cluster.pidOf(`server ${id}`)) / 1000;
  const starts: number[] = [];
  while (starts.length < STARTS) {
    id = await stopFollower();
    await startFollower(id);
    starts.push(cpuSeconds());
  }
  report('start, until it serves: CPU s', figure(starts, 2).median);
  await untilIndexed(cluster);
  report('start, with the index check: CPU s', cpuSeconds());
}

async function measureQueries(reader: ChatSession, poster: ChatSession): Promise<void> {
  for (let count = 0; count < MENTIONS; count += 1) await done(poster.post(say(LIVE_ROOM, `@${reader.nick} hello`)));
  const isSupported = ({ query }: Read) => query.type !== 'sidebar' || build.PROTOCOL_VERSION >= SIDEBAR_VERSION;
  const timeOfRead = ({ name, expected, query }: Read) =>
    timeOf(async () => {
      const answer = await done(reader.sendQuery(query));
      if (answer.type === 'found' && answer.indexed !== undefined) throw new Error('the search index is incomplete');
      const { length } = answer.type === 'sidebar' ? answer.rows : 'items' in answer ? answer.items : answer.messages;
      if (length < expected) throw new Error(`${name} gave ${length} of ${expected} results`);
    });
  // A read that overdraws the reader's budget delays the next one. A query that costs next to nothing takes that wait instead, and the
  // pause after it refills the budget. So each measurement starts with a full budget, and a wait shows up in the row of its cause.
  const rest = async () => {
    const waitMs = await timeOf(() => done(reader.sendQuery({ type: 'query', what: 'locks', args: { name: '' } })));
    await sleep(REFILL_MS);
    return waitMs;
  };
  for (const read of Object.values(READS).filter(isSupported)) {
    const turns = await repeat(QUERY_TURNS, async () => [await timeOfRead(read), await rest()] as const);
    report(`${read.name}: first ms`, turns[0]?.[0] as number);
    report(`${read.name}: p50 ms`, median(turns.map(([ms]) => ms)));
    report(`${read.name}: the next query, p50 ms`, median(turns.map(([, waitMs]) => waitMs)));
  }
  for (const [name, first, second] of PAIRS.filter(([, one]) => isSupported(one))) {
    const times = await repeat(PAIR_TURNS, async () => {
      await timeOfRead(first);
      return timeOfRead(second).finally(rest);
    });
    report(`${name}: p50 ms`, median(times));
  }
  const afterPause = await repeat(IDLE_TURNS, () => sleep(IDLE_MS).then(() => timeOfRead(READS.search)));
  report('the search after half a minute: mean ms', afterPause.reduce((sum, ms) => sum + ms) / IDLE_TURNS);
}

async function repeat<Result>(turns: number, act: () => Promise<Result>): Promise<readonly Result[]> {
  const results: Result[] = [];
  while (results.length < turns) results.push(await act());
  return results;
}

function median(values: readonly number[]): number {
  return quantile(Float64Array.from(values).sort(), 0.5);
}

async function measurePosts(uploader: ChatSession, posters: readonly ChatSession[]): Promise<void> {
  const postsDuring = async (load: () => Promise<unknown>) => {
    const times: Promise<number>[] = [];
    const post = () => done((posters[times.length % posters.length] as ChatSession).post(say(LIVE_ROOM)));
    const timer = setInterval(() => times.push(timeOf(post)), POST_EVERY_MS);
    const ms = await timeOf(load).finally(() => clearInterval(timer));
    return { ms, times: Float64Array.from(await Promise.all(times)).sort() };
  };
  const usual = await postsDuring(() => sleep(USUAL_MS));
  report('posting: p50 ms', quantile(usual.times, 0.5));
  report('posting: p99 ms', quantile(usual.times, 0.99));
  const content = randomBytes(cluster.config.limits.chat.fileBytes);
  const read = async (offset: number, length: number) => content.subarray(offset, offset + length);
  const uploading = await postsDuring(async () => {
    for (let left = settings.uploadMb * MB; left > 0; left -= content.length)
      await done(
        uploader.upload({ room: LIVE_ROOM, name: 'a.bin', bytes: Math.min(left, content.length), read }, () => {}),
      );
  });
  report(`uploading ${settings.uploadMb} MB: s`, uploading.ms / 1000);
  report('posting during the upload: p99 ms', quantile(uploading.times, 0.99));
}

/** Reports what a server spends on an action, and on the background work that follows it. */
async function reportCost(name: string, act: () => Promise<unknown>): Promise<void> {
  const cpuMs = perServer(cpuMsOf);
  const bytes = perServer(writtenBytesOf);
  await act();
  await untilIdle(cluster);
  report(`${name}: CPU s`, (perServer(cpuMsOf) - cpuMs) / 1000);
  report(`${name}: MB written`, (perServer(writtenBytesOf) - bytes) / MB);
}

async function stopFollower(): Promise<number> {
  const { leader } = await cluster.until((status) => status.leader !== 0);
  const id = leader === 3 ? 2 : 3;
  await cluster.signal(`server ${id}`, 'SIGTERM');
  return id;
}

async function startFollower(id: number): Promise<void> {
  cluster.startServer(id);
  await cluster.until(
    ({ servers }) => servers.some((one) => one.id === id && one.state === 'follower'),
    STATUS_EVERY_MS,
  );
}

async function connect(nick: string, onEvent: (event: ClientEvent) => void = () => {}): Promise<ChatSession> {
  const session = new build.ChatSession((hooks) => cluster.client(nick, hooks.onEvent), { onEvent });
  await done(session.post({ type: 'join', room: LIVE_ROOM }));
  return session;
}

async function done<Event extends ClientEvent>(request: Promise<Event>): Promise<Exclude<Event, ErrorEvent>> {
  const event: ClientEvent = await request;
  if (event.type === 'error') throw new Error(event.message);
  return event as Exclude<Event, ErrorEvent>;
}

async function timeOf(act: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await act();
  return performance.now() - startMs;
}

function perServer(of: (pid: number) => number): number {
  return pidsOf(cluster).reduce((sum, pid) => sum + of(pid), 0) / pidsOf(cluster).length;
}

function report(...figure: Figure): void {
  progress(`measured ${figure[0]}`);
  process.send?.(figure);
}
