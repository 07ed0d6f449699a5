/**
 * Begins a cluster from a backup: writes the history, one snapshot, and a journal without values or ballots.
 *
 * All files follow from the backup, the ids of the servers and `fenceAbove`, so each host can restore by itself. The log gets the first half
 * of a new birth id here, so hosts that were given different backups do not mix them. The servers add the second half when they
 * start (server/peers/founding.ts), so no two restores have the same one.
 */

import { NEW_CLUSTER } from '../chat/cluster';
import { Digest } from '../chat/digest';
import { Locks } from '../chat/features/locks';
import { isRestored, restoredFrom } from '../chat/log-id';
import { NO_BALLOT } from '../paxos/ballot';
import type { DurableWrite } from '../paxos/effects';
import type { Snapshot } from '../store/data-folder/snapshot-file';
import { loadStored } from '../store/data-folder/stored';
import { keepSegment, readSegment } from '../store/history/segment';
import { createStorage, isFree, openStorage } from '../store/journal/server-storage';
import { type Storage, StorageError, type StorageIdentity } from '../store/journal/storage';
import { finish } from '../store/journal/work';
import { type Backup, keepSnapshot } from './folder';

/**
 * Fills the data folder of one server.
 * @param fenceAbove all new fencing numbers are greater than this
 * @returns what it starts from
 * @throws ExitError, StorageError
 */
export async function restoreServer(
  backup: Backup,
  dataDir: string,
  identity: StorageIdentity,
  fenceAbove = 0,
): Promise<Snapshot> {
  const snapshot = await backup.load();
  snapshot.chat.lastNumber = Math.max(snapshot.chat.lastNumber, fenceAbove);
  await refuseUsedFolder(dataDir, identity);
  return createStorage(dataDir, identity, (storage) => restoreInto(storage, snapshot, backup.files, identity));
}

/**
 * A restore replaces only a folder in which no log has begun, such as one that an earlier restore left. So it can be run again.
 * @throws StorageError
 */
export async function refuseUsedFolder(dataDir: string, identity: StorageIdentity): Promise<void> {
  if (await isFree(dataDir)) return;
  if (await lacksLogId(dataDir, identity)) return;
  throw new StorageError('foreign', `${dataDir}: is not empty; stop its server, and move what is there away`);
}

async function lacksLogId(dataDir: string, identity: StorageIdentity): Promise<boolean> {
  let storage: Storage | undefined;
  try {
    storage = await openStorage(dataDir, identity);
    const { log, snapshot } = await loadStored(storage);
    if (log && log.accepted.length > 0) return false;
    if (snapshot) return isRestored(snapshot.chat.logId);
    return (await storage.list('snapshots')).length + (await storage.list('history')).length === 0;
  } catch (error) {
    if (error instanceof StorageError && error.code !== 'not-permitted') return false;
    throw error;
  } finally {
    await storage?.close();
  }
}

/** @param snapshot of the backup; its state is changed @param files those of the backup */
export async function restoreInto(
  storage: Storage,
  snapshot: Snapshot,
  files: Storage,
  identity: StorageIdentity,
): Promise<Snapshot> {
  const { chat, round, segments } = snapshot;
  leaveOldCluster(snapshot, identity);
  for (const info of segments) await finish(keepSegment(info, await finish(readSegment(info), files)), storage);
  const file = await keepSnapshot(storage, chat, segments, round);
  await storage.write([firstWrite(round, identity)]);
  return { ...snapshot, file };
}

/** Resets everything in the state that is about the servers of the old cluster, and ends all links and locks. */
function leaveOldCluster({ chat, round, file }: Snapshot, { cluster, members }: StorageIdentity): void {
  chat.logId = restoredFrom(new Digest().row([file.name, cluster, members, chat.lastNumber]).hex());
  chat.cluster = NEW_CLUSTER;
  const application = chat.newApplication(round, chat.time, chat.monotonicTime);
  for (const id of [...chat.sessions.keys()]) application.end(chat.edit(id));
  // They may have been used or taken back since the backup.
  for (const { key, code } of [...chat.people.values()]) if (code !== '') chat.endCode(chat.editPerson(key));
  // Any lock may have changed hands since the backup. A leased one stays taken until its program has stopped or the lease is over.
  for (const { name, claims } of chat.table(Locks).rows()) {
    const leased = claims.filter(({ fence, leaseMs }) => fence > 0 && leaseMs > 0);
    chat.table(Locks).set({ name, claims: leased.map((claim) => ({ ...claim, why: '', isRevoked: true })) });
  }
}

/** All servers count as having voted before. So a majority can begin, and one without data recovers from it. */
function firstWrite(round: number, { members }: StorageIdentity): DurableWrite {
  const vector = members.map(() => 1);
  const spoken = members.map(() => ({ ballot: NO_BALLOT, votes: 0 }));
  return {
    state: { promised: NO_BALLOT, committed: round, incarnation: 1, standing: 'voter', vector, spoken },
    cut: round,
  };
}
