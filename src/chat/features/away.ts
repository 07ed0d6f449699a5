/** Online and away status. Changes are not room events: servers send them as presence updates (server/clients/presence-updates.ts). */

import { firstOf } from '../../lib/first-of';
import { excerpt } from '../../lib/format';
import { count, listOf, record, text } from '../../lib/schema';
import { refuseMuted } from '../access/preconditions';
import { mayList, mayRead, maySee, visiblePerson } from '../access/visibility';
import { command, feature, listed, type QueryContext, query, type Result } from '../feature';
import { HOST_ADMIN, PersonKey } from '../ids';
import { DIRECTORY_ROWS, MAX_NAME_UNITS } from '../limits';
import { refuseNote, withReason } from '../messages/text';
import { fold, maskOf, matches } from '../names';
import { type Person, PersonState } from '../people/people';
import { formatPerson, PERSON_ROW, personRow } from './membership';
import { formatProfile, formatProfiles, PROFILE_ROW, Profiles, profileRow } from './profiles';

/** Sets the away text. An empty text clears the away status. */
const setAway = command('away', { text }, ({ application, state, person }, { text }): Result => {
  const refusal = refuseNote(text, state.limits) ?? (text === '' ? undefined : refuseMuted(state, person.key));
  if (refusal) return refusal;
  if (person.away !== text) application.onChanged(person);
  person.away = text;
});

/** Lists who is online, in the order of account creation. `name` is an optional glob pattern for nicks, with `*` and `?`. */
const people = query('people', {
  row: PERSON_ROW,
  abridged: 'away',
  advice: 'give a pattern, such as a*',
  answer: ({ state, person: viewer, name }) => {
    const mask = maskOf(name);
    return [...state.people.values()]
      .filter(
        ({ key, nick }) => key !== HOST_ADMIN && state.isOnline(key) && (name === '' || matches(mask, fold(nick))),
      )
      .filter(({ key }) => maySee(state, viewer, key))
      .map(({ key }) => personRow(state, key));
  },
  scans: ({ state }) => state.people.size,
  format: (rows) => listed('who is here', rows, formatPerson),
});

/** Returns one row about the person with this nick. `sessions`: how many are online. Rooms that the sender may not read are omitted. */
const whois = query('whois', {
  row: {
    ...PERSON_ROW,
    key: PersonKey,
    sessions: count,
    rooms: listOf(text),
    moderatorOf: listOf(text),
    profile: record(PROFILE_ROW),
  },
  answer: ({ state, person: viewer, name }) => {
    const person = visiblePerson(state, viewer, name);
    if (!person) return `nobody has the username ${excerpt(name)}`;
    if (person.state === 'removed') return `${person.nick} is no longer in this chat`;
    const { key } = person;
    const rooms = [...person.rooms.keys()].filter((room) => mayRead(state, viewer, room));
    const runs = rooms.filter((room) => state.roomsByKey.get(room)?.moderators.includes(key));
    return [
      {
        ...personRow(state, key),
        key,
        sessions: state.sessionsOf(key).filter(({ online }) => online).length,
        rooms: rooms.map((room) => state.nameOf(room)),
        moderatorOf: runs.map((room) => state.nameOf(room)),
        profile: profileRow(state, person),
      },
    ];
  },
  format: (rows, name) =>
    listed(`whois ${name}`, rows, (row) => [
      `nick: ${row.name}`,
      `key: ${row.key}`,
      `admin: ${row.admin ? 'yes' : 'no'}`,
      `state: ${row.online ? (row.away ? `away: ${row.away}` : 'here') : 'offline'}`,
      withReason('rooms', row.rooms.join(' ')),
      ...(row.moderatorOf.length > 0 ? [`moderator of: ${row.moderatorOf.join(' ')}`] : []),
      ...(row.profile.name || row.profile.title ? [`profile: ${formatProfile(row.profile)}`] : []),
      ...(row.profile.guest ? ['guest: yes'] : []),
      ...(row.anonymous ? ['anonymous: yes'] : []),
      ...(row.bot ? ['bot: yes'] : []),
    ]),
});

/** Lists the people whose nick or display name contains `name`, sorted by nick, with an exact match first. */
const directory = query('directory', {
  row: { ...PERSON_ROW, state: PersonState },
  maxRows: DIRECTORY_ROWS,
  answer: (context) => findPeople(context).map(({ key, state }) => ({ ...personRow(context.state, key), state })),
  scans: ({ state }) => state.people.size,
  format: (rows) => listed('people', rows, formatPerson),
});

/** Like `directory`, but returns profiles. */
const findProfiles = query('find-profiles', {
  row: PROFILE_ROW,
  maxRows: DIRECTORY_ROWS,
  answer: (context) => findPeople(context).map((person) => profileRow(context.state, person)),
  scans: ({ state }) => state.people.size,
  format: formatProfiles,
});

function findPeople({ state, person: viewer, name }: QueryContext): readonly Person[] {
  const part = fold(name.slice(0, MAX_NAME_UNITS));
  const found = state.nicks
    .holdersWith(part, state.table(Profiles).namedLike(name))
    .filter(({ key }) => mayList(state, viewer, key));
  return firstOf(
    found,
    DIRECTORY_ROWS,
    (a, b) => Number(b.folded === part) - Number(a.folded === part) || (a.folded < b.folded ? -1 : 1),
  ).map(({ key }) => state.people.get(key) as Person);
}

export const away = feature({
  commands: [setAway],
  queries: [people, whois, directory, findProfiles],
});
