/**
 * `npm run bench:operations`: measures how an operator's work affects users. Eight clients post while a cluster is upgraded to the next
 * version, backed up, grown and shrunk. Prints the longest time that any of them waited for an acknowledgement.
 */
import { execFile } from 'node:child_process';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { loadConfig } from '../../src/config/load';
import { EXIT } from '../../src/lib/exit';
import { endWith, progress } from '../../test/support/harness/command';
import { figure } from '../../test/support/harness/figures';
import { installNextVersion } from '../../test/support/harness/next-version';
import { freePorts } from '../../test/support/harness/ports';
import { BenchCluster } from '../lib/cluster';
import { Load } from '../lib/load';
import { tableHead, tableLine } from '../lib/table';

const RUNS = 5;
/** How long to keep measuring after each operation, in milliseconds. */
const AFTER_MS = 2000;
/** How long it takes to install the package on the next host, milliseconds. */
const INSTALL_MS = 1000;
const COLUMNS = ['while the operator does this', 'longest wait, ms: median', 'worst run'];

/** For each operation, the longest wait for an acknowledgement in each repetition of the benchmark. */
const waits = new Map<string, number[]>();

endWith(main());

async function main(): Promise<void> {
  for (let count = 0; count < RUNS; count += 1) {
    const cluster = await BenchCluster.create({ servers: 3, storage: 'disk' });
    await run(cluster).finally(() => cluster.stop());
  }
  progress('');
  process.stdout.write(tableHead(COLUMNS));
  for (const [work, all] of waits) {
    const { median, max } = figure(all);
    process.stdout.write(`${tableLine(COLUMNS, [work, median, max])}\n`);
  }
}

async function run(cluster: BenchCluster): Promise<void> {
  const { file } = cluster.config;
  const folder = path.dirname(file);
  const next = installNextVersion(folder);
  const command = (...words: string[]) => {
    return promisify(execFile)(process.execPath, [next, ...words, '--config', file]);
  };
  await cluster.serve();
  cluster.bin = next;
  const load = await Load.online(cluster.client, { clients: 8, size: 100, rooms: 8, name: 'work' });
  load.start(1);
  const measure = async (work: string, act: () => Promise<unknown>) => {
    progress(work);
    load.reset();
    await act();
    await sleep(AFTER_MS);
    const longest = load.posters.flatMap(({ latenciesMs }) => latenciesMs).reduce((a, b) => Math.max(a, b));
    waits.set(work, [...(waits.get(work) ?? []), longest]);
  };

  await measure('nothing', () => sleep(AFTER_MS));
  const restartAll = async (pauseMs: number) => {
    for (const { id } of cluster.config.servers) {
      await cluster.signal(`server ${id}`, 'SIGTERM');
      cluster.startServer(id);
      await cluster.until(({ servers }) => servers.every(({ state }) => state === 'leader' || state === 'follower'));
      await sleep(pauseMs);
    }
  };
  await measure('upgrade all servers', () => restartAll(INSTALL_MS));
  await measure('restart them without a pause', () => restartAll(0));
  await measure('upgrade the only balancer', () =>
    cluster.signal('balancer', 'SIGTERM').then(() => cluster.startBalancer()),
  );
  await measure('back up', () => command('backup', path.join(folder, 'backup')));
  const port = await freePorts(4);
  await measure('grow from 3 to 5', async () => {
    const done = command('members', 'add', `4=127.0.0.1:${port}`, `5=127.0.0.1:${port + 2}`);
    while (loadConfig(file).servers.length < 5) await Promise.race([sleep(100), done]);
    for (const id of [4, 5]) cluster.startServer(id);
    await done;
  });
  for (const id of [1, 2]) cluster.allow(`server ${id}`, EXIT.removed);
  await measure('shrink from 5 to 3', () => command('members', 'remove', '1', '2'));
  await load.finish();
  load.dispose();
}
