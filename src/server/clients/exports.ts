/**
 * Reads one person's profile, messages, activity and account, page by page, for a data export. The requester needs an export grant, which
 * is a time-limited permission recorded in the log (ADR 91).
 */

import { decodeDetails, formatEvent } from '../../chat/api/event-kinds';
import { withoutErased } from '../../chat/api/scrub';
import { ExportGrants } from '../../chat/features/accounts/exports';
import { pictureOf } from '../../chat/features/files/pictures';
import type { StoredFile } from '../../chat/features/files/uploads';
import { profileRow } from '../../chat/features/profiles/profiles';
import { emailOf } from '../../chat/rules/identity-state';
import { hasAccess } from '../../chat/rules/visibility';
import { type Person, wasMember } from '../../chat/state/people';
import { conversationKey, type Room } from '../../chat/state/rooms';
import type { ChatState } from '../../chat/state/state';
import type { Actor } from '../../chat/values/actor';
import { type ChatEvent, type EventRun, eventsOf, IMPORT_ROUND, runOf } from '../../chat/values/events';
import { isConversation } from '../../chat/values/names';
import { utf8Length } from '../../chat/values/text';
import { firstOf } from '../../lib/first-of';
import { toDate } from '../../lib/format';
import { type ClientRequest, EXPORT_PARTS, type ExportCursor, type WireRun } from '../../protocol/wire/client';
import { BLOCK_BYTES, BLOCK_EVENTS, runsOf } from '../../store/history/block';
import { blockWith, readIndex, readMissed } from '../../store/history/reading';
import { ALL_TARGETS, indexKey, withEdits } from '../../store/history/target-index';
import type { Work } from '../../store/journal/file-tasks';
import type { ServerContext } from '../state/context';
import { viewOf } from '../state/delivery';
import { recordsOf } from './person-records';

/** One read scans at most this many history blocks to find the person's next message, and then at most as many again to fill the page. */
const PAGE_BLOCKS = 64;
const SCANNED = { events: PAGE_BLOCKS * BLOCK_EVENTS, bytes: PAGE_BLOCKS * BLOCK_BYTES };
const TEXT_KINDS: readonly string[] = ['message', 'action', 'notice'];
const ONLY_EDITS = { ...ALL_TARGETS, others: 0n };
/** While a scan finds no messages, the client is sent an empty page this often, so that its request does not time out. */
const PROGRESS_MS = 10_000;

/**
 * The progress of one request for a page of an export. The request can take many reads of the history, if many
 * messages by other people come before the exported person's next message.
 */
export interface Scan {
  readonly request: ExportRequest;
  readonly answerAtMs: number;
  unscanned: ExportCursor;
  hasLoss: boolean;
}

/** Returns the scan for an export request. If the client asks for the same page again, its previous scan is continued. */
export function scanFor(request: ExportRequest, previous: Scan | undefined, nowMs: number): Scan {
  const pageOf = ({ grant, from }: ExportRequest) => `${grant} ${from.room} ${from.index}`;
  const same = previous && pageOf(previous.request) === pageOf(request) ? previous : undefined;
  if (same?.request.id === request.id) return same;
  return { unscanned: request.from, hasLoss: false, ...same, request, answerAtMs: nowMs + PROGRESS_MS };
}

type ExportRequest = Extract<ClientRequest, { readonly type: 'export' }>;
type Grant = NonNullable<ReturnType<typeof grantOf>>;

/**
 * The export grant that a session may use now, if any. Exporting another person requires the admin role at this moment,
 * so an admin who was demoted after receiving the grant can export only their own messages.
 */
export function grantOf({ chat, logClock }: ServerContext, actor: Actor) {
  const row = chat.table(ExportGrants).get(actor.person);
  if (!row || row.device !== actor.device || row.until < logClock.now.monotonicTime) return undefined;
  const person = chat.personNumbered(row.person);
  const isAllowed = hasAccess(chat, actor.person) && (person?.key === actor.person || chat.actsAsAdmin(actor));
  return person && isAllowed ? { person, position: row.position } : undefined;
}

export function coversFile(grant: Grant | undefined, { author, use, after }: StoredFile): boolean {
  return grant?.person.number === author && use !== 'upload' && after < grant.position;
}

/** A person's profile for an export: human-readable lines of text, and the profile photo. */
export function profileOf(chat: ChatState, person: Person) {
  const { nick, name, realName, title, timeZone } = profileRow(chat, person);
  const fields = {
    Username: nick,
    'Earlier usernames': person.formerNicks.join(', '),
    Name: name,
    'Full name': realName,
    Title: title,
    'E-mail address': emailOf(chat, person.key),
    'Time zone': timeZone,
    Status: person.away,
  };
  const lines = Object.entries(fields).flatMap(([label, value]) => (value ? `${label}: ${value}\n` : []));
  const photo = pictureOf(chat, person.key);
  return { profile: lines.join(''), photo: photo && { ...photo, name: photo.type.replace('image/', 'photo.') } };
}

/**
 * A message as it appears in an export. It carries the name that its room had at the time, because the person may not
 * be allowed to know a later name. Imported messages have no record of earlier names, so an imported private room that
 * the person is not in gets a placeholder name.
 */
export function exportedView(run: EventRun, person: Person, chat: ChatState): WireRun {
  const { id, key, options } = chat.roomsByKey.get(run.room) as Room;
  const isHidden = run.round === IMPORT_ROUND && options.includes('invite-only') && !person.rooms.has(key);
  return { ...viewOf(run, person.key, chat), ...(isHidden && { room: `private-room-${id}` }) };
}

interface ExportPage {
  /** The person's messages, one per item, including any that are deleted but not yet erased. */
  readonly runs: readonly EventRun[];
  /** The lines of a page of the activity or the account. */
  readonly text?: string;
  readonly next?: ExportCursor | undefined;
  /** Where to continue if this read has found nothing. It must never be sent to a client. */
  readonly unscanned?: ExportCursor;
  /** Whether disk damage has destroyed anybody's messages or edits in the scanned range. */
  readonly hasLoss: boolean;
}

export function* readExport(context: ServerContext, grant: Grant, from: ExportCursor): Work<ExportPage> {
  if (from.room < EXPORT_PARTS.activity) return yield* readMessages(context, grant, from);
  const page =
    from.room < EXPORT_PARTS.account ? yield* readActivity(context, grant, from) : readAccount(context, grant, from);
  return { runs: [], hasLoss: false, text: '', ...page };
}

/** The rooms from this ID on in which the person may have been, in order of ID. They are one more than a read can scan. */
function roomsFrom(chat: ChatState, person: Person, firstId: number): readonly Room[] {
  const keys = [...chat.namedRooms, ...chat.conversations(person.key)];
  const left = keys.map((key) => chat.roomsByKey.get(key) as Room).filter(({ id }) => id >= firstId);
  return firstOf(left, PAGE_BLOCKS + 1, (a, b) => a.id - b.id);
}

/**
 * Reads the next page of a person's messages, scanning rooms in order of ID. The state does not record in which rooms a
 * person has written, so all named rooms are scanned. A page begins at one of the person's messages and stays in that
 * room, so that its bounds reveal nothing about other rooms.
 */
function* readMessages(context: ServerContext, { person, position }: Grant, from: ExportCursor): Work<ExportPage> {
  const { chat, history, options } = context;
  const runs: EventRun[] = [];
  let blocks = 0;
  let hasLoss = false;
  const isFull = () => blocks >= PAGE_BLOCKS || runs.length >= options.limits.server.pageEvents;
  for (const { id, key, floor, messages } of roomsFrom(chat, person, from.room)) {
    let index = Math.max(floor.index + 1, id === from.room ? from.index : 0);
    do {
      if (isFull() && runs.length > 0) break;
      if (isFull()) return { runs, unscanned: { room: id, index }, hasLoss };
      blocks += 1;
      if (index > messages) break;
      const block = yield* blockWith(history, key, index);
      if (block && block.position >= position) break;
      const all = block ? runsOf(block) : [];
      const own = eventsOf(all.filter((run) => isWrittenBy(person, run)))
        .filter((one) => one.index >= index && one.position < position)
        .map(runOf);
      const edits: EventRun[] = [];
      for (const range of new Set(own.map((one) => indexKey(key, one.index))))
        edits.push(...(yield* readIndex(history, range, block?.position ?? 0, history.position, ONLY_EDITS)));
      hasLoss ||= !block || [...all, ...edits].some(({ kind }) => kind === 'lost' || kind === 'incomplete');
      if (runs.length === 0 && own.length > 0) blocks = 1;
      runs.push(...withEdits(own, edits));
      index = 1 + (block?.messages ?? index);
    } while (index <= messages);
    const last = runs.at(-1);
    if (last) return { runs, next: { room: id, index: last.index + 1 }, hasLoss };
  }
  return { runs, hasLoss };
}

/**
 * Whether the person wrote this message themselves. Messages that servers post in a person's name, without a command,
 * are excluded, because they may be in rooms that the person must not learn about.
 */
function isWrittenBy({ number }: Person, { author, kind, seq, round }: Omit<ChatEvent, 'text'>): boolean {
  return author === number && (seq > 0 || round === IMPORT_ROUND) && TEXT_KINDS.includes(kind);
}

/** Reads the next page of a person's other events. Like a page of messages, it stays in one room. The cursor's `index` is a position. */
function* readActivity(context: ServerContext, { person, position }: Grant, from: ExportCursor) {
  const { chat, history } = context;
  let scanned = 0;
  for (const [at, { id, key, floor, since }] of roomsFrom(chat, person, from.room - EXPORT_PARTS.activity).entries()) {
    const room = EXPORT_PARTS.activity + id;
    const after = Math.max(floor.position, since, room === from.room ? from.index : 0);
    if (at === PAGE_BLOCKS || scanned >= SCANNED.events) return { unscanned: { room, index: after } };
    const { events, through } = yield* readMissed(history, [{ room: key, from: 0, to: position - 1 }], after, SCANNED);
    const stored = events.filter((event) => isActivityOf(person, event) && chat.keeps(event)).map(runOf);
    const own = withoutErased(stored, [...history.owed, chat.unerased]).filter(({ kind }) => kind !== 'deleted');
    const lines = fittingLines(
      context,
      own.map((run) => activityLine(exportedView(run, person, chat))),
    );
    const last = own[lines.length - 1];
    if (last) return { text: lines.join(''), next: { room, index: last.position } };
    if (through < position - 1) return { unscanned: { room, index: through } };
    scanned += events.length;
  }
  return {};
}

/**
 * Whether an event records something that the person did, such as a reaction or an acknowledgement, or that was done to them,
 * or is a notice to them. Unless it comes from their own command, it counts only if they were in its room.
 */
function isActivityOf(person: Person, event: ChatEvent): boolean {
  const { kind, room, position, author, seq, round, details } = event;
  const { key, number } = person;
  if (TEXT_KINDS.includes(kind)) return room === conversationKey(key, key) && !isWrittenBy(person, event);
  if (kind === 'edit') return false;
  if (author === number && (seq > 0 || round === IMPORT_ROUND || kind === 'audit')) return true;
  const named: { person?: number; byPerson?: number } = decodeDetails(kind, details) ?? {};
  return (
    [author, named.person, named.byPerson].includes(number) &&
    (isConversation(room) || wasMember(person, room, position))
  );
}

function activityLine(run: WireRun): string {
  const [{ kind, room, time, details, ...event }] = eventsOf([run]) as [ChatEvent];
  const sentence = formatEvent(kind, { ...event, time, ...decodeDetails(kind, details) }).replaceAll('\n', '\n  ');
  return `${toDate(time).toISOString()} ${isConversation(room) ? room : `#${room}`}, ${kind}: ${sentence}\n`;
}

/** Reads the next page of what the tables store about a person. The cursor's `room` counts sections, and its `index` their lines. */
function readAccount(context: ServerContext, { person }: Grant, { room, index }: ExportCursor) {
  const all = recordsOf(context.chat, person, room - EXPORT_PARTS.account);
  if (!all) return {};
  const lines = fittingLines(context, all.slice(index));
  const end = index + lines.length;
  return { text: lines.join(''), next: end < all.length ? { room, index: end } : { room: room + 1, index: 0 } };
}

/** As many of the first lines as fit into a page, and at least one. */
function fittingLines({ options }: ServerContext, lines: readonly string[]): readonly string[] {
  let bytes = 0;
  return lines.filter((line, at) => {
    bytes += utf8Length(line);
    return at === 0 || bytes <= options.limits.server.pageBytes;
  });
}
