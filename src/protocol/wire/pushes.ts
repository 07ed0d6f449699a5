/** What a server tells the gateway that sends pushes (ADR 46). */
import { CALLED_MESSAGE, DESTINATION, MAX_CALLS, NEW_CALL } from '../../chat/features/push';
import { bytes, count, flag, listOf, type Of, oneOf, optional, record, text, typed } from '../../lib/schema';
import { WireRuns } from './events';

/** How many pushes a sender has under way. */
export const MAX_UNDER_WAY = 512;

/** `after`: the sender has added the calls up to this position. `busy`: see `packBusy`. */
export const PushesRequest = typed('pushes', { id: count, after: count, busy: bytes });
export type PushesRequest = Of<typeof PushesRequest>;

/** The subscriptions with a push under way, each with the number of its person. */
export type Busy = ReadonlyMap<number, number>;
const NUMBER_BYTES = 8;

/** As bytes, because a request may have only a few values. */
export function packBusy(busy: Busy): Uint8Array {
  const view = new DataView(new ArrayBuffer(2 * NUMBER_BYTES * busy.size));
  for (const [at, number] of [...busy].flat().entries()) view.setFloat64(NUMBER_BYTES * at, number);
  return new Uint8Array(view.buffer);
}

export function unpackBusy(packed: Uint8Array): Busy {
  const view = new DataView(packed.buffer, packed.byteOffset, packed.length);
  const length = Math.min(MAX_UNDER_WAY, Math.floor(packed.length / (2 * NUMBER_BYTES)));
  const numberAt = (at: number) => view.getFloat64(NUMBER_BYTES * at);
  return new Map(Array.from({ length }, (_, at) => [numberAt(2 * at), numberAt(2 * at + 1)]));
}

/** A call that is over. `room`: as the person calls it. `quietly`: the device need not be told. */
const EndedCall = record({
  ...CALLED_MESSAGE,
  room: text,
  conversation: optional(count),
  why: oneOf(['read', 'deleted', 'other', 'quietly']),
});
export type EndedCall = Of<typeof EndedCall>;

/** The next push of a subscription: one line, or else calls that are over. `person`: the number of who has it. */
const DuePush = record({
  subscription: count,
  ...DESTINATION,
  person: count,
  nick: text,
  message: WireRuns,
  ended: listOf(EndedCall, MAX_CALLS),
});
export type DuePush = Of<typeof DuePush>;

export const PushesAnswer = typed('pushes', {
  id: count,
  /** Who sends. Only `you` gets calls and pushes. */
  sender: oneOf(['you', 'nobody', 'another']),
  /** Whether there is any subscription. */
  isInUse: flag,
  /** The calls of the lines up to `through`, which the sender has to add. The log knows that those up to `saved` were. */
  calls: listOf(record(NEW_CALL)),
  through: count,
  saved: count,
  pushes: listOf(DuePush),
  /** When to ask again, unless `pushes-due` comes before. */
  againMs: optional(count),
});
export type PushesAnswer = Of<typeof PushesAnswer>;
