/** The people, groups and rooms that the records of an import describe or mention. Pure. */

import { type ChatLimits, MAX_USER_GROUPS } from '../../../chat/values/limits';
import { AUDIT_ROOM, fold, NOTICE_SENDER_NICK } from '../../../chat/values/names';
import { isKeyText } from '../../../lib/signer';
import { badInput, type ChatRecord, type RecordOf, shown } from '../../export/records';

/** How the imported records refer to people and rooms: by name in JSON Lines, by ID in a Slack export. */
export interface Origin {
  readonly kind: 'json-lines' | 'slack';
  /**
   * Identifies a person or a room.
   * @param written the name or ID as it appears in a record
   * @returns an ID that is the same for all spellings of that name
   */
  idOf(written: string): string;
  /** The name that the person or room had in the source. */
  nameOf(written: string): string;
  /** The full names, by ID, of people who appear in the import but have no person record. */
  readonly realNames?: ReadonlyMap<string, string>;
}

export const JSON_LINES: Origin = {
  kind: 'json-lines',
  idOf: (written) => caseless(JSON_LINES.nameOf(written)),
  nameOf: (written) => written.replace(/^#(?=.)/, ''),
};

/** A person, an author, a group or a room. */
export interface Entry<Record> {
  /** The identifier as first written in the records. */
  readonly id: string;
  readonly name: string;
  /** The record that describes the entry, or undefined if other records only mention it. */
  record: Record | undefined;
}
export interface PersonEntry extends Entry<RecordOf<'person'>> {
  /** Whether the entry has a person record, or is listed as a member of a group, room or conversation. */
  isPerson?: boolean;
  /** Whether this is the author of a message or an event. Every author needs an account, if only one that is marked as removed. */
  isAuthor?: boolean;
  /**
   * Whether all of this author's messages are marked as a bot's. A single such message does not make the author a bot,
   * because an app can post on a person's behalf.
   */
  isBot?: boolean;
}
export type RoomEntry = Entry<RecordOf<'room'>>;

/** Collects an import's people and rooms: everything except the history. */
export class Catalogue {
  readonly people: Entries<PersonEntry>;
  readonly rooms: Entries<RoomEntry>;
  readonly groups: Entries<Entry<RecordOf<'group'>>>;
  /** Whether `synod export` wrote the records. */
  isExport = false;
  /** An upper bound on the fencing numbers that the exported chat has issued. */
  fenceAbove = 0;

  constructor(
    private readonly limits: ChatLimits,
    readonly origin: Origin,
  ) {
    this.people = new Entries(origin);
    this.rooms = new Entries(origin);
    this.groups = new Entries(origin);
  }

  get isEmpty(): boolean {
    return this.people.size + this.rooms.size === 0;
  }

  /** @throws ExitError */
  add(record: ChatRecord, where: string): void {
    if (record.type === 'synod') {
      this.isExport = true;
      this.fenceAbove = Math.max(this.fenceAbove, record.fenceAbove ?? 0);
    } else if (record.type === 'person') describe(this.addPerson(record.nick), record, where);
    else if (record.type === 'group') {
      describe(this.groups.add(record.name), record, where);
      const { people = [], present = [], overrides = [] } = record.schedule ?? {};
      const scheduled = [people, present, overrides.map(({ nick }) => nick)].flat();
      for (const list of [record.members, record.managers, scheduled]) this.mention(list);
      if (this.groups.size > MAX_USER_GROUPS)
        throw badInput(where, `a chat has at most ${MAX_USER_GROUPS} groups; import fewer`);
    } else if (record.type === 'room' && !isAudit(record.name)) {
      describe(this.rooms.add(record.name), record, where);
      for (const list of [record.members, record.moderators, record.invited, record.muted]) this.mention(list);
    } else if (record.type === 'message' || record.type === 'event') {
      const author = this.people.add(record.nick);
      if (record.type === 'message') author.isBot = record.bot === true && author.isBot !== false;
      // These kinds of messages are written by the chat itself, under names such as `sign-in`, which need no account.
      const isSystem = this.isExport && !author.isBot && ['audit', 'notice', 'invitation'].includes(record.kind);
      if (!isSystem && !(this.isExport && record.nick === NOTICE_SENDER_NICK)) author.isAuthor = true;
      if (typeof record.room !== 'string') this.mention(record.room);
      else if (!isAudit(record.room)) this.rooms.add(record.room);
    }
    const { people, rooms } = this.limits;
    if (this.people.size > people || this.rooms.size > rooms) {
      throw badInput(
        where,
        `the cluster allows ${people} people and ${rooms} rooms; import fewer, or raise its limits`,
      );
    }
  }

  /**
   * Finds the person named by the `--me` option. In handwritten input this may be any message author, who then gets an account.
   * @throws ExitError
   */
  claim(me: string): PersonEntry {
    const isHandwritten = this.origin.kind === 'json-lines' && !this.isExport;
    const people = this.people.all().filter(({ isPerson }) => isPerson || isHandwritten);
    const named = people.filter(({ name, record }) => [caseless(name), record?.email].includes(caseless(me)));
    const [found, second] = named.length > 1 ? named.filter(({ record }) => !record?.removed) : named;
    if (second)
      throw badInput(`--me ${me}`, 'several people in the import have this username; give your e-mail address');
    if (!found) {
      const admin = people.find(({ record }) => record?.role === 'admin');
      const example = admin ? ` (one of its admins is ${shown(admin.name)})` : '';
      throw badInput(`--me ${me}`, `nobody in the import has this username or address${example}; check its spelling`);
    }
    return Object.assign(found, { isPerson: true });
  }

  private addPerson(written: string): PersonEntry {
    return Object.assign(this.people.add(written), { isPerson: true });
  }

  private mention(people: readonly string[] = []): void {
    for (const who of people) if (!isKeyText(who)) this.addPerson(who);
  }
}

export function isPrivate({ record }: RoomEntry): boolean {
  return record?.options?.includes('invite-only') ?? false;
}

type Described = RecordOf<'person' | 'group' | 'room'>;

class Entries<One extends Entry<Described>> {
  private readonly byId = new Map<string, One>();

  constructor(private readonly origin: Origin) {}

  get size(): number {
    return this.byId.size;
  }

  add(written: string): One {
    const entry = this.get(written) ?? ({ id: written, name: this.origin.nameOf(written), record: undefined } as One);
    this.byId.set(this.origin.idOf(written), entry);
    return entry;
  }

  /** Looks up an entry. Returns undefined for a person's key and for the audit room, which have no entries. */
  get(written: string): One | undefined {
    return this.byId.get(this.origin.idOf(written));
  }

  all(): readonly One[] {
    return [...this.byId.values()];
  }
}

/** Lowercases a name. This merges fewer names than `fold`, which also treats `ß` as `ss`. */
function caseless(name: string): string {
  return name.normalize().toLowerCase();
}

function isAudit(room: string): boolean {
  return fold(room) === AUDIT_ROOM;
}

/** Sets an entry's record. Duplicates are refused, since merging them could let members of one private room read another. */
function describe<One extends Described>(entry: Entry<One>, record: One, where: string): void {
  if (hasDetails(entry.record) && hasDetails(record))
    throw badInput(where, `the ${record.type} ${shown(entry.name)} appears twice; rename one`);
  if (!entry.record || hasDetails(record)) entry.record = record;
}

function hasDetails(record: Described | undefined): boolean {
  return Object.keys(record ?? {}).some((field) => !['type', 'nick', 'name'].includes(field));
}
