import { PassThrough } from 'node:stream';
import { Output } from '../../../../src/terminal/headless/streams';

beforeEach(() => jest.useFakeTimers({ doNotFake: ['nextTick'] }));
afterEach(() => jest.useRealTimers());

/** Closes an output stream while one line is still unread, and advances the clock by a minute. */
async function endUnread(isInterrupted: boolean) {
  const stream = new PassThrough({ readableHighWaterMark: 1 });
  const output = new Output(stream, () => {});
  const onEnded = jest.fn();
  output.write('the last line\n');
  const ended = output.end(isInterrupted).then(onEnded);
  await jest.advanceTimersByTimeAsync(60_000);
  return { stream, onEnded, ended };
}

test('closing the output waits until a slow reader has read the last line', async () => {
  const { stream, onEnded, ended } = await endUnread(false);
  expect(onEnded).not.toHaveBeenCalled();
  stream.resume();
  await ended;
});

test('after a signal, the output is closed even if nobody reads it', async () => {
  expect((await endUnread(true)).onEnded).toHaveBeenCalled();
});
