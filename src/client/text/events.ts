/** Events in words, for the window and for `--plain`. Text of others is made harmless for a terminal. */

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
  const losses = lost === 0 ? 'nothing lost' : `${counted(lost, 'line')} lost`;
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
  line: MessageEvent,
  ignored: readonly string[] = [],
  answered?: MessageEvent,
  shown = inertLine,
): string {
  const { time, nick, nickNow = nick, action, notice, target } = line;
  const text =
    target === undefined ? shownText(line) : `[re ${quotation(target, answered, ignored)}] ${shownText(line)}`;
  const who = inertLine(nickNow) + botMark(line);
  const badges = badgesFor(line, ignored).map(({ label }) => ` [${inertLine(label)}]`);
  const said = `${action ? `* ${who}` : notice ? `-${who}-` : `<${who}>`} ${shown(text)}`;
  return `${clockOf(time)} ${whereOf(line)} ${said}${badges.join('')}`;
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
  const link = file && !text.includes(file.id) ? ` (${formatFile(file, text)}) ${file.url ?? ''}`.trimEnd() : '';
  return `${text}${edited ? ' (edited)' : ''}${link}`;
}

/** The start of a line that is answered, on one line. @param line undefined: it is not at hand */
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

/** How far the servers are with what the person has deleted. */
export function erasedText({ erased, servers }: ErasedEvent): string {
  const rest = erased < servers ? '; the others erase it as soon as they can' : '';
  return `what you deleted is erased on ${erased} of ${counted(servers, 'server')}${rest}`;
}

/** A line for a list of many. */
function shortened(line: MessageEvent): MessageEvent {
  const short = folded(line.text);
  return short ? { ...line, text: `${short.start} … (${short.rest})` } : line;
}

/** A thread, each line with its number and date. */
export function threadLines({ room, lines, more }: ThreadEvent, ignored: readonly string[]): readonly string[] {
  const head = `a thread in ${roomLabel(room)}: ${counted(lines.length, 'line')}${more ? ', and more' : ''}`;
  const rows = withoutIgnored(ignored, lines).map((line) => {
    const { index, time, nick, nickNow = nick, target } = line;
    const isOfFirst = target === undefined || target === lines[0]?.index;
    return `  #${index} ${dateOf(time)} ${clockOf(time)} ${inertLine(`<${nickNow}${botMark(line)}> ${isOfFirst ? '' : `[re #${target}] `}${shownText(shortened(line))}`)}`;
  });
  return [inertLine(head), ...rows];
}

/** What somebody did, such as joining a room, in words. */
export function eventText(event: RoomEvent): string {
  const { event: kind, nick, text } = event;
  if (kind === 'away') return inertLine(`${nick} is away: ${text}`);
  if (kind === 'online' || kind === 'offline') return inertLine(`${nick} is ${kind === 'online' ? 'here' : kind}`);
  return inertLine(formatEvent(kind, event));
}

/** What the link of an invitation does. */
export function formatInvitation({ what, nick }: Pick<InvitedEvent, 'what' | 'nick'>): string {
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
  return [formatInvitation(invited), link, ...(what === 'invite' ? [`or, with a key file: ${byCode}`] : [])];
}

/** Says that lines were not delivered. */
export function missingText({ room, after, before, missing }: DiscontinuityEvent): string {
  const [are, them] = missing === 1 ? ['is', 'it'] : ['are', 'them'];
  const where = `between lines ${after} and ${before}`;
  return `${counted(missing, 'line')} of ${roomLabel(room)} ${are} missing ${where}, though the log has ${them}`;
}

/** How much a search has found, and what it has not looked at. @param shown how many of its lines are not of ignored nicks */
export function formatFound({ room, text, lines, before, indexed }: Omit<FoundEvent, 'type'>, shown: number): string {
  const many = shown === 0 ? 'no line' : counted(shown, 'line');
  const rest = [
    before > 0 && ', and maybe earlier ones',
    lines.length > shown && `; ${counted(lines.length - shown, 'line')} of ignored nicks`,
  ];
  const partial =
    indexed === undefined ? '' : `the index is only ${indexed} % built, so the latest lines are left out: `;
  return inertLine(`${partial}${many}${room && ` in ${roomLabel(room)}`} for ${text}${rest.filter(Boolean).join('')}`);
}

/** A found line around its first match, on one line and safe to print. The parts at odd places are matches. */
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
  return parts.map((part) => inertLine(part.toWellFormed().replace(/\s+/g, ' ')));
}

/** A found line with its date. @param mark what becomes of a match */
export function foundLine(line: FoundLine, mark = (match: string) => `«${match}»`): string {
  const text = foundParts(line).map((part, at) => (at % 2 === 1 ? mark(part) : part));
  return `${dateOf(line.time)} ${clockOf(line.time)} ${whereOf(line)} <${inertLine(line.nickNow ?? line.nick)}${botMark(line)}> ${text.join('')}`;
}

/** What a search has found. Lines of ignored people are only counted. */
export function foundLines(found: FoundEvent, ignored: readonly string[]): readonly string[] {
  const lines = withoutIgnored(ignored, found.lines);
  // The positions can be used with /why.
  return [formatFound(found, lines.length), ...lines.map((line) => `  ${line.position}: ${foundLine(line)}`)];
}

/** The name and the size of a file. @param text of its line: the name is not said twice */
export function formatFile({ name, bytes }: Attachment, text = ''): string {
  return `${name === text ? '' : `${name}, `}${formatBytes(bytes)}`;
}

export function auditLines({ lines }: HistoryEvent): readonly string[] {
  const head = lines.length === 0 ? 'operators have done nothing yet' : 'what operators did';
  const rows = lines.map(
    ({ time, nick, text }) => `  ${dateOf(time)} ${clockOf(time)} ${inertLine(nick)} ${inertLine(text)}`,
  );
  return [head, ...rows];
}

/** A line with its date. */
export function datedLine(line: MessageEvent): string {
  return `${dateOf(line.time)} ${messageLine(line)}`;
}

/** The answer to a query, such as `/names`. */
export function answerLines(answer: AnswerEvent): readonly string[] {
  const formatTime = (time: number, withClock = false) => (withClock ? `${dateOf(time)} ${clockOf(time)}` : dateOf(time));
  return formatQueryResult(answer, answer.name, formatTime).map(inertLine);
}

/** What waits for the person. */
export function inboxLines({ conversations, lines }: InboxEvent, ignored: readonly string[]): readonly string[] {
  const waiting = conversations.filter(({ room }) => !isIgnored(ignored, room.slice(1)));
  const rows = [
    ...waiting.map(({ room, unread }) => `${inertLine(room)}: ${counted(unread, 'unread line')}`),
    ...withoutIgnored(ignored, lines).map(
      (line) =>
        `${line.unread ? 'unread: ' : ''}${dateOf(line.time)} ${clockOf(line.time)} ${whereOf(line)} ${inertLine(quotation(line.index, line))}`,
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
