/** A fake push service on loopback, and a fake device that decrypts push messages as specified in RFC 8291. */
import { execFileSync } from 'node:child_process';
import { createDecipheriv, createECDH, hkdfSync, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingHttpHeaders, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';

export const HOST = 'push.example';

/** Generates a private key and a self-signed certificate, as one PEM text. */
export function certificate(): string {
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout - -subj /CN=${HOST}`;
  return execFileSync('openssl', request.split(' '), { encoding: 'utf8', stdio: 'pipe' });
}

export interface Posted {
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export async function pushService(pem: string, onPush: (posted: Posted, answer: ServerResponse) => void) {
  const counts = { connections: 0, open: 0 };
  const server = createServer({ key: pem, cert: pem }, async (request, answer) =>
    onPush({ path: request.url ?? '', headers: request.headers, body: await buffer(request) }, answer),
  );
  server.on('connection', (socket) => {
    counts.connections += 1;
    counts.open += 1;
    socket.on('close', () => (counts.open -= 1));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const close = () => server.close().closeAllConnections();
  const { port } = server.address() as AddressInfo;
  const loopback = path.join(__dirname, '../../../e2e/loopback-push.js');
  /** Environment variables that make a real gateway process send all its pushes to this fake service. */
  const env = { NODE_OPTIONS: `--require ${JSON.stringify(loopback)}`, PUSH_PORT: String(port) };
  return { port, env, counts, close };
}

export class Phone {
  private readonly curve = createECDH('prime256v1');
  readonly keys = { p256dh: this.curve.generateKeys('base64url'), auth: randomBytes(16).toString('base64url') };

  decrypt(body: Buffer): string {
    const salt = body.subarray(0, 16);
    const sender = body.subarray(21, 86);
    const sealed = body.subarray(86);
    const info = Buffer.concat([Buffer.from('WebPush: info\0'), this.curve.getPublicKey(), sender]);
    const auth = Buffer.from(this.keys.auth, 'base64url');
    const secret = Buffer.from(hkdfSync('sha256', this.curve.computeSecret(sender), auth, info, 32));
    const derive = (name: string, length: number) =>
      Buffer.from(hkdfSync('sha256', secret, salt, `Content-Encoding: ${name}\0`, length));
    const cipher = createDecipheriv('aes-128-gcm', derive('aes128gcm', 16), derive('nonce', 12));
    cipher.setAuthTag(sealed.subarray(-16));
    return Buffer.concat([cipher.update(sealed.subarray(0, -16)), cipher.final()])
      .toString('utf8')
      .slice(0, -1);
  }
}
