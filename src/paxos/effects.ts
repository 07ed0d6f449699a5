/**
 * What a replica wants done. It does nothing itself: carry out the effects of each call in their order, before the next
 * call.
 */
import type { Ballot, Round, ServerId } from './ballot';
import type { Ticket } from './members';
import type { AcceptedValue, PaxosReply, BroadcastMessage, CrashVector, PaxosRequest, Spoken, Standing } from './messages';

/** What must survive a crash, besides the accepted values. */
export interface HardState {
  /** The highest ballot promised. */
  readonly promised: Ballot;
  /** Every round below is chosen, and its value is in the log. May lag behind what was committed. */
  readonly committed: Round;
  /** 0: this server has no incarnation yet. */
  readonly incarnation: number;
  readonly standing: Standing;
  readonly vector: CrashVector;
  /** What each server has said in the incarnation that the vector has of it. In the vector's order. */
  readonly spoken: readonly Spoken[];
  /** Missing until this server issues a ticket or enters a later generation. `disk` is that of its tickets, or ''. */
  readonly members?: { readonly generation: number; readonly servers: readonly ServerId[]; readonly disk: string };
}

/** One durable write, with the fields that changed. After a crash either all of it must be there, or nothing of it. */
export interface DurableWrite {
  /** Replaces the state written before. */
  readonly state?: HardState;
  /** Each replaces what was written for its round before. */
  readonly accepted?: readonly AcceptedValue[];
  /** Rounds below may be deleted: a snapshot, durable since before, has their effect. */
  readonly cut?: Round;
}

/** Everything that a server has written, as it finds it when it starts. */
export interface StoredState {
  readonly state: HardState;
  /** The lowest round kept; 0 if the log was never cut. */
  readonly first: Round;
  /** Every accepted value from `first` on, in order of rounds. There may be gaps above `state.committed`. */
  readonly accepted: readonly AcceptedValue[];
}

/** Identifies a question that a peer asked, so that the answer reaches it. The replica only passes it on. */
export type RequestId = number;

export type Role = 'follower' | 'candidate' | 'leader';

/** Why a server has another role or another leader now, in words for a log. */
export type RoleReason =
  // It leads, or follows this leader:
  | 'elected by a majority'
  | 'heard from it'
  | 'other servers follow it'
  // It has no leader, and maybe stands for election:
  | 'no heartbeat for an election timeout'
  | 'the connection to the leader closed'
  | 'the leader stepped down'
  | 'the members changed'
  | 'another server stands for election'
  // It does not lead any more, or was not elected:
  | 'a higher ballot was seen'
  | 'no majority answered for an election timeout'
  | 'no majority promised in time'
  | 'a snapshot was installed'
  | 'this server may not vote'
  | 'this server is overloaded';

export type Effect =
  /**
   * Write `write` and sync it. Carry out `then` only once it is durable: promises and votes that leave earlier break
   * the agreement. Several writes may become one, as long as they become durable in their order.
   */
  | { readonly type: 'persist'; readonly write: DurableWrite; readonly then: readonly Effect[] }
  /** Send the message to every peer, not to this server. It may get lost. */
  | { readonly type: 'broadcast'; readonly message: BroadcastMessage }
  /** Pass the message to `step` of this same replica, from its own id. This is how a server counts its own vote. */
  | { readonly type: 'loopback'; readonly message: BroadcastMessage }
  /** Ask one peer. Pass its answer to `step`. If none comes, the replica asks again. */
  | { readonly type: 'request'; readonly to: ServerId; readonly message: PaxosRequest }
  /** Answer a question that came by `step`. */
  | { readonly type: 'reply'; readonly to: ServerId; readonly requestId: RequestId; readonly message: PaxosReply }
  /** Commands wait to be proposed: call `tick` after this time, even if it is not due yet. */
  | { readonly type: 'wake'; readonly afterMs: number }
  /**
   * The round is committed: apply its value. Needs no write of yours, because a majority has the value on disk. Each
   * round comes once and in order. After a restart they come again, from the first stored one.
   */
  | { readonly type: 'commit'; readonly round: Round; readonly ballot: Ballot; readonly value: Uint8Array }
  /**
   * This server has another role or another leader. `leader` is the leader's ballot, NO_BALLOT if there is none.
   * Commands that are not committed yet may be lost: when there is a leader, propose them again.
   */
  | { readonly type: 'role'; readonly role: Role; readonly leader: Ballot; readonly reason: RoleReason }
  /** The answer to `issueTicket`. */
  | { readonly type: 'ticket'; readonly ticket: Ticket }
  /** These servers vote from the next round on. If this one is not among them, it only catches up and lets others do so. */
  | { readonly type: 'members'; readonly servers: readonly ServerId[] }
  /**
   * The peer has cut off rounds that this server lacks; its log starts at `first`. Get a snapshot, make it durable,
   * then call `install`. The replica keeps asking other peers for the rounds meanwhile. Comes again after progress, or
   * from another peer.
   */
  | { readonly type: 'behind'; readonly peer: ServerId; readonly first: Round }
  /**
   * f+1 servers lost their memory, and with it maybe committed values. Nothing is safe any more: stop, and tell a
   * person.
   */
  | { readonly type: 'halt'; readonly reason: string };
