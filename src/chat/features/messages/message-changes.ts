/** Replies to, edits of and deletions of a posted message (ADR 37). */

import { count, listOf, nameOrId, text } from '../../../lib/schema';
import type { Request } from '../../rules/application';
import { accountsOf, usedByBudget } from '../../rules/budgets';
import {
  aboutMessage,
  command,
  event,
  feature,
  listed,
  messageKind,
  query,
  type Result,
  roomCommand,
} from '../../rules/feature';
import { checkedMessage, notInRoom, refuseResponse, requireModerator } from '../../rules/preconditions';
import { mayRead } from '../../rules/visibility';
import { AlertCards } from '../../state/alerts';
import { bytesOfEdit, DeletedMessages, ReplacedTexts, stretchOf } from '../../state/erasure';
import { type Room, Rooms } from '../../state/rooms';
import { CARD_DETAILS, type CardDetails } from '../../values/alerts';
import type { Card } from '../../values/cards';
import type { CheckedMessage, EventRun } from '../../values/events';
import type { PersonKey } from '../../values/ids';
import {
  MAX_EDIT_BYTES,
  MAX_EDIT_BYTES_OF_ONE,
  MAX_EDITED_STRETCHES,
  MAX_QUERIED_ROOMS,
  MAX_UNERASED,
  MAX_UNERASED_OF_ONE,
} from '../../values/limits';
import { AUDIT_ROOM, isConversation } from '../../values/names';
import { MENTION_DETAILS } from '../../values/notified';
import { refuse } from '../../values/refusals';
import { formatReplyCount, REPLY_DETAILS, THREAD_SUMMARY, type ThreadSummary, withReply } from '../../values/replies';
import { refuseText } from '../../values/text';

/** A message tracks at most this many replies, the newest ones. */
const MAX_REPLIES = 256;

const edit = roomCommand(
  'edit',
  { index: count, text },
  (request, { index, text }, room): Result => applyEdit(request, room, index, text),
);

/**
 * Replaces the content of one of the sender's messages.
 * @param cards the new cards, from which `text` was derived; if omitted, the message becomes plain text
 */
export function applyEdit(request: Request, room: Room, index: number, text: string, cards?: readonly Card[]): Result {
  const { application, state, person, actor } = request;
  const found = checkedMessage(request, room, index);
  if ('code' in found) {
    // Even a refused edit stays in the log. This edit is for a deleted message, and its text probably resembles the
    // deleted text, so schedule an erasure from disk.
    if (request.checked.some((one) => one.room === room.key && one.index === index)) state.unerased.hasCopies = true;
    return found;
  }
  if (found.author !== person.number || !found.isText) return refuse('not-author', 'edit', found.index);
  if (state.table(AlertCards).ofMessage(found).length > 0) return refuse('alert-not-edited');
  const content = cards ? text + JSON.stringify(cards) : text;
  const refusal =
    refuseText(text, state.limits) ?? refuseResponse(state, room, actor) ?? refuseCostlyEdit(request, found, content);
  if (refusal) return refusal;
  request.emit(room, { kind: 'edit', target: found.index, text, cards });
  const { position: latest, details = '' } = application.runs.at(-1) as EventRun;
  state.unerased.addReplaced({
    room: room.key,
    index,
    position: found.position,
    latest,
    by: person.number,
    text,
    details,
  });
}

/**
 * Refuses an edit if too many are waiting for the next erasure. This bounds the memory for their texts, and the number
 * of segment files that the erasure must rewrite.
 */
function refuseCostlyEdit({ state, person }: Request, message: CheckedMessage, text: string): Result {
  const { unerased, people } = state;
  const edits = state.table(ReplacedTexts);
  const stretchesOf = (account: PersonKey) => edits.customIndex.byEditor.get(people.get(account)?.number ?? -1)?.keys();
  const stretches = new Set(accountsOf(state, person.key).flatMap((one) => [...(stretchesOf(one) ?? [])]));
  const needed = bytesOfEdit({ text, details: '' }) - bytesOfEdit(unerased.replacedAt(message.room, message.index));
  const fits =
    stretches.add(stretchOf(message.position)).size <= MAX_EDITED_STRETCHES &&
    edits.used + needed <= MAX_EDIT_BYTES &&
    usedByBudget(state, ReplacedTexts, person.key) + needed <= MAX_EDIT_BYTES_OF_ONE;
  return fits ? undefined : refuse('too-many-edits');
}

/** Authors may delete any of their messages that they can read, even if they are muted or have left the room. */
const deleteMessage = command('delete', { room: nameOrId, index: count }, (request, { room: name, index }): Result => {
  const { state, person, actor } = request;
  const room = state.roomsByKey.get(state.resolveRoom(person.key, name) ?? '');
  if (!room || !mayRead(state, actor, room.key)) return notInRoom(name);
  const found = checkedMessage(request, room, index);
  if ('code' in found) return found;
  if (found.author !== person.number) {
    if (isConversation(room.key) || room.key === AUDIT_ROOM) return refuse('not-author', 'delete', found.index);
    const refusal = requireModerator(state, room, actor, 'delete-messages');
    if (refusal) return refusal;
  }
  if (!hasCapacityToDelete(request)) return refuse('too-many-deletions');
  state.table(DeletedMessages).put({ room: room.key, index: found.index, position: found.position, by: person.number });
  state.trigger('messageDeleted', found);
  return request.emit(room, { kind: 'delete', target: found.index });
}).publish('delete a message, and erase it from all servers');

/** Whether the limits on deleted messages that await erasure from disk allow this person one more deletion. */
function hasCapacityToDelete({ state, person }: Request): boolean {
  return (
    state.table(DeletedMessages).size < MAX_UNERASED &&
    usedByBudget(state, DeletedMessages, person.key) < MAX_UNERASED_OF_ONE
  );
}

/**
 * Edits and deletions are sent only to a room's members. Clients that read a room without joining it use this query to
 * learn that their copies of its messages may be outdated.
 */
const revisions = query('revisions', {
  summary:
    'for the rooms with these IDs that you may read, without conversations: the position of the last edit or deletion and of the latest event, and the last expired index',
  args: { ids: listOf(count, MAX_QUERIED_ROOMS) },
  row: { id: count, name: text, topic: text, position: count, latest: count, floor: count },
  abridged: 'topic',
  answer: ({ state, actor }, { ids }) =>
    ids
      .flatMap((id) => state.table(Rooms).first('id', id) ?? [])
      .filter(({ key }) => !isConversation(key) && mayRead(state, actor, key))
      .map(({ id, name, topic, lastRevision: position, lastPosition: latest, floor }) => {
        return { id, name, topic, position, latest, floor: floor.index };
      }),
  format: (rows) => listed('last revisions', rows, ({ name, position }) => `${name}: ${position}`),
});

type Deleted = { readonly deleted?: true };
type Edited = CardDetails & { readonly edited?: boolean };
/** The indexes of the replies to a message. */
type Replied = { readonly replies?: readonly number[] | undefined };
type Summarized = { readonly thread?: ThreadSummary | undefined };

/** The field values that turn a message into a tombstone when it is deleted. */
export const DELETED = {
  text: '',
  deleted: true,
  edited: undefined,
  reactions: undefined,
  tags: undefined,
  file: undefined,
  mentions: undefined,
  groups: undefined,
  cards: undefined,
  alert: undefined,
  urgent: undefined,
  urgency: undefined,
  everyone: undefined,
  notifies: undefined,
} as const;

export const messageChanges = feature({
  commands: [aboutMessage(edit), aboutMessage(deleteMessage)],
  queries: [revisions],
  events: [
    event('edit', {
      details: { ...MENTION_DETAILS, ...CARD_DETAILS },
      format: ({ nick, target, text }) => `${nick} edited message ${target}: ${text}`,
      // An edit that only changes an alert's state does not mark the message as edited, and does not change whom it
      // notifies.
      onTarget: (_: Edited, { text, mentions, groups, everyone, notifies, cards, alert }): Edited => ({
        ...{ text, mentions, groups, cards, alert },
        ...(!alert && { edited: true, everyone, notifies }),
      }),
    }),
    event('delete', {
      format: ({ nick, target }) => `${nick} deleted message ${target}`,
      onTarget: (_: Deleted): Deleted => DELETED,
      outlivesTarget: true,
    }),
    // The tombstone that replaces a deleted message in the history. Never in the log.
    messageKind('deleted', 'posted', REPLY_DETAILS),
    // In the history's index, this event links a reply to the first message of its thread. It never appears in the log.
    event('reply', {
      details: { replyIndex: count },
      format: ({ nick, target }) => `${nick} replied to message ${target}`,
      onTarget: (
        { replies = [], thread }: Replied & Summarized,
        { replyIndex, nick, author, time = 0 },
      ): Replied & Summarized => ({
        thread: withReply(thread, { index: replyIndex, nick, author, time }),
        replies: replies.includes(replyIndex) ? replies : [...replies, replyIndex].slice(-MAX_REPLIES),
      }),
      outlivesTarget: true,
    }),
    // A thread's summary, such as its reply count, which a server adds to a page of history. It is needed because a page includes only the
    // latest `reply` events, and it replaces the summary that a client has computed from those. It is never stored.
    event('thread', {
      details: THREAD_SUMMARY,
      format: ({ target, count }) => `message ${target} has ${formatReplyCount(count)}`,
      onTarget: (_: Summarized, { count, nicks, repliers, lastTime, lastIndex }): Summarized => ({
        thread: { count, nicks, repliers, lastTime, lastIndex },
      }),
      badges: ({ thread }: Summarized) => {
        const label = thread && formatReplyCount(thread.count);
        return label ? [{ label, title: label, isOwn: false, opensThread: true }] : [];
      },
      outlivesTarget: true,
    }),
  ],
  access: { guests: ['edit', 'delete', 'revisions'] },
});
