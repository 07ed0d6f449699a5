/** Events in words, for the window and for `--plain`. Text of others is made harmless for a terminal. */
import type { RoomRule } from '../../chat/commands';
import { IS_GUEST, IS_OPERATOR } from '../../chat/events';
import { isConversation } from '../../chat/names';
import { counted } from '../../lib/format';
import type {
  AnswerEvent,
  DiscontinuityEvent,
  FoundEvent,
  HistoryEvent,
  MessageEvent,
  OutageEvent,
  PresenceEvent,
} from '../session/events';
import { clockOf, dateOf } from './dates';
import { inertLine } from './inert';
import { withoutIgnored } from './relevance';

/** How much of a key is shown: enough to tell one's devices apart. */
const KEY_CHARS = 8;

/** `#room`, and `@nick` for a conversation; '' for none. */
export function roomLabel(name: string): string {
  return isConversation(name) || name === '' ? name : `#${name}`;
}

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
export function logLine(event: MessageEvent | PresenceEvent): string {
  if (event.type === 'message') return messageLine(event);
  return `${clockOf(event.time)} ${whereOf(event)} ${presenceText(event)}`;
}

function whereOf({ room }: { readonly room: string }): string {
  return isConversation(room) ? `(${inertLine(room)})` : `#${inertLine(room)}`;
}

function messageLine({ time, room, nick, text, action, notice }: MessageEvent): string {
  const where = whereOf({ room });
  const who = inertLine(nick);
  return `${clockOf(time)} ${where} ${action ? `* ${who}` : notice ? `-${who}-` : `<${who}>`} ${inertLine(text)}`;
}

const RULES: Readonly<Record<RoomRule, Readonly<Record<'rule' | 'no-rule', string>>>> = {
  'invite-only': {
    rule: 'made this room private: only people who are invited can join and see it',
    'no-rule': 'opened this room to everybody',
  },
  moderated: {
    rule: 'moderates this room: only its operators and those whom they let speak may post',
    'no-rule': 'lets everybody here post again',
  },
  'free-topic': {
    rule: 'lets everybody here set the topic',
    'no-rule': 'lets only operators of this room set the topic',
  },
};

/** What somebody did, such as joining a room, in words. */
export function presenceText({ nick, event, text }: PresenceEvent): string {
  const who = inertLine(nick);
  const what = inertLine(text);
  switch (event) {
    case 'join':
      return `${who} has joined${what === 'guest' ? ' as a guest' : ''}`;
    case 'leave':
    case 'quit':
      return `${who} has left${what && `: ${what}`}`;
    case 'nick':
      return `${who} is now called ${what}`;
    case 'topic':
      return what === '' ? `${who} removed the topic` : `${who} set the topic: ${what}`;
    case 'away':
      return `${who} is away: ${what}`;
    case 'offline':
      return `${who} is offline`;
    case 'online':
      return `${who} is here`;
    case 'retain':
      return `${who} set how much of this room is kept: ${what}`;
    case 'kick':
      return `${who} was removed from the room by ${what}`;
    case 'uninvited':
      return `the invitation of ${who} was withdrawn by ${what}`;
    case 'mute':
      return `${who} was muted by ${what}`;
    case 'unmute':
      return `${who} was unmuted by ${what}`;
    case 'operator':
      return `${who} was made an operator here by ${what}`;
    case 'no-operator':
      return `${what} took back that ${who} is an operator here`;
    case 'shut':
      return `${who} has closed this room${what && `: ${what}`}`;
    case 'reopen':
      return `${who} has opened this room again${what && `: ${what}`}`;
    case 'slow':
      return `${who} limited how often people may post here: ${what}`;
    case 'rule':
    case 'no-rule':
      return `${who} ${RULES[text as RoomRule]?.[event] ?? `changed a rule of this room: ${what}`}`;
    case 'speaker':
      return `${who} may post while this room is moderated, says ${what}`;
    case 'no-speaker':
      return `${who} may no longer post while this room is moderated, says ${what}`;
    case 'tags':
    case 'tags-next':
      return `${who} marked a line: ${what}`;
  }
}

/** What to do with the code for a new device. */
export function invitation(code: string): string {
  // The command comes first: then no narrow window breaks it, and it can be copied.
  return `synod chat --join ${code} on the new device, within ten minutes`;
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

function topicLine(room: string, topic: string): string {
  return inertLine(topic === '' ? `${roomLabel(room)} has no topic` : `the topic of ${roomLabel(room)}: ${topic}`);
}

/** The answer to `/names`, `/rooms`, `/whois`, `/topic`, `/nicks`, `/devices` or `/rulings`. */
export function answerLines({ what, name, rows, device }: AnswerEvent): readonly string[] {
  if (what === 'rooms' && name !== '') return [topicLine(name, rows[0]?.text ?? '')];
  const about = {
    names: `in ${roomLabel(name)}`,
    rooms: 'rooms',
    whois: `whois ${name}`,
    nicks: 'your nicks',
    devices: 'your devices',
    rulings: 'access, bans and mutes',
    people: 'who is here',
    conversations: 'your conversations',
    rules: `rules of ${roomLabel(name)}`,
    invited: `invited into ${roomLabel(name)}`,
  }[what];
  const row = ({ name: label, text, count }: AnswerEvent['rows'][number]) => {
    if (what === 'devices') {
      const which = text === device ? `${label} (this one)` : label;
      return `${which}: since ${dateOf(count)}, key ${text.slice(0, KEY_CHARS)}…`;
    }
    const isPerson = what === 'names' || what === 'people' || what === 'invited';
    const person = `${count & IS_OPERATOR ? '@' : ''}${label}${count & IS_GUEST ? ' (guest)' : ''}`;
    const named = what === 'rooms' ? `${label} (${count})` : isPerson ? person : label;
    return `${named}${text && `: ${text}`}`;
  };
  return [inertLine(rows.length === 0 ? `${about}: none` : about), ...rows.map((each) => `  ${inertLine(row(each))}`)];
}

/** Views choose the colour of a nick by this number. */
export function hashOfNick(nick: string): number {
  let hash = 0;
  for (const character of nick.toLowerCase()) hash = (hash * 31 + (character.codePointAt(0) ?? 0)) >>> 0;
  return hash;
}
