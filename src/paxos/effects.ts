/** The I/O that a replica requests, since it performs none itself. Carry out each call's effects in order, before the next call. */
import type { Ballot, Round, ServerId } from './ballot';
import type { Ticket } from './members';
import type {
  AcceptedValue,
  BroadcastMessage,
  CrashVector,
  PaxosReply,
  PaxosRequest,
  VoterStanding,
  VoteSummary,
} from './messages';

/** The Paxos state that must survive a crash, apart from the accepted values. */
export interface HardState {
  /** The highest ballot promised. */
  readonly promised: Ballot;
  /** Every round below this is chosen. It is written lazily, so it may lag the commit position. */
  readonly committed: Round;
  /** This server's incarnation number, which increases each time it loses its stored state. 0 until one is assigned. */
  readonly incarnation: number;
  readonly standing: VoterStanding;
  readonly vector: CrashVector;
  /** Each server's highest reported ballot and vote count, ordered like `vector`. Used to detect a disk restored from a backup. */
  readonly voteSummary: readonly VoteSummary[];
  /** The current members and this server's disk ID ('' if none). Absent until the first `issueTicket` or membership change. */
  readonly members?: { readonly generation: number; readonly servers: readonly ServerId[]; readonly disk: string };
}

/** One durable write, with the fields that changed. After a crash either all of it must be there, or nothing of it. */
export interface DurableWrite {
  /** Replaces the state written before. */
  readonly state?: HardState;
  /** Newly accepted values. Each replaces any value written for the same round before. */
  readonly accepted?: readonly AcceptedValue[];
  /** Rounds below this may be deleted, because a snapshot that is already durable covers them. */
  readonly cut?: Round;
}

/** The durable state that a server reads back from its disk when it starts. */
export interface StoredState {
  readonly state: HardState;
  /** The lowest round kept; 0 if the log was never truncated. */
  readonly first: Round;
  /**
   * Every accepted value from `first` on, in order of rounds. There may be gaps above `state.committed`. If `mayHaveGaps`
   * (messages.ts) allows it, a damaged disk may also leave out committed rounds, which the replica then fetches.
   */
  readonly accepted: readonly AcceptedValue[];
}

/** Identifies a peer's request, so that you can route the reply. Opaque to the replica. */
export type RequestId = number;

export type Role = 'follower' | 'candidate' | 'leader';

/** Why a server's role or leader changed, as text for a log. */
export type RoleReason =
  // The server became leader, or follows a new leader:
  | 'elected by a majority'
  | 'heard from it'
  | 'other servers follow it'
  // The server has no leader, and may become a candidate:
  | 'no heartbeat for an election timeout'
  | 'the connection to the leader closed'
  | 'the leader stepped down'
  | 'the members changed'
  | 'another server stands for election'
  // The server stepped down, or lost the election:
  | 'a higher ballot was seen'
  | 'no majority answered for an election timeout'
  | 'this server could not commit'
  | 'no majority promised in time'
  | 'a snapshot was installed'
  | 'this server may not vote'
  | 'this server is overloaded';

export type Effect =
  /**
   * Write `write` to disk and sync it. Carry out the effects in `then` only once it is durable: sending a promise or
   * vote earlier could break consensus. Several writes may be combined, as long as they become durable in order.
   */
  | { readonly type: 'persist'; readonly write: DurableWrite; readonly then: readonly Effect[] }
  /** Send the message to every peer, not to this server. It may get lost. */
  | { readonly type: 'broadcast'; readonly message: BroadcastMessage }
  /** Pass the message to `step` of this same replica, from its own id. This is how a server counts its own vote. */
  | { readonly type: 'loopback'; readonly message: BroadcastMessage }
  /** Send a request to one peer, and pass its reply to `step`. The replica retries if no reply arrives. */
  | { readonly type: 'request'; readonly to: ServerId; readonly message: PaxosRequest }
  /** Send the reply to a request that was passed to `step`. */
  | { readonly type: 'reply'; readonly to: ServerId; readonly requestId: RequestId; readonly message: PaxosReply }
  /** Call `tick` after this delay, ahead of the regular interval if necessary, because commands are waiting to be proposed. */
  | { readonly type: 'wake'; readonly afterMs: number }
  /**
   * The round is committed: apply its value. The caller need not write anything first, because a majority has the
   * value on disk. Each round is reported once and in order. After a restart, all rounds that are still in the log are
   * reported again.
   */
  | { readonly type: 'commit'; readonly round: Round; readonly ballot: Ballot; readonly value: Uint8Array }
  /**
   * This server has another role or another leader. `leader` is the leader's ballot, NO_BALLOT if there is none.
   * Commands that are not committed yet may be lost: when there is a leader, propose them again.
   */
  | { readonly type: 'role'; readonly role: Role; readonly leader: Ballot; readonly reason: RoleReason }
  /** The result of `issueTicket`: the IDs of this server's disk and process, to include in a membership change. */
  | { readonly type: 'ticket'; readonly ticket: Ticket }
  /** The membership changed: these servers vote from the next round on. Any other server only fetches and serves committed rounds. */
  | { readonly type: 'members'; readonly servers: readonly ServerId[] }
  /**
   * The peer has truncated rounds that this server lacks; its log starts at `first`. Fetch a snapshot, make it durable, then call
   * `install`. Meanwhile the replica keeps requesting the rounds from other peers. The effect is repeated only after progress, or
   * for another peer.
   */
  | { readonly type: 'behind'; readonly peer: ServerId; readonly first: Round }
  /** A majority of the servers lost their state, so committed values may be lost. Stop the server and alert an operator. */
  | { readonly type: 'halt'; readonly reason: string };
