/**
 * A draft is a text with a cursor. Pure functions edit it and wrap it into screen rows. Positions count graphemes, so that the
 * cursor never splits a character.
 */
import { cellsOf, graphemes, printableLine } from './cells';

export interface Draft {
  /** The graphemes before the cursor, and those after it. */
  readonly before: readonly string[];
  readonly after: readonly string[];
}

/** The longest draft, in UTF-16 units. No server accepts a longer message, however it is configured. */
export const MAX_DRAFT_UNITS = 65_536;

export const EMPTY_DRAFT: Draft = { before: [], after: [] };

export function textOf({ before, after }: Draft): string {
  return before.join('') + after.join('');
}

/**
 * Creates a draft from a text. `cursor` is an offset in UTF-16 units; inside a grapheme, it moves to the grapheme's
 * end.
 */
export function draftOf(text: string, cursor = text.length): Draft {
  return splitAt(graphemes(text), cursor);
}

/** Inserts typed or pasted text at the cursor. Does nothing if the draft would exceed `MAX_DRAFT_UNITS`. */
export function insertText(draft: Draft, text: string): Draft {
  return replaceRange(draft, draft.before.length, draft.before.length, text);
}

/** Moves the cursor to a position, which is counted in graphemes from the start and clamped to the text. */
export function moveCursor({ before, after }: Draft, position: number): Draft {
  const all = [...before, ...after];
  const at = Math.max(0, Math.min(position, all.length));
  return { before: all.slice(0, at), after: all.slice(at) };
}

/** Cuts from the cursor to a position, counted in graphemes. @returns the remaining draft, and the text that was cut */
export function cutTo({ before, after }: Draft, position: number): { readonly draft: Draft; readonly text: string } {
  const all = [...before, ...after];
  const start = Math.max(0, Math.min(position, before.length));
  const end = Math.max(position, before.length);
  return { draft: join(all.slice(0, start), all.slice(end)), text: all.slice(start, end).join('') };
}

/** The start of the word before the cursor. */
export function wordStart({ before }: Draft): number {
  let at = before.length;
  while (at > 0 && !isWord(before[at - 1])) at -= 1;
  while (at > 0 && isWord(before[at - 1])) at -= 1;
  return at;
}

/** The end of the word after the cursor. */
export function wordEnd({ before, after }: Draft): number {
  let at = 0;
  while (at < after.length && !isWord(after[at])) at += 1;
  while (at < after.length && isWord(after[at])) at += 1;
  return before.length + at;
}

/** The start of the line that the cursor is in. */
export function lineStart({ before }: Draft): number {
  return before.lastIndexOf('\n') + 1;
}

/** The end of the line that the cursor is in, before its line break. */
export function lineEnd({ before, after }: Draft): number {
  const at = after.indexOf('\n');
  return before.length + (at < 0 ? after.length : at);
}

/** Makes the word after the cursor upper case, and moves the cursor behind it. */
export function upperCaseWord(draft: Draft): Draft {
  const end = wordEnd(draft);
  const word = draft.after.slice(0, end - draft.before.length).join('');
  return replaceRange(draft, draft.before.length, end, word.toUpperCase());
}

/** Replaces some graphemes with a text, and puts the cursor behind it. */
function replaceRange(draft: Draft, start: number, end: number, text: string): Draft {
  const all = [...draft.before, ...draft.after];
  const left = join(all.slice(0, start), graphemes(text));
  const next = join([...left.before, ...left.after], all.slice(end));
  return textOf(next).length <= MAX_DRAFT_UNITS ? next : draft;
}

/**
 * Joins the text before and after the cursor into a draft. The graphemes on both sides of the cursor may merge, like a letter and its
 * accent, or the two halves of a flag. The cursor then moves behind the merged grapheme, so that it is never inside one.
 */
function join(before: readonly string[], after: readonly string[]): Draft {
  const last = before.at(-1);
  const [first] = after;
  if (last === undefined || first === undefined || graphemes(last + first)[0] === last) return { before, after };
  const boundary = splitAt(graphemes(last + after.join('')), last.length);
  return { before: [...before.slice(0, -1), ...boundary.before], after: boundary.after };
}

function splitAt(all: readonly string[], cursor: number): Draft {
  let at = 0;
  for (let units = 0; at < all.length && units < cursor; at += 1) units += (all[at] as string).length;
  return { before: all.slice(0, at), after: all.slice(at) };
}

function isWord(grapheme: string | undefined): boolean {
  return grapheme !== undefined && /[\p{L}\p{N}_]/u.test(grapheme);
}

/** One screen row of a wrapped text: the graphemes from `start` to `end`, exclusive, without any line break. */
export interface TextRow {
  readonly start: number;
  readonly end: number;
}

/** A screen position: the row, and the column in terminal cells, both from 0. */
export interface ScreenPosition {
  readonly row: number;
  readonly column: number;
}

/** Wraps a text, given as graphemes, into rows of at most `width` cells. */
export function rowsOfText(text: readonly string[], width: number): readonly TextRow[] {
  const rows: TextRow[] = [];
  let start = 0;
  let cells = 0;
  for (const [at, grapheme] of text.entries()) {
    if (grapheme === '\n') {
      rows.push({ start, end: at });
      start = at + 1;
      cells = 0;
      continue;
    }
    const wide = cellsOf(printedGrapheme(grapheme));
    if (cells + wide > width) {
      rows.push({ start, end: at });
      start = at;
      cells = 0;
    }
    cells += wide;
  }
  return [...rows, { start, end: text.length }];
}

/** The screen position of a cursor after `position` graphemes. At a wrap point, it is at the start of the later row. */
export function placeOf(text: readonly string[], rows: readonly TextRow[], position: number): ScreenPosition {
  const row = rows.findLastIndex(({ start }) => start <= position);
  return { row, column: cellsOf(printedRow(text, { start: rows[row]?.start ?? 0, end: position })) };
}

/** The position in a row that is closest to a column, in graphemes from the start of the text. */
export function positionAt(text: readonly string[], rows: readonly TextRow[], { row, column }: ScreenPosition): number {
  const { start, end } = rows[row] as TextRow;
  // In a wrapped row, stop before the last grapheme: the position after it is displayed at the start of the next row.
  const last = rows[row + 1]?.start === end ? end - 1 : end;
  let at = start;
  let cells = 0;
  while (at < last) {
    cells += cellsOf(printedGrapheme(text[at] as string));
    if (cells > column) break;
    at += 1;
  }
  return at;
}

export function printedRow(text: readonly string[], { start, end }: TextRow): string {
  return text.slice(start, end).map(printedGrapheme).join('');
}

/** Returns a grapheme as the input line displays it. An invisible one is shown as a dot, so that it can be deleted. */
function printedGrapheme(grapheme: string): string {
  const isPlain = grapheme.length === 1 && grapheme >= ' ' && grapheme <= '~';
  return isPlain ? grapheme : printableLine(grapheme) || '·';
}
