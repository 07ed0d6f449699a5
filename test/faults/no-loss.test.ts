/**
 * Tests the main guarantee, that no acknowledged message is lost, with real processes, sockets and disks. test/e2e/faults.test.ts covers
 * more kinds of faults.
 */
import { Cluster } from '../support/harness/cluster';
import { checkTranscripts, Load } from '../support/harness/load';

let cluster: Cluster;
afterAll(() => cluster.stop());

test('three servers lose no message when the leader is killed, returns with an empty disk, and the next leader is killed', async () => {
  cluster = await Cluster.start({});
  const load = await Load.start(cluster);
  load.resume();
  await load.acks(100);

  const { leader: first } = await cluster.until(({ leader }) => leader !== 0, 'a leader');
  await cluster.signal(`server ${first}`, 'SIGKILL');
  await load.acks(100);

  cluster.wipe(first);
  cluster.startServer(first);
  const { leader: second } = await cluster.until(
    ({ leader, servers }) => leader !== 0 && servers.some(({ id, state }) => id === first && state === 'follower'),
    'the return of the wiped server',
  );

  // From here on, a majority needs the vote of the wiped server.
  await cluster.signal(`server ${second}`, 'SIGKILL');
  await load.acks(100);
  cluster.startServer(second);

  await load.stop();
  checkTranscripts(load.clients);
  await cluster.untilEqual();
});
