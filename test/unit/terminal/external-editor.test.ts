/** Tests how the file that an external editor has saved becomes a draft. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ExternalEditor } from '../../../src/terminal/external-editor';
import { MAX_DRAFT_UNITS } from '../../../src/terminal/state/draft';

const folder = mkdtempSync(path.join(tmpdir(), 'synod-editor-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Edits a draft with an editor that saves this content. */
function editedTo(content: string | Buffer) {
  const saved = path.join(folder, 'saved');
  writeFileSync(saved, content);
  return new ExternalEditor({ PATH: process.env.PATH, EDITOR: `cp ${saved}` }).edit('a draft');
}

test('a draft of the greatest length is read whole, although the editor has added a byte order mark and CRLF', async () => {
  const text = '語'.repeat(MAX_DRAFT_UNITS);
  expect(await editedTo(`\ufeff${text}\r\n`)).toEqual({ text, problem: '' });
});

test.each([
  ['is not UTF-8', Buffer.from('café', 'latin1')],
  ['is too long', Buffer.from('語'.repeat(2 * MAX_DRAFT_UNITS))],
])('an edited text that %s is refused, and stays in its file', async (cause, content) => {
  const { problem } = await editedTo(content);
  expect(problem).toContain(`the text ${cause}`);
  const [, file = ''] = /it is in (\S+message\.txt)/.exec(problem) ?? [];
  expect(readFileSync(file).equals(content)).toBe(true);
  rmSync(path.dirname(file), { recursive: true });
});
