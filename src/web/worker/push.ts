/**
 * Shows notifications, which arrive by Web Push or from an open tab. A message that arrives both ways notifies only once. An urgent
 * message notifies again each time that it pages the user.
 *
 * Browsers revoke the push subscription of a site whose pushes show nothing. So a push with nothing new silently shows
 * an existing notification again, or else briefly shows a placeholder.
 */

import type { Note, WebAppPush } from '../../client/text/notifications';
import { systemClock } from '../../lib/machine';
import { saveAcknowledgement } from '../core/saved-acknowledgements';
import { loadHosts } from '../core/saved-hosts';
import { SHOWING_LOCK } from '../core/showing-lock';

declare const self: ServiceWorkerGlobalScope;

/** How many notification IDs (tags) are remembered, so that no message notifies twice. */
const MAX_TAGS = 256;
/** Max notifications shown at once for one room. */
const MAX_PER_ROOM = 8;
/** How long the "Nothing new" notification stays. Browsers require each push to show one, and Firefox checks 3 s after the push. */
const PLACEHOLDER_MS = 4000;
const NOTHING_NEW = 'nothing new';
const ICON = 'icon.png';
const ICON_TIMEOUT_MS = 1000;
/** How long a host may take to confirm an acknowledgement before the next one is tried. */
const ACKNOWLEDGE_TIMEOUT_MS = 3000;
const ACKNOWLEDGE = 'acknowledge';
const URGENT_OPTIONS = { requireInteraction: true, actions: [{ action: ACKNOWLEDGE, title: 'Acknowledge' }] };

let last: Promise<unknown> = Promise.resolve();

/** Serializes `work`, because a push and an open tab may deliver the same message at the same time. */
function serialized(work: () => Promise<void>): Promise<void> {
  const done = last.then(work);
  last = done.catch(() => {});
  return done;
}

export function onPush(push: WebAppPush): Promise<void> {
  return serialized(async () => {
    const tags = 'close' in push ? push.close : [push.tag];
    const isNew = await recordTags(tags);
    if (isNew && 'tag' in push) return show(push);
    const all = await self.registration.getNotifications();
    const obsolete =
      'close' in push ? all.filter((one) => tags.some((tag) => one.tag === tag || isStepOf(tag, one))) : [];
    const left = all.filter((one) => one.data && !obsolete.includes(one));
    const again = left.find(({ tag }) => tags.includes(tag)) ?? left.at(-1);
    if (again) await show(again.data, true);
    else await self.registration.showNotification('Nothing new', { tag: NOTHING_NEW, silent: true });
    for (const shown of obsolete) shown.close();
    // Not awaited, because browsers check for a visible notification when this handler finishes. If the worker stops before the
    // timer fires, "Nothing new" is closed by the next notification or by an open tab.
    setTimeout(() => void serialized(closeNothingNew), PLACEHOLDER_MS);
  });
}

export function onMessageOfWebApp(note: Note): Promise<void> {
  return serialized(async () => ((await recordTags([note.tag])) ? show(note) : undefined));
}

/**
 * Whether the notification `shown` is about the same urgent message as the one with `tag`. Tags begin with the message's log position.
 */
function isStepOf(tag: string, shown: Notification): boolean {
  return shown.data?.isUrgent === true && shown.tag.split('-')[0] === tag.split('-')[0];
}

/**
 * Shows a notification. Each repetition of an urgent message has a new tag and closes the previous notification,
 * because only some browsers alert the user again when a tag is reused.
 */
async function show(note: Note, silent = false): Promise<void> {
  const { title, body, tag, time: timestamp, room, isUrgent } = note;
  const others = (await self.registration.getNotifications()).filter((one) => one.tag !== tag);
  const options = {
    body,
    tag,
    ...(await reachableIcon()),
    data: note,
    timestamp,
    ...(silent && { silent }),
    ...(isUrgent && URGENT_OPTIONS),
  };
  // Steal the lock instead of waiting for it, so that a suspended tab that holds it cannot delay a notification.
  await self.navigator.locks.request(SHOWING_LOCK, { steal: true }, () =>
    self.registration.showNotification(title, options),
  );
  const earlierSteps = others.filter((one) => isUrgent && isStepOf(tag, one));
  const ordinary = others.filter(({ data }) => data?.room === room && !data.isUrgent);
  const surplus = ordinary.sort((a, b) => b.data.index - a.data.index).slice(MAX_PER_ROOM - 1);
  for (const shown of [...earlierSteps, ...surplus]) shown.close();
  await closeNothingNew();
}

/**
 * Returns the icon option only if the icon loads quickly. Chromium shows a notification only after loading its icon,
 * which takes very long if the web app's host is down.
 */
function reachableIcon(): Promise<{ readonly icon?: string }> {
  return fetch(ICON, { signal: AbortSignal.timeout(ICON_TIMEOUT_MS) }).then(
    () => ({ icon: ICON }),
    () => ({}),
  );
}

async function closeNothingNew(): Promise<void> {
  for (const shown of await self.registration.getNotifications({ tag: NOTHING_NEW })) shown.close();
}

/**
 * Handles a click on a notification. An acknowledgement takes two ways at once, because either may fail: the page's link needs
 * no session, but a notification from a tab has none.
 */
export async function onClick(notification: Notification, action: string): Promise<void> {
  const path = action === ACKNOWLEDGE && (notification.data as Note).pagePath;
  await Promise.allSettled([path && acknowledgeByLink(path), openMessage(notification, action)]);
}

/** Posts a page's link to one host after another, until one has taken it. Any gateway can open the link. */
async function acknowledgeByLink(path: string): Promise<void> {
  for (const host of ['', ...((await loadHosts())?.gateways ?? [])]) {
    const signal = AbortSignal.timeout(ACKNOWLEDGE_TIMEOUT_MS);
    const response = await fetch(host + path, { method: 'POST', signal }).catch(() => Response.error());
    if (response.ok) return;
  }
}

/** Opens the notification's message, in an open tab if there is one. If the user chose Acknowledge, that tab sends it. */
async function openMessage(notification: Notification, action: string): Promise<void> {
  if (action === ACKNOWLEDGE) await saveAcknowledgement(notification.data, systemClock.wallMs());
  notification.close();
  const link = (notification.data as Note | null)?.link;
  const address = link ? `./#${link}` : './';
  const [tab] = await self.clients.matchAll({ type: 'window' });
  if (action === ACKNOWLEDGE) tab?.postMessage(ACKNOWLEDGE);
  if (tab) await Promise.allSettled([tab.focus(), link && tab.navigate(address)]);
  else await self.clients.openWindow(address);
}

/** Asks an open tab to renew the push subscription, as only a tab can reach the servers. If none is open, notifies the user. */
export async function onSubscriptionChange(): Promise<void> {
  const [tab] = await self.clients.matchAll({ type: 'window' });
  if (tab) return tab.postMessage('renew');
  const body = 'Open the chat to turn them back on.';
  await self.registration.showNotification('Notifications have stopped', {
    body,
    tag: 'renew',
    ...(await reachableIcon()),
  });
}

/** Stores tags in IndexedDB, so that they survive worker restarts. @returns true if any tag is new, or if the storage fails */
function recordTags(tags: readonly string[]): Promise<boolean> {
  return new Promise((resolve) => {
    const opening = indexedDB.open('notifications');
    opening.onupgradeneeded = () => opening.result.createObjectStore('shown');
    opening.onerror = () => resolve(true);
    opening.onsuccess = () => {
      const transaction = opening.result.transaction('shown', 'readwrite');
      const store = transaction.objectStore('shown');
      const reading = store.get('tags');
      let added = tags;
      reading.onsuccess = () => {
        const known: string[] = reading.result ?? [];
        added = tags.filter((tag) => !known.includes(tag));
        store.put([...known, ...added].slice(-MAX_TAGS), 'tags');
      };
      transaction.oncomplete = transaction.onabort = () => resolve(added.length > 0);
      opening.result.close();
    };
  });
}
