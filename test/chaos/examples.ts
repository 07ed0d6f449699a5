/** Histories for the tests of both checkers. */
import type { History, HistoryEvent } from './history';

/**
 * @param steps `a1` posts, and `a1!` acknowledges, a line of person a; `b:a1`: b sees it. Each step takes 10 ms
 * @param kept the lines of the room. Whoever sees nothing in the steps sees these at the end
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
  ['a post without an outcome that is not kept', 'a1 b1 b1!', 'b1'],
  ['a post without an outcome that is kept late', 'a1 b1 b1!', 'b1 a1'],
] as const;

/** Each with the kind of its violation. */
export const NOT_LINEARIZABLE = [
  ['lost', 'a1 a1! b1 b1!', 'b1'],
  ['lost', 'a1 a1! b1 b1!', 'a1'],
  ['twice', 'a1 a1!', 'a1 a1'],
  ['invented', 'a1 a1!', 'a1 b1'],
  ['real time', 'a1 a1! b1 b1!', 'b1 a1'],
  ['real time', 'a1 b1 b1! a1! c1 c1!', 'a1 c1 b1'],
] as const;

/** More posts than in an hour, two at a time. @param swapped this line and the next change places in the room */
export function longHistory(swapped?: number): History {
  const numbers = Array.from({ length: 30_000 }, (_, at) => at);
  const kept = numbers.flatMap((n) => [`a${n}`, `b${n}`]);
  if (swapped !== undefined) kept.splice(swapped, 0, ...kept.splice(swapped, 2).reverse());
  return historyOf(numbers.map((n) => `b${n} a${n} a${n}! b${n}!`).join(' '), kept.join(' '));
}
