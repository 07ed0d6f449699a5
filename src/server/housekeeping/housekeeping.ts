/**
 * A server's periodic tasks. It corrects the online status of sessions in the log, and notifies its clients when the majority is
 * lost or regained. The leader also assigns a new log its log ID, proposes the configured limits and further handovers, and ends expired sessions.
 */

import { nextExtension } from '../../chat/features/on-call/handover-times';
import { isGatewaySession } from '../../chat/rules/feature';
import { signInRules } from '../../chat/rules/identity-state';
import type { Applied } from '../../chat/state/applied';
import { serverOf } from '../../chat/state/sessions';
import { isSweepDue } from '../../chat/sweep';
import { AccessRules, NO_SIGN_IN, SignInRules } from '../../chat/values/access-rules';
import { differingLimits } from '../../chat/values/limits';
import { hasLogId } from '../../chat/values/log-id';
import { randomInt } from '../../lib/prng';
import { type Schema, toRow } from '../../lib/schema';
import type { Ballot } from '../../paxos/ballot';
import { encodeEntry } from '../../protocol/wire/batch';
import { type Assignment, OLDEST_VERSION } from '../../protocol/wire/frames';
import { Preload } from '../disk/preload';
import type { ServerContext } from '../state/context';
import { expireOverdueMessages } from './overdue-messages';

/** The maximum number of sessions whose online status is corrected in one pass. */
const MAX_SESSIONS = 4000;

/**
 * While clients are still reconnecting after a failure, a missing session is marked offline only after this multiple of
 * `offlineAfterMs`.
 */
const RECOVERY_FACTOR = 4;

const NO_MAJORITY = 'too few servers are connected; your messages will be sent when they are back';
const NO_LEADER = 'this server cannot reach the leader; your messages will be sent when it can';

export class Housekeeping {
  private touchDueMs: number;
  /** When the current leader was elected. */
  private leaderSinceMs = Number.NEGATIVE_INFINITY;
  /** The text of the outage notice (no majority, or no leader) that the clients were sent; '' if there is no outage. */
  private outage = '';
  private lostMajorityAtMs: number | undefined;
  /** Sessions whose client disconnected, and when to mark each one offline. Keyed by the ID of the log entry that opened it. */
  private readonly disconnected = new Map<string, { readonly session: string; readonly dueMs: number }>();

  /** When each client was first noticed to be disconnected although the log shows its session as online, by assignment. */
  private missed = new Map<string, { readonly session: string; readonly sinceMs: number }>();
  /**
   * When this server last had no contact with a majority. Clients could not reconnect before that time, so the grace
   * period before they are marked offline starts from it.
   */
  private unavailableAtMs = Number.NEGATIVE_INFINITY;
  /** When this server started, or last had been without a majority for longer than `touchMs`. */
  private outageAtMs: number;

  /**
   * When to propose the next `sweep` entry, which removes expired data. Finite only if the last sweep found more to
   * remove than fits in one round.
   */
  private sweepDueMs = Number.POSITIVE_INFINITY;

  private readonly preload: Preload;

  constructor(private readonly context: ServerContext) {
    this.preload = new Preload(context);
    this.outageAtMs = context.nowMs();
    this.touchDueMs = this.context.nowMs() + context.options.limits.server.touchMs;
  }

  tick(): void {
    const now = this.context.nowMs();
    this.context.logClock.tick();
    this.watchMajority(now);
    if (now >= this.touchDueMs) this.touch(now);
    this.unassignDisconnected(now);
    if (now >= this.sweepDueMs && this.context.view().role === 'leader') {
      this.sweepDueMs = now + this.context.options.limits.server.retryMs;
      this.context.propose([encodeEntry({ type: 'sweep' })]);
    }
    this.preload.tick();
  }

  onApplied({ cleanUp }: Applied): void {
    if (cleanUp) this.sweepDueMs = cleanUp === 'partial' ? 0 : Number.POSITIVE_INFINITY;
  }

  /**
   * Call on a leader change. The first leader of a new cluster proposes the log ID; any later log ID entry is ignored.
   * @param version the protocol version with which a new log starts
   */
  onLeader(ballot: Ballot, version: number): void {
    const { options, chat, propose } = this.context;
    this.leaderSinceMs = this.context.nowMs();
    if (ballot.server !== options.id) return;
    if (!hasLogId(chat.logId)) {
      const digits = Array.from({ length: 16 }, () => randomInt(options.random, 0, 16).toString(16));
      propose([encodeEntry({ type: 'log-id', id: chat.logId + digits.join(''), version, access: options.access })]);
    }
    this.proposeConfigured();
  }

  /** Puts the leader's configuration into the log. All servers follow the log, not their own configuration. */
  private proposeConfigured(): void {
    const { options, chat, propose, log } = this.context;
    const limits = options.limits.chat;
    const names = differingLimits(chat.limits, limits);
    if (names.length > 0) {
      const changes = names.map((name) => `${name} from ${chat.limits[name]} to ${limits[name]}`).join('; ');
      log('info', `applying the configured limits of the chat: ${changes}`);
      propose([encodeEntry({ type: 'limits', limits })]);
    }
    if (hasLogId(chat.logId) && differ(AccessRules, chat.access, options.access)) {
      log('info', 'applying the configured access rules');
      propose([encodeEntry({ type: 'access', rules: options.access })]);
    }
    const rules = options.signIn ?? NO_SIGN_IN;
    if (differ(SignInRules, signInRules(chat), rules)) {
      log('info', 'applying the configured rules of single sign-on');
      propose([encodeEntry({ type: 'sign-in-rules', rules })]);
    }
  }

  /** Tells a newly assigned client about an ongoing outage, because it cannot open a session without a majority. */
  onAssigned(assignment: Assignment): void {
    const client = this.context.clients.get(assignment);
    if (!client || this.outage === '') return;
    this.context.sendTo(client, { type: 'state', majority: false, reason: this.outage });
  }

  /**
   * Handles a client that the balancer reports as gone.
   * @param hasLeft false if the client was cut off by a failure in the cluster. It is then expected to reconnect, so
   * its session stays online until `unassignMissed` times it out
   */
  onGone(assignment: Assignment, hasLeft: boolean): void {
    const client = this.context.clients.unassign(assignment);
    if (!client || client.session === '') return;
    // A client that disconnects before its session is open has probably timed out, and is trying another balancer.
    const isExpectedBack = !hasLeft || client.opening !== undefined;
    // Do not wait for a gateway to return: another gateway can take over sending push notifications only once this
    // one's session is offline.
    if (isExpectedBack && !isGatewaySession(this.context.chat, client.session)) return;
    const dueMs = this.context.nowMs() + this.context.options.limits.server.unassignGraceMs;
    this.disconnected.set(client.openId, { session: client.session, dueMs });
  }

  /**
   * Whether this server can serve clients: there is a leader, this server keeps up with it, and the log has a log ID
   * and a supported protocol version. The rules of older protocol versions are kept only to replay old rounds, not to
   * serve clients.
   */
  serving(): boolean {
    const { chat } = this.context;
    const { majority, behind, stalled } = this.context.view();
    const { servingLagRounds } = this.context.options.limits.server;
    const keepsUp = behind <= servingLagRounds && !stalled && !this.context.isOverloaded();
    return majority && keepsUp && hasLogId(chat.logId) && chat.isEnabled(OLDEST_VERSION);
  }

  private touch(now: number): void {
    const { options, clients, chat, propose, logClock } = this.context;
    this.touchDueMs = now + options.limits.server.touchMs;
    const isWrong = (id: string) =>
      chat.sessions.get(id)?.online === false && serverOf(chat.sessions, id) === options.id;
    const sessions = clients.openSessions().filter(isWrong).slice(0, MAX_SESSIONS);
    if (sessions.length > 0) propose([encodeEntry({ type: 'touch', server: options.id, sessions })]);
    // A leader waits before it expires sessions, so that all servers can first report which ones are alive. They could not do so
    // while there was no leader, or while no server was running.
    const sinceMs = Math.max(this.leaderSinceMs, logClock.downtimeAddedAtMs);
    const leads = this.context.view().role === 'leader' && now - sinceMs >= 2 * options.limits.server.touchMs;
    this.unassignMissed(now, leads);
    if (leads) this.proposeConfigured();
    // A sweep also sends pages, so it must not wait after a quick change of leader, or frequent changes would stop them all.
    const steadyMs = now - Math.max(this.outageAtMs, logClock.downtimeAddedAtMs);
    const maySweep = this.context.view().role === 'leader' && steadyMs >= 2 * options.limits.server.touchMs;
    if (maySweep && isSweepDue(chat, logClock.now)) propose([encodeEntry({ type: 'sweep' })]);
    if (maySweep) this.extendSchedules();
    if (leads) expireOverdueMessages(this.context);
  }

  private extendSchedules(): void {
    const { chat, logClock, log, propose } = this.context;
    const { extension, isZoneKnown } = nextExtension(chat, logClock.now.time) ?? {};
    if (!extension) return;
    if (!isZoneKnown)
      log(
        'warn',
        `this version of Node knows no time zone ${extension.timeZone}, so a handover may be an hour off; upgrade Node`,
      );
    propose([encodeEntry({ type: 'extend-schedule', ...extension })]);
  }

  /**
   * Marks sessions as offline whose clients have not reconnected after a failure. The log has no per-session
   * keepalives that could time out. So each server checks the sessions that the log assigns to it, and the leader also
   * checks the sessions of servers that are silent or have no clients.
   */
  private unassignMissed(now: number, leads: boolean): void {
    const { options, chat, clients, propose, view } = this.context;
    const { peers, majority } = view();
    const heardAfterMs = now - options.limits.server.touchMs;
    const serving = peers.filter((peer) => peer.lastHeardMs > heardAfterMs && peer.clients > 0).map(({ id }) => id);
    const isRecovering = [...this.missed].some(
      ([assignment, { session }]) => chat.sessions.get(session)?.assignment !== assignment,
    );
    const timeoutMs = chat.limits.offlineAfterMs * (isRecovering ? RECOVERY_FACTOR : 1);
    const missed: Housekeeping['missed'] = new Map();
    const entries: Uint8Array[] = [];
    for (const { id, online, assignment } of majority ? chat.sessions.values() : []) {
      const server = serverOf(chat.sessions, id) ?? 0;
      if (!online || (server === options.id ? clients.ofSession(id) : !leads || serving.includes(server))) continue;
      const sinceMs = this.missed.get(assignment)?.sinceMs ?? heardAfterMs;
      missed.set(assignment, { session: id, sinceMs });
      if (now - sinceMs >= timeoutMs && entries.length < MAX_SESSIONS)
        entries.push(encodeEntry({ type: 'unassign', session: id, assignment }));
    }
    this.missed = missed;
    propose(entries);
  }

  private unassignDisconnected(now: number): void {
    const { options, chat, clients } = this.context;
    if (now - this.unavailableAtMs < options.limits.server.unassignGraceMs) return;
    for (const [assignment, { session, dueMs }] of this.disconnected) {
      if (now < dueMs) break;
      this.disconnected.delete(assignment);
      if (chat.sessions.get(session)?.assignment !== assignment) continue;
      // A session that has moved to another server with its gateway keeps its assignment ID, so the check above does
      // not detect that move.
      const hasMoved = (serverOf(chat.sessions, session) || options.id) !== options.id;
      if (hasMoved || clients.ofSession(session)?.openId === assignment) continue;
      this.context.propose([encodeEntry({ type: 'unassign', session, assignment })]);
    }
  }

  private watchMajority(now: number): void {
    const { options, clients, view, sendToAll } = this.context;
    const { majority, leader } = view();
    const announce = (reason: string) => sendToAll([...clients.all()], { type: 'state', majority, reason });
    if (majority) {
      if (this.outage !== '') announce('a majority of the servers is connected again');
      this.lostMajorityAtMs = undefined;
      this.outage = '';
      return;
    }
    this.unavailableAtMs = now;
    this.lostMajorityAtMs ??= now;
    if (now - this.lostMajorityAtMs > options.limits.server.touchMs) this.outageAtMs = now;
    if (this.outage !== '' || now - this.lostMajorityAtMs < options.limits.server.noMajorityAfterMs) return;
    this.outage = leader === 0 ? NO_MAJORITY : NO_LEADER;
    announce(this.outage);
  }
}

function differ<Rules>(schema: Schema<Rules>, one: Rules, other: Rules): boolean {
  return JSON.stringify(toRow(schema, one)) !== JSON.stringify(toRow(schema, other));
}
