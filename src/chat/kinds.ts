/** The kinds of events of all features: their numbers, their details, and what they mean for the line that is their target. */
import { count, type Fields, fromJson, type Schema, SchemaError, type ValuesOf } from '../lib/schema';
import { type Badge, type BadgeReader, type EventDescription, type Happened, numbered } from './feature';
import { FEATURES } from './features';

type Described = (typeof FEATURES)[number]['events'][number];
type WithDetails<One> = One extends Described ? { readonly kind: One['kind'] } & ValuesOf<One['details']> : never;
type MarksOf<One> = One extends EventDescription<string, infer _, infer Marks> ? (marks: Marks) => void : never;

/** `unknown` is an event of a later version, which is no line. Only clients meet it, and skip it. */
export type EventKind = Described['kind'] | 'unknown';
/** A kind with its details. */
export type Detailed = WithDetails<Described>;
/** The same, of the kinds that are no lines. */
export type DetailedOther = WithDetails<Exclude<Described, { readonly line: string }>>;
/** All that later events may add to a line. */
export type LineMarks = MarksOf<Described> extends (marks: infer All) => void ? Partial<All> : never;

declare module './events' {
  interface DeclaredEvents {
    readonly all: Detailed;
  }
}

type Description = EventDescription<EventKind, Fields, object>;

/** The number of a line's kind is odd. So a client counts lines right, even if it does not know them. */
const BY_NUMBER = new Map(
  Array.from(numbered(FEATURES.map(({ events }) => events as readonly unknown[] as Description[])), ([place, one]) => {
    return [2 * place + (one.line ? 1 : 0), one];
  }),
);
const NUMBERS = new Map(Array.from(BY_NUMBER, ([number, { kind }]) => [kind, number]));

export const KINDS: ReadonlyMap<EventKind, Description> = new Map(
  [...BY_NUMBER.values()].map((one) => [one.kind, one]),
);

/** The kinds that count as lines of a room: they have an index and can be paged through. */
export const LINES = kindsThat(({ line }) => line !== undefined);
/** The kinds with a text that a search can find. */
export const SEARCHED: typeof LINES = new Set([...LINES, 'edit']);
export const BINARY = kindsThat(({ isBinary }) => isBinary === true);
export const WITH_ERASED_TEXT = kindsThat(({ isTextErased }) => isTextErased === true);
const POSTED = kindsThat(({ line }) => line === 'posted');

function kindsThat(is: (one: Description) => boolean): ReadonlySet<EventKind> {
  return new Set([...KINDS.values()].filter(is).map(({ kind }) => kind));
}

/** Whether these are lines that a person posted. Its author gets each of them too, which acknowledges its command. */
export function isPostedLine({ kind }: { readonly kind: EventKind }): boolean {
  return POSTED.has(kind);
}

export function numberOfKind(kind: EventKind): number {
  return NUMBERS.get(kind) as number;
}

/** @returns undefined: this version has no such kind */
export function kindOfNumber(number: number): EventKind | undefined {
  return BY_NUMBER.get(number)?.kind;
}

/** A kind as clients read it. A line of a later version is read as a message. */
export const EventKind: Schema<EventKind> = {
  width: 1,
  holds: { kind: 'one of', names: [...KINDS.keys()] },
  write: (kind, row) => void row.push(numberOfKind(kind)),
  read: (row, at, name) => {
    const number = count.read(row, at, name);
    return kindOfNumber(number) ?? (number % 2 === 1 ? 'message' : 'unknown');
  },
};

// ---- Details ------------------------------------------------------------------------------------------------------

/** The details of an event as a JSON object; undefined: it has none. */
export function encodeDetails(happening: Detailed): string | undefined {
  const names = Object.keys(KINDS.get(happening.kind)?.details ?? {});
  const json = JSON.stringify(Object.fromEntries(names.map((name) => [name, happening[name as keyof Detailed]])));
  return json === '{}' ? undefined : json;
}

/** @returns undefined: this version does not know the kind, or one of the values */
export function decodeDetails(kind: EventKind, json = '{}'): object | undefined {
  try {
    const described = KINDS.get(kind);
    return described && fromJson(described.details, Object(JSON.parse(json)));
  } catch (error) {
    if (error instanceof SchemaError || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

// ---- For those who show events ------------------------------------------------------------------------------------

/** What happened, in one sentence. @param event with its details */
export function formatEvent(kind: EventKind, event: Happened): string {
  return KINDS.get(kind)?.format(event as never) ?? '';
}

/** Whether events of this kind change an earlier line, and are shown there. */
export function changesTarget(kind: string): boolean {
  return KINDS.get(kind as EventKind)?.onTarget !== undefined;
}

export function outlivesTarget(kind: string): boolean {
  return KINDS.get(kind as EventKind)?.outlivesTarget === true;
}

/** A line after an event that has it as its target. @param event with its details */
export function amended<Line extends Happened & LineMarks>(line: Line, kind: string, event: Happened): Line {
  if (line.deleted && !outlivesTarget(kind)) return line;
  return { ...line, ...KINDS.get(kind as EventKind)?.onTarget?.(line, event as never) };
}

/** What is shown below a line. */
export function badgesOf(line: LineMarks, reader: BadgeReader): readonly Badge[] {
  return WITH_BADGES.flatMap((one) => one.badges?.(line, reader) ?? []);
}

const WITH_BADGES = [...KINDS.values()].filter(({ badges }) => badges);
