/**
 * The state that commands work on. This file adds rooms and conversations to people and sessions (people-state.ts). Features keep
 * their own state in tables (table.ts), which are opaque to the core. The messages themselves are in src/store/history.
 */

import { invariant } from '../../lib/assert';
import { countScan, measureSteps } from '../../lib/steps';
import type { PersonKey } from '../values/ids';
import { AUDIT_ROOM, conversationName, fold, isConversation, nicksIn, roomName } from '../values/names';
import type { WhichRoom } from '../values/room-address';
import { type Membership, ONGOING } from './people';
import { PeopleState, placeholderOf } from './people-state';
import { type Mark, unpackMarks } from './retention';
import {
  conversationKey,
  conversationOf,
  copyRoom,
  type EditableRoom,
  listenersOf,
  partnersIn,
  type Room,
  type RoomOption,
  Rooms,
  withNameEnded,
} from './rooms';
import type { TableDeclaration } from './table';
import type { TriggerArguments, Triggers } from './triggers';

export class ChatState extends PeopleState {
  private readonly roomTable = this.table(Rooms);
  /** A cache of `partnersOf`. */
  private readonly partnerTable = new Map<PersonKey, Map<PersonKey, string>>();
  /** A cache for `roomsActiveAfter`: the keys of at least all rooms that have an event after `position`. */
  private active: { readonly position: number; readonly keys: Set<string> } | undefined;

  /** All rooms and conversations by key, in the order of creation. */
  readonly roomsByKey: ReadonlyMap<string, Room> = this.roomTable.byKey;

  constructor(
    declarations: readonly TableDeclaration[],
    private readonly triggers: readonly Triggers<ChatState>[],
  ) {
    super(declarations);
  }

  trigger<Name extends keyof TriggerArguments>(name: Name, ...given: TriggerArguments[Name]): void {
    for (const triggers of this.triggers) triggers[name]?.(this, ...given);
  }

  // ---- Changes -------------------------------------------------------------------------------------------------------

  /** @see Table.edit */
  editRoom(key: string): EditableRoom {
    this.active?.keys.add(key);
    return this.roomTable.edit(key) as EditableRoom;
  }

  addRoom(room: Room): void {
    this.roomTable.put(copyRoom(room));
    for (const person of listenersOf(room))
      for (const one of listenersOf(room)) this.partnerTable.get(person)?.set(one, placeholderOf(one));
  }

  /** Removes a room from the state. It must have no members. */
  removeRoom(key: string): void {
    const room = this.roomTable.get(key);
    invariant(room?.members.length === 0, 'a room must exist and have no members before it is removed');
    this.roomTable.delete(key);
    this.active?.keys.delete(key);
    this.trigger('roomRemoved', key);
    for (const person of listenersOf(room)) this.partnerTable.delete(person);
  }

  /** Deletes all events of a room up to `floor`, and queues them for erasure from disk. */
  moveFloor(room: EditableRoom, floor: Mark): void {
    this.unerased.addFloor({ room: room.key, from: room.floor, to: floor });
    this.trigger('historyDeleted', { room: room.key, index: floor.index });
    room.floor = floor;
    room.marks = unpackMarks(room.marks).filter(({ position }) => position > floor.position);
  }

  /**
   * Renames a room, and keeps the old name as an alias. The new name may be a former name of any room, which then loses
   * that alias.
   */
  renameRoom(room: EditableRoom, name: string): void {
    this.releaseName(name);
    const formerNames = withNameEnded(room, this.position, fold(room.name) !== fold(name));
    this.roomTable.update(room.key, { name, formerNames });
  }

  /** If `name` is a former name of a room, drops that alias so that the name can be reused. */
  releaseName(name: string): void {
    const holder = this.holderOfName(name);
    if (!holder || (fold(holder.name) === fold(name) && !holder.isDeleted)) return;
    const formerNames = holder.formerNames.map((one) =>
      fold(one.name) === fold(name) ? { ...one, isHeld: false } : one,
    );
    this.roomTable.update(holder.key, { formerNames });
  }

  setRoomOptions(room: EditableRoom, options: readonly RoomOption[]): void {
    this.roomTable.update(room.key, { options });
  }

  /**
   * Marks a room as deleted. Its record stays, so that no new room gets the key under which its events were stored. The
   * names of a private room stay reserved until somebody explicitly asks to reuse them.
   */
  markDeleted(room: EditableRoom): void {
    const names = withNameEnded(room, this.position, true);
    const formerNames = room.options.includes('invite-only') ? names : names.map((one) => ({ ...one, isHeld: false }));
    this.roomTable.update(room.key, { formerNames, isDeleted: true, options: [] });
    this.trigger('roomDeleted', room.key);
  }

  // ---- Queries -------------------------------------------------------------------------------------------------------

  /** The keys of all rooms that are not conversations. */
  get namedRooms(): ReadonlySet<string> {
    return this.roomTable.keys('kind', 'named');
  }

  /** All rooms without the conversations, oldest first. A query is charged the flat price of a scan for each (lib/steps.ts). */
  scanNamedRooms(): readonly Room[] {
    const [rooms] = measureSteps(() => this.roomTable.find('kind', 'named'));
    countScan(rooms.length);
    return rooms;
  }

  /** The rooms with an event after this position, unordered. Scans all rooms only at first, and when the position goes back. */
  roomsActiveAfter(position: number): { readonly rooms: readonly Room[]; readonly scanned: number } {
    const candidates = this.active && this.active.position <= position ? this.active.keys : this.roomsByKey;
    const rooms = Array.from(candidates.keys(), (key) => this.roomTable.get(key) as Room).filter(
      ({ lastPosition }) => lastPosition > position,
    );
    this.active = { position, keys: new Set(rooms.map(({ key }) => key)) };
    return { rooms, scanned: candidates.size };
  }

  /** The keys of a person's conversations, in the order of creation. */
  conversations(person: PersonKey): readonly string[] {
    return [...this.roomTable.keys('participant', person)];
  }

  /**
   * Maps everybody in the person's direct conversations to the name that is shown if their account is deleted
   * (`placeholderOf`). The result is cached, because one request may need it many times.
   */
  partnersOf(person: PersonKey): ReadonlyMap<PersonKey, string> {
    const partners =
      this.partnerTable.get(person) ??
      new Map(
        Array.from(new Set(this.conversations(person).flatMap(conversationOf)), (one) => [one, placeholderOf(one)]),
      );
    if (partners.size > 0) this.partnerTable.set(person, partners);
    return partners;
  }

  /** The person's current and past memberships in rooms and conversations, each as a range of event positions. */
  memberships(key: PersonKey): readonly Membership[] {
    const { rooms = [], past = [] } = this.people.get(key) ?? {};
    const present = Array.from(rooms, ([room, from]) => ({ room, from, to: ONGOING }));
    const always = this.conversations(key).map((room) => ({ room, from: 0, to: ONGOING }));
    return [...present, ...past, ...always];
  }

  /** The position up to which a room's events are unreadable: they are deleted, or belong to an earlier room with the same name. */
  floorOf(key: string): number {
    const room = this.roomsByKey.get(key);
    return room ? Math.max(room.floor.position, room.since) : 0;
  }

  /** The key of the person's conversation with these nicks (`@bob,carol`), even if it is new; undefined if a nick or ID is unknown. */
  conversationWith(person: PersonKey, which: WhichRoom): string | undefined {
    // The HTTP API takes only texts, so programs write a conversation's ID as `@#4071`.
    if (typeof which === 'number' || which.startsWith('@#')) {
      const key = this.resolveRoom(person, typeof which === 'number' ? which : Number(which.slice(2)));
      return isConversation(key ?? '') ? key : undefined;
    }
    const nicks = nicksIn(which);
    const others = nicks.flatMap((nick) => this.nicks.holderOf(nick) ?? []);
    if (others.length === nicks.length) return conversationKey(person, ...others);
    // A name that is nobody's nick is valid only if it is a placeholder, such as `_1a2b3c4d` for a deleted account.
    const unknown = nicks.filter((nick) => nick.startsWith('_'));
    if (others.length + unknown.length < nicks.length) return undefined;
    const missing = new Set(unknown);
    for (const [one, nick] of this.partnersOf(person))
      if (!this.people.has(one) && missing.delete(nick)) others.push(one);
    const key = conversationKey(person, ...others);
    return missing.size === 0 && this.roomsByKey.has(key) ? key : undefined;
  }

  /** The room with this current or former name, unless it was deleted. */
  roomNamed(name: string): Room | undefined {
    const room = this.holderOfName(name);
    return room?.isDeleted ? undefined : room;
  }

  /** Like `roomNamed`, but also finds a deleted private room that still reserves the name. */
  holderOfName(name: string): Room | undefined {
    // Try the name as sent first, since most need no normalization. The normalization is left out of the query's
    // measured cost, which would otherwise reveal whether a hidden room has the name.
    const normalize = () => fold(roomName(name, this.limits) ?? '');
    return this.roomTable.first('name', name) ?? this.roomTable.first('name', measureSteps(normalize)[0]);
  }

  /** The rooms whose current name, or a former name that is still an alias, contains this case-folded text. Unordered. */
  roomsNamedWith(part: string): readonly Room[] {
    const found = new Set<Room>();
    for (const name of this.roomTable.values('name'))
      if (String(name).includes(part)) found.add(this.roomTable.first('name', name) as Room);
    return [...found].filter(({ isDeleted }) => !isDeleted);
  }

  /** The rooms that new people start in. Sorted, so that the order is the same on every server. */
  get autoJoinRooms(): readonly string[] {
    return [...this.roomTable.keys('option', 'auto-join')].sort();
  }

  /** Resolves `lobby`, `#lobby`, `@bob` or an ID, as sent by this person, to a room key; undefined if there is no such room. */
  resolveRoom(person: PersonKey, name: WhichRoom): string | undefined {
    if (typeof name === 'number') {
      // IDs can be guessed, so they find only the person's own rooms.
      const key = this.roomTable.first('id', name)?.key ?? '';
      const own = isConversation(key) ? this.roomTable.keys('participant', person) : this.people.get(person)?.rooms;
      return own?.has(key) ? key : undefined;
    }
    if (name !== AUDIT_ROOM && !isConversation(name)) {
      const key = this.roomNamed(name)?.key;
      // To a guest, rooms that they are not in do not exist. Stopping here keeps even the cost of later lookups from
      // revealing one.
      return this.isGuest(person) && !this.people.get(person)?.rooms.has(key ?? '') ? undefined : key;
    }
    const key = name === AUDIT_ROOM ? name : this.conversationWith(person, name);
    return key !== undefined && this.roomsByKey.has(key) ? key : undefined;
  }

  /** The name under which a person sees the room with this key. A conversation is named after its other participants. @see nameOf */
  nameFor(person: PersonKey, key: string, position?: number): string {
    return isConversation(key)
      ? conversationName(partnersIn(key, person).map((one) => this.nickOf(one)))
      : this.nameOf(key, position);
  }

  /** The name of the room with this key. If an event's `position` is given, returns the name that the room had at that event. */
  nameOf(key: string, position = Number.POSITIVE_INFINITY): string {
    const room = this.roomsByKey.get(key);
    if (!room) return key;
    for (const former of room.formerNames) if (position <= former.until) return former.name;
    return room.name;
  }
}
