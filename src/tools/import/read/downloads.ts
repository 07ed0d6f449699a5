/** Downloads files and photos from Slack into a folder. If the import is run again, it reuses the downloads that were completed. */
import { createHash } from 'node:crypto';
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { backoff } from '../../../lib/backoff';
import { makeFolder } from '../../../lib/directories';
import { inFolder } from '../../backup/folder';
import { type ArchiveFile, fileOnDisk } from './archive';

/** The origins of Slack's file servers. SLACK_TOKEN is sent only to these. */
const FILE_ORIGIN = /^https:\/\/files(?:-origin|-edge)?\.slack(?:-gov)?\.com$/;
/** Slack serves photos, and some files after a redirect, from these origins. */
const PUBLIC_ORIGIN = /^https:\/\/(?:[a-z]+\.slack-edge|slack-files)\.com$/;
const MAX_REDIRECTS = 5;
const MAX_ATTEMPTS = 4;
const MAX_PAUSE_MS = 5 * 60_000;
const TIMEOUT_MS = 10 * 60_000;
/** After this many failed downloads in a row, a host is no longer tried, so that an import without a network ends soon. */
const MAX_FAILURES = 4;

export const TOO_LARGE = 'too large; for files, raise limits.fileBytes';
const REFUSED = 'Slack refused the download; set SLACK_TOKEN to a token with the scope files:read';
const FAILED = 'the download failed; check the network, and import again';

export interface DownloadOptions {
  readonly folder: string;
  readonly token: string | undefined;
  readonly isEnabled: boolean;
  readonly fetch: typeof fetch;
  readonly sleep: (ms: number) => Promise<unknown>;
}

export interface Download {
  readonly url: string;
  /** The size according to the export. */
  readonly bytes?: number | undefined;
  readonly maxBytes: number;
}

export class Downloads {
  /** Whether any download failed for a temporary reason, so that running the import again might get the file. */
  isIncomplete = false;
  private readonly failuresByHost = new Map<string, number>();

  constructor(private readonly options: DownloadOptions) {}

  /** Returns the reason for not attempting a download, or undefined if it should be attempted. */
  refuse({ url, bytes = 0, maxBytes }: Download): string | undefined {
    const address = URL.canParse(url) ? new URL(url) : undefined;
    if (!address || !isAtSlack(address)) return 'not stored at Slack';
    if (bytes > maxBytes) return TOO_LARGE;
    if (existsSync(this.fileOf(address))) return undefined;
    if (!this.options.isEnabled) return 'not in the export, and --no-download is set';
    // The URLs in Slack's own exports carry a token as the parameter `t`.
    const hasAccess = this.options.token || address.searchParams.has('t') || PUBLIC_ORIGIN.test(address.origin);
    return hasAccess ? undefined : 'not in the export; set SLACK_TOKEN to download';
  }

  /** @returns the file, or why it is missing @throws StorageError */
  async get(download: Download): Promise<ArchiveFile | string> {
    const { folder } = this.options;
    const address = new URL(download.url);
    const { host } = address;
    const file = this.fileOf(address);
    if (existsSync(file)) return fileOnDisk(file);
    const failures = () => this.failuresByHost.get(host) ?? 0;
    const content = failures() < MAX_FAILURES ? await this.withRetries(download) : FAILED;
    this.failuresByHost.set(host, content === FAILED ? failures() + 1 : 0);
    this.isIncomplete ||= content === FAILED || content === REFUSED;
    if (typeof content === 'string') return content;
    inFolder(folder, 'cannot be written', () => {
      makeFolder(folder);
      writeFileSync(`${file}.part`, content, { flush: true });
      renameSync(`${file}.part`, file);
    });
    return fileOnDisk(file);
  }

  private fileOf({ host, pathname }: URL): string {
    return path.join(this.options.folder, createHash('sha256').update(`${host}${pathname}`).digest('hex'));
  }

  private async withRetries(download: Download): Promise<Buffer | string> {
    for (let attempt = 1; ; attempt += 1) {
      const result = await this.request(download, new URL(download.url)).catch(() => ({ retryAfterMs: 0 }));
      if (typeof result === 'string' || Buffer.isBuffer(result)) return result;
      if (attempt === MAX_ATTEMPTS) return FAILED;
      await this.options.sleep(Math.min(result.retryAfterMs, MAX_PAUSE_MS) || backoff(250, MAX_PAUSE_MS, attempt));
    }
  }

  private async request(
    download: Download,
    url: URL,
    redirects = 0,
  ): Promise<Buffer | string | { retryAfterMs: number }> {
    // Slack redirects a request without access to the workspace's sign-in page.
    if (!isAtSlack(url) || redirects > MAX_REDIRECTS) return REFUSED;
    const { token, fetch } = this.options;
    const { status, headers, body } = await fetch(url, {
      headers: token && FILE_ORIGIN.test(url.origin) ? { authorization: `Bearer ${token}` } : {},
      redirect: 'manual',
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    if (status !== 200) {
      await body?.cancel();
      const location = headers.get('location');
      if (location) return this.request(download, new URL(location, url), redirects + 1);
      if (status === 429 || status >= 500) return { retryAfterMs: 1000 * Number(headers.get('retry-after')) };
      return status === 404 || status === 410 || !FILE_ORIGIN.test(url.origin) ? 'no longer at Slack' : REFUSED;
    }
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    for await (const chunk of body ?? []) {
      bytes += chunk.length;
      if (bytes > download.maxBytes) return TOO_LARGE;
      chunks.push(chunk);
    }
    // Slack may also answer with its sign-in page and status 200.
    const isPage = headers.get('content-type')?.startsWith('text/html') && !headers.has('content-disposition');
    return isPage && bytes !== download.bytes ? REFUSED : Buffer.concat(chunks);
  }
}

function isAtSlack({ origin }: URL): boolean {
  return FILE_ORIGIN.test(origin) || PUBLIC_ORIGIN.test(origin);
}
