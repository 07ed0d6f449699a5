/** Converts between our IDs and Slack's. A Slack ID is computed from ours, so all gateways agree without a mapping table (ADR 59). Pure. */

import type { ArgsOf, RowOf } from '../../chat/api/queries';
import type { Attachment } from '../../chat/values/attachments';
import type { MessageEvent } from '../../client/session/events';

export type RoomRow = RowOf<'own-rooms'>;

export const TEAM_ID = 'T0000000001';
/** The name of the consumer (a saved cursor in the event log) that records which events a Slack bot has received. */
export const CONSUMER = 'slack';
/** Slack identifies a message by its timestamp `ts`. Its six decimals encode the message's index, which wraps around at this number. */
export const TS_INDEXES = 1_000_000;

/** Encodes a number in base 36. The padding always leaves a leading zero, which distinguishes an ID from a name in capital letters. */
const encoded = (number: number, length = 10) => number.toString(36).toUpperCase().padStart(length, '0');
const decoded = (digits: string) => Number.parseInt(digits, 36);

/**
 * Converts a Synod user ID to a Slack ID.
 * @param prefix `U` for a user, `B` for a bot, `A` for its app
 */
export function userId(person = 0, prefix: 'U' | 'B' | 'A' = 'U'): string {
  return prefix + encoded(person);
}

/** The number of the person with this user or bot ID; 0 for any other text. */
export function personOf(id: string): number {
  return /^[UB]0[\dA-Z]{9}$/.test(id) ? decoded(id.slice(1)) : 0;
}

export const groupId = (group: number) => `S${encoded(group)}`;

/** The number of the group with this ID; 0 for any other text. */
export function groupOf(id: string): number {
  return /^S0[\dA-Z]{9}$/.test(id) ? decoded(id.slice(1)) : 0;
}

/** The Slack channel ID of a room. A direct conversation has no room ID before its first message, so its members' IDs are used. */
export function channelId({ id, people }: RoomRow): string {
  if (people.length === 0) return `C${encoded(id, 12)}`;
  return (people.length === 1 ? 'D' : 'G') + people.map((one) => encoded(one)).join('');
}

export function channelType({ people, private: isPrivate }: RoomRow) {
  if (people.length > 0) return people.length === 1 ? 'im' : 'mpim';
  return isPrivate ? 'group' : 'channel';
}

/** Translates the argument `channel` (a channel ID, a user ID or a name) for the query `own-rooms`. */
export function roomQueryOf(channel: string): ArgsOf<'own-rooms'> {
  if (/^C0[\dA-Z]{11}$/.test(channel)) return { id: decoded(channel.slice(1)) };
  return /^[DGU](?:0[\dA-Z]{9})+$/.test(channel)
    ? { people: channel.match(/0.{9}/g)?.map(decoded) }
    : { room: channel };
}

/**
 * A per-room offset that is added to a message's index to form the decimals of its `ts`. Some bots identify messages by `ts` alone, so
 * equal indexes in different rooms should give different decimals. The factor comes from the golden ratio, and spreads the offsets evenly.
 * Offsets stay below half of the range, so that the decimals of a new room do not wrap around soon.
 */
const tsOffset = (roomId = 0) => ((roomId % TS_INDEXES) * 309_017) % (TS_INDEXES / 2);

/** A message's `ts`: its time in whole seconds, and a fraction that counts the messages of its room. */
export function tsOf({ time, index, roomId }: Pick<MessageEvent, 'time' | 'index' | 'roomId'>): string {
  return `${Math.floor(time / 1000)}.${String((tsOffset(roomId) + index) % TS_INDEXES).padStart(6, '0')}`;
}

/** Parses a `ts`; undefined if it is not a number. `lowestIndex` is the first message index in this room that has these decimals. */
export function parseTs(ts: string, room: RoomRow) {
  const [, seconds, digits = ''] = /^(\d{1,12})(?:\.(\d*))?$/.exec(ts) ?? [];
  const fraction = Number(digits.slice(0, 6).padEnd(6, '0'));
  const lowestIndex = (fraction + TS_INDEXES - tsOffset(room.id)) % TS_INDEXES;
  return seconds ? { seconds: Number(seconds), fraction, lowestIndex } : undefined;
}

/** One event of the log is sent to a bot as at most this many Socket Mode messages, which Slack calls envelopes. */
const MAX_ENVELOPES = 3;
/**
 * The ID of an envelope for the event at a log position.
 * @param following how many more envelopes of the same event follow
 */
export const envelopeId = (position: number, following: number) => MAX_ENVELOPES * position - following;
/** The log position up to which a bot has received all events, once it has received the envelope with this ID. */
export const positionOfEnvelope = (id: number) => Math.floor(id / MAX_ENVELOPES);

type NamedFile = Pick<Attachment, 'id' | 'name'>;

/** The Slack ID of a file. It encodes the file's name too, because `files.completeUploadExternal` sends only the ID. */
export function fileId({ id, name }: NamedFile): string {
  return `F${id}${Buffer.from(name).toString('hex')}`.toUpperCase();
}

export function parseFileId(text: string): NamedFile | undefined {
  const [, id, name = ''] = /^f([\da-f]{32})([\da-f]{2,1024})$/.exec(text.toLowerCase()) ?? [];
  return id ? { id, name: Buffer.from(name, 'hex').toString() } : undefined;
}
