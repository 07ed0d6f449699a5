/** Events in words, for the window and for `--plain`. Text of others is made harmless for a terminal. */

import { wordsOf } from '../../chat/kinds';
import { isConversation, roomLabel } from '../../chat/names';
import { answerWords } from '../../chat/queries';
import { counted } from '../../lib/format';
import type {
  AnswerEvent,
  DiscontinuityEvent,
  FoundEvent,
  HistoryEvent,
  InvitedEvent,
  MessageEvent,
  OutageEvent,
  RoomEvent,
} from '../session/events';
import { clockOf, dateOf } from './dates';
import { inertLine } from './inert';
import { badgesFor, withoutIgnored } from './relevance';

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

/** What happened in a room, on one line with the time of day. */
export function logLine(event: MessageEvent | RoomEvent, ignored: readonly string[] = []): string {
  if (event.type === 'message') return messageLine(event, ignored);
  return `${clockOf(event.time)} ${whereOf(event)} ${eventText(event)}`;
}

function whereOf({ room }: { readonly room: string }): string {
  return isConversation(room) ? `(${inertLine(room)})` : `#${inertLine(room)}`;
}

function messageLine(line: MessageEvent, ignored: readonly string[] = []): string {
  const { time, nick, nickNow = nick, text, action, notice } = line;
  const who = inertLine(nickNow);
  const badges = badgesFor(line, ignored).map(({ label }) => ` [${inertLine(label)}]`);
  const said = `${action ? `* ${who}` : notice ? `-${who}-` : `<${who}>`} ${inertLine(text)}`;
  return `${clockOf(time)} ${whereOf(line)} ${said}${badges.join('')}`;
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
  const { what, nick, code, link } = invited;
  if (what === 'add-password') return [`log in to IRC as ${nick} with this password; it is shown only now`, code];
  const byCode = `synod chat --join ${code}`;
  if (link === undefined)
    return [`${byCode} on the new device, within ${what === 'invite' ? 'ten minutes' : 'a week'}`];
  return [invitationWords(invited), link, ...(what === 'invite' ? [`or, with a key file: ${byCode}`] : [])];
}

/** Says that lines were not delivered. */
export function missingText({ room, after, before, missing }: DiscontinuityEvent): string {
  const [are, them] = missing === 1 ? ['is', 'it'] : ['are', 'them'];
  const where = `between lines ${after} and ${before}`;
  return `${counted(missing, 'line')} of ${roomLabel(room)} ${are} missing ${where}, though the log has ${them}`;
}

/** What a search found, each line with its date. Lines of ignored people are only counted. */
export function foundLines(found: FoundEvent, ignored: readonly string[]): readonly string[] {
  const { room, text, before } = found;
  const lines = withoutIgnored(ignored, found.lines);
  const many = lines.length === 0 ? 'no line' : counted(lines.length, 'line');
  const hidden = found.lines.length - lines.length;
  const rest = [
    before > 0 && ', and maybe earlier ones',
    hidden > 0 && `; ${counted(hidden, 'line')} of ignored nicks`,
  ];
  const head = `${many} in ${roomLabel(room) || 'your rooms'} with ${text}${rest.filter(Boolean).join('')}`;
  // The positions can be used with /goto and /why.
  return [inertLine(head), ...lines.map((line) => `  ${line.position}: ${datedLine(line)}`)];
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
  return answerWords(answer, answer.name, dateOf).map(inertLine);
}

/** Views choose the colour of a nick by this number. */
export function hashOfNick(nick: string): number {
  let hash = 0;
  for (const character of nick.toLowerCase()) hash = (hash * 31 + (character.codePointAt(0) ?? 0)) >>> 0;
  return hash;
}
