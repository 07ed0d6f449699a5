/** Carries out the commands of sessions. A refused command changes nothing. */
import { unreachable } from '../lib/assert';
import type { Application } from './apply';
import {
  mayEnter,
  notInRoom,
  type Request,
  refuseInRoom,
  refuseMuted,
  refusePosting,
  refuseRoom,
  requireOperator,
  requireVoice,
  roomOf,
  roomOfKey,
} from './checks';
import type { CommandOf, GroupCommand, Lines } from './commands';
import type { Refusal } from './events';
import { endLinksOf, forget } from './forgetting';
import { invitePerson, uninvite } from './invitations';
import { moderate, record } from './moderation';
import { badRoom, fold, isConversation, nickName, roomName } from './names';
import { claimNick, give, refuseNick, release } from './nicks';
import { BAD_CODE, type Device, type EditablePerson, MAX_CODE_UNITS, type Person, refuseDevice } from './people';
import { forecast, keepsLess, type Retention, retentionText } from './retention';
import { askIn, changeList, dismiss, setRule } from './room-rules';
import type { EditableRoom } from './rooms';
import type { EditableSession } from './sessions';
import type { ChatState } from './state';
import { excerpt, refuseNote, refuseText } from './text';

/** How much of its key names a device, at least. */
const LEAST_KEY = 4;
/** How long a code lets a new device in. */
const CODE_MS = 10 * 60 * 1000;

export function applyCommand(
  application: Application,
  { id: session, person: key }: EditableSession,
  seq: number,
  command: Exclude<GroupCommand, Lines>,
): Refusal | undefined {
  const person = application.state.editPerson(key);
  const request: Request = { person, author: { session, nick: person.nick, number: person.number }, seq };
  switch (command.type) {
    case 'direct':
      return direct(application, request, command);
    case 'join':
      return join(application, request, command);
    case 'leave':
      return leave(application, request, command);
    case 'topic':
      return topic(application, request, command);
    case 'nick':
      return nick(application, request, command);
    case 'away':
      return away(application, request, command);
    case 'close':
      application.end(application.state.edit(session));
      return undefined;
    case 'retain':
      return retain(application, request, command);
    case 'release':
      return release(application, person, command);
    case 'give':
      return give(application, person, command);
    case 'read':
      return read(application.state, person, command);
    case 'invite':
      return invite(application, person, command);
    case 'remove':
      return remove(application, person, command);
    case 'appoint':
    case 'silence':
    case 'let-speak':
      return changeList(application, request, command);
    case 'set-rule':
      return setRule(application, request, command);
    case 'ask-in':
      return askIn(application, request, command);
    case 'tags':
      return tags(application, request, command);
    case 'invite-person':
      return invitePerson(application, request, command);
    case 'uninvite':
      return uninvite(application, request, command);
    case 'depart':
      return depart(application, request, command);
    case 'kick': {
      const isOperator = application.state.permissions.isOperator(key);
      return isOperator ? moderate(application, request, command) : dismiss(application, request, command);
    }
    case 'rule':
    case 'pardon':
    case 'shut':
    case 'reopen':
    case 'slow':
    case 'access':
    case 'strip':
      return moderate(application, request, command);
    default:
      return unreachable(command);
  }
}

/** A message to one person, whether they are here or not. */
function direct(
  application: Application,
  { person, author, seq }: Request,
  { nick: name, text, kind }: CommandOf<'direct'>,
): Refusal | undefined {
  const { state } = application;
  const refusal = refuseText(text, state.limits) ?? refuseMuted(state, person.key);
  if (refusal) return refusal;
  const key = state.conversationWith(person.key, name);
  // Nobody would read what is written to somebody who was forgotten.
  if (key === undefined || !state.claims.of(name)) return noSuchNick(name);
  const full = refuseRoom(state, key, person);
  if (full) return full;
  application.addEvent(roomOfKey(state, key, key, person), { kind, author, seq, text });
  return undefined;
}

function join(
  application: Application,
  { person, author, seq }: Request,
  command: CommandOf<'join'>,
): Refusal | undefined {
  const { state } = application;
  const name = roomName(command.room, state.limits);
  if (name === undefined) return badRoom(command.room, state.limits);
  const key = fold(name);
  if (person.rooms.has(key)) return undefined;
  if (person.rooms.size >= state.limits.roomsPerPerson) {
    return {
      code: 'too-many-rooms',
      message: `you are in ${person.rooms.size} rooms, the most allowed; /leave one first`,
    };
  }
  const full = refuseRoom(state, key, person);
  if (full) return full;
  const room = roomOfKey(state, key, name, person);
  if (room.shut) return { code: 'room-shut', message: `#${room.name} was closed by an operator` };
  if (!mayEnter(state, room, person.key)) {
    return { code: 'invite-only', message: `#${room.name} is only for people who were invited` };
  }
  room.members = [...room.members, person.key];
  room.invited = room.invited.filter((one) => one !== person.key);
  person.rooms.set(key, state.position + 1);
  application.addEvent(room, { kind: 'join', author, seq, text: person.guest ? 'guest' : '' });
  return undefined;
}

function leave(
  application: Application,
  { person, author, seq }: Request,
  { room: name, text }: CommandOf<'leave'>,
): Refusal | undefined {
  const refusal = refuseNote(text, application.state.limits);
  if (refusal) return refusal;
  const room = roomOf(application.state, person, name);
  if (!room) return notInRoom(name);
  const blocked = text === '' ? undefined : refuseInRoom(application, person.key, room);
  application.addEvent(room, { kind: 'leave', author, seq, text: blocked ? '' : text });
  application.remove(person, room);
  return undefined;
}

function topic(
  application: Application,
  { person, author, seq }: Request,
  { room: name, text }: CommandOf<'topic'>,
): Refusal | undefined {
  const { state } = application;
  const refusal = refuseNote(text, state.limits) ?? refuseMuted(state, person.key);
  if (refusal) return refusal;
  const room = roomOf(state, person, name);
  if (!room) return notInRoom(name);
  const isFree = room.rules.includes('free-topic');
  const blocked =
    (isFree ? undefined : requireOperator(state, room, person.key, 'set the topic')) ??
    refuseInRoom(application, person.key, room);
  if (blocked) return blocked;
  room.topic = text;
  application.addEvent(room, { kind: 'topic', author, seq, text });
  return undefined;
}

function nick(
  application: Application,
  { person, author, seq }: Request,
  command: CommandOf<'nick'>,
): Refusal | undefined {
  const { state } = application;
  const refusal = refuseNick(state, command.nick, person.key);
  if (refusal) return refusal;
  const shown = nickName(command.nick, state.limits) as string;
  const blocked = shown === person.nick ? undefined : refusePosting(application, person.key, person.rooms.keys());
  if (blocked) return blocked;
  claimNick(application, person.key, shown);
  if (shown !== person.nick) application.rename(person, shown, author.session, seq);
  return undefined;
}

function away(application: Application, { person }: Request, { text }: CommandOf<'away'>): Refusal | undefined {
  const { state } = application;
  const refusal = refuseNote(text, state.limits) ?? (text === '' ? undefined : refuseMuted(state, person.key));
  if (refusal) return refusal;
  if (person.away !== text) application.onChanged(person);
  person.away = text;
  return undefined;
}

/** Adds tags to a room, or to a conversation that has begun or not. They are no line. */
function tags(
  application: Application,
  { person, author, seq }: Request,
  { room: name, text, next }: CommandOf<'tags'>,
): Refusal | undefined {
  const { state } = application;
  const isDirect = isConversation(name);
  const key = isDirect ? state.conversationWith(person.key, name.slice(1)) : undefined;
  if (isDirect && key === undefined) return noSuchNick(name.slice(1));
  const refusal =
    refuseText(text, state.limits) ?? refuseMuted(state, person.key) ?? (key && refuseRoom(state, key, person));
  if (refusal) return refusal;
  const room = key === undefined ? roomOf(state, person, name) : roomOfKey(state, key, key, person);
  if (!room) return notInRoom(name);
  // In slow mode only the line counts.
  const blocked = next ? requireVoice(state, room, person.key) : refuseInRoom(application, person.key, room);
  if (!blocked) application.addEvent(room, { kind: next ? 'tags-next' : 'tags', author, seq, text });
  return blocked;
}

function depart(application: Application, request: Request, { text }: CommandOf<'depart'>): Refusal | undefined {
  const { person, author } = request;
  const refusal = refuseNote(text, application.state.limits);
  if (refusal) return refusal;
  if (person.guest) forget(application, person, refuseMuted(application.state, person.key) ? '' : text);
  else application.end(application.state.edit(author.session));
  return undefined;
}

function invite(
  { state, steady }: Application,
  person: EditablePerson,
  { code }: CommandOf<'invite'>,
): Refusal | undefined {
  const refusal = code === '' ? undefined : refuseDevice(person);
  if (refusal) return refusal;
  if (code.length > MAX_CODE_UNITS) return BAD_CODE;
  // Time 0: a code that is too old still belongs to whoever made it.
  const host = state.invitedBy(code, 0);
  if (host !== undefined && host !== person.key) return { code: 'bad-code', message: 'somebody else has this code' };
  state.invite(person, code, steady + CODE_MS);
  return undefined;
}

function remove(
  application: Application,
  person: EditablePerson,
  { device: asked }: CommandOf<'remove'>,
): Refusal | undefined {
  const { state } = application;
  const isMeant = ({ key, name }: Device) => name === asked || (asked.length >= LEAST_KEY && key.startsWith(asked));
  const [meant, ...others] = person.devices.filter(isMeant);
  if (!meant || others.length > 0) {
    const many = meant
      ? 'you have several such devices; name one by the beginning of its key'
      : 'you have no such device';
    return { code: 'no-such-device', message: `${many}; /devices lists them` };
  }
  const { key } = meant;
  if (person.devices.length === 1) {
    return { code: 'last-device', message: 'this is your only device: without it nobody could be you again' };
  }
  state.removeDevice(person, key);
  // Whoever had the device may have made them.
  endLinksOf(application, person.key);
  const message = `${person.nick} has removed this device; /devices add lets it in again`;
  for (const { id, device } of state.sessionsOf(person.key)) {
    if (device === key) application.end(state.edit(id), { code: 'device-removed', message });
  }
  return undefined;
}

function retain(
  application: Application,
  { person, author, seq }: Request,
  command: CommandOf<'retain'>,
): Refusal | undefined {
  const { state, steady } = application;
  const room = roomOf(state, person, command.room);
  if (!room) return notInRoom(command.room);
  const { ageMs, count, bytes, confirmed } = command;
  const retention = { ageMs, count, bytes };
  const isLess = keepsLess(retention, room.retention);
  const refusal =
    refuseMuted(state, person.key) ??
    requireOperator(state, room, person.key, 'set how much is kept') ??
    (isLess && !confirmed ? refuseDeletion(room, retention, steady) : undefined) ??
    refuseInRoom(application, person.key, room);
  if (refusal) return refusal;
  const [before, now] = [retentionText(room.retention), retentionText(retention)];
  room.retention = retention;
  application.addEvent(room, { kind: 'retain', author, seq, text: now });
  const what = `set retention of #${room.name}: ${now} (before: ${before}), by ${person.key}`;
  if (isLess) record(application, author, seq, what);
  return undefined;
}

/** Refuses a retention that lines of the room are beyond already, and says how many; undefined: none is. */
function refuseDeletion(room: EditableRoom, retention: Retention, steady: number): Refusal | undefined {
  const { floor, lines, name } = room;
  const { through, later } = forecast(room, retention, steady);
  if (through === floor.index && later === 0) return undefined;
  const ofAll = `of the ${lines - floor.index} lines of #${name} for everybody`;
  const more = later > 0 ? `, and later up to ${later} more that are beyond the limit already` : '';
  const message =
    through === floor.index
      ? `this would later delete up to ${later} ${ofAll}`
      : `this would delete ${through - floor.index} ${ofAll}, up to line ${through}${more}`;
  return { code: 'deletes-lines', message };
}

/** Moves a person's read marker forward. It stays where it is if they have read farther on another device. */
function read(state: ChatState, person: Person, { room: name, index }: CommandOf<'read'>): Refusal | undefined {
  const room = state.roomsByKey.get(state.resolveRoom(person.key, name) ?? '');
  const hasAccess = room && (isConversation(room.key) || person.rooms.has(room.key));
  if (!hasAccess) return notInRoom(name);
  if (index > room.lines) {
    return {
      code: 'no-such-line',
      message: `${excerpt(name)} has ${room.lines} lines so far; there is no line ${index}`,
    };
  }
  state.advanceMarker(person.key, { room: room.key, index });
  return undefined;
}

function noSuchNick(name: string): Refusal {
  return { code: 'no-such-nick', message: `nobody has the nick ${excerpt(name)}` };
}

/** The result of `count` lines in a row: all added, or one refused. */
export interface LinesResult {
  readonly count: number;
  readonly refusal?: Refusal | undefined;
}

/**
 * Adds lines to a room, with the same result as one by one. Accepted lines in a row become one run of events. The
 * first line is the command after the session's last one.
 */
export function applyLines(application: Application, session: EditableSession, lines: Lines): readonly LinesResult[] {
  const { state } = application;
  const { texts, kind } = lines;
  const person = state.people.get(session.person) as Person;
  const author = { session: session.id, nick: person.nick, number: person.number };
  const room = roomOf(state, person, lines.room);
  const post = (from: number, to: number): LinesResult => {
    const seq = session.lastSeq + 1 + from;
    application.addEvents(room as EditableRoom, { kind, author, seq, texts: texts.slice(from, to) });
    return { count: to - from };
  };
  const refuse = () => (room ? refuseInRoom(application, person.key, room) : notInRoom(lines.room));
  // Fast path: most lines are valid, and then need no check one by one. In slow mode each line counts.
  if (room?.pauseMs === 0 && texts.arePlain(state.limits.textBytes) && !refuse()) return [post(0, texts.count)];
  const refusals = texts.toStrings().map((text) => refuseText(text, state.limits) ?? refuse());
  const results: LinesResult[] = [];
  let from = 0;
  refusals.forEach((refusal, at) => {
    if (!refusal) return;
    if (from < at) results.push(post(from, at));
    results.push({ count: 1, refusal });
    from = at + 1;
  });
  if (from < texts.count) results.push(post(from, texts.count));
  return results;
}
