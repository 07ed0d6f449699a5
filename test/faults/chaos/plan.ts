/** Decides the order of the faults and their victims, without side effects. An episode is one fault, or several overlapping ones. */
import { type Random, randomInt } from '../../../src/lib/prng';

/** What a fault hits. `server` means the leader or a follower. A `cluster` fault is never combined with another. */
export type Scope = 'leader' | 'follower' | 'server' | 'balancer' | 'cluster';

export interface Roles {
  readonly servers: readonly string[];
  readonly leader: string;
  readonly balancers: readonly string[];
}

/** The number of single-fault episodes for each episode with several faults. */
const SINGLES = 3;

export function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[randomInt(random, 0, items.length)] as Item;
}

export function shuffled<Item>(random: Random, items: readonly Item[]): Item[] {
  const left = [...items];
  return items.flatMap(() => left.splice(randomInt(random, 0, left.length), 1));
}

/** Yields the faults proposed for each episode, endlessly. Every kind of fault gets an episode to itself before any gets a second one. */
export function* episodesOf<Fault extends { scope: Scope }>(
  random: Random,
  faults: readonly Fault[],
): Iterable<Fault[]> {
  const mixable = faults.filter(({ scope }) => scope !== 'cluster');
  for (;;) {
    const mixes = Array.from({ length: Math.ceil(mixable.length / SINGLES) }, () => {
      const twice = shuffled(random, [...mixable, ...mixable]);
      return twice.slice(0, mixable.length + 1);
    });
    yield* shuffled(random, [...faults.map((fault) => [fault]), ...mixes]);
  }
}

/** Assigns a victim to each proposed fault. Drops the faults that would affect a majority of the servers, or a second balancer. */
export function aim<Fault extends { scope: Scope }>(
  random: Random,
  candidates: readonly Fault[],
  { servers, leader, balancers }: Roles,
): Map<string, Fault> {
  const aimed = new Map<string, Fault>();
  const hit = (names: readonly string[]) => names.filter((name) => aimed.has(name)).length;
  for (const fault of candidates) {
    const follower = pick(
      random,
      servers.filter((name) => name !== leader && !aimed.has(name)),
    );
    const server = pick(random, [leader, follower]);
    const balancer = pick(random, balancers);
    const victim = { leader, follower, server, balancer, cluster: 'cluster' }[fault.scope];
    if (aimed.has(victim)) continue;
    aimed.set(victim, fault);
    if (2 * hit(servers) > servers.length || hit(balancers) > 1) aimed.delete(victim);
  }
  return aimed;
}
