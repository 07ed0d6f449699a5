/**
 * Parses a message's Markdown into blocks and spans, which the terminal UI and the web app render. No HTML is ever produced.
 * People paste logs and paths into a chat, so anything that is not clearly meant as Markdown stays as it was typed (ADR 38).
 */

import MarkdownIt from 'markdown-it';
import type { Mention, MentionDetails } from '../../chat/values/notified';
import { withoutCode } from './code';
import { withLocalTimes } from './dates';
import { isLikeCommand, rolesOfMarks } from './emphasis';
import { addressOf, isLinkTarget, linksIn } from './links';
import { hasHeadings, sectionsOf } from './outline';

export interface Span {
  readonly text: string;
  readonly bold?: boolean;
  readonly italic?: boolean;
  readonly strike?: boolean;
  readonly code?: boolean;
  /** Set if the span is a mention: the numeric ID of the mentioned person, or 0 for `@channel`, `@here` and a group. */
  readonly mention?: number;
  /** The numeric ID of the group that the span mentions. */
  readonly group?: number;
  /** The link's target URL, whose scheme is always safe to open. Clients show the URL's host after the link's label, which may be empty. */
  readonly href?: string | undefined;
}

export type Block =
  /** `heading`: the level of a heading, from 1. */
  (
    | { readonly type: 'text'; readonly spans: readonly Span[]; readonly heading?: number }
    | Table
    /** A code block. `language`: the word after the opening fence; '' for none. */
    | { readonly type: 'code'; readonly text: string; readonly language: string }
    | { readonly type: 'quote'; readonly blocks: readonly Block[] }
    /** One item of a list. `mark`: `-`, `2.` and so on, as it was typed. `isDone` is set only for a task. */
    | { readonly type: 'item'; readonly mark: string; readonly isDone?: boolean; readonly blocks: readonly Block[] }
  ) & {
    /** Whether an empty line precedes the block. */
    readonly isSpaced?: boolean;
  };

export interface Table {
  readonly type: 'table';
  /** The first row is the header. All rows have the same number of cells. */
  readonly rows: readonly (readonly (readonly Span[])[])[];
  /** For each column, whether it is aligned right. */
  readonly isRight: readonly boolean[];
}

type Token = ReturnType<Parser['parse']>[number];
type Parser = InstanceType<typeof MarkdownIt>;

/**
 * The maximum nesting depth of block quotes (`>`) and lists. markdown-it silently drops content that is nested deeper, so
 * such a text is parsed again with block quotes and lists turned off.
 */
const MAX_DEPTH = 12;
/**
 * Bounds the parsing time. In a message longer than this many UTF-16 units, block quotes (`>`), lists and headings are
 * not recognized at all, and other formatting, such as bold text, is recognized only up to this length.
 */
const MAX_RICH_UNITS = 16_384;
/** A quick test that lets most messages, which contain no Markdown, skip the parser. */
const MAY_BE_MARKED = /[*_`[|]|~~|^[ \t]*(?:[>#-]|\d+[.)])/m;
/**
 * Patterns of lines that indicate pasted code or logs. In a message with such a line, `>` does not start a block quote,
 * and `-` and `*` do not start a list.
 */
const PASTED_LINES = [
  // Comparisons, emoticons, prompts and redirections: `>= 5`, `>_<`, `>>> a`, `>/dev/null`.
  />[=_<.:>/&$]/,
  // A crontab.
  /\* [\d*][\d*/,-]* [\d*]/,
  // A comment in C.
  /\/\*|\*\/|\*$/,
  // A diff.
  /\+\s|@@ -/,
  // YAML.
  /[a-z_][\w-]*:\n +- /,
];
const PASTED = new RegExp(`^[ \\t]*(?:${PASTED_LINES.map(({ source }) => source).join('|')})`, 'm');
/** Matches a text that ends inside the path of an address without a scheme. */
const IN_WWW_PATH = /\bwww\.[\w.-]+\/\S*$/i;
/**
 * Matches Markdown punctuation that must stay literal text: a `*`, `_` or backtick escaped with a backslash, a shell's command substitution
 * in backticks after `=` or `"`, and a backtick used as an opening quotation mark, as in: cannot copy `a' to `b'.
 */
const LITERAL = /\\[*`_]|(?<=[="])`[^`]*`|`[^`\s']+'[^`]*\s(?=`[\w-])/y;
/** Captures the URL in `label (https://…)`, which is the form in which links from Slack and Discord messages are stored. */
const ADDRESS_AFTER_LABEL = / \((https?:\/\/(?:[^\s()]|\([^\s()]*\))+)\)/g;

let cachedParsers: { readonly flat: Parser; readonly nested: Parser } | undefined;

/** Creates the parsers on first use, so that the web app starts faster. */
function parsers() {
  cachedParsers ??= { flat: newParser([]), nested: newParser(['blockquote', 'list']) };
  return cachedParsers;
}

function newParser(more: readonly string[]): Parser {
  const parser = new MarkdownIt('zero', { maxNesting: MAX_DEPTH });
  const [fence] = parser.enable('fence').block.ruler.getRules('');
  parser.enable(['backticks', 'emphasis', 'strikethrough', 'link', ...more]);
  parser.disable(['inline', 'strip_references', 'text_join']);
  // Accept only backtick fences, not `~~~`, because pasted compiler output underlines errors with tildes.
  parser.block.ruler.at(
    'fence',
    (state, line, end, isSilent) =>
      state.src[(state.bMarks[line] as number) + (state.tShift[line] as number)] === '`' &&
      fence?.(state, line, end, isSilent) === true,
    { alt: ['paragraph', 'blockquote', 'list'] },
  );
  // Apply stricter rules for emphasis than CommonMark's (emphasis.ts). `this.src` is always a single line.
  parser.inline.State = class extends parser.inline.State {
    private readonly isCommand = isLikeCommand(this.src);

    override scanDelims(at: number, canSplitWord: boolean) {
      const { can_open, can_close, length } = super.scanDelims(at, canSplitWord);
      const { opens, closes } = rolesOfMarks(this.src, at, length, this.isCommand);
      return { can_open: can_open && opens, can_close: can_close && closes, length };
    }
  };
  // Treat `*` and `_` inside a URL as part of the URL, not as formatting.
  parser.inline.ruler.before('backticks', 'address', (state, isSilent) => {
    const isInAddress = state.src.startsWith('://', state.pos) || IN_WWW_PATH.test(state.pending.slice(-256));
    if (isSilent || !isInAddress) return false;
    const [address = ''] = /^[^\s`]*[^\s`*~.,;:!?)]/.exec(state.src.slice(state.pos, state.posMax)) ?? [];
    state.pending += address;
    state.pos += address.length;
    return address !== '';
  });
  parser.normalizeLink = (address) => address;
  parser.validateLink = isLinkTarget;
  // Unlike standard Markdown, end a block quote or list at the first line without `>` or indentation. In a chat, such a
  // line is usually the author's answer to the quoted text.
  parser.block.ruler.before(
    'paragraph',
    'unmarked',
    (state, line, _end, isSilent) =>
      isSilent && (state.parentType === 'blockquote' || (state.sCount[line] as number) < state.blkIndent),
    { alt: ['blockquote', 'paragraph'] },
  );
  // Unlike standard Markdown, keep the backslash before a mark: `find -name \*.js` needs it, and so does ¯\_(ツ)_/¯.
  parser.inline.ruler.before('backticks', 'literal', (state, isSilent) => {
    LITERAL.lastIndex = state.pos;
    const [text = ''] = LITERAL.exec(state.src) ?? [];
    if (text === '' || state.pos + text.length > state.posMax) return false;
    if (!isSilent) state.pending += text;
    state.pos += text.length;
    return true;
  });
  return parser;
}

/**
 * Matches the placeholder that replaces a mention during parsing, and captures the mention's index. No message can
 * contain these control characters.
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: our own marks
const PLACEHOLDER = /@\u0003(\d+)\u0004/g;

/**
 * Parses a message into the blocks that clients render.
 * @param typed the message's text, or only its beginning
 * @param people,groups the mentions that are recorded in the message
 * @param isVerbatim true for a person's message, whose times and URLs stay as typed. A bot's message is adapted by `forReader`
 */
export function blocksOf(
  typed: string,
  people: readonly Mention[] = [],
  groups: MentionDetails['groups'] = [],
  isVerbatim = false,
): readonly Block[] {
  const blocks = parseWithMentions(typed, people, groups);
  return isVerbatim ? blocks : mapBlocks(blocks, forReader);
}

/**
 * Adapts a span of a bot's message: converts UTC times to the reader's zone, and turns the address in `label
 * (https://…)` into a link that shows only its host. Code is not changed.
 */
function forReader(span: Span): readonly Span[] {
  if (span.code) return [span];
  const text = withLocalTimes(span.text);
  const parts = span.href ? [text] : text.split(ADDRESS_AFTER_LABEL);
  return parts.map((part, at) => {
    if (at % 2 === 0) return { ...span, text: part };
    return isLinkTarget(part) ? { text: '', href: part } : { ...span, text: ` (${part})` };
  });
}

/** Replaces each span, and the text of each code block. */
function mapBlocks(blocks: readonly Block[], inSpan: (span: Span) => readonly Span[], inCode = (code: string) => code) {
  const map = (block: Block): Block => {
    if (block.type === 'code') return { ...block, text: inCode(block.text) };
    if (block.type === 'text') return { ...block, spans: block.spans.flatMap(inSpan) };
    if (block.type !== 'table') return { ...block, blocks: block.blocks.map(map) };
    return { ...block, rows: block.rows.map((row) => row.map((cell) => cell.flatMap(inSpan))) };
  };
  return blocks.map(map);
}

function parseWithMentions(typed: string, people: readonly Mention[], groups: NonNullable<MentionDetails['groups']>) {
  const all: readonly (Mention & { readonly group?: number })[] = [
    ...people,
    ...groups.map((one) => ({ ...one, person: 0 })),
  ];
  const mentions = all.filter(({ to }) => to <= typed.length).sort((a, b) => a.from - b.from);
  if (mentions.length === 0) return parse(typed);
  const marked = mentions.reduceRight(
    (text, { from, to }, at) => `${text.slice(0, from)}@\u0003${at}\u0004${text.slice(to)}`,
    typed,
  );
  const mentionAt = (at: string) => {
    const { person, group, from, to } = mentions[Number(at)] as (typeof all)[number];
    return { text: typed.slice(from, to), mention: person, ...(group && { group }) };
  };
  const restored = (text: string) => text.replace(PLACEHOLDER, (_, at) => mentionAt(at).text);
  const split = (span: Span): readonly Span[] => {
    if (span.href) return [{ ...span, text: restored(span.text), href: restored(span.href) }];
    const parts = span.text
      .split(PLACEHOLDER)
      .map((text, at) => ({ ...span, ...(at % 2 === 0 ? { text } : mentionAt(text)) }));
    return parts.filter(({ text }) => text !== '');
  };
  return mapBlocks(parse(marked), split, restored);
}

function parse(typed: string): readonly Block[] {
  if (!MAY_BE_MARKED.test(typed)) return [{ type: 'text', spans: [{ text: typed }] }];
  const text = withFencesAlone(typed);
  const prose = text.length <= MAX_RICH_UNITS ? withoutCode(text) : '';
  const nested = prose !== '' && !PASTED.test(prose) ? parsers().nested.parse(text, {}) : undefined;
  const tokens = nested?.every(({ level }) => level < MAX_DEPTH - 1) ? nested : parsers().flat.parse(text, {});
  return new Reader(text.split('\n'), tokens.values(), hasHeadings(prose.split('\n'))).blocks();
}

/** Returns the URLs of a message's links, in display order. `isVerbatim` is true for a person's message, as in `blocksOf`. */
export function linksOf(text: string, isVerbatim: boolean, mode?: 'without code'): readonly string[] {
  const spansIn = (block: Block): readonly Span[] => {
    if (block.type === 'code') return [{ text: block.text, code: true }];
    if (block.type === 'table') return block.rows.flat(2);
    return block.type === 'text' ? block.spans : block.blocks.flatMap(spansIn);
  };
  const spans = blocksOf(text, [], [], isVerbatim).flatMap(spansIn);
  return spans.flatMap(({ text, href, code }, at) => {
    if (href === undefined) return code && mode === 'without code' ? [] : linksIn(text);
    return spans[at + 1]?.href === href ? [] : [addressOf(href)];
  });
}

/** The text that `/copy` copies from a message: its code blocks if it has any, or else the whole text. */
export function copiedOf(text: string): string {
  const codeIn = (blocks: readonly Block[]): readonly string[] =>
    blocks.flatMap((block) => ('blocks' in block ? codeIn(block.blocks) : block.type === 'code' ? [block.text] : []));
  const code = codeIn(parse(text));
  return code.length > 0 ? code.join('\n') : text;
}

/**
 * A message as one line of plain text without Markdown syntax, for excerpts. Strikethrough keeps its `~~`, or retracted
 * words would read as if they still applied.
 */
export function plainOf(text: string): string {
  const tildes = (span: Span, beside?: Span) => (span.strike && !beside?.strike ? '~~' : '');
  const textOf = (spans: readonly Span[]) =>
    spans.map((span, at) => tildes(span, spans[at - 1]) + span.text + tildes(span, spans[at + 1])).join('');
  const textOfBlock = (block: Block): string => {
    if (block.type === 'code') return block.text;
    if (block.type === 'text') return textOf(block.spans);
    if (block.type === 'table') return block.rows.map((row) => row.map(textOf).join(' | ')).join('; ');
    const marks =
      block.type === 'item' ? [block.mark, block.isDone === undefined ? '' : block.isDone ? '[x]' : '[ ]'] : [];
    return [...marks, ...block.blocks.map(textOfBlock)].join(' ');
  };
  return parse(text).map(textOfBlock).join(' ').replace(/\s+/g, ' ');
}

/** Moves ``` fences onto their own lines, to accept Slack-style code blocks. Applies only to messages with one code block. */
function withFencesAlone(text: string): string {
  const [before = '', code = '', after, more] = text.split('```', 4);
  const isOneBlock = after !== undefined && more === undefined && code.includes('\n') && !text.includes('````');
  if (!isOneBlock || /(^|\n)[ >*+-]+$/.test(before.slice(-MAX_DEPTH))) return text;
  const start = before === '' || before.endsWith('\n') ? before : `${before}\n`;
  const language = /^[\w+#.-]* *\n/.test(code) ? '' : '\n';
  const end = after === '' || after.startsWith('\n') ? after : `\n${after.trimStart()}`;
  return `${start}\`\`\`${language}${code}${code.endsWith('\n') ? '' : '\n'}\`\`\`${end}`;
}

/** Turns the parser's flat list of tokens into blocks. */
class Reader {
  private unitsLeft = MAX_RICH_UNITS;

  constructor(
    private readonly lines: readonly string[],
    private readonly tokens: Iterator<Token>,
    private readonly hasHeadings: boolean,
  ) {}

  /** Reads blocks up to the end of the enclosing block quote, list or list item. */
  blocks(): readonly Block[] {
    const blocks: Block[] = [];
    for (let next = this.tokens.next(); !next.done; next = this.tokens.next()) {
      const { type, markup, info, content, map, level, nesting } = next.value;
      if (type.startsWith('paragraph')) continue;
      if (nesting < 0) break;
      const first = map?.[0] ?? 0;
      const isSpaced = blocks.length > 0 && /^[\s>]*$/.test(this.lines[first - 1] ?? '');
      if (type === 'fence') blocks.push({ type: 'code', ...codeOf(info.trim(), content.replace(/\n$/, '')), isSpaced });
      else if (type === 'blockquote_open') blocks.push({ type: 'quote', blocks: this.blocks(), isSpaced });
      else if (type === 'list_item_open') blocks.push({ ...itemOf(info + markup, this.blocks()), isSpaced });
      else if (type === 'inline' && level > 1) blocks.push({ type: 'text', spans: this.spans(content), isSpaced });
      else {
        const several = type === 'inline' ? this.paragraph(first, content) : this.blocks();
        for (const [at, one] of several.entries()) blocks.push(at === 0 ? { ...one, isSpaced } : one);
      }
    }
    return blocks;
  }

  /** Reads a paragraph outside of block quotes and lists. It keeps its indentation, and may contain headings and tables. */
  private paragraph(first: number, content: string): readonly Block[] {
    const text = (/^[ \t]*/.exec(this.lines[first] ?? '')?.[0] ?? '') + content;
    if (text.length > this.unitsLeft) return [{ type: 'text', spans: this.spans(text) }];
    return sectionsOf(text, this.hasHeadings).map((one): Block => {
      if ('text' in one)
        return { type: 'text', spans: this.spans(one.text), ...(one.heading && { heading: one.heading }) };
      return { ...one, type: 'table', rows: one.rows.map((row) => row.map((cell) => this.spans(cell))) };
    });
  }

  private spans(text: string): readonly Span[] {
    this.unitsLeft -= text.length;
    if (this.unitsLeft < 0) return [{ text }];
    const { flat } = parsers();
    // Parse each line separately, so that a stray `*` or `_` in a pasted log cannot pair up with one in another line.
    const tokensOf = (line: string) => {
      const tokens: Token[] = [];
      flat.inline.parse(line, flat, {}, tokens);
      return tokens;
    };
    return spansOf(text.split(/^/m).flatMap(tokensOf));
  }
}

/** An item whose text begins with `[ ]` or `[x]` is a task. */
function itemOf(mark: string, blocks: readonly Block[]): Block {
  const [top, ...below] = blocks;
  const [first, ...spans] = top?.type === 'text' ? top.spans : [];
  const [box, tick] = (first && !first.code && !first.href && /^\[([ xX])\] /.exec(first.text)) || [];
  if (!first || !box) return { type: 'item', mark, blocks };
  const task = { type: 'text', spans: [{ ...first, text: first.text.slice(box.length) }, ...spans] } as const;
  return { type: 'item', mark, isDone: tick !== ' ', blocks: [task, ...below] };
}

/** Treats the text after an opening fence as the first line of the code, unless it looks like the name of a language. */
function codeOf(info: string, text: string): { readonly text: string; readonly language: string } {
  if (info === '' || (text !== '' && /^[a-z][a-z\d+#.-]{0,15}$/.test(info))) return { text, language: info };
  return { text: text === '' ? info : `${info}\n${text}`, language: '' };
}

type Style = Omit<Span, 'text'>;

function spansOf(tokens: readonly Token[]): readonly Span[] {
  const spans: Span[] = [];
  /** The styles of the open emphasis and links, innermost last. */
  const styles: Style[] = [{}];
  let lastStyle: Style | undefined;
  const add = (text: string, style: Style) => {
    if (text === '') return;
    spans.push({ ...style, text: style === lastStyle ? spans.pop()?.text + text : text });
    lastStyle = style;
  };
  for (const [at, token] of tokens.entries()) {
    const { type, content, nesting } = token;
    const next = tokens[at + 1];
    const style = styles.at(-1) as Style;
    if (nesting < 0) styles.pop();
    else if (type === 'link_open') {
      const link = { ...style, href: String(token.attrGet('href')) };
      const title = token.attrGet('title');
      styles.push(link);
      if (title) add(`${title}: `, link);
      else if (
        next?.type === 'link_close' ||
        (next?.type === 'text' && next.content.trim() === '' && tokens[at + 2]?.type === 'link_close')
      )
        add(link.href, link);
    } else if (nesting === 0) add(content, type === 'code_inline' ? { ...style, code: true } : style);
    else styles.push({ ...style, [type === 'strong_open' ? 'bold' : type === 's_open' ? 'strike' : 'italic']: true });
  }
  return spans;
}
