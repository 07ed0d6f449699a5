/** A cluster's servers cannot be changed by editing its configuration. Commands refuse a configuration that lists other servers. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { identityOf, otherMembers } from '../../../../src/cli/common/folders';
import { init } from '../../../../src/cli/install/init';
import { members } from '../../../../src/cli/install/members';
import { keygen } from '../../../../src/cli/maintain/keygen';
import { log } from '../../../../src/cli/maintain/log';
import { status } from '../../../../src/cli/maintain/status';
import { verify } from '../../../../src/cli/maintain/verify';
import { server } from '../../../../src/cli/run/server';
import { loadConfig } from '../../../../src/config/load';
import { openStorage } from '../../../../src/store/journal/server-storage';

interface Written {
  servers: { id: number; pub: string; rep: string; dataDir: string }[];
}

const root = mkdtempSync(path.join(os.tmpdir(), 'synod-members-'));
afterAll(() => rmSync(root, { recursive: true }));

let made = 0;
let out = '';
let config = '';
beforeEach(() => {
  made += 1;
  out = path.join(root, String(made));
  config = path.join(out, 'cluster.json');
});

/** Creates a cluster whose servers have all been started once. */
async function begun(servers: number): Promise<void> {
  await init({ servers, basePort: 40_000, out });
  const loaded = loadConfig(config);
  for (const one of loaded.servers) await (await openStorage(one.dataDir, identityOf(loaded, one))).close();
}

function change(edit: (servers: Written['servers']) => Written['servers']): void {
  const written = JSON.parse(readFileSync(config, 'utf8')) as Written;
  writeFileSync(config, JSON.stringify({ ...written, servers: edit(written.servers) }));
}

function another(id: number): Written['servers'][number] {
  const port = 41_000 + 2 * id;
  return {
    id,
    pub: `tcp://127.0.0.1:${port}`,
    rep: `tcp://127.0.0.1:${port + 1}`,
    dataDir: `server-${id}`,
  };
}

/** All files with their sizes and times. */
function filesIn(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .sort()
    .map((name) => {
      const { size, mtimeMs } = statSync(path.join(folder, name));
      return `${name} ${size} ${mtimeMs}`;
    });
}

const CHANGES: readonly (readonly [string, number, (servers: Written['servers']) => Written['servers'], RegExp])[] = [
  [
    'two more servers',
    3,
    (servers) => [...servers, another(4), another(5)],
    /ids 1, 2, 3, 4, 5, .* is from a cluster with 1, 2, 3; /,
  ],
  ['two servers fewer', 5, (servers) => servers.slice(0, 3), /ids 1, 2, 3, .* is from a cluster with 1, 2, 3, 4, 5; /],
  [
    'another id',
    3,
    (servers) => servers.map((one) => (one.id === 3 ? { ...one, id: 4 } : one)),
    /ids 1, 2, 4, .* is from a cluster with 1, 2, 3; /,
  ],
  [
    'two swapped ids',
    3,
    (servers) => servers.map((one) => ({ ...one, id: [2, 1, 3][one.id - 1] ?? 0 })),
    /server 1 has the data folder of server 2, .*; give each server the folder that it had before$/,
  ],
];

test.each(CHANGES)(
  'commands refuse a server list that was edited by hand to have %s, before writing anything',
  async (_, size, edit, words) => {
    await begun(size);
    const before = readFileSync(config, 'utf8');
    change(edit);
    const files = filesIn(out);
    const { servers } = loadConfig(config);
    const commands = [
      ...servers.map(
        ({ id }) =>
          () =>
            server({ config, id }),
      ),
      () => log({ config, id: 1 }),
      () => verify({ config }),
      () => status({ config }),
    ];
    for (const command of commands) {
      await expect(command()).rejects.toMatchObject({
        name: 'ConfigError',
        problems: [expect.stringMatching(words)],
      });
    }
    expect(filesIn(out)).toEqual(files);
    writeFileSync(config, before);
    expect(await otherMembers(loadConfig(config))).toBeUndefined();
  },
);

test.each([
  ['4=127.0.0.1:42000', 'undo that with synod members remove 4, and run this again'],
  ['5=127.0.0.1:41008', 'undo that with synod members remove 4, and run this again'],
  ['2=127.0.0.1:42000', 'choose one that was never used, such as 5'],
  ['5=127.0.0.1:40004', 'server 2 has that port or the next one; choose two free ports'],
  ['5=127.0.0.1:39999', 'a balancer has that port or the next one; choose two free ports'],
  ['5=127.0.0.1', 'write it like 4=node4:7420'],
])(
  'while a membership change is unfinished, a replacement server with a used ID or an unusable address is refused with advice (%s: "%s")',
  async (newcomer, nextStep) => {
    await init({ servers: 3, basePort: 40_000, out });
    const written = JSON.parse(readFileSync(config, 'utf8')) as Written;
    const unfinished = {
      servers: [...written.servers, another(4)],
      founders: [1, 2, 3],
      members: [1, 2, 3],
      generation: 0,
    };
    writeFileSync(config, JSON.stringify({ ...written, ...unfinished }));
    await expect(members('replace', ['3', newcomer], { config })).rejects.toThrow(nextStep);
  },
);

test("a hand-edited member list is also detected on a host with only one server's folder", async () => {
  await begun(3);
  for (const id of [1, 3]) rmSync(path.join(out, `server-${id}`), { recursive: true });
  change((servers) => [...servers, another(4), another(5)]);
  expect(await otherMembers(loadConfig(config))).toMatch(
    /put those ids back, and use synod members to add or remove servers/,
  );
});

test('the check of the member list ignores data folders of other clusters, and those without an identity', async () => {
  await begun(3);
  change((servers) => [...servers, another(4), another(5)]);
  expect(await otherMembers({ ...loadConfig(config), cluster: 'other' })).toBeUndefined();
  for (const id of [1, 2, 3]) writeFileSync(path.join(out, `server-${id}`, 'owner.json'), '{');
  expect(await otherMembers(loadConfig(config))).toBeUndefined();
});

test('keygen creates the key of one server at a time, names the servers that still lack a key, and warns if a hand-added server cannot start', async () => {
  await init({ servers: 3, basePort: 40_000, out });
  change((servers) => [...servers, another(4), another(5)]);
  expect(await keygen({ config, for: 'server-4' })).toMatch(
    /^created .*server-4\.key\n[\s\S]*\nserver-5 has no key yet: npx synod keygen --config .* --for server-5$/,
  );
  expect(await keygen({ config, for: 'server-5' })).not.toMatch(/has no key yet|of no use/);
  change((servers) => servers.slice(0, 3));
  const loaded = loadConfig(config);
  await (await openStorage(loaded.servers[0]?.dataDir ?? '', identityOf(loaded, { id: 1 }))).close();
  change((servers) => [...servers, another(4), another(5)]);
  expect(await keygen({ config, for: 'server-4' })).toMatch(
    /^created .*server-4\.key\nThe server cannot start yet: .*; put those ids back, and use synod members to add or remove servers/,
  );
});
