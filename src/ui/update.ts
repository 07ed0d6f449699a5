/**
 * The model's interface for views. A view starts with `opening`, then applies one change at a time: `onEvent` for a session
 * event, `enter` for user input, `showRoom`, `scrollTo` and so on. After each change it calls `afterChange`, performs the
 * effects, and renders the new model. Pure.
 */

import { DEFAULT_SETTINGS } from '../chat/features/settings/settings';
import { MAX_STRING_BYTES } from '../chat/values/limits';
import { isConversation } from '../chat/values/names';
import type { ClientEvent } from '../client/session/events';
import { DEFAULT_PREFERENCES, PREFERENCE_NAMES, type PreferenceName, type Preferences } from '../config/preferences';
import { tellTyping } from './attention';
import { andThen, joinFirstRoom, noEffects, sendCommand, type Updated } from './effects';
import { fetchEscalations } from './escalations';
import { fetchFirstMessages, fetchToFillScreen, fetchUnreadAhead } from './fetch-messages';
import { goToPlace } from './goto';
import { refreshInbox } from './inbox';
import { fetchSingleMessages } from './message-changes';
import type { ChatModel, Drafts } from './model';
import { closeLeftPreview } from './preview';
import { checkDrafts } from './reach';
import { flushReadMarkers, markVisibleRead, sendReadMarkers, type VisibleMessages } from './read-markers';
import { identifyRecipients } from './recipients';
import { newRoom, withoutOldDivider } from './room';
import { changeCurrent, NO_ROOM, notice, openRoom, showRoom } from './rooms';
import { subscribe } from './rows';
import { dropLostResults, refreshSearch } from './search';
import { recheckIgnored } from './sidebar';
import { showHeadlessThreads, updateThread } from './thread';

/** How long the first connection may take before a warning is shown, in milliseconds. */
const CONNECT_MS = 5000;
/** The longer time allowed for the first connection if this command also starts the cluster, as `synod demo` does. */
const START_MS = 30_000;

/** Options for the initial model. */
export interface Opening {
  readonly nick: string;
  /** The room to join first and to show. */
  readonly room: string;
  /** Whether `room` is a default rather than the user's choice. If so, it is joined only if the user is in no room. */
  readonly isDefaultRoom?: boolean;
  /** More rooms to join. */
  readonly otherRooms?: readonly string[];
  /** A link to the message to jump to at startup. */
  readonly link?: string | undefined;
  readonly chatUrls?: ChatModel['chatUrls'];
  /** Notices to show first. */
  readonly greeting: readonly string[];
  /** Whether the cluster is being started together with the chat, so that the first connection takes longer. */
  readonly startsCluster?: boolean;
  readonly preferences?: Preferences;
  /** The preferences that `/set` lists; by default all. */
  readonly preferenceNames?: readonly PreferenceName[];
  /** The drafts that were saved last time. */
  readonly drafts?: Drafts;
  /** The maximum message size in UTF-8 bytes, if it is known at startup. */
  readonly textBytes?: number;
}

export function opening(options: Opening, time: number): Updated {
  const { room, greeting, link, drafts = [], isDefaultRoom = false, otherRooms = [] } = options;
  // Rooms are opened once they are joined. Direct conversations with a saved draft are reopened immediately.
  const names = [room, ...drafts.map(({ name }) => name).filter(isConversation)];
  const opened = showRoom(names.reduce(openRoom, emptyModel(options, time)), room);
  const joining: Updated = {
    model: greeting.reduce((model, text) => notice(model, text), opened),
    effects: isDefaultRoom
      ? []
      : [joinFirstRoom(room), ...otherRooms.map((name) => sendCommand({ type: 'join', room: name }))],
  };
  return link === undefined ? joining : andThen(joining, (model) => goToPlace(model, link));
}

function emptyModel(options: Opening, time: number): ChatModel {
  const { nick, room, preferences = DEFAULT_PREFERENCES, drafts = [] } = options;
  return {
    connection: { type: 'status', state: 'connecting', server: 0, reason: 'looking for the cluster' },
    troubleSince: time,
    connecting: options.startsCluster
      ? { what: 'starting the cluster', until: time + START_MS }
      : { what: 'connecting', until: time + CONNECT_MS },
    posts: 0,
    quitting: false,
    foundRooms: [],
    foundFor: '',
    completing: '',
    levels: new Map(),
    typists: [],
    nick,
    person: 0,
    session: '',
    rooms: new Map(),
    roomKeys: new Map(),
    current: newRoom(NO_ROOM, 0),
    previous: 0,
    firstRoom: room,
    leftRooms: [],
    defaultRoom: options.isDefaultRoom ? room : undefined,
    assumedRooms: [],
    drafts,
    draftIds: 1,
    maxTextBytes: options.textBytes ?? MAX_STRING_BYTES,
    followed: [],
    reminders: [],
    openAlerts: [],
    alertRooms: [],
    escalations: [],
    linked: [],
    chatUrls: options.chatUrls ?? (() => []),
    allowsUrgent: true,
    paused: new Set(),
    reach: [],
    groups: [],
    groupsAt: 0,
    settings: DEFAULT_SETTINGS,
    preferences,
    preferenceNames: options.preferenceNames ?? PREFERENCE_NAMES,
    focused: true,
    inputAt: time,
    covered: false,
    notifiedAt: 0,
    uploads: [],
    notices: [],
    time,
    position: 0,
  };
}

/**
 * Runs after every change: fetches missing messages for the current room, and marks visible messages as read.
 * @param cause the session event that caused the change, if any
 */
export function afterChange(
  before: ChatModel,
  changed: ChatModel,
  visible: VisibleMessages,
  cause?: ClientEvent,
): Updated {
  const readable = cause?.type === 'message' ? changed : closeLeftPreview(before, dropLostResults(before, changed));
  // Opening a thread may show another room, so it comes first.
  const threaded = andThen(updateThread(before, readable, visible), (model) => subscribe(before, model, cause));
  const headed = andThen(threaded, (model) => noEffects(showHeadlessThreads(before, model, cause)));
  const { current, connection } = headed.model;
  const mayLackMessages =
    connection.state === 'online' &&
    (current.name !== before.current.name || before.current.isPlaceholder || before.connection.state !== 'online');
  const fetched = mayLackMessages ? andThen(headed, fetchFirstMessages) : headed;
  // Mark nothing as read while a newly joined room's recent history is still arriving, one message at a time.
  const isJoinHistory = cause?.type === 'message' && cause.earlier === true;
  const filled = isJoinHistory ? fetched : andThen(fetched, fetchToFillScreen);
  const quoted = andThen(filled, fetchSingleMessages);
  const typing = andThen(quoted, (model) => (cause ? noEffects(model) : tellTyping(before, model)));
  const read = isJoinHistory ? typing : andThen(typing, (model) => markVisibleRead(before, model, visible));
  const ahead = andThen(read, (model) => fetchUnreadAhead(before, model));
  const listed = andThen(ahead, (model) => refreshInbox(before, model, cause));
  const found = andThen(listed, refreshSearch);
  const identified = andThen(found, identifyRecipients);
  const checked = andThen(identified, (model) => recheckIgnored(before, model));
  const withEscalations = andThen(andThen(checked, fetchEscalations), checkDrafts);
  return andThen(withEscalations, (model) => sendReadMarkers(before, model, cause));
}

/** Sends read markers when the view loses the focus, because the user may go on reading on another device. */
export function onFocus(model: ChatModel, focused: boolean): Updated {
  const next = { ...model, focused };
  if (!focused) return flushReadMarkers(next);
  const isBack = !model.focused && model.current.name !== NO_ROOM;
  return noEffects(isBack ? changeCurrent(next, withoutOldDivider) : next);
}
