/** Tests the errors of `connect`. e2e/library.test.ts tests it against a real cluster. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { type ConnectOptions, connect } from '../../../../src/client/library';
import { errorOf } from '../../../../src/client/library/error';
import { writeKeyFile } from '../../../../src/config/keys/key-file';
import { newKeyPair } from '../../../../src/protocol/transport/security';
import { freePorts } from '../../../support/harness/ports';

const folder = mkdtempSync(path.join(tmpdir(), 'synod-library-'));
const key = path.join(folder, 'client.key');
const identity = path.join(folder, 'identity.pem');

beforeAll(async () => {
  const address = `tcp://127.0.0.1:${await freePorts(1)}`;
  const balancer = { address, publicKey: newKeyPair().publicKey };
  await writeKeyFile(key, { cluster: 'test', holder: 'client', ...newKeyPair(), balancer });
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test.each<[string, object, string]>([
  ['no key', { key: undefined }, 'connect() needs either a token, or a key and a nick'],
  ['both a key and a token', { token: 'synod_' }, 'connect() needs either a token, or a key and a nick'],
  ['a nick of two words', { nick: 'a bot' }, 'nick: a username cannot contain a space'],
  ['a fractional timeout', { timeoutMs: 0.5 }, 'timeoutMs has to be a whole number'],
  ['a signal that is not an AbortSignal', { signal: {} }, 'signal has to be an AbortSignal'],
])('connect() with %s fails with `bad-option`', async (_, change, message) => {
  const options = { key, identity, nick: 'bot', ...change } as ConnectOptions;
  const error = { name: 'SynodError', code: 'bad-option', message: expect.stringContaining(message) };
  await expect(connect(options)).rejects.toMatchObject(error);
});

test('connect() with a missing key file fails with `bad-key`', async () => {
  await expect(connect({ key: `${key}.old`, identity, nick: 'bot' })).rejects.toMatchObject({ code: 'bad-key' });
});

test.each(['', 'secret', `synod_${'a'.repeat(24)}`])(
  'connect() with the malformed token "%s" fails with `bad-token`',
  async (token) => {
    await expect(connect({ token })).rejects.toMatchObject({ code: 'bad-token' });
  },
);

test('connect() times out with `unreachable` if no balancer answers', async () => {
  const connecting = connect({ key, identity, nick: 'bot', timeoutMs: 100 });
  await expect(connecting).rejects.toMatchObject({ code: 'unreachable', message: expect.stringContaining('in 0.1 s') });
});

test('an AbortSignal cancels connect()', async () => {
  const stop = new AbortController();
  const connecting = connect({ key, identity, nick: 'bot', signal: stop.signal });
  stop.abort('no time');
  await expect(connecting).rejects.toMatchObject({ code: 'aborted', cause: 'no time' });
  await expect(connect({ key, identity, nick: 'bot', signal: stop.signal })).rejects.toMatchObject({ code: 'aborted' });
});

test('the error for a refused token says what to do', () => {
  expect(errorOf({ code: 'bad-code', message: '' })).toMatchObject({
    code: 'bad-token',
    message: expect.stringMatching(/ask its owner or an admin to renew it/),
  });
});
