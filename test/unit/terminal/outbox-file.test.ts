/** Outbox files: ownership, damaged files, and round trips. */
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import fc from 'fast-check';
import { SavedSession } from '../../../src/client/session/saved-session';
import {
  decodeFile,
  encodeFile,
  OUTBOX_FILE,
  openWindowFile,
  openWindowFiles,
  ownerOf,
  stateFolder,
} from '../../../src/terminal/window-files';
import { person, personKey, salt } from '../../support/people';
import { GONE, leftBehind } from '../client/session/left-behind';
import { valuesOf } from '../lib/values';

const KEPT: SavedSession = {
  device: personKey(1),
  nick: 'alice',
  salt: salt(1),
  logId: 'b'.repeat(16),
  position: 7,
  epoch: 'e'.repeat(8),
  rooms: ['lobby'],
  settled: 2,
  sent: 4,
  done: [4],
  commands: [
    { type: 'say', room: 7, roomName: 'lobby', text: 'one\u0007 “two” 👍', kind: 'message' },
    { type: 'role', who: 'bob', role: 'member' },
    { type: 'retain', room: 'lobby', ageMs: 1, confirmed: true },
  ],
  earlier: [{ at: 5, session: 'a'.repeat(16), seq: 3 }],
};
const KEPT_TEXT = encodeFile(OUTBOX_FILE, KEPT);
const NAME = ownerOf('c', 'tcp://127.0.0.1:7300', person(1).key);

let folder: string;
beforeEach(() => {
  folder = path.join(mkdtempSync(path.join(tmpdir(), 'synod-outbox-')), 'synod');
});
afterEach(() => rmSync(path.dirname(folder), { recursive: true, force: true }));

const files = () => readdirSync(folder).sort();
const open = (owner: string) => openWindowFile(folder, owner, OUTBOX_FILE);

/** Writes the file that a killed window would leave, and returns its path. */
function abandoned(content: string, pid = GONE, start = 1): string {
  const file = leftBehind({ folder, owner: NAME, kind: OUTBOX_FILE, content: KEPT }, pid, start);
  writeFileSync(file, content);
  return file;
}

test('a saved session is read back unchanged', async () => {
  const { holds } = SavedSession;
  if (holds.kind !== 'checked') throw new Error('its sequence numbers are not checked');
  const sessions = (valuesOf(holds.inner) as fc.Arbitrary<SavedSession>).map((session) => {
    const settled = session.settled % 1_000_000;
    return { ...session, logId: 'b'.repeat(16), settled, sent: settled + session.commands.length, done: [] };
  });
  await fc.assert(
    fc.property(fc.oneof(fc.constant(KEPT), sessions), (session) => {
      expect(decodeFile(OUTBOX_FILE, encodeFile(OUTBOX_FILE, session))).toEqual(session);
    }),
  );
});

test('the outbox file is readable only by its owner, is replaced atomically, and can be deleted', () => {
  const outbox = open(NAME);
  const { warnings } = outbox;
  expect([outbox.found, warnings, files()]).toEqual([undefined, [], []]);
  expect(outbox.save(KEPT)).toBe('');
  expect(outbox.save({ ...KEPT, position: 8 })).toBe('');
  const [file = '', ...others] = files();
  expect(others).toEqual([]);
  expect(readFileSync(path.join(folder, file), 'utf8')).toBe(encodeFile(OUTBOX_FILE, { ...KEPT, position: 8 }));
  expect(statSync(path.join(folder, file)).mode & 0o777).toBe(0o600);
  expect(statSync(folder).mode & 0o777).toBe(0o700);
  expect(outbox.save(undefined)).toBe('');
  expect(files()).toEqual([]);
});

test('a client takes over the outbox file of a dead process, but not of a running one', () => {
  const start = readFileSync(`/proc/${process.ppid}/stat`, 'latin1').split(') ')[1]?.split(' ')[19];
  const alive = abandoned(encodeFile(OUTBOX_FILE, { ...KEPT, position: 1 }), process.ppid);
  renameSync(alive, alive.replace('-1.json', `-${start}.json`));
  const file = abandoned(encodeFile(OUTBOX_FILE, KEPT));
  expect(open(NAME)).toMatchObject({ found: KEPT, warnings: [] });
  expect(files()).not.toContain(path.basename(file));
  expect(files()).toContain(path.basename(alive).replace('-1.json', `-${start}.json`));
});

describe('the outbox file of a process on another host, in another container or from before a reboot', () => {
  function elsewhere(silentMs: number, content = KEPT): string {
    const file = abandoned(encodeFile(OUTBOX_FILE, content), process.ppid);
    const there = file.replace(/-[0-9a-f]+-(\d+-\d+\.json)$/, `-0123456789ab-$1`);
    renameSync(file, there);
    const seconds = (Date.now() - silentMs) / 1000;
    utimesSync(there, seconds, seconds);
    return path.basename(there);
  }

  test('is taken over if it was not modified for a while', () => {
    elsewhere(60_000);
    expect(open(NAME)).toMatchObject({ found: KEPT, warnings: [] });
  });

  test('is left alone if it was modified recently, and a warning says what it contains', () => {
    const file = elsewhere(1000);
    expect(open(NAME)).toMatchObject({ found: undefined, warnings: [OUTBOX_FILE.warnings.elsewhere] });
    expect(files()).toEqual([file]);
    rmSync(path.join(folder, file));
    elsewhere(1000, { ...KEPT, commands: [], earlier: [], sent: 2, done: [] });
    expect(open(NAME).warnings).toEqual([]);
  });

  test('has its modification time refreshed while that process runs', () => {
    const window = open(NAME);
    window.touch();
    window.save(KEPT);
    const file = path.join(folder, files()[0] ?? '');
    utimesSync(file, 1, 1);
    window.touch();
    expect(Date.now() - statSync(file).mtimeMs).toBeLessThan(60_000);
  });
});

test.each<[Partial<SavedSession>, boolean]>([
  [{}, true],
  [{ commands: [{ type: 'topic', room: 'lobby', text: '' }] }, true],
  [{ commands: [] }, false],
  [{ commands: KEPT.commands.slice(0, 2), sent: 4, done: [3, 4] }, false],
  [
    {
      commands: [
        { type: 'join', room: 'lobby' },
        { type: 'read', room: 'lobby', index: 3 },
      ],
    },
    false,
  ],
])(
  'of two outbox files left by dead windows, the one not taken over is kept only if it has pending commands (content: %j, kept: %s)',
  (fields, isMissed) => {
    abandoned(encodeFile(OUTBOX_FILE, KEPT), GONE, 1);
    const other = abandoned(encodeFile(OUTBOX_FILE, { ...KEPT, sent: 2, done: [], earlier: [], ...fields }), GONE, 2);
    const { found, warnings } = open(NAME);
    expect(found).toBeDefined();
    expect(warnings).toEqual(isMissed ? [OUTBOX_FILE.warnings.more] : []);
    expect(files()).toHaveLength(isMissed ? 2 : 1);
    if (!isMissed) expect([found, files().includes(path.basename(other))]).toEqual([KEPT, false]);
  },
);

test('an outbox file that was half written when its process was killed is deleted', () => {
  const alone = abandoned('half', GONE, 1);
  renameSync(alone, `${alone}.next`);
  for (const content of [encodeFile(OUTBOX_FILE, KEPT), 'damaged'])
    writeFileSync(`${abandoned(content, GONE, content.length)}.next`, '');
  const others = 'outbox-of-somebody-else.json.next';
  writeFileSync(path.join(folder, others), '');
  const { found, save } = open(NAME);
  save(undefined);
  expect(found).toEqual(KEPT);
  expect(files().filter((file) => !file.endsWith('.damaged'))).toEqual([others]);
});

test("a dead process's outbox file is taken over even if its process ID has been reused", () => {
  abandoned(encodeFile(OUTBOX_FILE, KEPT), process.ppid);
  expect(open(NAME).found).toEqual(KEPT);
});

test('outbox files of other clusters and people are left alone', () => {
  abandoned(encodeFile(OUTBOX_FILE, KEPT));
  const others = [ownerOf('d', 'tcp://127.0.0.1:7300', person(1).key), ownerOf('c', 'x', person(2).key)];
  for (const other of others) expect(open(other).found).toBeUndefined();
});

test.each([
  ['{"version":', 'the file is not JSON'],
  ['[]', 'the file has no format version'],
  [KEPT_TEXT.replace('"version":5', '"version":1'), 'written by an older version of synod'],
  [encodeFile(OUTBOX_FILE, { ...KEPT, sent: 9 }), 'its sequence numbers are inconsistent'],
  [encodeFile(OUTBOX_FILE, { ...KEPT, logId: 'x'.repeat(16) }), 'logId: not a log ID'],
  [KEPT_TEXT.replace('[0,7,"one', '[99,7,"one'), 'commands: unknown kind'],
  [KEPT_TEXT.replace('"bob",1', '"bob",9'), 'role: unknown kind'],
  [KEPT_TEXT.replace('“two”', '\\ud800'), 'commands: cannot be sent'],
])('an outbox file is moved aside if it has the damaged content %.30s', (content, why) => {
  const file = abandoned(content);
  const outbox = open(NAME);
  const { warnings } = outbox;
  expect(outbox.found).toBeUndefined();
  expect(warnings).toHaveLength(1);
  expect(warnings[0]).toContain(why);
  expect(warnings[0]).toContain(`${file}.damaged`);
  expect(readFileSync(`${file}.damaged`, 'utf8')).toBe(content);
  expect(open(NAME).warnings).toEqual([]);
});

test('an outbox file written by a newer version is left untouched', () => {
  const file = abandoned(KEPT_TEXT.replace('"version":5', '"version":6'));
  expect(open(NAME).warnings[0]).toContain('written by a newer version of synod');
  expect(files()).toContain(path.basename(file));
});

test('a warning is shown if the outbox folder cannot be created', () => {
  writeFileSync(folder, '');
  const outbox = open(NAME);
  const { warnings } = outbox;
  expect(warnings).toEqual([`unsent messages cannot be saved to disk: ${folder} (EEXIST)`]);
  expect(outbox.save(KEPT)).toContain('ENOTDIR');
});

test('the state folder follows XDG_STATE_HOME if that is an absolute path', () => {
  expect(stateFolder({ XDG_STATE_HOME: '/s' })).toBe('/s/synod');
  expect(stateFolder({ XDG_STATE_HOME: 'relative' })).toMatch(/\/\.local\/state\/synod$/);
});

test("if the device's key was replaced, the old session's unsent messages become drafts, and a second start does not duplicate them", () => {
  leftBehind({ folder, owner: 'bob', kind: OUTBOX_FILE, content: KEPT });
  for (const _ of ['first start', 'second start']) {
    const { outbox, drafts } = openWindowFiles(folder, 'bob', [personKey(2)], () => true);
    expect([outbox.found, ...outbox.warnings, ...drafts.warnings]).toEqual([undefined]);
    expect(drafts.found).toEqual([{ name: 'lobby', text: 'one\u0007 “two” 👍' }]);
  }
});
