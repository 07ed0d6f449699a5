/**
 * Uploads and downloads files (ADR 39). Each chunk travels as a query, which the session resends after a change of server, so a
 * transfer resumes where it stopped.
 *
 *   upload ─▶ query the progress ─▶ chunks, a few at a time ─▶ share
 */

import type { Command } from '../../chat/api/commands';
import type { PictureUse } from '../../chat/features/files/pictures';
import { idOfSecret } from '../../chat/values/attachments';
import type { ReplyFields } from '../../chat/values/replies';
import type { Recipients, WhichRoom } from '../../chat/values/room-address';
import { hexOf } from '../../lib/format';
import {
  type AckEvent,
  type ClientEvent,
  type ErrorEvent,
  errorEvent,
  SESSION_ENDED,
  type UploadEvent,
} from './events';
import { PendingReplies } from './pending-replies';
import type { QueryReply, SingleQuery } from './queries';
import { MAX_PARTS, readAhead } from './read-ahead';
import { TransferWindow } from './transfer-window';

export interface FileToSend extends ReplyFields {
  /** The destination: a room, or people such as `@bob`. '' only stores the file; a `share` command can post it within an hour. */
  readonly room: WhichRoom;
  readonly recipients?: Recipients;
  /** If set, the file is only stored, and no message is posted yet. The permission to send it to `room` is still checked. */
  readonly isUnposted?: true;
  /** Makes the file the user's photo or the chat's icon. `room` is then ''. */
  readonly use?: PictureUse;
  /** Determines the file's ID (`idOfSecret`), if that must be known beforehand. By default it is random. */
  readonly secret?: string;
  readonly name: string;
  readonly bytes: number;
  /** Reads one chunk of the file. Called once per chunk, in order. An exception aborts the upload. */
  read(offset: number, length: number): Promise<Uint8Array>;
  /** The text of the message that carries the file. */
  readonly text?: string | undefined;
  /** For an image: its size in pixels, and a thumbnail. */
  readonly width?: number | undefined;
  readonly height?: number | undefined;
  readonly preview?: Uint8Array | undefined;
}

export type Content = Extract<QueryReply, { readonly type: 'content' }>;

/** The operations that transfers need from the client. */
export interface TransferClient {
  post(command: Command, id: string): void;
  sendQuery(query: SingleQuery, then: (answer: QueryReply | ErrorEvent) => void): void;
  emit(event: ClientEvent): void;
  /** The time on a monotonic clock. */
  nowMs(): number;
  randomBytes(count: number): Uint8Array;
}

interface Upload {
  readonly id: string;
  readonly file: FileToSend;
  readonly secret: string;
  isCancelled: boolean;
  /** The message that shares the file has been posted, so it is too late to cancel the upload. */
  isPosted: boolean;
}

/**
 * The minimum and maximum number of chunks in flight. The maximum must not exceed `server.queriesOfClient`, because a
 * server drops a session's requests beyond that limit.
 */
const MIN_CHUNKS = 3;
export const MAX_CHUNKS = 16;
/** The minimum time between two reports of progress. Each redraws the screen, which takes longer than sending a chunk. */
const PROGRESS_MS = 250;

/** The error with which a transfer fails. */
export class TransferError extends Error {
  constructor(
    readonly code: string,
    message: string,
  ) {
    super(message);
  }
}

export class Transfers {
  /** The queue of uploads. Only the first one is being sent. */
  private uploads: readonly Upload[] = [];
  private lastUpload = Promise.resolve();
  private readonly replies = new PendingReplies<QueryReply | AckEvent | ErrorEvent>('transfer ');
  private interrupt = () => {};
  /** How many reads are in flight, across all downloads. */
  private reads = 0;

  constructor(private readonly client: TransferClient) {}

  /** How many uploads are queued or in progress. */
  get size(): number {
    return this.uploads.length;
  }

  /** Queues an upload. Emits `upload` events with its progress, and then an `ack` or an `error` with this ID. */
  upload(file: FileToSend, id: string): void {
    const secret = file.secret ?? hexOf(this.client.randomBytes(16));
    const upload = { id, file, secret, isCancelled: false, isPosted: false };
    this.uploads = [...this.uploads, upload];
    this.emitProgress(upload, 0);
    this.lastUpload = this.lastUpload.then(() => (upload.isCancelled ? undefined : this.execute(upload)));
  }

  /** Cancels an upload. @returns false if no upload has this ID, or if its message has already been posted */
  cancel(id: string): boolean {
    const upload = this.uploads.find((one) => one.id === id && !one.isPosted);
    if (!upload) return false;
    upload.isCancelled = true;
    if (upload === this.uploads[0]) this.interrupt();
    this.end(upload, errorEvent('cancelled', `${upload.file.name} was not sent: the upload was cancelled`));
    return true;
  }

  /** Streams the bytes of a file in the range [from, to). Throws a `TransferError` if the download fails. */
  download(file: string, from: number, to: number): AsyncGenerator<Uint8Array> {
    const read = async (offset: number, length: number) => {
      this.reads += 1;
      const answer = this.sendQuery<'content'>({ type: 'content', file, offset, length, isPreview: false });
      return (await answer.finally(() => (this.reads -= 1))).bytes;
    };
    return readAhead({ read, mayReadAhead: () => this.reads < MAX_PARTS, nowMs: () => this.client.nowMs() }, from, to);
  }

  /** Must be called with every client event. @returns true if the event was the outcome of a transfer's internal command */
  take(event: ClientEvent): boolean {
    if (event.type === 'ended') this.replies.end(SESSION_ENDED);
    const id = this.replies.idOf(event);
    if ((event.type !== 'ack' && event.type !== 'error') || id === undefined) return false;
    this.replies.settle(id, event);
    return true;
  }

  private async execute(upload: Upload): Promise<void> {
    const { file, secret } = upload;
    const { room, recipients, name, bytes, text = '', target, inRoom, width, height } = file;
    const id = idOfSecret(secret);
    const cancelled = new Promise<never>((_, reject) => {
      this.interrupt = () => reject(new Error('cancelled'));
    });
    const unlessCancelled = <Result>(step: Promise<Result>) => Promise.race([step, cancelled]);
    try {
      let ack = await unlessCancelled(
        this.post({ type: 'upload', secret, room, bytes, previewBytes: file.preview?.length ?? 0 }),
      );
      await unlessCancelled(this.sendChunks(upload, id));
      upload.isPosted = true;
      if (upload.isCancelled) await cancelled;
      if (file.use) ack = await this.post({ type: 'set-picture', use: file.use, file: id });
      else if (room !== '' && !file.isUnposted)
        ack = await this.post({ type: 'share', room, recipients, file: id, name, text, target, inRoom, width, height });
      this.end(upload, ack);
    } catch (error) {
      this.post({ type: 'cancel-upload', file: id }).catch(() => {});
      const { code = 'bad-file', message } = error as Partial<TransferError>;
      const destination = recipients && { uploadedTo: room };
      if (!upload.isCancelled)
        this.end(upload, { type: 'error', code, message: `${name}: ${message}`, ...destination });
    }
  }

  /** Uploads the chunks. A server accepts them only in order, so after a lost chunk all later ones are resent. */
  private async sendChunks(upload: Upload, id: string): Promise<void> {
    const { file } = upload;
    const send = (index: number, bytes: Uint8Array) =>
      this.sendQuery<'stored'>({ type: 'chunk', file: id, index, bytes });
    const { chunkBytes, previewBytes } = await send(0, new Uint8Array(0));
    const fileChunks = Math.ceil(file.bytes / chunkBytes);
    const all = fileChunks + (previewBytes > 0 ? 1 : 0);
    const window = new TransferWindow(MIN_CHUNKS, MAX_CHUNKS);
    let reportAtMs = 0;
    const open: { readonly bytes: Uint8Array; readonly sentMs: number; answer: ReturnType<typeof send> }[] = [];
    for (let stored = 0; stored < all && !upload.isCancelled;) {
      for (let at = stored + open.length; open.length < window.size && at < all; at += 1) {
        const bytes =
          at === fileChunks ? (file.preview as Uint8Array) : await readPart(file, at * chunkBytes, chunkBytes);
        open.push({ bytes, sentMs: this.client.nowMs(), answer: send(at + 1, bytes) });
      }
      const [first] = open as [(typeof open)[number]];
      let { chunks } = await first.answer;
      // The server has not stored this chunk, perhaps because an earlier chunk was lost. It has then refused the later
      // chunks in flight too.
      if (chunks <= stored) {
        await Promise.all(open.map(({ answer }) => answer));
        for (const [at, one] of open.entries()) one.answer = send(stored + at + 1, one.bytes);
        ({ chunks } = await first.answer);
      }
      window.onAnswer(this.client.nowMs() - first.sentMs);
      if (chunks < stored)
        throw new TransferError(
          'no-such-file',
          'the cluster was restored from an older copy during the upload; send the file again',
        );
      if (chunks > stored) {
        open.shift();
        stored += 1;
        if (upload.isCancelled || (stored < all && this.client.nowMs() < reportAtMs)) continue;
        reportAtMs = this.client.nowMs() + PROGRESS_MS;
        this.emitProgress(upload, Math.min(file.bytes, stored * chunkBytes));
      }
    }
  }

  private emitProgress({ id, secret, file: { name, bytes, use } }: Upload, sent: number, isOver?: true): void {
    const event: UploadEvent = { type: 'upload', id, file: idOfSecret(secret), name, sent, bytes };
    this.client.emit(isOver ? { ...event, isOver, ...(use && { isPicture: true }) } : event);
  }

  private end(upload: Upload, outcome: AckEvent | ErrorEvent): void {
    this.uploads = this.uploads.filter((one) => one !== upload);
    this.emitProgress(upload, outcome.type === 'ack' ? upload.file.bytes : 0, true);
    this.client.emit({ ...outcome, id: upload.id });
  }

  private post(command: Command): Promise<AckEvent> {
    return this.await((id) => this.client.post(command, id));
  }

  /** Sends a query and resolves with its answer. Rejects with a `TransferError` if the query fails. */
  sendQuery<Type>(query: SingleQuery): Promise<Extract<QueryReply, { readonly type: Type }>> {
    return this.await((id) => this.client.sendQuery(query, (answer) => this.replies.settle(id, answer)));
  }

  private await<Result>(send: (id: string) => void): Promise<Result> {
    const result = this.replies.withId(send).then((reply) => {
      if (reply.type === 'error') throw new TransferError(reply.code, reply.message);
      return reply as Result;
    });
    // Avoid unhandled rejections: after one chunk fails, nothing awaits the other chunks in flight.
    result.catch(() => {});
    return result;
  }
}

async function readPart(file: FileToSend, offset: number, max: number): Promise<Uint8Array> {
  const length = Math.min(max, file.bytes - offset);
  const bytes = await file.read(offset, length);
  if (bytes.length !== length) throw new TransferError('bad-file', 'the file shrank during the upload; send it again');
  return bytes;
}
