import type { PendingLimits } from '../../../../src/config/server-limits';
import { Pending } from '../../../../src/server/state/pending';
import { RateLimiter, SESSIONS_AT_FULL_RATE } from '../../../../src/server/state/rate-limiter';

const LIMITS = {
  pendingCommands: 10,
  pendingBytes: 100,
  pendingBytesOfAll: 150,
  slowedBytes: 20,
  slowedBytesOfAll: 30,
};

function unlimited(): RateLimiter {
  return new RateLimiter(
    { postsPerSecond: 1, postBurst: 1 },
    () => undefined,
    () => {},
  );
}

function bytes(text: string, length = 1): Uint8Array {
  return Uint8Array.from(Buffer.from(text.padEnd(length)));
}

/** Takes the next command groups to propose, up to `maxBytes`, and returns them as texts. */
function taken(pending: Pending, maxBytes = 1000, nowMs = 0): readonly string[] {
  return pending.take(maxBytes, nowMs).map((group) => Buffer.from(group).toString().trim());
}

test("a server keeps a client's command groups in its pending queue until they are in the log", () => {
  const pending = new Pending(LIMITS, unlimited());
  expect(pending.add('a', 0, 1, 2, bytes('one'))).toBe(true);
  expect(pending.add('a', 0, 3, 1, bytes('two'))).toBe(true);
  expect(taken(pending)).toEqual(['one', 'two']);
  expect(taken(pending)).toEqual([]);
  pending.settle('a', 2, 5);
  pending.requeueAll();
  expect(taken(pending)).toEqual(['two']);
  pending.settle('a', 3, 5);
  pending.requeueAll();
  expect(taken(pending)).toEqual([]);
});

test('a command group that is already pending is not proposed again', () => {
  const pending = new Pending(LIMITS, unlimited());
  pending.add('a', 0, 1, 3, bytes('one'));
  expect(pending.add('a', 0, 1, 3, bytes('one'))).toBe(false);
  expect(pending.add('a', 0, 2, 1, bytes('part'))).toBe(false);
  expect(taken(pending)).toEqual(['one']);
});

test('a command group after a gap in sequence numbers is refused, and accepted once the gap is filled', () => {
  const pending = new Pending(LIMITS, unlimited());
  expect(pending.add('a', 4, 6, 1, bytes('late'))).toBe(false);
  expect(pending.add('a', 4, 5, 1, bytes('next'))).toBe(true);
  expect(pending.add('a', 4, 7, 1, bytes('late'))).toBe(false);
  expect(pending.add('a', 4, 6, 2, bytes('both'))).toBe(true);
  expect(taken(pending)).toEqual(['next', 'both']);
});

test("when a session's commands reach the log out of order, its pending commands are proposed again, but not repeatedly", () => {
  const pending = new Pending(LIMITS, unlimited());
  pending.add('a', 0, 1, 1, bytes('one'));
  pending.add('a', 0, 2, 1, bytes('two'));
  const after = (expectedSeq: number, beforeMs: number, nowMs: number) => {
    pending.overtaken('a', expectedSeq, beforeMs, nowMs);
    return taken(pending);
  };
  expect(taken(pending)).toEqual(['one', 'two']);
  expect(after(1, -100, 0)).toEqual(['one', 'two']);
  expect(after(1, -90, 10)).toEqual([]);
  expect(after(1, 10, 110)).toEqual(['one', 'two']);
  pending.overtaken('b', 1, 1000, 1100);
  expect(taken(pending)).toEqual([]);
});

test("a session's pending commands are dropped if an earlier command is missing that only the client can resend", () => {
  const pending = new Pending(LIMITS, unlimited());
  pending.add('a', 4, 5, 1, bytes('five'));
  pending.overtaken('a', 3, 0, 100);
  pending.requeueAll();
  expect(taken(pending)).toEqual([]);
});

test('pending commands are limited per session and in total', () => {
  const pending = new Pending(LIMITS, unlimited());
  expect(pending.add('a', 0, 1, 11, bytes('many'))).toBe(false);
  expect(pending.add('a', 0, 1, 1, bytes('long', 101))).toBe(false);
  expect(pending.add('a', 0, 1, 1, bytes('a', 90))).toBe(true);
  expect(pending.add('a', 0, 2, 1, bytes('a', 20))).toBe(false);
  expect(pending.add('b', 0, 1, 1, bytes('b', 70))).toBe(false);
  expect(pending.add('b', 0, 1, 1, bytes('b', 60))).toBe(true);
  pending.forget('a');
  expect(pending.add('c', 0, 1, 1, bytes('c', 90))).toBe(true);
  pending.settle('b', 1, 0);
  expect(pending.add('c', 0, 2, 1, bytes('c', 10))).toBe(true);
});

test('pending command groups are proposed in turn across sessions, up to the size limit of a batch', () => {
  const pending = new Pending(LIMITS, unlimited());
  for (let seq = 1; seq <= 4; seq += 1) pending.add('a', 0, seq, 1, bytes(`a${seq}`, 20));
  for (let seq = 1; seq <= 2; seq += 1) pending.add('b', 0, seq, 1, bytes(`b${seq}`, 20));
  expect(taken(pending, 21)).toEqual(['a1', 'b1']);
  expect(taken(pending, 1)).toEqual(['a2']);
  // Session "a" has had its commands up to number 3 committed through another server, so this server must not propose them any more.
  pending.settle('a', 3, 0);
  expect(taken(pending)).toEqual(['b2', 'a4']);
});

test('a command group that is not committed is proposed again, with exponential backoff', () => {
  const pending = new Pending(LIMITS, unlimited());
  pending.add('a', 0, 1, 1, bytes('one'));
  pending.add('a', 0, 2, 1, bytes('two'));
  pending.requeueOverdue(100, 1000);
  expect(taken(pending, 1000, 1000)).toEqual(['one', 'two']);
  const overdue = (nowMs: number) => {
    pending.requeueOverdue(100, nowMs);
    return taken(pending, 1000, nowMs);
  };
  expect(overdue(1099)).toEqual([]);
  expect(overdue(1100)).toEqual(['one', 'two']);
  expect(overdue(1299)).toEqual([]);
  expect(overdue(1300)).toEqual(['one', 'two']);
  pending.settle('a', 1, 1400);
  expect(overdue(1499)).toEqual([]);
  expect(overdue(1500)).toEqual(['two']);
});

describe('a session that posts too fast', () => {
  /**
   * Creates a queue that allows two commands per second, in bursts of four. The session `free` has no rate limit.
   * Sessions whose names begin with the same letter belong to the same person.
   */
  function paced(limits: Partial<PendingLimits> = { slowedBytes: 1e4, slowedBytesOfAll: 1e4 }) {
    const slowed: string[] = [];
    const rateLimiter = new RateLimiter(
      { postsPerSecond: 2, postBurst: 4 },
      (session) => (session === 'free' ? undefined : (session[0] as string)),
      (session) => slowed.push(session),
    );
    return { pending: new Pending({ ...LIMITS, pendingCommands: 100, ...limits }, rateLimiter), rateLimiter, slowed };
  }

  /** Returns all command groups that the rate limit allows to be proposed at `nowMs`. */
  function proposed(pending: Pending, nowMs: number): readonly string[] {
    const groups: string[] = [];
    pending.proposeTo(
      { capacityBytes: 1000 },
      (some) => groups.push(...some.map((one) => Buffer.from(one).toString())),
      nowMs,
    );
    return groups;
  }

  function say(pending: Pending, session: string, from: number, to: number): void {
    for (let seq = from; seq <= to; seq += 1) pending.add(session, from - 1, seq, 1, bytes(`${session}${seq}`));
  }

  test('is delayed without losing commands, and does not delay other sessions', () => {
    const { pending, slowed } = paced();
    say(pending, 'a', 1, 7);
    say(pending, 'b', 1, 1);
    say(pending, 'free', 1, 6);
    const first = proposed(pending, 0);
    expect(first.filter((group) => group.startsWith('a'))).toEqual(['a1', 'a2', 'a3', 'a4']);
    expect(first.filter((group) => group.startsWith('free'))).toHaveLength(6);
    expect(first).toContain('b1');
    expect(slowed).toEqual(['a']);
    expect([proposed(pending, 499), proposed(pending, 500), proposed(pending, 999)]).toEqual([[], ['a5'], []]);
    expect([proposed(pending, 1000), proposed(pending, 1500), proposed(pending, 9000)]).toEqual([['a6'], ['a7'], []]);
  });

  test('is neither charged against its rate limit nor delayed when the server proposes the same commands again', () => {
    const { pending } = paced();
    say(pending, 'a', 1, 5);
    proposed(pending, 0);
    pending.requeueAll();
    expect(proposed(pending, 1)).toEqual(['a1', 'a2', 'a3', 'a4']);
    expect(proposed(pending, 500)).toEqual(['a5']);
  });

  test('does not get a fresh burst allowance until it has been quiet for long enough', () => {
    const { pending, rateLimiter } = paced();
    say(pending, 'a', 1, 4);
    proposed(pending, 0);
    pending.settle('a', 4, 10);
    rateLimiter.cleanUp(10);
    say(pending, 'a', 5, 6);
    expect([proposed(pending, 10), proposed(pending, 500)]).toEqual([[], ['a5']]);
    pending.settle('a', 6, 600);
    rateLimiter.cleanUp(10_000);
    say(pending, 'a', 7, 12);
    expect(proposed(pending, 10_000)).toEqual(['a7', 'a8', 'a9', 'a10']);
  });

  test('may send a batch larger than its burst limit, and is throttled for it afterwards', () => {
    const { pending } = paced();
    pending.add('a', 0, 1, 10, bytes('ten'));
    pending.add('a', 0, 11, 1, bytes('next'));
    expect(proposed(pending, 0)).toEqual(['ten']);
    expect([proposed(pending, 3499), proposed(pending, 3500)]).toEqual([[], ['next']]);
  });

  test('has its commands queued in a separate buffer for throttled sessions, and can fill only part of that buffer', () => {
    const { pending } = paced({});
    for (const session of ['a', 'b', 'c']) {
      say(pending, session, 1, 5);
      proposed(pending, 0);
      pending.settle(session, 4, 0);
    }
    // Each session already has a two-byte group waiting.
    const more = (session: string, from: number, length: number) =>
      pending.add(session, from - 1, from, 1, bytes(`${session}${from}`, length));
    expect([more('a', 6, 19), more('a', 6, 18), more('b', 6, 13), more('b', 6, 12)]).toEqual([
      false,
      true,
      false,
      true,
    ]);
    expect([more('c', 6, 1), more('d', 1, 100)]).toEqual([false, true]);
    pending.forget('a');
    expect(more('c', 6, 18)).toBe(true);
  });

  test('cannot evade the per-person rate limit by opening more sessions', () => {
    const { pending } = paced({ pendingBytes: 1000, pendingBytesOfAll: 1000 });
    for (let number = 0; number < 20; number += 1) say(pending, `a${number}.`, 1, 4);
    say(pending, 'b', 1, 4);
    expect(proposed(pending, 0)).toHaveLength(SESSIONS_AT_FULL_RATE * 4 + 4);
    let later = 0;
    for (let nowMs = 10; nowMs <= 3000; nowMs += 10) later += proposed(pending, nowMs).length;
    expect(later).toBe(SESSIONS_AT_FULL_RATE * 2 * 3);
  });

  test('uses up more of its rate limit with long commands, in proportion to their size in bytes', () => {
    const { pending } = paced({ pendingBytes: 1e6, pendingBytesOfAll: 1e6 });
    for (const seq of [1, 2]) pending.add('a', 0, seq, 1, bytes('long', 32 * 1024));
    expect([0, 1999, 2000].map((nowMs) => proposed(pending, nowMs).length)).toEqual([1, 0, 1]);
  });

  test('must wait for its rate limit to recover before commands that a full log round has postponed are proposed again', () => {
    const { pending, rateLimiter } = paced();
    pending.add('a', 0, 1, 4, bytes('nicks'));
    expect(proposed(pending, 0)).toEqual(['nicks']);
    rateLimiter.charge('a', 20 * 2048, 0);
    pending.defer('a');
    expect([proposed(pending, 0), proposed(pending, 1000), proposed(pending, 1001)]).toEqual([[], [], ['nicks']]);
  });

  test('is charged against its rate limit a second time for a long command that is proposed again after a full log round has postponed it', () => {
    const { pending } = paced({ pendingBytes: 1e6, pendingBytesOfAll: 1e6 });
    pending.add('a', 0, 1, 1, bytes('nick'));
    pending.add('a', 0, 2, 1, bytes('long', 24 * 1024));
    expect(proposed(pending, 0)).toHaveLength(2);
    pending.defer('a');
    expect(proposed(pending, 0)).toEqual(['nick']);
  });

  test("cannot fill the server's pending buffer by opening more sessions", () => {
    const { pending } = paced({ pendingBytesOfAll: 300 });
    const add = (session: string) => pending.add(session, 0, 1, 1, bytes(session, 100));
    expect(['a1', 'a2', 'a3', 'b'].map(add)).toEqual([true, true, false, true]);
    pending.settle('a1', 1, 0);
    expect(add('a3')).toBe(true);
  });

  test('has its waiting commands dropped when the queue is cleared', () => {
    const { pending } = paced();
    say(pending, 'a', 1, 6);
    proposed(pending, 0);
    pending.clear();
    expect(proposed(pending, 10_000)).toEqual([]);
  });
});
