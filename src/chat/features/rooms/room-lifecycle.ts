/** Renaming and deleting rooms, and suggestions for a mistyped room name. Archiving is a room option (room-options.ts). */

import { counted } from '../../../lib/format';
import { flag, text, withDefault } from '../../../lib/schema';
import type { Request } from '../../rules/application';
import { event, feature, query, type Result, roomChange } from '../../rules/feature';
import { refuseClosingRoom } from '../../rules/paging-rights';
import { refuseDeletingHistory, refuseMuted, refuseTakeover, requireLifecycleRight } from '../../rules/preconditions';
import { mayList, mayRead } from '../../rules/visibility';
import { endMembership } from '../../state/people';
import { endOf } from '../../state/retention';
import { namesOf, type Room } from '../../state/rooms';
import { HOST_ADMIN } from '../../values/ids';
import { MAX_NAME_UNITS } from '../../values/limits';
import { badRoom, fold, isConversation, roomName } from '../../values/names';
import type { Action } from '../../values/refusal-texts';
import { refuse } from '../../values/refusals';

const MAX_SUGGESTED = 3;

const rename = roomChange('rename-room', { name: text }, (request, { name: requested }, room): Result => {
  const { application, state, author } = request;
  const forbidden = refuseSender(request, room, 'rename-room');
  if (forbidden) return forbidden;
  const name = roomName(requested, state.limits);
  if (name === undefined) return badRoom(requested, state.limits);
  if (name === room.name) return undefined;
  const other = state.roomNamed(name);
  if (other && other.key !== room.key) {
    const refusal =
      fold(other.name) === fold(name) ? refuse('room-exists', name) : refuseTakeover(state, other, request.actor, name);
    if (refusal) return refusal;
  }
  const before = room.name;
  request.emit(room, { kind: 'renamed', text: name });
  state.renameRoom(room, name);
  application.audit(author, `renamed #${before} to #${name}`);
}).publish('rename a room; the old name still works in links and posts until another room takes it');

const deleteRoom = roomChange(
  'delete-room',
  { confirmed: withDefault(flag, false) },
  (request, requested, room): Result => {
    const { application, state, author } = request;
    const kept = room.messages - room.floor.index;
    const forbidden =
      refuseSender(request, room, 'delete-room') ??
      refuseClosingRoom(state, room) ??
      (kept > 0 && refuseDeletingHistory(state, request.actor));
    if (forbidden) return forbidden;
    const what = `#${room.name} with ${counted(kept, 'message')}`;
    if (kept > 0 && !requested.confirmed) return refuse('confirm-room-deletion', room.name, kept);
    // Delete the whole history first, so that only the `room-deleted` event remains readable.
    state.moveFloor(room, endOf(room));
    request.emit(room, { kind: 'room-deleted' });
    for (const key of room.members) {
      endMembership(state.editPerson(key), room.key, state.position);
      state.trigger('roomLeft', state.editPerson(key), room.key);
    }
    const nobody = { members: [], moderators: [], invited: [], quiet: [] };
    state.markDeleted(room);
    Object.assign(room, { ...nobody, topic: '' });
    application.audit(author, `deleted ${what}`);
  },
).publish('delete a room; one that has messages needs confirmed, and the refusal says how many');

/** Refuses a sender who may not rename or delete the room. */
function refuseSender({ state, person, actor }: Request, room: Room, what: Action): Result {
  return refuseMuted(state, person.key) ?? requireLifecycleRight(state, room, actor, what);
}

const similar = query('similar', {
  summary: 'the rooms and people (`@carol`) whose names resemble that of a missing room',
  args: { room: text },
  row: { name: text },
  answer: ({ state, person, actor }, { room: name }) => {
    const requested = fold(name.slice(0, MAX_NAME_UNITS));
    const people = [...state.people.values()]
      .filter((one) => one.state !== 'removed' && one.key !== person && one.key !== HOST_ADMIN)
      .filter(({ key, nick }) => isLike(requested, fold(nick)) && mayList(state, actor, key))
      .map(({ nick }) => `@${nick}`);
    const rooms = state
      .scanNamedRooms()
      .filter((room) => namesOf(room).some((one) => isLike(requested, one)) && mayRead(state, actor, room.key))
      .map((room) => room.name);
    const isSame = (one: string) => Number(fold(one) === `@${requested}`);
    const best = [...rooms, ...people].sort((a, b) => isSame(b) - isSame(a));
    return best.slice(0, MAX_SUGGESTED).map((one) => ({ name: one }));
  },
  format: (rows, { room }) => {
    const matching = rows.map((row) => (isConversation(row.name) ? `/msg ${row.name.slice(1)}` : `/join ${row.name}`));
    const suggestion = matching.length > 0 ? `; did you mean ${matching.join(' or ')}?` : '';
    return [`there is no #${room}${suggestion}`, `/create ${room} makes a room that everybody can read`];
  },
});

/** Whether one name is a prefix of the other, or they differ by one letter or by one swap of adjacent letters. */
function isLike(requested: string, name: string): boolean {
  let same = 0;
  while (same < requested.length && requested[same] === name[same]) same += 1;
  const a = requested.slice(same);
  const b = name.slice(same);
  if (a === '' || b === '') return same >= 3 || a === b;
  const isSwap = a[0] === b[1] && a[1] === b[0] && a.slice(2) === b.slice(2);
  return requested.length >= 3 && (isSwap || a.slice(1) === b.slice(1) || a.slice(1) === b || a === b.slice(1));
}

export const roomLifecycle = feature({
  commands: [rename, deleteRoom],
  events: [
    // `renamed` is the last event under the old name. Its text is the new name.
    event('renamed', { format: ({ nick, text }) => `${nick} renamed this room to #${text}` }),
    event('room-deleted', { format: ({ nick }) => `${nick} deleted this room` }),
  ],
  queries: [similar],
  access: { guests: ['similar'] },
});
