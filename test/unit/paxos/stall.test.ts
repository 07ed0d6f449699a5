/** Tests the stall timer, which measures how long a replica has been waiting for the next round to commit. */
import { STALL_TIMEOUTS } from '../../../src/paxos/options';
import { Stall } from '../../../src/paxos/stall';
import { accepted, Bench, ballot } from './bench';
import { TEST_LIMITS } from './harness';

const STALL_MS = STALL_TIMEOUTS * TEST_LIMITS.electionTimeoutMs;

/** A timer that has been waiting since the time 0. */
function waiting() {
  const { context } = new Bench().replica;
  const stall = new Stall(context);
  const isTooLongAt = (nowMs: number, isWaiting = true) => {
    context.nowMs = nowMs;
    stall.update(isWaiting);
    return stall.isTooLong;
  };
  isTooLongAt(0);
  return { memory: context.memory, isTooLongAt };
}

test('a replica stops counting as stalled when no round is pending, and the next pending round gets the full timeout', () => {
  const { isTooLongAt } = waiting();
  expect([isTooLongAt(STALL_MS - 1), isTooLongAt(STALL_MS)]).toEqual([false, true]);
  expect(isTooLongAt(STALL_MS, false)).toBe(false);
  expect([STALL_MS, 2 * STALL_MS - 1, 2 * STALL_MS].map((ms) => isTooLongAt(ms))).toEqual([false, false, true]);
});

test('the stall timer restarts when a round commits while the next one is still pending', () => {
  const { memory, isTooLongAt } = waiting();
  memory.hold(accepted(0, ballot(1, 2), 'value'));
  memory.commitNext();
  expect([STALL_MS, 2 * STALL_MS - 1, 2 * STALL_MS].map((ms) => isTooLongAt(ms))).toEqual([false, false, true]);
});
