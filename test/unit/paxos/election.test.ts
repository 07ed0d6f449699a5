import { NO_BALLOT } from '../../../src/paxos/ballot';
import type { PreVoteReply } from '../../../src/paxos/messages';
import { accepted, Bench, ballot, bytes, ofType, requestsTo, sent } from './bench';

const heartbeat = (counter: number, server: number, committed = 0, beat = 1) =>
  ({ type: 'Heartbeat', ballot: ballot(counter, server), committed, beat, clients: 0 }) as const;
const preVote = (counter: number, server: number, committed = 0) =>
  ({ type: 'PreVote', ballot: ballot(counter, server), committed }) as const;
const refusal = (counter: number, more: Partial<PreVoteReply> = {}): PreVoteReply => ({
  type: 'PreVoteReply',
  ballot: ballot(counter, 1),
  granted: false,
  promised: NO_BALLOT,
  leader: NO_BALLOT,
  committed: 0,
  ...more,
});
const alive = (counter: number, server: number, beat: number) =>
  ({ type: 'Alive', ballot: ballot(counter, server), committed: 0, beat, clients: 0, busy: false }) as const;

describe('a follower', () => {
  test('stands for election after one to two election timeouts without a heartbeat', () => {
    const bench = new Bench();
    expect(sent(bench.wait(390), 'PreVote')).toEqual([]);
    const effects = bench.wait(420);
    expect(requestsTo(effects, 'PreVote')).toEqual(expect.arrayContaining([2, 3]));
    expect(sent(effects, 'Prepare')).toEqual([]);
    expect(ofType(effects, 'persist')).toEqual([]);
    expect(bench.replica.view()).toMatchObject({ role: 'candidate', leader: 0, ballot: ballot(1, 1) });
  });

  test('follows the leader whose heartbeats it receives, reports the new leader once, and answers each heartbeat', () => {
    const bench = new Bench();
    const effects = [...bench.step(2, heartbeat(1, 2, 0, 7)), ...bench.step(2, heartbeat(1, 2, 0, 8))];
    expect(ofType(effects, 'role')).toEqual([
      { type: 'role', role: 'follower', leader: ballot(1, 2), reason: 'heard from it' },
    ]);
    expect(sent(effects, 'Alive')).toMatchObject([
      { ballot: ballot(1, 2), beat: 7, clients: 3 },
      { ballot: ballot(1, 2), beat: 8 },
    ]);
    expect(bench.replica.view()).toMatchObject({ leader: 2, majority: true });
  });

  test("tracks each peer's client count and voting status from that peer's latest message", () => {
    const bench = new Bench();
    const views = () => bench.replica.view().peers.map(({ id, clients, voting }) => ({ id, clients, voting }));
    expect(views().map(({ voting }) => voting)).toEqual([false, false]);
    bench.step(2, { ...heartbeat(1, 2), clients: 4 });
    bench.step(3, { type: 'Alive', ballot: NO_BALLOT, committed: 0, beat: 1, clients: 5, busy: false });
    expect(views()).toEqual([
      { id: 2, clients: 4, voting: true },
      { id: 3, clients: 5, voting: false },
    ]);
    bench.step(3, { type: 'Alive', ballot: ballot(1, 2), committed: 0, beat: 2, clients: 6, busy: false });
    expect(views()[1]).toEqual({ id: 3, clients: 6, voting: true });
  });

  test('does not stand for election while it hears the leader', () => {
    const bench = new Bench();
    for (let beat = 0; beat < 40; beat += 1) {
      bench.step(2, heartbeat(1, 2, 0, beat));
      expect(sent(bench.wait(50), 'PreVote')).toEqual([]);
    }
  });

  test('reports once that it has no leader any more', () => {
    const bench = new Bench();
    bench.step(2, heartbeat(1, 2));
    expect(ofType(bench.wait(3000), 'role')).toEqual([
      { type: 'role', role: 'follower', leader: NO_BALLOT, reason: 'no heartbeat for an election timeout' },
    ]);
    expect(bench.replica.view()).toMatchObject({ leader: 0, majority: false });
  });

  test('never stands for election while it may not vote, but still reports the loss of its leader', () => {
    const bench = new Bench({ state: { standing: 'recovering' } });
    bench.step(2, heartbeat(1, 2));
    const effects = bench.wait(3000);
    expect(ofType(effects, 'role')).toEqual([
      { type: 'role', role: 'follower', leader: NO_BALLOT, reason: 'no heartbeat for an election timeout' },
    ]);
    expect(sent(effects, 'PreVote')).toEqual([]);
  });

  test('ignores the leader of a lower ballot', () => {
    const bench = new Bench();
    bench.step(3, heartbeat(2, 3));
    bench.step(2, { type: 'Accept', ballot: ballot(1, 2), round: 0, value: bytes('a'), committed: 0 });
    expect(bench.replica.view().leader).toBe(3);
    expect(bench.replica.context.memory.log.get(0)).toBeUndefined();
  });

  test('starts an election almost at once if the connection to its leader closes, but not for other peers', () => {
    const bench = new Bench();
    bench.step(2, heartbeat(1, 2));
    bench.setConnection(3, 'down');
    expect(sent(bench.wait(60), 'PreVote')).toEqual([]);
    bench.step(2, heartbeat(1, 2));
    bench.setConnection(2, 'down');
    expect(sent(bench.wait(60), 'PreVote')).toHaveLength(2);
  });
});

describe('a pre-vote', () => {
  test('is granted if no leader is known, and promises nothing', () => {
    const bench = new Bench();
    expect(bench.sendRequest(3, preVote(5, 3))).toMatchObject({
      granted: true,
      ballot: ballot(5, 3),
      leader: NO_BALLOT,
    });
    expect(bench.unwritten).toBe(0);
    expect(bench.replica.context.memory.promised).toEqual(NO_BALLOT);
  });

  test('is refused by a server that heard its leader within an election timeout', () => {
    const held = [accepted(0, ballot(1, 2), 'a')];
    const bench = new Bench({ state: { promised: ballot(1, 2), committed: 1 }, accepted: held });
    bench.step(2, heartbeat(1, 2, 1));
    expect(bench.sendRequest(3, preVote(5, 3, 1))).toMatchObject({
      granted: false,
      leader: ballot(1, 2),
      committed: 1,
    });
    bench.jump(390);
    expect(bench.sendRequest(3, preVote(5, 3, 1))).toMatchObject({ granted: false });
    bench.jump(10);
    expect(bench.sendRequest(3, preVote(5, 3, 1))).toMatchObject({ granted: true });
  });

  test('is granted despite a recent heartbeat if the leader has disconnected, or if the leader itself asks for the pre-vote', () => {
    const bench = new Bench();
    bench.step(2, heartbeat(1, 2));
    expect(bench.sendRequest(2, preVote(5, 2))).toMatchObject({ granted: true });
    bench.setConnection(2, 'down');
    expect(bench.sendRequest(3, preVote(5, 3))).toMatchObject({ granted: true });
    bench.setConnection(2, 'up');
    expect(bench.sendRequest(3, preVote(5, 3))).toMatchObject({ granted: false });
  });

  test("is refused for a ballot that is not higher than the voter's promised ballot", () => {
    const bench = new Bench({ state: { promised: ballot(4, 3) } });
    expect(bench.sendRequest(2, preVote(4, 2))).toMatchObject({ granted: false, promised: ballot(4, 3) });
    expect(bench.sendRequest(3, preVote(4, 3))).toMatchObject({ granted: false });
    expect(bench.sendRequest(2, preVote(5, 2))).toMatchObject({ granted: true });
  });

  test('is refused for a candidate that is too many committed rounds behind', () => {
    const held = Array.from({ length: 9 }, (_, round) => accepted(round, ballot(1, 2), 'a'));
    const bench = new Bench({ state: { promised: ballot(1, 2), committed: 9 }, accepted: held });
    expect(bench.sendRequest(3, preVote(5, 3, 0))).toMatchObject({ granted: false, committed: 9 });
    expect(bench.sendRequest(3, preVote(5, 3, 1))).toMatchObject({ granted: true });
  });

  test('is refused by a leader that has a majority', () => {
    const bench = new Bench();
    bench.lead();
    expect(bench.sendRequest(3, preVote(5, 3))).toMatchObject({ granted: false, leader: ballot(1, 1) });
    bench.nowMs += 500;
    expect(bench.sendRequest(3, preVote(5, 3))).toMatchObject({ granted: true });
  });

  test('is retried at once in a higher ballot if a peer had promised a higher one', () => {
    const bench = new Bench();
    bench.waitFor('PreVote');
    const effects = bench.step(2, refusal(1, { promised: ballot(7, 3) }));
    expect(sent(effects, 'PreVote')).toMatchObject([{ ballot: ballot(8, 1) }, { ballot: ballot(8, 1) }]);
  });

  test('is retried after a random wait, in the same ballot, if too many servers refused', () => {
    const bench = new Bench();
    bench.waitFor('PreVote');
    bench.step(2, refusal(1));
    expect(bench.replica.view().role).toBe('candidate');
    bench.step(3, refusal(1));
    expect(bench.replica.view().role).toBe('follower');
    expect(sent(bench.wait(90), 'PreVote')).toEqual([]);
    expect(sent(bench.wait(120), 'PreVote')).toMatchObject([{ ballot: ballot(1, 1) }, { ballot: ballot(1, 1) }]);
  });

  test('that is refused names the current leader, so that a server which cannot hear the leader can catch up', () => {
    const bench = new Bench();
    bench.waitFor('PreVote');
    const effects = bench.step(3, refusal(1, { leader: ballot(4, 2), promised: ballot(4, 2), committed: 6 }));
    expect(ofType(effects, 'role')).toEqual([
      { type: 'role', role: 'follower', leader: ballot(4, 2), reason: 'other servers follow it' },
    ]);
    expect(bench.replica.view()).toMatchObject({ role: 'follower', leader: 2, behind: 6, majority: false });
    expect(requestsTo(bench.wait(80), 'RequestValue')).toEqual([3]);
  });

  test('that the leader itself refuses makes the candidate follow that leader', () => {
    const bench = new Bench();
    bench.waitFor('PreVote');
    bench.step(2, refusal(1, { leader: ballot(4, 2), promised: ballot(4, 2) }));
    expect(bench.replica.view()).toMatchObject({ leader: 2, majority: false });
    expect(sent(bench.wait(390), 'PreVote')).toEqual([]);
    bench.step(2, heartbeat(4, 2));
    expect(bench.replica.view()).toMatchObject({ leader: 2, majority: true });
  });

  test('does not make the candidate follow a leader whose connection is closed', () => {
    const bench = new Bench();
    bench.step(2, heartbeat(1, 2));
    bench.setConnection(2, 'down');
    const requested = bench.waitFor('PreVote').ballot;
    bench.step(3, refusal(requested.counter, { leader: ballot(1, 2), promised: ballot(1, 2) }));
    expect(bench.replica.view().leader).toBe(0);
  });

  test('is soon requested again from a peer that refused, because that peer may just have started', () => {
    const bench = new Bench();
    bench.waitFor('PreVote');
    bench.step(2, refusal(1));
    expect(requestsTo(bench.wait(40), 'PreVote')).toEqual([]);
    expect(requestsTo(bench.wait(10), 'PreVote')).toEqual([2]);
    bench.step(2, { ...refusal(1), granted: true });
    expect(sent(bench.flush(), 'Prepare')).toHaveLength(2);
  });

  test('does not count if it was granted for a different ballot', () => {
    const bench = new Bench();
    bench.waitFor('PreVote');
    bench.step(2, { ...refusal(9), granted: true });
    expect(bench.ignored('late answer')).toBe(1);
    expect(bench.replica.view().role).toBe('candidate');
  });

  test('is requested again from peers that did not answer', () => {
    const bench = new Bench({ servers: 5 });
    bench.waitFor('PreVote');
    bench.step(2, { ...refusal(1), granted: true });
    expect(requestsTo(bench.wait(160), 'PreVote').sort()).toEqual([3, 4, 5]);
  });
});

describe('a candidate', () => {
  test('raises its ballot after a majority of pre-votes, and asks for promises once its own is durable', () => {
    const bench = new Bench();
    const { ballot: own } = bench.waitFor('PreVote');
    const effects = bench.step(2, { ...refusal(1), granted: true });
    expect(ofType(effects, 'persist')[0]?.write.state?.promised).toEqual(own);
    expect(sent([...effects, ...bench.wait(200)], 'Prepare')).toEqual([]);
    const later = bench.flush();
    expect([...new Set(requestsTo(later, 'Prepare'))]).toEqual([2, 3]);
  });

  test('gives up if it gets no majority of promises, and later asks for pre-votes again', () => {
    const bench = new Bench();
    bench.becomeCandidate();
    const effects = bench.wait(1100);
    expect(bench.replica.view().role).toBe('candidate');
    expect(sent(effects, 'PreVote')[0]).toMatchObject({ ballot: ballot(2, 1) });
    bench.flush();
    expect(sent(bench.done, 'Heartbeat')).toEqual([]);
  });

  test('becomes a follower when a heartbeat, a Prepare or a refusal shows it a higher ballot', () => {
    for (const give of ['heartbeat', 'prepare', 'refusal']) {
      const bench = new Bench();
      const own = bench.becomeCandidate();
      if (give === 'heartbeat') bench.step(3, heartbeat(1, 3));
      if (give === 'prepare') bench.sendRequest(3, { type: 'Prepare', ballot: ballot(1, 3), from: 0 });
      if (give === 'refusal') bench.promise(3, own, [], { granted: false, promised: ballot(1, 3) });
      expect(bench.replica.view().role).toBe('follower');
      bench.promiseAll(own);
      expect(bench.replica.view().role).toBe('follower');
    }
  });

  test('soon resends Prepare to a peer that could not vote yet, and wins with its promise', () => {
    const bench = new Bench();
    const own = bench.becomeCandidate();
    bench.promise(2, own, [], { granted: false, promised: ballot(0, 0) });
    bench.wait(40);
    expect(requestsTo(bench.flush(), 'Prepare')).toEqual([]);
    bench.wait(10);
    expect(requestsTo(bench.flush(), 'Prepare')).toEqual([2]);
    bench.promise(2, own);
    expect(bench.replica.view().role).toBe('leader');
  });

  test('leads at once in a cluster of one, and commits once its own vote is durable', () => {
    const bench = new Bench({ servers: 1 });
    expect(bench.replica.view()).toMatchObject({ role: 'leader', majority: true });
    bench.propose('a');
    expect(bench.committed).toEqual([]);
    bench.flush();
    expect(bench.committed).toEqual(['a']);
  });

  test('leads at once in a cluster of one that has just been created', () => {
    const bench = new Bench({ servers: 1, empty: true });
    bench.propose('a');
    bench.flush();
    expect(bench.committed).toEqual(['a']);
    expect(bench.replica.view()).toMatchObject({ role: 'leader', standing: 'voter' });
  });
});

describe('a leader', () => {
  test('reports that it leads, and sends heartbeats', () => {
    const bench = new Bench();
    bench.becomeCandidate();
    const before = bench.done.length;
    bench.promiseAll(ballot(1, 1));
    const effects = bench.done.slice(before);
    expect(ofType(effects, 'role')).toEqual([
      { type: 'role', role: 'leader', leader: ballot(1, 1), reason: 'elected by a majority' },
    ]);
    expect(sent(effects, 'Heartbeat')).toHaveLength(1);
    for (let beat = 1; beat < 20; beat += 1) {
      bench.step(2, alive(1, 1, beat));
      expect(sent(bench.wait(50), 'Heartbeat')).toMatchObject([{ beat: beat + 1 }]);
    }
  });

  test('steps down if no majority answers for an election timeout', () => {
    const bench = new Bench({ servers: 5 });
    bench.lead();
    for (let beat = 1; beat < 20; beat += 1) {
      bench.wait(50);
      bench.step(2, alive(1, 1, beat));
    }
    expect(bench.replica.view()).toMatchObject({ role: 'follower', leader: 0, majority: false });
    expect(ofType(bench.done, 'role').at(-1)).toEqual({
      type: 'role',
      role: 'follower',
      leader: NO_BALLOT,
      reason: 'no majority answered for an election timeout',
    });
  });

  test('keeps leading without heartbeat replies as long as a majority votes for its proposals', () => {
    const bench = new Bench();
    const own = bench.lead();
    for (let round = 0; round < 30; round += 1) {
      bench.propose('a');
      bench.wait(40);
      bench.vote(2, own, round);
      bench.flush();
    }
    expect(bench.replica.view()).toMatchObject({ role: 'leader', majority: true });
  });

  test('steps down after a long pause if it gets only outdated heartbeat replies, or replies from servers that may not vote', () => {
    const bench = new Bench();
    bench.lead();
    bench.wait(60);
    bench.nowMs += 1200;
    bench.step(2, alive(1, 1, 1));
    bench.step(3, alive(0, 0, 2));
    expect(bench.replica.view().majority).toBe(false);
    const effects = bench.jump(0);
    expect(sent(effects, 'Heartbeat')).toEqual([]);
    expect(bench.replica.view().role).toBe('follower');
  });

  test('steps down if it sees a vote in a higher ballot', () => {
    const bench = new Bench();
    bench.lead();
    bench.vote(2, ballot(3, 3), 0);
    expect(bench.replica.view()).toMatchObject({ role: 'follower', leader: 0 });
  });

  test('cannot count a server that may not vote toward its majority, because that server answers heartbeats without a ballot', () => {
    const bench = new Bench({ state: { standing: 'recovering' } });
    expect(sent(bench.step(2, heartbeat(1, 2)), 'Alive')).toMatchObject([{ ballot: NO_BALLOT }]);
  });
});

describe('after a follower promised a higher ballot to a candidate,', () => {
  test('the follower tells the old leader about the higher ballot only once the candidate has timed out', () => {
    const bench = new Bench();
    bench.step(2, heartbeat(1, 2));
    bench.sendRequest(3, { type: 'Prepare', ballot: ballot(2, 3), from: 0 });
    bench.flush();
    expect(sent(bench.step(2, heartbeat(1, 2)), 'Alive')).toEqual([]);
    bench.wait(410);
    expect(sent(bench.step(2, heartbeat(1, 2, 0, 5)), 'Alive')).toMatchObject([{ ballot: ballot(2, 3), beat: 5 }]);
  });

  test("the follower does not answer the old leader's heartbeats if the candidate has won", () => {
    const bench = new Bench();
    bench.sendRequest(3, { type: 'Prepare', ballot: ballot(2, 3), from: 0 });
    bench.flush();
    bench.wait(300);
    bench.step(3, heartbeat(2, 3));
    bench.wait(150);
    expect(sent(bench.step(2, heartbeat(1, 2)), 'Alive')).toEqual([]);
  });

  test('the old leader stands for election again with an even higher ballot once it learns of the promise', () => {
    const bench = new Bench();
    bench.lead();
    const effects = bench.step(2, alive(4, 3, 9));
    expect(sent(effects, 'Prepare')).toEqual([]);
    expect(sent(effects, 'PreVote')).toMatchObject([{ ballot: ballot(5, 1) }, { ballot: ballot(5, 1) }]);
    bench.step(3, { ...refusal(5), granted: true });
    expect(requestsTo(bench.flush(), 'Prepare')).toEqual([2, 3]);
  });
});

describe('a replica reports why its role has changed', () => {
  const lastReason = (bench: Bench) => ofType(bench.done, 'role').at(-1)?.reason;

  test('when a candidate gets no majority of promises', () => {
    const bench = new Bench();
    bench.becomeCandidate();
    bench.wait(810);
    expect(lastReason(bench)).toBe('no majority promised in time');
  });

  test('when a leader sees a higher ballot', () => {
    const bench = new Bench();
    bench.lead();
    bench.vote(2, ballot(3, 3), 0);
    expect(lastReason(bench)).toBe('a higher ballot was seen');
  });

  test('when the leader says that it does not lead any more', () => {
    const bench = new Bench();
    bench.step(2, heartbeat(1, 2));
    bench.propose('a');
    bench.step(2, { type: 'NotLeader', serial: 1, leader: NO_BALLOT });
    expect(lastReason(bench)).toBe('the leader stepped down');
  });

  test('when a leader finds that its disk was rolled back to an older copy', () => {
    const bench = new Bench();
    bench.lead();
    bench.vote(2, ballot(1, 1), 0, 0, [2, 1, 1]);
    expect(lastReason(bench)).toBe('this server may not vote');
  });
});
