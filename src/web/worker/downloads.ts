/**
 * Fetches uploaded files from any host that is up. The files' URLs always name the web app's origin, whose host may be
 * down, so the service worker sends the request to another one.
 */
import { loadHosts } from '../core/saved-hosts';

const OWN_URL = new URL('.', location.href).href;
/** How long a host may take to begin its response before the others are probed. */
const RESPONSE_MS = 1000;
/** Other hosts are probed this much later than the current one, so that a slow network does not cause a switch. */
const HEAD_START_MS = 500;
const PROBE_MS = 10_000;

let host = OWN_URL;
/** The search for a working host, which all waiting downloads share. */
let search: Promise<void> | undefined;

/** Fetches a file, switching to another host if the current one is down. `path` is relative to the web app's URL. */
export async function download(request: Request, path: string): Promise<Response> {
  const hosts = await loadHosts();
  if (!hosts?.gateways.length) return fetch(request);
  const range = request.headers.get('range');
  const headers = { authorization: `Ticket ${hosts.ticket}`, ...(range && { range }) };
  const abandoned = new AbortController();
  const first = host;
  const response = fetch(first + path, { headers, signal: abandoned.signal }).catch(() => Response.error());
  const early = await Promise.race([response, sleep(RESPONSE_MS)]);
  if (early && !isDown(early)) return asOwn(early);
  if (host === first) search ??= findHost([OWN_URL, ...hosts.gateways]);
  await search;
  if (host === first) return asOwn(await response);
  abandoned.abort();
  return asOwn(await fetch(host + path, { headers }));
}

/** Whether a response means that the gateway is down: a network error, or a 5xx status such as a proxy's 502. */
export function isDown({ type, status }: Response): boolean {
  return type === 'error' || status >= 500;
}

async function findHost(urls: readonly string[]): Promise<void> {
  const probe = async (url: string) => {
    if (url !== host) await sleep(HEAD_START_MS);
    const { ok } = await fetch(`${url}readyz`, { signal: AbortSignal.timeout(PROBE_MS) });
    return ok ? url : Promise.reject();
  };
  host = await Promise.any(urls.map(probe)).catch(() => host);
  search = undefined;
}

/**
 * Rewraps a cross-origin response so that it counts as same-origin, which the page's content security policy requires.
 */
function asOwn(response: Response): Response {
  return response.type === 'cors' ? new Response(response.body, response) : response;
}

function sleep(ms: number): Promise<undefined> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
