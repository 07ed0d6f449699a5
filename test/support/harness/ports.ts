/** Allocates ports for the private cluster of a test or a benchmark. */
import { randomInt } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { createServer } from 'node:net';

/** Below the ephemeral port range, where an outgoing connection could take a server's port first. */
const FIRST = 20_000;
const SPAN = 12_000;

/**
 * The first of `count` free ports in a row on the loopback address. No other caller gets them while this process lives. So a
 * test that runs at the same time cannot take the port of a server that has not started yet, or is down.
 */
export async function freePorts(count: number): Promise<number> {
  for (;;) {
    const first = FIRST + randomInt(SPAN);
    const ports = Array.from({ length: count }, (_, offset) => first + offset);
    const claims = await Promise.all(ports.map(claim));
    if (claims.every(Boolean) && (await Promise.all(ports.map(isFree))).every(Boolean)) return first;
    for (const socket of claims) socket?.close();
  }
}

/** Reserves a port number by binding its UDP port, which leaves the TCP port free. @returns undefined if it is already reserved */
function claim(port: number): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4');
    socket.once('error', () => socket.close(() => resolve(undefined)));
    socket.bind(port, '127.0.0.1', () => resolve(socket.unref()));
  });
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
