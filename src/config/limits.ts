/**
 * All limits and intervals of a cluster. A configuration sets a few of them, and the others are derived from those.
 * `checkRelations` asserts what must hold between the limits. relations.ts checks the values that a user sets.
 */

import {
  CHAT_BOUNDS,
  type ChatLimits,
  FIRST_LIMITS,
  MAX_GROUP_COMMANDS,
  MAX_STRING_BYTES,
  MAX_TAGS_BYTES,
} from '../chat/limits';
import { invariant } from '../lib/assert';
import { DEFAULT_PAXOS_LIMITS, type PaxosLimits } from '../paxos/options';
import type { TransportLimits } from '../protocol/transport/limits';
import type { Intake } from '../protocol/transport/transport';
import { MAX_FAN_OUT, MAX_REQUEST_BYTES } from '../protocol/wire/limits';
import type { BalancerLimits } from './balancer-limits';
import type { ClientLimits } from './client-limits';
import type { ServerLimits } from './server-limits';

/** A numeric setting: its minimum, maximum and default value. */
export type Setting = readonly [min: number, max: number, fallback: number];

/** What a configuration may set under `timeouts`, in milliseconds. */
export const TIMEOUT_SETTINGS = {
  /** A server starts an election after this long without a message from the leader. The other timeouts are derived from it. */
  electionTimeoutMs: [200, 600_000, DEFAULT_PAXOS_LIMITS.electionTimeoutMs],
} as const satisfies Readonly<Record<string, Setting>>;

/** What a configuration may set under `limits`. */
export const LIMIT_SETTINGS = {
  /** The longest message, in bytes of UTF-8. */
  textBytes: [64, 65_536, 65_536],
  /** The maximum size of an uploaded file, in bytes. 0 disables uploads. */
  fileBytes: [...CHAT_BOUNDS.fileBytes, FIRST_LIMITS.fileBytes],
  /** The file storage quota of one person and their bots, in bytes. All anonymous users share one quota. */
  fileQuotaPerPerson: [...CHAT_BOUNDS.fileQuotaPerPerson, FIRST_LIMITS.fileQuotaPerPerson],
  /** The file storage quota of the whole cluster, in bytes. Every server stores every file. */
  fileQuota: [...CHAT_BOUNDS.fileQuota, FIRST_LIMITS.fileQuota],
  /** The maximum number of clients per balancer. One balancer must be able to take all clients if the others fail. */
  clients: [1, 200_000, 20_000],
  /** The maximum number of rooms and direct conversations. One person may create a fiftieth of them. */
  rooms: [1000, 10_000_000, FIRST_LIMITS.rooms],
  /** The maximum number of rooms that one person may be in. */
  roomsPerPerson: [1, 4096, 256],
  /** The maximum number of sessions per person. */
  sessionsPerPerson: [1, 200_000, FIRST_LIMITS.sessionsPerPerson],
  /** How many people one member may invite, including those whom the invitees invite. With 0, only admins can invite. */
  invitedPerPerson: [0, 200_000, FIRST_LIMITS.invitedPerPerson],
  /** The longest room name or nick, in characters. */
  nameChars: [16, 128, FIRST_LIMITS.nameChars],
  /** The sustained rate limit on one session's posts and other commands. */
  postsPerSecond: [1, 1_000_000, 100],
  /** The burst size of that rate limit: how many commands a session may send at once after being idle. */
  postBurst: [1, 1_000_000, 200],
  /** The maximum size of the batch of commands in one Paxos round. Capped at `snapshotBytes`. */
  batchBytes: [8192, DEFAULT_PAXOS_LIMITS.batchBytes, DEFAULT_PAXOS_LIMITS.batchBytes],
  /** A snapshot is taken after this many bytes of log values, or equivalent work. The log can grow to twice this size. */
  snapshotBytes: [64 * 1024, 1024 * 1024 * 1024, 8 * 1024 * 1024],
} as const satisfies Readonly<Record<string, Setting>>;

type Settings<Table> = { readonly [Name in keyof Table]: number };
export type Timeouts = Settings<typeof TIMEOUT_SETTINGS>;
export type LimitSettings = Settings<typeof LIMIT_SETTINGS>;

export const DEFAULT_TIMEOUTS: Timeouts = defaultsOf(TIMEOUT_SETTINGS);
export const DEFAULT_LIMITS: LimitSettings = defaultsOf(LIMIT_SETTINGS);

function defaultsOf<Table extends Readonly<Record<string, Setting>>>(table: Table): Settings<Table> {
  return Object.fromEntries(Object.entries(table).map(([name, [, , fallback]]) => [name, fallback])) as Settings<Table>;
}

export interface Limits {
  readonly paxos: PaxosLimits;
  readonly chat: ChatLimits;
  readonly server: ServerLimits;
  readonly balancer: BalancerLimits;
  /** How much the balancer reads from one client at once. */
  readonly clientIntake: Intake;
  readonly client: ClientLimits;
  readonly transport: TransportLimits;
  readonly process: ProcessLimits;
}

/** The limits of a server or balancer process. */
export interface ProcessLimits {
  /**
   * The process exits, to be restarted, if its native (non-JavaScript) memory exceeds this. This is needed because ZeroMQ does
   * not bound everything that it buffers for a peer.
   */
  readonly nativeBytes: number;
  /** Extra native memory allowed per connected client. Measured use is 55 to 70 KB. */
  readonly clientBytes: number;
  /** How often the memory is checked, milliseconds. */
  readonly memoryCheckMs: number;
}

/** An allowance for everything in a network message besides its text, value or page: names, numbers and the envelope. */
export const OVERHEAD_BYTES = 4096;
/** The maximum number of commands per session that may be awaiting their outcome. */
const SESSION_WINDOW = FIRST_LIMITS.sessionWindow;
const MIB = 1024 * 1024;
/** The maximum bytes of commands in one client frame. Kept small, because the balancer must receive even frames that it drops. */
const GROUP_BYTES = MIB / 32;
const FRAME_BYTES = 4096;
const MAX_MESSAGE_BYTES = 8 * MIB;
/**
 * The memory budget for all queues of a server with default settings: pending commands, writes waiting for the disk, and reads in
 * progress. With the 80 MiB of any Node process, a server needs at most 200 MB. A server that is restoring its data from its
 * peers has no clients and no pending commands.
 */
export const QUEUES_BYTES = 120 * MIB;

/** Derives all limits from the few that a configuration sets. */
export function limitsOf({ electionTimeoutMs }: Timeouts, settings: LimitSettings): Limits {
  const times = (factor: number) => Math.round(factor * electionTimeoutMs);
  const [requestTimeoutMs, deadAfterMs] = [times(1.25), times(2.5)];
  const batchBytes = Math.min(settings.batchBytes, settings.snapshotBytes);
  const textBytes = Math.min(settings.textBytes, batchBytes - OVERHEAD_BYTES);
  const limits: Limits = {
    paxos: {
      ...DEFAULT_PAXOS_LIMITS,
      electionTimeoutMs,
      heartbeatMs: times(1 / 8),
      retransmitMs: times(1 / 4),
      requestTimeoutMs,
      batchBytes,
      pageBytes: Math.min(DEFAULT_PAXOS_LIMITS.pageBytes, settings.snapshotBytes),
      capacityBytes: 4 * batchBytes,
      backlogBytes: 16 * MIB + 4 * batchBytes,
    },
    chat: {
      ...FIRST_LIMITS,
      textBytes,
      fileBytes: settings.fileBytes,
      fileQuotaPerPerson: settings.fileQuotaPerPerson,
      fileQuota: settings.fileQuota,
      fileChunkBytes: Math.min(FIRST_LIMITS.fileChunkBytes, batchBytes - OVERHEAD_BYTES),
      rooms: settings.rooms,
      foundedPerPerson: Math.floor((settings.rooms * FIRST_LIMITS.foundedPerPerson) / FIRST_LIMITS.rooms),
      roomsPerPerson: settings.roomsPerPerson,
      sessions: 5 * settings.clients,
      sessionsPerPerson: settings.sessionsPerPerson,
      invitedPerPerson: settings.invitedPerPerson,
      nameChars: settings.nameChars,
      people: 10 * settings.clients,
    },
    server: {
      beatMs: Math.min(250, deadAfterMs / 4),
      pendingCommands: SESSION_WINDOW,
      pendingBytes: 2 * MIB,
      pendingBytesOfAll: 32 * MIB,
      slowedBytes: MIB / 4,
      slowedBytesOfAll: 8 * MIB,
      waitingBytes: 64 * MIB,
      postsPerSecond: settings.postsPerSecond,
      postBurst: settings.postBurst,
      opensPerSecond: 1000,
      readings: 256,
      readingsAtOnce: 16,
      queriesOfClient: 16,
      answerBytesPerSec: 16 * MIB,
      answerBytesAtOnce: 2 * MIB,
      restoreShare: 3 / 4,
      restoreCreditMs: 50,
      restorePauseMs: 40,
      restorePauseEvents: 200,
      transferChunkBytes: MIB,
      retryMs: Math.max(2000, 2 * requestTimeoutMs),
      pageEvents: 500,
      pageBytes: MIB / 2,
      touchMs: 10_000,
      unassignGraceMs: 2000,
      noMajorityAfterMs: Math.max(1000, 2 * electionTimeoutMs),
      servingLagRounds: 16 * DEFAULT_PAXOS_LIMITS.windowRounds,
      erasePauseMs: 20_000,
      freeBytes: 256 * MIB,
      snapshotBytes: settings.snapshotBytes,
      snapshotRounds: 16_384,
    },
    balancer: {
      deadAfterMs,
      clientDeadAfterMs: 10_000,
      drainAfterMs: Math.max(2000, 4 * electionTimeoutMs),
      clients: settings.clients,
      clientQueueBytes: 4 * MIB,
      allQueuesBytes: 128 * MIB,
      checkBytes: 256 * 1024,
      framesPerSec: 2000,
      framesAtOnce: 4000,
      frameBytes: FRAME_BYTES,
    },
    clientIntake: { messages: 16, frameBytes: MAX_STRING_BYTES + MAX_TAGS_BYTES + OVERHEAD_BYTES },
    client: {
      window: SESSION_WINDOW / 2,
      windowBytes: 1024 * 1024,
      queue: 100_000,
      groupCommands: 128,
      groupBytes: GROUP_BYTES,
      frameBytes: FRAME_BYTES,
      textBytes,
      queriesAtOnce: 4,
      pingMs: 1000,
      silenceMs: 4000,
      resendMs: 3000,
      resendMaxMs: 30_000,
    },
    transport: {
      sendHighWaterMark: 2000,
      receiveHighWaterMark: 2000,
      outboxMessages: 20_000,
      outboxBytes: 64 * 1024 * 1024,
      maxMessageBytes: MAX_MESSAGE_BYTES,
      maxSockets: 4096,
      peerRequests: 64,
      reconnectMs: 20,
      reconnectMaxMs: 500,
      handshakeMs: 5000,
      unreadMs: 30_000,
      zmtpHeartbeatMs: 1000,
      zmtpTimeoutMs: 5000,
    },
    process: {
      nativeBytes: 512 * MIB,
      clientBytes: 96 * 1024,
      memoryCheckMs: 250,
    },
  };
  checkRelations(limits);
  return limits;
}

/** Asserts that the limits are consistent, for example that what one component sends fits into the one that receives it. */
function checkRelations({ paxos, chat, server, balancer, clientIntake, client, transport, process }: Limits): void {
  const largest = transport.maxMessageBytes - OVERHEAD_BYTES;
  for (const [name, [min, max]] of Object.entries(CHAT_BOUNDS)) {
    const limit = chat[name as keyof ChatLimits];
    invariant(limit >= min && limit <= max, `the log accepts the limit ${name}`);
  }
  invariant(client.groupCommands <= MAX_GROUP_COMMANDS, 'a group has no more commands than allowed');
  invariant(client.groupBytes <= client.windowBytes, 'a group fits in the window');
  // A text that is too long for this cluster must still reach the server, which refuses it with a message instead of
  // closing the connection.
  const group = Math.max(client.groupBytes, MAX_STRING_BYTES + MAX_TAGS_BYTES);
  invariant(group + OVERHEAD_BYTES <= clientIntake.frameBytes, 'the balancer accepts a group, and the longest text');
  invariant(clientIntake.frameBytes <= MAX_REQUEST_BYTES, 'a server accepts what the balancer accepts');
  invariant(paxos.batchBytes <= largest && paxos.pageBytes <= largest, 'a batch and a page fit in a message');
  invariant(chat.textBytes + OVERHEAD_BYTES <= paxos.batchBytes, 'the longest text fits in a batch');
  invariant(paxos.batchBytes <= server.snapshotBytes, 'a snapshot covers more than one value');
  invariant(paxos.pageBytes <= server.snapshotBytes, 'a page of the log is not larger than what a snapshot covers');
  invariant(server.pageBytes + chat.textBytes <= largest, 'a page of events fits in a message');
  invariant(
    client.window <= CHAT_BOUNDS.sessionWindow[0],
    'servers remember the outcomes of all commands that a client may repeat',
  );
  invariant(client.window <= server.pendingCommands, 'a server has room for all commands of a client');
  invariant(client.windowBytes <= server.pendingBytes, 'a server has room for all bytes of a client');
  invariant(paxos.capacityBytes + 2 * largest <= paxos.backlogBytes, 'a server with room can take any message');
  invariant(server.pendingBytes <= server.pendingBytesOfAll, 'there is room for at least one session');
  const inFlight = paxos.windowRounds * paxos.batchBytes;
  invariant(2 * inFlight <= server.waitingBytes, 'a slow disk can take everything in flight');
  invariant(server.readingsAtOnce <= server.readings, 'not more readings run than may wait');
  invariant(server.queriesOfClient < server.readings, 'one client cannot use all readings');
  // Each query may be outstanding twice, because a retry can overlap the first attempt. The + 2 is for history pages.
  invariant(2 * client.queriesAtOnce + 2 <= server.queriesOfClient, 'a server accepts all queries of a client');
  invariant(server.pageBytes <= server.answerBytesAtOnce, 'a server can answer with a whole page at once');
  invariant(server.restoreShare < 1, 'a server has time left while a peer gets its data from it');
  invariant(server.transferChunkBytes <= largest, 'a chunk of a file fits in a message');
  invariant(2 * server.beatMs <= balancer.deadAfterMs, 'a server reports twice before it counts as dead');
  invariant(2 * client.pingMs <= client.silenceMs, 'a balancer is heard twice before clients look for it');
  invariant(
    2 * client.silenceMs <= balancer.clientDeadAfterMs,
    'a client has time to come back before the balancer drops it',
  );
  invariant(
    2 * server.touchMs <= CHAT_BOUNDS.offlineAfterMs[0],
    'a session is missed twice before it counts as offline',
  );
  const { clientQueueBytes, allQueuesBytes, checkBytes } = balancer;
  invariant(
    server.pageBytes + chat.textBytes + checkBytes <= clientQueueBytes,
    'a client that reads pages stays within its queue',
  );
  invariant(4 * checkBytes <= clientQueueBytes, 'a client is checked several times before its queue is full');
  invariant(2 * clientQueueBytes <= allQueuesBytes, 'one client cannot fill all queues');
  invariant(2 * allQueuesBytes < process.nativeBytes, 'full queues do not exceed the memory limit of the balancer');
  invariant(transport.zmtpTimeoutMs < transport.unreadMs, 'ZeroMQ notices first that a host is gone');
  invariant(
    4 * (client.windowBytes / balancer.frameBytes) <= balancer.framesAtOnce,
    'a client can repeat everything that it sent',
  );
  invariant(balancer.framesPerSec <= balancer.framesAtOnce, 'a client can send the frames of a second at once');
  invariant(balancer.clients <= MAX_FAN_OUT, 'one payload can go to all clients');
  invariant(transport.sendHighWaterMark > 0 && transport.receiveHighWaterMark > 0, 'every queue has a limit');
}

export function defaultLimits(): Limits {
  return limitsOf(DEFAULT_TIMEOUTS, DEFAULT_LIMITS);
}

/** The limits for a client that has no configuration file. It learns the maximum text length from the servers. */
export function limitsWithoutConfig(): Limits {
  const limits = defaultLimits();
  return { ...limits, client: { ...limits.client, textBytes: MAX_STRING_BYTES } };
}
