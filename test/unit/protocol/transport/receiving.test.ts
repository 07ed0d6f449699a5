import { receiveAll } from '../../../../src/protocol/transport/sockets';
import type { Frames } from '../../../../src/protocol/transport/transport';
import { bytes, text } from '../../../support/harness/until';

/** A socket that returns the given results, and then is closed. */
class FakeSource {
  closed = false;

  constructor(private readonly outcomes: (string | Error)[]) {}

  async receive(): Promise<Frames> {
    const outcome = this.outcomes.shift();
    if (typeof outcome === 'string') return [bytes(outcome)];
    if (outcome) throw outcome;
    this.closed = true;
    throw failure('EAGAIN');
  }
}

function failure(code: string): Error {
  return Object.assign(new Error(code), { code });
}

describe('reading from a socket', () => {
  it('passes on everything until the socket is closed', async () => {
    const got: string[] = [];
    await receiveAll(new FakeSource(['a', 'b', 'c']), ([frame]) => void got.push(text(frame)));
    expect(got).toEqual(['a', 'b', 'c']);
  });

  it('continues after a message that the socket discarded', async () => {
    const got: string[] = [];
    await receiveAll(new FakeSource(['a', failure('EAGAIN'), 'b']), ([frame]) => void got.push(text(frame)));
    expect(got).toEqual(['a', 'b']);
  });

  it('does not hide errors of the handler or the socket', async () => {
    const broken = new Error('broken invariant');
    const reading = receiveAll(new FakeSource(['a']), () => {
      throw broken;
    });
    await expect(reading).rejects.toBe(broken);
    await expect(receiveAll(new FakeSource([failure('ENOTSOCK')]), () => {})).rejects.toThrow('ENOTSOCK');
  });
});

test('a message that arrives while the socket is being closed is dropped', async () => {
  const socket = { closed: false, receive: async () => [Uint8Array.of(1)] };
  const onMessage = jest.fn();
  const receiving = receiveAll(socket, onMessage);
  socket.closed = true;
  await receiving;
  expect(onMessage).not.toHaveBeenCalled();
});
