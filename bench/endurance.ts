/**
 * `npm run bench:endurance`: a million posts, through as many snapshots and cuts of the log as that takes; then every
 * server has to have the same state and the same files, and what they leave on their disks has to be whole.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Command } from 'commander';
import { openFolderOf } from '../src/cli/folders';
import { synod } from '../src/cli/supervise';
import type { ServerConfig } from '../src/config/schema';
import { loadStored } from '../src/data-folder/stored';
import { BenchCluster } from './cluster';
import { endWith } from './command';
import { Load } from './load';

const CLIENTS = 8;
const WINDOW = 128;
const LOOK_MS = 250;
/** Nothing is being written any more if the files stay the same for so many looks. */
const SAME_LOOKS = 8;
const WRITTEN_MS = 60_000;

const flags = new Command('bench:endurance')
  .description('Posts very much to a cluster of its own, and compares what its servers have then.')
  .option('--posts <n>', 'how many', Number, 1_000_000)
  .option('--size <bytes>', 'bytes of a post', Number, 100)
  .parse()
  .opts<{ posts: number; size: number }>();

endWith(run());

async function run(): Promise<void> {
  const cluster = await BenchCluster.start({ servers: 3, storage: 'disk' });
  try {
    const startedAt = performance.now();
    const posted = await post(cluster);
    const seconds = Math.round((performance.now() - startedAt) / 1000);
    const state = await cluster.untilEqual();
    print(`${posted.toLocaleString('en')} posts acknowledged in ${seconds} s, each delivered once`);
    print(`all servers have the same: ${state}`);
    await untilWritten(cluster);
    await Promise.all(cluster.config.servers.map(({ id }) => cluster.end(id, 'SIGTERM')));
    print(`all servers have the same files, to the byte: ${await compareFiles(cluster)}`);
    verify(cluster);
  } finally {
    await cluster.stop();
  }
}

/** @returns how many posts were acknowledged */
async function post(cluster: BenchCluster): Promise<number> {
  const load = await Load.online(cluster.client, { clients: CLIENTS, size: flags.size, rooms: CLIENTS, name: 'long' });
  load.start(WINDOW);
  for (let before = -1; load.posted < flags.posts && load.posted !== before; ) {
    before = load.posted;
    await sleep(LOOK_MS);
  }
  await load.finish();
  load.dispose();
  return load.posted;
}

/** Until all servers have the same last snapshot, and write no other one. It names all volumes. */
async function untilWritten({ config }: BenchCluster): Promise<void> {
  const deadline = performance.now() + WRITTEN_MS;
  for (let [same, last] = [0, '']; same < SAME_LOOKS; ) {
    const latest = config.servers.map(({ dataDir }) => readdirSync(`${dataDir}/snapshots`).sort().at(-1) ?? '');
    same = latest.every((name) => name === last) ? same + 1 : 0;
    last = latest[0] ?? '';
    if (performance.now() > deadline) throw new Error(`the last snapshots differ: ${latest.join(', ')}`);
    await sleep(LOOK_MS);
  }
}

/** Compares the last snapshot of each server, and all volumes that it names. @returns what was compared @throws when they differ */
async function compareFiles(cluster: BenchCluster): Promise<string> {
  const [first, ...others] = await Promise.all(cluster.config.servers.map((server) => filesOf(cluster, server)));
  for (const [name, content] of first ?? []) {
    if (!others.every((files) => files.get(name)?.hash === content.hash)) throw new Error(`${name} differs`);
  }
  if (!first || others.some(({ size }) => size !== first.size)) throw new Error('some servers have more volumes');
  const bytes = [...first.values()].reduce((sum, content) => sum + content.bytes, 0);
  return `a snapshot and ${first.size - 1} volumes, ${Math.round(bytes / 2 ** 20)} MB`;
}

/** By their names. */
async function filesOf(
  { config }: BenchCluster,
  server: ServerConfig,
): Promise<ReadonlyMap<string, { readonly bytes: number; readonly hash: string }>> {
  const storage = await openFolderOf(config, server);
  const { snapshot } = await loadStored(storage);
  await storage.close();
  if (!snapshot) throw new Error(`server ${server.id} has no snapshot: post more`);
  const names = [snapshot.file, ...snapshot.volumes].map(({ name }) => name);
  return new Map(
    names.map((name) => {
      const content = readFileSync(`${server.dataDir}/${name}`);
      return [name, { bytes: content.length, hash: createHash('sha256').update(content).digest('hex') }];
    }),
  );
}

/** Prints what `synod verify` says. @throws when something is wrong */
function verify(cluster: BenchCluster): void {
  const [program, ...args] = synod(['verify', '--config', cluster.config.file]);
  const { stdout, status } = spawnSync(program, args);
  print(stdout.toString().trimEnd());
  if (status !== 0) throw new Error('the data folders are not whole, or do not agree');
}

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}
