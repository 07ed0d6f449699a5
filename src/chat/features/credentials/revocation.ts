/** Revokes credentials, and finds and suspends what a thief could have created with a stolen one (ADR 67). */

import { pushTo } from '../../../lib/multimap';
import { needsNoAllowance } from '../../rules/allowances';
import type { Application, Author } from '../../rules/application';
import { announceStopped } from '../../rules/bot-owners';
import { tellAdmins } from '../../rules/notices';
import { cancelLink } from '../../rules/temporary-accounts';
import { byId, type Credential, Credentials, isLink, isOneTimeCode } from '../../state/credentials';
import { isBot, type Person } from '../../state/people';
import type { ChatState } from '../../state/state';
import { type PersonKey, withoutCommand } from '../../values/ids';
import { MAX_INVITATIONS } from '../../values/limits';
import { NOTICE_SENDER_NICK } from '../../values/names';
import { type Refusal, refuse } from '../../values/refusals';
import { JoinLinks } from './join-link-table';

/**
 * A notice names at most this many suspended accounts. Beyond that it gives only their number, because a long text
 * could be cut off.
 */
const MAX_NAMED_ACCOUNTS = 20;

/** Revokes a credential permanently, and ends its sessions. `refusal` is the reason that is sent to their clients. */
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

/**
 * Revokes the open join links that a person who loses rights may know.
 * @param which `all` links, or only the one that the person `used` to join
 */
export function endJoinLinks(
  application: Application,
  by: Author,
  { nick, number }: Person,
  which: 'all' | 'used',
): void {
  const { state } = application;
  for (const link of state.isPastFormat(20) ? state.table(JoinLinks).rows() : []) {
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
 * Returns `roots` and all credentials that were created with them, oldest first. Revoked credentials are included, or a
 * thief could hide a credential by revoking the one that created it.
 * @param isKept returns true for a descendant that is to be left out, together with its own descendants
 */
export function withDescendants(
  state: ChatState,
  victim: Person,
  roots: readonly Credential[],
  isKept = (_: Credential) => false,
): readonly Credential[] {
  const found = new Set(roots);
  const mayLock = lockableBy(state, victim);
  for (const { id } of found)
    for (const child of state.table(Credentials).find('parent', id))
      if (!isKept(child) && mayLock(child)) found.add(child);
  return [...found].sort(byId);
}

/**
 * Returns a predicate that selects the credentials which a theft report by `victim` may suspend. A member's report cannot
 * suspend admins, nor more than the member's latest `MAX_INVITATIONS` invitees, which is as many as a thief of a member's
 * device can invite. Without this limit, a former admin who had invited everybody could lock out the whole team.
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

/**
 * Groups the unrevoked credentials in `all` by the person who holds them, leaving out the victim of the theft. `first` is the person's
 * oldest credential that is not a link. Lists of affected accounts identify each account by that credential's ID.
 */
export function accountsIn(state: ChatState, victim: Person, all: readonly Credential[]) {
  const byHolder = new Map<PersonKey, Credential[]>();
  for (const row of all) if (!row.isRevoked) pushTo(byHolder, holderOf(state, row), row);
  return [...byHolder].flatMap(([key, rows]) => {
    const first = rows.find((row) => !isLink(row));
    return first && key !== victim.key ? [{ key, first, rows }] : [];
  });
}

/**
 * Returns the people whose latest account recovery was started with one of the suspect credentials `rows`. The thief may
 * have used the recovery link, and a device that joined with it cannot be told apart from one of the real owner's.
 * @param since when the theft began, in milliseconds since the epoch
 */
export function recoveredWith(
  state: ChatState,
  victim: Person,
  rows: readonly Credential[],
  since: number,
): readonly Person[] {
  const ids = new Set(rows.map(({ id }) => id));
  const holders = new Set(rows.map((row) => holderOf(state, row)));
  holders.delete(victim.key);
  const wasRecovered = (key: PersonKey) => {
    const isFromOthers = ({ kind, parent }: Credential) =>
      kind === 'device' && state.table(Credentials).get(String(parent))?.owner !== key;
    // Skip the person's oldest credential. It too was authorized by somebody else, but through an invitation, not a recovery.
    const entry = state.everHeldBy(key).slice(1).findLast(isFromOthers);
    return entry !== undefined && entry.since >= since && ids.has(entry.parent);
  };
  return [...holders].filter(wasRecovered).flatMap((key) => state.people.get(key) ?? []);
}

/**
 * Suspends those of `rows` that people other than the victim hold, because the thief may be behind any of these accounts.
 * @param since when the theft began, in milliseconds since the epoch
 */
export function suspendInvitees(
  application: Application,
  victim: Person,
  rows: readonly Credential[],
  since: number,
): void {
  const { state } = application;
  const isPastFormat21 = state.isPastFormat(21);
  const recovered = isPastFormat21 ? recoveredWith(state, victim, rows, since) : [];
  const recoveredKeys = new Set(recovered.map(({ key }) => key));
  const held = rows.filter((row) => !row.isRevoked && holderOf(state, row) !== victim.key);
  const revoked = held.filter((row) => recoveredKeys.has(holderOf(state, row)));
  const others = held.filter((row) => !row.isUnconfirmed && !recoveredKeys.has(holderOf(state, row)));
  const signedOut = new Set(revoked.map((row) => holderOf(state, row)));
  const accounts = accountsIn(state, victim, others);
  const bots = [...others, ...revoked].map(({ owner }) => state.people.get(owner) as Person).filter(isBot);
  for (const row of revoked) revoke(application, row);
  for (const row of others) {
    // Only end the sessions, and keep the contact methods, so that they work again once an admin confirms the account.
    if (isPastFormat21) application.endSessionsOf(row, refuse('account-unconfirmed'));
    else application.disconnect(row, refuse('account-unconfirmed'));
    if (isLink(row)) revoke(application, row);
    else state.table(Credentials).merge({ id: row.id, isUnconfirmed: true });
  }
  const tellOfLoss = (consequence: string) =>
    tellAdmins(application, `${victim.nick} has lost a device, so ${consequence}`);
  if (!isPastFormat21) {
    if (others.length > 0)
      tellOfLoss(
        'people who were invited with it are suspended. Confirm those whom you know under People, or see /people waiting.',
      );
    return;
  }
  announceStopped(application, withoutCommand(NOTICE_SENDER_NICK), bots, () => 'its owner is suspended');
  if (accounts.length > 0) tellOfLoss(formatSuspension(state, accounts));
  for (const { nick } of recovered.filter(({ key }) => signedOut.has(key)))
    tellOfLoss(
      `${nick} is signed out, whose account was recovered with it. Give ${nick} a new link with /people recover ${nick}`,
    );
}

function formatSuspension(state: ChatState, accounts: ReturnType<typeof accountsIn>): string {
  const advice = 'Confirm those whom you know under People';
  if (accounts.length > MAX_NAMED_ACCOUNTS)
    return `${accounts.length} accounts are suspended. ${advice}, or see /people waiting.`;
  const names = accounts.map(({ key }) => `${state.nickOf(key)}${state.isAdmin(key) ? ' (admin)' : ''}`).join(', ');
  const ids = accounts.map(({ first }) => first.id).join(' ');
  return `these accounts are suspended: ${names}. ${advice}, or all with /people confirm ${ids}`;
}
