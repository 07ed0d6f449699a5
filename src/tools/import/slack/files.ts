/**
 * Finds the content of the uploaded files and profile photos that a Slack export refers to. It uses a copy in the
 * export if there is one, and otherwise downloads the content from Slack.
 */

import { withoutLocation } from '../../../client/session/photo-location';
import { counted } from '../../../lib/format';
import { pushTo } from '../../../lib/multimap';
import type { ArchiveFile } from '../read/archive';
import { type Download, type Downloads, TOO_LARGE } from '../read/downloads';

/**
 * Matches the paths at which the export tool slackdump stores uploaded files and profile photos, and captures the
 * file's or the user's ID.
 */
const STORED = /^(?:__uploads|__avatars)\/(\w+)\/[^/]+$|(?:^|\/)attachments\/(\w+)-[^/]*$/;
const PARALLEL_DOWNLOADS = 4;
const WEB_PAGE = /^\s*(?:<!--.*?-->\s*)?<(?:!doctype html|html|head)\b/is;

export class SlackFiles {
  /** The copies of uploaded files and profile photos that the export contains, by file ID or user ID. */
  readonly stored = new Map<string, ArchiveFile[]>();
  /** For each file ID, or user ID for a photo: the content, the reason why it is missing, or a pending download. */
  private readonly wanted = new Map<string, ArchiveFile | string | Download>();

  constructor(private readonly downloads: Downloads) {}

  /**
   * Remembers an entry of the export archive if its path shows that it holds an uploaded file or a profile photo.
   * @returns true if it does; false for any other entry, such as a list of messages
   */
  offer(name: string, file: ArchiveFile): boolean {
    const [, upload, id = upload] = STORED.exec(name) ?? [];
    if (id) pushTo(this.stored, id, file);
    return id !== undefined;
  }

  /** The export's files that no message or user refers to. */
  unused(): readonly ArchiveFile[] {
    return [...this.stored].flatMap(([id, copies]) => (this.wanted.has(id) ? [] : copies));
  }

  /**
   * Notes that the import needs a file, and decides where to get it: from the largest usable copy in the export, or
   * else by downloading it.
   * @param type the file's media type according to Slack
   */
  want(id: string, download: Download, type = ''): void {
    if (typeof this.wanted.get(id) === 'object') return;
    const copies = this.stored.get(id)?.toSorted((a, b) => b.bytes - a.bytes) ?? [];
    const faults = copies.map((copy) => refuseCopy(copy, download, type));
    const refusal = download.url === '' ? "deleted, or hidden by Slack's free plan" : this.downloads.refuse(download);
    this.wanted.set(id, copies.find((_, at) => !faults[at]) ?? (refusal ? (faults[0] ?? refusal) : download));
  }

  /**
   * Downloads the needed files that the export does not contain.
   * @throws StorageError
   */
  async download(progress: (text: string) => void): Promise<void> {
    const all = [...this.wanted].flatMap(([id, one]) =>
      typeof one === 'object' && 'url' in one ? { id, ...one } : [],
    );
    const queue = all.entries();
    const work = async () => {
      for (const [at, download] of queue) {
        progress(`downloading ${at + 1} of ${counted(all.length, 'file')}`);
        const file = await this.downloads.get(download);
        this.wanted.set(download.id, typeof file === 'object' && file.bytes === 0 ? 'empty' : file);
      }
    };
    await Promise.all(Array.from({ length: PARALLEL_DOWNLOADS }, work));
  }

  /** A file's status for the report. `missing` is the reason why it is not imported; `how` is a remark if it is. */
  statusOf(id: string, expectedBytes = 0): { readonly missing?: string; readonly how?: string } {
    const found = this.wanted.get(id) ?? 'without an ID';
    if (typeof found === 'string') return { missing: found };
    if ('url' in found) return { how: 'to be downloaded' };
    return found.bytes < expectedBytes ? { how: 'smaller than at Slack, so perhaps cut off' } : {};
  }

  /** Reads a file's content, and removes the GPS location from a photo, as an upload does. @throws ExitError */
  async contentOf(id: string): Promise<Uint8Array | undefined> {
    const found = this.wanted.get(id);
    if (typeof found !== 'object' || 'url' in found) return undefined;
    const content = found.read();
    const read = async (at: number, length: number) => content.subarray(at, at + length);
    const cleaned = await withoutLocation({ bytes: content.length, read });
    return cleaned?.read(0, cleaned.bytes) ?? content;
  }
}

/** Why a file's copy in the export is unusable, if it is. When a download fails, slackdump saves an empty file or Slack's sign-in page. */
function refuseCopy(copy: ArchiveFile, { bytes, maxBytes }: Download, type: string): string | undefined {
  if (copy.bytes > maxBytes) return TOO_LARGE;
  if (copy.bytes === 0) return 'empty in the export';
  const mayBePage = !type.startsWith('image/') && (bytes ? bytes === copy.bytes : type.includes('html'));
  if (!mayBePage && WEB_PAGE.test(copy.read().toString('utf8', 0, 1024)))
    return 'the export has a web page in its place; set SLACK_TOKEN to download';
}
