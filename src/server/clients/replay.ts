/**
 * Sends a gateway's sessions the events that they missed while the gateway moved to this server. The events are read
 * from the history, so servers need no buffer for this. The same access rules apply as for a client's `read` request.
 */

import { reasonFor } from '../../chat/notify';
import { mayReplay, missedRanges } from '../../chat/rules/visibility';
import { type EventRun, runOf } from '../../chat/values/events';
import { isConversation } from '../../chat/values/names';
import { hasNotified } from '../../chat/values/notified';
import { pushTo } from '../../lib/multimap';
import type { Cursor } from '../../protocol/wire/relay';
import { readMissed } from '../../store/history/reading';
import type { Work } from '../../store/journal/file-tasks';
import type { AssignedClient } from '../state/assigned';
import type { ServerContext } from '../state/context';
import { sizeOfRun, viewOf } from '../state/delivery';

/**
 * Replaying missed events to a gateway blocks the server. A replay is therefore limited to this many history pages,
 * bytes and deliveries (events multiplied by recipients).
 */
const MAX_PAGES = 32;
const MAX_BYTES = 4 * 1024 * 1024;
const MAX_DELIVERIES = 1_000_000;

/**
 * Reads all events after a gateway's cursor, as one run per event.
 * @returns undefined if they exceed the limits of a replay
 */
export function* readAfterCursor(
  { chat, history, options }: ServerContext,
  cursor: Cursor | undefined,
): Work<readonly EventRun[] | undefined> {
  if (!cursor) return undefined;
  const size = { events: options.limits.server.pageEvents, bytes: options.limits.server.pageBytes };
  const runs: EventRun[] = [];
  let after = cursor.position;
  let bytes = 0;
  for (let pages = 1; after < chat.position; pages += 1) {
    const rooms = [...chat.roomsByKey.values()].filter(({ lastPosition }) => lastPosition > after);
    const ranges = rooms.map(({ key }) => ({ room: key, from: chat.floorOf(key) + 1, to: chat.position }));
    const { events, through } = yield* readMissed(history, ranges, after, size);
    for (const run of events.map(runOf)) {
      runs.push(run);
      bytes += sizeOfRun(run);
    }
    if (pages > MAX_PAGES || bytes > MAX_BYTES) return undefined;
    after = through;
  }
  return runs;
}

/**
 * Sends each missed event to the clients that may read it.
 * @returns false, having sent nothing, if that would exceed `MAX_DELIVERIES`
 */
export function replayTo(
  { chat, sendToAll }: ServerContext,
  clients: readonly AssignedClient[],
  after: number,
  runs: readonly EventRun[],
): boolean {
  const members = new Map<string, { readonly client: AssignedClient; readonly from: number; readonly to: number }[]>();
  for (const client of runs.length > 0 ? clients : [])
    for (const { room, from, to } of missedRanges(chat, client.person, after))
      pushTo(members, room, { client, from, to });
  if (runs.reduce((sum, { room }) => sum + (members.get(room)?.length ?? 0), 0) > MAX_DELIVERIES) return false;
  for (const run of runs) {
    const notifies = hasNotified(run);
    const byView = new Map<unknown, AssignedClient[]>();
    for (const { client, from, to } of members.get(run.room) ?? []) {
      const { person } = client;
      if (run.position < from || run.position > to || !mayReplay(chat, client, run)) continue;
      const isPersonal = isConversation(run.room) || chat.isGuest(person);
      pushTo(byView, isPersonal ? person : notifies && reasonFor(run, chat.people.get(person)), client);
    }
    const epoch = chat.epochs.at(run.position);
    for (const readers of byView.values())
      sendToAll(readers, { type: 'deliver', epoch, runs: [viewOf(run, readers[0]?.person ?? '', chat)] });
  }
  return true;
}
