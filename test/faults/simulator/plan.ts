/**
 * Turns a seed into a plan: the size of the cluster, what its clients do, and which faults happen when. Each seed enables only some kinds
 * of faults, because a fault that happens all the time hides the bugs that show only without it. This is "swarm testing" (Groce, Zhang,
 * Eide, Chen, Regehr, ISSTA 2012).
 */
import { type Random, randomInt, seededRandom } from '../../../src/lib/prng';

/** Faults that damage chosen blocks (aimed-damage.ts). They use a separate random stream, so they do not affect the rest of a plan. */
const AIMED_DAMAGE = ['all-segments', 'all-journals', 'all-snapshots', 'lost-vote'] as const;

const OTHER_FAULTS = [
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

export const FAULT_KINDS = [...OTHER_FAULTS, ...AIMED_DAMAGE] as const;

/** The faults that can strike only in a certain cluster state. Each one that is enabled is always scheduled, and retried if it fails. */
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
  ...AIMED_DAMAGE,
];

/** Faults that persist after all others are repaired. The cluster must go on without the affected server. */
export const LASTING = ['deaf', 'slow-for-minutes', 'one-way', 'mtu'] as const;
/** Kinds of silent disk damage (rot.ts). They hit running servers after all other faults, and only the scrubber can find them. */
const ROT = ['rotten-journal', 'rotten-snapshot', 'lost-directory', 'lost-chunk'] as const;
/** Options that a seed can enable besides single faults. They apply to a whole run (such as diskless servers), or add a final phase. */
export const CONDITIONS = [
  'stale-answers',
  'memory',
  'all-old-copies',
  ...LASTING,
  'members',
  'greedy',
  'restores',
  'versions',
  'gateways',
  'old-answers',
  'reorder-often',
  'urgent',
  'alerts',
  'pagers',
  'outages',
  ...ROT,
] as const;

export type FaultKind = (typeof FAULT_KINDS)[number];
export type Lasting = (typeof LASTING)[number];
export type Rot = (typeof ROT)[number];
export type Condition = (typeof CONDITIONS)[number];

/** One fault. It carries its own random numbers, so that it behaves the same when other faults are added or removed. */
export interface Fault {
  readonly kind: FaultKind;
  readonly atMs: number;
  /** How long the fault lasts, or its victim stays down. */
  readonly forMs: number;
  /** This and the next four are random numbers in [0, 1). They choose: leader or not, the victim, a second victim, variant, severity. */
  readonly aim: number;
  readonly who: number;
  readonly secondVictim: number;
  readonly how: number;
  readonly severity: number;
}

export interface Plan {
  readonly seed: number;
  readonly servers: number;
  readonly balancers: number;
  /** The number of gateways. If there are any, most clients connect through them. */
  readonly gateways: number;
  readonly clients: number;
  readonly storage: 'disk' | 'memory';
  /** The length of the phase in which faults happen and clients post, in milliseconds. */
  readonly durationMs: number;
  /** Clients keep posting until the run has this many events. */
  readonly minEvents: number;
  /** The average time between two posts of a client. */
  readonly postEveryMs: number;
  /** The fraction of posts that go to the room with short retention. */
  readonly shortLived: number;
  /** A snapshot is taken after this many bytes of log values, or after `snapshotRounds` rounds. */
  readonly snapshotBytes: number;
  readonly snapshotRounds: number;
  /** The size of one part of a snapshot. With the largest value, snapshots are not split. */
  readonly snapshotPartBytes: number;
  /** The number of rounds in a page of a Paxos reply. */
  readonly pageRounds: number;
  /** The maximum number of rounds in flight. Once `pipelineRounds` are in flight, the leader starts to batch commands. */
  readonly windowRounds: number;
  readonly pipelineRounds: number;
  /** How many bytes of a follower's commands a leader queues before it refuses more. */
  readonly capacityBytes: number;
  readonly faults: readonly Fault[];
  /** Whether a late reply is mistaken for the reply to the next request, as with ZMQ_REQ_RELAXED without correlation. */
  readonly staleAnswers: boolean;
  /** Whether a restarted server's first request to a peer is answered with a stale reply: the first that this peer ever sent to it. */
  readonly oldAnswers: boolean;
  readonly lasting: readonly Lasting[];
  readonly rot: readonly Rot[];
  /** At the end all servers are rolled back to copies that were made together. */
  readonly allOldCopies: boolean;
  /** Servers are added, removed and replaced during the faults. */
  readonly changesMembers: boolean;
  /** Whether servers are upgraded to the next version during the faults. Some are then downgraded again. */
  readonly mixesVersions: boolean;
  /** Whether an extra member floods the cluster with the largest commands of every kind (greedy.ts). */
  readonly hasGreedy: boolean;
  /** Whether the run ends with two restores from a backup. Such a run has no lasting faults, and no rollback of all servers. */
  readonly restores: boolean;
  /** Afterwards the same faults hit a second cluster, in which a team sends urgent messages (on-call.ts). */
  readonly hasUrgent: boolean;
  /** Whether the same faults also hit a further cluster, to which monitors report alerts and heartbeats (monitors.ts). */
  readonly hasAlerts: boolean;
  /** Whether they also hit a cluster that sends pages through all channels, whose services fail (pagers.ts). */
  readonly hasPagers: boolean;
  /** Whether they also hit a cluster that then loses its majority for long, so that its gateways page by themselves (outages.ts). */
  readonly hasOutages: boolean;
}

export interface PlanOptions {
  readonly servers?: number;
  /** Restricts the run to these faults and conditions. */
  readonly kinds?: readonly (FaultKind | Condition)[];
}

/** The cluster sizes to draw from. Repeated entries make three servers the most likely. */
const SIZES = [1, 3, 3, 3, 3, 3, 5, 5, 5, 7];
const MAX_FAULTS = 40;
/**
 * How many reordering faults the condition `reorder-often` adds. It takes many, because a new message can overtake a page of history only
 * in the short time while a client is fetching that page.
 */
const REORDERINGS = 20;
/** The probability that a seed enables a kind of fault. */
const SHARE_ON = 0.45;
/**
 * Scheduling of the faults in stale-vote.ts and stale-promise.ts, which need at least five healthy servers and so would be rare. Most runs
 * with that many servers (`share`) get one at the start (within `soonestMs`). Because other faults usually disrupt it, some of these runs
 * (`aloneShare`) have no other faults.
 */
const STALE_VOTE = { servers: 5, share: 0.8, soonestMs: 1500, aloneShare: 0.15 };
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
  gateways: 0.5,
  'old-answers': 0.15,
  'reorder-often': 0.1,
  urgent: 0.1,
  alerts: 0.08,
  pagers: 0.04,
  outages: 0.04,
  'rotten-journal': 0.2,
  'rotten-snapshot': 0.1,
  'lost-directory': 0.08,
  'lost-chunk': 0.15,
};

/** These conditions are drawn from separate random streams, so that they do not affect the rest of a seed's plan. */
const OWN_STREAMS: Partial<Record<Condition, number>> = {
  versions: 41,
  mtu: 62,
  gateways: 70,
  'old-answers': 86,
  'rotten-journal': 88,
  'rotten-snapshot': 89,
  'lost-chunk': 90,
  'lost-directory': 92,
  urgent: 96,
  alerts: 98,
  pagers: 114,
  outages: 116,
  'reorder-often': 113,
};

/** The choices for how many rounds a leader may have in flight. */
const ROUNDS = [
  { windowRounds: 2, pipelineRounds: 1 },
  { windowRounds: 8, pipelineRounds: 2 },
  { windowRounds: 8, pipelineRounds: 8 },
  { windowRounds: 32, pipelineRounds: 16 },
];

const LASTS_MS = { min: 8000, max: 20_000 };
const MIN_EVENTS = 5000;
/** The minimum length of the fault phase. The busier a cluster, the shorter that phase, so that all runs have about as many events. */
const SHORTEST_MS = 3000;

export function planOf(seed: number, options: PlanOptions = {}): Plan {
  const random = streamOf(seed, 1);
  const servers = pick(random, SIZES);
  const on = new Set<FaultKind | Condition>(OTHER_FAULTS.filter(() => random.next() < SHARE_ON));
  const ofDamage = streamOf(seed, 91);
  for (const kind of AIMED_DAMAGE) if (ofDamage.next() < SHARE_ON) on.add(kind);
  for (const condition of CONDITIONS) {
    const purpose = OWN_STREAMS[condition];
    const source = purpose === undefined ? random : streamOf(seed, purpose);
    if (source.next() < CONDITION_SHARES[condition]) on.add(condition);
  }
  if (servers >= STALE_VOTE.servers && random.next() < STALE_VOTE.share) {
    if (streamOf(seed, 97).next() < STALE_VOTE.aloneShare) on.clear();
    on.add('ghost');
  }
  const wanted = options.kinds ? new Set(options.kinds) : on;
  const longestMs = randomInt(random, LASTS_MS.min, LASTS_MS.max);
  const size = {
    servers: options.servers ?? servers,
    clients: randomInt(random, 2, 6),
    postEveryMs: pick(random, [60, 150, 400, 1000]),
  };
  const restores = wanted.has('restores') && !wanted.has('memory') && !wanted.has('members');
  const hasSecondLog = restores || wanted.has('all-old-copies');
  // The two restores from a backup take about as long as half a normal run, so halve the fault phase to make up for them.
  const share = restores ? 0.5 : 1;
  const durationMs = share * Math.min(longestMs, lastingMs(size) + (wanted.has('members') ? SHORTEST_MS : 0));
  const plan: Omit<Plan, 'faults'> = {
    ...size,
    seed,
    balancers: pick(streamOf(seed, 24), [1, 2]),
    gateways: wanted.has('gateways') ? pick(streamOf(seed, 71), [1, 2]) : 0,
    storage: wanted.has('memory') ? 'memory' : 'disk',
    durationMs,
    minEvents: share * MIN_EVENTS,
    snapshotBytes: pick(random, [1500, 6000, 30_000, 1_000_000]),
    // The fault `one-ahead` needs frequent snapshots, so that the server that is ahead truncates rounds which the others still lack.
    snapshotRounds: pick(random, wanted.has('one-ahead') ? [2, 2, 3, 16_384] : [10, 40, 200, 16_384]),
    snapshotPartBytes: pick(streamOf(seed, 54), [600, 2000, 1_000_000]),
    ...pick(random, ROUNDS),
    pageRounds: pick(random, [1, 3, 16]),
    capacityBytes: pick(random, [300, 16_384]),
    shortLived: pick(random, [0.05, 0.05, 0.7]),
    staleAnswers: wanted.has('stale-answers'),
    oldAnswers: wanted.has('old-answers'),
    allOldCopies: wanted.has('all-old-copies') && !wanted.has('memory') && !restores,
    restores,
    changesMembers: wanted.has('members'),
    mixesVersions: wanted.has('versions') && !restores,
    hasGreedy: wanted.has('greedy'),
    hasUrgent: wanted.has('urgent'),
    hasAlerts: wanted.has('alerts'),
    hasPagers: wanted.has('pagers'),
    hasOutages: wanted.has('outages'),
    lasting: size.servers > 1 && !restores ? LASTING.filter((one) => wanted.has(one)) : [],
    rot: wanted.has('memory') ? [] : ROT.filter((one) => wanted.has(one) && (one !== 'lost-chunk' || !hasSecondLog)),
  };
  const kinds = OTHER_FAULTS.filter((kind) => wanted.has(kind));
  const count = kinds.length === 0 ? 0 : randomInt(random, 3, MAX_FAULTS);
  const ofReordering = streamOf(seed, 111);
  const reorderings = wanted.has('reorder-often') ? REORDERINGS : 0;
  const faults = [
    ...Array.from({ length: count }, () => faultOf(random, kinds, durationMs)),
    ...kinds.filter((kind) => TARGETED.includes(kind)).map((kind) => faultOf(random, [kind], durationMs)),
    ...(kinds.includes('ghost') ? [faultOf(random, ['ghost'], STALE_VOTE.soonestMs)] : []),
    ...AIMED_DAMAGE.filter((kind) => wanted.has(kind)).flatMap((kind) =>
      [1, 2].map(() => faultOf(ofDamage, [kind], durationMs)),
    ),
    ...Array.from({ length: reorderings }, () => faultOf(ofReordering, ['reorder'], durationMs)),
  ];
  return { ...plan, snapshotBytes: snapshotBytesOf(plan), faults: faults.sort((a, b) => a.atMs - b.atMs) };
}

/**
 * Lowers `snapshotBytes` for plans that combine a permanently slow disk with a snapshot every two or three rounds. Such a disk falls
 * behind, and a server stops accepting posts once its unwritten snapshots, counted as `snapshotBytes` each, add up to `waitingBytes`. The
 * lower value lets ten snapshots wait, which is close to the eight that the default settings allow.
 */
function snapshotBytesOf({ snapshotBytes, snapshotRounds, lasting }: Omit<Plan, 'faults'>): number {
  return lasting.includes('slow-for-minutes') && snapshotRounds <= 3 ? Math.min(snapshotBytes, 30_000) : snapshotBytes;
}

/** A separate random stream for each purpose, so that drawing from one does not affect the others. */
export function streamOf(seed: number, purpose: number): Random {
  const random = seededRandom(Math.imul(seed, 0x9e3779b1) ^ Math.imul(purpose, 0x85ebca77));
  for (let count = 0; count < 4; count += 1) random.next();
  return random;
}

/** Estimates how much virtual time a cluster of this size and load needs to produce `MIN_EVENTS` events. The factors were measured. */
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
    secondVictim: random.next(),
    how: random.next(),
    severity: random.next(),
  };
}

function pick<Item>(random: Random, items: readonly Item[]): Item {
  return items[randomInt(random, 0, items.length)] as Item;
}
