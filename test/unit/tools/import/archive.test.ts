import { symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import fc from 'fast-check';
import { ZipFile } from 'yazl';
import * as z from 'zod';
import { withBackup } from '../../../../src/tools/backup/folder';
import { ImportReport } from '../../../../src/tools/import/build/report';
import { dryRun, importFiles } from '../../../../src/tools/import/import';
import { parseList } from '../../../../src/tools/import/read/json-list';
import { messagesIn, newFolder } from '../backup/folders';
import { imported, OPTIONS } from './imported';

const FILES = {
  'users.json': [{ id: 'U1', name: 'ann' }],
  'channels.json': [{ id: 'C1', name: '雑談' }],
  '雑談/2024-05-17.json': [{ ts: '1715938200.0', user: 'U1', text: 'hello' }],
};

/** Imports a zip archive. @param change edits the archive, which it gets as a string with one character per byte */
async function importZip(compress: boolean, change: (zip: string) => string) {
  const zip = new ZipFile();
  for (const [name, list] of Object.entries(FILES))
    zip.addBuffer(Buffer.from(JSON.stringify(list)), `Acme export/${name}`, { compress, forceZip64Format: true });
  zip.addBuffer(Buffer.from('x'), '__MACOSX/users.json');
  zip.end();
  const file = path.join(newFolder(), 'slack.zip');
  const folder = newFolder();
  writeFileSync(file, change((await buffer(zip.outputStream)).toString('latin1')), 'latin1');
  await withBackup(folder, 'write', (backup) => importFiles(file, backup, OPTIONS));
  return messagesIn(folder);
}

test('imports a zip64 file with a top folder and UTF-8 names that are not flagged as such', async () => {
  const centralHeaderFlags = new RegExp(`(PK${String.fromCharCode(1, 2)}....)..`, 'gs');
  expect(await importZip(true, (zip) => zip.replace(centralHeaderFlags, '$1\0\0'))).toMatchObject([
    { room: '雑談', text: 'hello' },
  ]);
});

test('a damaged zip file is refused', async () => {
  await expect(importZip(true, (zip) => zip.slice(0, -30))).rejects.toThrow(/slack.zip: .* cut off/);
  await expect(importZip(false, (zip) => zip.replace('hello', 'jello'))).rejects.toThrow('05-17.json: is damaged');
});

test('a dry run of an import gives the same report as a real one, and a symbolic link is refused', async () => {
  const { from, report: expected } = await imported(FILES);
  const report = new ImportReport();
  await dryRun(from, { ...OPTIONS, report });
  expect(report.lines()).toEqual(expected);
  symlinkSync(newFolder(), path.join(from, '__uploads'));
  await expect(dryRun(from, OPTIONS)).rejects.toThrow('__uploads: is a link');
});

test.each([
  ['[{}, {"text": "a', 'record 2: is cut off'],
  ['[{}, {}, {text}]', 'record 3: not valid JSON'],
  [Buffer.from('[{}, {"text": "café"}]', 'latin1'), 'record 2: is not UTF-8'],
  [Buffer.from('\ufeff[{}]', 'utf16le'), 'is not UTF-8'],
  ['[{},]', 'record 2: not valid JSON'],
  ['[{}, 7]', 'record 2: Invalid input'],
  ['{"messages": []}', 'is not a JSON list'],
  ['[] []', 'has text after'],
])('an import refuses a file with the malformed JSON %s, and names the file', async (json, what) => {
  await expect(imported({ ...FILES, '雑談/2024-05-18.json': json })).rejects.toMatchObject({
    status: 65,
    message: expect.stringContaining(`雑談/2024-05-18.json: ${what}`),
  });
});

test('the streaming parser reads a JSON array as JSON.parse does, and rejects a truncated one', async () => {
  const parsed = (json: string) => [...parseList(z.unknown(), Buffer.from(json), 'file')];
  await fc.assert(
    fc.property(fc.array(fc.jsonValue()), fc.nat(2), fc.nat(), (list, indent, cut) => {
      const json = JSON.stringify(list, null, indent);
      expect(parsed(`\ufeff${json}\n`)).toEqual(JSON.parse(json));
      expect(() => parsed(json.slice(0, cut % json.length))).toThrow('file: ');
    }),
  );
});
