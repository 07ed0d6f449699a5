/** How lines of IRC travel: over TCP or TLS, and over WebSockets (IRCv3, with and without a subprotocol). */
import { createServer, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { closeSoon, type Listener, listen, Newcomers, type OnClient, type Place } from '../listen';
import { Senders } from '../senders';
import type { WebSocketProtocol } from '../websockets';
import { LINE_BYTES, TAG_BYTES } from './message';

/** The longest line with its tags, and some space for clients that end lines with more than CR LF. */
const MAX_BYTES = TAG_BYTES + LINE_BYTES + 16;
const BINARY = 'binary.ircv3.net';
const TEXT = 'text.ircv3.net';

const CR = 0x0d;
const LF = 0x0a;

/** @throws the system's error if the port cannot be opened */
export async function listenForIrc(place: Place, onClient: OnClient, warn: (text: string) => void): Promise<Listener> {
  const newcomers = new Newcomers();
  const senders = new Senders(place.proxies ?? [], warn);
  const accept = (socket: Socket) => serve(socket, onClient, newcomers, senders);
  const server = place.tls ? createTlsServer(place.tls.pems, accept) : createServer(accept);
  return listen(server, place, warn, newcomers, senders);
}

export const IRC_OVER_WEBSOCKET: WebSocketProtocol = {
  protocol: 'irc',
  subprotocols: [BINARY, TEXT],
  binary: BINARY,
  lineBytes: MAX_BYTES,
  farewell,
};

function farewell(reason: string): string {
  return `ERROR :Closing link: ${reason}`;
}

/** Splits what arrives into lines. A line that is too long is dropped, and reported as undefined. */
export class LineReader {
  private parts: Uint8Array[] = [];
  private bytes = 0;

  constructor(private readonly onLine: (line: Uint8Array | undefined) => void) {}

  /** @returns how many bytes were read: fewer than all if `isPaused` says so after a line */
  push(chunk: Uint8Array, isPaused = () => false): number {
    let start = 0;
    for (let end = chunk.indexOf(LF); end >= 0; end = chunk.indexOf(LF, start)) {
      this.add(chunk.subarray(start, end));
      this.endLine();
      start = end + 1;
      if (isPaused()) return start;
    }
    this.add(chunk.subarray(start));
    return chunk.length;
  }

  private add(part: Uint8Array): void {
    if (part.length === 0) return;
    this.bytes += part.length;
    // Copied, because a view would keep the whole chunk in memory.
    if (this.bytes <= MAX_BYTES) this.parts.push(Buffer.from(part));
    else this.parts = [];
  }

  private endLine(): void {
    const [line, isTooLong] = [Buffer.concat(this.parts), this.bytes > MAX_BYTES];
    this.parts = [];
    this.bytes = 0;
    const end = line.at(-1) === CR ? line.length - 1 : line.length;
    if (isTooLong) this.onLine(undefined);
    // Empty lines are allowed, and mean nothing.
    else if (end > 0) this.onLine(line.subarray(0, end));
  }
}

/** A sender may write its lines and close without reading. All that has arrived is handed on, and only then that it has closed. */
function serve(socket: Socket, onClient: OnClient, newcomers: Newcomers, senders: Senders): void {
  let [isPaused, isDeaf, isClean] = [false, false, false];
  let stage: 'open' | 'closed' | 'done' = 'open';
  /** What was read from the socket, and comes after a pause. */
  let rest: Uint8Array | null = null;
  let speaksIrc: boolean | undefined;
  const reader = new LineReader((line) => {
    speaksIrc ??= beginsIrc(line, socket, senders);
    if (speaksIrc) handlers.onLine(line);
  });
  const readOn = () => {
    while (!isPaused && stage !== 'done') {
      const chunk: Uint8Array | null = rest ?? socket.read();
      if (chunk === null) break;
      const read = reader.push(chunk, () => isPaused);
      rest = read < chunk.length ? chunk.subarray(read) : null;
    }
    if (stage !== 'closed' || rest !== null || socket.readableLength > 0) return;
    stage = 'done';
    handlers.onClose(isClean && !isDeaf);
  };
  const onDeaf = () => {
    if (!isDeaf) handlers.onDeaf();
    isDeaf = true;
  };
  readOnAfterFailedWrites(socket, onDeaf);
  const handlers = onClient({
    address: senders.addressOf(socket),
    protocol: 'irc',
    farewell,
    send: (lines, onWritten) => {
      // A socket that is destroyed reports no error for what it did not write.
      if (socket.writable && !isDeaf)
        socket.write(`${lines.join('\r\n')}\r\n`, (error) => error || socket.destroyed || isDeaf || onWritten?.());
    },
    setAdmitted: newcomers.setterFor(socket),
    pause: () => {
      isPaused = true;
    },
    resume: () => {
      isPaused = false;
      readOn();
    },
    close: () => closeSoon(socket),
  });
  socket.on('readable', readOn);
  // Whoever closes without having read everything causes an error instead.
  socket.on('end', () => {
    isClean = socket.writableLength === 0;
  });
  socket.on('error', () => {
    isClean = false;
  });
  socket.on('close', () => {
    stage = 'closed';
    readOn();
    if (stage === 'closed') onDeaf();
  });
}

/** Not with the header of a proxy that the gateway was not told of: all its clients would share one address. Closes the connection then. */
function beginsIrc(line: Uint8Array | undefined, socket: Socket, senders: Senders): boolean {
  if (!line || !Buffer.from(line).toString('latin1').startsWith('PROXY ')) return true;
  senders.onUnknownProxy(socket);
  if (socket.writable) socket.write(`${farewell('this gateway was not told of your proxy')}\r\n`);
  closeSoon(socket);
  return false;
}

/** Node destroys a socket when a write fails, and with it what the system has received and nobody has read yet. */
function readOnAfterFailedWrites(socket: Socket, onFailed: () => void): void {
  const { _write: write, _writev: writeAll } = socket;
  const forgiving = (done: () => void) => (error?: Error | null) => {
    if (error) onFailed();
    done();
  };
  socket._write = (chunk, encoding, done) => write.call(socket, chunk, encoding, forgiving(done));
  socket._writev = (chunks, done) => writeAll?.call(socket, chunks, forgiving(done));
}
