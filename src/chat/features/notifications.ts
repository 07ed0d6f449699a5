/** Notification levels per room, and whether mentioned people will see a message. */

import { count, flag, listOf, oneOf, text } from '../../lib/schema';
import { noSuchRoom, readableRoom } from '../access/preconditions';
import { visiblePerson } from '../access/visibility';
import { feature, listed, query, type Result, roomCommand } from '../feature';
import { Name } from '../ids';
import { MAX_MENTIONS } from '../limits';
import { withReason } from '../messages/text';
import { isConversation, roomLabel } from '../names';
import { Level, MAX_LEVELS, usualLevel } from '../notifications/notification-levels';
import type { Person } from '../people/people';
import { refuse } from '../refusals';
import { listenersOf } from '../rooms/rooms';
import type { ChatState } from '../state/state';

const setLevel = roomCommand('level', { level: Level }, (request, { level }, room): Result => {
  const { application, state, person } = request;
  const others = levelsOf(state, person).filter((one) => one.room !== room.key);
  const isUsual = level === usualLevel(room.key);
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

const absent = query('absent', {
  summary: 'which of these people are outside a room, away or offline',
  args: { room: text, nicks: listOf(Name, MAX_MENTIONS) },
  row: { name: text, person: count, room: text, why: oneOf(['outside', 'away', 'offline']), away: text, private: flag },
  answer: (context, { room: name, nicks }) => {
    const { state } = context;
    const room = readableRoom(context, name);
    if (!room) return noSuchRoom(name);
    return nicks.flatMap((nick) => {
      const person = visiblePerson(state, context.person, nick);
      if (person?.state !== 'active') return [];
      const isIn = isConversation(room.key) ? listenersOf(room).includes(person.key) : person.rooms.has(room.key);
      const why = !isIn ? 'outside' : person.away ? 'away' : state.isOnline(person.key) ? undefined : 'offline';
      const hidden = isConversation(room.key) || room.options.includes('invite-only');
      const { number, away } = person;
      return why ? [{ name: person.nick, person: number, room: name, why, away, private: hidden } as const] : [];
    });
  },
  format: (rows) =>
    rows.map(({ name, room, why, away, private: hidden }) => {
      if (why !== 'outside') return withReason(`${name} is ${why}`, away);
      if (isConversation(room)) return `${name} is not in this direct message, and cannot read it`;
      return `${name} is not in #${room}, and ${hidden ? 'cannot read it' : 'is not notified'}; /invite ${name} adds them`;
    }),
});

export const notifications = feature({ commands: [setLevel], queries: [levels, absent] });
