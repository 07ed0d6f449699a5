/**
 * A server's part in upgrades and membership changes. The leader enables a protocol version once all members support it. Each
 * server reports its readiness to `synod members`, and proposes the change that this command sends (member-change.ts).
 */
import { formatOf } from '../../chat/values/cluster';
import { hasLogId } from '../../chat/values/log-id';
import type { Change, Ticket } from '../../paxos/members';
import { encodeEntry } from '../../protocol/wire/batch';
import { OLDEST_VERSION, PROTOCOL_VERSION } from '../../protocol/wire/frames';
import type { MemberReport } from '../../protocol/wire/peer';
import type { ServerContext } from '../state/context';

/** A server that has not joined the current members logs a warning after this long without a new round, milliseconds. */
const LOST_MS = 10_000;

export class Members {
  /**
   * The IDs of this server's data folder and process. A membership change must list them for each future member.
   * Undefined until they have been written to disk.
   */
  ticket: Ticket | undefined;
  /** The newest protocol version of each peer that has sent a message on its current connection. */
  private readonly versionOfPeer = new Map<number, number>();
  private readonly connected = new Set<number>();
  private hasRequestedTicket = false;
  /** The protocol version that the data folder's format is known to be marked with. */
  private folderVersion = 0;
  private proposeDueMs = 0;
  /** When the server last checked whether it is receiving the log (`warnIfLost`), and how many rounds were committed then. */
  private lastCheck: { readonly atMs: number; readonly committed: number } | undefined;
  private hasWarned = false;

  constructor(
    private readonly context: ServerContext,
    private readonly issueTicket: () => void,
  ) {}

  /** The newest protocol version that this server supports. */
  get maxVersion(): number {
    return this.context.options.maxVersion ?? PROTOCOL_VERSION;
  }

  /** The protocol version that is enabled in the log. */
  get version(): number {
    return Math.max(this.context.chat.cluster.version, OLDEST_VERSION);
  }

  /**
   * The protocol version for a new cluster: the newest that all connected servers support. Servers that are not
   * connected are ignored, so that they do not force the cluster to start with an old version.
   */
  get bootstrapVersion(): number {
    return Math.min(this.maxVersion, ...this.versionOfPeer.values());
  }

  onPeerVersion(peer: number, version: number): void {
    this.versionOfPeer.set(peer, version);
  }

  onConnectionChange(peer: number, state: 'up' | 'down'): void {
    // The peer may reconnect running an older version.
    this.versionOfPeer.delete(peer);
    if (state === 'up') this.connected.add(peer);
    else this.connected.delete(peer);
  }

  /**
   * @param isRestoring whether this server is fetching a peer's history. It commits no rounds during that time, so the
   * warning about a server that receives no rounds is suppressed
   */
  tick(nowMs: number, isRestoring = false): void {
    if (isRestoring) this.lastCheck = undefined;
    else if (!this.lastCheck || nowMs - this.lastCheck.atMs >= LOST_MS) this.warnIfLost(nowMs);
    if (!this.context.chat.isEnabled(this.maxVersion) && nowMs >= this.proposeDueMs) this.maybeEnableVersion(nowMs);
    this.maybeRaiseFormat();
    if (this.hasRequestedTicket) return;
    this.hasRequestedTicket = true;
    this.issueTicket();
  }

  /**
   * Marks the data folder with the format of the protocol version that the log has enabled. Until a switch, the previous release
   * must still be able to open the folder. Call this after each round too, because enabling a version takes a snapshot that
   * older releases cannot read.
   */
  maybeRaiseFormat(): void {
    const { version } = this.context.chat.cluster;
    if (version <= this.folderVersion) return;
    this.folderVersion = version;
    this.context.send({ type: 'raiseFormat', format: formatOf(version) });
  }

  /** Proposes a membership change. The proposal may be lost, so the requester has to retry. */
  propose(change: Change): void {
    if (change.generation !== this.context.view().generation + 1) return;
    this.context.propose([encodeEntry({ type: 'members', change })]);
  }

  /**
   * This server's report for `synod members`.
   * @param restored the progress of fetching a peer's history, from 0 to 1000; undefined if none is being fetched
   */
  report(restored: number | undefined): MemberReport {
    const { options, chat } = this.context;
    const { generation, servers, committed, standing, role } = this.context.view();
    return {
      id: options.id,
      speaks: this.maxVersion,
      version: this.version,
      logId: chat.logId,
      generation,
      members: servers,
      used: [...new Set([...options.servers, ...chat.cluster.used])],
      connected: [...this.connected],
      committed,
      restored,
      votes: standing === 'voter',
      leads: role === 'leader',
      ticket: this.ticket,
    };
  }

  /** Warns once if this server's data predates the configured membership, or is empty, and no peer is sending it the log. */
  private warnIfLost(nowMs: number): void {
    const { options, log, view } = this.context;
    const { generation, committed } = view();
    const isStuck = committed === this.lastCheck?.committed;
    this.lastCheck = { atMs: nowMs, committed };
    const isLost = options.generation !== undefined && (committed === 0 || generation < options.generation);
    if (!isLost || !isStuck || this.hasWarned) return;
    this.hasWarned = true;
    const text =
      'still waiting for the log from the other servers; check with synod members that they are running, and that their configuration lists this server';
    log('warn', text);
  }

  private maybeEnableVersion(nowMs: number): void {
    const { options, chat, propose, log, view } = this.context;
    const { role, peers } = view();
    // Assume that a member which is not connected supports only the oldest protocol version. Its absence then keeps
    // newer versions from being enabled. The oldest version can still be enabled, which is necessary before this server
    // serves any client.
    const version = Math.min(this.maxVersion, ...peers.map(({ id }) => this.versionOfPeer.get(id) ?? OLDEST_VERSION));
    if (role !== 'leader' || !hasLogId(chat.logId) || chat.isEnabled(version)) return;
    this.proposeDueMs = nowMs + options.limits.server.retryMs;
    const why =
      version > OLDEST_VERSION ? 'all servers support it' : 'this version serves no clients under an older one';
    log('info', `enabling protocol version ${version}, as ${why}`);
    propose([encodeEntry({ type: 'version', version })]);
  }
}
