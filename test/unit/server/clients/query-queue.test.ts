/**
 * Tests the server's query queue, which answers one query of each session at a time. It limits the number of waiting queries, and
 * the bytes of results per second.
 */
import { MAX_QUEUES_PER_PERSON, QueryQueue } from '../../../../src/server/state/query-queue';

const LIMITS = {
  queriesOfClient: 4,
  answerBytesPerSec: 1_000_000,
  answerBytesAtOnce: 500_000,
  answerBytesPerTick: 1e9,
};

function setUp() {
  const queue = new QueryQueue(LIMITS);
  queue.tick(0);
  const started: string[] = [];
  const done = new Map<string, (bytes: number) => void>();
  const enqueue = (session: string, name: string) =>
    queue.enqueue(
      session,
      (then) => {
        started.push(name);
        done.set(name, then);
      },
      session,
    );
  const end = (name: string, bytes = 0) => done.get(name)?.(bytes);
  return { queue, started, enqueue, end };
}

test('the queries of one session are answered one after the other, and do not delay other sessions', () => {
  const { started, enqueue, end } = setUp();
  for (const name of ['a1', 'a2', 'a3']) enqueue('a', name);
  enqueue('b', 'b1');
  expect(started).toEqual(['a1', 'b1']);
  end('a1');
  expect(started).toEqual(['a1', 'b1', 'a2']);
});

test('a session at its limit of waiting queries is refused more until one is answered', () => {
  const { enqueue, end } = setUp();
  expect([1, 2, 3, 4, 5].map((number) => enqueue('a', `a${number}`))).toEqual([true, true, true, true, false]);
  expect(enqueue('b', 'b1')).toBe(true);
  end('a1');
  expect(enqueue('a', 'a6')).toBe(true);
  expect(enqueue('a', 'a7')).toBe(false);
});

test('a session that received large query results is throttled, and other sessions are not', () => {
  const { queue, started, enqueue, end } = setUp();
  for (const name of ['a1', 'a2', 'a3']) enqueue('a', name);
  end('a1', 400_000);
  end('a2', 400_000);
  expect(started).toEqual(['a1', 'a2']);
  enqueue('b', 'b1');
  expect(started).toEqual(['a1', 'a2', 'b1']);
  queue.tick(200);
  expect(started).toHaveLength(3);
  queue.tick(500);
  expect(started).toEqual(['a1', 'a2', 'b1', 'a3']);
});

test('over time, no session receives query results faster than its byte rate limit', () => {
  const { queue } = setUp();
  let answered = 0;
  for (let ms = 0; ms <= 10_000; ms += 10) {
    queue.tick(ms);
    for (let query = 0; query < 10; query += 1) {
      queue.enqueue(
        'a',
        (done) => {
          answered += 1;
          done(100_000);
        },
        'a',
      );
    }
  }
  expect(answered * (100_000 + 16_384)).toBeGreaterThan(9 * LIMITS.answerBytesPerSec);
  expect(answered * (100_000 + 16_384)).toBeLessThan(11 * LIMITS.answerBytesPerSec);
});

test('the queue drops its state for a session that sends no more queries', () => {
  const { queue, enqueue, end } = setUp();
  enqueue('a', 'a1');
  queue.tick(10_000);
  end('a1', 900_000);
  const { readers } = queue as unknown as { readers: ReadonlyMap<string, unknown> };
  queue.tick(10_100);
  expect(readers.size).toBe(1);
  queue.tick(20_000);
  expect(readers.size).toBe(0);
});

test("a person's sessions share one rate limit on the bytes of query results, and are answered in turn", () => {
  const queue = new QueryQueue({ ...LIMITS, answerBytesPerSec: 100_000, answerBytesAtOnce: 100_000 });
  const answered: string[] = [];
  const enqueue = (session: string, person: string) => {
    const start = (done: (bytes: number) => void) => {
      answered.push(session);
      done(100_000);
    };
    queue.enqueue(session, start, person);
  };
  queue.tick(0);
  for (const session of ['a1', 'a1', 'a1', 'a2']) enqueue(session, 'ann');
  enqueue('b1', 'bob');
  expect(answered).toEqual(['a1', 'b1']);
  for (const nowMs of [1000, 2000, 3000]) queue.tick(nowMs);
  expect(answered.slice(2)).toEqual(['a1', 'a2', 'a1']);
});

test('connections that share one rate limit, such as all downloads by link, can have only a limited number of query queues between them', () => {
  const queue = new QueryQueue(LIMITS);
  const enqueue = (connection: number, key: string) => queue.enqueue(`content ${connection}`, () => {}, key);
  for (let connection = 0; connection < MAX_QUEUES_PER_PERSON; connection += 1) enqueue(connection, 'links');
  expect([enqueue(-1, 'links'), enqueue(0, 'links'), enqueue(-2, 'ann')]).toEqual([false, true, true]);
});

describe('many people who send queries at once', () => {
  /** Each person has a query that is answered synchronously. Four queries use up the server's budget for a tick. */
  function crowd(people: number) {
    const queue = new QueryQueue({ ...LIMITS, answerBytesPerTick: 400_000 });
    const answered: number[] = [];
    const enqueue = (person: number) =>
      queue.enqueue(
        `person ${person}`,
        (done) => {
          answered.push(person);
          done(100_000);
        },
        `person ${person}`,
      );
    for (let person = 0; person < people; person += 1) enqueue(person);
    return { queue, answered, enqueue };
  }

  test('are answered over several ticks, so that the server can send heartbeats in between', () => {
    const { queue, answered } = crowd(100);
    for (let tick = 1; tick <= 25; tick += 1) {
      expect(answered).toHaveLength(4 * tick);
      queue.tick(10 * tick);
    }
    expect(answered).toEqual(Array.from({ length: 100 }, (_, person) => person));
  });

  test('do not lose their place in the queue by also sending an urgent query', () => {
    const { queue, answered } = crowd(10);
    queue.enqueue('lookups', (done) => done(0), 'person 4', { isUrgent: true });
    queue.tick(10);
    expect(answered).toContain(4);
  });

  test('are all answered in turn, even if the first few keep sending new queries', () => {
    const { queue, answered, enqueue } = crowd(10);
    for (let tick = 1; tick <= 3; tick += 1) {
      for (const person of [0, 1, 2, 3]) enqueue(person);
      queue.tick(1000 * tick);
    }
    expect(new Set(answered).size).toBe(10);
  });
});

test('a repeated query replaces its earlier copy in the query queue, even if the queue is full', () => {
  const { queue, started, enqueue, end } = setUp();
  const read = (name: string) =>
    queue.enqueue(
      'a',
      (done) => {
        started.push(name);
        done(0);
      },
      'a',
      { key: 'read 7' },
    );
  enqueue('a', 'a1');
  expect([read('first'), enqueue('a', 'a2'), enqueue('a', 'a3'), read('again')]).toEqual([true, true, true, true]);
  end('a1');
  expect(started).toEqual(['a1', 'again', 'a2']);
});
