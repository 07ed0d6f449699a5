import { type Ballot, NO_BALLOT } from '../../../src/paxos/ballot';
import type { CrashVector, RecoverReply, VoterStanding } from '../../../src/paxos/messages';
import { seeds } from '../../support/seeds';
import { accepted, Bench, ballot, bytes, ofType, requestsTo, sent } from './bench';
import { Cluster } from './harness';

const told = (incarnation: number, vector: CrashVector, more: Partial<RecoverReply> = {}): RecoverReply => ({
  type: 'RecoverReply',
  incarnation,
  known: 0,
  voteSummary: { ballot: ballot(0, 0), votes: 0 },
  standing: 'voter',
  promised: ballot(0, 0),
  from: 0,
  accepted: [],
  next: -1,
  first: 0,
  committed: 0,
  vector,
  ...more,
});
const recover = (incarnation: number, from = 0) => ({ type: 'Recover', incarnation, from }) as const;
const stateOf = (bench: Bench) => ofType(bench.done, 'persist').findLast(({ write }) => write.state)?.write.state;

/** A server that is recovering as incarnation 2 and has asked its peers. */
function recovering(servers = 3): Bench {
  const vector = [2, ...Array.from({ length: servers - 1 }, () => 1)];
  return new Bench({ servers, state: { standing: 'recovering', incarnation: 2, vector } });
}

describe('a server with an empty disk', () => {
  test('asks all peers whether they have a record of it, and does not vote while it waits for their replies', () => {
    const bench = new Bench({ empty: true });
    expect(bench.replica.view().standing).toBe('new');
    expect(requestsTo(bench.flush(), 'Recover')).toEqual([2, 3]);
    expect(sent(bench.done, 'Recover')[0]).toEqual(recover(0));
    bench.step(2, { type: 'Accept', ballot: ballot(1, 2), round: 0, value: bytes('a'), committed: 0 });
    expect(sent([...bench.flush(), ...bench.wait(2000), ...bench.flush()], 'Accepted')).toEqual([]);
    expect(sent(bench.done, 'PreVote')).toEqual([]);
  });

  test('asks peers again that did not answer', () => {
    const bench = new Bench({ empty: true });
    bench.step(2, told(0, [0, 0, 0], { standing: 'new' }));
    bench.flush();
    bench.wait(160);
    expect(requestsTo(bench.flush(), 'Recover')).toContain(3);
  });

  test('counts as a new server if no peer has a record of it, and votes once all peers have stored its incarnation number', () => {
    const bench = new Bench({ empty: true });
    bench.step(2, told(0, [0, 1, 0], { standing: 'new' }));
    expect(stateOf(bench)).toBeUndefined();
    bench.step(3, told(0, [0, 1, 1], { standing: 'new' }));
    expect(stateOf(bench)).toMatchObject({ standing: 'new', incarnation: 1, vector: [1, 0, 0] });
    expect(sent(bench.flush(), 'Recover')).toContainEqual(recover(1));
    bench.step(2, told(1, [1, 1, 1], { standing: 'new' }));
    expect(bench.replica.view().standing).toBe('new');
    bench.step(3, told(1, [1, 1, 1], { standing: 'new' }));
    expect(bench.replica.view().standing).toBe('voter');
    expect(stateOf(bench)).toMatchObject({ standing: 'voter', incarnation: 1 });
  });

  test("does not vote while one peer's reply does not yet confirm its incarnation number", () => {
    const bench = new Bench({ state: { standing: 'new' } });
    bench.flush();
    bench.step(2, told(1, [1, 1, 1]));
    bench.step(3, told(1, [0, 1, 1]));
    expect(bench.replica.view().standing).toBe('new');
    bench.step(3, told(1, [1, 1, 1]));
    expect(bench.replica.view().standing).toBe('voter');
  });

  test('counts as new only if all peers have no record of it, not just a majority', () => {
    const bench = new Bench({ servers: 5, empty: true });
    for (const peer of [2, 3, 4]) bench.step(peer, told(0, [0, 1, 1, 1, 1], { standing: 'voter' }));
    expect(stateOf(bench)).toBeUndefined();
    bench.step(5, told(0, [3, 1, 1, 1, 1], { known: 3 }));
    expect(stateOf(bench)).toMatchObject({ standing: 'recovering', incarnation: 4 });
  });

  test('recovers from data loss if a peer remembers it, and takes a higher incarnation number once f+1 voters have replied', () => {
    const bench = new Bench({ servers: 5, empty: true });
    bench.step(2, told(0, [1, 1, 1, 1, 1], { known: 1 }));
    bench.step(3, told(0, [1, 1, 1, 1, 1], { known: 1, standing: 'recovering' }));
    bench.step(4, told(0, [4, 1, 1, 1, 1], { known: 4 }));
    expect(stateOf(bench)).toBeUndefined();
    bench.step(5, told(0, [1, 1, 1, 1, 1], { known: 1 }));
    expect(stateOf(bench)).toMatchObject({ standing: 'recovering', incarnation: 5 });
    expect(sent(bench.flush(), 'Recover').filter(({ incarnation }) => incarnation === 5)).toHaveLength(4);
  });

  test('counts no votes of its peers, and records none of their incarnation numbers', () => {
    const bench = new Bench({ empty: true });
    bench.vote(2, ballot(1, 2), 0, 0, [1, 1, 1]);
    expect(bench.replica.learner.counting).toBe(0);
    bench.sendRequest(3, recover(1));
    expect(sent(bench.flush(), 'RecoverReply').at(-1)?.vector).toEqual([0, 0, 0]);
  });

  test('restarts its startup check if it crashed before it was given an incarnation number', () => {
    const bench = new Bench({ state: { standing: 'new', incarnation: 0, vector: [0, 1, 1] } });
    expect(sent(bench.flush(), 'Recover')[0]).toEqual(recover(0));
  });
});

describe('a server that is recovering from data loss', () => {
  test('keeps its incarnation number after a restart, and requests only the uncommitted rounds', () => {
    const bench = recovering();
    expect(sent(bench.flush(), 'Recover')).toEqual([recover(2), recover(2)]);
  });

  test('votes once f+1 voters have sent their complete state, and not before', () => {
    const bench = recovering(5);
    const vector = [2, 1, 1, 1, 1];
    bench.step(2, told(2, vector));
    bench.step(3, told(2, vector, { standing: 'recovering' }));
    bench.step(4, told(2, vector));
    expect(bench.replica.view().standing).toBe('recovering');
    bench.step(5, told(2, vector));
    expect(bench.replica.view().standing).toBe('voter');
  });

  test("adopts its peers' highest promise and each round's value with the highest ballot, in a single write", () => {
    const bench = recovering();
    const vector = [2, 1, 1];
    const low = [accepted(0, ballot(1, 2), 'low'), accepted(1, ballot(3, 3), 'high')];
    const high = [accepted(0, ballot(2, 3), 'high'), accepted(1, ballot(1, 2), 'low')];
    bench.step(2, told(2, vector, { promised: ballot(7, 3), accepted: low }));
    bench.step(3, told(2, vector, { promised: ballot(4, 2), accepted: high }));
    const write = ofType(bench.done, 'persist').at(-1)?.write;
    expect(write?.state).toMatchObject({ standing: 'voter', incarnation: 2, promised: ballot(7, 3) });
    expect(write?.accepted).toEqual([high[0], low[1]]);
    bench.step(2, { type: 'Accept', ballot: ballot(6, 2), round: 2, value: bytes('late'), committed: 0 });
    expect(sent(bench.flush(), 'Accepted')).toEqual([]);
  });

  test("fetches every page of a peer's reply, and counts the reply only after the last page", () => {
    const bench = recovering();
    const vector = [2, 1, 1];
    bench.step(3, told(2, vector));
    bench.step(2, told(2, vector, { accepted: [accepted(0, ballot(1, 2), 'a')], next: 4 }));
    expect(bench.replica.view().standing).toBe('recovering');
    expect(sent(bench.flush(), 'Recover')).toContainEqual(recover(2, 4));
    bench.step(2, told(2, vector, { accepted: [accepted(4, ballot(1, 2), 'e')], from: 4 }));
    expect(bench.replica.view().standing).toBe('voter');
    expect(bench.replica.context.memory.log.get(4)?.value).toEqual(bytes('e'));
  });

  test('requests the complete state again from a peer that has just become a voter', () => {
    const bench = recovering();
    bench.step(3, told(2, [2, 1, 1]));
    bench.step(2, told(2, [2, 1, 1], { standing: 'recovering' }));
    bench.wait(160);
    bench.step(2, told(2, [2, 1, 1], { accepted: [accepted(0, ballot(1, 2), 'a')], next: 4 }));
    expect(bench.replica.view().standing).toBe('recovering');
  });

  test('ignores a reply that is meant for another of its incarnations, or that has a different page than it requested', () => {
    const bench = recovering();
    bench.step(2, told(1, [2, 1, 1]));
    bench.step(3, told(2, [2, 1, 1]));
    bench.step(2, told(2, [2, 1, 1], { from: 4 }));
    expect(bench.replica.view().standing).toBe('recovering');
  });

  test("discards a reply from a peer's earlier incarnation, even if the reply was already counted", () => {
    for (const order of ['before', 'after']) {
      const bench = recovering(5);
      const old = () => bench.step(2, told(2, [2, 1, 1, 1, 1]));
      if (order === 'before') old();
      bench.step(3, told(2, [2, 2, 1, 1, 1]));
      if (order === 'after') old();
      bench.step(4, told(2, [2, 2, 1, 1, 1]));
      expect(bench.replica.view().standing).toBe('recovering');
      bench.step(2, told(2, [2, 2, 1, 1, 1]));
      expect(bench.replica.view().standing).toBe('voter');
    }
  });

  test('restarts recovery with a higher incarnation number if a peer knows a later one than its own', () => {
    const bench = recovering();
    bench.flush();
    bench.step(2, told(2, [2, 1, 1]));
    bench.step(3, told(2, [3, 1, 1]));
    expect(sent(bench.flush(), 'Recover')).toEqual([recover(0), recover(0)]);
    bench.step(3, told(0, [3, 1, 1], { known: 3 }));
    bench.step(2, told(0, [4, 1, 1], { known: 4 }));
    expect(stateOf(bench)).toMatchObject({ standing: 'recovering', incarnation: 5 });
    expect(sent(bench.flush(), 'Recover')).toEqual([recover(5), recover(5)]);
  });

  test("first catches up on committed rounds if it is far behind, and only then requests the next page of a peer's reply", () => {
    const bench = recovering();
    bench.flush();
    const page = [accepted(0, ballot(1, 2), 'a')];
    bench.step(2, told(2, [2, 1, 1], { accepted: page, next: 4, committed: 100 }));
    expect(sent(bench.flush(), 'Recover')).toEqual([]);
    expect(requestsTo(bench.wait(80), 'RequestValue')).toEqual([2]);
  });

  test("still learns committed values, and answers its peers' requests", () => {
    const bench = recovering();
    bench.step(2, { type: 'Values', from: 0, values: [accepted(0, ballot(1, 2), 'a')], committed: 1, first: 0 });
    expect(bench.committed).toEqual(['a']);
    expect(bench.sendRequest(3, { type: 'RequestValue', from: 0 })).toMatchObject({ values: [{ round: 0 }] });
  });
});

describe('a recovering server whose peers have truncated their logs', () => {
  const vector = [2, 1, 1, 1, 1];
  const standing = (bench: Bench) => bench.replica.view().standing;
  const values = (from: number, to: number) => ({
    type: 'Values' as const,
    from,
    values: Array.from({ length: to - from }, (_, index) => accepted(from + index, ballot(1, 2), `v${from + index}`)),
    committed: 9,
    first: 0,
  });
  /** A recovering server of five has complete replies from the three voters that it needs. Two of them have truncated their logs. */
  const toldFromFour = () => {
    const bench = recovering(5);
    bench.step(2, told(2, vector, { first: 4, next: 4, committed: 9 }));
    bench.wait(160);
    bench.step(2, told(2, vector, { first: 4, from: 4, committed: 9 }));
    bench.step(3, told(2, vector, { first: 3, next: 3, committed: 9 }));
    bench.wait(160);
    const open = [accepted(9, ballot(7, 3), 'open')];
    bench.step(3, told(2, vector, { first: 3, from: 3, accepted: open, committed: 9 }));
    bench.step(4, told(2, vector, { accepted: open, committed: 9 }));
    return bench;
  };

  test('does not vote before it has committed the truncated rounds', () => {
    const bench = toldFromFour();
    bench.wait(400);
    expect(standing(bench)).toBe('recovering');
    bench.step(4, values(0, 3));
    bench.wait(20);
    expect(standing(bench)).toBe('recovering');
    bench.step(4, values(3, 4));
    bench.wait(20);
    expect(standing(bench)).toBe('voter');
    expect(bench.replica.context.memory.log.get(9)).toEqual(accepted(9, ballot(7, 3), 'open'));
    expect(bench.replica.context.memory.promised).toEqual(ballot(7, 3));
  });

  test("votes after installing a snapshot of the truncated rounds, and keeps the peers' later values", () => {
    const bench = toldFromFour();
    bench.install(3);
    bench.wait(20);
    expect(standing(bench)).toBe('recovering');
    bench.install(8);
    bench.wait(20);
    expect(standing(bench)).toBe('voter');
    expect(bench.replica.view()).toMatchObject({ first: 8, committed: 8 });
    expect(bench.replica.context.memory.log.get(9)).toEqual(accepted(9, ballot(7, 3), 'open'));
  });

  test('votes without a snapshot once f+1 other peers have replied whose logs still have the rounds that it lacks', () => {
    const bench = recovering(5);
    bench.step(2, told(2, vector, { first: 4, next: 4 }));
    bench.wait(160);
    bench.step(2, told(2, vector, { first: 4, from: 4 }));
    bench.step(3, told(2, vector));
    bench.step(4, told(2, vector));
    expect(standing(bench)).toBe('recovering');
    bench.step(5, told(2, vector));
    expect(standing(bench)).toBe('voter');
  });

  test('notices if a peer truncated its log between two pages of its answer', () => {
    const bench = recovering();
    const page = [accepted(0, ballot(1, 2), 'a')];
    bench.step(2, told(2, [2, 1, 1], { accepted: page, next: 1 }));
    bench.step(2, told(2, [2, 1, 1], { from: 1, first: 5, next: 5 }));
    bench.step(2, told(2, [2, 1, 1], { from: 5, first: 5 }));
    bench.step(3, told(2, [2, 1, 1]));
    expect(standing(bench)).toBe('recovering');
    bench.install(5);
    bench.wait(10);
    expect(standing(bench)).toBe('voter');
  });

  test("keeps requesting state from its own first uncommitted round until it has installed a snapshot, even if the peers' logs start far ahead", () => {
    const bench = recovering();
    bench.flush();
    const far = { first: 1_000_000, next: 1_000_000, committed: 1_000_010 };
    bench.step(2, told(2, [2, 1, 1], far));
    bench.step(3, told(2, [2, 1, 1], far));
    bench.wait(160);
    expect(sent(bench.flush(), 'Recover')).toEqual([recover(2), recover(2)]);
    bench.install(1_000_000);
    bench.wait(160);
    expect(sent(bench.flush(), 'Recover')).toEqual([recover(2, 1_000_000), recover(2, 1_000_000)]);
  });
});

describe('a server that gets a Recover request from a peer that lost its data', () => {
  test('replies with the last incarnation number that it knows for the peer, but with no values, until the peer has chosen a new number', () => {
    const held = [accepted(0, ballot(1, 2), 'a')];
    const bench = new Bench({ state: { promised: ballot(1, 2), vector: [1, 1, 4] }, accepted: held });
    expect(bench.sendRequest(3, recover(0))).toBeUndefined();
    expect(sent(bench.flush(), 'RecoverReply')).toMatchObject([
      { incarnation: 0, known: 4, accepted: [], standing: 'voter' },
    ]);
    expect(bench.replica.context.memory.vector).toEqual([1, 1, 4]);
  });

  test("stores the peer's incarnation durably, and then sends its promise and accepted values", () => {
    const held = [0, 1, 2, 3, 4].map((round) => accepted(round, ballot(1, 2), 'a'));
    const bench = new Bench({ state: { promised: ballot(3, 2) }, accepted: held });
    expect(bench.sendRequest(3, recover(2, 1))).toBeUndefined();
    expect(stateOf(bench)?.vector).toEqual([1, 1, 2]);
    const [reply] = sent(bench.flush(), 'RecoverReply');
    expect(reply).toMatchObject({
      incarnation: 2,
      known: 1,
      promised: ballot(3, 2),
      from: 1,
      next: -1,
      vector: [1, 1, 2],
    });
    expect(reply?.accepted.map(({ round }) => round)).toEqual([1, 2, 3, 4]);
  });

  test('reports the first round of its log if the requested rounds are truncated, and sends the later ones', () => {
    const held = [3, 4, 5].map((round) => accepted(round, ballot(1, 2), 'a'));
    const bench = new Bench({ state: { promised: ballot(3, 2), committed: 5 }, first: 3, accepted: held });
    bench.sendRequest(3, recover(2));
    expect(sent(bench.flush(), 'RecoverReply')).toMatchObject([{ from: 0, accepted: [], next: 3, first: 3 }]);
    bench.sendRequest(3, recover(2, 3));
    expect(sent(bench.flush(), 'RecoverReply')).toMatchObject([{ from: 3, accepted: held, next: -1, first: 3 }]);
  });

  test("includes the peer's new incarnation number in its later votes and promises", () => {
    const bench = new Bench();
    bench.sendRequest(3, recover(2));
    bench.step(2, { type: 'Accept', ballot: ballot(1, 2), round: 0, value: bytes('a'), committed: 0 });
    bench.sendRequest(2, { type: 'Prepare', ballot: ballot(2, 2), from: 0 });
    const effects = bench.flush();
    expect(sent(effects, 'Accepted')[0]?.vector).toEqual([1, 1, 2]);
    expect(sent(effects, 'Promise')[0]?.vector).toEqual([1, 1, 2]);
  });

  test("does not record the peer's incarnation number if its own disk is empty too", () => {
    const bench = new Bench({ empty: true });
    bench.sendRequest(3, recover(1));
    expect(sent(bench.flush(), 'RecoverReply')).toMatchObject([{ vector: [0, 0, 0] }]);
  });

  test.each<VoterStanding>(['new', 'recovering'])('answers while %s, but sends no accepted values', (standing) => {
    const held = [accepted(0, ballot(1, 2), 'a')];
    const bench = new Bench({ state: { standing, promised: ballot(1, 2) }, accepted: held });
    bench.sendRequest(3, recover(2));
    expect(sent(bench.flush(), 'RecoverReply')).toMatchObject([{ standing, accepted: [], vector: [1, 1, 2] }]);
  });

  test('repeats its own pending Recover request to that peer at once, but at a limited rate', () => {
    const bench = recovering();
    bench.nowMs += 60;
    bench.sendRequest(3, recover(0));
    expect(requestsTo(bench.flush(), 'Recover').filter((peer) => peer === 3)).toHaveLength(2);
    bench.sendRequest(3, recover(0));
    expect(requestsTo(bench.flush(), 'Recover')).toEqual([]);
  });

  test('resends its own Recover request as soon as a peer connects, if it is recovering too', () => {
    const bench = recovering();
    bench.flush();
    bench.nowMs += 60;
    bench.setConnection(2, 'up');
    expect(requestsTo(bench.flush(), 'Recover')).toEqual([2]);
  });
});

describe('when too many servers have lost their data,', () => {
  const lost = (standing: VoterStanding = 'recovering') => told(2, [2, 2, 1], { standing });

  test('the f+1 affected servers halt, and tell the operator once what to do', () => {
    const bench = recovering();
    for (let times = 0; times < 4; times += 1) {
      bench.step(2, lost());
      bench.step(3, told(2, [2, 2, 1]));
      bench.wait(160);
    }
    const halts = ofType(bench.done, 'halt');
    expect(halts).toHaveLength(1);
    expect(halts[0]?.reason).toMatch(/servers 1, 2 of 3 lost their stored state.*restore the cluster/);
    expect(halts[0]?.reason).not.toMatch(/\n/);
  });

  test("a recovering server does not halt the first time that its peers' replies show too many lost disks, because those replies may be outdated", () => {
    const bench = recovering();
    bench.step(2, lost());
    bench.step(3, told(2, [2, 2, 1]));
    bench.step(2, told(2, [2, 2, 1]));
    expect(ofType(bench.done, 'halt')).toEqual([]);
  });

  test('a server does not halt before all peers have replied, or if those peers are merely new', () => {
    const one = recovering();
    for (let times = 0; times < 4; times += 1) one.step(2, lost());
    expect(ofType(one.done, 'halt')).toEqual([]);
    const other = recovering();
    for (let times = 0; times < 4; times += 1) {
      other.step(2, lost('new'));
      other.step(3, told(2, [2, 2, 1], { standing: 'new' }));
    }
    expect(ofType(other.done, 'halt')).toEqual([]);
  });
});

describe('a cluster', () => {
  test('whose servers start together has all of them voting after a few messages', () => {
    for (const count of [3, 5, 7]) {
      const cluster = new Cluster(count).startAll().run(30);
      for (const { replica } of cluster.living) expect(replica?.view().standing).toBe('voter');
    }
  });

  test('whose servers start one after the other waits for all of them at its first start', () => {
    const cluster = new Cluster(3);
    cluster.start(1);
    cluster.run(500);
    cluster.start(2);
    cluster.run(500);
    expect(cluster.living.map(({ replica }) => replica?.view().standing)).toEqual(['new', 'new']);
    cluster.start(3);
    expect(
      cluster.runUntil(() => cluster.living.every(({ replica }) => replica?.view().standing === 'voter'), 400),
    ).toBe(true);
  });

  test('lets a server that lost its disk rejoin, fetch all committed values and vote again', () => {
    const cluster = new Cluster(3).startAll();
    const leader = cluster.elect();
    for (let count = 0; count < 30; count += 1) cluster.propose(leader.id);
    cluster.run(200);
    const other = cluster.servers.find((id) => id !== leader.id)!;
    cluster.forget(other);
    cluster.propose(leader.id);
    cluster.start(other);
    cluster.run(1000);
    expect(cluster.node(other).replica?.view().standing).toBe('voter');
    expect(cluster.values(other)).toEqual(cluster.values(leader.id));
    const third = cluster.servers.find((id) => id !== leader.id && id !== other)!;
    cluster.crash(third);
    cluster.propose(leader.id, 'with the one that forgot');
    cluster.run(500);
    expect(cluster.values(other).at(-1)).toBe('with the one that forgot');
  });

  test('survives a server that loses its data repeatedly, even during its recovery', () => {
    for (const seed of seeds(20)) {
      const cluster = new Cluster(3, seed).startAll();
      cluster.elect();
      for (let times = 0; times < 6; times += 1) {
        cluster.forget(2);
        cluster.start(2);
        cluster.propose(1);
        cluster.propose(3);
        cluster.run(cluster.random.next() * 12);
      }
      cluster.run(3000);
      expect(cluster.node(2).replica?.view().standing).toBe('voter');
      expect(cluster.values(2)).toEqual(cluster.values(1));
    }
  });

  test('in which a majority has lost its data stops, and those servers tell the operator to restore it', () => {
    const cluster = new Cluster(3).startAll();
    cluster.elect();
    cluster.propose(1);
    cluster.run(300);
    cluster.forget(1);
    cluster.forget(2);
    cluster.start(1);
    cluster.start(2);
    cluster.run(3000);
    expect(cluster.node(1).halted).toMatch(/restore the cluster/);
    expect(cluster.node(2).halted).toMatch(/restore the cluster/);
    expect(cluster.node(3).halted).toBe('');
    expect(cluster.leader()).toBeUndefined();
  });

  test('whose first start was interrupted by a crash waits for the missing server', () => {
    const cluster = new Cluster(3).startAll();
    cluster.run(5);
    cluster.forget(2);
    cluster.run(2000);
    cluster.start(2);
    expect(
      cluster.runUntil(() => cluster.living.every(({ replica }) => replica?.view().standing === 'voter'), 1000),
    ).toBe(true);
  });
});

test('a candidate steps down if a peer has recorded a higher incarnation number for it than the one on its own disk', () => {
  const bench = new Bench({ state: { standing: 'voter', incarnation: 1, vector: [1, 1, 1] } });
  const own = bench.becomeCandidate();
  bench.promise(2, own, [], { vector: [2, 1, 1] });
  expect(bench.replica.view()).toMatchObject({ role: 'follower', standing: 'starting' });
  bench.promise(3, own, [], { vector: [2, 1, 1] });
  bench.flush();
  bench.propose('x');
  expect(bench.replica.view().role).toBe('follower');
  expect(sent(bench.done, 'Accept')).toEqual([]);
});

test('a server stops voting if a peer has recorded a higher incarnation number for it than the one on its own disk', () => {
  const bench = new Bench({ state: { standing: 'voter', incarnation: 1, vector: [1, 1, 1] } });
  bench.flush();
  bench.step(2, { type: 'Accepted', ballot: ballot(5, 2), rounds: [], vector: [2, 1, 1], votes: 0 });
  expect(bench.replica.view().standing).toBe('starting');
  bench.sendRequest(3, { type: 'Prepare', ballot: ballot(4, 3), from: 0 });
  expect(sent(bench.flush(), 'Promise').map(({ granted }) => granted)).toEqual([false]);
  for (const peer of [2, 3]) bench.step(peer, told(0, [2, 1, 1], { known: 2 }));
  expect(stateOf(bench)).toMatchObject({ standing: 'outdated', incarnation: 3 });
  expect(sent(bench.flush(), 'Recover')).toContainEqual(recover(3));
});

describe('a server that starts with its data', () => {
  const voteSummary = (counter: number, votes: number) => ({ ballot: ballot(counter, 2), votes });
  /** Starts a server in incarnation 2 that has promised ballot 4.2 and has voted in rounds 0 and 1. */
  const starting = (servers = 3) =>
    new Bench({
      servers,
      state: {
        incarnation: 2,
        vector: [2, ...Array.from({ length: servers - 1 }, () => 1)],
        promised: ballot(4, 2),
        voteSummary: [voteSummary(4, 2)],
      },
      accepted: [accepted(0, ballot(4, 2), 'a'), accepted(1, ballot(4, 2), 'b')],
      unanswered: true,
    });

  test('votes once its peers confirm that its disk lacks none of its votes or promises', () => {
    const bench = starting();
    expect(bench.replica.view().standing).toBe('starting');
    expect(sent(bench.flush(), 'Recover')).toEqual([recover(0), recover(0)]);
    bench.step(2, told(0, [2, 1, 1], { known: 2, voteSummary: voteSummary(4, 2) }));
    expect(bench.replica.view().standing).toBe('starting');
    bench.step(3, told(0, [1, 1, 1], { known: 1, voteSummary: voteSummary(9, 9) }));
    expect(stateOf(bench)).toMatchObject({ standing: 'voter', incarnation: 2, vector: [2, 1, 1] });
  });

  test.each([
    ['a peer knows a later incarnation', { known: 3 }],
    ['it told a peer of a vote that is not on its disk', { known: 2, voteSummary: voteSummary(4, 3) }],
    ['it told a peer of a promise that is not on its disk', { known: 2, voteSummary: voteSummary(5, 0) }],
  ])('detects a rolled-back disk when %s, and recovers before it votes', (_, more) => {
    const bench = starting();
    bench.flush();
    bench.step(2, told(0, [more.known, 1, 1], more));
    expect(sent(bench.flush(), 'Recover')).toEqual([recover(0), recover(0)]);
    for (const peer of [2, 3]) bench.step(peer, told(0, [more.known, 1, 1], more));
    const incarnation = more.known + 1;
    expect(stateOf(bench)).toMatchObject({ standing: 'outdated', incarnation });
    const vector = [incarnation, 1, 1];
    expect(sent(bench.flush(), 'Recover')).toEqual([recover(incarnation), recover(incarnation)]);
    bench.step(2, told(incarnation, vector, { accepted: [accepted(2, ballot(5, 3), 'c')], promised: ballot(6, 3) }));
    expect(bench.replica.view().standing).toBe('outdated');
    bench.step(3, told(incarnation, vector));
    expect(stateOf(bench)).toMatchObject({ standing: 'voter', incarnation, promised: ballot(6, 3) });
    expect(bench.replica.context.memory.log.get(2)?.value).toEqual(bytes('c'));
  });

  test.each([
    ['new', 1],
    ['recovering', 2],
    ['outdated', 2],
  ] as const)(
    'detects that its disk was rolled back to the status "%s" if a peer has seen it vote since',
    (standing, incarnation) => {
      const bench = new Bench({ state: { standing, incarnation, vector: [incarnation, 1, 1] } });
      expect(sent(bench.flush(), 'Recover')).toEqual([recover(incarnation), recover(incarnation)]);
      const vector = [incarnation, 1, 1];
      bench.step(2, told(incarnation, vector, { known: incarnation, voteSummary: voteSummary(4, 3) }));
      expect(sent(bench.flush(), 'Recover')).toEqual([recover(0), recover(0)]);
      for (const peer of [2, 3]) bench.step(peer, told(0, vector, { known: incarnation }));
      expect(bench.replica.view().standing).not.toBe('voter');
      expect(stateOf(bench)).toMatchObject({ incarnation: incarnation + 1 });
    },
  );

  test('is told by each peer the highest ballot in which it has sent that peer a Prepare, so that it can detect a rolled-back disk', () => {
    const bench = new Bench();
    bench.sendRequest(2, { type: 'Prepare', ballot: ballot(7, 2), from: 0 });
    bench.sendRequest(2, recover(0));
    expect(sent(bench.flush(), 'RecoverReply')[0]?.voteSummary).toEqual({ ballot: ballot(7, 2), votes: 0 });
  });

  test('is not told of a delayed Prepare from its earlier incarnation, which would make its intact disk look rolled back', () => {
    const bench = new Bench();
    const recordedAfter = (prepare: { readonly ballot: Ballot; readonly incarnation: number }) => {
      bench.sendRequest(2, { type: 'Prepare', from: 0, ...prepare });
      bench.sendRequest(2, recover(0));
      return sent(bench.flush(), 'RecoverReply').at(-1)?.voteSummary.ballot;
    };
    bench.sendRequest(2, recover(2));
    expect(recordedAfter({ ballot: ballot(7, 2), incarnation: 1 })).toEqual(NO_BALLOT);
    expect(recordedAfter({ ballot: ballot(8, 2), incarnation: 2 })).toEqual(ballot(8, 2));
  });

  test('votes after a timeout if one peer is silent, but stops if that peer later reveals a rollback', () => {
    const bench = starting();
    bench.flush();
    bench.step(2, told(0, [2, 1, 1], { known: 2 }));
    bench.wait(100);
    expect(bench.replica.view().standing).toBe('starting');
    bench.wait(60);
    expect(bench.replica.view()).toMatchObject({ standing: 'voter' });
    bench.flush();
    bench.setConnection(3, 'up');
    expect(requestsTo(bench.flush(), 'Recover')).toEqual([3]);
    const more = told(0, [2, 1, 1], { known: 2, voteSummary: voteSummary(4, 3) });
    bench.step(3, more);
    expect(bench.replica.view().standing).toBe('starting');
    for (const peer of [2, 3]) bench.step(peer, more);
    expect(stateOf(bench)).toMatchObject({ standing: 'outdated', incarnation: 3 });
  });

  test("does not accept a recovering peer's confirmation that its disk is up to date", () => {
    const bench = starting();
    bench.flush();
    bench.step(2, told(0, [0, 0, 0], { standing: 'recovering' }));
    bench.wait(200);
    expect(bench.replica.view().standing).toBe('starting');
  });

  test('needs answers from all peers before it votes, if most disks were rolled back', () => {
    const bench = starting(5);
    for (const peer of [2, 2, 3, 4, 5]) bench.step(peer, told(0, [3, 1, 1, 1, 1], { known: 3 }));
    const vector = [4, 2, 2, 2, 1];
    for (const peer of [2, 3, 4]) bench.step(peer, told(4, vector, { standing: 'outdated' }));
    expect(bench.replica.view().standing).toBe('outdated');
    bench.step(5, told(4, vector, { accepted: [accepted(2, ballot(5, 3), 'c')] }));
    expect(bench.replica.view().standing).toBe('voter');
    expect(bench.replica.context.memory.log.get(2)?.value).toEqual(bytes('c'));
  });

  test('halts if its disk was rolled back and too few peers still have their data', () => {
    const bench = starting();
    for (const peer of [2, 2, 3]) bench.step(peer, told(0, [3, 1, 1], { known: 3 }));
    for (let answers = 0; answers < 2; answers += 1) {
      expect(ofType(bench.done, 'halt')).toEqual([]);
      bench.step(2, told(4, [4, 1, 1]));
      bench.step(3, told(4, [4, 1, 2], { standing: 'recovering' }));
    }
    expect(ofType(bench.done, 'halt')).toMatchObject([{ reason: expect.stringContaining('servers 1, 3 of 3') }]);
  });
});

describe('one server whose disk is restored from a backup', () => {
  test.each([
    ['that was made while it ran', false],
    ['that was made before its last start', true],
  ])('loses no value that only this server and the leader had accepted, with a backup %s', (_, restarts) => {
    for (const seed of seeds(20)) {
      const cluster = new Cluster(3, seed).startAll();
      const leader = cluster.elect().id;
      const [rolledBack, third] = cluster.servers.filter((id) => id !== leader) as [number, number];
      cluster.propose(leader);
      cluster.run(50);
      cluster.save(rolledBack);
      if (restarts) {
        cluster.crash(rolledBack);
        cluster.start(rolledBack);
        cluster.run(200);
      }
      cluster.filter = (_from, to, { type }) => to !== third || !['Accept', 'Accepted', 'Values'].includes(type);
      const precious = cluster.propose(leader, 'precious');
      cluster.run(50);
      expect(cluster.values(rolledBack)).toContain(precious);
      cluster.rollBack(rolledBack);
      cluster.start(rolledBack);
      expect(cluster.runUntil(() => !cluster.node(rolledBack).forgot, 2000)).toBe(true);
      cluster.crash(leader);
      cluster.filter = () => true;
      const after = cluster.propose(third);
      expect(cluster.runUntil(() => cluster.values(rolledBack).includes(after), 5000)).toBe(true);
      expect(cluster.values(rolledBack)).toContain(precious);
    }
  });
});

describe('a cluster whose disks were all restored from backups', () => {
  test.each([3, 5])('commits again, although its %i servers were backed up at different times', (servers) => {
    for (const seed of seeds(20)) {
      const cluster = new Cluster(servers, seed).startAll();
      cluster.elect();
      for (const id of cluster.servers) {
        cluster.propose(1);
        cluster.run(30);
        cluster.save(id);
      }
      cluster.propose(1, 'of today');
      cluster.run(200);
      cluster.chosen.clear();
      for (const id of cluster.servers) cluster.rollBack(id);
      cluster.startAll();
      const wanted = cluster.propose(2);
      expect(cluster.runUntil(() => cluster.servers.every((id) => cluster.values(id).join(' ').includes(wanted)))).toBe(
        true,
      );
      expect(cluster.values(1).join(' ')).not.toContain('of today');
    }
  });
});
