/**
 * Detects divergence between running servers. All servers should have the same state after each round. If one differs, its disk
 * was rolled back or damaged, or there is a bug.
 *
 * every second   StateDigest(round, digest, values, since, equal) ─▶ everybody
 *
 * A server that differs from a majority stops and fetches all data again. If no majority agrees, the correct state is unknown:
 * all servers continue, and report the difference.
 *
 * The state digest covers every row of the state, and a hash chain over the events and outcomes of all earlier rounds.
 *
 * The hash chain is permanent, so it leaves out message texts, which can be erased. A second digest, over the raw
 * bytes of the rounds, covers the texts. That digest is kept only in memory and starts anew at each checkpoint,
 * because from then on the hashes of the history segments protect the texts (ADR 13).
 */

import { Digest } from '../../chat/values/digest';
import { hasLogId } from '../../chat/values/log-id';
import type { Round, ServerId } from '../../paxos/ballot';
import type { StateDigest } from '../../protocol/wire/peer';
import type { ServerContext } from '../state/context';

/** How often each server sends its digest, milliseconds. */
const DIGEST_INTERVAL_MS = 1000;
/** How many rounds' digests are kept, for peers that are behind. */
const KEPT_ROUNDS = 4096;

type Digests = Pick<StateDigest, 'round' | 'digest' | 'values' | 'since'>;

export class Divergence {
  /** The state digests from before each of the latest rounds, in a ring buffer: round r is at index r modulo `KEPT_ROUNDS`. */
  private readonly digests: (Omit<Digests, 'digest'> & { digest(): string })[] = [];
  /** The running digest of the rounds' values since the last checkpoint. */
  private values = new Digest();
  /** The state digests received from peers that are ahead of this server. Each is compared once this server has reached the same round. */
  private readonly waiting = new Map<ServerId, StateDigest>();
  /** The latest round at which each peer had the same state. */
  private readonly equalAt = new Map<ServerId, Round>();
  /**
   * For each peer whose state differs from this server's, the first round at which it differed. The entry is removed
   * once the states match again.
   */
  private readonly differsAt = new Map<ServerId, Round>();
  private sendDueMs = 0;

  constructor(private readonly context: ServerContext) {}

  /** Records the digests after a round was applied. @param since the round of the last checkpoint before it */
  onApplied(applied: Round, value: Uint8Array, since: Round): void {
    if (applied === since) this.values = new Digest();
    const values = this.values.bytes(value).hex();
    const round = applied + 1;
    const digest = this.context.chat.deferredDigest();
    this.digests[round % KEPT_ROUNDS] = { round, digest, values, since };
  }

  onDigest(from: ServerId, remote: StateDigest): void {
    this.waiting.set(from, remote);
    this.compareWith(from, remote);
  }

  /**
   * Compares the peers' waiting digests with this server's, and broadcasts its own once a second.
   * @param applied all rounds below this one are applied
   * @param restoring whether this server is fetching a peer's snapshot, and so has no state worth comparing
   */
  tick(applied: Round, restoring: boolean): void {
    for (const [from, remote] of this.waiting) this.compareWith(from, remote);
    const nowMs = this.context.nowMs();
    if (nowMs < this.sendDueMs || restoring || !hasLogId(this.context.chat.logId)) return;
    this.sendDueMs = nowMs + DIGEST_INTERVAL_MS;
    const equal = [...this.equalAt].map(([server, round]) => ({ server, round }));
    const digest = this.context.chat.digest();
    // No digests are recorded just after loading a snapshot, so send only the state's digest.
    const local = this.at(applied) ?? { round: applied, digest, values: '', since: applied };
    const erased = this.context.erasedOn(this.context.options.id);
    const freeBytes = this.context.freeBytes();
    this.context.send({ type: 'broadcast', message: { type: 'StateDigest', ...local, equal, erased, freeBytes } });
  }

  /** Forgets the digests and comparison results of servers that are no longer in `peers`. */
  setPeers(peers: readonly ServerId[]): void {
    for (const known of [this.waiting, this.equalAt, this.differsAt]) {
      for (const id of known.keys()) if (!peers.includes(id)) known.delete(id);
    }
  }

  /** The servers whose state differed from this server's at the last comparison of digests. */
  get differing(): readonly ServerId[] {
    return [...this.differsAt.keys()];
  }

  private at(round: Round): Digests | undefined {
    const local = this.digests[round % KEPT_ROUNDS];
    return local?.round === round ? { ...local, digest: local.digest() } : undefined;
  }

  private compareWith(from: ServerId, remote: StateDigest): void {
    const { round, equal } = remote;
    const local = this.at(round);
    if (!local) return;
    this.waiting.delete(from);
    if (local.digest === remote.digest && (local.since !== remote.since || local.values === remote.values)) {
      this.equalAt.set(from, round);
      this.differsAt.delete(from);
      return;
    }
    if (!this.differsAt.has(from)) {
      this.context.log('warn', `server ${from} has a different history than this server, noticed at round ${round}`);
    }
    const since = Math.min(this.differsAt.get(from) ?? round, round);
    this.differsAt.set(from, since);
    const { id } = this.context.options;
    const { servers } = this.context.view();
    const alike = equal.filter((one) => one.server !== id && one.round >= since).map(({ server }) => server);
    const voters = [from, ...alike].filter((server) => servers.includes(server));
    if (voters.length > servers.length / 2) this.leave(voters, since);
  }

  private leave(others: readonly ServerId[], round: Round): void {
    const ids = [...others].sort((a, b) => a - b).join(', ');
    this.context.send({ type: 'toBalancer', frame: { type: 'leaving', differs: true } });
    const reason = `the history here differs from that of servers ${ids}, which are a majority (noticed at round ${round})`;
    this.context.send({ type: 'damaged', reason });
  }
}
