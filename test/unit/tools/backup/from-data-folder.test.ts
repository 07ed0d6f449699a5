/** Backups from the data folder of a stopped server. */

import { snapshotChunks } from '../../../../src/store/data-folder/snapshot-file';
import { History } from '../../../../src/store/history/history';
import { type Events, writeSegment } from '../../../../src/store/history/segment';
import { finish } from '../../../../src/store/journal/file-tasks';
import { withBackup } from '../../../../src/tools/backup/folder';
import { copyStopped } from '../../../../src/tools/backup/from-data-folder';
import { BALLOT, played, roundsOf, STATE } from '../../server/rounds';
import { storageOn } from '../../server/storage';
import { messagesIn, newFolder } from './folders';

/** The log's rounds. Round r contains a message with the text `line r-1`. */
const rounds = roundsOf(30);

/**
 * Creates a stopped server's data folder with snapshots at rounds 10 and 20. It has 25 committed rounds, and has accepted all but round 31.
 */
async function stopped() {
  const storage = await storageOn();
  const history = new History([], 0);
  for (const round of [10, 20]) {
    const { chat, runs } = played(rounds.slice(0, round));
    history.append(runs.filter(({ position }) => position > (history.segments.at(-1)?.through ?? 0)));
    history.onKept(await finish(writeSegment(history.takeSegment() as Events), storage));
    const head = { round, position: chat.position, size: 0, segments: [...history.segments] };
    await storage.keep('snapshots', round, snapshotChunks(head, chat.beginSnapshot()));
  }
  const accepted = rounds
    .map((value, round) => ({ round, ballot: BALLOT, value }))
    .toSpliced(31, 1)
    .slice(10);
  return { id: 1, dataDir: 'data', storage, log: { state: { ...STATE, committed: 25 }, first: 10, accepted } };
}

async function copy(folder: string, before?: number) {
  const server = await stopped();
  return (await withBackup(folder, 'write', (backup) => copyStopped(backup, server, async () => false, before)))
    .snapshot;
}

test.each([
  [undefined, 31],
  [24, 24],
  [15, 15],
  [10, 10],
])('a backup of a data folder, asked to stop at log round %s, ends at round %i', async (before, end) => {
  const folder = newFolder();
  expect((await copy(folder, before)).round).toBe(end);
  expect((await messagesIn(folder)).map(({ text }) => text)).toEqual(
    Array.from({ length: end - 3 }, (_, at) => `line ${at + 2}`),
  );
});

test('a backup refuses to stop at a round that the server has already truncated from its log, and refuses to replace a newer backup', async () => {
  const folder = newFolder();
  await expect(copy(folder, 9)).rejects.toThrow('its log begins at round 10');
  await copy(folder);
  await expect(copy(folder, 24)).rejects.toThrow('is ahead of the cluster');
});

test('after a cluster was rolled back, a backup that holds the lost messages is not overwritten', async () => {
  const folder = newFolder();
  const { chat: earlier } = await copy(folder);
  const { chat } = played(rounds.slice(0, 20));
  chat.epochs.begin({ id: 'rolled back', from: chat.position + 1 });
  chat.position = earlier.position + 10;
  await expect(withBackup(folder, 'write', (backup) => backup.protect(chat, 99))).rejects.toThrow('was rolled back');
});
