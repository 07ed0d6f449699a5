import { setImmediate as nextTurn } from 'node:timers/promises';
import { advance, Pacer, type Steps } from '../../../../src/gateway/http/pacer';
import { thisMachine } from '../../../../src/lib/machine';

/** Creates a pacer with a fake clock, which advances only when the test simulates work or calls `wake`. */
function pacerScene() {
  let nowMs = 0;
  const timers: { readonly dueMs: number; readonly act: () => void }[] = [];
  const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs };
  const after = (ms: number, act: () => void) => {
    timers.push({ dueMs: nowMs + ms, act });
    return () => {};
  };
  const pacer = new Pacer({ clock, timers: { ...thisMachine.timers, after } });
  const began: string[] = [];
  const spend = (ms: number) => {
    nowMs += ms;
  };
  const work = (owner: string, sender: string, ms: number) =>
    pacer.run(owner, sender, () => {
      began.push(`${sender} at ${nowMs}`);
      spend(ms);
    });
  const wake = async () => {
    for (await nextTurn(); timers.length > 0; await nextTurn()) {
      const [first] = timers.sort((a, b) => a.dueMs - b.dueMs).splice(0, 1);
      nowMs = Math.max(nowMs, first?.dueMs ?? 0);
      first?.act();
    }
  };
  return { pacer, clock, began, spend, work, wake };
}

test("a member whose requests are expensive to parse is limited to a quarter of the gateway's CPU time, and does not delay other members", async () => {
  const { began, work, wake } = pacerScene();
  await work('max', 'toy', 100);
  for (const _ of [1, 2]) void work('max', 'toy', 100);
  await work('ann', 'monitor', 0);
  await wake();
  expect(began).toEqual(['toy at 0', 'monitor at 100', 'toy at 200', 'toy at 600']);
});

test('requests that are cheap to parse are never delayed', async () => {
  const { began, work, spend } = pacerScene();
  for (let count = 0; count < 1000; count += 1) {
    await work('ann', 'bot', 1);
    spend(4);
  }
  expect(began.at(-1)).toBe('bot at 4995');
});

test('a flood of requests to one webhook does not starve another webhook of the same owner', async () => {
  const { began, work, wake } = pacerScene();
  for (const sender of ['leaked', 'leaked', 'leaked', 'leaked', 'monitor']) void work('ann', sender, 100);
  await wake();
  expect(began.findIndex((one) => one.startsWith('monitor'))).toBe(2);
});

test.each([
  ['throws', (spend: () => void) => [spend()].map(() => JSON.parse('{'))],
  ['is asynchronous', async (spend: () => void) => nextTurn().then(spend)],
])('parsing work that %s also counts against the time budget of the member who owns the request', async (_, run) => {
  const { pacer, began, spend, work, wake } = pacerScene();
  await Promise.allSettled([pacer.run<unknown>('max', 'toy', () => run(() => spend(100)))]);
  void work('max', 'toy', 0);
  await wake();
  expect(began).toEqual(['toy at 200']);
});

test("a member's requests are delayed by at most three seconds, even if the process was suspended for a minute while it parsed one of them", async () => {
  const { began, work, wake } = pacerScene();
  for (const ms of [60_000, 0]) void work('ann', 'monitor', ms);
  await wake();
  expect(began.at(-1)).toBe('monitor at 63000');
});

test('a long-running conversion of a request body yields to the event loop every 10 ms', () => {
  const { clock, spend } = pacerScene();
  function* convert(): Steps<string> {
    for (let count = 0; count < 25; count += 1) yield spend(1);
    return 'done';
  }
  const steps = convert();
  expect([1, 2, 3].map(() => [advance(steps, clock).value, clock.monotonicMs()])).toEqual([
    [undefined, 10],
    [undefined, 20],
    ['done', 25],
  ]);
});
