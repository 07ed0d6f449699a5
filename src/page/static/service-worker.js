/** Opens the page while its door cannot be reached, and brings it to the front when somebody clicks a notification. */
const FILES = ['.', 'main.js', 'style.css', 'icon.svg'];

addEventListener('install', (event) => event.waitUntil(caches.open('page').then((cache) => cache.addAll(FILES))));
addEventListener('fetch', (event) => {
  // What people have sent is not kept: it may be deleted.
  if (!event.request.url.startsWith(new URL('files/', location).href)) event.respondWith(newest(event.request));
});
addEventListener('notificationclick', (event) => {
  event.notification.close();
  event.waitUntil(
    clients.matchAll({ includeUncontrolled: true }).then(([page]) => page?.focus() ?? clients.openWindow('.')),
  );
});

async function newest(request) {
  const response = await fetch(request).catch(() => Response.error());
  if (!response.ok) return (await caches.match(request, { ignoreVary: true })) ?? response;
  const copy = response.clone();
  // Without the part after #, which may be an invitation.
  caches
    .open('page')
    .then((cache) => cache.put(response.url, copy))
    .catch(() => {});
  return response;
}
