/** Throughput and latency of a bot that posts through a gateway on many connections. */

import { setTimeout as sleep } from 'node:timers/promises';
import { figure } from '../../test/support/harness/figures';
import { freePorts } from '../../test/support/harness/ports';
import type { BenchCluster } from '../lib/cluster';
import { Tally } from '../lib/tally';
import { cpuMsOf, familyOf } from '../lib/usage';
import { messagesOf } from '../lib/verify';
import type { Figures, WorkloadSettings } from '../lib/workload';
import { write } from './writers';

const ROOM = 'bench';
const LOOK_MS = 50;

export async function http(cluster: BenchCluster, settings: WorkloadSettings): Promise<Figures> {
  const [url, token] = await Promise.all([openGateway(cluster), addBot(cluster)]);
  const confirmed = new Tally();
  const endpoint = {
    url: new URL('/api/post', url),
    headers: { Authorization: `Bearer ${token}` },
    bodyOf: (post: number) => `{"room":"${ROOM}","text":"${String(post).padEnd(settings.size, 'x')}"}`,
    onConfirmed: (post: number, answer: string) => confirmed.add(post, JSON.parse(answer).position),
  };
  // Count the CPU time of Synod's gateway and balancer as server time. This makes the result comparable with etcd, whose servers handle
  // HTTP themselves.
  const cpuMs = () => {
    const { balancer, servers } = cluster.cpuMs();
    return familyOf(cluster.pidOf('gateway')).reduce((sum, pid) => sum + cpuMsOf(pid), balancer + servers);
  };
  const ballots = await cluster.ballots();
  const figures = await write(endpoint, cpuMs, settings);
  const elections = figure([(await cluster.ballots()) - ballots]);
  await cluster.signal('gateway', 'SIGTERM');
  settings.progress('verifying');
  return { ...figures, elections, verified: figure([await verified(cluster, confirmed)]) };
}

/** @returns the gateway's address, once it answers */
async function openGateway(cluster: BenchCluster): Promise<string> {
  const port = await freePorts(1);
  const url = `http://127.0.0.1:${port}`;
  cluster.start('gateway', ['gateway', '--port', '0', '--web-port', String(port)]);
  while (!(await fetch(url, { method: 'HEAD' }).catch(() => false))) await sleep(LOOK_MS);
  return url;
}

/** @returns the bot's token */
function addBot(cluster: BenchCluster): Promise<string> {
  return new Promise((resolve, reject) => {
    const owner = cluster.client('owner', (event) => {
      if (event.type === 'error') reject(new Error(`cannot add a bot: ${event.message}`));
      if (event.type !== 'invited') return;
      resolve(event.token ?? '');
      // Disconnect the bot's owner, so that nobody reads the room. This matches the etcd measurement, in which nobody watches the written
      // keys.
      owner.dispose();
    });
    owner.post({ type: 'join', room: ROOM });
    owner.invite({ type: 'add-bot', nick: 'writer', room: ROOM, renew: false });
  });
}

/** Checks that the log has exactly the confirmed posts, each at its confirmed position. @returns their number @throws if it does not */
async function verified(cluster: BenchCluster, { sum: confirmed }: Tally): Promise<number> {
  await cluster.untilEqual();
  const found = new Tally();
  for await (const messages of messagesOf(cluster, [ROOM])) {
    for (const { text, position } of messages) found.add(Number.parseInt(text, 10), position);
  }
  const { count, digest } = found.sum;
  if (count !== confirmed.count)
    throw new Error(`${confirmed.count} posts were confirmed, and ${count} are in the log`);
  if (digest !== confirmed.digest) throw new Error('the posts are not where they were said to be');
  return count;
}
