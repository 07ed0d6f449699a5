/** What `synod run` does with a host's folder before it starts anything. */
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { targetOf } from '../../../../src/cli/chat/target';
import { configOf } from '../../../../src/cli/common/context';
import { fillHostFolder, keyFilesOf } from '../../../../src/cli/hosts/host-folders';
import { refuseWrongHost } from '../../../../src/cli/hosts/host-names';
import { setupOf } from '../../../../src/cli/hosts/recovery';
import { deploy } from '../../../../src/cli/install/deploy';
import { init } from '../../../../src/cli/install/init';
import { GatewayUser } from '../../../../src/cli/run/gateway-user';
import { homeOf } from '../../../../src/cli/run/host-parts';
import { readMailPassword, readPagerSecret } from '../../../../src/config/keys/channel-secrets';

// Fakes DNS: the name `a` resolves to this host, and the name `c` does not resolve.
jest.mock('node:dns/promises', () => ({
  lookup: async (name: string) => {
    if (name === 'c') throw new Error('ENOTFOUND');
    return [{ address: name === 'a' ? '127.0.1.1' : '192.0.2.99' }];
  },
}));

const root = mkdtempSync(path.join(os.tmpdir(), 'synod-hosts-'));
const at = (name: string) => path.join(root, name);
const configIn = (name: string) => configOf({ config: at(name) });
beforeAll(() => init({ hosts: 'a,b,c', url: 'https://chat.example.org', nick: 'ann', basePort: 7400, out: root }));
afterAll(() => rmSync(root, { recursive: true }));

test('the first start refuses a folder made for another host or for a host name that does not resolve, and later starts skip this DNS check', async () => {
  await refuseWrongHost(configIn('a'));
  await expect(refuseWrongHost(configIn('b'))).rejects.toThrow(
    'folder of b, but this host is a; use the folder a here',
  );
  await expect(refuseWrongHost(configIn('c'))).rejects.toThrow('folder of c, but this host cannot resolve that name');
  writeFileSync(at('c/server-3/owner.json'), '{}');
  await refuseWrongHost(configIn('c'));
});

test('a host behind NAT may start, although no configured name resolves to one of its interfaces', async () => {
  await init({ hosts: 'x,y,z', admin: 'A'.repeat(43), basePort: 7400, out: at('nat') });
  await refuseWrongHost(configIn('nat/y'));
});

test('a gateway has no preferred local balancer if it runs on a machine outside the cluster, or if the cluster has only one host', async () => {
  await init({ servers: 3, basePort: 7400, open: true, out: at('local') });
  expect([homeOf(configIn('.')), homeOf(configIn('local'))]).toEqual([undefined, undefined]);
});

test("the gateway's user gets private copies of its files, no key of a server or balancer, and a renewed certificate", () => {
  mkdirSync(at('copies'), { mode: 0o755 });
  process.env.RUNTIME_DIRECTORY = at('copies');
  writeFileSync(at('a/host.pem'), 'first');
  const user = new GatewayUser(os.userInfo().username);
  const flags = user.handOver(configIn('a'), { host: '::', port: 6667, tlsCert: at('a/host.pem') });
  const names = readdirSync(at('copies')).sort();
  expect(names).toEqual(['client.key', 'cluster.json', 'gateway.secret', 'public.json', 'this-host', 'tls.crt']);
  expect(homeOf(configOf(flags))).toEqual({ endpoint: 'tcp://a:7400', servers: [1] });
  for (const name of names) expect(statSync(at(`copies/${name}`)).mode & 0o777).toBe(0o600);
  expect(targetOf(flags).baseLink()).toBe(targetOf({ config: at('a') }).baseLink());
  writeFileSync(at('a/host.pem'), 'renewed');
  user.refresh();
  expect(readFileSync(flags.tlsCert ?? '', 'utf8')).toBe('renewed');
});

test("deploy refuses a mail password file that is missing or readable by others, and each host's folder gets a private copy of the file", async () => {
  await init({ hosts: 'x,y,z', admin: 'A'.repeat(43), basePort: 7400, out: at('mail') });
  const config = at('mail/cluster.json');
  const file = at('mail/keys/mail.password');
  const mail = { url: 'smtps://chat@mail.example.org', from: 'chat@example.org' };
  writeFileSync(config, JSON.stringify({ ...JSON.parse(readFileSync(config, 'utf8')), mail }));
  await expect(deploy([], { config })).rejects.toThrow('put the password for the mail server into it');
  writeFileSync(file, 'secret\n');
  chmodSync(file, 0o644);
  await expect(deploy([], { config })).rejects.toThrow('chmod 600');
  chmodSync(file, 0o600);
  await fillHostFolder(configIn('mail'), 'y');
  expect(readMailPassword(configIn('mail/y'))).toBe('secret');
});

test("deploy refuses a missing or exposed secret of a pager service, and the hosts, the gateway's user and the backup get the secrets", async () => {
  await init({ hosts: 'x,y,z', admin: 'A'.repeat(43), basePort: 7400, out: at('pagers') });
  const config = at('pagers/cluster.json');
  const file = at('pagers/keys/pushover.token');
  const pagers = { ntfy: { url: 'https://ntfy.example.org' }, pushover: {} };
  writeFileSync(config, JSON.stringify({ ...JSON.parse(readFileSync(config, 'utf8')), pagers }));
  await expect(deploy([], { config })).rejects.toThrow(
    `${file}: not found; put the secret for pagers.pushover into it`,
  );
  writeFileSync(file, '\n');
  await expect(deploy([], { config })).rejects.toThrow('does not contain exactly one word');
  writeFileSync(file, 'secret\n');
  chmodSync(file, 0o644);
  await expect(deploy([], { config })).rejects.toThrow('chmod 600');
  chmodSync(file, 0o600);
  expect(keyFilesOf(configIn('pagers'), 'y').filter((one) => one.endsWith('.token'))).toEqual([file]);
  expect(readPagerSecret(configIn('pagers'), 'ntfy')).toBe('');

  writeFileSync(at('pagers/keys/ntfy.token'), 'optional', { mode: 0o600 });
  await fillHostFolder(configIn('pagers'), 'y');
  process.env.RUNTIME_DIRECTORY = mkdtempSync(at('copies-'));
  const flags = new GatewayUser(os.userInfo().username).handOver(configIn('pagers/y'), { host: '::', port: 6667 });
  expect(readPagerSecret(configOf(flags), 'pushover')).toBe('secret');
  expect(readPagerSecret(configOf(flags), 'ntfy')).toBe('optional');
  const { keys } = JSON.parse(Buffer.from(setupOf(configIn('pagers/y'))).toString());
  expect(keys).toMatchObject({ 'pushover.token': 'secret\n', 'ntfy.token': 'optional' });
});
