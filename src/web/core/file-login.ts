/** The browser's login for downloads. It is a cookie, because `<img>` and `<video>` can send no other header. */

import type { DeviceKey } from '../../client/session/identity';
import { TICKET_COOKIE, ticketBytes, ticketForAllFiles } from '../../protocol/wire/ticket';
import { saveHosts } from './saved-hosts';

const YEAR_S = 365 * 86_400;

/** The cookie is valid exactly while the key is somebody's device, so it can be set before signing in. */
export async function setFileCookie(signer: DeviceKey): Promise<void> {
  const ticket = await ticketOf(signer);
  const { pathname, port, protocol } = new URL('files/', location.href);
  const secure = protocol === 'https:' ? '; secure' : '';
  // biome-ignore lint/suspicious/noDocumentCookie: not all supported browsers have the Cookie Store API
  document.cookie = `${TICKET_COOKIE}${port}=${ticket}; path=${pathname}; max-age=${YEAR_S}; samesite=lax${secure}`;
}

/** Lets the service worker fetch files from these hosts. Without storage there is none, and files come from the own host. */
export async function saveFileLogin(signer: DeviceKey, gateways: readonly string[]): Promise<void> {
  await saveHosts({ gateways, ticket: await ticketOf(signer) }).catch(() => {});
}

async function ticketOf(signer: DeviceKey): Promise<string> {
  return ticketForAllFiles(signer.key, await signer.sign(ticketBytes()));
}

/** The attributes of a link that saves a file. With `download`, Chromium would bypass the service worker, which finds a live host. */
export function downloadLink(url: string) {
  return { href: `${url}?download`, target: '_blank', rel: 'noreferrer' };
}
