/**
 * A child process for crash tests. It writes batches to a data folder until it is killed, and prints the number of each batch
 * once it is durable. Each batch has three values and the state, and must survive a crash either completely or not at all.
 */
import { writeSync } from 'node:fs';
import { openStorage } from '../../../../src/store/journal/server-storage';
import { hardState, value } from '../../../support/contract/storage';
import { IDENTITY } from './identity';

async function main(folder: string): Promise<void> {
  const storage = await openStorage(folder, IDENTITY);
  const found = await storage.load();
  for (let batch = found?.state.committed ?? 0; ; batch++) {
    const accepted = [0, 1, 2].map((part) => value(3 * batch + part, `batch ${batch} `.repeat(1 + (batch % 500))));
    await storage.write([{ state: hardState(1, batch + 1), accepted }]);
    writeSync(1, `${batch + 1}\n`);
  }
}

void main(process.argv[2] ?? '');
