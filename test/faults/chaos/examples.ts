/** Example histories for testing both checkers: our own (history.ts) and Porcupine. */
import type { History, HistoryEvent } from './history';
import type { LockRequest } from './lockers';

/**
 * Builds a history of posts from a short notation, in which each step takes 10 ms.
 * @param steps a list such as `a1 a1! b:a1`, which means: person a posts the message a1, it is acknowledged, and person b sees it
 * @param kept the messages that the room has at the end. Anybody who sees no message in `steps` is taken to see all of these
 */
export function historyOf(steps: string, kept: string): History {
  const events = steps.split(' ').map((step): Omit<HistoryEvent, 'atMs'> => {
    const type = step.includes(':') ? 'saw' : step.endsWith('!') ? 'ack' : 'post';
    return { type, who: step.charAt(0), text: step.replace(/^.:|!$/, '') };
  });
  const lines = kept.split(' ');
  for (const who of new Set(events.map((event) => event.who))) {
    if (!steps.includes(`${who}:`)) for (const text of lines) events.push({ type: 'saw', who, text });
  }
  for (const text of lines) events.push({ type: 'kept', who: text.charAt(0), text });
  return events.map((event, at) => ({ ...event, atMs: 10 * at }));
}

export const RIGHT = [
  ['one post after the other', 'a1 a1! b1 b1!', 'a1 b1'],
  ['posts at the same time in either order', 'a1 b1 a1! b1!', 'b1 a1'],
  ['an unacknowledged post that is never stored', 'a1 b1 b1!', 'b1'],
  ['an unacknowledged post that is stored late', 'a1 b1 b1!', 'b1 a1'],
] as const;

/** Histories that are not linearizable, each with the kind of its violation. */
export const NOT_LINEARIZABLE = [
  ['lost', 'a1 a1! b1 b1!', 'b1'],
  ['lost', 'a1 a1! b1 b1!', 'a1'],
  ['twice', 'a1 a1!', 'a1 a1'],
  ['invented', 'a1 a1!', 'a1 b1'],
  ['real time', 'a1 a1! b1 b1!', 'b1 a1'],
  ['real time', 'a1 b1 b1! a1! c1 c1!', 'a1 c1 b1'],
] as const;

/**
 * Builds a history with more posts than an hour-long chaos run makes, in which two posts at a time are concurrent.
 * @param swapped if given, the message at this index changes places with the next one in the room's final order
 */
export function longHistory(swapped?: number): History {
  const numbers = Array.from({ length: 30_000 }, (_, at) => at);
  const kept = numbers.flatMap((n) => [`a${n}`, `b${n}`]);
  if (swapped !== undefined) kept.splice(swapped, 0, ...kept.splice(swapped, 2).reverse());
  return historyOf(numbers.map((n) => `b${n} a${n} a${n}! b${n}!`).join(' '), kept.join(' '));
}

/**
 * Builds a history of lock requests from a short notation. Each person has one claim, with a lease of 1000 ms.
 * @param steps `a lock 0-10 7` means that person a asked at 0 ms, and learned at 10 ms that they hold the lock with fencing number 7. The
 * answer may also be `waits`, `ok`, `refused`, or `resent` for a request that was refused after it was sent again
 */
export function lockHistoryOf(steps: string): LockRequest[] {
  return steps.split(', ').map((step) => {
    const [who = '', type, callMs, returnMs, answer] = step.split(/[ -]/);
    const times = { leaseMs: 1000, callMs: Number(callMs), returnMs: Number(returnMs) };
    const outcome = {
      fence: Number(answer) || 0,
      isRefused: answer === 'refused' || answer === 'resent',
      isResent: answer === 'resent',
    };
    return { type: type as LockRequest['type'], who, lock: 'deploy', claim: who, ...times, ...outcome };
  });
}

export const RIGHT_LOCKS = [
  ['one holder after the other', 'a lock 0-1 7, b lock 2-3 waits, a unlock 4-5 ok, b lock 6-7 9, b lock 8-9 9'],
  ['a later request that wins a race', 'a lock 0-9 waits, b lock 1-2 7'],
  ['a handover during a pending request', 'a lock 0-1 7, b lock 2-9 8, a unlock 3-4 ok'],
  ['a lease that runs out', 'a lock 0-1 7, b lock 990-1001 8, a renew 1002-1003 refused'],
  ['a late renewal before the expiry', 'a lock 0-1 7, a renew 5000-5001 7, b lock 5002-5003 waits'],
  [
    'a place in the queue that runs out',
    'a lock 0-1 7, b lock 2-3 waits, a renew 900-901 7, b renew 1100-1101 refused',
  ],
  ['a lock granted to a renewing waiter', 'a lock 0-1 7, b lock 2-3 waits, b renew 4-9 8, a unlock 5-6 ok'],
  ['try-locks', 'a try 0-1 7, b try 2-3 refused, a unlock 4-5 ok, c try 6-7 8'],
  ['a late duplicate of a try-lock', 'a lock 0-1 7, b try 2-3 resent, a unlock 4-5 ok, c lock 6-7 waits'],
] as const;

export const WRONG_LOCKS = [
  ['two holders', 'a lock 0-9 7, b lock 1-8 8'],
  ['a wait for a free lock', 'a lock 0-1 waits'],
  ['a reused fencing number', 'a lock 0-1 7, a unlock 2-3 ok, b lock 4-5 7'],
  ['a fencing number that changes', 'a lock 0-1 7, a lock 2-3 8'],
  ['a jump of the queue', 'a lock 0-1 7, b lock 2-3 waits, c lock 4-5 waits, a unlock 6-7 ok, c lock 8-9 8'],
  ['a lease that ends early', 'a lock 0-1 7, b lock 998-999 8'],
  ['an ignored renewal', 'a lock 0-1 7, a renew 500-501 7, b lock 1400-1401 8'],
  ['a renewal after the lock was handed on', 'a lock 0-1 7, b lock 1100-1101 8, a renew 1102-1103 7'],
  ['a refused unlock by the holder', 'a lock 0-1 7, a unlock 2-3 refused'],
  ['a renewal with another fencing number', 'a lock 0-1 7, a renew 2-3 8'],
  ['a second holder by a renewal', 'a lock 0-1 7, b lock 2-3 waits, b renew 4-5 8'],
  ['a try-lock that takes a held lock', 'a lock 0-1 7, b try 2-3 8'],
  ['a try-lock that fails on a free lock', 'a try 0-1 refused'],
  ['a refused try-lock that was queued', 'a lock 0-1 7, b try 2-3 refused, a unlock 4-5 ok, c lock 6-7 waits'],
] as const;
