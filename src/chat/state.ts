/**
 * The state of the chat: people, sessions, rooms, nicks, rulings and read markers. Every server applies the same batches in
 * log order and gets the same state. The lines themselves are in src/history.
 */

import { invariant } from '../lib/assert';
import { toRow } from '../lib/schema';
import { applyBatch } from './apply';
import { type Claim, Claims } from './claims';
import { ClusterRecord, NEW_CLUSTER } from './cluster';
import type { Batch } from './commands';
import { Digest } from './digest';
import { Epochs } from './epochs';
import { type Applied, type ChatEvent, type EventRun, Outcome } from './events';
import { isOverdue } from './forgetting';
import type { PersonKey, SessionId } from './ids';
import { LINES } from './kinds';
import { type ChatLimits, FIRST_LIMITS, PresentLimits } from './limits';
import { AUDIT_ROOM, fold, isConversation, roomName } from './names';
import {
  type Device,
  type EditablePerson,
  editablePerson,
  hasLink,
  type Membership,
  ONGOING,
  type Person,
  PersonFacts,
  refuseDevice,
  wasMember,
} from './people';
import type { AccessMode, AccessRules, RulingKind } from './permissions';
import { Permissions, type Ruling } from './permissions';
import { type ReadMarker, ReadMarkers } from './read-markers';
import { dueFloor } from './retention';
import {
  conversationKey,
  conversationOf,
  type EditableRoom,
  editableRoom,
  isAbandoned,
  partnerIn,
  type Room,
  RoomFacts,
} from './rooms';
import { type EditableSession, editableSession, type Session, SessionFacts } from './sessions';
import { type ChatImage, readSnapshot, SnapshotWalk } from './snapshot';

/**
 * An object that the state machine may change, as `edit` and `editRoom` give it. Everybody else gets a read-only
 * view, which has no `edition` in its type and so cannot be passed where this is expected.
 */
export type Editable<View> = { -readonly [Field in keyof View]: View[Field] } & {
  /** The number of the last batch that changed this object. */
  edition: number;
};

/** The chain before the first batch. */
const EMPTY_CHAIN = new Digest().hex();
/** How much of the hash of their key names a person who has no nick any more. */
const KEY_CHARS = 8;
/** How many ended sessions are remembered. Late copies of messages come within seconds. */
const MAX_ENDED = 8192;

export class ChatState {
  /** '' until the log has one. */
  birth = '';
  /** The position of the last event. */
  position = 0;
  /** The log's time in the last batch, milliseconds since the epoch. */
  time = 0;
  /** The log's steady clock in the last batch. */
  steady = 0;
  /** The number of the newest person. */
  lastNumber = 0;
  limits: ChatLimits = FIRST_LIMITS;
  cluster = NEW_CLUSTER;
  // Change the next four only through the methods of this class, which note each change for the digest.
  /** Who may do what. */
  readonly permissions: Permissions;
  /** Who owns which nick. */
  readonly claims: Claims;
  /** How far each person has read. */
  readonly markers: ReadMarkers;
  /** When server processes started, to recognize a log that was put back. */
  readonly epochs: Epochs;
  /** A hash chain over the results of all batches, without the texts of events. */
  chain = EMPTY_CHAIN;

  private readonly personTable = new Map<PersonKey, EditablePerson>();
  /** The person of each device, by its key; of removed ones too. */
  private readonly deviceTable = new Map<PersonKey, PersonKey>();
  /** Who has invited another device, by the hash of the code. */
  private readonly codeTable = new Map<string, PersonKey>();
  /** For whom each person has made a link that has not ended (`hasLink`). */
  private readonly linkTable = new Map<PersonKey, Set<PersonKey>>();
  private readonly sessionTable = new Map<SessionId, EditableSession>();
  /** The sessions of each person, in the order of opening. */
  private readonly sessionsByPerson = new Map<PersonKey, Set<SessionId>>();
  /** The latest sessions that ended after they had sent commands, the oldest first. */
  private readonly endedTable = new Set<SessionId>();
  private readonly roomTable = new Map<string, EditableRoom>();
  /** The conversations of each person, in the order of creation. An index of `roomTable`. */
  private readonly conversationTable = new Map<PersonKey, string[]>();
  /** How many of the rooms and conversations each person has founded. */
  private readonly foundedTable = new Map<PersonKey, number>();

  /** In the order of their first session. */
  readonly people: ReadonlyMap<PersonKey, Person> = this.personTable;
  /** In the order of opening. */
  readonly sessions: ReadonlyMap<SessionId, Session> = this.sessionTable;
  /** By key, in the order of creation. */
  readonly roomsByKey: ReadonlyMap<string, Room> = this.roomTable;

  /** How many batches were applied here. */
  private edition = 0;
  /** A snapshot shares the objects last changed in this edition or before: they are copied before the next change. */
  private frozen = -1;
  /** What the present batch has changed. */
  private edited: { people: Person[]; sessions: Session[]; rooms: Room[]; notes: string[] } = nothingEdited();

  /** @param image the state to start from; without it, that before the first round */
  constructor(image?: ChatImage) {
    this.permissions = new Permissions((key) => this.personOf(key), image);
    this.claims = new Claims(image?.claims);
    this.markers = new ReadMarkers(image?.markers.map(({ key, markers }) => [key, markers]));
    this.epochs = new Epochs(image?.epochs);
    if (!image) return;
    this.birth = image.birth;
    this.position = image.position;
    this.time = image.time;
    this.steady = image.steady;
    this.lastNumber = image.lastNumber;
    this.chain = image.chain;
    this.limits = image.limits;
    this.cluster = image.cluster;
    for (const person of image.people) this.addPerson(person);
    for (const session of image.sessions) this.addSession(session);
    for (const id of image.ended) this.endedTable.add(id);
    const members = membersOf(image.people);
    for (const room of image.rooms) this.addRoom({ ...room, members: members.get(room.key) ?? [] });
  }

  /**
   * Restores a state from all chunks of a SnapshotWalk, in order.
   * @throws SchemaError if a chunk is wrong or missing
   */
  static restore(chunks: Iterable<unknown>): ChatState {
    return new ChatState(readSnapshot(chunks));
  }

  /** A frozen view of the present state, which later batches do not change. Takes milliseconds. */
  beginSnapshot(): SnapshotWalk {
    this.frozen = this.edition;
    return new SnapshotWalk(this.image());
  }

  private image(): ChatImage {
    const { birth, position, time, steady, lastNumber, chain, limits, cluster } = this;
    return {
      ...{ birth, position, time, steady, lastNumber, chain, limits, cluster },
      ...this.permissions.image(),
      epochs: [...this.epochs],
      ended: [...this.endedTable],
      claims: [...this.claims],
      people: [...this.personTable.values()],
      sessions: [...this.sessionTable.values()],
      rooms: [...this.roomTable.values()],
      markers: Array.from(this.markers, ([key, markers]) => ({ key, markers })),
    };
  }

  /** Applies the batch of a round. Invalid commands are refused in the outcomes; nothing is thrown. */
  apply(round: number, batch: Batch): Applied {
    this.edition += 1;
    this.edited = nothingEdited();
    const applied = applyBatch(this, round, batch);
    this.chain = nextChain(this, applied, this.edited);
    return applied;
  }

  // ---- For the state machine ----------------------------------------------------------------------------------------

  /** The person, to be changed in this batch. Objects that `people` gave before may be outdated afterwards. */
  editPerson(key: PersonKey): EditablePerson {
    let person = this.personTable.get(key);
    invariant(person, 'a person who is not there is edited');
    if (person.edition === this.edition) return person;
    if (person.edition <= this.frozen) {
      person = editablePerson(person, this.edition);
      this.personTable.set(key, person);
    }
    person.edition = this.edition;
    this.edited.people.push(person);
    return person;
  }

  /** The session, to be changed in this batch. Objects that `sessions` gave before may be outdated afterwards. */
  edit(id: SessionId): EditableSession {
    let session = this.sessionTable.get(id);
    invariant(session, 'a session that is not there is edited');
    if (session.edition === this.edition) return session;
    if (session.edition <= this.frozen) {
      session = editableSession(session, this.edition);
      this.sessionTable.set(id, session);
    }
    session.edition = this.edition;
    this.edited.sessions.push(session);
    return session;
  }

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

  /** Adds a person, who must own their nick. */
  addPerson(person: Person): void {
    const added = editablePerson(person, this.edition);
    added.number ||= this.newNumber();
    this.personTable.set(person.key, added);
    for (const key of keysOf(person)) this.deviceTable.set(key, person.key);
    if (person.code !== '') this.codeTable.set(person.code, person.key);
    this.noteLink(person, hasLink(person));
    this.permissions.onDevices(keysOf(person));
    this.edited.people.push(added);
  }

  /** Numbers follow the log's time. So a log that is restored from an old backup does not give one out again. */
  private newNumber(): number {
    this.lastNumber = Math.max(this.lastNumber + 1, this.time);
    return this.lastNumber;
  }

  removePerson(key: PersonKey): void {
    const person = this.personTable.get(key);
    invariant(person, 'a person who is not there is removed');
    for (const device of keysOf(person)) this.deviceTable.delete(device);
    this.codeTable.delete(person.code);
    this.personTable.delete(key);
    this.noteLink(person, false);
    this.markers.removeAll(key);
    this.permissions.onDevices(keysOf(person));
    this.edited.notes.push(`no person ${key}`);
  }

  /** Adds a device to a person, and uses up the code with which it joined. */
  addDevice(person: EditablePerson, device: Device): void {
    person.devices = [...person.devices, device];
    person.removed = person.removed.filter((key) => key !== device.key);
    this.deviceTable.set(device.key, person.key);
    person.until = 0;
    if (!person.isCodeReusable || refuseDevice(person)) this.invite(person, '', 0);
    this.onDevices(device.key);
  }

  /** Removes a device from a person. A code that it may have made is no longer valid. */
  removeDevice(person: EditablePerson, key: PersonKey): void {
    person.devices = person.devices.filter((device) => device.key !== key);
    person.removed = [...person.removed, key];
    this.invite(person, '', 0);
    this.onDevices(key);
  }

  private onDevices(changed: PersonKey): void {
    this.permissions.onDevices([changed]);
    this.edited.notes.push(changed);
  }

  /** Lets one more device join a person. @param code the hash of its code; '' for none @param until on the steady clock */
  invite(person: EditablePerson, code: string, until: number, isReusable = false): void {
    this.codeTable.delete(person.code);
    person.code = code;
    person.codeUntil = until;
    person.isCodeReusable = isReusable;
    if (code !== '') this.codeTable.set(code, person.key);
    this.noteLink(person, hasLink(person));
  }

  private noteLink({ key, inviter }: Person, isOpen: boolean): void {
    const links = this.linkTable.get(inviter);
    if (isOpen) this.linkTable.set(inviter, (links ?? new Set<PersonKey>()).add(key));
    else if (links?.delete(key) && links.size === 0) this.linkTable.delete(inviter);
  }

  addSession(session: Session): void {
    const added = editableSession(session, this.edition);
    this.sessionTable.set(session.id, added);
    const own = this.sessionsByPerson.get(session.person);
    if (own) own.add(session.id);
    else this.sessionsByPerson.set(session.person, new Set([session.id]));
    this.edited.sessions.push(added);
  }

  removeSession(id: SessionId): void {
    const session = this.sessionTable.get(id);
    invariant(session, 'a session that is not there is removed');
    this.sessionTable.delete(id);
    if (session.lastSeq > 0) this.rememberEnded(id);
    const own = this.sessionsByPerson.get(session.person);
    own?.delete(id);
    if (own?.size === 0) this.sessionsByPerson.delete(session.person);
  }

  /** @see hasEnded */
  rememberEnded(id: SessionId): void {
    this.endedTable.add(id);
    if (this.endedTable.size > MAX_ENDED) this.endedTable.delete(this.endedTable.values().next().value as SessionId);
  }

  /** Adds a claim, or replaces the one on the same nick. */
  setClaim(claim: Claim): void {
    this.claims.set(claim);
    this.edited.notes.push(`${claim.nick} ${claim.key} ${claim.offered}`);
  }

  removeClaim({ nick }: Pick<Claim, 'nick'>): void {
    this.claims.remove(nick);
    this.edited.notes.push(nick);
  }

  /**
   * Begins an epoch if this server process is new to the log.
   * @param id of the process
   */
  beginEpoch(id: string): void {
    const from = this.position + 1;
    if (this.epochs.begin({ id, from })) this.edited.notes.push(`epoch ${id} ${from}`);
  }

  /** Moves a read marker forward, never back. */
  advanceMarker(key: PersonKey, marker: ReadMarker): void {
    if (this.markers.advance(key, marker)) this.edited.notes.push(`${key} read ${marker.room} ${marker.index}`);
  }

  setRules(rules: AccessRules): void {
    this.permissions.setRules(rules);
    this.edited.notes.push(rules.mode, ...rules.operators, ...rules.listed, ...rules.unlimited);
  }

  setMode(mode: AccessMode): void {
    this.permissions.setMode(mode);
    this.edited.notes.push(mode);
  }

  addRuling(ruling: Ruling): void {
    this.permissions.add(ruling);
    this.edited.notes.push(`${ruling.kind} ${ruling.key} ${ruling.by}`);
  }

  /** @returns whether there was one */
  removeRuling(kind: RulingKind, key: PersonKey): boolean {
    this.edited.notes.push(`not ${kind} ${key}`);
    return this.permissions.remove(kind, key);
  }

  addRoom(room: Room): void {
    const added = editableRoom(room, this.edition);
    this.roomTable.set(room.key, added);
    this.edited.rooms.push(added);
    this.countFounded(room.founder, 1);
    if (!isConversation(room.key)) return;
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
    this.edited.notes.push(`no room ${key}`);
    this.countFounded(room.founder, -1);
    for (const person of isConversation(key) ? conversationOf(key) : []) {
      const others = this.conversations(person).filter((one) => one !== key);
      if (others.length > 0) this.conversationTable.set(person, others);
      else this.conversationTable.delete(person);
      this.markers.remove(person, key);
    }
  }

  private countFounded(founder: PersonKey, change: number): void {
    const founded = this.foundedBy(founder) + change;
    if (founded > 0) this.foundedTable.set(founder, founded);
    else this.foundedTable.delete(founder);
  }

  // ---- Queries ------------------------------------------------------------------------------------------------------

  /** The person who has, or had, the device with this key; without one, the key names a person itself. */
  personOf(key: PersonKey): PersonKey {
    return this.deviceTable.get(key) ?? key;
  }

  /** Who has invited whoever knows the code, given its hash; undefined: nobody, or it is too old. */
  invitedBy(code: string, steady: number): PersonKey | undefined {
    const person = this.people.get(this.codeTable.get(code) ?? '');
    return person && person.codeUntil >= steady ? person.key : undefined;
  }

  /** For whom a person has made a link that has not ended. Sorted, so that a restored state has the same order. */
  linksOf(inviter: PersonKey): readonly PersonKey[] {
    return [...(this.linkTable.get(inviter) ?? [])].sort();
  }

  /** A person's nick. Whoever was forgotten is called by a hash of their key, and `_` before it, as no nick begins. */
  nickOf(key: PersonKey): string {
    return this.people.get(key)?.nick ?? `_${new Digest().text(key).hex().slice(0, KEY_CHARS)}`;
  }

  /** Whether a session has ended lately. If it were opened again, late copies of its commands would be applied again. */
  hasEnded(id: SessionId): boolean {
    return this.endedTable.has(id);
  }

  /** The sessions of a person, in the order of opening. */
  sessionsOf(person: PersonKey): readonly Session[] {
    return Array.from(this.sessionsByPerson.get(person) ?? [], (id) => this.sessions.get(id) as Session);
  }

  /** Whether a device of the person is connected. */
  isOnline(person: PersonKey): boolean {
    for (const id of this.sessionsByPerson.get(person) ?? []) if (this.sessions.get(id)?.online) return true;
    return false;
  }

  /** Whether the person was in the room at this position, so that they may see the event there if that is still kept. */
  wasMember(key: PersonKey, room: string, position: number): boolean {
    if (position <= this.floorOf(room)) return false;
    if (isConversation(room)) return conversationOf(room).includes(key);
    const person = this.people.get(key);
    return person !== undefined && wasMember(person, room, position);
  }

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

  /** The ranges of events after a position that the person may read: they were in the room, and the events are still kept. */
  readableRanges(person: PersonKey, after: number): readonly Membership[] {
    return this.memberships(person).flatMap(({ room: key, from, to }) => {
      const room = this.roomsByKey.get(key);
      if (!room || to <= after || room.lastPosition <= after) return [];
      const kept = Math.max(from, this.floorOf(key) + 1);
      return kept <= Math.min(to, room.lastPosition) ? [{ room: key, from: kept, to }] : [];
    });
  }

  /** Nobody reads a room's events up to this position: they are deleted, or those of an earlier room with its name. */
  floorOf(key: string): number {
    const room = this.roomsByKey.get(key);
    return room ? Math.max(room.floor.position, room.since) : 0;
  }

  /** Whether a room still has this event. */
  keeps({ room, kind, position, index }: Pick<ChatEvent, 'room' | 'kind' | 'position' | 'index'>): boolean {
    const floor = this.roomsByKey.get(room)?.floor;
    if (!floor || position <= this.floorOf(room)) return false;
    // Other events have the index of the line before them.
    return LINES.has(kind) ? index > floor.index : index >= floor.index;
  }

  /**
   * Everybody can read a room, unless it is invite-only: then only its members can. Only its two people can read a conversation, and
   * only operators the audit room.
   */
  canRead(person: PersonKey, room: string): boolean {
    if (room === AUDIT_ROOM) return this.permissions.isOperator(person);
    if (isConversation(room)) return conversationOf(room).includes(person);
    if (!this.roomsByKey.get(room)?.rules.includes('invite-only')) return true;
    return this.people.get(person)?.rooms.has(room) ?? false;
  }

  /** The key of the conversation with whoever has this nick, whether there is one yet or not; undefined: nobody has it. */
  conversationWith(person: PersonKey, nick: string): string | undefined {
    const other = this.claims.of(nick)?.key;
    if (other !== undefined) return conversationKey(person, other);
    return this.conversations(person).find((key) => this.nameFor(person, key) === `@${nick}`);
  }

  /** The key of the room that a person calls `lobby`, `#lobby` or `@bob`; undefined: there is none. */
  resolveRoom(person: PersonKey, name: string): string | undefined {
    const shown = name === AUDIT_ROOM ? name : roomName(name, this.limits);
    const key = isConversation(name) ? this.conversationWith(person, name.slice(1)) : shown && fold(shown);
    return key !== undefined && this.roomsByKey.has(key) ? key : undefined;
  }

  /**
   * Whether a sweep would change anything.
   * @param steady the time of the sweep on the log's steady clock
   */
  sweepDue(steady: number): boolean {
    const { offlineAfterMs, sessionTtlMs } = this.limits;
    for (const { online, lastActive } of this.sessions.values()) {
      if (lastActive < steady - (online ? offlineAfterMs : sessionTtlMs)) return true;
    }
    for (const room of this.roomsByKey.values()) if (dueFloor(room, steady) || isAbandoned(room, steady)) return true;
    for (const person of this.people.values()) if (isOverdue(this, person, steady)) return true;
    return false;
  }

  /** What a person calls a room, by its key: a conversation has the nick of the other person. */
  nameFor(person: PersonKey, key: string): string {
    return isConversation(key) ? `@${this.nickOf(partnerIn(key, person))}` : this.nameOf(key);
  }

  /** The name of a room by its key. */
  nameOf(key: string): string {
    return this.roomsByKey.get(key)?.name ?? key;
  }

  /** A digest for comparing servers. Equal on all that applied the same rounds. */
  digest(): string {
    return this.chain;
  }

  /** A digest of the whole state. Takes as long as a snapshot. */
  fullDigest(): string {
    const walk = new SnapshotWalk(this.image());
    const digest = new Digest();
    for (let chunk = walk.next(1); chunk; chunk = walk.next(1)) digest.row(chunk);
    return digest.hex();
  }
}

/** The keys of all devices that a person has or had. */
function keysOf({ devices, removed }: Person): readonly PersonKey[] {
  return [...devices.map(({ key }) => key), ...removed];
}

function nothingEdited() {
  return { people: [], sessions: [], rooms: [], notes: [] };
}

/** The members of each room, in the order of joining. */
function membersOf(people: readonly Person[]): ReadonlyMap<string, readonly PersonKey[]> {
  const joins = people.flatMap(({ key, rooms }) => Array.from(rooms, ([room, from]) => ({ key, room, from })));
  const members = new Map<string, PersonKey[]>();
  for (const { key, room } of joins.sort((a, b) => a.from - b.from)) {
    const sofar = members.get(room);
    if (sofar) sofar.push(key);
    else members.set(room, [key]);
  }
  return members;
}

/** What a batch changed, in order. */
interface Edited {
  readonly people: readonly Person[];
  readonly sessions: readonly Session[];
  readonly rooms: readonly Room[];
  /** Changes to nicks, permissions, epochs and read markers, as texts. */
  readonly notes: readonly string[];
}

/**
 * The next link of the hash chain over all batches. It covers all fields of the changed people, sessions and rooms, but
 * only the length of their lists: new items of a list are in the events and outcomes.
 */
function nextChain(
  { chain, birth, time, steady, position, limits, cluster }: ChatState,
  { round, runs, outcomes, closed }: Applied,
  { people, sessions, rooms, notes }: Edited,
): string {
  const digest = new Digest().row([chain, birth, time, steady, position, round]).row(toRow(PresentLimits, limits));
  digest.row(toRow(ClusterRecord, cluster));
  for (const run of runs) addRun(digest, run);
  for (const outcome of outcomes) digest.row(toRow(Outcome, outcome));
  for (const person of people) {
    const { devices, removed, rooms: present, past } = person;
    digest.row(toRow(PersonFacts, person)).row([devices.length, removed.length, present.size, past.length]);
  }
  for (const session of sessions) {
    const { outcomes: known } = session;
    digest.row(toRow(SessionFacts, session)).row([known.size, known.droppedThrough]);
  }
  for (const room of rooms) {
    const { members, marks, recentPosts, operators, quiet, speakers, invited } = room;
    digest.row(toRow(RoomFacts, room)).row([members.length, marks.length, recentPosts.length]);
    digest.row([operators, quiet, speakers, invited]);
    // Only the last entry is new. Earlier ones went into the chain when they were the last.
    const last = recentPosts.at(-1);
    if (last) digest.row([last.key, last.time]);
  }
  for (const { session } of closed) digest.text(session);
  return digest.row(notes).hex();
}

/** Texts are left out: the chain stays for good, and must not let anybody guess a text that was erased (ADR 13). */
function addRun(digest: Digest, { kind, room, index, session, nick, author, seq, texts, target = 0 }: EventRun): void {
  digest.text(kind).text(room).text(session).text(nick);
  digest.number(index).number(author).number(seq).number(texts.count).number(target);
}
