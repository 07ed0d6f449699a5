/**
 * Fetches files from peers. Each file comes from a single peer, chunk by chunk, so that a hash mismatch identifies whose copy is
 * bad. The intact chunks of a bad copy are kept (store/history/copying.ts). Several files are fetched concurrently from different peers.
 */

import type { FileChunk, FileInfo } from '../../protocol/wire/peer';
import { completeFile } from '../../store/history/copying';
import { call } from '../../store/journal/file-tasks';
import type { ServerContext } from '../state/context';

/** How long to avoid a peer that did not respond or has a damaged copy of a file, as a multiple of the request timeout. */
const BACKOFF_TIMEOUTS = 6;
/** A stalled download moves to another peer only after this many request timeouts, because moving restarts the file from the beginning. */
const STALL_TIMEOUTS = 6;
/** A file can be corrupted in transit, so a peer's copy counts as damaged only after this many hash mismatches. */
const MAX_WRONG_COPIES = 4;
/** No further chunk is requested while this many are waiting to be written, because the disk may be slower than the network. */
export const MAX_UNWRITTEN_CHUNKS = 16;

/** The download of one file. */
interface Transfer {
  readonly file: FileInfo;
  /** The peer that sends the file; 0 if none is chosen yet. */
  peer: number;
  /** The number of bytes received so far. */
  offset: number;
  /** When the last chunk arrived, on the monotonic clock. */
  progressAtMs: number;
  /** When the outstanding request was sent, on the monotonic clock; undefined if there is none. */
  requestedAtMs: number | undefined;
  /** The number of chunk writes or hash checks in progress. */
  writing: number;
  /** Peers that do not have the file, or whose copy is damaged. */
  readonly without: Set<number>;
  /** The peer that sent each copy that failed the hash check. A peer may appear more than once. */
  readonly wrong: number[];
  /** Peers that did not answer. */
  readonly silent: Set<number>;
}

/** Whether some of the file has not arrived yet. */
function isIncomplete({ file, offset }: Transfer): boolean {
  return offset < file.bytes;
}

export class Fetching {
  private readonly waiting: FileInfo[] = [];
  private transfers: readonly Transfer[] = [];
  private wantedBytes = 0;
  private fetchedBytes = 0;
  private refused = 0;
  private unwritten = 0;

  /**
   * @param sources the peers and their backoff state, shared with other requesters
   * @param isWanted whether a file is still needed. An unneeded file must not be written, since it may hold erased messages
   * @param onFetched called when the file is stored and matches the hash in its name
   * @param onGone called when no peer supplies the file, or it is no longer needed. `isCertain` is true if every peer
   *   replied that it does not have the file
   */
  constructor(
    private readonly context: ServerContext,
    private readonly sources: Sources,
    private readonly isWanted: (name: string) => boolean,
    private readonly onFetched: (file: FileInfo) => void,
    private readonly onGone: (file: FileInfo, isCertain: boolean) => void,
  ) {}

  /** The fraction of the wanted bytes that have arrived, 0 to 1. */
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

  /** Cancels all queued and running transfers. */
  stop(): void {
    this.waiting.length = 0;
    this.transfers = [];
    this.wantedBytes = 0;
    this.fetchedBytes = 0;
  }

  onChunk(from: number, { name, offset, bytes, waitMs }: FileChunk): void {
    // Ignore late responses to earlier requests.
    const transfer = this.transfers.find(({ peer, file }) => peer === from && file.name === name);
    if (transfer?.requestedAtMs === undefined || transfer.offset !== offset) return;
    transfer.requestedAtMs = undefined;
    transfer.silent.delete(from);
    this.sources.backOff(from, this.context.nowMs(), waitMs);
    const isTooLong = offset + bytes.length > transfer.file.bytes;
    if (!this.isWanted(name)) this.abandon(transfer);
    else if (isTooLong || (bytes.length === 0 && waitMs === 0)) this.giveUpOnPeer(transfer);
    else if (bytes.length === 0) this.onNoData(transfer);
    else {
      transfer.offset += bytes.length;
      transfer.progressAtMs = this.context.nowMs();
      transfer.writing += 1;
      this.unwritten += 1;
      // Request the next chunks while this one is written.
      this.start();
      this.sendRequests();
      this.context.files.run(
        () => call('receive', name, offset, bytes),
        () => {
          transfer.writing -= 1;
          this.unwritten -= 1;
          this.finish(transfer);
          this.sendRequests();
        },
      );
    }
    this.sendRequests();
  }

  tick(): void {
    const lateMs = this.context.nowMs() - this.timeouts(2);
    for (const transfer of this.transfers) {
      if (transfer.requestedAtMs !== undefined && transfer.requestedAtMs <= lateMs) this.onTimeout(transfer);
      // Check this even without a timeout, because the only peer that had not been asked yet may have left the cluster.
      if (transfer.peer === 0 && this.transfers.includes(transfer)) this.endIfGone(transfer);
    }
    this.sendRequests();
  }

  private onTimeout(transfer: Transfer): void {
    const { peer } = transfer;
    transfer.requestedAtMs = undefined;
    this.onNoData(transfer);
    if (transfer.peer !== 0) return;
    this.sources.backOff(peer, this.context.nowMs(), this.timeouts(BACKOFF_TIMEOUTS));
    transfer.silent.add(peer);
  }

  /** Starts queued transfers, up to one per peer. Each first checks whether its file is already on disk. */
  private start(): void {
    while (this.transfers.filter(isIncomplete).length < this.sources.count) {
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

  /** Ends the transfer if the file on disk is complete and matches its hash. Calls `otherwise` if not. */
  private check(transfer: Transfer, otherwise: () => void): void {
    this.context.files.run(
      () => completeFile(transfer.file),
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
    if (!this.isWanted(transfer.file.name)) return this.abandon(transfer);
    transfer.writing = 1;
    this.check(transfer, () => {
      this.refused += 1;
      const text = `server ${transfer.peer} sent a damaged file (${this.refused} so far): ${transfer.file.name}`;
      this.context.log('warn', text);
      transfer.wrong.push(transfer.peer);
      if (transfer.wrong.filter((peer) => peer === transfer.peer).length < MAX_WRONG_COPIES) this.restart(transfer);
      else {
        // Without a backoff, a server that catches up would download a file that is damaged everywhere in a tight loop.
        this.sources.backOff(transfer.peer, this.context.nowMs(), this.timeouts(BACKOFF_TIMEOUTS));
        this.giveUpOnPeer(transfer);
      }
      this.sendRequests();
    });
  }

  /** Stops asking the transfer's current peer for this file, because it lacks the file or has a damaged copy. */
  private giveUpOnPeer(transfer: Transfer): void {
    transfer.without.add(transfer.peer);
    this.restart(transfer);
    this.endIfGone(transfer);
  }

  private abandon(transfer: Transfer): void {
    if (!this.transfers.includes(transfer)) return;
    this.end(transfer);
    this.onGone(transfer.file, false);
  }

  private endIfGone(transfer: Transfer): void {
    const { file, without, silent } = transfer;
    if (without.size === 0 || !this.sources.areAllIn([...without, ...silent])) return;
    this.end(transfer);
    this.onGone(file, this.sources.areAllIn([...without]));
  }

  /**
   * Handles a chunk request that timed out or was answered with "busy". The download moves to another peer if the
   * current peer has sent no data yet, or none for too long.
   */
  private onNoData(transfer: Transfer): void {
    const isStuck = transfer.progressAtMs <= this.context.nowMs() - this.timeouts(STALL_TIMEOUTS);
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

  /** Requests the next chunk of each file whose peer is not in backoff. */
  private sendRequests(): void {
    if (this.unwritten >= MAX_UNWRITTEN_CHUNKS) return;
    const nowMs = this.context.nowMs();
    for (const transfer of this.transfers) {
      const { file, offset, requestedAtMs, writing, without, wrong, silent } = transfer;
      if (requestedAtMs !== undefined || !isIncomplete(transfer)) continue;
      if (transfer.peer === 0) {
        // Wait for the previous peer's chunks to be written, or they could overwrite those of the next peer.
        if (writing > 0) continue;
        const others = this.transfers.filter(isIncomplete).map(({ peer }) => peer);
        const hasUntried = !this.sources.areAllIn([...without, ...wrong, ...silent]);
        transfer.peer = this.sources.next(nowMs, [...without, ...others, ...(hasUntried ? wrong : [])]) ?? 0;
      }
      if (transfer.peer === 0 || !this.sources.isFree(transfer.peer, nowMs)) continue;
      transfer.requestedAtMs = nowMs;
      const message = { type: 'FetchChunk', name: file.name, offset } as const;
      this.context.send({ type: 'request', to: transfer.peer, message });
    }
  }

  /** The duration of `count` request timeouts, in milliseconds. */
  private timeouts(count: number): number {
    return count * this.context.options.limits.paxos.requestTimeoutMs;
  }
}

/** Chooses the peer for the next request. A peer gets a short backoff after a response, and a longer one after a timeout. */
export class Sources {
  /** When each peer's backoff ends, on the monotonic clock. Ordered with the least recently used peer first. */
  private freeAtMs = new Map<number, number>();

  constructor(peers: readonly number[]) {
    this.set(peers);
  }

  set(peers: readonly number[]): void {
    this.freeAtMs = new Map(peers.map((peer) => [peer, this.freeAtMs.get(peer) ?? 0]));
  }

  get count(): number {
    return this.freeAtMs.size;
  }

  /** Whether `peers` includes every current peer. Comparing counts would be wrong, because the members may have changed. */
  areAllIn(peers: readonly number[]): boolean {
    return [...this.freeAtMs.keys()].every((peer) => peers.includes(peer));
  }

  /** The least recently used peer that is not in backoff. @param busy peers to exclude */
  next(nowMs: number, busy: readonly number[]): number | undefined {
    for (const peer of this.freeAtMs.keys()) if (this.isFree(peer, nowMs) && !busy.includes(peer)) return peer;
    return undefined;
  }

  isFree(peer: number, nowMs: number): boolean {
    return (this.freeAtMs.get(peer) ?? 0) <= nowMs;
  }

  /** Puts the peer in backoff for `ms` milliseconds. */
  backOff(peer: number, nowMs: number, ms: number): void {
    if (this.freeAtMs.delete(peer)) this.freeAtMs.set(peer, nowMs + ms);
  }
}
