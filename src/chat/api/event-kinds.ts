/** The event kinds of all features: their wire numbers, their details, and their effect on the message that they refer to. */

import { count, type Fields, fromJson, type Schema, SchemaError, type ValuesOf } from '../../lib/schema';
import { type Badge, type BadgeReader, type EventDescription, type Happened, numbered } from '../rules/feature';
import { FEATURES } from './features';

type Described = (typeof FEATURES)[number]['events'][number];
type WithDetails<One> = One extends Described ? { readonly kind: One['kind'] } & ValuesOf<One['details']> : never;
type MarksOf<One> = One extends EventDescription<string, infer _, infer Marks> ? (marks: Marks) => void : never;

/** `unknown` stands for a non-message event from a newer version. Only clients encounter it, and they skip it. */
export type EventKind = Described['kind'] | 'unknown';
/** An event kind together with its detail fields. */
export type Detailed = WithDetails<Described>;
/** Like `Detailed`, but only the kinds that are not messages. */
export type DetailedOther = WithDetails<Exclude<Described, { readonly asMessage: string }>>;
/** The fields that later events, such as edits and reactions, may add to a message. */
export type MessageMarks = MarksOf<Described> extends (marks: infer All) => void ? Partial<All> : never;

declare module '../values/events' {
  interface DeclaredEvents {
    readonly all: Detailed;
  }
}

type Description = EventDescription<EventKind, Fields, object>;

/** Message kinds have odd wire numbers, so that a client can count messages correctly even if it does not know their kind. */
const BY_NUMBER = new Map(
  Array.from(numbered(FEATURES.map(({ events }) => events as readonly unknown[] as Description[])), ([place, one]) => {
    return [2 * place + (one.asMessage ? 1 : 0), one];
  }),
);
const NUMBERS = new Map(Array.from(BY_NUMBER, ([number, { kind }]) => [kind, number]));

export const KINDS: ReadonlyMap<EventKind, Description> = new Map(
  [...BY_NUMBER.values()].map((one) => [one.kind, one]),
);

/** The kinds that count as messages of a room: they have an index and can be paged through. */
export const ALL_MESSAGE_KINDS = kindsThat(({ asMessage }) => asMessage !== undefined);
/** The kinds with a text that a search can find. */
export const SEARCHED: typeof ALL_MESSAGE_KINDS = new Set([...ALL_MESSAGE_KINDS, 'edit']);
export const BINARY = kindsThat(({ isBinary }) => isBinary === true);
export const WITH_ERASED_TEXT = kindsThat(({ isTextErased }) => isTextErased === true);
const POSTED = kindsThat(({ asMessage }) => asMessage === 'posted');

function kindsThat(is: (one: Description) => boolean): ReadonlySet<EventKind> {
  return new Set([...KINDS.values()].filter(is).map(({ kind }) => kind));
}

/** Whether a user, not the system, posted this message. The author's client treats its own copy as the acknowledgement. */
export function isPostedMessage({ kind }: { readonly kind: EventKind }): boolean {
  return POSTED.has(kind);
}

export function numberOfKind(kind: EventKind): number {
  return NUMBERS.get(kind) as number;
}

/** Returns the event kind with this wire number; undefined if this version does not know it. */
export function kindOfNumber(number: number): EventKind | undefined {
  return BY_NUMBER.get(number)?.kind;
}

/** The schema with which clients read an event kind. An unknown message kind from a newer version is read as `message`. */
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
  const stored: Record<string, unknown> = {};
  for (const name in KINDS.get(happening.kind)?.details) {
    const value = happening[name as keyof Detailed];
    if (value !== undefined) stored[name] = value;
  }
  const json = JSON.stringify(stored);
  return json === '{}' ? undefined : json;
}

/** Decodes an event's details from JSON; undefined if this version does not know the kind, or one of the values. */
export function decodeDetails(kind: EventKind, json = '{}'): object | undefined {
  // Nearly every event is a message without details, and parsing those slows delivery.
  if (kind === 'message' && json === '{}') return {};
  try {
    const described = KINDS.get(kind);
    const details = Object(JSON.parse(json));
    return described && fromJson(described.details, details);
  } catch (error) {
    if (error instanceof SchemaError || error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** Returns the message index of the reply that a `reply` event refers to. The history's indexes list such events instead of the replies. */
export function replyIndexOf({ details }: { readonly details?: string | undefined }): number {
  return { replyIndex: 0, ...decodeDetails('reply', details) }.replyIndex;
}

// ---- Displaying events --------------------------------------------------------------------------------------------

/** Formats an event as one sentence. The event's details must already be decoded. */
export function formatEvent(kind: EventKind, event: Happened): string {
  return KINDS.get(kind)?.format(event as never) ?? '';
}

/** Whether events of this kind modify an earlier message, and are shown on that message. */
export function changesTarget(kind: string): boolean {
  return KINDS.get(kind as EventKind)?.onTarget !== undefined;
}

export function outlivesTarget(kind: string): boolean {
  return KINDS.get(kind as EventKind)?.outlivesTarget === true;
}

/** Applies an event, such as an edit or a reaction, to its target message. The event's details must already be decoded. */
export function amended<Message extends Happened & MessageMarks>(
  message: Message,
  kind: string,
  event: Happened,
): Message {
  if (message.deleted && !outlivesTarget(kind)) return message;
  return { ...message, ...KINDS.get(kind as EventKind)?.onTarget?.(message, event as never) };
}

/** The badges shown below a message, such as reactions and the reply count. */
export function badgesOf(message: MessageMarks, reader: BadgeReader): readonly Badge[] {
  return WITH_BADGES.flatMap((one) =>
    message.deleted && !one.outlivesTarget ? [] : (one.badges?.(message, reader) ?? []),
  );
}

const WITH_BADGES = [...KINDS.values()].filter(({ badges }) => badges);
