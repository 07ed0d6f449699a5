/**
 * The value of a round is a batch: the log's time in 16 bytes, then the entries (chat/api/commands.ts), each preceded by its length
 * in four bytes. What Paxos calls a *command* is the bytes of one entry. The leader copies entries without decoding them.
 */

import { type Batch, Entry, type Group, type LogTime } from '../../chat/api/commands';
import type { MemberChange } from '../../chat/values/cluster';
import { invariant } from '../../lib/assert';
import { fromRow, isCount, toRow } from '../../lib/schema';
import { readU32, writeU32 } from './bytes';
import { MAX_ENTRY_VALUES, MAX_PAYLOAD_BYTES } from './limits';
import { type Bad, pack, unpack } from './msgpack';

const ENTRY_BOUNDS = { bytes: MAX_PAYLOAD_BYTES, values: MAX_ENTRY_VALUES };
const TIMES_BYTES = 16;
const LENGTH_BYTES = 4;
const MEMBERS_KIND = Entry.members.findIndex(({ type }) => type === 'members');

/** A decoded batch. Every server skips the same entries: those that cannot be decoded. */
export interface DecodedBatch extends Batch {
  /** The encoded size in bytes of each entry. */
  readonly sizes: readonly number[];
}

/**
 * Encodes a log entry. Clients use this too, for their groups of commands; a server proposes a group of plain posts as
 * the client encoded it.
 */
export function encodeEntry(entry: Entry): Buffer {
  return pack(toRow(Entry, entry)[0] as readonly unknown[]);
}

function decodeEntry(bytes: Uint8Array): Entry | Bad {
  return unpack(bytes, (row) => fromRow(Entry, [row], 'entry'), ENTRY_BOUNDS);
}

export function decodeGroup(bytes: Uint8Array): Group | Bad {
  const entry = decodeEntry(bytes);
  if ('bad' in entry) return entry;
  return entry.type === 'group' ? entry : { bad: 'not a group' };
}

/** @param commands encoded entries */
export function encodeBatch({ time, monotonicTime }: LogTime, commands: readonly Uint8Array[]): Buffer {
  invariant(isCount(time) && isCount(monotonicTime), `batch times must be integers >= 0: ${time}, ${monotonicTime}`);
  const size = commands.reduce((sum, { length }) => sum + LENGTH_BYTES + length, TIMES_BYTES);
  const bytes = Buffer.allocUnsafe(size);
  bytes.writeDoubleBE(time);
  bytes.writeDoubleBE(monotonicTime, TIMES_BYTES / 2);
  let at = TIMES_BYTES;
  for (const command of commands) {
    writeU32(bytes, at, command.length);
    bytes.set(command, at + LENGTH_BYTES);
    at += LENGTH_BYTES + command.length;
  }
  return bytes;
}

/** Finds the first entry in a batch that changes the cluster's membership to version `generation`. Decodes no chat entries. */
export function changeIn(value: Uint8Array, generation: number): MemberChange | undefined {
  // Only servers write membership entries, so their layout is fixed: a one-byte array header, then the kind.
  const batch = decodeBatch(value, (start) => value[start + 1] === MEMBERS_KIND);
  for (const entry of 'bad' in batch ? [] : batch.entries) {
    if (entry.type === 'members' && entry.change.generation === generation) return entry.change;
  }
  return undefined;
}

/**
 * Decodes a round's value. Never throws. The texts of the entries are views of `bytes`.
 * @param isWanted whether to decode the entry that starts at this offset. By default all are decoded
 */
export function decodeBatch(bytes: Uint8Array, isWanted?: (start: number) => boolean): DecodedBatch | Bad {
  if (bytes.length < TIMES_BYTES) return { bad: 'truncated' };
  const times = new DataView(bytes.buffer, bytes.byteOffset, TIMES_BYTES);
  const time = times.getFloat64(0);
  const monotonicTime = times.getFloat64(TIMES_BYTES / 2);
  if (!isCount(time) || !isCount(monotonicTime)) return { bad: 'time is not a whole number of milliseconds' };
  const entries: Entry[] = [];
  const sizes: number[] = [];
  let at = TIMES_BYTES;
  while (at < bytes.length) {
    const start = at + LENGTH_BYTES;
    const end = start > bytes.length ? start : start + readU32(bytes, at);
    if (end > bytes.length) return { bad: 'truncated' };
    at = end;
    if (isWanted && !isWanted(start)) continue;
    const entry = decodeEntry(bytes.subarray(start, end));
    if ('bad' in entry) continue;
    entries.push(entry);
    sizes.push(end - start);
  }
  return { time, monotonicTime, entries, sizes };
}
