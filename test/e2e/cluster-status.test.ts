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

test('/cluster reports which server is down, which one leads now, and that a running server has the client', async () => {
  const { leader: killed } = await cluster.untilServing();
  await cluster.signal(`server ${killed}`, 'SIGKILL');
  await cluster.until(({ leader }) => leader !== 0 && leader !== killed, 'another leader');
  const bob = cluster.client('bob');
  await bob.joined();
  // Ask repeatedly, because the killed server counts as `silent` only after a moment. Also, the two others have no leader while
  // either of them stalls for an election timeout, which happens on a busy machine. Such a report has `leader` 0.
  const isSettled = ({ leader, servers }: Report) => leader !== 0 && servers[killed - 1]?.state === 'silent';
  const seen = bob.until(
    (event) => event.type === 'cluster' && isSettled(event as Report),
    'a leader and a silent server',
  );
  const requesting = setInterval(() => bob.write('{"type":"cluster"}'), 200);
  const { leader, servers } = (await seen.finally(() => clearInterval(requesting))) as Report;
  const expectedState = (id: number) => (id === killed ? 'silent' : id === leader ? 'leader' : 'follower');
  expect(servers.map(({ id, state }) => [id, state])).toEqual([1, 2, 3].map((id) => [id, expectedState(id)]));
  expect(servers.some(({ id, clients }) => id !== killed && clients > 0)).toBe(true);
});
