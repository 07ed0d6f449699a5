/**
 * Watches the gateways that send notifications (ADR 46). If one falls silent, its session is marked as offline,
 * so that another gateway takes over. The usual session timeout, half a minute or more, is too long for an urgent
 * message. Replacing a gateway that is in fact alive only causes duplicate notifications.
 *
 * If a balancer has failed together with the gateway's server, a whole host is gone, and most likely the gateway with it.
 * The leader then waits only as long as a gateway that runs elsewhere needs to move to another server.
 */

import { senderOf } from '../../chat/features/outbox/senders';
import { type Session, serverOf } from '../../chat/state/sessions';
import { CHANNEL_NAMES } from '../../chat/values/outbox';
import { encodeEntry } from '../../protocol/wire/batch';
import type { ServerContext } from '../state/context';

export class SenderWatch {
  /** When each sending gateway was last known to be alive. Time during which this server cannot observe it does not count as silence. */
  private aliveMs = new Map<string, number>();

  /**
   * @param isServing returns false while this server lags behind the log. Silence does not count then, because the
   * gateway may have moved to another server without this server knowing
   */
  constructor(
    private readonly context: ServerContext,
    private readonly isServing: () => boolean,
    private readonly balancers: { isAnySilentFor(ms: number): boolean },
  ) {}

  tick(nowMs: number): void {
    const { chat, options, propose } = this.context;
    const { senderMoveMs, senderSilenceMs } = options.limits.server;
    const before = this.aliveMs;
    this.aliveMs = new Map();
    if (!this.isServing()) return;
    for (const sender of new Set(
      CHANNEL_NAMES.flatMap((channel) => chat.sessions.get(senderOf(chat, channel)) ?? []),
    )) {
      const aliveMs = Math.max(before.get(sender.id) ?? nowMs, this.heardMs(sender, nowMs));
      const patienceMs = this.hasHostFailed(sender, nowMs) ? senderMoveMs : senderSilenceMs;
      if (nowMs - aliveMs < patienceMs) this.aliveMs.set(sender.id, aliveMs);
      else propose([encodeEntry({ type: 'unassign', session: sender.id, assignment: sender.assignment })]);
    }
  }

  /**
   * Whether the gateway's server has closed its connection or has long been silent, and a balancer has stopped answering
   * too. The server's silence before an election counts here.
   */
  private hasHostFailed({ id }: Session, nowMs: number): boolean {
    const { chat, options, view } = this.context;
    const server = view().peers.find((peer) => peer.id === serverOf(chat.sessions, id));
    const { senderMoveMs, senderSilenceMs } = options.limits.server;
    if (!server || !this.balancers.isAnySilentFor(senderMoveMs)) return false;
    return !server.connected || nowMs - server.lastHeardMs >= senderSilenceMs;
  }

  /**
   * When the sending gateway last showed that it is alive. The server that holds its session uses the gateway's
   * heartbeats, and the leader uses that server's heartbeats. Any other server cannot tell, and returns `nowMs`.
   */
  private heardMs({ id }: Session, nowMs: number): number {
    const { chat, clients, options, view } = this.context;
    const server = serverOf(chat.sessions, id);
    if (server === options.id) {
      const client = clients.ofSession(id);
      return client ? (client.via?.gateway.heardMs ?? nowMs) : Number.NEGATIVE_INFINITY;
    }
    const { role, peers } = view();
    if (role !== 'leader') return nowMs;
    return peers.find((peer) => peer.id === server && peer.clients > 0)?.lastHeardMs ?? Number.NEGATIVE_INFINITY;
  }
}
