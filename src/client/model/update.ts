/**
 * How a view drives the model. It starts with `opening`. Then it makes one change at a time: `onEvent` for what the session
 * reports, `enter` for a line of input, `showRoom`, `scrollTo` and so on. After each it calls `afterChange`, carries out the
 * effects, and draws the new model. Pure.
 */

import { MAX_STRING_BYTES } from '../../chat/limits';
import { fold, isConversation } from '../../chat/names';
import { DEFAULT_PREFERENCES, PREFERENCE_NAMES, type PreferenceName, type Preferences } from '../../config/preferences';
import type { ClientEvent } from '../session/events';
import { NO_ATTENTION, tellTyping } from './attention';
import { fetchQuoted } from './changes';
import { NO_COMPLETION } from './completion';
import { firstConnection } from './connection';
import type { Drafts } from './drafts';
import { andThen, joinRoom, noEffects, type Updated } from './effects';
import { fetchFirstMessages } from './fetch-messages';
import { countAfterArrival, goToPlace } from './goto';
import type { ChatModel } from './model';
import {
  askMarkersAgain,
  askMarkersTwice,
  markVisibleRead,
  NO_MARKERS,
  tellRead,
  tellReadNow,
  type VisibleMessages,
} from './read-markers';
import { newRoom, withoutOldDivider } from './room';
import { changeCurrent, NO_ROOM, notice, openRoom, showRoom } from './rooms';
import { NOTHING_POSTED } from './run-command';

/** How the chat opens. */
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
  /** The cluster starts together with the chat, which takes a while. */
  readonly startsCluster?: boolean;
  readonly preferences?: Preferences;
  /** Those that `/set` lists; all, if not given. */
  readonly preferenceNames?: readonly PreferenceName[];
  /** The drafts that were saved last time. */
  readonly drafts?: Drafts;
  /** The longest message in bytes of UTF-8, as far as is known. */
  readonly textBytes?: number;
}

export function opening(how: Opening, time: number): Updated {
  const { room, greeting, link, drafts = [], isDefaultRoom = false, otherRooms = [] } = how;
  // Rooms open when they are joined. Conversations from last time open at once.
  const names = [room, ...drafts.map(({ name }) => name).filter(isConversation)];
  const opened = showRoom(names.reduce(openRoom, emptyModel(how, time)), room);
  const joining: Updated = {
    model: notice(opened, ...greeting),
    effects: isDefaultRoom ? [] : [room, ...otherRooms].map((name) => joinRoom(name)),
  };
  return link === undefined ? joining : andThen(joining, (model) => goToPlace(model, link));
}

function emptyModel(how: Opening, time: number): ChatModel {
  const { nick, room, preferences = DEFAULT_PREFERENCES, drafts = [], otherRooms = [] } = how;
  return {
    ...firstConnection(time, how.startsCluster),
    ...NOTHING_POSTED,
    ...NO_MARKERS,
    ...NO_COMPLETION,
    ...NO_ATTENTION,
    nick,
    person: 0,
    session: '',
    rooms: new Map(),
    current: newRoom(NO_ROOM, 0),
    previous: fold(room),
    defaultRoom: how.isDefaultRoom ? room : undefined,
    assumedRooms: [],
    joinedFrom: undefined,
    otherRooms: otherRooms.map(fold),
    drafts,
    orphanedDraft: undefined,
    draftIds: 1,
    maxTextBytes: how.textBytes ?? MAX_STRING_BYTES,
    preferences,
    preferenceNames: how.preferenceNames ?? PREFERENCE_NAMES,
    focused: true,
    covered: false,
    notifiedAt: 0,
    destination: undefined,
    search: undefined,
    uploads: [],
    time,
    position: 0,
  };
}

/**
 * Does what follows any change: fetches the lines of a room that has none, and marks visible lines as read.
 * @param cause what the session has reported, if that made the change
 */
export function afterChange(
  before: ChatModel,
  changed: ChatModel,
  visible: VisibleMessages,
  cause?: ClientEvent,
): Updated {
  const { current, link } = changed;
  const mayLackMessages =
    link.state === 'online' && (current.name !== before.current.name || before.link.state !== 'online');
  const fetched = mayLackMessages ? fetchFirstMessages(changed) : { model: changed, effects: [] };
  // Lines from before a join come one by one. They are marked as read only when the join itself has come.
  const isComing = cause?.type === 'message' && cause.earlier === true;
  const quoted = andThen(fetched, (model) => fetchQuoted(before, model));
  const typing = andThen(quoted, (model) => (cause ? noEffects(model) : tellTyping(before, model)));
  return andThen(typing, (model) =>
    tellRead(isComing ? model : countAfterArrival(model, markVisibleRead(model, visible))),
  );
}

/** A second has passed. @param nextTryMs until the client looks for the cluster again, if that is planned */
export function onTick(model: ChatModel, nextTryMs: number | undefined): Updated {
  return askMarkersAgain({ ...model, nextTry: nextTryMs === undefined ? undefined : model.time + nextTryMs });
}

/** Asks for read markers when the view gets the focus: the person may have read on elsewhere. */
export function onFocus(model: ChatModel, focused: boolean): Updated {
  const next = { ...model, focused };
  if (!focused) return tellReadNow(next);
  const isBack = !model.focused && model.current.key !== NO_ROOM;
  return askMarkersTwice(isBack ? changeCurrent(next, withoutOldDivider) : next);
}
