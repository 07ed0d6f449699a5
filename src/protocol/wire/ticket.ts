/**
 * A download ticket tells the servers who is downloading a file over HTTP (ADR 39). It is a signature made by one of
 * the person's devices, so nothing has to be stored, any gateway can pass it on, and no gateway can forge it. A ticket
 * for one file is part of a personal download link. A ticket for all files is stored in a browser's cookie, or is
 * derived from an API token.
 */
import { keyText, type Signer } from '../../lib/signer';

/** Matches a ticket: the person's number (0 in a ticket for all files), the device's public key or a prefix of it, and the signature. */
export const TICKET = /^(\d{1,16})\.([\w-]{6}|[\w-]{43})([\w-]{86})$/;
/**
 * The prefix of the name of the cookie that holds a download ticket. The web app's port is appended, because browsers
 * share cookies among all ports of a host.
 */
export const TICKET_COOKIE = 'synod-files-';

/**
 * The bytes that a device signs to make a download ticket. Without arguments, the ticket is for all files. A ticket
 * for one file includes the balancer's key, which identifies the cluster: the terminal client uses one device key for
 * all clusters, so one cluster could otherwise obtain valid tickets for the files of another.
 */
export function ticketBytes(file = '', balancerKey = ''): Uint8Array {
  return new TextEncoder().encode(`synod download 1\0${file} ${balancerKey}`);
}

export function ticketForFile(signer: Signer, person: number, file: string, balancerKey: string): string {
  return `${person}.${keyText(signer.key).slice(0, 6)}${keyText(signer.sign(ticketBytes(file, balancerKey)))}`;
}

/**
 * Builds a download ticket that is valid for all files.
 * @param signature the device's signature of `ticketBytes()`
 */
export function ticketForAllFiles(key: Uint8Array, signature: Uint8Array): string {
  return `0.${keyText(key)}${keyText(signature)}`;
}

/** Turns the personal links in a text into links that need a login. */
export function withoutTickets(text: string): string {
  return text.replace(/\?ticket=\d+\.[\w-]{92}/g, '');
}
