/** Allocates ports for the private cluster of a test or a benchmark. */
import { randomInt } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { createServer } from 'node:net';

/**
 * The lowest port to allocate. All ports are below the ephemeral range, so that no outgoing connection can take a port meant for a server.
 */
const FIRST = 20_000;
const SPAN = 12_000;

/**
 * Reserves `count` consecutive free ports on the loopback address, and returns the first. No other caller gets them while this process
 * lives, so a concurrent test cannot take the port of a server that has not started yet, or is down.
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
