import { keysIn } from '../../../src/terminal/keyboard';

test.each([
  ['a terminal status report', 'a\u001b[?62;1;2cb', 'ab'],
  ['a cursor position report', '\u001b[24;80R', ''],
  ['a colour report', 'x\u001b]11;rgb:1e1e/1e1e/2e2e\u001b\\y', 'xy'],
  ['a title, ended by a bell', '\u001b]2;title\u0007z', 'z'],
  ['an answer to a device query', '\u001bP>|tmux 3.3a\u001b\\', ''],
  ['a key in an extended keyboard protocol', '\u001b[57414u', ''],
  ['Shift-Enter, in both encodings,', '\u001b[27;2;13~\u001b[13;2u', '\u001b\r\u001b\r'],
  ['a mouse event', '\u001b[<0;10;20M', ''],
])('the escape sequence of %s inserts no text', (_, sent, kept) => {
  expect(keysIn(sent)).toBe(kept);
});

test.each([
  '\u001b[A',
  '\u001b[1;3F',
  '\u001b[5~',
  '\u001b[5;3~',
  '\u001b[24~',
  '\u001b[200~',
  '\u001b[201~',
  '\u001b[I',
  '\u001b[Z',
  '\u001b[[A',
  '\u001bOP',
  '\u001b_',
  '\u001bb',
  '\u001b',
  '\u001b[',
  'é 漢',
])('the escape sequence filter passes the key input %j on unchanged', (sent) => {
  expect(keysIn(`a${sent}`)).toBe(`a${sent}`);
});
