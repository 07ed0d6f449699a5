import * as fc from 'fast-check';
import { Backlog, takeBatch } from '../../../src/paxos/backlog';
import { compareBallots, sameBallot } from '../../../src/paxos/ballot';
import { Log } from '../../../src/paxos/log';
import { Memory } from '../../../src/paxos/memory';
import { checkOptions } from '../../../src/paxos/options';
import { Membership, majorityOf, Quorum } from '../../../src/paxos/quorum';
import { Replica } from '../../../src/paxos/replica';
import { accepted, ballot, bytes } from './bench';
import { TEST_LIMITS } from './harness';

describe('ballots', () => {
  const any = fc.record({ counter: fc.nat(3), server: fc.nat(3) });
  test('are totally ordered', async () => {
    await fc.assert(
      fc.property(any, any, any, (a, b, c) => {
        expect(Math.sign(compareBallots(a, b))).toBe(0 - Math.sign(compareBallots(b, a)));
        expect(compareBallots(a, b) === 0).toBe(sameBallot(a, b));
        if (compareBallots(a, b) <= 0 && compareBallots(b, c) <= 0) expect(compareBallots(a, c)).toBeLessThanOrEqual(0);
      }),
    );
  });
});

describe('a quorum', () => {
  test('overlaps every other quorum, even after one of its servers has lost its data', () => {
    for (const servers of [1, 3, 5, 7]) {
      const majority = majorityOf(servers);
      expect(2 * majority).toBeGreaterThan(servers);
      expect(majority - 1 + majority).toBeGreaterThan(servers - 1);
      expect(majority).toBe((servers + 1) / 2);
    }
  });

  test('counts each server once, and only in its latest incarnation (its life since the last data loss)', () => {
    const membership = new Membership(1, [1, 2, 3, 4, 5]);
    const quorum = new Quorum(membership);
    for (const server of [1, 2, 2]) quorum.add(server, 1);
    expect([quorum.size, quorum.reached]).toEqual([2, false]);
    quorum.add(4, 3);
    expect(quorum.reached).toBe(true);
    quorum.discardStale([1, 2, 1, 3, 9]);
    expect([quorum.size, quorum.has(2), quorum.has(4)]).toEqual([2, false, true]);
    quorum.add(2, 2);
    expect(quorum.reached).toBe(true);
  });

  test('does not count a server that has no incarnation number yet', () => {
    expect(() => new Quorum(new Membership(1, [1, 2, 3])).add(2, 0)).toThrow(/incarnation/);
  });
});

describe('the Paxos log', () => {
  test('holds rounds in any order, with gaps', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(40)), fc.integer({ min: 1, max: 5 }), (rounds, pageRounds) => {
        const log = new Log();
        for (const round of rounds) log.set(accepted(round, ballot(1, 1), `v${round}`));
        const held = [...new Set(rounds)].sort((a, b) => a - b);
        expect(log.end).toBe(held.length === 0 ? 0 : held.at(-1)! + 1);
        const found: number[] = [];
        let next = 0;
        while (next >= 0) {
          const page = log.page(next, { ...TEST_LIMITS, pageRounds });
          expect(page.accepted.length).toBeLessThanOrEqual(pageRounds);
          found.push(...page.accepted.map(({ round }) => round));
          next = page.next;
        }
        expect(found).toEqual(held);
      }),
    );
  });

  test('commits round by round, and never across a gap', () => {
    const log = new Log();
    log.set(accepted(0, ballot(1, 1), 'a'));
    log.set(accepted(2, ballot(1, 1), 'c'));
    expect(log.commitNext().round).toBe(0);
    expect(() => log.commitNext()).toThrow(/round 1/);
    expect(log.committedPage(0, TEST_LIMITS)).toHaveLength(1);
  });

  test('may start above round 0 after a truncation', () => {
    const log = new Log(100);
    log.set(accepted(100, ballot(1, 1), 'a'));
    expect([log.committed, log.end, log.get(99), log.get(100)?.round]).toEqual([100, 101, undefined, 100]);
    expect(log.page(0, TEST_LIMITS).accepted).toHaveLength(1);
    expect(() => log.set(accepted(99, ballot(1, 1), 'b'))).toThrow(/truncated/);
  });
});

const NOBODY = [1, 2, 3].map(() => ({ ballot: ballot(0, 0), votes: 0 }));

describe("a replica's durable state", () => {
  test('collects all changes since the last write in one write', () => {
    const memory = new Memory(0, 3, undefined);
    expect(memory.writeDue).toBe(false);
    memory.hold(accepted(0, ballot(2, 2), 'a'));
    memory.promise(ballot(3, 3));
    expect(memory.takeWrite()).toEqual({
      state: {
        promised: ballot(3, 3),
        committed: 0,
        incarnation: 0,
        standing: 'new',
        vector: [0, 0, 0],
        voteSummary: NOBODY,
      },
      accepted: [accepted(0, ballot(2, 2), 'a')],
    });
    expect(memory.takeWrite()).toEqual({});
  });

  test('defers non-urgent changes to the next write', () => {
    const memory = new Memory(0, 3, undefined);
    expect(memory.merge([0, 2, 0])).toBe(false);
    expect(memory.vector).toEqual([0, 0, 0]);
    memory.become('new', 1);
    memory.takeWrite();
    expect(memory.merge([0, 2, 0])).toBe(true);
    expect(memory.merge([0, 1, 0])).toBe(false);
    expect(memory.writeDue).toBe(false);
    memory.hold(accepted(0, ballot(2, 2), 'a'));
    expect(memory.takeWrite().state?.vector).toEqual([1, 2, 0]);
  });

  test('keeps, for each peer, the highest ballot and the number of votes seen from it, and resets them when that peer recovers from data loss', () => {
    const memory = new Memory(0, 3, undefined);
    memory.become('new', 1);
    memory.merge([0, 2, 0]);
    memory.takeWrite();
    memory.noteVoteSummary(1, ballot(4, 3), 0);
    memory.noteVoteSummary(1, ballot(2, 2), 7);
    memory.noteVoteSummary(1, ballot(2, 2), 5);
    expect(memory.writeDue).toBe(false);
    memory.hold(accepted(0, ballot(2, 2), 'a'));
    expect(memory.takeWrite().state?.voteSummary).toEqual([NOBODY[0], { ballot: ballot(4, 3), votes: 7 }, NOBODY[2]]);
    memory.merge([0, 3, 0]);
    expect(memory.voteSummaryOf(1)).toEqual(NOBODY[1]);
  });

  test('raises its promised ballot to that of any value that it stores', () => {
    const memory = new Memory(0, 3, undefined);
    memory.hold(accepted(0, ballot(2, 2), 'a'));
    expect(memory.promised).toEqual(ballot(2, 2));
    expect(() => memory.promise(ballot(1, 3))).toThrow(/promised/);
  });

  test('is refused at startup if it was stored by a cluster of a different size, or if a round is missing', () => {
    const state = {
      promised: ballot(0, 0),
      committed: 0,
      incarnation: 1,
      standing: 'voter',
      vector: [1, 1, 1],
      voteSummary: [],
    } as const;
    expect(() => new Memory(0, 5, { state, first: 0, accepted: [] })).toThrow(/3 servers, but the cluster has 5/);
    const lacking = { state: { ...state, committed: 1 }, first: 0, accepted: [] };
    expect(new Memory(0, 3, lacking).hasGaps).toBe(true);
  });

  test('ignores the extra entries if a peer lists more incarnation numbers than there are servers', () => {
    const memory = new Memory(0, 3, undefined);
    memory.become('new', 1);
    expect(memory.merge([0, 0, 0, 7])).toBe(false);
    expect(memory.vector).toEqual([1, 0, 0]);
  });
});

describe('the backlog of commands to propose', () => {
  test('returns commands in order, in batches of the requested size', async () => {
    const sizes = fc.array(fc.integer({ min: 1, max: 30 }), { maxLength: 60 });
    await fc.assert(
      fc.property(sizes, fc.integer({ min: 1, max: 60 }), (lengths, maxBytes) => {
        const backlog = new Backlog(1_000_000);
        const commands = lengths.map((length, index) => bytes(String(index % 10).repeat(length)));
        expect(backlog.add(commands)).toBe(true);
        const out: Uint8Array[] = [];
        while (backlog.first) {
          const batch = takeBatch([backlog], maxBytes);
          const size = batch.reduce((sum, one) => sum + one.length, 0);
          expect(batch.length === 1 || size <= maxBytes).toBe(true);
          out.push(...batch);
        }
        expect(out).toEqual(commands);
        expect(backlog.bytes).toBe(0);
      }),
    );
  });

  test('refuses a whole list of commands if they do not all fit', () => {
    const backlog = new Backlog(400);
    expect(backlog.add([bytes('x'.repeat(100))])).toBe(true);
    expect(backlog.add([bytes('y'), bytes('z'.repeat(300))])).toBe(false);
    expect(backlog.bytes).toBe(100);
    expect(takeBatch([backlog], 1000)).toHaveLength(1);
    expect(backlog.add([bytes('w')])).toBe(true);
    backlog.clear();
    expect(backlog.first).toBeUndefined();
    expect(takeBatch([backlog], 1000)).toEqual([]);
  });

  test('takes commands from the servers in turn, one from each', () => {
    const long = new Backlog(10_000);
    const short = new Backlog(10_000);
    const none = new Backlog(10_000);
    long.add(['1', '2', '3', '4'].map((one) => bytes(one)));
    short.add(['a', 'b'].map((one) => bytes(one)));
    const take = (max: number) => Buffer.concat(takeBatch([long, none, short], max)).toString();
    expect([take(3), take(3), take(3)]).toEqual(['1a2', '3b4', '']);
  });
});

describe("in a replica's input,", () => {
  const options = {
    me: 1,
    servers: [1, 2, 3],
    random: { next: () => 0 },
    limits: TEST_LIMITS,
    assemble: () => bytes(''),
    clients: () => 0,
  };
  test.each([
    ['an even number of servers', { servers: [1, 2] }],
    ['a server that is not in the cluster', { me: 9 }],
    ['servers out of order', { servers: [2, 1, 3] }],
    ['a limit that is missing', { limits: {} as typeof TEST_LIMITS }],
    ['a limit of zero', { limits: { ...TEST_LIMITS, windowRounds: 0 } }],
    ['a heartbeat slower than the election', { limits: { ...TEST_LIMITS, heartbeatMs: 500 } }],
    ['a pipeline longer than the window', { limits: { ...TEST_LIMITS, pipelineRounds: 9 } }],
  ])('an invalid option fails with `bad-options`: %s', (_, change) => {
    expect(() => checkOptions(options)).not.toThrow();
    expect(() => checkOptions({ ...options, ...change })).toThrow(expect.objectContaining({ code: 'bad-options' }));
  });
  test('a command that is not a Uint8Array is refused', () => {
    const replica = new Replica(options, undefined);
    replica.start(0);
    const proposing = () => replica.propose(['text' as unknown as Uint8Array], 0);
    expect(proposing).toThrow(expect.objectContaining({ name: 'PaxosError', code: 'bad-command' }));
  });
});
