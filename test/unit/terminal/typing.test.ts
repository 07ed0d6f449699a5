/** Typing, pasting and the external editor. */

import { view } from '../../../src/terminal/screen';
import { MAX_DRAFT_UNITS } from '../../../src/terminal/state/draft';
import { draftInFile } from '../../../src/terminal/state/editor';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { message, OWN, roomEvent, TIME } from '../client/events';
import { Story } from './window-model';

const SIX = 'one\ntwo\n\n/quit\nfive\nsix\n';

/** The rows at the bottom of the window, without colours. */
function input(story: Story): readonly string[] {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: our own colours
  return view(story.state, UNICODE_GLYPHS).input.map((row) => row.replace(/\u001b\[[\d;]*m/g, ''));
}

function rooms(story: Story): readonly string[] {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: our own colours
  return view(story.state, UNICODE_GLYPHS).rooms.map((row) => row.replace(/\u001b\[[\d;]*m/g, '').trim());
}

function paste(story: Story, text: string): Story {
  return story.happen({ type: 'paste', text, time: TIME });
}

function lastNotice(story: Story): string {
  return story.notices.at(-1) ?? '';
}

/** Online in the lobby, with a room `dev`; the lobby is shown. */
function two(): Story {
  const story = Story.online()
    .hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 1 }))
    .change({ notices: [] });
  story.effects();
  return story;
}

test('a message that is too long stays in the draft, and the window says by how much it exceeds the limit', () => {
  const story = Story.online();
  story.change({ maxTextBytes: 10 });
  story.effects();
  story.enter('ümlaute 👍');
  expect(story.effects()).toEqual([]);
  expect(lastNotice(story)).toBe('the message is 3 bytes too long: shorten it to 10 and press Enter again');
  expect(input(story.press('escape'))).toEqual(['> ümlaute 👍']);
  expect(story.press('backspace', 'return').effects()).toHaveLength(1);
});

test('while offline, a command that needs a server shows a notice that it is waiting; posts and local commands show no such notice', () => {
  const story = Story.online().hear({ type: 'status', state: 'waiting', server: 0, reason: '' });
  expect(lastNotice(story.enter('/topic new'))).toBe('/topic will run when you are reconnected');
  expect(lastNotice(story.enter('/whois bob'))).toBe('/whois will run when you are reconnected');
  story.hear({ type: 'status', state: 'no-majority', server: 2, reason: '' });
  expect(lastNotice(story.enter('/topic new'))).toBe('/topic will run when you are reconnected');
  for (const line of ['/cluster', '/whois bob']) expect(story.enter(line).notices).toEqual([]);
  story.hear({ type: 'status', state: 'slowed', server: 2, reason: '' });
  for (const line of ['/whois bob', 'hello', '/clear', '/ignore bob']) expect(story.enter(line).notices).toEqual([]);
});

describe('a paste', () => {
  test('is inserted as one undo step, and not sent', () => {
    const story = paste(Story.online().type('x').press('left'), SIX);
    expect(input(story)).toEqual(['> one', '  two', '  ', '  /quit', '  five', '  sixx']);
    expect(input(story.press('C-_'))).toEqual(['> x']);
    expect(story.effects()).toEqual([]);
  });

  test('that is too long is refused, and the draft stays', () => {
    const story = paste(Story.online().type('draft'), 'x\n'.repeat(MAX_DRAFT_UNITS));
    expect(lastNotice(story)).toBe('the paste is too long: 131072 characters, at most 65536');
    expect(input(story.press('escape'))).toEqual(['> draft']);
  });
});

describe('a draft', () => {
  test('marks its room in the room list while another room is shown', () => {
    const story = two().type('x');
    expect(rooms(story)).toEqual(['1 #lobby', '2 #dev']);
    story.press('M-2').hear(message({ index: 2 }));
    expect(rooms(story)).toEqual(['1 #lobby  ✎ 1', '2 #dev']);
    expect(rooms(story.press('M-1', 'backspace', 'M-2'))).toEqual(['1 #lobby', '2 #dev']);
  });

  test('of a room that was closed can be pasted into another room with Ctrl-Y', () => {
    const story = two().type('half a line');
    story.hear(roomEvent({ nick: 'alice', session: OWN, event: 'leave', index: 3 }));
    expect(lastNotice(story)).toBe('your draft in #lobby is saved: Ctrl-Y inserts it');
    expect(input(story.press('escape', 'C-y'))).toEqual(['> half a line']);
    expect(lastNotice(two().enter('/leave'))).toBe('');
  });

  test('that was typed while no room was open moves to the next room that is joined', () => {
    const story = Story.online();
    story.hear(roomEvent({ nick: 'alice', session: OWN, event: 'leave', index: 2 }));
    story.enter('/join dev').type('already');
    story.hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 1 }));
    expect(input(story)).toEqual(['> already']);
    expect(story.rooms.map(({ name }) => name)).toEqual(['dev']);
  });

  test('accepts text that was cut from the draft of another room', () => {
    const story = two().type('one two').press('C-w', 'M-2');
    expect(input(story.press('C-y'))).toEqual(['> two']);
    expect(input(two().type('a b').press('C-w', 'pageup', 'C-u', 'C-y'))).toEqual(['> a ']);
  });
});

describe('an external editor', () => {
  const composed = { type: 'draft-edited', room: 'lobby', problem: '', time: TIME } as const;

  function composing(): Story {
    const story = two().type('draft').press('C-x', 'C-e');
    expect(story.effects()).toEqual([{ type: 'edit-draft', room: 'lobby', text: 'draft' }]);
    return story;
  }

  test('gets the draft, and the edited text is one undo step, without control characters', () => {
    const story = composing().happen({ ...composed, text: draftInFile('two\r\n\u001b[31mlines\n') });
    expect(input(story)).toEqual(['> two', '  lines']);
    expect(input(story.press('C-_'))).toEqual(['> draft']);
    expect(story.effects()).toEqual([]);
  });

  test('is not opened by Ctrl-E alone', () => {
    const story = Story.online().type('a').press('C-e');
    expect(story.effects()).toEqual([]);
    expect(input(composing().press('C-e').type('!'))).toEqual(['> draft!']);
  });

  test('leaves the draft unchanged when it fails, and the window says why', () => {
    const story = composing().happen({ ...composed, text: undefined, problem: 'vi: no' });
    expect(lastNotice(story)).toBe('vi: no');
    expect(input(story.press('escape'))).toEqual(['> draft']);
  });

  test('keeps the edited text available to Ctrl-Y if the room was closed meanwhile', () => {
    const story = composing();
    story.hear(roomEvent({ nick: 'alice', session: OWN, event: 'leave', index: 3 })).press('M-1');
    story.happen({ ...composed, text: 'written' });
    expect(story.rooms.map(({ name }) => name)).toEqual(['dev']);
    expect(input(story.press('C-y'))).toEqual(['-- your draft in #lobby is saved: Ctrl-Y inserts it', '> written']);
  });
});

test('a joined room keeps the draft that an earlier window left in it', () => {
  const story = Story.online();
  story.change({ drafts: [{ name: 'dev', text: 'precious' }] });
  story.enter('/leave').hear(roomEvent({ nick: 'alice', session: OWN, event: 'leave', index: 1, position: 3 }));
  story.type('nowhere');
  story.hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 4, position: 5 }));
  expect(input(story)).toEqual(['-- your draft is saved: Ctrl-Y inserts it', '> precious']);
  expect(input(story.press('escape', 'C-y'))).toEqual(['> preciousnowhere']);
});
