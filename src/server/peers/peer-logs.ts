/**
 * Tracks which log each peer has, and so whose messages may reach Paxos (ADR 27). Rounds and ballots of two logs cannot be
 * compared, so all messages from a server with another log are ignored.
 *
 *   this server          the peer                                 the peer's messages
 *   has a log            has the same, or none                    are accepted
 *   has a log            has another log ID, or has forked        are declined
 *   has none             has none                                 are accepted: the two may be about to start a log
 *   has none             has one                                  are accepted once this server has chosen that log
 *   was restored         anything                                 are declined until the log has an ID (bootstrap.ts)
 *
 * A log forks if some servers are rolled back to older copies and continue, and then a server with the original history returns.
 * The log ID is then the same, so the fork is detected by the epochs (chat/values/epochs.ts).
 *
 * Invariant: a server discards its own log only if a majority of the members has a different one.
 */

import type { Tip } from '../../chat/values/epochs';
import { areOtherLogs, continues, hasLogId, isRestored } from '../../chat/values/log-id';
import { sameBallot } from '../../paxos/ballot';
import type { Heartbeat } from '../../paxos/messages';
import type { MessageOfServer } from '../../protocol/wire/peer';
import type { ServerContext } from '../state/context';

/** What a peer has reported about its log on the current connection. */
interface PeerLog {
  readonly logId: string;
  isForked: boolean;
  /** The latest ballot in which the peer sent a heartbeat, and when the first such heartbeat arrived. */
  led: { readonly ballot: Heartbeat['ballot']; readonly sinceMs: number } | undefined;
  /** Whether the peer has stayed leader for over two election timeouts, which proves that a majority follows it. */
  leads: boolean;
}

export class PeerLogs {
  private readonly peerLogs = new Map<number, PeerLog>();
  private peers: readonly number[];
  /** The ID of the replicated log that this new or restored server has chosen to fetch from its peers; '' if none yet. */
  private chosen = '';

  /** @param onForked called when a peer turns out to have a forked history, so that its earlier messages can be disregarded */
  constructor(
    private readonly context: ServerContext,
    private readonly onForked: (peer: number) => void,
  ) {
    this.peers = context.options.servers.filter((id) => id !== context.options.id);
  }

  /** The ID of the log that this server has, or is about to fetch. */
  get logId(): string {
    const { logId } = this.context.chat;
    return hasLogId(logId) ? logId : this.chosen || logId;
  }

  setPeers(peers: readonly number[]): void {
    this.peers = peers;
    for (const id of this.peerLogs.keys()) if (!peers.includes(id)) this.peerLogs.delete(id);
  }

  /** Discards what the peer reported, because it may reconnect with a different data folder. */
  onConnectionDown(peer: number): void {
    this.peerLogs.delete(peer);
  }

  /** Records which log a peer has. Call this for every message from a peer, before `admits`. */
  onHeard(from: number, logId: string, tip: Tip | undefined, message: MessageOfServer): void {
    const peerLog = this.peerLogOf(from, logId);
    if (message.type === 'Heartbeat') this.noteLeading(peerLog, message);
    if (!hasLogId(this.logId)) this.maybeChoose(logId, from);
    if (!hasLogId(logId)) return;
    if (areOtherLogs(logId, this.logId)) return this.maybeLeave(logId);
    const { epochs, position } = this.context.chat;
    // Detect a fork by comparing the end of the peer's log with ours. If that is inconclusive, rely on the peer's own comparison.
    const isForked =
      (tip && epochs.forksFrom(tip, position)) ?? (message.type === 'Declined' && message.isForked ? true : undefined);
    if (isForked && !peerLog.isForked) this.onForked(from);
    peerLog.isForked = isForked ?? peerLog.isForked;
    if (peerLog.isForked && peerLog.leads) this.maybeLeaveFork();
  }

  /** Whether the peer's messages are accepted: it has the same log as this server, without a fork, or no log yet. */
  admits(peer: number): boolean {
    const peerLog = this.peerLogs.get(peer);
    return peerLog !== undefined && !peerLog.isForked && (peerLog.logId === '' || peerLog.logId === this.logId);
  }

  isForked(peer: number): boolean {
    return this.peerLogs.get(peer)?.isForked ?? false;
  }

  get forked(): readonly number[] {
    return this.peersWith(({ isForked }) => isForked);
  }

  /** Whether the peer was restored from the same backup as this server, and has not joined the new log yet. */
  isBehind(peer: number): boolean {
    const logId = this.peerLogs.get(peer)?.logId ?? '';
    return isRestored(logId) && continues(this.logId, logId);
  }

  /** The peers that this server can catch up from: their log ID is final, and equals or extends this server's. */
  get ahead(): readonly number[] {
    return this.peersWith(({ logId }) => hasLogId(logId) && continues(logId, this.logId));
  }

  /** Commits this server to joining the log with this ID. Only the first choice counts. */
  choose(logId: string): void {
    this.chosen ||= logId;
  }

  private peerLogOf(from: number, logId: string): PeerLog {
    const known = this.peerLogs.get(from);
    if (known?.logId === logId) return known;
    if (areOtherLogs(logId, this.logId)) {
      const text = `server ${from} has another log (its ID is ${logId}, ours is ${this.logId}): ignoring its messages`;
      this.context.log('warn', text);
    }
    const peerLog = { logId, isForked: false, led: undefined, leads: false };
    this.peerLogs.set(from, peerLog);
    return peerLog;
  }

  /**
   * Tracks how long the peer has been leader. A leader without a majority steps down after an election timeout, so
   * staying leader for longer proves that it has one.
   */
  private noteLeading(peerLog: PeerLog, { ballot }: Heartbeat): void {
    const { clock, limits } = this.context.options;
    const nowMs = clock.monotonicMs();
    if (!peerLog.led || !sameBallot(peerLog.led.ballot, ballot)) peerLog.led = { ballot, sinceMs: nowMs };
    peerLog.leads = nowMs - peerLog.led.sinceMs > 2 * limits.paxos.electionTimeoutMs;
  }

  /** Chooses a log to join once it is clear which one is the cluster's. The first peer to respond may be from an earlier cluster. */
  private maybeChoose(logId: string, from: number): void {
    const { chat, view } = this.context;
    const { standing, incarnation, leader } = view();
    const having = this.peersWith((peerLog) => peerLog.logId === logId).length;
    const isOffered = hasLogId(logId) && continues(logId, chat.logId);
    if (isOffered && 2 * having > this.peers.length + 1) return this.choose(logId);
    // A server restored from backup already has data, so it joins a peer's log only if a majority has that log (checked above).
    if (isRestored(chat.logId) && standing === 'starting') return;
    const others = this.peersWith((peerLog) => peerLog.logId !== '' && peerLog.logId !== logId).length;
    const leads = from === leader || (this.peerLogs.get(from)?.leads === true && having >= others);
    // A server that can vote but has no log ID is an initial member that missed the first round, which sets the ID.
    const isInitialMember = chat.logId === '' && incarnation > 0 && (standing === 'voter' || standing === 'starting');
    if (isOffered && (leads || (isInitialMember && others === 0))) return this.choose(logId);
    const [only = '', ...more] = new Set([...this.peerLogs.values()].map((peerLog) => peerLog.logId).filter(Boolean));
    const isAlone = more.length === 0 && this.peers.every((id) => this.peerLogs.has(id));
    if (isAlone && hasLogId(only) && continues(only, chat.logId)) this.choose(only);
  }

  private maybeLeave(logId: string): void {
    if (!this.areMajority(this.peersWith((peerLog) => peerLog.logId === logId))) return;
    const reason = `this server's log (ID ${this.logId}) is not the one that a majority of the cluster has (ID ${logId})`;
    this.context.send({ type: 'damaged', reason });
  }

  private maybeLeaveFork(): void {
    const { forked } = this;
    if (!this.areMajority(forked)) return;
    const reason = `the history here differs from that of servers ${forked.join(', ')}, because they or this server were rolled back`;
    this.context.send({ type: 'toBalancer', frame: { type: 'leaving', differs: true } });
    this.context.send({ type: 'damaged', reason });
  }

  private areMajority(peers: readonly number[]): boolean {
    const { servers } = this.context.view();
    return 2 * peers.filter((id) => servers.includes(id)).length > servers.length;
  }

  private peersWith(matches: (peerLog: PeerLog) => boolean): readonly number[] {
    return [...this.peerLogs].flatMap(([id, peerLog]) => (matches(peerLog) ? [id] : [])).sort((a, b) => a - b);
  }
}
