/**
 * Defines the disk faults that a confirmed message must survive, as stated in docs/explanation/safety.md. The simulator injects
 * only these. The model in test/faults/model-checker/paxos.pml has the same rules, and replaying its runs checks that both agree.
 */
import { compareBallots, type ServerId } from '../../../src/paxos/ballot';
import type { Memory } from '../../../src/paxos/memory';

/**
 * Returns whether one more server may lose its disk, in a cluster that tolerates `f` failures.
 * @param othersLost how many other servers have lost data and cannot vote yet
 */
export function mayLoseDisk(othersLost: number, f: number): boolean {
  return othersLost < f;
}

/** The cluster just before a server's disk is rolled back. */
export interface BeforeRollback {
  /** The incarnation and vote count in the last vote that the server sent, even from an earlier disk. Both are 0 if it never voted. */
  readonly lastVote: { readonly incarnation: number; readonly votes: number };
  /** The latest membership generation that any server has committed, and the members of that generation. */
  readonly generation: number;
  readonly members: readonly ServerId[];
  /** The state of every server, including those that are joining or leaving. It is undefined for a server that is down. */
  readonly servers: ReadonlyMap<ServerId, Memory | undefined>;
}

export type RollbackVerdict = 'safe' | 'safe if all answer' | 'unsafe';

/**
 * Judges whether rolling back a server's disk is safe. It assumes that `mayLoseDisk` holds, and that no server restarts or loses
 * its disk until the rolled-back server votes again.
 */
export function judgeRollback(
  id: ServerId,
  { lastVote, generation, members, servers }: BeforeRollback,
): RollbackVerdict {
  const position = members.indexOf(id);
  if (position < 0 || [...servers.values()].some((memory) => memory?.generation !== generation)) return 'unsafe';
  const all = members.flatMap((member) => servers.get(member) ?? []);
  const peers = all.filter((memory) => memory !== servers.get(id));
  if (peers.some(({ standing }) => standing !== 'voter')) return 'unsafe';
  const hasRecorded = (peer: Memory) => {
    const known = peer.vector[position] ?? 0;
    if (known !== lastVote.incarnation) return known > lastVote.incarnation;
    return peer.voteSummaryOf(position).votes >= lastVote.votes;
  };
  const hasHighestPromise = (peer: Memory) => all.every(({ promised }) => compareBallots(peer.promised, promised) >= 0);
  if (!peers.some(hasRecorded)) return 'unsafe';
  return peers.every((peer) => hasRecorded(peer) && hasHighestPromise(peer)) ? 'safe' : 'safe if all answer';
}
