/**
 * A server's part in upgrades and in changes of members. The leader switches a version on once all members speak it. Each server
 * tells `synod members` how ready it is, and proposes the change that this command brings (member-change.ts).
 */
import { isBorn } from '../../chat/log-id';
import type { Change, Ticket } from '../../paxos/members';
import { encodeEntry } from '../../protocol/wire/batch';
import { OLDEST_VERSION, PROTOCOL_VERSION } from '../../protocol/wire/frames';
import type { MemberReport } from '../../protocol/wire/peer';
import type { ServerParts } from '../parts';

/** A server that has not found the present members and gets no rounds for this long says so, milliseconds. */
const LOST_MS = 10_000;

export class Members {
  /** Undefined until it is durable. */
  ticket: Ticket | undefined;
  /** The newest version of each peer that has said something since its connection last closed. */
  private readonly spokenBy = new Map<number, number>();
  private readonly linked = new Set<number>();
  private hasRequestedTicket = false;
  /** The version for which the data folder is known to be marked. */
  private folderVersion = OLDEST_VERSION;
  private proposeDueMs = 0;
  /** When `warnIfLost` last looked, and how many rounds were committed then. */
  private looked: { readonly atMs: number; readonly committed: number } | undefined;
  private hasWarned = false;

  constructor(
    private readonly parts: ServerParts,
    private readonly issueTicket: () => void,
  ) {}

  /** The newest version that this server speaks. */
  get speaks(): number {
    return this.parts.options.speaks ?? PROTOCOL_VERSION;
  }

  /** The version that the log has switched on. */
  get version(): number {
    return Math.max(this.parts.chat.cluster.version, OLDEST_VERSION);
  }

  onSpeaks(peer: number, version: number): void {
    this.spokenBy.set(peer, version);
  }

  onLink(peer: number, state: 'up' | 'down'): void {
    // It may come back with an older version.
    this.spokenBy.delete(peer);
    if (state === 'up') this.linked.add(peer);
    else this.linked.delete(peer);
  }

  /** @param isRestoring a peer's history is being fetched, and nothing is committed until all of it is here */
  tick(nowMs: number, isRestoring = false): void {
    if (isRestoring) this.looked = undefined;
    else if (!this.looked || nowMs - this.looked.atMs >= LOST_MS) this.warnIfLost(nowMs);
    if (this.version < this.speaks && nowMs >= this.proposeDueMs) this.maybeSwitchOn(nowMs);
    // Until this server's own version is switched on, the version before it must still be able to open the folder.
    if (this.version >= this.speaks && this.version > this.folderVersion) {
      this.folderVersion = this.version;
      this.parts.send({ type: 'raiseFormat' });
    }
    if (this.hasRequestedTicket) return;
    this.hasRequestedTicket = true;
    this.issueTicket();
  }

  /** It may get lost. Whoever wants it asks again. */
  propose(change: Change): void {
    if (change.generation !== this.parts.view().generation + 1) return;
    this.parts.propose([encodeEntry({ type: 'members', change })]);
  }

  /** @param restored how much of a peer's history has arrived, 0 to 1000; undefined: none is being fetched */
  report(restored: number | undefined): MemberReport {
    const { options, chat } = this.parts;
    const { generation, servers, committed, standing, role } = this.parts.view();
    return {
      id: options.id,
      speaks: this.speaks,
      version: this.version,
      birth: chat.birth,
      generation,
      members: servers,
      used: [...new Set([...options.servers, ...chat.cluster.used])],
      linked: [...this.linked],
      committed,
      restored,
      votes: standing === 'voter',
      leads: role === 'leader',
      ticket: this.ticket,
    };
  }

  /** Once the members have changed, servers with empty or older folders never begin by themselves. */
  private warnIfLost(nowMs: number): void {
    const { options, send, view } = this.parts;
    const { generation, committed } = view();
    const isStuck = committed === this.looked?.committed;
    this.looked = { atMs: nowMs, committed };
    const isLost = options.generation !== undefined && (committed === 0 || generation < options.generation);
    if (!isLost || !isStuck || this.hasWarned) return;
    this.hasWarned = true;
    const text =
      'still waits for the log: synod members shows whether the others run; they need this configuration, too';
    send({ type: 'log', level: 'warn', text });
  }

  private maybeSwitchOn(nowMs: number): void {
    const { options, chat, propose, send, view } = this.parts;
    const { role, peers } = view();
    const version = Math.min(this.speaks, ...peers.map(({ id }) => this.spokenBy.get(id) ?? 0));
    if (role !== 'leader' || !isBorn(chat.birth) || version <= this.version) return;
    this.proposeDueMs = nowMs + options.limits.server.retryMs;
    send({ type: 'log', level: 'info', text: `switches on protocol version ${version}, as all members speak it` });
    propose([encodeEntry({ type: 'version', version })]);
  }
}
