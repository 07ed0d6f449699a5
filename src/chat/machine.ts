/**
 * The chat as a replicated state machine: the core's state with the tables of all features. Every server applies the same batches in
 * log order, and gets the same state and the same digest.
 */

import { toRow } from '../lib/schema';
import { Application } from './application';
import { applyBatch } from './apply';
import { ClusterRecord } from './cluster';
import type { Batch } from './commands';
import { Digest } from './digest';
import { Epochs } from './epochs';
import { Erasure } from './erasure';
import { type Applied, type ChatEvent, type EventRun, Outcome } from './events';
import { isOverdue } from './forgetting';
import type { PersonKey } from './ids';
import { encodeDetails, ALL_MESSAGE_KINDS } from './kinds';
import { PresentLimits } from './limits';
import type { Edited } from './log-state';
import { withoutWording } from './outcomes';
import { type Person, PersonFacts } from './people';
import { dueFloor } from './retention';
import { isAbandoned, RoomFacts } from './rooms';
import { SessionFacts } from './sessions';
import { type ChatImage, readSnapshot, SnapshotWalk, TABLES } from './snapshot';
import { ChatState } from './state';
import type { Table } from './table';

/** How far the clocks of two leaders may normally differ, milliseconds. */
const LEADERS_DIFFER_MS = 1000;
/** The chain before the first batch. */
const EMPTY_CHAIN = new Digest().hex();
const EVENT_RULES = { messageKinds: ALL_MESSAGE_KINDS, encodeDetails };

export class ChatMachine extends ChatState {
  /** A hash chain over the results of all batches, without the texts of events. */
  chain = EMPTY_CHAIN;

  /** @param image the state to start from; without it, that before the first round */
  constructor(image?: ChatImage) {
    super(TABLES);
    if (!image) return;
    const { head, lists } = image;
    const { birth, position, time, steady, lastNumber, chain, limits, cluster, access, lastErasure } = head;
    Object.assign(this, { birth, position, time, steady, lastNumber, chain, limits, cluster, access, lastErasure });
    this.epochs = new Epochs(head.epochs);
    this.unerased = new Erasure(head.unerased);
    for (const id of head.ended) this.endedTable.add(id);
    for (const person of lists.people) this.addPerson(person);
    for (const session of lists.sessions) this.addSession(session);
    const members = membersOf(lists.people);
    for (const room of lists.rooms) this.addRoom({ ...room, members: members.get(room.key) ?? [] });
    for (const Class of TABLES) this.table(Class).restore(lists[Class.format.name] ?? [], head[Class.format.name]);
  }

  /**
   * Restores a state from all chunks of a SnapshotWalk, in order.
   * @throws SchemaError if a chunk is wrong or missing
   */
  static restore(chunks: Iterable<unknown>): ChatMachine {
    return new ChatMachine(readSnapshot(chunks));
  }

  /** A frozen view of the present state, which later batches do not change. Takes milliseconds. */
  beginSnapshot(): SnapshotWalk {
    this.frozen = this.edition;
    return new SnapshotWalk(this.image());
  }

  private image(): ChatImage {
    const { birth, position, time, steady, lastNumber, chain, limits, cluster, access, lastErasure } = this;
    const byName = <Value>(of: (table: Table) => Value) =>
      Object.fromEntries(TABLES.map((Class) => [Class.format.name, of(this.table(Class))]));
    return {
      head: {
        ...byName((table) => table.head?.()),
        ...{ birth, position, time, steady, lastNumber, chain, limits, cluster, access, lastErasure },
        epochs: [...this.epochs],
        ended: [...this.endedTable],
        unerased: this.unerased.stored,
      },
      lists: {
        ...byName((table) => table.rows()),
        people: [...this.people.values()],
        sessions: [...this.sessions.values()],
        rooms: [...this.roomsByKey.values()],
      },
    };
  }

  /** Applies the batch of a round. Invalid commands are refused in the outcomes; nothing is thrown. */
  apply(round: number, batch: Batch): Applied {
    this.edition += 1;
    this.edited = { people: [], sessions: [], rooms: [], notes: [] };
    for (const table of this.tables) table.onRoundStart?.();
    // A larger step back means that wrong clocks were corrected.
    this.time = batch.time < this.time - LEADERS_DIFFER_MS ? batch.time : Math.max(this.time, batch.time);
    this.steady = Math.max(this.steady, batch.steady);
    const application = this.newApplication(round, this.time, this.steady);
    const wasLegacy = this.isLegacy;
    applyBatch(application, batch);
    if (wasLegacy && !this.isLegacy) this.restartChain();
    else this.chain = nextChain(this, application, this.edited);
    return application;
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

  /** Also for changes that no batch makes: those of an import, or of restoring a backup. */
  newApplication(round: number, time: number, steady: number): Application {
    return new Application(this, EVENT_RULES, round, time, steady);
  }

  /** Whether a room still has this event. */
  keeps({ room, kind, position, index }: Pick<ChatEvent, 'room' | 'kind' | 'position' | 'index'>): boolean {
    const floor = this.roomsByKey.get(room)?.floor;
    if (!floor || position <= this.floorOf(room)) return false;
    // Other events have the index of the line before them.
    return ALL_MESSAGE_KINDS.has(kind) ? index > floor.index : index >= floor.index;
  }

  /**
   * Whether a sweep would change anything.
   * @param steady the time of the sweep on the log's steady clock
   */
  sweepDue(steady: number): boolean {
    for (const session of this.sessions.values()) if (this.isExpired(session, steady)) return true;
    for (const room of this.roomsByKey.values()) if (dueFloor(room, steady) || isAbandoned(room, steady)) return true;
    for (const person of this.people.values()) if (isOverdue(this, person, steady)) return true;
    return this.tables.some((table) => table.isSweepDue?.(steady));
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

/**
 * The next link of the hash chain over all batches. It covers all fields of the changed people, sessions and rooms, but
 * only the length of their lists: new items of a list are in the events and outcomes.
 */
function nextChain(
  { chain, birth, time, steady, position, limits, cluster }: ChatMachine,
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
