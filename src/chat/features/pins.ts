/**
 * Pinned messages. Any member or bot who may post in a room may pin and unpin there, and whoever may read the room may list its pins.
 *
 * The table names messages by index and holds no text. The mark on a message comes from the events `pin` and `unpin` instead, so
 * that it arrives with the history.
 */

import { counted } from '../../lib/format';
import { addCount } from '../../lib/multimap';
import { count, type Of, record, SchemaError, text } from '../../lib/schema';
import {
  budgetOf,
  checkedMessage,
  messageIn,
  noSuchRoom,
  notInRoom,
  readableRoom,
  refuseInRoom,
  roomOrConversation,
} from '../access/preconditions';
import type { Request } from '../application';
import { aboutMessage, command, event, feature, query, type Result } from '../feature';
import type { PersonKey } from '../ids';
import { isConversation, roomLabel } from '../names';
import { accountsOf, isExempt, totalOf } from '../quotas/budgets';
import { type Refusal, refuse } from '../refusals';
import type { Mark } from '../rooms/retention';
import { maxRoomKeyUnits, type Room } from '../rooms/rooms';
import type { ChatState } from '../state/state';
import type { ImportedEvent, ImportedMessage, Table, TableFormat } from '../state/table';

/** The maximum number of pinned messages in one room. */
export const MAX_PINS_IN_ROOM = 50;
/** How many pins a person and their bots may have together. */
export const MAX_PINS_OF_ONE = 1000;
/** The maximum number of pins in the cluster. */
const MAX_PINS = 100_000;

/** `room`: the room's key. `author` and `by`: the numbers of the people who wrote and pinned the message; 0 for no account. */
const Pin = record({ room: text, index: count, author: count, by: count });
type Pin = Of<typeof Pin>;

export class Pins implements Table<Pin> {
  static readonly format: TableFormat<Pin> = {
    name: 'pins',
    row: Pin,
    check({ room, index }, snapshot) {
      snapshot.once('pin', `${index} ${room}`);
      if (index === 0 || index > snapshot.messagesOf(room))
        throw new SchemaError('the snapshot has a pin of a message that does not exist');
    },
    bounds: (limits) => ({ 'pins.room': maxRoomKeyUnits(limits) }),
  };

  /** The pins of each room, in the order in which they were made. */
  private readonly byRoom = new Map<string, readonly Pin[]>();
  private readonly countsByPinner = new Map<number, number>();
  size = 0;

  constructor(private readonly state: ChatState) {}

  rows(): readonly Pin[] {
    return [...this.byRoom.values()].flat();
  }

  restore(rows: readonly Pin[]): void {
    for (const pin of rows) this.put(pin);
  }

  of(room: string): readonly Pin[] {
    return this.byRoom.get(room) ?? [];
  }

  has(room: string, index: number): boolean {
    return this.of(room).some((pin) => pin.index === index);
  }

  /** How many of the pins a person made. @param by the person's numeric ID */
  countOf(by: number): number {
    return this.countsByPinner.get(by) ?? 0;
  }

  add(pin: Pin): void {
    this.put(pin);
    this.state.note(`pin ${pin.room} ${pin.index} ${pin.author} ${pin.by}`);
  }

  remove(room: string, index: number): void {
    this.removeWhere(room, (pin) => pin.index === index);
  }

  onMessageDeleted(room: string, index: number): void {
    this.remove(room, index);
  }

  /** Erasing a person also erases their `pin` events, so the pins that they made go too. */
  onPersonErased(person: number): void {
    for (const room of this.byRoom.keys())
      this.removeWhere(room, ({ author, by }) => author === person || by === person);
  }

  /** Unpins the messages that retention has deleted. Deleting a room calls this too, for all of its messages. */
  onFloorMoved(room: string, floor: Mark): void {
    this.removeWhere(room, ({ index }) => index <= floor.index);
  }

  onRoomRemoved(room: string): void {
    this.removeWhere(room, () => true);
  }

  onEventImported({ kind, room, author: by }: ImportedEvent, { index, author }: ImportedMessage): void {
    const fits = this.of(room).length < MAX_PINS_IN_ROOM && this.size < MAX_PINS;
    if (kind === 'pin' && fits && !this.has(room, index)) this.add({ room, index, author, by });
    if (kind === 'unpin') this.remove(room, index);
  }

  private put(pin: Pin): void {
    this.byRoom.set(pin.room, [...this.of(pin.room), pin]);
    this.addToCounts(pin, 1);
  }

  private removeWhere(room: string, isRemoved: (pin: Pin) => boolean): void {
    const removed = this.of(room).filter(isRemoved);
    if (removed.length === 0) return;
    const kept = this.of(room).filter((pin) => !isRemoved(pin));
    if (kept.length > 0) this.byRoom.set(room, kept);
    else this.byRoom.delete(room);
    for (const pin of removed) {
      this.addToCounts(pin, -1);
      this.state.note(`no pin ${room} ${pin.index}`);
    }
  }

  private addToCounts({ by }: Pin, change: number): void {
    this.size += change;
    addCount(this.countsByPinner, by, change);
  }
}

/** Pins the message at `index`. It has no effect if the message is pinned already. */
const pin = command('pin', { room: text, index: count }, (request, { room: name, index }): Result => {
  const { state, person } = request;
  const room = roomToPinIn(request, name);
  if ('code' in room) return room;
  const message = checkedMessage(request, room, name, index);
  if ('code' in message) return message;
  if (message.position <= state.unerased.erasedThrough(message.author)) return refuse('message-deleted', index, name);
  if (state.table(Pins).has(room.key, index)) return undefined;
  const refusal = refuseOneMore(request, room);
  if (refusal) return refusal;
  state.table(Pins).add({ room: room.key, index, author: message.author, by: person.number });
  return request.emit(room, { kind: 'pin', target: index });
});

/**
 * Unpins the message at `index`, whoever pinned it. The event is emitted even if the table has no such pin: erasing a person also
 * erases their `unpin` events, which can leave a message marked as pinned.
 */
const unpin = command('unpin', { room: text, index: count }, (request, { room: name, index }): Result => {
  const room = roomToPinIn(request, name);
  if ('code' in room) return room;
  const target = messageIn(room, name, index);
  if (typeof target !== 'number') return target;
  request.state.table(Pins).remove(room.key, target);
  return request.emit(room, { kind: 'unpin', target });
});

/** The room that a command names, if the sender may change its pins. Anonymous users may not: they could evade the quota by reconnecting. */
function roomToPinIn({ state, person }: Request, name: string): Room | Refusal {
  const room = roomOrConversation(state, person, name);
  if (!room) return notInRoom(name);
  if (person.role === 'anonymous') return refuse('anonymous-pin');
  return refuseInRoom(state, room, person.key) ?? room;
}

/** Refuses another pin if the room, the sender's budget or the cluster has too many. */
function refuseOneMore({ state, person }: Request, room: Room): Refusal | undefined {
  const table = state.table(Pins);
  if (table.of(room.key).length >= MAX_PINS_IN_ROOM)
    return refuse('room-full-of-pins', MAX_PINS_IN_ROOM, isConversation(room.key) ? '' : room.name);
  const usedBy = (account: PersonKey) => table.countOf(state.people.get(account)?.number ?? 0);
  if (totalOf(accountsOf(state, person.key), usedBy) >= MAX_PINS_OF_ONE && !isExempt(state, person.key))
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
  args: { room: text },
  row: { index: count },
  answer: (context, { room: name }) => {
    const room = readableRoom(context, name);
    // A conversation does not exist before its first message.
    if (!room) return isConversation(name) ? [] : noSuchRoom(name);
    const pins = context.state.table(Pins).of(room.key);
    return pins.map(({ index }) => ({ index })).reverse();
  },
  format: ({ length }, { room }) => [`${roomLabel(room)} has ${counted(length, 'pinned message')}`],
});

export const pins = feature({
  commands: [aboutMessage(pin), unpin],
  events: [pinned, unpinned],
  queries: [list],
  tables: [Pins],
});
