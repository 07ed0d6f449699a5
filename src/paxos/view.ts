/** A read-only view of a replica's state, for status displays and logs. */
import type { Ballot, Round, ServerId } from './ballot';
import type { CatchUp } from './catch-up';
import type { ReplicaContext } from './context';
import type { Role } from './effects';
import type { Election } from './election';
import type { VoterStanding } from './messages';

/** What this replica knows about one peer. */
export interface PeerView {
  readonly id: ServerId;
  readonly committed: Round;
  readonly clients: number;
  /** Whether the peer is a voter, as far as its messages show. It is only reported, and no decision depends on it. */
  readonly voting: boolean;
  /** False if the transport reported that the connection to the peer closed. */
  readonly connected: boolean;
  /** When the last message from the peer arrived, on the clock that you pass to `tick`; minus infinity if none has. */
  readonly lastHeardMs: number;
}

export interface ReplicaView {
  /** How many membership changes there have been. `servers` are the current members. */
  readonly generation: number;
  readonly servers: readonly ServerId[];
  readonly role: Role;
  readonly standing: VoterStanding;
  /** Increases each time this server starts with lost or outdated state; 0 until it has learned the number from its peers. */
  readonly incarnation: number;
  /** The ballot in which this server is a candidate or leader, or that of the leader it follows; NO_BALLOT if there is none. */
  readonly ballot: Ballot;
  /** The id of the leader; 0: none. */
  readonly leader: ServerId;
  /** All rounds below this one are committed. */
  readonly committed: Round;
  /** Whether the disk has lost rounds that were committed here, and catch-up has not brought them back yet. */
  readonly hasGaps: boolean;
  /** The lowest round in the log. Lower rounds were truncated after a snapshot. */
  readonly first: Round;
  /**
   * Whether commands proposed on this server are expected to commit. On the leader, this means that a majority has
   * replied within the last election timeout. On other servers, it means that a message from the leader has arrived
   * within that time, and that the leader replies to forwarded commands.
   */
  readonly majority: boolean;
  /** How many rounds are known to be chosen, but not committed here. */
  readonly behind: number;
  /** Whether this server's disk hangs, or it fails to learn the rounds that its leader has committed. */
  readonly stalled: boolean;
  readonly peers: readonly PeerView[];
}

/** @internal */
export function viewOf(
  context: ReplicaContext,
  election: Election,
  reachesLeader: boolean,
  { behind, isStalled }: CatchUp,
): ReplicaView {
  const { memory, peers } = context;
  const { role, followed } = election;
  return {
    generation: memory.generation,
    servers: context.membership.servers,
    role,
    standing: memory.standing,
    incarnation: memory.incarnation,
    ballot: role === 'candidate' ? election.ballot : followed,
    leader: followed.server,
    committed: memory.committed,
    hasGaps: memory.hasGaps,
    first: memory.log.first,
    majority: election.majority && (role === 'leader' || reachesLeader),
    behind,
    stalled: isStalled || context.hasHungDisk,
    peers: [...peers.all()].map(({ id, committed: theirs, clients, voting, connected, lastHeardMs }) => {
      return { id, committed: theirs, clients, voting, connected, lastHeardMs };
    }),
  };
}
