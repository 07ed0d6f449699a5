/** Temporary data folders for tests, which are deleted at the end. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { openStorage } from '../../../../src/store/journal/server-storage';
import { type Storage, StorageError, type StorageErrorCode } from '../../../../src/store/journal/storage';
import { hardState, value } from '../../../support/contract/storage';
import { IDENTITY } from './identity';

export { IDENTITY };

export class Folders {
  private readonly root = mkdtempSync(path.join(os.tmpdir(), 'synod-storage-'));
  private readonly opened = new Set<Storage>();
  private made = 0;

  /** Returns an unused path for a new data folder. */
  next(): string {
    this.made += 1;
    return path.join(this.root, `folder-${this.made}`);
  }

  async open(folder: string, identity = IDENTITY): Promise<Storage> {
    const storage = await openStorage(folder, identity);
    this.opened.add(storage);
    return storage;
  }

  async close(storage: Storage): Promise<void> {
    this.opened.delete(storage);
    await storage.close();
  }

  /** Copies the folder in the state in which a kill -9 would leave it now. @returns the path of the copy */
  killed(folder: string): string {
    const copy = this.next();
    cpSync(folder, copy, { recursive: true });
    return copy;
  }

  /** Creates a cleanly closed data folder with `batches` writes of one round each. */
  async filled(batches: number): Promise<string> {
    const folder = this.next();
    const storage = await this.open(folder);
    await storage.load();
    await writeRounds(storage, 0, batches);
    await this.close(storage);
    return folder;
  }

  async remove(): Promise<void> {
    for (const storage of this.opened) await storage.close();
    rmSync(this.root, { recursive: true, force: true });
  }
}

/** Writes one batch for each round in [from, to). The length of each value varies with its round number. */
export async function writeRounds(storage: Storage, from: number, to: number): Promise<void> {
  for (let round = from; round < to; round++) await storage.write([roundWrite(round)]);
}

export function roundWrite(round: number) {
  return { state: hardState(1, round), accepted: [value(round, `${round} `.repeat(round % 40))] };
}

/** Opens and loads a data folder, as a starting server does. */
export async function read(folder: string, identity = IDENTITY) {
  const storage = await openStorage(folder, identity);
  try {
    return await storage.load();
  } finally {
    await storage.close();
  }
}

/** The error that a server gets when it starts on this folder. */
export async function refusal(folder: string, identity = IDENTITY): Promise<StorageError> {
  try {
    await read(folder, identity);
  } catch (error) {
    if (error instanceof StorageError) return error;
    throw error;
  }
  throw new Error(`${folder} was taken`);
}

/** Expects opening the folder to fail with this code, and with a one-line message that names the folder and says what to do. */
export async function expectRefused(folder: string, code: StorageErrorCode, identity = IDENTITY): Promise<void> {
  const error = await refusal(folder, identity);
  expect([error.code, error.message]).toEqual([code, error.message]);
  expect(error.message).toContain(folder);
  expect(error.message).not.toContain('\n');
  expect(error.message).toMatch(/; (start|name|stop|check|free) /);
}
