/** Runs client queries directly against a state. */

import {
  type ArgsOf,
  answerQuery,
  formatQueryResult,
  QUERIES,
  type QueryCall,
  type QueryKind,
  type QueryResult,
  queryOf,
  type RowOf,
} from '../../../src/chat/api/queries';
import { invitedTo } from '../../../src/chat/rules/preconditions';
import { wasMember } from '../../../src/chat/state/people';
import { conversationOf, type Room } from '../../../src/chat/state/rooms';
import type { ChatState } from '../../../src/chat/state/state';
import type { PersonKey } from '../../../src/chat/values/ids';
import { isConversation } from '../../../src/chat/values/names';
import { isRequired, type JsonSchema, jsonSchemaOf } from '../../../src/gateway/http/json-schema';
import { sender } from '../../support/people';

/** Runs a query as this person, and returns its rows, or undefined if the query was refused. `time` is its wall time. */
export function runQuery<What extends QueryKind>(
  state: ChatState,
  person: PersonKey,
  what: What,
  args?: ArgsOf<What>,
  time?: number,
) {
  const { answer } = answerQuery(queryOf(what, args), { state, ...(time && { time }), ...sender(person, person) });
  return 'code' in answer ? undefined : (answer.rows as readonly RowOf<What>[]);
}

/** Runs a query, and returns the lines of its formatted result, without the title. */
export function formattedQuery<What extends QueryKind>(
  state: ChatState,
  person: PersonKey,
  what: What,
  args?: ArgsOf<What>,
): readonly string[] {
  const { answer } = answerQuery(queryOf(what, args), { state, ...sender(person, person) });
  const lines =
    'code' in answer ? [] : formatQueryResult({ ...queryOf(what, args), ...answer } as QueryCall & QueryResult, String);
  return lines.slice(1).map((line) => line.trim());
}

/** Builds one request for each subset of a query's optional fields. The chosen fields and all required ones get the value `name`. */
export function queriesWith(what: QueryKind, name: string) {
  let all: readonly object[] = [{}];
  for (const [field, schema] of Object.entries(QUERIES.get(what)?.args ?? {})) {
    const filled = all.map((args) => ({ ...args, [field]: sampleOf(jsonSchemaOf(schema), name) }));
    all = isRequired(schema) ? filled : [...all, ...filled];
  }
  return all.map((args) => ({ ...queryOf(what, args), id: 1 }));
}

function sampleOf({ type, items }: JsonSchema, name: string): unknown {
  if (type === 'array') return [sampleOf(items as JsonSchema, name)];
  return type === 'integer' ? Number(name) || 1 : name;
}

const memberOf = (state: ChatState, room: string) => state.roomsByKey.get(room)?.members[0] ?? '';

export const listMembers = (state: ChatState, room: string) =>
  runQuery(state, memberOf(state, room), 'names', { room }) ?? [];
export const listInvited = (state: ChatState, room: string) =>
  invitedTo(state, state.roomsByKey.get(room) as Room).map((key) => ({ name: state.nickOf(key) }));
export const listRooms = (state: ChatState, person: PersonKey, name = '') =>
  runQuery(state, person, 'rooms', { room: name }) ?? [];
export const listDevices = (state: ChatState, person: PersonKey) => runQuery(state, person, 'devices') ?? [];

/** Returns whether the person was in the room at this log position, and the room still retains the event at that position. */
export function wasIn(state: ChatState, key: PersonKey, room: string, position: number): boolean {
  if (position <= state.floorOf(room)) return false;
  if (isConversation(room)) return conversationOf(room).includes(key);
  const person = state.people.get(key);
  return person !== undefined && wasMember(person, room, position);
}
