/** Syncs read markers (each room's last read message) between the user's devices, by sending and polling them. Pure. */
import { fold } from '../../chat/names';
import type { MarkersEvent } from '../session/events';
import { type Effect, noEffects, sendQuery, type Updated } from './effects';
import { loggedEntryBefore, viewEnd } from './messages';
import type { ChatModel } from './model';
import type { RoomModel, Scrolled } from './room';
import { changeCurrent, changeRooms, isLooking, roomsOf, viewerOf } from './rooms';
import { applyReadMarker, firstUnreadAfter, markAllRead, markReadTo } from './unread';

export interface ReadMarkers {
  /** The servers' copy of the user's read markers, by room key; undefined until the servers have answered. */
  readonly readMarkers: ReadonlyMap<string, number> | undefined;
  /** The rooms whose read position moved during the current update. `sendReadMarkers` empties this list. */
  readonly newlyRead: readonly RoomModel[];
  readonly areMarkersRequested: boolean;
  /** When the read markers were last queried, in milliseconds since the epoch. */
  readonly markersRequestedAt: number;
  /** Seconds (timer ticks) until the read markers are queried again; 0 if no such query is scheduled. */
  readonly markersInTicks: number;
}

export const NO_MARKERS: ReadMarkers = {
  readMarkers: undefined,
  newlyRead: [],
  areMarkersRequested: false,
  markersRequestedAt: 0,
  markersInTicks: 0,
};

/**
 * Implemented by the view: returns the indexes of the first and last visible message while the current room is scrolled up. It
 * may return undefined if the first unread message is not visible.
 */
export type VisibleMessages = (model: ChatModel, scrolled: Scrolled) => readonly [number, number] | undefined;

/** Polling interval for read markers while any room has unread messages, in milliseconds. */
const MARKERS_MS = 60_000;
/** The delay before read markers are queried a second time, in seconds. It lets another device's update reach the servers. */
const SOON_TICKS = 3;

const ID = 'markers';

export function hasUnread(model: ChatModel): boolean {
  return roomsOf(model).some(({ unread }) => unread > 0);
}

/** Queries the read markers, to learn what the user has read on other devices. */
export function queryMarkers(model: ChatModel): Updated {
  if (model.areMarkersRequested || model.connection.state !== 'online') return noEffects(model);
  const effects = [sendQuery({ type: 'query', what: 'markers', name: '' }, ID)];
  return { model: { ...model, areMarkersRequested: true, markersRequestedAt: model.time }, effects };
}

/** Queries the read markers now and again shortly, because the first query may race with another device's update. */
export function queryMarkersTwice(model: ChatModel): Updated {
  return queryMarkers({ ...model, markersInTicks: SOON_TICKS });
}

/** Polls the read markers periodically, because messages that are unread here may have been read on another device. */
export function queryMarkersAgain(model: ChatModel): Updated {
  // An absolute difference, because this machine's clock may have been set back.
  const isDue = Math.abs(model.time - model.markersRequestedAt) >= MARKERS_MS;
  const next = { ...model, markersInTicks: Math.max(0, model.markersInTicks - 1) };
  return model.markersInTicks === 1 || (isDue && hasUnread(model)) ? queryMarkers(next) : noEffects(next);
}

/** Handles a failed query for read markers, so that it can be retried. Errors of other queries are ignored. */
export function onMarkersError(model: ChatModel, id: string): ChatModel {
  return id === ID ? { ...model, areMarkersRequested: false } : model;
}

export function onMarkers(model: ChatModel, { markers }: MarkersEvent): ChatModel {
  const isFirst = model.readMarkers === undefined;
  const readMarkers = new Map(markers.map(({ room, index }) => [fold(room), index]));
  const viewer = viewerOf(model);
  const marked = changeRooms({ ...model, areMarkersRequested: false, readMarkers }, (room) => {
    const index = readMarkers.get(room.key);
    return index === undefined ? room : applyReadMarker(room, index, isFirst, room === model.current, viewer);
  });
  // Sending read markers was held back until this first answer from the servers, so check every room for an unsent one.
  return isFirst ? { ...marked, newlyRead: roomsOf(marked) } : marked;
}

/** Marks messages as read up to the last visible one, unless the room is scrolled up and has unread messages above the view. */
export function markVisibleRead(model: ChatModel, visible: VisibleMessages): ChatModel {
  const room = model.current;
  if (room.readThrough === undefined || !isLooking(model)) return model;
  const { scrolled, entries, readThrough } = room;
  // This runs after every event, so return early, without calling the view, if there is nothing to mark.
  const max = loggedEntryBefore(entries, viewEnd(room))?.index ?? 0;
  if (max <= readThrough && (scrolled || room.unread === 0)) return model;
  if (!scrolled) return changeCurrent(model, markAllRead);
  const [first, through] = visible(model, scrolled) ?? [0, 0];
  if (through <= readThrough) return model;
  // Mark nothing as read if the user skipped unread messages above the view, because those would be marked too.
  const viewer = viewerOf(model);
  const follows = first <= firstUnreadAfter(room, readThrough, viewer);
  return follows ? changeCurrent(model, (same) => markReadTo(same, through, viewer)) : model;
}

/** Sends a read marker for each room in `newlyRead` in which the user has read further than the servers have recorded. */
export function sendReadMarkers(model: ChatModel): Updated {
  const { readMarkers, newlyRead } = model;
  if (newlyRead.length === 0) return noEffects(model);
  const effects = newlyRead
    .filter(({ key }, at) => at === newlyRead.findLastIndex((room) => room.key === key))
    .filter(({ key, readThrough = 0 }) => readMarkers && readThrough > (readMarkers.get(key) ?? 0))
    .map(({ name, readThrough = 0 }): Effect => ({ type: 'read', room: name, index: readThrough }));
  return { model: { ...model, newlyRead: [] }, effects };
}

/** Posts read markers immediately. The session's periodic batch would be too late for a user who is switching devices. */
export function flushReadMarkers(model: ChatModel): Updated {
  if (!model.readMarkers || model.connection.state !== 'online' || model.quitting) return noEffects(model);
  const readMarkers = new Map(model.readMarkers);
  const effects: Effect[] = [];
  for (const { key, name: room, readThrough: index = 0, isKicked } of model.rooms.values()) {
    if (isKicked || index <= (readMarkers.get(key) ?? 0)) continue;
    readMarkers.set(key, index);
    effects.push({ type: 'post', command: { type: 'read', room, index }, id: '' });
  }
  return { model: { ...model, readMarkers }, effects };
}
