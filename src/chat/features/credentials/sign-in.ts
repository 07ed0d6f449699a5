/**
 * Creates credentials, enforces the limits on their number, and sends security notices about them. Signing in is one
 * such case, because it adds a device (ADR 55).
 */

import { leaksToInviter } from '../../rules/allowances';
import type { Application } from '../../rules/application';
import { Identities, issuerOfLinks } from '../../rules/identity-state';
import { tell } from '../../rules/notices';
import { type Action, isUnreadOn, SecurityNotices } from '../../rules/security-notices';
import {
  type Credential,
  Credentials,
  DEVICE_ALLOWANCE,
  isLink,
  MAX_DEVICES,
  MAX_DEVICES_EVER,
  madeWith,
  type NewCredential,
  opensSessions,
} from '../../state/credentials';
import { type EditablePerson, isBot, type Person } from '../../state/people';
import { conversationKey } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import type { MessageId } from '../../state/table';
import { HOST_ADMIN, type PersonKey, withoutCommand } from '../../values/ids';
import { NOTICE_SENDER_NICK } from '../../values/names';
import { PAGER_SERVICES, type PagerService } from '../../values/pager-services';
import { type Refusal, refuse } from '../../values/refusals';
import { markerOf, setMarker } from '../notifications/read-markers';
import { JoinLinks, roomsOfLink } from './join-link-table';
import { revoke } from './revocation';

/**
 * When a device signs in, at most this many offline devices with the same name are kept. A browser whose storage is
 * cleared every day would otherwise add a device each day.
 */
export const MAX_NAMESAKES = 16;

/**
 * Creates a credential that `source` has authorized, and sends a security notice if it gives access to an account that
 * is already in use.
 */
export function issue(application: Application, source: Credential | undefined, fields: NewCredential): Credential {
  const { state } = application;
  const isJoining =
    state.people.get(fields.owner)?.state === 'invited' && ['device', 'single sign-on'].includes(fields.kind);
  const row = state.addCredential({ ...madeWith(source), ...fields });
  if (!source || isJoining) return row;
  if (!state.isPastFormat(20)) tell(application, source.owner, formatAddition(state, row, source));
  else if (row.owner === source.owner && !isLink(row)) {
    const maker = state.table(Credentials).get(String(row.parent));
    if (maker) sendSecurityNotice(application, maker, row, formatAddition(state, row, maker));
  }
  return row;
}

function formatAddition(state: ChatState, added: Credential, source: Credential): string {
  const [what, how] = [added, source].map((one) => labelOf(state, one));
  return `New ${what}, added with your ${how}. If that was not you, check Devices in your settings (/devices).`;
}

/**
 * Sends a security notice about a changed e-mail address. Whoever sets the address can read messages, and whoever
 * removes it can silence pages.
 */
export function sendMailNotice(application: Application, maker: Credential, how: 'set' | 'removed'): void {
  const text = `The e-mail address for your notifications was ${how} with your ${labelOf(application.state, maker)}. If that was not you, check Notifications and Devices in your settings (/mail, /devices).`;
  sendActionNotice(application, maker, 'mail', text);
}

/** Sends a security notice about a changed pager. Whoever has a pager can read and acknowledge pages. */
export function sendPagerNotice(
  application: Application,
  maker: Credential,
  service: PagerService,
  how: 'set' | 'removed',
  warning?: string,
): void {
  const text = `Your pager (${PAGER_SERVICES[service].title}) was ${how} with your ${labelOf(application.state, maker)}. If that was not you, check Notifications and Devices in your settings (/pager, /devices).`;
  sendActionNotice(application, maker, 'pager', warning ? `${text} ${warning}` : text);
}

/**
 * Sends a security notice to a person's other credentials about what `maker` has done. It replaces an earlier notice of
 * the same kind.
 */
export function sendActionNotice(application: Application, maker: Credential, kind: Action['kind'], text: string) {
  const { state } = application;
  const { id, owner } = maker;
  const notices = state.table(SecurityNotices);
  notices.deleteAll(notices.find('owner', owner).filter(({ action }) => action?.kind === kind));
  sendSecurityNotice(application, maker, { id: state.newCredentialId(), owner, key: '' }, text, {
    kind,
    credential: id,
  });
}

/**
 * Posts a security notice about something that was done with the credential `maker`. The notice shows as unread only on the owner's other,
 * already existing credentials. If there are none, it is not posted, unless it is about an export or a sign-out.
 */
function sendSecurityNotice(
  application: Application,
  maker: Credential,
  added: Pick<Credential, 'id' | 'owner' | 'key'>,
  text: string,
  action?: Action,
): void {
  const { state } = application;
  const { id, owner } = added;
  const others = state.credentialsOf(owner).filter((row) => row.id !== id && row !== maker && opensSessions(row));
  const isAlwaysAnnounced = action?.kind === 'export' || action?.kind === 'sign-out';
  if ((others.length === 0 && !isAlwaysAnnounced) || owner === HOST_ADMIN) return;
  const knownTo = [maker.key, added.key].filter(Boolean);
  const { room, index } = tellQuietly(application, owner, text, knownTo);
  const notices = state.table(SecurityNotices);
  notices.put({ id, owner, index, seenBy: [], action });
  const all = notices.find('owner', owner);
  application.work.chargeScan(owner, all.length);
  // Drop the notices that are no longer unread on any remaining credential.
  notices.deleteAll(all.filter((notice) => ![maker, ...others].some((row) => isUnreadOn(state, row, notice))));
  // Unmute the conversation that has the notices. The rules of format 20 allow muting it.
  const person = state.editPerson(owner);
  person.levels = person.levels.filter((one) => one.room !== room);
}

/**
 * Describes a credential for a notice, as in "invitation for bob". Its name is formatted as code, so that a thief
 * cannot put a link or a mention into the notice.
 */
export function labelOf(state: ChatState, { kind, name, owner }: Credential): string {
  const account = state.people.get(owner) as Person;
  if (isBot(account)) return `token of the ${account.role} ${account.nick}`;
  if (kind === 'invitation') return `invitation for ${account.nick}`;
  return name === '' || name === kind ? kind : `${kind} \`${name.replaceAll('`', "'")}\``;
}

/**
 * Refuses to add a credential if the person is not allowed another one.
 * @param promised how many more devices may join with a one-time code that was issued but not used yet
 */
export function refuseDevice(
  state: ChatState,
  person: Person,
  promised = state.codeOf(person.key) ? 1 : 0,
): Refusal | undefined {
  if (person.role === 'anonymous') return refuse('anonymous-device');
  if (isBot(person)) return refuse('bot-device');
  if (state.credentialsOf(person.key).length + promised >= MAX_DEVICES)
    return refuse('too-many-devices', MAX_DEVICES, 'devices');
  return refuseNewKey(state, person, promised);
}

/**
 * Refuses a new credential if the person has reached the limit on credentials ever added, including revoked ones. The
 * rows of revoked credentials are never deleted. The limit is enforced when adding, so that revoking is always possible.
 */
export function refuseNewKey(state: ChatState, { key, keyLimit }: Person, promised = 0): Refusal | undefined {
  const table = state.table(Credentials);
  if (table.count('current', key) + table.count('revoked', key) + promised < keyLimit) return undefined;
  return refuse(keyLimit < MAX_DEVICES_EVER ? 'device-allowance-used' : 'too-many-devices-ever', keyLimit);
}

export function renewDeviceAllowance(state: ChatState, person: EditablePerson): void {
  person.keyLimit = Math.min(
    state.table(Credentials).count('revoked', person.key) + DEVICE_ALLOWANCE,
    MAX_DEVICES_EVER,
  );
}

/**
 * Adds a device that `source` has authorized. With their first device, a member joins the auto-join rooms and those of
 * their join link.
 */
export function addDevice(
  application: Application,
  person: EditablePerson,
  source: Credential | undefined,
  key: PersonKey,
  name: string,
): void {
  const { state } = application;
  const isNew = person.state === 'invited';
  if (isNew) withdrawLostRooms(application, person);
  if (source && !isLink(source)) makeRoomForDevice(application, person.key, name);
  issue(application, source, { kind: 'device', owner: person.key, key, name, lastUse: state.time });
  if (!isNew || person.role === 'anonymous') return;
  state.endCode(person);
  const link = state.table(JoinLinks).get(source?.hash ?? '');
  if (source && link) {
    state.table(JoinLinks).put({ ...link, joined: [...link.joined, person.number] });
    state.updatePerson(person, { inviter: source.owner });
  }
  if (person.inviter !== '' && source?.kind !== 'single sign-on') {
    const author = withoutCommand(person.nick, person.number);
    const how = link ? ` with join link ${link.number}` : '';
    application.audit(author, `has joined, invited by ${state.nickOf(person.inviter)}${how}`);
  }
  if (person.role === 'guest') return;
  for (const room of new Set([...(link ? roomsOfLink(state, link) : []), ...state.autoJoinRooms])) {
    if (!person.rooms.has(room) && person.rooms.size < state.limits.roomsPerPerson)
      application.enter(person, state.editRoom(room));
  }
}

/**
 * When an invitee joins, removes them from the private rooms that their inviter can no longer read. The inviter knows the
 * invitation link, and could be using it to get back into those rooms.
 */
function withdrawLostRooms(application: Application, person: EditablePerson): void {
  const { state } = application;
  const inviter = state.people.get(person.inviter);
  if (inviter?.role !== 'member') return;
  for (const { key, invited } of state.roomsByKey.values()) {
    if (!(person.rooms.has(key) || invited.includes(person.key)) || !leaksToInviter(state, person, key)) continue;
    const room = state.editRoom(key);
    for (const list of ['invited', 'moderators'] as const) room[list] = room[list].filter((one) => one !== person.key);
    if (!person.rooms.has(key)) continue;
    application.addAbout(room, person, { kind: 'leave', text: `their inviter, ${inviter.nick}, is not in this room` });
    application.remove(person, room);
  }
}

/** Revokes an old device if the account has too many. Refusing the new sign-in instead could lock out a person who has no other access. */
function makeRoomForDevice(application: Application, person: PersonKey, name: string): void {
  const { state } = application;
  const online = new Set(state.sessionsOf(person).flatMap((one) => (one.online ? [one.device] : [])));
  const all = state.credentialsOf(person).toSorted((a, b) => a.lastUse - b.lastUse);
  const devices = all.filter(({ kind }) => kind === 'device');
  const idle = devices.filter(({ key }) => !online.has(key));
  // Prefer an offline device with the same name, which is probably the same browser before it was cleared.
  const namesakes = idle.filter((one) => one.name === name || one.name.replace(/ \d+$/, '') === name);
  const isFull = all.length + (state.codeOf(person) ? 1 : 0) >= MAX_DEVICES;
  const stale = namesakes[0] ?? idle[0] ?? devices[0];
  if (stale && (isFull || namesakes.length >= MAX_NAMESAKES)) revoke(application, stale, refuse('device-evicted'));
}

/** Whether the person can sign in with single sign-on. */
export function hasProvider(state: ChatState, { key }: Person): boolean {
  const isCurrent = state.table(Identities).get(key)?.issuer === issuerOfLinks(state);
  return isCurrent && state.credentialsOf(key, 'single sign-on').length > 0;
}

/**
 * Posts a notice to a person and marks it as read, because they most likely caused it themselves.
 * @param knownTo the keys of the devices that caused it
 * @returns the notice's room and index
 */
export function tellQuietly(
  application: Application,
  person: PersonKey,
  text: string,
  knownTo: readonly PersonKey[],
): MessageId {
  const { state } = application;
  const room = conversationKey(person, person);
  const index = (state.roomsByKey.get(room)?.messages ?? 0) + 1;
  tell(application, person, text, NOTICE_SENDER_NICK, { knownTo });
  if ((markerOf(state, person, room) ?? 0) === index - 1) setMarker(state, person, room, index);
  application.onAttentionChanged(person, room);
  return { room, index };
}
