/**
 * Shows notifications: of pushes, and of open pages. A line rings once, however often and by whichever way it comes. Browsers end the
 * subscription of a site whose pushes show nothing, so one with nothing new silently shows a line again that is on the screen, or else a
 * note for a moment.
 */
import type { Note, PagePush } from '../../client/text/notes';

declare const self: ServiceWorkerGlobalScope;

/** How many tags are remembered, and how many lines of one room are on the screen. */
const REMEMBERED = 256;
const SHOWN_OF_ROOM = 8;
/** Browsers look at the screen when a push is done, and Firefox three seconds after it came. */
const MOMENT_MS = 4000;
const NOTHING_NEW = 'nothing new';
const icon = 'icon.png';

let last: Promise<unknown> = Promise.resolve();

/** A push and a page may bring the same line at the same time. */
function inTurn(work: () => Promise<void>): Promise<void> {
  const done = last.then(work);
  last = done.catch(() => {});
  return done;
}

export function onPush(push: PagePush): Promise<void> {
  return inTurn(async () => {
    const tags = 'close' in push ? push.close : [push.tag];
    const isNew = await remember(tags);
    if (isNew && 'tag' in push) return show(push);
    const all = await self.registration.getNotifications();
    const over = 'close' in push ? all.filter(({ tag }) => tags.includes(tag)) : [];
    const left = all.filter((one) => one.data && !over.includes(one));
    const again = left.find(({ tag }) => tags.includes(tag)) ?? left.at(-1);
    if (again) await show(again.data, true);
    else await self.registration.showNotification('Nothing new', { tag: NOTHING_NEW, silent: true, icon });
    for (const shown of over) shown.close();
    // The push has to be done before this, so it cannot wait for it. If the worker is stopped, the next line or page closes it.
    setTimeout(() => void inTurn(closeNothingNew), MOMENT_MS);
  });
}

export function onMessageOfPage(note: Note): Promise<void> {
  return inTurn(async () => ((await remember([note.tag])) ? show(note) : undefined));
}

async function show(note: Note, silent = false): Promise<void> {
  const { title, body, tag, time: timestamp, room } = note;
  const others = (await self.registration.getNotifications()).filter(
    (one) => one.data?.room === room && one.tag !== tag,
  );
  const options = { body, tag, icon, data: note, timestamp, ...(silent && { silent }) };
  await self.registration.showNotification(title, options);
  for (const shown of others.sort((a, b) => b.data.index - a.data.index).slice(SHOWN_OF_ROOM - 1)) shown.close();
  await closeNothingNew();
}

async function closeNothingNew(): Promise<void> {
  for (const shown of await self.registration.getNotifications({ tag: NOTHING_NEW })) shown.close();
}

/** Opens the line, in a page that is open if there is one. */
export async function onClick(notification: Notification): Promise<void> {
  notification.close();
  const link = (notification.data as Note | null)?.link;
  const address = link ? `./#${link}` : './';
  const [page] = await self.clients.matchAll({ type: 'window' });
  if (page) await Promise.allSettled([page.focus(), link && page.navigate(address)]);
  else await self.clients.openWindow(address);
}

/** Only a page can tell the chat of a new subscription. */
export async function onSubscriptionChange(): Promise<void> {
  const [page] = await self.clients.matchAll({ type: 'window' });
  if (page) return page.postMessage('renew');
  const body = 'Open the chat once, and they go on.';
  await self.registration.showNotification('Notifications have stopped', { body, tag: 'renew', icon });
}

/** Notes tags for later lives of the worker. @returns whether one of them is new; also if the storage fails */
function remember(tags: readonly string[]): Promise<boolean> {
  return new Promise((resolve) => {
    const opening = indexedDB.open('notifications');
    opening.onupgradeneeded = () => opening.result.createObjectStore('shown');
    opening.onerror = () => resolve(true);
    opening.onsuccess = () => {
      const writing = opening.result.transaction('shown', 'readwrite');
      const store = writing.objectStore('shown');
      const reading = store.get('tags');
      let added = tags;
      reading.onsuccess = () => {
        const known: string[] = reading.result ?? [];
        added = tags.filter((tag) => !known.includes(tag));
        store.put([...known, ...added].slice(-REMEMBERED), 'tags');
      };
      writing.oncomplete = writing.onabort = () => resolve(added.length > 0);
      opening.result.close();
    };
  });
}
