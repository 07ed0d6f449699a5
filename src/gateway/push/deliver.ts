/** Encrypts and signs a push, and hands it to its service (RFC 8030, 8291, 8292). It is loaded with the first push. */

import { createHmac } from 'node:crypto';
import { systemClock } from '../../lib/machine';
import type { DuePush } from '../../protocol/wire/pushes';
import { remember } from '../remember';
import { INTERNET, type Network, NotPublic, postToPublic } from './public-https';
import type { Delivery } from './sender';

/** What every service has to take, bytes. */
const MAX_BODY_BYTES = 4096;
/** How long a service keeps a push for a device that is off. */
const KEEP_SECONDS = 24 * 60 * 60;
/** Services want to know who sends, and that of Apple refuses localhost. */
const NOBODY = 'mailto:nobody@example.org';
/** A signature holds for twelve hours. Apple asks not to make a new one more often than once an hour. */
const SIGNATURE_MS = 2 * 60 * 60_000;
const MAX_SIGNATURES = 256;

/** By the key and the service. */
const signatures = new Map<string, { readonly header: object; readonly madeMs: number }>();

export interface Vapid {
  readonly publicKey: string;
  readonly privateKey: string;
  /** Where the page is. */
  readonly origin: string;
}

export async function deliver(
  { publicKey, privateKey, origin }: Vapid,
  { endpoint, p256dh, auth, message }: DuePush,
  payload: string,
  topic: number,
  network: Network = INTERNET,
): Promise<Delivery> {
  const { encrypt, getVapidHeaders } = await import('web-push');
  let url: URL;
  let body: Buffer;
  try {
    url = new URL(endpoint);
    body = encrypt(p256dh, auth, payload, 'aes128gcm').cipherText;
  } catch {
    return { result: 'gone', why: 'its subscription is not valid' };
  }
  if (body.length > MAX_BODY_BYTES) return { result: 'refused', why: `it has more than ${MAX_BODY_BYTES} bytes` };
  const subject = /^https:\/\/(?!localhost\b)/.test(origin) ? origin : NOBODY;
  const sign = () => getVapidHeaders(url.origin, subject, publicKey, privateKey, 'aes128gcm');
  const headers = {
    ...signature(`${publicKey} ${url.origin}`, sign),
    'Content-Type': 'application/octet-stream',
    'Content-Encoding': 'aes128gcm',
    TTL: String(KEEP_SECONDS),
    Urgency: message.length > 0 ? 'high' : 'normal',
    // It differs for each device, so that the service cannot tell who gets the same line.
    Topic: createHmac('sha256', auth).update(String(topic)).digest('base64url').slice(0, 32),
  };
  // The rest of the address is a secret.
  const said = (what: string) => `${url.host} ${what}`;
  try {
    const status = await postToPublic(url, headers, body, network);
    if (status >= 200 && status < 300) return { result: 'taken', why: '' };
    if (status === 404 || status === 410) return { result: 'gone', why: '' };
    const isFinal = status < 400 || status === 400 || status === 413;
    return { result: isFinal ? 'refused' : 'failed', why: said(`answers ${status}`) };
  } catch (error) {
    if (error instanceof NotPublic) return { result: 'gone', why: said(error.message) };
    return { result: 'failed', why: said(`cannot be reached (${(error as NodeJS.ErrnoException).code})`) };
  }
}

/** By the wall clock, as that is what the service compares it with. */
function signature(name: string, sign: () => object): object {
  const [known, nowMs] = [signatures.get(name), systemClock.wallMs()];
  const isFresh = known && Math.abs(nowMs - known.madeMs) < SIGNATURE_MS;
  const latest = isFresh ? known : { header: sign(), madeMs: nowMs };
  remember(signatures, name, latest, MAX_SIGNATURES);
  return latest.header;
}
