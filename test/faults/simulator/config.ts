/** The configuration of a virtual cluster. Most limits are small, so that runs reach them. */

import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { DEFAULT_LIMITS, DEFAULT_TIMEOUTS, type Limits, limitsOf } from '../../../src/config/limits';
import type { BalancerConfig, ClusterConfig, ServerConfig } from '../../../src/config/schema';
import { PROTOCOL_VERSION } from '../../../src/protocol/wire/frames';
import { personKey } from '../../support/people';
import type { Plan } from './plan';

/** The first admin's nick and test key number (first-admin.ts). `PRIVATE_ROOM` is its room, and it promotes the members in `ADMINS`. */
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
    pagers: [],
    keys: '',
    access: { ...OPEN_TO_ALL, firstAdmin: personKey(FIRST_ADMIN.number), gatewayKey: personKey(GATEWAY) },
    // Clone the limits for speed. An object built with spreads gets a new hidden class in V8 each time, so every run would deoptimize the
    // code that reads a limit.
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
      // Some runs allow only little work per round. One account recovery then uses up the first admin's share of a round, which tests that
      // the admin's following message (first-admin.ts) is deferred to a later round without reaching a device that was locked out.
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
      // Short, because the interval at which a server checks for expired messages is derived from this setting.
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
      // This query budget is generous, because all devices of a person share it, and they may all fetch missed messages at the same time.
      answerBytesPerSec: 20_000_000,
      answerBytesAtOnce: 200_000,
      answerBytesPerTick: 100_000,
      // One page of history fills a gateway's window.
      relayWindowBytes: 300,
      relayBytesPerMs: 5,
      waitingBytes: 300_000,
    },
    // The balancer's queues are small enough to overflow when a client stops reading for a while.
    balancer: { ...balancer, clientQueueBytes: 12_000, allQueuesBytes: 40_000, checkBytes: 2000 },
    client: { ...client, window: 32, windowBytes: 12_000, groupCommands: 16, groupBytes: 6000 },
  };
}

/** The protocol version of a server after a simulated upgrade. */
export const NEXT_VERSION = PROTOCOL_VERSION + 1;
