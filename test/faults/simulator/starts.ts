/**
 * Checks that a starting server hears from enough peers before it votes, or picks a new incarnation number after losing its data
 * (src/paxos/identity.ts). Its disk may have been wiped or rolled back, and perhaps only one peer knows enough to reveal that. The check
 * counts the replies that it sees on the network, and does not rely on the server's own count.
 */
import type { VoterStanding } from '../../../src/paxos/messages';
import type { CoreInternals, Watched } from './checks';
import { Violation } from './trace';

interface Start {
  readonly answered: Set<number>;
  standing: VoterStanding;
  incarnation: number;
  generation: number;
}

export class Starts {
  private readonly starts = new Map<number, Start>();

  onStarted({ id, core }: Watched): void {
    const { standing, incarnation, generation } = (core as unknown as CoreInternals).replica.context.memory;
    this.starts.set(id, { answered: new Set(), standing, incarnation, generation });
  }

  /** Records that a peer has answered a server's Recover request. */
  onAnswer(from: number, to: number): void {
    this.starts.get(to)?.answered.add(from);
  }

  /** Runs after each event of a server. */
  after({ id, core }: Watched): void {
    const { replica, context } = core as unknown as CoreInternals;
    const { memory, membership, nowMs, limits } = replica.context;
    const { standing, incarnation, generation } = memory;
    const start = this.starts.get(id);
    if (!start || (start.standing === standing && start.incarnation === incarnation)) return;
    const before = { ...start };
    Object.assign(start, { standing, incarnation, generation });
    const { size } = start.answered;
    if (generation !== before.generation || size >= membership.peers.length) return;
    const heard = `after ${size} of ${membership.peers.length} peers answered`;
    if (incarnation !== before.incarnation && (standing === 'new' || size < membership.majority))
      throw new Violation('asks enough', `server ${id} takes the incarnation ${incarnation} ${heard}`);
    const hasWaited = size + 1 >= membership.majority && nowMs - context.startedAtMs >= limits.requestTimeoutMs;
    if (before.standing === 'starting' && standing === 'voter' && !hasWaited)
      throw new Violation('asks enough', `server ${id} trusts its disk ${heard}`);
  }
}
