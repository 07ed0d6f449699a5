/**
 * Retention must not silently delete something that still needs attention. When it deletes the message of a firing alert, or an urgent
 * message that nobody has acknowledged, this file posts a new message that takes over the alert or the paging (ADR 90).
 */

import { counted } from '../../../lib/format';
import type { Application } from '../../rules/application';
import { type UrgentMessage, UrgentMessages } from '../../rules/escalations';
import { isLockedOut } from '../../rules/visibility';
import { type Alert, type AlertCard, AlertCards, Alerts, SUMMARY } from '../../state/alerts';
import { type Mark, retentionOf } from '../../state/retention';
import { listenersOf, type Room } from '../../state/rooms';
import { type MessageId, messageKey } from '../../state/table';
import { VERSION_0_5 } from '../../values/cluster';
import { withoutCommand } from '../../values/ids';
import { HOUR_MS } from '../../values/limits';
import { NOTICE_SENDER_NICK } from '../../values/names';
import { shorten } from '../../values/text';
import { Pins } from '../messages/pins';
import { moveEscalation } from '../notifications/urgent';
import { EXPIRED_CONTENT, postCard, SUMMARY_CONTENT } from './card-messages';
import { HEARTBEAT_KEY } from './heartbeats';

/**
 * If a room's retention limit is shorter than this, expired alert cards and unacknowledged urgent messages are not
 * reposted. The copies would soon expire too, which would cause endless work that no rate limit covers.
 */
const MIN_REPOST_MS = HOUR_MS;

/**
 * Deletes a room's history up to `floor`. Open alerts and unacknowledged urgent messages in it are posted again, or
 * else counted in a note about what was deleted.
 */
export function expireHistory(application: Application, room: string, floor: Mark): void {
  const { state } = application;
  const expiring = <Row extends MessageId>(rows: readonly Row[]) =>
    rows.filter(({ index }) => index <= floor.index).sort((a, b) => a.index - b.index);
  const found = state.roomsByKey.get(room) as Room;
  const mayRepeat = retentionOf(state, found) >= MIN_REPOST_MS;
  const isFromMonitor = ({ cardKey, isExpired }: AlertCard) => cardKey !== SUMMARY && !isExpired;
  const open = expiring(state.table(AlertCards).ofRoom(room)).filter(({ resolvedAt }) => resolvedAt === undefined);
  const hasSender = ({ author }: AlertCard | UrgentMessage) => !isLockedOut(state, author);
  // Cards are not posted again in an archived room, where nobody could resolve them.
  const cards = found.options.includes('archived')
    ? []
    : open.filter(hasSender).filter((card) => mayRepeat || isFromMonitor(card));
  const urgent = expiring(state.table(UrgentMessages).ofRoom(room)).filter((row) => row.state !== 'acknowledged');
  const escalations = urgent.filter(hasSender).filter((row) => row.state === 'waiting' || mayRepeat);
  const ended = {
    'open alert card': open.length - cards.length,
    'unanswered urgent message': urgent.length - escalations.length,
    'pinned message': state.isEnabled(VERSION_0_5) ? expiring(state.table(Pins).ofRoom(room)).length : 0,
  };
  const firing = cards.map((card) => state.table(Alerts).find('firing', messageKey(card)));
  state.moveFloor(state.editRoom(room), floor);
  const escalationsByIndex = new Map(escalations.map((row) => [row.index, row]));
  for (const [at, card] of cards.entries()) {
    const escalation = escalationsByIndex.get(card.index);
    escalationsByIndex.delete(card.index);
    // A heartbeat's card need not be posted again: if the heartbeat is still overdue, it fires a new alert.
    if (card.cardKey === HEARTBEAT_KEY) continue;
    repostCard(application, card, firing[at] ?? []);
    if (escalation) moveEscalation(application, escalation);
  }
  for (const escalation of escalationsByIndex.values()) repostEscalation(application, escalation);
  const losses = Object.entries(ended).flatMap(([what, count]) => (count > 0 ? counted(count, what) : []));
  if (losses.length > 0) postNote(application, room, `The retention limit has deleted ${losses.join(' and ')}.`);
  for (const member of listenersOf(found)) application.onAttentionChanged(member, room);
}

function repostCard(application: Application, card: AlertCard, alerts: readonly Alert[]): void {
  const { state } = application;
  const index = (state.roomsByKey.get(card.room) as Room).messages + 1;
  // Sort the alerts, so that all servers insert them in the same order. The order in which an index lists rows changes after a restart.
  for (const alert of alerts.toSorted((a, b) => (a.key < b.key ? -1 : 1)))
    state.table(Alerts).put({ ...alert, index, label: '' });
  const author = withoutCommand(state.personNumbered(card.author)?.nick ?? NOTICE_SENDER_NICK, card.author);
  const isExpired = card.cardKey !== SUMMARY;
  const content = isExpired ? EXPIRED_CONTENT : SUMMARY_CONTENT;
  postCard(application, { ...card, index, content, isExpired }, author, '');
}

function repostEscalation(application: Application, escalation: UrgentMessage): void {
  const sender = application.state.personNumbered(escalation.author)?.nick ?? 'somebody';
  postNote(
    application,
    escalation.room,
    `An urgent message from ${sender} has expired, and nobody has acknowledged it yet.`,
  );
  moveEscalation(application, escalation);
}

function postNote(application: Application, room: string, text: string): void {
  const { state } = application;
  const message = { kind: 'message', text: shorten(text, state.limits.textBytes), bot: true } as const;
  application.addEvent(state.editRoom(room), withoutCommand(NOTICE_SENDER_NICK), message);
}
