/** The base class of `ChatState` that holds people, their devices, one-time codes and sessions. */

import { type AccessRules, OPEN_TO_ALL } from '../access/access';
import { ALERT_SENDER, HOST_ADMIN, type PersonKey, recoveryCodeKey, type SessionId } from '../ids';
import type { ChatEvent } from '../messages/events';
import { ALERT_SENDER_NICK, fold } from '../names';
import type { Nicks } from '../people/nick-index';
import {
  ANONYMOUS_MS,
  copyPerson,
  type Device,
  type EditablePerson,
  hasDevice,
  MAX_FORMER_NICKS,
  People,
  type Person,
  type Role,
  unusedPasswordKey,
} from '../people/people';
import {
  copySession,
  type EditableSession,
  EndedSessions,
  MAX_ENDED,
  type Session,
  Sessions,
} from '../sessions/sessions';
import { Digest } from './digest';
import { LogState } from './log-state';

/** A deleted account has no nick, and is shown as this many characters of the hash of its key. */
const KEY_CHARS = 8;

export abstract class PeopleState extends LogState {
  /** The access rules. Change them only with `setAccess`. */
  access = OPEN_TO_ALL;

  private readonly personTable = this.table(People);
  private readonly sessionTable = this.table(Sessions);
  /** Cache of the owners of the devices in `access.unlimited`; undefined if it must be recomputed. */
  private unlimited: ReadonlySet<PersonKey> | undefined;

  /** All people by key, in the order in which they were added. */
  readonly people: ReadonlyMap<PersonKey, Person> = this.personTable.byKey;
  readonly nicks: Nicks = this.personTable.customIndex;
  /** All sessions by ID, in the order of opening. */
  readonly sessions: ReadonlyMap<SessionId, Session> = this.sessionTable.byKey;

  // ---- Changes -------------------------------------------------------------------------------------------------------

  /** @see Table.edit */
  editPerson(key: PersonKey): EditablePerson {
    return this.personTable.edit(key) as EditablePerson;
  }

  /** @see Table.edit */
  edit(id: SessionId): EditableSession {
    return this.sessionTable.edit(id) as EditableSession;
  }

  /** Adds a person, whose nick must be free. */
  addPerson(person: Person): EditablePerson {
    this.personTable.put(copyPerson({ ...person, number: person.number || this.newNumber() }));
    this.unlimited = undefined;
    return this.editPerson(person.key);
  }

  /** Changes fields of a person that are indexed. */
  updatePerson({ key }: EditablePerson, change: Partial<Person>): void {
    this.personTable.update(key, change);
    if (change.devices || change.revoked) this.unlimited = undefined;
  }

  /** Forgets a person: deletes them from the state. */
  removePerson(key: PersonKey): void {
    const person = this.personTable.of(key);
    this.personTable.delete(key);
    this.unlimited = undefined;
    this.trigger('personForgotten', person);
  }

  /** Changes a person's nick. The caller must have checked that it is free. */
  setNick(person: EditablePerson, nick: string): void {
    const others = person.formerNicks.filter((one) => fold(one) !== fold(person.nick));
    person.formerNicks = [...others, person.nick].filter((one) => fold(one) !== fold(nick)).slice(-MAX_FORMER_NICKS);
    this.updatePerson(person, { nick });
  }

  setRights(person: EditablePerson, role: Role, state = person.state): void {
    this.updatePerson(person, { role, state });
  }

  /** Adds a device. The first device makes an invited person active. */
  addDevice(person: EditablePerson, device: Device): void {
    this.updatePerson(person, { devices: [...person.devices, device], until: 0, state: 'active' });
  }

  markDeviceUsed(person: EditablePerson, key: PersonKey): void {
    const devices = person.devices.map((one) => (one.key === key ? { ...one, lastUse: this.time } : one));
    this.personTable.update(person.key, { devices });
  }

  /** On the first use of a password, replaces its placeholder with the real device key. Afterwards only that key logs in. */
  bindPassword(person: EditablePerson, code: string, key: PersonKey): void {
    const device = person.devices.find((one) => one.key === unusedPasswordKey(code)) as Device;
    this.updatePerson(person, { devices: person.devices.filter((one) => one !== device) });
    this.addDevice(person, { ...device, key });
  }

  /** Revokes these devices. Also cancels the person's outstanding one-time code, which one of the devices may have created. */
  revokeDevices(person: EditablePerson, devices: readonly Device[]): void {
    const keys = devices.map(({ key }) => key);
    const kept = person.devices.filter(({ key }) => !keys.includes(key));
    this.updatePerson(person, { devices: kept, revoked: [...person.revoked, ...keys] });
    for (const key of keys) this.trigger('deviceRevoked', person, key);
    this.endCode(person);
  }

  /** Keeps only the newest `kept` revoked tokens. Only for accounts that no link or sign-in can add a key to, such as bots. */
  trimRevoked(person: EditablePerson, kept: number): void {
    this.updatePerson(person, { revoked: person.revoked.slice(-kept) });
  }

  /** Sets the one-time code that adds a device to the person. @param code its hash @param until its expiry, on the monotonic clock */
  setCode(person: EditablePerson, code: string, until: number, by: PersonKey): void {
    this.updatePerson(person, { code, codeUntil: until, codeBy: by });
    this.trigger('codeChanged', person);
  }

  endCode(person: EditablePerson): void {
    this.setCode(person, '', 0, '');
  }

  addSession(session: Session): void {
    this.sessionTable.put(copySession(session));
  }

  removeSession(id: SessionId): void {
    if (this.sessionTable.of(id).lastSeq > 0) this.rememberEnded(id);
    this.sessionTable.delete(id);
  }

  /** Records that a session has ended, so that a delayed request cannot reopen it. */
  rememberEnded(id: SessionId): void {
    const ended = this.table(EndedSessions);
    ended.put(id);
    if (ended.size > MAX_ENDED) ended.delete(ended.byKey.keys().next().value as SessionId);
  }

  setAccess(rules: AccessRules): void {
    this.access = rules;
    this.unlimited = undefined;
  }

  // ---- Queries -------------------------------------------------------------------------------------------------------

  /** The keys of the admins who have joined, unordered. The built-in account `HOST_ADMIN` is not included. */
  get admins(): ReadonlySet<PersonKey> {
    return this.personTable.keys('adminState', 'active');
  }

  get hasAdmin(): boolean {
    return this.personTable.count('adminState', 'active') > 0;
  }

  /** The person who owns or owned the device with this key. Any other key is returned unchanged, as a person key. */
  personOf(key: PersonKey): PersonKey {
    return (this.personTable.first('device', key) ?? this.personTable.first('revoked', key))?.key ?? key;
  }

  /** The person who has this nick now, in upper or lower case. */
  personNamed(nick: string): Person | undefined {
    return this.people.get(this.nicks.holderOf(nick) ?? '');
  }

  personNumbered(number: number): Person | undefined {
    return this.personTable.first('number', number);
  }

  /** The person to whom the code with this hash adds a device; undefined if the code is wrong, used or expired. */
  invitedBy(code: string, monotonicTime: number): Person | undefined {
    const person = this.personTable.first('code', code);
    if (person) return person.codeUntil >= monotonicTime ? person : undefined;
    const unused = unusedPasswordKey(code);
    const owner = this.people.get(this.personOf(unused));
    return owner && hasDevice(owner, unused) ? owner : undefined;
  }

  /** Whether this code hash is already in use, even if the code has expired. */
  hasCode(code: string): boolean {
    return (
      this.personTable.count('code', code) > 0 ||
      [unusedPasswordKey(code), recoveryCodeKey(code)].some((key) => this.people.has(this.personOf(key)))
    );
  }

  /** The people for whom `maker` has created an outstanding code. Sorted, so that the order is the same on every server. */
  linksOf(maker: PersonKey): readonly PersonKey[] {
    return [...this.personTable.keys('codeBy', maker)].sort();
  }

  /** Whom a person has invited, in any order. */
  inviteesOf(inviter: PersonKey): ReadonlySet<PersonKey> {
    return this.personTable.keys('inviter', inviter);
  }

  /** The bots and webhooks that a person owns, including removed ones, in any order. */
  botsOf(owner: PersonKey): ReadonlySet<PersonKey> {
    return this.personTable.keys('botOwner', owner);
  }

  isWebhook(key: PersonKey): boolean {
    return this.people.get(key)?.role === 'webhook';
  }

  isGuest(key: PersonKey): boolean {
    return this.people.get(key)?.role === 'guest';
  }

  isAdmin(key: PersonKey): boolean {
    const person = this.people.get(key);
    return (person?.role === 'admin' && person.state === 'active') || key === HOST_ADMIN;
  }

  /** Whether the cluster has no admin yet, and this device is configured to make its owner the first one. */
  isFirstAdmin(device: PersonKey): boolean {
    return !this.hasAdmin && device === this.access.firstAdmin;
  }

  isUnlimited(key: PersonKey): boolean {
    if (this.access.unlimited.length === 0) return false;
    this.unlimited ??= new Set(this.access.unlimited.map((device) => this.personOf(device)));
    return this.unlimited.has(key);
  }

  /**
   * The current nick of an event's author; undefined if it is unchanged. If the author was an anonymous user whose account was
   * deleted, and somebody else now has the nick, the result is prefixed with `_` to tell the two apart.
   * @param isVisible whether the reader may see a person. Hidden people are treated like deleted ones
   */
  nickNow(
    { nick, author }: Pick<ChatEvent, 'nick' | 'author'>,
    isVisible = (_: PersonKey) => true,
  ): string | undefined {
    const visibleNick = (key = '') => (isVisible(key) ? this.people.get(key)?.nick : undefined);
    const now = visibleNick(this.personNumbered(author)?.key);
    if (now === undefined) return author > 0 && visibleNick(this.nicks.holderOf(nick)) ? `_${nick}` : undefined;
    return fold(now) === fold(nick) ? undefined : now;
  }

  /** A person's nick. A deleted account is shown as `_` plus a hash of its key; no real nick begins with `_`. */
  nickOf(key: PersonKey): string {
    return this.people.get(key)?.nick ?? placeholderOf(key);
  }

  /** Whether a session ended recently. It must not be reopened, or late duplicates of its commands would be applied again. */
  hasEnded(id: SessionId): boolean {
    return this.table(EndedSessions).has(id);
  }

  /** The sessions of a person, in the order of opening. */
  sessionsOf(person: PersonKey): readonly Session[] {
    return this.sessionTable.find('person', person);
  }

  /** Whether a device of the person is connected. */
  isOnline(person: PersonKey): boolean {
    return this.sessionsOf(person).some(({ online }) => online);
  }

  /** Whether a session has been offline for so long that it ends. */
  isExpired({ online, person, device, lastActive }: Session, monotonicTime: number): boolean {
    const { offlineAfterMs, sessionTtlMs } = this.limits;
    // Anonymous users end with their gateway's session, so it must last as long as they may be away.
    const visitorMs = device === this.access.gatewayKey ? ANONYMOUS_MS : offlineAfterMs;
    return !online && lastActive < monotonicTime - (this.people.has(person) ? sessionTtlMs : visitorMs);
  }

  /** Whether a session was last opened through a gateway whose own session has ended. */
  isOrphan({ via }: Session): boolean {
    return via !== undefined && !this.sessions.has(via.gateway);
  }
}

/** The nick that is shown for a key without an account: a forgotten person, or the sender of alerts. */
export function placeholderOf(key: PersonKey): string {
  return key === ALERT_SENDER ? ALERT_SENDER_NICK : `_${new Digest().text(key).hex().slice(0, KEY_CHARS)}`;
}
