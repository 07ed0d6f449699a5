/** The state of a replica as others may see it. */
import type { Ballot, Round, ServerId } from './ballot';
import type { Role } from './effects';
import type { Election } from './election';
import type { Standing } from './messages';
import type { Parts } from './parts';

/** What is known of a peer. */
export interface PeerView {
  readonly id: ServerId;
  readonly committed: Round;
  readonly clients: number;
  /** False: it last said that it does not vote. */
  readonly voting: boolean;
  /** False: the transport reported that its connection closed. */
  readonly connected: boolean;
  /** On the clock that you pass to `tick`; minus infinity: never. */
  readonly lastHeardMs: number;
}

export interface ReplicaView {
  /** How often the members have changed, and who they are now. */
  readonly generation: number;
  readonly servers: readonly ServerId[];
  readonly role: Role;
  readonly standing: Standing;
  /** How often it has begun without memory; 0 until its peers have told it. */
  readonly incarnation: number;
  /** The ballot that it stands for, leads in, or follows; NO_BALLOT: none. */
  readonly ballot: Ballot;
  /** The id of the leader; 0: none. */
  readonly leader: ServerId;
  /** All rounds below are committed. */
  readonly committed: Round;
  /** The lowest round in the log. All below are cut off. */
  readonly first: Round;
  /**
   * Whether commands that are proposed here get committed, as far as is known. Leader: a majority answered within an
   * election timeout. Others: they heard a leader within one, and it takes what they forward.
   */
  readonly majority: boolean;
  /** How many rounds are known to be chosen, but not committed here. */
  readonly behind: number;
  readonly peers: readonly PeerView[];
}

/** @internal */
export function viewOf(parts: Parts, election: Election, reachesLeader: boolean, behind: number): ReplicaView {
  const { memory, peers } = parts;
  const { role, followed } = election;
  return {
    generation: memory.generation,
    servers: parts.membership.servers,
    role,
    standing: memory.standing,
    incarnation: memory.incarnation,
    ballot: role === 'candidate' ? election.ballot : followed,
    leader: followed.server,
    committed: memory.committed,
    first: memory.log.first,
    majority: election.majority && (role === 'leader' || reachesLeader),
    behind,
    peers: [...peers.all()].map(({ id, committed: theirs, clients, voting, connected, lastHeardMs }) => {
      return { id, committed: theirs, clients, voting, connected, lastHeardMs };
    }),
  };
}
