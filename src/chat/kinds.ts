/** The kinds of events of all features: their numbers, their details, and what they mean for the line that is their target. */
import { STORED_DETAIL_KEYS } from '../lib/legacy-names';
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
export type DetailedOther = WithDetails<Exclude<Described, { readonly asMessage: string }>>;
/** All that later events may add to a line. */
export type MessageMarks = MarksOf<Described> extends (marks: infer All) => void ? Partial<All> : never;

declare module './events' {
  interface DeclaredEvents {
    readonly all: Detailed;
  }
}

type Description = EventDescription<EventKind, Fields, object>;

/** The number of a line's kind is odd. So a client counts lines right, even if it does not know them. */
const BY_NUMBER = new Map(
  Array.from(numbered(FEATURES.map(({ events }) => events as readonly unknown[] as Description[])), ([place, one]) => {
    return [2 * place + (one.asMessage ? 1 : 0), one];
  }),
);
const NUMBERS = new Map(Array.from(BY_NUMBER, ([number, { kind }]) => [kind, number]));

export const KINDS: ReadonlyMap<EventKind, Description> = new Map(
  [...BY_NUMBER.values()].map((one) => [one.kind, one]),
);

/** The kinds that count as lines of a room: they have an index and can be paged through. */
export const ALL_MESSAGE_KINDS = kindsThat(({ asMessage }) => asMessage !== undefined);
/** The kinds with a text that a search can find. */
export const SEARCHED: typeof ALL_MESSAGE_KINDS = new Set([...ALL_MESSAGE_KINDS, 'edit']);
export const BINARY = kindsThat(({ isBinary }) => isBinary === true);
export const WITH_ERASED_TEXT = kindsThat(({ isTextErased }) => isTextErased === true);
const POSTED = kindsThat(({ asMessage }) => asMessage === 'posted');

function kindsThat(is: (one: Description) => boolean): ReadonlySet<EventKind> {
  return new Set([...KINDS.values()].filter(is).map(({ kind }) => kind));
}

/** Whether these are lines that a person posted. Its author gets each of them too, which acknowledges its command. */
export function isPostedMessage({ kind }: { readonly kind: EventKind }): boolean {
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
  const json = JSON.stringify(Object.fromEntries(names.map((name) => [STORED_DETAIL_KEYS.get(name) ?? name, happening[name as keyof Detailed]])));
  return json === '{}' ? undefined : json;
}

/** @returns undefined: this version does not know the kind, or one of the values */
export function decodeDetails(kind: EventKind, json = '{}'): object | undefined {
  try {
    const described = KINDS.get(kind);
    const details = Object(JSON.parse(json));
    for (const [name, key] of STORED_DETAIL_KEYS) if (key in details) details[name] = details[key];
    return described && fromJson(described.details, details);
  } catch (error) {
    if (error instanceof SchemaError || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

// ---- For those who show events ------------------------------------------------------------------------------------

/** What happened, in one sentence. @param event with its details */
export function wordsOf(kind: EventKind, event: Happened): string {
  return KINDS.get(kind)?.words(event as never) ?? '';
}

/** Whether events of this kind change an earlier line, and are shown there. */
export function changesTarget(kind: string): boolean {
  return KINDS.get(kind as EventKind)?.onTarget !== undefined;
}

export function outlivesTarget(kind: string): boolean {
  return KINDS.get(kind as EventKind)?.outlivesTarget === true;
}

/** A line after an event that has it as its target. @param event with its details */
export function amended<Message extends Happened & MessageMarks>(message: Message, kind: string, event: Happened): Message {
  if (message.deleted && !outlivesTarget(kind)) return message;
  return { ...message, ...KINDS.get(kind as EventKind)?.onTarget?.(message, event as never) };
}

/** What is shown below a line. */
export function badgesOf(message: MessageMarks, reader: BadgeReader): readonly Badge[] {
  return WITH_BADGES.flatMap((one) => one.badges?.(message, reader) ?? []);
}

const WITH_BADGES = [...KINDS.values()].filter(({ badges }) => badges);
