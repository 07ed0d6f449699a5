/**
 * How far this person has read each room, on all their machines. The servers are told what was read here, and asked what was
 * read elsewhere. Pure.
 */
import { fold } from '../../chat/names';
import type { MarkersEvent } from '../session/events';
import { ask, type Effect, noEffects, type Updated } from './effects';
import { loggedEntryBefore } from './messages';
import type { ChatModel } from './model';
import type { RoomModel, Scrolled } from './room';
import { changeCurrent, changeRooms, isLooking, roomsOf, viewerOf } from './rooms';
import { applyReadMarker, firstUnreadAfter, markAllRead, markReadTo } from './unread';

export interface ReadMarkers {
  /** How far this person has read each room, by key, as the servers know it; undefined until they have answered. */
  readonly readMarkers: ReadonlyMap<string, number> | undefined;
  /** The rooms that were read further by the present change. `tellRead` empties this list. */
  readonly newlyRead: readonly RoomModel[];
  readonly areMarkersAsked: boolean;
  /** When the servers were last asked, milliseconds since the epoch. */
  readonly markersAskedAt: number;
  /** After how many ticks they are asked once more; 0 if that is not planned. */
  readonly markersInTicks: number;
}

export const NO_MARKERS: ReadMarkers = {
  readMarkers: undefined,
  newlyRead: [],
  areMarkersAsked: false,
  markersAskedAt: 0,
  markersInTicks: 0,
};

/**
 * A view says which messages it shows of the current room, which is scrolled up: the indexes of the first and the last one. It may
 * say undefined if the first unread one is not among them.
 */
export type VisibleMessages = (model: ChatModel, scrolled: Scrolled) => readonly [number, number] | undefined;

/** How often the servers are asked while something is unread, milliseconds. */
const MARKERS_MS = 60_000;
/** How many ticks another device may need until its read markers are in the log. */
const SOON_TICKS = 3;

const ID = 'markers';

export function hasUnread(model: ChatModel): boolean {
  return roomsOf(model).some(({ unread }) => unread > 0);
}

/** Asks how far this person has read elsewhere. */
export function askMarkers(model: ChatModel): Updated {
  if (model.areMarkersAsked || model.link.state !== 'online') return noEffects(model);
  const effects = [ask({ type: 'query', what: 'markers', name: '' }, ID)];
  return { model: { ...model, areMarkersAsked: true, markersAskedAt: model.time }, effects };
}

/** Asks now, and once more soon: the first question may overtake what another device is about to tell the servers. */
export function askMarkersTwice(model: ChatModel): Updated {
  return askMarkers({ ...model, markersInTicks: SOON_TICKS });
}

/** Asks again from time to time, because lines that are unread here may have been read elsewhere. */
export function askMarkersAgain(model: ChatModel): Updated {
  // An absolute difference, because this machine's clock may have been set back.
  const isDue = Math.abs(model.time - model.markersAskedAt) >= MARKERS_MS;
  const next = { ...model, markersInTicks: Math.max(0, model.markersInTicks - 1) };
  return model.markersInTicks === 1 || (isDue && hasUnread(model)) ? askMarkers(next) : noEffects(next);
}

/** The question failed. @returns undefined if the error is about something else */
export function onMarkersError(model: ChatModel, id: string): ChatModel | undefined {
  return id === ID ? { ...model, areMarkersAsked: false } : undefined;
}

export function onMarkers(model: ChatModel, { markers }: MarkersEvent): ChatModel {
  const isFirst = model.readMarkers === undefined;
  const readMarkers = new Map(markers.map(({ room, index }) => [fold(room), index]));
  const viewer = viewerOf(model);
  const marked = changeRooms({ ...model, areMarkersAsked: false, readMarkers }, (room) => {
    const index = readMarkers.get(room.key);
    return index === undefined ? room : applyReadMarker(room, index, isFirst, room === model.current, viewer);
  });
  // Until now the servers were told nothing.
  return isFirst ? { ...marked, newlyRead: roomsOf(marked) } : marked;
}

/** Marks visible lines as read: at the end of a room all of them; further up, only those that follow the lines read before. */
export function markVisibleRead(model: ChatModel, visible: VisibleMessages): ChatModel {
  const room = model.current;
  if (room.readThrough === undefined || !isLooking(model)) return model;
  const { scrolled, entries, readThrough } = room;
  // This runs after every event, so the view is asked only if there may be something to mark.
  const most = loggedEntryBefore(entries, entries.length - (scrolled?.below ?? 0))?.index ?? 0;
  if (most <= readThrough && (scrolled || room.unread === 0)) return model;
  if (!scrolled) return changeCurrent(model, markAllRead);
  const [first, through] = visible(model, scrolled) ?? [0, 0];
  if (through <= readThrough) return model;
  // If the person jumped ahead, they have not read the lines in between.
  const viewer = viewerOf(model);
  const follows = first <= firstUnreadAfter(room, readThrough, viewer);
  return follows ? changeCurrent(model, (same) => markReadTo(same, through, viewer)) : model;
}

/** Tells the servers what was read by this change. Waits until they have said what was read earlier. */
export function tellRead(model: ChatModel): Updated {
  const { readMarkers, newlyRead } = model;
  if (newlyRead.length === 0) return noEffects(model);
  const effects = newlyRead.flatMap(({ key, name, readThrough: index = 0 }, at): readonly Effect[] => {
    const isNews = readMarkers && index > (readMarkers.get(key) ?? 0);
    return isNews && at === newlyRead.findLastIndex((room) => room.key === key)
      ? [{ type: 'read', room: name, index }]
      : [];
  });
  return { model: { ...model, newlyRead: [] }, effects };
}

/** The session sends read markers only now and then. That is too late for the device at which the person looks next. */
export function tellReadNow(model: ChatModel): Updated {
  if (!model.readMarkers || model.link.state !== 'online' || model.quitting) return noEffects(model);
  const readMarkers = new Map(model.readMarkers);
  const effects: Effect[] = [];
  for (const { key, name: room, readThrough: index = 0, isKicked } of model.rooms.values()) {
    if (isKicked || index <= (readMarkers.get(key) ?? 0)) continue;
    readMarkers.set(key, index);
    effects.push({ type: 'post', command: { type: 'read', room, index }, id: '' });
  }
  return { model: { ...model, readMarkers }, effects };
}
