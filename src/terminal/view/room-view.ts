/**
 * Renders a room's messages as the rows of its pane, and computes scroll positions. Rows are built from the bottom up, and only
 * as many as the pane can show. Pure.
 */

import { formatReplyCount, formatUnreadReplies } from '../../chat/values/replies';
import type { MessageEvent } from '../../client/session/events';
import { clockOrDateOf, formatDay, isSameDay } from '../../client/text/dates';
import { botMark, eventText, shownText } from '../../client/text/events';
import { linkTo } from '../../client/text/history-location';
import { markLinks } from '../../client/text/links';
import { namedLabel, nameOf, urgencyText, withEventNames } from '../../client/text/names';
import { plainQuotation } from '../../client/text/quotation';
import { badgesFor, isMention, type Viewer, withoutIgnored } from '../../client/text/relevance';
import { sanitize, sanitizeLine, sanitizeWithTabs } from '../../client/text/sanitize';
import type { Preferences } from '../../config/preferences';
import { counted } from '../../lib/format';
import { formatUnread } from '../../ui/attention';
import { isTextOnly, type OpenAlert } from '../../ui/cards';
import { excerptOf, linkedBy, NOTES, restrictionOf } from '../../ui/linked-messages';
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
import type { ChatModel } from '../../ui/model';
import { earlierMessages } from '../../ui/room';
import type { DisplayedMessage, RoomEntry, RoomModel, Scrolled } from '../../ui/room-model';
import { NO_ROOM } from '../../ui/rooms';
import { type Item, isPost, type Post } from '../../ui/runs';
import { EXPIRED_THREAD, isExpiredThread } from '../../ui/thread';
import { hasUnread, isFirstUnread } from '../../ui/unread';
import { cellsOf, printable, printableLine, RIGHT_TO_LEFT, truncate, wrap } from '../state/cells';
import type { WindowState } from '../state/state';
import { alertRows, cardRows, urgencyStyle } from './card-rows';
import {
  aroundNick,
  columnWidth,
  GUTTER_WIDTH,
  type HeadingFormat,
  headingOf,
  sharesHeading,
  timestampOf,
} from './headings';
import { hyperlink, withLinks } from './links';
import { messageRows, withStyles } from './message-rows';
import { type Glyphs, PALETTES, SGR } from './style';

/** The size of the message pane, with all settings that affect how messages are rendered in it. */
export interface Pane extends Viewer, HeadingFormat {
  readonly glyphs: Glyphs;
  readonly code?: WindowState['code'];
  readonly unreadThreads: readonly { readonly root: number; readonly unread: number }[];
  readonly openAlerts: readonly OpenAlert[];
  readonly chat: ChatModel;
  /** The ID of the user who views the pane. */
  readonly person: number;
  readonly height: number;
  readonly joins: Preferences['joins'];
  readonly isPrivate?: boolean;
}

const EVENT_MARK = '-- ';
/** The sign beside a message that notifies the user. The room list uses the same sign. */
const MENTION_MARK = '!';
// biome-ignore lint/suspicious/noControlCharactersInRegex: our own styles
const STYLES = /\u001b\[\d+m/g;

export function visibleRows(room: RoomModel, pane: Pane): readonly string[] {
  const { width, height } = pane;
  const { scrolled, echoes, entries } = room;
  const wanted = height - (scrolled ? 1 : 0);
  const rows: string[] = [];
  const end = (scrolled ? viewEnd(room) : entries.length + echoes.length) - 1;
  let top = end + 1;
  while (top > 0 && rows.length < wanted) {
    top -= 1;
    const all = rowsOf(room, top, pane);
    const hidden = top === end && scrolled ? scrolled.hidden : 0;
    rows.unshift(...all.slice(0, Math.max(1, all.length - hidden)));
  }
  const cut = rows.length - wanted;
  const visible = rows.slice(Math.max(0, cut));
  const above = cut < 0 && (room.root ? isExpiredThread(room) && EXPIRED_THREAD : formatAbove(room));
  if (above) visible.unshift(`${SGR.dim}${truncate(` -- ${above}`, width)}${SGR.reset}`);
  if (cut >= 0 && wanted > 1) visible[0] = topRow(room, top, cut, visible[0] ?? '', pane);
  if (!scrolled) return visible;
  const filled = Array.from({ length: wanted }, (_, at) => visible[at] ?? '');
  return [...filled, belowRow(room, scrolled, width)];
}

/**
 * Returns the top row of a full pane. If the heading with the author's name has scrolled off the screen, it is repeated
 * in this row, so that the reader can always see who wrote the text.
 * @param cut how many rows of the topmost item are hidden above the pane
 */
function topRow(room: RoomModel, index: number, cut: number, row: string, pane: Pane): string {
  if (!isHeadingCut(room, index, cut, pane)) return row;
  const { text, isAbove } = headingOf(itemAt(room, index), pane);
  if (!isAbove) return besideHeading(text, row.slice(columnWidth(pane)), pane);
  // The repeated heading replaces a row of text. An arrow before it shows that this text continues above.
  const covering = SGR.dim + pane.glyphs.moreAbove + SGR.reset + text.replace(' ', '');
  return isTopRowCovered(room, index, cut, pane) ? covering : row;
}

/**
 * Whether the heading that belongs to an item is off screen, given that `cut` of the item's rows are above the pane.
 */
function isHeadingCut(room: RoomModel, index: number, cut: number, pane: Pane): boolean {
  return isPost(itemAt(room, index)) && (cut > separators(room, index, pane).length || isContinued(room, index, pane));
}

/** Whether the pane's top row is replaced with its author's heading. That is skipped if no text of that author would remain below it. */
function isTopRowCovered(room: RoomModel, index: number, cut: number, pane: Pane): boolean {
  if (!isHeadingCut(room, index, cut, pane) || !headingOf(itemAt(room, index), pane).isAbove) return false;
  const isFollowed = index + 1 < room.entries.length + room.echoes.length && isContinued(room, index + 1, pane);
  return isFollowed || cut < heightOf(room, index, pane) - 1;
}

/** The lines of the copy view (F3): the notices, and above them as many messages as fit, as raw text for the terminal to wrap. */
export function copyViewLines(room: RoomModel, pane: Pane, { size, chat }: WindowState): readonly string[] {
  const rowsFor = (text: string) => Math.max(1, Math.ceil(cellsOf(printable(text.replace(STYLES, ''))) / size.columns));
  // Put notices with secrets, such as tokens, last, so that a long notice cannot push them off the screen.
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

/**
 * Renders one entry of the copy view (F3). Everything except the message's text is bold, so that a text cannot imitate
 * a heading or an event. Bold is used instead of dim because mosh does not show dim text.
 */
function copyViewEntry(entry: RoomEntry, pane: Pane): readonly string[] {
  if (entry.type === 'notice') return [SGR.bold + entry.text + SGR.reset];
  if (isHidden(entry, pane)) return [];
  const before = `${timestampOf(entry, pane)} `.trimStart();
  if (entry.type === 'room-event') return [`${SGR.bold}${before}${eventText(entry)}${SGR.reset}`];
  const [start, end] = aroundNick(entry);
  const who = `${start}${sanitizeLine(nameOf(pane.profiles, entry))}${botMark(entry)}${start === '' ? ':' : end}`;
  const text = sanitizeWithTabs(entry.deleted || entry.file ? shownText(entry) : entry.text);
  return `${SGR.bold}${before}${who}${SGR.reset} ${text}`.split('\n');
}

/** The text of the row above the oldest loaded message: whether there are earlier ones, and how to load them. */
function formatAbove(room: RoomModel): string {
  if (room.name === NO_ROOM) return 'join a room: /join NAME';
  const oldest = firstLoggedEntry(room.entries);
  const above = oldest ? messagesBefore(oldest) : room.deletedThrough;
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
  // No number is shown if only the rest of a partly visible message is below. A thread never shows one, because its
  // replies are loaded page by page.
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
  const echoed = room.scrolled ? 0 : echoes.reduce((sum, _, at) => sum + heightOf(room, entries.length + at, pane), 0);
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

/** Counts the rows from the top of the room down to the bottom of the pane. Stops counting once they would fill the pane. */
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
  let rows = at < entries.length && isTopRowCovered(room, at, 0, pane) ? 1 : 0;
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
    const height = heightOf(room, at, pane);
    const isCovered = left === 1 && first > 0 && below + hidden > 0 && isTopRowCovered(room, at, height - 1, pane);
    if (entry?.type === 'message' && !isCovered) first = entry.index;
    left -= height;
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

/** Returns an item of the room by index. The room's entries come first, and then the user's unconfirmed posts. */
function itemAt({ entries, echoes }: RoomModel, index: number): Item {
  return (index < entries.length ? entries.at(index) : echoes[index - entries.length]) as Item;
}

/**
 * Whether an item is drawn without a heading, because it shares that of the previous message from the same author.
 * After a separator, such as a date line, the heading is always repeated.
 */
function isContinued(room: RoomModel, index: number, pane: Pane): boolean {
  for (let at = index; at > 0 && separators(room, at, pane).length === 0; at -= 1) {
    const before = itemAt(room, at - 1);
    if ('type' in before && isHidden(before, pane)) continue;
    return !('index' in before && before.index === room.root) && sharesHeading(before, itemAt(room, index), pane);
  }
  return false;
}

/** Renders one item of the room with its heading, preceded by its separators: a date, a gap notice, or the unread divider. */
function rowsOf(room: RoomModel, index: number, pane: Pane): readonly string[] {
  const item = itemAt(room, index);
  const above = separators(room, index, pane);
  if ('type' in item && isHidden(item, pane)) return above;
  const column = columnWidth(pane);
  const inner = { ...pane, width: pane.width - column };
  const text = isPost(item) ? itemRows(room, item, inner) : eventRows(item, inner, column > 0);
  const rows = text.map((row) => ' '.repeat(column) + row);
  if (isContinued(room, index, pane) || (column === 0 && !isPost(item))) return [...above, ...rows];
  const heading = headingOf(item, pane);
  return heading.isAbove
    ? [...above, heading.text, ...rows]
    : [...above, besideHeading(heading.text, text[0] ?? '', pane), ...rows.slice(1)];
}

function besideHeading(heading: string, row: string, { glyphs }: Pane): string {
  return heading + (RIGHT_TO_LEFT.test(heading) ? row.replace(' ', glyphs.directionStop) : row);
}

/** Renders the row above a reply, which quotes the start of the message that it replies to. */
function quoteRows(room: RoomModel, entry: MessageEvent, pane: Pane): readonly string[] {
  if (entry.target === undefined) return [];
  const quoted = printableLine(plainQuotation(pane, entry.target, answeredBy(room, entry)));
  const row = gutter(pane.glyphs.quoted) + quoted;
  return [`${SGR.dim}${truncate(row, pane.width)}${SGR.reset}`];
}

function separators(room: RoomModel, index: number, pane: Pane): readonly string[] {
  const { width, now } = pane;
  const { entries } = room;
  if (index >= entries.length) return [];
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

/**
 * Renders an event or a notice.
 * @param hasColumn whether its time is in the column beside it
 */
function eventRows(entry: Exclude<Item, Post>, pane: Pane, hasColumn: boolean): readonly string[] {
  const text = printable(entry.type === 'notice' ? entry.text : eventText(withEventNames(pane.profiles, entry)));
  if (hasColumn) return textRows(EVENT_MARK, text, pane, SGR.dim);
  return textRows(` ${EVENT_MARK}`, `${text}  ${timestampOf(entry, pane)}`, pane, SGR.dim);
}

/** Renders a post without its heading, but with its quotation, link previews, reactions and thread summary. */
function itemRows(room: RoomModel, entry: Post, pane: Pane): readonly string[] {
  const { glyphs } = pane;
  if (!('type' in entry)) {
    const mark = entry.state === 'committed' ? '' : glyphs[entry.state];
    return [...postRows(entry, pane, { mark, rowStyle: SGR.dim }), ...urgencyRows(entry, pane)];
  }
  switch (entry.type) {
    case 'message': {
      const isHighlighted = entry.index === room.highlighted;
      // Every reply in a followed thread notifies the user, so highlight only the replies that actually mention them.
      const isMarked = isMention(entry, pane) && !(room.root && entry.notifies === 'reply');
      const mention = isMarked ? SGR.bold + PALETTES[pane.theme].yellow + MENTION_MARK + SGR.reset : '';
      const post = postRows(entry, pane, {
        mark: isHighlighted ? glyphs.highlighted : mention,
        rowStyle: isHighlighted ? SGR.bold : entry.deleted ? SGR.dim : '',
        // In its own thread an alert is expanded by default, so there the user's toggle has the opposite meaning.
        isUnfolded: room.unfolded.includes(entry.index) !== Boolean(entry.alert && room.root),
      });
      return [
        ...quoteRows(room, entry, pane),
        ...post,
        ...linkedBy(pane.chat, entry).flatMap((one) => linkedRows(one, entry, pane, isHighlighted)),
        ...urgencyRows(entry, pane),
        ...badgeRows(entry, pane, isHighlighted),
        ...threadRows(room, entry, pane),
      ];
    }
    case 'past':
      return postRows(entry, pane, { mark: glyphs.past });
    case 'failed':
      return [
        ...postRows(entry, pane, { mark: glyphs.failed }),
        ...urgencyRows(entry, pane),
        ...footerRows(entry.reason, pane, SGR.red),
      ];
  }
}

/**
 * Renders the preview of a message that another message links to. Unless selected, it always has two rows, even while
 * it is loading, so that the view does not jump when the text arrives.
 */
function linkedRows(
  one: ReturnType<typeof linkedBy>[number],
  from: MessageEvent,
  pane: Pane,
  isSelected: boolean,
): readonly string[] {
  const { profiles, now, chat, glyphs } = pane;
  // The preview's bar is drawn in the left margin, so that a block quotation in a message cannot imitate a preview.
  const bar = SGR.dim + gutter(glyphs.quotation);
  const width = pane.width - GUTTER_WIDTH;
  const cut = (text: string) => truncate(printableLine(text), width);
  if (typeof one === 'string') return [cut(NOTES[one]), ''].map((row) => bar + row + SGR.reset);
  const source = [nameOf(profiles, one) + botMark(one), namedLabel(profiles, one.room), clockOrDateOf(one.time, now)];
  const label = [...source, ...restrictionOf(chat, one, from)].join(' · ');
  const heading = hyperlink(cut(label), linkTo(one.room, one.position, chat.nick));
  const rows = isSelected ? wrap(printableLine(excerptOf(chat, one)), width, '') : [cut(excerptOf(chat, one))];
  return [bar + heading + SGR.reset, ...rows.map((row) => bar + SGR.reset + row)];
}

/** Renders the row below the first message of a thread: a summary in the room, and a separator in the thread itself. */
function threadRows(room: RoomModel, { index, thread, alert, author }: MessageEvent, pane: Pane): readonly string[] {
  const row = (text: string, style = SGR.dim) => [style + truncate(printableLine(text), pane.width) + SGR.reset];
  if (!thread) return room.root === index ? row(' -- no replies yet --') : [];
  const count = formatReplyCount(thread.count);
  if (room.root === index) return row(` -- ${count}${room.earlier === 'none' ? '' : ', not all loaded'} --`);
  const unread = pane.unreadThreads.find(({ root }) => root === index)?.unread;
  // Omit the summary if only the alert's sender has replied. Those replies record changes that the card already shows.
  if (alert && thread.repliers.every((one) => one.author === author)) return [];
  const when = clockOrDateOf(thread.lastTime, pane.now);
  const names = withoutIgnored(pane.ignored, thread.repliers).map((one) => nameOf(pane.profiles, one));
  const summary = [unread ? `${count}, ${formatUnreadReplies(unread)} new` : count, when, names.join(', ')]
    .filter(Boolean)
    .join(' · ');
  return row(gutter(pane.glyphs.thread) + summary, unread ? SGR.bold + PALETTES[pane.theme].yellow : SGR.dim);
}

/** Renders a message's reactions and other badges, with the user's own in brackets. If selected, describes each in full. */
function badgeRows(message: MessageEvent, pane: Pane, isSelected: boolean): readonly string[] {
  const badges = badgesFor(message, pane.ignored, pane.person).filter(({ opensThread }) => !opensThread);
  if (badges.length === 0) return [];
  if (isSelected) return footerRows(badges.map(({ title }) => title).join('; '), pane);
  return footerRows(badges.map((badge) => (badge.isOwn ? `[${badge.label}]` : badge.label)).join('  '), pane);
}

/** Renders the paging status below an urgent message. An alert gets none here, because its card includes the status. */
function urgencyRows(message: DisplayedMessage, pane: Pane): readonly string[] {
  const text = urgencyText(pane.profiles, message, pane.now);
  return text === '' || message.alert ? [] : footerRows(text, pane, urgencyStyle(message));
}

/** Renders a line of text below a post, indented like its text. */
function footerRows(text: string, pane: Pane, style = SGR.dim): readonly string[] {
  return wrap(printableLine(text), pane.width, gutter(' '), true).map((row) => `${style}${row}${SGR.reset}`);
}

/** How to render a post. `mark`: one cell that says that it is unconfirmed, selected or a mention; '' for none. */
interface PostFormat {
  readonly mark: string;
  readonly rowStyle?: string;
  readonly isUnfolded?: boolean;
}

/** Renders the text of a post, with its mark in the gutter. */
function postRows(message: DisplayedMessage, pane: Pane, format: PostFormat): readonly string[] {
  const { mark, rowStyle = '', isUnfolded = false } = format;
  const { glyphs, theme } = pane;
  const { alert, cards } = message;
  if (alert) return alertRows(message, alert, pane, { mark: mark || ' ', isUnfolded });
  const frame = { ...pane, margin: gutter(glyphs.continued), isUnfolded };
  const rows = cards && !cards.every(isTextOnly) ? cardRows(message, cards, frame, theme) : messageRows(message, frame);
  // Remove the symbol for a wrapped line from indented rows, where the indent already keeps text from looking like a heading. It is
  // needed only in rows that were too narrow for the indent.
  const [top = '', ...others] = rows.map((row) =>
    row.startsWith(` ${glyphs.continued}`) ? `  ${row.slice(2)}`.trimEnd() : row,
  );
  // Put the status mark (unconfirmed, selected or mention) in the first row's left margin, before any bar of a card or code block.
  const marked = top === '' || top.startsWith('  ') ? ` ${mark}${top.slice(2)}` : mark + top.slice(1);
  return [mark === '' ? top : marked, ...others]
    .map((row) => withStyles(row, theme, rowStyle))
    .map((row) => (rowStyle === '' ? row : `${rowStyle}${row}${SGR.reset}`));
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

/** The prefix of a row of a post. */
function gutter(glyph: string): string {
  return ` ${glyph}`.padEnd(GUTTER_WIDTH);
}
