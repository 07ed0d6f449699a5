/**
 * One gateway sends all notifications (ADR 46). If it falls silent, this marks its session as offline, so that another one takes over.
 * The usual timeout of a session, half a minute or more, is too long for an urgent message. A false alarm only duplicates notifications.
 */

import { presentSender } from '../../chat/features/notifications/push';
import { type Session, serverOf } from '../../chat/state/sessions';
import { encodeEntry } from '../../protocol/wire/batch';
import type { ServerContext } from '../state/context';

export class SenderWatch {
  /** When the sender's silence began. Time in which this server cannot observe the sender does not count. */
  private aliveMs: number;

  /** @param isServing false while this server lags, because the sender may then have moved to another server unnoticed */
  constructor(
    private readonly context: ServerContext,
    private readonly isServing: () => boolean,
  ) {
    this.aliveMs = context.nowMs();
  }

  tick(nowMs: number): void {
    const { chat, options, propose } = this.context;
    const sender = chat.sessions.get(presentSender(chat));
    this.aliveMs = sender && this.isServing() ? Math.max(this.aliveMs, this.heardMs(sender, nowMs)) : nowMs;
    if (!sender || nowMs - this.aliveMs < options.limits.server.senderSilenceMs) return;
    this.aliveMs = nowMs;
    propose([encodeEntry({ type: 'unassign', session: sender.id, assignment: sender.assignment })]);
  }

  /**
   * The time of the sender's last sign of life. The server that has its session goes by the gateway's heartbeats, and the leader by that
   * server's. Other servers cannot tell, and answer `nowMs`.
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
