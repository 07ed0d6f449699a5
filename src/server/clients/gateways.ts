/**
 * Serves the clients behind gateways (ADR 41). A gateway has a session of its own, and hosts the sessions of its
 * browsers, IRC clients and HTTP requests, each on a numbered channel of its one connection.
 *
 * The log binds each hosted session to the gateway's session, and binds only the gateway's session to a server. A
 * gateway can therefore move to another server with a single `open`: that server finds the hosted sessions in the
 * state, and replays the events that they have missed.
 */

import { BRANDING, OWN_SETTINGS } from '../../chat/api/subscriptions';
import type { Session } from '../../chat/state/sessions';
import type { EventRun } from '../../chat/values/events';
import { inBatches } from '../../lib/batches';
import { pushTo } from '../../lib/multimap';
import { Throttle } from '../../lib/rate';
import { type ClientCodec, createClientCodec, type ServerMessage, TOO_LARGE } from '../../protocol/wire/client';
import type { Addressee, Assignment } from '../../protocol/wire/frames';
import { type AttachRequest, bytesOfItem, type FromGateway, MARK_CHANNEL } from '../../protocol/wire/relay';
import type { Housekeeping } from '../housekeeping/housekeeping';
import { type AssignedClient, type AttachedGateway, address } from '../state/assigned';
import type { ServerContext } from '../state/context';
import { BULK_TYPES, RelayWindow } from '../state/relay-window';
import type { PresenceUpdates } from './presence-updates';
import { replayTo } from './replay';
import type { Sync } from './sync';

const BATCH_BYTES = 256 * 1024;
/** The bytes reserved in a relay message for its fields other than the items. */
const HEADER_BYTES = 1024;
/**
 * After a gateway has moved to this server, its sessions are subscribed again to their settings and to the chat's
 * branding, this many sessions per tick. Subscribing all at once would delay the first posts after the move.
 */
const SUBSCRIBED_PER_TICK = 64;

type OnRequest = (assignment: Assignment, request: ReturnType<ClientCodec['decodeRequest']>) => void;

export class Gateways {
  /** The gateways attached to this server, keyed by the client that holds the gateway's own session. */
  private readonly attached = new Map<AssignedClient, AttachedGateway>();
  private readonly codec: ClientCodec;
  private readonly tooLarge = new Throttle(1000);
  /**
   * The last assignment number (the ID by which this server tracks a client) given to a client behind a gateway. These
   * numbers are negative, so they never clash with the numbers that balancers assign.
   */
  private lastAssignment: Assignment = 0;

  constructor(
    private readonly context: ServerContext,
    private readonly housekeeping: Housekeeping,
    private readonly presence: PresenceUpdates,
    private readonly sync: Sync,
  ) {
    this.codec = createClientCodec(context.options.cluster);
  }

  /**
   * Attaches a gateway to this server, and resumes the sessions that it hosts.
   * @param missed all events after the gateway's cursor. If undefined, each hosted session has to catch up by itself
   */
  attach(own: AssignedClient, { cursor, ...seen }: AttachRequest, missed: readonly EventRun[] | undefined): void {
    const { chat } = this.context;
    const known = this.attached.get(own);
    // The gateway is attached already, so this is a retry. Answer with a heartbeat, whose sequence number shows the
    // gateway whether it missed the first response.
    if (known) return this.heartbeat(own, known);
    const gateway: AttachedGateway = {
      session: own.session,
      channels: new Map(),
      outbox: [],
      window: new RelayWindow(this.context.options.limits.server),
      toSubscribe: [],
      heardMs: 0,
    };
    this.attached.set(own, gateway);
    const resumed = chat.epochs.has(seen, chat.position) ? this.resumeSessions(gateway) : [];
    const isReplayed = !!cursor && !!missed && replayTo(this.context, resumed, cursor.position, missed);
    if (isReplayed) {
      for (const client of resumed) client.live = !chat.isWebhook(client.person);
      this.presence.repeat(cursor.presenceRound, gateway);
    }
    gateway.toSubscribe = resumed;
    gateway.outbox.push({ type: 'attached', channels: [...gateway.channels.keys()], isReplayed });
    this.mark(gateway);
    this.heartbeat(own, gateway);
  }

  /** If the client `own` is a gateway, drops the clients that it hosts. Their sessions stay online in the log. */
  detach(own: AssignedClient): void {
    const hosted = this.attached.get(own)?.channels.values() ?? [];
    this.attached.delete(own);
    for (const { assignment } of hosted) this.housekeeping.onGone(assignment, false);
  }

  onRelay(own: AssignedClient, items: readonly FromGateway[], onRequest: OnRequest): void {
    const gateway = this.attached.get(own);
    if (!gateway) return this.context.unassign(own.assignment);
    if (items.length === 0) return this.heartbeat(own, gateway);
    for (const item of items) {
      if (item.type === 'confirm') continue;
      const known = gateway.channels.get(item.channel);
      if (item.type === 'gone') {
        if (known) this.housekeeping.onGone(known.assignment, true);
        this.endChannel(gateway, item.channel);
        continue;
      }
      const { assignment } = known ?? this.addChannel(gateway, item.channel);
      if (!known) this.housekeeping.onAssigned(assignment);
      onRequest(assignment, this.codec.decodeRequest(item.payload));
    }
    // Open the window last, so that the small answers to this batch are sent ahead of the bulk answers that were waiting.
    for (const item of items) if (item.type === 'confirm') gateway.window.onConfirmed(item.bytes, this.context.nowMs());
  }

  endChannel(gateway: AttachedGateway, channel: number): void {
    gateway.channels.delete(channel);
    gateway.outbox.push({ type: 'unassign', channel });
  }

  /**
   * Sends a message to clients. Directly connected clients get it at once. For clients behind a gateway, one copy per
   * gateway is queued.
   */
  route(clients: readonly AssignedClient[], message: ServerMessage): void {
    const to: Addressee[] = [];
    const hosted = new Map<AttachedGateway, number[]>();
    for (const client of clients) {
      if (client.via) pushTo(hosted, client.via.gateway, client.via.channel);
      else to.push(address(client));
    }
    if (to.length > 0) this.context.send({ type: 'toClients', to, message });
    if (hosted.size === 0) return;
    const payload = this.codec.encodeMessage(message);
    const maxBytes = this.context.options.limits.transport.maxMessageBytes - HEADER_BYTES;
    for (const [gateway, channels] of hosted) {
      const item = { type: 'data', channels, payload } as const;
      if (BULK_TYPES.has(message.type)) gateway.window.onSent(payload.length);
      if (bytesOfItem(item) <= maxBytes) gateway.outbox.push(item);
      else for (const client of clients) if (client.via?.gateway === gateway) this.refuseTooLarge(client, message);
    }
  }

  /**
   * Handles a message that is too large to relay. If it were sent, the transport would drop it, and the gap in the
   * sequence numbers would make the whole gateway attach again. So a query gets an error instead. For any other message
   * the client's channel is closed; the client then resumes its session and catches up in pages.
   */
  private refuseTooLarge(client: AssignedClient, refused: ServerMessage): void {
    const { chat, log, nowMs, unassign } = this.context;
    const nick = chat.people.get(client.person)?.nick ?? 'a gateway';
    if (this.tooLarge.pass(nowMs()) !== undefined)
      log('warn', `dropped a message for ${nick}, because it is too large: ${refused.type}`);
    const id = 'id' in refused ? refused.id : 0;
    const message = 'the response is too large; ask for less at once';
    if (id === 0) unassign(client.assignment);
    else this.route([client], { type: 'error', id, seq: 0, code: TOO_LARGE, message });
  }

  /**
   * Sends the queued items to each gateway. Call this only between rounds, because the cursor that goes with them tells
   * the gateway that all applied rounds have been delivered.
   */
  flush(): void {
    for (const [own, gateway] of this.attached) if (gateway.outbox.length > 0) this.sendOutbox(own, gateway);
  }

  tick(): void {
    for (const { toSubscribe, window } of this.attached.values()) {
      window.tick(this.context.nowMs());
      for (const client of toSubscribe.splice(-SUBSCRIBED_PER_TICK))
        if (client.person !== '') this.sync.subscribe(client, [...OWN_SETTINGS, BRANDING]);
    }
  }

  private heartbeat(own: AssignedClient, gateway: AttachedGateway): void {
    gateway.heardMs = this.context.nowMs();
    const frame = { type: 'gateway', assignment: own.assignment, clients: gateway.channels.size } as const;
    this.context.send({ type: 'toBalancer', frame });
    // The last confirmation may have been lost, and nothing else would ask for another.
    if (gateway.window.isFull) this.mark(gateway);
    this.sendOutbox(own, gateway);
  }

  private mark({ outbox, window }: AttachedGateway): void {
    outbox.push({ type: 'refund', channel: MARK_CHANNEL, bytes: window.mark(this.context.nowMs()) });
  }

  private sendOutbox(own: AssignedClient, gateway: AttachedGateway): void {
    const { outbox, window } = gateway;
    if (outbox.length > 0 && window.isMarkDue(this.context.nowMs())) this.mark(gateway);
    const { position, epochs } = this.context.chat;
    const cursor = { position, presenceRound: this.presence.sentRound };
    const epoch = epochs.at(position);
    const batches = inBatches(outbox.splice(0), BATCH_BYTES, bytesOfItem);
    for (const items of batches)
      this.context.sendTo(own, { type: 'relay', items, cursor, epoch, more: items !== batches.at(-1) });
  }

  private addChannel(gateway: AttachedGateway, channel: number): AssignedClient {
    this.lastAssignment -= 1;
    const client = this.context.clients.assign(this.lastAssignment, { gateway, channel });
    gateway.channels.set(channel, client);
    return client;
  }

  private resumeSessions(gateway: AttachedGateway): AssignedClient[] {
    const { chat, clients } = this.context;
    const byChannel = new Map<number, Session[]>();
    for (const session of chat.sessions.values())
      if (session.via?.gateway === gateway.session) pushTo(byChannel, session.via.channel, session);
    return [...byChannel].flatMap(([channel, [session, another]]) => {
      // Do not resume a channel that has two sessions: its client has replaced one session with the other, and only the
      // client knows which is in use. Also skip a session that is already connected to this server by another route,
      // because that session is leaving this gateway.
      if (!session?.online || another || clients.ofSession(session.id)) return [];
      const client = this.addChannel(gateway, channel);
      clients.bind(client, session.id);
      clients.open(client, session.person);
      client.device = session.device;
      client.openId = session.assignment;
      return client;
    });
  }
}
