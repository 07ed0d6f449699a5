/**
 * `npm run bench:history`: what a history of many messages costs: a server's start, its memory, a page from anywhere,
 * posting beside it, and bringing all of it back to a server that lost its disk.
 */
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Command } from 'commander';
import { synod } from '../../src/cli/run/supervise';
import type { ClientEvent } from '../../src/client/session/events';
import { endWith, progress } from '../../test/harness/command';
import { figure, quantile } from '../../test/harness/figures';
import { BenchCluster } from '../lib/cluster';
import { temporaryFolder } from '../lib/folders';
import { Load } from '../lib/load';
import { residentMbOf, sizeMbOf } from '../lib/usage';
import { fill } from './fill';
import { HEAD, type HistoryRow, showRow } from './row';

const ROOMS = 10;
const PAGES = 1000;
/** Between an answer and the next query. */
const PAGE_PAUSE_MS = 5;
/** A process that has just started is slow until its code is compiled: these are not counted. */
const FIRST_PAGES = 300;
/** How often everything else is done: the median counts. */
const TURNS = 3;
const PAGE_MESSAGES = 100;
const CLIENTS = 8;
const WINDOW = 128;
const WARM_UP_MS = 1000;
/** How long the usual latency is measured. */
const USUAL_MS = 4000;
/** The status polling interval during a restore. Each poll takes CPU time from the servers. */
const LOOK_MS = 250;

const flags = new Command('bench:history')
  .description('Measures what a long history costs, on a cluster of its own on this machine.')
  .option('--messages <list>', 'how many, with commas between them', '10000,100000,1000000')
  .option('--size <bytes>', 'bytes of a message', Number, 100)
  .option('--seconds <n>', 'seconds of posting', Number, 2)
  .option('--keep <folder>', 'where messages are kept for the next time, on the disk that has temporary files')
  .option('--json', 'one JSON object a line')
  .parse()
  .opts<{ messages: string; size: number; seconds: number; keep?: string; json?: boolean }>();

endWith(run());

async function run(): Promise<void> {
  if (!flags.json) process.stdout.write(HEAD);
  const folder = flags.keep ?? temporaryFolder('bench');
  for (const messages of flags.messages.split(',').map(Number)) {
    const row = await measure(messages, path.join(folder, `${messages}-${flags.size}`));
    process.stdout.write(`${flags.json ? JSON.stringify(row) : showRow(row)}\n`);
  }
}

async function measure(messages: number, folder: string): Promise<HistoryRow> {
  return onCluster(async (cluster) => {
    await fill(cluster.config, { messages, size: flags.size, rooms: ROOMS, folder, progress });
    const diskMb = Math.round(sizeMbOf(cluster.dataDir(1)));
    await cluster.serve();
    const startMs = await startOf(cluster, 3);
    const pages = await readPages(cluster, messages);
    const restored = await restore(cluster);
    const posts = await onCluster((empty) => postsOn(empty, cluster));
    const residentMb = Math.round(await residentMbOn(cluster));
    // No result is printed unless all servers end with the same state.
    await cluster.untilEqual();
    const [pageP50Ms, pageP99Ms] = [rounded(quantile(pages, 0.5)), rounded(quantile(pages, 0.99))];
    return { messages, diskMb, startMs, residentMb, pageP50Ms, pageP99Ms, ...posts, ...restored };
  });
}

async function onCluster<Result>(use: (cluster: BenchCluster) => Promise<Result>): Promise<Result> {
  const cluster = await BenchCluster.create({ servers: 3, storage: 'disk' });
  try {
    return await use(cluster);
  } finally {
    await cluster.stop();
  }
}

/** Measures the throughput of both clusters in turns, because the machine's speed varies. */
async function postsOn(
  empty: BenchCluster,
  filled: BenchCluster,
): Promise<Pick<HistoryRow, 'postsPerSec' | 'emptyPostsPerSec'>> {
  await empty.startAll();
  const rates: { readonly empty: number; readonly filled: number }[] = [];
  for (let turn = 1; turn <= TURNS; turn += 1) {
    progress(`posting, ${turn} of ${TURNS}`);
    const name = `many-${turn}`;
    rates.push({ empty: await postingOn(empty, name), filled: await postingOn(filled, name) });
  }
  return {
    postsPerSec: median(rates.map((rate) => rate.filled)),
    emptyPostsPerSec: median(rates.map((rate) => rate.empty)),
  };
}

/** Posts acknowledged a second. */
async function postingOn(cluster: BenchCluster, name: string): Promise<number> {
  const load = await Load.online(cluster.client, { clients: CLIENTS, size: flags.size, rooms: CLIENTS, name });
  load.start(WINDOW);
  await sleep(WARM_UP_MS);
  load.reset();
  await sleep(flags.seconds * 1000);
  const acks = load.acknowledged;
  await load.finish();
  load.dispose();
  return Math.round(acks / flags.seconds);
}

/** The time until a killed server answers again, minus Node's own startup time. */
async function startOf(cluster: BenchCluster, id: number): Promise<number> {
  const times: number[] = [];
  for (let turn = 1; turn <= TURNS; turn += 1) {
    progress(`starting, ${turn} of ${TURNS}`);
    await cluster.signal(`server ${id}`, 'SIGKILL');
    const [program, ...args] = synod(['--version']);
    const nodeMs = elapsed(() => spawnSync(program, args));
    const startedAt = performance.now();
    cluster.startServer(id);
    await cluster.until(({ servers }) => servers.some((server) => server.id === id && 'pid' in server));
    times.push(performance.now() - startedAt - nodeMs);
    await cluster.until(({ servers }) => servers.every(({ state }) => state === 'leader' || state === 'follower'));
  }
  return median(times);
}

/** The latencies of history pages at random positions, sorted. */
async function readPages(cluster: BenchCluster, messages: number): Promise<readonly number[]> {
  let onHistory: (event: ClientEvent) => void = () => {};
  progress('reading pages');
  const client = cluster.client('reader', (event) => onHistory(event));
  const times: number[] = [];
  for (let page = 0; page < FIRST_PAGES + PAGES; page += 1) {
    const room = `room-${page % ROOMS}`;
    const before = 1 + PAGE_MESSAGES + Math.floor(((page % PAGES) / PAGES) * (messages / ROOMS - PAGE_MESSAGES));
    const startedAt = performance.now();
    await new Promise<void>((resolve) => {
      onHistory = (event) => {
        if (event.type === 'history') resolve();
      };
      client.sendQuery({ type: 'history', room, before, limit: PAGE_MESSAGES });
    });
    if (page >= FIRST_PAGES) times.push(performance.now() - startedAt);
    // Without a pause, the rate limit on reading would be measured.
    await sleep(PAGE_PAUSE_MS);
  }
  client.dispose();
  return times.sort((a, b) => a - b);
}

/** A server loses its disk and gets all of it back: while nobody posts, and while one client posts message after message. */
async function restore(
  cluster: BenchCluster,
): Promise<Pick<HistoryRow, 'restoreMbPerSec' | 'loadedMbPerSec' | 'usualP99Ms' | 'restoringP99Ms'>> {
  const { leader } = await cluster.until((report) => report.leader !== 0);
  const id = leader === 3 ? 2 : 3;
  const quiet: number[] = [];
  for (let turn = 1; turn <= TURNS; turn += 1) {
    progress(`restoring, ${turn} of ${TURNS}`);
    quiet.push(await wipedAndBack(cluster, id));
  }
  const load = await Load.online(cluster.client, { clients: 1, size: flags.size, rooms: 1, name: 'one' });
  load.start(1);
  const loaded: { readonly mbPerSec: number; readonly usualMs: number; readonly restoringMs: number }[] = [];
  for (let turn = 1; turn <= TURNS; turn += 1) {
    progress(`restoring while somebody posts, ${turn} of ${TURNS}`);
    await sleep(WARM_UP_MS);
    load.reset();
    await sleep(USUAL_MS);
    const usualMs = p99Of(load);
    const mbPerSec = await wipedAndBack(cluster, id, load);
    loaded.push({ mbPerSec, usualMs, restoringMs: p99Of(load) });
  }
  await load.finish();
  load.dispose();
  return {
    restoreMbPerSec: median(quiet),
    loadedMbPerSec: median(loaded.map(({ mbPerSec }) => mbPerSec)),
    usualP99Ms: median(
      loaded.map(({ usualMs }) => usualMs),
      1,
    ),
    restoringP99Ms: median(
      loaded.map(({ restoringMs }) => restoringMs),
      1,
    ),
  };
}

/** @returns megabytes a second, from the start of its process until it votes */
async function wipedAndBack(cluster: BenchCluster, id: number, load?: Load): Promise<number> {
  await cluster.signal(`server ${id}`, 'SIGKILL');
  cluster.wipe(id);
  await sleep(WARM_UP_MS);
  load?.reset();
  const startedAt = performance.now();
  cluster.startServer(id);
  await cluster.until(({ servers }) => servers.some((one) => one.id === id && one.state === 'follower'), LOOK_MS);
  const seconds = (performance.now() - startedAt) / 1000;
  return sizeMbOf(cluster.dataDir(id)) / seconds;
}

function median(values: readonly number[], digits = 0): number {
  return figure(values, digits).median;
}

function p99Of(load: Load): number {
  const times = load.posters.flatMap(({ latenciesMs }) => latenciesMs).sort((a, b) => a - b);
  return rounded(quantile(times, 0.99));
}

/** The highest resident memory of any server. */
async function residentMbOn(cluster: BenchCluster): Promise<number> {
  const { servers } = await cluster.status();
  return Math.max(...servers.map((server) => ('pid' in server ? residentMbOf(server.pid) : 0)));
}

function elapsed(act: () => void): number {
  const startedAt = performance.now();
  act();
  return performance.now() - startedAt;
}

function rounded(value: number): number {
  return Number(value.toFixed(2));
}
