import { PassThrough } from 'node:stream';
import type { ReadStream } from 'node:tty';
import { Keyboard } from '../../../src/terminal/keyboard';
import { chordOf, type Key, typedBy } from '../../../src/terminal/state/keys';
import { message, TIME } from '../client/events';
import { RECORDED } from './recorded-input';
import { inputRows, Story } from './window-model';

/** A fake terminal. Once it is closed, setting its mode fails, as in Node. */
class Terminal extends PassThrough {
  readonly isTTY = true;
  readonly modes: boolean[] = [];
  gone = false;

  setRawMode(raw: boolean): this {
    if (this.gone) this.emit('error', new Error('setRawMode EIO'));
    else this.modes.push(raw);
    return this;
  }
}

// Use fake timers, because the keyboard reader ends a paste or an escape sequence after a pause, which a slow machine could cause.
beforeEach(() => jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick'] }));
afterEach(() => jest.useRealTimers());

function keyboardOf(terminal: Terminal): { keyboard: Keyboard; heard: string[] } {
  const heard: string[] = [];
  const keyboard = new Keyboard(terminal as unknown as ReadStream, {
    onKey: ({ sequence }) => heard.push(`key ${sequence}`),
    onFocus: (focused) => heard.push(`focus ${focused}`),
    onMouse: ({ type, row, column }) => heard.push(`${type} ${row} ${column}`),
    onPaste: (text) => heard.push(`paste ${text}`),
    onBackground: () => {},
    onEnd: () => heard.push('end'),
  });
  return { keyboard, heard };
}

test('the keyboard reader puts the terminal in raw mode and reports keys and pastes while it is enabled', async () => {
  const terminal = new Terminal();
  const { keyboard, heard } = keyboardOf(terminal);
  keyboard.start();
  terminal.write('a\u001b[?62;1;2c\u001b[200~two\rlinés\u001b[201~\u001b[O\u001b[I');
  await new Promise(setImmediate);
  keyboard.stop();
  terminal.write('b');
  await new Promise(setImmediate);
  expect(heard).toEqual(['key a', 'paste two\rlinés', 'focus false', 'focus true']);
  expect(terminal.modes).toEqual([true, false]);
});

test('mouse clicks, drags and scrolling are decoded in both terminal encodings', async () => {
  const terminal = new Terminal();
  const { keyboard, heard } = keyboardOf(terminal);
  keyboard.start();
  terminal.write('a\u001b[<0;10;20M\u001b[<0;11;20m\u001b[<0;10;20M\u001b[<0;15;20m\u001b[<64;1;2M\u001b[<65;1;2Mb');
  // These are a right click and a Ctrl-click. Many terminals open a link on Ctrl-click themselves, so the window must ignore it.
  terminal.write('\u001b[<2;1;1M\u001b[<2;1;1m\u001b[<16;1;1M\u001b[<16;1;1m');
  terminal.write('\u001b[M *4\u001b[M#*4\u001b[M`!"c');
  terminal.write('\u001b[200~\u001b[<0;1;1M\u001b[<0;1;1md\u001b[201~');
  await new Promise(setImmediate);
  keyboard.stop();
  expect(heard.filter((event) => !event.startsWith('key'))).toEqual([
    ...['click 19 9', 'drag 19 9', 'wheel-up 1 0', 'wheel-down 1 0', 'click 19 9', 'wheel-up 1 0', 'paste d'],
  ]);
  expect(heard.filter((event) => event.startsWith('key'))).toEqual(['key a', 'key b', 'key c']);
});

test('five lines that arrive at once are treated as a paste, even if the terminal does not support bracketed paste', async () => {
  const terminal = new Terminal();
  const { keyboard, heard } = keyboardOf(terminal);
  keyboard.start();
  const start = Buffer.from('one\rtwo\r\rthree\rfour\rfive\rsi');
  const end = Buffer.from('x é\rseven');
  terminal.write(Buffer.concat([start, end.subarray(0, 3)]));
  await new Promise(setImmediate);
  terminal.write(end.subarray(3));
  await new Promise(setImmediate);
  jest.advanceTimersByTime(100);
  terminal.write('a\rb\rc\rd\r');
  await new Promise(setImmediate);
  keyboard.stop();
  expect(heard).toEqual([
    'paste one\rtwo\r\rthree\rfour\rfive\rsix é\rseven',
    ...[...'a\rb\rc\rd\r'].map((key) => `key ${key}`),
  ]);
});

test("the keyboard reader does not change the terminal's mode while another program is using it", () => {
  const terminal = new Terminal();
  const { keyboard } = keyboardOf(terminal);
  keyboard.start();
  keyboard.abandon();
  expect(terminal.modes).toEqual([true]);
});

test('a closed terminal is reported only while the keyboard reader is enabled', () => {
  const terminal = new Terminal();
  const { keyboard, heard } = keyboardOf(terminal);
  keyboard.start();
  terminal.gone = true;
  terminal.emit('error', new Error('read EIO'));
  expect(heard).toEqual(['end']);
  keyboard.stop();
  terminal.emit('error', new Error('read EIO'));
  expect(heard).toEqual(['end']);
});

/** Feeds chunks of input to a keyboard reader with a pause after each, and its events to a window. @returns the events as text */
function read(reads: readonly string[], pauseMs = 0, story?: Story, backgrounds: boolean[] = []): string {
  const terminal = new Terminal();
  const heard: string[] = [];
  const nameOf = (key: Key) => typedBy(key) || (key.shift && !key.meta && !key.ctrl ? 'S-' : '') + chordOf(key);
  new Keyboard(terminal as unknown as ReadStream, {
    onKey: (key) => heard.push(nameOf(key)) && story?.happen({ type: 'key', key, time: TIME }),
    onMouse: (mouse) => heard.push(mouse.type) && story?.happen({ type: 'mouse', mouse, time: TIME }),
    onFocus: (focused) => heard.push(`focus ${focused}`),
    onPaste: (text) => heard.push(`paste ${text}`),
    onBackground: (isLight) => backgrounds.push(isLight),
    onEnd: () => {},
  }).start();
  for (const bytes of reads) {
    terminal.emit('data', Buffer.from(bytes, 'latin1'));
    jest.advanceTimersByTime(pauseMs);
  }
  jest.runAllTimers();
  return heard.join(' ');
}

const MEANINGS: Readonly<Record<string, string>> = {
  ...{ a: 'a', 'shift+a': 'A', 'shift+space': ' ', Return: 'return', Escape: 'escape', Tab: 'tab' },
  ...{ 'shift+Tab': 'S-tab', BackSpace: 'backspace', Delete: 'delete', Up: 'up', Home: 'home', End: 'end' },
  ...{ Prior: 'pageup', 'shift+Up': 'S-up', 'ctrl+Up': 'C-up', 'ctrl+Left': 'C-left', 'alt+Up': 'M-up' },
  ...{ 'alt+End': 'M-end', 'alt+k': 'M-k', 'alt+slash': 'M-/', 'alt+shift+minus': 'M-_', 'ctrl+shift+minus': 'C-_' },
  ...{ 'alt+BackSpace': 'M-backspace', 'ctrl+c': 'C-c', 'ctrl+z': 'C-z', 'ctrl+x': 'C-x', 'ctrl+k': 'C-k' },
  ...{ F2: 'f2', F3: 'f3', F5: 'f5', KP_Enter: 'return', KP_Add: '+', KP_8: 'up', 'NumLock KP_8': '8' },
  ...{ wheel: 'wheel-up', 'shift wheel': 'wheel-up', click: 'click', reports: '' },
};

describe.each(Object.entries(RECORDED))('the input recorded from %s', (_, recorded) => {
  const { 'shift+Return': shiftEnter = [], 'wheel without reports': arrows = [], ...others } = recorded;
  const meanings = Object.keys(others).map((what) => [what, MEANINGS[what] ?? MEANINGS[what.replace('NumLock ', '')]]);
  const decoded = (decode: (reads: readonly string[]) => string) =>
    Object.entries(others).map(([what, reads]) => [what, decode(reads)]);

  test('is decoded as the keys that were pressed, even if each byte arrives separately', () => {
    expect(decoded((reads) => read(reads))).toEqual(meanings);
    expect(decoded((reads) => read([...reads.join('')], 10))).toEqual(meanings);
  });

  test('gives a line break for Shift-Enter, unless the terminal sends the same bytes as for Enter', () => {
    expect(read(shiftEnter)).toBe(shiftEnter[0] === '\r' ? 'return' : 'M-return');
  });

  test('types nothing if a mouse report is interrupted for half a second, at any byte', () => {
    const [report = ''] = recorded.wheel ?? [];
    for (let at = 1; at < report.length; at += 1)
      expect(read([report.slice(0, at), report.slice(at)], 500)).toBe(at === 1 ? 'escape wheel-up' : 'wheel-up');
  });

  test.each([
    ['an empty input', ''],
    ['a draft', 'lunch?'],
    ['suggestions', '/'],
  ])(
    'for the mouse wheel, which sends arrow keys while mouse reporting is off, scrolls the messages and does not change the input (%s)',
    (_, draft) => {
      const story = Story.online().enter('earlier');
      story.hear(...Array.from({ length: 40 }, (_, at) => message({ index: 2 + at })));
      story.change({ preferences: { ...story.chat.preferences, mouse: 'off' } }).type(draft);
      const before = inputRows(story);
      // A mouse wheel sends several arrow keys in one read, whereas a touchpad sends them one by one. Both forms are tested.
      read([...arrows, ...arrows.join('').split(/(?=.[[O])/)], 300, story);
      expect([inputRows(story), story.state.edits, story.chat.menu]).toEqual([before, [], undefined]);
      expect(story.chat.current.scrolled !== undefined).toBe(arrows.length > 0);
    },
  );
});

test.each([
  ["foot's Shift-Enter", '\u001b[27;2;13~', 'M-return'],
  ["konsole's Shift-Enter", '\u001bOM', 'M-return'],
  ["the Linux console's F1", '\u001b[[A', 'f1'],
  ["rxvt's Shift-Delete, and a letter", '\u001b[3$y', 'S-delete y'],
  ["kitty's Ctrl-C on a Russian layout", '\u001b[1089::99;5u', 'C-c'],
  ["kitty's Ctrl-/ and Ctrl-[", '\u001b[47;5u\u001b[91;5u', 'C-_ escape'],
  ["kitty's Menu key and Super-A", '\u001b[57363u\u001b[97;9u', ''],
  ['a notch of the wheel in a terminal that does not report it', '\u001bOB\u001bOB\u001bOB', 'wheel-down'],
  ['Esc just before a focus report', '\u001b\u001b[O', 'escape focus false'],
  ['Esc, twice', '\u001b\u001b', 'escape escape'],
  ['Alt-] before a word', '\u001b]hi', 'M-] h i'],
  ['a title, ended by a bell', '\u001b]2;title\u0007z', 'z'],
  ['a report that never ends', '\u001b[?62;1', ''],
  ['a report that Ctrl-C cuts short', '\u001b[?62\u0003', 'C-c'],
  ['a paste that ends with ESC', '\u001b[200~a\u001b\u001b[201~b', 'paste a b'],
])('the keyboard reader decodes %s', (_, bytes, expected) => {
  expect(read([bytes])).toBe(expected);
});

test('a character that is split over reads is typed once', () => {
  expect(read([...Buffer.from('é👍').toString('latin1')], 500)).toBe('é 👍');
});

test('the mouse wheel scrolls the copy view (F3)', () => {
  const story = Story.online().hear(...Array.from({ length: 40 }, (_, at) => message({ index: 2 + at })));
  read(['\u001bOR', '\u001bOA'.repeat(3)], 0, story);
  expect(story.state.bareRoom?.scrolled).toMatchObject({ below: 3 });
});

test.each([
  ['Ctrl', '\u001b[1;5A'],
  ['Alt', '\u001b[1;3A'],
])(
  'in a VTE-based terminal with mouse reporting off, turning the wheel with %s held only scrolls, and triggers no shortcut',
  (_, arrow) => {
    const story = Story.online().hear(message({ room: '@bob', index: 1 }));
    story.hear(...Array.from({ length: 40 }, (_, at) => message({ index: 2 + at, nick: 'alice', author: 1 })));
    story.change({ preferences: { ...story.chat.preferences, mouse: 'off' } });
    read([arrow, arrow.repeat(2)], 0, story);
    expect([story.current, story.state.edits, story.chat.current.scrolled?.below]).toEqual(['lobby', [], 3]);
  },
);

test('with mouse reporting off, Ctrl-X Up recalls the previous input line, as Up does with mouse reporting on', () => {
  const story = Story.online().enter('/me waves').enter('/rooms');
  story.change({ preferences: { ...story.chat.preferences, mouse: 'off' } });
  expect(story.press('C-x', 'up').chat.current.draft).toBe('/rooms');
});

test.each([
  ['rgb:ffff/ffff/ffff\u001b\\', true],
  ['rgb:fd/f6/e3\u0007', true],
  ['rgba:0000/2b2b/3636/ffff\u0007', false],
])(
  "the terminal's background colour report %j is classified as light or dark, even if it arrives byte by byte, and types nothing",
  (report, isLight) => {
    const backgrounds: boolean[] = [];
    expect(read([...`\u001b]11;${report}`], 10, undefined, backgrounds)).toBe('');
    expect(backgrounds).toEqual([isLight]);
  },
);
