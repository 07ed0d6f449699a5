/** `synod deploy`, against an ssh that only records what it is asked to run. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { synod } from '../support/harness/cluster';
import { BIN } from '../support/harness/constants';
import { testWith } from '../support/harness/programs';

const folder = mkdtempSync(path.join(tmpdir(), 'synod-deploy-'));
const at = (name: string) => path.join(folder, name);
const flags = ['--hosts', 'a.example.org,b.example.org,c.example.org', '--url', 'https://chat.example.org'];
beforeAll(() => synod(['init', ...flags, '--admin', 'A'.repeat(43), '--out', at('mine')]));
afterAll(() => rmSync(folder, { recursive: true }));

/** @param cases branches of a shell `case` on the host's first letter and the script, such as `b*is-active*) exit 3;;` */
function deploy(cases: string, config = 'mine', ...hosts: string[]) {
  return withSsh(cases, ['deploy', ...hosts, '--config', at(config)]);
}

function withSsh(cases: string, words: readonly string[], nodeFlags: readonly string[] = []) {
  const ssh = [
    '#!/bin/sh',
    'shift $(($# - 2)); host=$(echo $1 | cut -c 6)',
    `echo $host $2 >> ${at('log')}`,
    `case "$host $2" in ${cases} *boot_id*) echo $host;; *'tar -xopf'*) tar -tf - | sed "s/^/$host gets /" >> ${at('log')};; esac`,
  ];
  writeFileSync(at('ssh'), ssh.join('\n'), { mode: 0o755 });
  writeFileSync(at('log'), '');
  const env = { ...process.env, PATH: `${folder}:${process.env.PATH}` };
  const result = spawnSync(process.execPath, [...nodeFlags, BIN, ...words], { env, encoding: 'utf8' });
  return { ...result, log: readFileSync(at('log'), 'utf8').trim().split('\n') };
}

test('each host gets only its own server key, a stopped host starts first, and the others restart in turn', () => {
  const { status, log } = deploy('b*is-active*) exit 3;;');
  expect(status).toBe(0);
  const steps = log.flatMap((line) => /^(\w) .*(server-\d\.key|no-block|restart)/.exec(line)?.slice(1).join(' ') ?? []);
  expect(steps).toEqual(['b server-2.key', 'b no-block', 'a server-1.key', 'a restart', 'c server-3.key', 'c restart']);
});

test('only the first installation of a host gets the permit to begin a chat', async () => {
  await synod(['init', ...flags, '--admin', 'A'.repeat(43), '--out', at('twice')]);
  const permitsSent = () =>
    deploy("*'[ -e /var/lib/synod/cluster.json ]'*) exit 1;;", 'twice').log.filter((line) =>
      line.endsWith('founding-permit'),
    );
  expect(permitsSent()).toEqual(['a', 'b', 'c'].map((host, at) => `${host} gets server-${at + 1}/founding-permit`));
  expect(permitsSent()).toEqual([]);
});

test.each([
  ['c*) echo no route >&2; exit 255;;', 'cannot log in as root (no route)'],
  ['c*) exit 102;;', 'has no Node'],
  ['c*) echo a;;', 'is the same machine as a.example.org'],
])(
  'a deploy changes no host and says why in one line if the last host fails its check (simulated by "%s")',
  (cases, why) => {
    const { status, stderr, log } = deploy(cases);
    expect([status, ...stderr.trim().split('\n')]).toEqual([1, expect.stringContaining(`c.example.org: ${why}`)]);
    expect(log.filter((line) => !line.includes('boot_id'))).toEqual([]);
  },
);

test("a copy of a host's folder is deployed to that host, and not to this machine", () => {
  const { log } = deploy('a*) exit 255;;', 'mine/a.example.org', 'a.example.org');
  expect(log).toEqual([expect.stringMatching(/^a .*boot_id/)]);
});

test('a restore is refused for a minority of the hosts, and while a host that is left out still runs', () => {
  const restore = (...hosts: string[]) => deploy('', 'mine', '--restore', at('none'), ...hosts).stderr;
  expect(restore('a.example.org')).toContain('needs a majority');
  expect(restore('a.example.org', 'b.example.org')).toContain('c.example.org still runs');
});

test('adding servers is refused, and changes nothing, if --this-host resolves to another machine', async () => {
  await synod(['init', '--url', 'https://chat.example.org', '--out', at('one')]);
  const before = readFileSync(at('one/cluster.json'), 'utf8');
  writeFileSync(at('dns.js'), "require('node:dns/promises').lookup = async () => [{ address: '192.0.2.1' }];");
  const grow = ['members', 'add', 'b.example.org', 'c.example.org', '--this-host', 'a.example.org', '--deploy'];
  const { stderr } = withSsh('', [...grow, '--config', at('one')], ['-r', at('dns.js')]);
  expect(stderr).toContain('--this-host a.example.org: is another machine');
  expect(readFileSync(at('one/cluster.json'), 'utf8')).toBe(before);
});

testWith(['caddy'], "Caddy accepts a host's Caddyfile", async () => {
  const { status, stdout } = spawnSync('caddy', ['adapt', '--config', at('mine/a.example.org/Caddyfile')]);
  expect([status, String(stdout)]).toEqual([0, expect.stringContaining('{"dial":"c.example.org:80"}')]);
});
