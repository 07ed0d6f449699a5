/**
 * Invitations. An invitee gets an account at once, with a nick but no device. The invitation link contains the one-time code with
 * which their first device joins, like any other device (open-session.ts). If the link expires unused, the account is deleted
 * (temporary-accounts.ts).
 */

import { counted } from '../../../lib/format';
import { count, countTo, flag, listOf, nameOrId, optional, text } from '../../../lib/schema';
import {
  invitationsLeft,
  mayInvite,
  needsNoAllowance,
  onlyAdminsInvite,
  openInvitations,
  spentInvitations,
} from '../../rules/allowances';
import type { Request } from '../../rules/application';
import { command, feature, listed, query, type Result } from '../../rules/feature';
import { refuseOtherSignIn } from '../../rules/identity-state';
import { findPerson, findPresent, refuseNick } from '../../rules/nicks';
import { refuseCode, refuseMuted, refuseNewPerson } from '../../rules/preconditions';
import { cancelLink } from '../../rules/temporary-accounts';
import { mayRead } from '../../rules/visibility';
import { isBot, newPerson, type Person, Role } from '../../state/people';
import { type Room, Rooms } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import type { Actor } from '../../values/actor';
import { syntheticKey } from '../../values/ids';
import { JOIN_LINKS, MAX_INVITATIONS } from '../../values/limits';
import { nickName } from '../../values/names';
import { type Refusal, refuse } from '../../values/refusals';
import { issue } from '../credentials/sign-in';
import { type AdminResult, adminCommand } from '../rooms/moderation';

/** How long an invitation link is valid. */
export const LINK_MS = 7 * 24 * 3600 * 1000;

const invitePerson = command(
  'invite-person',
  { nick: text, code: text },
  (request, { nick, code }): Result => inviteAs(request, 'member', nick, code),
);

/**
 * Creates an invitee's account, which a device can claim with the one-time code whose hash is `code`. If the invitee
 * exists and has not joined yet, replaces their link and keeps their role.
 * @param detail a text to append to the audit room's record of the invitation
 */
export function inviteAs(request: Request, role: 'member' | 'guest', nick: string, code: string, detail = ''): Result {
  const { application, state, person: inviter, actor, author } = request;
  const known = state.personNamed(nick);
  const key = known?.key ?? syntheticKey('link', author.session, application.round, author.seq);
  const refusal =
    refuseInviter(request) ??
    refuseOtherSignIn(state, known?.role === 'guest' ? 'guest' : role) ??
    (known ? refuseNewLink(state, actor, known) : (refuseOneMore(request) ?? refuseNick(state, nick, ''))) ??
    // If an imported account already has the key generated for the invitee, force a refusal by passing an invalid code ('').
    refuseCode(state, !known && state.people.has(key) ? '' : code);
  if (refusal) return refusal;
  if (known && role === 'guest' && known.role !== role) return refuse('invited-as-member', known.nick);
  const until = application.monotonicTime + LINK_MS;
  const person = known
    ? state.editPerson(key)
    : state.addPerson({ ...newPerson(key, nickName(nick, state.limits) as string), role, until });
  // Somebody whom a member invites gets no invitations of their own, or a member could create accounts without limit.
  if (!known && !state.actsAsAdmin(actor)) person.allowance = 0;
  // Extend the account's expiry. An imported account has none (0), because it has messages and must never be deleted.
  if (person.until > 0) person.until = until;
  state.updatePerson(person, { inviter: inviter.key });
  issue(application, request.credential, {
    kind: 'invitation',
    owner: key,
    hash: code,
    expiry: state.expiryIn(LINK_MS),
  });
  application.audit(author, `invited ${person.nick}${detail}`);
}

const uninvite = command(
  'uninvite',
  { nick: nameOrId },
  ({ application, state, person, actor, author }, { nick }): Result => {
    const invited = findPerson(state, nick);
    const isAdmin = state.actsAsAdmin(actor);
    const link = invited && state.codeOf(invited.key);
    const isOwn = invited?.inviter === person.key || link?.creator === person.key;
    if (!invited || isBot(invited) || !(isOwn || isAdmin)) return refuse('not-your-invitee', nick);
    if (!link || (link.creator !== person.key && !isAdmin))
      return refuse(
        state.credentialsOf(invited.key).length === 0 ? 'no-open-invitation' : 'already-joined',
        invited.nick,
      );
    application.audit(author, `took back the link for ${invited.nick}`);
    cancelLink(application, state.editPerson(invited.key));
  },
).publish('revoke an invitation link; an account that it created is deleted, which frees the username');

const setInvitations = adminCommand(
  'set-invitations',
  { who: nameOrId, count: countTo(MAX_INVITATIONS) },
  ({ state }, { who, count }): AdminResult => {
    const found = findPresent(state, who);
    if (!('key' in found)) return found;
    if (found.role !== 'member') return refuse('allowance-for-members', found.nick);
    if (onlyAdminsInvite(state)) return refuse('only-admins', 'invite');
    state.editPerson(found.key).allowance = spentInvitations(state, found) + count;
    return `gave ${found.nick} ${counted(count, 'invitation')}`;
  },
).publish('set how many more people a member may invite, open links included; for admins');

const openLinks = query('invitations', {
  summary: "your open invitation links for other people, newest first; admins get everybody's",
  row: { name: text, person: count, by: text, until: count },
  advice: '/people list shows who is invited',
  answer: ({ state, person, actor }) => {
    const all = state.actsAsAdmin(actor)
      ? [...state.people.keys()].flatMap((key) => state.codeOf(key) ?? [])
      : state.linksOf(person);
    return all
      .filter((link) => link.kind === 'invitation' && link.creator !== link.owner && state.expiryOf(link) > state.time)
      .sort((a, b) => b.id - a.id)
      .map((link) => ({
        name: state.nickOf(link.owner),
        person: (state.people.get(link.owner) as Person).number,
        by: link.creator && state.nickOf(link.creator),
        until: state.expiryOf(link),
      }));
  },
  format: (rows, _, dateOf) =>
    listed('open invitations', rows, ({ name, by, until }) => `${name}: ${by && `by ${by}, `}until ${dateOf(until)}`),
});

/**
 * Previews what an invitation link would give access to. A link for an existing account, such as an imported one, hands
 * over that account's role and private rooms.
 */
const effect = query('invitation-effect', {
  summary: 'the role and the private rooms that a link would give, if it were made for this username and these rooms',
  args: { nick: optional(text), rooms: optional(listOf(text, JOIN_LINKS.maxRooms)), guest: optional(flag) },
  row: { role: Role, privateRooms: listOf(text) },
  answer: ({ state, person, actor }, { nick = '', rooms = [], guest }) => {
    const inviter = state.people.get(person);
    const named = state.personNamed(nick);
    const known = inviter && named && !refuseNewLink(state, actor, named) ? named : undefined;
    const chosen = rooms.map((name) => state.roomNamed(name));
    const opens = (room: Room) =>
      chosen.includes(room) ||
      (known && (known.rooms.has(room.key) || [...room.invited, ...room.moderators].includes(known.key)));
    const privateRooms = state
      .table(Rooms)
      .find('option', 'invite-only')
      .filter((room) => (state.actsAsAdmin(actor) || mayRead(state, actor, room.key)) && opens(room));
    return [
      { role: known?.role ?? (guest ? 'guest' : 'member'), privateRooms: privateRooms.map(({ name }) => name).sort() },
    ];
  },
  format: (rows) => rows.map(formatEffect),
});

function formatEffect({ role, privateRooms }: { role: Role; privateRooms: readonly string[] }): string {
  if (role === 'admin') return 'the link makes an admin, who can enter every private room';
  const opened = privateRooms.length > 0 ? `these private rooms: #${privateRooms.join(', #')}` : 'no private room';
  return `the link makes a ${role}, and opens ${opened}`;
}

export const invitations = feature({
  commands: [invitePerson, uninvite, setInvitations],
  queries: [openLinks, effect],
  access: { accounts: ['invite-person', 'uninvite', 'set-invitations'] },
});

function refuseInviter({ state, person, actor }: Request): Refusal | undefined {
  if (person.role === 'anonymous' || isBot(person)) return refuse('role-cannot-invite', person.role);
  if (onlyAdminsInvite(state) && !state.actsAsAdmin(actor)) return refuse('only-admins', 'invite');
  return (
    refuseMuted(state, person.key) ?? (mayInvite(state, person) ? undefined : refuse('no-invitations', person.nick))
  );
}

/** A member may reissue an invitation link only for their own non-admin invitee: whoever has the link can take the account. */
function refuseNewLink(
  state: ChatState,
  actor: Actor,
  { nick, role, state: now, ...known }: Person,
): Refusal | undefined {
  const isAdmin = state.actsAsAdmin(actor);
  if (now === 'invited' && (isAdmin || (known.inviter === actor.person && known.until > 0 && role !== 'admin')))
    return undefined;
  return refuse(isAdmin && role !== 'anonymous' && !isBot({ role }) ? 'nick-recoverable' : 'nick-in-use', nick);
}

function refuseOneMore({ state, person: inviter, actor }: Request): Refusal | undefined {
  if (!needsNoAllowance(state, inviter) && openInvitations(state, inviter) >= invitationsLeft(state, inviter))
    return refuse('invitations-open');
  return state.actsAsAdmin(actor) ? undefined : refuseNewPerson(state, false);
}
