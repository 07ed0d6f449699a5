/**
 * File downloads, and uploads from IRC clients (soju.im/filehost). No file can run scripts in the web app's origin: its
 * media type is detected from its first bytes, and content sniffing by browsers is disabled.
 */
import type { IncomingHttpHeaders, ServerResponse } from 'node:http';
import { type Context, Hono } from 'hono';
import { DOWNLOAD, safeName, urlOfFile } from '../../chat/values/attachments';
import type { ChatSession } from '../../client/session/chat-session';
import type { Client } from '../../client/session/client';
import { readAhead } from '../../client/session/read-ahead';
import type { Content, FileToSend, TransferError } from '../../client/session/transfers';
import { pause } from '../../lib/machine';
import { TICKET, TICKET_COOKIE } from '../../protocol/wire/ticket';
import type { ClusterConnection } from '../sessions/cluster-connection';
import { bearerOf, type Callers } from './callers';
import { fail, HttpError, type Problem } from './error';
import { FairBudget, FairQueue } from './fairness';
import { type PendingRequest, type Requests, STALL_MS, STALLED } from './requests';
import { respond, statusOf } from './responses';
import type { Bindings } from './server';

export interface FileOptions {
  /** The address of the web app. */
  readonly url: string;
  /** The session of the IRC client that was given this upload token. */
  sessionOf(token: string): Pick<ChatSession, 'upload' | 'linkTo'> | undefined;
}

/** The size of a file, and a function that reads its parts in order. */
export type FileContent = Pick<FileToSend, 'bytes' | 'read'>;

/**
 * CORS headers that let the web app's service worker download from any gateway. They do not apply to requests with cookies, so
 * another site can read only what its own ticket or token allows.
 */
export const ANY_ORIGIN = {
  'access-control-allow-origin': '*',
  'access-control-allow-headers': 'authorization, range',
  'access-control-expose-headers': '*',
  'access-control-max-age': '3600',
};
const HEADERS = {
  ...ANY_ORIGIN,
  // Without `allow-same-origin`, Chromium does not play an audio or video file that is opened in its own tab. Scripts stay blocked.
  'content-security-policy':
    "sandbox allow-same-origin; default-src 'none'; img-src 'self'; media-src 'self'; style-src 'unsafe-inline'",
  // A deleted file must not remain in a browser's cache.
  'cache-control': 'no-store',
  'accept-ranges': 'bytes',
};
/** A new photo gets a new ID, so a cached one is never stale. */
const PHOTO_CACHING = { 'cache-control': 'private, max-age=86400, immutable' };
const NO_LOGIN: Problem = {
  code: 'bad-token',
  message:
    'this file needs a login; sign in to the chat in this browser, or send a token as Authorization: Bearer TOKEN',
};
/** CORS headers for uploads. The upload URL contains its own secret, so web IRC clients on any origin may use it. */
const CORS_HEADERS = {
  'access-control-allow-origin': '*',
  'access-control-allow-headers': 'authorization, content-type, content-disposition',
  'access-control-expose-headers': 'location',
};
/** The delay before retrying a failed lookup. This gateway's server may lag behind the server that confirmed a new file. */
export const LOOKUP_RETRY_MS = 250;
/** The memory limit for download data that is buffered for slow clients, across all downloads. */
const MAX_UNREAD_BYTES = 48 * 1024 * 1024;
/** Downloads read ahead only while less than this is buffered. The rest of the memory is for the parts that are being sent. */
const READ_AHEAD_BYTES = 16 * 1024 * 1024;
/**
 * How long a client may take to send one chunk of an upload. It is shorter than the request timeout (`HOLD_MS`), so that a
 * stalled upload is aborted before the uploads queued behind it time out.
 */
export const CHUNK_MS = 20_000;
const CHUNK_TIMEOUT: Problem = { code: 'unavailable', message: `the upload stalled for ${CHUNK_MS / 1000} s` };
/** The upload requests in progress, by chat session. A session sends its files one at a time. */
const uploadsOf = new WeakMap<object, Set<PendingRequest>>();

export function fileRoutes(downloads: Downloads, requests: Requests, callers: Callers, options: FileOptions) {
  const asText = (headers: object) => (why: Problem) =>
    respond(`${why.message}\n`, 'text/plain; charset=utf-8', statusOf(why.code), headers);
  const download = ({ req, env }: Context<{ Bindings: Bindings }>, id: string, name?: string) => {
    const file = {
      id,
      name,
      isPreview: req.query('preview') !== undefined,
      isSaved: req.query('download') !== undefined,
    };
    const { headers } = env.incoming;
    const ticket =
      req.query('ticket') ?? /^Ticket (.+)/.exec(headers.authorization ?? '')?.[1] ?? ticketInCookies(headers);
    const send = (request: PendingRequest) => {
      if (TICKET.test(ticket)) return downloads.send(request, { ...file, ticket });
      const token = bearerOf(headers);
      if (token === undefined) throw new HttpError(NO_LOGIN);
      return callers.serve(token, request, async (caller) => {
        // Wait for the token's login. The first login registers its key, and until then the servers refuse its download ticket.
        await caller.until('valid', request);
        return downloads.send(request, { ...file, ticket: caller.ticket() });
      });
    };
    return requests.run(env, send, asText({ ...ANY_ORIGIN, 'www-authenticate': 'Bearer' }));
  };
  return new Hono<{ Bindings: Bindings }>()
    .get('/files/:id{[0-9a-f]{32}}/:name', (context) =>
      download(context, context.req.param('id'), context.req.param('name')),
    )
    .get('/files/photos/:id{[0-9a-f]{32}}', (context) => download(context, context.req.param('id')))
    .options('/files/*', (context) => context.body(null, 204, ANY_ORIGIN))
    .options('/upload/:token', (context) => context.body(null, 204, { ...CORS_HEADERS, allow: 'OPTIONS, POST' }))
    .post('/upload/:token', ({ req, env }) =>
      requests.run(env, (request) => receive(request, req.param('token'), options), asText(CORS_HEADERS)),
    );
}

/** Reads the download ticket from the cookie named after the request's port. A proxy may hide that port, so any port's cookie will do. */
function ticketInCookies({ cookie = '', host = '' }: IncomingHttpHeaders): string {
  const ofPort = (port: string) => new RegExp(`(?:^|; )${TICKET_COOKIE}${port}=([^;]*)`).exec(cookie)?.[1];
  return ofPort(/:(\d{1,5})$/.exec(host)?.[1] ?? '') ?? ofPort('\\d*') ?? '';
}

interface RequestedFile {
  readonly id: string;
  /** The file's name; undefined for a person's photo. */
  readonly name: string | undefined;
  readonly ticket: string;
  readonly isPreview: boolean;
  /** Whether a browser should save the file although it could show it. */
  readonly isSaved: boolean;
}

/**
 * Serves all downloads through one cluster client; the servers check the download ticket of each read. Reads are scheduled round-robin by
 * file, then by client address. All lookups of a file's size and type share a single turn in that rotation, so that requests for
 * made-up links cannot starve real downloads.
 */
export class Downloads {
  private readonly queue: FairQueue;
  private readonly unread = new FairBudget<ServerResponse>(MAX_UNREAD_BYTES, ({ req }) => req.socket.destroy());

  constructor(
    private readonly connection: ClusterConnection,
    private readonly client: () => Client,
  ) {
    this.queue = new FairQueue(connection.limits.queriesAtOnce);
  }

  async send(request: PendingRequest, file: RequestedFile): Promise<Response | undefined> {
    const { incoming, outgoing } = request.http;
    request.abortOnHangUp();
    request.setTimeout();
    const lookUp = () => {
      const [content, withdraw] = this.read(request, file, 0, 0);
      return request.wait(content).finally(withdraw);
    };
    const { media, size } = await lookUp().catch(async () => {
      await request.wait(pause(this.connection.machine, LOOKUP_RETRY_MS));
      return lookUp();
    });
    const range = rangeOf(incoming.headers.range, size);
    if (range === 'outside')
      return new Response(null, { status: 416, headers: { ...HEADERS, 'content-range': `bytes */${size}` } });
    const [from, to] = range ?? [0, size];
    const saved = urlOfFile('', { id: file.id, name: safeName(file.name ?? 'photo') }).replace(/.*\//, '');
    const status = range ? 206 : 200;
    const headers = {
      ...HEADERS,
      ...(file.name === undefined && PHOTO_CACHING),
      'content-type': media,
      'content-length': String(to - from),
      'content-disposition': `${file.isSaved || media === DOWNLOAD ? 'attachment' : 'inline'}; filename*=UTF-8''${saved}`,
      ...(range && { 'content-range': `bytes ${from}-${to - 1}/${size}` }),
    };
    if (incoming.method === 'HEAD') return new Response(null, { status, headers });
    outgoing.writeHead(status, headers).flushHeaders();
    try {
      await this.sendRange(request, file, from, to);
    } finally {
      // The status is sent, so only a closed connection can tell the client that the file is incomplete.
      if (!outgoing.writableEnded) incoming.socket.destroy();
    }
  }

  private async sendRange(request: PendingRequest, file: RequestedFile, from: number, to: number): Promise<void> {
    const { outgoing } = request.http;
    // For each unanswered read, the function that withdraws it.
    const reads = new Set<() => void>();
    let unreadBytes = 0;
    const hold = (bytes: number) => {
      unreadBytes += bytes;
      this.unread.set(file.id, outgoing, unreadBytes);
    };
    const read = async (offset: number, length: number) => {
      const [content, withdraw] = this.read(request, file, offset, length);
      reads.add(withdraw);
      const { bytes } = await content;
      if (reads.delete(withdraw)) hold(bytes.length);
      return bytes;
    };
    const mayReadAhead = () => this.queue.hasSpareSlot && this.unread.bytes < READ_AHEAD_BYTES;
    const parts = readAhead({ read, mayReadAhead, nowMs: () => this.connection.machine.clock.monotonicMs() }, from, to);
    try {
      for (let offset = from; offset < to;) {
        request.setTimeout(STALL_MS, STALLED);
        const { done, value: bytes } = await request.wait(parts.next());
        if (done) break;
        offset += bytes.length;
        await request.wait(new Promise((resolve) => outgoing.write(bytes, resolve)));
        hold(-bytes.length);
        if (offset >= to) outgoing.end();
      }
    } finally {
      for (const withdraw of reads) withdraw();
      reads.clear();
      hold(-unreadBytes);
    }
  }

  /**
   * Queues a read of a part of a file from the servers.
   * @param length the maximum number of bytes; 0 only looks up the file's size and type
   * @see FairQueue.add
   */
  private read(
    request: PendingRequest,
    { id, isPreview, ticket }: RequestedFile,
    offset: number,
    length: number,
  ): [Promise<Content>, () => void] {
    const { transfers } = this.client();
    return this.queue.add(length > 0 ? id : '', request.http.address, () =>
      transfers
        .sendQuery<'content'>({ type: 'content', file: id, offset, length, isPreview, ticket })
        .catch((error: TransferError) => {
          throw new HttpError(error);
        }),
    );
  }
}

/** Parses a single Range (RFC 9110) into [start, exclusive end]. @returns undefined: send the whole file */
export function rangeOf(header: string | undefined, size: number): readonly [number, number] | 'outside' | undefined {
  const [, first = '', last = ''] = /^bytes=(\d{0,15})-(\d{0,15})$/i.exec(header ?? '') ?? [];
  if (first + last === '' || (first !== '' && last !== '' && Number(last) < Number(first))) return undefined;
  const from = first === '' ? Math.max(0, size - Number(last)) : Number(first);
  const to = first === '' || last === '' ? size : Math.min(size, Number(last) + 1);
  return from < to ? [from, to] : 'outside';
}

/** Stores a file uploaded by an IRC client. The client then has an hour to post the file's link. */
async function receive(request: PendingRequest, token: string, { sessionOf }: FileOptions): Promise<Response> {
  const session = sessionOf(token);
  const message = 'this upload URL expired when its IRC connection closed; reconnect to get a new one';
  if (!session) fail('not-allowed', message);
  request.http.admit();
  request.setTimeout();
  const name = nameIn(request.http.incoming.headers['content-disposition'] ?? '');
  const id = await storeFile(request, session, { room: '', name, ...streamedBody(request) });
  return new Response(null, { status: 201, headers: { ...CORS_HEADERS, location: session.linkTo({ id, name }) } });
}

/**
 * Uploads a file to the servers without posting its message. If that fails, or the request is aborted, nothing of it is kept.
 * The caller must start the request's timeout. A session uploads one file at a time, so progress on any of its files restarts the timeout.
 * @param cancel cancels only the upload; the request continues
 * @returns the file's ID, for the command `share` or `cancel-upload`
 * @throws HttpError
 */
export async function storeFile(
  request: PendingRequest,
  session: Pick<ChatSession, 'upload'>,
  file: FileToSend,
  cancel = new AbortController(),
) {
  let id = '';
  const onStep = (step: { readonly file: string }) => {
    id = step.file;
  };
  const uploads = (uploadsOf.get(session) ?? new Set()).add(request);
  uploadsOf.set(session, uploads);
  const read = (offset: number, length: number) => {
    for (const other of uploads) other.setTimeout();
    request.setTimeout(CHUNK_MS, CHUNK_TIMEOUT);
    return file.read(offset, length).finally(() => request.setTimeout());
  };
  const uploaded = session.upload({ ...file, read, isUnposted: true }, onStep, cancel.signal);
  const outcome = await request.wait(uploaded).catch((error) => {
    uploads.delete(request);
    cancel.abort();
    throw error;
  });
  uploads.delete(request);
  if (outcome.type === 'error') throw new HttpError(outcome);
  return id;
}

export function inMemory(content: Buffer): FileContent {
  return { bytes: content.length, read: async (offset, length) => content.subarray(offset, offset + length) };
}

/** The request body as file content that is read on demand, which applies backpressure. @throws HttpError 411 */
export function streamedBody(request: PendingRequest): FileContent {
  const declared = request.http.incoming.headers['content-length'] ?? '';
  if (!/^\d{1,15}$/.test(declared)) fail('length-needed', 'send the size of the file in a Content-Length header');
  return { bytes: Number(declared), read: readerOf(request) };
}

/** Returns a function that reads consecutive parts of the request body. */
export function readerOf(request: PendingRequest): FileContent['read'] {
  const { incoming, outgoing } = request.http;
  request.abortOnHangUp();
  const source: AsyncIterator<Buffer> = incoming.iterator({ destroyOnReturn: false });
  let rest: Buffer = Buffer.alloc(0);
  return async (offset, length) => {
    // Send 100 Continue only at the first read, which means that the servers have space for the file.
    if (offset === 0 && incoming.headers.expect !== undefined) outgoing.writeContinue();
    const part = Buffer.alloc(length);
    for (let size = 0; size < length;) {
      if (rest.length === 0) rest = (await source.next().catch(() => undefined))?.value;
      if (!rest) fail('bad-request', 'the request body ended before the whole file had arrived');
      const copied = rest.copy(part, size);
      size += copied;
      rest = rest.subarray(copied);
    }
    return part;
  };
}

/** The file name in a Content-Disposition header (RFC 6266). Also accepts raw UTF-8, which some clients send. */
export function nameIn(disposition: string): string {
  const encoded = /filename\*=utf-8'[^']*'([^;\s]+)/i.exec(disposition)?.[1];
  const [, quoted, bare = ''] = /filename=(?:"((?:[^"\\]|\\.)*)"|([^;]*))/i.exec(disposition) ?? [];
  const bytes = encoded?.replace(/%([\da-f]{2})/gi, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)));
  return safeName(Buffer.from(bytes ?? quoted?.replace(/\\(.)/g, '$1') ?? bare, 'latin1').toString());
}
