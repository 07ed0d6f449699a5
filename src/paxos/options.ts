/** The options of a replica, and its limits. */
import type { Random } from '../lib/prng';
import type { Round, ServerId } from './ballot';
import { PaxosError } from './error';
import type { Change } from './members';

/** A replica's timeouts and size limits. */
export interface PaxosLimits {
  /** The leader's heartbeat interval. Also how long a follower waits for missing rounds before it requests them. */
  readonly heartbeatMs: number;
  /** A follower starts an election once the leader has been silent for a random time of 1 to 2 × `electionTimeoutMs`. */
  readonly electionTimeoutMs: number;
  /** An Accept that no majority answered is repeated after this time at the earliest. */
  readonly retransmitMs: number;
  /** An unanswered request to a peer is retried after this time. */
  readonly requestTimeoutMs: number;
  /** The maximum number of rounds that a leader has proposed and not yet committed. */
  readonly windowRounds: number;
  /** Once this many rounds are proposed but uncommitted, the leader holds back new commands to form larger batches. */
  readonly pipelineRounds: number;
  /** The largest batch, in bytes of commands. A full batch does not wait for `pipelineRounds`. */
  readonly batchBytes: number;
  /** The size limit of the log values in one reply to a peer. A single value that exceeds the limit is sent alone. */
  readonly pageBytes: number;
  readonly pageRounds: number;
  /** Backpressure threshold: a server's new commands are taken only while its queued commands total fewer bytes than this. */
  readonly capacityBytes: number;
  /** The hard limit on one server's queued commands, in bytes. `propose` drops commands that would exceed it. */
  readonly backlogBytes: number;
  /** A lagging server accepts new rounds until it holds this many uncommitted bytes. Then it must catch up first. */
  readonly aheadBytes: number;
}

const KIB = 1024;
const MIB = 1024 * KIB;

/** Defaults for a network latency of a few milliseconds. Between continents, multiply all times by ten. */
export const DEFAULT_PAXOS_LIMITS: PaxosLimits = {
  heartbeatMs: 50,
  electionTimeoutMs: 400,
  retransmitMs: 100,
  requestTimeoutMs: 500,
  windowRounds: 8,
  pipelineRounds: 2,
  batchBytes: 256 * KIB,
  pageBytes: MIB,
  pageRounds: 1024,
  capacityBytes: MIB,
  backlogBytes: 17 * MIB,
  aheadBytes: 32 * MIB,
};

export interface ReplicaOptions {
  /** The id of this server, one of `servers` unless it joins later. */
  readonly me: ServerId;
  /** The ids of the servers that the cluster began with, ascending. There must be an odd number of them. */
  readonly servers: readonly ServerId[];
  /**
   * Set this before the first membership change. It declares that the cluster exists and has reached at least this generation, so
   * that a server with an empty or old disk neither bootstraps the cluster again nor votes with former members.
   */
  readonly generation?: number | undefined;
  /**
   * Returns the first membership change to `generation` that a committed value contains, if any. Without this option the members
   * never change. With it, any server that you let connect may fetch committed values.
   */
  changeIn?(value: Uint8Array, generation: number): Change | undefined;
  /** Jitter for the timers, so that servers do not act at the same time. Use `seededRandom` with a different seed per server. */
  readonly random: Random;
  /**
   * A unique ID of this process, by which it ignores replies meant for earlier processes of the same server. It must
   * differ after every restart. The default is a random UUID; set it only to make a simulation repeatable.
   */
  readonly processId?: string;
  readonly limits: PaxosLimits;
  /**
   * Encodes a batch of commands as the value of one round. Only the leader calls this, once per round, so it is the
   * place to add the leader's time to the value.
   */
  assemble(commands: readonly Uint8Array[]): Uint8Array;
  /** How many clients this server has. Its peers see the number in their `view()`. Without this option it is 0. */
  clients?(): number;
  /**
   * Whether your state machine cannot take more rounds for now. While true, this server does not lead, accept or fetch values. It
   * still answers heartbeats, so a leader that needs its vote waits for it. If its vote is not needed, it catches up later.
   */
  isOverloaded?(): boolean;
  /**
   * When the disk began the write that is in progress, on the clock that you pass to `tick`; undefined if it is idle.
   * The replica uses this to avoid elections while a disk is merely slow, and to detect a disk that hangs.
   */
  writingSinceMs?(): number | undefined;
}

/**
 * A server ignores rounds that are this far above what it has committed, so that no peer can fill its memory. A server
 * that is further behind catches up first.
 */
export const ROUNDS_AHEAD: Round = 65_536;

/** Changes that need not be durable at once are written after this time at the latest. */
export const HINT_WRITE_MS = 1_000;

/**
 * After a failed election, the next attempt waits only this fraction of the usual time: a random 1 to 2 × `RETRY_SHARE`
 * × `electionTimeoutMs`.
 */
export const RETRY_SHARE = 0.25;

/** A server is stalled after it has waited for this many election timeouts without committing a round. */
export const STALL_TIMEOUTS = 5;

/** A disk counts as hung, and no longer as slow, once one write has taken this many election timeouts. */
export const HUNG_TIMEOUTS = 15;

/** @throws PaxosError `bad-options` */
export function checkOptions({ me, servers, generation, limits }: ReplicaOptions): void {
  check(servers.length % 2 === 1, `a cluster must have an odd number of servers, not ${servers.length}`);
  check(
    servers.includes(me) || generation !== undefined,
    `server ${me} is not among the servers ${servers.join(', ')}`,
  );
  check(
    servers.every((id, index) => Number.isInteger(id) && id > (servers[index - 1] ?? 0)),
    'the ids of the servers must be whole numbers from 1 on, ascending',
  );
  for (const name of Object.keys(DEFAULT_PAXOS_LIMITS) as (keyof PaxosLimits)[]) {
    check(limits[name] > 0, `${name} is ${limits[name]}, but must be positive`);
  }
  check(limits.heartbeatMs < limits.electionTimeoutMs, 'heartbeatMs must be less than electionTimeoutMs');
  check(limits.pipelineRounds <= limits.windowRounds, 'pipelineRounds must not be more than windowRounds');
  check(limits.windowRounds < ROUNDS_AHEAD, `windowRounds must be less than ${ROUNDS_AHEAD}`);
}

function check(holds: boolean, message: string): void {
  if (!holds) throw new PaxosError('bad-options', message);
}
