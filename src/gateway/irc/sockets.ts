/** Carries lines of IRC over TCP or TLS. */
import { createServer, type Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import type { ClientAddresses } from '../net/client-addresses';
import { IRC_LINE_BYTES } from '../net/connections';
import { closeSoon, type ListenAddress, Listener, type OnClient } from '../net/listen';

/** Opens a port for IRC clients. @throws the system's error if the port cannot be opened */
export function listenForIrc(
  address: ListenAddress,
  onClient: OnClient,
  warn: (text: string) => void,
): Promise<Listener> {
  const accept = (socket: Socket) => serve(socket, listener, onClient);
  const server = address.tls ? createTlsServer(address.tls.pems, accept) : createServer(accept);
  const listener = new Listener(server, address, warn);
  return listener.open();
}

/** Reads lines from a stream on demand, without reading ahead. Lines are truncated to `IRC_LINE_BYTES`. */
export class LineReader {
  private line = '';
  /** The unread part of the last chunk that was taken from the stream. */
  private rest: Buffer | null = null;

  constructor(private readonly stream: Pick<Socket, 'read' | 'readableLength'>) {}

  get hasUnread(): boolean {
    return this.rest !== null || this.stream.readableLength > 0;
  }

  /** @returns the next line without its line ending, decoded as Latin-1; undefined if no complete line has arrived */
  next(): string | undefined {
    for (let chunk = this.rest ?? this.stream.read(); chunk !== null; chunk = this.rest ?? this.stream.read()) {
      const end = chunk.indexOf('\n');
      const kept = Math.min(end < 0 ? chunk.length : end, IRC_LINE_BYTES - this.line.length);
      this.line += chunk.toString('latin1', 0, kept);
      this.rest = end >= 0 && end + 1 < chunk.length ? chunk.subarray(end + 1) : null;
      if (end < 0) continue;
      const line = this.line.replace(/\r$/, '');
      this.line = '';
      // IRC allows empty lines, which are ignored.
      if (line !== '') return line;
    }
    return undefined;
  }
}

/** Serves one socket. A client may write and close without reading, so all received lines are delivered before `onClose`. */
function serve(socket: Socket, listener: Listener, onClient: OnClient): void {
  let isPaused = false;
  let hasWriteFailed = false;
  let isClean = false;
  let stage: 'open' | 'closed' | 'done' = 'open';
  let isIrc: boolean | undefined;
  const reader = new LineReader(socket);
  const readLines = () => {
    while (!isPaused && stage !== 'done') {
      const line = reader.next();
      if (line === undefined) break;
      isIrc ??= beginsIrc(line, socket, listener.clientAddresses);
      if (isIrc) handlers.onLine(line);
    }
    if (stage !== 'closed' || reader.hasUnread) return;
    stage = 'done';
    handlers.onClose(isClean && !hasWriteFailed);
  };
  const onWriteFailed = () => {
    if (!hasWriteFailed) handlers.onWriteFailed();
    hasWriteFailed = true;
  };
  suppressWriteErrors(socket, onWriteFailed);
  const handlers = onClient({
    address: listener.clientAddresses.addressOf(socket),
    protocol: 'irc',
    send: (lines, onWritten) => {
      // A destroyed socket reports no error for unwritten data, so check for that before calling `onWritten`.
      if (socket.writable && !hasWriteFailed)
        socket.write(
          `${lines.join('\r\n')}\r\n`,
          (error) => error || socket.destroyed || hasWriteFailed || onWritten?.(),
        );
    },
    setAdmitted: listener.admissionOf(socket),
    pause: () => {
      isPaused = true;
    },
    resume: () => {
      isPaused = false;
      readLines();
    },
    close: () => closeSoon(socket),
  });
  socket.on('readable', readLines);
  // A client that closes with unread data causes a reset, which emits `error` instead of `end`.
  socket.on('end', () => {
    isClean = socket.writableLength === 0;
  });
  socket.on('error', () => {
    isClean = false;
  });
  socket.on('close', () => {
    stage = 'closed';
    readLines();
    if (stage === 'closed') onWriteFailed();
  });
}

/** Checks a connection's first line, and rejects a PROXY header from an unconfigured proxy: all its clients would share one rate limit. */
function beginsIrc(line: string, socket: Socket, clientAddresses: ClientAddresses): boolean {
  if (!line.startsWith('PROXY ')) return true;
  clientAddresses.onUnknownProxy(socket);
  if (socket.writable)
    socket.write('ERROR :Closing link: your proxy is not among the trusted proxies of this gateway\r\n');
  closeSoon(socket);
  return false;
}

/** Hides write errors from Node, which would destroy the socket and discard received data that has not been read yet. */
function suppressWriteErrors(socket: Socket, onFailed: () => void): void {
  const { _write: write, _writev: writeAll } = socket;
  const ignoringError = (done: () => void) => (error?: Error | null) => {
    if (error) onFailed();
    done();
  };
  socket._write = (chunk, encoding, done) => write.call(socket, chunk, encoding, ignoringError(done));
  socket._writev = (chunks, done) => writeAll?.call(socket, chunks, ignoringError(done));
}
