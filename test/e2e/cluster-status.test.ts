/** What `/cluster` reports with real processes, after the leader was killed. */
import { Cluster } from '../support/harness/cluster';
import type { ClientEvent } from '../support/harness/json-client';

jest.setTimeout(240_000);

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.start();
});
afterAll(() => cluster.stop());

/** The parts of a `cluster` event that this test reads. */
interface Report extends ClientEvent {
  readonly leader: number;
  readonly servers: readonly { readonly id: number; readonly state: string; readonly clients: number }[];
}

test('/cluster reports which server is down, which one leads now, and that the others serve the clients', async () => {
  const { leader: killed } = await cluster.untilServing();
  await cluster.signal(`server ${killed}`, 'SIGKILL');
  await cluster.until(({ leader }) => leader !== 0 && leader !== killed, 'another leader');
  const bob = cluster.client('bob');
  await bob.joined();
  // Ask repeatedly, because the killed server counts as `silent` only after a moment. Also, the two others have no leader while
  // either of them stalls for an election timeout, which happens on a busy machine. The report then rightly says so.
  const isSettled = ({ leader, servers }: Report) => leader !== 0 && servers[killed - 1]?.state === 'silent';
  const seen = bob.until((event) => event.type === 'cluster' && isSettled(event as Report), 'the silent server');
  const requesting = setInterval(() => bob.write('{"type":"cluster"}'), 200);
  const { leader, servers } = (await seen.finally(() => clearInterval(requesting))) as Report;
  const expectedState = (id: number) => (id === killed ? 'silent' : id === leader ? 'leader' : 'follower');
  expect(servers.map(({ id, state }) => [id, state])).toEqual([1, 2, 3].map((id) => [id, expectedState(id)]));
  expect(servers[killed - 1]?.clients).toBe(0);
  expect(servers.some(({ clients }) => clients > 0)).toBe(true);
});
