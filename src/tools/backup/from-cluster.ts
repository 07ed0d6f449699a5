/**
 * Makes a full backup of a running cluster, from one of its servers:
 *
 *   1. fetches the server's latest snapshot, and the rounds after it
 *   2. applies these rounds, and compares the result with the server's digest
 *   3. fetches the segments that the backup lacks, and erases deleted data from them
 */

import { ChatMachine } from '../../chat/machine';
import { decodeBatch } from '../../protocol/wire/batch';
import { openStored } from '../../store/data-folder/load';
import { historyOf, partsOf, type Snapshot } from '../../store/data-folder/snapshot-file';
import type { History } from '../../store/history/history';
import { finish } from '../../store/journal/file-tasks';
import type { Backup, FindCopies } from './folder';
import { type CopyOptions, fromAnyServer, type Source, SourceError } from './source';

export interface Copied {
  readonly snapshot: Snapshot;
  readonly server: number;
  /** The total size of the fetched files and rounds. */
  readonly fetchedBytes: number;
  /** A description of the data that the backup lacks because no server has an intact copy; undefined if it is complete. */
  readonly lost: string | undefined;
}

/** Backs up a running cluster. @throws ExitError, StorageError; the previous backup then remains valid */
export function copyCluster(backup: Backup, options: CopyOptions, findCopies: FindCopies): Promise<Copied> {
  const copy = new Copy(backup, findCopies);
  return fromAnyServer(options, (source, others) => copy.from(source, others));
}

/** Applies the rounds in `values` to a snapshot, or to an empty chat. @returns the resulting state and history */
export function replay(start: Snapshot | undefined, values: readonly Uint8Array[]): [ChatMachine, History] {
  const { chat = new ChatMachine(), round: first = 0 } = start ?? {};
  const history = historyOf(start);
  for (const [at, value] of values.entries()) {
    const batch = decodeBatch(value);
    // Skip undecodable values, as servers do. Most are rounds with an empty value.
    if (!('bad' in batch)) history.onApplied(chat.apply(first + at, batch));
  }
  return [chat, history];
}

class Copy {
  /** The segments already verified, so that a retry need not read them again. */
  private readonly verified = new Set<string>();
  /**
   * The pairs of server and history segment for which a download has failed. A segment counts as lost once it has
   * failed at every server, and then fails once more.
   */
  private readonly failed = new Set<string>();

  constructor(
    private readonly backup: Backup,
    private readonly findCopies: FindCopies,
  ) {}

  async from(source: Source, others: readonly Source[]): Promise<Copied> {
    const { backup, verified, failed } = this;
    const start = await this.latestSnapshot(source);
    const { segments = [], round: first = 0 } = start ?? {};
    const { values, status } = await source.tailFrom(first);
    const [chat, history] = replay(start, values);
    if (chat.digest() !== status.digest) {
      throw new SourceError('has a state that differs from what this version computes from its log');
    }
    await backup.protect(chat, status.applied);
    for (const [at, segment] of segments.entries()) {
      backup.progress(`copying file ${at + 1} of ${segments.length}`);
      if (!verified.has(segment.name) && (await source.fetchIfIntact(segment, backup.files)))
        verified.add(segment.name);
    }
    const lacking = segments.filter(({ name }) => !verified.has(name));
    const ids = [source, ...others].map(({ id }) => id);
    const mayBeElsewhere = lacking.some(({ name }) => ids.some((id) => !failed.has(`${id} ${name}`)));
    for (const { name } of lacking) failed.add(`${source.id} ${name}`);
    if (mayBeElsewhere) throw new SourceError(`has no good copy of the file ${lacking[0]?.name}`);
    const isComplete = lacking.length === 0 || (await this.findCopies(lacking, ids));
    const lost = isComplete ? undefined : await backup.giveUpDamaged(chat, history);
    const snapshot = await backup.commit(chat, history, status.applied);
    return { snapshot, server: source.id, fetchedBytes: source.fetchedBytes, lost };
  }

  private async latestSnapshot(source: Source): Promise<Snapshot | undefined> {
    const { files } = this.backup;
    const { file } = await source.latestSnapshot();
    if (!file) return undefined;
    await source.fetch(file, files);
    for (const part of await finish(partsOf(file), files)) await source.fetch(part, files);
    const snapshot = await openStored(files, file);
    if ('bad' in snapshot) throw new SourceError(`has a snapshot that this version cannot read (${snapshot.bad})`);
    return snapshot;
  }
}
