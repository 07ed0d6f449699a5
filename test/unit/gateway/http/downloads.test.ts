/** Tests how far a gateway reads ahead when it serves downloads. The server is a stub. */
import { EventEmitter } from 'node:events';
import type { Client } from '../../../../src/client/session/client';
import { defaultLimits } from '../../../../src/config/limits';
import { Downloads } from '../../../../src/gateway/http/files';
import { PendingRequest } from '../../../../src/gateway/http/requests';
import type { Bindings } from '../../../../src/gateway/http/server';
import type { ClusterConnection } from '../../../../src/gateway/sessions/cluster-connection';
import { thisMachine } from '../../../../src/lib/machine';

const PART = new Uint8Array(256 * 1024);
const FILE_PARTS = 40;

function gateway() {
  const unanswered: (() => void)[] = [];
  const counts = { read: 0, written: 0, closed: 0 };
  const sendQuery = ({ length }: { length: number }) =>
    new Promise((resolve) => {
      if (length > 0) counts.read += 1;
      unanswered.push(() => resolve({ media: '', size: FILE_PARTS * PART.length, bytes: PART.subarray(0, length) }));
    });
  const machine = { ...thisMachine, clock: { monotonicMs: () => 0, wallMs: () => 0 } };
  const connection = { limits: defaultLimits().client, machine } as ClusterConnection;
  const downloads = new Downloads(connection, () => ({ transfers: { sendQuery } }) as unknown as Client);
  const timers = { ...thisMachine.timers, after: () => () => {} };

  /** Starts a download whose client stops reading after `takesParts` parts. @returns a function that disconnects the client */
  const start = (takesParts = FILE_PARTS) => {
    let left = takesParts;
    const write = (_: Uint8Array, then: () => void) => {
      if (left === 0) return;
      left -= 1;
      counts.written += 1;
      then();
    };
    const incoming = { headers: {}, readableEnded: true, socket: { destroy: () => (counts.closed += 1) } };
    const writeHead = () => ({ flushHeaders() {} });
    const end = () => Object.assign(outgoing, { writableEnded: true });
    const outgoing: EventEmitter = Object.assign(new EventEmitter(), { req: incoming, writeHead, write, end });
    const http = { incoming, outgoing, address: '192.0.2.1' } as unknown as Bindings;
    const request = new PendingRequest(http, timers, () => new Response(), undefined);
    downloads.send(request, { id: 'file', name: 'file', ticket: '', isPreview: false, isSaved: false }).catch(() => {});
    return () => outgoing.emit('close');
  };

  /** Answers the gateway's reads in rounds, until it sends no more. @returns the number of round trips */
  const serve = async (maxTrips = Number.POSITIVE_INFINITY) => {
    let trips = 0;
    for (await new Promise(setImmediate); unanswered.length > 0 && trips < maxTrips; trips += 1) {
      for (const answer of unanswered.splice(0)) answer();
      await new Promise(setImmediate);
    }
    return trips;
  };
  return { start, serve, counts };
}

test('a download of 40 parts takes 16 round trips to the server', async () => {
  const { start, serve, counts } = gateway();
  start();
  expect([await serve(), counts]).toEqual([16, { read: FILE_PARTS, written: FILE_PARTS, closed: 0 }]);
});

test('the gateway reads ahead for no download while there are more downloads than it may have concurrent reads', async () => {
  const { start, serve, counts } = gateway();
  for (let count = 0; count < 8; count += 1) start();
  for (let count = 0; count < 8; count += 1) start(5);
  await serve();
  expect(counts.read - counts.written).toBe(8);
});

test('120 clients that stop reading make the gateway read at most 16 MiB ahead, and none of them is disconnected', async () => {
  const { start, serve, counts } = gateway();
  for (let count = 0; count < 120; count += 1) {
    start(5);
    await serve();
  }
  expect(counts.closed).toBe(0);
  expect(counts.read - counts.written).toBeLessThanOrEqual(120 + 64);
});

test('file parts that arrive after their client has disconnected do not use up the read-ahead budget of later downloads', async () => {
  const { start, serve } = gateway();
  for (let count = 0; count < 100; count += 1) {
    const hangUp = start();
    await serve(4);
    hangUp();
    await new Promise(setImmediate);
    await serve();
  }
  start();
  expect(await serve()).toBe(16);
});
