/**
 * Checks offline that a store is complete and undamaged. Also collects the data that compare.ts needs to compare it with the
 * stores of other servers.
 */

import { Files } from '../../chat/features/files/uploads';
import { keyOfFile } from '../../chat/values/attachments';
import { Digest } from '../../chat/values/digest';
import { formatSpan } from '../../chat/values/disk-events';
import { counted } from '../../lib/format';
import { type Ballot, NO_BALLOT } from '../../paxos/ballot';
import type { StoredState } from '../../paxos/effects';
import { HistoryError } from '../history/bytes';
import { checkHistory, type HistoryCheck } from '../history/check';
import type { Hole } from '../history/damage';
import { finish, type Work } from '../journal/file-tasks';
import { numberOf, type Storage, StorageError } from '../journal/storage';
import { endOf, gapIn, openStored } from './load';
import type { Snapshot } from './snapshot-file';

/** The value that a server's journal holds for one round, reduced to a digest for comparison with other servers. */
export interface HeldValue {
  readonly ballot: Ballot;
  readonly digest: string;
  /** Whether the store records this value as chosen. */
  readonly committed: boolean;
}

/** A range of unreadable messages. */
export interface LostMessages extends Pick<Hole, 'from' | 'to'> {
  /** The room's name. */
  readonly room: string;
  /** The times of the nearest readable events before and after the range, in epoch milliseconds. 0 if there is none. */
  readonly sinceMs: number;
  readonly untilMs: number;
  /** Set if the message itself is intact, but part of its attached file is lost. */
  readonly isFile?: true;
}

export interface Examined {
  readonly summary: string;
  /** The problems found, as one line of text each. */
  readonly problems: readonly string[];
  /** The messages that cannot be read because of the damage in `problems`. */
  readonly lost: readonly LostMessages[];
  /** The values in the journal, by round. */
  readonly values: ReadonlyMap<number, HeldValue>;
  /** The file name of each snapshot, by round. The name includes a hash, so it must be the same on all servers. */
  readonly snapshots: ReadonlyMap<number, string>;
  /** The log ID, or '' if the store has no snapshot. */
  readonly logId: string;
}

export const NOTHING_EXAMINED: Examined = {
  summary: 'nothing was written yet',
  problems: [],
  lost: [],
  values: new Map(),
  snapshots: new Map(),
  logId: '',
};

/**
 * Checks a server's journal, snapshots and history without changing them.
 * @throws StorageError if the store cannot be read at all
 */
export async function examine(storage: Storage): Promise<Examined> {
  const { log, damage } = await loadLog(storage);
  if (!log) return NOTHING_EXAMINED;
  const problems = [damage ?? gapIn(log, log.first) ?? []].flat();
  const snapshots = new Map<number, string>();
  let latest: Snapshot | undefined;
  const files = await storage.list('snapshots');
  const segments = new Set(await storage.names('history'));
  let transfer = '';
  for (const file of files) {
    const opened = await openStored(storage, file, 'verify');
    // An abandoned transfer or an interrupted clean-up can leave a snapshot without its parts. That is harmless if the snapshot
    // is older than the log's first round, because a server cannot start from it anyway.
    if ('bad' in opened && numberOf(file.name) < log.first) continue;
    // A snapshot that is ahead of an intact log was downloaded from a peer. The server does not rely on it until all
    // its files have arrived, so missing files mean an unfinished transfer and not damage.
    const isFetched = damage === undefined && numberOf(file.name) > endOf(log, log.state.committed);
    if (isFetched && ('bad' in opened || opened.segments.some(({ name }) => !segments.has(name))))
      transfer = `; the transfer of ${file.name} is unfinished`;
    else if ('bad' in opened) problems.push(`${file.name} cannot be used: ${opened.bad}`);
    else {
      latest = opened;
      snapshots.set(opened.round, file.name);
    }
  }
  const round = latest?.round ?? 0;
  if (log.first > round)
    problems.push(`rounds are missing: the log begins at round ${log.first}, but the last snapshot ends at ${round}`);
  const history = latest && (await historyOf(latest, storage));
  problems.push(...(history?.problems ?? []));
  const { committed: end } = log.state;
  const committed = end > log.first ? `rounds ${log.first} to ${end - 1}` : 'no rounds';
  // Print the snapshot's name: it is the same on all servers, so operators can compare them by eye.
  const last = latest ? `, the last is ${latest.file.name}` : '';
  return {
    summary: `${committed}; ${files.length} snapshots${last}; ${history?.summary ?? 'no snapshot yet'}${transfer}`,
    problems,
    lost: history?.lost ?? [],
    values: heldIn(log),
    snapshots,
    logId: latest?.chat.logId ?? '',
  };
}

/** The Paxos state to assume for a single-server cluster whose journal is still empty. */
const NO_LOG: StoredState = {
  state: {
    promised: NO_BALLOT,
    committed: 0,
    incarnation: 0,
    standing: 'new',
    vector: [0],
    voteSummary: [{ ballot: NO_BALLOT, votes: 0 }],
  },
  first: 0,
  accepted: [],
};

/** Loads the journal, or its readable remainder if it is damaged. `log` is undefined if nothing was ever written. */
export async function loadLog(storage: Storage): Promise<{ log: StoredState | undefined; damage: string | undefined }> {
  try {
    return { log: await storage.load(), damage: undefined };
  } catch (error) {
    if (!(error instanceof StorageError && error.code === 'corrupt')) throw error;
    return { log: (await storage.loadRest()) ?? NO_LOG, damage: error.message };
  }
}

function heldIn({ accepted, state }: StoredState): ReadonlyMap<number, HeldValue> {
  return new Map(
    accepted.map(({ round, ballot, value }) => {
      return [round, { ballot, digest: new Digest().bytes(value).hex(), committed: round < state.committed }];
    }),
  );
}

async function historyOf(
  snapshot: Snapshot,
  storage: Storage,
): Promise<Pick<Examined, 'summary' | 'problems' | 'lost'>> {
  try {
    const check = await finish(checkSegments(snapshot), storage);
    const megabytes = (check.bytes / 1e6).toFixed(1);
    const placeholders = check.lost.reduce((sum, { messages }) => sum + messages, 0);
    const lost = placeholders > 0 ? `; ${placeholders} messages were lost before` : '';
    const summary = `history of ${check.events} events in ${snapshot.segments.length} segments, ${megabytes} MB${lost}`;
    const damaged = check.damaged.map(({ name }) => `${name} is missing or damaged`);
    return { summary, problems: [...damaged, ...check.problems], lost: lostMessagesOf(snapshot, check) };
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
    return { summary: 'a history that cannot be read', problems: [error.message], lost: [] };
  }
}

/** Checks a snapshot's history segments against the rooms and uploaded files in its state. @throws HistoryError */
export function checkSegments({ chat, segments }: Pick<Snapshot, 'chat' | 'segments'>): Work<HistoryCheck> {
  const rooms = [...chat.roomsByKey.values()].map((room) => ({ ...room, room: room.key }));
  const stored = chat.table(Files).rows();
  const files = stored.map(({ number, chunks: messages, after }) => {
    const floor = { position: after, index: 0, time: 0 };
    return { room: keyOfFile(number), messages, lastPosition: chat.position, lastTime: chat.time, floor };
  });
  return checkHistory(segments, [...rooms, ...files]);
}

export function lostMessagesOf(
  { chat }: Pick<Snapshot, 'chat'>,
  { holes }: Pick<HistoryCheck, 'holes'>,
): readonly LostMessages[] {
  const stored = chat.table(Files).rows();
  const files = new Map(stored.map((file) => [keyOfFile(file.number), file]));
  return holes.map(({ room, from, to, after, before }) => {
    const file = files.get(room);
    const times = { sinceMs: after.time, untilMs: before.time };
    if (file)
      return { room: chat.nameOf(file.room), from: file.messageIndex, to: file.messageIndex, ...times, isFile: true };
    return { room: chat.nameOf(room), from, to, ...times };
  });
}

/** Describes how many messages are lost and when they were posted. It is shown to the admins, so it names no rooms. */
export function summaryOfLost(lost: readonly LostMessages[]): string {
  if (lost.length === 0) return 'no messages, but perhaps reactions, edits or other events';
  const ranges = lost.filter(({ isFile }) => !isFile);
  const messages = ranges.reduce((sum, { from, to }) => sum + to - from + 1, 0);
  const files = new Set(lost.flatMap(({ isFile, room, from }) => (isFile ? `${room} ${from}` : []))).size;
  // Take the time span from the lost messages, if there are any. Lost chunks of uploaded files do not record when they
  // were uploaded.
  const dated = ranges.length > 0 ? ranges : lost;
  const sinceMs = dated.reduce((min, one) => Math.min(min, one.sinceMs), Number.POSITIVE_INFINITY);
  const untilMs = dated.reduce((max, one) => Math.max(max, one.untilMs), 0);
  const what = `${counted(messages, 'message')}${files > 0 ? ` and parts of ${counted(files, 'file')}` : ''}`;
  return `${what}, posted ${formatSpan(sinceMs, untilMs)}`;
}
