/**
 * All messages between replicas. Broadcasts go to every peer. Questions go to one peer and get one answer. Any of them may get
 * lost.
 *
 * Each message is described once (lib/schema.ts). Its type, its encoding and the checks of its reader follow from the
 * description. `committed` is always a count: every round below it is chosen.
 */
import {
  bytes,
  checked,
  converted,
  count,
  countTo,
  flag,
  listOf,
  type Of,
  oneOf,
  record,
  typed,
  union,
} from '../lib/schema';
import { Ballot, MAX_SERVERS } from './ballot';

/** A value that an acceptor accepted in a round. An empty value does nothing (Nop). */
export const AcceptedValue = record({ round: count, ballot: Ballot, value: bytes });
export type AcceptedValue = Of<typeof AcceptedValue>;

/**
 * The highest known incarnation of each server, in the order of their ids; 0: none is known. (Michael, Ports, Sharma,
 * Szekeres: Recovering Shared Objects Without Stable Storage, DISC 2017.)
 */
export const CrashVector = listOf(countTo(2 ** 48), MAX_SERVERS);
export type CrashVector = Of<typeof CrashVector>;

/** What a server has told others that must be on its disk. If its disk has less, it is an older copy. */
export const Spoken = record({
  /** The highest ballot that it promised or voted in. */
  ballot: Ballot,
  /** How many values it has accepted in its incarnation. Its last round would not do: it may fill a gap below that. */
  votes: count,
});
export type Spoken = Of<typeof Spoken>;

/** Both ends belong to the range. */
export const RoundRange = checked(
  record({ from: count, to: count }),
  ({ from, to }) => from <= to,
  'a range that ends before it begins',
);
export type RoundRange = Of<typeof RoundRange>;

/** Where the next page starts; -1: this was the last. */
const NextPage = converted(
  count,
  (written) => written - 1,
  (next) => next + 1,
);

// ---- broadcasts -----------------------------------------------------------------------------------------------------

/** Phase 2a: the leader asks the acceptors to accept a value. */
export const Accept = typed('Accept', { ballot: Ballot, round: count, value: bytes, committed: count });
export type Accept = Of<typeof Accept>;

/** Phase 2b: an acceptor has accepted these rounds in this ballot, durably. Every server counts the votes itself. */
export const Accepted = typed('Accepted', {
  ballot: Ballot,
  rounds: listOf(RoundRange),
  vector: CrashVector,
  /** How many values the sender has accepted in its incarnation, these included. */
  votes: count,
});
export type Accepted = Of<typeof Accepted>;

/** The leader is alive. */
export const Heartbeat = typed('Heartbeat', {
  ballot: Ballot,
  committed: count,
  /** The number of the heartbeat, so that an answer can name it. */
  beat: count,
  /** How many clients the sender has. */
  clients: count,
});
export type Heartbeat = Of<typeof Heartbeat>;

/** A follower's answer to a heartbeat. After a change of members, a server without a leader sends it unasked. */
export const Alive = typed('Alive', {
  /** The ballot of the leader that it follows; the floor of its generation if it may not vote. */
  ballot: Ballot,
  committed: count,
  beat: count,
  clients: count,
});
export type Alive = Of<typeof Alive>;

export type BroadcastMessage = Accept | Accepted | Heartbeat | Alive;

// ---- questions ------------------------------------------------------------------------------------------------------

/**
 * Would you vote for me in this ballot? A candidate asks before it raises its ballot, so that it deposes no healthy
 * leader.
 */
export const PreVote = typed('PreVote', { ballot: Ballot, committed: count });
export type PreVote = Of<typeof PreVote>;

/** Phase 1a, for all rounds from `from` on. The answer comes in pages; each further page has its own question. */
export const Prepare = typed('Prepare', { ballot: Ballot, from: count });
export type Prepare = Of<typeof Prepare>;

/** Asks for committed values from a round on. */
export const RequestValue = typed('RequestValue', { from: count });
export type RequestValue = Of<typeof RequestValue>;

/** A follower's commands, for the leader to propose. */
export const Forward = typed('Forward', {
  /** The number of the batch. A batch that is sent again keeps it. */
  serial: count,
  commands: listOf(bytes),
});
export type Forward = Of<typeof Forward>;

/**
 * A server that starts asks its peers. With `incarnation` 0: what do you know of me? Otherwise it has lost some of its
 * memory: note this incarnation of me, and tell me what you promised and accepted.
 */
export const Recover = typed('Recover', {
  incarnation: count,
  /** The first round of the page that it wants. */
  from: count,
});
export type Recover = Of<typeof Recover>;

export type PaxosRequest = PreVote | Prepare | RequestValue | Forward | Recover;

// ---- answers --------------------------------------------------------------------------------------------------------

export const PreVoteReply = typed('PreVoteReply', {
  /** The ballot of the question. */
  ballot: Ballot,
  granted: flag,
  /** The highest ballot promised here. A candidate that was refused needs a higher one. */
  promised: Ballot,
  /** The ballot of the leader that the sender follows; NO_BALLOT: none. */
  leader: Ballot,
  committed: count,
});
export type PreVoteReply = Of<typeof PreVoteReply>;

/** Phase 1b. */
export const PromiseMessage = typed('Promise', {
  /** The ballot of the question. */
  ballot: Ballot,
  /**
   * False: a higher ballot is promised here, or the sender may not vote, or it has cut off rounds that the candidate
   * lacks.
   */
  granted: flag,
  promised: Ballot,
  /** The `from` of the question. */
  from: count,
  /** What was accepted here from that round on, one page of it. */
  accepted: listOf(AcceptedValue),
  next: NextPage,
  committed: count,
  vector: CrashVector,
});
export type PromiseMessage = Of<typeof PromiseMessage>;

export const Values = typed('Values', {
  /** The `from` of the question. */
  from: count,
  /** Committed values from that round on, without gaps. Empty if there are none. */
  values: listOf(AcceptedValue),
  committed: count,
  /** The lowest round in the sender's log. It has only a snapshot of everything below. */
  first: count,
});
export type Values = Of<typeof Values>;

/** The leader has queued the forwarded commands. They may still get lost if it crashes. */
export const Taken = typed('Taken', { serial: count });
export type Taken = Of<typeof Taken>;

/** The commands were not taken: the server does not lead, or it leads and has no room for them now. */
export const NotLeader = typed('NotLeader', {
  serial: count,
  /** The ballot of the leader that the sender follows, its own if it leads; NO_BALLOT: none. */
  leader: Ballot,
});
export type NotLeader = Of<typeof NotLeader>;

/**
 * Whether a server may vote.
 *
 *   new         as far as it knows, it was never part of this cluster. It waits until all peers have noted it
 *   starting    it found its memory on the disk, and asks its peers whether it has said more than that
 *   outdated    the disk was an older copy. The server has to learn what it forgot
 *   recovering  the disk was empty. The server has to learn what it forgot
 *   voter       it votes
 */
export const Standing = oneOf(['new', 'starting', 'outdated', 'recovering', 'voter']);
export type Standing = Of<typeof Standing>;

export const RecoverReply = typed('RecoverReply', {
  /** The incarnation of the question. */
  incarnation: count,
  /** The highest incarnation of the asking server that was known here before the question; 0: none. */
  known: count,
  /** What the asking server has told the sender in that incarnation. */
  spoken: Spoken,
  /** The standing of the sender. */
  standing: Standing,
  promised: Ballot,
  /** The `from` of the question. */
  from: count,
  /** What was accepted here from that round on, one page of it. */
  accepted: listOf(AcceptedValue),
  next: NextPage,
  /** The lowest round in the sender's log. It tells nothing about rounds below, even if it accepted values there. */
  first: count,
  committed: count,
  vector: CrashVector,
});
export type RecoverReply = Of<typeof RecoverReply>;

export type PaxosReply = PreVoteReply | PromiseMessage | Values | Taken | NotLeader | RecoverReply;

/**
 * All messages between replicas. They are sent with their index. A new one shifts those that protocol/wire/peer.ts adds behind it, so it
 * needs a new version of the protocol.
 */
export const PaxosMessage = union(
  Accept,
  Accepted,
  Heartbeat,
  Alive,
  PreVote,
  Prepare,
  RequestValue,
  Forward,
  Recover,
  PreVoteReply,
  PromiseMessage,
  Values,
  Taken,
  NotLeader,
  RecoverReply,
);
export type PaxosMessage = BroadcastMessage | PaxosRequest | PaxosReply;
