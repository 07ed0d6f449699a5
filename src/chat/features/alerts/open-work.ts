/** Alerts that fire and urgent messages that nobody has acknowledged go on in a new message when retention deletes theirs (ADR 90). */

import type { Application } from '../../rules/application';
import { type UrgentMessage, UrgentMessages } from '../../rules/urgent-calls';
import { type Alert, type AlertCard, AlertCards, Alerts, SUMMARY } from '../../state/alerts';
import { type Mark, retentionOf } from '../../state/retention';
import type { Room } from '../../state/rooms';
import { type MessageId, messageKey } from '../../state/table';
import { withoutCommand } from '../../values/ids';
import { HOUR_MS } from '../../values/limits';
import { NOTICE_SENDER_NICK } from '../../values/names';
import { shorten } from '../../values/text';
import { moveCall } from '../notifications/urgent';
import { EXPIRED_CONTENT, postCard, SUMMARY_CONTENT } from './card-messages';
import { HEARTBEAT_KEY } from './heartbeats';

/** Under a shorter retention, what nobody repeats is not posted again and again: that would be work without end or payer. */
const MIN_REPOST_MS = HOUR_MS;

/** Deletes a room's history up to `floor`, and posts a new message for each thing in it that is still open. */
export function expireHistory(application: Application, room: string, floor: Mark): void {
  const { state } = application;
  const expiring = <Row extends MessageId>(rows: readonly Row[]) =>
    rows.filter(({ index }) => index <= floor.index).sort((a, b) => a.index - b.index);
  const found = state.roomsByKey.get(room) as Room;
  const mayRepeat = retentionOf(state, found) >= MIN_REPOST_MS;
  const isFromMonitor = ({ cardKey, content }: AlertCard) =>
    cardKey !== SUMMARY && content.title !== EXPIRED_CONTENT.title;
  // Nobody could resolve a card in an archived room.
  const open = found.options.includes('archived') ? [] : expiring(state.table(AlertCards).ofRoom(room));
  const cards = open.filter((card) => card.resolvedAt === undefined && (mayRepeat || isFromMonitor(card)));
  const calls = expiring(state.table(UrgentMessages).ofRoom(room)).filter(
    (row) => row.state === 'waiting' || (row.state === 'unanswered' && mayRepeat),
  );
  const firing = cards.map((card) => state.table(Alerts).find('firing', messageKey(card)));
  state.moveFloor(state.editRoom(room), floor);
  const callsByIndex = new Map(calls.map((row) => [row.index, row]));
  for (const [at, card] of cards.entries()) {
    const call = callsByIndex.get(card.index);
    callsByIndex.delete(card.index);
    // An overdue heartbeat fires again by itself.
    if (card.cardKey === HEARTBEAT_KEY) continue;
    repostCard(application, card, firing[at] ?? []);
    if (call) moveCall(application, call);
  }
  for (const call of callsByIndex.values()) repostCall(application, call);
}

function repostCard(application: Application, card: AlertCard, alerts: readonly Alert[]): void {
  const { state } = application;
  const index = (state.roomsByKey.get(card.room) as Room).messages + 1;
  // An index lists rows in another order after a restart, and all servers must insert them in the same one.
  for (const alert of alerts.toSorted((a, b) => (a.key < b.key ? -1 : 1)))
    state.table(Alerts).put({ ...alert, index, label: '' });
  const author = withoutCommand(state.personNumbered(card.author)?.nick ?? NOTICE_SENDER_NICK, card.author);
  const content = card.cardKey === SUMMARY ? SUMMARY_CONTENT : EXPIRED_CONTENT;
  postCard(application, { ...card, index, content }, author, '');
}

function repostCall(application: Application, call: UrgentMessage): void {
  const { state } = application;
  const sender = state.personNumbered(call.author)?.nick ?? 'somebody';
  const text = `An urgent message from ${sender} has expired, and nobody has acknowledged it yet.`;
  const message = { kind: 'message', text: shorten(text, state.limits.textBytes), bot: true } as const;
  application.addEvent(state.editRoom(call.room), withoutCommand(NOTICE_SENDER_NICK), message);
  moveCall(application, call);
}
