/**
 * Proposes the chunks of uploaded files to the log (ADR 39). Posts have priority: this server has one chunk in flight at a time
 * and queues the rest. While people post, each invitation tree (or person without one) may upload two maximum-size files at full
 * speed, and then `SUSTAINED_BYTES_PER_SEC`. A lost chunk is not acknowledged, so its client resends it.
 */
import { isExempt } from '../../chat/budgets';
import { lengthOfChunk, NO_UPLOAD, uploadOf } from '../../chat/features/uploads';
import { formatBytes } from '../../lib/format';
import { encodeEntry } from '../../protocol/wire/batch';
import type { ClientRequest, ServerMessage } from '../../protocol/wire/client';
import type { ServerContext } from '../context';
import type { AssignedClient } from './assigned';
import { type Payer, payerFor, TREE_RATE_FACTOR, TreeRate } from './invitation-tree-rate';

type ChunkRequest = Extract<ClientRequest, { readonly type: 'chunk' }>;

interface Waiting {
  readonly client: AssignedClient;
  readonly request: ChunkRequest;
  readonly entry: Uint8Array;
  readonly payer: Payer;
  readonly untilMs: number;
  readonly done: (bytes: number) => void;
}

/**
 * Each uploaded byte counts as this many against the rate limit. This keeps uploads below the rate at which the balancer
 * drops a client's messages.
 */
const BYTE_COST = 4;
/** For how long a server's report of its free disk space stays valid, milliseconds. */
const DISK_REPORT_TTL_MS = 10_000;
/** Rate limit for long uploads. Every server writes each byte twice, so endless full-speed uploads would slow everybody's posts. */
const SUSTAINED_BYTES_PER_SEC = 1024 * 1024;
/** Uploads are rate limited only within this time after a post, milliseconds. */
const AFTER_POST_MS = 1000;

export class Uploads {
  private proposed: Waiting | undefined;
  private waiting: readonly Waiting[] = [];
  private readonly rate: TreeRate;
  /** The post counter's last seen value, and when it last changed. */
  private lastPost = { posts: 0, atMs: Number.NEGATIVE_INFINITY };
  private readonly disks = new Map<number, { readonly freeBytes: number; readonly atMs: number }>();

  constructor(private readonly context: ServerContext) {
    this.rate = new TreeRate(SUSTAINED_BYTES_PER_SEC / TREE_RATE_FACTOR, context.options.limits.chat.fileBytes);
  }

  /** The free disk space of this or another server, in bytes; undefined if there is no recent report. */
  freeOn(server: number): number | undefined {
    const disk = this.disks.get(server);
    return disk && disk.atMs > this.context.nowMs() - DISK_REPORT_TTL_MS ? disk.freeBytes : undefined;
  }

  onDisk(server: number, freeBytes: number | undefined): void {
    if (freeBytes !== undefined) this.disks.set(server, { freeBytes, atMs: this.context.nowMs() });
  }

  /** Queues a chunk of an upload. @param done called exactly once, with the rate-limit cost in bytes */
  onChunk(client: AssignedClient, request: ChunkRequest, done: (bytes: number) => void): void {
    const { index, bytes } = request;
    const [file, answer] = [this.fileOf(client, request), this.answerTo(client, request)];
    const isNext = file && index === file.chunks + 1 && bytes.length > 0 && bytes.length === lengthOfChunk(file, index);
    if (!isNext || answer.type === 'error') {
      this.context.sendTo(client, answer);
      return done(BYTE_COST * bytes.length);
    }
    const entry = encodeEntry({ type: 'chunk', file: file.id, number: file.number, index, bytes });
    const untilMs = this.context.nowMs() + this.context.options.limits.server.retryMs;
    const { chat } = this.context;
    const { key, root = key } = payerFor(chat, client.person);
    const payer = { key, root: isExempt(chat, client.person) ? undefined : root };
    this.waiting = [...this.waiting, { client, request, entry, payer, untilMs, done }];
    this.proposeNext();
  }

  /** Acknowledges the chunk in flight if it is committed, drops chunks that have timed out, and proposes the next one. */
  settle(): void {
    const { posts } = this.context.counters;
    if (posts !== this.lastPost.posts) this.lastPost = { posts, atMs: this.context.nowMs() };
    const { proposed } = this;
    if (proposed && (this.isStored(proposed) || this.context.nowMs() >= proposed.untilMs)) {
      this.proposed = undefined;
      this.finish(proposed);
    }
    for (let [first] = this.waiting; first && this.context.nowMs() >= first.untilMs; [first] = this.waiting) {
      this.waiting = this.waiting.slice(1);
      this.finish(first);
    }
    this.proposeNext();
  }

  /** Proposes the chunk in flight. Call this again after a leader change, which may have lost the proposal. */
  propose(): void {
    if (this.proposed && !this.context.isFarBehind()) this.context.propose([this.proposed.entry]);
  }

  private proposeNext(): void {
    if (this.proposed || this.waiting.length === 0) return;
    const nowMs = this.context.nowMs();
    const next = this.waiting.find(({ payer }) => this.rate.waitMs(payer, nowMs) === 0);
    if (!next) return;
    this.rate.cleanUp(nowMs);
    if (nowMs - this.lastPost.atMs < AFTER_POST_MS) this.rate.charge(next.payer, next.request.bytes.length, nowMs);
    this.waiting = this.waiting.filter((one) => one !== next);
    this.proposed = next;
    this.propose();
  }

  /** Whether the chunk is committed. Also true if its upload no longer exists. */
  private isStored({ client, request }: Waiting): boolean {
    return (this.fileOf(client, request)?.chunks ?? request.index) >= request.index;
  }

  private finish(chunk: Waiting): void {
    const { client, request, done } = chunk;
    if (this.isStored(chunk) && this.context.clients.get(client.assignment) === client)
      this.context.sendTo(client, this.answerTo(client, request));
    done(BYTE_COST * request.bytes.length);
  }

  private fileOf({ person }: AssignedClient, { file }: ChunkRequest) {
    const { chat } = this.context;
    const sender = chat.people.get(person);
    return sender && uploadOf(chat, sender, file);
  }

  private answerTo(client: AssignedClient, request: ChunkRequest): ServerMessage {
    const { id } = request;
    const file = this.fileOf(client, request);
    if (!file) return { type: 'error', id, seq: 0, ...NO_UPLOAD };
    const { bytes, chunks, chunkBytes, previewBytes } = file;
    const needed = Math.max(0, bytes - chunks * chunkBytes);
    for (const server of needed > 0 ? this.disks.keys() : []) {
      const free = this.freeOn(server) ?? Number.POSITIVE_INFINITY;
      if (free - needed >= this.context.options.limits.server.freeBytes) continue;
      const message = `the disk of server ${server} is nearly full, with ${formatBytes(free)} left; tell its operator`;
      return { type: 'error', id, seq: 0, code: 'disk-full', message };
    }
    return { type: 'stored', id, chunks, chunkBytes, previewBytes };
  }
}
