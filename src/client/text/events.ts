/** Events in words, for the window and for `--plain`. Text of others is made harmless for a terminal. */

import type { Attachment } from '../../chat/attachments';
import { wordsOf } from '../../chat/kinds';
import { isConversation, roomLabel } from '../../chat/names';
import { answerWords } from '../../chat/queries';
import { clipped } from '../../chat/text';
import { counted, formatBytes } from '../../lib/format';
import type {
  AnswerEvent,
  DiscontinuityEvent,
  ErasedEvent,
  FoundEvent,
  FoundMessage,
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
import { inertLine, inertWithTabs } from './sanitize';

/** The longest quotation, in UTF-16 units. */
const QUOTED_UNITS = 60;
/** How much of a found line is shown, and how much of that before the first match. */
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
  const losses = lost === 0 ? 'nothing lost' : `${counted(lost, 'message')} lost`;
  const again = [...(resent > 0 ? [`${resent} sent again`] : []), ...(doubled > 0 ? [`${doubled} posted twice`] : [])];
  return `${why}, ${where}; ${[losses, ...again].join(', ')}`;
}

/** What happened in a room, with the time of day. Only a block of code takes more than one line. @param answered the line that it answers, if that is known */
export function logLine(
  event: MessageEvent | RoomEvent,
  ignored: readonly string[] = [],
  answered?: MessageEvent,
): string {
  if (event.type === 'message')
    return messageLine(event, ignored, answered, hasCodeBlock(event.text) ? withMargin : inertLine);
  return `${clockOf(event.time)} ${whereOf(event)} ${eventText(event)}`;
}

/** Further lines get a mark, so that none can pass for another message. */
function withMargin(text: string): string {
  return inertWithTabs(text).replaceAll('\n', '\n| ');
}

function whereOf({ room }: { readonly room: string }): string {
  return isConversation(room) ? `(${inertLine(room)})` : `#${inertLine(room)}`;
}

function messageLine(
  message: MessageEvent,
  ignored: readonly string[] = [],
  answered?: MessageEvent,
  shown = inertLine,
): string {
  const { time, nick, nickNow = nick, action, notice, target } = message;
  const text =
    target === undefined ? shownText(message) : `[re ${quotation(target, answered, ignored)}] ${shownText(message)}`;
  const who = inertLine(nickNow) + botMark(message);
  const badges = badgesFor(message, ignored).map(({ label }) => ` [${inertLine(label)}]`);
  const said = `${action ? `* ${who}` : notice ? `-${who}-` : `<${who}>`} ${shown(text)}`;
  return `${clockOf(time)} ${whereOf(message)} ${said}${badges.join('')}`;
}

/** Stands behind the nick of a bot or a hook. */
export function botMark({ bot }: Pick<MessageEvent, 'bot'>): string {
  return bot ? ' (bot)' : '';
}

/** The text of a line, whether it was edited or deleted, and its file. */
export function shownText({
  text,
  edited,
  deleted,
  file,
}: Pick<MessageEvent, 'text' | 'edited' | 'deleted' | 'file'>): string {
  if (deleted) return '(deleted)';
  // An IRC client posts a file by its link.
  const link = file && !text.includes(file.id) ? ` (${fileWords(file, text)}) ${file.url ?? ''}`.trimEnd() : '';
  return `${text}${edited ? ' (edited)' : ''}${link}`;
}

/** The start of a line that is answered, on one line. @param line undefined: it is not at hand */
export function quotation(index: number, message: MessageEvent | undefined, ignored: readonly string[] = []): string {
  if (!message || isIgnored(ignored, message.nick)) return `message ${index}`;
  const text = message.deleted
    ? shownText(message)
    : clipped(
        message.text
          .slice(0, 4 * QUOTED_UNITS)
          .replace(/(\s|`{3,}(\w+\n)?)+/g, ' ')
          .trim(),
        QUOTED_UNITS,
      );
  return `${message.nickNow ?? message.nick}: ${text}`;
}

/** How far the servers are with what the person has deleted. */
export function erasedText({ erased, servers }: ErasedEvent): string {
  const rest = erased < servers ? '; the others erase it as soon as they can' : '';
  return `what you deleted is erased on ${erased} of ${counted(servers, 'server')}${rest}`;
}

/** A line for a list of many. */
function shortened(message: MessageEvent): MessageEvent {
  const short = folded(message.text);
  return short ? { ...message, text: `${short.start} … (${short.rest})` } : message;
}

/** A thread, each line with its number and date. */
export function threadLines({ room, messages, more }: ThreadEvent, ignored: readonly string[]): readonly string[] {
  const head = `a thread in ${roomLabel(room)}: ${counted(messages.length, 'message')}${more ? ', and more' : ''}`;
  const rows = withoutIgnored(ignored, messages).map((message) => {
    const { index, time, nick, nickNow = nick, target } = message;
    const isOfFirst = target === undefined || target === messages[0]?.index;
    return `  #${index} ${dateOf(time)} ${clockOf(time)} ${inertLine(`<${nickNow}${botMark(message)}> ${isOfFirst ? '' : `[re #${target}] `}${shownText(shortened(message))}`)}`;
  });
  return [inertLine(head), ...rows];
}

/** What somebody did, such as joining a room, in words. */
export function eventText(event: RoomEvent): string {
  const { event: kind, nick, text } = event;
  if (kind === 'away') return inertLine(`${nick} is away: ${text}`);
  if (kind === 'online' || kind === 'offline') return inertLine(`${nick} is ${kind === 'online' ? 'here' : kind}`);
  return inertLine(wordsOf(kind, event));
}

/** What the link of an invitation does. */
export function invitationWords({ what, nick }: Pick<InvitedEvent, 'what' | 'nick'>): string {
  const works = `it works once, within ${what === 'invite' ? 'ten minutes' : 'a week'}, in a browser or as synod chat LINK`;
  const ended = what === 'recover' ? `all devices and passwords of ${nick} have stopped working; ` : '';
  return inertLine(`${ended}whoever uses this link is ${what === 'invite' ? 'you' : nick}; ${works}`);
}

/** What to do with a new code. What has to be copied is on a line of its own. */
export function invitationLines(invited: InvitedEvent): readonly string[] {
  const { what, nick, code, link, token } = invited;
  if (token) return [inertLine(`whoever has this token is ${nick}; it is shown only now`), token];
  if (what === 'add-hook')
    return [inertLine(`what is sent to this address is posted as ${nick}; it is shown only now`), link ?? ''];
  if (what === 'add-password') return [`log in to IRC as ${nick} with this password; it is shown only now`, code];
  const byCode = `synod chat --join ${code}`;
  if (link === undefined)
    return [`${byCode} on the new device, within ${what === 'invite' ? 'ten minutes' : 'a week'}`];
  return [invitationWords(invited), link, ...(what === 'invite' ? [`or, with a key file: ${byCode}`] : [])];
}

/** Says that lines were not delivered. */
export function missingText({ room, after, before, missing }: DiscontinuityEvent): string {
  const [are, them] = missing === 1 ? ['is', 'it'] : ['are', 'them'];
  const where = `between messages ${after} and ${before}`;
  return `${counted(missing, 'message')} of ${roomLabel(room)} ${are} missing ${where}, though the log has ${them}`;
}

/** How much a search has found, and what it has not looked at. @param shown how many of its lines are not of ignored nicks */
export function foundWords({ room, text, messages, before, indexed }: Omit<FoundEvent, 'type'>, shown: number): string {
  const many = shown === 0 ? 'no message' : counted(shown, 'message');
  const rest = [
    before > 0 && ', and maybe earlier ones',
    messages.length > shown && `; ${counted(messages.length - shown, 'message')} of ignored nicks`,
  ];
  const partial =
    indexed === undefined ? '' : `the index is only ${indexed} % built, so the latest messages are left out: `;
  return inertLine(`${partial}${many}${room && ` in ${roomLabel(room)}`} for ${text}${rest.filter(Boolean).join('')}`);
}

/** A found line around its first match, on one line and safe to print. The parts at odd places are matches. */
export function foundParts({ text, matches, file }: FoundMessage, unitsBefore = EXCERPT_BEFORE): readonly string[] {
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
  parts[parts.length - 1] += `${end < text.length ? '…' : ''}${file ? ` [${fileWords(file, text)}]` : ''}`;
  return parts.map((part) => inertLine(part.toWellFormed().replace(/\s+/g, ' ')));
}

/** A found line with its date. @param mark what becomes of a match */
export function foundLine(message: FoundMessage, mark = (match: string) => `«${match}»`): string {
  const text = foundParts(message).map((part, at) => (at % 2 === 1 ? mark(part) : part));
  return `${dateOf(message.time)} ${clockOf(message.time)} ${whereOf(message)} <${inertLine(message.nickNow ?? message.nick)}${botMark(message)}> ${text.join('')}`;
}

/** What a search has found. Lines of ignored people are only counted. */
export function foundLines(found: FoundEvent, ignored: readonly string[]): readonly string[] {
  const messages = withoutIgnored(ignored, found.messages);
  // The positions can be used with /why.
  return [foundWords(found, messages.length), ...messages.map((message) => `  ${message.position}: ${foundLine(message)}`)];
}

/** The name and the size of a file. @param text of its line: the name is not said twice */
export function fileWords({ name, bytes }: Attachment, text = ''): string {
  return `${name === text ? '' : `${name}, `}${formatBytes(bytes)}`;
}

export function auditLines({ messages }: HistoryEvent): readonly string[] {
  const head = messages.length === 0 ? 'operators have done nothing yet' : 'what operators did';
  const rows = messages.map(
    ({ time, nick, text }) => `  ${dateOf(time)} ${clockOf(time)} ${inertLine(nick)} ${inertLine(text)}`,
  );
  return [head, ...rows];
}

/** A line with its date. */
export function datedLine(message: MessageEvent): string {
  return `${dateOf(message.time)} ${messageLine(message)}`;
}

/** The answer to a query, such as `/names`. */
export function answerLines(answer: AnswerEvent): readonly string[] {
  const inWords = (time: number, withClock = false) => (withClock ? `${dateOf(time)} ${clockOf(time)}` : dateOf(time));
  return answerWords(answer, answer.name, inWords).map(inertLine);
}

/** What waits for the person. */
export function inboxLines({ conversations, messages }: InboxEvent, ignored: readonly string[]): readonly string[] {
  const waiting = conversations.filter(({ room }) => !isIgnored(ignored, room.slice(1)));
  const rows = [
    ...waiting.map(({ room, unread }) => `${inertLine(room)}: ${counted(unread, 'unread message')}`),
    ...withoutIgnored(ignored, messages).map(
      (message) =>
        `${message.unread ? 'unread: ' : ''}${dateOf(message.time)} ${clockOf(message.time)} ${whereOf(message)} ${inertLine(quotation(message.index, message))}`,
    ),
  ];
  return rows.length === 0
    ? ['no mentions, and no unread conversations']
    : ['mentions and unread conversations', ...rows.map((row) => `  ${row}`)];
}

/**
 * Which of so many colours a nick has. That follows from the nick, unless somebody who came earlier has that colour.
 * @param nicks of the people in the room, in the order of joining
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
