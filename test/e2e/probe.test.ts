/** ops/probe.js, which `synod deploy` runs on the hosts. Here the hosts are addresses of the loopback interface. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { ROOT } from '../../src/lib/version';

const SCRIPT = readFileSync(path.join(ROOT, 'ops/probe.js'), 'utf8');
const folder = mkdtempSync(path.join(tmpdir(), 'synod-probe-'));
const children: ChildProcess[] = [];
/** Listens on 127.0.0.1 only to keep other tests from taking the port number. The probes use that number on other loopback addresses. */
const other = createServer();
let port = 0;

beforeAll(async () => {
  await once(other.listen(0, '127.0.0.1'), 'listening');
  ({ port } = other.address() as AddressInfo);
});

afterAll(() => {
  for (const child of children) child.kill();
  other.close();
  rmSync(folder, { recursive: true });
});

/** Starts the probe of the host `name`, which listens at `address`. */
async function probe(name: string, address = name, chat?: string) {
  const task = { host: name, chat, ports: [{ unit: 'caddy', host: address, port, outside: port }] };
  const child = spawn(process.execPath, ['-e', SCRIPT, JSON.stringify(task)]);
  children.push(child);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const read = async () => JSON.parse((await lines.next()).value ?? '');
  const reach = (host: string) => {
    child.stdin.write(`${JSON.stringify([{ host, port, isProbe: true }])}\n`);
    return read();
  };
  return { first: await read(), reach, child };
}

test('the deploy probe reports a port that another program is using', async () => {
  expect((await probe('127.0.0.1')).first.problem).toMatch(`port ${port} is in use by `);
});

test('the deploy probe reaches another host, but reports a closed port and a name that resolves to the wrong host', async () => {
  const [a, b] = await Promise.all([probe('127.0.0.2'), probe('127.0.0.3'), probe('c.example.org', '127.0.0.4')]);
  expect(b.first).toEqual({ targets: [{ host: '127.0.0.3', port, isProbe: true }] });
  expect(await a.reach('127.0.0.3')).toEqual({});
  expect((await a.reach('127.0.0.4')).problem).toMatch(`127.0.0.4 on port ${port} (another host answers)`);
  expect((await a.reach('127.0.0.5')).problem).toMatch('(ECONNREFUSED)');
});

test.each([
  ['192.0.2.1', expect.stringContaining('leads to 192.0.2.1; correct its DNS record')],
  ['127.0.0.7', ''],
])(
  "the deploy probe warns only if the chat's name resolves to an address that belongs to none of the hosts (address: %s)",
  async (chat, warning) => {
    const { reach, child } = await probe('127.0.0.7', '127.0.0.7', chat);
    expect(await reach('127.0.0.7')).toEqual({});
    child.stdin.end();
    const [said] = await Promise.all([text(child.stderr), once(child, 'exit')]);
    expect(said).toEqual(warning);
  },
);

test('a probe sends nothing to a server that connects to it', async () => {
  await probe('127.0.0.6');
  const socket = connect(port, '127.0.0.6');
  socket.write(Buffer.from([0xff, 0, 0, 0, 0, 0, 0, 0, 1, 0x7f]));
  expect(await text(socket)).toBe('');
});

test.each([
  ['active', 'serving', undefined],
  ['active', 'not ready: server 1', 'not ready: server 1; see journalctl -u synod there'],
  ['activating', 'serving', 'auto-restart; see journalctl -u synod there'],
])(
  'the deploy probe reports a problem unless the systemd unit is active and serving (state: %s, status: "%s", problem: %s)',
  (state, status, problem) => {
    const systemctl = `case $4 in ActiveState) echo ${state};; StatusText) echo ${status};; *) echo auto-restart;; esac`;
    writeFileSync(path.join(folder, 'systemctl'), `#!/bin/sh\n${systemctl}\n`, { mode: 0o755 });
    const { stdout } = spawnSync(process.execPath, ['-e', SCRIPT, '{}'], { env: { PATH: folder }, encoding: 'utf8' });
    expect(JSON.parse(stdout).problem).toBe(problem);
  },
);
