/**
 * What a server knows of its balancers: it tells each that it is alive, and notices which of them has restarted, is gone or refuses it.
 * A balancer is named by its place in the configuration's list, from 0.
 */
import { EXIT } from '../../lib/exit';
import { type Attachment, OLDEST_VERSION, REFUSAL_TEXTS, type RefuseReason } from '../../protocol/wire/frames';
import type { Housekeeping } from '../housekeeping';
import type { ServerParts } from '../parts';
import { type AttachedClient, address, balancerOf } from './assigned';

/** A balancer answers each beat. After this many without an answer, this server probably does not get its clients' messages either. */
const UNANSWERED_BEATS = 8;
/** Clients that have not left a silent balancer after this long are gone with it, milliseconds. */
const ABANDONED_MS = 10_000;

interface Balancer {
  readonly name: string;
  /** '' until it answers. */
  instance: string;
  /** When it last answered; undefined if it never did. */
  heardMs: number | undefined;
  beatDueMs: number;
  /** What the last beat said. */
  told: { readonly serving: boolean; readonly clients: number };
  refuses: boolean;
  /** The attachments that were ended because it is silent; undefined if it is not. */
  abandoned: readonly Attachment[] | undefined;
}

export class Balancers {
  private readonly all: readonly Balancer[];

  constructor(
    private readonly parts: ServerParts,
    private readonly housekeeping: Pick<Housekeeping, 'serving' | 'onGone'>,
  ) {
    this.all = parts.options.balancers.map((name) => ({
      name,
      instance: '',
      heardMs: undefined,
      beatDueMs: Number.NEGATIVE_INFINITY,
      told: { serving: false, clients: 0 },
      refuses: false,
      abandoned: undefined,
    }));
  }

  tick(nowMs: number): void {
    for (const [at, { beatDueMs, told }] of this.all.entries()) {
      // A balancer should know at once whether this server can serve, and how many clients the other balancers gave it.
      const isRecounted = this.all.length > 1 && told.clients !== this.parts.clients.size;
      if (nowMs >= beatDueMs || isRecounted || told.serving !== this.takesClients(at, nowMs)) this.beat(at, nowMs);
    }
  }

  /** A restarted balancer numbers its attachments anew, so its old ones are void. */
  onBeat(at: number, instance: string, nowMs: number): void {
    const balancer = this.get(at);
    if (instance === balancer.instance) {
      for (const attachment of balancer.abandoned ?? []) {
        this.parts.send({ type: 'toBalancer', frame: { type: 'detach', attachment } });
      }
    } else if (balancer.instance !== '') this.dropClients(at);
    Object.assign(balancer, { instance, heardMs: nowMs, refuses: false, abandoned: undefined });
    this.abandonSilent(nowMs);
  }

  /**
   * Messages may have been lost with the old connection. Sends each client one more: its number shows the client whether it
   * missed any.
   */
  onBack(at: number, nowMs: number): void {
    this.beat(at, nowMs);
    const to = this.clientsOf(at).map(address);
    if (to.length > 0) this.parts.send({ type: 'toClients', to, message: { type: 'alive' } });
  }

  /** One balancer may have an old configuration, so the server stops only if all refuse it. But two with one id must never run. */
  onRefused(at: number, why: RefuseReason): void {
    const balancer = this.get(at);
    const isNews = !balancer.refuses;
    balancer.refuses = true;
    const reason = `${balancer.name} refused this server: ${REFUSAL_TEXTS[why]}`;
    const byAll = this.all.every(({ refuses }) => refuses);
    if (why === 'unknown-server' && byAll && !this.mayBeEarly()) {
      this.parts.send({ type: 'stop', status: EXIT.removed, reason: `${reason}, unless this server was removed` });
    } else if (why === 'duplicate-server' || (why !== 'unknown-server' && byAll)) {
      this.parts.send({ type: 'stop', status: EXIT.refused, reason });
    } else if (isNews) this.parts.send({ type: 'log', level: 'warn', text: reason });
  }

  /** A newcomer may start, and even vote, before any balancer has read the new configuration. */
  private mayBeEarly(): boolean {
    const { options, chat, view } = this.parts;
    const hasLeft = chat.cluster.used.includes(options.id) && !view().servers.includes(options.id);
    return !options.servers.includes(options.id) && !hasLeft;
  }

  /** Only when some balancer has answered: while none does, clients have no way to come back. */
  private abandonSilent(nowMs: number): void {
    for (const [at, balancer] of this.all.entries()) {
      if (balancer.abandoned || nowMs - (balancer.heardMs ?? nowMs) < ABANDONED_MS) continue;
      balancer.abandoned = this.dropClients(at);
      this.parts.send({
        type: 'log',
        level: 'warn',
        text: `${balancer.name} has not answered for ${ABANDONED_MS / 1000} s`,
      });
    }
  }

  private dropClients(at: number): readonly Attachment[] {
    const attachments = this.clientsOf(at).map(({ attachment }) => attachment);
    for (const attachment of attachments) this.housekeeping.onGone(attachment);
    return attachments;
  }

  private beat(at: number, nowMs: number): void {
    const { options, clients, chat, send } = this.parts;
    const view = this.parts.view();
    const balancer = this.get(at);
    balancer.beatDueMs = nowMs + options.limits.server.beatMs;
    balancer.told = { serving: this.takesClients(at, nowMs), clients: clients.size };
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
        established: chat.birth !== '',
        ...balancer.told,
      },
    });
  }

  /** Whether the balancer may leave clients on this server and add more. */
  private takesClients(at: number, nowMs: number): boolean {
    const unheardMs = nowMs - (this.get(at).heardMs ?? this.parts.startedAtMs);
    return this.housekeeping.serving() && unheardMs < UNANSWERED_BEATS * this.parts.options.limits.server.beatMs;
  }

  private clientsOf(at: number): readonly AttachedClient[] {
    return [...this.parts.clients.all()].filter(({ attachment }) => balancerOf(attachment) === at);
  }

  private get(at: number): Balancer {
    return this.all[at] as Balancer;
  }
}
