/** Listens for IRC clients: on TCP or TLS, and for WebSockets (IRCv3 WebSocket, with and without a subprotocol). Serves the page. */

import { createHash, createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync, unwatchFile, watchFile } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createServer as createHttpServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import path from 'node:path';
import { createSecureContext, createServer as createTlsServer, type Server as TlsServer } from 'node:tls';
import { type WebSocket, WebSocketServer } from 'ws';
import { EXIT, ExitError } from '../lib/exit';
import { fileProblem } from '../lib/system-errors';
import { type ClientSocket, MAX_CONNECTIONS, type SocketHandlers } from './front';
import { LINE_BYTES, TAG_BYTES } from './irc/message';

/** Where to listen. Port 0: any free one. */
export interface Place {
  readonly host: string;
  readonly port: number;
  /** PEM files with the certificate and its key. They are read again when they change. */
  readonly tls?: { readonly cert: string; readonly key: string };
}

export interface Listener {
  readonly port: number;
  close(): Promise<void>;
}

/** Makes what handles a new client. */
export type OnClient = (socket: ClientSocket) => SocketHandlers;

/** The longest line with its tags, and some space for clients that end lines with more than CR LF. */
const MAX_BYTES = TAG_BYTES + LINE_BYTES + 16;
/** A longer message closes a WebSocket. */
const MAX_MESSAGE_BYTES = 96 * 1024;
/** The most connections that have not logged in. */
const MAX_NEWCOMERS = 4096;
const OF_PAGE = 'synod';
const SUBPROTOCOLS = ['binary.ircv3.net', 'text.ircv3.net'];
/** How often the files of a certificate are looked at. */
const LOOK_MS = 5000;
/** Whoever does not read what was sent last has this long after the door has closed the connection. */
const LAST_READ_MS = 2000;

const CR = 0x0d;
const LF = 0x0a;

/** @throws the system's error if the port cannot be opened */
export async function listenForLines(
  place: Place,
  onClient: OnClient,
  warn: (text: string) => void,
): Promise<Listener> {
  const newcomers = new Newcomers();
  const accept = (socket: Socket) => serve(socket, onClient, newcomers);
  const server = place.tls ? createTlsServer(readTls(place.tls), accept) : createServer(accept);
  return listening(server, place, warn, newcomers);
}

/**
 * @param isOpenToSites whether pages of all web sites may connect. Otherwise only those of this machine may: browsers let every page
 * connect, and say where it is from
 * @throws the system's error if the port cannot be opened
 */
export async function listenForWebSockets(
  place: Place,
  onClient: OnClient,
  warn: (text: string) => void,
  isOpenToSites: boolean,
): Promise<Listener> {
  const server = place.tls ? createHttpsServer(readTls(place.tls)) : createHttpServer();
  const sockets = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    allowSynchronousEvents: false,
    maxPayload: MAX_MESSAGE_BYTES,
    // The page proves who it is with a key, which pages of other sites cannot use.
    verifyClient: ({ req }: { req: IncomingMessage }) => isOfPage(req) || isOpenToSites || isOfThisMachine(req),
    handleProtocols: (offered, request) =>
      isOfPage(request) ? OF_PAGE : ([...offered].find((name) => SUBPROTOCOLS.includes(name)) ?? false),
  });
  const newcomers = new Newcomers();
  server.on('request', servePage);
  server.on('upgrade', (request, tcp, head) => {
    sockets.handleUpgrade(request, tcp, head, (socket) => serveWebSocket(socket, request.socket, onClient, newcomers));
  });
  return listening(server, place, warn, newcomers);
}

function isOfPage({ headers }: IncomingMessage): boolean {
  return headers['sec-websocket-protocol'] === OF_PAGE;
}

/** Whether it comes from no page of another site, and through no proxy that says so. */
function isOfThisMachine({ headers }: IncomingMessage): boolean {
  const { host = '', origin = host } = headers;
  const isLocal = (name: string) => /^(?:https?:\/\/)?(?:localhost|127(?:\.\d{1,3}){3}|\[::1\])(?::\d+)?$/.test(name);
  return (
    isLocal(host) && isLocal(origin) && !Object.keys(headers).some((name) => /forwarded|^x-real-ip$|^via$/.test(name))
  );
}

/** Connections that have not logged in. If there are too many, the oldest one is closed: so silent ones keep nobody out. */
class Newcomers {
  /** By address and port, which a TLS socket shares with the TCP socket below it. */
  private readonly sockets = new Map<string, Socket>();

  add(socket: Socket): void {
    this.sockets.set(peerOf(socket), socket);
    socket.once('close', this.remover(socket));
    for (const [peer, oldest] of this.sockets) {
      if (this.sockets.size <= MAX_NEWCOMERS) break;
      this.sockets.delete(peer);
      oldest.destroy();
    }
  }

  /** @returns what takes the connection off the list */
  remover(socket: Socket): () => void {
    const peer = peerOf(socket);
    return () => void this.sockets.delete(peer);
  }
}

/** Where a client is, for counting its tries. With IPv6 that is its /64 network, because it may use any address in there. */
export function originOf({ remoteAddress = '' }: Pick<Socket, 'remoteAddress'>): string {
  const address = remoteAddress.replace(/^::ffff:(?=.*\.)/, '');
  if (!address.includes(':') || address === '::1') return address;
  const [before = [], after = []] = address.split('::').map((part) => part.split(':').filter(Boolean));
  const zeros = Array<string>(8 - before.length - after.length).fill('0');
  return `${[...before, ...zeros, ...after].slice(0, 4).join(':')}::/64`;
}

function peerOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}

async function listening(
  server: Server,
  { host, port, tls }: Place,
  warn: (text: string) => void,
  newcomers: Newcomers,
): Promise<Listener> {
  server.maxConnections = MAX_CONNECTIONS;
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    socket.setNoDelay().setKeepAlive(true);
    newcomers.add(socket);
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    // Without a host Node listens on both families, or on IPv4 alone where there is no IPv6.
    server.listen(port, host === '::' ? undefined : host, MAX_NEWCOMERS, () => {
      server.off('error', reject);
      resolve();
    });
  });
  server.on('error', (error) => warn(`a connection failed: ${error.message}`));
  // A handshake that fails is the client's affair.
  server.on('tlsClientError', () => {});
  const stopWatching = tls ? followTls(server as TlsServer, tls, warn) : () => {};
  return {
    port: (server.address() as AddressInfo).port,
    close: () =>
      new Promise((resolve) => {
        stopWatching();
        server.close(() => resolve());
        for (const socket of sockets) closeSoon(socket);
      }),
  };
}

/** Closes after everything is sent, or soon in any case. */
function closeSoon(socket: Socket): void {
  socket.destroySoon();
  const timer = setTimeout(() => socket.destroy(), LAST_READ_MS);
  socket.once('close', () => clearTimeout(timer));
}

// ---- TLS ----------------------------------------------------------------------------------------------------------

/** @throws ExitError that names the file */
function readTls(files: NonNullable<Place['tls']>) {
  const cert = readPem(files.cert, 'a certificate', (pem) => createSecureContext({ cert: pem }));
  const key = readPem(files.key, 'a private key without a passphrase', (pem) => createPrivateKey(pem));
  if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
    throw new ExitError(
      EXIT.config,
      `${files.key}: not the key of ${files.cert}; name the two files that belong together`,
    );
  return { cert, key };
}

function readPem(file: string, what: string, check: (pem: Buffer) => unknown): Buffer {
  try {
    const pem = readFileSync(file);
    check(pem);
    return pem;
  } catch (cause) {
    const { code, syscall } = cause as NodeJS.ErrnoException;
    if (syscall) throw new ExitError(EXIT.config, fileProblem(file, 'cannot be used', cause), { cause });
    throw new ExitError(EXIT.config, `${file}: cannot be used (${code}); it must be ${what}, in PEM format`, { cause });
  }
}

/** Uses a new certificate for new connections. The files may be replaced, or be links that lead elsewhere later. */
function followTls(server: TlsServer, files: NonNullable<Place['tls']>, warn: (text: string) => void): () => void {
  let timer: NodeJS.Timeout | undefined;
  const reread = () => {
    clearTimeout(timer);
    // The two files are written one after the other.
    timer = setTimeout(() => {
      try {
        server.setSecureContext(readTls(files));
      } catch (error) {
        warn(`the old certificate stays: ${(error as Error).message}`);
      }
    }, LOOK_MS + 1000);
  };
  for (const file of [files.cert, files.key]) watchFile(file, { interval: LOOK_MS }, reread);
  return () => {
    clearTimeout(timer);
    for (const file of [files.cert, files.key]) unwatchFile(file, reread);
  };
}

// ---- Lines over TCP -----------------------------------------------------------------------------------------------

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
function serve(socket: Socket, onClient: OnClient, newcomers: Newcomers): void {
  let [isPaused, isDeaf, isClean] = [false, false, false];
  let stage: 'open' | 'closed' | 'done' = 'open';
  /** What was read from the socket, and comes after a pause. */
  let rest: Uint8Array | null = null;
  const reader = new LineReader((line) => handlers.onLine(line));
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
    address: originOf(socket),
    send: (lines, onWritten) => {
      // A socket that is destroyed reports no error for what it did not write.
      if (socket.writable && !isDeaf)
        socket.write(`${lines.join('\r\n')}\r\n`, (error) => error || socket.destroyed || isDeaf || onWritten?.());
    },
    admit: newcomers.remover(socket),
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

// ---- WebSockets: a line each --------------------------------------------------------------------------------------

function serveWebSocket(socket: WebSocket, tcp: Socket, onClient: OnClient, newcomers: Newcomers): void {
  const isPage = socket.protocol === OF_PAGE;
  const isBinary = socket.protocol === 'binary.ircv3.net';
  const handlers = onClient({
    address: originOf(tcp),
    isPage,
    send: (lines, onWritten) => {
      const onLast = (error?: Error) => error || tcp.destroyed || onWritten?.();
      tcp.cork();
      for (const [at, line] of lines.entries())
        socket.send(line, { binary: isBinary }, at === lines.length - 1 ? onLast : undefined);
      tcp.uncork();
    },
    admit: newcomers.remover(tcp),
    pause: () => socket.pause(),
    resume: () => socket.resume(),
    close: () => {
      socket.close(1000);
      closeSoon(tcp);
    },
  });
  socket.on('message', (data: Buffer) => {
    // Some clients end the line all the same.
    const end = data.indexOf(LF) < 0 ? data.length : data.indexOf(LF);
    const line = data.subarray(0, data[end - 1] === CR ? end - 1 : end);
    if (line.length > 0) handlers.onLine(line.length > MAX_BYTES && !isPage ? undefined : line);
  });
  socket.on('error', () => {});
  socket.on('close', (code) => handlers.onClose(code === 1000 || code === 1001));
}

// ---- The files of the page ----------------------------------------------------------------------------------------

const PAGE = path.resolve(__dirname, '../../dist/page');
const TYPES = {
  html: 'text/html',
  js: 'text/javascript',
  css: 'text/css',
  svg: 'image/svg+xml',
  json: 'application/manifest+json',
};
const HEADERS = {
  'content-security-policy': [
    ...['default-src', 'base-uri', 'form-action', 'frame-ancestors'].map((name) => `${name} 'none'`),
    ...['script', 'style', 'img', 'connect', 'manifest'].map((name) => `${name}-src 'self'`),
  ].join('; '),
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cache-control': 'no-cache',
  vary: 'accept-encoding',
};

/** Reads the file each time, so that an update needs no new front. */
async function servePage({ method, url = '', headers }: IncomingMessage, response: ServerResponse): Promise<void> {
  const [asked, name = 'index', type = 'html'] = /^\/(?:([a-z-]+)\.(html|js|css|svg|json))?(?:\?.*)?$/.exec(url) ?? [];
  const encoding = ['br', 'gzip'].find((one) => headers['accept-encoding']?.includes(one));
  const file = path.join(PAGE, `${name}.${type}${encoding ? `.${encoding}` : ''}`);
  const content = asked && (method === 'GET' || method === 'HEAD') && (await readFile(file).catch(() => undefined));
  if (!content)
    return void response.writeHead(404, { ...HEADERS, 'content-type': 'text/plain' }).end('There is no such page.\n');
  const etag = `"${createHash('sha256').update(content).digest('base64url')}"`;
  const own = {
    etag,
    'content-type': `${TYPES[type as keyof typeof TYPES]}; charset=utf-8`,
    ...(encoding && { 'content-encoding': encoding }),
  };
  response.writeHead(headers['if-none-match'] === etag ? 304 : 200, { ...HEADERS, ...own }).end(content);
}
