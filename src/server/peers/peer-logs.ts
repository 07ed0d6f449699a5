/**
 * Which log each peer has, and so whose messages may reach Paxos (ADR 27). Rounds and ballots of two logs cannot be compared, so
 * nothing that a server of another log says counts here.
 *
 *   this server          the peer                                 its messages
 *   has a log            has the same, or none                    count
 *   has a log            has another birth, or has forked         are declined
 *   has none             has none                                 count: they may be about to begin one
 *   has none             has one                                  count once this server has chosen that log
 *   was restored         anything                                 are declined until the log is born (founding.ts)
 *
 * A log forks if some servers are put back to older copies and go on, and then another one turns up. The birth is the same, and
 * the epochs tell (chat/epochs.ts).
 *
 * Always holds: a server gives up its log only if a majority of the members has another one.
 */

import type { Tip } from '../../chat/epochs';
import { areOtherLogs, continues, isBorn, isRestored } from '../../chat/log-id';
import { sameBallot } from '../../paxos/ballot';
import type { Heartbeat } from '../../paxos/messages';
import type { MessageOfServer } from '../../protocol/wire/peer';
import type { ServerParts } from '../parts';

/** What a peer has said of its log since its connection opened. */
interface Claim {
  readonly birth: string;
  isForked: boolean;
  /** Its first heartbeat in its latest ballot. */
  led: { readonly ballot: Heartbeat['ballot']; readonly sinceMs: number } | undefined;
  /** It has led for longer than anybody can without a majority. */
  leads: boolean;
}

export class PeerLogs {
  private readonly claims = new Map<number, Claim>();
  private peers: readonly number[];
  /** The log that this server has chosen, while its own birth id is not complete; '': none yet. */
  private chosen = '';

  /** @param onForked what this peer has said so far was about another history */
  constructor(
    private readonly parts: ServerParts,
    private readonly onForked: (peer: number) => void,
  ) {
    this.peers = parts.options.servers.filter((id) => id !== parts.options.id);
  }

  /** The birth id of the log that this server has, or is about to get. */
  get birth(): string {
    const { birth } = this.parts.chat;
    return isBorn(birth) ? birth : this.chosen || birth;
  }

  setPeers(peers: readonly number[]): void {
    this.peers = peers;
    for (const id of this.claims.keys()) if (!peers.includes(id)) this.claims.delete(id);
  }

  /** It may come back with another folder. */
  onLinkDown(peer: number): void {
    this.claims.delete(peer);
  }

  /** Call this for every message, before `admits`. */
  onHeard(from: number, birth: string, tip: Tip | undefined, message: MessageOfServer): void {
    const claim = this.claimOf(from, birth);
    if (message.type === 'Heartbeat') this.noteLeading(claim, message);
    if (!isBorn(this.birth)) this.maybeChoose(birth, from);
    if (!isBorn(birth)) return;
    if (areOtherLogs(birth, this.birth)) return this.maybeLeave(birth);
    const { epochs, position } = this.parts.chat;
    // Of two servers, at least one can tell. It tells the other.
    const isForked =
      (tip && epochs.forksFrom(tip, position)) ?? (message.type === 'Declined' && message.isForked ? true : undefined);
    if (isForked && !claim.isForked) this.onForked(from);
    claim.isForked = isForked ?? claim.isForked;
    if (claim.isForked && claim.leads) this.maybeLeaveFork();
  }

  /** Whether the peer is of the same log, as far as it has one. */
  admits(peer: number): boolean {
    const claim = this.claims.get(peer);
    return claim !== undefined && !claim.isForked && (claim.birth === '' || claim.birth === this.birth);
  }

  isForked(peer: number): boolean {
    return this.claims.get(peer)?.isForked ?? false;
  }

  get forked(): readonly number[] {
    return this.peersWith(({ isForked }) => isForked);
  }

  /** Whether the peer was restored from the same backup, and has not joined a log yet. */
  isBehind(peer: number): boolean {
    const birth = this.claims.get(peer)?.birth ?? '';
    return isRestored(birth) && continues(this.birth, birth);
  }

  /** The peers whose log is born, and continues what this server has. */
  get ahead(): readonly number[] {
    return this.peersWith(({ birth }) => isBorn(birth) && continues(birth, this.birth));
  }

  /** This server belongs to that log. */
  choose(birth: string): void {
    this.chosen ||= birth;
  }

  private claimOf(from: number, birth: string): Claim {
    const known = this.claims.get(from);
    if (known?.birth === birth) return known;
    if (areOtherLogs(birth, this.birth)) {
      const text = `server ${from} has another log (birth ${birth}, here ${this.birth}): ignoring its messages`;
      this.parts.send({ type: 'log', level: 'warn', text });
    }
    const claim = { birth, isForked: false, led: undefined, leads: false };
    this.claims.set(from, claim);
    return claim;
  }

  /** A leader without a majority steps down after an election timeout, also one whose machine was suspended. */
  private noteLeading(claim: Claim, { ballot }: Heartbeat): void {
    const { clock, limits } = this.parts.options;
    const nowMs = clock.monotonicMs();
    if (!claim.led || !sameBallot(claim.led.ballot, ballot)) claim.led = { ballot, sinceMs: nowMs };
    claim.leads = nowMs - claim.led.sinceMs > 2 * limits.paxos.electionTimeoutMs;
  }

  /** The first peer that answers may be left over from an earlier cluster. So this waits until it is clear which log counts. */
  private maybeChoose(birth: string, from: number): void {
    const { chat, view } = this.parts;
    const { standing, incarnation, leader } = view();
    const having = this.peersWith((claim) => claim.birth === birth).length;
    const isOffered = isBorn(birth) && continues(birth, chat.birth);
    if (isOffered && 2 * having > this.peers.length + 1) return this.choose(birth);
    // A restored folder has a past of its own. It gives way to nothing less than a majority.
    if (isRestored(chat.birth) && standing === 'starting') return;
    const others = this.peersWith((claim) => claim.birth !== '' && claim.birth !== birth).length;
    const leads = from === leader || (this.claims.get(from)?.leads === true && having >= others);
    // A voter without a birth has founded the cluster, when no peer had a log. It has only missed the first round.
    const isFounder = chat.birth === '' && incarnation > 0 && (standing === 'voter' || standing === 'starting');
    if (isOffered && (leads || (isFounder && others === 0))) return this.choose(birth);
    const [only = '', ...more] = new Set([...this.claims.values()].map((claim) => claim.birth).filter(Boolean));
    const isAlone = more.length === 0 && this.peers.every((id) => this.claims.has(id));
    if (isAlone && isBorn(only) && continues(only, chat.birth)) this.choose(only);
  }

  private maybeLeave(birth: string): void {
    if (!this.areMajority(this.peersWith((claim) => claim.birth === birth))) return;
    const reason = `the log here is not that of the cluster (birth ${this.birth}, there ${birth})`;
    this.parts.send({ type: 'damaged', reason });
  }

  private maybeLeaveFork(): void {
    const { forked } = this;
    if (!this.areMajority(forked)) return;
    const reason = `the history here differs from that of servers ${forked.join(', ')}, since one side was put back`;
    this.parts.send({ type: 'toBalancer', frame: { type: 'leaving', differs: true } });
    this.parts.send({ type: 'damaged', reason });
  }

  private areMajority(peers: readonly number[]): boolean {
    const { servers } = this.parts.view();
    return 2 * peers.filter((id) => servers.includes(id)).length > servers.length;
  }

  private peersWith(isSo: (claim: Claim) => boolean): readonly number[] {
    return [...this.claims].flatMap(([id, claim]) => (isSo(claim) ? [id] : [])).sort((a, b) => a - b);
  }
}
