/** When binding a monitored ZeroMQ socket fails, the error is sometimes EAGAIN instead of the real cause. */

import { Binding } from '../../../../src/protocol/transport/connection';
import { until } from '../../../support/harness/until';

const ADDRESS = 'tcp://127.0.0.1:7400';
const failure = (code: string) => Object.assign(new Error(code), { code });

test('a listening port is reopened even if binding it first fails with EAGAIN', async () => {
  const bindSync = jest.fn().mockImplementationOnce(() => {
    throw failure('EAGAIN');
  });
  const binding = new Binding({ bind: jest.fn(), disconnect: jest.fn(), bindSync } as never, ADDRESS);
  await binding.bind();
  binding.reopen();
  await until('it binds again', () => bindSync.mock.calls.length === 2);
});

test('a first bind that fails with EAGAIN is repeated, so that the real cause of the failure is reported', async () => {
  const bind = jest.fn().mockRejectedValueOnce(failure('EAGAIN')).mockRejectedValue(failure('EADDRINUSE'));
  const binding = new Binding({ bind, close: jest.fn() } as never, ADDRESS);
  await expect(binding.bind()).rejects.toHaveProperty('cause.code', 'EADDRINUSE');
});
