/**
 * What a server does regularly, without being asked. It tells the log where that is wrong about who is here,
 * and tells its clients whether there is a majority. The leader also gives a new log its birth id, puts the
 * configured limits into the log, and ends sessions that expired.
 */

import { sameRules } from '../chat/access';
import { differingLimits } from '../chat/limits';
import { hasLogId } from '../chat/log-id';
import { randomInt } from '../lib/prng';
import type { Ballot } from '../paxos/ballot';
import { encodeEntry } from '../protocol/wire/batch';
import type { ServerMessage } from '../protocol/wire/client';
import type { Assignment } from '../protocol/wire/frames';
import { address } from './clients/assigned';
import type { ServerParts } from './parts';

/** The most sessions that are put right at a time. */
const MAX_SESSIONS = 4000;

const NO_MAJORITY = 'too few servers; what you post waits';
const NO_LEADER = 'this server cannot reach the leader; what you post waits';

export class Housekeeping {
  private touchDueMs: number;
  /** When the current leader was elected. */
  private leaderSinceMs = Number.NEGATIVE_INFINITY;
  /** The problem that the clients were told about; '' if there is none. */
  private told = '';
  private lostMajorityAtMs: number | undefined;
  /** Sessions whose client disappeared, and when each is marked offline unless the client returns. */
  private readonly vanished = new Map<string, { readonly session: string; readonly dueMs: number }>();

  /** Since when these attachments seem to be gone, though the log has their sessions as online. */
  private missed = new Map<string, number>();

  constructor(private readonly parts: ServerParts) {
    this.touchDueMs = this.nowMs() + parts.options.limits.server.touchMs;
  }

  tick(): void {
    const now = this.nowMs();
    this.parts.logClock.tick();
    this.watchMajority(now);
    if (now >= this.touchDueMs) this.touch(now);
    this.unassignVanished(now);
  }

  /** The first leader of a new cluster gives the log its birth id. If the log gets a second one, it is ignored. */
  onLeader(ballot: Ballot): void {
    const { options, chat, propose } = this.parts;
    this.leaderSinceMs = this.nowMs();
    if (ballot.server !== options.id) return;
    if (!hasLogId(chat.logId)) {
      const digits = Array.from({ length: 16 }, () => randomInt(options.random, 0, 16).toString(16));
      propose([encodeEntry({ type: 'log-id', id: chat.logId + digits.join(''), access: options.access })]);
    }
    this.proposeConfigured();
  }

  /** Puts the leader's configuration into the log. All servers follow the log, not their own configuration. */
  private proposeConfigured(): void {
    this.proposeLimits();
    this.proposeAccess();
  }

  private proposeAccess(): void {
    const { options, chat, propose, send } = this.parts;
    if (!hasLogId(chat.logId) || sameRules(chat.access, options.access)) return;
    send({ type: 'log', level: 'info', text: 'applies the configured access rules' });
    propose([encodeEntry({ type: 'access', rules: options.access })]);
  }

  private proposeLimits(): void {
    const { options, chat, propose, send } = this.parts;
    const limits = options.limits.chat;
    const names = differingLimits(chat.limits, limits);
    if (names.length === 0) return;
    const changes = names.map((name) => `${name} from ${chat.limits[name]} to ${limits[name]}`).join('; ');
    send({ type: 'log', level: 'info', text: `changes the limits of the chat, as configured: ${changes}` });
    propose([encodeEntry({ type: 'limits', limits })]);
  }

  /** Without a majority a new client gets no session. Tells it why. */
  onAssigned(assignment: Assignment): void {
    const client = this.parts.clients.get(assignment);
    if (!client || this.told === '') return;
    const message: ServerMessage = { type: 'state', majority: false, reason: this.told };
    this.parts.send({ type: 'toClients', to: [address(client)], message });
  }

  onGone(assignment: Assignment): void {
    const client = this.parts.clients.unassign(assignment);
    if (!client || client.session === '') return;
    const dueMs = this.nowMs() + this.parts.options.limits.server.unassignGraceMs;
    this.vanished.set(client.openId, { session: client.session, dueMs });
  }

  /**
   * Whether this server can serve clients: there is a leader, this server has caught up, and the log has a birth id.
   */
  serving(): boolean {
    const { majority, behind } = this.parts.view();
    const { servingLagRounds } = this.parts.options.limits.server;
    const keepsUp = behind <= servingLagRounds && !this.parts.isOverloaded();
    return majority && keepsUp && hasLogId(this.parts.chat.logId);
  }

  private touch(now: number): void {
    const { options, clients, chat, propose, logClock } = this.parts;
    this.touchDueMs = now + options.limits.server.touchMs;
    const isWrong = (id: string) =>
      chat.sessions.get(id)?.online === false && chat.sessions.get(id)?.server === options.id;
    const sessions = clients.openSessions().filter(isWrong).slice(0, MAX_SESSIONS);
    if (sessions.length > 0) propose([encodeEntry({ type: 'touch', server: options.id, sessions })]);
    // Before any session expires, all servers get the time to say which sessions are alive. They could not do that
    // without a leader, or while no server was running.
    const sinceMs = Math.max(this.leaderSinceMs, logClock.downtimeAddedAtMs);
    const leads = this.parts.view().role === 'leader' && now - sinceMs >= 2 * options.limits.server.touchMs;
    this.unassignMissed(now, leads);
    if (leads) this.proposeConfigured();
    if (leads && chat.sweepDue(logClock.now.monotonicTime)) propose([encodeEntry({ type: 'sweep' })]);
  }

  /**
   * While nobody comes or goes, nothing is written to the log. So somebody has to notice the sessions of a process that is gone: the
   * next process of that server does, or else the leader.
   */
  private unassignMissed(now: number, leads: boolean): void {
    const { options, chat, clients, propose, view } = this.parts;
    const { peers, majority } = view();
    const heardAfterMs = now - options.limits.server.touchMs;
    const serving = peers.filter((peer) => peer.lastHeardMs > heardAfterMs && peer.clients > 0).map(({ id }) => id);
    const missed = new Map<string, number>();
    const entries: Uint8Array[] = [];
    for (const { id, online, server, assignment } of majority ? chat.sessions.values() : []) {
      if (!online || (server === options.id ? clients.ofSession(id) : !leads || serving.includes(server))) continue;
      const sinceMs = this.missed.get(assignment) ?? heardAfterMs;
      missed.set(assignment, sinceMs);
      if (now - sinceMs >= chat.limits.offlineAfterMs && entries.length < MAX_SESSIONS)
        entries.push(encodeEntry({ type: 'unassign', session: id, assignment }));
    }
    this.missed = missed;
    propose(entries);
  }

  private unassignVanished(now: number): void {
    for (const [assignment, { session, dueMs }] of this.vanished) {
      if (now < dueMs) break;
      this.vanished.delete(assignment);
      if (this.parts.chat.sessions.get(session)?.assignment !== assignment) continue;
      this.parts.propose([encodeEntry({ type: 'unassign', session, assignment })]);
    }
  }

  private watchMajority(now: number): void {
    const { majority, leader } = this.parts.view();
    if (majority) {
      this.lostMajorityAtMs = undefined;
      if (this.told === '') return;
      this.told = '';
      this.tellAll({ type: 'state', majority, reason: 'a majority of the servers is connected again' });
      return;
    }
    this.lostMajorityAtMs ??= now;
    if (this.told !== '' || now - this.lostMajorityAtMs < this.parts.options.limits.server.noMajorityAfterMs) return;
    this.told = leader === 0 ? NO_MAJORITY : NO_LEADER;
    this.tellAll({ type: 'state', majority, reason: this.told });
  }

  private tellAll(message: ServerMessage): void {
    const to = Array.from(this.parts.clients.all(), address);
    if (to.length > 0) this.parts.send({ type: 'toClients', to, message });
  }

  private nowMs(): number {
    return this.parts.options.clock.monotonicMs();
  }
}
