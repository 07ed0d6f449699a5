/** Formats events as text, for the terminal UI and `--plain`. Untrusted text is sanitized for the terminal. */

import type { Attachment } from '../../chat/attachments';
import { formatEvent } from '../../chat/kinds';
import { isConversation, roomLabel } from '../../chat/names';
import { formatQueryResult } from '../../chat/queries';
import { clipped } from '../../chat/text';
import { counted, formatBytes } from '../../lib/format';
import type {
  AnswerEvent,
  DiscontinuityEvent,
  ErasedEvent,
  FoundEvent,
  FoundLine,
  HistoryEvent,
  InboxEvent,
  InvitedEvent,
  MessageEvent,
  OutageEvent,
  RoomEvent,
  ThreadEvent,
} from '../session/events';
import { hasCodeBlock } from './code';
import { clockOf, dateOf } from './dates';
import { folded } from './folding';
import { badgesFor, isIgnored, withoutIgnored } from './relevance';
import { sanitizeLine, sanitizeWithTabs } from './sanitize';

/** The longest quotation, in UTF-16 units. */
const QUOTED_UNITS = 60;
/** Length of a search result's excerpt, and how much of it precedes the first match, in UTF-16 units. */
const EXCERPT_UNITS = 240;
const EXCERPT_BEFORE = 60;

/** The summary of an outage. */
export function outageText({ reason, from, to, afterMs, lost, resent, doubled }: OutageEvent): string {
  const why = {
    lost: `server ${from} failed`,
    left: `server ${from} was stopped`,
    differed: `server ${from} had a different history than the others`,
    'cannot-serve': `server ${from} could not serve`,
    'too-slow': 'this client read too slowly',
    connection: 'the connection to the balancer broke',
    moved: `moved away from server ${from}`,
  }[reason];
  const where = `${from === to ? 'back' : 'now'} on server ${to} after ${(afterMs / 1000).toFixed(2)} s`;
  const losses = lost === 0 ? 'nothing lost' : `${counted(lost, 'line')} lost`;
  const again = [...(resent > 0 ? [`${resent} sent again`] : []), ...(doubled > 0 ? [`${doubled} posted twice`] : [])];
  return `${why}, ${where}; ${[losses, ...again].join(', ')}`;
}

/** Formats a message or event with its time, on one line unless it has a code block. @param answered a reply's parent, if known */
export function logLine(
  event: MessageEvent | RoomEvent,
  ignored: readonly string[] = [],
  answered?: MessageEvent,
): string {
  if (event.type === 'message')
    return messageLine(event, ignored, answered, hasCodeBlock(event.text) ? withMargin : sanitizeLine);
  return `${clockOf(event.time)} ${whereOf(event)} ${eventText(event)}`;
}

/** Prefixes continuation lines with `| `, so that they cannot be mistaken for, or forge, another message. */
function withMargin(text: string): string {
  return sanitizeWithTabs(text).replaceAll('\n', '\n| ');
}

function whereOf({ room }: { readonly room: string }): string {
  return isConversation(room) ? `(${sanitizeLine(room)})` : `#${sanitizeLine(room)}`;
}

function messageLine(
  line: MessageEvent,
  ignored: readonly string[] = [],
  answered?: MessageEvent,
  shown = sanitizeLine,
): string {
  const { time, nick, nickNow = nick, action, notice, target } = line;
  const text =
    target === undefined ? shownText(line) : `[re ${quotation(target, answered, ignored)}] ${shownText(line)}`;
  const who = sanitizeLine(nickNow) + botMark(line);
  const badges = badgesFor(line, ignored).map(({ label }) => ` [${sanitizeLine(label)}]`);
  const said = `${action ? `* ${who}` : notice ? `-${who}-` : `<${who}>`} ${shown(text)}`;
  return `${clockOf(time)} ${whereOf(line)} ${said}${badges.join('')}`;
}

/** The suffix after the nick of a bot or a webhook. */
export function botMark({ bot }: Pick<MessageEvent, 'bot'>): string {
  return bot ? ' (bot)' : '';
}

/** A message's text for display, with a note if it was edited or deleted, and with its file. */
export function shownText({
  text,
  edited,
  deleted,
  file,
}: Pick<MessageEvent, 'text' | 'edited' | 'deleted' | 'file'>): string {
  if (deleted) return '(deleted)';
  // Omit the file's link if the text already contains it, as it does when an IRC client posts a file.
  const link = file && !text.includes(file.id) ? ` (${formatFile(file, text)}) ${file.url ?? ''}`.trimEnd() : '';
  return `${text}${edited ? ' (edited)' : ''}${link}`;
}

/** A one-line excerpt of the message that a reply refers to. The message is undefined if it is not loaded. */
export function quotation(index: number, line: MessageEvent | undefined, ignored: readonly string[] = []): string {
  if (!line || isIgnored(ignored, line.nick)) return `line ${index}`;
  const text = line.deleted
    ? shownText(line)
    : clipped(
        line.text
          .slice(0, 4 * QUOTED_UNITS)
          .replace(/(\s|`{3,}(\w+\n)?)+/g, ' ')
          .trim(),
        QUOTED_UNITS,
      );
  return `${line.nickNow ?? line.nick}: ${text}`;
}

/** Reports on how many servers the user's deletions have been erased from disk. */
export function erasedText({ erased, servers }: ErasedEvent): string {
  const rest = erased < servers ? '; the others erase it as soon as they can' : '';
  return `what you deleted is erased on ${erased} of ${counted(servers, 'server')}${rest}`;
}

/** Truncates a long message for display in a list. */
function shortened(line: MessageEvent): MessageEvent {
  const short = folded(line.text);
  return short ? { ...line, text: `${short.start} … (${short.rest})` } : line;
}

/** Formats a thread, each message with its index and date. */
export function threadLines({ room, lines, more }: ThreadEvent, ignored: readonly string[]): readonly string[] {
  const head = `a thread in ${roomLabel(room)}: ${counted(lines.length, 'line')}${more ? ', and more' : ''}`;
  const rows = withoutIgnored(ignored, lines).map((line) => {
    const { index, time, nick, nickNow = nick, target } = line;
    const isOfFirst = target === undefined || target === lines[0]?.index;
    return `  #${index} ${dateOf(time)} ${clockOf(time)} ${sanitizeLine(`<${nickNow}${botMark(line)}> ${isOfFirst ? '' : `[re #${target}] `}${shownText(shortened(line))}`)}`;
  });
  return [sanitizeLine(head), ...rows];
}

/** Formats a room event, such as a join, as a sentence. */
export function eventText(event: RoomEvent): string {
  const { event: kind, nick, text } = event;
  if (kind === 'away') return sanitizeLine(`${nick} is away: ${text}`);
  if (kind === 'online' || kind === 'offline') return sanitizeLine(`${nick} is ${kind === 'online' ? 'here' : kind}`);
  return sanitizeLine(formatEvent(kind, event));
}

/** The explanation shown with an invitation link. */
export function formatInvitation({ what, nick }: Pick<InvitedEvent, 'what' | 'nick'>): string {
  const works = `it works once, within ${what === 'invite' ? 'ten minutes' : 'a week'}, in a browser or as synod chat LINK`;
  const ended = what === 'recover' ? `all devices and passwords of ${nick} have stopped working; ` : '';
  return sanitizeLine(`${ended}whoever uses this link is ${what === 'invite' ? 'you' : nick}; ${works}`);
}

/** The instructions shown with a new code, link or token. Whatever the user must copy is on a line of its own. */
export function invitationLines(invited: InvitedEvent): readonly string[] {
  const { what, nick, code, link, token } = invited;
  if (token) return [sanitizeLine(`whoever has this token is ${nick}; it is shown only now`), token];
  if (what === 'add-webhook')
    return [sanitizeLine(`what is sent to this address is posted as ${nick}; it is shown only now`), link ?? ''];
  if (what === 'add-password') return [`log in to IRC as ${nick} with this password; it is shown only now`, code];
  const byCode = `synod chat --join ${code}`;
  if (link === undefined)
    return [`${byCode} on the new device, within ${what === 'invite' ? 'ten minutes' : 'a week'}`];
  return [formatInvitation(invited), link, ...(what === 'invite' ? [`or, with a key file: ${byCode}`] : [])];
}

/** The error text for messages that were skipped in delivery. */
export function missingText({ room, after, before, missing }: DiscontinuityEvent): string {
  const [are, them] = missing === 1 ? ['is', 'it'] : ['are', 'them'];
  const where = `between lines ${after} and ${before}`;
  return `${counted(missing, 'line')} of ${roomLabel(room)} ${are} missing ${where}, though the log has ${them}`;
}

/** The headline of search results: their count, and what was not searched. @param shown the count without ignored people */
export function formatFound({ room, text, lines, before, indexed }: Omit<FoundEvent, 'type'>, shown: number): string {
  const many = shown === 0 ? 'no line' : counted(shown, 'line');
  const rest = [
    before > 0 && ', and maybe earlier ones',
    lines.length > shown && `; ${counted(lines.length - shown, 'line')} of ignored nicks`,
  ];
  const partial =
    indexed === undefined ? '' : `the index is only ${indexed} % built, so the latest lines are left out: `;
  return sanitizeLine(`${partial}${many}${room && ` in ${roomLabel(room)}`} for ${text}${rest.filter(Boolean).join('')}`);
}

/** A sanitized one-line excerpt of a search result around its first match, in parts. Those at odd indexes are the matches. */
export function foundParts({ text, matches, file }: FoundLine, unitsBefore = EXCERPT_BEFORE): readonly string[] {
  const first = Math.max(0, (matches[0]?.[0] ?? 0) - unitsBefore);
  const start = first === 0 ? 0 : first + text.slice(first, first + unitsBefore).indexOf(' ') + 1;
  const end = start + EXCERPT_UNITS;
  const cuts = [
    start,
    ...matches
      .filter(([from]) => from < end)
      .flat()
      .map((at) => Math.min(at, end)),
    end,
  ];
  const parts = cuts.slice(1).map((to, at) => text.slice(cuts[at], to));
  if (start > 0) parts[0] = `…${parts[0]}`;
  parts[parts.length - 1] += `${end < text.length ? '…' : ''}${file ? ` [${formatFile(file, text)}]` : ''}`;
  return parts.map((part) => sanitizeLine(part.toWellFormed().replace(/\s+/g, ' ')));
}

/** Formats a search result with its date. @param mark highlights a match */
export function foundLine(line: FoundLine, mark = (match: string) => `«${match}»`): string {
  const text = foundParts(line).map((part, at) => (at % 2 === 1 ? mark(part) : part));
  return `${dateOf(line.time)} ${clockOf(line.time)} ${whereOf(line)} <${sanitizeLine(line.nickNow ?? line.nick)}${botMark(line)}> ${text.join('')}`;
}

/** Formats search results. Messages from ignored people are counted but not shown. */
export function foundLines(found: FoundEvent, ignored: readonly string[]): readonly string[] {
  const lines = withoutIgnored(ignored, found.lines);
  // Each result starts with its log position, which the user can pass to /why.
  return [formatFound(found, lines.length), ...lines.map((line) => `  ${line.position}: ${foundLine(line)}`)];
}

/** Formats a file's name and size. @param text the message's text; the name is omitted if it is the same */
export function formatFile({ name, bytes }: Attachment, text = ''): string {
  return `${name === text ? '' : `${name}, `}${formatBytes(bytes)}`;
}

export function auditLines({ lines }: HistoryEvent): readonly string[] {
  const head = lines.length === 0 ? 'admins have done nothing yet' : 'what admins did';
  const rows = lines.map(
    ({ time, nick, text }) => `  ${dateOf(time)} ${clockOf(time)} ${sanitizeLine(nick)} ${sanitizeLine(text)}`,
  );
  return [head, ...rows];
}

/** Formats a message with its date. */
export function datedLine(line: MessageEvent): string {
  return `${dateOf(line.time)} ${messageLine(line)}`;
}

/** The answer to a query, such as `/names`. */
export function answerLines(answer: AnswerEvent): readonly string[] {
  const formatTime = (time: number, withClock = false) => (withClock ? `${dateOf(time)} ${clockOf(time)}` : dateOf(time));
  return formatQueryResult(answer, answer.name, formatTime).map(sanitizeLine);
}

/** Formats the inbox: unread direct conversations, then mentions. */
export function inboxLines({ conversations, lines }: InboxEvent, ignored: readonly string[]): readonly string[] {
  const waiting = conversations.filter(({ room }) => !isIgnored(ignored, room.slice(1)));
  const rows = [
    ...waiting.map(({ room, unread }) => `${sanitizeLine(room)}: ${counted(unread, 'unread line')}`),
    ...withoutIgnored(ignored, lines).map(
      (line) =>
        `${line.unread ? 'unread: ' : ''}${dateOf(line.time)} ${clockOf(line.time)} ${whereOf(line)} ${sanitizeLine(quotation(line.index, line))}`,
    ),
  ];
  return rows.length === 0
    ? ['no mentions, and no unread conversations']
    : ['mentions and unread conversations', ...rows.map((row) => `  ${row}`)];
}

/**
 * Picks a nick's colour by hashing the nick. If an earlier member of the room has that colour, the next free one is used.
 * @param nicks the room's members, in the order of joining
 */
export function colourNumber(nick: string, nicks: readonly string[], colours: number): number {
  const taken = new Set<number>();
  const freeFor = (one: string) => {
    let colour = hashOf(one) % colours;
    while (taken.has(colour)) colour = (colour + 1) % colours;
    return colour;
  };
  for (const one of nicks.slice(0, colours)) {
    if (one.toLowerCase() === nick.toLowerCase()) return freeFor(one);
    taken.add(freeFor(one));
  }
  return hashOf(nick) % colours;
}

function hashOf(nick: string): number {
  let hash = 0;
  for (const character of nick.toLowerCase()) hash = (hash * 31 + (character.codePointAt(0) ?? 0)) >>> 0;
  return hash;
}
