/** A server whose disk has lost committed rounds fetches them, and votes only then (ADR 72). */
import { HINT_WRITE_MS } from '../../../src/paxos/options';
import { accepted, Bench, ballot, bytes } from './bench';
import { Cluster } from './harness';

const ROUNDS = 6;
const LONG_MS = 5000;

/** A cluster in which each disk has `ROUNDS` rounds as committed. */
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

/** Collects the types of the messages with which a server stands for election, promises or votes from now on. */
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
])('gaps are filled and a leader is elected among %s', (_, gaps) => {
  const cluster = filled();
  cluster.crash(3);
  for (const [at, rounds] of gaps.entries()) cluster.damage(at + 1, ...rounds);
  for (const at of gaps.keys()) cluster.start(at + 1);
  expectToCommit(cluster);
});

test('a wiped server recovers beside two that have gaps', () => {
  const cluster = filled();
  cluster.damage(1, 1);
  cluster.damage(2, 4);
  cluster.forget(3);
  expectToCommit(cluster.startAll());
});

test('a server with gaps neither promises nor accepts, also after it has filled one and restarted', () => {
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

test('nobody votes if the same round is missing everywhere', () => {
  const cluster = filled();
  for (const id of cluster.servers) cluster.damage(id, 2);
  cluster.startAll().run(LONG_MS);
  expect(standings(cluster)).toEqual(['starting', 'starting', 'starting']);
  expect(cluster.servers.map((id) => cluster.values(id).length)).toEqual([2, 2, 2]);
});

test('a gap closes with a snapshot, and the rounds after that come from the own disk', () => {
  const cluster = filled();
  for (const id of [2, 3]) cluster.cutLog(id, 0.5);
  cluster.damage(1, 1);
  cluster.filter = (_, to, message) => to !== 1 || message.type !== 'Values' || message.values.length === 0;
  cluster.startAll().run(LONG_MS);
  expect(cluster.node(1).replica!.view()).toMatchObject({ standing: 'voter', first: 3, committed: ROUNDS });
  expectToCommit(cluster);
});

test('a single server with a gap does not lead', () => {
  const cluster = filled(1);
  cluster.damage(1, 2);
  cluster.startAll().run(LONG_MS);
  expect([standings(cluster), cluster.leader()]).toEqual([['starting'], undefined]);
});

describe('a server with a gap before an undecided vote', () => {
  const old = ballot(1, 2);
  const stored = { state: { promised: old, committed: 1 }, accepted: [accepted(1, old, 'undecided')] };

  test('has that vote again once the gap is filled', () => {
    const bench = new Bench({ ...stored, unanswered: true });
    const values = [accepted(0, old, 'chosen')];
    bench.step(2, { type: 'Values', from: 0, values, committed: 1, first: 0 });
    const { log } = bench.replica.context.memory;
    expect([log.committed, log.get(1)]).toEqual([1, stored.accepted[0]]);
  });

  test('does not fill the gap with the first value of a new log', () => {
    const { replica, nowMs } = new Bench({ ...stored, unanswered: true });
    expect(replica.beginWith(bytes('another log'), nowMs)).toEqual([]);
  });
});
