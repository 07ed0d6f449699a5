/**
 * One question of each session is answered at a time. The number of waiting questions and the bytes per second are
 * limited.
 */
import { QuestionQueue } from '../../../src/server/clients/query-queue';

const LIMITS = { questionsOfClient: 4, answerBytesPerSec: 1_000_000, answerBytesAtOnce: 500_000 };

function setUp() {
  const queue = new QuestionQueue(LIMITS);
  queue.tick(0);
  const started: string[] = [];
  const done = new Map<string, (bytes: number) => void>();
  const ask = (session: string, name: string) =>
    queue.ask(session, (then) => {
      started.push(name);
      done.set(name, then);
    });
  const end = (name: string, bytes = 0) => done.get(name)?.(bytes);
  return { queue, started, ask, end };
}

test('the questions of one session are answered one after the other, and do not delay other sessions', () => {
  const { started, ask, end } = setUp();
  for (const name of ['a1', 'a2', 'a3']) ask('a', name);
  ask('b', 'b1');
  expect(started).toEqual(['a1', 'b1']);
  end('a1');
  expect(started).toEqual(['a1', 'b1', 'a2']);
});

test('a session with too many questions is refused one, until another is answered', () => {
  const { ask, end } = setUp();
  expect([1, 2, 3, 4, 5].map((number) => ask('a', `a${number}`))).toEqual([true, true, true, true, false]);
  expect(ask('b', 'b1')).toBe(true);
  end('a1');
  expect(ask('a', 'a6')).toBe(true);
  expect(ask('a', 'a7')).toBe(false);
});

test('a session that got large answers has to wait, and the others do not', () => {
  const { queue, started, ask, end } = setUp();
  for (const name of ['a1', 'a2', 'a3']) ask('a', name);
  end('a1', 400_000);
  end('a2', 400_000);
  expect(started).toEqual(['a1', 'a2']);
  ask('b', 'b1');
  expect(started).toEqual(['a1', 'a2', 'b1']);
  queue.tick(200);
  expect(started).toHaveLength(3);
  queue.tick(500);
  expect(started).toEqual(['a1', 'a2', 'b1', 'a3']);
});

test('over a long time no session gets more than its bytes per second', () => {
  const { queue } = setUp();
  let answered = 0;
  for (let ms = 0; ms <= 10_000; ms += 10) {
    queue.tick(ms);
    for (let question = 0; question < 10; question += 1) {
      queue.ask('a', (done) => {
        answered += 1;
        done(100_000);
      });
    }
  }
  expect(answered * (100_000 + 16_384)).toBeGreaterThan(9 * LIMITS.answerBytesPerSec);
  expect(answered * (100_000 + 16_384)).toBeLessThan(11 * LIMITS.answerBytesPerSec);
});

test('a session that asks nothing more is forgotten', () => {
  const { queue, ask, end } = setUp();
  ask('a', 'a1');
  queue.tick(10_000);
  end('a1', 900_000);
  const { askers } = queue as unknown as { askers: ReadonlyMap<string, unknown> };
  queue.tick(10_100);
  expect(askers.size).toBe(1);
  queue.tick(20_000);
  expect(askers.size).toBe(0);
});

test('the sessions of a person share what they may get, and take turns', () => {
  const queue = new QuestionQueue({ questionsOfClient: 4, answerBytesPerSec: 100_000, answerBytesAtOnce: 100_000 });
  const answered: string[] = [];
  const ask = (session: string, person: string) => {
    const start = (done: (bytes: number) => void) => {
      answered.push(session);
      done(100_000);
    };
    queue.ask(session, start, { key: person });
  };
  queue.tick(0);
  for (const session of ['a1', 'a1', 'a1', 'a2']) ask(session, 'ann');
  ask('b1', 'bob');
  expect(answered).toEqual(['a1', 'b1']);
  for (const nowMs of [1000, 2000, 3000]) queue.tick(nowMs);
  expect(answered.slice(2)).toEqual(['a1', 'a2', 'a1']);
});
