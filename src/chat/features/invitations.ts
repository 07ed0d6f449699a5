/**
 * Invitations by link. Whoever is invited is a person at once, with a nick but without a device. The link has the code with which their
 * first device joins, as any other device would (apply-open.ts). If none does in time, the person is forgotten (forgetting.ts).
 */
import { flag, text } from '../../lib/schema';
import { refuseMuted, requireClusterOperator } from '../checks';
import { claimNick, refuseNick } from '../claims';
import type { Refusal } from '../events';
import { command, feature, internal, type Result } from '../feature';
import { endLink, madeUpKey } from '../forgetting';
import { Name, type PersonKey } from '../ids';
import { nickName } from '../names';
import { BAD_CODE, hasLink, MAX_CODE_UNITS, newPerson, type Person } from '../people';
import type { ChatState } from '../state';
import { excerpt } from '../text';
import { rule } from './moderation';

const DAY_MS = 24 * 3600 * 1000;
/** How long a link that works once is valid. */
const ONCE_MS = 7 * DAY_MS;

/** Makes a person for whoever knows the code, of which this is the hash. It lets one device in, or any number for a day. */
const invitePerson = command('invite-person', { nick: text, code: Name, forDay: flag }, (request, asked): Result => {
  const { application, state, person: inviter, author } = request;
  const { round, steady } = application;
  const { code, forDay } = asked;
  const earlier = invitedBy(state, inviter, asked.nick);
  // Only the same inviter gets the same person. Another one could take over their private rooms and direct messages.
  const isAgain = earlier?.devices.length === 0 && earlier.inviter === inviter.key;
  const key = isAgain ? earlier.key : madeUpKey('link', author.session, round, author.seq);
  const refusal =
    refuseInviter(state, inviter) ?? refuseLink(state, inviter.key, key) ?? refuseNick(state, asked.nick, key);
  if (refusal) return refusal;
  if (code === '' || code.length > MAX_CODE_UNITS || state.invitedBy(code, 0) !== undefined) return BAD_CODE;
  // An import keeps the keys of people, and counts rounds anew.
  if (!isAgain && state.people.has(key)) return BAD_CODE;
  if (state.permissions.mode === 'listed' && !state.permissions.isListed(key)) {
    const full = rule.apply(request, { ruling: 'admit', who: key, text: asked.nick });
    if (full) return full;
  }
  const nick = nickName(asked.nick, state.limits) as string;
  claimNick(application, key, nick);
  const until = steady + (forDay ? DAY_MS : ONCE_MS);
  if (!isAgain)
    state.addPerson({ ...newPerson({ key, name: '', since: 0 }, nick), devices: [], inviter: inviter.key, until });
  const person = state.editPerson(key);
  // Somebody who was imported is a member already, and stays one.
  if (person.until > 0) person.until = until;
  state.invite(person, code, until, forDay);
});

/** Takes that back. If the code was never used, the nick is free again. */
const uninvite = command('uninvite', { nick: text }, ({ application, state, person }, { nick }): Result => {
  const invited = invitedBy(state, person, nick);
  if (!invited) return { code: 'no-such-person', message: `you have not invited ${excerpt(nick)}` };
  if (!hasLink(invited)) {
    const what = invited.devices.length === 0 ? 'has no link' : 'has used the link already; an operator can /ban them';
    return { code: 'bad-code', message: `${invited.nick} ${what}` };
  }
  endLink(application, state.editPerson(invited.key));
});

export const invitations = feature({ commands: [internal(invitePerson), uninvite] });

/** Each link holds a nick, so a person may have as many open ones as nicks. @param invited whom the new one is for */
function refuseLink(state: ChatState, inviter: PersonKey, invited: PersonKey): Refusal | undefined {
  const { permissions, limits } = state;
  if (permissions.isOperator(inviter) || permissions.isUnlimited(inviter)) return undefined;
  if (state.linksOf(inviter).filter((key) => key !== invited).length < limits.nicksPerPerson) return undefined;
  const message = `you have ${limits.nicksPerPerson} open invitations, the most allowed; end one with synod invite --revoke`;
  return { code: 'too-many-nicks', message };
}

/** Whoever came by a link, or as a guest, has no key of the cluster. So they cannot pass on access to it. */
function refuseInviter(state: ChatState, { key, guest, inviter }: Person): Refusal | undefined {
  const mayInvite = state.permissions.mode === 'open' && !guest && inviter === '';
  return mayInvite ? refuseMuted(state, key) : requireClusterOperator(state, key, 'invite people');
}

/** The person with this nick, if the asker has invited them. Operators count as having invited all. */
function invitedBy({ people, claims, permissions }: ChatState, asker: Person, nick: string): Person | undefined {
  const person = people.get(claims.of(nick)?.key ?? '');
  return person?.inviter && (person.inviter === asker.key || permissions.isOperator(asker.key)) ? person : undefined;
}
