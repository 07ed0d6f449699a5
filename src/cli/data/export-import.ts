/** `synod export` prints a backup as JSON Lines. `synod import` builds a backup from that format or from a Slack export. */

import { exportBackup } from '../../backup/export/export';
import { withBackup } from '../../backup/folder';
import { importFiles } from '../../backup/import/import';
import { thisMachine } from '../../lib/machine';
import { keyText } from '../../lib/signer';
import { type IdentityFlags, signerFor } from '../chat/identity';
import { type ConfigFlags, configOf, tell } from '../context';
import { contentOf } from './backup';

/** The size of the output buffer, in UTF-16 units. */
const BUFFER_UNITS = 64 * 1024;

export interface ImportFlags extends ConfigFlags, IdentityFlags {
  readonly out: string;
  readonly me?: string;
}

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

/** @returns what to print */
export async function importChat(source: string, flags: ImportFlags): Promise<string> {
  const { limits, access } = configOf(flags);
  const me = { key: keyText(signerFor(flags).key), nick: flags.me };
  const segmentBytes = limits.server.snapshotBytes;
  const options = { limits: limits.chat, access, me, segmentBytes, machine: thisMachine, tell };
  const snapshot = await withBackup(flags.out, 'write', (backup) => importFiles(source, backup, options));
  const isUnclaimed = [...snapshot.chat.people.values()].some(({ state }) => state === 'invited');
  const invite = isUnclaimed ? '; then give each person their account with synod invite NICK' : '';
  return `${flags.out}: ${contentOf(snapshot)}\nbegin the cluster from it with synod restore${invite}`;
}
