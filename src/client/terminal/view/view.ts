/** The model as rows of text for each pane. Pure. Only the window adds colours; text of others is made safe. */
import { isConversation } from '../../../chat/names';
import type { ThemeName } from '../../../config/preferences';
import { menuRows } from '../../model/completion';
import { currentRoom, type WindowModel } from '../../model/model';
import type { Person, RoomModel } from '../../model/room';
import { roomLabel } from '../../text/events';
import type { Place } from '../input/draft';
import { hasDraft } from '../input/editor';
import { cellsOf, padTo, printableLine, truncate } from './cells';
import { inputView } from './input-view';
import { type Layout, layoutOf, paneOf } from './layout';
import { overlayRows } from './overlay';
import { bareLines, visibleRows } from './room-view';
import { bannerRow, statusRow } from './status';
import { colourOf, type Glyphs, SGR } from './style';

/** What is painted: the rows of each pane, none wider than the pane. */
export interface View {
  readonly layout: Layout;
  readonly rooms: readonly string[];
  readonly title: string;
  /** What is wrong; no row if nothing is wrong, or if there is no space. */
  readonly banner: readonly string[];
  readonly conversation: readonly string[];
  readonly people: readonly string[];
  readonly status: string;
  readonly input: readonly string[];
  /** The place of the cursor in the rows of the input. */
  readonly cursor: Place;
  /** The title of the terminal's window: safe to print, on one line. */
  readonly windowTitle: string;
  readonly coloured: boolean;
  /** Whether the window uses the mouse. Otherwise the terminal does. */
  readonly mouse: boolean;
  /** Lines to be printed instead of everything else, wrapped by the terminal. */
  readonly bare: readonly string[] | undefined;
}

/** The most room numbers in the status line. */
const MAX_ROOM_NUMBERS = 5;
/** The most cells of a room's name in the title of the terminal's window. */
const MAX_TITLE_CELLS = 64;

export function view(model: WindowModel, glyphs: Glyphs): View {
  const { theme } = model.preferences;
  const room = currentRoom(model);
  const { rows: input, cursor } = inputView(model, glyphs);
  const layout = layoutOf(model, input.length);
  return {
    layout,
    banner: layout.banner > 0 ? [bannerRow(model)] : [],
    status: statusRow(model, whereabouts(model, room, layout), layout.banner > 0),
    conversation: conversationRows(model, room, layout, glyphs),
    title: `${SGR.bold}${padTo(titleOf(model, room), model.size.columns)}${SGR.reset}`,
    rooms: roomRows(model, layout, glyphs),
    people: peopleRows(room, layout, theme),
    input,
    cursor,
    windowTitle: windowTitleOf(model, room),
    coloured: theme !== 'none',
    mouse: model.preferences.mouse === 'on' && !model.bareRoom,
    bare: model.bareRoom && bareLines(model.bareRoom, paneOf(model), model.size),
  };
}

/** The room and its topic; or the other person of a conversation, and whether they are here, if a room has them both. */
function titleOf({ rooms }: WindowModel, { name, topic }: RoomModel): string {
  const partner = isConversation(name) && rooms.flatMap(({ people }) => people).find(({ nick }) => `@${nick}` === name);
  const about = partner && isAbsent(partner) ? absence(partner) : printableLine(topic);
  return ` ${printableLine(roomLabel(name))}${about === '' ? '' : ` · ${about}`}`;
}

/** The rows of the room, or of the overlay that covers it. The menu of a completion takes the last rows. */
function conversationRows(model: WindowModel, room: RoomModel, layout: Layout, glyphs: Glyphs): readonly string[] {
  const { overlay, menu, preferences } = model;
  const rows = overlay
    ? overlayRows(overlay, model, layout)
    : visibleRows(room, { glyphs, theme: preferences.theme }, paneOf(model, layout));
  if (!menu) return rows;
  const last = menuRows(menu, layout.conversation, layout.height, glyphs);
  const above = layout.height - last.length;
  // If there is too little space, the latest lines stay visible.
  const kept = rows.slice(Math.max(0, rows.length - above));
  return [...kept, ...Array.from({ length: above - kept.length }, () => ''), ...last];
}

/** The room's name, and how many rooms have mentions. */
function windowTitleOf({ rooms }: WindowModel, { name }: RoomModel): string {
  const withMentions = rooms.filter(({ mentions }) => mentions > 0).length;
  const where = truncate(printableLine(roomLabel(name)), MAX_TITLE_CELLS);
  return `${withMentions > 0 ? `(${withMentions}) ` : ''}${where === '' ? '' : `${where} - `}synod`;
}

/** The list of rooms: as many as fit, always including the one that is shown. */
function roomRows(model: WindowModel, { rooms: width, height }: Layout, glyphs: Glyphs): readonly string[] {
  const { rooms, current } = model;
  const first = firstListedRoom(model, height);
  const visible = rooms.slice(first, first + height);
  return visible.map((room, index) => roomRow(room, first + index, room.name === current, width, glyphs));
}

/** The index of the first room in the list. */
export function firstListedRoom({ rooms, current }: WindowModel, height: number): number {
  const at = rooms.findIndex(({ name }) => name === current);
  return Math.max(0, Math.min(at - height + 1, rooms.length - height));
}

function roomRow(room: RoomModel, index: number, isCurrent: boolean, width: number, glyphs: Glyphs): string {
  const { name, unread, mentions, editor } = room;
  const draft = !isCurrent && hasDraft(editor) ? ` ${glyphs.draft}` : '';
  const count = draft + (unread > 0 ? ` ${unread}` : '') + (mentions > 0 ? ` !${mentions}` : '');
  const label = padTo(`${index + 1} ${printableLine(roomLabel(name))}`, Math.max(0, width - cellsOf(count))) + count;
  const style = isCurrent ? SGR.reverse : mentions > 0 ? SGR.bold + SGR.red : unread > 0 ? SGR.bold : '';
  return `${style}${truncate(label, width)}${SGR.reset}`;
}

/** The list of people: as many as fit, and how many more there are. */
function peopleRows({ people }: RoomModel, { people: width, height }: Layout, theme: ThemeName): readonly string[] {
  // People who are not away or offline come first, because the end may be cut off.
  const rows = [...people]
    .sort((a, b) => Number(isAbsent(a)) - Number(isAbsent(b)) || (a.nick < b.nick ? -1 : 1))
    .map((person) => personRow(person, width, theme));
  return rows.length <= height ? rows : [...rows.slice(0, height - 1), `and ${rows.length - height + 1} more`];
}

function personRow(person: Person, width: number, theme: ThemeName): string {
  const nick = (person.operator ? '@' : '') + printableLine(person.nick);
  if (!isAbsent(person)) return colourOf(person.nick, theme) + padTo(nick, width) + SGR.reset;
  const why = ` ${absence(person)}`;
  return SGR.dim + padTo(truncate(nick, Math.max(1, width - why.length)) + why, width) + SGR.reset;
}

function absence({ offline }: Person): string {
  return offline ? 'offline' : 'away';
}

function isAbsent({ away, offline }: Person): boolean {
  return away || offline;
}

/** For the status line: the person's nick, the room, and which other rooms have unread lines. */
function whereabouts(model: WindowModel, room: RoomModel, layout: Layout): string {
  const { rooms, nick } = model;
  const isAway = rooms.some(({ people }) => people.some((person) => person.nick === nick && person.away));
  const who = `${printableLine(nick)}${isAway ? ' (away)' : ''}`;
  return `${who} | ${printableLine(roomLabel(room.name))}${unlistedUnread(model, layout)}`;
}

/** The numbers of rooms with unread lines that are not in the visible list of rooms. Those with mentions come first. */
function unlistedUnread(model: WindowModel, { rooms: width, height }: Layout): string {
  const first = width > 0 ? firstListedRoom(model, height) : model.rooms.length;
  const unlisted = model.rooms.flatMap(({ name, unread, mentions }, at) => {
    const isListed = at >= first && at < first + height;
    return unread > 0 && name !== model.current && !isListed ? [{ number: at + 1, mentions }] : [];
  });
  const withMentions = unlisted.filter(({ mentions }) => mentions > 0).map(({ number }) => `${number}!`);
  const others = unlisted.filter(({ mentions }) => mentions === 0).map(({ number }) => `${number}`);
  const all = [...withMentions, ...others];
  const shown = all.slice(0, MAX_ROOM_NUMBERS).join(',');
  return shown && ` [${shown}${all.length > MAX_ROOM_NUMBERS ? ',…' : ''}]`;
}
