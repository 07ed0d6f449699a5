/** A damaged key file is named as such, with the command that replaces it. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { checkKeyFiles, clientSecurity } from '../../../../src/cli/common/security';
import { init } from '../../../../src/cli/install/init';
import { type KeygenFlags, keygen } from '../../../../src/cli/maintain/keygen';
import { readMailPassword } from '../../../../src/config/keys/channel-secrets';
import { loadConfig } from '../../../../src/config/load';
import { z85, z85Decoded } from '../../../../src/lib/z85';

const out = mkdtempSync(path.join(os.tmpdir(), 'synod-keys-'));
const file = path.join(out, 'cluster.json');
const at = (name: string) => path.join(out, 'keys', name);

beforeAll(() => init({ url: 'https://chat.example.org', servers: 3, basePort: 7400, out }));
afterAll(() => rmSync(out, { recursive: true }));

function check(): void {
  checkKeyFiles(loadConfig(file));
  clientSecurity(loadConfig(file)).unfollow();
}

type Damage = (text: string) => string;
const truncated: Damage = (text) => text.slice(0, text.length / 2);

/** Flips a bit of the key at a path in the file, so that the file still parses. */
function flipped(...steps: string[]): Damage {
  return (text) => {
    const key = steps.reduce((value, step) => value[step], JSON.parse(text));
    return text.replace(key, () => z85(z85Decoded(key).map((byte, index) => (index === 9 ? byte ^ 1 : byte))));
  };
}

test.each<[string, string, Damage, KeygenFlags]>([
  ['server-2.key', 'is truncated', truncated, { for: 'server-2' }],
  ['server-2.key', 'has a wrong secret key', flipped('secretKey'), { for: 'server-2' }],
  ['server-2.key', 'has a wrong public key', flipped('publicKey'), { for: 'server-2' }],
  ['balancer.key', 'has a wrong secret key', flipped('secretKey'), { for: 'balancer' }],
  ['client.key', 'has a wrong secret key', flipped('secretKey'), { for: 'client' }],
  ['client.key', 'has a wrong key for the balancer', flipped('balancer', 'publicKey'), { addresses: true }],
  ['public.json', 'is truncated', truncated, { public: true }],
  ['public.json', 'has a wrong key for a server', flipped('keys', 'server-3'), { public: true }],
  ['public.json', 'has a wrong key for the clients', flipped('keys', 'client'), { public: true }],
  ['public.json', 'has a wrong holder', (text) => text.replace('"server-1"', '"server-5"'), { public: true }],
  ['public.json', 'has a wrong cluster', (text) => text.replace('chat.', 'chau.'), { public: true }],
])('if %s %s, it is called damaged, and the advised command replaces it', async (name, _, damage, flags) => {
  writeFileSync(at(name), damage(readFileSync(at(name), 'utf8')));
  const option = flags.for ? `--for ${flags.for}` : `--${Object.keys(flags)}`;
  expect(check).toThrow(new RegExp(`^${at(name)}: is damaged.*synod keygen.* ${option}$`));
  await keygen({ config: file, ...flags });
  check();
});

test.each<[string, Damage]>([
  ['is truncated', truncated],
  ['has a wrong digit', (text) => text.replace(/\d/, (digit) => String(Number(digit) ^ 1))],
])('if gateway.secret %s, it is called damaged', (_, damage) => {
  const intact = readFileSync(at('gateway.secret'), 'utf8');
  writeFileSync(at('gateway.secret'), damage(intact));
  expect(check).toThrow(/gateway\.secret:? is damaged.*; copy it from /);
  writeFileSync(at('gateway.secret'), intact);
});

test.each(['', '\0\0\0'])('a mail password of %j is called damaged, and is not sent to the mail server', (text) => {
  writeFileSync(at('mail.password'), text, { mode: 0o600 });
  const mail = { url: 'smtp://chat@mail.example.org', from: 'chat@example.org' };
  expect(() => readMailPassword({ keys: at(''), mail })).toThrow('mail.password: is empty or damaged');
});

test('public.json is not written anew in a folder that lacks a key', async () => {
  rmSync(at('server-3.key'));
  await expect(keygen({ config: file, public: true })).rejects.toThrow(
    'server-3.key: not found; run this in the folder',
  );
});
