/**
 * Serves the store's files to peers that lack them, one chunk per request. It keeps no per-peer state.
 *
 * These peers get only a fixed share of this server's time, however much they request. While people are posting, chunks are
 * smaller and there are pauses between them.
 */

import type { RequestId } from '../../paxos/effects';
import type { FetchChunk } from '../../protocol/wire/peer';
import { readForCopy } from '../../store/history/copying';
import type { Checkpoints } from '../disk/checkpoints';
import type { ServerContext } from '../state/context';
import type { Restoring } from './restoring';

const NOTHING = new Uint8Array(0);
/** The retry delay sent to a peer when this server cannot read its chunk yet, milliseconds. */
const BUSY_MS = 50;

export class FileSender {
  /** Whether a chunk is being read. */
  private reading = false;
  /** No further chunk is read before this time, on the monotonic clock. */
  private freeAtMs = 0;
  /**
   * The total numbers of events and of posts when the last chunk was read, to tell whether people have posted since.
   * The number of events alone would not show that, because uploads create events too.
   */
  private position = 0;
  private posts = 0;

  constructor(
    private readonly context: ServerContext,
    private readonly checkpoints: Checkpoints,
    private readonly restoring: Pick<Restoring, 'find' | 'repair'>,
  ) {}

  onFindSnapshot(from: number, requestId: RequestId): void {
    const { latest } = this.checkpoints;
    const message = { round: latest?.round ?? 0, logFrom: this.context.view().first, file: latest?.file };
    this.context.send({ type: 'reply', to: from, requestId, message: { type: 'LatestSnapshot', ...message } });
  }

  /** Sends a peer a file chunk. If busy, tells it to retry later, because waiting would block the peer's other requests. */
  onFetchChunk(from: number, { name, offset }: FetchChunk, requestId: RequestId): void {
    const reply = (bytes: Uint8Array, waitMs: number) => {
      const message = { type: 'FileChunk', name, offset, bytes, waitMs } as const;
      this.context.send({ type: 'reply', to: from, requestId, message });
    };
    const file = this.checkpoints.find(name) ?? this.restoring.find(name);
    if (!file) return reply(NOTHING, 0);
    const waitMs = this.reading ? BUSY_MS : Math.min(BUSY_MS, this.pauseMs());
    if (waitMs > 0) return reply(NOTHING, waitMs);
    const { transferChunkBytes, restorePauseMs, restorePauseEvents, restoreCreditMs, restoreShare } =
      this.context.options.limits.server;
    const startedAtMs = this.context.nowMs();
    const newEvents = this.context.chat.position - this.position;
    // Do not throttle under very heavy posting: the peer must receive data faster than it is posted, or it never catches up.
    const isBusy = this.context.counters.posts > this.posts && newEvents <= restorePauseEvents;
    this.position = this.context.chat.position;
    this.posts = this.context.counters.posts;
    this.reading = true;
    const length = isBusy ? transferChunkBytes / 2 : transferChunkBytes;
    this.context.files.runOnce(readForCopy(file, offset, length), (read) => {
      const bytes = read?.range;
      if (read?.isCutOff) this.restoring.repair(file);
      this.reading = false;
      const nowMs = this.context.nowMs();
      const sharedMs = Math.max(this.freeAtMs, nowMs - restoreCreditMs) + (nowMs - startedAtMs) / restoreShare;
      this.freeAtMs = Math.max(sharedMs, isBusy ? nowMs + restorePauseMs : 0);
      // An empty reply with no retry delay tells the peer to give up on this server's copy, which is missing.
      reply(bytes ?? NOTHING, bytes?.length ? this.pauseMs() : 0);
    });
  }

  /** Milliseconds to wait before the next chunk, so that serving files takes at most `restoreShare` of this server's time. */
  private pauseMs(): number {
    return Math.max(0, Math.ceil(this.freeAtMs - this.context.nowMs()));
  }
}
