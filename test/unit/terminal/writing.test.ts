/** The edit mode, suggestions while typing, and the path and caption of an upload. */

import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import type { RoomEvent } from '../../../src/client/session/events';
import { draftsToSave } from '../../../src/terminal/draft-saver';
import { listFiles, pathAndCaption, pathOf } from '../../../src/terminal/local-files';
import { view } from '../../../src/terminal/screen';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { members, message, OWN, roomEvent, TIME } from '../client/events';
import { bare, rows, Story } from './window-model';

const sent = (story: Story) => story.effects().flatMap((effect) => (effect.type === 'post' ? [effect.command] : []));
const input = (story: Story) => view(story.state, UNICODE_GLYPHS).input.map(bare);
const typed = (story: Story) => input(story).at(-1);
const editing = (text: string) => [' Editing your message of 09:10 | Enter saves | Esc cancels', `> ${text}`];
const CROWD = members(Array.from({ length: 25 }, (_, at) => `n${at}`));

function inLobby(): Story {
  const story = Story.online().hear(
    roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 1 }),
    members(['alice', 'bob', 'bodo']),
    message({ index: 2, text: 'a question' }),
    message({ index: 3, text: 'old', nick: 'alice', author: 1 }),
  );
  story.change({ notices: [] }).effects();
  return story;
}

describe('editing', () => {
  const refuse = (story: Story) =>
    story.hear({ type: 'error', code: 'silenced', message: 'no', id: String(story.chat.posts) });

  test.each(['new', '/quit', '//x', 's/a/b/', '#2 x', '  indented'])(
    'Up, Ctrl-U and typing "%s" replaces the message\'s text literally',
    (text) => {
      const story = inLobby().press('up', 'C-u').type(text);
      expect(input(story)).toEqual(editing(text));
      expect(rows(story).at(-1)).toMatch(/old$/);
      expect(sent(story.press('return'))).toEqual([{ type: 'edit', room: 'lobby', index: 3, text }]);
      expect(input(story)).toEqual(['>']);
    },
  );

  test.each(['escape', 'return'])('leaving an edit with %s restores the draft and its cursor', (key) => {
    expect(input(inLobby().type('ac').press('left', 'M-e').type('!').press(key).type('b'))).toEqual(['> abc']);
  });

  test('an unchanged or empty text sends nothing, and Ctrl-D does not quit', () => {
    const story = inLobby().press('up', 'return', 'up', 'C-u', 'C-d', 'return');
    expect(story.effects()).toEqual([]);
    expect(input(story).join()).toContain('Editing');
  });

  test('the input history keys and the shortcuts for messages change neither the text being edited nor the draft', () => {
    const story = inLobby().enter('/names').press('M-e', 'up', 'up', 'down', 'M-x');
    expect(input(story)).toEqual(editing('old'));
    expect(input(story.press('escape'))).toEqual(['>']);
  });

  test("Alt-E refuses somebody else's message", () => {
    expect(typed(inLobby().press('C-up', 'C-up', 'M-e'))).toBe('>');
  });

  test('an unfinished edit stays in its room or thread while another is shown, and Esc cancels it but keeps the thread open', () => {
    const story = inLobby().press('up').type('!');
    expect(input(story.press('M-2'))).toEqual(['>']);
    expect(input(story.press('M-1'))).toEqual(editing('old!'));
    expect(input(story.press('escape', 'M-o', 'M-e').type('?').press('M-2', 'M-1'))).toEqual(['>']);
    expect(input(story.press('M-o'))).toEqual(editing('old?'));
    expect(input(story.press('escape'))[0]).toMatch(/^ Reply/);
  });

  test('if the message is deleted meanwhile, the prompt says so, and nothing is sent or saved', () => {
    const deletion = roomEvent({ event: 'delete', position: 100, index: 3, target: 3 } as RoomEvent);
    const story = inLobby().press('up').hear(deletion).enter('er');
    expect(input(story).join()).toContain('is deleted');
    expect([sent(story), draftsToSave(story.state)]).toEqual([[], []]);
  });

  test('an unfinished edit is saved as an /edit command, unless the room already has a draft', () => {
    expect(draftsToSave(inLobby().press('up').type('!').state)).toMatchObject([{ text: '/edit #3 old!' }]);
    expect(draftsToSave(inLobby().type('draft').press('M-e').type('!').state)).toMatchObject([{ text: 'draft' }]);
  });

  test('the external editor and completion change the edit, and not the draft', () => {
    const story = inLobby().press('up', 'C-x', 'C-e');
    expect(story.effects()).toMatchObject([{ type: 'edit-draft', text: 'old' }]);
    story.happen({ type: 'draft-edited', room: 'lobby', text: 'hi @b', problem: '', time: TIME });
    expect(input(story.press('tab', 'tab'))).toEqual(editing('hi @bodo'));
    expect(story.chat.current.draft).toBe('');
  });

  test('after an edit was refused or cancelled, Ctrl-Y pastes the edited text into the input', () => {
    expect(typed(refuse(inLobby().press('up').enter('!')).press('C-y'))).toBe('> old!');
    expect(typed(inLobby().press('up').type('!').press('escape', 'C-y'))).toBe('> old!');
  });

  test('the text of a refused edit can be pasted with Ctrl-Y, even if another edit was sent before the refusal arrived', () => {
    const story = inLobby().press('up').enter('!');
    const id = String(story.chat.posts);
    story.press('up').enter('?').hear({ type: 'error', code: 'silenced', message: 'no', id });
    expect(typed(story.press('C-y'))).toBe('> old!');
  });

  test('if a room is closed during an edit, Ctrl-Y pastes the unfinished text into the input', () => {
    const story = inLobby()
      .press('up')
      .type('!')
      .hear(roomEvent({ event: 'leave', nick: 'alice', author: 1, position: 100 }));
    expect(typed(story.press('C-y'))).toBe('> old!');
  });

  test('if the message being edited is deleted before the user has changed it, its text is removed from the input', () => {
    const deletion = roomEvent({ event: 'delete', position: 100, index: 3, target: 3 } as RoomEvent);
    expect(typed(inLobby().press('up').hear(deletion))).toBe('>');
  });

  test('Up does not put an unconfirmed message into the input, where it would look like an edit', () => {
    expect(input(inLobby().enter('typo').press('up'))).toEqual([expect.stringContaining('still being sent'), '>']);
  });

  test('the prompt to confirm @channel appears again after the user has visited another room', () => {
    expect(sent(inLobby().hear(CROWD).enter('@channel hi').press('M-2', 'M-1', 'return'))).toEqual([]);
  });

  test('one Esc cancels an edit together with its @channel confirmation', () => {
    const story = inLobby().hear(CROWD).press('up').enter(' @channel').press('escape');
    expect([input(story), story.chat.confirmation]).toEqual([['>'], undefined]);
  });

  test('an edit with @channel needs a second Enter in a large room', () => {
    const story = inLobby().hear(CROWD).press('up').enter(' @channel');
    expect(sent(story)).toEqual([]);
    expect(sent(story.press('return'))).toMatchObject([{ type: 'edit', text: 'old @channel' }]);
    expect(input(story)).toEqual(['>']);
  });
});

describe('suggestions', () => {
  test.each([
    ['hi @bod', /^ @bodo/, '> hi @bodo'],
    ['see #d', /^ #dev/, '> see #dev'],
    [':tad', /:tada:/, '> 🎉'],
    ['/uplo', /upload a file/, '> /upload'],
  ])('typing "%s" shows a suggestion, which Tab accepts and Esc hides', (text, row, completed) => {
    const story = inLobby().type(text);
    expect(rows(story)).toContainEqual(expect.stringMatching(row));
    expect(typed(story.press('tab'))).toBe(completed);
    expect(rows(inLobby().type(text).press('escape'))).toEqual(rows(inLobby()));
  });

  test.each([':)', ':-p', 'at 10:10', '/usr/b', 'a@b', 'bo', '`x @b', '```\n@b', '/upload @b'])(
    'typing %j shows no suggestion',
    (text) => {
      const story = inLobby().happen({ type: 'paste', text: text.slice(0, -1), time: TIME });
      expect(rows(story.type(text.slice(-1)))).toEqual(rows(inLobby()));
    },
  );

  test('pasting shows no suggestion', () => {
    expect(rows(inLobby().happen({ type: 'paste', text: '@b', time: TIME }))).toEqual(rows(inLobby()));
  });

  test('Enter sends the typed text, but after an arrow key it only accepts the suggestion', () => {
    expect(sent(inLobby().enter('hi @b'))).toMatchObject([{ text: 'hi @b' }]);
    const story = inLobby().type('hi @b').press('down', 'down', 'return');
    expect(sent(story)).toEqual([]);
    expect(sent(story.press('return'))).toMatchObject([{ text: 'hi @bodo ' }]);
  });
});

describe('/upload', () => {
  let folder = '';
  beforeAll(() => {
    folder = `${mkdtempSync(`${tmpdir()}/synod-paths-`)}/`;
    mkdirSync(`${folder}my files`);
    symlinkSync(`${folder}my files`, `${folder}link`);
    for (const name of ["it's a.txt", '.hidden', 'red\u001b[31m', 'two\nlines']) writeFileSync(folder + name, '');
    for (let at = 0; at < 120; at += 1) writeFileSync(`${folder}my files/${at}`, '');
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  function uploaded(text: string) {
    const effects = inLobby().enter(`/upload ${text}`).effects();
    expect(effects).toMatchObject([{ type: 'upload', path: text }]);
    return pathAndCaption(effects[0] as { path: string });
  }

  test.each([
    ['a.png look  here', 'a.png', 'look  here'],
    ["'a  b.png' it's 'new'", 'a  b.png', "it's 'new'"],
    ["'it'\\''s a.png' x", "it's a.png", 'x'],
    ['"a b.png"', 'a b.png', ''],
    ['~/a\\ b\u202fPM.png x', `${homedir()}/a b\u202fPM.png`, 'x'],
  ])('splits its argument into a file path, which may use shell quoting, and a caption (%s)', (text, file, caption) => {
    const split = uploaded(text);
    expect([pathOf(split.path), split.caption]).toEqual([file, caption]);
  });

  test('a path with spaces needs no quotes if no caption follows', () => {
    expect(uploaded(`${folder}it's a.txt`).caption).toBe('');
  });

  test('a caption is checked for its length and for @channel', () => {
    expect(inLobby().change({ maxTextBytes: 3 }).enter('/upload a long').effects()).toEqual([]);
    const story = inLobby().hear(CROWD).enter('/upload a @channel');
    expect(story.effects()).toMatchObject([{ query: { what: 'groups' } }]);
    expect(story.press('return').effects()).toMatchObject([{ type: 'upload' }]);
  });

  test('a folder listing marks subfolders, is limited in size, and omits hidden files and names with control characters', async () => {
    expect(await listFiles(folder, '')).toEqual(["it's a.txt", 'link/', 'my files/']);
    expect(await listFiles(folder, '.')).toEqual(['.hidden']);
    expect(await listFiles(`${folder}link/`, '')).toHaveLength(100);
    await expect(listFiles(`${folder}missing/`, '')).rejects.toThrow('missing');
  });

  test('Tab completes a folder and then a file, and a late listing is ignored', () => {
    const story = inLobby().type('/upload "~/my f').press('tab');
    expect(story.effects()).toEqual([{ type: 'list-files', folder: '~/', start: 'my f' }]);
    story.happen({ type: 'files-listed', path: '~/my f', names: ['my files/'] });
    story.happen({ type: 'files-listed', path: '~/my f', names: ['my fault'] });
    story.press('tab').happen({ type: 'files-listed', path: '~/my files/', names: ['a', 'b c'] });
    expect(story.press('tab').chat.current.draft).toBe('/upload ~/my\\ files/b\\ c ');
  });
});
