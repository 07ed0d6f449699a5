/** Asks a state what clients can ask. */

import { invitedTo } from '../../src/chat/checks';
import type { PersonKey } from '../../src/chat/ids';
import { answerQuery, answerWords, type QueryKind, type RowOf } from '../../src/chat/queries';
import type { Room } from '../../src/chat/rooms';
import type { ChatState } from '../../src/chat/state';
import { missedRanges } from '../../src/chat/visibility';

/** @returns undefined: the query was refused */
export function ask<What extends QueryKind>(state: ChatState, person: PersonKey, what: What, name = '') {
  const { answer } = answerQuery(what, { state, person, device: person, name, limit: 500 });
  return typeof answer === 'string' ? undefined : (answer.rows as readonly RowOf<What>[]);
}

/** The lines of the answer, without its title. */
export function askInWords(state: ChatState, person: PersonKey, what: QueryKind, name = ''): readonly string[] {
  const { answer } = answerQuery(what, { state, person, device: person, name, limit: 500 });
  const lines = typeof answer === 'string' ? [] : answerWords(answer, name, String);
  return lines.slice(1).map((line) => line.trim());
}

const memberOf = (state: ChatState, room: string) => state.roomsByKey.get(room)?.members[0] ?? '';

export const listMembers = (state: ChatState, room: string) => ask(state, memberOf(state, room), 'names', room) ?? [];
export const listInvited = (state: ChatState, room: string) =>
  invitedTo(state, state.roomsByKey.get(room) as Room).map((key) => ({ name: state.nickOf(key) }));
export const listRooms = (state: ChatState, person: PersonKey, name = '') => ask(state, person, 'rooms', name) ?? [];
export const listDevices = (state: ChatState, person: PersonKey) => ask(state, person, 'devices') ?? [];

/** Whether a client of this person that catches up gets the event at this position. */
export const isReplayed = (state: ChatState, person: PersonKey, room: string, position: number) =>
  missedRanges(state, person, position - 1).some((range) => range.room === room && range.from <= position);
