/**
 * Passes acknowledgements of urgent messages from the service worker to a tab. The user can acknowledge with a button
 * in a notification, but only a tab has a session, so the worker saves the acknowledgement in a cache. It is
 * not passed in the URL, because any site or mail can make a browser open a URL.
 */

import { URGENT_REPEAT_MS } from '../../chat/values/limits';
import type { Note } from '../../client/text/notifications';

export const ACKNOWLEDGEMENTS_CACHE = 'acknowledgements';

type Message = Pick<Note, 'room' | 'index' | 'revision'>;

/** Saves an acknowledgement for the next tab to send. `now` is the current time in milliseconds since the epoch. */
export async function saveAcknowledgement({ tag, room, index, revision }: Note, now: number): Promise<void> {
  const cache = await caches.open(ACKNOWLEDGEMENTS_CACHE);
  await cache.put(tag, new Response(JSON.stringify({ room, index, revision, time: now })));
}

/**
 * Sends the acknowledgements that the service worker has saved, and deletes them. One that is too old is not sent: by now the urgent
 * message has paged the user again, and somebody else may have signed in on this browser.
 */
export async function sendAcknowledgements(now: number, send: (message: Message) => Promise<void>): Promise<void> {
  if (!(await caches.has(ACKNOWLEDGEMENTS_CACHE))) return;
  const cache = await caches.open(ACKNOWLEDGEMENTS_CACHE);
  for (const key of await cache.keys()) {
    const { room, index, revision, time = 0 } = (await (await cache.match(key))?.json()) ?? {};
    if (now - time < URGENT_REPEAT_MS) await send({ room, index, revision });
    await cache.delete(key);
  }
}
