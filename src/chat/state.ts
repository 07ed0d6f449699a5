/**
 * The state of the chat: people, sessions, rooms and read markers. Every server applies the same batches in
 * log order and gets the same state. The lines themselves are in src/history.
 */

import { invariant } from '../lib/assert';
import { addCount, addTo, removeFrom } from '../lib/multimap';
import { toRow } from '../lib/schema';
import { type AccessRules, OPEN_TO_ALL } from './access';
import { applyBatch } from './apply';
import { ClusterRecord, NEW_CLUSTER } from './cluster';
import type { Batch } from './commands';
import { Digest } from './digest';
import { Epochs } from './epochs';
import { Erasure, NEVER_ERASED } from './erasure';
import { type Applied, type ChatEvent, type EventRun, Outcome } from './events';
import { type UsedKey, UsedKeys } from './exactly-once';
import { Files, type StoredFile } from './files';
import { isOverdue } from './forgetting';
import { HOST_ADMIN, type PersonKey, type SessionId } from './ids';
import { LINES } from './kinds';
import { BUDGETS_VERSION, type ChatLimits, FIRST_LIMITS, PresentLimits } from './limits';
import { Claim, type Lock, Locks } from './locks';
import { AUDIT_ROOM, conversationName, fold, isConversation, nicksIn, numberIn, roomName } from './names';
import { Nicks } from './nicks';
import { withoutWording } from './outcomes';
import {
  type Device,
  type EditablePerson,
  editablePerson,
  hasDevice,
  isBot,
  MAX_FORMER_NICKS,
  type Membership,
  ONGOING,
  type Person,
  PersonFacts,
  type Role,
  unusedPasswordKey,
} from './people';
import { Pushes } from './pushes';
import { type ReadMarker, ReadMarkers } from './read-markers';
import { dueFloor, type Mark } from './retention';
import {
  conversationKey,
  conversationNumber,
  conversationOf,
  type EditableRoom,
  editableRoom,
  isAbandoned,
  MAX_FORMER_NAMES,
  nameAt,
  namesOf,
  partnersIn,
  type Room,
  RoomFacts,
  type RoomRule,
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
const FORGOTTEN = /^_[0-9a-f]{8}$/;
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
  /** The number of the newest person or file. */
  lastNumber = 0;
  limits: ChatLimits = FIRST_LIMITS;
  cluster = NEW_CLUSTER;
  /** What was deleted since the last erasure. */
  unerased: Erasure;
  lastErasure = NEVER_ERASED;
  // Change the next seven only through the methods of this class, which note each change for the digest.
  /** Who may come in. */
  access = OPEN_TO_ALL;
  /** Who has which nick. An index of the people. */
  readonly nicks = new Nicks();
  /** How far each person has read. */
  readonly markers: ReadMarkers;
  readonly files: Files;
  readonly usedKeys: UsedKeys;
  readonly locks: Locks;
  /** When server processes started, to recognize a log that was put back. */
  readonly epochs: Epochs;
  readonly pushes: Pushes;
  /** A hash chain over the results of all batches, without the texts of events. */
  chain = EMPTY_CHAIN;

  private readonly personTable = new Map<PersonKey, EditablePerson>();
  /** The person of each device, by its key; of removed ones too. */
  private readonly deviceTable = new Map<PersonKey, PersonKey>();
  /** Who has invited another device, by the hash of the code. */
  private readonly codeTable = new Map<string, PersonKey>();
  /** For whom each person has made a code that has not ended. */
  private readonly linkTable = new Map<PersonKey, Set<PersonKey>>();
  /** Whom each person has invited. */
  private readonly inviteeTable = new Map<PersonKey, Set<PersonKey>>();
  /** The bots and webhooks of each owner. */
  private readonly botTable = new Map<PersonKey, Set<PersonKey>>();
  private readonly ownBudgetTable = new Set<PersonKey>();
  private readonly numberTable = new Map<number, PersonKey>();
  /** The operators who have joined. */
  private readonly operatorTable = new Set<PersonKey>();
  /** The people of `access.unlimited`; undefined: they have to be found again. */
  private unlimited: ReadonlySet<PersonKey> | undefined;
  private readonly sessionTable = new Map<SessionId, EditableSession>();
  /** The sessions of each person, in the order of opening. */
  private readonly sessionsByPerson = new Map<PersonKey, Set<SessionId>>();
  /** The latest sessions that ended after they had sent commands, the oldest first. */
  private readonly endedTable = new Set<SessionId>();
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

  /** In the order of their first session. */
  readonly people: ReadonlyMap<PersonKey, Person> = this.personTable;
  /** In the order of opening. */
  readonly sessions: ReadonlyMap<SessionId, Session> = this.sessionTable;
  /** By key, in the order of creation. */
  readonly roomsByKey: ReadonlyMap<string, Room> = this.roomTable;
  /** The bots and webhooks that do not use their owner's budget, and the people who are not in their inviter's tree (budgets.ts). */
  readonly ownBudgets: ReadonlySet<PersonKey> = this.ownBudgetTable;

  /** How many batches were applied here. */
  private edition = 0;
  /** A snapshot shares the objects last changed in this edition or before: they are copied before the next change. */
  private frozen = -1;
  /** What the present batch has changed. */
  private edited: { people: Person[]; sessions: Session[]; rooms: Room[]; notes: string[] } = nothingEdited();

  /** @param image the state to start from; without it, that before the first round */
  constructor(image?: ChatImage) {
    this.markers = new ReadMarkers(image?.markers.map(({ key, markers }) => [key, markers]));
    this.files = new Files(image?.files);
    this.usedKeys = new UsedKeys(image?.usedKeys);
    this.locks = new Locks(image?.locks);
    this.pushes = new Pushes((change) => this.edited.notes.push(change), image?.pushSender, image?.subscribers);
    this.epochs = new Epochs(image?.epochs);
    this.unerased = new Erasure(image?.unerased);
    if (!image) return;
    this.lastErasure = image.lastErasure;
    this.birth = image.birth;
    this.position = image.position;
    this.time = image.time;
    this.steady = image.steady;
    this.lastNumber = image.lastNumber;
    this.chain = image.chain;
    this.limits = image.limits;
    this.cluster = image.cluster;
    this.access = image.access;
    for (const person of image.people) this.addPerson(person);
    for (const session of image.sessions) this.addSession(session);
    for (const { key } of image.ownBudgets) this.ownBudgetTable.add(key);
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
    const { birth, position, time, steady, lastNumber, chain, limits, cluster, access } = this;
    return {
      ...{ birth, position, time, steady, lastNumber, chain, limits, cluster, access },
      epochs: [...this.epochs],
      ended: [...this.endedTable],
      unerased: this.unerased.stored,
      lastErasure: this.lastErasure,
      people: [...this.personTable.values()],
      sessions: [...this.sessionTable.values()],
      rooms: [...this.roomTable.values()],
      markers: Array.from(this.markers, ([key, markers]) => ({ key, markers })),
      files: this.files.all,
      usedKeys: this.usedKeys.all,
      locks: [...this.locks.byName.values()],
      pushSender: this.pushes.sender,
      subscribers: [...this.pushes.byPerson.values()],
      ownBudgets: Array.from(this.ownBudgetTable, (key) => ({ key })),
    };
  }

  /** Applies the batch of a round. Invalid commands are refused in the outcomes; nothing is thrown. */
  apply(round: number, batch: Batch): Applied {
    this.edition += 1;
    this.edited = nothingEdited();
    if (this.pushes.touched.size > 0) this.pushes.touched.clear();
    const wasLegacy = this.isLegacy;
    const applied = applyBatch(this, round, batch);
    if (wasLegacy && !this.isLegacy) this.restartChain();
    else this.chain = nextChain(this, applied, this.edited);
    return applied;
  }

  /**
   * Ends an upgrade from 0.2.0. Servers that were upgraded at different times have worded refusals differently, so their chains
   * and stored outcomes differ. This removes both differences. Any other difference shows in the new chain.
   */
  private restartChain(): void {
    for (const { id, outcomes } of this.sessions.values()) this.edit(id).outcomes = withoutWording(outcomes);
    this.chain = EMPTY_CHAIN;
    this.chain = this.fullDigest();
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

  /** Adds a person, whose nick must be free. */
  addPerson(person: Person): EditablePerson {
    const added = editablePerson(person, this.edition);
    const { key, code, codeBy, inviter } = person;
    added.number ||= this.newNumber();
    this.personTable.set(key, added);
    this.numberTable.set(added.number, key);
    if (key !== HOST_ADMIN) this.nicks.add(person);
    for (const device of keysOf(person)) this.deviceTable.set(device, key);
    if (code !== '') this.setCode(added, code, person.codeUntil, codeBy);
    if (inviter !== '') addTo(this.indexByInviter(person), inviter, key);
    this.onRights(person);
    this.edited.people.push(added);
    return added;
  }

  /** Numbers follow the log's time. So a restored log does not give one out again, unless a clock was wrong (`--fence-above`). */
  newNumber(): number {
    this.lastNumber = Math.max(this.lastNumber + 1, this.time);
    return this.lastNumber;
  }

  /** Forgets a person altogether. */
  removePerson(key: PersonKey): void {
    const person = this.editPerson(key);
    for (const device of keysOf(person)) this.deviceTable.delete(device);
    this.endCode(person);
    this.nicks.remove(person.nick);
    this.personTable.delete(key);
    this.numberTable.delete(person.number);
    removeFrom(this.indexByInviter(person), person.inviter, key);
    this.ownBudgetTable.delete(key);
    this.markers.removeAll(key);
    this.pushes.end(key, () => true);
    this.unlimited = undefined;
    this.edited.notes.push(`no person ${key}`);
  }

  /** The nick must be free. */
  setNick(person: EditablePerson, nick: string): void {
    const others = person.formerNicks.filter((one) => fold(one) !== fold(person.nick));
    person.formerNicks = [...others, person.nick].filter((one) => fold(one) !== fold(nick)).slice(-MAX_FORMER_NICKS);
    this.nicks.remove(person.nick);
    person.nick = nick;
    this.nicks.add(person);
  }

  setRights(person: EditablePerson, role: Role, state = person.state): void {
    person.role = role;
    person.state = state;
    this.onRights(person);
  }

  private onRights({ key, role, state }: Person): void {
    if (role === 'operator' && state === 'active' && key !== HOST_ADMIN) this.operatorTable.add(key);
    else this.operatorTable.delete(key);
    this.unlimited = undefined;
  }

  setInviter(person: EditablePerson, inviter: PersonKey): void {
    removeFrom(this.indexByInviter(person), person.inviter, person.key);
    person.inviter = inviter;
    addTo(this.indexByInviter(person), inviter, person.key);
  }

  private indexByInviter(person: Person): Map<PersonKey, Set<PersonKey>> {
    return isBot(person) ? this.botTable : this.inviteeTable;
  }

  setOwnBudget(key: PersonKey, on: boolean): void {
    if (on) this.ownBudgetTable.add(key);
    else this.ownBudgetTable.delete(key);
    this.edited.notes.push(`budget ${key} ${on}`);
  }

  /** With their first device, somebody who was invited has joined. */
  addDevice(person: EditablePerson, device: Device): void {
    person.devices = [...person.devices, device];
    person.revoked = person.revoked.filter((key) => key !== device.key);
    this.deviceTable.set(device.key, person.key);
    person.until = 0;
    this.setRights(person, person.role, 'active');
    this.edited.notes.push(device.key);
  }

  /** A password is used for the first time. From now on its key counts, and its code no longer does. */
  bindPassword(person: EditablePerson, code: string, key: PersonKey): void {
    const unused = unusedPasswordKey(code);
    const device = person.devices.find((one) => one.key === unused) as Device;
    person.devices = person.devices.filter((one) => one !== device);
    this.deviceTable.delete(unused);
    this.addDevice(person, { ...device, key });
  }

  /** These devices stop working. So does the person's code, which one of them may have made. */
  revokeDevices(person: EditablePerson, keys: readonly PersonKey[]): void {
    person.devices = person.devices.filter(({ key }) => !keys.includes(key));
    person.revoked = [...person.revoked, ...keys];
    this.pushes.end(person.key, ({ device }) => keys.includes(device));
    this.endCode(person);
    this.edited.notes.push(...keys);
  }

  /** Forgets the oldest removed devices but so many. They count as unknown from now on. */
  trimRevoked(person: EditablePerson, kept: number): void {
    for (const key of person.revoked.slice(0, -kept)) this.deviceTable.delete(key);
    person.revoked = person.revoked.slice(-kept);
    this.unlimited = undefined;
  }

  /** Lets one more device join a person. @param code the hash of its code @param until on the steady clock */
  setCode(person: EditablePerson, code: string, until: number, by: PersonKey): void {
    this.endCode(person);
    Object.assign(person, { code, codeUntil: until, codeBy: by });
    this.codeTable.set(code, person.key);
    addTo(this.linkTable, by, person.key);
  }

  endCode(person: EditablePerson): void {
    this.codeTable.delete(person.code);
    removeFrom(this.linkTable, person.codeBy, person.key);
    Object.assign(person, { code: '', codeUntil: 0, codeBy: '' });
  }

  addSession(session: Session): void {
    const added = editableSession(session, this.edition);
    this.sessionTable.set(session.id, added);
    addTo(this.sessionsByPerson, session.person, session.id);
    this.edited.sessions.push(added);
  }

  removeSession(id: SessionId): void {
    const session = this.sessionTable.get(id);
    invariant(session, 'a session that is not there is removed');
    this.sessionTable.delete(id);
    if (session.lastSeq > 0) this.rememberEnded(id);
    removeFrom(this.sessionsByPerson, session.person, id);
  }

  /** @see hasEnded */
  rememberEnded(id: SessionId): void {
    this.endedTable.add(id);
    if (this.endedTable.size > MAX_ENDED) this.endedTable.delete(this.endedTable.values().next().value as SessionId);
  }

  /**
   * Begins an epoch if this server process is new to the log.
   * @param id of the process
   */
  beginEpoch(id: string): void {
    const from = this.position + 1;
    if (this.epochs.begin({ id, from })) this.edited.notes.push(`epoch ${id} ${from}`);
  }

  /** Moves a read marker forward, never back. @param max how many markers the person may keep */
  advanceMarker(key: PersonKey, marker: ReadMarker, max?: number): void {
    if (!this.markers.advance(key, marker, max)) return;
    if (this.isLegacy) this.markers.evictAsLegacy();
    this.edited.notes.push(`${key} read ${marker.room} ${marker.index}`);
    this.pushes.touch(key);
  }

  setConsumers(person: EditablePerson, consumers: Person['consumers']): void {
    person.consumers = consumers;
    this.edited.notes.push(...consumers.map(({ name, position }) => `consumer ${name} ${position}`));
  }

  /** @see UsedKeys.add */
  useKey(used: UsedKey, evictFrom: PersonKey | undefined): void {
    this.usedKeys.add(used, evictFrom);
    this.edited.notes.push(`key ${used.key} ${this.usedKeys.size}`);
  }

  /** Forgets all idempotency keys of an account. */
  dropKeysOf(key: PersonKey): void {
    this.usedKeys.dropAll(key);
    this.edited.notes.push(`keys ${this.usedKeys.size}`);
  }

  /** Adds or replaces a lock. One without claims ends. */
  setLock(lock: Lock): void {
    const { name, claims } = lock;
    const before = new Set(this.locks.byName.get(name)?.claims);
    const changed = claims.filter((claim) => !before.has(claim));
    this.locks.set(lock);
    this.edited.notes.push(
      `lock ${name} ${claims.length}`,
      ...changed.map((claim) => toRow(Claim, { ...claim, why: '' }).join(' ')),
    );
  }

  /** Claims outlive their room. What was said there does not, and another room may get its key. */
  private detachClaims(room: string): void {
    for (const { name, claims } of this.locks.ofRoom(room))
      this.setLock({ name, claims: claims.map((one) => (one.room === room ? { ...one, room: '', why: '' } : one)) });
  }

  setAccess(rules: AccessRules): void {
    this.access = rules;
    this.unlimited = undefined;
    this.edited.notes.push(`${rules.mode} ${rules.firstOperator} ${rules.guests} ${rules.doorKey}`, ...rules.unlimited);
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
    this.edited.notes.push(`no room ${key}`);
    this.dropFiles(this.files.inRoom(key));
    this.detachClaims(key);
    addCount(this.foundedTable, room.founder, -1);
    this.unindexRoom(room);
    if (!isConversation(key)) return;
    removeFrom(this.numberedTable, conversationNumber(key), key);
    for (const person of conversationOf(key)) {
      const others = this.conversations(person).filter((one) => one !== key);
      if (others.length > 0) this.conversationTable.set(person, others);
      else this.conversationTable.delete(person);
      this.markers.remove(person, key);
    }
  }

  /** Deletes all events of a room up to a mark. */
  moveFloor(room: EditableRoom, floor: Mark): void {
    this.unerased.addFloor({ room: room.key, from: room.floor, to: floor });
    this.dropFiles(this.files.inRoom(room.key, ({ line }) => line <= floor.index));
    room.floor = floor;
    room.marks = room.marks.filter(({ position }) => position > floor.position);
  }

  /** Adds a file, or replaces the one with its id. */
  setFile(file: StoredFile): void {
    this.files.set(file);
    this.edited.notes.push(`file ${file.number} ${file.pieces} ${file.room} ${file.line}`);
  }

  /** Nobody gets these files any more, and the next erasure takes their pieces. */
  dropFiles(files: readonly StoredFile[]): void {
    for (const file of files) {
      this.files.remove(file);
      if (file.pieces > 0) this.unerased.addFile(file);
      this.edited.notes.push(`no file ${file.number}`);
    }
  }

  /** Hands over all that was deleted since the last time; undefined: nothing was. @param round the next one */
  takeErasure(round: number): Erasure | undefined {
    const { unerased, position, steady } = this;
    if (unerased.isEmpty) return undefined;
    this.unerased = new Erasure();
    this.lastErasure = { round, position, steady };
    this.edited.notes.push('erasure');
    return unerased;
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

  setRoomRules(room: EditableRoom, rules: readonly RoomRule[]): void {
    this.unindexRoom(room);
    room.rules = rules;
    this.indexRoom(room);
  }

  /** The room stays in the state, as the history knows its key. A private one keeps its names until they are taken on purpose. */
  markDeleted(room: EditableRoom): void {
    this.unindexRoom(room);
    const names = [...room.formerNames, { name: room.name, until: this.position, isHeld: true }].slice(
      -MAX_FORMER_NAMES,
    );
    room.formerNames = room.rules.includes('invite-only') ? names : names.map((one) => ({ ...one, isHeld: false }));
    room.isDeleted = true;
    this.detachClaims(room.key);
    this.indexRoom(room);
  }

  private indexRoom(room: Room): void {
    for (const name of namesOf(room)) this.nameTable.set(name, room.key);
    if (room.rules.includes('auto-join') && !room.isDeleted) this.autoJoinTable.add(room.key);
  }

  private unindexRoom(room: Room): void {
    for (const name of namesOf(room)) this.nameTable.delete(name);
    this.autoJoinTable.delete(room.key);
  }

  // ---- Queries ------------------------------------------------------------------------------------------------------

  /** Whether rounds are still applied by the rules of 0.2.0, so that its servers and its journals give the same result (ADR 26). */
  get isLegacy(): boolean {
    return this.cluster.version < BUDGETS_VERSION;
  }

  /** The person who has, or had, the device with this key; without one, the key names a person itself. */
  personOf(key: PersonKey): PersonKey {
    return this.deviceTable.get(key) ?? key;
  }

  /** As whom a code lets a new device in, given its hash; undefined: it is wrong, used or too old. */
  invitedBy(code: string, steady: number): Person | undefined {
    const person = this.people.get(this.codeTable.get(code) ?? '');
    if (person) return person.codeUntil >= steady ? person : undefined;
    const unused = unusedPasswordKey(code);
    const owner = this.people.get(this.personOf(unused));
    return owner && hasDevice(owner, unused) ? owner : undefined;
  }

  /** Whether anybody has this code, valid or not. */
  hasCode(code: string): boolean {
    return this.codeTable.has(code) || this.deviceTable.has(unusedPasswordKey(code));
  }

  /** For whom a person has made a code that has not ended. Sorted, so that a restored state has the same order. */
  linksOf(maker: PersonKey): readonly PersonKey[] {
    return [...(this.linkTable.get(maker) ?? [])].sort();
  }

  /** Whom a person has invited, in any order. */
  inviteesOf(inviter: PersonKey): ReadonlySet<PersonKey> {
    return this.inviteeTable.get(inviter) ?? new Set();
  }

  /** The bots and webhooks that a person owns, including removed ones, in any order. */
  botsOf(owner: PersonKey): ReadonlySet<PersonKey> {
    return this.botTable.get(owner) ?? new Set();
  }

  isHook(key: PersonKey): boolean {
    return this.people.get(key)?.role === 'hook';
  }

  isOperator(key: PersonKey): boolean {
    return this.operatorTable.has(key) || key === HOST_ADMIN;
  }

  /** In any order, without the host admin. */
  get operators(): ReadonlySet<PersonKey> {
    return this.operatorTable;
  }

  /** Whether this device would make its person the first operator. */
  isFirstOperator(device: PersonKey): boolean {
    return this.operatorTable.size === 0 && device === this.access.firstOperator;
  }

  isUnlimited(key: PersonKey): boolean {
    if (this.access.unlimited.length === 0) return false;
    this.unlimited ??= new Set(this.access.unlimited.map((device) => this.personOf(device)));
    return this.unlimited.has(key);
  }

  /**
   * What the author of an event is called now; undefined: the same as then. A forgotten guest whose nick somebody else has now
   * gets `_` before it.
   */
  nickNow({ nick, author }: Pick<ChatEvent, 'nick' | 'author'>): string | undefined {
    const now = this.people.get(this.numberTable.get(author) ?? '')?.nick;
    if (now === undefined) return author > 0 && this.nicks.holderOf(nick) ? `_${nick}` : undefined;
    return fold(now) === fold(nick) ? undefined : now;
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

  /** Whether a room still has this event. */
  keeps({ room, kind, position, index }: Pick<ChatEvent, 'room' | 'kind' | 'position' | 'index'>): boolean {
    const floor = this.roomsByKey.get(room)?.floor;
    if (!floor || position <= this.floorOf(room)) return false;
    // Other events have the index of the line before them.
    return LINES.has(kind) ? index > floor.index : index >= floor.index;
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

  /**
   * Whether a sweep would change anything.
   * @param steady the time of the sweep on the log's steady clock
   */
  sweepDue(steady: number): boolean {
    for (const session of this.sessions.values()) if (this.isExpired(session, steady)) return true;
    for (const room of this.roomsByKey.values()) if (dueFloor(room, steady) || isAbandoned(room, steady)) return true;
    for (const person of this.people.values()) if (isOverdue(this, person, steady)) return true;
    return this.overdueUploads(steady).length > 0 || this.usedKeys.isSweepDue(steady);
  }

  /** The files that have waited too long for their line. */
  overdueUploads(steady: number): readonly StoredFile[] {
    return this.files.inRoom('', ({ until }) => until < steady);
  }

  /** Whether a session has been offline for so long that it ends. */
  isExpired({ online, person, lastActive }: Session, steady: number): boolean {
    const { offlineAfterMs, sessionTtlMs } = this.limits;
    return !online && lastActive < steady - (this.people.has(person) ? sessionTtlMs : offlineAfterMs);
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
function keysOf({ devices, revoked }: Person): readonly PersonKey[] {
  return [...devices.map(({ key }) => key), ...revoked];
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
  /** Changes to devices, access, epochs, files, locks and other tables, as texts. */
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
    const { devices, revoked, rooms: present, past } = person;
    digest
      .row(toRow(PersonFacts, person))
      .row([devices.length, revoked.length, present.size, past.length, person.levels.length]);
  }
  for (const session of sessions) {
    const { outcomes: known } = session;
    digest.row(toRow(SessionFacts, session)).row([known.size, known.droppedThrough]);
  }
  for (const room of rooms) {
    const { members, marks, recentPosts, operators, quiet, speakers, invited } = room;
    digest.row(toRow(RoomFacts, room)).row([members.length, marks.length, recentPosts.length, room.formerNames.length]);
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
