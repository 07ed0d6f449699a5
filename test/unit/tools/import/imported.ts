/** Imports files that a test describes. */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { OPEN_TO_ALL } from '../../../../src/chat/values/access-rules';
import { FIRST_LIMITS } from '../../../../src/chat/values/limits';
import { thisMachine } from '../../../../src/lib/machine';
import { withBackup } from '../../../../src/tools/backup/folder';
import { ImportReport } from '../../../../src/tools/import/build/report';
import { importFiles } from '../../../../src/tools/import/import';
import { type DownloadOptions, Downloads } from '../../../../src/tools/import/read/downloads';
import { keyFor } from '../../../support/people';
import { ALICE } from '../../chat/world';
import { messagesIn, newFolder } from '../backup/folders';

export const me = { key: keyFor(ALICE), nick: undefined };
export const downloadsWith = (options: Partial<DownloadOptions>) =>
  new Downloads({
    folder: newFolder(),
    token: undefined,
    isEnabled: true,
    fetch: () => Promise.reject(new Error('offline')),
    sleep: async () => {},
    ...options,
  });
export const OPTIONS = {
  limits: FIRST_LIMITS,
  access: OPEN_TO_ALL,
  me,
  machine: thisMachine,
  segmentBytes: 500,
  tell: () => {},
  progress: () => {},
  report: new ImportReport(),
  downloads: downloadsWith({}),
};

/** Imports the file named `all` if there is one, and otherwise all files as a Slack export. A file given as an array is written as JSON. */
export async function imported(
  files: Record<string, string | Buffer | object[]>,
  nick?: string,
  downloads = OPTIONS.downloads,
  access = OPTIONS.access,
) {
  const from = newFolder();
  const folder = newFolder();
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(from, name)), { recursive: true });
    writeFileSync(path.join(from, name), Array.isArray(content) ? JSON.stringify(content) : content);
  }
  const told: string[] = [];
  const options = {
    ...OPTIONS,
    downloads,
    access,
    report: new ImportReport(),
    me: { ...me, nick },
    tell: (text: string) => told.push(text.replace(`${from}/`, '')),
  };
  const { chat } = await withBackup(folder, 'write', (backup) =>
    importFiles('all' in files ? path.join(from, 'all') : from, backup, options),
  );
  const messages = await messagesIn(folder);
  const said = messages.map((one) => `${one.room} ${one.kind} ${one.nick}: ${one.text}`);
  const privateRooms = [...chat.roomsByKey.values()].flatMap(({ key, options }) =>
    options.includes('invite-only') ? [key] : [],
  );
  return { from, report: options.report.lines(), folder, chat, told, messages, said, privateRooms };
}

export const jsonl = (...records: readonly object[]) => records.map((record) => JSON.stringify(record)).join('\n');
