/** The files of the page (src/page), which the build has bundled and compressed. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { type Context, Hono } from 'hono';
import { ROOT } from '../../lib/version';

const FOLDER = path.join(ROOT, 'dist/page');
const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
  '.json': 'application/manifest+json',
};

export const pageFiles = new Hono()
  .get('/', (context) => send(context, 'index.html'))
  .get('/:name{[a-z-]+\\.[a-z]+}', (context) => send(context, context.req.param('name')));

/** Reads the file each time, so that an update needs no new front. */
async function send(context: Context, name: string): Promise<Response> {
  const type = TYPES[path.extname(name)];
  const encoding = ['br', 'gzip'].find((one) => context.req.header('accept-encoding')?.includes(one));
  const file = path.join(FOLDER, encoding ? `${name}.${encoding}` : name);
  const content = type && (await readFile(file).catch(() => undefined));
  if (!content) return context.notFound();
  const etag = `"${createHash('sha256').update(content).digest('base64url')}"`;
  const headers = {
    etag,
    vary: 'accept-encoding',
    'content-type': `${type}; charset=utf-8`,
    ...(encoding && { 'content-encoding': encoding }),
  };
  if (context.req.header('if-none-match') === etag) return context.body(null, 304, headers);
  return context.body(content, 200, headers);
}
