/** The text of a message as rows: its Markdown is drawn, and a long one is folded. Pure. */

import type { ThemeName } from '../../../config/preferences';
import { formatBytes } from '../../../lib/format';
import type { Said } from '../../model/messages';
import { shownText } from '../../text/events';
import { folded } from '../../text/folding';
import { markLinks } from '../../text/links';
import { type Block, blocksOf, type Span } from '../../text/markdown';
import { cellsOf, graphemes, printable, wrap, wrapContinued } from './cells';
import { withLinks } from './links';
import { CODE_STYLES, type Glyphs, SGR } from './style';

/** Where a message stands. */
export interface Frame {
  /** Stands before its first row. */
  readonly head: string;
  /** Stands before the others, and ends with the glyph `continued` and a space. */
  readonly margin: string;
  readonly width: number;
  readonly glyphs: Glyphs;
  readonly isUnfolded: boolean;
}

/** While a text is wrapped, one character without a width stands for each style: this one, plus the flags below. */
const PLAIN = 0x80;
const [BOLD, ITALIC, CODE, DIM] = [1, 2, 4, 8];
const STYLE_MARKS = /[\u0080-\u008f]/g;
/** The rows of a message that is longer than this are kept, in UTF-16 units. */
const KEPT_FROM_UNITS = 200;
const kept = new WeakMap<Said, Map<string, readonly string[]>>();
/** A message is counted, drawn and picked with different frames. */
const MAX_FRAMES = 4;

/** The rows of a message, with marks for their styles. `withStyles` replaces these. */
export function messageRows(said: Said, frame: Frame): readonly string[] {
  if (said.text.length < KEPT_FROM_UNITS) return rowsOf(said, frame);
  const known = kept.get(said) ?? new Map<string, readonly string[]>();
  const key = [frame.head, frame.margin, frame.width, frame.isUnfolded].join();
  const rows = known.get(key) ?? rowsOf(said, frame);
  if (known.size >= MAX_FRAMES && !known.has(key)) known.clear();
  kept.set(said, known.set(key, rows));
  return rows;
}

/** @param after what each style returns to */
export function withStyles(row: string, theme: ThemeName, after: string): string {
  return row.replace(STYLE_MARKS, (mark) => {
    const flags = mark.charCodeAt(0) - PLAIN;
    const styles = [SGR.bold, SGR.italic, CODE_STYLES[theme], SGR.dim].filter((_, at) => flags & (1 << at));
    return SGR.reset + after + styles.join('');
  });
}

function rowsOf(said: Said, frame: Frame): readonly string[] {
  const { head, margin, width, isUnfolded } = frame;
  const short = isUnfolded ? undefined : folded(said.text);
  const lines = linesOf(blocksOf(said.deleted ? shownText(said) : (short?.start ?? said.text)), frame.glyphs);
  const last = lines.at(-1);
  if (said.edited && !said.deleted && !short) {
    if (last && !last.isCode) lines[lines.length - 1] = { ...last, text: `${last.text} ${styled('(edited)', DIM)}` };
    else lines.push({ text: styled('(edited)', DIM), before: '', indent: '' });
  }
  if (short)
    lines.push({
      text: styled(`${said.edited ? '(edited) ' : ''}${short.rest}: Alt-M shows all`, DIM),
      before: '',
      indent: '',
    });
  const { file } = said;
  if (file) {
    // A name is no Markdown.
    if (said.text === file.name) lines.length = 0;
    lines.push({
      text: `${styled(printable(file.name), BOLD)} ${styled(`${formatBytes(file.bytes)}, /save or /open`, DIM)}`,
      before: '',
      indent: '',
    });
    if (file.url && !said.text.includes(file.id)) lines.push({ text: markLinks(file.url), before: '', indent: '' });
  }
  // A list or a quotation of several lines begins below the nick, so that its marks are in one column.
  const [top] = lines;
  const isBeside = top !== undefined && !top.isCode && (top.before === '' || lines.length === 1);
  const first = isBeside ? top.before + top.text : '';
  const rows = [
    ...wrap(`${head} ${first}`, width, margin),
    ...lines.slice(isBeside ? 1 : 0).flatMap((line) => {
      if (line.isCode) return codeRows(line, frame);
      const { text, before, indent } = line;
      return before === '' ? wrapContinued(text, width, margin) : wrap(margin + before + text, width, margin + indent);
    }),
  ];
  return carryStyles(withLinks(rows), frame.glyphs);
}

/** A line before it is wrapped. `before` stands before its first row, and `indent` before the others. */
interface TextLine {
  readonly text: string;
  readonly before: string;
  readonly indent: string;
  readonly isCode?: true;
}

function linesOf(blocks: readonly Block[], glyphs: Glyphs): TextLine[] {
  const bare = { before: '', indent: '' };
  const within = (inner: readonly Block[], first: string, others: string) => {
    const lines = linesOf(inner, glyphs);
    return (lines.length > 0 ? lines : [{ ...bare, text: '' }]).map((line, at) => {
      return { ...line, before: (at === 0 ? first : others) + line.before, indent: others + line.indent };
    });
  };
  const ownLines = (block: Block): readonly TextLine[] => {
    switch (block.type) {
      case 'text':
        return block.spans
          .map(spanText)
          .join('')
          .split('\n')
          .map((text) => ({ ...bare, text }));
      case 'code': {
        const code = printable(block.text)
          .split('\n')
          .map((text) => ({ ...bare, text, isCode: true }) as const);
        return block.language === '' ? code : [{ ...bare, text: styled(block.language, DIM) }, ...code];
      }
      case 'quote':
        return within(block.blocks, `${glyphs.quotation} `, `${glyphs.quotation} `);
      case 'item':
        return within(
          block.blocks,
          `${/^[*-]$/.test(block.mark) ? glyphs.bullet : block.mark} `,
          ' '.repeat(block.mark.length + 1),
        );
    }
  };
  return blocks.flatMap((block) => [...(block.isSpaced ? [{ ...bare, text: '' }] : []), ...ownLines(block)]);
}

/** A link shows where it leads: a terminal may show that nowhere else. */
function spanText({ text, bold, italic, code, href }: Span, at: number, all: readonly Span[]): string {
  const address =
    href !== undefined && href !== text && all[at + 1]?.href !== href ? ` (${markLinks(printable(href))})` : '';
  return styled(markLinks(printable(text)), (bold ? BOLD : 0) | (italic ? ITALIC : 0) | (code ? CODE : 0)) + address;
}

function styled(text: string, flags: number): string {
  return flags === 0 ? text : String.fromCharCode(PLAIN + flags) + text + String.fromCharCode(PLAIN);
}

/** Code keeps its spaces. A line that is too long goes on after the usual mark, and each new line has a mark of its own. */
function codeRows({ text, before, indent }: TextLine, { margin, width, glyphs }: Frame): readonly string[] {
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
  return parts.map((part, at) => (at === 0 ? start.replace(glyphs.continued, glyphs.code) : next) + styled(part, CODE));
}

/** Ends a style with its row, and begins it again behind the margin of the next one. */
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
