/** Tests key-based access with real processes: every port of a running cluster, key rotation, and wrong keys. */

import { chmodSync, copyFileSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import * as zmq from 'zeromq';
import { keyFileOf } from '../../src/config/keys/holders';
import { readKeyFile } from '../../src/config/keys/key-file';
import { changeLock, publicKeysFile, readPublicKeys } from '../../src/config/keys/public-keys';
import { loadConfig } from '../../src/config/load';
import { readMonitor } from '../../src/protocol/transport/connection';
import { type KeyPair, newKeyPair } from '../../src/protocol/transport/security';
import { Cluster, synod } from '../support/harness/cluster';
import { checkTranscripts, Load } from '../support/harness/load';
import { until } from '../support/harness/until';

jest.setTimeout(240_000);

let cluster: Cluster;
const thieves: zmq.Socket[] = [];
afterEach(async () => {
  for (const socket of thieves.splice(0)) socket.close();
  await cluster.stop();
});

/** Connects a socket. @returns `handshake` on success, or the name of the error */
async function outcomeOf(socket: zmq.Dealer | zmq.Request | zmq.Subscriber, address: string): Promise<string> {
  const outcome = new Promise<string>((resolve) => {
    void readMonitor(socket, (type) => {
      if (type.startsWith('handshake')) resolve(type);
    });
  });
  socket.connect(address);
  const type = await outcome;
  socket.close();
  return type;
}

/** Each port, with its socket type, its owner and the role that may connect. */
function portsOf(file: string) {
  const {
    balancers: [balancer],
    servers,
  } = loadConfig(file);
  return [
    { name: "the balancer's ROUTER for clients", address: balancer.clients, of: 'balancer', admits: 'client' },
    { name: "the balancer's ROUTER for servers", address: balancer.servers, of: 'balancer', admits: 'server-1' },
    ...servers.flatMap(({ id, pub, rep }) => [
      { name: `PUB of server ${id}`, address: pub, of: `server-${id}`, admits: 'server-1', kind: zmq.Subscriber },
      { name: `REP of server ${id}`, address: rep, of: `server-${id}`, admits: 'server-1', kind: zmq.Request },
    ]),
  ].map((port) => ({ kind: zmq.Dealer, ...port }));
}

test('each port accepts only the keys of its role, and no unencrypted connection', async () => {
  cluster = await Cluster.start();
  const config = loadConfig(cluster.config);
  const known = readPublicKeys(config);
  const holders = ['balancer', 'server-1', 'server-2', 'client'];
  for (const { name, address, of, admits, kind } of portsOf(cluster.config)) {
    const theirs = known.get(of) ?? '';
    const comeAs = ({ publicKey, secretKey }: KeyPair, expected = theirs) =>
      outcomeOf(
        new kind({
          linger: 0,
          curvePublicKey: publicKey,
          curveSecretKey: secretKey,
          curveServerKey: expected,
        }),
        address,
      );
    const admitted = [];
    for (const holder of holders) {
      const outcome = await comeAs(readKeyFile(keyFileOf(config, holder)));
      if (outcome === 'handshake') admitted.push(holder);
      else expect([name, holder, outcome]).toEqual([name, holder, 'handshake:error:auth']);
    }
    expect([name, admitted]).toEqual([name, admits === 'client' ? ['client'] : ['server-1', 'server-2']]);
    expect([name, await comeAs(newKeyPair())]).toEqual([name, 'handshake:error:auth']);
    const misled = await comeAs(readKeyFile(keyFileOf(config, admits)), newKeyPair().publicKey);
    expect([name, misled]).toEqual([name, expect.stringMatching(/^handshake:error/)]);
    const clear = await outcomeOf(new kind({ linger: 0 }), address);
    expect([name, clear]).toEqual([name, expect.stringMatching(/^handshake:error/)]);
  }
  const client = cluster.client('still');
  await client.joined();
  expect(await client.end()).toBe(0);
});

test('the key of a server, and then of the balancer, is replaced under load, and nothing is lost', async () => {
  cluster = await Cluster.start();
  const load = await Load.start(cluster);
  await load.acks(50);
  const before = secretsIn(cluster);
  const replace = async (holder: string) => {
    const { status, stdout } = await synod(['keygen', '--config', cluster.config, '--for', holder]);
    expect(status).toBe(0);
    expect(stdout).toContain(`restart ${holder}`);
  };
  await replace('server-2');
  await load.acks(50);
  await cluster.signal('server 2', 'SIGTERM');
  cluster.startServer(2);
  await load.acks(50);
  await cluster.until(
    ({ servers }) => servers.every(({ state }) => state === 'leader' || state === 'follower'),
    'all vote',
  );
  // With server 3 down, a majority needs server 2 and its new key.
  await cluster.signal('server 3', 'SIGKILL');
  await load.acks(50);
  cluster.startServer(3);
  await cluster.untilServing();
  await replace('balancer');
  await cluster.signal('balancer', 'SIGTERM');
  cluster.startBalancer();
  await load.acks(50);
  await load.stop();
  checkTranscripts(load.clients);
  await cluster.untilEqual();
  for (const secret of [...before, ...secretsIn(cluster)]) expect(cluster.showLogs()).not.toContain(secret);
});

test('a server whose key was replaced logs that it needs a restart, and rejoins after one', async () => {
  cluster = await Cluster.start();
  await synod(['keygen', '--config', cluster.config, '--for', 'server-1']);
  const { keys } = loadConfig(cluster.config);
  await cluster.untilLogged(
    'server 1',
    /server-1\.key: not the key that public\.json has for server-1; .* restart this process/,
  );
  await cluster.signal('server 1', 'SIGTERM');
  cluster.startServer(1);
  await cluster.untilEqual();
  // A server must refuse to start if its key differs from the one that public.json lists for it.
  await cluster.signal('server 1', 'SIGTERM');
  copyFileSync(path.join(keys, 'server-2.key'), path.join(keys, 'server-1.key'));
  const { status, stderr } = await synod(['server', '--config', cluster.config, '--id', '1']);
  expect([status, stderr]).toEqual([
    78,
    expect.stringMatching(/^synod: .*server-1\.key: not the key that public\.json has/),
  ]);
});

test('a client with a replaced key, or with no key, gets an error that says so', async () => {
  cluster = await Cluster.start();
  const config = loadConfig(cluster.config);
  const again = await synod(['keygen', '--config', cluster.config]);
  expect([again.status, again.stdout]).toEqual([0, `synod-3 already has its keys, in ${config.keys}\n`]);
  const key = path.join(cluster.folder, 'alice.key');
  copyFileSync(keyFileOf(config, 'client'), key);
  const chat = (...flags: string[]) => synod(['chat', '--plain', '--connect-timeout', '4', ...flags], 'hello\n');
  expect((await chat('--key', key, '--nick', 'alice')).status).toBe(0);
  expect((await synod(['keygen', '--config', cluster.config, '--for', 'client'])).status).toBe(0);
  await cluster.untilLogged('balancer', /the keys in .* have changed/);
  const refused = await chat('--key', key, '--nick', 'alice');
  const expected = `${config.balancers[0].clients} does not admit this client's key: is it among the cluster's allowed keys?`;
  expect([refused.status, refused.stderr]).toEqual([69, `synod: no server reachable: ${expected}\n`]);
  expect((await chat('--config', cluster.config)).status).toBe(0);
});

test('replacing a key closes only the connections that use it', async () => {
  cluster = await Cluster.start();
  const config = loadConfig(cluster.config);
  const keygen = (...flags: string[]) => synod(['keygen', '--config', cluster.config, ...flags]);
  const key = path.join(cluster.folder, 'alice.key');
  copyFileSync(keyFileOf(config, 'client'), key);
  const alice = cluster.client('alice', '--key', key);
  await alice.joined();
  expect((await keygen('--for', 'client')).status).toBe(0);
  const expected = `${config.balancers[0].clients} does not admit this client's key: is it among the cluster's allowed keys?`;
  await alice.until(({ type, reason }) => type === 'status' && reason === expected, 'that it is not let in');
  const bob = cluster.client('bob');
  bob.post('still-here', 'still here');
  await bob.allAcked();
  // An attacker connects to all ports of server 1 with the key of server 2.
  const theirs = readPublicKeys(config).get('server-1');
  const { publicKey, secretKey } = readKeyFile(keyFileOf(config, 'server-2'));
  const thief = { linger: 0, curvePublicKey: publicKey, curveSecretKey: secretKey, curveServerKey: theirs ?? null };
  const events: string[][] = [];
  for (const socket of [new zmq.Subscriber(thief), new zmq.Request(thief)]) {
    const seen: string[] = [];
    events.push(seen);
    void readMonitor(socket, (type) => seen.push(type));
    thieves.push(socket);
    socket.connect(config.servers[0]?.[socket instanceof zmq.Subscriber ? 'pub' : 'rep'] ?? '');
  }
  await until('it is in', () => events.every((seen) => seen.includes('handshake')));
  expect((await keygen('--for', 'server-2')).status).toBe(0);
  await until('it is out', () => events.every((seen) => seen.includes('handshake:error:auth'))).catch(
    (error: Error) => {
      throw new Error(`${error.message}: ${JSON.stringify(events)}\n${cluster?.showLogs()}`);
    },
  );
  for (const seen of events) expect(seen.filter((type) => type === 'handshake')).toHaveLength(1);
  await cluster.signal('server 2', 'SIGTERM');
  cluster.startServer(2);
  await cluster.untilEqual();
  bob.post('here-still', 'here still');
  await bob.allAcked();
  expect(await bob.end()).toBe(0);
});

test('nothing starts if its keys are missing or readable by other users', async () => {
  cluster = await Cluster.create();
  const config = loadConfig(cluster.config);
  const { keys } = config;
  const commands = [['balancer'], ['server', '--id', '1'], ['chat', '--plain'], ['status'], ['history']];
  const results = () => Promise.all(commands.map((command) => synod([...command, '--config', cluster.config])));
  for (const name of ['balancer', 'server-1', 'client']) chmodSync(path.join(keys, `${name}.key`), 0o644);
  for (const { status, stderr } of await results()) {
    expect([status, stderr]).toEqual([
      78,
      expect.stringMatching(/^synod: .*\.key: .*mode 0644\): chmod 600 \/.*\.key\n$/),
    ]);
  }
  rmSync(keys, { recursive: true });
  const expected = `synod: ${publicKeysFile(config)}: not found; create the keys with: npx synod keygen --config ${cluster.config}\n`;
  for (const { status, stderr } of await results()) expect([status, stderr]).toEqual([78, expected]);
});

test('a server that starts during a change of its key waits for the new list of public keys', async () => {
  cluster = await Cluster.create({ supervised: true });
  const config = loadConfig(cluster.config);
  const list = readFileSync(publicKeysFile(config), 'utf8');
  expect((await synod(['keygen', '--config', cluster.config, '--for', 'server-2'])).status).toBe(0);
  const changed = readFileSync(publicKeysFile(config), 'utf8');
  // `synod keygen` writes the new key file first, and public.json second. Recreate the state between these two writes.
  writeFileSync(publicKeysFile(config), list);
  writeFileSync(changeLock(config), '1');
  cluster.startAll();
  await cluster.untilLogged('server 1', /started/);
  await new Promise((resolve) => setTimeout(resolve, 500));
  // Written atomically, because the server polls the file.
  writeFileSync(`${publicKeysFile(config)}.next`, changed, { mode: 0o644 });
  renameSync(`${publicKeysFile(config)}.next`, publicKeysFile(config));
  rmSync(changeLock(config));
  await cluster.untilLogged('server 2', /started/);
  expect(cluster.logs.get('server 2')).not.toMatch(/not the key/);
  await cluster.untilServing();
});

test('a client without a key is told what it needs', async () => {
  cluster = await Cluster.create();
  const {
    balancers: [balancer],
  } = loadConfig(cluster.config);
  const bare = await synod(['chat', '--plain', '--connect', balancer.clients]);
  expect([bare.status, bare.stderr]).toEqual([
    2,
    expect.stringMatching(/^synod: --connect .*: add .* --key FILE, .*\n$/),
  ]);
  const wrong = await synod(['chat', '--plain', '--key', keyFileOf(loadConfig(cluster.config), 'server-1')]);
  expect([wrong.status, wrong.stderr]).toEqual([
    78,
    expect.stringMatching(/found the key of server-1; a client's key is needed, such as client.key\n$/),
  ]);
});

test('synod status queries only the processes that it has a key for, and says which it skipped', async () => {
  cluster = await Cluster.create();
  const { keys } = loadConfig(cluster.config);
  const status = () => synod(['status', '--config', cluster.config]);
  for (const name of ['balancer', 'server-1', 'server-3', 'client']) rmSync(path.join(keys, `${name}.key`));
  const onServer = await status();
  expect([onServer.status, onServer.stdout]).toEqual([
    69,
    expect.stringContaining('balancer not queried, because no client key'),
  ]);
  expect((await synod(['keygen', '--config', cluster.config, '--for', 'client'])).status).toBe(0);
  rmSync(path.join(keys, 'server-2.key'));
  const atHome = await status();
  expect([atHome.status, atHome.stdout]).toEqual([
    69,
    expect.stringContaining('the servers were not queried, because no server key'),
  ]);
  rmSync(path.join(keys, 'client.key'));
  const nowhere = await status();
  expect([nowhere.status, nowhere.stderr]).toEqual([
    78,
    expect.stringMatching(/^synod: .*keys: found no key of a server.*\n$/),
  ]);
});

test('an address that is not for clients is a usage error', async () => {
  cluster = await Cluster.create();
  const config = loadConfig(cluster.config);
  const flags = ['chat', '--plain', '--config', cluster.config];
  for (const address of [config.balancers[0].servers, config.servers[0]?.pub ?? '']) {
    const { status, stderr } = await synod([...flags, '--connect', address]);
    expect([status, stderr]).toEqual([
      2,
      expect.stringMatching(/that port is only for servers; clients connect to tcp:.*\n$/),
    ]);
  }
});

function secretsIn({ config }: Cluster): readonly string[] {
  const loaded = loadConfig(config);
  const holders = ['balancer', 'server-1', 'server-2', 'server-3', 'client'];
  return holders.map((holder) => JSON.parse(readFileSync(keyFileOf(loaded, holder), 'utf8')).secretKey as string);
}
