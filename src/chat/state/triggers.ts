/**
 * Triggers are the callbacks by which features learn of changes to people, rooms and messages. A feature that only
 * needs to delete related rows declares `deleteOn` or `message` in its table instead.
 */
import type { PersonKey } from '../values/ids';
import type { Person } from './people';
import type { IndexValue, MessageId, Removal, TableDeclaration, Tables } from './table';

/** The arguments of each trigger. Rooms are given by their keys. */
export interface TriggerArguments {
  /** A person is about to be removed. They and their bots must free what counts against quotas, such as uploads. */
  release: [accounts: ReadonlySet<PersonKey>];
  /** A member, bot or webhook was removed from the chat. The account stays in the state, and can be recovered. */
  personRemoved: [person: Person];
  /** A temporary account (an anonymous user, or an invitee who never joined) was deleted from the state. */
  personForgotten: [person: Person];
  /** Everything that the person wrote was deleted. */
  personErased: [person: Person];
  /** A device was revoked or suspended. */
  deviceLockedOut: [person: PersonKey, device: PersonKey];
  /** The person's one-time code was set, used or cancelled. */
  codeChanged: [person: Person];
  roomJoined: [person: Person, room: string];
  roomLeft: [person: Person, room: string];
  /** A person has read a room up to this message, perhaps not for the first time. */
  roomRead: [person: Person, last: MessageId];
  /** A user deleted the room, after all its messages. Its row stays in the state. */
  roomDeleted: [room: string];
  /** The room is no longer in the state, and another room may get its key. */
  roomRemoved: [room: string];
  messageDeleted: [message: MessageId];
  /** Retention, or the deletion of the room, has deleted this message and all before it. */
  historyDeleted: [last: MessageId];
  /** The log's wall clock was set back by this many milliseconds. */
  clockSetBack: [ms: number];
  /** The log's wall clock has gone from one time to the other without its monotonic clock, as after a time in which no server ran. */
  timeSkipped: [from: number, to: number];
  /** An import, which bypasses commands, added an event about a message. An author without an account is 0. */
  eventImported: [
    event: { readonly kind: string; readonly author: number },
    target: MessageId & { readonly author: number },
  ];
}

export type Triggers<State> = {
  readonly [Name in keyof TriggerArguments]?: (state: State, ...given: TriggerArguments[Name]) => void;
};

/** The triggers that carry out a table's `deleteOn` and `message`. */
export function cascadeOf(declaration: TableDeclaration): Triggers<Tables & { isPastFormat(format: number): boolean }> {
  const { deleteOn = {}, message, outlivesMessage } = declaration;
  const cascade = (state: Tables, removal: Removal, ...values: readonly IndexValue[]) => {
    for (const index of deleteOn[removal] ?? []) {
      const table = state.table(declaration);
      if (index === 'key') table.delete(String(values[0]));
      else table.deleteAll(values.flatMap((value) => table.find(index, value)));
    }
  };
  const isKept = (state: { isPastFormat(format: number): boolean }) => outlivesMessage && state.isPastFormat(20);
  const historyDeleted = (state: Tables, { room, index }: MessageId) => {
    const table = state.table(declaration);
    if (message) table.deleteAll(table.ofRoom(room).filter((row) => (message(row) as MessageId).index <= index));
  };
  return {
    personRemoved: (state, { key, number }) => cascade(state, 'personRemoved', key, number),
    personForgotten: (state, { key, number }) => cascade(state, 'personForgotten', key, number),
    personErased: (state, { key, number }) => cascade(state, 'personErased', key, number),
    roomRemoved(state, room) {
      cascade(state, 'roomRemoved', room);
      historyDeleted(state, { room, index: Number.POSITIVE_INFINITY });
    },
    messageDeleted(state, deleted) {
      const table = state.table(declaration);
      if (message && !isKept(state)) table.deleteAll(table.ofMessage(deleted));
    },
    roomDeleted(state, room) {
      if (outlivesMessage) historyDeleted(state, { room, index: Number.POSITIVE_INFINITY });
    },
    historyDeleted(state, last) {
      if (!isKept(state)) historyDeleted(state, last);
    },
  };
}
