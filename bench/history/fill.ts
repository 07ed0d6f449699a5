/** Fills the data folders of a stopped cluster with the files that `Filling` has written. */

import { linkSync, readdirSync } from 'node:fs';
import { identityOf } from '../../src/cli/common/folders';
import type { ClusterConfig } from '../../src/config/schema';
import { KINDS } from '../../src/store/journal/files';
import { openStorage } from '../../src/store/journal/server-storage';

/** Links the generated files in `folder`, which include one snapshot, into each server's data folder. All must be on the same disk. */
export async function fill(config: ClusterConfig, { folder }: { readonly folder: string }): Promise<void> {
  const [snapshot = ''] = readdirSync(`${folder}/snapshots`);
  const round = Number.parseInt(snapshot, 10);
  const vector = new Array<number>(config.servers.length).fill(1);
  const promised = { counter: 1, server: 1 };
  const state = { promised, committed: round, incarnation: 1, standing: 'voter', vector, voteSummary: [] } as const;
  for (const server of config.servers) {
    const storage = await openStorage(server.dataDir, identityOf(config, server));
    await storage.load();
    // Hard links are enough, because all servers have the same files and never change them.
    for (const kind of KINDS) {
      for (const name of readdirSync(`${folder}/${kind}`)) {
        linkSync(`${folder}/${kind}/${name}`, `${server.dataDir}/${kind}/${name}`);
      }
    }
    await storage.write([{ state, cut: round }]);
    await storage.close();
  }
}
