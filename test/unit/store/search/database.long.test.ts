/** Tests the search index on a real disk: how erased messages are removed from its files, and how it recovers from damage. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import fc from 'fast-check';
import { Database } from 'node-sqlite3-wasm';
import { Erasure, type StoredErasure } from '../../../../src/chat/state/erasure';
import { runOf } from '../../../../src/chat/values/events';
import { NO_SESSION } from '../../../../src/chat/values/ids';
import { ANYTHING } from '../../../../src/chat/values/search-query';
import { encodeBlocks } from '../../../../src/store/history/block';
import { Events } from '../../../../src/store/history/segment';
import { IndexDatabase } from '../../../../src/store/search/database';
import { NO_PROGRESS } from '../../../../src/store/search/tasks';
import { filesWith } from '../../../support/harness/files';

const MESSAGES = 1500;
/**
 * Returns the end of a word that appears only in this message. Tests search the index files for it, and not for the whole word, because
 * SQLite's full-text index (FTS5) does not store a prefix that a word shares with the previous one.
 */
const endOf = (messageIndex: number) => `q${messageIndex}q${messageIndex}q`;
const wordOf = (messageIndex: number) => `${(messageIndex * 7919).toString(36)}zzzzzzzz${endOf(messageIndex)}`;

let folder: string;
let database: IndexDatabase;
let nowMs = () => 0;

const open = (partSize = 20_000) => new IndexDatabase({ folder, partSize, nowMs: () => nowMs() });

function add(
  from: number,
  to: number,
  erasures: readonly StoredErasure[] = [],
  hasMore = false,
  textOf = (index: number) => `all ${wordOf(index)}`,
): void {
  const events = new Events(from - 1);
  for (let index = from; index <= to; index += 1) {
    const who = { session: NO_SESSION, nick: 'ann', author: 1 + (index % 10), seq: index };
    events.add(
      runOf({
        kind: 'message',
        position: index,
        index,
        round: 0,
        time: index,
        room: 'lobby',
        ...who,
        text: textOf(index),
      }),
    );
  }
  const blocks = encodeBlocks(events.searchedAfter(0));
  database.run({ type: 'add', blocks, after: from - 1, hasMore, position: to, epoch: '', erasures });
}

function find(text: string, before = 1e9) {
  return database.run({ ...ANYTHING, type: 'find', text, rooms: ['lobby'], author: 0, before, limit: MESSAGES });
}

function erase(indexes: readonly number[]): void {
  const messages = indexes.map((index) => ({ room: 'lobby', ...floor(index), by: 1 }));
  expect(
    database.run({ type: 'erase', erasure: { ...new Erasure().stored, messages }, round: 9 }).failure,
  ).toBeUndefined();
}

function indexesInFiles(): ReadonlySet<number> {
  const bytes = filesWith(folder, '').map((file) => readFileSync(file, 'latin1'));
  return new Set(Array.from(bytes.join().matchAll(/q(\d+)q\1q/g), ([, line]) => Number(line)));
}

/** Copies the files as a kill would leave them now. @returns a function that continues from that copy */
function kill(): () => void {
  const copy = mkdtempSync(path.join(tmpdir(), 'synod-index-'));
  cpSync(folder, copy, { recursive: true });
  return () => {
    database.close();
    rmSync(folder, { recursive: true });
    folder = copy;
    database = open();
  };
}

function check() {
  let result = database.run({ type: 'look' });
  while (!result.isChecked) result = database.run({ type: 'check' });
  return result;
}

beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'synod-index-'));
  nowMs = () => 0;
  database = open();
  for (let from = 1; from < MESSAGES; from += 100) add(from, from + 99);
});
afterEach(() => {
  database.close();
  rmSync(folder, { recursive: true, force: true });
});

const floor = (index: number) => ({ position: index, index });

test.each<[string, Partial<StoredErasure>, (messageIndex: number) => boolean]>([
  [
    'messages',
    { messages: [7, 800].map((index) => ({ room: 'lobby', ...floor(index), by: 1 })) },
    (messageIndex) => messageIndex === 7 || messageIndex === 800,
  ],
  [
    'messages past retention',
    { floors: [{ room: 'lobby', from: floor(0), to: floor(700) }] },
    (messageIndex) => messageIndex <= 700,
  ],
  [
    'all messages of an author',
    { authors: [{ author: 1, through: 1000 }] },
    (messageIndex) => messageIndex % 10 === 0 && messageIndex <= 1000,
  ],
])('after erasing %s, no index file contains their words', (_, what, isGone) => {
  expect(filesWith(folder, endOf(7))).not.toEqual([]);
  database.run({ type: 'erase', erasure: { ...new Erasure().stored, ...what }, round: 9 });
  const left = Array.from({ length: MESSAGES }, (_, at) => MESSAGES - at).filter(
    (messageIndex) => !isGone(messageIndex),
  );
  expect(find('all').found?.places.map(({ messageIndex }) => messageIndex)).toEqual(left);
  expect([...indexesInFiles()].filter(isGone)).toEqual([]);
});

test('after erasing the earlier text of a message, no file has its words, and the new text is found', () => {
  const replaced = [{ room: 'lobby', ...floor(7), latest: MESSAGES + 1, by: 1, text: 'harmless', details: '' }];
  database.run({ type: 'erase', erasure: { ...new Erasure().stored, replaced }, round: 9 });
  expect(filesWith(folder, endOf(7))).toEqual([]);
  expect(find('harmless').found?.places).toMatchObject([{ messageIndex: 7 }]);
});

test('a deleted message is not added to the search index, even if its text has not been erased from the history segment yet', () => {
  const messages = [{ room: 'lobby', ...floor(MESSAGES + 1), by: 1 }];
  add(MESSAGES + 1, MESSAGES + 2, [{ ...new Erasure().stored, messages }]);
  expect([1, 2].map((more) => filesWith(folder, endOf(MESSAGES + more)).length)).toEqual([0, 1]);
});

test("the searchable replies of an alert's card are found, and are erased with that card", () => {
  const events = new Events(MESSAGES);
  const replies = [
    { target: 7, details: '{"alertChange":true,"searchable":true}' },
    { target: 8, details: '{"alertChange":true,"searchable":true}' },
    { target: 8, details: '{"alertChange":true}' },
  ];
  for (const [at, reply] of replies.entries()) {
    const index = MESSAGES + 1 + at;
    const who = { session: NO_SESSION, nick: 'monitor', author: 1, seq: 0 };
    const place = { position: index, index, round: 0, time: index, room: 'lobby' };
    events.add(runOf({ kind: 'message', ...place, ...who, ...reply, text: wordOf(index) }));
  }
  const blocks = encodeBlocks(events.searchedAfter(0));
  database.run({
    type: 'add',
    blocks,
    after: MESSAGES,
    hasMore: false,
    position: MESSAGES + 3,
    epoch: '',
    erasures: [],
  });
  const hits = () => [1, 2, 3].map((more) => find(wordOf(MESSAGES + more)).found?.places.length);
  expect(hits()).toEqual([1, 1, 0]);
  erase([7]);
  expect(hits()).toEqual([0, 1, 0]);
  expect(filesWith(folder, endOf(MESSAGES + 1))).toEqual([]);
});

test('after a kill, the next process resumes indexing from the stored progress', () => {
  database.close();
  mkdirSync(path.join(folder, 'index.db.lock'));
  database = open();
  expect(find(wordOf(5))).toMatchObject({ progress: { position: MESSAGES }, found: { places: [{ messageIndex: 5 }] } });
});

test.each([
  ['a shutdown', () => database.close()],
  ['a kill', () => kill()()],
])('the search index passes its integrity check and keeps its progress when reopened after %s', (_, restart) => {
  database.run({ type: 'erase', erasure: new Erasure().stored, round: 9 });
  add(MESSAGES + 1, MESSAGES + 500);
  restart();
  expect(check()).toMatchObject({ progress: { position: MESSAGES + 500 } });
});

test.each(['before', 'after'])(
  'if the process is killed during an erasure, just %s the SQLite checkpoint, the erasure is completed at the restart without rebuilding the index',
  (when) => {
    const { exec } = Database.prototype;
    let restart = () => {};
    const spy = jest.spyOn(Database.prototype, 'exec').mockImplementation(function (this: Database, sql) {
      if (sql.includes('wal_checkpoint') && when === 'before') restart = kill();
      exec.call(this, sql);
      if (sql.includes('wal_checkpoint') && when === 'after') restart = kill();
    });
    erase([7]);
    spy.mockRestore();
    restart();
    expect(database.run({ type: 'look' }).progress.erased).toBe(9);
    expect(filesWith(folder, endOf(7))).toEqual([]);
    expect(check().progress.position).toBe(MESSAGES);
  },
);

test('the integrity check runs in steps, and tolerates erasures between them', () => {
  database.close();
  for (const index of [1, 700, 1400]) {
    expect(database.run({ type: 'check' }).isChecked).toBe(false);
    erase([index]);
  }
  expect(check().progress.position).toBe(MESSAGES);
});

describe('in a large SQLite search index,', () => {
  function fill(count: number, textOf: (index: number) => string): void {
    database.close();
    database = open(1e9);
    database.run({ type: 'clear', progress: NO_PROGRESS });
    add(1, count, [], false, textOf);
    database.close();
  }

  test('erasing a message writes only a few database pages', () => {
    fill(MESSAGES, (index) => (index === 7 ? 'all secret' : `all ${index}${'x'.repeat(50)} ${index}${'y'.repeat(50)}`));
    const { exec } = Database.prototype;
    let bytes = 0;
    const spy = jest.spyOn(Database.prototype, 'exec').mockImplementation(function (this: Database, sql) {
      if (sql.includes('wal_checkpoint')) bytes += statSync(path.join(folder, 'index.db-wal')).size;
      exec.call(this, sql);
    });
    erase([7]);
    spy.mockRestore();
    expect(filesWith(folder, 'secret')).toEqual([]);
    expect(bytes / 4096).toBeLessThan(16);
  });

  test("an erased word does not remain in the index file as the key of a page in SQLite's full-text index (FTS5)", () => {
    // FTS5 keys a page by the shortest prefix that sets its first word apart. These words differ only at their ends, so keys are
    // whole words.
    fill(MESSAGES, (index) => [...'abcd'].map((last) => `ж${endOf(index)}${last}`).join(' '));
    const file = readFileSync(path.join(folder, 'index.db'), 'utf8');
    const keys = Array.from(file.matchAll(/0жq(\d+)q\1q[bcd]/g), ([, index]) => Number(index));
    expect(keys).not.toEqual([]);
    erase(keys.slice(0, 1));
    expect(filesWith(folder, endOf(keys[0] as number))).toEqual([]);
  });

  test("an erased word does not remain as the key of a page that SQLite's full-text index (FTS5) has merged", () => {
    // With tiny pages, most words become page keys, and even these few messages need several steps of an incremental merge.
    const { exec } = Database.prototype;
    const spy = jest.spyOn(Database.prototype, 'exec').mockImplementation(function (this: Database, sql) {
      exec.call(this, sql);
      if (sql.includes('USING fts5')) exec.call(this, "INSERT INTO words_1 (words_1, rank) VALUES ('pgsz', 32)");
    });
    const textOf = (index: number) => [...'abcdefgh'].map((last) => endOf(index) + last).join(' ');
    fill(200, textOf);
    spy.mockRestore();
    for (let step = 0; step < 12; step += 1) {
      add(201 + 20 * step, 220 + 20 * step, [], false, textOf);
      erase([100 + step]);
      expect(filesWith(folder, endOf(100 + step))).toEqual([]);
    }
  });

  test('erased words remain in no file, even if their rows had moved between database pages', () => {
    fill(MESSAGES, (index) => `${wordOf(index)} `.repeat(1 + ((index * index) % 11)));
    const order = Array.from({ length: MESSAGES }, (_, at) => 1 + ((at * 611) % MESSAGES));
    for (let end = 250; end < MESSAGES; end += 250) {
      erase(order.slice(end - 250, end));
      const left = indexesInFiles();
      expect(order.slice(0, end).filter((index) => left.has(index))).toEqual([]);
    }
  });
});

test.each(['3.9.0', '3.54.1'])(
  'with SQLite %s, which keeps erased words, the index is refused and deleted',
  (version) => {
    database.close();
    const spy = jest.spyOn(Database.prototype, 'get').mockReturnValueOnce({ version });
    const { failure } = find('all');
    spy.mockRestore();
    expect(failure).toContain(`SQLite ${version} would keep the words of erased messages`);
    expect(existsSync(folder)).toBe(false);
  },
);

test('a byte that is corrupted while the index is open is detected after a clean shutdown', () => {
  database.run({ type: 'erase', erasure: new Erasure().stored, round: 9 });
  const file = path.join(folder, 'index.db');
  writeFileSync(file, readFileSync(file, 'latin1').replace('lobby', 'hobby'), 'latin1');
  add(MESSAGES + 1, MESSAGES + 5);
  database.close();
  expect(check()).toMatchObject({ progress: NO_PROGRESS, failure: expect.stringContaining('damaged') });
});

test('if a crash loses an uncommitted transaction, the search index does not skip those messages and continue with later ones', () => {
  add(MESSAGES + 1, MESSAGES + 5, [], true);
  kill()();
  add(MESSAGES + 6, MESSAGES + 9);
  expect(check().progress.position).toBe(MESSAGES);
});

test('an erasure also removes messages that the search index has not committed yet', () => {
  add(MESSAGES + 1, 2000, [], true);
  add(2001, 3000, [], true);
  const floors = [{ room: 'lobby', from: floor(0), to: floor(2999) }];
  database.run({ type: 'erase', erasure: { ...new Erasure().stored, floors }, round: 9 });
  expect(find('all').found?.places).toMatchObject([{ messageIndex: 3000 }]);
  expect([MESSAGES + 1, 2999, 3000].map((index) => filesWith(folder, endOf(index)).length)).toEqual([0, 0, 1]);
});

test('after a kill at any step of an erasure, no index file has the erased words once it is reported done', async () => {
  const { exec } = Database.prototype;
  const indexes = fc.uniqueArray(fc.integer({ min: 1, max: 300 }), { minLength: 1, maxLength: 8 });
  await fc.assert(
    fc.property(indexes, fc.boolean(), fc.constantFrom('BEGIN', 'COMMIT', 'wal_checkpoint'), (gone, hasMore, step) => {
      database.run({ type: 'clear', progress: NO_PROGRESS });
      add(1, 300, [], hasMore);
      let restart: (() => void) | undefined;
      const spy = jest.spyOn(Database.prototype, 'exec').mockImplementation(function (this: Database, sql) {
        exec.call(this, sql);
        if (sql.includes(step)) restart ??= kill();
      });
      erase(gone);
      spy.mockRestore();
      (restart as () => void)();
      if (check().progress.erased === 0) erase(gone);
      expect([...indexesInFiles()].filter((index) => gone.includes(index))).toEqual([]);
      expect(find('all').found?.places).toHaveLength(300 - gone.length);
    }),
    { numRuns: 8, examples: [[[7], false, 'COMMIT']] },
  );
});

const DAMAGES = [0, 0.5, 0.9].flatMap((share) => [true, false].map((hasSum) => [share, hasSum] as const));

test.each(DAMAGES)(
  'a corrupted search index is detected and reset (position of the damage as a fraction of the file: %d, has a checksum file: %s)',
  (share, hasSum) => {
    database.close();
    if (!hasSum) rmSync(path.join(folder, 'index.db.sum'));
    const file = path.join(folder, 'index.db');
    const bytes = readFileSync(file);
    const at = 4096 * Math.floor((share * bytes.length) / 4096);
    writeFileSync(file, bytes.fill(0x55, at, at + 8192));
    database = open();
    expect(check()).toMatchObject({ progress: NO_PROGRESS, failure: expect.any(String) });
    add(1, 5);
    expect(find('all').found?.places).toHaveLength(5);
  },
);

test('a long search stops after each part of the index, and returns a cursor to continue from', () => {
  let ms = 0;
  nowMs = () => (ms += 1000);
  const answers = [find('all').found];
  for (let before = answers[0]?.before; before; before = answers.at(-1)?.before)
    answers.push(find('all', before).found);
  expect(answers.length).toBeGreaterThan(2);
  expect(new Set(answers.flatMap((one) => one?.places.map(({ messageIndex }) => messageIndex))).size).toBe(MESSAGES);
});
