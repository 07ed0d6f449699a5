/** A signal, such as that of a resized terminal, can interrupt a call into ZeroMQ. */

import { Connection, readMonitor } from '../../../../src/protocol/transport/connection';
import { INSECURE } from '../../../../src/protocol/transport/security';

function interruptedOnce(result?: unknown) {
  return jest
    .fn(() => result)
    .mockImplementationOnce(() => {
      throw Object.assign(new Error('Interrupted system call'), { code: 'EINTR' });
    });
}

test('a ZeroMQ connect or disconnect that a signal interrupts is repeated', () => {
  const socket = { connect: interruptedOnce(), disconnect: interruptedOnce(), close: jest.fn() };
  const connection = new Connection(socket as never, 'tcp://127.0.0.1:7400', { security: INSECURE } as never);
  connection.connect();
  connection.connect();
  expect([socket.connect, socket.disconnect, socket.close].map(({ mock }) => mock.calls.length)).toEqual([3, 2, 0]);
});

test('starting the monitor of a ZeroMQ socket is repeated if a signal interrupts it', async () => {
  const socket = Object.defineProperty({}, 'events', { get: interruptedOnce({ closed: true }) });
  await expect(readMonitor(socket as never, () => {})).resolves.toBeUndefined();
});
