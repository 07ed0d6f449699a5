/**
 * Sends and gets files (ADR 39). Each piece is a question, which the session asks again wherever it is moved. So a transfer goes on
 * where it was.
 *
 *   upload ─▶ how far is it? ─▶ pieces, a few at a time ─▶ share
 */
import { idOfSecret } from '../../chat/attachments';
import type { Command } from '../../chat/commands';
import { hexOf } from '../../lib/format';
import type { AckEvent, ClientEvent, ErrorEvent, UploadEvent } from './events';
import type { QueryReply, QuietQuery } from './queries';

export interface FileToSend {
  /** A room, or people: `@bob`. '': the file gets no line yet, and waits an hour for the command `share`. */
  readonly room: string;
  /** The file is checked against `room`, but gets no message yet, as with ''. */
  readonly isUnposted?: true;
  readonly name: string;
  readonly bytes: number;
  /** Is called once for each part, in order. What it throws ends the upload. */
  read(offset: number, length: number): Promise<Uint8Array>;
  /** Is posted with it. */
  readonly text?: string | undefined;
  /** The index of the line that it answers. */
  readonly target?: number | undefined;
  /** Of a picture: its size in pixels, and a small copy of it. */
  readonly width?: number | undefined;
  readonly height?: number | undefined;
  readonly preview?: Uint8Array | undefined;
}

export type Content = Extract<QueryReply, { readonly type: 'content' }>;

/** What a client does for transfers. */
export interface Carrier {
  post(command: Command, id: string): void;
  sendQuery(query: QuietQuery, then: (answer: QueryReply | ErrorEvent) => void): void;
  emit(event: ClientEvent): void;
  randomBytes(count: number): Uint8Array;
}

interface Upload {
  readonly id: string;
  readonly file: FileToSend;
  readonly secret: string;
  isCancelled: boolean;
  /** Its line is on its way, so it is too late to cancel it. */
  isPosted: boolean;
}

/** Pieces without an answer. The session has room for other questions beside them. */
const WINDOW = 3;
const ID = 'transfer ';
const ENDED: ErrorEvent = { type: 'error', code: 'ended', message: 'the session has ended' };

/** Ends a transfer. */
export class TransferError extends Error {
  constructor(
    readonly code: string,
    message: string,
  ) {
    super(message);
  }
}

export class Transfers {
  /** The first one is being sent. */
  private uploads: readonly Upload[] = [];
  private turn = Promise.resolve();
  /** What waits for an outcome or an answer. */
  private readonly waiting = new Map<string, (event: QueryReply | AckEvent | ErrorEvent) => void>();
  private lastId = 0;
  private hasEnded = false;
  private interrupt = () => {};

  constructor(private readonly carrier: Carrier) {}

  /** How many uploads have no outcome. */
  get size(): number {
    return this.uploads.length;
  }

  /** Emits `upload` for each step, and then an `ack` or an `error` with this id. */
  upload(file: FileToSend, id: string): void {
    const upload = { id, file, secret: hexOf(this.carrier.randomBytes(16)), isCancelled: false, isPosted: false };
    this.uploads = [...this.uploads, upload];
    this.tell(upload, 0);
    this.turn = this.turn.then(() => (upload.isCancelled ? undefined : this.carryOut(upload)));
  }

  /** @returns false: it is no upload, or its line is on its way */
  cancel(id: string): boolean {
    const upload = this.uploads.find((one) => one.id === id && !one.isPosted);
    if (!upload) return false;
    upload.isCancelled = true;
    if (upload === this.uploads[0]) this.interrupt();
    this.end(upload, { type: 'error', code: 'cancelled', message: `${upload.file.name} was not sent, as you asked` });
    return true;
  }

  /** A part of a file: from `offset` on, and maybe less than `length`. @throws TransferError */
  read(file: string, offset: number, length: number, isPreview = false): Promise<Content> {
    return this.sendQuery({ type: 'content', file, offset, length, isPreview });
  }

  /** All bytes from one offset up to another, as fast as they are taken. @throws TransferError */
  async *download(file: string, from: number, to: number, isPreview = false): AsyncGenerator<Uint8Array> {
    for (let offset = from; offset < to; ) {
      const { bytes } = await this.read(file, offset, to - offset, isPreview);
      if (bytes.length === 0) return;
      offset += bytes.length;
      yield bytes;
    }
  }

  /** Sees each event of the client. @returns whether it is the outcome of a command from here */
  take(event: ClientEvent): boolean {
    if (event.type === 'ended') {
      this.hasEnded = true;
      for (const give of [...this.waiting.values()]) give(ENDED);
    }
    if ((event.type !== 'ack' && event.type !== 'error') || !event.id?.startsWith(ID)) return false;
    this.waiting.get(event.id)?.(event);
    return true;
  }

  private async carryOut(upload: Upload): Promise<void> {
    const { file, secret } = upload;
    const { room, name, bytes, text = '', target, width, height } = file;
    const id = idOfSecret(secret);
    const cancelled = new Promise<never>((_, reject) => {
      this.interrupt = () => reject(new Error('cancelled'));
    });
    const unlessCancelled = <Result>(step: Promise<Result>) => Promise.race([step, cancelled]);
    try {
      let ack = await unlessCancelled(
        this.post({ type: 'upload', secret, room, bytes, previewBytes: file.preview?.length ?? 0 }),
      );
      await unlessCancelled(this.sendPieces(upload, id));
      upload.isPosted = true;
      if (upload.isCancelled) await cancelled;
      if (room !== '' && !file.isUnposted)
        ack = await this.post({ type: 'share', room, file: id, name, text, target, width, height });
      this.end(upload, ack);
    } catch (error) {
      this.post({ type: 'cancel-upload', file: id }).catch(() => {});
      const { code = 'bad-file', message } = error as Partial<TransferError>;
      if (!upload.isCancelled) this.end(upload, { type: 'error', code, message: `${name}: ${message}` });
    }
  }

  /** A server takes only the next piece. If one gets lost, those after it are sent again. */
  private async sendPieces(upload: Upload, id: string): Promise<void> {
    const { file } = upload;
    const send = (index: number, bytes: Uint8Array) => this.sendQuery<'stored'>({ type: 'piece', file: id, index, bytes });
    const { pieceBytes, previewBytes } = await send(0, new Uint8Array(0));
    const whole = Math.ceil(file.bytes / pieceBytes);
    const all = whole + (previewBytes > 0 ? 1 : 0);
    const open: { readonly bytes: Uint8Array; answer: ReturnType<typeof send> }[] = [];
    for (let stored = 0; stored < all && !upload.isCancelled; ) {
      for (let at = stored + open.length; open.length < WINDOW && at < all; at += 1) {
        const bytes = at === whole ? (file.preview as Uint8Array) : await readPart(file, at * pieceBytes, pieceBytes);
        open.push({ bytes, answer: send(at + 1, bytes) });
      }
      const [first] = open as [(typeof open)[number]];
      let { pieces } = await first.answer;
      // That answer may be from before the last piece was stored.
      if (pieces <= stored) ({ pieces } = await send(stored + 1, first.bytes));
      if (pieces < stored)
        throw new TransferError('no-such-file', 'the servers went back to an older copy; send it again');
      if (pieces === stored) first.answer = send(stored + 1, first.bytes);
      else {
        open.shift();
        stored += 1;
        if (!upload.isCancelled) this.tell(upload, Math.min(file.bytes, stored * pieceBytes));
      }
    }
  }

  private tell({ id, secret, file: { name, bytes } }: Upload, sent: number, isOver?: true): void {
    const event: UploadEvent = { type: 'upload', id, file: idOfSecret(secret), name, sent, bytes };
    this.carrier.emit(isOver ? { ...event, isOver } : event);
  }

  private end(upload: Upload, outcome: AckEvent | ErrorEvent): void {
    this.uploads = this.uploads.filter((one) => one !== upload);
    this.tell(upload, outcome.type === 'ack' ? upload.file.bytes : 0, true);
    this.carrier.emit({ ...outcome, id: upload.id });
  }

  private post(command: Command): Promise<AckEvent> {
    return this.await((id) => this.carrier.post(command, id));
  }

  private sendQuery<Type>(query: QuietQuery): Promise<Extract<QueryReply, { readonly type: Type }>> {
    return this.await((id) => this.carrier.sendQuery(query, (answer) => this.waiting.get(id)?.(answer)));
  }

  private await<Result>(send: (id: string) => void): Promise<Result> {
    this.lastId += 1;
    const id = ID + this.lastId;
    const result = new Promise<Result>((resolve, reject) => {
      this.waiting.set(id, (event) => {
        this.waiting.delete(id);
        if (event.type === 'error') reject(new TransferError(event.code, event.message));
        else resolve(event as Result);
      });
    });
    // After a failure, nobody looks at the other pieces.
    result.catch(() => {});
    if (this.hasEnded) this.waiting.get(id)?.(ENDED);
    else send(id);
    return result;
  }
}

async function readPart(file: FileToSend, offset: number, most: number): Promise<Uint8Array> {
  const length = Math.min(most, file.bytes - offset);
  const bytes = await file.read(offset, length);
  if (bytes.length !== length) throw new TransferError('bad-file', 'it got shorter while it was sent');
  return bytes;
}
