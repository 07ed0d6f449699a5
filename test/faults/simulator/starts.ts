/**
 * Checks that a starting server asks enough peers before it votes or takes a new incarnation (src/paxos/identity.ts). Its disk may be empty
 * or rolled back, and a single peer may be the only one that can tell. The check counts the replies on the network.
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
