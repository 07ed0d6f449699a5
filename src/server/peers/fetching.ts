/**
 * Fetches files from peers. Each file comes from one peer, piece by piece, so that it is clear whose copy was wrong if
 * the hash is. Several files come at the same time from different peers.
 */

import type { FileInfo, FilePiece } from '../../protocol/wire/peer';
import { call } from '../../store/journal/work';
import type { ServerParts } from '../parts';

/** A peer that did not answer is asked again after this many question timeouts. */
const SILENCE_TIMEOUTS = 6;
/** Another peer has to begin with the file again. So that only happens if nothing came for this many question timeouts. */
const PATIENCE_TIMEOUTS = 6;
/** A file can get damaged on its way. A peer's own copy counts as damaged once it has arrived wrong this often. */
const MOST_WRONG_COPIES = 4;

/** A file that is on its way. */
interface Transfer {
  readonly file: FileInfo;
  /** The peer that sends it; 0: none yet. */
  peer: number;
  /** All bytes below have arrived. */
  offset: number;
  /** When the last piece came, on the monotonic clock. */
  progressAtMs: number;
  /** When the last question was asked, on the monotonic clock; undefined: no question is open. */
  requestedAtMs: number | undefined;
  /** Pieces that are being written. */
  writing: number;
  /** Peers that do not have the file, or have a wrong copy. */
  readonly without: Set<number>;
  /** The sender of each copy that arrived wrong. */
  readonly wrong: number[];
  /** Peers that did not answer. */
  readonly silent: Set<number>;
}

/** Whether some of the file has not arrived yet. */
function isOnItsWay({ file, offset }: Transfer): boolean {
  return offset < file.bytes;
}

export class Fetching {
  private readonly waiting: FileInfo[] = [];
  private transfers: readonly Transfer[] = [];
  private wantedBytes = 0;
  private fetchedBytes = 0;
  private refused = 0;

  /**
   * @param sources the peers, which others may ask as well
   * @param onFetched the file is here, and is what its name says
   * @param onGone no peer sends the file; `isCertain`: all of them said that they do not have it
   */
  constructor(
    private readonly parts: ServerParts,
    private readonly sources: Sources,
    private readonly onFetched: (file: FileInfo) => void,
    private readonly onGone: (file: FileInfo, isCertain: boolean) => void,
  ) {}

  /** The share of the wanted bytes that are here, 0 to 1. */
  get share(): number {
    const arrived = this.transfers.reduce((sum, { offset }) => sum + offset, this.fetchedBytes);
    return this.wantedBytes === 0 ? 0 : arrived / this.wantedBytes;
  }

  add(files: readonly FileInfo[]): void {
    const known = new Set([...this.waiting, ...this.transfers.map(({ file }) => file)].map(({ name }) => name));
    for (const file of files) {
      if (known.has(file.name)) continue;
      this.waiting.push(file);
      this.wantedBytes += file.bytes;
    }
    this.start();
  }

  /** Forgets all files. */
  stop(): void {
    this.waiting.length = 0;
    this.transfers = [];
    this.wantedBytes = 0;
    this.fetchedBytes = 0;
  }

  onPiece(from: number, { name, offset, bytes, waitMs }: FilePiece): void {
    // This may be a late answer to an earlier question.
    const transfer = this.transfers.find(({ peer, file }) => peer === from && file.name === name);
    if (transfer?.requestedAtMs === undefined || transfer.offset !== offset) return;
    transfer.requestedAtMs = undefined;
    transfer.silent.delete(from);
    this.sources.rest(from, this.nowMs(), waitMs);
    const isTooLong = offset + bytes.length > transfer.file.bytes;
    if (isTooLong || (bytes.length === 0 && waitMs === 0)) this.leave(transfer);
    else if (bytes.length === 0) this.onNothing(transfer);
    else {
      transfer.offset += bytes.length;
      transfer.progressAtMs = this.nowMs();
      transfer.writing += 1;
      // Peers go on while this piece is written.
      this.start();
      this.sendRequests();
      this.parts.files.run(
        () => call('receive', name, offset, bytes),
        () => {
          transfer.writing -= 1;
          this.finish(transfer);
        },
      );
    }
    this.sendRequests();
  }

  tick(): void {
    const lateMs = this.nowMs() - this.timeouts(2);
    for (const transfer of this.transfers) {
      const { peer, requestedAtMs } = transfer;
      if (requestedAtMs === undefined || requestedAtMs > lateMs) continue;
      transfer.requestedAtMs = undefined;
      this.onNothing(transfer);
      if (transfer.peer !== 0) continue;
      this.sources.rest(peer, this.nowMs(), this.timeouts(SILENCE_TIMEOUTS));
      transfer.silent.add(peer);
      this.endIfGone(transfer);
    }
    this.sendRequests();
  }

  /** As many files are on their way at the same time as there are peers. A file may be here from before. */
  private start(): void {
    while (this.transfers.filter(isOnItsWay).length < this.sources.count) {
      const file = this.waiting.shift();
      if (!file) return;
      const transfer: Transfer = {
        file,
        peer: 0,
        offset: 0,
        progressAtMs: 0,
        requestedAtMs: undefined,
        writing: 1,
        without: new Set(),
        wrong: [],
        silent: new Set(),
      };
      this.transfers = [...this.transfers, transfer];
      this.check(transfer, () => this.sendRequests());
    }
  }

  /** Finishes if the file is complete. @param otherwise is called if it is not */
  private check(transfer: Transfer, otherwise: () => void): void {
    this.parts.files.run(
      () => call('complete', transfer.file),
      (isComplete) => {
        transfer.writing = 0;
        if (!this.transfers.includes(transfer)) return;
        if (!isComplete) return otherwise();
        this.end(transfer);
        this.onFetched(transfer.file);
      },
    );
  }

  private finish(transfer: Transfer): void {
    if (transfer.writing > 0 || transfer.offset < transfer.file.bytes) return;
    transfer.writing = 1;
    this.check(transfer, () => {
      this.refused += 1;
      const text = `server ${transfer.peer} sent a damaged file (${this.refused} so far): ${transfer.file.name}`;
      this.parts.send({ type: 'log', level: 'warn', text });
      transfer.wrong.push(transfer.peer);
      if (transfer.wrong.filter((peer) => peer === transfer.peer).length < MOST_WRONG_COPIES) this.restart(transfer);
      else this.leave(transfer);
      this.sendRequests();
    });
  }

  /** This peer does not have the file, or a damaged copy. */
  private leave(transfer: Transfer): void {
    transfer.without.add(transfer.peer);
    this.restart(transfer);
    this.endIfGone(transfer);
  }

  private endIfGone(transfer: Transfer): void {
    const { file, without, silent } = transfer;
    if (without.size === 0 || new Set([...without, ...silent]).size < this.sources.count) return;
    this.end(transfer);
    this.onGone(file, without.size === this.sources.count);
  }

  /** A peer was silent or busy. */
  private onNothing(transfer: Transfer): void {
    const isStuck = transfer.progressAtMs <= this.nowMs() - this.timeouts(PATIENCE_TIMEOUTS);
    if (transfer.offset === 0 || isStuck) this.restart(transfer);
  }

  private restart(transfer: Transfer): void {
    transfer.peer = 0;
    transfer.offset = 0;
  }

  private end(transfer: Transfer): void {
    this.transfers = this.transfers.filter((other) => other !== transfer);
    this.fetchedBytes += transfer.file.bytes;
    this.start();
  }

  /** Asks for the next piece of each file, if its peer is free. */
  private sendRequests(): void {
    const nowMs = this.nowMs();
    for (const transfer of this.transfers) {
      const { file, offset, requestedAtMs, writing, without, wrong, silent } = transfer;
      if (requestedAtMs !== undefined || !isOnItsWay(transfer)) continue;
      if (transfer.peer === 0) {
        // Pieces of another peer must not be written over those of the next one.
        if (writing > 0) continue;
        const others = this.transfers.filter(isOnItsWay).map(({ peer }) => peer);
        const hasUntried = new Set([...without, ...wrong, ...silent]).size < this.sources.count;
        transfer.peer = this.sources.next(nowMs, [...without, ...others, ...(hasUntried ? wrong : [])]) ?? 0;
      }
      if (transfer.peer === 0 || !this.sources.isFree(transfer.peer, nowMs)) continue;
      transfer.requestedAtMs = nowMs;
      const message = { type: 'FetchPiece', name: file.name, offset } as const;
      this.parts.send({ type: 'request', to: transfer.peer, message });
    }
  }

  private nowMs(): number {
    return this.parts.options.clock.monotonicMs();
  }

  /** Milliseconds. */
  private timeouts(count: number): number {
    return count * this.parts.options.limits.paxos.requestTimeoutMs;
  }
}

/** Chooses the peer to ask next. Each gets a pause after it answered, and a longer one after it did not. */
export class Sources {
  /** When each may be asked again, on the monotonic clock. Whoever was asked longest ago comes first. */
  private freeAtMs = new Map<number, number>();

  constructor(peers: readonly number[]) {
    this.set(peers);
  }

  set(peers: readonly number[]): void {
    this.freeAtMs = new Map(peers.map((peer) => [peer, this.freeAtMs.get(peer) ?? 0]));
  }

  /** The number of peers. */
  get count(): number {
    return this.freeAtMs.size;
  }

  /** The free peer that was asked longest ago. @param busy peers that are not to be asked */
  next(nowMs: number, busy: readonly number[]): number | undefined {
    for (const peer of this.freeAtMs.keys()) if (this.isFree(peer, nowMs) && !busy.includes(peer)) return peer;
    return undefined;
  }

  isFree(peer: number, nowMs: number): boolean {
    return (this.freeAtMs.get(peer) ?? 0) <= nowMs;
  }

  /** Does not ask this peer for `ms` milliseconds. */
  rest(peer: number, nowMs: number, ms: number): void {
    if (this.freeAtMs.delete(peer)) this.freeAtMs.set(peer, nowMs + ms);
  }
}
