/**
 * Proposes the chunks of uploaded files to the log (ADR 39). Posts have priority: this server has one small batch of chunks in
 * flight and queues the rest, so uploads slow down as the cluster gets busy. Uploaders are served round-robin.
 * A lost chunk is not acknowledged, so its client resends it.
 */

import { lengthOfChunk, uploadOf } from '../../chat/features/files/uploads';
import { budgetOwnerOf, isExempt } from '../../chat/rules/budgets';
import type { PersonKey } from '../../chat/values/ids';
import { explain, refuse } from '../../chat/values/refusals';
import { formatBytes } from '../../lib/format';
import { TokenBucket } from '../../lib/rate';
import { encodeEntry } from '../../protocol/wire/batch';
import type { ClientRequest, ServerMessage } from '../../protocol/wire/client';
import type { Checkpoints } from '../disk/checkpoints';
import type { AssignedClient } from '../state/assigned';
import type { ServerContext } from '../state/context';

type ChunkRequest = Extract<ClientRequest, { readonly type: 'chunk' }>;

interface Waiting {
  readonly client: AssignedClient;
  readonly request: ChunkRequest;
  readonly entry: Uint8Array;
  readonly budgetOwner: PersonKey;
  readonly untilMs: number;
  /**
   * Lets the session's next chunk be processed, if that was held back because the uploader had too many chunks queued.
   * Undefined if nothing was held back.
   */
  readonly release: (() => void) | undefined;
}

/** Consecutive chunks of one client's file, which are proposed together. */
interface Flight {
  readonly chunks: readonly Waiting[];
  readonly last: Waiting;
  readonly sinceMs: number;
}

/**
 * The maximum number of file chunks that are proposed but not yet committed. With the default limits, three chunks fit
 * in one Paxos round. More would only delay the posts queued behind them.
 */
const FLIGHT_CHUNKS = 3;
/** Once a person has this many file chunks queued here, their further requests are held back (query-queue.ts). */
const QUEUED_CHUNKS = 8;
/**
 * Each byte of a rejected file chunk counts as this many bytes against the query budget. Rejected chunks also use up
 * the client's traffic allowance at the balancer, which exempts only stored chunks. The high cost slows such a client
 * down before the balancer starts to drop its frames.
 */
const BYTE_COST = 4;
/** For how long a server's report of its free disk space stays valid, milliseconds. */
const DISK_REPORT_TTL_MS = 10_000;
/**
 * While people are posting, one person's file chunks may be in flight (proposed but not committed) for this many
 * milliseconds per second, after an initial burst of `UPLOAD_BURST_MS`. Continuous uploads at full speed would delay
 * every post.
 */
export const UPLOAD_MS_PER_SEC = 125;
export const UPLOAD_BURST_MS = 10_000;
/**
 * An uploader may always send this many full chunks (1 MB) per second, whatever `UPLOAD_MS_PER_SEC` allows. With
 * distant servers a round takes long but is mostly spent waiting for the network, so a limit on time alone would be
 * too strict.
 */
const MIN_CHUNKS_PER_SEC = 16;
/** Uploads are rate limited only within this time after a post, milliseconds. */
const AFTER_POST_MS = 1000;

/** Whether a chunk is the one that its client sends right after `before`. */
function follows(before: Waiting, { client, request }: Pick<Waiting, 'client' | 'request'>): boolean {
  return client === before.client && request.file === before.request.file && request.index === before.request.index + 1;
}

export class Uploads {
  private flight: Flight | undefined;
  private waiting: readonly Waiting[] = [];
  /** The rate limit of each recent uploader, in milliseconds for which their chunks may be in flight. */
  private readonly rates = new Map<PersonKey, TokenBucket>();
  /** The total number of posts when it was last checked, and when that number last changed. This shows whether people are posting. */
  private lastPost = { posts: 0, atMs: Number.NEGATIVE_INFINITY };
  private readonly disks = new Map<number, { readonly freeBytes: number; readonly atMs: number }>();

  constructor(
    private readonly context: ServerContext,
    private readonly checkpoints: Pick<Checkpoints, 'isBehind'>,
  ) {}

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
    const file = this.fileOf(client, request);
    const answer = this.answerTo(client, request);
    const queued = [...(this.flight?.chunks ?? []), ...this.waiting];
    const isNext =
      file &&
      index > file.chunks &&
      (index === file.chunks + 1 || queued.some((one) => follows(one, { client, request })));
    if (!isNext || bytes.length === 0 || bytes.length !== lengthOfChunk(file, index) || answer.type === 'error') {
      this.context.sendTo(client, answer);
      return done(BYTE_COST * bytes.length);
    }
    const entry = encodeEntry({ type: 'chunk', file: file.id, number: file.number, index, bytes });
    const untilMs = this.context.nowMs() + this.context.options.limits.server.retryMs;
    const budgetOwner = budgetOwnerOf(this.context.chat, client.person);
    const release = () => done(0);
    const isFull = queued.filter((one) => one.budgetOwner === budgetOwner).length >= QUEUED_CHUNKS;
    this.waiting = [
      ...this.waiting,
      { client, request, entry, budgetOwner, untilMs, release: isFull ? release : undefined },
    ];
    if (!isFull) release();
  }

  /**
   * Finishes the proposed batch of file chunks if it is committed or has timed out, and proposes the next batch. Call
   * this after each input that the server handles.
   */
  settle(): void {
    const { posts } = this.context.counters;
    if (posts !== this.lastPost.posts) this.lastPost = { posts, atMs: this.context.nowMs() };
    if (this.flight && this.isOver(this.flight.last)) this.endFlight(this.flight);
    if (this.flight || this.waiting.length === 0) return;
    const over = this.waiting.filter((one) => this.isOver(one));
    this.waiting = this.waiting.filter((one) => !over.includes(one));
    for (const chunk of over) this.finish(chunk);
    if (!this.checkpoints.isBehind) this.startFlight();
  }

  /** Proposes the current batch of file chunks to the log. Call this again after a leader change, which may have lost the proposal. */
  propose(): void {
    if (this.flight && !this.checkpoints.isBehind) this.context.propose(this.flight.chunks.map(({ entry }) => entry));
  }

  private startFlight(): void {
    const nowMs = this.context.nowMs();
    const first = this.waiting.find(
      ({ client, request, budgetOwner }) =>
        !this.rates.get(budgetOwner)?.waitMs(0, nowMs) && this.fileOf(client, request)?.chunks === request.index - 1,
    );
    if (!first) return;
    const chunks = [first];
    for (const one of this.waiting)
      if (chunks.length < FLIGHT_CHUNKS && follows(chunks.at(-1) as Waiting, one)) chunks.push(one);
    this.waiting = this.waiting.filter((one) => !chunks.includes(one));
    // Restart the timeout. Otherwise chunks that were queued for long would time out in flight, and never be
    // acknowledged.
    const untilMs = nowMs + this.context.options.limits.server.retryMs;
    this.flight = { chunks, last: { ...(chunks.at(-1) as Waiting), untilMs }, sinceMs: nowMs };
    this.propose();
  }

  private endFlight({ chunks, last: { client, budgetOwner }, sinceMs }: Flight): void {
    const nowMs = this.context.nowMs();
    this.flight = undefined;
    for (const [key, rate] of this.rates) if (rate.isFull(nowMs)) this.rates.delete(key);
    const bytes = chunks.reduce((sum, { request }) => sum + request.bytes.length, 0);
    const maxMs = (UPLOAD_MS_PER_SEC * bytes) / (MIN_CHUNKS_PER_SEC * this.context.chat.limits.fileChunkBytes);
    if (nowMs - this.lastPost.atMs < AFTER_POST_MS && !isExempt(this.context.chat, client.person)) {
      const rate = this.rates.get(budgetOwner) ?? new TokenBucket(UPLOAD_MS_PER_SEC, UPLOAD_BURST_MS, nowMs);
      rate.owe(Math.min(nowMs - sinceMs, maxMs), nowMs);
      this.rates.set(budgetOwner, rate);
    }
    // Move this uploader's remaining chunks to the back of the queue, so that other people get their turn.
    const rank = (one: Waiting) => Number(one.budgetOwner === budgetOwner);
    this.waiting = this.waiting.toSorted((a, b) => rank(a) - rank(b));
    if (client.via) client.via.gateway.outbox.push({ type: 'refund', channel: client.via.channel, bytes });
    else this.context.send({ type: 'toBalancer', frame: { type: 'refund', assignment: client.assignment, bytes } });
    for (const chunk of chunks) this.finish(chunk);
  }

  private isOver(chunk: Waiting): boolean {
    return this.isStored(chunk) || this.context.nowMs() >= chunk.untilMs;
  }

  /** Whether the chunk is committed. Also true if its upload no longer exists. */
  private isStored({ client, request }: Waiting): boolean {
    return (this.fileOf(client, request)?.chunks ?? request.index) >= request.index;
  }

  private finish(chunk: Waiting): void {
    const { client, request, release } = chunk;
    if (this.isStored(chunk) && this.context.clients.get(client.assignment) === client)
      this.context.sendTo(client, this.answerTo(client, request));
    release?.();
  }

  private fileOf({ person }: AssignedClient, { file }: ChunkRequest) {
    const { chat } = this.context;
    const sender = chat.people.get(person);
    return sender && uploadOf(chat, sender, file);
  }

  private answerTo(client: AssignedClient, request: ChunkRequest): ServerMessage {
    const { id } = request;
    const file = this.fileOf(client, request);
    if (!file) return { type: 'error', id, seq: 0, ...explain(refuse('no-upload')) };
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
