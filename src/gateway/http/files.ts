/**
 * The links of files, and where IRC clients upload them (soju.im/filehost). Nothing that somebody has sent runs as the page: its type
 * follows from its first bytes, and browsers may not guess another one.
 */
import type { HttpBindings } from '@hono/node-server';
import { type Context, Hono } from 'hono';
import { DOWNLOAD, safeName, urlOfFile } from '../../chat/attachments';
import type { ChatSession } from '../../client/session/chat-session';
import { type Content, type FileToSend, TransferError, type Transfers } from '../../client/session/transfers';
import type { Timers } from '../../lib/machine';

export interface FileGateway {
  /** Of a client without a session. */
  transfers(): Pick<Transfers, 'read' | 'download'>;
  /** The session of the IRC client that was told this token. */
  sessionOf(token: string): Pick<ChatSession, 'upload'> | undefined;
  /** The address of the page. */
  readonly url: string;
  readonly timers: Timers;
}

const HEADERS = {
  // Without `allow-same-origin`, Chromium plays no sound or video in a tab of its own. No script runs either way.
  'content-security-policy':
    "sandbox allow-same-origin; default-src 'none'; img-src 'self'; media-src 'self'; style-src 'unsafe-inline'",
  // A file that is deleted must not stay in a browser.
  'cache-control': 'no-store',
  'accept-ranges': 'bytes',
};
/** The address of an upload has its secret, so IRC clients in a browser may use it. */
const FOR_ANY_SITE = {
  'access-control-allow-origin': '*',
  'access-control-allow-headers': 'authorization, content-type, content-disposition',
  'access-control-expose-headers': 'location',
};
const STATUSES: Readonly<Record<string, 403 | 404 | 413 | 500 | 503 | 507>> = {
  'no-such-file': 404,
  'file-too-large': 413,
  'over-quota': 507,
  'disk-full': 507,
  damaged: 500,
  'too-many-questions': 503,
  unreachable: 503,
};
/** How long a request waits for a server, milliseconds. */
const PATIENCE_MS = 20_000;
/** This gateway's server may get a new file a moment later than the one that has confirmed it. Milliseconds. */
const LAG_MS = 250;

export function fileRoutes(gateway: FileGateway): Hono {
  return new Hono()
    .get('/files/:id{[0-9a-f]{32}}/:name', (context) => send(context, gateway).catch((error) => refuse(context, error)))
    .options('/upload/:token', (context) => context.body(null, 204, { ...FOR_ANY_SITE, allow: 'OPTIONS, POST' }))
    .post('/upload/:token', (context) =>
      receive(context, gateway).catch((error) => refuse(context, error, FOR_ANY_SITE)),
    );
}

function refuse(context: Context, error: unknown, headers = {}): Response {
  if (!(error instanceof TransferError)) throw error;
  return context.text(`${error.message}\n`, STATUSES[error.code] ?? 403, headers);
}

async function send(context: Context, gateway: FileGateway): Promise<Response> {
  const { id = '', name = '' } = context.req.param();
  const isPreview = context.req.query('preview') !== undefined;
  const { media, size } = await describe(gateway, id, isPreview);
  const range = rangeOf(context.req.header('range'), size);
  if (range === 'outside') return context.body(null, 416, { ...HEADERS, 'content-range': `bytes */${size}` });
  const [from, to] = range ?? [0, size];
  const saved = urlOfFile('', { id, name: safeName(name) })
    .split('/')
    .at(-1);
  const headers = {
    ...HEADERS,
    'content-type': media,
    'content-length': String(to - from),
    'content-disposition': `${media === DOWNLOAD ? 'attachment' : 'inline'}; filename*=UTF-8''${saved}`,
    ...(range && { 'content-range': `bytes ${from}-${to - 1}/${size}` }),
  };
  const parts = gateway.transfers().download(id, from, to, isPreview);
  const pull = async (stream: ReadableStreamDefaultController<Uint8Array>) => {
    const { done, value } = await parts.next();
    if (done) stream.close();
    else stream.enqueue(value);
  };
  return new Response(new ReadableStream({ pull }, { highWaterMark: 0 }), { status: range ? 206 : 200, headers });
}

function describe({ transfers, timers }: FileGateway, id: string, isPreview: boolean): Promise<Content> {
  const ask = () => transfers().read(id, 0, 0, isPreview);
  const again = () => new Promise<void>((resolve) => timers.after(LAG_MS, resolve)).then(ask);
  return new Promise((resolve, reject) => {
    const giveUp = () => reject(new TransferError('unreachable', 'no server answers; try again in a moment'));
    void ask().catch(again).then(resolve, reject).finally(timers.after(PATIENCE_MS, giveUp));
  });
}

/** One range of RFC 9110, from an offset up to another. @returns undefined: all of the file is sent */
export function rangeOf(header: string | undefined, size: number): readonly [number, number] | 'outside' | undefined {
  const [, first = '', last = ''] = /^bytes=(\d{0,15})-(\d{0,15})$/i.exec(header ?? '') ?? [];
  if (first + last === '' || (first !== '' && last !== '' && Number(last) < Number(first))) return undefined;
  const from = first === '' ? Math.max(0, size - Number(last)) : Number(first);
  const to = first === '' || last === '' ? size : Math.min(size, Number(last) + 1);
  return from < to ? [from, to] : 'outside';
}

/** The file waits an hour for its link to be posted. */
async function receive(context: Context, { sessionOf, url }: FileGateway): Promise<Response> {
  const { headers, signal } = context.req.raw;
  const session = sessionOf(context.req.param('token') ?? '');
  if (!session) throw new TransferError('ended', 'this address has ended with its IRC connection; connect again');
  const body = bodyOf(context);
  if (!body) return context.text(`${NEEDS_LENGTH}\n`, 411, FOR_ANY_SITE);
  const name = nameIn(headers.get('content-disposition') ?? '');
  let id = '';
  const file = { room: '', name, ...body };
  const onStep = (step: { readonly file: string }) => {
    id = step.file;
  };
  const outcome = await session.upload(file, onStep, signal);
  if (outcome.type === 'error') throw new TransferError(outcome.code, outcome.message);
  return context.body(null, 201, { ...FOR_ANY_SITE, location: urlOfFile(url, { id, name }) });
}

export const NEEDS_LENGTH = 'say how long the file is, with Content-Length';

/** The body of a request as the content of a file; undefined: its length is not known. */
export function bodyOf(context: Context): Pick<FileToSend, 'bytes' | 'read'> | undefined {
  const length = context.req.header('content-length') ?? '';
  if (!/^\d{1,15}$/.test(length)) return undefined;
  const next = inParts(context.req.raw.body);
  const read = (offset: number, bytes: number) => {
    // The servers have room for the file, so its sender may begin.
    if (offset === 0) (context.env as HttpBindings).outgoing.writeContinue();
    return next(bytes);
  };
  return { bytes: Number(length), read };
}

/** The name in a Content-Disposition (RFC 6266). Some clients write UTF-8 into it as it is. */
export function nameIn(disposition: string): string {
  const encoded = /filename\*=utf-8'[^']*'([^;\s]+)/i.exec(disposition)?.[1];
  const [, quoted, bare = ''] = /filename=(?:"((?:[^"\\]|\\.)*)"|([^;]*))/i.exec(disposition) ?? [];
  const bytes = encoded?.replace(/%([\da-f]{2})/gi, (_, hex) => String.fromCharCode(Number.parseInt(hex, 16)));
  return safeName(Buffer.from(bytes ?? quoted?.replace(/\\(.)/g, '$1') ?? bare, 'latin1').toString());
}

/** Reads a stream in parts of any length. */
function inParts(body: ReadableStream<Uint8Array> | null): (length: number) => Promise<Uint8Array> {
  const reader = body?.getReader();
  let rest: Uint8Array = new Uint8Array(0);
  return async (length) => {
    const parts = [rest];
    for (let have = rest.length; have < length; ) {
      const { value } = (await reader?.read()) ?? {};
      if (!value) break;
      parts.push(value);
      have += value.length;
    }
    const all = Buffer.concat(parts);
    rest = all.subarray(length);
    return all.subarray(0, length);
  };
}
