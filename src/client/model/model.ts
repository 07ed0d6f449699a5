/**
 * Everything that the chat window knows, as plain data: its rooms, which one is shown, the state of the connection, and what
 * covers the conversation. Also the effects that the window's logic can ask for.
 */
import type { Command } from '../../chat/commands';
import { fold } from '../../chat/names';
import type { PreferenceName, Preferences } from '../../config/preferences';
import type { ClusterEvent, DiscontinuityEvent, StatusEvent } from '../session/events';
import type { Question } from '../session/questions';
import { type Editor, editorWith, type KillRing } from '../terminal/input/editor';
import type { Overlay } from '../terminal/view/overlay';
import type { Menu } from './completion';
import type { Drafts } from './drafts';
import { appendNotice } from './lines';
import { newRoom, type Reader, type RoomModel, withConversation, withoutOldDivider } from './room';
import type { SearchInAll } from './search-all';

export interface Size {
  readonly columns: number;
  readonly rows: number;
}

export interface WindowModel {
  readonly size: Size;
  readonly nick: string;
  readonly session: string;
  /** The room to join if the person is in none; undefined once that is known. */
  readonly defaultRoom: string | undefined;
  /** Rooms to which the person switched before the servers said in which rooms they are. */
  readonly assumedRooms: readonly string[];
  readonly link: StatusEvent;
  /** Since when the connection is in trouble, milliseconds since the epoch; undefined if it is not. */
  readonly troubleSince: number | undefined;
  /** The attempt to connect for the first time. Until it is overdue, the missing connection is no alarm. */
  readonly connecting: FirstConnection | undefined;
  /** When the client looks for the cluster again, milliseconds since the epoch; undefined if that is not planned. */
  readonly nextTry: number | undefined;
  readonly rooms: readonly RoomModel[];
  /** The room that is shown. */
  readonly current: string;
  /** The room that was shown before, for Alt-/. */
  readonly previous: string;
  /** Drafts of an earlier window, for rooms that are not open yet. */
  readonly drafts: Drafts;
  readonly kills: KillRing;
  /** What covers the conversation. */
  readonly overlay: Overlay | undefined;
  /**
   * The room whose lines are shown without anything around them, as it was when F3 was pressed: new lines would end a selection.
   */
  readonly bareRoom: RoomModel | undefined;
  /** The latest report on the servers, for F2. */
  readonly servers: ServersReport | undefined;
  /** The digits of a room's number typed after Alt-J; undefined if none is being typed. */
  readonly roomNumber: string | undefined;
  /** The draft for whose completion the server was last asked for all rooms. */
  readonly completing: string;
  /** All rooms of the cluster, as the server last listed them. */
  readonly allRooms: readonly string[];
  /** The menu of a completion, while it is open. */
  readonly menu: Menu | undefined;
  /** Lines that were not delivered; undefined if none were noticed. */
  readonly alarm: DiscontinuityEvent | undefined;
  /** Whether the person has dismissed the alarm. */
  readonly alarmHidden: boolean;
  readonly preferences: Preferences;
  /** Those that mean something in this kind of window. */
  readonly preferenceNames: readonly PreferenceName[];
  /** Whether the terminal has the focus, as far as it reports that. */
  readonly focused: boolean;
  /** When the last notification was given, milliseconds since the epoch. */
  readonly notifiedAt: number;
  /** The destination of the last `/goto`. */
  readonly destination: Destination | undefined;
  /** The last `/search -all`. */
  readonly search: SearchInAll | undefined;
  /** The room that was shown when the person last asked to join one. */
  readonly joinedFrom: string | undefined;
  /** The folded names of the rooms that the window joins at its start without showing them. */
  readonly otherRooms: readonly string[];
  /** How far this person has read each room, by folded name, as the servers know it; undefined until they have answered. */
  readonly readMarkers: ReadonlyMap<string, number> | undefined;
  readonly areMarkersAsked: boolean;
  /** When the servers were last asked for read markers, milliseconds since the epoch. */
  readonly markersAskedAt: number;
  /** After how many ticks they are asked once more; 0 if that is not planned. */
  readonly markersInTicks: number;
  /** The time of the last event, milliseconds since the epoch. */
  readonly time: number;
  /** The highest position of the log that was seen. */
  readonly position: number;
  /** The longest message, in bytes of UTF-8. */
  readonly maxTextBytes: number;
  /** The last `/retain`, until the person enters something else. */
  readonly retainRequest: RetainRequest | undefined;
  /** The room that the person asked to leave last, with the id of that command. */
  readonly leaving: { readonly room: string; readonly id: string } | undefined;
  /** How many posts were made. This number is the id of the last one. */
  readonly posts: number;
  /** Whether Ctrl-C was pressed once: pressed again, it leaves. */
  readonly quitWarned: boolean;
  /** Whether the session is being closed. */
  readonly quitting: boolean;
}

export interface FirstConnection {
  /** What is happening, in words. */
  readonly what: string;
  /** From when on the connection is overdue, milliseconds since the epoch. */
  readonly until: number;
}

export interface ServersReport {
  readonly event: ClusterEvent;
  /** When the report came, milliseconds since the epoch. */
  readonly time: number;
}

export interface Destination {
  /** The id of the last question about the destination. Answers to earlier ones are ignored. */
  readonly id: string;
  /** The index of the message to show; undefined until the server has said where it is. */
  readonly index: number | undefined;
  /** The room of that message, while it is not open yet. */
  readonly joining?: string;
  /** The room that was shown when the person asked. */
  readonly from: string;
  /** The position that was typed; undefined if it was another kind of place. */
  readonly position: number | undefined;
  /** What to say when the message is shown; '' for nothing. */
  readonly remark: string;
}

/** A `/retain` that would delete lines, which is carried out only when it is entered a second time. */
export interface RetainRequest {
  readonly typed: string;
  readonly room: string;
  /** The id of the post with this command. */
  readonly id: string;
  /** Whether the person was told how many lines the command deletes. */
  readonly isTold: boolean;
}

/** What the logic wants done. The terminal or the page carries it out, in order. */
export type WindowEffect =
  | { readonly type: 'post'; readonly command: Command; readonly id: string }
  /** `id` comes back in the answer, or in an error. */
  | { readonly type: 'ask'; readonly question: Question; readonly id: string }
  /** A room has been read up to an index. */
  | { readonly type: 'read'; readonly room: string; readonly index: number }
  /** Take back a post that was never sent. */
  | { readonly type: 'cancel'; readonly id: string }
  /** Change the configuration file. The result comes back as an event `preference-set`. */
  | { readonly type: 'set-preference'; readonly key: string; readonly text: string }
  /** Ring the bell, or show a notification. Both texts are one line each, and safe to print. */
  | { readonly type: 'notify'; readonly how: Preferences['notify']; readonly title: string; readonly text: string }
  /** Make a code for a new device of the person, and show it. */
  | { readonly type: 'invite' }
  /** Open a link in the browser. */
  | { readonly type: 'open-link'; readonly address: string }
  /** End the session once every post is confirmed. */
  | { readonly type: 'close' }
  /** Leave without waiting any longer. */
  | { readonly type: 'quit' }
  /** Ctrl-Z: give the terminal back to the shell. */
  | { readonly type: 'suspend' }
  /** Open the draft of a room in the person's own editor. The result comes back as an event `draft-edited`. */
  | { readonly type: 'edit-draft'; readonly room: string; readonly text: string }
  /** Draw every cell again: another program wrote on the screen. */
  | { readonly type: 'repaint' };

export interface Updated {
  readonly model: WindowModel;
  readonly effects: readonly WindowEffect[];
}

export function noEffects(model: WindowModel): Updated {
  return { model, effects: [] };
}

/** Adds a second update, which starts from the model of the first. The effects of both come in order. */
export function andThen(updated: Updated, next: (model: WindowModel) => Updated): Updated {
  const { model, effects } = next(updated.model);
  return { model, effects: effects.length === 0 ? updated.effects : [...updated.effects, ...effects] };
}

export function joinRoom(room: string): WindowEffect {
  return { type: 'post', command: { type: 'join', room }, id: joinId(room) };
}

/** The id of a join that the window makes by itself. */
export function joinId(room: string): string {
  return `join ${room}`;
}

/** @param id comes back in the answer, or in an error */
export function ask(question: Question, id = ''): WindowEffect {
  return { type: 'ask', question, id };
}

/** The name of the room that is shown while the person is in none. It has only the window's own notices. */
export const NO_ROOM = '';

/** Finds an open room. Ignores upper and lower case. */
export function findRoom(model: WindowModel, name: string): RoomModel | undefined {
  return model.rooms.find((room) => fold(room.name) === fold(name));
}

export function currentRoom(model: WindowModel): RoomModel {
  return findRoom(model, model.current) ?? newRoom(model.current);
}

/** Changes a room, and opens it first if necessary. */
export function changeRoom(model: WindowModel, name: string, change: (room: RoomModel) => RoomModel): WindowModel {
  const before = findRoom(model, name);
  if (!before) return changeRoom(openRoom(model, name), name, change);
  const room = change(before);
  const rooms = model.rooms.map((each) => (each === before ? room : each));
  return { ...model, rooms, current: model.current === before.name ? room.name : model.current };
}

/** Opens a room with the draft that an earlier window saved for it. Changes nothing if the room is open. */
export function openRoom(model: WindowModel, name: string): WindowModel {
  if (findRoom(model, name)) return model;
  const draft = model.drafts.find((each) => fold(each.name) === fold(name));
  const fresh = { ...newRoom(name), readThrough: model.readMarkers?.get(fold(name)) };
  const room = draft ? { ...fresh, editor: editorWith(draft.text) } : fresh;
  return { ...model, rooms: [...model.rooms, room], drafts: model.drafts.filter((each) => each !== draft) };
}

/** Gives a conversation another name. If one with that name is open, the two become one, in the place of the first. */
export function renameConversation(model: WindowModel, from: string, to: string): WindowModel {
  const [room, other] = [findRoom(model, from), findRoom(model, to)];
  if (!room || room === other) return model;
  const [first = room, second] = model.rooms.filter((each) => each === room || each === other);
  const renamed = { ...(second ? withConversation(first, second) : first), name: to };
  const rooms = model.rooms.filter((each) => each !== second).map((each) => (each === first ? renamed : each));
  const isShown = model.current === room.name || model.current === other?.name;
  return { ...model, rooms, current: isShown ? to : model.current };
}

/** Closes a room. If it was shown, the one before it is shown instead. */
export function closeRoom(model: WindowModel, name: string): WindowModel {
  const closed = findRoom(model, name);
  if (!closed) return model;
  const at = model.rooms.indexOf(closed);
  const rooms = model.rooms.filter((room) => room !== closed);
  const { readMarkers: markers } = model;
  // If the person returns to this room, they have read it up to here.
  const readMarkers = markers && closed.readThrough ? new Map(markers).set(fold(name), closed.readThrough) : markers;
  const without = { ...model, rooms, readMarkers };
  if (model.current !== closed.name) return without;
  const next = rooms[Math.max(0, at - 1)];
  return next ? showRoom(without, next.name) : { ...without, current: NO_ROOM };
}

/** Shows a room if it is open. After the event, its visible lines count as read. */
export function showRoom(model: WindowModel, name: string): WindowModel {
  const room = findRoom(model, name);
  if (!room) return model;
  if (room.name === model.current || !findRoom(model, model.current)) return { ...model, current: room.name };
  const left = changeRoom(model, model.current, (same) => ({ ...withoutOldDivider(same), highlighted: undefined }));
  return { ...left, current: room.name, previous: model.current };
}

export function showNeighbour(model: WindowModel, by: -1 | 1): WindowModel {
  const at = model.rooms.findIndex(({ name }) => name === model.current);
  const next = model.rooms[(at + by + model.rooms.length) % Math.max(1, model.rooms.length)];
  return next ? showRoom(model, next.name) : model;
}

export function editorOf(model: WindowModel): Editor {
  return currentRoom(model).editor;
}

/** Changes the input line of the room that is shown. */
export function withEditor(model: WindowModel, editor: Editor): WindowModel {
  return editor === editorOf(model) ? model : changeRoom(model, model.current, (room) => ({ ...room, editor }));
}

/** Adds notices to the room that is shown. */
export function notice(model: WindowModel, ...texts: readonly string[]): WindowModel {
  const { time } = model;
  return changeRoom(model, model.current, (room) =>
    texts.reduce<RoomModel>((changed, text) => appendNotice(changed, { type: 'notice', text, time }, text), room),
  );
}

/** Whether somebody looks at the conversation and nothing covers it. What comes before the window is up to date is old news. */
export function isLooking({ focused, overlay, bareRoom, connecting }: WindowModel): boolean {
  return focused && !overlay && !bareRoom && !connecting;
}

/** The person at this window, as the reader of a room. */
export function readerOf(model: WindowModel, name = model.current): Reader {
  const { session, nick, preferences, time } = model;
  const { ignored, highlights } = preferences;
  const room = isLooking(model) ? findRoom(model, name) : undefined;
  const seesEnd = room !== undefined && room.name === model.current && !room.scrolled;
  return { session, nick, ignored, highlights, seesEnd, time };
}
