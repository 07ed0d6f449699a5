/** What happens in a room is formatted once for each set of capabilities, and not once for each client. */

import { isForAllHere } from '../../chat/mentions';
import type { MessageEvent, RoomEvent } from '../../client/session/events';

type Event = MessageEvent | RoomEvent;

/** The capabilities that change the lines of a message or a join. */
const SHAPING = ['server-time', 'message-tags', 'account-tag', 'extended-join', 'batch', 'draft/multiline'];
/** Each server delivers an event to its own clients. So many events may come between the first and the last of them. */
const KEPT = 512;

interface Shared {
  readonly event: Event;
  /** By the set of capabilities. */
  readonly lines: (readonly string[] | undefined)[];
}

/** Whether the lines of a message in a room are the same for all clients with these capabilities, its author aside. */
export function isAlikeForAll(message: MessageEvent, capabilities: ReadonlySet<string>): boolean {
  // A quotation is of what the client has got itself.
  const isQuoting = message.target !== undefined && !capabilities.has('message-tags');
  return !isQuoting && !isForAllHere(message.text);
}

export class SharedLines {
  /** By position, modulo their number. */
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

/** The log may have been replaced. And a client that catches up gets a line as it is now, which may be without its text. */
function isSame(one: Event, other: Event): boolean {
  const isOfSameKind = one.type === other.type && 'deleted' in one === 'deleted' in other;
  return isOfSameKind && one.position === other.position && one.time === other.time && one.text === other.text;
}
