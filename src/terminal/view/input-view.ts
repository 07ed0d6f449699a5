/** Renders the input area at the bottom of the window: the draft, and above it any notices, notes and open prompt. Pure. */

import { clockOrDateOf } from '../../client/text/dates';
import { currentEscalation, formatEscalation } from '../../ui/escalations';
import { inputNotes } from '../../ui/input-notes';
import type { ThreadModel } from '../../ui/room-model';
import { threadAsCurrent } from '../../ui/thread';
import { cellsOf, padTo, printableLine, truncate } from '../state/cells';
import { placeOf, printedRow, rowsOfText, type ScreenPosition } from '../state/draft';
import { editorWith } from '../state/editor';
import { questionOf } from '../state/on-call';
import { editOf, editorOf, type Size, type WindowState } from '../state/state';
import { noticeRows } from './notice-rows';
import { type Glyphs, moreMark, SGR } from './style';

export interface InputView {
  readonly rows: readonly string[];
  readonly cursor: ScreenPosition;
}

/** The maximum height of the draft in the input area. It is also limited to a third of the window. */
const MAX_ROWS = 8;
/**
 * Limits the notes about the draft that are shown above the input to one per this many window rows, so that they do not fill the window.
 */
const ROWS_PER_NOTE = 6;
/** The width of the prefix of each draft row, in cells. One more cell at the end of the row is reserved for the cursor. */
const MARGIN = 2;

/** The minimum window width at which the row for an urgent message explains that Ctrl-O acknowledges it. */
const WIDE_BANNER_COLUMNS = 50;

/** How many cells a row of the draft has. */
export function inputWidth({ columns }: Size): number {
  return Math.max(4, columns - MARGIN - 1);
}

/** Renders the input area. A long draft is scrolled so that the row with the cursor is visible. */
export function inputView(state: WindowState, glyphs: Glyphs): InputView {
  const { size, overlay } = state;
  const editor = overlay?.type === 'switcher' ? editorWith(overlay.typed) : editorOf(state);
  const { before, after } = editor;
  const text = [...before, ...after];
  const rows = rowsOfText(text, inputWidth(size));
  const cursor = placeOf(text, rows, before.length);
  const notices = noticeRows(state, glyphs);
  const free = size.rows - notices.length;
  const height = Math.min(rows.length, MAX_ROWS, Math.max(1, Math.floor(free / 3)));
  const first = Math.max(0, cursor.row - height + 1);
  const visible = rows.slice(first, first + height);
  const notes = overlay ? [] : inputNotes(threadAsCurrent(state.chat)).slice(0, Math.floor(free / ROWS_PER_NOTE));
  const prompt = [
    ...notes.map((note) => truncate(` ${printableLine(note)}`, size.columns)),
    ...escalationRows(state),
    ...promptRows(state),
  ];
  // Each row starts with `>` if it is the first of the draft, or with an arrow if more rows are hidden above or below.
  const markOf = (at: number) => moreMark(at, first, height, rows.length, glyphs) || (first + at === 0 ? '>' : ' ');
  const shown = visible.map((row, at) => `${markOf(at)} ${printedRow(text, row)}`);
  return {
    rows: [...notices, ...prompt, ...shown],
    cursor: { row: notices.length + prompt.length + cursor.row - first, column: MARGIN + cursor.column },
  };
}

/** Renders the highlighted row that stays above the input for as long as an urgent message is paging the user. */
function escalationRows({ chat, size, overlay }: WindowState): readonly string[] {
  const escalation = currentEscalation(chat);
  if (!escalation) return [];
  const waiting = chat.escalations.filter(({ state }) => state === 'waiting');
  const { length } = waiting;
  // The On call screen lists the alerts itself, and two calls to action would compete.
  const isListed = overlay?.type === 'on-call' && overlay.alerts?.some(({ pagesMe }) => pagesMe);
  if (isListed && waiting.every(({ message }) => message?.alert)) return [];
  const key = size.columns < WIDE_BANNER_COLUMNS ? ' Ctrl-O' : ' | Ctrl-O acknowledges';
  const text = printableLine(` URGENT${length > 1 ? ` (1 of ${length})` : ''} ${formatEscalation(chat, escalation)}`);
  return [SGR.loud + truncate(padTo(text, Math.max(0, size.columns - key.length)) + key, size.columns) + SGR.reset];
}

/** Renders the open prompt with its key hints; no rows if there is no prompt. */
function promptRows(state: WindowState): readonly string[] {
  const { columns } = state.size;
  const texts = promptTexts(state);
  if (texts.length === 0) return [];
  const text = texts.find((each) => cellsOf(each) <= columns) ?? truncate(texts.at(-1) ?? '', columns);
  return [`${SGR.bold}${text}${SGR.reset}`];
}

/** The prompt's text in several lengths, longest first. The first one that fits is shown. */
function promptTexts(state: WindowState): readonly string[] {
  const { overlay, chat } = state;
  if (state.isPrefixed)
    return [' Ctrl-X: a key acts as with Alt, 1 to 9 as F1 to F9 | Ctrl-E: editor | Esc', ' Ctrl-X'];
  if (overlay?.type === 'on-call') return overlay.question ? [questionOf(overlay.question)] : [];
  if (overlay?.type === 'switcher' && overlay.listing) return [' Type to filter the list'];
  if (overlay?.type === 'switcher' && overlay.forwarded) return [' Type a few letters of a room or a person'];
  if (overlay?.type === 'switcher') return [' Type a few letters of a room, a person or an action', ' Go to'];
  const edit = editOf(state);
  const when = edit?.message && clockOrDateOf(edit.message.time, chat.time);
  if (when) return [` Editing your message of ${when} | Enter saves | Esc cancels`, ' Editing | Esc cancels'];
  if (edit) return [' The message that you were editing is deleted | Esc cancels', ' Deleted | Esc cancels'];
  const repliesOnly = chat.current.row?.repliesOnly;
  if (chat.thread) return threadTexts(chat.thread, repliesOnly);
  return repliesOnly
    ? [' Only moderators start messages here. You can /reply and /react', ' Only /reply and /react']
    : [];
}

function threadTexts({ inRoom, isFollowed }: ThreadModel, repliesOnly = false): readonly string[] {
  const [room, follow] = [inRoom, isFollowed].map((isOn) => (isOn ? '[x]' : '[ ]'));
  if (repliesOnly && !inRoom) return [` Reply | ${follow} follow: Alt-I | Esc closes`, ' Reply | Esc closes'];
  return [
    ` Reply | ${room} also send to the room: Alt-S | ${follow} follow: Alt-I | Esc closes`,
    ` Reply | ${room} to room: Alt-S | ${follow} follow: Alt-I | Esc`,
    ` Reply${inRoom ? ', also to room' : ''} | Esc closes`,
  ];
}
