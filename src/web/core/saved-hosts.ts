/** What the web app tells its service worker about the other hosts. It is in a cache, because a worker has no `localStorage`. */

export const HOSTS_CACHE = 'hosts';

export interface Hosts {
  /** The public URLs of the hosts' own gateways. */
  readonly gateways: readonly string[];
  /** The browser's login for downloads. */
  readonly ticket: string;
}

export async function saveHosts(hosts: Hosts): Promise<void> {
  await (await caches.open(HOSTS_CACHE)).put(HOSTS_CACHE, new Response(JSON.stringify(hosts)));
}

export async function loadHosts(): Promise<Hosts | undefined> {
  return (await caches.match(HOSTS_CACHE, { cacheName: HOSTS_CACHE }))?.json();
}
