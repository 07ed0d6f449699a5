/** Wraps a storage to simulate a slow or failing disk. */
import type { DurableWrite } from '../../../src/paxos/effects';
import {
  type FileKind,
  type KeptFile,
  type Note,
  type Storage,
  StorageError,
} from '../../../src/store/journal/storage';

export class FaultyStorage implements Storage {
  /** The extra delay of each write. */
  syncMs = 0;
  /** The number of writes that reached the wrapped storage. */
  written = 0;
  private failure: string | undefined;
  private held: Promise<void> | undefined;

  constructor(private readonly inner: Storage) {}

  /** From here on every write fails, as on a full disk (ENOSPC) or a broken one (EIO). */
  failWrites(reason = 'ENOSPC'): void {
    this.failure = reason;
  }

  /** Makes the simulated disk work again. A storage whose write has already failed stays failed, so the server must reopen it. */
  repair(): void {
    this.failure = undefined;
  }

  /** Holds all writes, like a stuck disk, until the returned function is called. */
  hold(): () => void {
    let release = () => {};
    this.held = new Promise((resolve) => {
      release = resolve;
    });
    return release;
  }

  async write(writes: readonly DurableWrite[]): Promise<void> {
    await this.held;
    if (this.syncMs > 0) await new Promise((resolve) => setTimeout(resolve, this.syncMs));
    if (this.failure) throw new StorageError('failed', `a write failed (${this.failure})`);
    await this.inner.write(writes);
    this.written += 1;
  }

  load() {
    return this.inner.load();
  }

  loadRest() {
    return this.inner.loadRest();
  }

  erase(below: number, mark: string, keepsAside?: boolean) {
    return this.inner.erase(below, mark, keepsAside);
  }

  scrubJournal(isThorough: boolean) {
    return this.inner.scrubJournal(isThorough);
  }

  scrub(file: KeptFile) {
    return this.inner.scrub(file);
  }

  readNote(note: Note) {
    return this.inner.readNote(note);
  }

  writeNote(note: Note, text?: string) {
    return this.inner.writeNote(note, text);
  }

  raiseFormat(format: number) {
    return this.inner.raiseFormat(format);
  }

  list(kind: FileKind) {
    return this.inner.list(kind);
  }

  keep(kind: FileKind, start: number, chunks: Iterable<Uint8Array>) {
    return this.inner.keep(kind, start, chunks);
  }

  read(name: string, offset: number, lengths: readonly number[]) {
    return this.inner.read(name, offset, lengths);
  }

  readLast(name: string) {
    return this.inner.readLast(name);
  }

  names(kind: FileKind) {
    return this.inner.names(kind);
  }

  hasItsChecksum(name: string) {
    return this.inner.hasItsChecksum(name);
  }

  hasItsHash(name: string) {
    return this.inner.hasItsHash(name);
  }

  readRange(name: string, offset: number, length: number) {
    return this.inner.readRange(name, offset, length);
  }

  receive(name: string, offset: number, chunk: Uint8Array) {
    return this.inner.receive(name, offset, chunk);
  }

  complete(file: KeptFile) {
    return this.inner.complete(file);
  }

  removeOthers(kind: FileKind, names: ReadonlySet<string>) {
    return this.inner.removeOthers(kind, names);
  }

  close() {
    return this.inner.close();
  }
}
