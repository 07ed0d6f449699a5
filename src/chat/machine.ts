/**
 * The chat as a replicated state machine: the core's state with the tables of all features. Every server applies the same batches in
 * log order, and gets the same state and the same digest.
 */

import { toRow } from '../lib/schema';
import type { Batch } from './api/commands';
import { ALL_MESSAGE_KINDS, encodeDetails } from './api/event-kinds';
import { FEATURES } from './api/features';
import { applyBatch } from './apply';
import { notify } from './notify';
import { Application } from './rules/application';
import { ChatFacts, type ChatImage, SnapshotWalk, TABLES } from './snapshot';
import type { Applied } from './state/applied';
import type { Person } from './state/people';
import { packMarks } from './state/retention';
import { type EditableRoom, Rooms } from './state/rooms';
import { ChatState } from './state/state';
import { cascadeOf } from './state/triggers';
import { Digest, hasherOf } from './values/digest';
import { Epochs } from './values/epochs';
import { type ChatEvent, type EventRun, Outcome } from './values/events';

/** The clock skew between two leaders that counts as normal, in milliseconds. */
const LEADERS_DIFFER_MS = 1000;
/** If the wall time gains less than this on the monotonic time, the servers have at most restarted. Milliseconds. */
const SKIP_MS = 60_000;
/** The initial value of the hash chain. */
const EMPTY_CHAIN = new Digest().hex();
/**
 * How many recently active rooms keep their retention marks (state/retention.ts) as objects, which are quicker to
 * change. Other rooms keep them packed, to save memory.
 */
export const MAX_UNPACKED_ROOMS = 256;
const EVENT_RULES = { messageKinds: ALL_MESSAGE_KINDS, encodeDetails, notify };
const TRIGGERS = [...TABLES.map(cascadeOf), ...FEATURES.map(({ triggers }) => triggers)];
const hashOfHead = hasherOf(ChatFacts, 'head');

export class ChatMachine extends ChatState {
  /** A hash chain over the results of all batches, without the texts of events. */
  chain = EMPTY_CHAIN;
  /**
   * The sum of the hashes of all table rows. A deleted row's hash is subtracted, so it leaves no trace in the digest
   * (ADR 13).
   */
  rowHashes = 0;
  /** The keys of the rooms whose retention marks a batch has left unpacked, oldest first. */
  private readonly unpackedRooms = new Set<string>();

  /** Starts from the state in `image`, or by default from the empty state before the first round. */
  constructor(image?: ChatImage) {
    super(TABLES, TRIGGERS);
    if (!image) return;
    const { epochs, hasCopies, ...plainFields } = image.head;
    Object.assign(this, plainFields);
    this.epochs = new Epochs(epochs);
    this.unerased.hasCopies = hasCopies;
    for (const table of this.tables) table.restore(image.lists[table.declaration.name] ?? []);
    restoreMembers(this.people.values(), this.roomsByKey as ReadonlyMap<string, EditableRoom>);
  }

  beginSnapshot(): SnapshotWalk {
    return new SnapshotWalk(this.image());
  }

  /** Returns the state as the rows of a snapshot. Later batches do not change the result. The call takes only milliseconds. */
  image(): ChatImage {
    const lists = Object.fromEntries(this.tables.map((table) => [table.declaration.name, table.rows()]));
    return { head: this.head(), lists };
  }

  private head(): ChatFacts {
    // An import or a restore changes the state outside of a batch.
    this.commit();
    const { logId, position, time, monotonicTime, lastNumber, chain, rowHashes, limits, cluster, access, lastErasure } =
      this;
    const epochs = this.epochs.list;
    const hasCopies = this.unerased.hasCopies;
    return {
      logId,
      position,
      time,
      monotonicTime,
      lastNumber,
      chain,
      rowHashes,
      limits,
      cluster,
      access,
      lastErasure,
      epochs,
      hasCopies,
    };
  }

  private commit(): void {
    for (const table of this.tables) this.rowHashes = table.commit(this.rowHashes);
  }

  /** Applies the batch of a round. Invalid commands are refused in the outcomes; nothing is thrown. */
  apply(round: number, batch: Batch): Applied {
    for (const table of this.tables) table.beginRound();
    // Ignore a small step back in time, caused by clock skew between leaders. A larger one is the correction of wrong clocks.
    const isSetBack = batch.time < this.time - LEADERS_DIFFER_MS;
    const passedMs = Math.max(0, batch.monotonicTime - this.monotonicTime);
    if (isSetBack) this.trigger('clockSetBack', this.time + passedMs - batch.time);
    if (batch.time - this.time - passedMs >= SKIP_MS) this.trigger('timeSkipped', this.time, batch.time);
    this.time = isSetBack ? batch.time : Math.max(this.time, batch.time);
    this.monotonicTime = Math.max(this.monotonicTime, batch.monotonicTime);
    const application = this.newApplication(round, this.time, this.monotonicTime);
    applyBatch(application, batch);
    this.chain = nextChain(this.chain, application);
    this.commit();
    this.packIdleRooms();
    return application;
  }

  /**
   * Packs the retention marks of idle rooms to save memory. Their encoding does not change, so this is safe even while
   * a snapshot that shares the room's object is being written.
   */
  private packIdleRooms(): void {
    for (const { key, after } of this.table(Rooms).changes)
      if (typeof after?.marks === 'object') this.unpackedRooms.add(key);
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

  /** A digest of the whole state, for comparing servers. Equal on all that applied the same rounds. */
  digest(): string {
    return this.deferredDigest()();
  }

  /**
   * Returns a function that computes the digest of the current state on demand. Servers compare their digests in only a
   * few rounds, so for most rounds the function is never called.
   */
  deferredDigest(): () => string {
    const head = this.head();
    return () => new Digest().number(hashOfHead(head)).hex();
  }
}

/** Sets the members of each room, in the order of joining. */
function restoreMembers(people: Iterable<Person>, rooms: ReadonlyMap<string, EditableRoom>): void {
  // Use two parallel arrays instead of one object for each membership, to lower the peak memory use at startup.
  const byRoom = new Map<string, { readonly members: string[]; readonly joins: number[] }>();
  for (const person of people) {
    person.rooms.forEach((join, room) => {
      const lists = byRoom.get(room) ?? { members: [], joins: [] };
      if (lists.joins.length === 0) byRoom.set(room, lists);
      lists.members.push(person.key);
      lists.joins.push(join);
    });
  }
  for (const [room, { members, joins }] of byRoom) {
    const order = joins.map((_, at) => at).sort((a, b) => (joins[a] as number) - (joins[b] as number));
    // A snapshot that is stored in parts is loaded without checking its references. Tolerate a missing room, or one
    // broken reference would keep all servers from starting.
    const found = rooms.get(room);
    if (found) found.members = order.map((at) => members[at] as string);
  }
}

/** Extends the hash chain by the results of one batch. */
function nextChain(chain: string, { round, time, runs, outcomes, closed }: Applied): string {
  const digest = new Digest().row([chain, time, round]);
  for (const run of runs) addRun(digest, run);
  for (const outcome of outcomes) digest.row(toRow(Outcome, outcome));
  for (const { session } of closed) digest.text(session);
  return digest.hex();
}

/**
 * Hashes events without their texts. The hash is kept forever, so it could otherwise confirm a guess at a deleted text
 * (ADR 13).
 */
function addRun(digest: Digest, { kind, room, index, session, nick, author, seq, texts, target = 0 }: EventRun): void {
  digest.text(kind).text(room).text(session).text(nick);
  digest.number(index).number(author).number(seq).number(texts.count).number(texts.bytes.length).number(target);
}
