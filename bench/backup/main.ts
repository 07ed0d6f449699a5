/**
 * `npm run bench:backup -- [COMMIT]`: measures an incremental backup after 100 new messages, on one server with a million messages. It
 * alternates between this version's continuous backup and `synod backup FOLDER` of another commit. Both times include the command's
 * startup. With `BACKUP_TO=s3://…` and the `AWS_` variables, the continuous backup goes to that bucket.
 */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { endWith, progress } from '../../test/support/harness/command';
import { figure } from '../../test/support/harness/figures';
import { built, commitOf, ROOT } from '../against/build';
import { BenchCluster } from '../lib/cluster';
import { Load } from '../lib/load';

const MESSAGES = 1_000_000;
const NEW_MESSAGES = 100;
const RUNS = 5;

endWith(main());

async function main(): Promise<void> {
  const other = built(commitOf(process.argv[2] ?? 'HEAD'));
  // The server runs the other commit, because an older backup command cannot read a newer log.
  const cluster = await BenchCluster.create({ servers: 1, storage: 'disk', bin: path.join(other, 'src/bin.js') });
  const withBackup = path.join(cluster.folder, 'with-backup.json');
  const backup = { to: process.env.BACKUP_TO ?? 'continuous' };
  writeFileSync(withBackup, JSON.stringify({ ...JSON.parse(readFileSync(cluster.file, 'utf8')), backup }));
  const commands = {
    continuous: [path.join(ROOT, 'src/bin.js'), 'backup', '--config', withBackup],
    full: [cluster.bin, 'backup', path.join(cluster.folder, 'full'), '--config', cluster.file],
  };
  const timesMs = { continuous: [] as number[], full: [] as number[] };
  try {
    await cluster.serve();
    progress('posting a million messages');
    await post(cluster, MESSAGES, 200);
    for (let run = 0; run <= RUNS; run += 1) {
      for (const way of ['continuous', 'full'] as const) {
        progress(`run ${run} of the ${way} backup`);
        await post(cluster, NEW_MESSAGES, 1);
        const startMs = performance.now();
        await promisify(execFile)(process.execPath, commands[way]);
        // The first run is not counted, because it copies everything.
        if (run > 0) timesMs[way].push(performance.now() - startMs);
      }
    }
  } finally {
    await cluster.stop();
  }
  progress('');
  const continuous = figure(timesMs.continuous, 0);
  const full = figure(timesMs.full, 0);
  process.stdout.write(`ms: ${JSON.stringify({ continuous, full })}\n`);
  process.stdout.write(`ratio of medians: ${(continuous.median / full.median).toFixed(2)}\n`);
}

/** Posts at least this many messages, with `window` posts in flight from each client. */
async function post(cluster: BenchCluster, messages: number, window: number): Promise<void> {
  const name = `backup${process.hrtime.bigint() % 1_000_000n}`;
  const load = await Load.online(cluster.client, { clients: 8, size: 100, rooms: 8, name });
  load.start(window);
  while (load.posted < messages) await sleep(1);
  await load.finish();
  load.dispose();
}
