/** Tests common mistakes of operators. Each must give its exit status and one line with a next step, never an "internal error". */
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { signerFor } from '../../../src/cli/chat/identity';
import { targetOf } from '../../../src/cli/chat/target';
import { toExitError } from '../../../src/cli/common/errors';
import { statusKeys } from '../../../src/cli/common/security';
import { makeDemoFolder } from '../../../src/cli/demo/demo';
import { init } from '../../../src/cli/install/init';
import { keygen } from '../../../src/cli/maintain/keygen';
import { log } from '../../../src/cli/maintain/log';
import { verify } from '../../../src/cli/maintain/verify';
import { secretOf } from '../../../src/cli/run/gateway-cluster';
import { loadConfig } from '../../../src/config/load';

const NOBODY = 65_534;
const isRoot = process.geteuid?.() === 0;

let config: string;
const at = (name: string) => path.join(config, name);

beforeEach(async () => {
  // Drops root's privileges, because file permissions do not apply to root.
  if (isRoot) process.seteuid?.(NOBODY);
  config = fs.mkdtempSync(path.join(tmpdir(), 'synod-mistakes-'));
  await init({ servers: 1, basePort: 7400, out: config, identity: at('me.pem') });
});

afterEach(() => {
  jest.restoreAllMocks();
  for (const { name } of fs.readdirSync(config, { withFileTypes: true })) fs.chmodSync(at(name), 0o700);
  fs.rmSync(config, { recursive: true });
  if (isRoot) process.seteuid?.(0);
});

const nothing = () => {};
const mode = (name: string, bits: number) => () => fs.chmodSync(at(name), bits);
const gone = (name: string) => () => fs.rmSync(at(name), { recursive: true, force: true });
const file =
  (name: string, text = '') =>
  () => [gone(name)(), fs.writeFileSync(at(name), text, { mode: 0o600 })];
const folder = (name: string) => () => [gone(name)(), fs.mkdirSync(at(name), 0o700)];

const useKeys = () => statusKeys(loadConfig(at('cluster.json')));
const chatWith = (key: string) => () => targetOf({ key: at(key) });
const newKey = (holder?: string) => () => keygen({ config, ...(holder && { for: holder }) });
const initOn = (hosts: string) => () => init({ hosts, basePort: 7400, out: at('new'), identity: at('me.pem') });
const gateway = (secret: string) => () => secretOf({ config, host: '', port: 0, secret: at(secret) });
const readLog =
  (id = 1) =>
  () =>
    log({ config, id });

async function failureOf(command: () => unknown) {
  const error = await (async () => command())().catch((thrown) => thrown);
  return toExitError(error) ?? { status: 70, message: `internal error, or none: ${error}` };
}

const NO_PERMISSION = (name: string) => new RegExp(`no permission, as \\S+/${name} belongs to .*; check its owner`);
const IS_FILE = /is a file; name a folder/;
const IS_FOLDER = /is a folder; name a file/;

test.each([
  ['an unreadable key folder', mode('keys', 0), useKeys, 78, NO_PERMISSION('keys')],
  ['an unreadable key folder (keygen)', mode('keys', 0), newKey(), 71, NO_PERMISSION('keys')],
  ['a read-only folder of keys', mode('keys', 0o500), newKey('client'), 71, NO_PERMISSION('keys')],
  ['an unreadable key', mode('keys/server-1.key', 0), useKeys, 78, NO_PERMISSION('server-1.key')],
  ['an unreadable configuration', mode('cluster.json', 0), useKeys, 78, NO_PERMISSION('cluster.json')],
  ['an unreadable data folder', mode('server-1', 0), readLog(), 71, NO_PERMISSION('server-1')],
  ['a file as the key folder', file('keys'), useKeys, 78, IS_FILE],
  ['a file as the key folder (keygen)', file('keys'), newKey(), 71, IS_FILE],
  ['a file as the data folder', file('server-1'), readLog(), 71, IS_FILE],
  ['a folder as a key', folder('keys/server-1.key'), useKeys, 78, IS_FOLDER],
  ['a folder as a key (keygen)', folder('keys/server-1.key'), newKey('server-1'), 71, IS_FOLDER],
  ['a folder as the device key', folder('me.pem'), () => signerFor({ identity: at('me.pem') }), 78, IS_FOLDER],
  ['a folder as the gateway secret', nothing, gateway('keys'), 78, IS_FOLDER],
  ['an empty secret of a gateway', file('secret'), gateway('secret'), 78, /copy it from another gateway/],
  ['public.json as a key', nothing, chatWith('keys/public.json'), 78, /not a key file.*--for client$/],
  ['a server key as the client key', nothing, chatWith('keys/server-1.key'), 78, /such as client\.key$/],
  ['a truncated key list (keygen)', file('keys/public.json', '{'), newKey(), 78, /copy it from another host/],
  ['no folder for temporary files', nothing, () => makeDemoFolder(at('no')), 71, /TMPDIR$/],
  ['a mistyped IPv4 address', nothing, initOn('10.0.0.256'), 2, /not a name or an IP address/],
  ['a mistyped IPv6 address', nothing, initOn('[fe80:1]'), 2, /not a name or an IP address/],
  ['a mistyped id', nothing, readLog(7), 78, /allowed: 1$/],
  [
    'other files in the data folder',
    file('server-1/thesis'),
    () => verify({ config, repair: true }),
    65,
    /move the files away/,
  ],
])(
  'a command that encounters %s fails with a one-line error and the matching exit status',
  async (_, mistake, command, status, expected) => {
    mistake();
    const failure = await failureOf(command);
    expect([failure.status, failure.message.split('\n')]).toEqual([status, [expect.stringMatching(expected)]]);
  },
);

test.each([
  ['no keys', gone('keys')],
  ['an empty folder of keys', folder('keys')],
  ['a truncated server key', file('keys/server-1.key', '{"clu')],
  ['a truncated client key', file('keys/client.key', '{"clu')],
  ['a truncated key list', file('keys/public.json', '{"clu')],
])('with %s, running the keygen command that the error suggests fixes the problem', async (_, mistake) => {
  mistake();
  const { message } = await failureOf(useKeys);
  const [command, holder, list] = /synod keygen(?: --config \S+)?(?: --for (\S+)| (--public))?$/.exec(message) ?? [];
  expect(command).toBeDefined();
  await (list ? keygen({ config, public: true }) : newKey(holder)());
  expect(useKeys()).toMatchObject({ servers: true, balancer: true });
});

test.each([
  ['unreadable', mode('server-1', 0), 71],
  ['missing', gone('server-1'), 65],
])('verify advises no repair for a folder that is %s', async (_, mistake, status) => {
  mistake();
  const write = jest.spyOn(process.stdout, 'write').mockReturnValue(true);
  expect(await verify({ config })).toBe(status);
  expect(write.mock.calls.join('')).not.toContain('--repair');
});
