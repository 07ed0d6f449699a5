/** Tests that the files which people save with an editor may have a byte order mark or CRLF, and must be UTF-8. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { forgetMemberChanges } from '../../../src/cli/data/backup';
import { checkOwnCertificate } from '../../../src/cli/hosts/certificates';
import { belongsHere } from '../../../src/cli/hosts/host-folders';
import { setupOf } from '../../../src/cli/hosts/recovery';
import { init } from '../../../src/cli/install/init';
import { Shell } from '../../../src/cli/install/ssh';
import { readMailPassword, readPagerSecret } from '../../../src/config/keys/channel-secrets';
import { readGatewaySecret } from '../../../src/config/keys/gateway-secret';
import { readOrMakeIdentity } from '../../../src/config/keys/identity';
import { readKeyFile } from '../../../src/config/keys/key-file';
import { readPublicKeys } from '../../../src/config/keys/public-keys';
import { formatRecovery, readRecovery } from '../../../src/config/keys/recovery-file';
import { loadConfig } from '../../../src/config/load';
import type { ClusterConfig } from '../../../src/config/schema';
import { readTls } from '../../../src/gateway/net/tls';
import { testWith } from '../../support/harness/programs';

const out = mkdtempSync(path.join(os.tmpdir(), 'synod-user-files-'));
const at = (name: string) => path.join(out, name);
const write = (name: string, content: string | Buffer) => writeFileSync(at(name), content, { mode: 0o600 });
let config: ClusterConfig;

beforeAll(async () => {
  await init({ url: 'https://chat.example.org', servers: 3, basePort: 7400, out });
  const mail = { url: 'smtps://synod@mail.example.org', from: 'chat@example.org' };
  write('cluster.json', JSON.stringify({ ...JSON.parse(readFileSync(at('cluster.json'), 'utf8')), mail }, null, 2));
  config = loadConfig(at('cluster.json'));
  write('keys/mail.password', 'pässword\n');
  write('keys/pushover.token', 'secret\n');
  const keys = [{ identity: 'AGE-SECRET-KEY-1ABC', createdMs: 1000 }];
  write('recovery.key', formatRecovery({ file: '', to: 's3://bucket/chat', keys, settings: { AWS_REGION: 'eu' } }));
  write('this-host', 'a.example.org\n');
  write('logins.json', '{\n"a.example.org": "admin"\n}\n');
  readOrMakeIdentity(at('identity'));
});
afterAll(() => rmSync(out, { recursive: true }));

/** Returns what `read` gives while the file has another form, and then puts the file back. */
async function readAs(name: string, change: (text: string) => string | Buffer, read: () => unknown): Promise<unknown> {
  const clean = readFileSync(at(name), 'utf8');
  write(name, change(clean));
  try {
    return await read();
  } finally {
    write(name, clean);
  }
}

const unchanged = (text: string) => text;
const withMark = (text: string) => `\ufeff${text}`;
const withCrlf = (text: string) => text.replaceAll('\n', '\r\n');
const asUtf16 = (text: string) => Buffer.from(withMark(text), 'utf16le');
const notUtf8 = (name: string) => `${at(name)}: is not UTF-8 text; save it as UTF-8`;

describe.each<[string, string, () => unknown]>([
  ['the configuration', 'cluster.json', () => loadConfig(config.file)],
  ['the configuration that a restore rewrites', 'cluster.json', () => forgetMemberChanges(config)],
  ['the configuration that a backup includes', 'cluster.json', () => setupOf(config)],
  ['a key file', 'keys/client.key', () => readKeyFile(at('keys/client.key'))],
  ['the list of public keys', 'keys/public.json', () => readPublicKeys(config)],
  ['the gateway secret', 'keys/gateway.secret', () => readGatewaySecret(at('keys/gateway.secret'))],
  ['the mail password', 'keys/mail.password', () => readMailPassword(config)],
  ["a pager service's secret", 'keys/pushover.token', () => readPagerSecret(config, 'pushover')],
  ['a recovery file', 'recovery.key', () => readRecovery(at('recovery.key'))],
  ["a person's key", 'identity', () => readOrMakeIdentity(at('identity')).key],
  ["the host's name", 'this-host', () => belongsHere(config)('tcp://a.example.org:7400')],
  ['the list of SSH users', 'logins.json', () => new Shell(config, 'a.example.org').user],
])('%s', (_, name, read) => {
  test.each([
    ['a byte order mark', withMark],
    ['CRLF', withCrlf],
  ])('gives the same result with %s', async (_, change) => {
    expect(await readAs(name, change, read)).toEqual(await readAs(name, unchanged, read));
  });

  test('is refused in UTF-16, with its name and the cause', async () => {
    await expect(readAs(name, asUtf16, read)).rejects.toThrow(notUtf8(name));
  });
});

test('a backup refuses a secret in UTF-16, instead of storing a garbled copy', async () => {
  const name = 'keys/mail.password';
  await expect(readAs(name, asUtf16, () => setupOf(config))).rejects.toThrow(notUtf8(name));
});

testWith(['openssl'], 'a certificate and its key may have a byte order mark and CRLF, but not be UTF-16', async () => {
  const files = { cert: at('tls/cert.pem'), key: at('tls/key.pem') };
  const request = 'req -x509 -newkey ed25519 -nodes -subj /CN=chat -addext subjectAltName=DNS:chat.example.org';
  mkdirSync(at('tls'), { recursive: true });
  execFileSync('openssl', [...request.split(' '), '-out', files.cert, '-keyout', files.key], { stdio: 'ignore' });
  for (const name of ['tls/cert.pem', 'tls/key.pem']) {
    for (const read of [() => readTls(files), () => checkOwnCertificate(config, ['chat.example.org'])]) {
      await readAs(name, (text) => withMark(withCrlf(text)), read);
      await expect(readAs(name, asUtf16, read)).rejects.toThrow(notUtf8(name));
    }
  }
});
