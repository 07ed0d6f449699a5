import { Writable } from 'node:stream';
import { createLogger, LineOutput, type LogLevel, parseLogLevel, setLogFormat } from '../../../src/lib/log';

const LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error'];

function linesOf(min: LogLevel, text = 'it happened'): readonly string[] {
  const lines: string[] = [];
  const log = createLogger('server 1', min, (line) => lines.push(line));
  for (const level of LEVELS) log[level](text);
  return lines;
}

test('a log line names its component, and also its level unless the level is info', () => {
  expect(linesOf('debug')).toEqual([
    'server 1 debug: it happened\n',
    'server 1: it happened\n',
    'server 1 warn: it happened\n',
    'server 1 error: it happened\n',
  ]);
});

test('in JSON format, each log line is one object', () => {
  setLogFormat('json');
  const [line = ''] = linesOf('error', 'a "nick"\n{}');
  setLogFormat('text');
  const time = expect.stringMatching(/^\d{4}-.*Z$/);
  expect(JSON.parse(line)).toEqual({
    time,
    level: 'error',
    part: 'server 1',
    pid: process.pid,
    message: 'a "nick" {}',
  });
});

test('lines below the configured level are dropped', () => {
  expect(LEVELS.map((min) => linesOf(min).length)).toEqual([4, 3, 2, 1]);
});

test("untrusted text stays on one line and cannot move the terminal's cursor", () => {
  const forged = 'nick\nserver 1 error: forged\r\u001b[2J\u0007\u0085\u2028\u2029\u009b31m end';
  const [line] = linesOf('error', forged);
  expect(line).toBe('server 1 error: nick server 1 error: forged [2J 31m end\n');
});

test('non-Latin text is logged unchanged', () => {
  expect(linesOf('error', 'Überraschung 🙂')).toEqual(['server 1 error: Überraschung 🙂\n']);
});

test('a log level can be looked up by its name', () => {
  for (const level of LEVELS) expect(parseLogLevel(level)).toBe(level);
  for (const name of ['', 'INFO', 'verbose', undefined]) expect(parseLogLevel(name)).toBeUndefined();
});

describe('log lines for an output that is blocked or failing', () => {
  /** An output whose reader the test can stop or end. */
  class Reader extends Writable {
    read: string[] = [];
    error: Error | undefined;
    private waiting: (() => void) | undefined;

    constructor(public isStopped = false) {
      super({ decodeStrings: false });
    }

    override _write(text: string, _: string, done: (error?: Error) => void): void {
      if (this.isStopped) {
        this.waiting = () => this._write(text, _, done);
        return;
      }
      if (!this.error) this.read.push(text);
      done(this.error);
    }

    /** Like Node's standard streams, which stay open after an error. */
    override _destroy(error: Error | null, done: (error: Error | null) => void): void {
      done(error);
      (this as unknown as { _undestroy(): void })._undestroy();
    }

    goOn(): void {
      this.isStopped = false;
      this.waiting?.();
    }
  }

  const turn = () => new Promise((resolve) => setImmediate(resolve));

  it('are dropped while they cannot be written, and their number is reported once writing works again', async () => {
    const reader = new Reader();
    const output = new LineOutput(reader);
    reader.error = new Error('ENOSPC');
    for (const line of ['one\n', 'two\n']) {
      output.write(line);
      await turn();
    }
    reader.error = undefined;
    output.write('three\n');
    output.write('four\n');
    await turn();
    expect(reader.read).toEqual(['synod: 2 log lines before this one could not be written\n', 'three\n', 'four\n']);
  });

  it('are buffered only up to a limit while the reader is stopped, and the number of dropped lines is reported later', async () => {
    const reader = new Reader(true);
    const output = new LineOutput(reader);
    const line = `${'x'.repeat(1023)}\n`;
    for (let number = 1; number <= 100; number += 1) output.write(line);
    expect(reader.writableLength).toBe(64 * 1024);
    reader.goOn();
    await turn();
    expect(reader.read).toHaveLength(65);
    expect(reader.read.at(-1)).toBe('synod: 36 log lines before this one could not be written\n');
  });

  it('do not block the process: the output is made non-blocking before each write', () => {
    const setBlocking = jest.fn();
    const output = new LineOutput(Object.assign(new Reader(), { _handle: { setBlocking } }));
    output.write('one\n');
    output.write('two\n');
    expect(setBlocking.mock.calls).toEqual([[false], [false]]);
  });
});
