/** The people and rooms that the records of an import describe or mention. Pure. */

import type { ChatLimits } from '../../chat/limits';
import { AUDIT_ROOM, fold } from '../../chat/names';
import { isKeyText } from '../../lib/signer';
import { badInput, type ChatRecord, type RecordOf, shown } from '../export/records';

/** How the imported records refer to people and rooms: by name in JSON Lines, by ID in a Slack export. */
export interface Origin {
  readonly kind: 'json-lines' | 'slack';
  /** @param written a person or a room as the records have it @returns the same for all ways to write it */
  idOf(written: string): string;
  /** What it was called there. */
  nameOf(written: string): string;
}

export const JSON_LINES: Origin = {
  kind: 'json-lines',
  idOf: (written) => caseless(JSON_LINES.nameOf(written)),
  nameOf: (written) => written.replace(/^#(?=.)/, ''),
};

/** A person, an author who is no person, or a room. */
export interface Entry<Record> {
  /** As the records have it. */
  readonly id: string;
  readonly name: string;
  /** Undefined: it is only mentioned. */
  record: Record | undefined;
}
export interface PersonEntry extends Entry<RecordOf<'person'>> {
  /** Otherwise only an author, such as a guest or a bot. */
  isPerson?: boolean;
}
export type RoomEntry = Entry<RecordOf<'room'>>;

/** Everything but the lines. */
export class Catalogue {
  readonly people: Entries<PersonEntry>;
  readonly rooms: Entries<RoomEntry>;
  readonly rulings: RecordOf<'ruling'>[] = [];
  /** Whether `synod export` wrote the records. */
  isExport = false;
  /** No fencing number of the exported chat is higher. */
  fenceAbove = 0;

  constructor(
    private readonly limits: ChatLimits,
    readonly origin: Origin,
  ) {
    this.people = new Entries(origin);
    this.rooms = new Entries(origin);
  }

  get isEmpty(): boolean {
    return this.people.size + this.rooms.size === 0;
  }

  /** @throws ExitError */
  add(record: ChatRecord, where: string): void {
    if (record.type === 'synod') {
      this.isExport = true;
      this.fenceAbove = Math.max(this.fenceAbove, record.fenceAbove ?? 0);
    } else if (record.type === 'ruling') this.rulings.push(record);
    else if (record.type === 'person') describe(this.addPerson(record.nick), record, where);
    else if (record.type === 'room' && !isAudit(record.name)) {
      describe(this.rooms.add(record.name), record, where);
      for (const list of [record.members, record.operators, record.invited, record.speakers, record.muted])
        this.mention(list);
    } else if (record.type === 'message' || record.type === 'event') {
      this.people.add(record.nick);
      if (typeof record.room !== 'string') this.mention(record.room);
      else if (!isAudit(record.room)) this.rooms.add(record.room);
    }
    const { people, rooms } = this.limits;
    if (this.people.size > people || this.rooms.size > rooms || this.rulings.length > people) {
      throw badInput(where, `the cluster allows ${people} people and ${rooms} rooms; import less`);
    }
  }

  /**
   * Finds the person whom `--me` names. In handwritten JSON Lines, an author without a `person` record becomes a person by it.
   * @throws ExitError
   */
  claim(me: string): PersonEntry {
    const isHandwritten = this.origin.kind === 'json-lines' && !this.isExport;
    const found = this.people
      .all()
      .find(({ name, isPerson }) => (isPerson || isHandwritten) && caseless(name) === caseless(me));
    if (!found) throw badInput(`--me ${me}`, 'nobody has this nick in the import; write it as it is there');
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
  return record?.rules?.includes('invite-only') ?? false;
}

type Described = RecordOf<'person'> | RecordOf<'room'>;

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

  /** Undefined for a person's key, and for the audit room. */
  get(written: string): One | undefined {
    return this.byId.get(this.origin.idOf(written));
  }

  all(): readonly One[] {
    return [...this.byId.values()];
  }
}

/** Less than `fold`, which also takes `ß` for `ss`. */
function caseless(name: string): string {
  return name.normalize().toLowerCase();
}

function isAudit(room: string): boolean {
  return fold(room) === AUDIT_ROOM;
}

/** Two descriptions are not merged: that could let the members of one private room read another. */
function describe<One extends Described>(entry: Entry<One>, record: One, where: string): void {
  if (hasDetails(entry.record) && hasDetails(record))
    throw badInput(where, `the ${record.type} ${shown(entry.name)} is there twice; rename one`);
  if (!entry.record || hasDetails(record)) entry.record = record;
}

function hasDetails(record: Described | undefined): boolean {
  return Object.keys(record ?? {}).some((field) => !['type', 'nick', 'name'].includes(field));
}
