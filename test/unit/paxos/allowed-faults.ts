/**
 * The disk faults under which a confirmed message is safe, as docs/explanation/safety.md states them. The simulator injects no
 * others. test/faults/model-checker/paxos.pml has the same rules, and each replay of one of its runs checks that they agree with these.
 */
import { compareBallots, type ServerId } from '../../../src/paxos/ballot';
import type { Memory } from '../../../src/paxos/memory';

/** @param othersLost how many other servers have lost data, and do not yet vote in the latest generation */
export function mayLoseDisk(othersLost: number, f: number): boolean {
  return othersLost < f;
}

/** The cluster just before a server's disk is rolled back. */
export interface BeforeRollback {
  /** The incarnation and count in the last vote that the server sent, even before it lost an earlier disk; zeros if none. */
  readonly lastVote: { readonly incarnation: number; readonly votes: number };
  /** The latest generation that any server has committed, and its members. */
  readonly generation: number;
  readonly members: readonly ServerId[];
  /** All servers, with those that are joining or leaving; undefined for one that is down. */
  readonly servers: ReadonlyMap<ServerId, Memory | undefined>;
}

export type RollbackVerdict = 'safe' | 'safe if all answer' | 'unsafe';

/** Assumes `mayLoseDisk`, and that no server restarts or loses its disk until this one votes again. */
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
