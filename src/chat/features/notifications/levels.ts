/** Notification levels per room, and whether mentioned people will see a message. */

import { count, flag, listOf, oneOf, optional, text } from '../../../lib/schema';
import { feature, listed, query, type Result, roomCommand } from '../../rules/feature';
import { noSuchRoom, readableRoom } from '../../rules/preconditions';
import { visibleNumbered } from '../../rules/visibility';
import type { Person } from '../../state/people';
import { conversationKey, listenersOf } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import { displayNameOf, FULL_NAME } from '../../values/display-names';
import { Name } from '../../values/ids';
import { MAX_MENTIONS } from '../../values/limits';
import { isConversation, roomLabel } from '../../values/names';
import { Level, MAX_LEVELS, usualLevel } from '../../values/notification-levels';
import { refuse } from '../../values/refusals';
import { fullNameOf } from '../profiles/profiles';
import { resolveMentions } from './named-mentions';

const setLevel = roomCommand('level', { level: Level }, (request, { level }, room): Result => {
  const { application, state, person } = request;
  const others = levelsOf(state, person).filter((one) => one.room !== room.key);
  const isUsual = level === usualLevel(room.key);
  if (!isUsual && room.key === conversationKey(person.key, person.key) && state.isPastFormat(20))
    return refuse('muting-alarms');
  if (!isUsual && others.length >= MAX_LEVELS) return refuse('too-many-levels', MAX_LEVELS);
  person.levels = isUsual ? others : [...others, { room: room.key, level }];
  application.work.addOutcomes(person.levels.length);
}).publish('choose which messages of a room notify you; nobody else sees your choice');

/** The person's notification levels, without those for rooms that they have left. */
function levelsOf({ roomsByKey }: ChatState, { levels, rooms }: Person): Person['levels'] {
  return levels.filter(({ room }) => (isConversation(room) ? roomsByKey : rooms).has(room));
}

const levels = query('levels', {
  summary: 'your notification levels that differ from the default',
  row: { room: text, level: Level },
  scope: ({ person }) => person,
  answer: ({ state, person: key }) => {
    const person = state.people.get(key);
    return (person ? levelsOf(state, person) : []).map(({ room, level }) => ({
      room: state.nameFor(key, room),
      level,
    }));
  },
  format: (rows) =>
    listed(
      'notification levels that differ from the default (mentions in rooms, all in direct messages)',
      rows,
      ({ room, level }) => `${roomLabel(room)}: ${level}`,
    ),
});

/** How many people are listed for an ambiguous name. */
const MAX_SUGGESTED_PEOPLE = 5;

/**
 * Tells a sender which mentions may go unseen. Each of `nicks` is the text after an `@`. In a row that is `unknown` or
 * `ambiguous`, `typed` is the name as it was typed.
 */
const absent = query('absent', {
  summary:
    'which of these names fit nobody or several, or somebody who is outside a room, removed or offline, or has a status (`away`)',
  args: { room: text, nicks: listOf(Name, MAX_MENTIONS) },
  row: {
    ...{ name: text, person: count, ...FULL_NAME, typed: optional(text), room: text, private: flag },
    why: oneOf(['outside', 'away', 'offline', 'removed', 'unknown', 'ambiguous']),
    away: text,
    until: optional(count),
  },
  answer: (context, { room: name, nicks }) => {
    const { state } = context;
    const room = readableRoom(context, name);
    if (!room) return noSuchRoom(name);
    const common = { room: name, away: '', private: isConversation(room.key) || room.options.includes('invite-only') };
    const rowOf = (one: Person) => ({ ...common, name: one.nick, person: one.number, ...fullNameOf(state, one) });
    const missed = new Map<string, readonly Person[]>();
    const { mentions } = resolveMentions(state, context.actor, `@${nicks.join('\n@')}`, missed);
    const named = new Set(mentions.flatMap(({ person }) => state.personNumbered(person) ?? []));
    const rows = [];
    for (const [typed, people] of missed) {
      if (people.length === 0) rows.push({ ...common, name: '', person: 0, typed, why: 'unknown' } as const);
      for (const one of people.slice(0, MAX_SUGGESTED_PEOPLE))
        if (!named.has(one)) rows.push({ ...rowOf(one), typed, why: 'ambiguous' } as const);
    }
    for (const person of named) {
      const { key, away, awayUntil: until } = person;
      const isIn = isConversation(room.key) ? listenersOf(room).includes(key) : person.rooms.has(room.key);
      const why = !isIn ? 'outside' : away ? 'away' : state.isOnline(key) ? undefined : 'offline';
      if (person.state === 'removed') rows.push({ ...rowOf(person), why: 'removed' } as const);
      else if (why && person.state === 'active') rows.push({ ...rowOf(person), why, away, until } as const);
      // Somebody who has not joined yet will not see the message later either. `unreachable` reports those in the room.
      else if (why === 'outside' && state.roleOf(context.actor) !== 'anonymous') {
        // Commands accept the number of a person with an open invitation only from admins, so others must use the nick.
        const number = visibleNumbered(state, context.actor, person.number)?.number ?? 0;
        rows.push({ ...rowOf(person), person: number, why } as const);
      }
    }
    return rows;
  },
  format: (rows, _, dateOf) =>
    rows.map((row) => {
      const { name, room, why, typed, away, until, private: hidden } = row;
      const who = displayNameOf(name, row) || name;
      if (why === 'unknown') return `@${typed} notified nobody, because nobody has that name`;
      if (why === 'ambiguous') return `@${typed} fits several people, so ${who} was not notified; write @${name}`;
      if (why === 'removed') return `${who} is no longer in this chat, and was not notified`;
      if (why === 'away') return `${who}'s status: ${away}${until ? ` (until ${dateOf(until, true)})` : ''}`;
      if (why === 'offline') return `${who} is offline`;
      if (isConversation(room)) return `${who} is not in this direct message, and cannot read it`;
      return `${who} is not in #${room}, and ${hidden ? 'cannot read it' : 'is not notified'}; /invite ${name} adds them`;
    }),
});

export const notifications = feature({
  commands: [setLevel],
  queries: [levels, absent],
  access: { guests: ['level', 'levels', 'absent'] },
});
