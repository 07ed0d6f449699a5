/** Who is here, and who is away. That is no event of a room: servers tell it as news (server/clients/presence-updates.ts). */

import { firstOf } from '../../lib/first-of';
import { count, listOf, text } from '../../lib/schema';
import { refuseMuted } from '../checks';
import { command, feature, listed, query, type Result } from '../feature';
import { HOST_ADMIN, PersonKey } from '../ids';
import { MAX_NAME_UNITS } from '../limits';
import { fold, matches } from '../names';
import { type Person, PersonState } from '../people';
import { excerpt, refuseNote, withReason } from '../text';
import { mayRead } from '../visibility';
import { PERSON_ROW, personRow, formatPerson } from './membership';

/** With an empty text the person is back. */
const setAway = command('away', { text }, ({ application, state, person }, { text }): Result => {
  const refusal = refuseNote(text, state.limits) ?? (text === '' ? undefined : refuseMuted(state, person.key));
  if (refusal) return refusal;
  if (person.away !== text) application.onChanged(person);
  person.away = text;
});

/** Who is here, in the order of their first session. The name is a mask: `*` stands for any characters, and `?` for one. */
const people = query('people', PERSON_ROW, {
  answer: ({ state, name, limit }) => {
    // Each step of the match costs as much as the mask is long.
    const mask = fold(name.slice(0, MAX_NAME_UNITS));
    return [...state.people.values()]
      .filter(
        ({ key, nick }) => key !== HOST_ADMIN && state.isOnline(key) && (name === '' || matches(mask, fold(nick))),
      )
      .slice(0, limit)
      .map(({ key }) => personRow(state, key, state.isOperator(key)));
  },
  scans: ({ state }) => state.people.size,
  format: (rows) => listed('who is here', rows.map(formatPerson)),
});

/** One row about the owner of a nick. `sessions`: how many are online. Rooms that the asker may not read are left out. */
const whois = query(
  'whois',
  { ...PERSON_ROW, key: PersonKey, sessions: count, rooms: listOf(text), operatorOf: listOf(text) },
  {
    answer: ({ state, person: viewer, name }) => {
      const person = state.people.get(state.nicks.holderOf(name) ?? '');
      if (!person) return `nobody is called ${excerpt(name)}`;
      if (person.state === 'removed') return `${person.nick} is no longer in this chat`;
      const { key } = person;
      const rooms = [...person.rooms.keys()].filter((room) => mayRead(state, viewer, room));
      const runs = rooms.filter((room) => state.roomsByKey.get(room)?.operators.includes(key));
      return [
        {
          ...personRow(state, key, state.isOperator(key)),
          key,
          sessions: state.sessionsOf(key).filter(({ online }) => online).length,
          rooms: rooms.map((room) => state.nameOf(room)),
          operatorOf: runs.map((room) => state.nameOf(room)),
        },
      ];
    },
    format: (rows, name) =>
      listed(
        `whois ${name}`,
        rows.flatMap((row) => [
          `nick: ${row.name}`,
          `key: ${row.key}`,
          `operator: ${row.operator ? 'yes' : 'no'}`,
          `state: ${row.online ? (row.away ? `away: ${row.away}` : 'here') : 'offline'}`,
          withReason('rooms', row.rooms.join(' ')),
          ...(row.operatorOf.length > 0 ? [`operator of: ${row.operatorOf.join(' ')}`] : []),
          ...(row.guest ? ['guest: yes'] : []),
          ...(row.bot ? ['bot: yes'] : []),
        ]),
      ),
  },
);

/**
 * Everybody whose nick has this text, in the order of their nicks; the nick itself comes first. Guests and bots get only those who are
 * here. Operators also get those who have not joined yet, or were removed.
 */
const directory = query(
  'directory',
  { ...PERSON_ROW, state: PersonState },
  {
    answer: ({ state, person: viewer, name, limit }) => {
      const [part, role] = [fold(name.slice(0, MAX_NAME_UNITS)), state.people.get(viewer)?.role];
      const isListed = (key: PersonKey) =>
        role === 'operator' || (role === 'member' ? state.people.get(key)?.state === 'active' : state.isOnline(key));
      const found = state.nicks.holdersWith(part).filter(({ key }) => isListed(key));
      return firstOf(
        found,
        limit,
        (a, b) => Number(b.folded === part) - Number(a.folded === part) || (a.folded < b.folded ? -1 : 1),
      ).map(({ key }) => ({
        ...personRow(state, key, state.isOperator(key)),
        state: (state.people.get(key) as Person).state,
      }));
    },
    scans: ({ state }) => state.people.size,
    format: (rows) => listed('people', rows.map(formatPerson)),
  },
);

export const away = feature({ commands: [setAway], queries: [people, whois, directory] });
