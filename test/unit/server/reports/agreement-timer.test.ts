import { AgreementTimer, TIMED_ROUNDS } from '../../../../src/server/reports/agreement-timer';

const FIRST = { counter: 1, server: 2 };
const NEXT = { counter: 2, server: 3 };
const accept = (round: number, ballot = FIRST) =>
  ({ type: 'Accept', round, ballot, committed: 0, value: new Uint8Array() }) as const;

test('the commit latency of a round is measured from the first Accept message in the ballot that commits the round', () => {
  const timer = new AgreementTimer();
  for (const nowMs of [10, 30]) timer.onMessage(accept(0), nowMs);
  expect([timer.elapsedMs(0, FIRST, 35), timer.elapsedMs(0, NEXT, 35)]).toEqual([25, undefined]);
  timer.onMessage(accept(0, NEXT), 40);
  timer.onMessage(accept(0), 41);
  expect(timer.elapsedMs(0, NEXT, 45)).toBe(5);
});

test("no commit latency is recorded for a round whose Accept message was not seen, instead of a wrong one from an earlier round's start time", () => {
  const timer = new AgreementTimer();
  timer.onMessage(accept(0), 10);
  expect([timer.elapsedMs(1, FIRST, 20), timer.elapsedMs(TIMED_ROUNDS, FIRST, 20)]).toEqual([undefined, undefined]);
});
