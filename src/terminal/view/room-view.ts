/**
 * Renders a room's messages as the rows of its pane, and computes scroll positions. Rows are built from the bottom up, and only
 * as many as the pane can show. Pure.
 */

import { formatReplyCount, formatUnreadReplies } from '../../chat/values/replies';
import type { MessageEvent } from '../../client/session/events';
import type { ProfileLookup } from '../../client/session/profiles';
import { clockOf, clockOrDateOf, formatDay, isSameDay } from '../../client/text/dates';
import { botMark, eventText, shownText } from '../../client/text/events';
import { markLinks } from '../../client/text/links';
import {
  type Author,
  guestMark,
  nameOf,
  profileOf,
  shownNick,
  urgencyText,
  withEventNames,
} from '../../client/text/names';
import { plainQuotation } from '../../client/text/quotation';
import { badgesFor, isMention, type Viewer, withoutIgnored } from '../../client/text/relevance';
import { sanitize, sanitizeLine, sanitizeWithTabs } from '../../client/text/sanitize';
import type { Preferences, ThemeName } from '../../config/preferences';
import { counted } from '../../lib/format';
import { formatUnread } from '../../ui/attention';
import { isTextOnly, type OpenAlert } from '../../ui/cards';
import { answeredBy } from '../../ui/message-changes';
import {
  firstLoggedEntry,
  gapBefore,
  isHidden,
  isLoggedEntry,
  isThreadOnly,
  messagesBefore,
  viewEnd,
} from '../../ui/messages';
import { earlierMessages } from '../../ui/room';
import type { DisplayedMessage, Echo, RoomEntry, RoomModel, Scrolled } from '../../ui/room-model';
import { NO_ROOM } from '../../ui/rooms';
import { hasUnread, isFirstUnread } from '../../ui/unread';
import { cellsOf, printable, printableLine, truncate, wrap } from '../state/cells';
import type { WindowState } from '../state/state';
import { alertRows, cardRows, urgencyStyle } from './card-rows';
import { withLinks } from './links';
import { messageRows, withStyles } from './message-rows';
import { colourOf, type Glyphs, PALETTES, SGR } from './style';

/** The size of the message pane, with all settings that affect how messages are rendered in it. */
export interface Pane extends Viewer {
  readonly glyphs: Glyphs;
  readonly theme: ThemeName;
  readonly code?: WindowState['code'];
  /** The nicks of the room's members, each of whom gets a different colour. */
  readonly nicks: readonly string[];
  readonly profiles?: ProfileLookup | undefined;
  readonly unreadThreads: readonly { readonly root: number; readonly unread: number }[];
  readonly openAlerts: readonly OpenAlert[];
  /** The ID of the user who views the pane. */
  readonly person: number;
  readonly width: number;
  readonly height: number;
  /** The current time, in milliseconds since the epoch. Today's messages need no date heading. */
  readonly now: number;
  /** What each message is prefixed with: nothing, the time, or its log position. */
  readonly timestamps: Preferences['timestamps'];
  readonly joins: Preferences['joins'];
  readonly isPrivate?: boolean;
  /** The highest log position seen. Positions shown before messages are padded to its width. */
  readonly position: number;
}

/** The minimum width of the log position shown before a message, in cells. */
const POSITION_WIDTH = 4;
const EVENT_MARK = '-- ';
/** The width in terminal cells of the mark (such as ✗) before a nick, including the space after it. */
const MARK_WIDTH = 2;
/** The longest nick that fits into the nick column, by the width of the pane. Narrower panes have no such column. */
const NICK_COLUMNS = [
  { minPaneWidth: 100, nickWidth: 18 },
  { minPaneWidth: 60, nickWidth: 14 },
  { minPaneWidth: 50, nickWidth: 10 },
];
// biome-ignore lint/suspicious/noControlCharactersInRegex: our own styles
const STYLES = /\u001b\[\d+m/g;

export function visibleRows(room: RoomModel, pane: Pane): readonly string[] {
  const { width, height } = pane;
  const { scrolled, echoes } = room;
  const wanted = height - (scrolled ? 1 : 0);
  const rows: string[] = [];
  for (let index = echoes.length - 1; !scrolled && index >= 0 && rows.length < wanted; index -= 1) {
    rows.unshift(...echoRows(echoes[index] as Echo, pane));
  }
  const end = viewEnd(room) - 1;
  for (let index = end; index >= 0 && rows.length < wanted; index -= 1) {
    const all = rowsOf(room, index, pane);
    const hidden = index === end && scrolled ? scrolled.hidden : 0;
    rows.unshift(...all.slice(0, Math.max(1, all.length - hidden)).slice(-height));
  }
  if (rows.length < wanted && !room.root)
    rows.unshift(`${SGR.dim}${truncate(` -- ${formatAbove(room)}`, width)}${SGR.reset}`);
  const visible = rows.slice(Math.max(0, rows.length - wanted));
  if (!scrolled) return visible;
  const filled = Array.from({ length: wanted }, (_, at) => visible[at] ?? '');
  return [...filled, belowRow(room, scrolled, width)];
}

/** The lines of the copy view (F3): the notices, and above them as many messages as fit, as raw text for the terminal to wrap. */
export function copyViewLines(room: RoomModel, pane: Pane, { size, chat }: WindowState): readonly string[] {
  const rowsFor = (text: string) => Math.max(1, Math.ceil(cellsOf(printable(text.replace(STYLES, ''))) / size.columns));
  // Secrets come last, where a long answer cannot push them off the screen.
  const notices = chat.notices.toSorted((a, b) => Number(a.kind === 'secret') - Number(b.kind === 'secret'));
  const shown = notices.flatMap(({ text }) => sanitize(text).split('\n')).map((line) => SGR.bold + line + SGR.reset);
  let left = shown.reduce((rest, line) => rest - rowsFor(line), size.rows);
  for (let at = viewEnd(room) - 1; at >= 0; at -= 1) {
    const texts = copyViewEntry(room.entries.at(at) as RoomEntry, pane);
    for (const text of texts) left -= rowsFor(text);
    if (left < 0 && shown.length > 0) break;
    shown.unshift(...texts);
  }
  return shown;
}

/** Renders one entry of the copy view (F3). All but message text is bold, so that a text cannot imitate it. mosh would drop dim. */
function copyViewEntry(entry: RoomEntry, pane: Pane): readonly string[] {
  if (entry.type === 'notice') return [SGR.bold + entry.text + SGR.reset];
  if (isHidden(entry, pane)) return [];
  const before = timestampOf(entry, pane);
  if (entry.type === 'room-event') return [`${SGR.bold}${before}${eventText(entry)}${SGR.reset}`];
  const [start, end] = aroundNick(entry);
  const who = `${start}${sanitizeLine(nameOf(pane.profiles, entry))}${botMark(entry)}${end}`;
  const text = sanitizeWithTabs(entry.deleted || entry.file ? shownText(entry) : entry.text);
  return `${SGR.bold}${before}${who}${SGR.reset} ${text}`.split('\n');
}

/** The text of the row above the oldest loaded message: whether there are earlier ones, and how to load them. */
function formatAbove(room: RoomModel): string {
  if (room.name === NO_ROOM) return 'join a room: /join NAME';
  const oldest = firstLoggedEntry(room.entries);
  const above = oldest ? messagesBefore(oldest) : 0;
  const many = counted(above, 'earlier message');
  switch (earlierMessages(room)) {
    case 'requested':
      return 'loading earlier messages';
    case 'maybe':
      return oldest ? `${many}: PgUp loads ${above === 1 ? 'it' : 'them'}` : 'PgUp loads earlier messages';
    case 'none':
      return above === 0 ? 'no earlier messages' : `${many} ${above === 1 ? 'was' : 'were'} deleted`;
  }
}

/** The last row of a scrolled pane: how many messages are below it, including unloaded ones, and how many are unread. */
function belowRow(room: RoomModel, { below }: Scrolled, width: number): string {
  const { echoes, entries } = room;
  const drawn = [...entries.last(below)].filter((entry) => !isThreadOnly(entry)).length;
  const count = room.root ? 0 : drawn + missingBelow(room) + echoes.length;
  // The count is 0 if all that is off screen is the rest of a partly visible message. A thread has none: it loads page by page.
  const amount = count > 0 ? `${counted(count, 'message')} below` : 'more below';
  const text = ` ${amount}${hasUnread(room) ? `, ${formatUnread(room)} new` : ''}: PgDn, Alt-End `;
  return `${SGR.reverse}${truncate(text, width)}${SGR.reset}`;
}

/** Counts the messages below the visible part of the room that are not loaded. */
function missingBelow(room: RoomModel): number {
  let missing = 0;
  for (let at = viewEnd(room); at < room.entries.length; at += 1) missing += gapBefore(room, at);
  return missing;
}

/** The scroll position after moving `by` rows (positive for up); undefined if the latest message is then visible. */
export function scrollBy(room: RoomModel, by: number, pane: Pane): Scrolled | undefined {
  const moved = by > 0 ? scrollUp(room, by, pane) : scrollDown(room, room.scrolled, -by, pane);
  if (!moved || by <= 0) return moved;
  // Do not scroll so far up that the pane has empty rows while there are messages to fill them.
  const missing = pane.height - 1 - rowsUpTo(room, moved, pane);
  return missing > 0 ? scrollDown(room, moved, missing, pane) : moved;
}

function scrollUp(room: RoomModel, by: number, pane: Pane): Scrolled | undefined {
  const { entries, echoes } = room;
  let { below, hidden } = room.scrolled ?? { below: 0, hidden: 0 };
  const echoed = room.scrolled ? 0 : echoes.reduce((sum, echo) => sum + echoRows(echo, pane).length, 0);
  hidden += Math.max(1, by - echoed);
  for (;;) {
    const high = entries.length > below ? heightOf(room, entries.length - 1 - below, pane) : 0;
    if (hidden < high) return scrolledOrEnd(below, hidden);
    if (below >= entries.length - 1) return scrolledOrEnd(below, Math.max(0, high - 1));
    hidden -= high;
    below += 1;
  }
}

function scrollDown(room: RoomModel, from: Scrolled | undefined, by: number, pane: Pane): Scrolled | undefined {
  if (!from) return undefined;
  const { entries } = room;
  let { below, hidden } = from;
  hidden -= by;
  while (hidden < 0 && below > 0) {
    below -= 1;
    hidden += heightOf(room, entries.length - 1 - below, pane);
  }
  return hidden < 0 ? undefined : scrolledOrEnd(below, hidden);
}

export function scrolledOrEnd(below: number, hidden: number): Scrolled | undefined {
  return below === 0 && hidden === 0 ? undefined : { below, hidden };
}

/** How many rows there are up to the last visible one. Stops counting at the height of the pane. */
function rowsUpTo(room: RoomModel, { below, hidden }: Scrolled, pane: Pane): number {
  const { entries } = room;
  // Start at 1 to count the row above the oldest message, which says whether there are earlier ones.
  let rows = 1 - hidden;
  for (let index = entries.length - 1 - below; index >= 0 && rows < pane.height; index -= 1) {
    rows += heightOf(room, index, pane);
  }
  return rows;
}

/** The scroll position at which entry `at` is the first visible one; undefined if the end of the room would be visible too. */
export function scrolledTo(room: RoomModel, at: number, pane: Pane): Scrolled | undefined {
  const { entries } = room;
  let rows = 0;
  for (let index = at; index < entries.length; index += 1) {
    rows += heightOf(room, index, pane);
    const hidden = rows - (pane.height - 1);
    const below = entries.length - 1 - index;
    if (hidden >= 0 && below + hidden > 0) return { below, hidden };
  }
  return undefined;
}

/** The index of the first message that is at least partly visible; 0 if there is none. */
export function firstVisible(room: RoomModel, { below, hidden }: Scrolled, pane: Pane): number {
  const { entries } = room;
  let left = pane.height - 1 + hidden;
  let first = 0;
  for (let at = entries.length - 1 - below; at >= 0 && left > 0; at -= 1) {
    const entry = entries.at(at);
    if (entry?.type === 'message') first = entry.index;
    left -= heightOf(room, at, pane);
  }
  return first;
}

/** The index of the last message that is visible with all its rows. */
export function lastVisible(room: RoomModel, { below, hidden }: Scrolled, pane: Pane): number {
  const at = room.entries.length - 1 - below;
  // `hidden` rows of the bottom entry are off screen. Its first row is always shown, so a one-row entry is fully visible.
  const isCut = hidden > 0 && at >= 0 && heightOf(room, at, pane) > 1;
  return room.entries.findLast(isLoggedEntry, isCut ? at : at + 1)?.index ?? 0;
}

export function isGapVisible(room: RoomModel, pane: Pane): boolean {
  let left = pane.height + (room.scrolled?.hidden ?? 0);
  for (let at = viewEnd(room) - 1; at >= 0 && left > 0; at -= 1) {
    if (gapBefore(room, at) > 0) return true;
    left -= heightOf(room, at, pane);
  }
  return false;
}

function heightOf(room: RoomModel, index: number, pane: Pane): number {
  return rowsOf(room, index, pane).length;
}

/** Renders one entry of the room, preceded by its separators: a date heading, a gap notice, or the unread divider. */
function rowsOf(room: RoomModel, index: number, pane: Pane): readonly string[] {
  const entry = room.entries.at(index) as RoomEntry;
  return [...separators(room, index, pane), ...(isHidden(entry, pane) ? [] : entryRows(room, entry, pane))];
}

/** Renders the row above a reply, which quotes the start of the message that it replies to. */
function quoteRows(room: RoomModel, entry: MessageEvent, pane: Pane): readonly string[] {
  if (entry.target === undefined) return [];
  const quoted = printableLine(plainQuotation(pane, entry.target, answeredBy(room, entry)));
  const row = marginOf(pane, pane.glyphs.quoted) + quoted;
  return [`${SGR.dim}${truncate(row, pane.width)}${SGR.reset}`];
}

function separators(room: RoomModel, index: number, pane: Pane): readonly string[] {
  const { width, now } = pane;
  const { entries } = room;
  const entry = entries.at(index) as RoomEntry;
  // The first entry gets a date heading only if it is not from today.
  const before = isThreadOnly(entry) ? entry.time : timeBefore(room, index);
  const rows: string[] = [];
  const add = (text: string, style = SGR.dim) => rows.push(`${style}${truncate(` -- ${text}`, width)}${SGR.reset}`);
  if (before !== entry.time && !isSameDay(entry.time, before ?? now)) add(`${formatDay(entry.time)} --`);
  const gap = gapBefore(room, index);
  if (gap > 0 && isLoggedEntry(entry))
    add(formatGap(gap, room, messagesBefore(entry) <= room.deletedThrough), SGR.bold);
  if (isFirstUnread(room, index, pane)) add('new --', SGR.bold + SGR.red);
  return rows;
}

/** The time of the entry before this one, not counting replies that stay in their threads. */
function timeBefore({ entries }: RoomModel, index: number): number | undefined {
  let at = index - 1;
  while (at >= 0 && isThreadOnly(entries.at(at))) at -= 1;
  return at < 0 ? undefined : entries.at(at)?.time;
}

function formatGap(gap: number, { gapRequested }: RoomModel, isDeleted: boolean): string {
  const many = counted(gap, 'message');
  if (isDeleted) return `${many} ${gap === 1 ? 'was' : 'were'} deleted`;
  if (gapRequested !== undefined) return `loading ${many}`;
  return `${many} not loaded: Enter loads ${gap === 1 ? 'it' : 'them'}`;
}

function entryRows(room: RoomModel, entry: RoomEntry, pane: Pane): readonly string[] {
  const { glyphs } = pane;
  const before = timestampOf(entry, pane);
  switch (entry.type) {
    case 'notice':
    case 'room-event': {
      const text = entry.type === 'notice' ? entry.text : eventText(withEventNames(pane.profiles, entry));
      return textRows(before + EVENT_MARK.padStart(nickColumnWidth(pane) + 1), printable(text), pane, SGR.dim);
    }
    case 'message': {
      const isHighlighted = entry.index === room.highlighted;
      const post = postRows(entry, pane, {
        before,
        mark: isHighlighted ? glyphs.highlighted : ' ',
        // In a followed thread every reply notifies, so only mentions stand out there.
        nickStyle: isMention(entry, pane) && !(room.root && entry.notifies === 'reply') ? SGR.reverse : '',
        rowStyle: isHighlighted ? SGR.bold : entry.deleted ? SGR.dim : '',
        // An alert is unfolded at first in its own thread.
        isUnfolded: room.unfolded.includes(entry.index) !== Boolean(entry.alert && room.root),
      });
      return [
        ...quoteRows(room, entry, pane),
        ...post,
        ...urgencyRows(entry, pane),
        ...badgeRows(entry, pane, isHighlighted),
        ...threadRows(room, entry, pane),
      ];
    }
    case 'past':
      return postRows(entry, pane, { before, mark: glyphs.past });
    case 'failed':
      return [
        ...postRows(entry, pane, { before, mark: glyphs.failed }),
        ...urgencyRows(entry, pane),
        ...footerRows(entry.reason, pane, SGR.red),
      ];
  }
}

/** Renders the row below the first message of a thread: a summary in the room, and a separator in the thread itself. */
function threadRows(room: RoomModel, { index, thread, alert, author }: MessageEvent, pane: Pane): readonly string[] {
  const row = (text: string, style = SGR.dim) => [style + truncate(printableLine(text), pane.width) + SGR.reset];
  if (!thread) return room.root === index ? row(' -- no replies yet --') : [];
  const count = formatReplyCount(thread.count);
  if (room.root === index) return row(` -- ${count}${room.earlier === 'none' ? '' : ', not all loaded'} --`);
  const unread = pane.unreadThreads.find(({ root }) => root === index)?.unread;
  // Each change of an alert is a reply, which says no more than the card does.
  if (alert && thread.repliers.every((one) => one.author === author)) return [];
  const when = clockOrDateOf(thread.lastTime, pane.now);
  const names = withoutIgnored(pane.ignored, thread.repliers).map((one) => nameOf(pane.profiles, one));
  const summary = [unread ? `${count}, ${formatUnreadReplies(unread)} new` : count, when, names.join(', ')]
    .filter(Boolean)
    .join(' · ');
  const margin = (alert ? wideMarginOf : marginOf)(pane, pane.glyphs.thread);
  return row(margin + summary, unread ? SGR.bold + PALETTES[pane.theme].yellow : SGR.dim);
}

/** Renders a message's reactions and other badges, with the user's own in brackets. If selected, describes each in full. */
function badgeRows(message: MessageEvent, pane: Pane, isSelected: boolean): readonly string[] {
  const badges = badgesFor(message, pane.ignored, pane.person).filter(({ opensThread }) => !opensThread);
  if (badges.length === 0) return [];
  if (isSelected) return footerRows(badges.map(({ title }) => title).join('; '), pane);
  return footerRows(badges.map((badge) => (badge.isOwn ? `[${badge.label}]` : badge.label)).join('  '), pane);
}

/** Renders the state of an urgent message. That of an alert is a part of its card. */
function urgencyRows(message: DisplayedMessage, pane: Pane): readonly string[] {
  const text = urgencyText(pane.profiles, message, pane.now);
  return text === '' || message.alert ? [] : footerRows(text, pane, urgencyStyle(message));
}

/** Renders a line of text below a post, indented like the post's continuation rows. */
function footerRows(text: string, pane: Pane, style = SGR.dim): readonly string[] {
  return wrap(printableLine(text), pane.width, marginOf(pane), true).map((row) => `${style}${row}${SGR.reset}`);
}

function echoRows(echo: Echo, pane: Pane): readonly string[] {
  const before = ' '.repeat(timestampWidth(pane));
  const mark = echo.state === 'committed' ? ' ' : pane.glyphs[echo.state];
  return [...postRows(echo, pane, { before, mark, rowStyle: SGR.dim }), ...urgencyRows(echo, pane)];
}

/** How to render a post. The nick is preceded by the timestamp (`before`) and by a `mark` if the post is unconfirmed or selected. */
interface PostFormat {
  readonly before: string;
  readonly mark: string;
  readonly nickStyle?: string;
  readonly rowStyle?: string;
  readonly isUnfolded?: boolean;
}

/** Renders a post with its nick in colour. Continuation rows start with a mark, so that they cannot pass for another post. */
function postRows(message: DisplayedMessage, pane: Pane, format: PostFormat): readonly string[] {
  const { before, mark, nickStyle = '', rowStyle = '', isUnfolded = false } = format;
  const { width, glyphs, theme, nicks, profiles } = pane;
  const { alert, cards } = message;
  if (alert) {
    const sender = nameOf(profiles, message) + guestMark(profiles, message);
    return alertRows(message, alert, pane, {
      lead: before.slice(0, -1) + mark,
      sender,
      isMention: nickStyle !== '',
      isUnfolded,
    });
  }
  const nick = shownNick(message);
  const [start, end] = aroundNick(message);
  const suffix = botMark(message) + guestMark(profiles, message) + end;
  const [column, around] = [nickColumnWidth(pane), MARK_WIDTH + cellsOf(start + suffix)];
  const maxCells = Math.max(3, column ? width - before.length - around : Math.floor(width / 3));
  const who = truncate(fittingName(profiles, message, column ? column - around : maxCells), maxCells);
  const padding = column - around - cellsOf(who);
  // A username that is too long for the column gets its own row. Cutting it could make two people look alike.
  const isHeadAlone = column > 0 && padding < 0;
  const lead = `${before}${' '.repeat(Math.max(0, padding))}${mark} ${start}`;
  const head = lead + who;
  const frame = { ...pane, head: head + suffix, isHeadAlone, margin: marginOf(pane), isUnfolded };
  const [top = '', ...others] =
    cards && !cards.every(isTextOnly)
      ? cardRows(message, cards, isHeadAlone ? { ...frame, margin: wideMarginOf(pane) } : frame, theme)
      : messageRows(message, frame);
  const styled = (how: string, what: string) => (how === '' ? what : `${how}${what}${SGR.reset}${rowStyle}`);
  const colouredNick = styled(colourOf(nick, theme, nicks) + nickStyle, who);
  // In a very narrow pane the nick may be wrapped across rows. It is then left uncoloured.
  const colouredTop = top.startsWith(head) ? lead + colouredNick + top.slice(head.length) : top;
  const { continued } = glyphs;
  const dimMark = styled(SGR.dim, continued);
  const parts = others.map((row) => {
    const at = row.length - row.trimStart().length;
    return row.startsWith(continued, at) ? row.slice(0, at) + dimMark + row.slice(at + continued.length) : row;
  });
  return [colouredTop, ...parts]
    .map((row) => withStyles(row, theme, rowStyle))
    .map((row) => (rowStyle === '' ? row : `${rowStyle}${row}${SGR.reset}`));
}

/** A person's display name if it fits into `width` cells, and otherwise their username, which may not fit either. */
export function fittingName(profiles: Pane['profiles'], who: Author, width: number): string {
  const [name, profile] = [printableLine(nameOf(profiles, who)), profileOf(profiles, who)];
  // The username of somebody who is gone may now be another person's.
  return cellsOf(name) <= width || profile === null ? name : printableLine(profile?.nick ?? shownNick(who));
}

/** The text before and after the nick, as in `* bob waves`, `-bob- done` and `bob: hi`. */
function aroundNick({ action, notice }: DisplayedMessage): readonly [string, string] {
  if (action) return ['* ', ''];
  return notice ? ['-', '-'] : ['', ':'];
}

/** Renders an event or a notice. Rows after a line break in its text are only indented; wrapped rows start with the continuation mark. */
export function textRows(head: string, text: string, { glyphs, width }: Pick<Pane, 'glyphs' | 'width'>, style: string) {
  const indent = ' '.repeat(head.length);
  const margin = `${' '.repeat(head.length - 2)}${glyphs.continued} `;
  const rows = markLinks(text)
    .split('\n')
    .flatMap((part, index) => wrap((index === 0 ? head : indent) + part, width, margin));
  return withLinks(rows).map((row) => `${style}${row}${SGR.reset}`);
}

/** The width of the column in which nicks are right-aligned, including their mark and colon; 0 if there is none. */
function nickColumnWidth({ width }: Pane): number {
  const column = NICK_COLUMNS.find(({ minPaneWidth }) => width >= minPaneWidth);
  return column ? MARK_WIDTH + column.nickWidth + ':'.length : 0;
}

/** The prefix of a post's other rows. Its glyph is below the colon of the nick, so that all text starts in the same column. */
function marginOf(pane: Pane, glyph = pane.glyphs.continued): string {
  return `${' '.repeat(timestampWidth(pane) + Math.max(MARK_WIDTH, nickColumnWidth(pane) - 1))}${glyph} `;
}

/** Like `marginOf`, but without the nick column, for cards that do not begin beside a nick. */
function wideMarginOf(pane: Pane, glyph = pane.glyphs.continued): string {
  return `${' '.repeat(timestampWidth(pane) || 1)}${glyph} `;
}

/** The timestamp before a line, with a space after it; '' if there is none. */
function timestampOf(entry: RoomEntry, pane: Pane): string {
  const { timestamps } = pane;
  switch (timestamps) {
    case 'off':
      return '';
    case 'time':
      return `${clockOf(entry.time)} `;
    case 'seconds':
      return `${clockOf(entry.time, 'seconds')} `;
    case 'position':
      return `${isLoggedEntry(entry) ? entry.position : ''} `.padStart(timestampWidth(pane));
  }
}

function timestampWidth({ timestamps, position }: Pane): number {
  return {
    off: 0,
    time: '09:10 '.length,
    seconds: '09:10:00 '.length,
    position: Math.max(POSITION_WIDTH, String(position).length) + 1,
  }[timestamps];
}
