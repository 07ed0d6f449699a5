/** The errors of `connect`. e2e/library.test.ts tests it with a cluster. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { type ConnectOptions, connect } from '../../../src/client/library';
import { writeKeyFile } from '../../../src/config/keys/key-file';
import { newKeyPair } from '../../../src/protocol/transport/security';
import { freePorts } from '../../harness/ports';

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
  ['a key and a token', { token: 'synod_' }, 'connect() needs either a token, or a key and a nick'],
  ['a nick of two words', { nick: 'a bot' }, 'nick: a username cannot contain a space'],
  ['half a millisecond', { timeoutMs: 0.5 }, 'timeoutMs has to be a whole number'],
  ['a signal that is none', { signal: {} }, 'signal has to be an AbortSignal'],
])('%s is a bad option', async (_, change, message) => {
  const options = { key, identity, nick: 'bot', ...change } as ConnectOptions;
  const error = { name: 'SynodError', code: 'bad-option', message: expect.stringContaining(message) };
  await expect(connect(options)).rejects.toMatchObject(error);
});

test('a missing key file is a `bad-key`', async () => {
  await expect(connect({ key: `${key}.old`, identity, nick: 'bot' })).rejects.toMatchObject({ code: 'bad-key' });
});

test.each(['', 'secret', `synod_${'a'.repeat(24)}`])('"%s" is a `bad-token`', async (token) => {
  await expect(connect({ token })).rejects.toMatchObject({ code: 'bad-token' });
});

test('without an answer it gives up in time', async () => {
  const connecting = connect({ key, identity, nick: 'bot', timeoutMs: 100 });
  await expect(connecting).rejects.toMatchObject({ code: 'unreachable', message: expect.stringContaining('in 0.1 s') });
});

test('a signal ends the attempt', async () => {
  const stop = new AbortController();
  const connecting = connect({ key, identity, nick: 'bot', signal: stop.signal });
  stop.abort('no time');
  await expect(connecting).rejects.toMatchObject({ code: 'aborted', cause: 'no time' });
  await expect(connect({ key, identity, nick: 'bot', signal: stop.signal })).rejects.toMatchObject({ code: 'aborted' });
});
