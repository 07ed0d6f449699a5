/** A gap is a committed round that a server's disk has lost. The server must fetch all such rounds before it votes (ADR 72). */
import { HINT_WRITE_MS } from '../../../src/paxos/options';
import { accepted, Bench, ballot, bytes } from './bench';
import { Cluster } from './harness';

const ROUNDS = 6;
const LONG_MS = 5000;

/** Returns a cluster in which every server has durably recorded `ROUNDS` committed rounds. */
function filled(servers = 3): Cluster {
  const cluster = new Cluster(servers).startAll();
  const { id } = cluster.elect();
  while (cluster.chosen.size < ROUNDS) {
    cluster.propose(id);
    cluster.run(100);
  }
  return cluster.run(2 * HINT_WRITE_MS);
}

const standings = (cluster: Cluster) => cluster.living.map(({ replica }) => replica!.view().standing);

/** Starts recording the types of all Prepare, granted Promise and Accepted messages that the server sends. */
function recordVoting(cluster: Cluster, id: number): string[] {
  const types: string[] = [];
  cluster.filter = (from, _, message) => {
    const isVoting = message.type === 'Promise' ? message.granted : /^(Prepare|Accepted)$/.test(message.type);
    if (from === id && isVoting) types.push(message.type);
    return true;
  };
  return types;
}

function expectToCommit(cluster: Cluster): void {
  const before = [...cluster.chosen.values()];
  const command = cluster.propose(cluster.elect().id);
  cluster.run(1000);
  for (const { id, replica } of cluster.living)
    expect([replica!.view().standing, cluster.values(id)]).toEqual(['voter', [...before, command]]);
}

test.each([
  ['two servers, while the third is down', [[1], [4]]],
  ['three servers', [[0], [2], [5]]],
  [
    'three servers, with one copy of each round',
    [
      [0, 1, 3, 4],
      [1, 2, 4, 5],
      [0, 2, 3, 5],
    ],
  ],
])(
  'servers that have each lost some committed rounds fetch them from each other, and then elect a leader (%s)',
  (_, gaps) => {
    const cluster = filled();
    cluster.crash(3);
    for (const [at, rounds] of gaps.entries()) cluster.damage(at + 1, ...rounds);
    for (const at of gaps.keys()) cluster.start(at + 1);
    expectToCommit(cluster);
  },
);

test('a wiped server recovers even if both of its peers have lost a committed round', () => {
  const cluster = filled();
  cluster.damage(1, 1);
  cluster.damage(2, 4);
  cluster.forget(3);
  expectToCommit(cluster.startAll());
});

test('a server that has lost committed rounds neither promises nor votes until it has fetched all of them, even across a restart', () => {
  const cluster = filled();
  cluster.damage(1, 1, 4);
  for (const id of [2, 3]) cluster.crash(id);
  const voting = recordVoting(cluster, 1);
  const { filter } = cluster;
  cluster.filter = (from, to, message) => filter(from, to, message) && message.type !== 'Values';
  const electAndPropose = () => {
    cluster.startAll().run(LONG_MS);
    cluster.propose(cluster.leader()!.id);
    cluster.run(2 * HINT_WRITE_MS);
  };
  electAndPropose();
  const values = cluster.node(2).applied.slice(1, 2);
  cluster.deliver(2, 1, { type: 'Values', from: 1, values, committed: ROUNDS, first: 0 });
  cluster.run(2 * HINT_WRITE_MS);
  for (const id of cluster.servers) cluster.crash(id);
  electAndPropose();
  expect([voting, cluster.values(1).length, cluster.chosen.size]).toEqual([[], 4, ROUNDS + 2]);
  cluster.filter = filter;
  expectToCommit(cluster.run(1000));
  expect(voting).toContain('Accepted');
});

test('no server votes if all of them have lost the same committed round', () => {
  const cluster = filled();
  for (const id of cluster.servers) cluster.damage(id, 2);
  cluster.startAll().run(LONG_MS);
  expect(standings(cluster)).toEqual(['starting', 'starting', 'starting']);
  expect(cluster.servers.map((id) => cluster.values(id).length)).toEqual([2, 2, 2]);
});

test("a lost committed round is recovered from a peer's snapshot, and the later rounds are read from the server's own disk", () => {
  const cluster = filled();
  for (const id of [2, 3]) cluster.cutLog(id, 0.5);
  cluster.damage(1, 1);
  cluster.filter = (_, to, message) => to !== 1 || message.type !== 'Values' || message.values.length === 0;
  cluster.startAll().run(LONG_MS);
  expect(cluster.node(1).replica!.view()).toMatchObject({ standing: 'voter', first: 3, committed: ROUNDS });
  expectToCommit(cluster);
});

test('the only server of a cluster does not become leader if it has lost a committed round', () => {
  const cluster = filled(1);
  cluster.damage(1, 2);
  cluster.startAll().run(LONG_MS);
  expect([standings(cluster), cluster.leader()]).toEqual([['starting'], undefined]);
});

describe('a server that has lost a committed round, and has voted in a later undecided round,', () => {
  const old = ballot(1, 2);
  const stored = { state: { promised: old, committed: 1 }, accepted: [accepted(1, old, 'undecided')] };

  test('still has that vote after the lost round is fetched', () => {
    const bench = new Bench({ ...stored, unanswered: true });
    const values = [accepted(0, old, 'chosen')];
    bench.step(2, { type: 'Values', from: 0, values, committed: 1, first: 0 });
    const { log } = bench.replica.context.memory;
    expect([log.committed, log.get(1)]).toEqual([1, stored.accepted[0]]);
  });

  test('does not bootstrap a new log by proposing a first value in the lost round', () => {
    const { replica, nowMs } = new Bench({ ...stored, unanswered: true });
    expect(replica.beginWith(bytes('another log'), nowMs)).toEqual([]);
  });
});
