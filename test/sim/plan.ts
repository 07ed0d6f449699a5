/**
 * What a seed stands for: how large the cluster is, what its clients do, and which faults come when. Each seed turns some
 * kinds of faults on and others off ("swarm testing": Groce, Zhang, Eide, Chen, Regehr, ISSTA 2012), for a fault that
 * happens all the time hides what only shows without it.
 */
import { type Random, randomInt, seededRandom } from '../../src/lib/prng';

export const FAULT_KINDS = [
  'loss',
  'delay',
  'repeat',
  'reorder',
  'publish-runs',
  'request-runs',
  'partition',
  'reset',
  'crash',
  'crash-in-sync',
  'crash-all',
  'wipe',
  'damage',
  'damaged-file',
  'disk-error',
  'slow-disk',
  'pause',
  'clock',
  'clock-days',
  'balancer',
  'client-crash',
  'client-slow',
  'old-copy',
  'message-kind',
  'spoilt-snapshot',
  'ghost',
  'holes',
  'forgotten-words',
  'replaced-leader',
  'one-ahead',
  'duel',
  'two-values',
] as const;

/** Those that aim at one path need several things to be well: each that is on comes, and is tried until it can. */
export const TARGETED: readonly FaultKind[] = [
  'clock-days',
  'ghost',
  'holes',
  'forgotten-words',
  'replaced-leader',
  'one-ahead',
  'duel',
  'two-values',
  'damaged-file',
];

/** What lasts when all else is repaired: the others go on without whoever it hits. */
export const LASTING = ['deaf', 'slow-for-minutes', 'one-way', 'mtu'] as const;
/** What is so for a whole run: answers that pass for later ones, no disks; what lasts at its end, and what comes after it. */
export const CONDITIONS = [
  'stale-answers',
  'memory',
  'all-old-copies',
  ...LASTING,
  'members',
  'greedy',
  'restores',
  'versions',
] as const;

export type FaultKind = (typeof FAULT_KINDS)[number];
export type Lasting = (typeof LASTING)[number];
export type Condition = (typeof CONDITIONS)[number];

/** One fault. What it does exactly follows from its numbers, so that it is the same whatever else happens. */
export interface Fault {
  readonly kind: FaultKind;
  readonly atMs: number;
  /** How long it lasts, or until whoever it hit is back. */
  readonly forMs: number;
  /** In [0, 1), each for one purpose: whether it seeks the leader, whom it hits, whom else, in which way, how hard. */
  readonly aim: number;
  readonly who: number;
  readonly whom: number;
  readonly how: number;
  readonly much: number;
}

export interface Plan {
  readonly seed: number;
  readonly servers: number;
  readonly balancers: number;
  readonly clients: number;
  readonly storage: 'disk' | 'memory';
  /** How long faults come and clients post, milliseconds. */
  readonly durationMs: number;
  /** People go on talking until so much has happened. */
  readonly minEvents: number;
  /** Between two posts of a client, on average. */
  readonly postEveryMs: number;
  /** The share of talk in a room that keeps little. */
  readonly shortLived: number;
  /** Bytes of values, and rounds, after which a snapshot is taken. */
  readonly snapshotBytes: number;
  readonly snapshotRounds: number;
  /** The size of a part of a snapshot. With the largest, there are no parts. */
  readonly snapshotPartBytes: number;
  /** What comes in pages comes in pages of so many rounds. */
  readonly pageRounds: number;
  /** So many rounds may be under way, and so many before what is said gathers. */
  readonly windowRounds: number;
  readonly pipelineRounds: number;
  /** A leader takes no more of a follower's commands when so many bytes of them wait. */
  readonly capacityBytes: number;
  readonly faults: readonly Fault[];
  /** Whether a request that was given up leaves its answer to the next one, as a REQ does that only is relaxed. */
  readonly staleAnswers: boolean;
  readonly lasting: readonly Lasting[];
  /** At the end all servers are rolled back to copies that were made together. */
  readonly allOldCopies: boolean;
  /** Servers are added, removed and replaced while the faults come. */
  readonly changesMembers: boolean;
  /** Servers are upgraded to the next version while the faults come, and some upgrades are taken back. */
  readonly mixesVersions: boolean;
  /** One more member sends the largest and the most of every command. */
  readonly hasGreedy: boolean;
  /** At the end the cluster is restored from a backup, twice. That takes the place of what else may come then. */
  readonly restores: boolean;
}

export interface PlanOptions {
  readonly servers?: number;
  /** Only these. */
  readonly kinds?: readonly (FaultKind | Condition)[];
}

/** Sizes as they are drawn: most clusters have three servers. */
const SIZES = [1, 3, 3, 3, 3, 3, 5, 5, 5, 7];
const MAX_FAULTS = 40;
/** Without these nothing that needs a leader's death or a lost message ever shows. */
const SHARE_ON = 0.45;
/** Words of a server that forgot them since take five servers, all of them well: so they come early, and in most such runs. */
const GHOST = { servers: 5, share: 0.8, soonestMs: 1500 };
const CONDITION_SHARES: Readonly<Record<Condition, number>> = {
  'stale-answers': 0.5,
  memory: 0.15,
  'all-old-copies': 0.15,
  deaf: 0.2,
  'slow-for-minutes': 0.15,
  'one-way': 0.2,
  mtu: 0.15,
  members: 0.25,
  greedy: 0.25,
  restores: 0.2,
  versions: 0.2,
};

/** These conditions are drawn from streams of their own, so that they change nothing else of a seed's plan. */
const OWN_STREAMS: Partial<Record<Condition, number>> = { versions: 41, mtu: 62 };

/** How many rounds a leader has under way. */
const ROUNDS = [
  { windowRounds: 2, pipelineRounds: 1 },
  { windowRounds: 8, pipelineRounds: 2 },
  { windowRounds: 8, pipelineRounds: 8 },
  { windowRounds: 32, pipelineRounds: 16 },
];

const LASTS_MS = { min: 8000, max: 20_000 };
const MIN_EVENTS = 5000;
/** A busy cluster has as many faults in a shorter time: what happens in a run is to be about the same in all. */
const SHORTEST_MS = 3000;

export function planOf(seed: number, options: PlanOptions = {}): Plan {
  const random = streamOf(seed, 1);
  const servers = pick(random, SIZES);
  const on = new Set<FaultKind | Condition>(FAULT_KINDS.filter(() => random.next() < SHARE_ON));
  for (const condition of CONDITIONS) {
    const purpose = OWN_STREAMS[condition];
    const source = purpose === undefined ? random : streamOf(seed, purpose);
    if (source.next() < CONDITION_SHARES[condition]) on.add(condition);
  }
  if (servers >= GHOST.servers && random.next() < GHOST.share) on.add('ghost');
  const wanted = options.kinds ? new Set(options.kinds) : on;
  const longestMs = randomInt(random, LASTS_MS.min, LASTS_MS.max);
  const size = {
    servers: options.servers ?? servers,
    clients: randomInt(random, 2, 6),
    postEveryMs: pick(random, [60, 150, 400, 1000]),
  };
  const restores = wanted.has('restores') && !wanted.has('memory') && !wanted.has('members');
  // Restores take about half of such a run.
  const share = restores ? 0.5 : 1;
  const durationMs = share * Math.min(longestMs, lastingMs(size) + (wanted.has('members') ? SHORTEST_MS : 0));
  const plan: Omit<Plan, 'faults'> = {
    ...size,
    seed,
    balancers: pick(streamOf(seed, 24), [1, 2]),
    storage: wanted.has('memory') ? 'memory' : 'disk',
    durationMs,
    minEvents: share * MIN_EVENTS,
    snapshotBytes: pick(random, [1500, 6000, 30_000, 1_000_000]),
    // Who is ahead by a window of rounds has cut off what the others miss.
    snapshotRounds: pick(random, wanted.has('one-ahead') ? [2, 2, 3, 16_384] : [10, 40, 200, 16_384]),
    snapshotPartBytes: pick(streamOf(seed, 54), [600, 2000, 1_000_000]),
    ...pick(random, ROUNDS),
    pageRounds: pick(random, [1, 3, 16]),
    capacityBytes: pick(random, [300, 16_384]),
    shortLived: pick(random, [0.05, 0.05, 0.7]),
    staleAnswers: wanted.has('stale-answers'),
    allOldCopies: wanted.has('all-old-copies') && !wanted.has('memory') && !restores,
    restores,
    changesMembers: wanted.has('members'),
    mixesVersions: wanted.has('versions') && !restores,
    hasGreedy: wanted.has('greedy'),
    lasting: size.servers > 1 && !restores ? LASTING.filter((one) => wanted.has(one)) : [],
  };
  const kinds = FAULT_KINDS.filter((kind) => wanted.has(kind));
  const count = kinds.length === 0 ? 0 : randomInt(random, 3, MAX_FAULTS);
  const faults = [
    ...Array.from({ length: count }, () => faultOf(random, kinds, durationMs)),
    ...kinds.filter((kind) => TARGETED.includes(kind)).map((kind) => faultOf(random, [kind], durationMs)),
    ...(kinds.includes('ghost') ? [faultOf(random, ['ghost'], GHOST.soonestMs)] : []),
  ];
  return { ...plan, faults: faults.sort((a, b) => a.atMs - b.atMs) };
}

/** A source of chance of its own for each purpose: what one of them is asked for changes nothing of the others. */
export function streamOf(seed: number, purpose: number): Random {
  const random = seededRandom(Math.imul(seed, 0x9e3779b1) ^ Math.imul(purpose, 0x85ebca77));
  for (let count = 0; count < 4; count += 1) random.next();
  return random;
}

/** For how long a cluster of that size may run until so much has happened: measured, and roughly. Milliseconds. */
function lastingMs({ servers, clients, postEveryMs }: Pick<Plan, 'servers' | 'clients' | 'postEveryMs'>): number {
  const eventsAMs = servers ** 2 * (0.03 + (1.8 * clients) / postEveryMs);
  return Math.max(SHORTEST_MS, MIN_EVENTS / eventsAMs);
}

function faultOf(random: Random, kinds: readonly FaultKind[], durationMs: number): Fault {
  return {
    kind: pick(random, kinds),
    atMs: randomInt(random, 0, Math.ceil(durationMs)),
    forMs: pick(random, [50, 300, 900, 2500, 6000]) * (0.5 + random.next()),
    aim: random.next(),
    who: random.next(),
    whom: random.next(),
    how: random.next(),
    much: random.next(),
  };
}

function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[randomInt(random, 0, items.length)] as Item;
}
