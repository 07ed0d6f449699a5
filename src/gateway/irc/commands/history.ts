/** The IRC commands for history, search and read markers: CHATHISTORY, SEARCH and MARKREAD. */

import { fold, isConversation } from '../../../chat/names';
import type { RoomEvent } from '../../../client/session/events';
import { RecentMessages } from '../../../client/text/recent-messages';
import { toDate } from '../../../lib/format';
import type { Connection } from '../connection';
import { type LoggedEvent, type Range, readEvents } from '../history';
import { type LogPlace, parseId } from '../ids';
import { batchOf, type OutgoingMessage, parseTags } from '../message';
import { linesOfEvent, linesOfMessage, Repeats, targetOf, timeText } from '../relay';
import type { Reply } from '../reply';
import { tagsOf } from '../tag-messages';
import { type Call, type Commands, roomOrNickIn } from './entry';

/** The maximum number of messages in one CHATHISTORY or SEARCH response. */
export const MAX_MESSAGES = 500;
/** The number of search results if the client gives no limit. */
const DEFAULT_FOUND = 100;
/** The maximum number of conversations that CHATHISTORY TARGETS examines. */
const MAX_TARGETS = 200;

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
type HistoryAnchor = LogPlace | { readonly time: number };

async function chatHistory(connection: Connection, { params, reply }: Call): Promise<void> {
  const verb = params[0]?.toUpperCase() ?? '';
  const fail = (code: string, why: string, ...about: string[]) => reply.fail('CHATHISTORY', code, verb, ...about, why);
  if (verb === 'TARGETS') return listTargets(connection, params, reply);
  if (!['LATEST', 'BEFORE', 'AFTER', 'AROUND', 'BETWEEN'].includes(verb))
    return fail('INVALID_PARAMS', 'Unknown kind of query');
  const limitAt = verb === 'BETWEEN' ? 4 : 3;
  if (params.length <= limitAt) return fail('INVALID_PARAMS', 'Not enough parameters');
  const [, target = '', from] = params;
  const limit = Math.min(numberIn(params[limitAt]), MAX_MESSAGES);
  const places = verb === 'LATEST' && from === '*' ? [] : params.slice(2, limitAt).map(placeOf);
  if (limit === 0 || places.includes(undefined)) return fail('INVALID_PARAMS', 'Invalid message reference or limit');
  const room = roomOrNickIn(target);
  const isOutside = !isConversation(room) && !connection.rooms.has(fold(room));
  if (isOutside) return fail('INVALID_TARGET', 'You are not in this room', target);
  const entries = await select(connection, room, verb, places, limit);
  const answers = entries.flatMap((entry) => entry.answers);
  reply.only(batchOf(connection.newBatch(), { params: ['chathistory', target] }, answers));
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
  const answers = entriesOf(connection, messages.toReversed(), () => false).flatMap((entry) => entry.answers);
  const warning = `The search index is only ${indexed} % built; the latest messages are left out`;
  if (indexed !== undefined) connection.write({ command: 'WARN', params: ['SEARCH', 'INCOMPLETE', warning] });
  if (connection.capabilities.has('batch'))
    reply.only(batchOf(connection.newBatch(), { params: ['soju.im/search'] }, answers));
  else for (const answer of answers) reply.send(answer);
}

/** Formats the messages that a client missed in a room. Uses a batch if supported, so bots can tell old commands from new ones. */
export function missedAnswers(
  connection: Connection,
  room: string,
  events: readonly LoggedEvent[],
): readonly OutgoingMessage[] {
  const { capabilities } = connection;
  const answers = entriesOf(connection, events, (event) => capabilities.has('message-tags') || !tagsOf(event)).flatMap(
    (entry) => entry.answers,
  );
  if (answers.length === 0 || !capabilities.has('batch')) return answers;
  return batchOf(connection.newBatch(), { params: ['chathistory', targetOf(room)] }, answers);
}

/** A message or room event from the history, with its IRC lines. */
interface Entry extends LogPlace {
  readonly time: number;
  readonly answers: readonly OutgoingMessage[];
}

/** Selects the entries for a CHATHISTORY query. Reads a few extra, because room events share the index of the preceding message. */
async function select(
  connection: Connection,
  room: string,
  verb: string,
  [one, other]: readonly (HistoryAnchor | undefined)[],
  limit: number,
): Promise<readonly Entry[]> {
  // Edit events are left out, because messages already have their latest text.
  const isWithEvents = ({ event }: RoomEvent) =>
    connection.capabilities.has('draft/event-playback') && event !== 'edit';
  const read = async (range: Range) =>
    entriesOf(connection, (await readEvents(connection.session, room, range)).events, isWithEvents);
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
      return (await read(upFrom(near, limit))).filter(isAfter).slice(0, limit);
    case 'AROUND': {
      const half = Math.floor(limit / 2);
      const entries = await read(upFrom(near - half, limit));
      const start = Math.max(0, entries.filter(isBefore).length - half);
      return entries.slice(start, start + limit);
    }
  }
  if (!other) return [];
  // BETWEEN: the limit keeps the entries nearest to the first reference, whether that is before or after the second.
  const end = await indexNear(connection, room, other);
  if ((near - end || compare(one, other)) <= 0) {
    const entries = await read({ ...upFrom(near, limit), before: Math.min(end + 1, near + limit + 2) });
    return entries.filter((entry) => isAfter(entry) && compare(entry, other) < 0).slice(0, limit);
  }
  const entries = await read({ after: end - 2, before: near + 1, limit: limit + 2 });
  return entries.filter((entry) => isBefore(entry) && compare(entry, other) > 0).slice(-limit);
}

function upFrom(index: number, limit: number): Range {
  return { after: index - 2, before: Math.max(1, index + limit + 2), limit: limit + 3 };
}

/** Negative if `one` is earlier, and positive if it is later. A time and an id cannot be compared: 0. */
function compare(one: HistoryAnchor, other: HistoryAnchor): number {
  if ('time' in one && 'time' in other) return one.time - other.time;
  return 'index' in one && 'index' in other ? one.index - other.index || one.position - other.position : 0;
}

/** The index of the message at a reference, or of the first message after it. */
async function indexNear(connection: Connection, room: string, place: HistoryAnchor): Promise<number> {
  if ('index' in place) return place.index;
  const found = await connection.session.sendQuery({ type: 'place', room, time: place.time, position: 0 });
  if (found.type === 'place' && found.index > 0) return found.index;
  const { events } = await readEvents(connection.session, room, { after: 0, limit: 1 });
  return (events.at(-1)?.index ?? 0) + 1;
}

/** @returns 0 if the text is not a whole number */
function numberIn(text = ''): number {
  return /^\d{1,9}$/.test(text) ? Number(text) : 0;
}

/** Parses `timestamp=…`. @returns milliseconds since the epoch; undefined if it is not a valid timestamp */
function timeIn(text = ''): number | undefined {
  const time = toDate(/^timestamp=(.+)$/.exec(text)?.[1] ?? '').getTime();
  return Number.isNaN(time) ? undefined : Math.max(0, time);
}

/** Reads `msgid=…` or `timestamp=…`. */
function placeOf(text: string): HistoryAnchor | undefined {
  const time = timeIn(text);
  return time === undefined ? parseId(/^msgid=(.+)$/.exec(text)?.[1] ?? '') : { time };
}

function entriesOf(
  connection: Connection,
  events: readonly LoggedEvent[],
  isWithEvents: (event: RoomEvent) => boolean,
): readonly Entry[] {
  const repeats = new Repeats();
  const recent = new RecentMessages(events.length);
  const { me, capabilities, cache } = connection;
  return events.flatMap((event) => {
    const { index, position, time } = event;
    if (event.type === 'message') {
      const answers = linesOfMessage(event, { me, capabilities, cache, recent }, { isLate: true });
      recent.add(event);
      return event.deleted ? [] : [{ index, position: 0, time, answers }];
    }
    const isRedaction = event.event === 'delete' && capabilities.has('draft/message-redaction');
    const isWanted = isWithEvents(event) || isRedaction;
    const answers = repeats.isNew(event) && isWanted ? linesOfEvent(event, connection) : [];
    return answers.length === 0 ? [] : [{ index, position, time, answers }];
  });
}

async function listTargets(connection: Connection, params: readonly string[], reply: Reply): Promise<void> {
  const [one, other, limit] = [timeIn(params[1]), timeIn(params[2]), numberIn(params[3])];
  if (one === undefined || other === undefined || limit === 0)
    return reply.fail('CHATHISTORY', 'INVALID_PARAMS', 'TARGETS', 'Invalid timestamp or limit');
  const { session } = connection;
  const found = await session.query('conversations');
  const rooms = [...connection.rooms.values(), ...(found ?? []).slice(-MAX_TARGETS).map(({ name }) => name)];
  const latest = await Promise.all(
    rooms.map(async (room) => {
      const { events } = await readEvents(session, room, { after: 0, limit: 1 });
      return { target: targetOf(room), time: events.findLast(({ type }) => type === 'message')?.time ?? 0 };
    }),
  );
  const answers = latest
    .filter(({ time }) => time > Math.min(one, other) && time < Math.max(one, other))
    .sort((a, b) => a.time - b.time)
    .slice(0, limit)
    .map(({ target, time }) => ({ command: 'CHATHISTORY', params: ['TARGETS', target, timeText(time)] }));
  reply.only(batchOf(connection.newBatch(), { params: ['draft/chathistory-targets'] }, answers));
}

// ---- How far the person has read ----------------------------------------------------------------------------------

async function markRead(connection: Connection, { params: [target, place], reply }: Call): Promise<void> {
  if (target === undefined) return reply.fail('MARKREAD', 'NEED_MORE_PARAMS', 'Name a room or person');
  if (place === undefined) return tellReadMarker(connection, target, reply);
  const time = timeIn(place);
  if (time === undefined) return reply.fail('MARKREAD', 'INVALID_PARAMS', target, 'Invalid timestamp');
  const room = roomOrNickIn(target);
  const { cache, nick, session, gateway } = connection;
  const before = cache.readTimeOf(nick, room);
  const written = timeText(time);
  if (!before || before.time < written) {
    const index = (await indexNear(connection, room, { time: time + 1 })) - 1;
    cache.setReadTime(nick, room, { index, time: written });
    connection.onActive();
    if (index > 0) session.markRead(room, index);
    for (const other of gateway.byPerson.get(session.person) ?? []) {
      if (other !== connection && other.isIn && !other.output.isFull && other.capabilities.has('draft/read-marker')) {
        other.write({ command: 'MARKREAD', params: [target, `timestamp=${written}`] });
      }
    }
  }
  await tellReadMarker(connection, target, reply);
}

/** Sends MARKREAD with the time of the last message that the person has read, or with a later time that a client has set. */
export async function tellReadMarker(connection: Connection, target: string, reply: Reply): Promise<void> {
  const { cache, nick, session } = connection;
  const room = roomOrNickIn(target);
  const tell = (text: string) => reply.send({ command: 'MARKREAD', params: [target, text] });
  const markers = (await session.query('markers')) ?? [];
  const index = markers.find((marker) => fold(marker.room) === fold(room))?.index ?? 0;
  const named = cache.readTimeOf(nick, room);
  if (named && named.index >= index) return tell(`timestamp=${named.time}`);
  if (index === 0) return tell('*');
  const { events } = await readEvents(session, room, { after: index - 1, before: index + 1, limit: 1 });
  const time = events.findLast(({ type }) => type === 'message')?.time;
  tell(time === undefined ? '*' : `timestamp=${timeText(time)}`);
}
