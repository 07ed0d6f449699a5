/** How operators keep order. The audit room records what operators of the cluster do; only they can read it. */
import { type Fields, flag, text, type ValuesOf, withDefault } from '../../lib/schema';
import type { Request } from '../application';
import { invitedTo, noSuchRoom, requireClusterOperator } from '../checks';
import { command, event, feature, internal, messageKind, type Result } from '../feature';
import { PAUSE, setSlowMode, slowModeEvent } from '../legacy-slow-mode';
import { findPerson, findPresent } from '../nicks';
import { announceStopped, removeBotsOf, workingBotsOf } from '../owners';
import type { Refusal } from '../refusals';
import type { EditableRoom } from '../rooms';
import type { ChatState } from '../state';
import { excerpt, refuseNote, withReason } from '../text';
import { BY, findIn } from './room-options';

/** What was done, in words for the audit room; or why it was refused. */
export type Done = string | Refusal;

export const reason = withDefault(text, '');

/** A command that only operators may give. Its field `who` is a person's key or nick, and `text` the reason. */
export function operatorCommand<const Type extends string, const Described extends Fields>(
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
    application.audit(author, withReason(done, text));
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
  if (state.isOperator(person.key)) return kickAnywhere.apply(request, given);
  const found = findIn(request, given, 'remove people');
  if ('code' in found) return found;
  const done = refuseNote(given.text, state.limits) ?? removeFrom(request, found.room, given.who, given.text);
  return typeof done === 'string' ? undefined : done;
});

/** Removes somebody from a room, or withdraws their invitation. They cannot return to an invite-only room by themselves. */
function removeFrom({ application, state, author }: Request, room: EditableRoom, who: string, text: string): Done {
  const key = findPerson(state, who)?.key;
  const isIn = key !== undefined && room.members.includes(key);
  if (key === undefined || !(isIn || invitedTo(state, room).includes(key)))
    return { code: 'no-such-person', message: `${excerpt(who)} is not in ${room.name}; /names lists who is` };
  const person = state.editPerson(key);
  room.invited = room.invited.filter((one) => one !== key);
  if (room.rules.includes('invite-only')) room.operators = room.operators.filter((one) => one !== key);
  application.addAbout(room, person, { kind: isIn ? 'kick' : 'uninvited', by: author.nick, text }, author.number);
  if (isIn) application.remove(person, room);
  removeBotsOf(application, person, room);
  return `${isIn ? 'kicked' : 'uninvited'} ${person.nick} from #${room.name}`;
}

/** Stops somebody from posting anywhere, or takes that back. Every room that they are in is told. */
const mute = operatorCommand(
  'mute',
  { who: text, on: withDefault(flag, true), text: reason },
  (request, { who, on, text }): Done => {
    const { application, state, author } = request;
    const found = findPresent(state, who);
    if (!('key' in found)) return found;
    const { key, nick, role, muted } = found;
    if (on && role === 'operator')
      return { code: 'is-operator', message: `${nick} is an operator; make them a member first` };
    if (!on && muted === '') return { code: 'no-such-person', message: `${nick} is not muted` };
    state.editPerson(key).muted = on ? withReason(author.nick, text) : '';
    application.addEverywhere(found, { kind: on ? 'mute' : 'unmute', by: author.nick, text }, author.number);
    if (on)
      announceStopped(
        application,
        author,
        workingBotsOf(state, key),
        () => `${author.nick} muted ${nick}, who owns it`,
      );
    return `${on ? 'muted' : 'unmuted'} ${nick}`;
  },
);

/** Only clients of 0.2.0 send this. It keeps its place, which is its number in the log. */
const legacySlow = internal(
  operatorCommand('slow', { room: text, ...PAUSE }, (request, { room: name, pauseMs }): Done => {
    const room = anyRoom(request.state, name);
    return room ? setSlowMode(request, room, pauseMs) : badRoom(name);
  }),
);

/** An event that ends with who did it, and why. */
function doneBy<const Kind extends string>(kind: Kind, what: (nick: string) => string) {
  return event(kind, { details: BY, words: ({ nick, by, text }) => withReason(`${what(nick)} by ${by}`, text) });
}

export const moderation = feature({
  commands: [kick, mute, legacySlow],
  events: [
    doneBy('kick', (nick) => `${nick} was removed from the room`),
    doneBy('uninvited', (nick) => `the invitation of ${nick} was withdrawn`),
    doneBy('mute', (nick) => `${nick} was muted`),
    doneBy('unmute', (nick) => `${nick} was unmuted`),
    slowModeEvent,
    messageKind('audit', 'written', {}),
  ],
});

/** The room with this name, whether the operator is in it or not. */
export function anyRoom(state: ChatState, name: string): EditableRoom | undefined {
  const room = state.roomNamed(name);
  return room && state.editRoom(room.key);
}

function badRoom(name: string): Refusal {
  return { code: 'bad-room', message: `${noSuchRoom(name)}; /rooms lists them` };
}
