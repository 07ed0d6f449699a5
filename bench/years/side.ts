/**
 * Measures one build for `bench:years`, with that build's own data format, servers and client. Runs as a child process of main.ts, and
 * sends each result to it.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, renameSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ChatSession } from '../../src/client/session/chat-session';
import type { ClientEvent, ErrorEvent } from '../../src/client/session/events';
import type { Query } from '../../src/client/session/queries';
import { deferred } from '../../src/lib/deferred';
import { endWith, progress } from '../../test/support/harness/command';
import { figure, quantile } from '../../test/support/harness/figures';
import { modulesOf } from '../against/modules';
import { Filling, nickOf } from '../history/filling';
import type { BenchCluster } from '../lib/cluster';
import { cpuMsOf, isBusy, residentMbOf, sizeMbOf, writtenBytesOf } from '../lib/usage';
import { DEAD_ROOM, generate, LOBBY, MB, PAGE, QUIET_ROOM, RARE_WORD, type Size, say, THREAD_ROOM } from './generate';

export type Settings = Size & { readonly uploadMb: number; readonly data?: string | undefined };
export type Figure = readonly [name: string, value: number];

/** The room of everything that is posted during the measurement. */
const LIVE_ROOM = 'live';
const MENTIONS = 20;
const SIDEBAR_VERSION = 18;
const STARTS = 7;
const QUERY_TURNS = 21;
const POST_EVERY_MS = 10;
const USUAL_MS = 3000;
/** A server begins to build or check its search index at most this long after it starts. */
const INDEX_DELAY_MS = 6000;
/** An idle server uses less CPU time than this in a second. */
const IDLE_CPU_MS = 60;
const STATUS_EVERY_MS = 250;

const [root = '', json = ''] = process.argv.slice(2);
const settings: Settings = JSON.parse(json);
const build = modulesOf(root);
let cluster: BenchCluster;

process.once('disconnect', () => process.exit(1));
endWith(run());

async function run(): Promise<void> {
  cluster = await build.BenchCluster.create({ servers: 3, storage: 'disk' });
  try {
    const { data = cluster.folder, messages, people, rooms, filesMb } = settings;
    const folder = path.resolve(data, `generated-${messages}-${people}-${rooms}-${filesMb}`);
    if (!existsSync(folder)) {
      const unfinished = path.join(cluster.folder, 'generating');
      mkdirSync(data, { recursive: true });
      await generate(await Filling.begin(build, cluster.config, unfinished), settings, cluster.firstKey);
      renameSync(unfinished, folder);
    }
    // The folder already has a snapshot, so `fill` only links its files into the servers' folders.
    await build.fill(cluster.config, { folder });
    await Promise.race([measure(), cluster.broken]);
  } finally {
    await cluster.stop();
  }
}

async function measure(): Promise<void> {
  report('data without the index: MB', sizeMbOf(cluster.dataDir(1)));
  await cluster.serve();
  await reportCost('building the index', () => sleep(INDEX_DELAY_MS));
  report('size of the index: MB', sizeMbOf(path.join(cluster.dataDir(1), 'search')));
  await measureStart();

  const erased = deferred<boolean>();
  const reader = await connect(nickOf(0), (event) => {
    if (event.type === 'erased') erased.resolve(event.erased === event.servers);
  });
  // Posts are faster through the leader. To average that out, three clients post in turn, and the balancer assigns them to different
  // servers.
  const posters = [await connect('ann'), await connect('bob'), await connect('cy')] as const;
  await done(reader.post(say(LIVE_ROOM, 'to be erased')));
  for (let count = 0; count < MENTIONS; count += 1)
    await done(posters[0].post(say(LIVE_ROOM, `@${reader.nick} hello`)));
  await measureQueries(reader);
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
  await sleep(INDEX_DELAY_MS);
  await untilIdle();
  report('start, with the index check: CPU s', cpuSeconds());
}

async function measureQueries(reader: ChatSession): Promise<void> {
  const queries = [
    ['search in all rooms', 1, { type: 'search', room: '', text: RARE_WORD, before: 0, limit: 20 }],
    ['opening a busy room', PAGE, { type: 'history', room: LOBBY, before: 0, limit: PAGE }],
    ['opening a quiet room', PAGE, { type: 'history', room: QUIET_ROOM, before: 0, limit: PAGE }],
    ['opening a long dead room', PAGE, { type: 'history', room: DEAD_ROOM, before: 0, limit: PAGE }],
    ['opening a thread', PAGE, { type: 'thread', room: THREAD_ROOM, index: 1 }],
    ['opening the inbox', MENTIONS, { type: 'inbox' }],
    ['opening the sidebar', 1, { type: 'sidebar', room: '' }],
  ] as const satisfies readonly (readonly [string, number, Query])[];
  for (const [name, expected, query] of queries) {
    if (query.type === 'sidebar' && build.PROTOCOL_VERSION < SIDEBAR_VERSION) continue;
    const times: number[] = [];
    while (times.length < QUERY_TURNS) {
      const ms = await timeOf(async () => {
        const answer = await done(reader.sendQuery(query));
        if (answer.type === 'found' && answer.indexed !== undefined) throw new Error('the search index is incomplete');
        const { length } = answer.type === 'sidebar' ? answer.rows : 'items' in answer ? answer.items : answer.messages;
        if (length < expected) throw new Error(`${name} gave ${length} of ${expected} results`);
      });
      times.push(ms);
      // Pause between reads, because the benchmark would otherwise measure the server's rate limit instead of the read.
      await sleep(2 * ms + 30);
    }
    report(`${name}: first ms`, times[0] as number);
    report(`${name}: p50 ms`, quantile(Float64Array.from(times).sort(), 0.5));
  }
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
  await untilIdle();
  report(`${name}: CPU s`, (perServer(cpuMsOf) - cpuMs) / 1000);
  report(`${name}: MB written`, (perServer(writtenBytesOf) - bytes) / MB);
}

/**
 * Waits until all servers have been idle for one second. Low CPU time is not enough, because on a busy machine the search index's thread
 * may have work but get almost no CPU time. So this also checks the state of the threads.
 */
async function untilIdle(): Promise<void> {
  const before = pids().map((pid) => ({ pid, cpuMs: cpuMsOf(pid) }));
  let alwaysBusy = pids();
  for (let sample = 0; sample < 10; sample += 1) {
    alwaysBusy = alwaysBusy.filter(isBusy);
    await sleep(100);
  }
  if (alwaysBusy.length > 0 || before.some(({ pid, cpuMs }) => cpuMsOf(pid) - cpuMs > IDLE_CPU_MS)) await untilIdle();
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

function pids(): readonly number[] {
  return cluster.serverIds.map((id) => cluster.pidOf(`server ${id}`));
}

function perServer(of: (pid: number) => number): number {
  return pids().reduce((sum, pid) => sum + of(pid), 0) / pids().length;
}

function report(...figure: Figure): void {
  progress(`measured ${figure[0]}`);
  process.send?.(figure);
}
