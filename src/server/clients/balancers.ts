/**
 * A server's view of its balancers: sends each one heartbeats, and detects when one restarts, goes silent or refuses this server.
 * A balancer is identified by its index in the configuration's list, from 0.
 */

import { EXIT } from '../../lib/exit';
import type { BalancerSummary } from '../../protocol/wire/client';
import { type Assignment, OLDEST_VERSION, PADDING, REFUSAL_TEXTS, type RefuseReason } from '../../protocol/wire/frames';
import type { Housekeeping } from '../housekeeping/housekeeping';
import { type AssignedClient, balancerOf } from '../state/assigned';
import type { ServerContext } from '../state/context';

/** A balancer replies to each heartbeat. After this many go unanswered, client traffic from it is probably being lost too. */
const UNANSWERED_BEATS = 8;
/**
 * While links are being probed (link-probes.ts), one heartbeat in this many is padded to a large size, to detect a
 * link that drops large packets. While the server accepts no clients, every heartbeat is padded, so that a new
 * connection is tested before clients use it.
 */
const PADDED_EVERY = 4;
/** When a balancer has been silent for this long, the clients still assigned through it are dropped. Milliseconds. */
const ABANDONED_MS = 10_000;
/**
 * A balancer does not acknowledge an `unassign` frame, so the server sends the frame again at each of the balancer's
 * next heartbeat replies, this many times.
 */
export const UNASSIGN_REPEATS = 8;

interface Balancer {
  readonly name: string;
  /** The ID of the balancer's process; '' until its first reply. */
  instance: string;
  /** When the balancer last replied; undefined if it never has. */
  heardMs: number | undefined;
  beatDueMs: number;
  /** The number of heartbeats sent to this balancer. */
  beats: number;
  /** The state reported to the balancer in the last heartbeat. */
  reported: { readonly serving: boolean; readonly clients: number };
  refuses: boolean;
  /** Whether the balancer has been silent for `ABANDONED_MS`, so that its clients were dropped. */
  isAbandoned: boolean;
  /** The assignments that this server has ended, and how many more times to tell the balancer. */
  readonly unassigned: Map<Assignment, number>;
}

export class Balancers {
  private readonly all: readonly Balancer[];

  constructor(
    private readonly context: ServerContext,
    private readonly housekeeping: Pick<Housekeeping, 'serving' | 'onGone'>,
    private readonly linkProbes: { readonly areRunning: boolean },
  ) {
    this.all = context.options.balancers.map((name) => ({
      name,
      instance: '',
      heardMs: undefined,
      beatDueMs: Number.NEGATIVE_INFINITY,
      beats: 0,
      reported: { serving: false, clients: 0 },
      refuses: false,
      isAbandoned: false,
      unassigned: new Map(),
    }));
  }

  tick(nowMs: number): void {
    for (const [at, { beatDueMs, reported }] of this.all.entries()) {
      // Send a heartbeat early if this server's readiness changed. With several balancers, do so also if its client count
      // changed, because they need the total to spread the load.
      const hasNewCount = this.all.length > 1 && reported.clients !== this.context.clients.size;
      if (nowMs >= beatDueMs || hasNewCount || reported.serving !== this.takesClients(at, nowMs)) this.beat(at, nowMs);
    }
  }

  /** Handles a heartbeat reply. A restarted balancer numbers its assignments from scratch, so its old ones are dropped. */
  onBeat(at: number, instance: string, nowMs: number): void {
    const balancer = this.get(at);
    if (instance !== balancer.instance && balancer.instance !== '') this.dropClients(at);
    for (const [assignment, repeats] of balancer.unassigned) {
      this.context.send({ type: 'toBalancer', frame: { type: 'unassign', assignment } });
      if (repeats > 1) balancer.unassigned.set(assignment, repeats - 1);
      else balancer.unassigned.delete(assignment);
    }
    Object.assign(balancer, { instance, heardMs: nowMs, refuses: false, isAbandoned: false });
    this.abandonSilent(nowMs);
  }

  /**
   * Schedules repeats of the `unassign` frame for a client that this server has dropped. If the frame were lost, a
   * client that sends no requests would never learn that it must reconnect.
   */
  onUnassigned(assignment: Assignment): void {
    this.get(balancerOf(assignment)).unassigned.set(assignment, UNASSIGN_REPEATS);
  }

  /**
   * Handles a reconnection to a balancer. Messages may have been lost with the old connection, so each client is sent an `alive`
   * message, whose sequence number reveals any gap.
   */
  onBack(at: number, nowMs: number): void {
    this.beat(at, nowMs);
    this.context.sendToAll(this.clientsOf(at), { type: 'alive' });
  }

  /**
   * Handles a balancer's refusal of this server. The server stops if all balancers refuse it, or if any reports that
   * another process has the same server ID. Other refusals are only logged, because one balancer may have a stale
   * configuration.
   */
  onRefused(at: number, why: RefuseReason): void {
    const balancer = this.get(at);
    const isNew = !balancer.refuses;
    balancer.refuses = true;
    const reason = `${balancer.name} refused this server: ${REFUSAL_TEXTS[why]}`;
    const byAll = this.all.every(({ refuses }) => refuses);
    if (why === 'unknown-server' && byAll && !this.mayBeNewServer()) {
      this.context.send({ type: 'stop', status: EXIT.removed, reason: `${reason}, unless this server was removed` });
    } else if (why === 'duplicate-server' || (why !== 'unknown-server' && byAll)) {
      this.context.send({ type: 'stop', status: EXIT.refused, reason });
    } else if (isNew) this.context.log('warn', reason);
  }

  /** Whether a balancer answers this server's heartbeats. */
  answers(at: number): boolean {
    return this.context.nowMs() - (this.get(at).heardMs ?? Number.NEGATIVE_INFINITY) < ABANDONED_MS;
  }

  isAnySilentFor(ms: number): boolean {
    const { nowMs, startedAtMs } = this.context;
    return this.all.some(({ heardMs = startedAtMs }) => nowMs() - heardMs >= ms);
  }

  /** All balancers, for a client's overview of the cluster. */
  summaries({ assignment, via }: AssignedClient): readonly BalancerSummary[] {
    const sinceMs = this.context.nowMs() - UNANSWERED_BEATS * this.context.options.limits.server.beatMs;
    const gateway = via && this.context.clients.ofSession(via.gateway.session);
    const own = balancerOf(gateway?.assignment ?? assignment);
    return this.all.map(({ name, heardMs = sinceMs }, at) => ({ name, isUp: heardMs > sinceMs, isOwn: at === own }));
  }

  /**
   * Whether this server may have just been added to the cluster. Such a server can start, and even vote, before any
   * balancer has the new configuration, so a balancer's refusal must not stop it.
   */
  private mayBeNewServer(): boolean {
    const { options, chat, view } = this.context;
    const hasLeft = chat.cluster.used.includes(options.id) && !view().servers.includes(options.id);
    return !options.servers.includes(options.id) && !hasLeft;
  }

  /**
   * Drops the clients that are connected through unresponsive balancers. This runs only when some other balancer has
   * just replied, so that those clients have a balancer to reconnect to.
   */
  private abandonSilent(nowMs: number): void {
    for (const [at, balancer] of this.all.entries()) {
      if (balancer.isAbandoned || nowMs - (balancer.heardMs ?? nowMs) < ABANDONED_MS) continue;
      balancer.isAbandoned = true;
      this.dropClients(at);
      this.context.log('warn', `${balancer.name} has not answered for ${ABANDONED_MS / 1000} s`);
    }
  }

  /**
   * Drops all clients that were assigned through a balancer. The balancer is sent an `unassign` for each client: if
   * only its heartbeats were late or lost, it would otherwise keep routing those clients to this server.
   */
  private dropClients(at: number): void {
    for (const { assignment } of this.clientsOf(at)) {
      this.housekeeping.onGone(assignment, false);
      this.onUnassigned(assignment);
    }
  }

  private beat(at: number, nowMs: number): void {
    const { options, clients, chat, send } = this.context;
    const view = this.context.view();
    const balancer = this.get(at);
    balancer.beatDueMs = nowMs + options.limits.server.beatMs;
    balancer.reported = { serving: this.takesClients(at, nowMs), clients: clients.size };
    balancer.beats += 1;
    const isPadded = !balancer.reported.serving || (this.linkProbes.areRunning && balancer.beats % PADDED_EVERY === 0);
    send({
      type: 'toBalancer',
      balancer: at,
      frame: {
        type: 'beat',
        version: OLDEST_VERSION,
        cluster: options.cluster,
        server: options.id,
        instance: options.instance,
        leads: view.leader === options.id,
        majority: view.majority,
        established: chat.logId !== '',
        ...balancer.reported,
        padding: isPadded ? PADDING : undefined,
      },
    });
  }

  /** Whether this balancer may keep its clients on this server and assign more. */
  private takesClients(at: number, nowMs: number): boolean {
    const unheardMs = nowMs - (this.get(at).heardMs ?? this.context.startedAtMs);
    return this.housekeeping.serving() && unheardMs < UNANSWERED_BEATS * this.context.options.limits.server.beatMs;
  }

  private clientsOf(at: number): readonly AssignedClient[] {
    return [...this.context.clients.all()].filter(({ assignment }) => balancerOf(assignment) === at);
  }

  private get(at: number): Balancer {
    return this.all[at] as Balancer;
  }
}
