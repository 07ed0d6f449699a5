/** Moderation: kicking, silencing and permissions. The audit room records the actions of admins, and only admins can read it. */

import { type Fields, flag, nameOrId, optional, text, type ValuesOf, withDefault } from '../../../lib/schema';
import type { Request } from '../../rules/application';
import { announceStopped, handOverWebhooks, removeBotsOf, workingBotsOf } from '../../rules/bot-owners';
import { command, feature, messageKind, query, type Result, roomChange } from '../../rules/feature';
import { findPerson, findPresent } from '../../rules/nicks';
import { refuseWhilePaging, trustedGroupOf } from '../../rules/paging-rights';
import { invitedTo, notInRoom, onlyAdminsMay, requireAdmin, requireModerator, roomOf } from '../../rules/preconditions';
import { PERMISSIONS, Permissions } from '../../state/permissions';
import type { EditableRoom } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import type { PersonRef } from '../../values/ids';
import { type Refusal, refuse } from '../../values/refusals';
import { nameIn } from '../../values/room-address';
import { refuseNote, withReason } from '../../values/text';
import { actorEvent, findIn } from './room-options';

/** The result of an admin command: the text for the audit room, or the refusal. */
export type AdminResult = string | Refusal;

export const reason = withDefault(text, '');

/**
 * Declares an admin-only command that is recorded in the audit room. By convention, the command's field `who` is a
 * person's numeric ID, nick or key, and its field `text` is the reason.
 */
export function adminCommand<const Type extends string, const Described extends Fields>(
  type: Type,
  fields: Described,
  perform: (request: Request, command: ValuesOf<Described>) => AdminResult,
) {
  return command(type, fields, (request, given): Result => {
    const { application, state, actor, author } = request;
    const { text = '' } = given as { readonly text?: string };
    const done = requireAdmin(state, actor, 'other') ?? refuseNote(text, state.limits) ?? perform(request, given);
    if (typeof done !== 'string') return done;
    application.audit(author, withReason(done, text));
  });
}

const kickAnywhere = adminCommand(
  'kick',
  { room: nameOrId, who: nameOrId, text: reason },
  (request, { room: name, who, text }): AdminResult => {
    const room = roomOf(request.state, request.person, name) ?? anyRoom(request.state, nameIn(name));
    if (room) return removeFrom(request, room, who, text);
    return typeof name === 'string' ? refuse('unknown-room', name) : notInRoom(name);
  },
);

const kickAsModerator = roomChange('kick', kickAnywhere.fields, (request, { who, text }, room): Result => {
  const { state, actor } = request;
  const found = requireModerator(state, room, actor, 'kick') ?? findIn(request, room, who);
  const done = 'key' in found ? (refuseNote(text, state.limits) ?? removeFrom(request, room, who, text)) : found;
  return typeof done === 'string' ? undefined : done;
});

const kick = command('kick', kickAnywhere.fields, (request, given): Result => {
  return (request.state.actsAsAdmin(request.actor) ? kickAnywhere : kickAsModerator).apply(request, given);
}).publish('remove somebody from a room; for its moderators, and for admins');

/** Removes somebody from a room, or withdraws their invitation. They cannot return to an invite-only room by themselves. */
function removeFrom(
  { application, state, author }: Request,
  room: EditableRoom,
  who: PersonRef,
  text: string,
): AdminResult {
  const key = findPerson(state, who)?.key ?? '';
  const isIn = room.members.includes(key);
  if (!isIn && !invitedTo(state, room).includes(key)) return refuse('other-not-in-room', who, room.name);
  const person = state.editPerson(key);
  const refusal = refuseWhilePaging(state, person);
  if (refusal) return refusal;
  room.invited = room.invited.filter((one) => one !== key);
  if (room.options.includes('invite-only')) room.moderators = room.moderators.filter((one) => one !== key);
  const kind = isIn ? 'kick' : 'uninvited';
  application.addAbout(room, person, { kind, person: person.number, by: author.nick, text }, author.number);
  if (isIn) application.remove(person, room);
  handOverWebhooks(application, person, room.key);
  // A paging webhook is still the person's if there was no other admin to take it over.
  removeBotsOf(application, person, room, ({ role, number }) => role === 'webhook' && !!trustedGroupOf(state, number));
  return `${isIn ? 'kicked' : 'uninvited'} ${person.nick} from #${room.name}`;
}

const mute = adminCommand(
  'mute',
  { who: nameOrId, on: withDefault(flag, true), text: reason },
  (request, { who, on, text }): AdminResult => {
    const { application, state, author } = request;
    const found = findPresent(state, who);
    if (!('key' in found)) return found;
    const { key, nick, number: person, role, muted } = found;
    if (on && role === 'admin') return refuse('is-admin', nick);
    if (!on && !muted) return refuse('not-muted', nick);
    state.editPerson(key).muted = on ? { by: author.nick, reason: text } : undefined;
    application.addEverywhere(found, { kind: on ? 'mute' : 'unmute', person, by: author.nick, text }, author.number);
    const why = () => `${author.nick} silenced ${nick}, who owns it`;
    const stopped = trustedGroupOf(state, person) ? [found] : workingBotsOf(state, key);
    if (on) announceStopped(application, author, stopped, why, { isMuting: true });
    return `${on ? 'silenced' : 'unsilenced'} ${nick}`;
  },
).publish('silence somebody in the whole chat, which their rooms are told; on: false ends that; for admins');

const formatPermissions = ({ invite, deleteHistory }: ValuesOf<typeof PERMISSIONS>) =>
  `who may invite: ${invite === 'chosen' ? 'chosen members' : invite}; who may delete history: ${deleteHistory}`;

const setPermissions = adminCommand(
  'set-permissions',
  { invite: optional(PERMISSIONS.invite), deleteHistory: optional(PERMISSIONS.deleteHistory) },
  ({ state }, { invite, deleteHistory }): AdminResult => {
    state.table(Permissions).merge({ ...(invite && { invite }), ...(deleteHistory && { deleteHistory }) });
    return `set ${formatPermissions(state.table(Permissions).of())}`;
  },
).publish('set who may invite, and who may set retention or delete a room with messages; for admins');

const permissions = query('permissions', {
  summary: 'who may invite, and who may delete history; for admins',
  row: PERMISSIONS,
  answer: ({ state, actor }) =>
    state.actsAsAdmin(actor) ? [state.table(Permissions).of()] : onlyAdminsMay(state, actor, 'see the permissions'),
  format: (rows) => rows.map(formatPermissions),
});

export const moderation = feature({
  commands: [kick, mute, setPermissions],
  queries: [permissions],
  tables: [Permissions],
  events: [
    actorEvent('kick', (nick, by) => `${nick} was removed from the room by ${by}`),
    actorEvent('uninvited', (nick, by) => `the invitation of ${nick} was withdrawn by ${by}`),
    actorEvent('mute', (nick, by) => `${nick} was silenced by ${by}`),
    actorEvent('unmute', (nick, by) => `${nick} was unsilenced by ${by}`),
    messageKind('audit', 'written', {}),
  ],
  access: { accounts: ['set-permissions'] },
});

/** The room with this name, whether or not the sender is a member. For admin commands. */
export function anyRoom(state: ChatState, name: string): EditableRoom | undefined {
  const room = state.roomNamed(name);
  return room && state.editRoom(room.key);
}
