import { PassThrough } from 'node:stream';
import type { ReadStream } from 'node:tty';
import { Keyboard } from '../../../src/terminal/keyboard';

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

// The keyboard ends a paste or an escape sequence after a pause, which a slow machine must not cause.
beforeEach(() => jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick'] }));
afterEach(() => jest.useRealTimers());

function keyboardOf(terminal: Terminal): { keyboard: Keyboard; heard: string[] } {
  const heard: string[] = [];
  const keyboard = new Keyboard(terminal as unknown as ReadStream, {
    onKey: ({ sequence }) => heard.push(`key ${sequence}`),
    onFocus: (focused) => heard.push(`focus ${focused}`),
    onMouse: ({ type, row, column }) => heard.push(`${type} ${row} ${column}`),
    onPaste: (text) => heard.push(`paste ${text}`),
    onBackground: (isLight) => heard.push(isLight ? 'light' : 'dark'),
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
  // The right button, and the left one with Ctrl, which opens links in many terminals.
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

test('five lines at once are a paste, even if the terminal does not mark it', async () => {
  const terminal = new Terminal();
  const { keyboard, heard } = keyboardOf(terminal);
  keyboard.start();
  const [start, end] = [Buffer.from('one\rtwo\r\rthree\rfour\rfive\rsi'), Buffer.from('x é\rseven')];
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

test.each([
  ['rgb:ffff/ffff/ffff\u001b\\', 'light'],
  ['rgb:fd/f6/e3\u0007', 'light'],
  ['rgba:0000/2b2b/3636/ffff\u0007', 'dark'],
])('the report %j of the background means %s, and types nothing', async (report, expected) => {
  const terminal = new Terminal();
  const { keyboard, heard } = keyboardOf(terminal);
  keyboard.start();
  terminal.write(`\u001b]11;${report}`);
  await new Promise(setImmediate);
  keyboard.stop();
  expect(heard).toEqual([expected]);
});
