/** Probes the web app at its public URL as a browser would, and thus through any reverse proxy. */
import { randomBytes } from 'node:crypto';
import { request as overHttp } from 'node:http';
import { request as overHttps } from 'node:https';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { type Validity, validityOf } from './validity';

const TIMEOUT_MS = 5000;

export interface WebProbe {
  /** The HTTP status of the WebSocket upgrade request, or a text that says why there was no response. */
  readonly status: number | string;
  readonly certificate?: Validity | undefined;
  /** Why this host does not trust the certificate. */
  readonly distrust?: string | undefined;
}

/** Requests a WebSocket upgrade, then disconnects. Sends no secret, so it accepts any certificate. Never rejects. */
export function probeWebApp(url: string): Promise<WebProbe> {
  const headers = {
    connection: 'Upgrade',
    upgrade: 'websocket',
    'sec-websocket-version': '13',
    'sec-websocket-key': randomBytes(16).toString('base64'),
    'sec-websocket-protocol': 'synod',
  };
  const options = { headers, agent: false, rejectUnauthorized: false, signal: AbortSignal.timeout(TIMEOUT_MS) };
  return new Promise((resolve) => {
    const done = (socket: Socket, status = 0) => {
      resolve({ status, ...(socket instanceof TLSSocket && certificateOf(socket)) });
      socket.destroy();
    };
    (url.startsWith('https:') ? overHttps : overHttp)(url, options)
      .on('upgrade', ({ statusCode }, socket) => done(socket, statusCode))
      .on('response', (answer) => done(answer.on('error', () => {}).socket, answer.statusCode))
      .on('error', ({ code = 'an error' }: NodeJS.ErrnoException) =>
        resolve({ status: code === 'ABORT_ERR' ? 'no answer' : code }),
      )
      .end();
  });
}

function certificateOf(socket: TLSSocket): Omit<WebProbe, 'status'> {
  const certificate = socket.getPeerX509Certificate();
  return {
    certificate: certificate && validityOf(certificate),
    distrust: socket.authorized ? undefined : String(socket.authorizationError),
  };
}
