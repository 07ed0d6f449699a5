/** Renaming and deleting a room, and what somebody may have meant by a name. Archiving is a rule (room-options.ts). */

import { counted } from '../../lib/format';
import { auditMessageNoun } from '../../lib/legacy-names';
import { flag, text, withDefault } from '../../lib/schema';
import type { Request } from '../application';
import { nameTaken, notInRoom, refuseMuted, refuseTakeover, requireKeeper, roomOf } from '../checks';
import { command, event, feature, query, type Result } from '../feature';
import { HOST_ADMIN } from '../ids';
import { MAX_NAME_UNITS } from '../limits';
import { badRoom, fold, isConversation, roomName } from '../names';
import { endMembership } from '../people';
import type { Refusal } from '../refusals';
import { endOf } from '../retention';
import { type EditableRoom, namesOf } from '../rooms';
import { mayRead } from '../visibility';

const MAX_SUGGESTED = 3;

/** The old name leads to the room until another one takes it. So links, and posts that are on their way, still arrive. */
const rename = command('rename-room', { room: text, name: text }, (request, { room: named, name: asked }): Result => {
  const { application, state, author } = request;
  const room = ownRoom(request, named, 'rename it');
  if ('code' in room) return room;
  const name = roomName(asked, state.limits);
  if (name === undefined) return badRoom(asked, state.limits);
  if (name === room.name) return undefined;
  const other = state.roomNamed(name);
  if (other && other.key !== room.key) {
    const refusal =
      fold(other.name) === fold(name) ? nameTaken(name) : refuseTakeover(state, other, request.person.key, name);
    if (refusal) return refusal;
  }
  const before = room.name;
  request.emit(room, { kind: 'renamed', text: name });
  state.renameRoom(room, name);
  application.audit(author, `renamed #${before} to #${name}`);
});

/** If it has lines, it is refused without `confirmed`, and the refusal says how many. */
const deleteRoom = command(
  'delete-room',
  { room: text, confirmed: withDefault(flag, false) },
  (request, asked): Result => {
    const { application, state, author } = request;
    const room = ownRoom(request, asked.room, 'delete it');
    if ('code' in room) return room;
    const kept = room.messages - room.floor.index;
    const what = `#${room.name} with ${counted(kept, auditMessageNoun(state))}`;
    if (kept > 0 && !asked.confirmed)
      return { code: 'deletes-messages', message: `this would delete ${what} for everybody` };
    // Only the news of it can still be read.
    state.moveFloor(room, endOf(room));
    request.emit(room, { kind: 'room-deleted' });
    for (const key of room.members) {
      endMembership(state.editPerson(key), room.key, state.position);
      for (const table of state.tables) table.onRoomLeft?.(key);
    }
    const nobody = { members: [], operators: [], invited: [], speakers: [], quiet: [], recentPosts: [] };
    state.markDeleted(room);
    Object.assign(room, { ...nobody, topic: '', rules: [] });
    application.audit(author, `deleted ${what}`);
  },
);

/** The room that a command names, if whoever gives it may do such things there. */
function ownRoom({ state, person }: Request, name: string, what: string): EditableRoom | Refusal {
  const room = roomOf(state, person, name);
  if (!room) return notInRoom(name);
  return refuseMuted(state, person.key) ?? requireKeeper(state, room, person.key, what) ?? room;
}

/** People (`@carol`) and rooms whose names are like this one, for somebody who has asked for a room that does not exist. */
const similar = query(
  'similar',
  { name: text },
  {
    answer: ({ state, person, name }) => {
      const asked = fold(name.slice(0, MAX_NAME_UNITS));
      const people = [...state.people.values()]
        .filter(
          (one) =>
            one.state !== 'removed' && one.key !== person && one.key !== HOST_ADMIN && isLike(asked, fold(one.nick)),
        )
        .map(({ nick }) => `@${nick}`);
      const rooms = [...state.roomsByKey.values()]
        .filter((room) => namesOf(room).some((one) => isLike(asked, one)) && mayRead(state, person, room.key))
        .map((room) => room.name);
      const isSame = (one: string) => Number(fold(one) === `@${asked}`);
      const best = [...rooms, ...people].sort((a, b) => isSame(b) - isSame(a));
      return best.slice(0, MAX_SUGGESTED).map((one) => ({ name: one }));
    },
    scans: ({ state }) => state.people.size + state.roomsByKey.size,
    words: (rows, name) => {
      const meant = rows.map((row) => (isConversation(row.name) ? `/msg ${row.name.slice(1)}` : `/join ${row.name}`));
      const question = meant.length > 0 ? `; did you mean ${meant.join(' or ')}?` : '';
      return [`there is no #${name}${question}`, `/create ${name} makes a room that everybody can read`];
    },
  },
);

/** Whether one name begins the other, or differs from it by one letter, or by two that are swapped. */
function isLike(asked: string, name: string): boolean {
  let same = 0;
  while (same < asked.length && asked[same] === name[same]) same += 1;
  const [a, b] = [asked.slice(same), name.slice(same)];
  if (a === '' || b === '') return same >= 3 || a === b;
  const isSwap = a[0] === b[1] && a[1] === b[0] && a.slice(2) === b.slice(2);
  return asked.length >= 3 && (isSwap || a.slice(1) === b.slice(1) || a.slice(1) === b || a === b.slice(1));
}

export const roomLife = feature({
  commands: [rename, deleteRoom],
  events: [
    // It is the last event with the old name. Its text is the new one.
    event('renamed', { words: ({ nick, text }) => `${nick} renamed this room to #${text}` }),
    event('room-deleted', { words: ({ nick }) => `${nick} deleted this room` }),
  ],
  queries: [similar],
});
