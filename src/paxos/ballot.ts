import { countTo, type Of, record } from '../lib/schema';

/** The maximum number of servers in a cluster. */
export const MAX_SERVERS = 16;

/** The number of a server in its cluster: 1, 2, … */
export const ServerId = countTo(65_535);
export type ServerId = number;

/** One slot of the log: 0, 1, 2, … */
export type Round = number;

/** Identifies one attempt to lead. Ordered by counter, then by server, so no two servers ever use the same one. */
export const Ballot = record({
  /**
   * The limit of 2^48 is far more than elections can reach, and well within the integers that a double represents
   * exactly.
   */
  counter: countTo(2 ** 48),
  server: ServerId,
});
export type Ballot = Of<typeof Ballot>;

/** Lower than every real ballot. */
export const NO_BALLOT: Ballot = { counter: 0, server: 0 };

/** Negative if `a` is lower than `b`, 0 if they are the same, positive if `a` is higher. */
export function compareBallots(a: Ballot, b: Ballot): number {
  return a.counter - b.counter || a.server - b.server;
}

export function sameBallot(a: Ballot, b: Ballot): boolean {
  return a.counter === b.counter && a.server === b.server;
}

/**
 * Each generation of members (members.ts) has its own range, of this size, for ballot counters and incarnation numbers. A
 * message's generation can therefore be derived from the ballot or incarnation in it.
 */
const GENERATION_SPAN = 2 ** 32;

/** The generation (the number of membership changes so far) in which a ballot counter or incarnation number was issued. */
export function generationOf(counter: number): number {
  return Math.floor(counter / GENERATION_SPAN);
}

/** A placeholder ballot that sorts between the ballots used before and after membership change number `generation`. */
export function floorOf(generation: number): Ballot {
  return { counter: generation * GENERATION_SPAN, server: 0 };
}

/** Formats a ballot for logs: `4.2` is counter 4 of server 2, and `1:4.2` is the same after one membership change. */
export function showBallot({ counter, server }: Ballot): string {
  const generation = generationOf(counter);
  return `${generation > 0 ? `${generation}:` : ''}${counter % GENERATION_SPAN}.${server}`;
}
