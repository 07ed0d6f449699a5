/** Updates messages after edits and deletions, and loads the messages that replies quote. No copy of deleted text may stay. Pure. */
import { fold } from '../../chat/names';
import type { HistoryEvent, MessageEvent, RoomEvent, ThreadEvent } from '../session/events';
import { afterLater, changesText } from '../session/rooms';
import { threadLines } from '../text/events';
import { isInSameRoom } from '../text/recent';
import { sendQuery, type Effect, noEffects, type Updated } from './effects';
import { List } from './list';
import { appendNotice, findMessage, type Line, lastLogLine, type NoticeLine, replaceMessage } from './messages';
import type { ChatModel } from './model';
import type { RoomModel } from './room';
import { changeCurrent, changeRooms, findRoom, replaceRoom, roomsOf, viewerOf } from './rooms';
import { recountUnread } from './unread';

/** Max quoted messages cached per room, and how many entries above the bottom of the view are scanned for replies. */
const MAX_QUOTED = 256;
const QUOTING_LINES = 64;
/** Max queries for quoted messages in flight per room. */
const MAX_REQUESTED = 4;
const QUOTE = 'quote ';

/** Applies an edit, deletion or reaction to the loaded messages. Messages fetched later come with it already applied. */
export function changeLines(model: ChatModel, event: RoomEvent): ChatModel {
  const { conversation } = event;
  // During catch-up an event may carry a nick whose change has not arrived yet, so fall back to the conversation's ID.
  const renamed = () => roomsOf(model).find((one) => lastLogLine(one)?.conversation === conversation);
  const room = findRoom(model, event.room) ?? (conversation === undefined ? undefined : renamed());
  if (!changesText(event)) return room ? replaceRoom(model, room, changeTarget(room, event)) : model;
  const changed = room ? replaceRoom(model, room, changeTexts(room, event, model)) : model;
  const { search, inbox } = changed;
  const listed = changeRooms(changed, (one) => changeListings(one, event, model));
  return {
    ...listed,
    search: search && { ...search, lines: search.lines.filter((line) => changeList([line], event)[0] === line) },
    inbox: inbox && { ...inbox, lines: changeList(inbox.lines, event) },
  };
}

/** Applies an event to the loaded message that it refers to. @param later such as a reaction, an edit or a reply */
export function changeTarget(room: RoomModel, later: MessageEvent | RoomEvent): RoomModel {
  return later.target ? replaceMessage(room, later.target, (line) => afterLater(line, later)) : room;
}

function changeTexts(room: RoomModel, event: RoomEvent, model: ChatModel): RoomModel {
  const changed =
    event.event === 'erased'
      ? withLines(room, (line) => (line.type === 'message' ? afterLater(line, event) : line))
      : changeTarget(room, event);
  const quoted = new Map(
    Array.from(room.quoted, ([index, one]) => [index, typeof one === 'string' ? one : afterLater(one, event)]),
  );
  // Recount, because the change may have added or removed a mention.
  return room.unread > 0 ? recountUnread({ ...changed, quoted }, viewerOf(model, room)) : { ...changed, quoted };
}

function withLines(room: RoomModel, change: (line: Line) => Line): RoomModel {
  const lines = Array.from(room.lines, change);
  return lines.every((line, at) => line === room.lines.at(at)) ? room : { ...room, lines: List.of(lines) };
}

// ---- Lists of messages --------------------------------------------------------------------------------------------

/** Shows a thread. */
export function showListing(model: ChatModel, listing: ThreadEvent): ChatModel {
  const line = listingLine(listing, model, model.time);
  return changeCurrent(model, (room) => ({ ...appendNotice(room, line, line.text), hasListing: true }));
}

function listingLine(listing: ThreadEvent, { preferences }: ChatModel, time: number): NoticeLine {
  const rows = threadLines(listing, preferences.ignored);
  return { type: 'notice', text: rows.join('\n'), time, listing };
}

function changeListings(room: RoomModel, event: RoomEvent, model: ChatModel): RoomModel {
  if (!room.hasListing) return room;
  const next = withLines(room, (line) => {
    if (line.type !== 'notice' || !line.listing) return line;
    const lines = changeList(line.listing.lines, event);
    return lines === line.listing.lines ? line : listingLine({ ...line.listing, lines }, model, line.time);
  });
  return next === room ? room : { ...next, scrolled: next.scrolled && { ...next.scrolled, notices: [] } };
}

/** Applies an event to a list of messages from any rooms. @returns the same list if nothing changes */
export function changeList(lines: readonly MessageEvent[], event: MessageEvent | RoomEvent): readonly MessageEvent[] {
  const isErased = event.type === 'room-event' && event.event === 'erased';
  const isConcerned = (line: MessageEvent) => isErased || isInSameRoom(line, event);
  const changed = lines.map((line) => (isConcerned(line) ? afterLater(line, event) : line));
  return changed.every((line, at) => line === lines[at]) ? lines : changed;
}

// ---- Quotations ---------------------------------------------------------------------------------------------------

/** The parent message of a reply; undefined if it is neither loaded nor cached. */
export function answeredBy(
  { lines, quoted }: RoomModel,
  { target = 0 }: { readonly target?: number },
): MessageEvent | undefined {
  const at = target > 0 ? findMessage(lines, target) : undefined;
  const found = at === undefined ? quoted.get(target) : (lines.at(at) as MessageEvent);
  return typeof found === 'string' ? undefined : found;
}

/** Fetches the parent messages of the replies in view, if they are not loaded. */
export function fetchQuoted(before: ChatModel, model: ChatModel): Updated {
  const room = model.current;
  const { name, lines, scrolled } = room;
  const isSame =
    lines === before.current.lines && scrolled === before.current.scrolled && room.quoted === before.current.quoted;
  if (isSame || !room.hasReplies) return noEffects(model);
  const effects: Effect[] = [];
  const quoted = new Map(room.quoted);
  const free = MAX_REQUESTED - [...quoted.values()].filter((one) => one === 'requested').length;
  const end = lines.length - (scrolled?.below ?? 0);
  for (let at = end - 1; at >= Math.max(0, end - QUOTING_LINES) && effects.length < free; at -= 1) {
    const line = lines.at(at);
    const target = line?.type === 'message' ? line.target : undefined;
    if (!target || quoted.has(target) || findMessage(lines, target) !== undefined) continue;
    quoted.set(target, 'requested');
    effects.push(sendQuery({ type: 'history', room: name, before: target + 1, limit: 1 }, `${QUOTE}${target} ${name}`));
  }
  if (effects.length === 0) return noEffects(model);
  return { model: replaceRoom(model, room, { ...room, quoted: new Map([...quoted].slice(-MAX_QUOTED)) }), effects };
}

/** Caches a fetched parent message; an error is passed as an empty answer. @returns undefined if the query was not for one */
export function onQuoted(
  model: ChatModel,
  { id = '', lines = [] }: Partial<Pick<HistoryEvent, 'id' | 'lines'>>,
): ChatModel | undefined {
  if (!id.startsWith(QUOTE)) return undefined;
  const [, number, name = ''] = id.split(' ');
  const [index, room] = [Number(number), model.rooms.get(fold(name))];
  if (room?.quoted.get(index) !== 'requested') return model;
  const line = lines.find((one): one is MessageEvent => one.type === 'message' && one.index === index);
  return replaceRoom(model, room, { ...room, quoted: new Map(room.quoted).set(index, line ?? 'gone') });
}
