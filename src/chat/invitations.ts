/**
 * Invitations by link. Whoever is invited is a person at once, with a nick but without a device. The link has the code with which their
 * first device joins, as any other device would (apply-open.ts).
 */
import type { Application } from './apply';
import type { Request } from './apply-command';
import type { CommandOf, PersonKey } from './commands';
import type { Refusal } from './events';
import { moderate, refuseMuted, refuseNonOperator } from './moderation';
import { nickName } from './names';
import { claimNick, refuseNick } from './nicks';
import { BAD_CODE, MAX_CODE_UNITS, newPerson, type Person } from './people';
import type { ChatState } from './state';
import { excerpt } from './text';

const DAY_MS = 24 * 3600 * 1000;
/** How long a link that works once is valid. */
const ONCE_MS = 7 * DAY_MS;

/** @see Command */
export function invitePerson(
  application: Application,
  request: Request,
  command: CommandOf<'invite-person'>,
): Refusal | undefined {
  const { state, steady } = application;
  const { person: inviter } = request;
  const { code, forDay } = command;
  const earlier = invitedBy(state, inviter, command.nick);
  // Only the same inviter gets the same person. Another one could take over their private rooms and direct messages.
  const key =
    earlier?.devices.length === 0 && earlier.inviter === inviter.key ? earlier.key : newKey(application, request);
  const refusal = refuseInviter(state, inviter) ?? refuseNick(state, command.nick, key);
  if (refusal) return refusal;
  if (code === '' || code.length > MAX_CODE_UNITS || state.invitedBy(code, 0) !== undefined) return BAD_CODE;
  if (state.permissions.mode === 'listed' && !state.permissions.isListed(key)) {
    const full = moderate(application, request, { type: 'rule', ruling: 'admit', who: key, text: command.nick });
    if (full) return full;
  }
  const nick = nickName(command.nick, state.limits) as string;
  claimNick(application, key, nick);
  if (!state.people.has(key))
    state.addPerson({ ...newPerson({ key, name: '', since: 0 }, nick), devices: [], inviter: inviter.key });
  state.invite(state.editPerson(key), code, steady + (forDay ? DAY_MS : ONCE_MS), forDay);
  return undefined;
}

/** @see Command */
export function uninvite(
  application: Application,
  { person }: Request,
  { nick }: CommandOf<'uninvite'>,
): Refusal | undefined {
  const { state } = application;
  const invited = invitedBy(state, person, nick);
  if (!invited) return { code: 'no-such-person', message: `you have not invited ${excerpt(nick)}` };
  if (invited.devices.length === 0) application.forget(state.editPerson(invited.key), '');
  else if (invited.isCodeReusable) state.invite(state.editPerson(invited.key), '', 0);
  else return { code: 'bad-code', message: `${invited.nick} has used the link already; an operator can /ban them` };
  return undefined;
}

/** Whoever came by a link, or as a guest, has no key of the cluster. So they cannot pass on access to it. */
function refuseInviter(state: ChatState, { key, guest, inviter }: Person): Refusal | undefined {
  const mayInvite = state.permissions.mode === 'open' && !guest && inviter === '';
  return mayInvite ? refuseMuted(state, key) : refuseNonOperator(state, key, 'invite people');
}

/** The person with this nick, if the asker has invited them. Operators count as having invited all. */
function invitedBy({ people, claims, permissions }: ChatState, asker: Person, nick: string): Person | undefined {
  const person = people.get(claims.of(nick)?.key ?? '');
  return person?.inviter && (person.inviter === asker.key || permissions.isOperator(asker.key)) ? person : undefined;
}

/** Has the form of a key, but no device has it. It names the command, so it never was that of anybody else. */
function newKey({ round }: Application, { author, seq }: Request): PersonKey {
  const digits = (number: number) => number.toString(36).padStart(11, '0');
  return `${author.session}${digits(round)}${digits(seq)}-link`;
}
