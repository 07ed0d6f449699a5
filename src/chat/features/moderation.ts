/** What operators of the cluster can do. The audit room records each command; only operators can read it. */
import { countTo, type Fields, listOf, text, type ValuesOf, withDefault } from '../../lib/schema';
import type { Application, Request } from '../apply';
import { invitedTo, noSuchRoom, refuseAccess, requireClusterOperator } from '../checks';
import { keyOf, type NamedPerson, noSuchPerson, personWith, stripAllNicks, stripNick } from '../claims';
import type { Refusal } from '../events';
import { command, event, feature, line, listed, query, type Result } from '../feature';
import { endLinksOf } from '../forgetting';
import { NO_SESSION, PersonKey } from '../ids';
import { MAX_PAUSE_MS } from '../limits';
import { fold, roomName } from '../names';
import { endMembership } from '../people';
import { AccessMode, type AccessRules, Ruling, RulingKind } from '../permissions';
import type { EditableRoom } from '../rooms';
import type { ChatState } from '../state';
import { excerpt, refuseNote, withReason } from '../text';
import { BY, findIn } from './room-rules';

/** What was done, in words for the audit room; or why it was refused. */
type Done = string | Refusal;

const RULING_WORDS: Readonly<Record<RulingKind, string>> = {
  ban: 'banned',
  mute: 'muted',
  admit: 'admitted',
  expel: 'expelled',
};

/** How many keys a refusal lists, at most. */
const MAX_NAMED = 4;

/** Rulings that are not possible on operators. */
const NEVER_FOR_OPERATORS: ReadonlySet<RulingKind> = new Set<RulingKind>(['ban', 'mute', 'expel']);

const reason = withDefault(text, '');

/** A command that only operators may give. Its field `who` is a person's key or nick, and `text` the reason. */
function operatorCommand<const Type extends string, const Described extends Fields>(
  type: Type,
  fields: Described,
  perform: (request: Request, command: ValuesOf<Described>) => Done,
) {
  return command(type, fields, (request, given): Result => {
    const { application, state, person, author } = request;
    const { text = '' } = given as { readonly text?: string };
    const done =
      requireClusterOperator(state, person.key, 'do that') ?? refuseNote(text, state.limits) ?? perform(request, given);
    if (typeof done !== 'string') return done;
    application.audit(author, `${withReason(done, text)}, by ${person.key}`);
  });
}

const kickAnywhere = operatorCommand(
  'kick',
  { room: text, who: text, text: reason },
  (request, { room: name, who, text }): Done => {
    const room = anyRoom(request.state, name);
    return room ? removeFrom(request, room, who, text) : badRoom(name);
  },
);

/** Operators of a room may do it there, too. */
const kick = command('kick', kickAnywhere.fields, (request, given): Result => {
  const { state, person } = request;
  if (state.permissions.isOperator(person.key)) return kickAnywhere.apply(request, given);
  const found = findIn(request, given, 'remove people');
  if ('code' in found) return found;
  const done = refuseNote(given.text, state.limits) ?? removeFrom(request, found.room, given.who, given.text);
  return typeof done === 'string' ? undefined : done;
});

/** Removes somebody from a room, or withdraws their invitation. They cannot return to an invite-only room by themselves. */
function removeFrom({ application, state, author }: Request, room: EditableRoom, who: string, text: string): Done {
  const key = keyOf(state, who);
  const isIn = key !== undefined && room.members.includes(key);
  if (key === undefined || !(isIn || invitedTo(state, room).includes(key)))
    return { code: 'no-such-person', message: `${excerpt(who)} is not in ${room.name}; /names lists who is` };
  const person = state.editPerson(key);
  room.invited = room.invited.filter((one) => one !== key);
  if (room.rules.includes('invite-only')) room.operators = room.operators.filter((one) => one !== key);
  application.addAbout(room, person, { kind: isIn ? 'kick' : 'uninvited', by: author.nick, text }, author.number);
  if (isIn) application.remove(person, room);
  return `${isIn ? 'kicked' : 'uninvited'} ${nameOf(personWith(state, key, who))} from #${room.name}`;
}

const RULING = { ruling: RulingKind, who: text, text: reason };

export const rule = operatorCommand('rule', RULING, (request, { ruling, who, text }): Done => {
  const { application, state, author } = request;
  const [{ time }, by] = [application, author.nick];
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
  if (ruling === 'mute') announceMute(request, key, 'mute', text);
  endRefusedSessions(application);
  if (ruling === 'ban' && state.people.has(key)) {
    application.removeEverywhere(state.editPerson(key), `was banned by ${withReason(by, text)}`);
    endLinksOf(application, key);
    // A banned person cannot use nicks, but others can.
    stripAllNicks(application, key);
  }
  return `${RULING_WORDS[ruling]} ${nameOf(person)}`;
});

/** Undoes a ruling. */
const pardon = operatorCommand('pardon', RULING, (request, { ruling, who, text }): Done => {
  const { application, state } = request;
  const person = ruledPerson(state, who, ruling);
  if (!person) {
    const message = `${excerpt(who)} is not ${RULING_WORDS[ruling]}; /rulings shows who is`;
    return { code: 'no-such-person', message };
  }
  if ('code' in person) return person;
  state.removeRuling(ruling, person.key);
  if (ruling === 'mute') announceMute(request, person.key, 'unmute', text);
  endRefusedSessions(application);
  return `no longer ${RULING_WORDS[ruling]} ${nameOf(person)}`;
});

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

/** Closes a room: everybody has to leave, and nobody can join. */
const shut = operatorCommand('shut', { room: text, text: reason }, (request, { room: name, text }): Done => {
  const { state } = request;
  const room = anyRoom(state, name);
  if (!room) return badRoom(name);
  if (!room.shut) {
    room.shut = true;
    request.emit(room, { kind: 'shut', text });
    for (const key of room.members) endMembership(state.editPerson(key), room.key, state.position);
    room.members = [];
  }
  return `closed #${room.name}`;
});

const reopen = operatorCommand('reopen', { room: text, text: reason }, (request, { room: name, text }): Done => {
  const room = anyRoom(request.state, name);
  if (!room) return badRoom(name);
  if (room.shut) {
    room.shut = false;
    request.emit(room, { kind: 'reopen', text });
  }
  return `opened #${room.name} again`;
});

/** Slow mode: each person can post once every `pauseMs`; 0: without a limit. */
const PAUSE = { pauseMs: countTo(MAX_PAUSE_MS) };
const pauseWords = (pauseMs: number) => (pauseMs === 0 ? 'as often as you like' : `once in ${pauseMs / 1000} s`);

const slow = operatorCommand('slow', { room: text, ...PAUSE }, (request, { room: name, pauseMs }): Done => {
  const room = anyRoom(request.state, name);
  if (!room) return badRoom(name);
  room.pauseMs = pauseMs;
  if (pauseMs === 0) room.recentPosts = [];
  request.emit(room, { kind: 'slow', pauseMs });
  return `posts in #${room.name}: ${pauseWords(pauseMs)}`;
});

const access = operatorCommand('access', { mode: AccessMode }, ({ application, state }, { mode }): Done => {
  state.setMode(mode);
  endRefusedSessions(application);
  return mode === 'open' ? 'opened the cluster to everybody' : 'limited the cluster to people on the list';
});

/** Takes a nick from its owner. */
const strip = operatorCommand('strip', { nick: text, text: reason }, ({ application, state }, { nick }): Done => {
  const claim = state.claims.of(nick);
  if (!claim) return noSuchPerson(nick);
  stripNick(application, claim);
  return `took the nick ${claim.nick} from ${claim.key}`;
});

/** One row: who may connect, and the rulings in the order in which they were made. */
const rulings = query(
  'rulings',
  { mode: AccessMode, operators: listOf(PersonKey), rulings: listOf(Ruling) },
  {
    answer: ({ state: { permissions }, person, limit }) => {
      if (!permissions.isOperator(person)) return 'only operators may see that';
      const { rules, rulings: all } = permissions.image();
      return [{ mode: permissions.mode, operators: rules.operators, rulings: all.slice(0, limit) }];
    },
    words: (rows) =>
      listed(
        'access, bans and mutes',
        rows.flatMap(({ mode, operators, rulings: all }) => [
          `access: ${mode}`,
          ...operators.map((key) => `operator: ${key}`),
          ...all.map(({ kind, key, nicks, by, text }) => {
            return withReason(`${kind}: ${nicks.length === 0 ? key : `${nicks.join(', ')} (${key})`}, by ${by}`, text);
          }),
        ]),
      ),
  },
);

/** An event that ends with who did it, and why. */
function doneBy<const Kind extends string>(kind: Kind, what: (nick: string) => string) {
  return event(kind, { details: BY, words: ({ nick, by, text }) => withReason(`${what(nick)} by ${by}`, text) });
}

export const moderation = feature({
  commands: [kick, rule, pardon, shut, reopen, slow, access, strip],
  events: [
    doneBy('kick', (nick) => `${nick} was removed from the room`),
    doneBy('uninvited', (nick) => `the invitation of ${nick} was withdrawn`),
    doneBy('mute', (nick) => `${nick} was muted`),
    doneBy('unmute', (nick) => `${nick} was unmuted`),
    event('shut', { words: ({ nick, text }) => withReason(`${nick} has closed this room`, text) }),
    event('reopen', { words: ({ nick, text }) => withReason(`${nick} has opened this room again`, text) }),
    event('slow', {
      details: PAUSE,
      words: ({ nick, pauseMs }) => `${nick} limited how often people may post here: ${pauseWords(pauseMs)}`,
    }),
    line('audit', 'written', {}),
  ],
  queries: [rulings],
});

/** The configuration has changed who may do what. */
export function applyRules(application: Application, rules: AccessRules): void {
  const { mode, operators, listed: onList, unlimited } = rules;
  const lists = `operators ${operators.join(' ') || 'nobody'}; ${onList.length} listed, ${unlimited.length} unlimited`;
  application.state.setRules(rules);
  application.audit({ session: NO_SESSION, seq: 0, nick: 'configuration', number: 0 }, `access ${mode}; ${lists}`);
  endRefusedSessions(application);
}

/** Ends the sessions of people who may not connect any more. */
function endRefusedSessions(application: Application): void {
  const { state } = application;
  for (const { id, person } of [...state.sessions.values()]) {
    const refusal = refuseAccess(state, person);
    if (refusal) application.end(state.edit(id), refusal);
  }
}

/** Tells every room that the person is in. */
function announceMute(
  { application, state, author }: Request,
  key: PersonKey,
  kind: 'mute' | 'unmute',
  text: string,
): void {
  const person = state.people.get(key);
  if (person) application.addEverywhere(person, { kind, by: author.nick, text }, author.number);
}

/** The room with this name, whether the operator is in it or not. */
function anyRoom(state: ChatState, name: string): EditableRoom | undefined {
  const key = fold(roomName(name, state.limits) ?? '');
  return state.roomsByKey.has(key) ? state.editRoom(key) : undefined;
}

function badRoom(name: string): Refusal {
  return { code: 'bad-room', message: `${noSuchRoom(name)}; /rooms lists them` };
}

/** Names a person in the audit room, always with the key: a nick may belong to somebody else later. */
function nameOf({ nicks: [nick], key }: NamedPerson): string {
  return nick === undefined ? key : `${nick} (${key})`;
}
