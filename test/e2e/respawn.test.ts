/**
 * Tests that a supervisor restarts a process that aborted or used too much memory, and that a restart never bootstraps a new, empty chat.
 */

import { renameSync } from 'node:fs';
import path from 'node:path';
import { EXIT } from '../../src/lib/exit';
import { Cluster } from '../support/harness/cluster';
import { checkTranscripts, Load } from '../support/harness/load';
import { until } from '../support/harness/until';

jest.setTimeout(240_000);

let cluster: Cluster;
afterEach(() => cluster.stop());

test('the balancer and the leader are restarted after an abort or excess memory use, and lose nothing', async () => {
  const { NODE_OPTIONS = '' } = process.env;
  process.env.NODE_OPTIONS = `${NODE_OPTIONS} --require ${path.join(__dirname, 'swollen.js')}`;
  cluster = await Cluster.start({ supervised: true }).finally(() => Object.assign(process.env, { NODE_OPTIONS }));
  const load = await Load.start(cluster);
  await load.acks(50);
  for (const signal of ['SIGABRT', 'SIGUSR2'] as const) {
    for (const victim of ['balancer', 'leader']) {
      const { balancer, servers, leader } = await cluster.untilServing();
      const pid = victim === 'balancer' ? balancer.pid : (servers.find(({ id }) => id === leader)?.pid ?? 0);
      // Guard against a PID of 0, which would send the signal to this test process too.
      expect(pid).toBeGreaterThan(0);
      process.kill(pid, signal);
      await cluster.until((status) => {
        const pids = [status.balancer, ...status.servers].map((one) => one.pid);
        return !pids.includes(pid) && pids.every((one) => one > 0);
      }, 'all run again');
      await load.acks(50);
    }
  }
  const said = [...cluster.logs.values()].join('\n').match(/ZeroMQ uses \d+ MiB/g);
  expect(said).toHaveLength(2);
  await load.stop();
  checkTranscripts(load.clients);
  await cluster.untilEqual();
});

test('a single server whose data folder disappears while it runs exits with status 65, and is not restarted', async () => {
  cluster = await Cluster.start({ servers: 1, supervised: true });
  const folder = path.join(cluster.folder, 'server-1');
  const isRestarted = () => /starting again/.test(cluster.logs.get('server 1') ?? '');
  renameSync(folder, `${folder}-moved`);
  await until('the supervisor has decided', () => isRestarted() || cluster.endOf('server 1') !== undefined);
  expect(isRestarted()).toBe(false);
  expect(cluster.endOf('server 1')).toBe(EXIT.data);
});
