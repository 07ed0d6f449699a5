/**
 * Sends files of the store to peers that lack them, one piece for each question. It keeps no state about them.
 *
 * These peers get only a share of this server's time, however much they ask for. While people post, pieces are smaller
 * and there are pauses between them.
 */
import type { RequestId } from '../../paxos/effects';
import type { FetchPiece } from '../../protocol/wire/peer';
import { call } from '../../store/journal/work';
import type { Checkpoints } from '../disk/checkpoints';
import type { ServerParts } from '../parts';
import type { Restoring } from './restoring';

const NOTHING = new Uint8Array(0);
/** How long a peer has to wait if its piece is not ready, milliseconds. */
const BUSY_MS = 50;

export class FileSender {
  /** Whether a piece is being read. */
  private reading = false;
  /** No other piece is read before this time, on the monotonic clock. */
  private freeAtMs = 0;
  /** The chat's position when the last piece was read. */
  private position = 0;

  constructor(
    private readonly parts: ServerParts,
    private readonly checkpoints: Checkpoints,
    private readonly restoring: Pick<Restoring, 'find' | 'mend'>,
  ) {}

  onFindSnapshot(from: number, requestId: RequestId): void {
    const { latest } = this.checkpoints;
    const message = { round: latest?.round ?? 0, logFrom: this.parts.view().first, file: latest?.file };
    this.parts.send({ type: 'reply', to: from, requestId, message: { type: 'LatestSnapshot', ...message } });
  }

  /** Answers at once, even if only to say that it is too early. The peer's other questions wait behind this one. */
  onFetchPiece(from: number, { name, offset }: FetchPiece, requestId: RequestId): void {
    const tell = (bytes: Uint8Array, waitMs: number) => {
      const message = { type: 'FilePiece', name, offset, bytes, waitMs } as const;
      this.parts.send({ type: 'reply', to: from, requestId, message });
    };
    const file = this.checkpoints.find(name) ?? this.restoring.find(name);
    if (!file) return tell(NOTHING, 0);
    const waitMs = this.reading ? BUSY_MS : Math.min(BUSY_MS, this.restMs());
    if (waitMs > 0) return tell(NOTHING, waitMs);
    const { pieceBytes, restorePauseMs, restorePauseEvents, restoreCreditMs, restoreShare } =
      this.parts.options.limits.server;
    const startedAtMs = this.nowMs();
    const said = this.parts.chat.position - this.position;
    // If people post very much, that does not count: the peer has to get more than they post, or it would never finish.
    const isBusy = said > 0 && said <= restorePauseEvents;
    this.position = this.parts.chat.position;
    this.reading = true;
    const length = Math.max(0, Math.min(isBusy ? pieceBytes / 2 : pieceBytes, file.bytes - offset));
    this.parts.files.runOnce(
      () => call('readPiece', name, offset, length),
      (bytes) => {
        if (bytes && bytes.length < length) this.restoring.mend(file);
        this.reading = false;
        const nowMs = this.nowMs();
        const sharedMs = Math.max(this.freeAtMs, nowMs - restoreCreditMs) + (nowMs - startedAtMs) / restoreShare;
        this.freeAtMs = Math.max(sharedMs, isBusy ? nowMs + restorePauseMs : 0);
        // If the file is damaged or too short here, the peer must not wait for it.
        tell(bytes ?? NOTHING, bytes?.length ? this.restMs() : 0);
      },
    );
  }

  /** How long to read nothing, so that peers do not get more than their share. */
  private restMs(): number {
    return Math.max(0, Math.ceil(this.freeAtMs - this.nowMs()));
  }

  private nowMs(): number {
    return this.parts.options.clock.monotonicMs();
  }
}
