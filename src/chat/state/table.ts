/**
 * A table is the state of one feature (ADR 50). It is a class, which the feature lists in `feature({ tables })` and finds with
 * `state.table(Locks)`. The core creates it, stores it in snapshots and runs its callbacks, without knowing its contents.
 *
 * A table reports each change with `state.note`, so that the digest covers it. It replaces a row instead of mutating it, because
 * a snapshot that is still being written shares the rows.
 */
import type { Schema } from '../../lib/schema';
import type { PersonKey } from '../ids';
import type { ChatLimits } from '../limits';
import type { Person } from '../people/people';
import type { Mark } from '../rooms/retention';

/**
 * One feature's replicated state. Its callbacks take room keys, not names, and cannot emit events (for that, see
 * `Releasing`).
 */
export interface Table<Row = unknown> {
  /**
   * The rows for a snapshot, in a new list. Restoring them must give a table that behaves the same, including its order. A row
   * that has not changed since the last call, or since `restore`, is the same object, so that it need not be encoded again.
   */
  rows(): readonly Row[];
  /** Fills the empty table from a snapshot. */
  restore(rows: readonly Row[], head: unknown): void;
  /** Extra state to store in the snapshot header. `TableFormat.head` is its schema. */
  head?(): unknown;

  onRoundStart?(): void;
  onSessionOffline?(person: PersonKey): void;
  onRoomLeft?(person: PersonKey, room: string): void;
  /** A person has read a room up to the message `index`, perhaps not for the first time. */
  onRoomRead?(person: Person, room: string, index: number): void;
  onDevicesRevoked?(person: PersonKey, devices: readonly PersonKey[]): void;
  /** A person's nick, role or time zone has changed, or they have joined. Only for data outside the replicated state. */
  onPersonChanged?(person: Person): void;
  /** A member, bot or webhook was removed from the chat. The account stays in the state, and can be recovered. */
  onPersonRemoved?(person: Person): void;
  /** A temporary account (an anonymous user, or an invitee who never joined) was deleted from the state. */
  onPersonForgotten?(person: PersonKey): void;
  /** Everything written by the person with this number was deleted. */
  onPersonErased?(author: number): void;
  onMessageDeleted?(room: string, index: number): void;
  /** Retention, or the deletion of the room, has deleted all of the room's events up to `floor`. */
  onFloorMoved?(room: string, floor: Mark): void;
  /** A user deleted the room. It stays in the state; all its events were deleted before this call. */
  onRoomDeleted?(room: string): void;
  /** The room is no longer in the state, and another room may get its key. */
  onRoomRemoved?(room: string): void;
  /** An import added an event that refers to a message, such as a pin. Imports bypass commands, so update the table here. */
  onEventImported?(event: ImportedEvent, message: ImportedMessage): void;
  /**
   * Whether the table has expired rows, so that the leader should propose a clean-up. @param monotonicTime now, on the log's
   * monotonic clock
   */
  isSweepDue?(monotonicTime: number): boolean;
  onSweep?(monotonicTime: number): void;
}

/** `room`: the room's key. `author`: a person's number, or 0 for an author without an account. */
export interface ImportedEvent {
  readonly kind: string;
  readonly room: string;
  readonly author: number;
}

export interface ImportedMessage {
  readonly index: number;
  readonly author: number;
  /** For a reply: the index of the first message of its thread. */
  readonly root?: number | undefined;
}

/** How a table is stored in a snapshot. */
export interface TableFormat<Row = unknown> {
  readonly name: string;
  readonly row: Schema<Row>;
  /** The protocol version that introduced the table, if older servers are still supported (ADR 26). */
  readonly since?: number;
  /** The schema of an extra value in the snapshot header. Not for a table with `since`: older servers cannot read a longer header. */
  readonly head?: Schema<unknown>;
  /** Validates a row read from a snapshot. People and rooms have been read by then. @throws SchemaError */
  check(row: Row, snapshot: SnapshotCheck): void;
  /**
   * Maximum lengths of the strings and lists that the `row` schema leaves unbounded, by field path, such as `locks.claims.why`.
   * test/greedy checks them.
   */
  bounds?(limits: ChatLimits): Readonly<Record<string, number>>;
}

/** Lets a table validate its rows against the part of the snapshot that has been read so far. */
export interface SnapshotCheck {
  /** How many messages a room has; 0 if it does not exist. */
  messagesOf(room: string): number;
  /** Rejects duplicates. @param what the kind of item, such as "nick" @throws SchemaError if this `key` was seen for that kind */
  once(what: string, key: string): void;
  /** Like `once`, and also rejects the key of a person who does not exist. */
  oncePerPerson(what: string, key: PersonKey): void;
}
