/**
 * `npm run bench:scrub`: measures how much scrubbing (the background check of stored files) delays posts, on three servers with a million
 * messages. A pass over all files normally takes a day, so almost nothing would be read during a measurement. Here it takes a minute.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { endWith, progress } from '../../test/support/harness/command';
import { figure, quantile } from '../../test/support/harness/figures';
import { BenchCluster } from '../lib/cluster';
import { Load } from '../lib/load';

const MESSAGES = 1_000_000;
const RUNS = 5;
const SETTLE_MS = 3000;
const MEASURED_MS = 10_000;
const SCRUB_HOURS = { without: 8760, with: 1 / 60 };
const CLIENTS = { clients: 8, size: 100, rooms: 8 };

endWith(main());

async function main(): Promise<void> {
  const cluster = await BenchCluster.start({ servers: 3, storage: 'disk' });
  const p99s = { without: [] as number[], with: [] as number[] };
  try {
    progress('posting a million messages');
    await under(cluster, 200, async (load) => {
      while (load.posted < MESSAGES) await sleep(100);
    });
    for (let run = 0; run < RUNS; run += 1) {
      for (const way of ['without', 'with'] as const) {
        progress(`run ${run + 1} ${way} scrubbing`);
        p99s[way].push(await p99Of(cluster, SCRUB_HOURS[way]));
      }
    }
  } finally {
    await cluster.stop();
  }
  progress('');
  for (const [way, all] of Object.entries(p99s))
    process.stdout.write(`p99 of posts ${way} scrubbing, ms: ${JSON.stringify(figure(all, 2))}\n`);
  process.stdout.write(
    `ratio of medians: ${(figure(p99s.with, 2).median / figure(p99s.without, 2).median).toFixed(2)}\n`,
  );
}

async function p99Of(cluster: BenchCluster, scrubHours: number): Promise<number> {
  for (const name of ['balancer', 'server 1', 'server 2', 'server 3']) await cluster.signal(name, 'SIGTERM');
  cluster.configure((written) => Object.assign(written, { scrubHours }));
  await cluster.serve();
  return under(cluster, 1, async (load) => {
    await sleep(SETTLE_MS);
    load.reset();
    await sleep(MEASURED_MS);
    return quantile(Float64Array.from(load.posters.flatMap(({ latenciesMs }) => latenciesMs)).sort(), 0.99);
  });
}

/** Runs `work` while clients post, each with `window` posts in flight. */
async function under<Result>(
  cluster: BenchCluster,
  window: number,
  work: (load: Load) => Promise<Result>,
): Promise<Result> {
  const load = await Load.online(cluster.client, { ...CLIENTS, name: `scrub${process.hrtime.bigint() % 1_000_000n}` });
  load.start(window);
  const result = await work(load);
  await load.finish();
  load.dispose();
  return result;
}
