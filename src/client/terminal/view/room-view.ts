/**
 * Renders a room's messages as the rows of its pane, and computes scroll positions. Rows are built from the bottom up, and only
 * as many as the pane can show. Pure.
 */

import type { Badge } from '../../../chat/feature';
import type { Preferences, ThemeName } from '../../../config/preferences';
import { counted } from '../../../lib/format';
import { answeredBy } from '../../model/changes';
import type { Echo } from '../../model/echoes';
import {
  type DisplayedMessage,
  firstLoggedEntry,
  gapBefore,
  isHidden,
  isLoggedEntry,
  loggedEntryBefore,
  messagesBefore,
  type RoomEntry,
  shownNick,
} from '../../model/messages';
import { earlierMessages, type RoomModel, type Scrolled } from '../../model/room';
import { NO_ROOM } from '../../model/rooms';
import { isFirstUnread } from '../../model/unread';
import type { OutageEvent } from '../../session/events';
import { clockOf, formatDay, isSameDay } from '../../text/dates';
import { botMark, eventText, outageText, quotation, shownText } from '../../text/events';
import { markLinks } from '../../text/links';
import { badgesFor, isMention, isOwn, type Viewer } from '../../text/relevance';
import { sanitize, sanitizeLine, sanitizeWithTabs } from '../../text/sanitize';
import type { Size } from '../state';
import { cellsOf, normalizeWidth, printable, printableLine, truncate, wrap, wrapContinued } from './cells';
import { withLinks } from './links';
import { messageRows, withStyles } from './message-rows';
import { ASCII_GLYPHS, colourOf, type Glyphs, SGR } from './style';

export interface Appearance {
  readonly glyphs: Glyphs;
  readonly theme: ThemeName;
  /** The people of the room, who get different colours. */
  readonly nicks?: readonly string[];
}

/** The size of the message pane, with all settings that affect how many rows a message takes. */
export interface Pane extends Viewer {
  /** The ID of the user who views the pane. */
  readonly person: number;
  readonly width: number;
  readonly height: number;
  /** The current time, in milliseconds since the epoch. Today's messages need no date heading. */
  readonly now: number;
  /** What each message is prefixed with: nothing, the time, or its log position. */
  readonly timestamps: Preferences['timestamps'];
  /** Whether join and leave events are shown. */
  readonly joins: Preferences['joins'];
  /** The highest log position seen. Positions shown before messages are padded to its width. */
  readonly position: number;
}

/** The minimum width of the log position shown before a message, in cells. */
const POSITION_WIDTH = 4;
/** The prefix of notices, which the client generates itself. */
const NOTICE_MARK = '-- ';
const ERROR_MARK = '!! ';
/** The cells of the mark before a message, and of the space after it. */
const MARK_WIDTH = 2;
// biome-ignore lint/suspicious/noControlCharactersInRegex: our own styles
const STYLES = /\u001b\[\d+m/g;
/** A placeholder appearance for counting rows, whose number does not depend on colours or glyphs. */
const ANY_APPEARANCE: Appearance = { glyphs: ASCII_GLYPHS, theme: 'none' };

export function visibleRows(room: RoomModel, appearance: Appearance, pane: Pane): readonly string[] {
  const { width, height } = pane;
  const { scrolled, entries, echoes } = room;
  const wanted = height - (scrolled ? 1 : 0);
  const rows: string[] = [];
  for (let index = echoes.length - 1; !scrolled && index >= 0 && rows.length < wanted; index -= 1) {
    rows.unshift(...echoRows(echoes[index] as Echo, appearance, pane));
  }
  const end = entries.length - 1 - (scrolled?.below ?? 0);
  for (let index = end; index >= 0 && rows.length < wanted; index -= 1) {
    const all = rowsOf(room, index, appearance, pane);
    rows.unshift(
      ...(index === end && scrolled ? all.slice(0, Math.max(1, all.length - scrolled.hidden)) : all).slice(-height),
    );
  }
  if (rows.length < wanted) rows.unshift(`${SGR.dim}${truncate(` -- ${formatAbove(room)}`, width)}${SGR.reset}`);
  const visible = rows.slice(Math.max(0, rows.length - wanted));
  if (!scrolled) return visible;
  const blank = Array.from({ length: Math.max(0, wanted - visible.length) }, () => '');
  const filled = [...visible, ...blank];
  const notices = noticeRows(scrolled, appearance.glyphs, width, Math.max(1, wanted - 1));
  return [...filled.slice(0, filled.length - notices.length), ...notices, belowRow(room, scrolled, width)].slice(
    -height,
  );
}

/** The lines of the F3 view: as many messages as fit on the screen, as raw text for the terminal to wrap. */
export function bareLines({ entries, scrolled }: RoomModel, pane: Pane, { columns, rows }: Size): readonly string[] {
  const shown: string[] = [];
  let left = rows;
  for (let at = entries.length - 1 - (scrolled?.below ?? 0); at >= 0; at -= 1) {
    const texts = bareLine(entries.at(at) as RoomEntry, pane);
    for (const text of texts) left -= Math.max(1, Math.ceil(cellsOf(printable(text.replace(STYLES, ''))) / columns));
    if (left < 0 && shown.length > 0) break;
    shown.unshift(...texts);
  }
  return shown;
}

/** Renders one entry of the F3 view. Only client-generated text is bold or dim, so that a message cannot fake another author. */
function bareLine(entry: RoomEntry, pane: Pane): readonly string[] {
  if (entry.type === 'outage') return [];
  if (entry.type === 'notice')
    return sanitize(entry.text)
      .split('\n')
      .map((text) => `${SGR.dim}${text}${SGR.reset}`);
  if (isHidden(entry, pane)) return [];
  const before = timestampOf(entry, pane);
  if (entry.type === 'room-event') return [`${SGR.dim}${before}${eventText(entry)}${SGR.reset}`];
  const [start, end] = aroundNick(entry);
  const who = `${start}${sanitizeLine(shownNick(entry))}${botMark(entry)}${end}`;
  return `${SGR.bold}${before}${who}${SGR.reset} ${sanitizeWithTabs(entry.deleted || entry.file ? shownText(entry) : entry.text)}`.split(
    '\n',
  );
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
function belowRow(room: RoomModel, { below, notices }: Scrolled, width: number): string {
  const { echoes, unread } = room;
  const count = below + missingBelow(room, below) + echoes.length - notices.length;
  // The count is 0 if only the remaining rows of the last visible message are below.
  const amount = count > 0 ? `${counted(count, 'message')} below` : 'more below';
  const text = ` ${amount}${unread > 0 ? `, ${unread} new` : ''}: PgDn, Alt-End `;
  return `${SGR.reverse}${truncate(text, width)}${SGR.reset}`;
}

/** Counts the messages below the visible part of the room that are not loaded. */
function missingBelow({ entries }: RoomModel, below: number): number {
  let before = loggedEntryBefore(entries, entries.length - below);
  let missing = 0;
  for (let at = entries.length - below; at < entries.length; at += 1) {
    const entry = entries.at(at);
    if (!isLoggedEntry(entry)) continue;
    if (before) missing += Math.max(0, messagesBefore(entry) - before.index);
    before = entry;
  }
  return missing;
}

/** Renders new notices over the last rows of a scrolled pane, because the end of the room, where they belong, is off screen. */
function noticeRows({ notices }: Scrolled, { continued }: Glyphs, width: number, max: number): readonly string[] {
  if (notices.length === 0) return [];
  const rows = notices.flatMap((text) => printable(text).split('\n'));
  const wrapped = rows.flatMap((row) => wrap(`-- ${row}`, width, ` ${continued} `));
  const rest = '-- scroll down for the rest';
  const shown = wrapped.length > max - 1 ? [...wrapped.slice(0, Math.max(1, max - 2)), rest] : wrapped;
  const rule = `${SGR.dim}${'-'.repeat(width)}${SGR.reset}`;
  const answer = shown.map((row) => truncate(row, width));
  return (max > 2 ? [rule, ...answer] : answer).slice(0, max);
}

/** @param by how many rows; positive: up @returns undefined if the end of the room is visible */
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
  const echoed = room.scrolled ? 0 : echoes.reduce((sum, echo) => sum + echoRows(echo, ANY_APPEARANCE, pane).length, 0);
  hidden += Math.max(0, by - echoed);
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

function scrolledOrEnd(below: number, hidden: number): Scrolled | undefined {
  return below === 0 && hidden === 0 ? undefined : { below, hidden, notices: [] };
}

/** How many rows there are up to the last visible one. Stops counting at the height of the pane. */
function rowsUpTo(room: RoomModel, { below, hidden }: Scrolled, pane: Pane): number {
  const { entries } = room;
  // Start at 1 to count the row above the oldest message (`formatAbove`).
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
    if (hidden >= 0 && below + hidden > 0) return { below, hidden, notices: [] };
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
  // Scrolling always leaves one row of the bottom entry visible, so an entry of one row is never cut off.
  const isCut = hidden > 0 && at >= 0 && heightOf(room, at, pane) > 1;
  return loggedEntryBefore(room.entries, isCut ? at : at + 1)?.index ?? 0;
}

function heightOf(room: RoomModel, index: number, pane: Pane): number {
  return rowsOf(room, index, ANY_APPEARANCE, pane).length;
}

/** Renders one entry of the room, preceded by its separators: a date heading, a gap notice, or the unread divider. */
function rowsOf(room: RoomModel, index: number, appearance: Appearance, pane: Pane): readonly string[] {
  const entry = room.entries.at(index) as RoomEntry;
  const isHighlighted = entry.type === 'message' && entry.index === room.highlighted;
  const rows = isHidden(entry, pane)
    ? []
    : entryRows(
        entry,
        appearance,
        pane,
        isHighlighted,
        entry.type === 'message' && room.unfolded.includes(entry.index),
      );
  return [
    ...separators(room, index, pane),
    ...(rows.length > 0 ? quoteRows(room, entry, appearance, pane) : []),
    ...rows,
  ];
}

/** Renders the row above a reply, which quotes the start of the message that it replies to. */
function quoteRows(room: RoomModel, entry: RoomEntry, { glyphs }: Appearance, pane: Pane): readonly string[] {
  if (entry.type !== 'message' || entry.target === undefined) return [];
  const quoted = printableLine(quotation(entry.target, answeredBy(room, entry), pane.ignored));
  const row = `${' '.repeat(timestampWidth(pane) + MARK_WIDTH)}${glyphs.quoted} ${quoted}`;
  return [`${SGR.dim}${truncate(row, pane.width)}${SGR.reset}`];
}

function separators(room: RoomModel, index: number, pane: Pane): readonly string[] {
  const { width, now } = pane;
  const { entries } = room;
  const entry = entries.at(index) as RoomEntry;
  // The first entry gets a date heading only if it is not from today.
  const before = index > 0 ? entries.at(index - 1)?.time : undefined;
  const rows: string[] = [];
  const add = (text: string, style = SGR.dim) => rows.push(`${style}${truncate(` -- ${text}`, width)}${SGR.reset}`);
  if (!isSameDay(entry.time, before ?? now)) add(`${formatDay(entry.time)} --`);
  const gap = gapBefore(room, index);
  if (gap > 0 && isLoggedEntry(entry))
    add(formatGap(gap, room, messagesBefore(entry) <= room.deletedThrough), SGR.bold);
  if (isFirstUnread(room, index, pane)) add('new --', SGR.bold + SGR.red);
  return rows;
}

function formatGap(gap: number, { gapRequested }: RoomModel, isDeleted: boolean): string {
  const many = counted(gap, 'message');
  if (isDeleted) return `${many} ${gap === 1 ? 'was' : 'were'} deleted`;
  if (gapRequested !== undefined) return `loading ${many}`;
  return `${many} not loaded: Enter loads ${gap === 1 ? 'it' : 'them'}`;
}

function entryRows(
  entry: RoomEntry,
  appearance: Appearance,
  pane: Pane,
  isHighlighted: boolean,
  isUnfolded: boolean,
): readonly string[] {
  const { width } = pane;
  const { glyphs } = appearance;
  const before = timestampOf(entry, pane);
  switch (entry.type) {
    case 'notice':
      return textRows(
        before + (entry.isError ? ERROR_MARK : NOTICE_MARK),
        printable(entry.text),
        appearance,
        width,
        entry.isError ? SGR.red : '',
      );
    case 'outage':
      return textRows(
        `${before}${NOTICE_MARK}`,
        outageText(entry.outage),
        appearance,
        width,
        outageStyle(entry.outage),
      );
    case 'room-event':
      return textRows(`${before}${NOTICE_MARK}`, normalizeWidth(eventText(entry)), appearance, width);
    case 'message': {
      const mark = isHighlighted ? glyphs.highlighted : glyphs.committed;
      // The state mark of the user's own messages is not dimmed, because users check it to see that a post arrived.
      const markStyle = isHighlighted || isOwn(pane, entry) ? '' : SGR.dim;
      const post = postRows({ before, mark, markStyle, isUnfolded }, entry, appearance, pane, {
        row: isHighlighted ? SGR.bold : entry.deleted ? SGR.dim : '',
        nick: isMention(entry, pane) ? SGR.reverse : '',
      });
      const hint =
        entry.invitation !== undefined && !isOwn(pane, entry)
          ? wrapContinued('Alt-G joins', width, marginOf(appearance, pane))
          : [];
      return [
        ...post,
        ...hint.map((row) => `${SGR.dim}${row}${SGR.reset}`),
        ...badgeRows(badgesFor(entry, pane.ignored, pane.person), appearance, pane, isHighlighted),
      ];
    }
    case 'past':
      return postRows({ before, mark: ' ' }, entry, appearance, pane);
    case 'failed': {
      const post = postRows({ before, mark: glyphs.failed }, entry, appearance, pane);
      const reason = wrapContinued(printableLine(entry.reason), width, marginOf(appearance, pane));
      return [...post, ...reason.map((row) => `${SGR.red}${row}${SGR.reset}`)];
    }
  }
}

/** Renders a message's badges, such as reactions, with the user's own in brackets. A selected message shows their full titles. */
function badgeRows(badges: readonly Badge[], appearance: Appearance, pane: Pane, isPicked: boolean): readonly string[] {
  if (badges.length === 0) return [];
  const short = ({ label, isOwn: own }: Badge) => (own ? `[${label}]` : label);
  const text = isPicked ? badges.map(({ title }) => title).join('; ') : badges.map(short).join('  ');
  const rows = wrapContinued(printableLine(text), pane.width, marginOf(appearance, pane));
  return rows.map((row) => `${SGR.dim}${row}${SGR.reset}`);
}

/** The style of an outage notice: white on red if messages were lost or duplicated, and bold otherwise. */
function outageStyle({ lost, doubled }: OutageEvent): string {
  return lost + doubled > 0 ? SGR.loud : SGR.bold;
}

function echoRows(echo: Echo, appearance: Appearance, pane: Pane): readonly string[] {
  const head = { before: ' '.repeat(timestampWidth(pane)), mark: appearance.glyphs[echo.state] };
  return postRows(head, echo, appearance, pane, { row: SGR.dim, nick: '' });
}

/** The prefix before the nick: the timestamp, and a mark for the state of the post. */
interface Head {
  readonly before: string;
  readonly mark: string;
  readonly markStyle?: string;
  readonly isUnfolded?: boolean;
}

/** Renders a post with its nick in colour. Continuation rows start with a mark, so that they cannot pass for another post. */
function postRows(
  { before, mark, markStyle = '', isUnfolded = false }: Head,
  said: DisplayedMessage,
  appearance: Appearance,
  pane: Pane,
  style: { readonly row: string; readonly nick: string } = { row: '', nick: '' },
): readonly string[] {
  const nick = shownNick(said);
  const { width } = pane;
  const margin = marginOf(appearance, pane);
  const [start, end] = aroundNick(said);
  const who = truncate(printableLine(nick), Math.max(3, Math.floor(width / 3)));
  const head = `${before}${mark} ${start}${who}`;
  const [top = '', ...others] = messageRows(said, {
    head: head + botMark(said) + end,
    margin,
    width,
    glyphs: appearance.glyphs,
    isUnfolded,
  });
  const styled = (how: string, what: string) => (how === '' ? what : `${how}${what}${SGR.reset}${style.row}`);
  const nickStyle = colourOf(nick, appearance.theme, appearance.nicks) + style.nick;
  const colouredHead = `${before}${styled(markStyle, mark)} ${start}${styled(nickStyle, who)}`;
  // In a very narrow pane the nick may be wrapped across rows. It is then left uncoloured.
  const colouredTop = top.startsWith(head) ? colouredHead + top.slice(head.length) : top;
  const { continued } = appearance.glyphs;
  const dimMark = styled(SGR.dim, continued);
  const parts = others.map((row) => {
    const at = row.length - row.trimStart().length;
    return row.startsWith(continued, at) ? row.slice(0, at) + dimMark + row.slice(at + continued.length) : row;
  });
  return [colouredTop, ...parts]
    .map((row) => withStyles(row, appearance.theme, style.row))
    .map((row) => (style.row === '' ? row : `${style.row}${row}${SGR.reset}`));
}

/** The text before and after the nick, as in `* bob waves`, `-bob- done` and `bob: hi`. */
function aroundNick({ action, notice }: DisplayedMessage): readonly [string, string] {
  if (action) return ['* ', ''];
  return notice ? ['-', '-'] : ['', ':'];
}

/** Renders a notice. Rows after a line break in its text are only indented; wrapped rows start with the continuation mark. */
function textRows(
  head: string,
  text: string,
  { glyphs }: Appearance,
  width: number,
  style = SGR.dim,
): readonly string[] {
  const indent = ' '.repeat(head.length);
  const margin = `${' '.repeat(head.length - 2)}${glyphs.continued} `;
  const rows = markLinks(text)
    .split('\n')
    .flatMap((part, index) => wrap((index === 0 ? head : indent) + part, width, margin));
  return withLinks(rows).map((row) => `${style}${row}${SGR.reset}`);
}

/** The prefix of a post's continuation rows, with the continuation mark in the column where a nick would start. */
function marginOf({ glyphs }: Appearance, pane: Pane): string {
  return `${' '.repeat(timestampWidth(pane) + MARK_WIDTH)}${glyphs.continued} `;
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

/** How many cells of a row a notice can use. */
export function noticeWidth(pane: Pane): number {
  return pane.width - timestampWidth(pane) - NOTICE_MARK.length;
}
