/** A cache of formatted IRC lines, so that a room event is formatted once per set of capabilities and not once per client. */

import { isForAllHere } from '../../chat/mentions';
import type { MessageEvent, RoomEvent } from '../../client/session/events';
import { needsQuotation } from './relay';

type Event = MessageEvent | RoomEvent;

/** The capabilities that change the lines of a message or a join. */
const SHAPING = ['server-time', 'message-tags', 'account-tag', 'extended-join', 'batch', 'draft/multiline'];
/** The cache size, in log positions. Clients get events from different servers, so they can be this far apart and still share. */
const KEPT = 512;

interface Shared {
  readonly event: Event;
  /** The formatted lines, indexed by a bit mask of the `SHAPING` capabilities. */
  readonly lines: (readonly string[] | undefined)[];
}

/** Whether a room message yields the same IRC lines for all clients with these capabilities, except its author. */
export function isSameForAllClients(message: MessageEvent, capabilities: ReadonlySet<string>): boolean {
  // A quotation depends on the recent messages of each client.
  return !needsQuotation(message, capabilities) && !isForAllHere(message.text);
}

export class SharedLines {
  /** A ring buffer, indexed by log position modulo `KEPT`. */
  private readonly latest = new Array<Shared | undefined>(KEPT);

  of<Own extends Event>(event: Own, capabilities: ReadonlySet<string>, format: () => readonly string[]) {
    const at = event.position % KEPT;
    let shared = this.latest[at];
    if (!shared || (shared.event !== event && !isSame(shared.event, event))) {
      shared = { event, lines: [] };
      this.latest[at] = shared;
    }
    let shape = 0;
    for (const name of SHAPING) shape = 2 * shape + (capabilities.has(name) ? 1 : 0);
    const lines = shared.lines[shape] ?? format();
    shared.lines[shape] = lines;
    return { event: shared.event as Own, lines };
  }
}

/** Positions alone do not identify an event: the log may have been replaced, and a lagging client may get a message as deleted. */
function isSame(one: Event, other: Event): boolean {
  const isOfSameKind = one.type === other.type && 'deleted' in one === 'deleted' in other;
  return isOfSameKind && one.position === other.position && one.time === other.time && one.text === other.text;
}
