/**
 * Who is who, and which room is which, in all files of an import. Pure.
 *
 * A name means something only within its origin: the `bob` of one IRC network need not be that of another, and whoever gets him
 * gets his conversations. So names of two origins are joined only if the user says so, or if one of them has no origin of its own.
 */

import type { ChatLimits } from '../chat/limits';
import { AUDIT_ROOM, fold } from '../chat/names';
import { isKeyText } from '../lib/signer';
import { badInput, type ChatRecord, type RecordOf, shown } from './records';

/** An export of Synod, a workspace at Slack, an IRC network, or all JSON Lines that the user wrote. */
export interface Origin {
  readonly kind: 'export' | 'slack' | 'irc' | 'own';
  /** Tells it from others of its kind. '': unknown. */
  readonly name: string;
  /** @param written a person or a room as the records have it @returns the same for all ways to write it */
  idOf(written: string): string;
  /** What it was called there. */
  nameOf(written: string): string;
}

/** @param file that of an export; undefined: the user wrote the records */
export function originOfRecords(file?: string): Origin {
  const nameOf = (written: string) => written.replace(/^#(?=.)/, '');
  return { kind: file ? 'export' : 'own', name: file ?? '', idOf: (written) => caseless(nameOf(written)), nameOf };
}

/** A person, an author who is no person, or a room. */
export interface Entry<Record> {
  readonly origin: Origin;
  /** As the records have it. */
  readonly id: string;
  readonly name: string;
  /** Undefined: it is only mentioned. */
  record: Record | undefined;
  /** The entry that this one has been joined to. */
  same?: Entry<Record>;
}
export interface PersonEntry extends Entry<RecordOf<'person'>> {
  /** Otherwise only an author, such as a guest or a bot. */
  isPerson?: boolean;
}
export type RoomEntry = Entry<RecordOf<'room'>>;

/** Everything but the lines. */
export class Catalogue {
  private readonly people = new Entries<PersonEntry>();
  private readonly rooms = new Entries<RoomEntry>();
  readonly rulings: RecordOf<'ruling'>[] = [];
  /** No fencing number of the exported chats is higher. */
  fenceAbove = 0;

  constructor(private readonly limits: ChatLimits) {}

  get isEmpty(): boolean {
    return this.people.size + this.rooms.size === 0;
  }

  /** @throws ExitError */
  add(record: ChatRecord, origin: Origin, where: string): void {
    if (record.type === 'synod') this.fenceAbove = Math.max(this.fenceAbove, record.fenceAbove ?? 0);
    else if (record.type === 'ruling') this.rulings.push(record);
    else if (record.type === 'person') describe(this.addPerson(origin, record.nick), record, where);
    else if (record.type === 'room' && !isAudit(origin, record.name)) {
      describe(this.rooms.add(origin, record.name), record, where);
      for (const list of [record.members, record.operators, record.invited, record.speakers, record.muted])
        this.mention(origin, list);
    } else if (record.type === 'line' || record.type === 'event') {
      this.people.add(origin, record.nick);
      if (typeof record.room !== 'string') this.mention(origin, record.room);
      else if (!isAudit(origin, record.room)) this.rooms.add(origin, record.room);
    }
    const { people, rooms } = this.limits;
    if (this.people.size > people || this.rooms.size > rooms || this.rulings.length > people) {
      throw badInput(where, `the cluster allows ${people} people and ${rooms} rooms; import less`);
    }
  }

  /**
   * Joins the entries that mean the same, after all records.
   * @param me the nick of whoever imports, who is one person in all origins
   * @throws ExitError
   */
  settle(me: string | undefined) {
    let importer: PersonEntry | undefined;
    for (const [name, namesakes] of this.people.byName()) {
      const people = namesakes.filter(({ isPerson, origin }) => isPerson || origin.kind === 'own');
      const isMe = me !== undefined && name === caseless(me);
      const one = join(isMe || people.some(isOwnRecord) ? people : withLooseOnes(people));
      if (one && isMe) importer = Object.assign(one, { isPerson: true });
    }
    if (me !== undefined && !importer)
      throw badInput(`--me ${me}`, 'nobody has this nick in the files; write it as they do');
    for (const namesakes of this.rooms.byName().values()) {
      join(namesakes.some(isOwnRecord) ? namesakes : withLooseOnes(namesakes));
    }
    return { people: this.people.distinct(), rooms: this.rooms.distinct(), importer };
  }

  /** Undefined for a key. */
  person(origin: Origin, written: string): PersonEntry | undefined {
    return this.people.get(origin, written);
  }

  /** Undefined for the room of the operators' acts. */
  room(origin: Origin, written: string): RoomEntry | undefined {
    return this.rooms.get(origin, written);
  }

  private addPerson(origin: Origin, written: string): PersonEntry {
    return Object.assign(this.people.add(origin, written), { isPerson: true });
  }

  private mention(origin: Origin, people: readonly string[] = []): void {
    for (const who of people) if (!isKeyText(who)) this.addPerson(origin, who);
  }
}

export function isPrivate({ record }: RoomEntry): boolean {
  return record?.rules?.includes('invite-only') ?? false;
}

type Described = RecordOf<'person'> | RecordOf<'room'>;

class Entries<One extends Entry<Described>> {
  private readonly all = new Map<string, One>();

  get size(): number {
    return this.all.size;
  }

  add(origin: Origin, written: string): One {
    const key = keyOf(origin, written);
    if (!this.all.has(key))
      this.all.set(key, { origin, id: written, name: origin.nameOf(written), record: undefined } as One);
    return this.all.get(key) as One;
  }

  get(origin: Origin, written: string): One | undefined {
    const entry = this.all.get(keyOf(origin, written));
    return (entry?.same as One | undefined) ?? entry;
  }

  /** Of those with one name, the first of each origin: the others are known to be somebody else. */
  byName(): ReadonlyMap<string, readonly One[]> {
    const names = new Map<string, One[]>();
    for (const entry of this.all.values()) {
      const namesakes = names.get(caseless(entry.name)) ?? [];
      if (!namesakes.some(({ origin }) => isSame(origin, entry.origin))) namesakes.push(entry);
      names.set(caseless(entry.name), namesakes);
    }
    return names;
  }

  distinct(): readonly One[] {
    return [...this.all.values()].filter(({ same }) => !same);
  }
}

function keyOf(origin: Origin, written: string): string {
  return `${origin.kind}\0${origin.name}\0${origin.idOf(written)}`;
}

function isSame(one: Origin, other: Origin): boolean {
  return one.kind === other.kind && one.name === other.name;
}

/** Less than `fold`, which also takes `ß` for `ss`. */
function caseless(name: string): string {
  return name.normalize().toLowerCase();
}

function isAudit({ kind }: Origin, room: string): boolean {
  return (kind === 'export' || kind === 'own') && fold(room) === AUDIT_ROOM;
}

function isOwnRecord({ origin, record }: Entry<Described>): boolean {
  return origin.kind === 'own' && record !== undefined;
}

/** Two descriptions are not merged: that could let the members of one private room read another. */
function describe<One extends Described>(entry: Entry<One>, record: One, where: string): void {
  const known = entry.record;
  // Several logs of a channel, or exports of a workspace: the last one counts, but a private room stays private.
  if (entry.origin.kind === 'irc' || entry.origin.kind === 'slack') {
    if (!(known?.type === 'room' && record.type === 'room' && known.rules?.length && !record.rules?.length))
      entry.record = record;
  } else if (known && hasDetails(known) && hasDetails(record)) throw twice(where, entry);
  else if (!known || hasDetails(record)) entry.record = record;
}

function hasDetails(record: Described | undefined): boolean {
  return Object.keys(record ?? {}).some((field) => !['type', 'nick', 'name'].includes(field));
}

function twice(where: string, { record, name }: Entry<Described>) {
  return badInput(where, `the ${record?.type} ${shown(name)} is there twice; rename one`);
}

/** A name without an origin of its own belongs to the only one that it can mean. @returns the entries to join */
function withLooseOnes<One extends Entry<Described>>(namesakes: readonly One[]): readonly One[] {
  const logged = namesakes.filter(({ origin }) => origin.kind === 'irc');
  const others = namesakes.filter(({ origin }) => origin.kind !== 'own' && origin.kind !== 'irc');
  const networks = logged.filter(({ origin }) => origin.name !== '').length;
  if (networks > 1) return [];
  return others.length + Math.min(logged.length, 1) > 1 ? logged : namesakes;
}

/** @returns the one that stands for all @throws ExitError if that would let somebody into a private room, or be a guess */
function join<One extends Entry<Described> & { isPerson?: boolean }>(entries: readonly One[]): One | undefined {
  const [described, second] = entries.filter(({ origin, record }) => origin.kind !== 'irc' && hasDetails(record));
  const secret = entries.find(({ origin, record }) => origin.kind === 'irc' && hasDetails(record));
  const rival = second ?? (described && described.origin.kind !== 'own' ? secret : undefined);
  if (rival) throw twice(rival.origin.name || 'the files', rival);
  const one = described ?? secret ?? entries.find(({ isPerson }) => isPerson) ?? entries[0];
  // A secret channel stays private unless the user's record has rules of its own.
  if (secret && described?.record?.type === 'room') described.record.rules ??= ['invite-only'];
  for (const entry of entries) if (one && entry !== one) entry.same = one;
  return one;
}
