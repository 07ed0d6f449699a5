import { accepted, Bench, ballot, ofType, sent } from './bench';

const acceptsOf = (effects: Parameters<typeof sent>[0]) =>
  sent(effects, 'Accept').map(({ round, value }) => `${round}:${Buffer.from(value).toString() || 'nop'}`);

describe('a Paxos proposer', () => {
  test('sends an Accept at once when it is idle, but counts its own vote only after its disk write', () => {
    const bench = new Bench();
    const own = bench.lead();
    const effects = bench.propose('a');
    expect(effects.map(({ type }) => type)).toEqual(['broadcast', 'persist']);
    expect(acceptsOf(effects)).toEqual(['0:a']);
    bench.vote(2, own, 0);
    expect(bench.committed).toEqual([]);
    const later = bench.flush();
    expect(sent(later, 'Accepted')).toMatchObject([{ ballot: own, rounds: [{ from: 0, to: 0 }] }]);
    expect(bench.committed).toEqual(['a']);
  });

  test('collects commands while the pipeline is full, and sends them together', () => {
    const bench = new Bench();
    const own = bench.lead();
    expect(acceptsOf([...bench.propose('a'), ...bench.wait(10), ...bench.propose('b')])).toEqual(['0:a', '1:b']);
    expect(acceptsOf([...bench.wait(10), ...bench.propose('c'), ...bench.propose('d')])).toEqual([]);
    bench.flush();
    expect(acceptsOf(bench.vote(2, own, 0))).toEqual(['2:c d']);
  });

  test('collects commands for a few milliseconds while a round is in flight, and requests a wake-up to send them', () => {
    const bench = new Bench();
    bench.lead();
    bench.propose('a');
    const effects = [...bench.propose('b'), ...bench.propose('c')];
    expect(acceptsOf(effects)).toEqual([]);
    const [wake, ...more] = ofType(effects, 'wake');
    expect(more).toEqual([]);
    expect(acceptsOf(bench.jump(wake?.afterMs ?? 0))).toEqual(['1:b c']);
  });

  test('briefly waits for more commands if its previous batch had several, but proposes at once if that batch had only one', () => {
    const bench = new Bench();
    const own = bench.lead();
    const commit = (round: number) => [...bench.flush(), ...bench.vote(2, own, round)];
    for (const [round, text] of ['a', 'b', 'c'].entries()) {
      expect(acceptsOf(bench.propose(text))).toEqual([`${round}:${text}`]);
      expect(ofType(commit(round), 'wake')).toEqual([]);
    }
    expect(acceptsOf(bench.propose('d', 'e'))).toEqual(['3:d e']);
    commit(3);
    expect(acceptsOf(bench.propose('f'))).toEqual([]);
    expect(acceptsOf(bench.wait(10))).toEqual(['4:f']);
  });

  test('sends a full batch as soon as the limit on rounds in flight allows, and limits the size of the batch', () => {
    const bench = new Bench({ limits: { batchBytes: 8, windowRounds: 4 } });
    bench.lead();
    bench.propose('a');
    bench.wait(10);
    bench.propose('b');
    expect(acceptsOf(bench.propose('1234', '5678', '9'))).toEqual(['2:1234 5678']);
    expect(acceptsOf(bench.propose('abcdefgh', 'ijkl'))).toEqual(['3:9']);
    expect(acceptsOf(bench.propose('more, and more than enough'))).toEqual([]);
    expect(bench.replica.proposer.inFlight).toBe(4);
  });

  test('never has more uncommitted rounds in flight than its configured window', () => {
    const bench = new Bench({ limits: { batchBytes: 1 } });
    bench.lead();
    const rounds = acceptsOf(bench.propose(...Array.from({ length: 50 }, (_, index) => `c${index}`)));
    expect(rounds).toHaveLength(8);
  });

  test('sends its own votes for several rounds in one message if those rounds become durable together', () => {
    const bench = new Bench({ limits: { batchBytes: 1 } });
    bench.lead();
    bench.propose('a', 'b', 'c');
    expect(sent(bench.flush(), 'Accepted')).toMatchObject([{ rounds: [{ from: 0, to: 2 }] }]);
  });

  test('resends only the Accepts that a majority has not voted for', () => {
    const bench = new Bench();
    const own = bench.lead();
    bench.propose('a');
    bench.propose('b');
    bench.flush();
    bench.vote(2, own, 0);
    expect(acceptsOf(bench.wait(90))).toEqual([]);
    expect(acceptsOf(bench.wait(20))).toEqual(['1:b']);
  });

  test('resends its pending Accepts once, without waiting for the timeout, when a newly connected peer first responds', () => {
    const bench = new Bench({ servers: 5 });
    const alive = { type: 'Alive', ballot: bench.lead(), committed: 0, beat: 1, clients: 0, busy: false } as const;
    const afterAnswers = (ms: number) =>
      acceptsOf([...[2, 3, 4, 5].flatMap((peer) => bench.step(peer, alive)), ...bench.wait(ms)]);
    bench.propose('a');
    bench.wait(50);
    expect(afterAnswers(10)).toEqual(['0:a']);
    expect(afterAnswers(100)).toEqual([]);
    expect(afterAnswers(30)).toEqual(['0:a']);
    bench.setConnection(2, 'down');
    bench.setConnection(2, 'up');
    expect(afterAnswers(10)).toEqual(['0:a']);
  });

  test('waits longer before each resend of an Accept, and longer still if rounds usually take long', () => {
    const bench = new Bench();
    const own = bench.lead();
    bench.propose('a');
    bench.flush();
    expect(acceptsOf(bench.wait(110))).toEqual(['0:a']);
    expect(acceptsOf(bench.wait(280))).toEqual([]);
    bench.vote(2, own, 0);
    for (let round = 1; round < 40; round += 1) {
      bench.propose('b');
      bench.wait(90);
      bench.flush();
      bench.vote(2, own, round);
    }
    bench.propose('c');
    expect(acceptsOf(bench.wait(160))).toEqual([]);
    expect(acceptsOf(bench.wait(30))).toEqual(['40:c']);
  });

  test('resends an Accept within a few election timeouts, however many messages were lost before', () => {
    const bench = new Bench();
    const own = bench.lead();
    /** Lets time pass in which a peer answers heartbeats, but no Accepts. */
    const acceptsIn = (ms: number) => {
      const effects = bench.wait(ms);
      for (const { beat } of sent(effects, 'Heartbeat')) {
        bench.step(2, { type: 'Alive', ballot: own, committed: 0, beat, clients: 0, busy: false });
      }
      return acceptsOf(effects);
    };
    // Each Accept is answered only after its first resend. Those slow rounds must not inflate the resend timeout without limit.
    for (let round = 0; round < 10; round += 1) {
      bench.propose('a');
      bench.flush();
      for (let waited = 0; acceptsIn(50).length === 0; waited += 50) expect(waited).toBeLessThan(2000);
      bench.vote(2, own, round);
    }
  });

  test("drops commands beyond the backlog's limit", () => {
    const bench = new Bench({ limits: { backlogBytes: 1000, batchBytes: 1000 } });
    bench.lead();
    bench.propose('a');
    bench.wait(10);
    bench.propose('b');
    bench.propose('x'.repeat(500));
    bench.propose('y'.repeat(500));
    expect(bench.replica.proposer.backlogBytes(1)).toBe(500);
    expect(bench.ignored('backlog full')).toBe(1);
  });

  test('limits the number of queued commands, even if they are tiny', () => {
    const bench = new Bench({ limits: { backlogBytes: 1000, batchBytes: 1000 } });
    bench.lead();
    bench.propose('a');
    bench.wait(10);
    bench.propose('b');
    for (let index = 0; index < 100; index += 1) bench.propose('z');
    expect(bench.replica.proposer.backlogBytes(1)).toBeLessThan(20);
  });

  test('first proposes the values found in phase 1, with no-ops in the gaps, and then new commands', () => {
    const bench = new Bench({ limits: { windowRounds: 4, pipelineRounds: 2 } });
    const own = bench.becomeCandidate();
    const before = bench.done.length;
    bench.promise(2, own, [accepted(1, ballot(0, 2), 'b'), accepted(6, ballot(0, 2), 'g')]);
    bench.propose('new');
    expect(acceptsOf(bench.done.slice(before))).toEqual(['0:nop', '1:b', '2:nop', '3:nop']);
    bench.flush();
    const after = bench.done.length;
    for (let round = 0; round < 7; round += 1) {
      bench.vote(2, own, round);
      bench.flush();
    }
    expect(acceptsOf(bench.done.slice(after))).toEqual(['4:nop', '5:nop', '6:g', '7:new']);
  });

  test('neither proposes nor queues a command on a follower without a leader', () => {
    const bench = new Bench();
    expect(bench.propose('a')).toEqual([]);
    expect(bench.replica.proposer.backlogBytes(1)).toBe(0);
  });

  test('drops waiting commands when it stops leading', () => {
    const bench = new Bench();
    bench.lead();
    for (const command of ['a', 'b', 'c']) bench.propose(command);
    const effects = bench.step(2, { type: 'Heartbeat', ballot: ballot(5, 2), committed: 0, beat: 1, clients: 0 });
    expect(ofType(effects, 'role')).toEqual([
      { type: 'role', role: 'follower', leader: ballot(5, 2), reason: 'heard from it' },
    ]);
    expect(bench.replica.view()).toMatchObject({ role: 'follower', leader: 2 });
    expect(bench.replica.proposer.backlogBytes(1)).toBe(0);
  });
});
