/** Finds the content of a Slack export's files and photos: in the export itself, or else at Slack. */
import { withoutLocation } from '../../../client/session/photo-location';
import { counted } from '../../../lib/format';
import type { ArchiveFile } from '../archive';
import { type Download, type Downloads, TOO_LARGE } from './downloads';

/** Captures the ID of a file or a user from the paths at which slackdump stores files and photos. */
const STORED = /^(?:__uploads|__avatars)\/(\w+)\/[^/]+$|^[^/]+\/attachments\/(\w+)-[^/]*$/;
const PARALLEL_DOWNLOADS = 4;

export class SlackFiles {
  /** The export's files that no message or user refers to so far. */
  readonly unused = new Map<string, ArchiveFile>();
  /** By the ID of a file or a user: the content, why there is none, or a download that is still to do. */
  private readonly wanted = new Map<string, ArchiveFile | string | Download>();

  constructor(private readonly downloads: Downloads) {}

  /** Registers an entry of the export. @returns whether it is a file or a photo */
  offer(name: string, file: ArchiveFile): boolean {
    const [, upload, id = upload] = STORED.exec(name) ?? [];
    // slackdump leaves an empty file behind when a download fails.
    if (id && file.bytes > 0) this.unused.set(id, file);
    return id !== undefined;
  }

  want(id: string, download: Download): void {
    if (typeof this.wanted.get(id) === 'object') return;
    const stored = this.unused.get(id);
    const refusal = download.url === '' ? "deleted, or hidden by Slack's free plan" : this.downloads.refuse(download);
    this.unused.delete(id);
    if (stored && stored.bytes <= download.maxBytes) this.wanted.set(id, stored);
    else this.wanted.set(id, stored && refusal ? TOO_LARGE : (refusal ?? download));
  }

  /** @throws StorageError */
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

  /** `missing` is the reason why a file does not arrive. `how` is a remark for the report on one that does. */
  statusOf(id: string): { readonly missing?: string; readonly how?: string } {
    const found = this.wanted.get(id) ?? 'without an ID';
    if (typeof found === 'string') return { missing: found };
    return 'url' in found ? { how: 'to be downloaded' } : {};
  }

  /** The content of a file. A photo loses its location, as it does in an upload. @throws ExitError */
  async contentOf(id: string): Promise<Uint8Array | undefined> {
    const found = this.wanted.get(id);
    if (typeof found !== 'object' || 'url' in found) return undefined;
    const content = found.read();
    const read = async (at: number, length: number) => content.subarray(at, at + length);
    const cleaned = await withoutLocation({ bytes: content.length, read });
    return cleaned?.read(0, cleaned.bytes) ?? content;
  }
}
