/**
 * The window's logic: takes a model and an event, and returns a new model and effects. Pure. `on-event.ts` handles what the
 * session reports, and `on-input.ts` what the person does. `room.ts` changes the room that the event is about, and `view.ts`
 * turns the result into rows.
 */

import { MAX_STRING_BYTES } from '../../chat/limits';
import { fold, isConversation } from '../../chat/names';
import { DEFAULT_PREFERENCES, PREFERENCE_NAMES, type PreferenceName, type Preferences } from '../../config/preferences';
import type { ClientEvent } from '../session/events';
import { EMPTY_KILL_RING } from '../terminal/input/editor';
import type { Key, Mouse } from '../terminal/input/keys';
import { type EditedDraft, onEditedDraft, onKey, onPaste } from '../terminal/input/on-key';
import { onMouse } from '../terminal/input/on-mouse';
import { askCluster } from '../terminal/view/overlay';
import type { Drafts } from './drafts';
import { fetchFirstLines } from './fetch-lines';
import { goToPlace } from './goto';
import {
  andThen,
  changeRoom,
  findRoom,
  joinRoom,
  noEffects,
  notice,
  openRoom,
  type Size,
  type Updated,
  type WindowModel,
} from './model';
import { onEvent } from './on-event';
import { askMarkers, askMarkersAgain, askMarkersSoon, markVisibleRead, tellRead, tellReadNow } from './read-markers';
import { withoutOldDivider } from './room';
import { onPreferenceSet } from './run-command';

export type WindowEvent =
  | { readonly type: 'client'; readonly event: ClientEvent; readonly time: number }
  | { readonly type: 'key'; readonly key: Key; readonly time: number }
  | { readonly type: 'mouse'; readonly mouse: Mouse; readonly time: number }
  | { readonly type: 'paste'; readonly text: string; readonly time: number }
  /** The result of an effect `edit-draft`. */
  | ({ readonly type: 'draft-edited'; readonly time: number } & EditedDraft)
  | { readonly type: 'resize'; readonly size: Size }
  /** A second has passed. `nextTryMs`: milliseconds until the client looks for the cluster again, if that is planned. */
  | { readonly type: 'tick'; readonly time: number; readonly nextTryMs: number | undefined }
  /** The terminal got or lost the focus. */
  | { readonly type: 'focus'; readonly focused: boolean }
  /** The result of an effect `set-preference`. */
  | {
      readonly type: 'preference-set';
      readonly key: string;
      readonly result: Preferences | { readonly problem: string };
      readonly time: number;
    }
  /** What failed outside the window, such as a file. */
  | { readonly type: 'notice'; readonly text: string; readonly time: number };

/** How long the first connection may take before an alarm is shown, milliseconds. */
const CONNECT_MS = 5000;
/** The same limit if the cluster starts together with the window, on a slow machine. */
const START_MS = 30_000;

/** How the window opens. */
export interface Opening {
  readonly nick: string;
  /** The room to join first and to show. */
  readonly room: string;
  /** Whether nobody asked for that room. Then only somebody who is in no room joins it. */
  readonly isDefaultRoom?: boolean;
  /** More rooms to join. */
  readonly otherRooms?: readonly string[];
  /** A place to show first, as for `/goto`. */
  readonly link?: string | undefined;
  /** Notices to show first. */
  readonly greeting: readonly string[];
  /** The cluster starts together with the window, which takes a while. */
  readonly startsCluster?: boolean;
  readonly preferences?: Preferences;
  /** Those that `/set` lists; all, if not given. */
  readonly preferenceNames?: readonly PreferenceName[];
  /** The drafts that an earlier window saved. */
  readonly drafts?: Drafts;
  /** The longest message in bytes of UTF-8, as far as is known. */
  readonly textBytes?: number;
}

export function opening(how: Opening, size: Size, time: number): Updated {
  const { room, greeting, link, drafts = [], isDefaultRoom = false, otherRooms = [] } = how;
  // Rooms open when they are joined. Conversations of the earlier window open at once.
  const names = [room, ...drafts.map(({ name }) => name).filter(isConversation)];
  const opened = names.reduce(openRoom, emptyModel(how, size, time));
  const joining: Updated = {
    model: notice(opened, ...greeting),
    effects: isDefaultRoom ? [] : [room, ...otherRooms].map(joinRoom),
  };
  return link === undefined ? joining : andThen(joining, (model) => goToPlace(model, link));
}

function emptyModel(how: Opening, size: Size, time: number): WindowModel {
  const { nick, room, preferences = DEFAULT_PREFERENCES, drafts = [], textBytes = MAX_STRING_BYTES } = how;
  const connecting = how.startsCluster
    ? { what: 'starting the cluster', until: time + START_MS }
    : { what: 'connecting', until: time + CONNECT_MS };
  return {
    size,
    nick,
    session: '',
    defaultRoom: how.isDefaultRoom ? room : undefined,
    assumedRooms: [],
    link: { type: 'status', state: 'connecting', server: 0, reason: 'looking for the cluster' },
    troubleSince: time,
    connecting,
    nextTry: undefined,
    rooms: [],
    current: room,
    previous: room,
    drafts,
    kills: EMPTY_KILL_RING,
    overlay: undefined,
    bareRoom: undefined,
    servers: undefined,
    roomNumber: undefined,
    completing: '',
    allRooms: [],
    menu: undefined,
    alarm: undefined,
    alarmHidden: false,
    preferences,
    preferenceNames: how.preferenceNames ?? PREFERENCE_NAMES,
    focused: true,
    notifiedAt: 0,
    destination: undefined,
    search: undefined,
    joinedFrom: undefined,
    otherRooms: (how.otherRooms ?? []).map(fold),
    readMarkers: undefined,
    areMarkersAsked: false,
    markersAskedAt: 0,
    markersInTicks: 0,
    time,
    position: 0,
    maxTextBytes: textBytes,
    retainRequest: undefined,
    leaving: undefined,
    posts: 0,
    quitWarned: false,
    quitting: false,
  };
}

export function update(before: WindowModel, event: WindowEvent): Updated {
  const now = 'time' in event ? { ...before, time: event.time } : before;
  return updateBy(now, (model) => handle(model, event), event.type === 'client' ? event.event : undefined);
}

/** Makes a change, then does what follows any: fetches lines, and marks them as read. @param cause what the session has reported */
export function updateBy(before: WindowModel, change: (model: WindowModel) => Updated, cause?: ClientEvent): Updated {
  const done = change(before);
  const { current, link } = done.model;
  const mayLackLines = link.state === 'online' && (current !== before.current || before.link.state !== 'online');
  const fetched = mayLackLines ? andThen(done, fetchFirstLines) : done;
  // Lines from before a join come one by one. They are marked as read only when the join itself has come.
  const isComing = cause?.type === 'message' && cause.earlier === true;
  return andThen(fetched, (model) => tellRead(before, isComing ? model : markVisibleRead(model)));
}

function handle(model: WindowModel, event: WindowEvent): Updated {
  switch (event.type) {
    case 'client':
      return onEvent(model, event.event);
    case 'key':
      return onKey(model, event.key);
    case 'mouse':
      return onMouse(model, event.mouse);
    case 'paste':
      return noEffects(onPaste(model, event.text));
    case 'draft-edited':
      return noEffects(onEditedDraft(model, event));
    case 'resize':
      return noEffects({ ...model, size: event.size });
    case 'tick':
      return onTick(model, event.nextTryMs);
    case 'focus':
      return onFocus(model, event.focused);
    case 'preference-set':
      return noEffects(onPreferenceSet(model, event.key, event.result));
    case 'notice':
      return noEffects(notice(model, event.text));
  }
}

export function onTick(model: WindowModel, nextTryMs: number | undefined): Updated {
  const nextTry = nextTryMs === undefined ? undefined : model.time + nextTryMs;
  return andThen(askCluster({ ...model, nextTry }), askMarkersAgain);
}

/** Asks for read markers when the terminal gets the focus: the person may have read on in another window. */
export function onFocus(model: WindowModel, focused: boolean): Updated {
  const next = { ...model, focused };
  if (!focused) return tellReadNow(next);
  const isBack = !model.focused && findRoom(model, model.current) !== undefined;
  return askMarkers(askMarkersSoon(isBack ? changeRoom(next, model.current, withoutOldDivider) : next));
}
