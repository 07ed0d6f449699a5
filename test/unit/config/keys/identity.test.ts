import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import path from 'node:path';
import {
  identityFile,
  identityIn,
  makeIdentityForLink,
  readOrMakeIdentity,
} from '../../../../src/config/keys/identity';
import type { KeyTarget } from '../../../../src/config/keys/key-file';
import { ConfigError } from '../../../../src/config/problems';
import { isSignature, keyText } from '../../../../src/lib/signer';
import { synod } from '../../../support/harness/cluster';

const root = mkdtempSync(path.join(tmpdir(), 'synod-identity-'));
afterAll(() => rmSync(root, { recursive: true }));

let made = 0;
const next = () => {
  made += 1;
  return path.join(root, `home-${made}`, 'synod', 'identity.pem');
};

function problemOf(file: string): string {
  try {
    readOrMakeIdentity(file);
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  return '';
}

test('a device key is created on first use, and reused afterwards', () => {
  const file = next();
  const first = readOrMakeIdentity(file);
  expect([file, path.dirname(file)].map((each) => statSync(each).mode & 0o777)).toEqual([0o600, 0o700]);
  expect(readdirSync(path.dirname(file))).toEqual(['identity.pem']);
  expect(readOrMakeIdentity(file).key).toEqual(first.key);
  const bytes = Buffer.from('something');
  expect(isSignature(first.key, bytes, readOrMakeIdentity(file).sign(bytes))).toBe(true);
});

test('several processes that create the key at the same time get the same one', async () => {
  const file = next();
  const ran = await Promise.all([1, 2, 3, 4].map(() => synod(['identity', '--identity', file])));
  const where = `0 synod: your key is kept in ${file}\n`;
  expect(ran.map(({ status, stderr }) => `${status} ${stderr}`)).toEqual(new Array(4).fill(where));
  const text = `${keyText(readOrMakeIdentity(file).key)}\n`;
  expect(ran.map(({ stdout }) => stdout)).toEqual(new Array(4).fill(text));
  // Only the public key is printed.
  expect(readFileSync(file, 'utf8')).toContain('PRIVATE KEY');
  expect(text).not.toContain('PRIVATE');
});

test('a key that others may read is refused, with the chmod command to run', () => {
  const file = next();
  readOrMakeIdentity(file);
  chmodSync(file, 0o640);
  expect(problemOf(file)).toBe(`${file}: other users may read this secret key (mode 0640): chmod 600 ${file}`);
});

test('a file that is not a key is refused', () => {
  const file = next();
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, 'secret', { mode: 0o600 });
  expect(problemOf(file)).toBe(
    `${file}: not an Ed25519 private key in PEM; choose another file with --identity or SYNOD_IDENTITY`,
  );
  expect(readFileSync(file, 'utf8')).toBe('secret');
});

test('if the key cannot be created, the error says what to do', () => {
  const blocked = path.join(root, 'blocked');
  writeFileSync(blocked, '');
  const file = path.join(blocked, 'synod', 'identity.pem');
  expect(problemOf(file)).toBe(
    `${file}: cannot create your key there (ENOTDIR); choose another file with --identity or SYNOD_IDENTITY`,
  );
  expect(existsSync(file)).toBe(false);
});

test('the device key is stored where the XDG Base Directory Specification says, unless the user chooses a path', () => {
  expect(identityFile('', { XDG_DATA_HOME: '/data' })).toBe('/data/synod/identity.pem');
  const usual = path.join(homedir(), '.local/share/synod/identity.pem');
  expect([
    identityFile('', {}),
    identityFile('', { XDG_DATA_HOME: '' }),
    identityFile('', { XDG_DATA_HOME: 'here' }),
  ]).toEqual([usual, usual, usual]);
  expect(identityFile('', { SYNOD_IDENTITY: 'mine.pem', XDG_DATA_HOME: '/data' })).toBe('mine.pem');
  // A second person on the same machine gets a separate key file.
  expect(identityFile('bob', { XDG_DATA_HOME: '/data' })).toBe('/data/synod/identity-bob.pem');
  expect(identityFile('../é', { SYNOD_IDENTITY: 'mine.pem' })).toBe('mine-%2e%2e%2fé.pem');
});

test('a key made for an invitation is used only for that chat, even if its address or balancer key changes', () => {
  const file = path.join(root, 'linked.pem');
  const chat = (address: string, theirs: string) =>
    ({
      cluster: `team ${address}`,
      endpoints: [address],
      security: { connecting: () => ({ theirs }) },
    }) as unknown as KeyTarget;
  const keyIn = (one: KeyTarget) => readOrMakeIdentity(identityIn(one, file)).key;
  const shared = keyIn(chat('a', 'A'));
  const [first, retried, second] = ['one', 'one', 'two'].map((code) => {
    makeIdentityForLink(chat('a', 'A'), file, code);
    return keyIn(chat('a', 'A'));
  });
  expect([retried, new Set([shared, first, second].map(String)).size]).toEqual([first, 3]);
  expect([chat('b', 'B'), chat('c', 'A'), chat('c', 'C')].map(keyIn)).toEqual([shared, second, second]);
});
