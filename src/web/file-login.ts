/** The browser's login for downloads. It is a cookie, because `<img>` and `<video>` can send no other header. */

import type { DeviceKey } from '../client/session/identity';
import { TICKET_COOKIE, ticketBytes, ticketForAllFiles } from '../protocol/wire/ticket';
import { saveHosts } from './saved-hosts';

const YEAR_S = 365 * 86_400;

/**
 * The login is valid exactly while the key is somebody's device, so it can be set before signing in.
 * @param gateways the other hosts, to which the service worker shows the same ticket in a header
 */
export async function setFileLogin(signer: DeviceKey, gateways: readonly string[]): Promise<void> {
  const ticket = ticketForAllFiles(signer.key, await signer.sign(ticketBytes()));
  const { pathname, port, protocol } = new URL('files/', location.href);
  const secure = protocol === 'https:' ? '; secure' : '';
  // biome-ignore lint/suspicious/noDocumentCookie: not all supported browsers have the Cookie Store API
  document.cookie = `${TICKET_COOKIE}${port}=${ticket}; path=${pathname}; max-age=${YEAR_S}; samesite=lax${secure}`;
  // Without storage there is no service worker either, and files come from the web app's own host.
  void saveHosts({ gateways, ticket }).catch(() => {});
}

/** The attributes of a link that saves a file. With `download`, Chromium would bypass the service worker, which finds a live host. */
export function downloadLink(url: string) {
  return { href: `${url}?download`, target: '_blank', rel: 'noreferrer' };
}
