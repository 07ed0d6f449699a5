/** The IRC commands for history, search and read markers: CHATHISTORY, SEARCH and MARKREAD. */

import { fold, isConversation } from '../../../chat/values/names';
import type { RoomEvent } from '../../../client/session/events';
import { RecentMessages } from '../../../client/text/recent-messages';
import { toDate } from '../../../lib/format';
import type { Connection } from '../connection';
import { type LoggedEvent, type Range, readEvents } from '../history';
import { type HistoryLocation, parseId } from '../ids';
import { batchOf, type OutgoingMessage, parseTags } from '../message';
import { linesOfEvent, linesOfMessage, Repeats, targetOf, timeText } from '../relay';
import type { Reply } from '../reply';
import { tagsOf } from '../tag-messages';
import { type Call, type Commands, roomOrNickIn } from './handler';

/** The maximum number of messages in one CHATHISTORY or SEARCH response. */
export const MAX_MESSAGES = 500;
/** The number of search results if the client gives no limit. */
const DEFAULT_FOUND = 100;
/** How many rooms CHATHISTORY TARGETS examines at a time. A session refuses queries if too many are pending. */
const TARGETS_AT_ONCE = 16;

export const HISTORY_COMMANDS: Commands = {
  CHATHISTORY: {
    help: 'CHATHISTORY LATEST|BEFORE|AFTER|AROUND|BETWEEN|TARGETS …: messages from the past',
    min: 1,
    run: chatHistory,
  },
  SEARCH: {
    help: 'SEARCH text=…;in=…;from=…;after=…;before=…;limit=…: the latest messages that match',
    min: 1,
    run: search,
  },
  MARKREAD: { help: 'MARKREAD #room|nick [timestamp=…]: how far you have read', run: markRead },
};

/** A CHATHISTORY reference to a point in the history: a message ID or a timestamp. */
type HistoryAnchor = HistoryLocation | { readonly time: number };

async function chatHistory(connection: Connection, { params, reply }: Call): Promise<void> {
  const verb = params[0]?.toUpperCase() ?? '';
  const fail = (code: string, why: string, ...about: string[]) => reply.fail('CHATHISTORY', code, verb, ...about, why);
  if (verb === 'TARGETS') return listTargets(connection, params, reply);
  if (!['LATEST', 'BEFORE', 'AFTER', 'AROUND', 'BETWEEN'].includes(verb))
    return fail('INVALID_PARAMS', 'Use LATEST, BEFORE, AFTER, AROUND, BETWEEN or TARGETS');
  const limitAt = verb === 'BETWEEN' ? 4 : 3;
  if (params.length <= limitAt) return fail('INVALID_PARAMS', 'Not enough parameters');
  const [, target = '', from] = params;
  const limit = Math.min(numberIn(params[limitAt]), MAX_MESSAGES);
  const anchors = verb === 'LATEST' && from === '*' ? [] : params.slice(2, limitAt).map(parseAnchor);
  if (limit === 0 || anchors.includes(undefined)) return fail('INVALID_PARAMS', 'Invalid message reference or limit');
  const room = roomOrNickIn(target);
  const isOutside = !isConversation(room) && !connection.rooms.has(fold(room));
  if (isOutside) return fail('INVALID_TARGET', 'You are not in this room', target);
  const entries = await select(connection, room, verb, anchors, limit);
  const lines = entries.flatMap((entry) => entry.lines);
  reply.only(batchOf(connection.newBatch(), { params: ['chathistory', target] }, lines));
}

/** Implements the soju.im/search extension. */
async function search(connection: Connection, { params, reply }: Call): Promise<void> {
  const { text = '', in: target = '', from = '', after, before, limit: max } = parseTags(params.join(' '));
  const [since = 0, through] = [after, before].map((time) => (time === undefined ? time : toDate(time).getTime()));
  const limit = max === undefined ? DEFAULT_FOUND : Math.min(numberIn(max), MAX_MESSAGES);
  if (limit === 0 || !(since >= 0 && (through ?? 0) >= 0))
    return reply.fail('SEARCH', 'INVALID_PARAMS', 'Invalid timestamp or limit');
  const room = target && roomOrNickIn(target);
  const filters = { from, since, until: through === undefined ? 0 : through + 1 };
  const found = await connection.session.sendQuery({ type: 'search', text, room, before: 0, limit, filters });
  if (found.type === 'error' && found.code !== 'no-such-room')
    return reply.fail('SEARCH', found.code === 'bad-text' ? 'INVALID_PARAMS' : 'INTERNAL_ERROR', found.message);
  const { messages = [], indexed } = found.type === 'found' ? found : {};
  const lines = entriesOf(connection, messages.toReversed(), () => false).flatMap((entry) => entry.lines);
  const warning = `The search index is only ${indexed} % built; the latest messages are left out`;
  if (indexed !== undefined) connection.write({ command: 'WARN', params: ['SEARCH', 'INCOMPLETE', warning] });
  reply.only(maybeBatch(connection, ['soju.im/search'], lines));
}

/** Formats the messages that a client missed in a room. Uses a batch if supported, so bots can tell old commands from new ones. */
export function linesOfMissed(connection: Connection, room: string, events: readonly LoggedEvent[]) {
  const isUnderstood = (event: RoomEvent) => connection.capabilities.has('message-tags') || !tagsOf(event);
  const lines = entriesOf(connection, events, isUnderstood).flatMap((entry) => entry.lines);
  return lines.length === 0 ? [] : maybeBatch(connection, ['chathistory', targetOf(room)], lines);
}

function maybeBatch(connection: Connection, params: readonly string[], lines: readonly OutgoingMessage[]) {
  return connection.capabilities.has('batch') ? batchOf(connection.newBatch(), { params }, lines) : lines;
}

/** A message or room event from the history, with its IRC lines. */
interface Entry extends HistoryLocation {
  readonly time: number;
  readonly lines: readonly OutgoingMessage[];
}

/**
 * Selects the entries for a CHATHISTORY query. History is read by message index, but room events have no index of their own, so
 * this reads a slightly wider range and then filters it.
 */
async function select(
  connection: Connection,
  room: string,
  verb: string,
  [one, other]: readonly (HistoryAnchor | undefined)[],
  limit: number,
): Promise<readonly Entry[]> {
  // Leave out edit events, because messages already have their latest text. Leave out events that page somebody too: they may be stale.
  const isOutdated = (one: RoomEvent) => one.event === 'edit' || (one.event === 'urgency' && one.state === 'waiting');
  const isIncluded = (one: RoomEvent) => connection.capabilities.has('draft/event-playback') && !isOutdated(one);
  const read = async (range: Range) =>
    entriesOf(connection, (await readEvents(connection.session, room, range)).events, isIncluded);
  if (!one) return (await read({ after: -1, limit: limit + 1 })).slice(-limit);
  const near = await indexNear(connection, room, one);
  const isAfter = (entry: Entry) => compare(entry, one) > 0;
  const isBefore = (entry: Entry) => compare(entry, one) < 0;
  switch (verb) {
    case 'LATEST':
      return (await read({ after: near - 2, limit: limit + 1 })).filter(isAfter).slice(-limit);
    case 'BEFORE':
      return (await read({ after: -1, before: near + 1, limit: limit + 2 })).filter(isBefore).slice(-limit);
    case 'AFTER':
      return (await read(rangeFrom(near, limit))).filter(isAfter).slice(0, limit);
    case 'AROUND': {
      const half = Math.floor(limit / 2);
      const entries = await read(rangeFrom(near - half, limit));
      const start = Math.max(0, entries.filter(isBefore).length - half);
      return entries.slice(start, start + limit);
    }
  }
  if (!other) return [];
  // BETWEEN: the limit keeps the entries nearest to the first reference, whether that is before or after the second.
  const end = await indexNear(connection, room, other);
  if ((near - end || compare(one, other)) <= 0) {
    const entries = await read({ ...rangeFrom(near, limit), before: Math.min(end + 1, near + limit + 2) });
    return entries.filter((entry) => isAfter(entry) && compare(entry, other) < 0).slice(0, limit);
  }
  const entries = await read({ after: end - 2, before: near + 1, limit: limit + 2 });
  return entries.filter((entry) => isBefore(entry) && compare(entry, other) > 0).slice(-limit);
}

function rangeFrom(index: number, limit: number): Range {
  return { after: index - 2, before: Math.max(1, index + limit + 2), limit: limit + 3 };
}

/** Negative if `one` is earlier than `other`, and positive if later. A timestamp and a message ID cannot be compared, which gives 0. */
function compare(one: HistoryAnchor, other: HistoryAnchor): number {
  if ('time' in one && 'time' in other) return one.time - other.time;
  return 'index' in one && 'index' in other ? one.index - other.index || one.position - other.position : 0;
}

/** The index of the message at a reference, or of the first message after it. */
async function indexNear(connection: Connection, room: string, anchor: HistoryAnchor): Promise<number> {
  if ('index' in anchor) return anchor.index;
  const found = await connection.session.sendQuery({ type: 'place', room, time: anchor.time, position: 0 });
  if (found.type === 'place' && found.index > 0) return found.index;
  const { events } = await readEvents(connection.session, room, { after: 0, limit: 1 });
  return (events.at(-1)?.index ?? 0) + 1;
}

/** Parses a numeric parameter of an IRC command. @returns 0 if the text is not a whole number */
function numberIn(text = ''): number {
  return /^\d{1,9}$/.test(text) ? Number(text) : 0;
}

/** Parses `timestamp=…`. @returns milliseconds since the epoch; undefined if it is not a valid timestamp */
function timeIn(text = ''): number | undefined {
  const time = toDate(/^timestamp=(.+)$/.exec(text)?.[1] ?? '').getTime();
  return Number.isNaN(time) ? undefined : Math.max(0, time);
}

/** Reads `msgid=…` or `timestamp=…`. */
function parseAnchor(text: string): HistoryAnchor | undefined {
  const time = timeIn(text);
  return time === undefined ? parseId(/^msgid=(.+)$/.exec(text)?.[1] ?? '') : { time };
}

function entriesOf(
  connection: Connection,
  events: readonly LoggedEvent[],
  isIncluded: (event: RoomEvent) => boolean,
): readonly Entry[] {
  const repeats = new Repeats();
  const recent = new RecentMessages(events.length);
  const { me, capabilities, cache } = connection;
  return events.flatMap((event) => {
    const { index, position, time } = event;
    if (event.type === 'message') {
      const lines = linesOfMessage(event, { me, capabilities, cache, recent }, { isLate: true });
      recent.add(event);
      return event.deleted ? [] : [{ index, position: 0, time, lines }];
    }
    const isRedaction = event.event === 'delete' && capabilities.has('draft/message-redaction');
    const isWanted = isIncluded(event) || isRedaction;
    const lines = repeats.isNew(event) && isWanted ? linesOfEvent(event, connection) : [];
    return lines.length === 0 ? [] : [{ index, position, time, lines }];
  });
}

async function listTargets(connection: Connection, params: readonly string[], reply: Reply): Promise<void> {
  const one = timeIn(params[1]);
  const other = timeIn(params[2]);
  const limit = numberIn(params[3]);
  if (one === undefined || other === undefined || limit === 0)
    return reply.fail('CHATHISTORY', 'INVALID_PARAMS', 'TARGETS', 'Invalid timestamp or limit');
  const { session } = connection;
  const found = await session.sendQuery({ type: 'query', what: 'conversations', args: {} });
  if (found.type === 'error') return reply.fail('CHATHISTORY', 'MESSAGE_ERROR', 'TARGETS', found.message);
  const conversations = found.what === 'conversations' ? found.rows.map(({ name }) => name) : [];
  const rooms = [...new Set([...connection.rooms.values(), ...conversations])];
  const latestIn = async (room: string) => {
    const { events } = await readEvents(session, room, { after: 0, limit: 1 });
    return { target: targetOf(room), time: events.findLast(({ type }) => type === 'message')?.time ?? 0 };
  };
  const latest = [];
  while (rooms.length > 0 && !connection.isGone)
    latest.push(...(await Promise.all(rooms.splice(0, TARGETS_AT_ONCE).map(latestIn))));
  const lines = latest
    .filter(({ time }) => time > Math.min(one, other) && time < Math.max(one, other))
    .sort((a, b) => a.time - b.time)
    .slice(0, limit)
    .map(({ target, time }) => ({ command: 'CHATHISTORY', params: ['TARGETS', target, timeText(time)] }));
  reply.only(batchOf(connection.newBatch(), { params: ['draft/chathistory-targets'] }, lines));
}

// ---- Read markers ------------------------------------------------------------------------------------------------

async function markRead(connection: Connection, { params: [target, anchor], reply }: Call): Promise<void> {
  if (target === undefined) return reply.fail('MARKREAD', 'NEED_MORE_PARAMS', 'MARKREAD needs a room or a nick');
  if (anchor === undefined) return sendReadMarker(connection, target, reply);
  const time = timeIn(anchor);
  if (time === undefined) return reply.fail('MARKREAD', 'INVALID_PARAMS', target, 'Invalid timestamp');
  const room = roomOrNickIn(target);
  const { cache, session, gateway } = connection;
  const before = cache.readTimeOf(session.person, room);
  const written = timeText(time);
  if (!before || before.time < written) {
    const index = (await indexNear(connection, room, { time: time + 1 })) - 1;
    cache.setReadTime(session.person, room, { index, time: written });
    connection.onActive();
    if (index > 0) session.markRead(room, index);
    for (const other of gateway.byPerson.get(session.person) ?? []) {
      if (other !== connection && other.accepts('draft/read-marker'))
        other.write({ command: 'MARKREAD', params: [target, `timestamp=${written}`] });
    }
  }
  await sendReadMarker(connection, target, reply);
}

/** Sends MARKREAD for a room. The timestamp is the one that a client last set, if still current, or else that of the last read message. */
export async function sendReadMarker(connection: Connection, target: string, reply: Reply): Promise<void> {
  const { cache, session } = connection;
  const room = roomOrNickIn(target);
  const send = (text: string) => reply.send({ command: 'MARKREAD', params: [target, text] });
  const markers = (await session.query('markers')) ?? [];
  const index = markers.find((marker) => fold(marker.room) === fold(room))?.index ?? 0;
  const cached = cache.readTimeOf(session.person, room);
  if (cached && cached.index >= index) return send(`timestamp=${cached.time}`);
  if (index === 0) return send('*');
  const { events } = await readEvents(session, room, { after: index - 1, before: index + 1, limit: 1 });
  const time = events.findLast(({ type }) => type === 'message')?.time;
  send(time === undefined ? '*' : `timestamp=${timeText(time)}`);
}
