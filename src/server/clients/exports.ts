/**
 * Reads one person's profile and messages, page by page, for a data export. The requester needs an export grant, which
 * is a time-limited permission recorded in the log (ADR 91).
 */

import { ExportGrants } from '../../chat/features/accounts/exports';
import { pictureOf } from '../../chat/features/files/pictures';
import type { StoredFile } from '../../chat/features/files/uploads';
import { profileRow } from '../../chat/features/profiles/profiles';
import { emailOf } from '../../chat/rules/identity-state';
import { hasAccess } from '../../chat/rules/visibility';
import type { Person } from '../../chat/state/people';
import type { Room } from '../../chat/state/rooms';
import type { ChatState } from '../../chat/state/state';
import type { Actor } from '../../chat/values/actor';
import { type EventRun, eventsOf, IMPORT_ROUND, runOf } from '../../chat/values/events';
import { firstOf } from '../../lib/first-of';
import type { ClientRequest, ExportCursor, WireRun } from '../../protocol/wire/client';
import { runsOf } from '../../store/history/block';
import { blockWith, readIndex } from '../../store/history/reading';
import { ALL_TARGETS, indexKey, withEdits } from '../../store/history/target-index';
import type { ServerContext } from '../state/context';
import { viewOf } from '../state/delivery';

/** One read scans at most this many history blocks to find the person's next message, and then at most as many again to fill the page. */
const PAGE_BLOCKS = 64;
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

/**
 * Reads the next page of a person's messages, scanning rooms in order of ID. The state does not record in which rooms a
 * person has written, so all named rooms are scanned. A page begins at one of the person's messages and stays in that
 * room, so that its bounds reveal nothing about other rooms.
 * @returns an object with these fields:
 * - `runs`: the person's messages, one per item, including any that are deleted but not yet erased.
 * - `unscanned`: where to continue if this read found no message. It must never be sent to a client.
 * - `hasLoss`: whether disk damage has destroyed anybody's messages or edits in the scanned range.
 */
export function* readExport(context: ServerContext, { person, position }: Grant, from: ExportCursor) {
  const { chat, history, options } = context;
  const keys = [...chat.namedRooms, ...chat.conversations(person.key)];
  const left = keys.map((key) => chat.roomsByKey.get(key) as Room).filter(({ id }) => id >= from.room);
  const rooms = firstOf(left, PAGE_BLOCKS + 1, (a, b) => a.id - b.id);
  const runs: EventRun[] = [];
  let blocks = 0;
  let hasLoss = false;
  const isFull = () => blocks >= PAGE_BLOCKS || runs.length >= options.limits.server.pageEvents;
  for (const { id, key, floor, messages } of rooms) {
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
function isWrittenBy({ number }: Person, { author, kind, seq, round }: EventRun): boolean {
  return author === number && (seq > 0 || round === IMPORT_ROUND) && ['message', 'action', 'notice'].includes(kind);
}
