/**
 * Builds the state of a new chat from records, with the chat's own rules for names, events and digests.
 *
 * Imported people have no device yet, and count as invited. Their nicks are therefore reserved, and an admin's `synod
 * invite` hands each account over to its owner, with its rooms and conversations
 * (chat/features/accounts/invitations.ts).
 */

import { GuestEndDates } from '../../../chat/features/accounts/guest-end-dates';
import { markEarlierAdmins } from '../../../chat/features/credentials/grants';
import { Branding, pictureOf, refusePicture, replacePicture } from '../../../chat/features/files/pictures';
import {
  applyChunk,
  attachmentOf,
  beginFile,
  Files,
  isWhole,
  type StoredFile,
} from '../../../chat/features/files/uploads';
import { Pins } from '../../../chat/features/messages/pins';
import { resolveMentions } from '../../../chat/features/notifications/named-mentions';
import { setMarker } from '../../../chat/features/notifications/read-markers';
import { mayBeManager, mayBeMember } from '../../../chat/features/on-call/user-groups';
import { MailService } from '../../../chat/features/outbox/mail-state';
import { updateProfile } from '../../../chat/features/profiles/profiles';
import { Settings } from '../../../chat/features/settings/settings';
import { ChatMachine } from '../../../chat/machine';
import { groupMentionsIn } from '../../../chat/notify';
import { type Application, roomOfKey } from '../../../chat/rules/application';
import { OwnBudgets } from '../../../chat/rules/budgets';
import { UrgentOptOuts } from '../../../chat/rules/escalations';
import { addHostAdmin } from '../../../chat/rules/host-admin';
import { confirmedAt } from '../../../chat/rules/identity-policy';
import { EmailAddresses, holderOfId, Identities, UNCHECKED } from '../../../chat/rules/identity-state';
import { refuseNick } from '../../../chat/rules/nicks';
import { Nicks } from '../../../chat/state/nick-index';
import { type EditablePerson, isBot, MAX_FORMER_NICKS, newPerson, type Person } from '../../../chat/state/people';
import { Permissions } from '../../../chat/state/permissions';
import { ChatRetention } from '../../../chat/state/retention';
import {
  conversationKey,
  type EditableRoom,
  MAX_AUTO_JOINED,
  ROOM_OPTIONS,
  type RoomOption,
  Rooms,
} from '../../../chat/state/rooms';
import { messageKey } from '../../../chat/state/table';
import { groupNamed, groupNumbered, type UserGroup, UserGroups } from '../../../chat/state/user-groups';
import type { AccessRules } from '../../../chat/values/access-rules';
import { typeOf } from '../../../chat/values/attachments';
import { newCluster } from '../../../chat/values/cluster';
import { AT_SIGN, cleanProfileText, MAX_PROFILE_UNITS } from '../../../chat/values/display-names';
import type { EventRun, Happening } from '../../../chat/values/events';
import { IMPORT_ROUND } from '../../../chat/values/events';
import { HOST_ADMIN, NO_SESSION, type PersonKey } from '../../../chat/values/ids';
import { type ChatLimits, MAX_IN_USER_GROUP, MAX_USER_GROUP_MANAGERS } from '../../../chat/values/limits';
import { importedLogId } from '../../../chat/values/log-id';
import { WHOLE_ROOM_NAME } from '../../../chat/values/mentions';
import {
  AUDIT_ROOM,
  conversationName,
  fold,
  HOST_ADMIN_NICK,
  NOTICE_SENDER_NICK,
  nickName,
} from '../../../chat/values/names';
import { storedDetails } from '../../../chat/values/notified';
import { explain } from '../../../chat/values/refusals';
import { isLongerThan, shorten } from '../../../chat/values/text';
import type { UrgencyDetails } from '../../../chat/values/urgency';
import { linkTo } from '../../../client/text/history-location';
import { splitLine } from '../../../client/text/irc';
import { formatBytes, hexOf } from '../../../lib/format';
import type { Machine } from '../../../lib/machine';
import { KEY_BYTES, keyText } from '../../../lib/signer';
import { PROTOCOL_VERSION } from '../../../protocol/wire/frames';
import { badInput, clean, type RecordOf, shown } from '../../export/records';
import type { Downloads } from '../read/downloads';
import { addAlertSettings, addHealthGroup } from './alert-settings';
import { contentOf } from './cards';
import { type Catalogue, type Entry, isPrivate, type PersonEntry, type RoomEntry } from './catalogue';
import { addCredentials, reserveCredentialIds, suspendBots } from './credentials';
import { Naming } from './naming';
import type { ImportReport } from './report';
import { addSchedule } from './schedules';

export interface ImportOptions {
  readonly limits: ChatLimits;
  readonly access: AccessRules;
  /** The user who runs the import: their device key and, if they are one of the imported people, their nick. */
  readonly me: { readonly key: PersonKey; readonly nick: string | undefined };
  readonly machine: Pick<Machine, 'clock' | 'randomBytes'>;
  /** Called with a notice for each thing that had to be changed or left out. */
  readonly tell: (text: string) => void;
  readonly report: ImportReport;
  /** The approximate size of each history segment. */
  readonly segmentBytes: number;
  readonly downloads: Downloads;
  /** Called often with what the import is doing. */
  readonly progress: (text: string) => void;
}

/** Identifies a message that has been imported. `author` is the author's person number, or 0 for an author without an account. */
export interface ImportedMessage {
  readonly index: number;
  readonly author: number;
  /** For a reply: the index of the first message of its thread. */
  readonly root?: number | undefined;
}
export type RoomRef = RecordOf<'message'>['room'];

export class NewChat {
  private readonly state = new ChatMachine();
  private readonly naming: Naming;
  private readonly people = new Map<PersonEntry, PersonKey>();
  /** The names of people, authors and groups, which share one name space. */
  private readonly nicks = new Map<Entry<unknown>, string>();
  /**
   * The nicks assigned so far. `Nicks` reports look-alike nicks of different owners as conflicts. Nicks from a Synod export are
   * therefore all registered under one dummy owner, so that existing look-alikes are not renamed.
   */
  private readonly assignedNicks = new Nicks();
  /** The key assigned to each imported room. */
  private readonly rooms = new Map<RoomEntry, string>();

  /** @throws ExitError */
  constructor(
    private readonly catalogue: Catalogue,
    private readonly options: ImportOptions,
  ) {
    const { state } = this;
    const { limits, access, machine } = options;
    state.logId = importedLogId(hexOf(machine.randomBytes(8)));
    state.time = state.monotonicTime = machine.clock.wallMs();
    state.lastNumber = catalogue.fenceAbove;
    state.limits = limits;
    state.cluster = newCluster(PROTOCOL_VERSION);
    this.naming = new Naming(limits, catalogue.origin, options.tell);
    const people = catalogue.people.all();
    const rooms = catalogue.rooms.all();
    const importer = options.me.nick === undefined ? undefined : catalogue.claim(options.me.nick);
    // If two people have the same name, an active one gets it before a removed one. A Synod export has no such
    // conflicts.
    const yields = ({ record }: PersonEntry) => record?.removed && !catalogue.isExport;
    const rank = (one: PersonEntry) => (one === importer ? 0 : !one.isPerson ? 3 : yields(one) ? 2 : 1);
    const byClaim = (a: PersonEntry, b: PersonEntry) => rank(a) - rank(b);
    for (const { record } of people) reserveCredentialIds(state, record);
    for (const entry of this.naming.inOrder('nick', people.toSorted(byClaim))) {
      if (entry.isPerson) this.addPerson(entry);
      else this.addAuthor(entry);
    }
    for (const [{ record }, key] of this.people) this.setAllowance(this.state.editPerson(key), record ?? {});
    suspendBots(state);
    // An export leaves out the built-in admin, but has the bots and webhooks that it owns.
    if (people.some(({ record }) => record?.inviter === HOST_ADMIN)) addHostAdmin(state);
    if (importer) this.addImporter(this.people.get(importer) as PersonKey);
    if (catalogue.isExport) markEarlierAdmins(state);
    this.addGroups();
    for (const [{ record }, key] of this.people)
      addAlertSettings(state, state.people.get(key) as Person, record ?? {}, (name) => this.groupOf(name));
    const privateNames = new Set(rooms.filter(isPrivate).map(({ name }) => fold(name)));
    for (const entry of this.naming.inOrder('room', rooms)) {
      // A room that is mentioned but never defined may be a private room spelled in another case. Make it private to be safe.
      this.addRoom(entry, privateNames.has(fold(entry.name)));
    }
    state.setAccess(access);
  }

  /**
   * Creates an account, marked as removed, for a message author who is not in the import's list of people. An author
   * must have an account in order to be erased or ignored later.
   */
  addAuthor(entry: PersonEntry): void {
    if (this.people.has(entry)) return;
    const role = entry.isBot ? 'bot' : 'guest';
    // Anonymous authors get no account, because it would reserve the nick that they may want to use again.
    const isAnonymous = role === 'guest' && this.catalogue.isExport && this.options.access.anonymousUsers;
    if (!entry.isAuthor || isAnonymous) return void this.nickOf(entry.id);
    this.addPerson(entry, { role, removed: true });
    this.options.report.imported('authors', `not among the people, as removed ${role}s`);
  }

  isPublic(room: RoomRef): boolean {
    return typeof room === 'string' && !this.roomOf(room).options.includes('invite-only');
  }

  /**
   * Builds a `synod://` link to a message. If the link leads from another room into a private room, it names that room
   * by its ID in the imported data, so that the room's name stays secret.
   */
  linkTo(to: RoomRef, position: number, from: RoomRef): string {
    if (typeof to !== 'string') {
      const [own, ...others] = to.map((one) => this.nickOf(one));
      return linkTo(conversationName(others), position, own);
    }
    const { key, name, formerNames } = this.roomOf(to);
    if (to === from || this.isPublic(to)) return linkTo(name, position);
    if (formerNames[0]) return linkTo(formerNames[0].name, position);
    const alias = this.naming.give('room', { id: to, name: to }, (one) => !this.state.holderOfName(one));
    this.state.table(Rooms).update(key, { formerNames: [{ name: alias, until: 0, isHeld: true }] });
    return linkTo(alias, position);
  }

  /** The nick that an author has in the new chat. Assigns one if the author has not been seen before. */
  nickOf(written: string): string {
    const entry = this.catalogue.people.add(written);
    // Built-in senders keep their reserved nicks, so that no person can take the name on the chat's own notices.
    const isBuiltIn = this.catalogue.isExport && [NOTICE_SENDER_NICK, HOST_ADMIN_NICK].includes(written);
    return this.nicks.get(entry) ?? (isBuiltIn ? written : this.giveNick(entry));
  }

  /** Finds a group in the new chat by its name in the import; undefined if there is none. */
  groupOf(written: string): UserGroup | undefined {
    const entry = this.catalogue.groups.get(written);
    return entry && groupNamed(this.state, this.nicks.get(entry) ?? '');
  }

  setTopic(written: string, topic: string): string {
    const room = this.roomOf(written);
    room.topic = this.fitText(topic, `the topic of #${room.name}`);
    return room.topic;
  }

  /**
   * Imports a message. A text that is too long is split into several messages, and an empty one is dropped.
   * @param monotonicTime the monotonic time from which the message's age counts; never below that of the previous message
   * @param target the message that this one replies to
   * @param content the content of the attached file, unless it was imported from chunk records
   */
  addMessage(
    record: RecordOf<'message'>,
    monotonicTime: number,
    target?: ImportedMessage,
    content?: Uint8Array,
  ): readonly EventRun[] {
    const { room, time, nick, kind, text, bot, file: named } = record;
    const { state } = this;
    const { textBytes } = state.limits;
    const application = state.newApplication(IMPORT_ROUND, time, Math.min(monotonicTime, state.monotonicTime));
    const author = this.authorOf(nick);
    const reply = target && { target: target.index, root: target.root, threadOnly: record.threadOnly === true };
    const whole = clean(text);
    const person = this.people.get(this.catalogue.people.get(nick) as PersonEntry);
    const stored = content && this.addFile(application, content, person);
    const chunks = application.runs.splice(0);
    const found = stored ?? (named && kind === 'message' ? state.table(Files).get(named.id) : undefined);
    let file = found?.room === '' && isWhole(found) ? found : undefined;
    if (named && !file)
      this.options.tell(`left out the file ${shown(named.name)}, as its chunks do not all come before its message`);
    for (const part of isLongerThan(whole, textBytes) ? splitLine(whole, textBytes) : [whole]) {
      if (part.trim() === '') continue;
      const place = this.roomOf(room);
      const urgent = (record.urgent && application.runs.length === 0) || undefined;
      const details = {
        bot: bot || undefined,
        urgent,
        alertChange: (reply && record.alertChange) || undefined,
        searchable: (reply && record.searchable) || undefined,
        file: file && named && attachmentOf(file, named),
      };
      const shownPart =
        kind === 'message' && part === whole && !file ? contentOf(part, record, state.limits) : { text: part };
      application.addEvent(place, author, { kind, ...shownPart, ...reply, ...details });
      if (file) state.table(Files).put({ ...file, use: 'attachment', room: place.key, messageIndex: place.messages });
      file = undefined;
    }
    if (person !== undefined) state.editPerson(person).messages += application.runs.length;
    return [...chunks, ...application.runs.map((run) => this.withMentions(run))];
  }

  /** Records the mentions of a message or an edit. Imported messages count as read, so they enter no inbox. */
  private withMentions(run: EventRun): EventRun {
    const found = resolveMentions(this.state, undefined, run.texts.at(0));
    if (found.mentions.length === 0) return run;
    const mentions = found.mentions.filter(({ person }) => !groupNumbered(this.state, person));
    const groups = mentions.length < found.mentions.length ? groupMentionsIn(this.state, found.mentions) : undefined;
    const notified = { mention: mentions.flatMap(({ person }) => person || []) };
    return { ...run, details: JSON.stringify({ ...storedDetails(run), ...found, mentions, groups, notified }) };
  }

  /** Imports a chunk of a file. The first chunk creates the file, ignoring quotas. */
  addChunk({ file: id, time, nick, data, ...size }: RecordOf<'chunk'>, monotonicTime: number): readonly EventRun[] {
    const { state } = this;
    const application = state.newApplication(IMPORT_ROUND, time, Math.min(monotonicTime, state.monotonicTime));
    const sender = state.people.get(this.people.get(this.catalogue.people.get(nick) as PersonEntry) ?? '');
    const { bytes, previewBytes, chunkBytes } = size;
    if (!state.table(Files).get(id)) beginFile(application, { id, bytes, previewBytes, chunkBytes }, sender);
    const { number, chunks } = state.table(Files).get(id) as StoredFile;
    applyChunk(application, { file: id, number, index: chunks + 1, bytes: Buffer.from(data, 'base64') });
    return application.runs;
  }

  addChat({ name = '', icon, permissions, retention, mailTexts, healthGroup }: RecordOf<'chat'>): readonly EventRun[] {
    if (permissions) this.state.table(Permissions).put(permissions);
    if (retention) this.state.table(ChatRetention).put(retention);
    if (mailTexts === false) this.state.table(MailService).merge({ withTexts: false });
    if (healthGroup) {
      const room = this.catalogue.rooms.get(healthGroup.room);
      addHealthGroup(this.state, this.groupOf(healthGroup.name), room && this.rooms.get(room));
    }
    this.state.table(Branding).merge({ name: cleanProfileText(name) });
    if (name.length > MAX_PROFILE_UNITS) this.options.tell("left out the end of the chat's name, as it is too long");
    return icon ? this.addPicture(icon) : [];
  }

  /**
   * Imports a person's photo, or the chat's icon if `nick` is not given.
   * @param data the image, in base64
   */
  addPicture(data: string, nick?: string): readonly EventRun[] {
    const { state, options } = this;
    const content = Buffer.from(data, 'base64');
    const owner = nick === undefined ? undefined : state.people.get(this.keyOf(nick));
    const refusal = refusePicture({ type: typeOf(content), bytes: content.length });
    const problem =
      (nick && !owner && 'the import has no such person') ||
      (pictureOf(state, owner?.key) && 'it appears twice') ||
      (refusal && explain(refusal).message);
    if (problem) {
      options.tell(`left out ${nick ? `the photo of ${shown(nick)}` : "the chat's icon"}: ${problem}`);
      return [];
    }
    const application = state.newApplication(IMPORT_ROUND, 0, 0);
    replacePicture(state, this.addFile(application, content, owner?.key), owner?.key);
    return application.runs;
  }

  private addFile(application: Application, content: Uint8Array, owner = ''): StoredFile | undefined {
    const { state, options } = this;
    const id = hexOf(options.machine.randomBytes(16));
    const chunkBytes = state.limits.fileChunkBytes;
    beginFile(application, { id, bytes: content.length, previewBytes: 0, chunkBytes }, state.people.get(owner));
    const { number } = state.table(Files).get(id) as StoredFile;
    for (let at = 0, index = 1; at < content.length; at += chunkBytes, index += 1)
      applyChunk(application, { file: id, number, index, bytes: content.subarray(at, at + chunkBytes) });
    return state.table(Files).get(id);
  }

  /**
   * Imports an event, such as an edit or a reaction.
   * @param target the message that the event refers to. If it is undefined, the event is left out
   */
  addEvent(record: RecordOf<'event'>, monotonicTime: number, target: ImportedMessage | undefined): readonly EventRun[] {
    if (target === undefined || (record.kind === 'edit' && clean(record.text ?? '').trim() === '')) return [];
    const { state } = this;
    const { room, time, nick, kind, text = '', details } = record;
    const application = state.newApplication(IMPORT_ROUND, time, Math.min(monotonicTime, state.monotonicTime));
    const author = this.authorOf(nick);
    const happening = { kind, target: target.index, text: shorten(clean(text), state.limits.textBytes) };
    for (const [name, value] of Object.entries((kind !== 'edit' && details) || {}))
      if (!(name in happening)) Reflect.set(happening, name, typeof value === 'string' ? clean(value) : value);
    if (kind === 'edit') Object.assign(happening, contentOf(happening.text, details ?? {}, state.limits));
    const place = this.roomOf(room);
    if (kind === 'urgency')
      application.addEvent(
        place,
        { ...author, number: 0 },
        finalUrgency(target.index, details as UrgencyDetails, author.number),
      );
    else application.addEvent(place, author, happening as Happening);
    const message = { room: place.key, index: target.index, author: target.author };
    state.trigger('eventImported', { kind, author: author.number }, message);
    if (kind === 'pin' && !state.table(Pins).has(messageKey(message)))
      this.options.report.skipped('other', 'a pin above the limit', shown(String(room)));
    return application.runs.map((run) => (kind === 'edit' ? this.withMentions(run) : run));
  }

  /** Adds people to their rooms and marks everything as read. Call this after all messages are imported. */
  finish(): ChatMachine {
    const { state } = this;
    for (const [{ record }, key] of this.rooms) {
      const room = state.editRoom(key);
      room.members = this.keysOf(record?.members).filter((one) => this.join(one, room));
    }
    for (const person of state.people.keys()) {
      for (const { room } of state.memberships(person)) {
        const index = state.editRoom(room).messages;
        if (index > 0) setMarker(state, person, room, index);
      }
    }
    for (const { id, use } of state.table(Files).rows())
      if (use === 'upload') this.options.report.skipped('other', 'a file of no imported message', id);
    const checkQuota = (whose: string, used: number, limit: 'fileQuota' | 'fileQuotaPerPerson') => {
      if (used > state.limits[limit])
        this.options.tell(
          `the files of ${whose} take ${formatBytes(used)}; raise limits.${limit} to allow new uploads`,
        );
    };
    checkQuota('this chat', state.table(Files).used, 'fileQuota');
    for (const { key, nick } of state.people.values())
      checkQuota(nick, state.table(Files).usedBy(key), 'fileQuotaPerPerson');
    return state;
  }

  private join(key: PersonKey, room: EditableRoom): boolean {
    const { state } = this;
    if ((state.people.get(key)?.state ?? 'removed') === 'removed') return false;
    const person = state.editPerson(key);
    const fits = person.rooms.size < state.limits.roomsPerPerson;
    if (fits) person.rooms = new Map(person.rooms).set(room.key, state.position + 1);
    else this.options.tell(`${person.nick} is not in #${room.name}, as limits.roomsPerPerson allows no more rooms`);
    // If the person is already in too many rooms and this one is private, invite them instead, so that they can join it
    // after leaving another room.
    if (!fits && room.options.includes('invite-only')) room.invited = [...new Set([...room.invited, key])];
    return fits;
  }

  private addPerson(entry: PersonEntry, record: Partial<RecordOf<'person'>> = entry.record ?? {}): void {
    const { state } = this;
    const { devices = [], inviter = '', role = 'member', otherNicks = [] } = record;
    const key = record.key ?? devices[0]?.key ?? keyText(this.options.machine.randomBytes(KEY_BYTES));
    if (state.people.has(state.personOf(key))) {
      throw badInput(`the person ${shown(entry.name)}`, 'has a key that appears twice in the import; remove one');
    }
    const nick = this.nicks.get(entry) ?? this.giveNick(entry, (one) => !refuseNick(state, one, key));
    const formerNicks = otherNicks.flatMap((other) => nickName(other, state.limits) ?? []).slice(-MAX_FORMER_NICKS);
    // The export format, which must stay stable, stores who muted the person and why as one text: "NICK: REASON".
    const [by = '', reason = ''] = this.fitText(record.muted ?? '', `why ${nick} is muted`).split(/: (.*)/s);
    const muted = record.muted ? { by, reason } : undefined;
    const status = { away: this.fitText(record.status ?? '', `the status of ${nick}`), awayUntil: record.statusUntil };
    const person = state.addPerson({ ...newPerson(key, nick), role, inviter, formerNicks, muted, ...status });
    addCredentials(state, person, record);
    const { name, realName = this.catalogue.origin.realNames?.get(entry.id), title, timeZone } = record;
    this.options.report.lost(nick, {
      'the end of a long name or title': [name, realName, title].some((one = '') => one.length > MAX_PROFILE_UNITS),
      'the end of a name, from its @': AT_SIGN.test([name, realName].join()),
      'an earlier username': otherNicks.length - formerNicks.length,
      'the end date of somebody who is not a guest': record.until !== undefined && role !== 'guest',
      'the e-mail address of a bot': isBot(person) && record.email,
    });
    updateProfile(state, key, { name, realName, title });
    if (timeZone) state.table(Settings).merge({ key, timeZone });
    if (record.ownBudget && isBot(person)) state.table(OwnBudgets).put({ key });
    if (record.allowUrgent === false) state.table(UrgentOptOuts).put({ key });
    if (role === 'guest' && record.until) state.table(GuestEndDates).put({ key, until: record.until });
    if (record.removed) this.remove(person);
    this.addSignOn(person, record);
    this.people.set(entry, key);
  }

  private addGroups(): void {
    const { state, options } = this;
    const groups = state.table(UserGroups);
    const entries = this.naming.inOrder('nick', this.catalogue.groups.all());
    for (const entry of entries) {
      const name = this.giveNick(entry, (one) => !refuseNick(state, one, '') && !WHOLE_ROOM_NAME.test(one));
      const numbersOf = (listed: readonly string[] | undefined, fits: (person: Person) => boolean, max: number) => {
        const all = this.keysOf(listed).map((key) => state.people.get(key));
        const kept = all.flatMap((one) => (one && one.state !== 'removed' && fits(one) ? one.number : []));
        if (kept.length > max)
          throw badInput(`the group ${shown(entry.name)}`, `lists more than ${max} people; remove some`);
        options.report.lost(`@${name}`, { 'a member or manager whom a group cannot have': all.length - kept.length });
        return kept;
      };
      const members = numbersOf(entry.record?.members, mayBeMember, MAX_IN_USER_GROUP);
      const managers = numbersOf(entry.record?.managers, mayBeManager, MAX_USER_GROUP_MANAGERS);
      const group = { number: state.newNumber(), name, members, managers, fallback: undefined };
      groups.put(group);
      if (entry.record?.schedule)
        addSchedule(state, group, entry.record.schedule, (names) => numbersOf(names, mayBeMember, MAX_IN_USER_GROUP));
    }
    for (const { id, name, record } of entries) {
      if (!record?.fallback) continue;
      const group = this.groupOf(id) as UserGroup;
      const next = this.groupOf(record.fallback.name);
      if (!next || next === group)
        throw badInput(`the group ${shown(name)}`, 'its field "fallback" must name another group in the import');
      groups.put({ ...group, fallback: { group: next.number, afterMinutes: record.fallback.afterMinutes } });
    }
  }

  /**
   * Sets how many people a person may invite. Exports made by Synod 0.3.0 have no `allowance` field. In those, a
   * person invited by a non-admin may invite nobody, unless `ownBudget` shows that the inviter was an admin at the
   * time.
   */
  private setAllowance(person: EditablePerson, { allowance, ownBudget }: Partial<RecordOf<'person'>>): void {
    const inviter = this.state.people.get(person.inviter);
    if (allowance !== undefined) person.allowance = allowance === 'default' ? undefined : allowance;
    else if (inviter && inviter.role !== 'admin' && !ownBudget && !isBot(person)) {
      person.allowance = 0;
      if (person.role === 'member' && person.state !== 'removed')
        this.options.tell(`${person.nick} was invited by a member, and cannot invite until an admin allows it`);
    }
  }

  /**
   * Imports a person's e-mail address and single sign-on identity. An export has no refresh tokens, so the first check
   * with the provider asks each linked person to sign in again.
   */
  private addSignOn(person: EditablePerson, record: Partial<RecordOf<'person'>>): void {
    const { emailHash, email = emailHash, identity, removed } = record;
    if (isBot(person)) return;
    const { state } = this;
    const addresses = state.table(EmailAddresses);
    const identities = state.table(Identities);
    const now = state.monotonicTime;
    const other = holderOfId(state, EmailAddresses, email ?? '') ?? holderOfId(state, Identities, identity?.id ?? '');
    if (other)
      throw badInput(
        `the person ${shown(person.nick)}`,
        `has the same email or identity as ${shown(other.nick)}; remove one`,
      );
    if (email) addresses.put({ person: person.key, id: email });
    if (!identity) return;
    const { suspended: isSuspended, origin, ...linked } = identity;
    const dueAt = isSuspended || removed ? 0 : now;
    const standing = { ...confirmedAt(now), isSuspended };
    identities.put({ person: person.key, ...linked, ...UNCHECKED, attempts: [], dueAt, standing });
  }

  private remove(person: EditablePerson): void {
    for (const row of this.state.credentialsOf(person.key)) if (row.kind !== 'single sign-on') this.state.revoke(row);
    this.state.updatePerson(person, { role: person.role === 'admin' ? 'member' : person.role, state: 'removed' });
  }

  private giveNick(entry: Entry<unknown>, mayHave: (nick: string) => boolean = () => true): string {
    const ownerOf = (nick: string) =>
      this.catalogue.isExport && nick === entry.name ? 'export' : `${this.assignedNicks.size}`;
    const nick = this.naming.give(
      'nick',
      entry,
      (one) => !this.assignedNicks.conflictFor(one, ownerOf(one)) && mayHave(one),
    );
    this.assignedNicks.add({ nick, key: ownerOf(nick) });
    this.nicks.set(entry, nick);
    return nick;
  }

  /** Makes the person named by `--me` an admin, and adds the importing device to their account. */
  private addImporter(me: PersonKey): void {
    const { state } = this;
    const { key, nick } = this.options.me;
    const known = state.people.get(state.personOf(key));
    if (known && known.key !== me)
      throw badInput(`--me ${nick}`, `your key already belongs to ${known.nick} in the import; leave out --me`);
    const person = state.editPerson(me);
    if (isBot(person)) throw badInput(`--me ${nick}`, `that is a ${person.role}; name a person`);
    if (state.credentialWithKey(key)?.isRevoked)
      throw badInput(`--me ${nick}`, 'your key was revoked in this chat; name a new key file with --identity');
    if (!state.credentialWithKey(key))
      state.addCredential({ kind: 'device', owner: me, key, name: 'Terminal on the server' });
    state.updatePerson(person, { role: 'admin' });
    state.table(GuestEndDates).delete(me);
  }

  private addRoom(entry: RoomEntry, mayBePrivate: boolean): void {
    const record: Partial<RecordOf<'room'>> = entry.record ?? { options: mayBePrivate ? ['invite-only'] : [] };
    const name = this.naming.give('room', entry, (one) => !this.state.roomsByKey.has(fold(one)));
    const room = roomOfKey(this.state, fold(name), name);
    this.rooms.set(entry, room.key);
    if (mayBePrivate && !entry.record) {
      this.options.tell(`#${name} is invite-only, as a private room has the same name`);
    }
    this.setTopic(entry.id, record.topic ?? '');
    for (const change of changesTo(record)) this.options.tell(`#${name}: ${change}`);
    const options = record.options?.map((option) => (option === 'moderated' ? 'announcements' : option));
    const has = (option: RoomOption) => options?.includes(option);
    const mayStart = !has('invite-only') && !has('archived') && this.state.autoJoinRooms.length < MAX_AUTO_JOINED;
    if (has('auto-join') && !mayStart) this.options.tell(`#${name}: new members will not start in this room`);
    this.state.setRoomOptions(
      room,
      ROOM_OPTIONS.filter((option) => has(option) && (option !== 'auto-join' || mayStart)),
    );
    room.moderators = this.keysOf(record.moderators);
    room.invited = this.keysOf(record.invited);
    room.quiet = this.keysOf(record.muted);
    room.retentionMs = record.retention?.ageMs ?? 0;
  }

  roomOf(room: RoomRef): EditableRoom {
    const key =
      typeof room === 'string'
        ? (this.rooms.get(this.catalogue.rooms.get(room) as RoomEntry) ?? AUDIT_ROOM)
        : conversationKey(...room.map((one) => this.keyOf(one)));
    const { roomsByKey, limits } = this.state;
    if (!roomsByKey.has(key) && roomsByKey.size >= limits.rooms) {
      throw badInput(
        shown(String(room)),
        `the cluster allows ${limits.rooms} rooms and conversations; raise limits.rooms`,
      );
    }
    return roomOfKey(this.state, key, key);
  }

  private authorOf(written: string) {
    const { state } = this;
    const entry = this.catalogue.people.get(written) as PersonEntry;
    const key = this.people.get(entry) ?? '';
    const given = this.nickOf(written);
    // Keep the capitalization of the nick as it was written on this message.
    const own = this.catalogue.origin.nameOf(written);
    const nick = given !== own && fold(given) === fold(own) ? (nickName(own, state.limits) ?? given) : given;
    return { session: NO_SESSION, seq: 0, nick, number: state.people.get(key)?.number ?? 0 };
  }

  /**
   * Returns a person's key in the new chat.
   * @param who the person's name or ID in the import, or a key
   */
  private keyOf(who: string): PersonKey {
    return this.people.get(this.catalogue.people.get(who) as PersonEntry) ?? this.state.personOf(who);
  }

  private keysOf(people: readonly string[] = []): readonly PersonKey[] {
    return [...new Set(people.map((who) => this.keyOf(who)))];
  }

  private fitText(text: string, what: string): string {
    const whole = clean(text);
    const note = shorten(whole, this.state.limits.topicBytes);
    if (note !== whole) this.options.tell(`left out the end of ${what}, as it is too long`);
    return note;
  }
}

/**
 * Builds the event that records the final state of an imported urgent message. An imported message pages nobody, so
 * the state "waiting" becomes "unanswered".
 * @param person the number of the person whom the event names
 */
function finalUrgency(target: number, { state }: UrgencyDetails, person: number): Happening {
  const byPerson = (state === 'acknowledged' && person) || undefined;
  return { kind: 'urgency', target, state: state === 'waiting' ? 'unanswered' : state, byPerson };
}

/** Describes, for the user, the room settings in an export of Synod 0.3.0 that the import converts or drops. */
function* changesTo({ options = [], speakers = [], retention }: Partial<RecordOf<'room'>>): Iterable<string> {
  if (options.includes('moderated'))
    yield 'the moderated mode becomes "Announcements": everybody can react, and reply in threads';
  if (speakers.length > 0)
    yield `voice is dropped for ${shown(speakers.join(', '))}; /op lets somebody post announcements`;
  if (options.includes('free-topic')) yield 'the free topic is dropped: its moderators set the topic';
  if (retention?.count || retention?.bytes)
    yield 'retention by count or size is dropped; /retain limits the age of messages';
}
