/** Renders a message's text as rows, formatting its Markdown and collapsing it if it is long. Pure. */

import type { Attachment } from '../../chat/values/attachments';
import type { ProfileLookup } from '../../client/session/profiles';
import { shownText } from '../../client/text/events';
import { folded } from '../../client/text/folding';
import { hostOf, markLinks } from '../../client/text/links';
import { type Block, blocksOf, type Span, type Table } from '../../client/text/markdown';
import { mentionText } from '../../client/text/names';
import type { ThemeName } from '../../config/preferences';
import { formatBytes } from '../../lib/format';
import { getOrInsert } from '../../lib/multimap';
import type { DisplayedMessage } from '../../ui/room-model';
import { cellsOf, graphemes, printable, printableLine, truncate, wrap } from '../state/cells';
import type { WindowState } from '../state/state';
import { hyperlink, markLabel, withLinks } from './links';
import { type Glyphs, PALETTES, SGR } from './style';
import { COLUMN_GAP, columnWidths } from './table';

/** The layout parameters for rendering a message. */
export interface Frame {
  /** The prefix of each row. It ends with the glyph `continued` and a space. */
  readonly margin: string;
  readonly width: number;
  readonly glyphs: Glyphs;
  readonly isUnfolded: boolean;
  readonly profiles?: ProfileLookup | undefined;
  /** The number (the ID) of the user who is reading, so that mentions of that user can be highlighted. */
  readonly person: number;
  readonly code?: WindowState['code'];
}

/** The layout parameters together with the message that is being rendered. */
type Filled = Frame & { readonly message: DisplayedMessage };

/** During wrapping, a style change is encoded as one zero-width character, whose code is `PLAIN` plus the flags below. */
const PLAIN = 0x80;
const BOLD = 1;
const ITALIC = 2;
const CODE = 4;
const STRIKE = 8;
const DIM = 16;
/** Style codes for mentions and syntax colours. The values above `DIM` are unused, because `DIM` is never combined with other flags. */
const OWN_MENTION = DIM + 1;
const MENTION = DIM + 2;
const FIRST_HUE = DIM + 3;
/** The colour for each of highlight.js's token classes. It matches the web app's style sheet. */
const SYNTAX = [
  ['purple', /^hljs-(keyword|name|selector-tag|meta)\b/],
  ['green', /^hljs-(string|regexp|addition)\b/],
  ['code', /^hljs-(number|literal|symbol|variable|type|built_in)\b/],
  ['blue', /^hljs-(title|section|attr|attribute|selector-class)\b/],
  ['gray', /^hljs-comment\b/],
  ['red', /^hljs-deletion\b/],
] as const;
/** Matches the header of a hunk, by which a diff is recognized in a block that names no language. */
const HUNK = /^@@ -\d/m;
const STYLE_MARKS = /[\u0080-\u009f]/g;
/** The rendered rows are cached for messages of at least this many UTF-16 units. */
const MIN_CACHED_UNITS = 200;
const cache = new WeakMap<DisplayedMessage, Map<string, readonly string[]>>();
/** Max cached renderings of one message. It is laid out differently for measuring, drawing and highlighting. */
const MAX_FRAMES = 4;

/** Renders a message as rows with placeholder characters for styles, which `withStyles` turns into escape sequences. */
export function messageRows(message: DisplayedMessage, frame: Frame): readonly string[] {
  if (message.text.length < MIN_CACHED_UNITS) return rowsOf(message, frame);
  const known = getOrInsert(cache, message, () => new Map());
  const names = message.mentions?.map(({ person, from, to }) =>
    mentionText(frame.profiles, { text: message.text.slice(from, to), mention: person }),
  );
  const version = message.text.includes('```') && frame.code?.version;
  const key = [frame.margin, frame.width, frame.isUnfolded, names, frame.person, version].join();
  if (known.size >= MAX_FRAMES && !known.has(key)) known.clear();
  return getOrInsert(known, key, () => rowsOf(message, frame));
}

/**
 * Replaces style placeholders with escape sequences.
 * @param after the row's base style, which is restored after each reset
 */
export function withStyles(row: string, theme: ThemeName, after: string): string {
  return row.replace(STYLE_MARKS, (mark) => SGR.reset + after + styleOf(mark.charCodeAt(0) - PLAIN, theme));
}

function styleOf(flags: number, theme: ThemeName): string {
  const palette = PALETTES[theme];
  if (flags === OWN_MENTION) return SGR.bold + SGR.reverse + palette.yellow;
  if (flags === MENTION) return palette.yellow || SGR.bold;
  const [hue] = SYNTAX[flags - FIRST_HUE] ?? [];
  if (hue) return palette[hue];
  const code = palette.code || SGR.underline;
  return [SGR.bold, SGR.italic, code, SGR.strike, SGR.dim].filter((_, at) => flags & (1 << at)).join('');
}

function rowsOf(message: DisplayedMessage, frame: Frame): readonly string[] {
  const { margin, width, isUnfolded } = frame;
  const { file } = message;
  const text = captionOf(message);
  if (file && text === '') return [fileRow(margin, file, width)];
  const short = isUnfolded ? undefined : folded(text);
  const shown = message.deleted ? shownText(message) : (short?.start ?? text);
  const lines = linesOf(blocksOf(shown, message.mentions, message.groups, !message.bot), { ...frame, message });
  const last = lines.at(-1);
  if (message.edited && !message.deleted && !short) {
    if (last && !last.isCode) lines[lines.length - 1] = { ...last, text: `${last.text} ${styled('(edited)', DIM)}` };
    else lines.push({ text: styled('(edited)', DIM) });
  }
  if (short) lines.push({ text: styled(`${message.edited ? '(edited) ' : ''}${short.rest}: Alt-M shows all`, DIM) });
  const rows = lines.flatMap((line) => {
    if (line.isCode) return codeRows(line, frame);
    const { text, before = '', indent = '' } = line;
    return before === '' ? wrap(text, width, margin, true) : wrap(margin + before + text, width, margin + indent);
  });
  return [...carryStyles(withLinks(rows, file?.url), frame.glyphs), ...(file ? [fileRow(margin, file, width)] : [])];
}

/**
 * Returns the caption of a message with a file. The file's name, and the file's link that an IRC client appended, are
 * removed, because the row for the file already shows them.
 */
function captionOf({ text, file }: DisplayedMessage): string {
  const url = file?.url?.split('?')[0];
  if (url && ` ${text}`.endsWith(` ${url}`)) return text.slice(0, -url.length).trimEnd();
  return text === file?.name ? '' : text;
}

/** Renders a file as one row, in which its name is the link. */
function fileRow(start: string, file: Attachment, width: number): string {
  const left = width - cellsOf(start);
  const size = ` ${formatBytes(file.bytes)}`;
  const name = truncate(printableLine(file.name), Math.max(left >> 1, left - size.length));
  const hint = [`${size}, /save or /open`, size].find((one) => cellsOf(name + one) <= left) ?? '';
  return truncate(start, width) + styled(file.url ? hyperlink(name, file.url) : name, BOLD) + styled(hint, DIM);
}

/** A line before wrapping. `before` is the prefix of its first row, and `indent` that of the others. */
interface TextLine {
  readonly text: string;
  readonly before?: string;
  readonly indent?: string;
  readonly isCode?: true;
}

function linesOf(blocks: readonly Block[], frame: Filled): TextLine[] {
  const { glyphs } = frame;
  const within = (inner: readonly Block[], first: string, others: string) => {
    const lines = linesOf(inner, frame);
    return (lines.length > 0 ? lines : [{ text: '' }]).map(({ before = '', indent = '', ...line }: TextLine, at) => {
      return { ...line, before: (at === 0 ? first : others) + before, indent: others + indent };
    });
  };
  const ownLines = (block: Block): readonly TextLine[] => {
    switch (block.type) {
      case 'text':
        return spansText(block.spans, frame, block.heading !== undefined)
          .split('\n')
          .map((text) => ({ text }));
      case 'table':
        return tableRows(block, frame).map((text) => ({ text }));
      case 'code': {
        const code = codeLines(printable(block.text), block.language, frame).map(
          (text) => ({ text, isCode: true }) as const,
        );
        return block.language === '' ? code : [{ text: styled(block.language, DIM) }, ...code];
      }
      case 'quote':
        return within(block.blocks, `${glyphs.quotation} `, `${glyphs.quotation} `);
      case 'item': {
        const box = block.isDone === undefined ? '' : block.isDone ? glyphs.done : glyphs.task;
        const mark = /^[*-]$/.test(block.mark) ? box || glyphs.bullet : `${block.mark} ${box}`.trim();
        return within(block.blocks, `${mark} `, ' '.repeat(mark.length + 1));
      }
    }
  };
  return blocks.flatMap((block) => [...(block.isSpaced ? [{ text: '' }] : []), ...ownLines(block)]);
}

/**
 * Renders a Markdown table in columns, wrapping the text in each cell. If the columns do not fit even then, each cell
 * is put on its own line as `column name: value`.
 */
function tableRows({ rows, isRight }: Table, frame: Filled): readonly string[] {
  const { width, margin, glyphs } = frame;
  const texts = rows.map((row, at) => row.map((cell) => spansText(cell, frame, at === 0)));
  const widths = columnWidths(texts, width - cellsOf(margin));
  const [names = [], ...body] = texts;
  if (!widths) {
    const rule = styled(glyphs.rule.repeat(3), DIM);
    const records = body.flatMap((row) => [rule, ...row.map((cell, at) => `${names[at]}: ${cell}`)]);
    return body.length > 0 ? records.slice(1) : names;
  }
  const rowsOfCells = (cells: readonly string[]) => {
    const columns = widths.map((cellWidth, at) => carryStyles(wrap(cells[at] ?? '', cellWidth, ''), glyphs));
    const padded = (text = '', at: number) => {
      const padding = ' '.repeat(Math.max(0, (widths[at] ?? 0) - cellsOf(text)));
      return isRight[at] ? padding + text : text + padding;
    };
    const height = Math.max(...columns.map(({ length }) => length));
    return Array.from({ length: height }, (_, row) => columns.map((one, at) => padded(one[row], at)).join(COLUMN_GAP));
  };
  const rule = styled(widths.map((cellWidth) => glyphs.rule.repeat(cellWidth)).join(COLUMN_GAP), DIM);
  return [...rowsOfCells(names), rule, ...body.flatMap(rowsOfCells)].map((row) => row.trimEnd());
}

/**
 * Renders inline Markdown. Struck-through words keep their `~~`, because GNU screen and mosh drop that style, and mosh
 * cannot be detected reliably.
 */
function spansText(spans: readonly Span[], frame: Filled, isBold = false): string {
  const texts = spans.map((span, at) => {
    const tildes = (beside: Span | undefined) => (span.strike && !beside?.strike ? styled('~~', DIM) : '');
    const text = spanText(isBold ? { ...span, bold: true } : span, spans[at + 1], frame);
    return tildes(spans[at - 1]) + text + tildes(spans[at + 1]);
  });
  return texts.join('');
}

/**
 * Renders one span of inline Markdown. A labelled link is followed by its host name, and only the host is clickable,
 * because a label could disguise the target.
 */
function spanText(span: Span, next: Span | undefined, frame: Filled): string {
  const { bold, italic, strike, code, href, mention } = span;
  const text = mentionText(frame.profiles, span);
  const isLabel = href !== undefined && href !== text;
  const flags = (bold ? BOLD : 0) | (italic ? ITALIC : 0) | (strike ? STRIKE : 0) | (code ? CODE : 0);
  const shown = isLabel || mention !== undefined ? printable(text) : markLinks(printable(text));
  const drawn = styled(shown, mention === undefined ? flags : isForReader(span, frame) ? OWN_MENTION : MENTION);
  if (!isLabel || next?.href === href) return drawn;
  const host = hostOf(href);
  return `${drawn} (${host ? markLabel(host, href) : markLinks(printable(href))})`;
}

/**
 * Whether a mention is addressed to the reader: by name, or as the group or `@channel` through which they are notified.
 */
function isForReader({ mention, group }: Span, { person, message: { notifies, mentions } }: Filled): boolean {
  if (mention) return mention === person;
  return group ? notifies === 'mention' && !mentions?.some((one) => one.person === person) : notifies === 'everyone';
}

/** The lines of a code block. They have one colour until the highlighter has split the block into parts. */
function codeLines(text: string, language: string, { code }: Frame): readonly string[] {
  const parts = code?.partsOf(text, language || (HUNK.test(text) ? 'diff' : '')) ?? [{ text, kind: 'hljs-literal' }];
  const marked = parts.map(({ text, kind = '' }) => {
    const hue = SYNTAX.findIndex(([, kinds]) => kinds.test(kind));
    return text.replace(/[^\n]+/g, (line) => styled(line, hue < 0 ? 0 : FIRST_HUE + hue));
  });
  return marked.join('').split('\n');
}

function styled(text: string, flags: number): string {
  return flags === 0 ? text : String.fromCharCode(PLAIN + flags) + text + String.fromCharCode(PLAIN);
}

/** Wraps a line of code, keeping its spaces. Its first row is prefixed with the glyph `code`, and further rows with `continued`. */
function codeRows(line: TextLine, { margin, width, glyphs }: Frame): readonly string[] {
  const { text, before = '', indent = '' } = line;
  const start = cellsOf(margin + before) < width / 2 ? margin + before : margin.trimStart();
  const parts = [''];
  let cells = cellsOf(start);
  for (const grapheme of cells + cellsOf(text) <= width ? [text] : graphemes(text)) {
    cells += cellsOf(grapheme);
    if (cells > width) {
      parts.push('');
      cells = cellsOf(start) + cellsOf(grapheme);
    }
    parts[parts.length - 1] += grapheme;
  }
  const next = start === margin + before ? margin + indent : start;
  return parts.map((part, at) => (at === 0 ? start.replace(glyphs.continued, glyphs.code) : next) + part);
}

/** Closes an open style at the end of each row, and reopens it after the margin of the next row. */
function carryStyles(rows: readonly string[], { continued }: Glyphs): readonly string[] {
  const plain = String.fromCharCode(PLAIN);
  let style = plain;
  return rows.map((row) => {
    const spaces = row.length - row.trimStart().length;
    const at = spaces + (row.startsWith(`${continued} `, spaces) ? 2 : 0);
    const carried = style === plain ? row : row.slice(0, at) + style + row.slice(at);
    style = row.match(STYLE_MARKS)?.at(-1) ?? style;
    return style === plain ? carried : carried + plain;
  });
}
