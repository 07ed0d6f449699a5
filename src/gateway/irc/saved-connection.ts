/** What the next worker needs to go on with a connection. It has secret keys, and is only ever in the memory of a gateway. */

import { SavedSession } from '../../client/session/saved-session';
import {
  count,
  flag,
  fromRow,
  listOf,
  type Of,
  oneOf,
  optional,
  record,
  SchemaError,
  text,
  toRow,
} from '../../lib/schema';
import { Credentials } from '../authenticator';
import type { Progress } from '../front';
import { Profile } from './cache';

/** Raise it with each change below. Clients with another version have to connect again. */
const VERSION = 5;

/** A text of several lines that the client is still sending. */
const OpenBatch = record({
  id: text,
  target: text,
  /** As a line has them. */
  tags: text,
  label: text,
  /** How many lines came so far, and where one of them goes on with the line before it. */
  lines: count,
  joints: listOf(count),
  kind: oneOf(['message', 'notice']),
  text,
});
export type OpenBatch = Of<typeof OpenBatch>;

/** The fields are those of a `Connection`. */
const SavedConnection = record({
  plain: record({
    wantedNick: text,
    invalidNick: text,
    isIrssi: flag,
    password: text,
    person: count,
    user: text,
    realName: text,
    hasPassword: flag,
    uploadToken: text,
    isNegotiating: flag,
    account: text,
    saslParts: optional(listOf(text)),
    openBatch: optional(OpenBatch),
    batches: count,
    hasMajority: flag,
  }),
  chat: optional(record({ credentials: Credentials, session: SavedSession })),
  powers: optional(Credentials),
  /** Of a client that is in. */
  profile: optional(Profile),
  capabilities: listOf(text),
  rooms: listOf(text),
  unshown: listOf(text),
  unasked: listOf(text),
  held: listOf(text),
  monitored: listOf(text),
  online: listOf(text),
  unmarked: listOf(record({ room: text, index: count })),
  replies: listOf(record({ label: text, batch: text })),
});
export type SavedConnection = Of<typeof SavedConnection>;

/** @param saved undefined: no other worker can go on from here */
export function writeState(saved: SavedConnection | undefined): string {
  return JSON.stringify(saved ? [VERSION, toRow(SavedConnection, saved)] : []);
}

/** What changes while a client only listens: how far its session has read, and the last line that it was sent in each room. */
export function writeProgress(
  { position, epoch }: Pick<SavedSession, 'position' | 'epoch'>,
  lines: ReadonlyMap<string, number>,
): Progress {
  const progress = [position, epoch];
  for (const [room, index] of lines) progress.push(room, index);
  return progress;
}

/** @param progress what came after the state */
export function readState(state: string, progress?: Progress): SavedConnection | undefined {
  const saved = readWhole(state);
  if (!saved?.chat || !progress) return saved;
  const [position, epoch, ...lines] = progress;
  const session = { ...saved.chat.session, position: Number(position), epoch: String(epoch) };
  const unmarked = lines.flatMap((room, at) =>
    at % 2 === 0 ? { room: String(room), index: Number(lines[at + 1]) } : [],
  );
  return { ...saved, chat: { ...saved.chat, session }, unmarked };
}

function readWhole(state: string): SavedConnection | undefined {
  const [version, row] = JSON.parse(state);
  try {
    return version === VERSION ? fromRow(SavedConnection, row, 'connection') : undefined;
  } catch (error) {
    if (error instanceof SchemaError) return undefined;
    throw error;
  }
}
