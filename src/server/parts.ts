/** What the parts of a server's core share: its options, its state, and the effects by which it acts on the world. */

import type { AccessRules } from '../chat/access';
import type { ChatLimits } from '../chat/limits';
import type { ChatMachine } from '../chat/machine';
import type { Clock } from '../lib/machine';
import type { Random } from '../lib/prng';
import type { Ballot, Round } from '../paxos/ballot';
import type { DurableWrite, Effect, RequestId } from '../paxos/effects';
import type { PaxosReply, BroadcastMessage, PaxosRequest } from '../paxos/messages';
import type { PaxosLimits } from '../paxos/options';
import type { ReplicaView } from '../paxos/replica';
import type { ServerMessage } from '../protocol/wire/client';
import type { Addressee, ServerFrame } from '../protocol/wire/frames';
import type { Declined, RestoreMessage, ServerStatus, StateDigest, Typing, Unborn } from '../protocol/wire/peer';
import type { Snapshot } from '../store/data-folder/snapshot-file';
import type { History } from '../store/history/history';
import type { FileTask } from '../store/journal/work';
import type { IndexTask } from '../store/search/tasks';
import type { AttachedClients } from './clients/assigned';
import type { Pending } from './clients/pending';
import type { QueryQueue } from './clients/query-queue';
import type { RateLimiter } from './clients/rate-limiter';
import type { FileWork } from './disk/file-work';
import type { ServerLimits } from './limits';
import type { LogClock } from './log-clock';
import type { Counters } from './reports/metrics';

export interface ServerCoreOptions {
  readonly id: number;
  readonly cluster: string;
  /** The servers that the cluster began with, ascending. `view()` has the present members. */
  readonly servers: readonly number[];
  /** See `ReplicaOptions`. */
  readonly generation?: number | undefined;
  /** See `RunServerOptions`. */
  readonly speaks?: number | undefined;
  /** 16 random hexadecimal digits, new for each process. */
  readonly instance: string;
  readonly pid: number;
  readonly clock: Clock;
  readonly random: Random;
  /** Cryptographically random bytes. */
  readonly randomBytes: (count: number) => Uint8Array;
  /** What the log calls each balancer. */
  readonly balancers: readonly string[];
  /** The balancers' public key, in Z85; '' without encryption. It may change. */
  readonly balancerKey: () => string;
  /** Who may do what. The leader puts this into the log. */
  readonly access: AccessRules;
  /** The leader puts its chat limits into the log. All servers follow those in the log. */
  readonly limits: { readonly paxos: PaxosLimits; readonly chat: ChatLimits; readonly server: ServerLimits };
}

export interface ServerParts {
  readonly options: ServerCoreOptions;
  /** Replaced when the server continues from a peer's snapshot. */
  chat: ChatMachine;
  history: History;
  readonly files: FileWork;
  readonly queries: QueryQueue;
  readonly clients: AttachedClients;
  readonly pending: Pending;
  readonly rateLimiter: RateLimiter;
  readonly counters: Counters;
  readonly logClock: LogClock;
  /** On the monotonic clock. */
  readonly startedAtMs: number;
  /** Adds an effect to those that the core returns next. */
  readonly send: (effect: ServerEffect) => void;
  /** Two snapshots are stored, so the log below this round is not needed any more. */
  readonly cut: (below: Round) => void;
  /** A peer's snapshot and all files that it names are stored. The server continues from there. */
  readonly restored: (snapshot: Snapshot) => void;
  /** Proposes commands to Paxos. They may be lost, so the caller has to propose them again until they are committed. */
  readonly propose: (commands: readonly Uint8Array[]) => void;
  readonly view: () => ReplicaView;
  /** Whether this server takes no rounds for now (checkpoints.ts). */
  readonly isOverloaded: () => boolean;
  /** Whether the posts of its clients have to wait for its disk. */
  readonly isFarBehind: () => boolean;
  /** What is free on its disk, if that is known. */
  readonly freeBytes: () => number | undefined;
  readonly state: () => ServerStatus['state'];
  /** The servers whose chat state differed at the last comparison. */
  readonly differing: () => readonly number[];
  /** A server has erased all that was deleted up to this position, as far as is known here. */
  readonly erasedOn: (server: number) => number;
  /** The ballot of a committed round; undefined if its value was cut off. */
  readonly ballotOf: (round: Round) => Ballot | undefined;
}

export type ServerEffect =
  /** Write this. Once it is durable, pass `then` to `ServerCore.onDurable`. */
  | { readonly type: 'persist'; readonly write: DurableWrite; readonly then: readonly Effect[] }
  /** Do this with the files of the store. Pass the result to `ServerCore.onFiles`. */
  | { readonly type: 'files'; readonly id: number; readonly task: FileTask }
  /** Give this to the index of the search. Pass the result to `ServerCore.onIndex`. */
  | { readonly type: 'index'; readonly id: number; readonly task: IndexTask }
  /** Call `Storage.raiseFormat`. */
  | { readonly type: 'raiseFormat' }
  | { readonly type: 'broadcast'; readonly message: BroadcastMessage | StateDigest | Unborn | Typing }
  | { readonly type: 'request'; readonly to: number; readonly message: PaxosRequest | RestoreMessage }
  | {
      readonly type: 'reply';
      readonly to: number;
      readonly requestId: RequestId;
      readonly message: PaxosReply | RestoreMessage | Declined;
    }
  /** One message for all of these clients, which each balancer gets only once. */
  | { readonly type: 'toClients'; readonly to: readonly Addressee[]; readonly message: ServerMessage }
  /** A `detach` goes to the balancer of its attachment. Any other frame goes to `balancer`, or else to all. */
  | { readonly type: 'toBalancer'; readonly frame: ServerFrame; readonly balancer?: number }
  /** Call `ServerCore.wake` after this time. */
  | { readonly type: 'wake'; readonly afterMs: number }
  | { readonly type: 'log'; readonly level: 'info' | 'warn' | 'error'; readonly text: string }
  /** The data on this server is not that of the cluster. Stop, and get it again. */
  | { readonly type: 'damaged'; readonly reason: string }
  /** The server cannot continue. End the process with this status. */
  | { readonly type: 'stop'; readonly status: number; readonly reason: string };
