/** A cache of formatted IRC lines, so that a room event is formatted once per set of capabilities and not once per client. */

import type { MessageEvent } from '../../client/session/events';
import type { Connection } from './connection';
import type { LoggedEvent } from './history';
import type { OutgoingMessage } from './message';
import { needsQuotation } from './relay';

/** The capabilities that change the lines of a message or a join. */
const FORMAT_CAPABILITIES = ['server-time', 'message-tags', 'account-tag', 'extended-join', 'batch', 'draft/multiline'];
/** How many events are cached. Clients read from different servers, so one may need the lines of an event later than another. */
const CACHE_SIZE = 512;

type Converter<Event> = (event: Event, client: Connection) => readonly OutgoingMessage[];

interface Shared {
  readonly event: LoggedEvent;
  /** The formatted lines, indexed by a bit mask of the `FORMAT_CAPABILITIES` capabilities. */
  readonly lines: (readonly string[] | undefined)[];
}

/** Whether a room message is formatted identically for every client with these capabilities, apart from the author's own client. */
export function isSameForAllClients(message: MessageEvent, capabilities: ReadonlySet<string>): boolean {
  // These parts differ per client: a reply's quotation comes from the client's own cache, the highlight notice after a notifying
  // message contains the client's nick, and a file's link contains the reader's ticket.
  return !needsQuotation(message, capabilities) && !message.notifies && !message.file;
}

export class SharedLines {
  /** A ring buffer, indexed by log position modulo `CACHE_SIZE`. */
  private readonly latest = new Array<Shared | undefined>(CACHE_SIZE);

  of<Event extends LoggedEvent>(event: Event, client: Connection, convert: Converter<Event>) {
    const at = event.position % CACHE_SIZE;
    let shared = this.latest[at];
    if (!shared || (shared.event !== event && !isSame(shared.event, event))) {
      shared = { event, lines: [] };
      this.latest[at] = shared;
    }
    let mask = 0;
    for (const name of FORMAT_CAPABILITIES) mask = 2 * mask + (client.capabilities.has(name) ? 1 : 0);
    const lines = shared.lines[mask] ?? client.format(convert(event, client));
    shared.lines[mask] = lines;
    return { event: shared.event as Event, lines };
  }
}

/**
 * Whether two events can share cached lines. An equal log position is not enough: the log may have been restored from a backup,
 * or the message may have been deleted before the second client read it.
 */
function isSame(one: LoggedEvent, other: LoggedEvent): boolean {
  const isOfSameKind = one.type === other.type && 'deleted' in one === 'deleted' in other;
  return isOfSameKind && one.position === other.position && one.time === other.time && one.text === other.text;
}
