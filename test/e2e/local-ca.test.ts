/** Tests the root certificate that `synod deploy` issues for Caddy's local CA: what a client that trusts it accepts and refuses. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { connect } from 'node:tls';
import { print } from '../../src/cli/common/context';
import { issueLocalRoot, localRootOf } from '../../src/cli/hosts/local-ca';
import type { ClusterConfig } from '../../src/config/schema';
import { attempt } from '../../src/lib/attempt';
import { freePorts } from '../support/harness/ports';
import { closeAll, startProgram, testWith } from '../support/harness/programs';
import { until } from '../support/harness/until';

jest.mock('../../src/cli/common/context', () => ({ print: jest.fn() }));

let folder = '';
const at = (name: string) => path.join(folder, name);
const config = () => ({ file: at('cluster.json'), certificates: 'local' }) as ClusterConfig;

beforeEach(() => {
  folder = mkdtempSync(path.join(tmpdir(), 'synod-ca-'));
  jest.mocked(print).mockClear();
});

afterEach(async () => {
  await closeAll();
  rmSync(folder, { recursive: true });
});

function rootFor(...names: string[]): string {
  issueLocalRoot(config(), names);
  return localRootOf(config()) as string;
}

/** Starts Caddy with the newest root certificate. @returns a function that returns `accepted`, or why a client refuses a site */
async function serve(...names: string[]) {
  const port = await freePorts(1);
  cpSync(at('tls'), at('caddy/pki/authorities/local'), { recursive: true });
  const options = 'admin off\nskip_install_trust\nauto_https disable_redirects\nservers {\nprotocols h1\n}';
  const sites = names.map((name) => `https://${name}:${port}`).join(', ');
  writeFileSync(at('Caddyfile'), `{\n${options}\n}\n${sites} {\nbind 127.0.0.1\ntls internal\n}\n`);
  const env = { ...process.env, XDG_DATA_HOME: folder, XDG_CONFIG_HOME: folder };
  startProgram('caddy', ['run', '--config', at('Caddyfile')], env);
  const verdictOn = async (servername: string, ca: string) => {
    const socket = connect({ host: '127.0.0.1', port, servername, ca });
    const refusal = await once(socket, 'secureConnect').catch((error) => error.message);
    socket.destroy();
    return socket.authorized ? 'accepted' : refusal;
  };
  const root = localRootOf(config()) as string;
  for (const name of names) await until(`${name} is served`, async () => (await verdictOn(name, root)) === 'accepted');
  return verdictOn;
}

testWith(
  ['caddy', 'openssl'],
  'a client that trusts the root certificate from before a host was added still accepts the old hosts, and refuses only the new one',
  async () => {
    const before = rootFor('chat.corp.internal', 'a.corp.internal');
    await serve('chat.corp.internal');
    await closeAll();
    rootFor('chat.corp.internal', 'a.corp.internal', 'd.corp.internal');
    expect(jest.mocked(print).mock.calls).toEqual([[expect.stringContaining('refuse d.corp.internal until')]]);
    const verdictOn = await serve('chat.corp.internal', 'a.corp.internal', 'd.corp.internal');
    expect(await verdictOn('chat.corp.internal', before)).toBe('accepted');
    expect(await verdictOn('a.corp.internal', before)).toBe('accepted');
    expect(await verdictOn('d.corp.internal', before)).toMatch(/permitted subtree|unspecified/i);
  },
);

testWith(
  ['openssl'],
  "the local CA keeps its root certificate when a host is removed, or when a host in a subdomain of the chat's name is added",
  async () => {
    const root = rootFor('chat.corp.internal', 'a.corp.internal', '10.0.0.2', 'fd00::3');
    expect(rootFor('d.chat.corp.internal', '10.0.0.2', 'fd00::3')).toBe(root);
    expect(print).not.toHaveBeenCalled();
  },
);

/** Signs a certificate with the root's key, as an attacker on a host could. @returns whether the certificate is valid */
function isValid(altName: string): boolean {
  const openssl = (words: string) => execFileSync('openssl', words.split(' '), { cwd: at('tls'), stdio: 'pipe' });
  writeFileSync(at('tls/site.cnf'), `subjectAltName = ${altName}\n`);
  openssl('req -new -newkey ed25519 -nodes -keyout site.key -subj /O=site -out site.csr');
  openssl('x509 -req -in site.csr -CA root.crt -CAkey root.key -set_serial 1 -extfile site.cnf -out site.crt');
  return attempt(() => openssl('verify -purpose sslserver -CAfile root.crt site.crt')) !== undefined;
}

testWith(['openssl'], "the local CA's key cannot sign for a name or an IP address that is not the chat's", async () => {
  const others = ['DNS:bank.example', 'DNS:git.corp.internal', 'IP:10.0.0.9', 'IP:fd00::9'];
  rootFor('chat.corp.internal');
  expect(['DNS:chat.corp.internal', ...others].filter(isValid)).toEqual(['DNS:chat.corp.internal']);
  rootFor('10.0.0.2', 'fd00::3');
  expect(['IP:10.0.0.2', 'IP:fd00::3', ...others].filter(isValid)).toEqual(['IP:10.0.0.2', 'IP:fd00::3']);
});

testWith(
  ['openssl'],
  'the local CA for a chat name without a dot can sign for a subdomain only if one of the hosts has such a name',
  async () => {
    const names = ['DNS:chat', 'DNS:a.chat'];
    rootFor('chat');
    expect(names.filter(isValid)).toEqual(['DNS:chat']);
    rootFor('chat', 'a.chat');
    expect(names.filter(isValid)).toEqual(names);
  },
);
