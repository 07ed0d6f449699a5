import { countTo, type Of, record } from '../lib/schema';

/** The most servers in a cluster. */
export const MAX_SERVERS = 16;

/** The number of a server in its cluster: 1, 2, … */
export const ServerId = countTo(65_535);
export type ServerId = number;

/** One slot of the log: 0, 1, 2, … */
export type Round = number;

/** Identifies one attempt to lead. Ordered by counter, then by server, so no two servers ever use the same one. */
export const Ballot = record({
  /** The bound is far beyond what elections can reach, and far below where doubles lose integers. */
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
 * Each generation of members (members.ts) has a range of its own for the counters of ballots and for incarnations. So a message
 * shows which generation it belongs to.
 */
const GENERATION_SPAN = 2 ** 32;

/** The generation of a ballot's counter, or of an incarnation. */
export function generationOf(counter: number): number {
  return Math.floor(counter / GENERATION_SPAN);
}

/** Below all ballots of a generation, and above those of earlier ones. For the founders this is NO_BALLOT. */
export function floorOf(generation: number): Ballot {
  return { counter: generation * GENERATION_SPAN, server: 0 };
}

/** As logs show it: `4.2` is counter 4 of server 2, and `1:4.2` the same after one change of members. */
export function showBallot({ counter, server }: Ballot): string {
  const generation = generationOf(counter);
  return `${generation > 0 ? `${generation}:` : ''}${counter % GENERATION_SPAN}.${server}`;
}
