/**
 * How a feature of the chat is described: its commands, events, queries and tables. Their types, their encoding, their JSON and their
 * random test values follow from that. CONTRIBUTING.md shows how to add one.
 */
import { invariant } from '../lib/assert';
import { type Fields, type Typed, type TypedSchema, typed, type ValuesOf } from '../lib/schema';
import type { Request } from './application';
import type { PersonKey } from './ids';
import type { Refusal } from './refusals';
import type { ChatState, TableClass } from './state';

type None = Record<never, never>;

/** How many numbers each feature has on the wire: for its commands, for its events, and for its queries. */
const NUMBERS = 32;

/** Add new commands, events and queries at the end of their lists: the place gives them their number. */
export function feature<const Commands = never, const Events = never, const Queries = never>(parts: {
  readonly commands?: readonly Commands[];
  readonly events?: readonly Events[];
  readonly queries?: readonly Queries[];
  readonly tables?: readonly TableClass[];
}): Required<typeof parts> {
  return { commands: [], events: [], queries: [], tables: [], ...parts };
}

/** Numbers the commands, events or queries of all features. One feature can grow without changing the numbers of another. */
export function numbered<Item>(features: readonly (readonly Item[])[]): ReadonlyMap<number, Item> {
  invariant(
    features.every(({ length }) => length <= NUMBERS),
    `a feature has more than ${NUMBERS} commands, events or queries`,
  );
  return new Map(features.flatMap((items, at) => items.map((item, place) => [NUMBERS * at + place, item] as const)));
}

// ---- Commands -----------------------------------------------------------------------------------------------------

/** Why a command was refused; undefined: it was carried out. A refused command changes nothing. */
export type Result = Refusal | undefined;

export interface CommandDescription<Type extends string, Described extends Fields, IsPublic>
  extends TypedSchema<Typed<Type, Described>> {
  readonly type: Type;
  readonly fields: Described;
  /** Whether programs send it as it is, in `--json` and with the library. */
  readonly isPublic: IsPublic;
  /** Whether the server looks up the line that its `room` and `index` name. */
  readonly isAboutMessage?: true;
  /** The protocol version that introduced it. */
  readonly since?: number;
  apply(request: Request, command: ValuesOf<Described>): Result;
}

/** @param apply write `: Result` after its parameters, or the compiler goes in circles */
export function command<const Type extends string, const Described extends Fields>(
  type: Type,
  fields: Described,
  apply: (request: Request, command: ValuesOf<Described>) => Result,
): CommandDescription<Type, Described, true> {
  return { ...typed(type, fields), type, fields, isPublic: true, apply };
}

/** A command that only clients themselves send, because it needs a code, a question first, or something else of theirs. */
export function internal<Type extends string, Described extends Fields>(
  described: CommandDescription<Type, Described, true>,
): CommandDescription<Type, Described, false> {
  return { ...described, isPublic: false };
}

/** A command that needs to know who wrote a line. Applying cannot read the history, so `Request.checked` has that. */
export function aboutMessage<Type extends string, Described extends Fields>(
  described: CommandDescription<Type, Described, true>,
): CommandDescription<Type, Described, true> {
  return { ...described, isAboutMessage: true };
}

/** A command that older servers cannot decode. No server proposes it until the log has switched this version on (ADR 26). */
export function since<Type extends string, Described extends Fields>(
  version: number,
  described: CommandDescription<Type, Described, true>,
): CommandDescription<Type, Described, true> {
  return { ...described, since: version };
}

// ---- Events -------------------------------------------------------------------------------------------------------

/** What every event says, besides its details. */
export interface Happened {
  /** Whom it is about: mostly its author. */
  readonly nick: string;
  /** The number of the person who did it. Missing if it was imported without a person. */
  readonly author?: number | undefined;
  /** What somebody wrote: a line, a topic, a new nick, a reason. */
  readonly text: string;
  /** The index of the line that it is about. */
  readonly target?: number | undefined;
}

export interface EventDescription<Kind extends string, Details extends Fields, Marks extends object> {
  readonly kind: Kind;
  /** Single values, or `nested` ones. They travel as JSON, so a client ignores those that it does not know. */
  readonly details: Details;
  /** A line has an index of its own. One that is `posted` is the only event of its command, and acknowledges it. */
  readonly asMessage?: 'posted' | 'written';
  /** Whether it has any bytes in place of a text. */
  readonly isBinary?: true;
  /** One sentence, for wherever it has no form of its own. */
  words(event: Happened & ValuesOf<Details>): string;
  /** What it changes in the line that is its target. Such an event is shown there, and not by itself. */
  onTarget?(message: Happened & Partial<Marks>, event: Happened & ValuesOf<Details>): Marks;
  /** Whether it stays when its target is erased. Then it must have nothing that somebody wrote. */
  readonly outlivesTarget?: true;
  /** Whether its text goes when its author is erased. The event itself stays. */
  readonly isTextErased?: true;
  /** What windows show below a line that such events have changed. */
  badges?(message: Partial<Marks>, reader: BadgeReader): readonly Badge[];
}

/** Who looks at a line. */
export interface BadgeReader {
  /** Their number. */
  readonly person: number;
  ignores(nick: string): boolean;
}

export interface Badge {
  readonly label: string;
  /** The same in a sentence. */
  readonly title: string;
  /** Whether the reader has a part in it. */
  readonly isOwn: boolean;
  /** What a click sends, without the `room` and `index` of the line. Without it, a click opens the line's thread. */
  readonly command?: { readonly type: string; readonly [field: string]: unknown };
}

/** Something that happens in a room, and is no line. */
export function event<const Kind extends string, const Details extends Fields = None, Marks extends object = None>(
  kind: Kind,
  description: Omit<EventDescription<Kind, Details, Marks>, 'kind' | 'details' | 'asMessage'> & {
    readonly details?: Details;
  },
): NoInfer<EventDescription<Kind, Details, Marks>> {
  return { kind, details: {} as Details, ...description };
}

/** A kind of line. A client that does not know it shows its text. */
export function messageKind<const Kind extends string, const Details extends Fields>(
  kind: Kind,
  how: 'posted' | 'written',
  details: Details,
): EventDescription<Kind, Details, None> & { readonly asMessage: typeof how } {
  return { kind, details, asMessage: how, words: ({ text }: Happened) => text };
}

// ---- Queries ------------------------------------------------------------------------------------------------------

export interface Asking {
  readonly state: ChatState;
  readonly person: PersonKey;
  /** The key of the device that asks. */
  readonly device: PersonKey;
  /** The room or person that is asked about; '' for all. */
  readonly name: string;
  /** The most rows of an answer that may be cut short. */
  readonly limit: number;
}

/** Turns milliseconds since the epoch into the reader's date, and time of day if that is wanted. */
export type DateOf = (time: number, withClock?: boolean) => string;

export interface QueryDescription<What extends string, Row extends Fields> {
  readonly what: What;
  readonly row: Row;
  /** @returns the rows, or why there are none */
  answer(asking: Asking): readonly ValuesOf<Row>[] | string;
  /** How many items `answer` looks at, if that grows with the cluster. Whoever asks pays for them. */
  scans?(asking: Asking): number;
  /** The answer as lines for people. */
  words(rows: readonly ValuesOf<Row>[], name: string, dateOf: DateOf): readonly string[];
}

export function query<const What extends string, const Row extends Fields>(
  what: What,
  row: Row,
  description: NoInfer<Omit<QueryDescription<What, Row>, 'what' | 'row'>>,
): QueryDescription<What, Row> {
  return { what, row, ...description };
}

/** A title, and a line for each row below it. */
export function listed(title: string, rows: readonly string[]): readonly string[] {
  return [rows.length === 0 ? `${title}: none` : title, ...rows.map((row) => `  ${row}`)];
}
