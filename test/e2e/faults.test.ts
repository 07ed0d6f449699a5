/** Fault tolerance with real processes: servers and the balancer die under load, and nothing is lost. */

import { Cluster, type ClusterSettings } from '../support/harness/cluster';
import { checkTranscripts, Load } from '../support/harness/load';

jest.setTimeout(240_000);

/** A time without a leader that is well beyond any election timeout. */
const THREE_ELECTION_TIMEOUTS_MS = 3 * 800;

let cluster: Cluster;
let load: Load;

/** Lets the tests of a group share one cluster and its clients. Each test must leave all processes running. */
function shareCluster(settings: ClusterSettings): void {
  beforeAll(async () => {
    cluster = await Cluster.start(settings);
    load = await Load.start(cluster);
  });
  beforeEach(() => load.resume());
  afterAll(() => cluster.stop());
}

async function currentLeader(): Promise<number> {
  return (await cluster.until(({ leader }) => leader !== 0, 'a leader')).leader;
}

async function nothingIsLost(): Promise<void> {
  await load.stop();
  checkTranscripts(load.clients);
  await cluster.untilEqual();
}

describe('with storage on disk,', () => {
  shareCluster({});

  test('kill -9 of the leader under load loses nothing', async () => {
    await load.acks(100);
    const leader = await currentLeader();
    await cluster.signal(`server ${leader}`, 'SIGKILL');
    await load.acks(200);
    cluster.startServer(leader);
    await load.acks(100);
    await nothingIsLost();
  });

  test('kill -9 of a follower under load loses nothing', async () => {
    await load.acks(100);
    const leader = await currentLeader();
    const follower = cluster.serverIds.find((id) => id !== leader) ?? 0;
    await cluster.signal(`server ${follower}`, 'SIGKILL');
    await load.acks(200);
    cluster.startServer(follower);
    await load.acks(100);
    await nothingIsLost();
  });

  test('without a majority nothing is acknowledged and clients are told; posting resumes when it is back', async () => {
    await load.acks(50);
    const first = await currentLeader();
    await cluster.signal(`server ${first}`, 'SIGKILL');
    await load.acks(50);
    const second = (await cluster.until(({ leader }) => leader !== 0 && leader !== first, 'another leader')).leader;
    const told = load.clients.map((client) =>
      client.next((event) => event.type === 'status' && event.state === 'no-majority', 'no majority'),
    );
    await cluster.signal(`server ${second}`, 'SIGKILL');
    await Promise.all(told);
    const before = load.clients.map((client) => client.acked.length);
    await new Promise((resolve) => setTimeout(resolve, THREE_ELECTION_TIMEOUTS_MS));
    expect(load.clients.map((client) => client.acked.length)).toEqual(before);
    cluster.startServer(first);
    await load.acks(100);
    await load.stop();
    cluster.startServer(second);
    await nothingIsLost();
  });

  test('a leader that freezes for three election timeouts and then resumes does no harm', async () => {
    await load.acks(100);
    const leader = await currentLeader();
    await cluster.signal(`server ${leader}`, 'SIGSTOP');
    await new Promise((resolve) => setTimeout(resolve, THREE_ELECTION_TIMEOUTS_MS));
    await cluster.signal(`server ${leader}`, 'SIGCONT');
    await load.acks(200);
    await nothingIsLost();
  });

  test('kill -9 and restart of the balancer under load loses no client', async () => {
    await load.acks(100);
    await cluster.signal('balancer', 'SIGKILL');
    cluster.startBalancer();
    await load.acks(200);
    await nothingIsLost();
  });

  test('a server whose data folder was wiped recovers all data from its peers, and votes again', async () => {
    await load.acks(100);
    const leader = await currentLeader();
    const wiped = cluster.serverIds.find((id) => id !== leader) ?? 0;
    await cluster.signal(`server ${wiped}`, 'SIGKILL');
    cluster.wipe(wiped);
    cluster.startServer(wiped);
    await cluster.until(
      ({ servers }) => servers.some(({ id, state }) => id === wiped && state === 'follower'),
      'its return',
    );
    await load.acks(100);
    // Kill the other follower. Posting can continue only if the wiped server votes again, and so forms a majority with the leader.
    const other = cluster.serverIds.find((id) => id !== leader && id !== wiped) ?? 0;
    await cluster.signal(`server ${other}`, 'SIGKILL');
    await load.acks(100);
    cluster.startServer(other);
    await nothingIsLost();
  });

  test('a restart of the whole cluster keeps every acknowledged post', async () => {
    await load.acks(100);
    await Promise.all(
      ['balancer', ...cluster.serverIds.map((id) => `server ${id}`)].map((name) => cluster.signal(name, 'SIGKILL')),
    );
    cluster.startAll();
    await load.acks(100);
    await nothingIsLost();
  });
});

describe('with storage in memory,', () => {
  shareCluster({ initFlags: ['--storage=memory'] });

  test('no message is lost when a minority of the servers lose all their data', async () => {
    await load.acks(100);
    const leader = await currentLeader();
    await cluster.signal(`server ${leader}`, 'SIGKILL');
    cluster.startServer(leader);
    await load.acks(100);
    await cluster.until(
      ({ servers }) => servers.every(({ state }) => state === 'follower' || state === 'leader'),
      'voters',
    );
    await nothingIsLost();
  });
});
