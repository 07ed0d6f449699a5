/** Formats a push notification for an IRC client. The payload is one IRC line. */

import { shorten } from '../../chat/values/text';
import type { MessageEvent } from '../../client/session/events';
import type { EndedNotification } from '../../protocol/wire/outbox';
import type { Notification } from '../channels/channel';
import { messageOf, type PushMessage } from '../channels/web-push/web-message';
import { GatewayCache } from './cache';
import { idOfMessage } from './ids';
import { bytesLeft, formatMessage } from './message';
import { ircText, isTwoPersonConversation, targetOf, timeText } from './relay';

/** An empty cache. The client may use another gateway, so pushes must not depend on this gateway's cached profiles. */
const EMPTY_CACHE = new GatewayCache();

/**
 * Formats a push notification as one IRC line.
 * @param server the name of the gateway
 */
export function ircMessage(push: Notification, server: string): PushMessage {
  const { keys, nick, ended } = push;
  const message = messageOf(push);
  if (message) return { payload: payloadOf(message, nick), ended: ended.map(({ position }) => position) };
  const isReportable = ({ why }: EndedNotification) =>
    why === 'read' || (why === 'deleted' && keys?.form === 'irc-redact');
  const last = ended.findLast(isReportable);
  // Select the ended notifications that count as handled by this push. A push holds only one IRC line: a REDACT for one deleted message,
  // or a MARKREAD for one room. A notification that would need a second line is left for a later push.
  const isCovered = (one: EndedNotification) =>
    !isReportable(one) || one === last || (one.why === 'read' && last?.why === 'read' && one.room === last.room);
  const positions = ended.filter(isCovered).map(({ position }) => position);
  if (!last) return { payload: '', ended: positions };
  const [command, what] =
    last.why === 'read' ? ['MARKREAD', `timestamp=${timeText(last.time)}`] : ['REDACT', idOfMessage(last, last.index)];
  return { payload: formatMessage({ source: server, command, params: [targetOf(last.room), what] }), ended: positions };
}

function payloadOf(message: MessageEvent, reader: string): string {
  const { room, index, time, action, notice, invitation } = message;
  const tags = { msgid: idOfMessage(message, index), time: timeText(time) };
  const source = EMPTY_CACHE.sourceOf(message);
  const target = isTwoPersonConversation(room) ? reader : targetOf(room);
  if (invitation !== undefined)
    return formatMessage({ tags, source, command: 'INVITE', params: [target, `#${invitation}`] });
  const command = notice ? 'NOTICE' : 'PRIVMSG';
  const params = (text: string) => [target, action ? `\u0001ACTION ${text}\u0001` : text];
  const text = shorten(ircText(message), bytesLeft(source, command, params('')));
  return formatMessage({ tags, source, command, params: params(text) });
}
