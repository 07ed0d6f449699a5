/** Caches the web app's files for offline use, one whole version at a time. Uploaded files are never cached: they may be deleted. */

import { contentSecurityPolicy } from '../../protocol/wire/greeting';
import { HOSTS_CACHE, loadHosts } from '../core/saved-hosts';
import { download, isDown } from './downloads';

/** Injected by the build. `version` is derived from the contents of the files. */
declare const WEB_APP: { readonly version: string; readonly files: readonly string[] };

/** If the network takes longer than this to load the web app, its host may be gone, and the cached copy is used. */
const NETWORK_TIMEOUT_MS = 500;
/** The same for a reload, with which the user asks for the newest version. */
const RELOAD_TIMEOUT_MS = 3000;
const FOLDER = new URL('.', location.href).pathname;

/** The IDs of tabs whose page came from the cache. They get cached scripts and styles too, so that versions are never mixed. */
const fromCache = new Set<string>();

export async function cacheVersion(): Promise<void> {
  await (await caches.open(WEB_APP.version)).addAll(WEB_APP.files.map((name) => name || '.'));
}

/** Deletes old caches, but keeps the previous version, from which a tab that is still open may lazily load code. */
export async function dropOldVersions(): Promise<void> {
  const others = (await caches.keys()).filter((name) => name !== WEB_APP.version && name !== HOSTS_CACHE);
  await Promise.all(others.slice(0, -1).map((version) => caches.delete(version)));
}

/** Handles a fetch. @returns undefined if the request is neither for a file of the web app nor for an uploaded one */
export function answer(event: FetchEvent): Promise<Response> | undefined {
  const { request } = event;
  const { pathname, search, searchParams } = new URL(request.url);
  const name = pathname.slice(FOLDER.length);
  // A personal link has its own login.
  if (name.startsWith('files/') && request.method === 'GET' && !searchParams.has('ticket'))
    return download(request, name + search);
  // Lazily loaded bundles have content-hashed names, so a cached copy is never stale.
  if (name.startsWith('part-'))
    return caches.match(name, { ignoreVary: true }).then((cached) => cached ?? fetch(request));
  if (request.method !== 'GET' || !WEB_APP.files.includes(name)) return undefined;
  return networkFirst(event, name);
}

async function networkFirst({ request, clientId, resultingClientId }: FetchEvent, name: string): Promise<Response> {
  const isNavigation = request.mode === 'navigate';
  const cached = await caches.match(name || '.', { cacheName: WEB_APP.version, ignoreVary: true });
  if (cached && !isNavigation && fromCache.has(clientId)) return cached;
  const fetched = fetch(request).catch(() => Response.error());
  const timeoutMs = request.cache === 'no-cache' ? RELOAD_TIMEOUT_MS : NETWORK_TIMEOUT_MS;
  const timeout = new Promise<Response>(
    (resolve) => cached && isNavigation && setTimeout(resolve, timeoutMs, Response.error()),
  );
  const response = await Promise.race([fetched, timeout]);
  // Fall back to the cache on errors and 5xx (a proxy's 502 while the gateway is down), but pass on a proxy's login page or
  // redirect.
  if (!cached || !isDown(response)) return response;
  if (!isNavigation) return cached;
  fromCache.add(resultingClientId);
  // The hosts may have changed since the page was cached.
  const headers = new Headers(cached.headers);
  headers.set('content-security-policy', contentSecurityPolicy((await loadHosts())?.gateways ?? []));
  return new Response(cached.body, { headers });
}
