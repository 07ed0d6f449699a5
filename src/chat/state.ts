/**
 * The state that commands work on. This file has the rooms and conversations, on top of people and sessions (people-state.ts). Features
 * keep their own state in tables (table.ts), which the core does not know. The lines themselves are in src/store/history.
 */

import { invariant } from '../lib/assert';
import { addCount, addTo, removeFrom } from '../lib/multimap';
import type { PersonKey } from './ids';
import { AUDIT_ROOM, conversationName, fold, isConversation, nicksIn, numberIn, roomName } from './names';
import { type Membership, ONGOING } from './people';
import { PeopleState } from './people-state';
import type { Mark } from './retention';
import {
  conversationKey,
  conversationNumber,
  conversationOf,
  type EditableRoom,
  editableRoom,
  MAX_FORMER_NAMES,
  nameAt,
  namesOf,
  partnersIn,
  type Room,
  type RoomOption,
} from './rooms';
import type { Table, TableFormat } from './table';

/** What `nickOf` calls somebody who was forgotten. */
const FORGOTTEN = /^_[0-9a-f]{8}$/;

/** The class of a table, as a feature lists it. */
export interface TableClass<One extends Table = Table> {
  new (state: ChatState): One;
  readonly format: TableFormat;
}

export class ChatState extends PeopleState {
  readonly tables: readonly Table[];
  private readonly tablesByClass: ReadonlyMap<TableClass, Table>;

  private readonly roomTable = new Map<string, EditableRoom>();
  /** The keys of rooms by their folded names, present and earlier ones (`namesOf`). */
  private readonly nameTable = new Map<string, string>();
  /** The keys of the rooms that new people start in. */
  private readonly autoJoinTable = new Set<string>();
  /** The conversations of each person, in the order of creation. An index of `roomTable`. */
  private readonly conversationTable = new Map<PersonKey, string[]>();
  /** The keys of conversations by their numbers. Two may have the same one. */
  private readonly numberedTable = new Map<number, Set<string>>();
  /** How many of the rooms and conversations each person has founded. */
  private readonly foundedTable = new Map<PersonKey, number>();

  /** By key, in the order of creation. */
  readonly roomsByKey: ReadonlyMap<string, Room> = this.roomTable;

  constructor(tables: readonly TableClass[]) {
    super();
    this.tablesByClass = new Map(tables.map((Class) => [Class, new Class(this)]));
    this.tables = [...this.tablesByClass.values()];
  }

  /** The table of a feature. */
  table<One extends Table>(Class: TableClass<One>): One {
    const table = this.tablesByClass.get(Class);
    invariant(table, 'a table is used that no feature lists');
    return table as One;
  }

  // ---- Changes -------------------------------------------------------------------------------------------------------

  /** The room, to be changed in this batch. Objects that `roomsByKey` gave before may be outdated afterwards. */
  editRoom(key: string): EditableRoom {
    let room = this.roomTable.get(key);
    invariant(room, 'a room that is not there is edited');
    if (room.edition === this.edition) return room;
    if (room.edition <= this.frozen) {
      room = editableRoom(room, this.edition);
      this.roomTable.set(key, room);
    }
    room.edition = this.edition;
    this.edited.rooms.push(room);
    return room;
  }

  addRoom(room: Room): void {
    const added = editableRoom(room, this.edition);
    this.roomTable.set(room.key, added);
    this.edited.rooms.push(added);
    addCount(this.foundedTable, room.founder, 1);
    this.indexRoom(room);
    if (!isConversation(room.key)) return;
    addTo(this.numberedTable, conversationNumber(room.key), room.key);
    for (const person of new Set(conversationOf(room.key))) {
      const sofar = this.conversationTable.get(person);
      if (sofar) sofar.push(room.key);
      else this.conversationTable.set(person, [room.key]);
    }
  }

  /** Ends a room that has no members. */
  removeRoom(key: string): void {
    const room = this.roomTable.get(key);
    invariant(room?.members.length === 0, 'a room is removed that is not there, or has members');
    this.roomTable.delete(key);
    this.note(`no room ${key}`);
    for (const table of this.tables) table.onRoomRemoved?.(key);
    addCount(this.foundedTable, room.founder, -1);
    this.unindexRoom(room);
    if (!isConversation(key)) return;
    removeFrom(this.numberedTable, conversationNumber(key), key);
    for (const person of conversationOf(key)) {
      const others = this.conversations(person).filter((one) => one !== key);
      if (others.length > 0) this.conversationTable.set(person, others);
      else this.conversationTable.delete(person);
    }
  }

  /** Deletes all events of a room up to a mark. */
  moveFloor(room: EditableRoom, floor: Mark): void {
    this.unerased.addFloor({ room: room.key, from: room.floor, to: floor });
    for (const table of this.tables) table.onFloorMoved?.(room.key, floor);
    room.floor = floor;
    room.marks = room.marks.filter(({ position }) => position > floor.position);
  }

  /** The old name goes on leading to the room. The new one may be an earlier name of any room. */
  renameRoom(room: EditableRoom, name: string): void {
    this.releaseName(name);
    this.unindexRoom(room);
    const former = { name: room.name, until: this.position, isHeld: fold(room.name) !== fold(name) };
    room.formerNames = [...room.formerNames, former].slice(-MAX_FORMER_NAMES);
    room.name = name;
    this.indexRoom(room);
  }

  /** If this is an earlier name of a room, it no longer leads there. */
  releaseName(name: string): void {
    const holder = this.holderOfName(name);
    if (!holder || (fold(holder.name) === fold(name) && !holder.isDeleted)) return;
    const release = (one: Room['formerNames'][number]) => ({
      ...one,
      isHeld: one.isHeld && fold(one.name) !== fold(name),
    });
    this.editRoom(holder.key).formerNames = holder.formerNames.map(release);
    this.nameTable.delete(fold(name));
  }

  setRoomOptions(room: EditableRoom, options: readonly RoomOption[]): void {
    this.unindexRoom(room);
    room.options = options;
    this.indexRoom(room);
  }

  /** The room stays in the state, as the history knows its key. A private one keeps its names until they are taken on purpose. */
  markDeleted(room: EditableRoom): void {
    this.unindexRoom(room);
    const names = [...room.formerNames, { name: room.name, until: this.position, isHeld: true }].slice(
      -MAX_FORMER_NAMES,
    );
    room.formerNames = room.options.includes('invite-only') ? names : names.map((one) => ({ ...one, isHeld: false }));
    room.isDeleted = true;
    for (const table of this.tables) table.onRoomDeleted?.(room.key);
    this.indexRoom(room);
  }

  private indexRoom(room: Room): void {
    for (const name of namesOf(room)) this.nameTable.set(name, room.key);
    if (room.options.includes('auto-join') && !room.isDeleted) this.autoJoinTable.add(room.key);
  }

  private unindexRoom(room: Room): void {
    for (const name of namesOf(room)) this.nameTable.delete(name);
    this.autoJoinTable.delete(room.key);
  }

  // ---- Queries -------------------------------------------------------------------------------------------------------

  /** How many of the rooms and conversations that there are a person has founded. */
  foundedBy(person: PersonKey): number {
    return this.foundedTable.get(person) ?? 0;
  }

  /** The keys of a person's conversations, in the order of creation. */
  conversations(person: PersonKey): readonly string[] {
    return this.conversationTable.get(person) ?? [];
  }

  /** All rooms and conversations that the person was or is in, each with the positions from and to. */
  memberships(key: PersonKey): readonly Membership[] {
    const { rooms = [], past = [] } = this.people.get(key) ?? {};
    const present = Array.from(rooms, ([room, from]) => ({ room, from, to: ONGOING }));
    const always = this.conversations(key).map((room) => ({ room, from: 0, to: ONGOING }));
    return [...present, ...past, ...always];
  }

  /** Nobody reads a room's events up to this position: they are deleted, or those of an earlier room with its name. */
  floorOf(key: string): number {
    const room = this.roomsByKey.get(key);
    return room ? Math.max(room.floor.position, room.since) : 0;
  }

  /**
   * The key of the conversation with whoever has these nicks (`bob,carol`), begun or not; undefined: nobody has one of them.
   * `#` and a number names one of the person's own (`numberedName`).
   */
  conversationWith(person: PersonKey, named: string): string | undefined {
    const number = numberIn(`@${named}`);
    if (number !== undefined) {
      const own = [...(this.numberedTable.get(number) ?? [])].filter((key) => conversationOf(key).includes(person));
      return own.length === 1 ? own[0] : undefined;
    }
    const nicks = nicksIn(`@${named}`);
    const others = nicks.flatMap((nick) => this.nicks.holderOf(nick) ?? []);
    if (others.length === nicks.length) return conversationKey(person, ...others);
    // Only people who were forgotten have a name that is nobody's nick.
    const unknown = nicks.filter((nick) => FORGOTTEN.test(nick));
    if (others.length + unknown.length < nicks.length) return undefined;
    const name = conversationName(nicks, this.nickOf(person));
    const length = 1 + person.length * (new Set([person, ...others]).size + unknown.length);
    const isNamed = (key: string) =>
      key.length === length &&
      conversationOf(key).some((one) => !this.people.has(one)) &&
      this.nameFor(person, key) === name;
    return this.conversations(person).find(isNamed);
  }

  /** The room that has this name, or had it until it was renamed. */
  roomNamed(name: string): Room | undefined {
    const room = this.holderOfName(name);
    return room?.isDeleted ? undefined : room;
  }

  /** The same, or a private room that was deleted. */
  holderOfName(name: string): Room | undefined {
    // Most clients send a name that needs no normalization.
    const key = this.nameTable.get(name) ?? this.nameTable.get(fold(roomName(name, this.limits) ?? ''));
    return key === undefined ? undefined : this.roomTable.get(key);
  }

  /** The rooms with this folded text in their name, or in an earlier one that still leads there; in any order. */
  roomsNamedWith(part: string): readonly Room[] {
    const found = new Set<Room>();
    for (const [name, key] of this.nameTable) if (name.includes(part)) found.add(this.roomTable.get(key) as Room);
    return [...found].filter(({ isDeleted }) => !isDeleted);
  }

  /** The rooms that new people start in. Sorted, so that a restored state has the same order. */
  get autoJoinRooms(): readonly string[] {
    return [...this.autoJoinTable].sort();
  }

  /** The key of the room that a person calls `lobby`, `#lobby` or `@bob`; undefined: there is none. */
  resolveRoom(person: PersonKey, name: string): string | undefined {
    if (name !== AUDIT_ROOM && !isConversation(name)) return this.roomNamed(name)?.key;
    const key = name === AUDIT_ROOM ? name : this.conversationWith(person, name.slice(1));
    return key !== undefined && this.roomsByKey.has(key) ? key : undefined;
  }

  /** What a person calls a room, by its key: a conversation has the nicks of the others. @see nameOf */
  nameFor(person: PersonKey, key: string, position?: number): string {
    return isConversation(key)
      ? conversationName(partnersIn(key, person).map((one) => this.nickOf(one)))
      : this.nameOf(key, position);
  }

  /** The name of a room by its key. @param position of an event, for the name that the room had then */
  nameOf(key: string, position = Number.POSITIVE_INFINITY): string {
    const room = this.roomsByKey.get(key);
    return room ? nameAt(room, position) : key;
  }
}
