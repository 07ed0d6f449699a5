/** The files of the web app (src/web), which the build has bundled and compressed. */

import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { type Context, Hono } from 'hono';
import type { BrandingRow } from '../../chat/features/files/pictures';
import { typeOf } from '../../chat/values/attachments';
import { ROOT } from '../../lib/version';
import { contentSecurityPolicy } from '../../protocol/wire/greeting';
import type { ClusterView } from '../sessions/cluster-connection';
import type { BrandingCache } from './branding';

const FOLDER = path.join(ROOT, 'dist/web');
const TYPES: Readonly<Record<string, string>> = {
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml; charset=utf-8',
  '.json': 'application/manifest+json; charset=utf-8',
  '.png': 'image/png',
};

const CACHE_MS = 1000;

let cache: { names: Promise<string[]>; files: Map<string, ReturnType<typeof read>> } | undefined;

/** Serves the web app's files. If the chat has its own name and icon, they replace the built-in ones under the same URLs. */
export function webAppFiles(branding: Pick<BrandingCache, 'get'>, view: Pick<ClusterView, 'addresses'>) {
  return new Hono()
    .get('/', async (context) => sendIndex(context, await branding.get(), view.addresses().gateways))
    .get('/version', async (context) => context.text(await version()))
    .get('/manifest.json', async (context) => sendManifest(context, await branding.get()))
    .on('GET', ['/icon.svg', '/icon.png'], async (context) => {
      const { icon, picture } = await branding.get(context.req.query('id'));
      return icon
        ? send(context, picture, { 'content-type': typeOf(picture) }, icon)
        : sendFile(context, context.req.path.slice(1));
    })
    .get('/:name{[\\w-]+\\.[a-z]+}', (context) => sendFile(context, context.req.param('name')));
}

/** A hash by which the web app detects upgrades. It covers all scripts, since `main.js` contains the hashes of its parts. */
async function version(): Promise<string> {
  const files = await Promise.all(['main.js.br', 'theme.js.br', 'syntax-worker.js.br', 'style.css.br'].map(read));
  return hashOf(Buffer.concat(files.filter((file) => file !== undefined)));
}

async function sendIndex(context: Context, { name }: BrandingRow, gateways: readonly string[]): Promise<Response> {
  const index = await read('index.html');
  if (!index) return context.notFound();
  const title = `<title>${name.replaceAll('&', '&amp;').replaceAll('<', '&lt;') || 'Synod'}`;
  const page = index.toString().replace('<title>Synod', () => title);
  const content = Buffer.from(page.replace('data-version=""', `data-version="${await version()}"`));
  return send(context, content, {
    'content-type': 'text/html; charset=utf-8',
    'content-security-policy': contentSecurityPolicy(gateways),
  });
}

async function sendManifest(context: Context, { name, icon }: BrandingRow): Promise<Response> {
  const builtIn = (name || icon) && (await read('manifest.json'));
  if (!builtIn) return sendFile(context, 'manifest.json');
  const icons = [{ src: `icon.png?id=${icon}`, sizes: '512x512' }];
  const manifest = { ...JSON.parse(builtIn.toString()), ...(name && { name }), ...(icon && { icons }) };
  return send(context, Buffer.from(JSON.stringify(manifest)), { 'content-type': TYPES['.json'] as string });
}

async function sendFile(context: Context, name: string): Promise<Response> {
  const type = TYPES[path.extname(name)];
  const accepted = type?.includes('charset') ? context.req.header('accept-encoding') : '';
  const encoding = ['br', 'gzip'].find((one) => accepted?.includes(one));
  const content = type && (await read(encoding ? `${name}.${encoding}` : name));
  if (!content) return context.notFound();
  return send(context, content, {
    vary: 'accept-encoding',
    'content-type': type,
    ...(encoding && { 'content-encoding': encoding }),
    // Allow any host: a service worker keeps the policy that it was installed with, and must reach gateways that are added later.
    ...(name === 'service-worker.js' && {
      'content-security-policy': "default-src 'none'; connect-src *; img-src 'self'",
    }),
    ...(name.startsWith('part-') && { 'cache-control': 'max-age=31536000, immutable' }),
  });
}

function send(
  context: Context,
  content: Buffer<ArrayBuffer>,
  headers: Readonly<Record<string, string>>,
  hash = hashOf(content),
): Response {
  const etag = `"${hash}"`;
  if (context.req.header('if-none-match') === etag) return context.body(null, 304, { ...headers, etag });
  return context.body(content, 200, { ...headers, etag });
}

/**
 * Reads a file through a one-second cache, which still picks up upgrades. Anybody can request these files, and uncached reads
 * would occupy the thread pool that a server in this process needs for its journal.
 */
async function read(name: string): Promise<Buffer<ArrayBuffer> | undefined> {
  if (!cache) {
    cache = { names: readdir(FOLDER).catch(() => []), files: new Map() };
    setTimeout(() => (cache = undefined), CACHE_MS).unref();
  }
  const { names, files } = cache;
  if (!(await names).includes(name)) return undefined;
  const content = files.get(name) ?? readFile(path.join(FOLDER, name)).catch(() => undefined);
  files.set(name, content);
  return content;
}

function hashOf(content: Buffer): string {
  return createHash('sha256').update(content).digest('base64url');
}
