/** The configuration of a virtual cluster. Most limits are small, so that runs reach them. */

import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { DEFAULT_LIMITS, DEFAULT_TIMEOUTS, type Limits, limitsOf } from '../../../src/config/limits';
import type { BalancerConfig, ClusterConfig, ServerConfig } from '../../../src/config/schema';
import { PROTOCOL_VERSION } from '../../../src/protocol/wire/frames';
import { personKey } from '../../support/people';
import type { Plan } from './plan';

/** The first admin (first-admin.ts), its private room, and the members whom it makes admins. */
export const FIRST_ADMIN = { nick: 'warden', number: 9100 };
/** The number from which the gateways' test key is derived. */
export const GATEWAY = 8900;
export const PRIVATE_ROOM = 'vault';
export const ADMINS = ['c1', 'c2'];
/**
 * A room with very short retention, so that servers have to rewrite history files without its expired messages. People also leave and
 * rejoin it. What clients see of this room is not checked.
 */
export const SHORT_LIVED = { room: 'corridor', ageMs: 1000 };

/** How long the scrubber takes to check all files once. A run is long enough for several cycles. */
export const SCRUB_MS = 3600;

export function serverConfigOf(id: number): ServerConfig {
  return { id, pub: `pub-${id}`, rep: `rep-${id}`, dataDir: '' };
}

export function configOf(plan: Plan): ClusterConfig {
  const founders = Array.from({ length: plan.servers }, (_, at) => at + 1);
  return {
    file: 'sim',
    cluster: 'sim',
    servers: founders.map(serverConfigOf),
    founders,
    balancers: [balancerOf(1), ...Array.from({ length: plan.balancers - 1 }, (_, at) => balancerOf(at + 2))],
    storage: plan.storage,
    maxBackupAgeHours: 0,
    scrubHours: SCRUB_MS / 3_600_000,
    keys: '',
    access: { ...OPEN_TO_ALL, firstAdmin: personKey(FIRST_ADMIN.number), gatewayKey: personKey(GATEWAY) },
    // V8 gives objects built with spreads new hidden classes, which would deoptimize all code that reads a limit in each run.
    limits: structuredClone(limits(plan)),
  };
}

function balancerOf(id: number): BalancerConfig {
  return { id, clients: `clients-${id}`, servers: `servers-${id}` };
}

function limits({
  snapshotBytes,
  snapshotRounds,
  snapshotPartBytes,
  pageRounds,
  windowRounds,
  pipelineRounds,
  capacityBytes,
  hasGreedy,
  seed,
}: Plan): Limits {
  const { paxos, chat, server, client, balancer, ...others } = limitsOf(DEFAULT_TIMEOUTS, DEFAULT_LIMITS);
  return {
    ...others,
    // Low enough that a greedy member reaches its quotas, and that rounds reach their work budget.
    chat: {
      ...chat,
      textBytes: 1024,
      invitationsPerMember: 5,
      roomsPerPerson: 12,
      foundedPerPerson: 24,
      rooms: 200,
      // Some runs use a small work budget per round. An account recovery then uses up the admin's share of the round, so that the admin's
      // next secret message (first-admin.ts) is applied in a later round.
      roundWork: hasGreedy || seed % 2 === 1 ? 4096 : 65_536,
      fileChunkBytes: 300,
    },
    // Pages are small, so that Paxos replies need several of them.
    paxos: {
      ...paxos,
      ...{ windowRounds, pipelineRounds, pageRounds, capacityBytes },
      pageBytes: 4000,
      batchBytes: 16_384,
      backlogBytes: 250_000,
      aheadBytes: 20_000,
    },
    server: {
      ...server,
      snapshotBytes,
      snapshotRounds,
      snapshotPartBytes,
      // This interval also sets how often retention is checked.
      touchMs: 800,
      erasePauseMs: 2500,
      pageEvents: 20,
      pageBytes: 2500,
      transferChunkBytes: 2000,
      // Low enough that some requests are throttled or refused.
      postsPerSecond: 60,
      postBurst: 20,
      opensPerSecond: 500,
      pendingCommands: 64,
      pendingBytes: 16_000,
      pendingBytesOfAll: 20_000,
      readings: 6,
      readingsAtOnce: 2,
      queriesOfClient: 3,
      // A person's devices share this budget, and may all have to catch up in tiny pages at once.
      answerBytesPerSec: 20_000_000,
      answerBytesAtOnce: 200_000,
      answerBytesPerTick: 100_000,
      waitingBytes: 300_000,
    },
    // Small enough that a sleeping client overflows its queue.
    balancer: { ...balancer, clientQueueBytes: 12_000, allQueuesBytes: 40_000, checkBytes: 2000 },
    client: { ...client, window: 32, windowBytes: 12_000, groupCommands: 16, groupBytes: 6000 },
  };
}

/** The protocol version of a server after a simulated upgrade. */
export const NEXT_VERSION = PROTOCOL_VERSION + 1;
