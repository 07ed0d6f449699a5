/**
 * All messages between replicas. Broadcasts go to every peer. Requests go to one peer and get one reply. Any may be lost.
 *
 * Each message is declared once as a schema (lib/schema.ts), from which its type, encoding and validation are derived.
 * `committed` is always a count: every round below it is chosen.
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

/** A summary of the promises and votes that a server has sent. If its own disk shows less, the disk is an outdated copy. */
export const VoteSummary = record({
  /** The highest ballot that the server promised or voted in. */
  ballot: Ballot,
  /** How many values the server has accepted. Unlike the highest accepted round, a count also reveals a lost vote in a lower round. */
  votes: count,
});
export type VoteSummary = Of<typeof VoteSummary>;

/** A range of rounds, inclusive at both ends. */
export const RoundRange = checked(
  record({ from: count, to: count }),
  ({ from, to }) => from <= to,
  'a range that ends before it begins',
);
export type RoundRange = Of<typeof RoundRange>;

/** The round at which the next page starts; -1 if this page is the last. */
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
  /** How many values the sender has accepted, these included, since it last lost its state or the membership changed. */
  votes: count,
});
export type Accepted = Of<typeof Accepted>;

/** Sent periodically by the leader, to show that it is alive and to announce how far it has committed. */
export const Heartbeat = typed('Heartbeat', {
  ballot: Ballot,
  committed: count,
  /** The heartbeat's sequence number, which the reply echoes. */
  beat: count,
  /** How many clients the sender has. */
  clients: count,
});
export type Heartbeat = Of<typeof Heartbeat>;

/**
 * A follower's reply to a heartbeat. After a membership change, a server that has no leader also broadcasts this
 * message on its own, to tell lagging servers about the change.
 */
export const Alive = typed('Alive', {
  /** The ballot of the sender's leader. A non-voter sends a placeholder (`floorOf`), so that it is not counted in a majority. */
  ballot: Ballot,
  committed: count,
  beat: count,
  clients: count,
  /** Whether the sender is writing to its disk or overloaded, which explains a missing vote. */
  busy: flag,
});
export type Alive = Of<typeof Alive>;

export type BroadcastMessage = Accept | Accepted | Heartbeat | Alive;

// ---- requests -------------------------------------------------------------------------------------------------------

/**
 * A request carries the ID of the process that sends it, and the reply echoes that ID. Without it, a restarted process
 * could trust a reply meant for its predecessor, and start voting although it has lost its disk.
 *
 * The wire schemas leave the field out, because Synod's servers already match each reply to its request by the request
 * number in the envelope (server/process.ts).
 */
interface OfProcess {
  /**
   * The `processId` of the replica that sent the request. A reply without this field is accepted, on the assumption
   * that the transport has matched it to its request.
   */
  readonly requester?: string;
}

/** Asks whether a peer would vote in this ballot. Sent before a candidate raises its ballot, so as not to depose a live leader. */
export const PreVote = typed('PreVote', { ballot: Ballot, committed: count });
export type PreVote = Of<typeof PreVote>;

/** Phase 1a, for all rounds from `from` on. The reply is paged, and each page needs its own request. */
export const Prepare = typed('Prepare', { ballot: Ballot, from: count });
export type Prepare = Of<typeof Prepare> & {
  /** The candidate's incarnation number. It is sent only from protocol version 21 on (`FullPrepare` in protocol/wire/peer.ts). */
  readonly incarnation?: number;
};

/** Asks for committed values from a round on. */
export const RequestValue = typed('RequestValue', { from: count });
export type RequestValue = Of<typeof RequestValue>;

/** A follower's commands, for the leader to propose. */
export const Forward = typed('Forward', {
  /** The batch's sequence number. A retry uses the same one. */
  serial: count,
  commands: listOf(bytes),
});
export type Forward = Of<typeof Forward>;

/**
 * Sent by a starting server. With `incarnation` 0, it asks what the peer has recorded about the sender. Otherwise the sender has
 * lost state: the peer records the new incarnation, and replies with its own promise and accepted values.
 */
export const Recover = typed('Recover', {
  incarnation: count,
  /** The first round of the requested page. */
  from: count,
});
export type Recover = Of<typeof Recover>;

export type PaxosRequest = (PreVote | Prepare | RequestValue | Forward | Recover) & OfProcess;

// ---- replies --------------------------------------------------------------------------------------------------------

export const PreVoteReply = typed('PreVoteReply', {
  /** The ballot of the PreVote request. */
  ballot: Ballot,
  granted: flag,
  /** The highest ballot that the sender has promised. A refused candidate needs a higher one. */
  promised: Ballot,
  /** The ballot of the leader that the sender follows; NO_BALLOT: none. */
  leader: Ballot,
  committed: count,
});
export type PreVoteReply = Of<typeof PreVoteReply>;

/** Phase 1b: an acceptor's reply to Prepare, with its promise and one page of the values that it has accepted. */
export const PromiseMessage = typed('Promise', {
  /** The ballot of the Prepare request. */
  ballot: Ballot,
  /** False if the sender has promised a higher ballot, may not vote, or has truncated rounds that the candidate lacks. */
  granted: flag,
  promised: Ballot,
  /** The first round of this page, copied from the Prepare request. */
  from: count,
  /** One page of the values that the sender has accepted, starting at round `from`. */
  accepted: listOf(AcceptedValue),
  next: NextPage,
  committed: count,
  vector: CrashVector,
});
export type PromiseMessage = Of<typeof PromiseMessage>;

export const Values = typed('Values', {
  /** The first requested round, copied from the RequestValue. */
  from: count,
  /** Committed values starting at round `from`, without gaps. Empty if the sender has none. */
  values: listOf(AcceptedValue),
  committed: count,
  /** The lowest round in the sender's log. Lower rounds exist only in its snapshot. */
  first: count,
});
export type Values = Of<typeof Values>;

/** The leader has queued the forwarded commands. They may still get lost if it crashes. */
export const Taken = typed('Taken', { serial: count });
export type Taken = Of<typeof Taken>;

/** The forwarded commands were refused: the sender is not the leader, or it is the leader and its queue is full. */
export const NotLeader = typed('NotLeader', {
  serial: count,
  /** The ballot of the leader that the sender follows, its own if it leads; NO_BALLOT: none. */
  leader: Ballot,
});
export type NotLeader = Of<typeof NotLeader>;

/**
 * Whether a server may vote. Only a `voter` does.
 *
 *   new         it has no record of having been in this cluster, and waits until all peers have recorded its incarnation
 *   starting    it found state on its disk, and is checking with its peers that no promise or vote is missing from it
 *   outdated    its disk was an older copy. It must recover the lost promises and votes from its peers
 *   recovering  its disk was empty. It must recover the lost promises and votes from its peers
 *   voter       it votes
 */
export const VoterStanding = oneOf(['new', 'starting', 'outdated', 'recovering', 'voter']);
export type VoterStanding = Of<typeof VoterStanding>;

/**
 * Whether a server with this voting status may start although disk damage has destroyed some of its committed rounds.
 * Only a `voter` may, because it stops voting until it has fetched those rounds. With any other status the gaps would
 * be unsafe, because recovering peers may rely on the server's report of its accepted values (recovery.ts).
 */
export function mayHaveGaps({ standing }: { readonly standing: VoterStanding }): boolean {
  return standing === 'voter' || standing === 'starting';
}

export const RecoverReply = typed('RecoverReply', {
  /** The incarnation in the Recover request. */
  incarnation: count,
  /** The requester's highest incarnation that the sender knew before this request; 0 if none. */
  known: count,
  /** The requester's highest ballot and vote count, as recorded by the sender. Lets the requester detect an outdated disk. */
  voteSummary: VoteSummary,
  /** The sender's voting status. */
  standing: VoterStanding,
  promised: Ballot,
  /** The first round of this page, copied from the Recover request. */
  from: count,
  /** One page of the values that the sender has accepted, starting at round `from`. */
  accepted: listOf(AcceptedValue),
  next: NextPage,
  /** The lowest round in the sender's log. The reply omits lower rounds, even if the sender accepted values in them. */
  first: count,
  committed: count,
  vector: CrashVector,
});
export type RecoverReply = Of<typeof RecoverReply>;

export type PaxosReply = (PreVoteReply | PromiseMessage | Values | Taken | NotLeader | RecoverReply) & OfProcess;

/**
 * All messages between replicas. A message's index in this list is its tag on the wire. Adding one shifts the tags of the
 * messages that protocol/wire/peer.ts appends, so it requires a new protocol version.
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
