/**
 * Retention must not silently delete something that still needs attention. When it deletes the message of a firing alert, or an urgent
 * message that nobody has acknowledged, this file posts a new message that takes over the alert or the paging (ADR 90).
 * The same is done if somebody deletes a card that pages.
 */

import { counted } from '../../../lib/format';
import type { Application } from '../../rules/application';
import { type UrgentMessage, UrgentMessages } from '../../rules/escalations';
import { trustedGroupOf } from '../../rules/paging-rights';
import { isLockedOut } from '../../rules/visibility';
import { type AlertCard, AlertCards, Alerts, SUMMARY } from '../../state/alerts';
import { PagingCards, TrackedAlerts } from '../../state/paging';
import { type Mark, retentionOf } from '../../state/retention';
import { listenersOf, type Room } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import { type MessageId, messageKey } from '../../state/table';
import { HEARTBEAT_KEY } from '../../values/alerts';
import type { Card } from '../../values/cards';
import { withoutCommand } from '../../values/ids';
import { HOUR_MS } from '../../values/limits';
import { NOTICE_SENDER_NICK } from '../../values/names';
import { shorten } from '../../values/text';
import { Pins } from '../messages/pins';
import { review } from '../on-call/escalation';
import { moveEscalation } from '../on-call/urgent';
import { movePages } from '../outbox/queue';
import { DELETED_CONTENT, EXPIRED_CONTENT, postCard, SUMMARY_CONTENT } from './card-messages';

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
  // Other cards than those that must page are not posted again in an archived room, where nobody could resolve them.
  const isWorthIt = (card: AlertCard) => !found.options.includes('archived') && (mayRepeat || isFromMonitor(card));
  const cards = open.filter(hasSender).filter((card) => isWorthIt(card) || mustPage(state, card));
  const isOfController = (row: UrgentMessage) => state.table(PagingCards).ofMessage(row).length > 0;
  const urgent = expiring(state.table(UrgentMessages).ofRoom(room)).filter(
    (row) => row.state !== 'acknowledged' && !isOfController(row),
  );
  const escalations = urgent.filter(hasSender).filter((row) => row.state === 'waiting' || mayRepeat);
  const ended = {
    'open alert card': open.length - cards.length,
    'unanswered urgent message': urgent.length - escalations.length,
    'pinned message': state.isPastFormat(20) ? expiring(state.table(Pins).ofRoom(room)).length : 0,
  };
  const saved = cards.map((card) => rowsOf(state, card));
  state.moveFloor(state.editRoom(room), floor);
  const escalationsByIndex = new Map(escalations.map((row) => [row.index, row]));
  for (const rows of saved) {
    const { card } = rows;
    const escalation = escalationsByIndex.get(card.index);
    escalationsByIndex.delete(card.index);
    // The card of a heartbeat that pages nobody need not be posted again: if it is still overdue, it fires a new alert.
    if (card.cardKey === HEARTBEAT_KEY && !rows.paging) continue;
    repostCard(application, rows, EXPIRED_CONTENT);
    if (escalation) moveEscalation(application, escalation);
  }
  movePaging(application, saved);
  for (const escalation of escalationsByIndex.values()) repostEscalation(application, escalation);
  const losses = Object.entries(ended).flatMap(([what, count]) => (count > 0 ? counted(count, what) : []));
  if (losses.length > 0) postNote(application, room, `The retention limit has deleted ${losses.join(' and ')}.`);
  for (const member of listenersOf(found)) application.onAttentionChanged(member, room);
}

/** Whether the loss of a card would end the pages of Synod or of a trusted webhook, now or when its owner's time is up. */
function mustPage(state: ChatState, card: AlertCard): boolean {
  const isTrusted = card.author === 0 || trustedGroupOf(state, card.author) !== undefined;
  return isTrusted && card.resolvedAt === undefined && state.table(PagingCards).ofMessage(card).length > 0;
}

/** Collects the rows that are deleted with a card's message, and that its replacement needs. */
function rowsOf(state: ChatState, card: AlertCard) {
  // Sort the alerts, so that all servers insert them in the same order. The order in which an index lists rows changes after a restart.
  const byKey = (a: { key: string }, b: { key: string }) => (a.key < b.key ? -1 : 1);
  const alerts = state.table(Alerts).find('firing', messageKey(card)).sort(byKey);
  const tracked = state
    .table(TrackedAlerts)
    .ofMessage(card)
    .filter(({ isFiring }) => isFiring)
    .sort(byKey);
  const [paging] = state.table(PagingCards).ofMessage(card);
  const [page] = state.table(UrgentMessages).ofMessage(card);
  return { card, alerts, tracked, paging, recipients: page?.state === 'waiting' ? page.called : [] };
}

/**
 * Call this before a command that may delete these messages.
 * @returns a function to call after the command, which replaces the deleted cards that must page
 */
export function watchDeletion(application: Application, messages: readonly MessageId[]): () => void {
  const { state } = application;
  const cards = messages.flatMap((one) => state.table(AlertCards).ofMessage(one));
  const saved = [...new Set(cards)].filter((card) => mustPage(state, card)).map((card) => rowsOf(state, card));
  return () => {
    const deleted = saved.filter(({ card }) => !state.table(AlertCards).has(AlertCards.key(card)));
    for (const rows of deleted) repostCard(application, rows, DELETED_CONTENT);
    movePaging(application, deleted);
  };
}

function repostCard(application: Application, rows: ReturnType<typeof rowsOf>, placeholder: Card): void {
  const { state } = application;
  const { card, alerts, tracked, paging } = rows;
  const index = (state.roomsByKey.get(card.room) as Room).messages + 1;
  for (const alert of alerts) state.table(Alerts).put({ ...alert, index, label: '' });
  const author = withoutCommand(state.personNumbered(card.author)?.nick ?? NOTICE_SENDER_NICK, card.author);
  const isExpired = card.cardKey !== SUMMARY;
  const content = isExpired ? placeholder : SUMMARY_CONTENT;
  postCard(application, { ...card, index, content, isExpired }, author, '');
  for (const alert of tracked) state.table(TrackedAlerts).put({ ...alert, index });
  if (paging) state.table(PagingCards).put({ ...paging, index, shown: '' });
}

/**
 * Lets reposted cards carry the pages of the deleted ones, so that nobody is paged again now. Call it when all of them are
 * reposted, because one page may cover several.
 */
function movePaging(application: Application, saved: readonly ReturnType<typeof rowsOf>[]): void {
  const { state } = application;
  const table = state.table(PagingCards);
  const moved = saved.filter(({ paging }) => paging);
  for (const { card, recipients } of moved.filter(({ card, paging }) => paging?.paged?.carrier === card.index)) {
    const { room, index, position } = state.table(AlertCards).get(AlertCards.key(card)) as AlertCard;
    for (const one of table.find('author', card.author))
      if (one.room === room && one.paged?.carrier === card.index)
        table.put({ ...one, paged: { ...one.paged, carrier: index } });
    for (const { key } of recipients.flatMap((one) => state.personNumbered(one) ?? []))
      movePages(state, key, card, { room, index, position });
  }
  const cards = moved.map(({ card }) => table.get(AlertCards.key(card)));
  review(application, cards);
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
