/** The sizes of the window's panes. Pure. */

import { isConversation } from '../../chat/values/names';
import { NO_ROOM, viewerOf } from '../../ui/rooms';
import type { WindowState } from '../state/state';
import { clusterHeight } from './cluster-view';
import { GUTTER_WIDTH, MIN_TEXT_WIDTH } from './headings';
import { inputView } from './input-view';
import type { Pane } from './room-view';
import { BANNER_FROM_ROWS, hasConnectionProblem } from './status';
import { ASCII_GLYPHS } from './style';

/** The width of each pane in columns (0 if it is hidden), and the height of the panes in rows. */
export interface Layout {
  readonly rooms: number;
  readonly people: number;
  readonly conversation: number;
  /** The open thread, if it fits beside the room. Otherwise it is shown in place of the room. */
  readonly thread: number;
  /** Rows of the banner, between the title and the panes. */
  readonly banner: number;
  /** Rows of the panes. Below them are the cluster pane, the status line and the input. */
  readonly height: number;
  /** Rows of the cluster pane. */
  readonly cluster: number;
}

/** The empty column at the right edge of a room or thread. */
const MARGIN = 1;
/** The minimum width of a room or thread. To keep it, the list of people is hidden first, and then the list of rooms. */
const MIN_CONVERSATION = GUTTER_WIDTH + MIN_TEXT_WIDTH + MARGIN;
/** The width of a side list (rooms or people), in columns. The list of rooms may shrink, so that it fits into 80 columns. */
const LIST_WIDTH = 18;
const MIN_ROOM_LIST = 15;
/** From this many columns on, the list of rooms is wider. */
const WIDE_WINDOW = 130;
const WIDE_ROOM_LIST = 24;
/** The width of the vertical line between two panes, in columns. */
const SEPARATOR = 1;
/** The cluster pane is shortened to leave at least this many rows for the conversation, unless the window is tiny. */
const MIN_ROWS = 4;
/** One row for the title, one for the status line. */
const FIXED_ROWS = 2;
/** Placeholder styling for measuring messages. Their height in rows does not depend on colours or glyphs. */
const UNSTYLED = { glyphs: ASCII_GLYPHS, theme: 'none', nicks: [], unreadThreads: [] } as const;

/** Computes the size of each pane. A caller that has already rendered the input passes its height as `inputRows`. */
export function layoutOf(state: WindowState, inputRows = inputView(state, ASCII_GLYPHS).rows.length): Layout {
  const { columns, rows } = state.size;
  const { current, preferences } = state.chat;
  const { panes } = preferences;
  const isSplit = state.chat.thread !== undefined && !state.overlay && columns >= 2 * MIN_CONVERSATION + SEPARATOR;
  // An overlay covers all panes.
  const spare = state.overlay ? 0 : columns - (isSplit ? 2 : 1) * (MIN_CONVERSATION + SEPARATOR);
  const roomList = Math.min(spare, columns >= WIDE_WINDOW ? WIDE_ROOM_LIST : LIST_WIDTH);
  const hasOtherRooms = state.chat.rooms.size > (state.chat.rooms.has(current.key) ? 1 : 0);
  const rooms = hasOtherRooms && panes !== 'off' && roomList >= MIN_ROOM_LIST ? roomList : 0;
  // Direct messages have no list of people.
  const hasPeople = current.name !== NO_ROOM && !isConversation(current.name) && !state.chat.thread;
  const people = hasPeople && panes === 'on' && spare >= roomList + SEPARATOR + LIST_WIDTH ? LIST_WIDTH : 0;
  const separators = (rooms > 0 ? SEPARATOR : 0) + (people > 0 ? SEPARATOR : 0);
  const rest = Math.max(4 + MARGIN, columns - rooms - people - separators);
  const thread = isSplit ? Math.floor((rest - SEPARATOR) / 2) : 0;
  const conversation = thread > 0 ? rest - SEPARATOR - thread : rest;
  const banner = (hasConnectionProblem(state.chat) || state.isRehearsal) && rows >= BANNER_FROM_ROWS ? 1 : 0;
  const free = Math.max(1, rows - FIXED_ROWS - banner - inputRows);
  const cluster = Math.min(clusterHeight(state), free - Math.min(MIN_ROWS, Math.ceil(free / 4)));
  return { rooms, people, conversation, thread, banner, height: free - cluster, cluster };
}

/** The size and settings of the message pane. To draw it, the caller adds the real glyphs and colours. */
export function paneOf(state: WindowState, { conversation, thread, height }: Layout = layoutOf(state)): Pane {
  const width = ((state.chat.current.root && thread) || conversation) - MARGIN;
  const { preferences, time: now, position, profiles, openAlerts } = state.chat;
  const { timestamps, joins } = preferences;
  const { isPrivate } = state.chat.current;
  const facts = { now, isPrivate, position, profiles, openAlerts, chat: state.chat };
  return { ...viewerOf(state.chat), width, height, timestamps, joins, ...facts, ...UNSTYLED };
}

/** How many rows PgUp and PgDn scroll. Screens overlap by one row, because the top row may be hidden by a repeated author's heading. */
export function pageOf(state: WindowState): number {
  return Math.max(1, layoutOf(state).height - 2);
}
