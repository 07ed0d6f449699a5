/** `synod export` prints a backup as JSON Lines. */

import { exportBackup } from '../../backup/export/export';
import { withBackup } from '../../backup/folder';

/** The size of the output buffer, in UTF-16 units. */
const BUFFER_UNITS = 64 * 1024;

export function exportChat(folder: string): Promise<void> {
  const print = (text: string) => new Promise((resolve) => process.stdout.write(text, resolve));
  return withBackup(folder, 'read', async (backup) => {
    let text = '';
    for await (const record of exportBackup(backup)) {
      text += `${JSON.stringify(record)}\n`;
      if (text.length < BUFFER_UNITS) continue;
      await print(text);
      text = '';
    }
    await print(text);
  });
}
