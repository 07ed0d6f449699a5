/** Keeps the files of the page, one whole version at a time. What people have sent is not kept: it may be deleted. */

/** Set by the build. `version` follows from the contents of the files. */
declare const WEB_APP: { readonly version: string; readonly files: readonly string[] };

/** A network that takes longer counts as none, milliseconds. */
const PATIENCE_MS = 3000;
const FOLDER = new URL('.', location.href).pathname;

/** The pages that were opened from the cache. They get the scripts and styles that belong to it, and at once. */
const fromCache = new Set<string>();

export async function keepVersion(): Promise<void> {
  await (await caches.open(WEB_APP.version)).addAll(WEB_APP.files.map((name) => name || '.'));
}

/** The version before stays, as a page that is still open may load a part of it. */
export async function dropOldVersions(): Promise<void> {
  const others = (await caches.keys()).filter((version) => version !== WEB_APP.version);
  await Promise.all(others.slice(0, -1).map((version) => caches.delete(version)));
}

/** @returns undefined: the request is for no file of the page */
export function answer({ request, clientId, resultingClientId }: FetchEvent): Promise<Response> | undefined {
  const name = new URL(request.url).pathname.slice(FOLDER.length);
  // The name of a part follows from its contents.
  if (name.startsWith('part-')) return caches.match(name, { ignoreVary: true }).then((kept) => kept ?? fetch(request));
  if (request.method !== 'GET' || !WEB_APP.files.includes(name)) return undefined;
  return newest(request, name, clientId).then(({ response, isKept }) => {
    if (isKept && request.mode === 'navigate') fromCache.add(resultingClientId);
    return response;
  });
}

async function newest(
  request: Request,
  name: string,
  clientId: string,
): Promise<{ response: Response; isKept: boolean }> {
  const isOpening = request.mode === 'navigate';
  const kept = await caches.match(name || '.', { cacheName: WEB_APP.version, ignoreVary: true });
  if (kept && !isOpening && fromCache.has(clientId)) return { response: kept, isKept: true };
  const fetched = fetch(request).catch(() => Response.error());
  const late = new Promise<Response>(
    (resolve) => kept && isOpening && setTimeout(resolve, PATIENCE_MS, Response.error()),
  );
  const response = await Promise.race([fetched, late]);
  // A proxy answers 502 while the gateway is down. It may also send people to a page where they log in.
  const isDown = response.type === 'error' || response.status >= 500;
  return kept && isDown ? { response: kept, isKept: true } : { response, isKept: false };
}
