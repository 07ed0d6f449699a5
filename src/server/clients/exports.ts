/** Reads one person's profile and messages, page by page, for the holder of an export grant (ADR 91). */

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

/** One read scans at most this many blocks of the history for the person's next message, and as many from there on. */
const PAGE_BLOCKS = 64;
const ONLY_EDITS = { ...ALL_TARGETS, others: 0n };
/** While a scan finds nothing, its client gets an empty page this often, so that it does not give up. */
const PROGRESS_MS = 10_000;

/** How far the server has got with a request, which takes many reads if the person's next message is far away. */
export interface Scan {
  readonly request: ExportRequest;
  readonly answerAtMs: number;
  unscanned: ExportCursor;
  hasLoss: boolean;
}

/** Goes on with the client's previous scan if the request asks for the same page. */
export function scanFor(request: ExportRequest, previous: Scan | undefined, nowMs: number): Scan {
  const pageOf = ({ grant, from }: ExportRequest) => `${grant} ${from.room} ${from.index}`;
  const same = previous && pageOf(previous.request) === pageOf(request) ? previous : undefined;
  if (same?.request.id === request.id) return same;
  return { unscanned: request.from, hasLoss: false, ...same, request, answerAtMs: nowMs + PROGRESS_MS };
}

type ExportRequest = Extract<ClientRequest, { readonly type: 'export' }>;
type Grant = NonNullable<ReturnType<typeof grantOf>>;

/** The grant that a session may use now. An admin who has lost the role since the command may read only their own messages. */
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

/** The profile as lines for a person to read, and the photo. */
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

/** A message with the name that its room had then, because the person may not know a later one. An import keeps no earlier names. */
export function exportedView(run: EventRun, person: Person, chat: ChatState): WireRun {
  const { id, key, options } = chat.roomsByKey.get(run.room) as Room;
  const isHidden = run.round === IMPORT_ROUND && options.includes('invite-only') && !person.rooms.has(key);
  return { ...viewOf(run, person.key, chat), ...(isHidden && { room: `private-room-${id}` }) };
}

/**
 * Scans rooms in the order of their IDs. Nothing records all the rooms in which a person wrote, so it takes every named room.
 * A page begins at one of the person's messages and stays in its room, so that its bounds tell nothing about other rooms.
 * @returns `runs`: one for each message, which may have been deleted since. `unscanned`: where to go on if this read has found
 * none; no client may learn that place. `hasLoss`: a damaged disk has lost messages or edits of anybody
 */
export function* readExport(context: ServerContext, { person, position }: Grant, from: ExportCursor) {
  const { chat, history, options } = context;
  const keys = [...chat.namedRooms, ...chat.conversations(person.key)];
  const left = keys.map((key) => chat.roomsByKey.get(key) as Room).filter(({ id }) => id >= from.room);
  const rooms = firstOf(left, PAGE_BLOCKS + 1, (a, b) => a.id - b.id);
  const runs: EventRun[] = [];
  let [blocks, hasLoss] = [0, false];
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

/** Leaves out what servers write in a person's name, without a command. That may be in rooms that the person does not know. */
function isWrittenBy({ number }: Person, { author, kind, seq, round }: EventRun): boolean {
  return author === number && (seq > 0 || round === IMPORT_ROUND) && ['message', 'action', 'notice'].includes(kind);
}
