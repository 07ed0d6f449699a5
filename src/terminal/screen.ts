/** Renders the window's state as rows of text for each pane. Pure. Untrusted text is sanitized, so all styles come from this code. */

import type { MemberRow } from '../chat/features/rooms/membership';
import { fold, isConversation } from '../chat/values/names';
import { botMark } from '../client/text/events';
import { guestMark, namedLabel, whoOf } from '../client/text/names';
import { plainQuotation } from '../client/text/quotation';
import type { ThemeName } from '../config/preferences';
import { countsOf } from '../ui/attention';
import { summaryOfAlerts } from '../ui/cards';
import { dueItems } from '../ui/inbox';
import { messageAt } from '../ui/messages';
import type { ChatModel, Menu } from '../ui/model';
import { formatMemberCount, nicksOf } from '../ui/room';
import type { RoomModel } from '../ui/room-model';
import { roomsOf } from '../ui/rooms';
import { formatPauseEnd, isFavourite, roomsBySection } from '../ui/settings';
import { threadAsCurrent, unreadThreadsIn } from '../ui/thread';
import { cellsOf, padTo, printableLine, truncate } from './state/cells';
import type { ScreenPosition } from './state/draft';
import type { WindowState } from './state/state';
import { clusterRows } from './view/cluster-view';
import { fittingName } from './view/headings';
import { inputView } from './view/input-view';
import { type Layout, layoutOf, paneOf } from './view/layout';
import { copyViewLines, visibleRows } from './view/room-view';
import { bannerRow, formatCounts, statusRow } from './view/status';
import { BADGES, colourOf, type Glyphs, moreMark, PALETTES, SGR, themeOf } from './view/style';
import { overlayRows } from './widgets/overlay';
import { menuOf } from './widgets/suggestions';

/** What is painted: the rows of each pane, none wider than the pane. */
export interface View {
  readonly layout: Layout;
  readonly rooms: readonly string[];
  readonly title: string;
  /**
   * The banner below the title, which announces a problem. It has no rows if there is none or the window is too small.
   */
  readonly banner: readonly string[];
  readonly conversation: readonly string[];
  /** The open thread, if it is beside the room. */
  readonly thread: readonly string[];
  readonly people: readonly string[];
  readonly cluster: readonly string[];
  readonly status: string;
  readonly input: readonly string[];
  /** The place of the cursor in the rows of the input. */
  readonly cursor: ScreenPosition;
  /** The title of the terminal's window: safe to print, on one line. */
  readonly windowTitle: string;
  readonly coloured: boolean;
  /** The style of a link, besides its underline. */
  readonly linkStyle: string;
  /**
   * Whether the terminal has reported its background colour. mosh never does, so a report proves that the window is not running in mosh,
   * which misaligns composite emoji. Without a report, such emoji are drawn as their separate parts (ADR 88).
   */
  readonly hasReportedBackground: boolean;
  /** Whether mouse reporting is on. If it is off, the terminal handles the mouse itself. */
  readonly mouse: boolean;
  /** The lines of the copy view (F3), which replace all panes and are wrapped by the terminal; undefined in the normal view. */
  readonly bare: readonly string[] | undefined;
}

/** Max rooms with unread messages that the status line lists by number. */
const MAX_ROOM_NUMBERS = 5;
/** Max width of the room name in the terminal's title bar. */
const MAX_TITLE_CELLS = 64;
const MAX_MENU_ROWS = 8;
/** The minimum width of the message pane at which its title also shows the number of members. */
const MIN_COUNTED_WIDTH = 40;
/** The headings of the groups in the member list, indexed by the `rank` that `peopleRows` computes. */
const ABSENCES = ['', 'paused', 'offline', 'off, paused'];

export function view(state: WindowState, glyphs: Glyphs): View {
  const { chat, bareRoom } = state;
  const theme = themeOf(state);
  const { rows: input, cursor } = inputView(state, glyphs);
  const layout = layoutOf(state, input.length);
  const focused = conversationRows(state.overlay ? state : { ...state, chat: threadAsCurrent(chat) }, layout, glyphs);
  const isSplit = layout.thread > 0;
  return {
    layout,
    banner: layout.banner > 0 ? [bannerRow(state)] : [],
    status: statusRow(state, locationText(chat, layout), layout.banner > 0),
    conversation: isSplit ? conversationRows(state, layout, glyphs) : focused,
    thread: isSplit ? focused : [],
    title: titleRow(state, layout, glyphs),
    rooms: layout.rooms > 0 ? roomRows(chat, layout, glyphs) : [],
    people: layout.people > 0 ? peopleRows(chat, layout, theme) : [],
    cluster: layout.cluster > 0 ? clusterRows(state, glyphs).slice(0, layout.cluster) : [],
    input,
    cursor,
    windowTitle: windowTitleOf(chat),
    coloured: theme !== 'none',
    linkStyle: PALETTES[theme].blue || SGR.bold,
    hasReportedBackground: state.background !== undefined,
    mouse: chat.preferences.mouse === 'on' && !bareRoom,
    bare: bareRoom && copyViewLines(bareRoom, paneOf(state), state),
  };
}

/** Renders the top row of the window: the title of each pane, and the number of firing alerts in the current room. */
function titleRow({ chat, overlay, size: { columns } }: WindowState, layout: Layout, glyphs: Glyphs): string {
  if (overlay?.type === 'on-call') return edge(['On call', overlay.page], columns, glyphs);
  const { current, thread, settings, profiles } = chat;
  const { rooms, people, conversation } = layout;
  const room = titleOf(chat, glyphs);
  // A thread's title quotes its first message, which may be off screen.
  const quotation = thread && plainQuotation({ profiles, ...settings }, thread.root, messageAt(thread, thread.root));
  const threadTitle = ['Thread', printableLine(quotation ?? '')];
  const alerts = summaryOfAlerts(chat.openAlerts);
  const width = Math.min(columns, conversation);
  const isCounted = !thread && people === 0 && current.people.length > 2 && width >= MIN_COUNTED_WIDTH;
  const members = isCounted ? ` ${formatMemberCount(current)} members ` : '';
  const end = alerts ? truncate(` ${alerts.text}: /alerts `, width >> 1) : members;
  const main =
    thread && layout.thread === 0 ? [printableLine(namedLabel(profiles, thread.name)), ...threadTitle] : room;
  return [
    edge(['Rooms'], rooms, glyphs),
    `${edge(main, width - cellsOf(end), glyphs)}${alerts ? BADGES[alerts.color] : SGR.dim}${end}${SGR.reset}`,
    edge(threadTitle, layout.thread, glyphs),
    edge(['Members', formatMemberCount(current)], people, glyphs),
  ]
    .filter(Boolean)
    .join(SGR.dim + glyphs.junction + SGR.reset);
}

/** Renders a pane's title as a horizontal line of `width` cells that begins with the name, in bold, and any remarks. */
function edge([name = '', ...remarks]: readonly string[], width: number, { rule }: Glyphs): string {
  if (width < 3) return ' '.repeat(width);
  const title = truncate([name, ...remarks].join(' · '), width - 2);
  const bold = title.startsWith(name) ? name : title;
  const rest = rule.repeat(width - 2 - cellsOf(title));
  return ` ${SGR.bold}${bold}${SGR.reset}${title.slice(bold.length)} ${SGR.dim}${rest}${SGR.reset}`;
}

/** The room's name and topic. In a direct conversation, it shows whether the other person is offline or has paused notifications. */
function titleOf(chat: ChatModel, glyphs: Glyphs): readonly string[] {
  const { name, topic, isPrivate, level, preview } = chat.current;
  const everybody = isConversation(name) ? roomsOf(chat).flatMap(({ people }) => people) : [];
  const partner = everybody.find((one) => `@${one.name}` === name);
  const about = partner && !partner.online ? 'offline' : printableLine(topic);
  const remarks = [
    preview && 'not joined: posting joins',
    isPrivate && 'private',
    level === 'muted' && level,
    about,
    partner && chat.paused.has(partner.person) && 'notifications paused',
  ].flatMap((remark) => remark || []);
  return [printableLine(namedLabel(chat.profiles, name)) + (isPrivate ? ` ${glyphs.private}` : ''), ...remarks];
}

/** Renders the room or thread, or the overlay that covers it. An open completion menu replaces the last rows. */
function conversationRows(state: WindowState, layout: Layout, glyphs: Glyphs): readonly string[] {
  const { overlay, chat } = state;
  const { preferences, current } = chat;
  const menu = layout.thread === 0 || current.root ? menuOf(state) : undefined;
  const pane = {
    ...paneOf(state, layout),
    glyphs,
    theme: themeOf(state),
    code: preferences.theme === 'none' ? undefined : state.code,
    nicks: nicksOf(current, chat.nick),
    unreadThreads: unreadThreadsIn(state.chat, current),
  };
  const rows = overlay ? overlayRows(overlay, state, layout, glyphs) : visibleRows(current, pane);
  if (!menu) return rows;
  const last = menuRows(menu, (current.root && layout.thread) || layout.conversation, layout.height, glyphs);
  const above = layout.height - last.length;
  // If the menu leaves too little space, keep the latest messages visible.
  const kept = rows.slice(Math.max(0, rows.length - above));
  return [...kept, ...Array.from({ length: above - kept.length }, () => ''), ...last];
}

/** Renders the completion menu. The selected candidate is highlighted, and marks show where the list continues. */
function menuRows(menu: Menu, width: number, height: number, glyphs: Glyphs): readonly string[] {
  const { candidates, at } = menu;
  const max = Math.max(1, Math.min(MAX_MENU_ROWS, height - 1));
  const first = Math.max(0, Math.min(at - Math.floor(max / 2), candidates.length - max));
  return candidates.slice(first, first + max).map((candidate, index) => {
    const mark = moreMark(index, first, max, candidates.length, glyphs) || ' ';
    const note = candidate.note === '' ? '' : `  ${candidate.note}`;
    const row = truncate(`${mark}${printableLine(candidate.text + note)}`, width);
    return `${first + index === at ? SGR.reverse : SGR.dim}${row}${SGR.reset}`;
  });
}

/** The title for the terminal's window: the room's name, after a count of rooms with mentions and due inbox items. */
function windowTitleOf(chat: ChatModel): string {
  const withMentions = roomsOf(chat).filter((room) => countsOf(room).mentions > 0).length + dueItems(chat).length;
  const where = truncate(printableLine(namedLabel(chat.profiles, chat.current.name)), MAX_TITLE_CELLS);
  return `${withMentions > 0 ? `(${withMentions}) ` : ''}${where === '' ? '' : `${where} - `}${printableLine(chat.branding?.name || 'synod')}`;
}

/** The list of rooms: as many as fit, always including the one that is shown. */
function roomRows(chat: ChatModel, { rooms: width, height }: Layout, glyphs: Glyphs): readonly string[] {
  const first = firstListedRoom(chat, height);
  const visible = roomsBySection(chat).slice(first, first + height);
  return visible.map((room, index) => roomRow(chat, room, first + index, width, glyphs));
}

/** The index of the first visible room in the room list, which scrolls to keep the current room in view. */
export function firstListedRoom(chat: ChatModel, height: number): number {
  const rooms = roomsBySection(chat);
  const at = rooms.indexOf(chat.current);
  return Math.max(0, Math.min(at - height + 1, rooms.length - height));
}

function roomRow(chat: ChatModel, room: RoomModel, index: number, width: number, glyphs: Glyphs): string {
  const { name, isPrivate } = room;
  const isCurrent = room === chat.current;
  const draft = !isCurrent && room.draft !== '' ? ` ${glyphs.draft}` : '';
  const count = `${draft}${alertMark(chat, room, glyphs)}${formatCounts(room)} `;
  const signs = (isPrivate ? ` ${glyphs.private}` : '') + (room.level === 'muted' ? ` ${glyphs.muted}` : '');
  const named =
    truncate(
      ` ${index + 1}${isFavourite(chat, room) ? glyphs.favourite : ' '}${printableLine(namedLabel(chat.profiles, name))}`,
      Math.max(0, width - cellsOf(signs + count)),
    ) + signs;
  const label = padTo(named, Math.max(0, width - cellsOf(count))) + count;
  return `${isCurrent ? SGR.reverse : roomStyle(room)}${truncate(label, width)}${SGR.reset}`;
}

/** The mark of a room with firing alerts. It has another sign if nobody owns some of them. */
function alertMark({ alertRooms }: ChatModel, { name }: RoomModel, glyphs: Glyphs): string {
  const row = alertRooms.find(({ room }) => fold(room) === fold(name));
  return row ? ` ${row.unowned > 0 ? glyphs.red : glyphs.firing}` : '';
}

function roomStyle(room: RoomModel): string {
  const { mentions, unread } = countsOf(room);
  if (room.level === 'muted') return SGR.dim;
  if (mentions > 0) return SGR.bold + SGR.red;
  return unread > 0 ? SGR.bold : '';
}

/** The list of people, with headings above those who are paused or offline: as many as fit, and how many more there are. */
function peopleRows(
  { current: room, profiles, paused }: ChatModel,
  { people: width, height }: Layout,
  theme: ThemeName,
): readonly string[] {
  // List people who are online and not paused first, because the end of the list may not fit.
  const rank = ({ person, online }: MemberRow) => Number(paused.has(person)) + 2 * Number(!online);
  const sorted = room.people.toSorted((a, b) => rank(a) - rank(b) || (a.name < b.name ? -1 : 1));
  const rows: string[] = [];
  for (const [at, person] of sorted.entries()) {
    const above = sorted[at - 1];
    const heading =
      rank(person) > (above ? rank(above) : 0) ? [`${SGR.dim} -- ${ABSENCES[rank(person)]}${SGR.reset}`] : [];
    const needed = rows.length + heading.length + Math.min(2, sorted.length - at);
    if (needed > height) return [...rows, ` and ${formatMemberCount(room, at)} more`];
    rows.push(...heading, personRow(profiles, person, width, colourOf(person.name, theme, nicksOf(room, ''))));
  }
  return rows;
}

function personRow(profiles: ChatModel['profiles'], person: MemberRow, width: number, colour: string): string {
  const mark = botMark(person) + guestMark(profiles, whoOf(person)) + (person.moderator ? ' (mod)' : '');
  const cells = width - 2 - mark.length;
  const name = truncate(fittingName(profiles, whoOf(person), cells), cells);
  return ` ${person.online ? colour : SGR.dim}${name}${SGR.reset}${SGR.dim}${truncate(mark, width - 2)}${SGR.reset}`;
}

/** For the status line: the user's nick, the current room, and the numbers of other rooms with unread messages. */
function locationText(chat: ChatModel, layout: Layout): string {
  const { current, nick } = chat;
  const hasStatus = roomsOf(chat).some(({ people }) =>
    people.some(({ person, away }) => person === chat.person && away),
  );
  const pauseEnd = formatPauseEnd(chat);
  const who = printableLine(`${nick}${hasStatus ? ' (status set)' : ''}${pauseEnd && ` (paused until ${pauseEnd})`}`);
  return `${who} | ${printableLine(namedLabel(chat.profiles, current.name))}${unlistedUnread(chat, layout)}`;
}

/** The numbers of the rooms that have unread messages and are not visible in the room list. Those with mentions come first. */
function unlistedUnread(chat: ChatModel, { rooms: width, height }: Layout): string {
  const first = width > 0 ? firstListedRoom(chat, height) : chat.rooms.size;
  const unlisted = roomsBySection(chat).flatMap((room, at) => {
    const { unread, mentions } = countsOf(room);
    const isListed = at >= first && at < first + height;
    return unread > 0 && room.key !== chat.current.key && !isListed ? [{ number: at + 1, mentions }] : [];
  });
  const withMentions = unlisted.filter(({ mentions }) => mentions > 0).map(({ number }) => `${number}!`);
  const others = unlisted.filter(({ mentions }) => mentions === 0).map(({ number }) => `${number}`);
  const all = [...withMentions, ...others];
  const shown = all.slice(0, MAX_ROOM_NUMBERS).join(',');
  return shown && ` [${shown}${all.length > MAX_ROOM_NUMBERS ? ',…' : ''}]`;
}
