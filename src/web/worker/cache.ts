/** Caches the web app's files for offline use, one whole version at a time. Uploaded files are never cached: they may be deleted. */

import { contentSecurityPolicy } from '../../protocol/wire/greeting';
import { ACKNOWLEDGEMENTS_CACHE } from '../core/saved-acknowledgements';
import { HOSTS_CACHE, loadHosts } from '../core/saved-hosts';
import { download, isDown } from './downloads';

declare const self: ServiceWorkerGlobalScope;
/** Injected by the build. `version` is derived from the contents of the files. */
declare const WEB_APP: { readonly version: string; readonly files: readonly string[] };

/** How long opening an invitation or sign-in link waits for the network. After that, its host may be down, so the cached page is used. */
const LINK_TIMEOUT_MS = 500;
/**
 * How long a reload by the user waits for the network before using the cache. It is generous, because the user wants the newest version.
 */
const RELOAD_TIMEOUT_MS = 3000;
/**
 * How long the reload of an outdated page waits for the network. The host has just answered, so it is probably only
 * slow.
 */
const OUTDATED_TIMEOUT_MS = 15_000;
const FOLDER = new URL('.', location.href).pathname;

/** The IDs of tabs whose page came from the cache. They get cached scripts and styles too, so that versions are never mixed. */
const fromCache = new Set<string>();
/**
 * Whether the next page must come from the network, because the cached one is outdated. Without this flag, a reload
 * that looks like an ordinary navigation would get the cached page again, and the tab would reload for ever.
 */
let mustUseNetwork = false;

export async function cacheVersion(): Promise<void> {
  await (await caches.open(WEB_APP.version)).addAll(WEB_APP.files.map((name) => name || '.'));
}

/** Deletes old caches, but keeps the previous version, from which a tab that is still open may lazily load code. */
export async function dropOldVersions(): Promise<void> {
  const kept = [WEB_APP.version, HOSTS_CACHE, ACKNOWLEDGEMENTS_CACHE];
  const others = (await caches.keys()).filter((name) => !kept.includes(name));
  await Promise.all(others.slice(0, -1).map((version) => caches.delete(version)));
}

/** Handles a fetch. @returns undefined if the request is neither for a file of the web app nor for an uploaded one */
export function answer(event: FetchEvent): Promise<Response> | undefined {
  const { request } = event;
  const { pathname, search, searchParams } = new URL(request.url);
  const name = pathname.slice(FOLDER.length);
  // A file URL with a ticket carries its own authentication, so it is left to the browser.
  if (name.startsWith('files/') && request.method === 'GET' && !searchParams.has('ticket'))
    return download(request, name + search);
  // Lazily loaded bundles have content-hashed names, so a cached copy is never stale.
  if (name.startsWith('part-'))
    return caches.match(name, { ignoreVary: true }).then((cached) => cached ?? fetch(request));
  if (request.method !== 'GET' || !WEB_APP.files.includes(name)) return undefined;
  return appFile(event, name);
}

async function appFile(event: FetchEvent, name: string): Promise<Response> {
  const { request, clientId, resultingClientId } = event;
  const cached = await caches.match(name || '.', { cacheName: WEB_APP.version, ignoreVary: true });
  // Take only scripts and styles from the cache, not the icons or the manifest, which an admin may change at any time.
  if (cached && fromCache.has(clientId) && /\.(js|css)$/.test(name)) return cached;
  const fetched = fetch(request).catch(() => Response.error());
  if (!cached) return fetched;
  if (name !== '' || request.mode !== 'navigate') return isDown(await fetched) ? cached : fetched;
  const isReload = request.cache === 'no-cache';
  const isOutdated = mustUseNetwork;
  mustUseNetwork = false;
  // Prefer the network for a link with a single-use secret. An outdated cached page might use up the secret, and could then not be
  // reloaded to get the new version.
  const isLink = request.url.includes('=');
  if (isOutdated || isReload || isLink) {
    const timeoutMs = isOutdated ? OUTDATED_TIMEOUT_MS : isReload ? RELOAD_TIMEOUT_MS : LINK_TIMEOUT_MS;
    const timeout = new Promise<Response>((resolve) => setTimeout(resolve, timeoutMs, Response.error()));
    const response = await Promise.race([fetched, timeout]);
    // Fall back to the cache on errors and 5xx (a proxy's 502 while the gateway is down), but pass on a proxy's login page or
    // redirect.
    if (!isDown(response)) return response;
  }
  // Check in the background whether the cached page is outdated. Skip that if this load is already a reload for that reason, or the tab
  // could reload for ever.
  if (!isOutdated) event.waitUntil(checkPage(cached.clone(), fetched, resultingClientId, isLink));
  fromCache.add(resultingClientId);
  // Rebuild the content security policy, because the cluster's hosts may have changed since the page was cached.
  const headers = new Headers(cached.headers);
  headers.set('content-security-policy', contentSecurityPolicy((await loadHosts())?.gateways ?? []));
  return new Response(cached.body, { headers });
}

/** Tells a tab that has started from the cache if the network has another page: a new version, or a proxy's login page. */
async function checkPage(cached: Response, fetched: Promise<Response>, tab: string, isLink: boolean): Promise<void> {
  const response = await fetched;
  if (isDown(response)) return;
  const versionOf = async (page: Response) => /data-version="([^"]*)/.exec(await page.text())?.[1];
  const version = await versionOf(response);
  if (isLink ? version !== undefined : version === (await versionOf(cached))) return;
  mustUseNetwork = true;
  (await self.clients.get(tab))?.postMessage('outdated');
  // Fill the cache again. If it was filled during a rolling upgrade, it may hold the page of another version, and no
  // new service worker would come to replace that.
  if (version) await cacheVersion().catch(() => {});
}
