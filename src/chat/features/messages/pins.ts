/**
 * Pinned messages. Any member or bot who may post in a room may pin and unpin there, and whoever may read the room may list its pins.
 *
 * The table refers to messages by index, and holds no text. Clients show a message as pinned based on its `pin` and
 * `unpin` events rather than on the table, so that this information arrives with the history.
 */

import { counted } from '../../../lib/format';
import { count, countFrom, nameOrId, record, text } from '../../../lib/schema';
import type { Request } from '../../rules/application';
import { isExempt, usedByBudget } from '../../rules/budgets';
import { aboutMessage, event, feature, query, type Result, roomCommand } from '../../rules/feature';
import { budgetOf, checkedMessage, messageIn, noSuchRoom, readableRoom, refuseInRoom } from '../../rules/preconditions';
import type { Room } from '../../state/rooms';
import { messageKey, table } from '../../state/table';
import { isConversation, roomLabel } from '../../values/names';
import { type Refusal, refuse } from '../../values/refusals';
import { nameIn } from '../../values/room-address';

/** The maximum number of pinned messages in one room. */
export const MAX_PINS_IN_ROOM = 50;
/** How many pins a person and their bots may have together. */
export const MAX_PINS_OF_ONE = 1000;
/** The maximum number of pins in the cluster. */
const MAX_PINS = 100_000;

/**
 * The pinned messages. `room` is the room's key. `author` and `by` are the numeric IDs of the people who wrote and
 * pinned the message; 0 if they have no account.
 */
export const Pins = table('pins', {
  row: record({ room: text, index: countFrom(1), author: count, by: count }),
  key: messageKey,
  indexes: { author: ({ author }) => author, by: ({ by }) => by },
  owner: ({ by }) => by,
  bounds: () => ({ rows: MAX_PINS }),
  message: (pin) => pin,
  // Erasing a person also erases their `pin` events, so the pins that they made go too.
  deleteOn: { personErased: ['author', 'by'] },
});

const pin = roomCommand('pin', { index: count }, (request, { index }, room): Result => {
  const { state, person } = request;
  const message = refusePinner(request, room) ?? checkedMessage(request, room, index);
  if ('code' in message) return message;
  if (state.table(Pins).has(messageKey(message))) return undefined;
  const refusal = refuseOneMore(request, room);
  if (refusal) return refusal;
  state.table(Pins).put({ room: room.key, index, author: message.author, by: person.number });
  return request.emit(room, { kind: 'pin', target: index });
}).publish('pin a message in its room; pinning it again has no effect');

/**
 * Unpins a message. The event is emitted even if the table has no such pin, because erasing a person erases their
 * `unpin` events, which can leave a message shown as pinned.
 */
const unpin = roomCommand('unpin', { index: count }, (request, { index }, room): Result => {
  const target = refusePinner(request, room) ?? messageIn(request, room, index);
  if (typeof target !== 'number') return target;
  request.state.table(Pins).delete(messageKey({ room: room.key, index: target }));
  return request.emit(room, { kind: 'unpin', target });
}).publish('unpin a message, whoever pinned it');

/** Anonymous users may not change pins: they could evade the quota by reconnecting. */
function refusePinner({ state, person, actor }: Request, room: Room): Refusal | undefined {
  return person.role === 'anonymous' ? refuse('anonymous-pin') : refuseInRoom(state, room, actor);
}

/** Refuses another pin if the room, the sender's budget or the cluster has too many. */
function refuseOneMore({ state, person }: Request, room: Room): Refusal | undefined {
  const table = state.table(Pins);
  if (table.ofRoom(room.key).length >= MAX_PINS_IN_ROOM)
    return refuse('room-full-of-pins', MAX_PINS_IN_ROOM, isConversation(room.key) ? '' : room.name);
  if (usedByBudget(state, Pins, person.key) >= MAX_PINS_OF_ONE && !isExempt(state, person.key))
    return refuse('too-many-pins', MAX_PINS_OF_ONE, ...budgetOf(state, person.key));
  if (table.size >= MAX_PINS) return refuse('cluster-full-of-pins', MAX_PINS);
}

/** The nick that the person had when they pinned the message. */
type Pinned = { readonly pinnedBy?: string | undefined };

const pinned = event('pin', {
  format: ({ nick, target }) => `${nick} pinned message ${target}`,
  onTarget: (_: Pinned, { nick }): Pinned => ({ pinnedBy: nick }),
  badges: ({ pinnedBy }: Pinned) =>
    pinnedBy ? [{ label: 'pinned', title: `pinned by ${pinnedBy}`, isOwn: false }] : [],
});

const unpinned = event('unpin', {
  format: ({ nick, target }) => `${nick} unpinned message ${target}`,
  onTarget: (_: Pinned): Pinned => ({ pinnedBy: undefined }),
});

const list = query('pins', {
  summary: 'the pinned messages of a room, the latest pin first',
  args: { room: nameOrId },
  row: { index: count },
  answer: (context, { room: name }) => {
    const room = readableRoom(context, name);
    // A conversation does not exist before its first message.
    if (!room) return isConversation(nameIn(name)) ? [] : noSuchRoom(name);
    const pins = context.state.table(Pins).ofRoom(room.key);
    return pins.map(({ index }) => ({ index })).reverse();
  },
  format: ({ length }, { room }) => [`${roomLabel(nameIn(room))} has ${counted(length, 'pinned message')}`],
});

export const pins = feature({
  commands: [aboutMessage(pin), unpin],
  events: [pinned, unpinned],
  queries: [list],
  tables: [Pins],
  triggers: {
    eventImported(state, { kind, author: by }, message) {
      const table = state.table(Pins);
      const fits = table.ofRoom(message.room).length < MAX_PINS_IN_ROOM && table.size < MAX_PINS;
      if (kind === 'pin' && fits && !table.has(messageKey(message))) table.put({ ...message, by });
      if (kind === 'unpin') table.delete(messageKey(message));
    },
  },
  access: { guests: ['pin', 'unpin', 'pins'] },
});
