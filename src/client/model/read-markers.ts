/**
 * How far this person has read each room, on all their machines. The servers are told what was read here, and asked what was
 * read elsewhere. Pure.
 */
import { fold } from '../../chat/names';
import type { MarkersEvent } from '../session/events';
import { visibleMessages } from '../terminal/view/viewport';
import { logLineBefore } from './lines';
import {
  ask,
  changeRoom,
  findRoom,
  isLooking,
  noEffects,
  readerOf,
  type Updated,
  type WindowEffect,
  type WindowModel,
} from './model';
import { applyReadMarker, firstUnreadAfter, markAllRead, markReadTo } from './unread';

/** How often the servers are asked while something is unread, milliseconds. */
const MARKERS_MS = 60_000;
/** How many ticks another window may need until its read markers are in the log. */
const SOON_TICKS = 3;

const ID = 'markers';

export function hasUnread({ rooms }: WindowModel): boolean {
  return rooms.some(({ unread }) => unread > 0);
}

/** Asks how far this person has read elsewhere. */
export function askMarkers(model: WindowModel): Updated {
  if (model.areMarkersAsked || model.link.state !== 'online') return noEffects(model);
  const effects = [ask({ type: 'query', what: 'markers', name: '' }, ID)];
  return { model: { ...model, areMarkersAsked: true, markersAskedAt: model.time }, effects };
}

/** Plans a question for what another window is about to tell the servers. */
export function askMarkersSoon(model: WindowModel): WindowModel {
  return { ...model, markersInTicks: SOON_TICKS };
}

/** Asks again from time to time, because lines that are unread here may have been read elsewhere. */
export function askMarkersAgain(model: WindowModel): Updated {
  // An absolute difference, because this machine's clock may have been set back.
  const isDue = Math.abs(model.time - model.markersAskedAt) >= MARKERS_MS;
  const next = { ...model, markersInTicks: Math.max(0, model.markersInTicks - 1) };
  return model.markersInTicks === 1 || (isDue && hasUnread(model)) ? askMarkers(next) : noEffects(next);
}

/** The question failed. @returns undefined if the error is about something else */
export function onMarkersError(model: WindowModel, id: string): WindowModel | undefined {
  return id === ID ? { ...model, areMarkersAsked: false } : undefined;
}

export function onMarkers(model: WindowModel, { markers }: MarkersEvent): WindowModel {
  const isFirst = model.readMarkers === undefined;
  const readMarkers = new Map(markers.map(({ room, index }) => [fold(room), index]));
  return markers.reduce<WindowModel>(
    (next, { room: name, index }) => {
      if (!findRoom(next, name)) return next;
      return changeRoom(next, name, (room) =>
        applyReadMarker(room, index, isFirst, room.name === next.current, readerOf(next)),
      );
    },
    { ...model, areMarkersAsked: false, readMarkers },
  );
}

/** Marks visible lines as read: at the end of a room all of them; further up, only those that follow the lines read before. */
export function markVisibleRead(model: WindowModel): WindowModel {
  const room = findRoom(model, model.current);
  if (room?.readThrough === undefined || !isLooking(model)) return model;
  const { scrolled, lines, readThrough } = room;
  // This runs after every event, so the rows are laid out only if there may be something to mark.
  const most = logLineBefore(lines, lines.length - (scrolled?.below ?? 0))?.index ?? 0;
  if (most <= readThrough && (scrolled || room.unread === 0)) return model;
  if (!scrolled) return changeRoom(model, room.name, markAllRead);
  const [first, through] = visibleMessages(model, room, scrolled) ?? [0, 0];
  if (through <= readThrough) return model;
  // If the person jumped ahead, they have not read the lines in between.
  const reader = readerOf(model);
  const follows = first <= firstUnreadAfter(room, readThrough, reader);
  return follows ? changeRoom(model, room.name, (same) => markReadTo(same, through, reader)) : model;
}

/** Tells the servers what was read since `before`. Waits until they have said what was read earlier. */
export function tellRead(before: WindowModel, model: WindowModel): Updated {
  const { readMarkers } = model;
  if (!readMarkers || model.rooms === before.rooms) return noEffects(model);
  const effects = model.rooms.flatMap((room, at): readonly WindowEffect[] => {
    if (room === before.rooms[at] && before.readMarkers) return [];
    const { name, readThrough: index = 0 } = room;
    const told = before.readMarkers && before.rooms.find((each) => each.name === name)?.readThrough;
    const known = Math.max(told ?? 0, readMarkers.get(fold(name)) ?? 0);
    return index > known ? [{ type: 'read', room: name, index }] : [];
  });
  return { model, effects };
}

/** The session sends read markers only now and then. That is too late for the window at which the person looks next. */
export function tellReadNow(model: WindowModel): Updated {
  if (!model.readMarkers || model.link.state !== 'online' || model.quitting) return noEffects(model);
  const readMarkers = new Map(model.readMarkers);
  const effects: WindowEffect[] = [];
  for (const { name: room, readThrough: index = 0 } of model.rooms) {
    if (index <= (readMarkers.get(fold(room)) ?? 0)) continue;
    readMarkers.set(fold(room), index);
    effects.push({ type: 'post', command: { type: 'read', room, index }, id: '' });
  }
  return { model: { ...model, readMarkers }, effects };
}
