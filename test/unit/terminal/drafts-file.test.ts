/** Drafts survive a restart of the window. */

import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { DraftSaver, draftsToSave } from '../../../src/terminal/draft-saver';
import { editorOf, type Size } from '../../../src/terminal/state/state';
import { openWindow } from '../../../src/terminal/update';
import { DRAFTS_FILE, encodeFile, openWindowFile } from '../../../src/terminal/window-files';
import { MAX_DRAFTS } from '../../../src/ui/drafts';
import type { Drafts } from '../../../src/ui/model';
import { OWN, roomEvent } from '../client/events';
import { GONE, leftBehind } from '../client/session/left-behind';
import { Story } from './window-model';

const DRAFTS: Drafts = [
  { name: 'lobby', text: 'half a\nthought 👍' },
  { name: '@bob', text: '' },
];

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'synod-drafts-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const open = () => openWindowFile(folder, 'owner', DRAFTS_FILE);

const left = (start: number, content: Drafts) =>
  leftBehind({ folder, owner: 'owner', kind: DRAFTS_FILE, content }, GONE, start);

/** A window that starts with these saved drafts. */
function openedWith(drafts: Drafts, size: Size = { columns: 80, rows: 24 }): Story {
  const story = new Story(size);
  story.state = openWindow({ nick: 'alice', room: 'lobby', greeting: [], drafts }, size, 0).model;
  return story;
}

describe('the drafts file', () => {
  test('is readable only by its owner, and is taken over by the next client that starts', () => {
    expect(open().save(DRAFTS)).toBe('');
    const [file = ''] = readdirSync(folder);
    expect(file).toMatch(/^drafts-owner-/);
    expect(statSync(path.join(folder, file)).mode & 0o777).toBe(0o600);
    const next = open();
    expect(next.found).toEqual(DRAFTS);
    next.save(undefined);
    expect(readdirSync(folder)).toEqual([]);
  });

  test.each([
    ['{', 'the file is not JSON'],
    [JSON.stringify({ version: 5, content: [['lobby', 7, [], []]] }), 'text: not a text'],
    [encodeFile(DRAFTS_FILE, [{ name: 'x'.repeat(257), text: '' }]), 'name: not a text of at most 256'],
  ])('is moved aside if it has the damaged content %.40s', (content, why) => {
    open().save(DRAFTS);
    writeFileSync(path.join(folder, readdirSync(folder)[0] ?? ''), content);
    const { found, warnings } = open();
    expect(found).toBeUndefined();
    expect(warnings.join()).toContain(`your saved drafts cannot be read (${why}`);
    expect(readdirSync(folder).join()).toMatch(/\.damaged$/);
  });

  test('stays where it is if a later version wrote it', () => {
    open().save(DRAFTS);
    writeFileSync(path.join(folder, readdirSync(folder)[0] ?? ''), '{"version":6,"other":true}');
    expect(open().warnings.join()).toContain('written by a newer version of synod');
    expect(readdirSync(folder).join()).toMatch(/\.json$/);
  });

  test('of only one closed window is taken over; a second file is left for the next client if it has a draft, and deleted if it is empty', () => {
    left(1, DRAFTS);
    left(2, DRAFTS);
    left(3, [{ name: '@bob', text: '' }]);
    const { found, warnings } = open();
    expect(found).toEqual(DRAFTS);
    expect(warnings).toEqual([DRAFTS_FILE.warnings.more]);
    expect(readdirSync(folder)).toHaveLength(2);
  });

  test.each([
    [1, 2],
    [2, 1],
  ])(
    'that contains a draft is taken over in preference to an empty one, whichever is older (start times %i and %i)',
    (first, second) => {
      left(first, [{ name: '@bob', text: '' }]);
      left(second, DRAFTS);
      expect(open()).toMatchObject({ found: DRAFTS, warnings: [] });
      expect(open().found).toEqual(DRAFTS);
      expect(readdirSync(folder)).toHaveLength(1);
    },
  );
});

describe('a terminal client with saved drafts', () => {
  test('restores unfinished text and open conversations', () => {
    const story = openedWith([...DRAFTS, { name: 'dev', text: 'later' }]);
    expect(story.rooms.map(({ name }) => name)).toEqual(['lobby', '@bob']);
    expect(story.current).toBe('lobby');
    expect(editorOf(story.state).before.join('')).toBe('half a\nthought 👍');
    expect(draftsToSave(story.state)).toEqual([DRAFTS[0], { name: 'dev', text: 'later' }]);
    story.hear(roomEvent({ room: 'Dev', nick: 'alice', session: OWN })).press('M-2');
    expect(editorOf(story.state).before.join('')).toBe('later');
    expect(draftsToSave(story.state).at(-1)).toEqual({ name: 'Dev', text: 'later' });
  });

  test("saves the user's draft even while Up has replaced it with an earlier line from the input history", () => {
    const story = Story.online().enter('said').type('unsaid').press('up');
    expect(draftsToSave(story.state)).toEqual([{ name: 'lobby', text: 'unsaid' }]);
    story.press('down', 'C-u').enter('/query bob');
    expect(draftsToSave(story.state)).toEqual([]);
    const edited = Story.online().enter('said').type('unsaid').press('up').type('!');
    expect(draftsToSave(edited.state)).toEqual([{ name: 'lobby', text: 'unsaid\nsaid!' }]);
  });

  test('strips control characters from restored drafts', () => {
    const story = openedWith([{ name: 'lobby', text: 'a\u001b[31mb\u202ec' }]);
    expect(editorOf(story.state).before.join('')).toBe('abc');
  });

  test('does not save drafts whose room name is too long, but saves the others', () => {
    const story = Story.online();
    for (const nick of ['bob', 'x'.repeat(255), 'y'.repeat(256)]) story.press('M-1').enter(`/query ${nick}`).type('hi');
    const saved = draftsToSave(story.press('M-1').type('half').state);
    expect(story.rooms).toHaveLength(4);
    expect(saved.map(({ name }) => name.length)).toEqual(['lobby'.length, '@bob'.length, 256]);
    open().save(saved);
    expect(open()).toMatchObject({ found: saved, warnings: [] });
  });

  test('keeps the saved drafts within the limits of the file', () => {
    const all = Array.from({ length: MAX_DRAFTS + 9 }, (_, at) => ({
      name: `r${at}`,
      text: 'x'.repeat(8000),
    }));
    const saved = draftsToSave(openedWith(all).state);
    expect(saved.length).toBeLessThan(MAX_DRAFTS);
    const withBob = [...all, { name: '@bob', text: 'hi' }];
    expect(draftsToSave(openedWith([]).change({ drafts: withBob }).state).at(-1)).toEqual({
      name: '@bob',
      text: 'hi',
    });
    open().save(saved);
    expect(open().found).toEqual(saved);
  });
});

test('drafts are saved after a short delay and on exit, and a write error is reported once', () => {
  jest.useFakeTimers();
  const written: Drafts[] = [];
  const told: string[] = [];
  let trouble = '';
  const keeper = new DraftSaver(
    [],
    (drafts) => {
      written.push(drafts);
      return trouble;
    },
    (text) => told.push(text),
  );
  const story = Story.online();
  for (const character of 'abc') keeper.onChange(story.type(character).state);
  expect(written).toEqual([]);
  jest.runAllTimers();
  expect(written).toEqual([[{ name: 'lobby', text: 'abc' }]]);
  trouble = 'full';
  keeper.onChange(story.type('d').state);
  keeper.saveNow();
  keeper.onChange(story.type('e').state);
  keeper.saveNow();
  keeper.saveNow();
  // A failed write is retried.
  expect(written).toHaveLength(4);
  trouble = '';
  keeper.saveNow();
  keeper.saveNow();
  expect(written).toHaveLength(5);
  expect(told).toEqual(['full']);
  expect(jest.getTimerCount()).toBe(0);
  jest.useRealTimers();
});
