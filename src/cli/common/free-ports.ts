/** Finds ports on loopback for a cluster that runs beside other programs, such as the demo or a rehearsal. */
import { createServer } from 'node:net';
import { EXIT, ExitError } from '../../lib/exit';

/** This range is below Linux's ephemeral ports, so that an outgoing connection cannot take a server's port. */
const FIRST_PORT = 20_000;
const LAST_PORT = 32_000;
const PORT_TRIES = 50;

/**
 * Finds `count` consecutive free ports.
 * @returns the first of them
 * @throws ExitError
 */
export async function freePorts(count: number): Promise<number> {
  for (let tries = 0; tries < PORT_TRIES; tries += 1) {
    const first = FIRST_PORT + Math.floor(Math.random() * (LAST_PORT - FIRST_PORT));
    const free = await Promise.all(Array.from({ length: count }, (_, offset) => isFree(first + offset)));
    if (free.every(Boolean)) return first;
  }
  const between = `between ${FIRST_PORT} and ${LAST_PORT}`;
  throw new ExitError(EXIT.system, `127.0.0.1: found no ${count} free ports in a row ${between}; try again`);
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
