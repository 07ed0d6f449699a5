/** Gives the servers of a benchmark the generated chat, and keeps that chat for later runs. */
import { cpSync, existsSync, mkdirSync, renameSync } from 'node:fs';
import path from 'node:path';
import { progress } from '../../test/support/harness/command';
import type { Modules } from '../against/modules';
import { Filling } from '../history/filling';
import type { BenchCluster } from '../lib/cluster';
import { generate, type Size } from './generate';
import { untilIndexed } from './idle';

/** `data` is the folder in which generated chats are kept. Without it, the chat is deleted with the cluster. */
export type DataSettings = Size & { readonly data?: string | undefined };

/** Fills the data folders of a stopped cluster. The chat is generated unless it was kept. */
export async function fillWithChat(build: Modules, cluster: BenchCluster, settings: DataSettings): Promise<void> {
  const folder = keptFolder('generated', cluster, settings);
  if (!existsSync(folder)) {
    const unfinished = path.join(cluster.folder, 'generating');
    mkdirSync(path.dirname(folder), { recursive: true });
    await generate(await Filling.begin(build, cluster.config, unfinished), settings, cluster.firstKey);
    renameSync(unfinished, folder);
  }
  // The folder already has a snapshot, so `fill` only links its files into the servers' folders.
  await build.fill(cluster.config, { folder });
}

/** Gives the first server of a stopped cluster the search index of the generated chat. Unless it was kept, another server builds it. */
export async function fillWithIndex(build: Modules, cluster: BenchCluster, settings: DataSettings): Promise<void> {
  const kept = keptFolder('index', cluster, settings);
  if (!existsSync(kept)) {
    progress('building the search index');
    const builder = await build.BenchCluster.create({ servers: 1, storage: 'disk' });
    try {
      await build.fill(builder.config, { folder: keptFolder('generated', cluster, settings) });
      await builder.serve();
      await untilIndexed(builder);
      await builder.signal('server 1', 'SIGTERM');
      renameSync(indexFolderOf(builder), kept);
    } finally {
      await builder.stop();
    }
  }
  cpSync(kept, indexFolderOf(cluster), { recursive: true });
}

export function indexFolderOf(cluster: BenchCluster): string {
  return path.join(cluster.dataDir(1), 'search');
}

function keptFolder(kind: string, cluster: BenchCluster, settings: DataSettings): string {
  const { data = cluster.folder, messages, people, rooms, filesMb } = settings;
  return path.resolve(data, `${kind}-${messages}-${people}-${rooms}-${filesMb}`);
}
