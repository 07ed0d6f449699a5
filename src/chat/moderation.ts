/**
 * The commands of operators, and who may connect and post. The audit room records each command; only operators can
 * read it.
 */
import { unreachable } from '../lib/assert';
import type { Application, Author } from './apply';
import { invitedTo, type Request, roomOfKey } from './checks';
import {
  type AccessRules,
  type CommandOf,
  NO_SESSION,
  type OperatorCommand,
  type PersonKey,
  type RulingKind,
} from './commands';
import type { Refusal } from './events';
import { endLinksOf } from './forgetting';
import { AUDIT_ROOM, fold, roomName } from './names';
import { keyOf, type NamedPerson, noSuchPerson, personWith, stripAllNicks, stripNick } from './nicks';
import { endMembership } from './people';
import type { EditableRoom } from './rooms';
import type { ChatState } from './state';
import { excerpt, refuseNote, withReason } from './text';

/** What was done, in words for the audit room; or why it was refused. */
type Result = string | Refusal;

const RULING_WORDS: Readonly<Record<RulingKind, string>> = {
  ban: 'banned',
  mute: 'muted',
  admit: 'admitted',
  expel: 'expelled',
};

/** The author of audit lines about the configuration. */
const CONFIGURATION: Author = { session: NO_SESSION, nick: 'configuration', number: 0 };

/** How many keys a refusal lists, at most. */
const MAX_NAMED = 4;

/** Rulings that are not possible on operators. */
const NEVER_FOR_OPERATORS: ReadonlySet<RulingKind> = new Set<RulingKind>(['ban', 'mute', 'expel']);

/** @see OperatorCommand */
export function moderate(application: Application, request: Request, command: OperatorCommand): Refusal | undefined {
  const { person, author, seq } = request;
  const refusal = refuseNonOperator(application.state, person.key, 'do that');
  if (refusal) return refusal;
  const done = perform(application, request, command);
  if (typeof done !== 'string') return done;
  record(application, author, seq, `${done}, by ${person.key}`);
  return undefined;
}

/**
 * Refuses everybody who is not an operator.
 * @param what completes `only operators may …`
 */
export function refuseNonOperator({ permissions }: ChatState, key: PersonKey, what: string): Refusal | undefined {
  if (permissions.isOperator(key)) return undefined;
  return { code: 'not-operator', message: `only operators may ${what}; your key is ${key}` };
}

/** Says why a person cannot have a session; undefined: the person can. @param guest whether they are or would be a guest */
export function refuseAccess(
  { permissions, people }: ChatState,
  key: PersonKey,
  guest = people.get(key)?.guest ?? false,
): Refusal | undefined {
  // The configuration outranks earlier rulings.
  if (permissions.isOperator(key)) return undefined;
  const ban = permissions.ruling('ban', key);
  if (ban) return { code: 'banned', message: `you are banned by ${withReason(ban.by, ban.text)}` };
  if (guest && !permissions.rules.guests) return { code: 'no-guests', message: 'this cluster has no guests' };
  if (guest || permissions.mode === 'open' || permissions.isListed(key)) return undefined;
  const message = `only people on the list may use this cluster; ask an operator to /admit ${key}, which is your key`;
  return { code: 'not-listed', message };
}

/** Ends the sessions of people who may not connect any more. */
export function endRefusedSessions(application: Application): void {
  const { state } = application;
  for (const { id, person } of [...state.sessions.values()]) {
    const refusal = refuseAccess(state, person);
    if (refusal) application.end(state.edit(id), refusal);
  }
}

function perform(application: Application, request: Request, command: OperatorCommand): Result {
  const refusal = 'text' in command ? refuseNote(command.text, application.state.limits) : undefined;
  if (refusal) return refusal;
  switch (command.type) {
    case 'kick':
      return kick(application, request, command);
    case 'rule':
      return rule(application, request, command);
    case 'pardon':
      return pardon(application, request, command);
    case 'shut':
      return shut(application, request, command);
    case 'reopen':
      return reopen(application, request, command);
    case 'slow':
      return slow(application, request, command);
    case 'access':
      return access(application, command);
    case 'strip':
      return strip(application, command);
    default:
      return unreachable(command);
  }
}

function kick(application: Application, { author }: Request, { room: name, who, text }: CommandOf<'kick'>): Result {
  const { state } = application;
  const room = roomOf(state, name);
  return room ? removeFrom(application, room, who, author, text) : noSuchRoom(name);
}

/** Removes somebody from a room, or withdraws their invitation. They cannot return to an invite-only room by themselves. */
export function removeFrom(
  application: Application,
  room: EditableRoom,
  who: string,
  author: Author,
  text: string,
): Result {
  const { state } = application;
  const key = keyOf(state, who);
  const isIn = key !== undefined && room.members.includes(key);
  if (key === undefined || !(isIn || invitedTo(state, room).includes(key)))
    return { code: 'no-such-person', message: `${excerpt(who)} is not in ${room.name}; /names lists who is` };
  const person = state.editPerson(key);
  room.invited = room.invited.filter((one) => one !== key);
  if (room.rules.includes('invite-only')) room.operators = room.operators.filter((one) => one !== key);
  application.addEventIn(room, person, isIn ? 'kick' : 'uninvited', withReason(author.nick, text), author.number);
  if (isIn) application.remove(person, room);
  const name = nameOf(personWith(state, key, who));
  return withReason(isIn ? `kicked ${name} from #${room.name}` : `uninvited ${name} from #${room.name}`, text);
}

function rule(
  application: Application,
  { author: { nick: by } }: Request,
  { ruling, who, text }: CommandOf<'rule'>,
): Result {
  const { state, time } = application;
  const { permissions, limits } = state;
  const person = ruledPerson(state, who);
  if (!person) {
    const message = `nobody has the nick ${excerpt(who)}; see /people, or use a key: the 43 characters that synod identity prints`;
    return { code: 'no-such-person', message };
  }
  if ('code' in person) return person;
  const { key, nicks } = person;
  if (NEVER_FOR_OPERATORS.has(ruling) && permissions.isOperator(key)) {
    return { code: 'is-operator', message: `${nameOf(person)} is an operator; only the configuration can change that` };
  }
  if (permissions.size >= limits.rulings && !permissions.isReplacing(ruling, key)) {
    return {
      code: 'too-many-rulings',
      message: `the cluster has ${limits.rulings} rulings, the most allowed; undo one first`,
    };
  }
  state.addRuling({ kind: ruling, key, nicks, text, by, time });
  if (ruling === 'mute') announceMute(application, key, 'mute', withReason(by, text));
  endRefusedSessions(application);
  if (ruling === 'ban' && state.people.has(key)) {
    application.removeEverywhere(state.editPerson(key), `was banned by ${withReason(by, text)}`);
    endLinksOf(application, key);
    // A banned person cannot use nicks, but others can.
    stripAllNicks(application, key);
  }
  return withReason(`${RULING_WORDS[ruling]} ${nameOf(person)}`, text);
}

function pardon(
  application: Application,
  { author: { nick: by } }: Request,
  { ruling, who, text }: CommandOf<'pardon'>,
): Result {
  const { state } = application;
  const person = ruledPerson(state, who, ruling);
  if (!person) {
    const message = `${excerpt(who)} is not ${RULING_WORDS[ruling]}; /rulings shows who is`;
    return { code: 'no-such-person', message };
  }
  if ('code' in person) return person;
  state.removeRuling(ruling, person.key);
  if (ruling === 'mute') announceMute(application, person.key, 'unmute', withReason(by, text));
  endRefusedSessions(application);
  return withReason(`no longer ${RULING_WORDS[ruling]} ${nameOf(person)}`, text);
}

/**
 * Finds the person that an operator names by key or nick. If nobody has the nick now, looks for people who had it when
 * operators ruled on them, because a ban takes nicks away.
 * @param kind only people with such a ruling
 * @returns undefined: nobody; a refusal: several people match
 */
function ruledPerson(state: ChatState, who: string, kind?: RulingKind): NamedPerson | Refusal | undefined {
  const { permissions } = state;
  const now = keyOf(state, who);
  const isMeant = now !== undefined && (kind === undefined || permissions.ruling(kind, now) !== undefined);
  const keys = isMeant ? [now] : permissions.ruledByNick(who, kind);
  if (keys.length > 1) {
    const message = `several people had the nick ${excerpt(who)}; use a key instead: ${keys.slice(0, MAX_NAMED).join(', ')}`;
    return { code: 'no-such-person', message };
  }
  return keys[0] === undefined ? undefined : personWith(state, keys[0], who);
}

function shut(application: Application, { author, seq }: Request, command: CommandOf<'shut'>): Result {
  const { state } = application;
  const room = roomOf(state, command.room);
  if (!room) return noSuchRoom(command.room);
  if (!room.shut) {
    room.shut = true;
    application.addEvent(room, { kind: 'shut', author, seq, text: command.text });
    for (const key of room.members) endMembership(state.editPerson(key), room.key, state.position);
    room.members = [];
  }
  return withReason(`closed #${room.name}`, command.text);
}

function reopen(application: Application, { author, seq }: Request, command: CommandOf<'reopen'>): Result {
  const room = roomOf(application.state, command.room);
  if (!room) return noSuchRoom(command.room);
  if (room.shut) {
    room.shut = false;
    application.addEvent(room, { kind: 'reopen', author, seq, text: command.text });
  }
  return withReason(`opened #${room.name} again`, command.text);
}

function slow(application: Application, { author, seq }: Request, { room: name, pauseMs }: CommandOf<'slow'>): Result {
  const room = roomOf(application.state, name);
  if (!room) return noSuchRoom(name);
  room.pauseMs = pauseMs;
  if (pauseMs === 0) room.recentPosts = [];
  const text = pauseMs === 0 ? 'as often as you like' : `once in ${pauseMs / 1000} s`;
  application.addEvent(room, { kind: 'slow', author, seq, text });
  return `posts in #${room.name}: ${text}`;
}

function access(application: Application, { mode }: CommandOf<'access'>): Result {
  application.state.setMode(mode);
  endRefusedSessions(application);
  return mode === 'open' ? 'opened the cluster to everybody' : 'limited the cluster to people on the list';
}

function strip(application: Application, { nick, text }: CommandOf<'strip'>): Result {
  const claim = application.state.claims.of(nick);
  if (!claim) return noSuchPerson(nick);
  stripNick(application, claim);
  return withReason(`took the nick ${claim.nick} from ${claim.key}`, text);
}

/** Tells every room that the person is in. */
function announceMute(application: Application, key: PersonKey, kind: 'mute' | 'unmute', text: string): void {
  const person = application.state.people.get(key);
  if (person) application.addEventEverywhere(person, kind, text);
}

/** Records in the audit room that the configuration changed who may do what. */
export function recordRules(application: Application, { mode, operators, listed, unlimited }: AccessRules): void {
  const lists = `operators ${operators.join(' ') || 'nobody'}; ${listed.length} listed, ${unlimited.length} unlimited`;
  record(application, CONFIGURATION, 0, `access ${mode}; ${lists}`);
}

/** Adds a line to the audit room. */
export function record(application: Application, author: Author, seq: number, text: string): void {
  application.addEvent(roomOfKey(application.state, AUDIT_ROOM, AUDIT_ROOM), { kind: 'audit', author, seq, text });
}

function roomOf(state: ChatState, name: string): EditableRoom | undefined {
  const key = fold(roomName(name, state.limits) ?? '');
  return state.roomsByKey.has(key) ? state.editRoom(key) : undefined;
}

function noSuchRoom(name: string): Refusal {
  return { code: 'bad-room', message: `there is no room ${excerpt(name)}; /rooms lists them` };
}

/** Names a person in the audit room, always with the key: a nick may belong to somebody else later. */
function nameOf({ nicks: [nick], key }: NamedPerson): string {
  return nick === undefined ? key : `${nick} (${key})`;
}
