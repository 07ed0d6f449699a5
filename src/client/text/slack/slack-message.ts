/**
 * Turns a message in Slack's format into plain text: its text, blocks, attachments and files. Pure.
 *
 * It accepts any JSON, because exports and webhook senders differ in what they write, and Slack keeps adding block types.
 * Everything that Slack would display, except the content of files, is either kept or reported to `leaveOut`.
 */
import { mapProse } from '../../../chat/values/mentions';
import { emojiOf } from '../emoji';
import { type Fields, fieldsOf, listOf, stringOf } from './json';
import { labelled, lines, link, named } from './text-layout';
import { slackTimeOf } from './times';

/** Information about the Slack workspace that the message itself does not contain. */
export interface Workspace {
  /** The name of a user, a user group or a channel. */
  nameOf?(id: string): string | undefined;
  /** Whether all readers of this message may read that channel; undefined: the channel is unknown. */
  mayQuote?(channel: string): boolean | undefined;
  /** Reports content that the conversion omits. `what` describes it, for example "the preview of a link". */
  leaveOut?(what: string): void;
}

/** The nesting limit. Slack's own blocks are about eight levels deep. */
const MAX_DEPTH = 32;
/** Slack's maximum name length. Labels are truncated to it, because every mention repeats the label. */
const MAX_NAME_UNITS = 80;
/** How much of the message's text is searched for a duplicate of an attachment's fallback text. */
const COMPARED_UNITS = 2000;
/** What Slack puts in the text of a message that has only blocks. */
const NO_TEXT: readonly unknown[] = ["This content can't be displayed.", 'This message contains interactive elements.'];
const ENTITIES: Readonly<Record<string, string>> = { '&amp;': '&', '&lt;': '<', '&gt;': '>' };
/** File URLs in a Slack export contain a token that gives access to all of the export's files, so it is removed. */
const TOKEN = /[?&]t=xox[a-z]-[\w-]+/g;
/** A mention or a link. Other words in angle brackets are text. */
const REFERENCE = /<([@#!]|(?=[a-z][a-z\d+.-]*:\/\/|mailto:|tel:))([^<>|]+)(?:\|([^<>]*))?>/gi;
/** Captures a run of `:emoji:` names. The other alternatives skip code, references and URLs, where colons are not emoji. */
const EMOJI_OR_NOT = /```.*?```|`[^`\n]*`|<[^<>|\s]*[|>]|https?:\/\/[^\s>]*|((?::[a-z0-9_+-]+:)+)/gs;
/** Captures Slack's `*bold*`, which would be italics in Markdown. The other alternatives skip code. */
const BOLD_OR_CODE = /```.*?```|`[^`\n]*`|(?<![^\s(_~\u2063])\*([^\s*](?:[^*\n]*[^\s*])?)\*(?![\w*])/gs;
/** Captures Slack's `~strikethrough~`, which has two tildes in Markdown. */
const STRUCK_OR_CODE = /```.*?```|`[^`\n]*`|(?<![^\s(_*\u2063])~([^\s~/](?:[^~\n]*[^\s~])?)~(?![\w~/])/gs;
/**
 * Matches the position between `<!channel>` and a directly adjacent word or link. A space is inserted there, because the
 * resulting `@channel` would otherwise not count as a mention.
 */
const BESIDE_BROADCAST =
  /(?<=[\p{L}\p{N}>])(?=<!(?:channel|everyone|here))|(?<=<!(?:channel|everyone|here)[|@a-z\u2060]{0,11}>)(?=[\p{L}\p{N}<])/gu;
/** Matches the target of a reference to the whole room. `<!all>` is Mattermost's. */
export const BROADCAST = /^(?:channel|everyone|here|all)$/;
const STYLES = { code: '`', strike: '~~', italic: '_', bold: '**' } as const;
/** The fields in which any type of block may have text, in display order. */
const TEXT_KEYS = [
  'title',
  'subtitle',
  'caption',
  'label',
  'name',
  'text',
  'body',
  'description',
  'fields',
  'author_name',
];
/** Block fields that are not displayed: settings, and content that appears only after a click. */
const HIDDEN_KEYS =
  /^(?:style|confirm|fallback|filter|workflow|icon|slack_icon|slack_file|\w+_(?:config|settings|ids))$/;

export function plainMessage(message: unknown, workspace: Workspace = {}): string {
  return withoutTokens(new MessageReader(workspace).message(fieldsOf(message)));
}

export function withoutTokens(text: string): string {
  return text.replace(TOKEN, '');
}

export class MessageReader {
  /** The names for user and channel IDs, collected from mentions in the text. Blocks have only the IDs. */
  private readonly labels = new Map<string, string>();

  constructor(private readonly workspace: Workspace) {}

  message(message: Fields): string {
    const body = this.textAndBlocks(message.text, message.blocks);
    // Fast path: most messages have only a body.
    if (!(message.attachments || message.comment || message.files || message.file)) return body.trim() && body;
    const attachments = listOf(message.attachments).map((one) => this.attachment(fieldsOf(one), body));
    const text = lines(body, attachments);
    // Older Slack exports have a single `file` and a `comment` on it, both of which the message's text usually repeats.
    const comment = this.mrkdwn(fieldsOf(message.comment).comment);
    const files = [...listOf(message.files), ...listOf(message.file)].map((file) => this.file(fieldsOf(file), text));
    return lines(text, covers(text, comment) ? '' : comment, files);
  }

  /** The text of a message that may also have blocks. */
  textBeside(mrkdwn: unknown, blocks: unknown): string {
    return NO_TEXT.includes(mrkdwn) && listOf(blocks).length > 0 ? '' : this.mrkdwn(mrkdwn);
  }

  /** Merges a message's text and blocks without duplication. The text may repeat the blocks, summarize them, or be unrelated. */
  textAndBlocks(mrkdwn: unknown, blocks: unknown): string {
    const text = this.textBeside(mrkdwn, blocks);
    const shown = listOf(blocks).map((block) => ({ block: fieldsOf(block), text: this.block(block, 0) }));
    // Fast path: blocks usually repeat the text exactly.
    if (shown.every((one) => one.text === text && !('rows' in one.block)) && text.trim() !== '') return text;
    const known = wordsOf(text);
    const more = shown.filter((one) => 'rows' in one.block || !covers(text, one.text, known)).map((one) => one.text);
    const all = lines(shown.map((one) => one.text));
    if (text !== '' && more.length === 0) return text;
    return covers(all, text) ? all : lines(text, more);
  }

  // ---- Text with markup -------------------------------------------------------------------------------------------

  mrkdwn(value: unknown): string {
    // Fast path: every pattern below needs one of these characters.
    if (!/[:*~<&]/.test(stringOf(value))) return stringOf(value);
    return unescaped(
      withEmoji(stringOf(value))
        .replace(BOLD_OR_CODE, (whole, bold) => (bold ? `*${whole}*` : whole))
        .replace(STRUCK_OR_CODE, (whole, struck) => (struck ? `~${whole}~` : whole))
        .replace(BESIDE_BROADCAST, ' ')
        .replace(REFERENCE, (_, sign: string, to: string, label = '') => this.reference(sign, to, label)),
    );
  }

  /**
   * Converts the text of a Slack `markdown` block. It is standard Markdown, but has the references and emoji names of
   * Slack's own markup, mrkdwn.
   */
  private markdown(text: string): string {
    const convert = (prose: string) =>
      withEmoji(prose)
        .replace(BESIDE_BROADCAST, ' ')
        .replace(REFERENCE, (whole, sign, to, label = '') =>
          label || (sign && /^(?:subteam\^)?\w+$/.test(to)) ? this.reference(sign, to, label) : whole,
        );
    return mapProse(text, convert);
  }

  private reference(sign: string, to: string, label: string): string {
    if (sign === '') return link(label, to);
    const [kind = '', id = kind, format = '', address] = to.split('^');
    if (kind === 'date') return link(slackTimeOf(id, format) || label || id, address);
    if (label && !BROADCAST.test(id)) this.labels.set(id, label.replace(/^\u2060?[@#]/, '').slice(0, MAX_NAME_UNITS));
    return this.mention(sign === '#' ? '#' : '@', id);
  }

  private mention(sign: '@' | '#', id: unknown): string {
    const key = stringOf(id);
    return sign + (this.workspace.nameOf?.(key) ?? this.labels.get(key) ?? key);
  }

  // ---- Blocks -----------------------------------------------------------------------------------------------------

  /** Converts a block, or any part of one, to text. */
  block(value: unknown, depth: number): string {
    if (depth > MAX_DEPTH) return this.omit('a block that is nested too deeply');
    if (Array.isArray(value)) return lines(value.map((one) => this.block(one, depth + 1)));
    if (typeof value !== 'object') return this.mrkdwn(value);
    const block = fieldsOf(value);
    if (listOf(block.visible_to_user_ids).length > 0) return this.omit('a button that only some people saw');
    const text = this.knownBlock(block, depth + 1) ?? this.anyBlock(block, depth + 1);
    return text !== '' && block.type === 'button' && !block.url ? `[${text}]` : text;
  }

  private knownBlock(block: Fields, depth: number): string | undefined {
    const parts = (list: unknown) => listOf(list).map((one) => this.block(one, depth));
    const inline = () => parts(block.elements).join('');
    if (listOf(block.rows).some(Array.isArray)) {
      const row = (cells: unknown) => parts(cells).map((cell) => cell.trim().replaceAll('\n', ' '));
      return lines(
        this.mrkdwn(block.caption),
        listOf(block.rows).map((cells) => row(cells).join(' | ')),
      );
    }
    switch (block.type) {
      case 'divider':
        return '';
      case 'mrkdwn':
      case 'plain_text':
        return this.mrkdwn(block.text);
      case 'markdown':
        return this.markdown(stringOf(block.text));
      case 'raw_text':
      case 'raw_number':
        return stringOf(block.text ?? block.value);
      case 'context':
      case 'actions':
        return parts(block.elements).filter(Boolean).join(' ');
      case 'rich_text':
        return lines(parts(block.elements));
      case 'rich_text_section':
        return inline().replace(/\n$/, '');
      case 'rich_text_quote':
        return quoted(inline());
      case 'rich_text_preformatted':
        return `\`\`\`${inline()}\`\`\``;
      case 'rich_text_list':
        return listed(parts(block.elements), block);
      case 'text':
        return block.style ? styled(stringOf(block.text), fieldsOf(block.style)) : stringOf(block.text);
      case 'link':
        return link(stringOf(block.text), unescaped(stringOf(block.url)));
      case 'emoji': {
        const tone = block.skin_tone ? `:skin-tone-${stringOf(block.skin_tone)}:` : '';
        return emojiOf(`:${stringOf(block.name)}:${tone}`);
      }
      case 'user':
      case 'canvas_user_mention':
      case 'usergroup':
      case 'team':
      case 'broadcast':
        return this.mention('@', block.user_id ?? block.usergroup_id ?? block.team_id ?? block.range);
      case 'channel':
        return this.mention('#', block.channel_id);
      case 'date': {
        const time = slackTimeOf(stringOf(block.timestamp), stringOf(block.format));
        return link(time || stringOf(block.fallback ?? block.timestamp), block.url);
      }
      case 'color':
        return stringOf(block.value);
      case 'image':
        return lines(this.block(block.title, depth), labelled('image', this.mrkdwn(block.alt_text), block.image_url));
      default:
        return undefined;
    }
  }

  /** The fallback for sections, headers, cards, buttons, charts and future block types: their text fields, then their children. */
  private anyBlock(block: Fields, depth: number): string {
    const isPart = (key: string) =>
      typeof block[key] === 'object' && !TEXT_KEYS.includes(key) && !HIDDEN_KEYS.test(key);
    const parts = [...TEXT_KEYS, ...Object.keys(block).filter(isPart)].map((key) => this.block(block[key], depth));
    const words = lines(parts) || this.mrkdwn(block.alt_text);
    const address = block.url ?? block.title_url ?? block.video_url ?? block.join_url;
    const text = link(typeof block.value === 'number' ? `${words}: ${block.value}` : words, address);
    return text === '' && block.type ? this.omit('a block without words') : text;
  }

  // ---- Attachments and files --------------------------------------------------------------------------------------

  /** Converts a Slack attachment to text. `context` is the text of the message itself, which is used to avoid repeating it. */
  attachment(one: Fields, context: string): string {
    const source = stringOf(one.from_url ?? one.original_url ?? one.app_unfurl_url);
    if (one.is_share || one.is_msg_unfurl) return this.forwarded(one, source);
    if (source !== '' && context.includes('://')) return this.omit('the preview of a link');
    const head = lines(
      this.mrkdwn(one.pretext),
      this.mrkdwn(one.author_name),
      link(this.mrkdwn(one.title), this.mrkdwn(one.title_link)),
    );
    const body = this.bodyOf(one, one.blocks);
    const foot = lines(
      one.image_url ? labelled('image', '', one.image_url) : '',
      this.block({ type: 'actions', elements: listOf(one.actions) }, 0),
      this.mrkdwn(one.footer),
    );
    // `fallback` is Slack's summary of the attachment for notifications, so it is used only if there is no body.
    const fallback = body === '' ? this.mrkdwn(one.fallback) : '';
    return lines(head, body, repeats(fallback, context, lines(head, foot)) ? '' : fallback, foot);
  }

  private bodyOf(attachment: Fields, blocks: unknown): string {
    const fields = listOf(attachment.fields)
      .map(fieldsOf)
      .map(({ title, value }) => named(this.mrkdwn(title), this.mrkdwn(value)));
    const files = listOf(attachment.files).map((file) => this.file(fieldsOf(file), ''));
    return lines(this.textAndBlocks(attachment.text, blocks), fields, files);
  }

  /**
   * Quotes a forwarded or linked message, unless its channel is private. A link to an unknown channel is treated as private,
   * because Slack shows link previews only to readers who have access.
   */
  private forwarded(one: Fields, source: string): string {
    const channel = stringOf(one.channel_id) || /\/archives\/(\w+)/.exec(source)?.[1];
    const mayQuote = !channel || !this.workspace.mayQuote || (this.workspace.mayQuote(channel) ?? one.is_share);
    if (!mayQuote) return this.omit('a message that was quoted from a private channel');
    const blocks = listOf(one.message_blocks).flatMap((part) => listOf(fieldsOf(fieldsOf(part).message).blocks));
    const body = this.bodyOf(one, one.blocks ?? blocks);
    const author = this.mrkdwn(one.author_name ?? one.author_subname);
    return quoted(body === '' ? this.mrkdwn(one.fallback) : named(author, body));
  }

  /** Converts a file in a Slack message to text. Whatever is already in `context`, the text converted so far, is not repeated. */
  private file(file: Fields, context: string): string {
    const name = stringOf(file.name);
    const title = this.mrkdwn(file.title);
    const address = stringOf(file.permalink);
    const label = covers(name, title) ? name : [title, name].filter(Boolean).join(', ');
    // Snippets, emails and posts include a preview of their beginning. A post's preview is HTML.
    const preview = stringOf(file.plain_text ?? file.preview_plain_text ?? file.preview);
    const start = preview.startsWith('<document>') ? this.mrkdwn(preview.replace(/(?:<[^<>]*>)+/g, ' ')) : preview;
    const transcript = stringOf(fieldsOf(fieldsOf(file.transcription).preview).content);
    const comment = this.mrkdwn(fieldsOf(file.initial_comment).comment);
    return lines(
      address !== '' && context.includes(address) ? '' : labelled('file', label || 'gone', address),
      quoted(lines(start, transcript)),
      covers(context, comment) ? '' : comment,
    );
  }

  private omit(what: string): string {
    this.workspace.leaveOut?.(what);
    return '';
  }
}

// ---- Plain text ---------------------------------------------------------------------------------------------------

function withEmoji(text: string): string {
  return text.replace(EMOJI_OR_NOT, (whole, names: string | undefined, at: number) => {
    // Colons inside a word, as in `std::thread::id` or `10:100:5`, are not emoji. The end marker of an answer that is
    // still being streamed counts as part of a word, because the word may continue.
    const isInWord = /^[\w:][\w:\u2060]$/.test(`${text[at - 1] ?? ''}${text[at + whole.length] ?? ''}`);
    return names === undefined || isInWord ? whole : emojiOf(names);
  });
}

function unescaped(text: string): string {
  return text.replace(/&(?:amp|lt|gt);/g, (entity) => ENTITIES[entity] as string);
}

function quoted(text: string): string {
  return text.trim() === '' ? '' : `> ${text.trim().replaceAll('\n', '\n> ')}`;
}

function styled(text: string, style: Fields): string {
  const marks = Object.entries(STYLES).flatMap(([name, mark]) => (style[name] ? [mark] : []));
  // Mark each line separately, because Synod's Markdown ends every style at the end of the line.
  return text.replace(/\S(?:.*\S)?/g, (words) => marks.reduce((inner, mark) => mark + inner + mark, words));
}

function listed(items: readonly string[], { style, indent, offset }: Fields): string {
  const margin = '  '.repeat(Math.min(countOf(indent), MAX_DEPTH));
  const mark = (at: number) => (style === 'ordered' ? `${countOf(offset) + at + 1}.` : '•');
  return items.map((item, at) => `${margin}${mark(at)} ${item}`).join('\n');
}

/** Whether an attachment's `fallback` summary only repeats the message's text (`context`) and the attachment's `shown` parts. */
export function repeats(fallback: string, context: string, shown: string): boolean {
  return covers(lines(context.slice(0, COMPARED_UNITS), shown), fallback);
}

/** Whether `text` contains all words of `other` in the same order, ignoring markup. */
export function covers(text: string, other: string, wordsOfText?: readonly string[]): boolean {
  const words = wordsOf(other);
  if (words.length === 0) return text.includes(other.trim());
  const known = wordsOfText ?? wordsOf(text);
  let at = 0;
  return words.every((word) => {
    at = known.indexOf(word, at) + 1;
    return at > 0;
  });
}

/** Splits a text into words, emoji and the `@` of mentions. Drops list numbers and style marks, in which a message's text and blocks may differ. */
function wordsOf(text: string): readonly string[] {
  const bare = text.replace(/^[ >]*(?:\d+|[a-z]|[ivx]+)\. |[`*_~]/gm, '');
  return bare.match(/[\p{L}\p{N}]+|\p{Extended_Pictographic}|\p{RI}|(?<![\w\u2060])@/gu) ?? [];
}

function countOf(value: unknown): number {
  return typeof value === 'number' && value > 0 ? Math.floor(value) : 0;
}
