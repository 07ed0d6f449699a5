/**
 * Begins a cluster from a backup: writes the history, one snapshot, and a journal without values or ballots.
 *
 * The log gets a new birth id. So a server of the old cluster that turns up again is ignored, and its clients know that they
 * cannot read on where they were. The id and all files follow from the backup and the ids of the servers, so each host can
 * restore by itself, and hosts that were given different backups do not mix them.
 */
import { Application } from '../chat/apply';
import { NEW_CLUSTER } from '../chat/cluster';
import { Digest, digestAfter, emptyRoomDigest, type RoomDigest } from '../chat/digest';
import { LINES } from '../chat/events';
import type { ChatState } from '../chat/state';
import { type Block, runsOf } from '../history/block';
import { keepVolume, readVolume, type VolumeInfo } from '../history/volume';
import { NO_BALLOT } from '../paxos/ballot';
import type { DurableWrite } from '../paxos/effects';
import type { Snapshot } from '../server/snapshot-file';
import { createStorage } from '../storage/server-storage';
import type { StorageIdentity } from '../storage/storage';
import { finish } from '../storage/work';
import { type Backup, keepSnapshot } from './folder';

/** Fills the empty data folder of one server. @returns what it starts from @throws ExitError, StorageError */
export async function restoreServer(backup: Backup, dataDir: string, identity: StorageIdentity): Promise<Snapshot> {
  const snapshot = await backup.load();
  const { chat, round } = snapshot;
  leaveOldCluster(snapshot, identity);
  return createStorage(dataDir, identity, async (storage) => {
    const chains = new Chains(chat);
    const volumes: VolumeInfo[] = [];
    for (const info of snapshot.volumes) {
      const blocks = (await finish(readVolume(info), backup.files)).map((block) => chains.add(block));
      volumes.push((await finish(keepVolume(info, blocks), storage)).info);
    }
    chains.end();
    const file = await keepSnapshot(storage, chat, volumes, round);
    await storage.write([firstWrite(round, identity)]);
    return { ...snapshot, file, volumes };
  });
}

/** Resets everything in the state that is about the servers of the old cluster. */
function leaveOldCluster({ chat, round, file }: Snapshot, { cluster, members }: StorageIdentity): void {
  chat.birth = new Digest().row([file.name, cluster, members]).hex();
  chat.cluster = NEW_CLUSTER;
  const application = new Application(chat, round, chat.time, chat.steady);
  for (const id of [...chat.sessions.keys()]) application.end(chat.edit(id));
}

/** All servers count as having voted before. So a majority can begin, and one without data recovers from it. */
function firstWrite(round: number, { members }: StorageIdentity): DurableWrite {
  const vector = members.map(() => 1);
  const spoken = members.map(() => ({ ballot: NO_BALLOT, end: 0 }));
  return {
    state: { promised: NO_BALLOT, committed: round, incarnation: 1, standing: 'voter', vector, spoken },
    cut: round,
  };
}

/** The digests of a room's lines begin with the birth id, so they are computed again. */
class Chains {
  private readonly digests = new Map<string, RoomDigest>();

  constructor(private readonly chat: ChatState) {
    for (const key of chat.roomsByKey.keys()) this.digests.set(key, emptyRoomDigest(key, chat.birth));
  }

  add(block: Block): Block {
    const digest = this.digests.get(block.room);
    // Nobody reads or checks a room that has ended.
    if (!digest) return { ...block, digest: emptyRoomDigest(block.room, this.chat.birth) };
    const lines = runsOf(block).filter(({ kind }) => LINES.has(kind));
    const after = lines.reduce((before, run) => digestAfter(before, run), digest);
    this.digests.set(block.room, after);
    return { ...block, digest };
  }

  end(): void {
    for (const [key, digest] of this.digests) this.chat.editRoom(key).digest = digest;
  }
}
