/**
 * Authenticates the browser's file downloads. The credential is a cookie, as `<img>` and `<video>` cannot set headers.
 */

import type { DeviceKey } from '../../client/session/identity';
import { TICKET_COOKIE, ticketBytes, ticketForAllFiles } from '../../protocol/wire/ticket';
import { saveHosts } from './saved-hosts';

const YEAR_S = 365 * 86_400;

/**
 * Sets the cookie that authorizes downloads. The servers accept it only while this browser is signed in, so it is safe to set early.
 */
export async function setFileCookie(signer: DeviceKey): Promise<void> {
  const ticket = await ticketOf(signer);
  const { pathname, port, protocol } = new URL('files/', location.href);
  const secure = protocol === 'https:' ? '; secure' : '';
  // biome-ignore lint/suspicious/noDocumentCookie: not all supported browsers have the Cookie Store API
  document.cookie = `${TICKET_COOKIE}${port}=${ticket}; path=${pathname}; max-age=${YEAR_S}; samesite=lax${secure}`;
}

/**
 * Saves the gateways' URLs and the download ticket, so that the service worker can fetch files from any host. Errors
 * are ignored: without storage there is no service worker, and files come from the host that served the page.
 */
export async function saveFileLogin(signer: DeviceKey, gateways: readonly string[]): Promise<void> {
  await saveHosts({ gateways, ticket: await ticketOf(signer) }).catch(() => {});
}

async function ticketOf(signer: DeviceKey): Promise<string> {
  return ticketForAllFiles(signer.key, await signer.sign(ticketBytes()));
}

/** The attributes of a link that saves a file. It omits `download`, with which Chromium would bypass the service worker. */
export function downloadLink(url: string) {
  return { href: `${url}?download`, target: '_blank', rel: 'noreferrer' };
}
