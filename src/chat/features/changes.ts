/** Replies to, edits of and deletions of a posted message (ADR 37). */

import { count, text } from '../../lib/schema';
import type { Request } from '../application';
import { accountsOf, refuseTreeShare, totalOf } from '../budgets';
import { lineIn, notInRoom, refuseInRoom, requireOwner, roomOrConversation } from '../checks';
import type { CheckedLine } from '../events';
import { aboutLine, command, event, feature, type Happened, line, type Result } from '../feature';
import type { PersonKey } from '../ids';
import { MAX_UNERASED, MAX_UNERASED_OF_ONE } from '../limits';
import { AUDIT_ROOM, isConversation } from '../names';
import type { Refusal } from '../refusals';
import type { Room } from '../rooms';
import { excerpt, refuseText } from '../text';
import { mayRead } from '../visibility';

/** A message tracks at most this many replies, the newest ones. */
const MAX_REPLIES = 256;

/** Replaces the text of the sender's own message at `index`. */
const edit = command('edit', { room: text, index: count, text }, (request, { room: name, index, text }): Result => {
  const { application, state, person } = request;
  const room = roomOrConversation(state, person, name);
  if (!room) return notInRoom(name);
  const found = checkedLine(request, room, name, index);
  if ('code' in found) {
    // The refused edit has put text into the log that probably resembles the deleted message, so another erasure is needed.
    if (request.checked.some((one) => one.room === room.key && one.index === index)) state.unerased.hasCopies = true;
    return found;
  }
  if (found.author !== person.number || !found.isText) return notYours(found, 'edit');
  return (
    refuseText(text, state.limits) ??
    refuseInRoom(application, person.key, state.editRoom(room.key)) ??
    request.emit(room, { kind: 'edit', target: found.index, text })
  );
});

/** Deletes a message. Authors may delete any of their messages that they can read, even if they are muted or have left the room. */
const deleteLine = command('delete', { room: text, index: count }, (request, { room: name, index }): Result => {
  const { state, person } = request;
  const room = state.roomsByKey.get(state.resolveRoom(person.key, name) ?? '');
  if (!room || !mayRead(state, person.key, room.key)) return notInRoom(name);
  const found = checkedLine(request, room, name, index);
  if ('code' in found) return found;
  if (found.author !== person.number) {
    if (isConversation(room.key) || room.key === AUDIT_ROOM) return notYours(found, 'delete');
    const refusal = requireOwner(state, room, person.key, "delete other people's lines");
    if (refusal) return refusal;
  }
  if (!hasRoomToDelete(request)) {
    return { code: 'list-full', message: 'too many deleted lines wait to be erased; try again in a minute' };
  }
  state.unerased.addLine({ room: room.key, index: found.index, position: found.position, by: person.number });
  for (const table of state.tables) table.onLineDeleted?.(room.key, found.index);
  return request.emit(room, { kind: 'delete', target: found.index });
});

/** Whether the limits on deleted messages that await erasure from disk allow this person one more deletion. */
function hasRoomToDelete({ application, state, person }: Request): boolean {
  const { unerased, people } = state;
  const usedBy = (account: PersonKey) => unerased.countOf(people.get(account)?.number ?? 0);
  const table = {
    name: 'deletions',
    code: 'list-full',
    capacity: MAX_UNERASED,
    used: unerased.lineCount,
    usedBy,
  } as const;
  return (
    table.used < table.capacity &&
    totalOf(accountsOf(state, person.key), usedBy) < MAX_UNERASED_OF_ONE &&
    !refuseTreeShare(application, person.key, table)
  );
}

/** The message that a command names, as the session's server looked it up before proposing the command. */
function checkedLine({ state, checked }: Request, room: Room, name: string, index: number): CheckedLine | Refusal {
  if (index === 0) return { code: 'no-such-line', message: 'name the line by its index, from 1 on' };
  const kept = lineIn(room, name, index);
  if (typeof kept !== 'number') return kept;
  const found = checked.find((one) => one.room === room.key && one.index === index);
  const which = `line ${index} of ${excerpt(name)}`;
  if (!found) return { code: 'no-such-line', message: `${which} cannot be read now; try again` };
  const isGone = found.isDeleted || state.unerased.hasLine(room.key, index);
  return isGone ? { code: 'no-such-line', message: `${which} was deleted` } : found;
}

function notYours({ index }: CheckedLine, what: string): Refusal {
  return { code: 'not-author', message: `you can only ${what} what you wrote, and line ${index} is not that` };
}

type Deleted = { readonly deleted?: true };
type Edited = { readonly edited?: boolean };
/** The indexes of the replies to a message. */
type Answered = { readonly replies?: readonly number[] };

/** The field values that turn a message into a tombstone when it is deleted. */
export const DELETED = {
  text: '',
  deleted: true,
  edited: undefined,
  reactions: undefined,
  tags: undefined,
  file: undefined,
} as const;

export const changes = feature({
  commands: [aboutLine(edit), aboutLine(deleteLine)],
  events: [
    event('edit', {
      format: ({ nick, target, text }) => `${nick} edited line ${target}: ${text}`,
      onTarget: (_: Edited, { text }: Happened): Edited => ({ edited: true, ...{ text } }),
    }),
    event('delete', {
      format: ({ nick, target }) => `${nick} deleted line ${target}`,
      onTarget: (_: Deleted): Deleted => DELETED,
      outlivesTarget: true,
    }),
    // The tombstone that replaces a deleted message in the history. Never in the log.
    line('deleted', 'posted', {}),
    // The entry that links a reply to its parent message in the history's index. Never in the log.
    event('reply', {
      details: { line: count },
      format: ({ nick, target }) => `${nick} replied to line ${target}`,
      onTarget: ({ replies = [] }: Answered, { line }): Answered => ({
        replies: replies.includes(line) ? replies : [...replies, line].slice(-MAX_REPLIES),
      }),
      badges: ({ replies = [] }: Answered) => {
        const label = replies.length === 1 ? '1 reply' : `${replies.length} replies`;
        return replies.length === 0 ? [] : [{ label, title: label, isOwn: false }];
      },
      outlivesTarget: true,
    }),
  ],
});
