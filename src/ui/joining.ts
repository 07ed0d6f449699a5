/** Which rooms the person is in, and which one is shown at the start and after a join. Pure. */

import { isConversation, roomLabel } from '../chat/values/names';
import type { RoomRef } from '../chat/values/room-address';
import type { RoomEvent, WelcomeEvent } from '../client/session/events';
import { loseRoom, moveDraftToRoom } from './drafts';
import { joinFirstRoom, noEffects, type Updated } from './effects';
import { fetchFirstMessages } from './fetch-messages';
import { isLoggedEntry, mapEntries } from './messages';
import type { ChatModel } from './model';
import { isJoined } from './room';
import {
  changeRoom,
  closeRoom,
  findRoom,
  hint,
  inDisplayOrder,
  inOrder,
  NO_ROOM,
  nameRoom,
  notIn,
  notice,
  putRooms,
  roomOf,
  roomsOf,
  roomToOpen,
  showRoom,
} from './rooms';
import { closeThread } from './thread';

const MAX_LEFT_ROOMS = 256;

export function onLeft(model: ChatModel, { room, roomId = 0 }: RoomRef): ChatModel {
  return loseRoom({ ...model, leftRooms: [...model.leftRooms, roomId].slice(-MAX_LEFT_ROOMS) }, room);
}

/**
 * Reloads the timeline of a room that the user has rejoined. Edits and deletions during their absence were not
 * delivered, and the session does not emit old messages again.
 */
export function onReturned(model: ChatModel, { room: name, roomId, position }: RoomEvent): Updated {
  const next = changeRoom(model.thread?.id === roomId ? closeThread(model) : model, name, (room) => ({
    ...mapEntries(room, (entry) => (isLoggedEntry(entry) && entry.position < position ? undefined : entry)),
    quoted: new Map(),
    earlier: 'unrequested',
  }));
  return fetchFirstMessages(next);
}

/** Handles the user's join of a room, on this or another device: switches to the room, or else adds a notice. */
export function onEntered(before: ChatModel, event: RoomEvent): ChatModel {
  const { room } = event;
  const isOther = (one: string | number) => findRoom(before, one) !== findRoom(before, room);
  const others = [...before.rooms.keys()].filter(isOther);
  const model = { ...inJoinedOrder(before, others), assumedRooms: before.assumedRooms.filter(isOther) };
  const by = event.event === 'join' && event.by;
  const text = `${by ? `${by} added you to` : 'you joined'} ${roomLabel(room)}`;
  return showJoined(model, event) ?? notice(model, text + hint(model, `: /join ${room} shows it`));
}

/**
 * Switches to a room that was joined from this client. Returns undefined if the user is typing or has moved to another room,
 * because their next message would then go to the wrong room.
 */
export function showJoined(model: ChatModel, { room, session }: RoomEvent): ChatModel | undefined {
  const { current, joinedFrom } = model;
  const key = findRoom(model, room)?.key;
  const isThere = current.name === NO_ROOM || current.key === key;
  const isWanted = session === model.session && joinedFrom === current.key && current.draft === '';
  return isThere || isWanted ? moveDraftToRoom(showRoom({ ...model, joinedFrom: undefined }, room), room) : undefined;
}

export function onWelcome(model: ChatModel, welcome: WelcomeEvent): Updated {
  const { nick, person, device, session, position, rooms, roomIds } = welcome;
  const listed = rooms.map((room, at) => ({ room, roomId: roomIds?.[at] }));
  // Tell the user if the server's nick for them differs from the local one. The web app starts with no local nick ('').
  const announced = nick === model.nick || model.nick === '' ? model : notice(model, `your username here is ${nick}`);
  const mayBeRenamed = (place: RoomRef) => roomOf(model, place) || findRoom(model, place.room)?.id;
  const next = {
    ...listed.filter(mayBeRenamed).reduce(nameRoom, announced),
    nick,
    person,
    device,
    session,
    position: Math.max(model.position, position),
  };
  // Do not open further direct conversations here. They are opened when their sidebar rows arrive.
  const opened = openJoinedRooms(
    next,
    listed.filter(({ room }) => !isConversation(room) || findRoom(next, room)),
  );
  const joined = roomsOf(opened).filter((room) => isJoined(room) && !isConversation(room.name));
  const known = person === model.person ? joined.map(({ key }) => key) : model.assumedRooms;
  const confirmed = new Set(rooms.map((name) => findRoom(opened, name)));
  const checked = { ...opened, assumedRooms: known.filter((one) => !confirmed.has(findRoom(opened, one))) };
  return orDefaultRoom(model.session === '' ? inJoinedOrder(closeStaleRooms(checked), rooms) : checked);
}

/** Opens the rooms that the user is in, all in one step, because there may be hundreds. */
function openJoinedRooms(model: ChatModel, places: readonly RoomRef[]): ChatModel {
  let { draftIds } = model;
  const rooms = places.map(({ room: name, roomId }) => {
    const found = findRoom(model, name) ?? roomToOpen({ ...model, draftIds: draftIds++ }, name);
    const room = { ...found, name, id: roomId ?? found.id, preview: undefined, isPlaceholder: false };
    return room.readThrough === undefined ? { ...room, readThrough: 0, awaitsMarker: true } : room;
  });
  return putRooms(model, rooms);
}

/**
 * Closes the rooms that the user is no longer in, unless they have pending posts. This is needed because no event is
 * replayed for a room that was deleted while the client was away.
 */
export function closeStaleRooms(model: ChatModel): ChatModel {
  const open = model.assumedRooms.flatMap((one) => findRoom(model, one) ?? []);
  const stale = open.filter(({ echoes, isKicked }) => echoes.length === 0 && !isKicked);
  const isChosen = !model.connecting || model.previous > 0;
  const kept = stale.reduce((next, { name }) => notice(loseRoom(next, name, isChosen), notIn(model, name)), model);
  return { ...kept, assumedRooms: [] };
}

/** Sorts rooms in join order, then direct conversations, so that the room list is numbered alike in all the user's clients. */
function inJoinedOrder(model: ChatModel, joined: readonly (string | number)[]): ChatModel {
  const all = [...new Set([...joined.flatMap((name) => findRoom(model, name) ?? []), ...model.rooms.values()])];
  return inDisplayOrder(inOrder(model, all));
}

/** If the user chose no room at startup, shows one that they are in, or joins the default room if they are in none. */
function orDefaultRoom(model: ChatModel): Updated {
  const { defaultRoom: room } = model;
  if (room === undefined) return noEffects(model);
  const next = { ...model, defaultRoom: undefined };
  const first = roomsOf(model).find(({ name, readThrough }) => !isConversation(name) && readThrough !== undefined);
  if (!first) return { model: next, effects: [joinFirstRoom(room)] };
  const usual = findRoom(model, room);
  if (!usual || usual.readThrough !== undefined || usual.draft !== '') return noEffects(next);
  return noEffects(closeRoom(model.current === usual ? showRoom(next, first.key) : next, room));
}
