/** The base class of `ChatState` that holds people, their devices, one-time codes and sessions, and the indexes over them. */

import { invariant } from '../../lib/assert';
import { addTo, removeFrom } from '../../lib/multimap';
import { type AccessRules, OPEN_TO_ALL } from '../access/access';
import { ALERT_SENDER, HOST_ADMIN, type PersonKey, recoveryCodeKey, type SessionId } from '../ids';
import type { ChatEvent } from '../messages/events';
import { ALERT_SENDER_NICK, fold } from '../names';
import { Nicks } from '../people/nick-index';
import {
  type Device,
  type EditablePerson,
  editablePerson,
  hasDevice,
  isBot,
  MAX_FORMER_NICKS,
  NO_CODE,
  type Person,
  type Role,
  unusedPasswordKey,
} from '../people/people';
import { type EditableSession, editableSession, type Session } from '../sessions/sessions';
import { Digest } from './digest';
import { LogState } from './log-state';

/** A deleted account has no nick, and is shown as this many characters of the hash of its key. */
const KEY_CHARS = 8;
/** How many ended sessions are remembered, to reject late duplicates of their requests. Those arrive within seconds. */
const MAX_ENDED = 8192;

export abstract class PeopleState extends LogState {
  /** The access rules. Change them only with `setAccess`, which records the change in the digest. */
  access = OPEN_TO_ALL;
  /** An index of the people by nick. */
  readonly nicks = new Nicks();

  private readonly personTable = new Map<PersonKey, EditablePerson>();
  /** The owner of each device by device key, including removed devices. */
  private readonly deviceTable = new Map<PersonKey, PersonKey>();
  /** The person to whom each one-time code adds a device, by the hash of the code. */
  private readonly codeTable = new Map<string, PersonKey>();
  /** For each creator of one-time codes, the people for whom such a code is outstanding. */
  private readonly linkTable = new Map<PersonKey, Set<PersonKey>>();
  /** Whom each person has invited. */
  private readonly inviteeTable = new Map<PersonKey, Set<PersonKey>>();
  /** The bots and webhooks of each owner. */
  private readonly botTable = new Map<PersonKey, Set<PersonKey>>();
  private readonly numberTable = new Map<number, PersonKey>();
  private readonly adminTable = new Set<PersonKey>();
  /** Cache of the owners of the devices in `access.unlimited`; undefined if it must be recomputed. */
  private unlimited: ReadonlySet<PersonKey> | undefined;
  private readonly sessionTable = new Map<SessionId, EditableSession>();
  /** The sessions of each person, in the order of opening. */
  private readonly sessionsByPerson = new Map<PersonKey, Set<SessionId>>();
  /** The latest sessions that ended after they had sent commands, the oldest first. */
  protected readonly endedTable = new Set<SessionId>();

  /** All people by key, in the order in which they were added. */
  readonly people: ReadonlyMap<PersonKey, Person> = this.personTable;
  /** All sessions by ID, in the order of opening. */
  readonly sessions: ReadonlyMap<SessionId, Session> = this.sessionTable;
  /** The keys of the admins who have joined, unordered. The built-in account `HOST_ADMIN` is not included. */
  readonly admins: ReadonlySet<PersonKey> = this.adminTable;

  // ---- Changes -------------------------------------------------------------------------------------------------------

  /** Returns the person for modification in this batch (copy-on-write). References taken from `people` earlier may be stale. */
  editPerson(key: PersonKey): EditablePerson {
    return this.copyOnWrite(this.personTable, key, editablePerson, this.edited.people);
  }

  /** Returns the session for modification in this batch (copy-on-write). References taken from `sessions` earlier may be stale. */
  edit(id: SessionId): EditableSession {
    return this.copyOnWrite(this.sessionTable, id, editableSession, this.edited.sessions);
  }

  /** Adds a person, whose nick must be free. */
  addPerson(person: Person): EditablePerson {
    const added = editablePerson(person, this.edition);
    added.number ||= this.newNumber();
    this.insertPerson(added);
    this.edited.people.push(added);
    return added;
  }

  /** Puts a person into the table and its indexes, without copying them or recording a change. */
  protected insertPerson(person: EditablePerson): void {
    const { key, code, codeBy, inviter } = person;
    this.personTable.set(key, person);
    this.numberTable.set(person.number, key);
    if (key !== HOST_ADMIN) this.nicks.add(person);
    for (const device of keysOf(person)) this.deviceTable.set(device, key);
    if (code !== '') this.setCode(person, code, person.codeUntil, codeBy);
    if (inviter !== '') addTo(this.indexByInviter(person), inviter, key);
    this.onRights(person);
  }

  /** Forgets a person: deletes them from the state and all its indexes. */
  removePerson(key: PersonKey): void {
    const person = this.editPerson(key);
    for (const device of keysOf(person)) this.deviceTable.delete(device);
    this.endCode(person);
    this.nicks.remove(person.nick);
    this.personTable.delete(key);
    this.numberTable.delete(person.number);
    removeFrom(this.indexByInviter(person), person.inviter, key);
    for (const table of this.tables) table.onPersonForgotten?.(key);
    this.unlimited = undefined;
    this.note(`no person ${key}`);
  }

  /** Changes a person's nick. The caller must have checked that it is free. */
  setNick(person: EditablePerson, nick: string): void {
    const others = person.formerNicks.filter((one) => fold(one) !== fold(person.nick));
    person.formerNicks = [...others, person.nick].filter((one) => fold(one) !== fold(nick)).slice(-MAX_FORMER_NICKS);
    this.nicks.remove(person.nick);
    person.nick = nick;
    this.nicks.add(person);
    this.onPersonChanged(person);
  }

  onPersonChanged(person: Person): void {
    for (const table of this.tables) table.onPersonChanged?.(person);
  }

  setRights(person: EditablePerson, role: Role, state = person.state): void {
    if (role !== person.role || state !== person.state) this.onPersonChanged(person);
    person.role = role;
    person.state = state;
    this.onRights(person);
  }

  private onRights({ key, role, state }: Person): void {
    if (role === 'admin' && state === 'active' && key !== HOST_ADMIN) this.adminTable.add(key);
    else this.adminTable.delete(key);
    this.unlimited = undefined;
  }

  setInviter(person: EditablePerson, inviter: PersonKey): void {
    removeFrom(this.indexByInviter(person), person.inviter, person.key);
    person.inviter = inviter;
    addTo(this.indexByInviter(person), inviter, person.key);
  }

  private indexByInviter(person: Person): Map<PersonKey, Set<PersonKey>> {
    return isBot(person) ? this.botTable : this.inviteeTable;
  }

  /** Adds a device. The first device makes an invited person active. */
  addDevice(person: EditablePerson, device: Device): void {
    person.devices = [...person.devices, device];
    this.deviceTable.set(device.key, person.key);
    // An invitee who joins may have used their inviter's last invitation.
    const inviter = person.until > 0 ? this.people.get(person.inviter) : undefined;
    if (inviter?.role === 'member') this.onPersonChanged(inviter);
    person.until = 0;
    this.setRights(person, person.role, 'active');
    this.note(device.key);
  }

  /** On the first use of a password, replaces its placeholder with the real device key. Afterwards only that key logs in. */
  bindPassword(person: EditablePerson, code: string, key: PersonKey): void {
    const unused = unusedPasswordKey(code);
    const device = person.devices.find((one) => one.key === unused) as Device;
    person.devices = person.devices.filter((one) => one !== device);
    this.deviceTable.delete(unused);
    this.addDevice(person, { ...device, key });
  }

  /** Revokes these devices. Also cancels the person's outstanding one-time code, which one of the devices may have created. */
  revokeDevices(person: EditablePerson, devices: readonly Device[]): void {
    const keys = devices.map(({ key }) => key);
    person.devices = person.devices.filter(({ key }) => !keys.includes(key));
    person.revoked = [...person.revoked, ...keys];
    for (const table of this.tables) table.onDevicesRevoked?.(person.key, keys);
    this.endCode(person);
    this.edited.notes.push(...keys);
  }

  /** Keeps only the newest `kept` revoked tokens. Only for accounts that no link or sign-in can add a key to, such as bots. */
  trimRevoked(person: EditablePerson, kept: number): void {
    for (const key of person.revoked.slice(0, -kept)) this.deviceTable.delete(key);
    person.revoked = person.revoked.slice(-kept);
    this.unlimited = undefined;
  }

  /** Sets the one-time code that adds a device to the person. @param code its hash @param until its expiry, on the monotonic clock */
  setCode(person: EditablePerson, code: string, until: number, by: PersonKey): void {
    this.endCode(person);
    Object.assign(person, { code, codeUntil: until, codeBy: by });
    this.codeTable.set(code, person.key);
    addTo(this.linkTable, by, person.key);
  }

  endCode(person: EditablePerson): void {
    this.codeTable.delete(person.code);
    removeFrom(this.linkTable, person.codeBy, person.key);
    Object.assign(person, NO_CODE);
  }

  addSession(session: Session): void {
    const added = editableSession(session, this.edition);
    this.insertSession(added);
    this.edited.sessions.push(added);
  }

  protected insertSession(session: EditableSession): void {
    this.sessionTable.set(session.id, session);
    addTo(this.sessionsByPerson, session.person, session.id);
  }

  removeSession(id: SessionId): void {
    const session = this.sessionTable.get(id);
    invariant(session, 'a session must exist in the chat state before it is removed');
    this.sessionTable.delete(id);
    if (session.lastSeq > 0) this.rememberEnded(id);
    removeFrom(this.sessionsByPerson, session.person, id);
  }

  /** Records that a session has ended, so that a delayed request cannot reopen it. */
  rememberEnded(id: SessionId): void {
    this.endedTable.add(id);
    if (this.endedTable.size > MAX_ENDED) this.endedTable.delete(this.endedTable.values().next().value as SessionId);
  }

  setAccess(rules: AccessRules): void {
    this.access = rules;
    this.unlimited = undefined;
    this.note(`${rules.mode} ${rules.firstAdmin} ${rules.anonymousUsers} ${rules.gatewayKey} ${rules.webHost}`);
    for (const key of rules.unlimited) this.note(key);
  }

  // ---- Queries -------------------------------------------------------------------------------------------------------

  /** The person who owns or owned the device with this key. Any other key is returned unchanged, as a person key. */
  personOf(key: PersonKey): PersonKey {
    return this.deviceTable.get(key) ?? key;
  }

  /** The person who has this nick now, in upper or lower case. */
  personNamed(nick: string): Person | undefined {
    return this.people.get(this.nicks.holderOf(nick) ?? '');
  }

  personNumbered(number: number): Person | undefined {
    return this.people.get(this.numberTable.get(number) ?? '');
  }

  /** The person to whom the code with this hash adds a device; undefined if the code is wrong, used or expired. */
  invitedBy(code: string, monotonicTime: number): Person | undefined {
    const person = this.people.get(this.codeTable.get(code) ?? '');
    if (person) return person.codeUntil >= monotonicTime ? person : undefined;
    const unused = unusedPasswordKey(code);
    const owner = this.people.get(this.personOf(unused));
    return owner && hasDevice(owner, unused) ? owner : undefined;
  }

  /** Whether this code hash is already in use, even if the code has expired. */
  hasCode(code: string): boolean {
    return (
      this.codeTable.has(code) ||
      [unusedPasswordKey(code), recoveryCodeKey(code)].some((key) => this.deviceTable.has(key))
    );
  }

  /** The people for whom `maker` has created an outstanding code. Sorted, so that the order is the same on every server. */
  linksOf(maker: PersonKey): readonly PersonKey[] {
    return [...(this.linkTable.get(maker) ?? [])].sort();
  }

  /** Whom a person has invited, in any order. */
  inviteesOf(inviter: PersonKey): ReadonlySet<PersonKey> {
    return this.inviteeTable.get(inviter) ?? new Set();
  }

  /** The bots and webhooks that a person owns, including removed ones, in any order. */
  botsOf(owner: PersonKey): ReadonlySet<PersonKey> {
    return this.botTable.get(owner) ?? new Set();
  }

  isWebhook(key: PersonKey): boolean {
    return this.people.get(key)?.role === 'webhook';
  }

  isGuest(key: PersonKey): boolean {
    return this.people.get(key)?.role === 'guest';
  }

  isAdmin(key: PersonKey): boolean {
    return this.adminTable.has(key) || key === HOST_ADMIN;
  }

  /** Whether the cluster has no admin yet, and this device is configured to make its owner the first one. */
  isFirstAdmin(device: PersonKey): boolean {
    return this.adminTable.size === 0 && device === this.access.firstAdmin;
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
    const now = visibleNick(this.numberTable.get(author));
    if (now === undefined) return author > 0 && visibleNick(this.nicks.holderOf(nick)) ? `_${nick}` : undefined;
    return fold(now) === fold(nick) ? undefined : now;
  }

  /** A person's nick. A deleted account is shown as `_` plus a hash of its key; no real nick begins with `_`. */
  nickOf(key: PersonKey): string {
    return this.people.get(key)?.nick ?? placeholderOf(key);
  }

  /** Whether a session ended recently. It must not be reopened, or late duplicates of its commands would be applied again. */
  hasEnded(id: SessionId): boolean {
    return this.endedTable.has(id);
  }

  /** The sessions of a person, in the order of opening. */
  sessionsOf(person: PersonKey): readonly Session[] {
    return Array.from(this.sessionsByPerson.get(person) ?? [], (id) => this.sessions.get(id) as Session);
  }

  /** Whether a device of the person is connected. */
  isOnline(person: PersonKey): boolean {
    for (const id of this.sessionsByPerson.get(person) ?? []) if (this.sessions.get(id)?.online) return true;
    return false;
  }

  /** Whether a session has been offline for so long that it ends. */
  isExpired({ online, person, lastActive }: Session, monotonicTime: number): boolean {
    const { offlineAfterMs, sessionTtlMs } = this.limits;
    return !online && lastActive < monotonicTime - (this.people.has(person) ? sessionTtlMs : offlineAfterMs);
  }
}

/** The keys of all devices that a person has or had. */
function keysOf({ devices, revoked }: Person): readonly PersonKey[] {
  return [...devices.map(({ key }) => key), ...revoked];
}

/** The nick that is shown for a key without an account: a forgotten person, or the sender of alerts. */
export function placeholderOf(key: PersonKey): string {
  return key === ALERT_SENDER ? ALERT_SENDER_NICK : `_${new Digest().text(key).hex().slice(0, KEY_CHARS)}`;
}
