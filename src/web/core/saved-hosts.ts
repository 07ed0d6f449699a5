/**
 * The list of the cluster's hosts that the web app shares with its service worker. It is stored with the Cache API,
 * because a worker has no `localStorage`.
 */

export const HOSTS_CACHE = 'hosts';

export interface Hosts {
  /** The public URLs of the hosts' own gateways. */
  readonly gateways: readonly string[];
  /** The signed ticket that authenticates this browser's file downloads. */
  readonly ticket: string;
}

export async function saveHosts(hosts: Hosts): Promise<void> {
  await (await caches.open(HOSTS_CACHE)).put(HOSTS_CACHE, new Response(JSON.stringify(hosts)));
}

export async function loadHosts(): Promise<Hosts | undefined> {
  return (await caches.match(HOSTS_CACHE, { cacheName: HOSTS_CACHE }))?.json();
}
