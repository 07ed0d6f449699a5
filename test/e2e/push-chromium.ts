/**
 * A Chromium that receives real pushes without the internet. Chromium checks in and registers with its push service over HTTP, and then
 * keeps one TLS connection for the messages. Three command line switches redirect all this to a fake service here, which speaks the same
 * protocol buffers.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo, Server } from 'node:net';
import { text } from 'node:stream/consumers';
import tls from 'node:tls';
import { chromium } from 'playwright-core';
import { CHROMIUM } from '../support/harness/browser';
import { closedLater } from '../support/harness/programs';
import { until } from '../support/harness/until';
import { watchForErrors } from './offences';

const PROTOCOL = 41;
const PACKET = { loggedIn: 3, data: 8 };
const FIELD = { from: 3, category: 5, pair: 7, id: 9, body: 21 };
/** A successful check-in response, with the ID 1 and the token 2. */
const CHECKED_IN = Buffer.from([0x08, 1, 0x39, 1, 0, 0, 0, 0, 0, 0, 0, 0x41, 2, 0, 0, 0, 0, 0, 0, 0]);

function varint(number: number): readonly number[] {
  return number < 0x80 ? [number] : [0x80 | (number % 0x80), ...varint(Math.floor(number / 0x80))];
}

function withLength(start: readonly number[], ...parts: readonly (Buffer | string | null)[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Buffer.from((part ?? '') as string)));
  return Buffer.concat([Buffer.from([...start, ...varint(content.length)]), content]);
}

const field = (number: number, ...parts: readonly (Buffer | string | null)[]) =>
  withLength(varint(8 * number + 2), ...parts);

async function portOf(server: Server): Promise<number> {
  await once(closedLater(server).listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

/** @returns the browser, and a function that delivers the body of a push to its latest subscription */
export async function pushChromium(profile: string, pem: string) {
  let registered = new URLSearchParams();
  let tokens = 0;
  let pushes = 0;
  let connection: tls.TLSSocket | undefined;
  const http = await portOf(
    createServer(async (request, answer) => {
      const form = new URLSearchParams(await text(request));
      if (request.url === '/checkin') return answer.end(CHECKED_IN);
      if (form.has('X-subtype') && !form.has('delete')) {
        registered = form;
        tokens += 1;
      }
      answer.end(`token=t${tokens}`);
    }),
  );
  const messages = await portOf(
    tls.createServer({ key: pem, cert: pem }, (socket) =>
      socket
        .on('error', () => {})
        .once('data', () => {
          socket.write(withLength([PROTOCOL, PACKET.loggedIn], field(1, 'id')));
          connection = socket;
        }),
    ),
  );
  const args = [
    '--disable-gpu',
    '--ignore-certificate-errors',
    '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
    `--gcm-checkin-url=http://127.0.0.1:${http}/checkin`,
    `--gcm-registration-url=http://127.0.0.1:${http}/register`,
    `--gcm-mcs-endpoint=https://127.0.0.1:${messages}`,
  ];
  const context = closedLater(
    await chromium.launchPersistentContext(profile, { executablePath: CHROMIUM as string, args }),
  );
  watchForErrors(context);
  const pair = (name: string, value: string | null) => field(FIELD.pair, field(1, name), field(2, value));
  const push = async (body: Buffer) => {
    await until('the browser waits for pushes', () => connection !== undefined);
    pushes += 1;
    const to = [field(FIELD.from, registered.get('sender')), field(FIELD.category, registered.get('app'))];
    const how = [pair('subtype', registered.get('X-subtype')), pair('content-encoding', 'aes128gcm')];
    connection?.write(
      withLength([PACKET.data], ...to, ...how, field(FIELD.id, `push ${pushes}`), field(FIELD.body, body)),
    );
  };
  return { context, push };
}
