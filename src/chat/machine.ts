/**
 * The chat as a replicated state machine: the core's state with the tables of all features. Every server applies the same batches in
 * log order, and gets the same state and the same digest.
 */

import { pushTo } from '../lib/multimap';
import { toRow } from '../lib/schema';
import { Application } from './application';
import { applyBatch } from './apply';
import type { Batch } from './commands';
import { PresentLimits } from './limits';
import { ClusterRecord } from './log/cluster';
import { Epochs } from './log/epochs';
import { Erasure } from './messages/erasure';
import { ALL_MESSAGE_KINDS, encodeDetails } from './messages/event-kinds';
import { type Applied, type ChatEvent, type EventRun, Outcome } from './messages/events';
import { type EditablePerson, type Person, PersonFacts } from './people/people';
import { isOverdue } from './people/temporary-accounts';
import { countMarks, dueFloor, packMarks } from './rooms/retention';
import { type EditableRoom, isAbandoned, RoomFacts } from './rooms/rooms';
import { type EditableSession, SessionFacts } from './sessions/sessions';
import { Digest } from './state/digest';
import type { Edited } from './state/log-state';
import { type ChatImage, SnapshotWalk, TABLES } from './state/snapshot';
import { ChatState } from './state/state';

/** How far the clocks of two leaders may normally differ, milliseconds. */
const LEADERS_DIFFER_MS = 1000;
/** The initial value of the hash chain. */
const EMPTY_CHAIN = new Digest().hex();
/** How many recently active rooms keep their retention marks as objects, which are quicker to change. */
export const MAX_UNPACKED_ROOMS = 256;
const EVENT_RULES = { messageKinds: ALL_MESSAGE_KINDS, encodeDetails };

export class ChatMachine extends ChatState {
  /** A hash chain over the results of all batches, without the texts of events. */
  chain = EMPTY_CHAIN;
  /** The keys of the rooms whose retention marks a batch has left unpacked, oldest first. */
  private readonly unpackedRooms = new Set<string>();

  /** @param image the state to start from; by default the empty state before the first round */
  constructor(image?: ChatImage) {
    super(TABLES);
    if (!image) return;
    const { head, lists } = image;
    Object.assign(this, plainFieldsOf(head));
    this.epochs = new Epochs(head.epochs);
    this.unerased = new Erasure(head.unerased);
    for (const id of head.ended) this.endedTable.add(id);
    // The schemas read people, sessions and rooms in their editable form, so the state takes them over without a copy.
    for (const person of lists.people) this.insertPerson(person as EditablePerson);
    for (const session of lists.sessions) this.insertSession(session as EditableSession);
    for (const room of lists.rooms) this.insertRoom(room as EditableRoom);
    restoreMembers(lists.people, this.roomsByKey as ReadonlyMap<string, EditableRoom>);
    for (const Class of TABLES) this.table(Class).restore(lists[Class.format.name] ?? [], head[Class.format.name]);
    this.freeze();
  }

  /** A frozen view of the present state, which later batches do not change. Takes milliseconds. */
  beginSnapshot(): SnapshotWalk {
    this.freeze();
    return new SnapshotWalk(this.image());
  }

  /** The state as the rows of a snapshot. It is valid until the next change. */
  image(): ChatImage {
    const head = { epochs: [...this.epochs], ended: [...this.endedTable], unerased: this.unerased.stored };
    const lists = {
      people: [...this.people.values()],
      sessions: [...this.sessions.values()],
      rooms: [...this.roomsByKey.values()],
    };
    for (const Class of TABLES) {
      const table = this.table(Class);
      if (table.head) (head as Record<string, unknown>)[Class.format.name] = table.head();
      (lists as Record<string, unknown>)[Class.format.name] = table.rows();
    }
    return { head: Object.assign(head, plainFieldsOf(this)), lists };
  }

  /** Applies the batch of a round. Invalid commands are refused in the outcomes; nothing is thrown. */
  apply(round: number, batch: Batch): Applied {
    this.edition += 1;
    this.edited = { people: [], sessions: [], rooms: [], notes: [] };
    for (const table of this.tables) table.onRoundStart?.();
    // Ignore a small step back in time, caused by clock skew between leaders. A larger one is the correction of wrong clocks.
    this.time = batch.time < this.time - LEADERS_DIFFER_MS ? batch.time : Math.max(this.time, batch.time);
    this.monotonicTime = Math.max(this.monotonicTime, batch.monotonicTime);
    const application = this.newApplication(round, this.time, this.monotonicTime);
    applyBatch(application, batch);
    this.chain = nextChain(this, application, this.edited);
    this.packIdleRooms();
    return application;
  }

  /** Packs the retention marks of idle rooms. Their encoding stays the same, so a snapshot may share such a room. */
  private packIdleRooms(): void {
    for (const { key, marks } of this.edited.rooms) if (typeof marks !== 'string') this.unpackedRooms.add(key);
    for (const key of this.unpackedRooms) {
      if (this.unpackedRooms.size <= MAX_UNPACKED_ROOMS) return;
      this.unpackedRooms.delete(key);
      const room = this.roomsByKey.get(key) as EditableRoom | undefined;
      if (room?.retentionMs === 0) room.marks = packMarks(room.marks);
    }
  }

  /** Creates the context in which changes are applied. Also used outside of batches, by imports and by restoring a backup. */
  newApplication(round: number, time: number, monotonicTime: number): Application {
    return new Application(this, EVENT_RULES, round, time, monotonicTime);
  }

  /** Whether the event still exists, that is, the room's retention limit has not deleted it. */
  keeps({ room, position }: Pick<ChatEvent, 'room' | 'position'>): boolean {
    return this.roomsByKey.has(room) && position > this.floorOf(room);
  }

  /**
   * Whether the periodic clean-up (a `sweep` log entry) would find anything expired.
   * @param monotonicTime the time of the sweep on the log's monotonic clock
   */
  sweepDue(monotonicTime: number): boolean {
    for (const session of this.sessions.values()) if (this.isExpired(session, monotonicTime)) return true;
    for (const room of this.roomsByKey.values())
      if (dueFloor(room, monotonicTime) || isAbandoned(room, monotonicTime)) return true;
    for (const person of this.people.values()) if (isOverdue(this, person, monotonicTime)) return true;
    return this.tables.some((table) => table.isSweepDue?.(monotonicTime));
  }

  /** A digest for comparing servers. Equal on all that applied the same rounds. */
  digest(): string {
    return this.chain;
  }
}

/** The fields that have the same form in the state and in the header of a snapshot. */
function plainFieldsOf(source: ChatMachine | ChatImage['head']) {
  const { logId, position, time, monotonicTime, lastNumber, chain, limits, cluster, access, lastErasure } = source;
  return { logId, position, time, monotonicTime, lastNumber, chain, limits, cluster, access, lastErasure };
}

/** Sets the members of each room, in the order of joining. */
function restoreMembers(people: readonly Person[], rooms: ReadonlyMap<string, EditableRoom>): void {
  const byRoom = new Map<string, Person[]>();
  for (const person of people) for (const room of person.rooms.keys()) pushTo(byRoom, room, person);
  for (const [room, members] of byRoom) {
    // Sorting indexes avoids an object for each membership, which would raise the peak memory of a start.
    const joins = members.map((person) => person.rooms.get(room) as number);
    const order = joins.map((_, at) => at).sort((a, b) => (joins[a] as number) - (joins[b] as number));
    // The references in a snapshot with parts are not checked, and a broken one must not keep all servers from starting.
    const found = rooms.get(room);
    if (found) found.members = order.map((at) => (members[at] as Person).key);
  }
}

/**
 * Extends the hash chain by one batch. The hash covers all fields of the changed people, sessions and rooms, but only the lengths
 * of their lists, because new list items are already covered by the events and outcomes.
 */
function nextChain(
  { chain, logId, time, monotonicTime, position, limits, cluster }: ChatMachine,
  { round, runs, outcomes, closed }: Applied,
  { people, sessions, rooms, notes }: Edited,
): string {
  const digest = new Digest()
    .row([chain, logId, time, monotonicTime, position, round])
    .row(toRow(PresentLimits, limits));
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
    const { members, marks, moderators, quiet, invited } = room;
    // The topic is left out like the texts of events, because it can be erased.
    const facts = room.topic === '' ? room : { ...room, topic: '' };
    digest.row(toRow(RoomFacts, facts)).row([members.length, countMarks(marks), room.formerNames.length]);
    digest.row([moderators, quiet, invited]);
  }
  for (const { session } of closed) digest.text(session);
  return digest.row(notes).hex();
}

/**
 * Hashes events without their texts. The hash is kept forever, and could be used to confirm a guess at a deleted text (ADR
 * 13).
 */
function addRun(digest: Digest, { kind, room, index, session, nick, author, seq, texts, target = 0 }: EventRun): void {
  digest.text(kind).text(room).text(session).text(nick);
  digest.number(index).number(author).number(seq).number(texts.count).number(texts.bytes.length).number(target);
}
