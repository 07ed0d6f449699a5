/** A fake S3 server with just what a backup needs: one bucket with path-style addressing. It does not check signatures. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

/** The number of keys in each page of a bucket listing. It is small, so that the tests exercise pagination. */
const PAGE_KEYS = 5;

type Answer = readonly [status: number, body: string | Buffer];

export class FakeBucket {
  readonly objects = new Map<string, Buffer>();
  /** If set, each write gets this status and error code. */
  refusal: readonly [status: number, code: string] | undefined;
  private readonly server = createServer(async (request, response) => {
    const body = await buffer(request).catch(() => undefined);
    if (!body) return;
    const [status, content] = this.answer(request, body);
    response.writeHead(status).end(content);
  });

  /** Starts the server. @returns the environment variables that point a backup at it */
  async start(): Promise<NodeJS.ProcessEnv> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    const { port } = this.server.address() as AddressInfo;
    return { AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`, AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };
  }

  stop(): void {
    this.server.close().closeAllConnections();
  }

  get points(): number {
    return [...this.objects.keys()].filter((key) => key.includes('/points/')).length;
  }

  private answer({ method, url = '' }: IncomingMessage, body: Buffer): Answer {
    const { pathname, searchParams } = new URL(url, 'http://bucket');
    const key = pathname.split('/').slice(2).join('/');
    const error = (status: number, code: string) =>
      [status, `<Error><Code>${code}</Code><Message>no</Message><Region>home</Region></Error>`] as const;
    if (key === '') return [200, this.page(searchParams)];
    if (method === 'GET')
      return this.objects.has(key) ? [200, this.objects.get(key) as Buffer] : error(404, 'NoSuchKey');
    if (this.refusal) return error(...this.refusal);
    if (method === 'PUT') this.objects.set(key, body);
    else this.objects.delete(key);
    return [200, ''];
  }

  private page(query: URLSearchParams): string {
    const prefix = query.get('prefix') ?? '';
    const after = query.get('continuation-token') ?? '';
    const keys = [...this.objects.keys()].filter((key) => key.startsWith(prefix) && key > after).sort();
    const modified = `<LastModified>${new Date().toISOString()}</LastModified>`;
    const entryOf = (key: string) => `<Key>${key}</Key>${modified}<Size>${this.objects.get(key)?.length}</Size>`;
    const contents = keys.slice(0, PAGE_KEYS).map((key) => `<Contents>${entryOf(key)}</Contents>`);
    const next = keys.length > PAGE_KEYS ? `<NextContinuationToken>${keys[PAGE_KEYS - 1]}</NextContinuationToken>` : '';
    return `<ListBucketResult>${contents.join('')}${next}</ListBucketResult>`;
  }
}
