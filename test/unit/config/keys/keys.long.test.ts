import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { updateHostFolders } from '../../../../src/cli/hosts/host-folders';
import { init } from '../../../../src/cli/install/init';
import { makeKeyFor, makeKeys, removeKeyOf, updateAddresses } from '../../../../src/config/keys/generate';
import { BALANCER, CLIENT, isAdmitted, keyFileOf, neededBy, roleOf } from '../../../../src/config/keys/holders';
import { pairOf, readKeyFile } from '../../../../src/config/keys/key-file';
import { Keyring } from '../../../../src/config/keys/keyring';
import { publicKeysFile, readPublicKeys } from '../../../../src/config/keys/public-keys';
import { forbiddenFor } from '../../../../src/config/keys/text-file';
import { loadConfig } from '../../../../src/config/load';
import type { ClusterConfig } from '../../../../src/config/schema';
import { newKeyPair } from '../../../../src/protocol/transport/security';
import { until } from '../../../support/harness/until';

const root = mkdtempSync(path.join(os.tmpdir(), 'synod-keys-'));
afterAll(() => rmSync(root, { recursive: true }));

let made = 0;
let config: ClusterConfig;
// Each test gets a copy of one initialized cluster, because `init` is slow: it syncs the disk many times.
const original = path.join(root, 'original');
beforeAll(() => init({ servers: 3, basePort: 40_000, out: original }));
beforeEach(() => {
  made += 1;
  const out = path.join(root, `cluster-${made}`);
  cpSync(original, out, { recursive: true });
  config = loadConfig(path.join(out, 'cluster.json'));
});

const HOLDERS = ['balancer', 'server-1', 'server-2', 'server-3', 'client'];

function change(file: string, from: string | RegExp, to: string): void {
  const text = readFileSync(file, 'utf8');
  const changed = text.replace(from, to);
  expect(changed).not.toBe(text);
  writeFileSync(file, changed);
}

/** Lets the keyring watch the list of keys without its timer. Returns a function that triggers one check and waits for it. */
function follow(keyring: Keyring, told: string[]): () => Promise<void> {
  const every = jest.spyOn(globalThis, 'setInterval');
  keyring.follow({ info: (text) => told.push(text), warn: (text) => told.push(text) });
  const check = every.mock.lastCall?.[0] as () => void;
  every.mockRestore();
  keyring.unfollow();
  return async () => {
    const before = Reflect.get(keyring, 'lastRead');
    check();
    await until('the list is read', () => Reflect.get(keyring, 'lastRead') !== before);
  };
}

function folderInPlaceOf(file: string): void {
  rmSync(file);
  mkdirSync(file);
}

describe('synod init', () => {
  it('creates a key pair for each key holder, and secret keys that only their owner can read', () => {
    const known = readPublicKeys(config);
    expect([...known.keys()]).toEqual(HOLDERS);
    expect(new Set(known.values()).size).toBe(HOLDERS.length);
    // Checks the original cluster instead of this test's copy, because Node 24 does not preserve a folder's permissions when it copies it.
    expect(statSync(loadConfig(path.join(original, 'cluster.json')).keys).mode & 0o777).toBe(0o700);
    expect(readdirSync(config.keys).sort()).toEqual(
      [...HOLDERS.map((holder) => `${holder}.key`), 'gateway.secret', 'public.json'].sort(),
    );
    for (const holder of HOLDERS) {
      const file = keyFileOf(config, holder);
      expect(statSync(file).mode & 0o777).toBe(0o600);
      expect(readKeyFile(file)).toMatchObject({ cluster: 'synod-3', holder, publicKey: known.get(holder) });
    }
  });

  it('tells clients the address and the key of the balancer', () => {
    expect(readKeyFile(keyFileOf(config, CLIENT)).balancer).toEqual({
      address: 'tcp://127.0.0.1:40000',
      publicKey: readPublicKeys(config).get(BALANCER),
    });
    expect(readKeyFile(keyFileOf(config, BALANCER)).balancer).toBeUndefined();
  });
});

describe('synod keygen', () => {
  it.each([
    ['', 'keys'],
    [', in folders that are not there either', 'a/b/c/keys'],
  ])('creates all keys once, however many processes ask at the same time%s', async (_, folder) => {
    rmSync(config.keys, { recursive: true });
    config = { ...config, keys: path.join(path.dirname(config.file), folder) };
    const made = await Promise.all(Array.from({ length: 8 }, () => makeKeys(config)));
    expect(made.filter(Boolean)).toHaveLength(1);
    const known = readPublicKeys(config);
    for (const holder of HOLDERS) expect(readKeyFile(keyFileOf(config, holder)).publicKey).toBe(known.get(holder));
    expect(readdirSync(path.dirname(config.keys)).filter((name) => name.startsWith('keys'))).toEqual(['keys']);
  });

  it('leaves existing keys alone', async () => {
    const before = readFileSync(publicKeysFile(config), 'utf8');
    expect(await makeKeys(config)).toBe(false);
    expect(readFileSync(publicKeysFile(config), 'utf8')).toBe(before);
  });

  it('refuses to run on a host that has a key but no public.json, and advises copying that file', async () => {
    rmSync(publicKeysFile(config));
    await expect(makeKeys(config)).rejects.toThrow(/keys: has no public\.json; copy it from another host/);
  });

  it('creates a new key for a server, and leaves the others as they are', async () => {
    const before = readPublicKeys(config);
    const old = readKeyFile(keyFileOf(config, 'server-2'));
    await makeKeyFor(config, 'server-2');
    const now = readPublicKeys(config);
    const differing = HOLDERS.filter((holder) => now.get(holder) !== before.get(holder));
    expect(differing).toEqual(['server-2']);
    const { publicKey, secretKey } = readKeyFile(keyFileOf(config, 'server-2'));
    expect(publicKey).toBe(now.get('server-2'));
    expect(secretKey).not.toBe(old.secretKey);
    expect(statSync(keyFileOf(config, 'server-2')).mode & 0o777).toBe(0o600);
  });

  it("writes the address of another balancer into a client's key file, and keeps its key", async () => {
    const file = keyFileOf(config, CLIENT);
    const before = readKeyFile(file);
    const added = { id: 2, clients: 'tcp://node2:1', servers: 'tcp://node2:2' };
    await updateAddresses({ ...config, balancers: [...config.balancers, added] });
    expect(readKeyFile(file)).toEqual({ ...before, balancer: { ...before.balancer, others: [added.clients] } });
  });

  it("writes a new balancer's key into the clients' key file on this host", async () => {
    await makeKeyFor(config, BALANCER);
    expect(readKeyFile(keyFileOf(config, CLIENT)).balancer?.publicKey).toBe(readPublicKeys(config).get(BALANCER));
  });

  it('revokes the old client key when it creates a new one', async () => {
    const { publicKey } = readKeyFile(keyFileOf(config, CLIENT));
    const own = pairOf(readKeyFile(keyFileOf(config, BALANCER)));
    expect(new Keyring(config, readPublicKeys(config), { clients: own }).admits('clients', publicKey)).toBe(true);
    await makeKeyFor(config, CLIENT);
    expect(new Keyring(config, readPublicKeys(config), { clients: own }).admits('clients', publicKey)).toBe(false);
  });

  it.each([
    ['an unknown role', 'friend'],
    ['an unknown server', 'server-4'],
    ['a name with path traversal', 'client-../../evil'],
    ['an individual client', 'client-alice'],
  ])('creates no key for %s', async (_, holder) => {
    await expect(makeKeyFor(config, holder)).rejects.toThrow(/allowed: balancer, server-N or client/);
  });

  it('loses no key if several are created at the same time', async () => {
    const before = readPublicKeys(config);
    const made = await Promise.allSettled(HOLDERS.map((name) => makeKeyFor(config, name)));
    const done = HOLDERS.filter((_, index) => made[index]?.status === 'fulfilled');
    expect(done.length).toBeGreaterThan(0);
    const now = readPublicKeys(config);
    expect(HOLDERS.filter((holder) => now.get(holder) !== before.get(holder))).toEqual(done);
    for (const holder of HOLDERS) expect(readKeyFile(keyFileOf(config, holder)).publicKey).toBe(now.get(holder));
    for (const one of made) {
      if (one.status === 'rejected')
        expect(String(one.reason)).toMatch(/changing: another process is changing the keys/);
    }
    await makeKeyFor(config, CLIENT);
  });

  it('does not remove keys that the cluster needs', async () => {
    for (const holder of ['server-1', BALANCER, CLIENT, 'server-9']) {
      await expect(removeKeyOf(config, holder)).rejects.toThrow(
        `cannot remove ${holder}; only the keys of servers that have left`,
      );
    }
  });
});

describe('a key file is refused', () => {
  const file = () => keyFileOf(config, 'server-1');

  it.each([0o644, 0o640, 0o604, 0o660, 0o620, 0o601])('if other users may read or change it (mode %o)', (mode) => {
    chmodSync(file(), mode);
    const expected = `server-1.key: other users may read this secret key (mode 0${mode.toString(8)}): chmod 600 ${file()}`;
    expect(() => readKeyFile(file())).toThrow(expected);
    chmodSync(file(), 0o600);
    expect(readKeyFile(file()).holder).toBe('server-1');
  });

  it.each([
    ['that is missing', () => rmSync(file()), /not found; .* synod keygen --for server-1$/],
    ['that is empty', () => writeFileSync(file(), ''), /not a key file written by synod keygen; /],
    ['that is a folder', () => folderInPlaceOf(file()), /cannot be read \(EISDIR\)/],
    [
      'with half a key in it',
      () => change(file(), /("secretKey": ").{10}/, '$1'),
      /not a key file .*: see secretKey; /,
    ],
    ['with an unknown field', () => change(file(), '{', '{ "more": 1,'), /not a key file/],
    ['of an unknown holder', () => change(file(), 'server-1', 'mallory'), /not a key file .*: see holder; /],
  ])('with a one-line error, for a file %s', (_, damage, expected) => {
    damage();
    let message = '';
    try {
      readKeyFile(file());
    } catch (error) {
      message = (error as Error).message;
    }
    expect(message).toMatch(expected);
    expect(message).not.toContain('\n');
  });

  it('with an error that does not quote the secret', () => {
    const { secretKey } = readKeyFile(file());
    change(file(), '"cluster"', '"Cluster"');
    expect(() => readKeyFile(file())).toThrow(
      expect.objectContaining({ message: expect.not.stringContaining(secretKey) }),
    );
  });
});

test.each([
  ['owned by root and used by another user: the group may read it too', 0, 1000, 0o037],
  ['owned and used by root: only root may read it', 0, 0, 0o077],
  ['owned and used by an ordinary user: only that user may read it', 1000, 1000, 0o077],
  ['owned by one ordinary user and used by another: only the owner may read it', 1001, 1000, 0o077],
])(
  'only its owner may read a secret key file, except that root may share a key with a group (%s)',
  (_, owner, reader, bits) => {
    expect(forbiddenFor(owner, reader).bits).toBe(bits);
  },
);

test('the list of public keys is accepted in a world-writable folder with the sticky bit, but not if the file itself is group-writable', () => {
  chmodSync(config.keys, 0o1777);
  expect(readPublicKeys(config).size).toBe(HOLDERS.length);
  chmodSync(publicKeysFile(config), 0o664);
  expect(() => readPublicKeys(config)).toThrow(`chmod go-w ${publicKeysFile(config)}`);
});

describe('a list of public keys is refused', () => {
  const list = () => publicKeysFile(config);

  it.each([
    ['that is missing', () => rmSync(list()), /not found; create the keys with: npx synod keygen --config /],
    [
      'of another cluster',
      () => change(list(), '"synod-3"', '"other"'),
      /the keys of cluster other, but .* is for synod-3/,
    ],
    [
      'without a server',
      () => change(list(), /"server-3": .*\n/, ''),
      /server-3 has no key; create one with: npx synod keygen --config .* --for server-3/,
    ],
    ['with an unknown role', () => change(list(), '"client"', '"admin"'), /found admin, allowed: balancer, server-N/],
    [
      'with no key',
      () => change(list(), /("client": ").*"/, '$1none"'),
      /not a list of public keys .*: see keys.client/,
    ],
  ])('with an explanation, for a list %s', (_, damage, expected) => {
    // Beside the key files, some of these lists would be recognised as damaged (damage.test.ts).
    for (const holder of HOLDERS) rmSync(keyFileOf(config, holder));
    damage();
    expect(() => readPublicKeys(config)).toThrow(expected);
  });

  it('by the servers if it lacks the key of one server, although clients and the balancer still accept it', () => {
    change(list(), /"server-3": .*\n/, '');
    expect(() => readPublicKeys(config, neededBy(config, 'server-1'))).toThrow('server-3 has no key');
    for (const holder of [BALANCER, CLIENT]) expect(readPublicKeys(config, neededBy(config, holder)).size).toBe(4);
    change(list(), /"balancer": .*\n/, '');
    expect(() => readPublicKeys(config, neededBy(config, CLIENT))).toThrow('balancer has no key');
  });

  it.each([0o666, 0o664, 0o646])('if other users may change it (mode %o)', (mode) => {
    chmodSync(list(), mode);
    expect(() => readPublicKeys(config)).toThrow(`chmod go-w ${list()}`);
    chmodSync(list(), 0o644);
    chmodSync(config.keys, 0o777);
    expect(() => readPublicKeys(config)).toThrow(`chmod go-w ${config.keys}`);
  });

  it('if two holders have the same key', () => {
    const { publicKey } = readKeyFile(keyFileOf(config, 'server-1'));
    change(list(), /("client": ").*"/, `$1${publicKey.replaceAll('$', '$$$$')}"`);
    expect(() => readPublicKeys(config)).toThrow('client has the same key as another holder');
  });
});

describe('a keyring', () => {
  it('admits servers on the server ports, clients on the client ports, and nobody else', () => {
    const known = readPublicKeys(config);
    const keyring = new Keyring(config, readPublicKeys(config), { clients: newKeyPair() });
    const admitted = (domain: string) => HOLDERS.filter((holder) => keyring.admits(domain, known.get(holder) ?? ''));
    expect(admitted('servers')).toEqual(['server-1', 'server-2', 'server-3']);
    expect(admitted('clients')).toEqual(['client']);
    for (const other of ['', 'server', 'constructor', '__proto__']) expect(admitted(other)).toEqual([]);
    expect(keyring.admits('servers', newKeyPair().publicKey)).toBe(false);
    expect(keyring.admits('servers', '')).toBe(false);
  });

  it('expects each address to present the key of the server or balancer that listens there', () => {
    const known = readPublicKeys(config);
    const own = newKeyPair();
    const keyring = new Keyring(config, readPublicKeys(config), { servers: own, clients: own });
    for (const { id, pub, rep } of config.servers) {
      for (const address of [pub, rep])
        expect(keyring.connecting(address)).toEqual({ own, theirs: known.get(`server-${id}`) });
    }
    for (const address of config.balancers.flatMap(({ clients, servers }) => [clients, servers])) {
      expect(keyring.connecting(address)).toEqual({ own, theirs: known.get('balancer') });
    }
    expect(keyring.binding(config.balancers[0].clients).domain).toBe('clients');
    expect(keyring.binding(config.balancers[0].servers).domain).toBe('servers');
  });

  it('notices that the key list changed between loading it and the first poll', async () => {
    const keyring = new Keyring(config, readPublicKeys(config), { clients: newKeyPair() });
    await makeKeyFor(config, 'server-2');
    const told: string[] = [];
    const changed = new Promise((resolve) => keyring.onChange(resolve));
    keyring.follow({ info: (text) => told.push(text), warn: (text) => told.push(text) });
    try {
      expect(await changed).toEqual(['servers']);
      expect(told).toEqual([expect.stringMatching(/the keys in .* have changed$/)]);
    } finally {
      keyring.unfollow();
    }
  });

  it('tells its listeners on which ports a key has lost access, and tells them nothing if the list is rewritten with the same keys', async () => {
    const keyring = new Keyring(config, readPublicKeys(config), { clients: newKeyPair() });
    const revoked: (readonly string[])[] = [];
    keyring.onChange((domains) => void revoked.push(domains));
    const told: string[] = [];
    const check = follow(keyring, told);
    await makeKeyFor(config, BALANCER);
    await check();
    const list = readFileSync(publicKeysFile(config), 'utf8');
    rmSync(publicKeysFile(config));
    writeFileSync(publicKeysFile(config), `${list}\n`);
    await check();
    await makeKeyFor(config, CLIENT);
    await check();
    await makeKeyFor(config, BALANCER);
    await check();
    expect(revoked).toEqual([[], ['clients'], []]);
    expect(told).toHaveLength(3);
  });

  it('reloads a changed list of keys, unless it is invalid', async () => {
    const keyring = new Keyring(config, readPublicKeys(config), { clients: newKeyPair() });
    const told: string[] = [];
    const onChange = jest.fn();
    keyring.onChange(onChange);
    const check = follow(keyring, told);
    const old = readKeyFile(keyFileOf(config, 'server-2')).publicKey;
    await makeKeyFor(config, 'server-2');
    const { publicKey } = readKeyFile(keyFileOf(config, 'server-2'));
    await check();
    expect([keyring.admits('servers', old), keyring.admits('servers', publicKey)]).toEqual([false, true]);
    writeFileSync(publicKeysFile(config), '{');
    await check();
    expect(told[1]).toMatch(/public\.json: is damaged, or not a list of public keys .*; still using the earlier keys$/);
    expect(keyring.admits('servers', publicKey)).toBe(true);
    expect(onChange).toHaveBeenCalledTimes(1);
  });
});

test.each([
  ['balancer', 'balancer'],
  ['server-12', 'server'],
  ['client', 'client'],
  ['client-alice', undefined],
  ['server-0', undefined],
  ['server-', undefined],
  ['server-123456', undefined],
  ['balancer-1', undefined],
  ['xclient', undefined],
  ['client-a/b', undefined],
  ['client-.', undefined],
  ['client-..', undefined],
  ['client--', undefined],
  ['', undefined],
])("a key holder's name determines its role, and an invalid name has no role (name: %p, role: %p)", (holder, role) => {
  expect(roleOf(holder)).toBe(role);
});

test('a server that is not in the configuration may connect to nobody, and can be removed from the list', async () => {
  change(
    publicKeysFile(config),
    '"client"',
    `"server-5": "${newKeyPair().publicKey.replaceAll('$', '$$$$')}", "client"`,
  );
  expect(['servers', 'clients'].filter((domain) => isAdmitted(config, 'server-5', domain))).toEqual([]);
  writeFileSync(keyFileOf(config, 'server-5'), '');
  await removeKeyOf(config, 'server-5');
  expect(existsSync(keyFileOf(config, 'server-5'))).toBe(false);
  expect([...readPublicKeys(config).keys()]).not.toContain('server-5');
});

test("the balancer's key is admitted neither to server ports nor to client ports", () => {
  expect(['servers', 'clients'].filter((domain) => isAdmitted(config, 'balancer', domain))).toEqual([]);
});

(process.getuid?.() === 0 ? test : test.skip)('the service user can read keys written by root', async () => {
  chownSync(config.keys, 1234, 1234);
  chownSync(publicKeysFile(config), 0, 4321);
  rmSync(keyFileOf(config, CLIENT));
  await makeKeyFor(config, CLIENT);
  expect(statSync(keyFileOf(config, CLIENT))).toMatchObject({ uid: 1234, gid: 1234 });
  expect(statSync(publicKeysFile(config))).toMatchObject({ uid: 0, gid: 4321 });
});

test("updating the hosts' folders copies the changed configuration, but no additional key", async () => {
  const out = path.join(root, 'hosts');
  await init({ hosts: 'a,b,c', basePort: 40_000, out });
  const file = path.join(out, 'cluster.json');
  const keys = readdirSync(path.join(out, 'c/keys'));
  change(file, '{', '{"founders": [1, 2, 3], "generation": 2,');
  await updateHostFolders(loadConfig(file));
  expect(loadConfig(path.join(out, 'c/cluster.json')).generation).toBe(2);
  expect(readdirSync(path.join(out, 'c/keys'))).toEqual(keys);
});
