/** Online and away status. Changes are not room events: servers send them as presence updates (server/clients/presence-updates.ts). */

import { firstOf } from '../../../lib/first-of';
import { count, listOf, nameOrId, optional, record, text } from '../../../lib/schema';
import type { Application } from '../../rules/application';
import { command, feature, listed, type Now, type QueryContext, query, type Result } from '../../rules/feature';
import { refuseEndDate, refuseMuted } from '../../rules/preconditions';
import { mayList, mayRead, maySee, visiblePerson } from '../../rules/visibility';
import { type Person, PersonState, Role } from '../../state/people';
import type { ChatState } from '../../state/state';
import { HOST_ADMIN, PersonKey } from '../../values/ids';
import { DIRECTORY_ROWS, MAX_NAME_UNITS } from '../../values/limits';
import { fold, maskOf, matches } from '../../values/names';
import { explain, refuse } from '../../values/refusals';
import { refuseNote, withReason } from '../../values/text';
import { formatPerson, PERSON_ROW, personRow } from '../rooms/membership';
import { formatProfile, formatProfiles, namedLike, PROFILE_ROW, profileRow } from './profiles';

const setAway = command(
  'away',
  { text, until: optional(count) },
  ({ application, state, person }, { text, until }): Result => {
    const refusal = refuseNote(text, state.limits) ?? (text === '' ? undefined : refuseMuted(state, person.key));
    if (refusal) return refusal;
    const badEnd = refuseEndDate(application, until ?? 0);
    if (badEnd) return badEnd;
    if (person.away !== text) application.onChanged(person);
    person.away = text;
    person.awayUntil = text && until ? until : undefined;
  },
).publish('set your status, optionally `until` a time; an empty text clears it');

/** The people whose status has ended. */
function withEndedStatus(state: ChatState, { monotonicTime }: Now): readonly Person[] {
  const now = state.time + monotonicTime - state.monotonicTime;
  return [...state.people.values()].filter(({ awayUntil = now }) => awayUntil < now);
}

function endStatuses(application: Application): void {
  const { state } = application;
  for (const { key } of withEndedStatus(state, application))
    application.onChanged(Object.assign(state.editPerson(key), { away: '', awayUntil: undefined }));
}

const people = query('people', {
  summary: 'who is online, the oldest account first; `mask` is a pattern for usernames, with `*` and `?`',
  args: { mask: optional(text) },
  row: PERSON_ROW,
  abridged: 'away',
  advice: 'give a pattern, such as a*',
  answer: ({ state, person: viewer }, { mask = '' }) => {
    const pattern = maskOf(mask);
    return [...state.people.values()]
      .filter(
        ({ key, nick }) => key !== HOST_ADMIN && state.isOnline(key) && (mask === '' || matches(pattern, fold(nick))),
      )
      .filter(({ key }) => maySee(state, viewer, key))
      .map(({ key }) => personRow(state, key));
  },
  format: (rows) => listed('who is here', rows, formatPerson),
});

const whois = query('whois', {
  summary: "somebody's profile, number of online sessions, and those of their rooms that you may read",
  args: { nick: nameOrId },
  row: {
    ...PERSON_ROW,
    key: PersonKey,
    sessions: count,
    rooms: listOf(text),
    moderatorOf: listOf(text),
    profile: record(PROFILE_ROW),
  },
  answer: ({ state, actor }, { nick }) => {
    const person = visiblePerson(state, actor, nick);
    if (!person) return explain(refuse('no-such-nick', nick)).message;
    if (person.state === 'removed') return `${person.nick} is no longer in this chat`;
    const { key } = person;
    const rooms = [...person.rooms.keys()].filter((room) => mayRead(state, actor, room));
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
  format: (rows, { nick }) =>
    listed(`whois ${nick}`, rows, (row) => [
      `username: ${row.name}`,
      `key: ${row.key}`,
      `admin: ${row.admin ? 'yes' : 'no'}`,
      `state: ${row.online ? 'here' : 'offline'}`,
      ...(row.away ? [`status: ${row.away}`] : []),
      withReason('rooms', row.rooms.join(' ')),
      ...(row.moderatorOf.length > 0 ? [`moderator of: ${row.moderatorOf.join(' ')}`] : []),
      ...(row.profile.name || row.profile.title ? [`profile: ${formatProfile(row.profile)}`] : []),
      ...(row.profile.guest ? ['guest: yes'] : []),
      ...(row.anonymous ? ['anonymous: yes'] : []),
      ...(row.bot ? ['bot: yes'] : []),
    ]),
});

const directory = query('directory', {
  summary: 'the people whose username, display name or full name contains a text, by username, an exact match first',
  args: { text: optional(text), state: optional(PersonState), role: optional(Role) },
  row: { ...PERSON_ROW, state: PersonState },
  maxRows: DIRECTORY_ROWS,
  answer: (context, { text, ...only }) =>
    findPeople(context, text, only).map(({ key, state }) => ({ ...personRow(context.state, key), state })),
  format: (rows) => listed('people', rows, formatPerson),
});

const findProfiles = query('find-profiles', {
  summary: 'the profiles of the people whom `directory` finds',
  args: { text: optional(text) },
  row: PROFILE_ROW,
  maxRows: DIRECTORY_ROWS,
  answer: (context, { text }) => findPeople(context, text).map((person) => profileRow(context.state, person)),
  format: formatProfiles,
});

type PeopleFilter = { readonly [Field in 'state' | 'role']?: Person[Field] | undefined };

function findPeople({ state, actor }: QueryContext, name = '', only: PeopleFilter = {}): readonly Person[] {
  const fits = (one: Person) => one.state === (only.state ?? one.state) && one.role === (only.role ?? one.role);
  const part = fold(name.slice(0, MAX_NAME_UNITS));
  const found = state.nicks
    .holdersWith(part, namedLike(state, name))
    .filter(({ key }) => mayList(state, actor, key) && fits(state.people.get(key) as Person));
  return firstOf(
    found,
    DIRECTORY_ROWS,
    (a, b) => Number(b.folded === part) - Number(a.folded === part) || (a.folded < b.folded ? -1 : 1),
  ).map(({ key }) => state.people.get(key) as Person);
}

export const away = feature({
  commands: [setAway],
  queries: [people, whois, directory, findProfiles],
  access: { guests: ['away', 'people', 'whois', 'directory', 'find-profiles'] },
  timedWork: { order: 4, isDue: (state, now) => withEndedStatus(state, now).length > 0, run: endStatuses },
});
