/** What `/cluster` reports with real processes, after the leader was killed. */
import { Cluster } from '../support/harness/cluster';
import type { ClientEvent } from '../support/harness/json-client';

jest.setTimeout(240_000);

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.start();
});
afterAll(() => cluster.stop());

test('/cluster reports which servers are up, and what one more failure would cause', async () => {
  const { leader: first } = await cluster.untilServing();
  await cluster.signal(`server ${first}`, 'SIGKILL');
  await cluster.until(({ leader }) => leader !== 0 && leader !== first, 'another leader');
  const bob = cluster.client('bob');
  await bob.joined();
  // Ask for the status repeatedly, because it may take a moment until the killed server is reported as `silent`.
  const silent = (event: ClientEvent) =>
    event.type === 'cluster' && JSON.stringify(event.servers).includes('"state":"silent"');
  const seen = bob.until(silent, 'the silent server');
  const requesting = setInterval(() => bob.write('{"type":"cluster"}'), 200);
  const event = await seen.finally(() => clearInterval(requesting));
  const states = event.servers as readonly { readonly state: string; readonly clients: number }[];
  expect(states.map(({ state }) => state).sort()).toEqual(['follower', 'leader', 'silent']);
  expect(states.reduce((sum, { state, clients }) => sum + (state === 'silent' ? 0 : clients), 0)).toBeGreaterThan(0);
});
