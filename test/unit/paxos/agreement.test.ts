/**
 * Runs whole clusters under random faults. After each step, the harness checks that servers never commit different values,
 * that logs have no gaps, and that nothing is sent before it is durable. These tests also check that once the faults stop,
 * every server has all committed values, and the cluster commits new ones.
 *
 * A failure prints the seed and the shortest schedule that fails.
 */
import * as fc from 'fast-check';
import { act, actions, faults } from './faults';
import { CALM, Cluster, HASTY_LIMITS } from './harness';

describe.each([1, 3, 5, 7])('%i Paxos servers', (count) => {
  test('agree on every round under random faults, and commit new commands once the faults stop', async () => {
    await fc.assert(
      fc.property(fc.nat(1_000_000), faults, actions, (seedOfRun, trouble, schedule) => {
        const cluster = new Cluster(count, seedOfRun, HASTY_LIMITS).startAll();
        if (seedOfRun % 2 === 0) cluster.elect();
        cluster.faults = trouble;
        for (const action of schedule) {
          act(cluster, action);
          cluster.run(7);
        }
        recoverAll(cluster);
        expectGoesOn(cluster);
      }),
      { numRuns: 40, endOnFailure: process.env.SYNOD_SHRINK === '0' },
    );
  });
});

function recoverAll(cluster: Cluster): void {
  cluster.heal();
  cluster.faults = CALM;
  for (const id of cluster.servers) {
    cluster.start(id);
    cluster.resume(id);
    for (const other of cluster.servers) if (other !== id) cluster.setConnection(id, other, 'up');
  }
}

function expectGoesOn(cluster: Cluster): void {
  const before = [...cluster.chosen];
  const wanted = cluster.servers.map((id) => cluster.propose(id));
  const logs = () => cluster.servers.map((id) => cluster.values(id));
  const done = cluster.runUntil(() => {
    const [first, ...others] = logs();
    const committed = new Set(first?.flatMap((value) => value.split(' ')));
    const all = wanted.every((command) => committed.has(command));
    return all && others.every((log) => log.length === first?.length);
  });
  const view = cluster.servers.map((id) => cluster.node(id).replica?.view());
  if (!done) throw new Error(`the cluster does not go on: ${JSON.stringify(view, undefined, 1)}`);
  for (const [round, value] of before) expect(cluster.values(1)[round]).toBe(value);
  for (const id of cluster.servers) expect(cluster.node(id).pending).toEqual([]);
  for (const id of cluster.servers) expect(cluster.node(id).halted).toBe('');
}
