/** An impostor listens at the address of a stopped process. No other process may trust it, or be stopped by it. */

import { keyFileOf } from '../../src/config/keys/holders';
import { pairOf, readKeyFile } from '../../src/config/keys/key-file';
import { loadConfig } from '../../src/config/load';
import type { ClusterConfig } from '../../src/config/schema';
import { type KeyPair, newKeyPair } from '../../src/protocol/transport/security';
import { Cluster } from '../support/harness/cluster';
import type { JsonClient } from '../support/harness/json-client';
import { until } from '../support/harness/until';
import { Impostor } from './impostor';

jest.setTimeout(120_000);

/** The time within which a post must be acknowledged, whatever an impostor does. */
const ACK_MS = 1000;
/** A long election timeout, so that a new ballot is the impostor's doing, and not that of a busy machine. */
const ELECTION_TIMEOUT_MS = 3000;

/**
 * Matches the warning that a server logs about an impostor. There are two wordings, depending on whether the server reads the impostor's
 * ZeroMQ greeting before the connection closes.
 */
const WHY = /tcp:\S+ (?:has a different key than this process expects|and this process do not agree on encryption)/;

let cluster: Cluster;
let impostor: Impostor | undefined;
afterEach(async () => {
  await impostor?.close();
  await cluster.stop();
});

type Guise = readonly [name: string, keys: KeyPair | undefined];

/** The keys that the impostor tries. */
function guises(config: ClusterConfig, holders: readonly string[]): readonly Guise[] {
  const own = (holder: string) => pairOf(readKeyFile(keyFileOf(config, holder)));
  return [
    ['in the clear', undefined],
    ['an unknown key', newKeyPair()],
    ...holders.map((holder) => [`the key of ${holder}`, own(holder)] as const),
  ];
}

async function startCluster(): Promise<void> {
  cluster = await Cluster.create();
  cluster.configure((written) => Object.assign(written, { timeouts: { electionTimeoutMs: ELECTION_TIMEOUT_MS } }));
  cluster.startAll();
  await cluster.untilServing();
}

async function postedIn(client: JsonClient, id: string): Promise<number> {
  const start = performance.now();
  client.post(id, id);
  await client.allAcked();
  return performance.now() - start;
}

const linesOf = (name: string) => (cluster.logs.get(name) ?? '').split('\n').length;

/** Counts the lines that each process logs from now on. `check` fails if that is more than one line a second. */
function logWatch(names: readonly string[]) {
  const startMs = performance.now();
  const before = new Map(names.map((name) => [name, linesOf(name)]));
  return {
    check() {
      const seconds = Math.ceil((performance.now() - startMs) / 1000);
      for (const [name, messages] of before) {
        const more = linesOf(name) - messages;
        expect([name, more > 0, more <= seconds]).toEqual([name, true, true]);
      }
    },
  };
}

test("an impostor at a stopped server's addresses is ignored, with any key but that server's", async () => {
  await startCluster();
  const config = loadConfig(cluster.config);
  const client = cluster.client('still');
  await client.joined();
  const { leader } = await cluster.untilServing();
  const away = [3, 2].find((id) => id !== leader) ?? 3;
  const living = [1, 2, 3].filter((id) => id !== away);
  const names = living.map((id) => `server ${id}`);
  await cluster.signal(`server ${away}`, 'SIGKILL');
  await client.online();
  await postedIn(client, 'without-it');
  const before = await cluster.status();
  const others = ['client', 'balancer', ...living.map((id) => `server-${id}`)];
  const watch = logWatch(names);
  for (const [guise, keys] of guises(config, others)) {
    const there = await Impostor.ofServer(config, away, keys);
    impostor = there;
    // Wait until every running server has connected to both of the impostor's addresses.
    const { pub, rep } = config.servers[away - 1] as { pub: string; rep: string };
    await until('all have come', () => [pub, rep].every((address) => (there.met.get(address) ?? 0) >= living.length));
    expect([guise, (await postedIn(client, guise)) < ACK_MS]).toEqual([guise, true]);
    await there.close();
    expect([guise, there.admitted, there.heard]).toEqual([guise, 0, 0]);
  }
  watch.check();
  for (const name of names) expect(cluster.logs.get(name)).toMatch(WHY);
  const after = await cluster.until(
    ({ servers }) =>
      new Set(servers.filter(({ id }) => living.includes(id)).map(({ position }) => position)).size === 1,
    'the same position at both servers',
  );
  const stateOf = ({ servers }: typeof after) => servers.map(({ state, ballot, pid }) => [state, ballot, pid]);
  expect([after.leader, stateOf(after)]).toEqual([before.leader, stateOf(before)]);
  const [one, two] = after.servers.filter(({ id }) => living.includes(id));
  const posts = guises(config, others).length;
  expect(one?.position).toBe((before.servers.find(({ id }) => id === one?.id)?.position ?? 0) + posts);
  expect([two?.position, two?.digest]).toEqual([one?.position, one?.digest]);
  cluster.startServer(away);
  await cluster.untilEqual();
});

test("an impostor at the balancer's addresses stops no server and no client, and gets nothing from them", async () => {
  await startCluster();
  const config = loadConfig(cluster.config);
  const client = cluster.client('still');
  await client.joined();
  const before = await cluster.status();
  const names = cluster.serverIds.map((id) => `server ${id}`);
  await cluster.signal('balancer', 'SIGKILL');
  const watch = logWatch(names);
  const { clients, servers } = config.balancers[0];
  const all = guises(config, ['client', 'server-1', 'server-2']);
  for (const [guise, keys] of all) {
    const there = await Impostor.ofBalancer(config, keys);
    impostor = there;
    client.post(guise, guise);
    await until('all have come', () => (there.met.get(clients) ?? 0) >= 1 && (there.met.get(servers) ?? 0) >= 3);
    await there.close();
    expect([guise, there.admitted, there.heard]).toEqual([guise, 0, 0]);
  }
  watch.check();
  for (const name of names) expect(cluster.logs.get(name)).toMatch(WHY);
  expect(client.stderr).toBe('');
  expect(client.acked).toEqual([]);
  cluster.startBalancer();
  await client.allAcked();
  expect(client.acked).toEqual(all.map(([guise]) => guise));
  const after = await cluster.untilEqual();
  const stateOf = ({ servers }: typeof after) => servers.map(({ state, ballot, pid }) => [state, ballot, pid]);
  expect([after.leader, stateOf(after)]).toEqual([before.leader, stateOf(before)]);
  expect(await client.end()).toBe(0);
});

test('control case: an impostor with the real key of the process that it replaces is trusted', async () => {
  cluster = await Cluster.start();
  const config = loadConfig(cluster.config);
  const client = cluster.client('misled');
  await client.joined();
  const own = (holder: string) => pairOf(readKeyFile(keyFileOf(config, holder)));
  await cluster.signal('server 1', 'SIGKILL');
  impostor = await Impostor.ofServer(config, 1, own('server-1'));
  await cluster.until(({ servers }) => servers[1]?.ballot === '1000000.1', 'server 2 follows the impostor');
  await impostor.close();
  // An impostor with a server's real key can disturb the cluster. Once it is gone, the cluster must recover fully.
  cluster.startServer(1);
  await cluster.untilServing();
  await postedIn(client, 'after all');
  await cluster.untilEqual();
  await cluster.signal('balancer', 'SIGKILL');
  impostor = await Impostor.ofBalancer(config, own('balancer'));
  expect(await client.exited).not.toBe(0);
  for (const id of cluster.serverIds) expect(await cluster.ended(`server ${id}`)).not.toBe(0);
});
