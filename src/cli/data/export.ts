/** `synod export` prints a backup as JSON Lines. */

import { exportBackup } from '../../tools/export/export';
import { type RestorePointFlags, readOptionsOf, withSource } from '../common/backup-source';
import { exitWhenReaderLeaves, writeOutput } from '../common/output';

/** The size of the output buffer, in UTF-16 units. */
const BUFFER_UNITS = 64 * 1024;

export function exportChat(source: string, flags: RestorePointFlags): Promise<void> {
  exitWhenReaderLeaves();
  return withSource(source, readOptionsOf(flags), async (backup) => {
    let text = '';
    for await (const record of exportBackup(backup)) {
      text += `${JSON.stringify(record)}\n`;
      if (text.length < BUFFER_UNITS) continue;
      await writeOutput(text);
      text = '';
    }
    await writeOutput(text);
  });
}
