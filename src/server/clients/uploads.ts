/**
 * Puts the pieces of files into the log (ADR 39). Pieces yield to talk: this server has only one of them on its way at a time, and
 * the others wait in line. A piece that gets lost is simply not confirmed, and its client sends it again.
 */
import { NO_UPLOAD, uploadOf } from '../../chat/features/uploads';
import { lengthOfPiece } from '../../chat/files';
import { formatBytes } from '../../lib/format';
import { encodeEntry } from '../../wire/batch';
import type { ClientRequest, ServerMessage } from '../../wire/client';
import type { ServerParts } from '../parts';
import { type AttachedClient, address } from './attached';

type PieceRequest = Extract<ClientRequest, { readonly type: 'piece' }>;

interface Waiting {
  readonly client: AttachedClient;
  readonly request: PieceRequest;
  readonly entry: Uint8Array;
  readonly untilMs: number;
  readonly done: (bytes: number) => void;
}

/** A byte that is sent costs as much as so many that are read. So a sender stays below the balancer's limit. */
const COST = 4;
/** How long it counts what another server has told of its disk, milliseconds. */
const TOLD_MS = 10_000;

export class Uploads {
  /** The first one is proposed. */
  private waiting: readonly Waiting[] = [];
  private readonly disks = new Map<number, { readonly freeBytes: number; readonly atMs: number }>();

  constructor(private readonly parts: ServerParts) {}

  /** What is free on the disk of a server, this one or another; undefined: it does not know. */
  freeOn(server: number): number | undefined {
    const disk = this.disks.get(server);
    return disk && disk.atMs > this.nowMs() - TOLD_MS ? disk.freeBytes : undefined;
  }

  onDisk(server: number, freeBytes: number | undefined): void {
    if (freeBytes !== undefined) this.disks.set(server, { freeBytes, atMs: this.nowMs() });
  }

  /** @param done as for a question */
  onPiece(client: AttachedClient, request: PieceRequest, done: (bytes: number) => void): void {
    const { index, bytes } = request;
    const [file, answer] = [this.fileOf(client, request), this.answerTo(client, request)];
    const isNext = file && index === file.pieces + 1 && bytes.length > 0 && bytes.length === lengthOfPiece(file, index);
    if (!isNext || answer.type === 'error') {
      this.parts.send({ type: 'toClients', to: [address(client)], message: answer });
      return done(COST * bytes.length);
    }
    const entry = encodeEntry({ type: 'piece', file: file.id, number: file.number, index, bytes });
    const untilMs = this.nowMs() + this.parts.options.limits.server.retryMs;
    this.waiting = [...this.waiting, { client, request, entry, untilMs, done }];
    if (this.waiting.length === 1) this.propose();
  }

  /** Confirms the pieces that the log has now, and gives up those that have waited too long. */
  settle(): void {
    for (let [first] = this.waiting; first; [first] = this.waiting) {
      const { client, request, untilMs, done } = first;
      const isOver = (this.fileOf(client, request)?.pieces ?? request.index) >= request.index;
      if (!isOver && this.nowMs() < untilMs) return;
      if (isOver && this.parts.clients.get(client.attachment) === client)
        this.parts.send({ type: 'toClients', to: [address(client)], message: this.answerTo(client, request) });
      this.waiting = this.waiting.slice(1);
      this.propose();
      done(COST * request.bytes.length);
    }
  }

  /** Also to be called when there is a new leader. */
  propose(): void {
    const [first] = this.waiting;
    if (first && !this.parts.isFarBehind()) this.parts.propose([first.entry]);
  }

  private fileOf({ person }: AttachedClient, { file }: PieceRequest) {
    const { chat } = this.parts;
    const sender = chat.people.get(person);
    return sender && uploadOf(chat, sender, file);
  }

  private answerTo(client: AttachedClient, request: PieceRequest): ServerMessage {
    const { id } = request;
    const file = this.fileOf(client, request);
    if (!file) return { type: 'error', id, seq: 0, ...NO_UPLOAD };
    const { bytes, pieces, pieceBytes, previewBytes } = file;
    const needed = Math.max(0, bytes - pieces * pieceBytes);
    for (const server of needed > 0 ? this.disks.keys() : []) {
      const free = this.freeOn(server) ?? Number.POSITIVE_INFINITY;
      if (free - needed >= this.parts.options.limits.server.freeBytes) continue;
      const message = `the disk of server ${server} is nearly full, with ${formatBytes(free)} left; tell whoever runs it`;
      return { type: 'error', id, seq: 0, code: 'disk-full', message };
    }
    return { type: 'stored', id, pieces, pieceBytes, previewBytes };
  }

  private nowMs(): number {
    return this.parts.options.clock.monotonicMs();
  }
}
