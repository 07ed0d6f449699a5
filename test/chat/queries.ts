/** Runs client queries directly against a state. */

import { invitedTo } from '../../src/chat/access/preconditions';
import type { PersonKey } from '../../src/chat/ids';
import { isConversation } from '../../src/chat/names';
import { wasMember } from '../../src/chat/people/people';
import { answerQuery, formatQueryResult, type QueryKind, type RowOf } from '../../src/chat/queries';
import { conversationOf, type Room } from '../../src/chat/rooms/rooms';
import type { ChatState } from '../../src/chat/state/state';

/** @returns undefined: the query was refused */
export function runQuery<What extends QueryKind>(state: ChatState, person: PersonKey, what: What, name = '') {
  const { answer } = answerQuery(what, { state, person, device: person, name });
  return 'code' in answer ? undefined : (answer.rows as readonly RowOf<What>[]);
}

/** The lines of the answer, without its title. */
export function formattedQuery(state: ChatState, person: PersonKey, what: QueryKind, name = ''): readonly string[] {
  const { answer } = answerQuery(what, { state, person, device: person, name });
  const lines = 'code' in answer ? [] : formatQueryResult(answer, name, String);
  return lines.slice(1).map((line) => line.trim());
}

const memberOf = (state: ChatState, room: string) => state.roomsByKey.get(room)?.members[0] ?? '';

export const listMembers = (state: ChatState, room: string) =>
  runQuery(state, memberOf(state, room), 'names', room) ?? [];
export const listInvited = (state: ChatState, room: string) =>
  invitedTo(state, state.roomsByKey.get(room) as Room).map((key) => ({ name: state.nickOf(key) }));
export const listRooms = (state: ChatState, person: PersonKey, name = '') =>
  runQuery(state, person, 'rooms', name) ?? [];
export const listDevices = (state: ChatState, person: PersonKey) => runQuery(state, person, 'devices') ?? [];

/** Whether the person was in the room at this position, and the room still keeps the event there. */
export function wasIn(state: ChatState, key: PersonKey, room: string, position: number): boolean {
  if (position <= state.floorOf(room)) return false;
  if (isConversation(room)) return conversationOf(room).includes(key);
  const person = state.people.get(key);
  return person !== undefined && wasMember(person, room, position);
}
