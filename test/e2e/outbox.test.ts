/** Tests that messages still unsent when a terminal chat window is killed are posted by the next window, once and in order. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Cluster, synod } from '../support/harness/cluster';
import { BIN } from '../support/harness/constants';
import { Shell } from '../unit/terminal/shell';

jest.setTimeout(240_000);

const TEXTS = ['first', 'second', 'third'];

let cluster: Cluster | undefined;
let shell: Shell | undefined;
const state = mkdtempSync(path.join(tmpdir(), 'synod-state-'));
afterEach(async () => {
  await shell?.dispose();
  await cluster?.stop();
  rmSync(state, { recursive: true, force: true });
});

/** Lists the files of this kind in which terminal windows save their state. Each file is named after the window's process. */
function outboxes(kind = 'outbox'): readonly string[] {
  return readdirSync(path.join(state, 'synod')).filter((file) => file.startsWith(kind) && file.endsWith('.json'));
}

function draftsFile(): string {
  const [file = ''] = outboxes('drafts');
  return file === '' ? '' : readFileSync(path.join(state, 'synod', file), 'utf8');
}

test('messages typed while no server runs survive a killed window, and are posted once, in order', async () => {
  cluster = await Cluster.create();
  shell = new Shell({ XDG_STATE_HOME: state });
  const open = `'${process.execPath}' '${BIN}' chat --config '${cluster.config}' --nick alice\r`;
  await shell.until(/prompt\$/, false);
  shell.write(open);
  await shell.until(/Cannot connect/, true);
  for (const text of TEXTS) shell.write(`${text}\r`);
  await shell.until(/alice\s+◦ first\s+◦ second\s+◦ third/, true);
  const [file = ''] = outboxes();
  const kept = path.join(state, 'synod', file);
  expect(statSync(kept).mode & 0o777).toBe(0o600);
  expect(statSync(path.dirname(kept)).mode & 0o777).toBe(0o700);
  for (const text of TEXTS) expect(readFileSync(kept, 'utf8')).toContain(text);
  shell.write('half a tho');
  while (!draftsFile().includes('half a tho')) await new Promise((resolve) => setTimeout(resolve, 50));
  process.kill(Number(/-(\d+)-\d+\.json$/.exec(file)?.[1]), 'SIGKILL');
  await shell.until(/Killed/, true);
  cluster.startAll();
  await cluster.untilServing();
  shell.write(`reset; ${open}`);
  await shell.until(/alice +\d+:\d\d\s+first\s+second\s+third/, true);
  expect(outboxes()).toHaveLength(1);
  // The unfinished text in the input line was restored too. Clear it with Ctrl-U, so that the window has nothing to save when it exits.
  await shell.until(/half a tho/, true);
  shell.write('\u0015/quit\r');
  await shell.until(/prompt\$\s*$/, false);
  // After a clean exit, only the file with the list of rooms is left.
  const [rooms = '', ...others] = outboxes('');
  expect([rooms.split('-')[0], others]).toEqual(['rooms', []]);
  expect(readFileSync(path.join(state, 'synod', rooms), 'utf8')).toMatch(/alice.*lobby/);
  const history = await synod(['history', '--config', cluster.config, '--room', 'lobby', '--json']);
  const said = history.stdout.trim().split('\n');
  expect(said.map((line) => (JSON.parse(line) as { text: string }).text)).toEqual(TEXTS);
});
