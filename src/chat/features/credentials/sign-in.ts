/** Makes credentials within their limits. Signing in is one case of that: it adds a device (ADR 55). */

import { type Action, Alarms, isUnreadOn } from '../../rules/alarms';
import { leaksToInviter } from '../../rules/allowances';
import type { Application } from '../../rules/application';
import { Identities, issuerOfLinks } from '../../rules/identity-state';
import { tell } from '../../rules/notices';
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
import { VERSION_0_5 } from '../../values/cluster';
import { HOST_ADMIN, type PersonKey, withoutCommand } from '../../values/ids';
import { NOTICE_SENDER_NICK } from '../../values/names';
import { type Refusal, refuse } from '../../values/refusals';
import { markerOf, setMarker } from '../notifications/read-markers';
import { JoinLinks, roomsOfLink } from './join-link-table';
import { revoke } from './revocation';

/** How many offline devices of one name a sign-in keeps. A browser that is cleared every day leaves one behind each time. */
export const MAX_NAMESAKES = 16;

/** Makes a credential with `source`, and raises an alarm if it is a new way into an account that is in use. */
export function issue(application: Application, source: Credential | undefined, fields: NewCredential): Credential {
  const { state } = application;
  const isJoining =
    state.people.get(fields.owner)?.state === 'invited' && ['device', 'single sign-on'].includes(fields.kind);
  const row = state.addCredential({ ...madeWith(source), ...fields });
  if (!source || isJoining) return row;
  if (!state.isEnabled(VERSION_0_5)) tell(application, source.owner, formatAddition(state, row, source));
  else if (row.owner === source.owner && !isLink(row)) {
    const maker = state.table(Credentials).get(String(row.parent));
    if (maker) raiseAlarm(application, maker, row, formatAddition(state, row, maker));
  }
  return row;
}

function formatAddition(state: ChatState, added: Credential, source: Credential): string {
  const [what, how] = [added, source].map((one) => labelOf(state, one));
  return `New ${what}, added with your ${how}. If that was not you, check Devices in your settings (/devices).`;
}

/** Whoever sets the e-mail address can read messages, and whoever removes it can silence calls. */
export function raiseMailAlarm(application: Application, maker: Credential, how: 'set' | 'removed'): void {
  const text = `The e-mail address for your notifications was ${how} with your ${labelOf(application.state, maker)}. If that was not you, check Notifications and Devices in your settings (/mail, /devices).`;
  raiseActionAlarm(application, maker, 'mail', text);
}

/** Warns a person's other credentials of what `maker` has done. The alarm replaces an earlier one of its kind. */
export function raiseActionAlarm(application: Application, maker: Credential, kind: Action['kind'], text: string) {
  const [{ state }, { id, owner }] = [application, maker];
  const alarms = state.table(Alarms);
  alarms.deleteAll(alarms.find('owner', owner).filter(({ action }) => action?.kind === kind));
  raiseAlarm(application, maker, { id: state.newCredentialId(), owner, key: '' }, text, { kind, credential: id });
}

/** Posts a notice that is unread only on the older credentials besides `maker`. If there are none, only an export or a sign-out is announced. */
function raiseAlarm(
  application: Application,
  maker: Credential,
  added: Pick<Credential, 'id' | 'owner' | 'key'>,
  text: string,
  action?: Action,
): void {
  const [{ state }, { id, owner }] = [application, added];
  const others = state.credentialsOf(owner).filter((row) => row.id !== id && row !== maker && opensSessions(row));
  const isAlwaysAnnounced = action?.kind === 'export' || action?.kind === 'sign-out';
  if ((others.length === 0 && !isAlwaysAnnounced) || owner === HOST_ADMIN) return;
  const knownTo = [maker.key, added.key].filter(Boolean);
  const { room, index } = tellQuietly(application, owner, text, knownTo);
  const alarms = state.table(Alarms);
  alarms.put({ id, owner, index, seenBy: [], action });
  const all = alarms.find('owner', owner);
  application.work.chargeScan(owner, all.length);
  // An alarm is over once each credential that had it has read it or ended.
  alarms.deleteAll(all.filter((alarm) => ![maker, ...others].some((row) => isUnreadOn(state, row, alarm))));
  // 0.4.0 allowed muting this conversation.
  const person = state.editPerson(owner);
  person.levels = person.levels.filter((one) => one.room !== room);
}

/** Such as "invitation for bob". A name is formatted as code, so that a thief cannot put a link or a mention into a notice. */
export function labelOf(state: ChatState, { kind, name, owner }: Credential): string {
  const account = state.people.get(owner) as Person;
  if (isBot(account)) return `token of the ${account.role} ${account.nick}`;
  if (kind === 'invitation') return `invitation for ${account.nick}`;
  return name === '' || name === kind ? kind : `${kind} \`${name.replaceAll('`', "'")}\``;
}

/** Refuses one more credential if the person may not have it. @param promised how many devices may still join with an unused code */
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

/** Revoked rows are never dropped, so their number is bounded where one is added. Revoking is then always possible. */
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

/** Adds a device that `source` has let in. With their first one, a member joins the auto-join rooms and those of their join link. */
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

/** Takes an invitee out of the private rooms that their inviter has lost since the invitation. */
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

/** A sign-in evicts another device if necessary, because the person may have no other way in. */
function makeRoomForDevice(application: Application, person: PersonKey, name: string): void {
  const { state } = application;
  const online = new Set(state.sessionsOf(person).flatMap((one) => (one.online ? [one.device] : [])));
  const all = state.credentialsOf(person).toSorted((a, b) => a.lastUse - b.lastUse);
  const devices = all.filter(({ kind }) => kind === 'device');
  const idle = devices.filter(({ key }) => !online.has(key));
  // One with the same name is probably the same browser before it was cleared, so it goes first.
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
 * Posts a notice that counts as read, because the person has most likely caused it.
 * @param knownTo the keys of the devices that did @returns the notice
 */
export function tellQuietly(
  application: Application,
  person: PersonKey,
  text: string,
  knownTo: readonly PersonKey[],
): MessageId {
  const [{ state }, room] = [application, conversationKey(person, person)];
  const index = (state.roomsByKey.get(room)?.messages ?? 0) + 1;
  tell(application, person, text, NOTICE_SENDER_NICK, { knownTo });
  if ((markerOf(state, person, room) ?? 0) === index - 1) setMarker(state, person, room, index);
  application.onAttentionChanged(person, room);
  return { room, index };
}
