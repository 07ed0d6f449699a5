/**
 * A ticket shows the servers who downloads a file over HTTP (ADR 39). It is a device's signature, so nothing has to be stored, any
 * gateway can pass it on, and none can forge it. A ticket for one file is part of a personal link. A ticket for all files is a
 * browser's cookie, or stands for an API token.
 */
import { keyText, type Signer } from '../../lib/signer';

/** Matches a ticket: the person's number (0 in a ticket for all files), the device's public key or a prefix of it, and the signature. */
export const TICKET = /^(\d{1,16})\.([\w-]{6}|[\w-]{43})([\w-]{86})$/;
/** The start of the cookie's name. The web app's port follows, because browsers share cookies among the ports of a host. */
export const TICKET_COOKIE = 'synod-files-';

/**
 * The bytes that a device signs for a ticket; without arguments, for all files. A terminal uses one key for all clusters, so the balancer's
 * key is included, to keep one cluster from obtaining valid tickets for the files of another.
 */
export function ticketBytes(file = '', balancerKey = ''): Uint8Array {
  return new TextEncoder().encode(`synod download 1\0${file} ${balancerKey}`);
}

export function ticketForFile(signer: Signer, person: number, file: string, balancerKey: string): string {
  return `${person}.${keyText(signer.key).slice(0, 6)}${keyText(signer.sign(ticketBytes(file, balancerKey)))}`;
}

/** @param signature of `ticketBytes()` */
export function ticketForAllFiles(key: Uint8Array, signature: Uint8Array): string {
  return `0.${keyText(key)}${keyText(signature)}`;
}

/** Turns the personal links in a text into links that need a login. */
export function withoutTickets(text: string): string {
  return text.replace(/\?ticket=\d+\.[\w-]{92}/g, '');
}
