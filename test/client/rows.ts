/** Rows of answers, for tests. */
import type { RowOf } from '../../src/chat/queries';

export function personRow(name: string, more: Partial<RowOf<'names'>> = {}): RowOf<'names'> {
  return {
    name,
    person: 0,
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
    person: 0,
    name: '',
    displayName: '',
    title: '',
    timeZone: '',
    photo: '',
    guest: false,
    mayInvite: false,
  };
  return { ...row, profile, admin, key: 'key', sessions: 1, rooms: [], moderatorOf: [], ...more };
}
