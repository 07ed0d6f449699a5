/** Builds rows of query results for tests. */

import type { QueryCall, QueryResult, RowOf } from '../../../src/chat/api/queries';
import { digestOf } from '../../../src/chat/api/subscriptions';
import { Digest } from '../../../src/chat/values/digest';
import { fold } from '../../../src/chat/values/names';

export function personRow(name: string, more: Partial<RowOf<'names'>> = {}): RowOf<'names'> {
  return {
    name,
    person: numberOf(name),
    online: true,
    away: '',
    anonymous: false,
    bot: false,
    moderator: false,
    ...more,
  };
}

export function whoisRow(name: string, more: Partial<RowOf<'whois'>> = {}): RowOf<'whois'> {
  const { moderator: admin, ...row } = personRow(name);
  const profile = {
    nick: name,
    person: numberOf(name),
    name: '',
    displayName: '',
    title: '',
    timeZone: '',
    photo: '',
    guest: false,
    admin: false,
    mayInvite: false,
  };
  return { ...row, profile, admin, key: 'key', sessions: 1, rooms: [], moderatorOf: [], ...more };
}

/** What a server sends when all rows of a subscribed query have changed. */
export function syncOf(result: QueryCall & QueryResult) {
  const call = { what: result.what, args: result.args } as QueryCall;
  const digest = digestOf(result.rows.map((row) => JSON.stringify(row)));
  const update = { call, digest, refusal: '', base: 0, kept: [], added: result };
  return { type: 'sync', id: 0, updates: [update], more: false } as const;
}

/** Returns the ID that scripted servers give the room with this name. For a renamed room, tests use the ID of its original name. */
export function idOfRoom(name: string): number {
  return name === '' ? 0 : Number.parseInt(new Digest().text(fold(name)).hex().slice(-8), 16);
}

/** Returns the person number that scripted servers use for this nick. For a renamed person, tests pass the original nick. */
export function numberOf(nick: string): number {
  return ['alice', 'bob', 'carol'].indexOf(fold(nick)) + 1 || idOfRoom(nick);
}
