/** Reads all messages of some rooms through a client, for clusters that store nothing on disk. */

import type { Client } from '../../src/client/session/client';
import type { ClientEvent, HistoryEvent, MessageEvent } from '../../src/client/session/events';
import { MAX_PAGE_MESSAGES } from '../../src/config/client-limits';
import type { NewClient } from './client';

/** Yields each message once, in pages, starting with each room's newest page. */
export async function* pagedMessages(
  newClient: NewClient,
  rooms: readonly string[],
): AsyncGenerator<readonly MessageEvent[], void> {
  let onEvent: (event: ClientEvent) => void = () => {};
  const client = newClient('verifier', (event) => onEvent(event));
  for (const room of rooms) {
    for (let [before, more] = [0, true]; more;) {
      const page = await pageOf(client, room, before, (heard) => {
        onEvent = heard;
      });
      const messages = page.messages.filter((message) => message.type === 'message');
      yield messages;
      before = messages[0]?.index ?? 0;
      more = page.more && before > 0;
    }
  }
  client.dispose();
}

function pageOf(
  client: Client,
  room: string,
  before: number,
  listen: (onEvent: (event: ClientEvent) => void) => void,
): Promise<HistoryEvent> {
  return new Promise((resolve, reject) => {
    listen((event) => {
      if (event.type === 'history') resolve(event);
      if (event.type === 'error') reject(new Error(`the messages of ${room} cannot be read: ${event.message}`));
    });
    client.sendQuery({ type: 'history', room, before, limit: MAX_PAGE_MESSAGES });
  });
}
