/**
 * Builds the state of a new chat from records, with the chat's own rules for names, events and digests.
 *
 * People without a device count as invited by whoever imports. So nobody can take their nicks, and `synod invite` hands each of
 * them over, with their rooms and conversations (chat/invitations.ts).
 */
import { Application } from '../chat/apply';
import { roomOfKey } from '../chat/apply-command';
import { type AccessMode, type AccessRules, NO_SESSION, type PersonKey, ROOM_RULES } from '../chat/commands';
import type { ChainedRun } from '../chat/events';
import { type ChatLimits, MAX_NAME_UNITS } from '../chat/limits';
import { AUDIT_ROOM, fold, NAME_CHARACTERS, nickName, roomName } from '../chat/names';
import { newPerson } from '../chat/people';
import { KEEP_ALL } from '../chat/retention';
import { conversationKey, type EditableRoom } from '../chat/rooms';
import { ChatState } from '../chat/state';
import { excerpt, isLongerThan } from '../chat/text';
import { shorten } from '../irc/message';
import { plain, splitLine } from '../irc/text';
import { hexOf } from '../lib/format';
import type { Machine } from '../lib/machine';
import { isKeyText, KEY_BYTES, keyText } from '../lib/signer';
import { badInput, type ChatRecord, type RecordOf } from './records';

/** The round of all imported lines. */
export const IMPORT_ROUND = 0;

export interface NewChatOptions {
  readonly limits: ChatLimits;
  readonly access: AccessRules;
  /** Whoever imports: the key of their device, and who they are among the imported people, if anybody. */
  readonly me: { readonly key: PersonKey; readonly nick: string | undefined };
  readonly machine: Pick<Machine, 'clock' | 'randomBytes'>;
  /** Gets what had to be changed or left out. */
  readonly tell: (text: string) => void;
}

/** Everything but the lines. People and rooms are found by their folded names; to mention one is enough. */
export class Catalogue {
  readonly people = new Map<string, RecordOf<'person'>>();
  readonly rooms = new Map<string, RecordOf<'room'>>();
  readonly rulings: RecordOf<'ruling'>[] = [];
  access: AccessMode | undefined;

  constructor(private readonly limits: ChatLimits) {}

  get isEmpty(): boolean {
    return this.people.size + this.rooms.size === 0;
  }

  /** @throws ExitError */
  add(record: ChatRecord, where: string): void {
    const mention = (who: readonly string[] = []) => {
      for (const nick of who) if (!isKeyText(nick)) this.add({ type: 'person', nick }, where);
    };
    if (record.type === 'synod') this.access = record.access ?? this.access;
    else if (record.type === 'ruling') this.rulings.push(record);
    else if (record.type === 'person') describe(this.people, record.nick, record, where);
    else if (record.type === 'room' && fold(record.name) !== AUDIT_ROOM) {
      describe(this.rooms, record.name, record, where);
      for (const list of [record.members, record.operators, record.invited, record.speakers, record.muted])
        mention(list);
    } else if (record.type === 'line') {
      if (typeof record.room === 'string') this.add({ type: 'room', name: record.room }, where);
      else mention(record.room);
    }
    const { nicks, rooms, rulings } = this.limits;
    if (this.people.size > nicks || this.rooms.size > rooms || this.rulings.length > rulings) {
      throw badInput(where, `the cluster allows ${nicks} people, ${rooms} rooms and ${rulings} rulings; import less`);
    }
  }
}

/** Two descriptions are not merged: that could let the members of one private room read another. */
function describe<One extends ChatRecord>(all: Map<string, One>, name: string, record: One, where: string): void {
  const hasDetails = (one: One) => Object.keys(one).some((field) => !['type', 'nick', 'name'].includes(field));
  const known = all.get(fold(name));
  if (known && !hasDetails(record)) return;
  if (known && hasDetails(known)) throw badInput(where, `the ${record.type} ${shown(name)} is there twice; rename one`);
  all.set(fold(name), record);
}

export class NewChat {
  private readonly state = new ChatState();
  /** The keys of people and rooms, by their folded names in the records. */
  private readonly people = new Map<string, PersonKey>();
  private readonly rooms = new Map<string, string>();

  /** @throws ExitError */
  constructor(
    private readonly catalogue: Catalogue,
    private readonly options: NewChatOptions,
  ) {
    const { state } = this;
    const { limits, access, machine } = options;
    state.birth = hexOf(machine.randomBytes(8));
    state.time = state.steady = machine.clock.wallMs();
    state.limits = limits;
    const people = validFirst(catalogue.people, ({ nick }) => nickName(nick, limits) === nick);
    for (const person of people) this.addPerson(person);
    for (const person of people) this.addOtherNicks(person);
    this.addImporter();
    for (const room of validFirst(catalogue.rooms, ({ name }) => roomName(name, limits) === name)) this.addRoom(room);
    state.setRules(access);
    if (catalogue.access) state.setMode(catalogue.access);
    for (const { kind, key, nicks, text, by, time } of catalogue.rulings) {
      state.addRuling({ kind, key, nicks: nicks.map(clean), text: this.note(text), by: clean(by), time });
    }
  }

  /**
   * A text that is too long becomes several lines, an empty one none.
   * @param steady the time from which its age counts; never below that of the line before
   */
  addLine({ room, time, nick, kind, text }: RecordOf<'line'>, steady: number): readonly ChainedRun[] {
    const { state } = this;
    const { textBytes } = state.limits;
    const application = new Application(state, IMPORT_ROUND, time, Math.min(steady, state.steady));
    const number = state.people.get(this.people.get(fold(nick)) ?? '')?.number ?? 0;
    const author = { session: NO_SESSION, nick: this.authorOf(nick), number };
    const whole = clean(text);
    for (const part of isLongerThan(whole, textBytes) ? splitLine(whole, textBytes) : [whole]) {
      if (part.trim() !== '') application.addEvent(this.roomOf(room), { kind, author, seq: 0, text: part });
    }
    return application.runs;
  }

  /** Puts people into their rooms, after all lines and with nothing unread. */
  finish(): ChatState {
    const { state } = this;
    for (const { name, members } of this.catalogue.rooms.values()) {
      const room = this.roomOf(name);
      room.members = this.keysOf(room.shut ? [] : members).filter((key) => this.join(key, room));
    }
    for (const person of state.people.keys()) {
      for (const { room } of state.memberships(person)) {
        state.advanceMarker(person, { room, index: state.editRoom(room).lines });
      }
    }
    return state;
  }

  private join(key: PersonKey, room: EditableRoom): boolean {
    const { state } = this;
    if (!state.people.has(key)) return false;
    const { rooms, nick } = state.editPerson(key);
    if (rooms.size < state.limits.roomsPerPerson) rooms.set(room.key, state.position + 1);
    else this.options.tell(`${nick} is not in #${room.name}, as limits.roomsPerPerson allows no more rooms`);
    return rooms.has(room.key);
  }

  private addPerson(record: RecordOf<'person'>): void {
    const { state } = this;
    const { removedDevices: removed = [], inviter = '' } = record;
    const devices = (record.devices ?? []).map((device) => ({ ...device, name: clean(device.name) }));
    const key = record.key ?? devices[0]?.key ?? keyText(this.options.machine.randomBytes(KEY_BYTES));
    const keys = [...devices.map((device) => device.key), ...removed];
    if (new Set(keys).size < keys.length || [key, ...keys].some((one) => state.people.has(state.personOf(one)))) {
      throw badInput(`the person ${shown(record.nick)}`, 'has a key that is there twice; remove one');
    }
    const nick = this.freeName('nick', record.nick, (one) => this.mayHave(key, one));
    this.claim(key, nick);
    state.addPerson({ ...newPerson({ key, name: '', since: 0 }, nick), devices, removed, inviter });
    this.people.set(fold(record.nick), key);
  }

  private addOtherNicks({ nick: own, otherNicks = [] }: RecordOf<'person'>): void {
    const { claims, limits } = this.state;
    const key = this.keyOf(own);
    for (const other of otherNicks) {
      const nick = nickName(other, limits);
      const hasRoom = claims.size < limits.nicks && claims.countOf(key) < limits.nicksPerPerson;
      if (nick !== undefined && hasRoom && this.mayHave(key, nick)) this.claim(key, nick);
      else this.options.tell(`${shown(own)} cannot keep the nick ${shown(other)}`);
    }
  }

  private mayHave(key: PersonKey, nick: string): boolean {
    return !isKeyText(nick) && !this.state.claims.conflictFor(nick, key);
  }

  private claim(key: PersonKey, nick: string): void {
    this.state.setClaim({ nick, key, offered: '' });
  }

  private addImporter(): void {
    const { state } = this;
    const { key, nick } = this.options.me;
    if (nick !== undefined) {
      const me = this.people.get(fold(nick));
      if (me === undefined) throw badInput(`--me ${nick}`, 'nobody has this nick in the files; write it as they do');
      const known = state.people.get(state.personOf(key));
      if (known && known.key !== me)
        throw badInput(`--me ${nick}`, `your key is that of ${known.nick}; leave --me out`);
      if (!known) state.addDevice(state.editPerson(me), { key, name: 'import', since: state.time });
    }
    for (const person of state.people.values()) {
      if (person.devices.length === 0) state.editPerson(person.key).inviter = state.personOf(key);
    }
  }

  private addRoom(record: RecordOf<'room'>): void {
    const name = this.freeName('room', record.name, (one) => !this.state.roomsByKey.has(fold(one)));
    const room = roomOfKey(this.state, fold(name), name);
    this.rooms.set(fold(record.name), room.key);
    room.topic = this.note(record.topic ?? '');
    room.rules = ROOM_RULES.filter((rule) => record.rules?.includes(rule));
    room.operators = this.keysOf(record.operators);
    room.invited = this.keysOf(record.invited);
    room.speakers = this.keysOf(record.speakers);
    room.quiet = this.keysOf(record.muted);
    room.shut = record.closed ?? false;
    room.pauseMs = record.pauseMs ?? 0;
    room.retention = record.retention ?? KEEP_ALL;
  }

  private roomOf(room: RecordOf<'line'>['room']): EditableRoom {
    const key =
      typeof room === 'string'
        ? (this.rooms.get(fold(room)) ?? AUDIT_ROOM)
        : conversationKey(this.keyOf(room[0]), this.keyOf(room[1]));
    const { roomsByKey, limits } = this.state;
    if (!roomsByKey.has(key) && roomsByKey.size >= limits.rooms) {
      throw badInput(
        shown(String(room)),
        `the cluster allows ${limits.rooms} rooms and conversations; raise limits.rooms`,
      );
    }
    return roomOfKey(this.state, key, key);
  }

  /** An author need not be among the people. */
  private authorOf(written: string): string {
    const { state } = this;
    const key = this.people.get(fold(written));
    const nick = key === undefined ? validName('nick', written, '', state.limits) : state.nickOf(key);
    // The line keeps its own upper and lower case.
    return nick !== written && fold(nick) === fold(written) ? (nickName(written, state.limits) ?? nick) : nick;
  }

  /** @param who a nick in the catalogue, or a key */
  private keyOf(who: string): PersonKey {
    return this.people.get(fold(who)) ?? this.state.personOf(who);
  }

  private keysOf(people: readonly string[] = []): readonly PersonKey[] {
    return [...new Set(people.map((who) => this.keyOf(who)))];
  }

  private note(text: string): string {
    return shorten(clean(text), this.state.limits.topicBytes);
  }

  /** The first of `name`, `name-2`, … that is free. */
  private freeName(what: 'nick' | 'room', written: string, isFree: (name: string) => boolean): string {
    for (let number = 1; ; number += 1) {
      const name = validName(what, written, number === 1 ? '' : `-${number}`, this.state.limits);
      if (!isFree(name)) continue;
      if (name !== written) this.options.tell(`the ${what} ${shown(written)} becomes ${name}`);
      return name;
    }
  }
}

/** A name that has to change must not take one that needs no change. */
function validFirst<One>(all: ReadonlyMap<string, One>, isValid: (one: One) => boolean): readonly One[] {
  const list = [...all.values()];
  return [...list.filter(isValid), ...list.filter((one) => !isValid(one))];
}

/** A valid name that is close to the written one. */
function validName(what: 'nick' | 'room', written: string, suffix: string, limits: ChatLimits): string {
  const judge = (name: string) => (what === 'nick' ? nickName : roomName)(name + suffix, limits);
  const madeOf = (allowed: RegExp) => {
    const kept = [...written.slice(0, MAX_NAME_UNITS).normalize('NFKC')].map((one) => (allowed.test(one) ? one : ' '));
    const name = kept
      .join('')
      .replace(/^[ ._-]+/, '')
      .trimEnd()
      .replace(/ +/g, '-');
    return judge([...name].slice(0, limits.nameChars - suffix.length).join(''));
  };
  return judge(written) ?? madeOf(NAME_CHARACTERS) ?? madeOf(/[\w.-]/) ?? judge(`${written}-irc`) ?? `unnamed${suffix}`;
}

/** Without what no text of the chat may have. */
function clean(text: string): string {
  return plain(text).toWellFormed();
}

function shown(name: string): string {
  return JSON.stringify(clean(excerpt(name)));
}
