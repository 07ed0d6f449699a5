import { type ClientSocket, Connections, type Handler } from '../../../src/gateway/net/connections';
import type { Output } from '../../../src/gateway/net/output';
import { systemTimers } from '../../../src/lib/machine';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

/** Creates a single connection whose handler reports after each tick that it will be idle for a minute. */
function withSleeper() {
  const tick = jest.fn();
  const outputs: Output[] = [];
  const open = (_: string, output: Output) => {
    outputs.push(output);
    return { output, tick, idleMs: 60_000, onLine: () => {} } as unknown as Handler;
  };
  const socket = {
    address: '',
    protocol: 'irc',
    send: jest.fn(),
    pause: jest.fn(),
    resume: jest.fn(),
    setAdmitted: jest.fn(),
  };
  const handlers = new Connections({ irc: open, web: open }, systemTimers).accept(socket as unknown as ClientSocket);
  const ticksIn = (ms: number) => {
    tick.mockClear();
    jest.advanceTimersByTime(ms);
    return tick.mock.calls.length;
  };
  return { handlers, socket, outputs, ticksIn };
}

test('an idle connection needs only one timer, and its handler is not called until the idle time that it announced has passed', () => {
  const { ticksIn } = withSleeper();
  expect([ticksIn(1000), ticksIn(50_000), jest.getTimerCount(), ticksIn(11_000)]).toEqual([1, 0, 1, 1]);
});

test('an idle connection becomes active again when it receives a line, or when a line is queued to be sent to it later', () => {
  const { handlers, outputs, ticksIn } = withSleeper();
  ticksIn(1000);
  handlers.onLine('PONG x');
  expect(ticksIn(1000)).toBe(1);
  outputs[0]?.send('JOIN', true);
  expect(ticksIn(1000)).toBe(1);
});

test('the gateway stops reading a connection with many queued lines, until half of them are handled', () => {
  const { handlers, socket, outputs, ticksIn } = withSleeper();
  const pausesAndResumes = () => [socket.pause.mock.calls.length, socket.resume.mock.calls.length];
  const finish = (count: number) => {
    for (let done = 0; done < count; done += 1) outputs[0]?.onLineDone();
    ticksIn(100);
    return pausesAndResumes();
  };
  for (let sent = 0; sent < 64; sent += 1) handlers.onLine('LIST');
  expect([finish(31), finish(1)]).toEqual([
    [1, 0],
    [1, 1],
  ]);
});

test('lines sent to a connection in one event loop turn are written together', () => {
  const { socket, outputs, ticksIn } = withSleeper();
  for (const line of ['one', 'two']) outputs[0]?.send(line);
  ticksIn(1);
  expect(socket.send.mock.calls).toEqual([[['one', 'two'], expect.any(Function)]]);
});
