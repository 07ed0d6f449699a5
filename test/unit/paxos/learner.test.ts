import { accepted, Bench, ballot, bytes, ofType, sent } from './bench';

const accept = (inBallot: { counter: number; server: number }, round: number, text: string, committed = 0) =>
  ({ type: 'Accept', ballot: inBallot, round, value: bytes(text), committed }) as const;
const heartbeat = (inBallot: { counter: number; server: number }, committed: number) =>
  ({ type: 'Heartbeat', ballot: inBallot, committed, beat: 1, clients: 0 }) as const;

describe('a Paxos learner', () => {
  test('commits a value as soon as a majority has voted for it in one ballot, without waiting for the leader to announce it', () => {
    const bench = new Bench();
    bench.step(2, accept(ballot(1, 2), 0, 'a'));
    bench.vote(2, ballot(1, 2), 0);
    expect(bench.committed).toEqual([]);
    const commits = ofType(bench.flush(), 'commit');
    expect(commits).toEqual([{ type: 'commit', ...accepted(0, ballot(1, 2), 'a') }]);
  });

  test('does not add up votes of different ballots', () => {
    const bench = new Bench({ servers: 5 });
    bench.step(2, accept(ballot(1, 2), 0, 'a'));
    bench.flush();
    bench.vote(2, ballot(1, 2), 0);
    bench.vote(3, ballot(2, 3), 0);
    bench.vote(4, ballot(2, 3), 0);
    expect(bench.committed).toEqual([]);
  });

  test('counts a repeated vote once', () => {
    const bench = new Bench({ servers: 5 });
    bench.step(2, accept(ballot(1, 2), 0, 'a'));
    bench.flush();
    bench.vote(2, ballot(1, 2), 0);
    bench.vote(2, ballot(1, 2), 0);
    expect(bench.committed).toEqual([]);
    bench.vote(3, ballot(1, 2), 0);
    expect(bench.committed).toEqual(['a']);
  });

  test('needs votes of more than half of the servers', () => {
    for (const [servers, needed] of [
      [3, 2],
      [5, 3],
      [7, 4],
    ] as const) {
      const bench = new Bench({ servers });
      bench.step(2, accept(ballot(1, 2), 0, 'a'));
      bench.flush();
      for (let votes = 2; votes < needed; votes += 1) bench.vote(votes, ballot(1, 2), 0);
      expect(bench.committed).toEqual([]);
      bench.vote(needed, ballot(1, 2), 0);
      expect(bench.committed).toEqual(['a']);
    }
  });

  test('requests the value when a majority has voted for a round in which it has no value, or a value from another ballot', () => {
    const old = [accepted(0, ballot(1, 2), 'old')];
    for (const held of [[], old]) {
      const bench = new Bench({ servers: 5, state: { promised: ballot(1, 2) }, accepted: held });
      for (const voter of [3, 4, 5]) bench.vote(voter, ballot(2, 3), 0);
      expect(bench.committed).toEqual([]);
      expect(bench.replica.view().behind).toBe(1);
      expect(sent(bench.wait(80), 'RequestValue')).toEqual([{ type: 'RequestValue', from: 0 }]);
    }
  });

  test('commits each round once, in order and without gaps', () => {
    const bench = new Bench();
    const first = ballot(1, 2);
    for (const round of [2, 0, 1]) {
      bench.step(2, accept(first, round, `v${round}`));
      bench.vote(2, first, round);
      bench.vote(2, first, round);
    }
    bench.flush();
    expect(ofType(bench.done, 'commit').map(({ round }) => round)).toEqual([0, 1, 2]);
  });

  test("commits a value that it has accepted in the leader's ballot once the leader's heartbeat announces that round as committed", () => {
    const bench = new Bench();
    bench.step(2, accept(ballot(1, 2), 0, 'a'));
    bench.step(2, heartbeat(ballot(1, 2), 1));
    expect(bench.committed).toEqual(['a']);
  });

  test('requests the chosen value when the leader announces a commit for a round in which it holds a value from another ballot', () => {
    const held = [accepted(0, ballot(1, 2), 'not chosen')];
    const bench = new Bench({ state: { promised: ballot(1, 2) }, accepted: held });
    bench.step(3, heartbeat(ballot(2, 3), 1));
    expect(bench.committed).toEqual([]);
    expect(sent(bench.wait(80), 'RequestValue')).toHaveLength(1);
    const chosen = accepted(0, ballot(2, 3), 'chosen');
    bench.step(3, { type: 'Values', from: 0, values: [chosen], committed: 1, first: 0 });
    expect(bench.committed).toEqual(['chosen']);
  });

  test('commits and persists values fetched from a peer, but keeps its own copy if that has a higher ballot', () => {
    const held = [accepted(0, ballot(3, 2), 'a')];
    const bench = new Bench({ state: { promised: ballot(3, 2) }, accepted: held });
    const values = [accepted(0, ballot(1, 3), 'a'), accepted(1, ballot(2, 3), 'b')];
    const effects = bench.step(3, { type: 'Values', from: 0, values, committed: 2, first: 0 });
    expect(ofType(effects, 'commit').map(({ round }) => round)).toEqual([0, 1]);
    const [write] = ofType(effects, 'persist').map((effect) => effect.write);
    expect(write?.accepted).toEqual([values[1]]);
    expect(write?.state?.committed).toBe(2);
    expect(bench.replica.context.memory.log.get(0)?.ballot).toEqual(ballot(3, 2));
  });

  test('ignores fetched values that come after a missing round', () => {
    const bench = new Bench();
    const values = [accepted(1, ballot(1, 3), 'b')];
    bench.step(3, { type: 'Values', from: 0, values, committed: 2, first: 0 });
    bench.step(3, { type: 'Values', from: 1, values, committed: 2, first: 0 });
    expect(bench.committed).toEqual([]);
  });

  test("never overwrites a committed value with a peer's, but replaces a merely accepted value with the committed one", () => {
    const held = [accepted(0, ballot(1, 2), 'a'), accepted(1, ballot(1, 2), 'open')];
    const bench = new Bench({ state: { promised: ballot(1, 2), committed: 1 }, accepted: held });
    const values = [accepted(0, ballot(2, 3), 'other'), accepted(1, ballot(1, 2), 'agreed')];
    bench.step(3, { type: 'Values', from: 0, values, committed: 2, first: 0 });
    expect(bench.committed).toEqual(['a', 'agreed']);
  });

  test('discards votes that a peer cast before it lost its data, whether they arrive late or were already counted', () => {
    for (const order of ['counted before', 'late']) {
      const bench = new Bench({ servers: 5 });
      bench.step(2, accept(ballot(1, 2), 0, 'a'));
      bench.flush();
      if (order === 'counted before') bench.vote(4, ballot(1, 2), 0);
      bench.vote(3, ballot(1, 2), 0, 0, [1, 1, 1, 2, 1]);
      if (order === 'late') bench.vote(4, ballot(1, 2), 0, 0, [1, 1, 1, 1, 1]);
      expect(bench.committed).toEqual([]);
      bench.vote(4, ballot(1, 2), 0, 0, [1, 1, 1, 2, 1]);
      expect(bench.committed).toEqual(['a']);
    }
  });

  test('makes a leader step down when it learns of a value that was chosen in a higher ballot', () => {
    const bench = new Bench({ me: 1 });
    const own = bench.lead();
    bench.propose('mine');
    bench.flush();
    const values = [accepted(0, ballot(2, 3), 'chosen')];
    const effects = bench.step(3, { type: 'Values', from: 0, values, committed: 1, first: 0 });
    expect(bench.replica.view().role).toBe('follower');
    const later = [...effects, ...bench.wait(100)];
    expect(sent(later, 'Heartbeat')).toEqual([]);
    expect(sent(later, 'Accept')).toEqual([]);
    expect(own).toEqual(ballot(1, 1));
  });

  test('counts votes for a limited number of rounds, however large a range a peer sends', () => {
    const bench = new Bench();
    bench.vote(2, ballot(1, 2), 0, Number.MAX_SAFE_INTEGER);
    expect(bench.replica.learner.counting).toBeLessThanOrEqual(65_536);
  });

  test('replays the committed rounds once at startup', () => {
    const held = ['a', 'b', 'c'].map((text, round) => accepted(round, ballot(1, 2), text));
    const bench = new Bench({ state: { promised: ballot(1, 2), committed: 2 }, accepted: held });
    expect(ofType(bench.done, 'commit').map(({ value }) => Buffer.from(value).toString())).toEqual(['a', 'b']);
  });

  test('persists its commit position within about a second, even if there is nothing else to write', () => {
    const bench = new Bench();
    bench.step(2, accept(ballot(1, 2), 0, 'a'));
    bench.flush();
    bench.vote(2, ballot(1, 2), 0);
    const writes = ofType(bench.wait(1100), 'persist').map(({ write }) => write);
    expect(writes.at(-1)?.state?.committed).toBe(1);
    expect(ofType(bench.wait(1500), 'persist').filter(({ write }) => write.state)).toEqual([]);
  });
});
