/** Tests errors at startup. Each must print one line that says what is wrong and where, and exit with the documented status. */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import path from 'node:path';
import { Cluster, synod } from '../support/harness/cluster';
import { BIN } from '../support/harness/constants';
import { freePorts } from '../support/harness/ports';

jest.setTimeout(120_000);

let cluster: Cluster;
beforeEach(async () => {
  cluster = await Cluster.create();
});
afterEach(() => cluster.stop());

/** Expects one line on stderr, without a stack trace. */
function expectOneLine(stderr: string, ...parts: readonly (string | RegExp)[]): void {
  const lines = stderr.trimEnd().split('\n');
  expect(lines).toHaveLength(1);
  for (const part of parts) expect(lines[0]).toMatch(part);
}

function shell(command: string): Promise<{ status: number; stderr: string }> {
  return new Promise((resolve) => {
    execFile('sh', ['-c', command], (error, _, stderr) => resolve({ stderr, status: error ? Number(error.code) : 0 }));
  });
}

test('the error for an excess argument does not repeat it, because it may be a secret', async () => {
  const { status, stderr } = await synod(['status', 'a-secret']);
  expect([status, stderr]).toEqual([2, expect.stringMatching(/too many arguments.* but got 1; see --help\n$/)]);
});

test('an unknown command and an unknown flag are usage errors', async () => {
  const unknown = await synod(['parley']);
  expect(unknown.status).toBe(2);
  expectOneLine(unknown.stderr, 'parley');
  const flag = await synod(['server', '--config', cluster.config, '--id', 'one']);
  expect(flag.status).toBe(2);
  expectOneLine(flag.stderr, '--id');
  for (const dashes of [[], ['--']]) {
    const supervised = await synod(['supervise', ...dashes, 'server', '--config', cluster.config, '--id', 'one']);
    expect(supervised.status).toBe(2);
    expectOneLine(supervised.stderr, "argument 'one' is invalid");
  }
});

test('the error for a missing, malformed or invalid configuration names the file, the key and the allowed values', async () => {
  const missing = await synod(['server', '--config', '/nowhere/cluster.json', '--id', '1']);
  expect(missing.status).toBe(78);
  expectOneLine(missing.stderr, '/nowhere/cluster.json');

  cluster.configure((config) => {
    config.storage = 'tape';
  });
  const wrong = await synod(['server', '--config', cluster.config, '--id', '1']);
  expect(wrong.status).toBe(78);
  expectOneLine(wrong.stderr, cluster.config, 'storage', /disk/);

  writeFileSync(cluster.config, '{ "cluster": ');
  const broken = await synod(['balancer', '--config', cluster.config]);
  expect(broken.status).toBe(78);
  expectOneLine(broken.stderr, cluster.config, 'JSON');
});

test('each problem in a configuration is reported on its own line', async () => {
  const file = path.join(cluster.folder, 'misspelt.json');
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(cluster.config, 'utf8')), storge: 1, access: 1 }));
  const { status, stderr } = await synod(['status', '--config', file]);
  expect(status).toBe(78);
  expect(stderr.trimEnd().split('\n')).toEqual([
    expect.stringMatching(/^synod: .* access: .*closed/),
    expect.stringMatching(/^synod: .* storge: .*did you mean storage/),
  ]);
});

test('an unknown level in SYNOD_LOG is refused', async () => {
  const { status, stderr } = await synod(['status'], '', { ...process.env, SYNOD_LOG: 'loud' });
  expect([status, stderr]).toEqual([78, 'synod: SYNOD_LOG: found "loud", allowed: debug, info, warn, error\n']);
});

test('an empty SYNOD_CONFIG falls back to the default configuration', async () => {
  const { stderr } = await synod(['server', '--id', '9'], '', { ...process.env, SYNOD_CONFIG: '' });
  expectOneLine(stderr, 'cluster-3.json', 'servers');
});

test.each(['tcp://127.0.0.1:99999', 'tcp://127.0.0.1', 'here'])('%s is refused as an address', async (address) => {
  const { status, stderr } = await synod(['chat', '--plain', '--connect', address], 'hi\n');
  expect(status).toBe(2);
  expectOneLine(stderr, '--connect', address);
});

const whereDevicesAreFull = existsSync('/dev/full') ? test : test.skip;
whereDevicesAreFull('an output that cannot be written is told, and is no success', async () => {
  const out = path.join(cluster.folder, 'another');
  for (const args of [
    ['status', '--config', cluster.config],
    ['init', '--servers', '1', '--base-port', '7400', '--out', out],
  ]) {
    const { status, stderr } = await shell(`"${process.execPath}" "${BIN}" ${args.join(' ')} > /dev/full`);
    expect(status).toBe(74);
    expectOneLine(stderr, 'cannot write to standard output', 'ENOSPC');
  }
});

test('a server that is not in the configuration does not start', async () => {
  const { status, stderr } = await synod(['server', '--config', cluster.config, '--id', '9']);
  expect(status).toBe(78);
  expectOneLine(stderr, 'servers', '9', '1, 2, 3');
});

test('the error for a port in use names the port', async () => {
  let address = '';
  cluster.configure((config) => {
    address = (config.servers as { pub: string }[])[0]?.pub ?? '';
  });
  const taken = createServer();
  await new Promise<void>((resolve) => taken.listen(Number(address.split(':')[2]), '127.0.0.1', resolve));
  try {
    const { status, stderr } = await synod(['server', '--config', cluster.config, '--id', '1']);
    expect(status).toBe(71);
    expectOneLine(stderr, address, 'in use');
  } finally {
    taken.close();
  }
});

test('a server refuses a data folder that holds unrelated files', async () => {
  const folder = path.join(cluster.folder, 'server-1');
  mkdirSync(folder, { recursive: true });
  writeFileSync(path.join(folder, 'thesis.tex'), 'years of work');
  const { status, stderr } = await synod(['server', '--config', cluster.config, '--id', '1']);
  expect(status).toBe(65);
  expectOneLine(stderr, folder);
});

test('a data folder that a running server uses is locked', async () => {
  cluster.startAll();
  await cluster.untilServing();
  const { status, stderr } = await synod(['server', '--config', cluster.config, '--id', '1']);
  expect(status).toBe(73);
  expectOneLine(stderr, 'server-1');
});

test('the balancer refuses a second server with the ID of a running one', async () => {
  cluster.startAll();
  await cluster.untilServing();
  const ports = await freePorts(2);
  cluster.configure((config) => {
    const [first] = config.servers as { pub: string; rep: string; dataDir: string }[];
    if (!first) throw new Error('no server');
    first.pub = `tcp://127.0.0.1:${ports}`;
    first.rep = `tcp://127.0.0.1:${ports + 1}`;
    first.dataDir = 'second-server-1';
  });
  const { status, stderr } = await synod(['server', '--config', cluster.config, '--id', '1']);
  expect(status).toBe(77);
  expect(stderr).toMatch('a server with this id is running already');
});

test('a client that reaches no server exits with a distinct status', async () => {
  const { status, stderr } = await synod(
    ['chat', '--plain', '--config', cluster.config, '--nick', 'early', '--connect-timeout', '2'],
    'hello\n',
  );
  expect(status).toBe(69);
  expect(stderr).not.toMatch('    at ');
});

test.each([
  [['lobby/7'], 'lobby/7: not a link; write it like synod://lobby/1042'],
  [['synod://lobby/0'], 'synod://lobby/0: not a link'],
  [['synod://lobby/7', '--room', 'dev'], 'leave out --room'],
  [['synod://lobby/7'], 'only opens in the interactive chat'],
])('synod chat with an unusable link is a usage error: %j', async (args, said) => {
  const { status, stderr } = await synod(['chat', ...args, '--config', cluster.config]);
  expect(status).toBe(2);
  expectOneLine(stderr, said);
});

test('an invalid nick is a usage error that says what is allowed', async () => {
  const { status, stderr } = await synod(['chat', '--plain', '--config', cluster.config, '--nick', 'a b']);
  expect(status).toBe(2);
  expectOneLine(stderr, 'nick');
});
