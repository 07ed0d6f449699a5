/** `synod init` makes a cluster that can be run, and overwrites nothing. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { signerFor } from '../../../../src/cli/chat/identity';
import { targetOf } from '../../../../src/cli/chat/target';
import { identityOf } from '../../../../src/cli/common/folders';
import { caddyfileOf } from '../../../../src/cli/hosts/caddyfile';
import { init } from '../../../../src/cli/install/init';
import { keygen } from '../../../../src/cli/maintain/keygen';
import { partsOf } from '../../../../src/cli/run/host-parts';
import { commandOf } from '../../../../src/cli/run/run';
import { makeIdentityForLink } from '../../../../src/config/keys/identity';
import { targetOfKey } from '../../../../src/config/keys/key-file';
import { loadConfig } from '../../../../src/config/load';
import { ExitError } from '../../../../src/lib/exit';
import { keyText } from '../../../../src/lib/signer';
import { openStorage } from '../../../../src/store/journal/server-storage';

const root = mkdtempSync(path.join(os.tmpdir(), 'synod-init-'));
afterAll(() => rmSync(root, { recursive: true }));

let made = 0;
function next(): string {
  made += 1;
  return path.join(root, `out-${made}`);
}

async function failure(run: Promise<string>): Promise<{ status: number; message: string }> {
  const error = await run.then(
    () => undefined,
    (error: unknown) => error,
  );
  if (!(error instanceof ExitError)) throw new Error(`not an ExitError: ${String(error)}`);
  expect(error.message).not.toContain('\n');
  return { status: error.status, message: error.message };
}

test('the key of the user who runs init becomes the first admin, even if they have a leftover key for an earlier chat on the same ports', async () => {
  const flags = { servers: 1, basePort: 40_000, identity: path.join(root, 'founder.pem') };
  const found = async (out: string) => {
    await init({ ...flags, out });
    return path.join(out, 'cluster.json');
  };
  makeIdentityForLink(targetOf({ config: await found(next()) }), flags.identity, 'CODE');
  const config = await found(next());
  expect(keyText(signerFor(flags, targetOf({ config })).key)).toBe(loadConfig(config).access.firstAdmin);
});

test.each([1, 3, 5, 7])('synod init creates a valid cluster of %i servers with empty data folders', async (servers) => {
  const out = path.join(next(), 'below');
  const told = await init({ servers, basePort: 40_000, out });
  const file = path.join(out, 'cluster.json');
  const config = loadConfig(file);
  expect(config.cluster).toBe(`synod-${servers}`);
  expect(config.balancers).toEqual([{ id: 1, clients: 'tcp://127.0.0.1:40000', servers: 'tcp://127.0.0.1:40001' }]);
  const ports = config.servers.flatMap(({ pub, rep }) => [pub, rep]).map((address) => Number(address.split(':')[2]));
  expect(ports).toEqual(Array.from({ length: 2 * servers }, (_, index) => 40_002 + index));
  for (const { id, dataDir } of config.servers) {
    expect(dataDir).toBe(path.join(out, `server-${id}`));
    expect(statSync(dataDir).mode & 0o777).toBe(0o700);
  }
  expect(told).toContain(`synod run --config ${file}\n`);
  expect(told).toContain(`ports 40000 to ${40_001 + 2 * servers}`);
  const [{ dataDir } = { dataDir: '' }] = config.servers;
  const storage = await openStorage(dataDir, identityOf(config, { id: 1 }));
  expect(await storage.load()).toBeUndefined();
  await storage.close();
});

test('the commands that synod init prints can be pasted into a shell', async () => {
  const out = path.join(next(), "it's mine");
  expect(await init({ servers: 1, basePort: 40_000, out })).toContain(
    `synod run --config '${path.join(out, 'cluster.json').replace("'", "'\\''")}'\n`,
  );
});

test('the cluster gets the requested name and storage', async () => {
  const out = next();
  await init({ servers: 1, basePort: 40_000, out, cluster: 'ours', storage: 'memory' });
  expect(loadConfig(path.join(out, 'cluster.json'))).toMatchObject({ cluster: 'ours', storage: 'memory' });
});

test.each([
  [{}, 'closed', 'Only people who are invited get in'],
  [{ open: true }, 'open', 'Everybody with keys/client.key gets in'],
])(
  'a new cluster is invitation-only unless --open is given, and init says who can join (flags: %j, access mode: %s)',
  async (flags, mode, expected) => {
    const out = next();
    const firstAdmin = 'A'.repeat(43);
    expect(await init({ servers: 1, basePort: 40_000, out, admin: firstAdmin, ...flags })).toContain(expected);
    expect(loadConfig(path.join(out, 'cluster.json')).access).toMatchObject({
      mode,
      firstAdmin,
      anonymousUsers: false,
    });
  },
);

test('synod init does not overwrite an existing configuration', async () => {
  const out = next();
  mkdirSync(out);
  writeFileSync(path.join(out, 'cluster.json'), 'mine');
  const { status, message } = await failure(init({ servers: 3, basePort: 40_000, out }));
  expect([status, message]).toEqual([1, expect.stringMatching(/cluster\.json: exists already; name another folder/)]);
  expect(readFileSync(path.join(out, 'cluster.json'), 'utf8')).toBe('mine');
  expect(readdirSync(out)).toEqual(['cluster.json']);
});

test('a new cluster does not get the data of an older one', async () => {
  const out = next();
  mkdirSync(path.join(out, 'server-2'), { recursive: true });
  writeFileSync(path.join(out, 'server-2', 'owner.json'), '{}');
  const { status, message } = await failure(init({ servers: 3, basePort: 40_000, out }));
  expect([status, message]).toEqual([1, expect.stringMatching(/server-2: not empty; name another folder/)]);
  expect(readdirSync(out)).toEqual(['server-2']);
});

test.each([0, 2, 4, 9, 1.5])('synod init with %d servers is a usage error', async (servers) => {
  const out = next();
  const { status, message } = await failure(init({ servers, basePort: 40_000, out }));
  expect([status, message]).toEqual([2, `--servers ${servers}: a cluster can have 1, 3, 5, 7 servers`]);
  expect(() => statSync(out)).toThrow('ENOENT');
});

test('ports above 65535 are a usage error', async () => {
  const { status, message } = await failure(init({ servers: 3, basePort: 65_529, out: next() }));
  expect([status, message]).toEqual([2, expect.stringMatching(/^--base-port 65529: the cluster needs 8 ports/)]);
  await init({ servers: 3, basePort: 65_528, out: next() });
  expect((await failure(init({ servers: 3, basePort: 0, out: next() }))).status).toBe(2);
});

test('an invalid cluster name is a usage error', async () => {
  const { status, message } = await failure(init({ servers: 3, basePort: 40_000, out: next(), cluster: 'a b' }));
  expect([status, message]).toEqual([2, expect.stringMatching(/^--cluster a b: allowed: a name of/)]);
});

test('synod init reports a folder that it cannot create', async () => {
  const file = next();
  writeFileSync(file, '');
  for (const out of [file, path.join(file, 'below'), '/proc/synod']) {
    const { status, message } = await failure(init({ servers: 1, basePort: 40_000, out }));
    expect([status, message]).toEqual([1, expect.stringContaining(out)]);
  }
});

describe('in synod init with --url,', () => {
  const URL = 'https://chat.example.org';
  const textOf = (out: string, name: string) => readFileSync(path.join(out, name), 'utf8');

  test('one host gets all its files, and runs a server, a balancer and a gateway that trusts Caddy', async () => {
    const out = next();
    expect(await init({ url: URL, nick: 'ann', basePort: 7400, out })).toContain(`npx synod run --config ${out}`);
    expect(readdirSync(out).sort().join(' ')).toBe(
      '.env Caddyfile cluster.json cluster.schema.json compose.yaml keys server-1 synod.service',
    );
    expect(textOf(out, 'Caddyfile')).toContain(`\n${URL} {\n\treverse_proxy 127.0.0.1:6680 {\n`);
    expect(textOf(out, 'Caddyfile')).toContain('\n\t\tlb_try_duration 30s\n\t}\n}');
    expect(textOf(out, 'synod.service')).toMatch(/^ExecStart=.* run .*^Type=notify$/ms);
    const config = loadConfig(path.join(out, 'cluster.json'));
    expect(config).toMatchObject({ url: URL, firstNick: 'ann', access: { mode: 'closed', firstAdmin: undefined } });
    const lines = partsOf(config, { metrics: '9741' }).map(({ kind, flags }) => commandOf(kind, flags).join(' '));
    expect(lines.map((line) => line.replace(` --config=${config.file}`, ''))).toEqual([
      'server --id=1 --metrics=9741',
      'balancer --id=1 --metrics=9742',
      'gateway --host=127.0.0.1 --port=6667 --web-port=6680 --proxy=127.0.0.1 --metrics=9743',
    ]);
  });

  test('init names every port that the host listens on', async () => {
    const told = await init({ url: URL, basePort: 7400, out: next() });
    expect(told).toContain(
      'Open the ports 80 and 443, and 7400 for terminals.\nThe ports 6667, 6680, 7401, 7402 and 7403 must',
    );
  });

  test.each([
    [undefined, '\ttls internal\n', 'tls/root.crt. Import that'],
    ['own', '\ttls /etc/caddy/synod/cert.pem /etc/caddy/synod/key.pem\n', 'tls/cert.pem, and its key'],
    ['https://ca.internal/acme', '\t\tdir https://ca.internal/acme\n', 'The hosts must trust that server'],
  ])(
    'for a private host name, init configures Caddy with the certificate source that --certificates names (%s), for one host and for three',
    async (certificates, line, advice) => {
      const one = next();
      const three = next();
      const flags = {
        url: 'https://chat.corp.internal',
        nick: 'ann',
        basePort: 7400,
        ...(certificates && { certificates }),
      };
      expect(await init({ ...flags, out: one })).toContain(advice);
      expect(await init({ ...flags, hosts: 'a.lan,b.lan,c.lan', out: three })).toContain(advice);
      expect(textOf(one, 'Caddyfile')).toContain(line);
      expect(textOf(three, 'b.lan/Caddyfile')).toContain(line);
      expect(textOf(three, 'b.lan/Caddyfile')).toContain('\nhttps://chat.corp.internal, https://b.lan {');
    },
  );

  test('a URL with a path gives invitation links and a Caddyfile with that path', async () => {
    const out = next();
    await init({ url: `${URL}/team`, basePort: 7400, out });
    expect(targetOf({ config: out }).baseLink()).toContain(
      `${URL}/team/#cluster=chat.example.org/at=chat.example.org:7400,127.0.0.1:7400/`,
    );
    expect(textOf(out, 'Caddyfile')).toContain('\tredir /team /team/\n\thandle_path /team/* {');
  });

  test('an http://localhost URL gives no Caddyfile, no trusted proxy and no public listening address', async () => {
    const out = next();
    await init({ url: 'http://localhost:8080', basePort: 7400, out });
    expect(readdirSync(out)).not.toContain('Caddyfile');
    const { gateway, balancers } = loadConfig(path.join(out, 'cluster.json'));
    expect([gateway?.webPort, gateway?.proxies, balancers[0].listen]).toEqual([8080, [], undefined]);
  });

  test.each([
    { url: 'chat.example.org' },
    { url: 'http://chat.example.org' },
    { url: `${URL}/?a=b` },
    { url: `${URL}/a*` },
    { url: 'https://ann:secret@chat.example.org' },
    { url: `${URL}:6680` },
    { url: 'http://localhost:7400' },
    { url: URL, nick: 'a b' },
    { url: URL, certificates: 'https://ca }' },
    { url: 'http://localhost:6680', certificates: 'local' },
    { url: URL, basePort: 65_532 },
  ])('the flags %j are a usage error', async (flags) =>
    expect((await failure(init({ basePort: 7400, out: next(), ...flags }))).status).toBe(2),
  );
});

describe('in synod init for several hosts,', () => {
  test('each host gets the configuration, the list of keys, and the secret keys that it needs', async () => {
    const out = next();
    const told = await init({ hosts: 'node1, Node2,2001:db8::3', basePort: 7400, out });
    const file = path.join(out, 'cluster.json');
    const { balancers, servers } = loadConfig(file);
    expect(balancers).toEqual([
      { id: 1, clients: 'tcp://node1:7400', servers: 'tcp://node1:7401' },
      { id: 2, clients: 'tcp://Node2:7408', servers: 'tcp://Node2:7409' },
      { id: 3, clients: 'tcp://[2001:db8::3]:7410', servers: 'tcp://[2001:db8::3]:7411' },
    ]);
    expect(targetOfKey(path.join(out, 'keys/client.key')).endpoints).toEqual(balancers.map(({ clients }) => clients));
    expect(servers.map(({ pub, rep }) => [pub, rep])).toEqual([
      ['tcp://node1:7402', 'tcp://node1:7403'],
      ['tcp://Node2:7404', 'tcp://Node2:7405'],
      ['tcp://[2001:db8::3]:7406', 'tcp://[2001:db8::3]:7407'],
    ]);
    const needed = {
      node1: ['balancer.key', 'client.key', 'gateway.secret', 'public.json', 'server-1.key'],
      node2: ['balancer.key', 'client.key', 'gateway.secret', 'public.json', 'server-2.key'],
      '2001-db8--3': ['balancer.key', 'client.key', 'gateway.secret', 'public.json', 'server-3.key'],
    };
    for (const [host, keys] of Object.entries(needed)) {
      const folder = path.join(out, host);
      expect(readFileSync(path.join(folder, 'cluster.json'))).toEqual(readFileSync(file));
      expect(readdirSync(path.join(folder, 'keys')).sort()).toEqual(keys);
      for (const name of keys) {
        const copy = path.join(folder, 'keys', name);
        expect(readFileSync(copy)).toEqual(readFileSync(path.join(out, 'keys', name)));
        expect(statSync(copy).mode & 0o777).toBe(name === 'public.json' ? 0o644 : 0o600);
      }
    }
    expect(readdirSync(out).sort()).toEqual(
      [...Object.keys(needed), 'cluster.json', 'cluster.schema.json', 'keys'].sort(),
    );
    expect(told).toContain(`\n  npx synod deploy --config ${out}\n`);
    expect(told).toContain('\n  npx synod run --config node2\n');
    const runsIn = (folder: string) =>
      partsOf(loadConfig(path.join(out, folder, 'cluster.json')), {}).map(({ name }) => name);
    expect(Object.keys(needed).map(runsIn)).toEqual([
      ['server 1', 'balancer 1'],
      ['server 2', 'balancer 2'],
      ['server 3', 'balancer 3'],
    ]);
    expect(() => runsIn('.')).toThrow('lists no server or balancer with an address of this host');
  });

  describe('with --url', () => {
    const flags = {
      hosts: 'a.example.org,b.example.org,c.example.org',
      url: 'https://chat.example.org',
      basePort: 7400,
    };
    const caddyfileIn = (out: string, host: string) => readFileSync(path.join(out, host, 'Caddyfile'), 'utf8');

    test('each host is set up with a server, a balancer and a gateway, and the DNS records are printed', async () => {
      const out = next();
      const told = await init({ ...flags, out });
      for (const [at, host] of flags.hosts.split(',').entries()) {
        const files = `.env Caddyfile cluster.json cluster.schema.json compose.yaml keys server-${at + 1} synod.service this-host`;
        expect(readdirSync(path.join(out, host, `server-${at + 1}`))).toEqual(['founding-permit']);
        expect(readdirSync(path.join(out, host)).sort().join(' ')).toBe(files);
        const parts = partsOf(loadConfig(path.join(out, host, 'cluster.json')), {});
        expect(parts.map(({ name }) => name)).toEqual([`server ${at + 1}`, `balancer ${at + 1}`, 'gateway']);
        expect(caddyfileIn(out, host)).toContain(`\n${flags.url}, https://${host} {\n\treverse_proxy 127.0.0.1:6680 {`);
        expect(told).toContain(`  chat.example.org.  A  <the address of ${host}>\n`);
      }
      expect(caddyfileIn(out, 'b.example.org')).toContain('acme-challenge/* a.example.org:80 c.example.org:80 {');
      expect(told).toContain('\n  b.example.org: 80, 7404, 7405, 7408 and 7409\n');
      expect(told).not.toContain('no public DNS name');
    });

    test("the chat's former host name is still served and gets certificates, like its current one", async () => {
      const out = next();
      await init({ ...flags, out });
      const config = { ...loadConfig(path.join(out, 'cluster.json')), formerHost: 'old.example.org' };
      const caddyfile = caddyfileOf(config, 'a.example.org');
      expect(caddyfile).toContain(`\n${flags.url}, https://old.example.org, https://a.example.org {\n`);
      expect(caddyfile).toContain('\nhttp://old.example.org {\n');
    });

    test('a name that cannot be public gets a warning, and Caddy asks for no certificate for it', async () => {
      const out = next();
      const told = await init({ ...flags, hosts: 'node1,10.0.0.2,c.example.org', out });
      expect(told).toContain('\nnode1, 10.0.0.2: no public DNS name');
      expect(caddyfileIn(out, 'node1')).toContain(`\n${flags.url} {\n`);
    });

    test.each([
      [undefined, expect.any(String)],
      ['ann', undefined],
    ])(
      "the current user's key becomes the first admin only if --nick is absent (--nick: %s)",
      async (nick, firstAdmin) => {
        const out = next();
        await init({ ...flags, out, ...(nick && { nick }) });
        expect(loadConfig(path.join(out, 'cluster.json'))).toMatchObject({ firstNick: nick, access: { firstAdmin } });
      },
    );

    test("a host that has the same name as the chat's URL is refused", async () => {
      const { message } = await failure(init({ ...flags, hosts: 'a,b,Chat.example.org', out: next() }));
      expect(message).toMatch(/^--hosts Chat.example.org: .* give this host a name of its own$/);
    });
  });

  test.each([
    ['a,b', /^--hosts a,b: found 2 hosts, allowed: 1, 3, 5, 7, one for each server$/],
    ['a,b,A', /^--hosts A: host names must be unique/],
    ['a,b,keys', /^--hosts keys: .* must not be keys/],
    ['a,b,..', /^--hosts \.\.: not a name or an IP address$/],
    ['a,b,', /^--hosts : not a name/],
    ['a,b,c:7400', /^--hosts c:7400: not a name/],
    ['a,b,0.0.0.0', /^--hosts 0\.0\.0\.0: not a name/],
    ['localhost,b,c', /^--hosts localhost: the other hosts cannot reach it by that name; use the name/],
    ['a,127.0.0.1,c', /^--hosts 127\.0\.0\.1: the other hosts cannot reach it/],
  ])('--hosts %s is refused', async (hosts, expected) => {
    const out = next();
    const { status, message } = await failure(init({ hosts, basePort: 7400, out }));
    expect([status, message]).toEqual([2, expect.stringMatching(expected)]);
    expect(() => statSync(out)).toThrow('ENOENT');
  });

  test('--servers must match the number of hosts, and one of the flags is required', async () => {
    const flags = { basePort: 7400, out: next() };
    expect((await failure(init({ ...flags, hosts: 'a,b,c', servers: 5 }))).message).toMatch(
      /found 3 hosts, allowed: 5, one for each server$/,
    );
    expect((await failure(init(flags))).message).toBe('--url, --servers or --hosts: one of them is required');
  });

  test.each([{ for: 'client' }, { for: 'balancer' }, { for: 'server-1' }])(
    "keygen with the flags %j updates the keys in a host's folder, without copying another server's secret key into it",
    async (flags) => {
      const out = next();
      await init({ hosts: 'a,b,c', basePort: 7400, out });
      expect(await keygen({ config: out, ...flags })).toContain('Copy public.json to the other hosts');
      const names = readdirSync(path.join(out, 'a/keys')).sort();
      expect(names).toEqual(['balancer.key', 'client.key', 'gateway.secret', 'public.json', 'server-1.key']);
      const read = (folder: string) => names.map((name) => readFileSync(path.join(out, folder, name), 'utf8'));
      expect(read('a/keys')).toEqual(read('keys'));
    },
  );

  test('--balancers is refused, because each host gets exactly one balancer', async () => {
    const { status, message } = await failure(init({ hosts: 'a,b,c', balancers: 4, basePort: 7400, out: next() }));
    expect([status, message]).toEqual([
      2,
      '--balancers 4: with --hosts, each host gets one balancer; leave this option out',
    ]);
  });

  test('an existing folder of a host is not overwritten', async () => {
    const out = next();
    mkdirSync(path.join(out, 'b'), { recursive: true });
    writeFileSync(path.join(out, 'b', 'notes'), 'mine');
    const { status, message } = await failure(init({ hosts: 'a,b,c', basePort: 7400, out }));
    expect([status, message]).toEqual([1, expect.stringMatching(/b: not empty; name another folder/)]);
    expect(readdirSync(out)).toEqual(['b']);
  });
});
