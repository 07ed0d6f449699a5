/** Ends credentials, and finds what a thief could have made with one (ADR 67). */

import { pushTo } from '../../../lib/multimap';
import { needsNoAllowance } from '../../rules/allowances';
import type { Application, Author } from '../../rules/application';
import { announceStopped } from '../../rules/bot-owners';
import { tellAdmins } from '../../rules/notices';
import { cancelLink } from '../../rules/temporary-accounts';
import { byId, type Credential, Credentials, isLink, isOneTimeCode } from '../../state/credentials';
import { isBot, type Person } from '../../state/people';
import type { ChatState } from '../../state/state';
import { VERSION_0_5, VERSION_0_6 } from '../../values/cluster';
import { type PersonKey, withoutCommand } from '../../values/ids';
import { MAX_INVITATIONS } from '../../values/limits';
import { NOTICE_SENDER_NICK } from '../../values/names';
import { type Refusal, refuse } from '../../values/refusals';
import { JoinLinks } from './join-link-table';

/** A notice about more suspended accounts gives only their number, because its end could be cut off. */
const MAX_NAMED_ACCOUNTS = 20;

/** Revokes a credential for good. @param refusal what its sessions are told */
export function revoke(application: Application, row: Credential, refusal?: Refusal): void {
  const { state } = application;
  if (isOneTimeCode(row)) return cancelLink(application, state.editPerson(row.owner));
  application.disconnect(row, refusal);
  state.revoke(row);
}

/** Revokes all invitations, join links and device codes that a person has created. */
export function cancelLinksOf(application: Application, creator: PersonKey): void {
  for (const link of application.state.linksOf(creator)) revoke(application, link);
}

/** Revokes the open join links that somebody who loses rights may know. @param which `used`: only the one by which they came */
export function endJoinLinks(
  application: Application,
  by: Author,
  { nick, number }: Person,
  which: 'all' | 'used',
): void {
  const { state } = application;
  for (const link of state.isEnabled(VERSION_0_5) ? state.table(JoinLinks).rows() : []) {
    const row = state.credentialWithHash(link.code) as Credential;
    if (!state.isUsable(row) || (which === 'used' && !link.joined.includes(number))) continue;
    state.revoke(row);
    application.audit(by, `revoked join link ${link.number}, which ${nick} may know`);
  }
}

/** The person who has a credential's secret: its owner, or whoever made the link or the bot's token. */
export function holderOf(state: ChatState, row: Credential): PersonKey {
  return isLink(row) || isBot(state.people.get(row.owner) as Person) ? row.creator : row.owner;
}

/**
 * The roots and all that was made with them, oldest first. Revoked rows are included, or a thief could hide behind one.
 * @param isKept leaves out a descendant together with its own descendants
 */
export function withDescendants(
  state: ChatState,
  victim: Person,
  roots: readonly Credential[],
  isKept = (_: Credential) => false,
): readonly Credential[] {
  const [found, mayLock] = [new Set(roots), lockableBy(state, victim)];
  for (const { id } of found)
    for (const child of state.table(Credentials).find('parent', id))
      if (!isKept(child) && mayLock(child)) found.add(child);
  return [...found].sort(byId);
}

/**
 * Which credentials a report by `victim` may lock. A member cannot lock admins, nor more than their latest invitees, or a former
 * admin could lock out the whole team. A thief cannot have invited more people than that.
 */
function lockableBy(state: ChatState, victim: Person): (row: Credential) => boolean {
  if (needsNoAllowance(state, victim)) return () => true;
  const firsts = [...state.inviteesOf(victim.key)].flatMap((key) => state.everHeldBy(key).slice(0, 1));
  const latest = firsts.sort(byId).slice(-MAX_INVITATIONS);
  return (row) => {
    const holder = holderOf(state, row);
    if (state.isAdmin(holder)) return false;
    const isOfInvitee = row.creator === victim.key && holder !== victim.key;
    return !isOfInvitee || latest.some(({ owner }) => owner === holder);
  };
}

/** The other people who hold any of `rows` that is not revoked. `first` is their oldest one besides links, and stands for the account. */
export function accountsIn(state: ChatState, victim: Person, all: readonly Credential[]) {
  const byHolder = new Map<PersonKey, Credential[]>();
  for (const row of all) if (!row.isRevoked) pushTo(byHolder, holderOf(state, row), row);
  return [...byHolder].flatMap(([key, rows]) => {
    const first = rows.find((row) => !isLink(row));
    return first && key !== victim.key ? [{ key, first, rows }] : [];
  });
}

/** Locks those of `rows` that other people hold, because a thief of the victim's credential may be any of them. */
export function suspendInvitees(application: Application, victim: Person, rows: readonly Credential[]): void {
  const { state } = application;
  const others = rows.filter((row) => !row.isRevoked && !row.isUnconfirmed && holderOf(state, row) !== victim.key);
  const accounts = accountsIn(state, victim, others);
  const bots = others.map(({ owner }) => state.people.get(owner) as Person).filter(isBot);
  for (const row of others) {
    application.disconnect(row, refuse('account-unconfirmed'));
    if (isLink(row)) revoke(application, row);
    else state.table(Credentials).merge({ id: row.id, isUnconfirmed: true });
  }
  if (state.isEnabled(VERSION_0_6) && accounts.length > 0) {
    announceStopped(application, withoutCommand(NOTICE_SENDER_NICK), bots, () => 'its owner is suspended');
    const names = accounts.map(({ key }) => `${state.nickOf(key)}${state.isAdmin(key) ? ' (admin)' : ''}`).join(', ');
    const undo = `/people confirm ${accounts.map(({ first }) => first.id).join(' ')}`;
    const consequence =
      accounts.length > MAX_NAMED_ACCOUNTS
        ? `${accounts.length} accounts are suspended. Confirm those whom you know under People, or see /people waiting.`
        : `these accounts are suspended: ${names}. Confirm those whom you know under People, or all with ${undo}`;
    tellAdmins(application, `${victim.nick} has lost a device, so ${consequence}`);
  } else if (!state.isEnabled(VERSION_0_6) && others.length > 0)
    tellAdmins(
      application,
      `${victim.nick} has lost a device, so people who were invited with it are suspended. Confirm those whom you know under People, or see /people waiting.`,
    );
}
