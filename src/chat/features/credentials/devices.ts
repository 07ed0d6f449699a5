/** How people list, add and remove their credentials. A new one registers with a code when it opens its first session (open-session.ts). */

import { firstOf } from '../../../lib/first-of';
import { counted } from '../../../lib/format';
import { count, flag, listOf, oneOf, optional, text, type ValuesOf } from '../../../lib/schema';
import type { Request } from '../../rules/application';
import { announceStopped, ownedBy } from '../../rules/bot-owners';
import { command, feature, listed, type QueryContext, query, type Result } from '../../rules/feature';
import { Identities, signInRules } from '../../rules/identity-state';
import { tell, tellAdmins } from '../../rules/notices';
import { refuseCode, tokenHashOf } from '../../rules/preconditions';
import { type Credential, CredentialKind, Credentials, isLink, SCOPES } from '../../state/credentials';
import { isBot, type Person } from '../../state/people';
import type { ChatState } from '../../state/state';
import { Name, type PersonKey } from '../../values/ids';
import { MAX_CREDENTIAL_IDS, THEFT_MS } from '../../values/limits';
import { PAGER_SERVICES } from '../../values/pager-services';
import { explain, refuse } from '../../values/refusals';
import { forgetMailSettings, MailSettings, mailMethodOf } from '../outbox/mail-state';
import { pagersOf, removePagers } from '../outbox/pager-state';
import { deviceLinkOf, dropLinkedAddress, endDeviceLink } from './device-links';
import { Grants, grantsOf, traceTheft } from './grants';
import { isLastWayIn } from './passkeys';
import { holderOf, revoke, suspendInvitees, withDescendants } from './revocation';
import { issue, labelOf, refuseDevice, sendActionNotice, tellQuietly } from './sign-in';

/** The minimum length of a key prefix that selects a device. */
const MIN_KEY = 4;
/** How long a one-time code for adding a device is valid. */
export const CODE_MS = 10 * 60 * 1000;
const LISTED_ADDITIONS = 20;

/** Allows one more device to join for `CODE_MS`. `code`: the hash of the one-time code that the device must present; '' cancels it. */
const invite = command(
  'invite',
  { code: text },
  ({ application, state, person, credential }, { code: hash }): Result => {
    if (hash === '') return void state.endCode(person);
    const refusal = refuseDevice(state, person, 0) ?? refuseCode(state, hash);
    if (refusal) return refusal;
    issue(application, credential, { kind: 'device code', owner: person.key, hash, expiry: state.expiryIn(CODE_MS) });
  },
);

/** Declares a command that adds an IRC password or HTTP token to the sender's account. `code` is the hash of the secret, or a token's key. */
function addSecret<const Kind extends 'password' | 'token'>(kind: Kind, defaultName: string) {
  const fields = { name: Name, code: text, full: optional(flag) };
  return command(`add-${kind}`, fields, ({ application, state, person, credential }, { name, code, full }): Result => {
    const hash = kind === 'token' ? tokenHashOf(state, code) : code;
    const refusal = refuseDevice(state, person) ?? refuseCode(state, hash);
    if (refusal) return refusal;
    const scope = full ? 'full' : 'chat';
    issue(application, credential, { kind, owner: person.key, name: name || defaultName, hash, scope });
  });
}

// ---- Removing -----------------------------------------------------------------------------------------------------

/**
 * The fields that select credentials to remove. `device` is a credential's ID, name or key, or `*` for all devices but
 * the sender's. Credentials that were created with the selected one are removed too, unless they are older than `since`
 * (milliseconds since the epoch) or listed in `keep`.
 */
const SELECTION = { device: text, since: optional(count), keep: optional(listOf(count, MAX_CREDENTIAL_IDS)) };

function findOne(rows: readonly Credential[], wanted: string): Credential | undefined {
  const byKey = rows.filter(({ key }) => wanted.length >= MIN_KEY && key.startsWith(wanted));
  return (
    rows.find(({ id, key }) => String(id) === wanted || (key !== '' && key === wanted)) ??
    rows.findLast(({ name }) => name === wanted) ??
    (byKey.length === 1 ? byKey[0] : undefined)
  );
}

/**
 * Returns the revoked credentials from which this one descends, and that were in use during the theft. A thief can add a new device with a
 * similar name and revoke the stolen one, so the device that the owner reports may not be the first that the thief held.
 * @param trusted the IDs of ancestors at which to stop
 * @param since when the theft began; 0 if unknown
 */
function removedMakersOf(
  state: ChatState,
  row: Credential,
  trusted: ReadonlySet<unknown>,
  since: number,
): readonly Credential[] {
  // Stop at a parent that is newer than its child. Such a parent did not create the credential: it was recorded when an
  // admin confirmed the account.
  const untrustedParentOf = ({ id, parent }: Credential) =>
    parent >= id || trusted.has(parent) ? undefined : state.table(Credentials).get(String(parent));
  const makers: Credential[] = [];
  for (let maker = untrustedParentOf(row); maker?.owner === row.owner; maker = untrustedParentOf(maker))
    makers.push(maker);
  const began = since || state.time - THEFT_MS;
  return makers.filter(({ isRevoked, lastUse }) => isRevoked && lastUse >= began && state.isPastFormat(20));
}

/**
 * Returns the selected credentials as `roots`. `tree` has these and all credentials that were created with them. Revoked
 * credentials are included, because a thief may have signed out.
 */
function select({ state, actor }: Pick<Request, 'state' | 'actor'>, selection: ValuesOf<typeof SELECTION>) {
  const { device: wanted, since = 0, keep = [] } = selection;
  const { person, device } = actor;
  const all = state.everHeldBy(person);
  const kept = new Set([...keep, state.credentialWithKey(device)?.id]);
  const tokens = listedOf(state, person).filter(({ creator }) => creator === person);
  const one = findOne(all, wanted) ?? findOne(tokens, wanted);
  const roots = wanted === '*' ? all.filter(({ kind, id }) => kind === 'device' && !kept.has(id)) : one ? [one] : [];
  const owner = state.people.get(person);
  const suspects = [...roots, ...(one?.owner === person ? removedMakersOf(state, one, kept, since) : [])];
  const isKept = (row: Credential) => kept.has(row.id) || row.since < since;
  const scope = { kept, since, grantsSince: since || state.time - THEFT_MS };
  const trace = (victim: Person) =>
    state.isAdmin(person) ? traceTheft(state, suspects, scope) : withDescendants(state, victim, suspects, isKept);
  const tree = owner ? trace(owner) : [];
  const scanned = all.length + tree.length + state.inviteesOf(person).size;
  return { roots, tree, affected: tree.filter(({ isRevoked }) => !isRevoked), scanned };
}

const remove = command('remove-device', { ...SELECTION, stolen: optional(flag) }, (request, given): Result => {
  const { application, state, person, credential, author } = request;
  const { roots, tree, affected, scanned } = select(request, given);
  application.work.chargeScan(person.key, scanned);
  const ended = given.stolen ? affected : roots.filter(({ isRevoked }) => !isRevoked);
  if ((given.stolen ? roots : ended).length === 0) return given.device === '*' ? undefined : refuse('no-such-device');
  if (ended.includes(credential) && isLastWayIn(state, person, credential)) return refuse('only-device');
  if (given.stolen === undefined && affected.length > ended.length) return refuse('removal-needs-reason', given.device);
  if (given.stolen && ended.includes(credential)) return refuse('reporting-own-device');
  const own = ended.filter((row) => holderOf(state, row) === person.key);
  const bots = own.map(({ owner }) => state.people.get(owner) as Person).filter(isBot);
  const why = ({ role, nick }: Person) => `${person.nick} has lost a device. /${role} renew ${nick} restores it`;
  announceStopped(application, author, bots, why);
  if (given.stolen && ended.length > 0) {
    const report = `reported a device as lost or stolen, which ended ${counted(ended.length, 'credential')}`;
    application.audit(author, report);
    if (state.isPastFormat(20)) tellQuietly(application, person.key, `You have ${report}.`, [credential.key]);
    else tell(application, person.key, `You have ${report}.`);
  }
  if (state.isPastFormat(21)) {
    if (given.stolen) askForRecovery(request, given.since);
    else reportLeftovers(request, given.device);
  }
  suspendInvitees(application, person, given.stolen ? tree : ended, given.since || state.time - THEFT_MS);
  for (const row of own) revoke(application, row, refuse('device-removed', person.nick));
  if (given.stolen) disownIdentity(request, tree);
  disownMailMethod(request, tree, given);
  disownPagers(request, tree, given);
}).publish(
  'remove a credential of yours by its ID, name or key, or with `*` all other devices; `stolen` also ends all that made-with lists, and must be true or false if there is any',
);

/**
 * Asks the admins to recover the account of a recently demoted admin who reports a theft. The thief may have demoted
 * them, and now that they are a member, their own report cannot suspend the admins whom the thief has promoted.
 */
function askForRecovery({ application, state, person: { key, nick } }: Request, since = 0): void {
  const wasAdmin = grantsOf(state, key, since || state.time - THEFT_MS).some(({ kind }) => kind === 'demotion');
  const text = `${nick} has lost a device, and was an admin until recently. /people recover ${nick} shows the accounts that the device let in or promoted.`;
  if (wasAdmin && !state.isAdmin(key)) tellAdmins(application, text);
}

/**
 * Sends a security notice if a device signs out while links, bots or accounts that it has created still work. Otherwise a
 * thief could create those and sign out, and the owner would see no unknown device in their list.
 */
function reportLeftovers(request: Request, device: string): void {
  const { application, state, person, credential } = request;
  // Ignore the command's `since` and `keep`. The sender may be a thief, who could use them to hide credentials from the notice.
  const { roots, affected, scanned } = select(request, { device });
  application.work.chargeScan(person.key, scanned);
  const isRecent = ({ owner, since }: Credential) =>
    Math.max(since, grantsOf(state, owner).at(-1)?.time ?? 0) >= state.time - THEFT_MS;
  const left = affected.filter(
    (row) => state.isUsable(row) && (isLink(row) || (row.owner !== person.key && isRecent(row))),
  );
  const names = [...new Set(left.map((row) => nameFor(state, person.key, row)))];
  if (names.length === 0) return;
  const more = names.length > LISTED_ADDITIONS ? ` and ${names.length - LISTED_ADDITIONS} more` : '';
  const text = `Your ${device === '*' ? 'other devices were' : `${labelOf(state, roots[0] as Credential)} was`} signed out, but these links, bots or accounts that it let in still work: ${names.slice(0, LISTED_ADDITIONS).join(', ')}${more}. If you do not know them, report the device as stolen under Removed devices (/devices removed).`;
  sendActionNotice(application, credential, 'sign-out', text);
}

/**
 * Unlinks a single sign-on identity that was linked with a stolen credential. The link is instead left for the admins to
 * judge if it is old, if single sign-on is required, or if it makes the person an admin. Otherwise an employee who is
 * about to leave could report a theft to escape the identity provider's checks, and keep their access.
 */
function disownIdentity({ application, state, person }: Request, stolen: readonly Credential[]): void {
  const link = deviceLinkOf(state, person.key);
  const latest = state.everHeldBy(person.key).findLast(({ kind }) => kind === 'single sign-on');
  const identity = state.table(Identities).get(person.key);
  if (!link || !stolen.some(({ id }) => id === latest?.id) || !identity?.dueAt) return;
  const isKept = link.since < state.time - THEFT_MS || signInRules(state).isRequired || identity.inAdminGroup;
  (isKept ? dropLinkedAddress : endDeviceLink)(state, person.key);
  const outcome = isKept
    ? `The provider still decides over their access. If the identity is not theirs, use /people recover ${person.nick}`
    : 'The provider no longer checks them, until they link their account again';
  tellAdmins(
    application,
    `${person.nick} has lost the device that linked their account to single sign-on. ${outcome}.`,
  );
}

/** What a person has said when removing a device. */
interface Theft {
  readonly stolen?: boolean | undefined;
  readonly since?: number | undefined;
}

/** Whether a contact method that a removed credential has set at this time may be a thief's. */
function mayBeThiefs(state: ChatState, setAt: number, { stolen, since }: Theft): boolean {
  return stolen !== false && setAt >= (since || state.time - THEFT_MS);
}

/**
 * Handles an e-mail address that was set with one of the removed credentials, since a thief could keep receiving messages
 * there. A recently set address is deleted, unless the person says that nothing was stolen. In all other cases, the
 * address stays and the person is asked to check it.
 */
function disownMailMethod({ application, state, person }: Request, removed: readonly Credential[], theft: Theft): void {
  const { setBy, setAt } = state.table(MailSettings).of(person.key);
  if (!removed.some(({ id }) => id === setBy) || !mailMethodOf(state, person.key)) return;
  const isSuspect = mayBeThiefs(state, setAt, theft);
  if (isSuspect) forgetMailSettings(state, person.key);
  const text = isSuspect
    ? 'You get no more mail, because the removed device has set your address. Add it again under Notifications (/mail).'
    : 'Your mail still goes to the address that the removed device has set. Check it under Notifications (/mail).';
  tell(application, person.key, text);
}

/** Handles the pagers that were set with one of the removed credentials, as `disownMailMethod` does an e-mail address. */
function disownPagers({ application, state, person }: Request, removed: readonly Credential[], theft: Theft): void {
  for (const pager of pagersOf(state, person.key).filter(({ setBy }) => removed.some(({ id }) => id === setBy))) {
    const { title } = PAGER_SERVICES[pager.service];
    const isSuspect = pager.unconfirmedUntil !== undefined || mayBeThiefs(state, pager.setAt, theft);
    if (isSuspect) removePagers(state, person.key, [pager]);
    const text = isSuspect
      ? `Your pager (${title}) rings no more, because the removed device has set it up. Add it again under Notifications (/pager).`
      : `Your pages still go to the pager (${title}) that the removed device has set up. Check it under Notifications (/pager).`;
    tell(application, person.key, text);
  }
}

/** The label of a credential in the lists of the person who created it. */
function nameFor(state: ChatState, person: PersonKey, row: Credential): string {
  const holder = holderOf(state, row);
  return holder === person ? labelOf(state, row).replaceAll('`', '"') : `account of ${state.nickOf(holder)}`;
}

/**
 * Whether the sender's credential is restricted to chatting (scope `chat`). Such a credential may not list what the
 * person has created, because that includes invitees and join links.
 */
function onlyChats({ state, actor }: QueryContext): boolean {
  return state.credentialWithKey(actor.device)?.scope === 'chat';
}
const NEEDS_FULL_SCOPE = 'a token or password that only chats cannot list what you have made; use a device';

/**
 * Previews what reporting a credential as stolen would revoke. Each other person who would be affected is listed once, with the ID of the
 * credential with which they joined. Passing that ID in `keep` spares all of that person's credentials.
 */
const madeWithDevice = query('made-with', {
  summary: 'what ends if you remove a credential as stolen; `keep` spares some IDs, and `since` what is older',
  args: SELECTION,
  row: { id: count, name: text, since: count, isPerson: flag },
  advice: 'say since when the device has been missing',
  answer: (context, selection) => {
    if (onlyChats(context)) return NEEDS_FULL_SCOPE;
    const { state, person } = context;
    const { roots, tree, affected } = select(context, selection);
    if (roots.length === 0) return explain(refuse('no-such-device')).message;
    const unlisted = new Set(affected.map((row) => holderOf(state, row)));
    return tree.flatMap((row) => {
      const { id, since } = row;
      const holder = holderOf(state, row);
      const isPerson = holder !== person;
      if (isPerson ? !unlisted.delete(holder) : row.isRevoked) return [];
      return [{ id, name: nameFor(state, person, row), since, isPerson }];
    });
  },
  format: (rows, _, dateOf) =>
    listed('what would end', rows, ({ id, name, since, isPerson }) => {
      return `${id}: ${name}, added ${dateOf(since, true)}${isPerson ? '; suspended until an admin confirms it' : ''}`;
    }),
});

const resume = command('resume-device', { device: text }, ({ state, person }, { device }): Result => {
  const found = findOne(listedOf(state, person.key), device);
  return found ? state.table(Credentials).merge({ id: found.id, isSuspended: false }) : refuse('no-such-device');
}).publish('let a credential of yours work again after single sign-on had suspended you');

// ---- Listing ------------------------------------------------------------------------------------------------------

/** A person's credentials, and the suspended tokens of their bots. */
function listedOf(state: ChatState, person: PersonKey): readonly Credential[] {
  const tokens = ownedBy(state, person).flatMap(({ key, nick }) =>
    state.credentialsOf(key).map((row) => ({ ...row, name: nick })),
  );
  return [...state.credentialsOf(person), ...tokens.filter(({ isSuspended }) => isSuspended)];
}

/** `since`: when it was added. `lastUse`: when it last connected or disconnected; 0 if never. `key` is '' if it has none. */
export const DEVICE_ROW = {
  ...{ id: count, kind: CredentialKind, scope: oneOf(SCOPES), name: text, key: text },
  ...{ since: count, lastUse: count, online: flag, suspended: flag },
};
type DeviceRow = ValuesOf<typeof DEVICE_ROW>;

export function deviceRows(state: ChatState, person: PersonKey, rows = listedOf(state, person)): readonly DeviceRow[] {
  const online = new Set(state.sessionsOf(person).flatMap((session) => (session.online ? [session.device] : [])));
  return rows.map(({ id, kind, scope, name, key, since, lastUse, isSuspended, isUnconfirmed }) => {
    const suspended = isSuspended || isUnconfirmed;
    return { id, kind, scope, name, key, since, lastUse, online: online.has(key), suspended };
  });
}

export function formatDeviceUse(row: DeviceRow, dateOf: (time: number) => string): string {
  const use = row.online ? 'in use now' : row.lastUse === 0 ? 'never used' : `last used ${dateOf(row.lastUse)}`;
  return `${row.suspended ? 'suspended, ' : ''}${use}, added ${dateOf(row.since)}${row.scope === 'chat' ? ', only chats' : ''}`;
}

const ownDevices = query('devices', {
  summary:
    'your credentials, oldest first; `current` marks the one that asks; with `removed`, the removed ones that have made others or set your e-mail address or a pager',
  args: { removed: optional(flag) },
  row: { ...DEVICE_ROW, current: flag },
  advice: 'ask an admin to recover your account',
  answer: ({ state, person, actor }, { removed }) => {
    const setBy = mailMethodOf(state, person) && state.table(MailSettings).of(person).setBy;
    const hasLeftSomething = ({ id }: Credential) =>
      id === setBy ||
      pagersOf(state, person).some((one) => one.setBy === id) ||
      state.table(Credentials).count('parent', id) > 0 ||
      state.table(Grants).count('by', id) > 0;
    const rows = removed ? state.revokedOf(person).filter(hasLeftSomething) : listedOf(state, person);
    return deviceRows(state, person, rows).map((row) => ({ ...row, current: row.key === actor.device }));
  },
  format: (rows, { removed }, dateOf) =>
    listed(removed ? 'your removed devices' : 'your devices', rows, (row) => {
      return `${row.name}${row.current ? ' (this one)' : ''}: ${formatDeviceUse(row, dateOf)}, ID ${row.id}`;
    }),
});

/**
 * Lists what was recently created with the person's credentials. Invitations, bots and webhooks cause no security
 * notice, so this is where the owner sees those that a thief has made.
 */
const additions = query('additions', {
  summary:
    'the latest credentials, links, bots and accounts that were made with your credentials, newest first; ended ones come last',
  row: { id: count, name: text, madeWith: text, since: count, ended: flag },
  advice: 'use a device',
  maxRows: LISTED_ADDITIONS,
  answer: (context) => {
    if (onlyChats(context)) return NEEDS_FULL_SCOPE;
    const { state, person } = context;
    const made = state.everHeldBy(person).flatMap(({ id }) => state.table(Credentials).find('parent', id));
    return firstOf(made, LISTED_ADDITIONS, (a, b) => Number(a.isRevoked) - Number(b.isRevoked) || b.id - a.id).map(
      (row) => ({
        id: row.id,
        name: nameFor(state, person, row),
        madeWith: nameFor(state, person, state.table(Credentials).of(String(row.parent))),
        since: row.since,
        ended: row.isRevoked,
      }),
    );
  },
  format: (rows, _, dateOf) =>
    listed('recently added', rows, ({ name, madeWith, since, ended }) => {
      return `${dateOf(since, true)}: ${name}, with your ${madeWith}${ended ? ' (ended)' : ''}`;
    }),
});

export const devices = feature({
  commands: [invite, remove, addSecret('password', 'IRC password'), addSecret('token', 'token'), resume],
  queries: [ownDevices, madeWithDevice, additions],
  access: {
    guests: [
      'invite',
      'remove-device',
      'add-password',
      'add-token',
      'resume-device',
      'devices',
      'made-with',
      'additions',
    ],
    credentials: ['invite', 'remove-device', 'add-password', 'add-token', 'resume-device'],
  },
});
