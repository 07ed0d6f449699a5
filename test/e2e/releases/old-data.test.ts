/** Tests that every command refuses the data folders and backups of format 19, which moves by its export, and leaves them unchanged. */
import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../../../src/lib/version';
import { openFiles } from '../../../src/store/journal/server-storage';
import { Cluster, synod } from '../../support/harness/cluster';

const RELEASE = path.join(ROOT, 'test/e2e/releases/recorded/0.4.0');
const WAY_FORWARD = /^.*format 19, .*export them with the old version.*\n$/;

let cluster: Cluster;
let paths: Record<'DATA' | 'BACKUP' | 'NEW' | 'EXPORT', string>;
beforeAll(async () => {
  cluster = await Cluster.create({ servers: 1 });
  const inFolder = (name: string) => path.join(cluster.folder, name);
  paths = {
    DATA: cluster.dataDir(1),
    BACKUP: inFolder('backup'),
    NEW: inFolder('new'),
    EXPORT: path.join(RELEASE, 'export.jsonl'),
  };
  mkdirSync(paths.BACKUP);
  const label = { format: 19, logId: 'a', round: 1, snapshot: { name: 'snapshots/a', bytes: 1 } };
  writeFileSync(path.join(paths.BACKUP, 'backup.json'), JSON.stringify(label));
});
afterAll(() => cluster.stop());

function contentOf(entry: string): unknown {
  if (statSync(entry).isFile()) return createHash('sha256').update(readFileSync(entry)).digest('hex');
  return Object.fromEntries(readdirSync(entry).map((name) => [name, contentOf(path.join(entry, name))]));
}

function run(command: string) {
  const words = command.split(' ').map((word) => Reflect.get(paths, word) ?? word);
  return synod(words[0] === 'export' ? words : [...words, '--config', cluster.config]);
}

async function expectRefusal(command: string, line = WAY_FORWARD, status = 65): Promise<void> {
  const before = contentOf(cluster.folder);
  expect(await run(command)).toEqual({ status, stdout: '', stderr: expect.stringMatching(line) });
  expect(contentOf(cluster.folder)).toEqual(before);
}

test.each(['export BACKUP', 'restore BACKUP', 'backup BACKUP', 'import BACKUP', 'import EXPORT --out BACKUP'])(
  'synod %s refuses a backup in an obsolete format',
  (command) => expectRefusal(command),
);

describe('a data folder in an obsolete format', () => {
  // Only owner.json is read before the refusal, so the other files may be those of a later release.
  beforeEach(() => {
    cpSync(path.join(RELEASE, 'data-folder'), paths.DATA, { recursive: true });
    const owner = path.join(paths.DATA, 'owner.json');
    writeFileSync(owner, JSON.stringify({ ...JSON.parse(readFileSync(owner, 'utf8')), format: 19 }));
  });
  afterEach(() => cluster.wipe(1));

  test.each([
    'server --id 1',
    'supervise -- server --id 1',
    'run',
    'verify',
    'verify --repair',
    'log --id 1',
    'backup NEW',
    'backup NEW --id 1',
    'export DATA',
  ])('is refused by synod %s', (command) => expectRefusal(command));

  test('is overwritten neither by a restore nor by an import', async () => {
    await expectRefusal('restore NEW', /move its contents elsewhere/);
    await expectRefusal('import EXPORT', /add --replace/);
  });

  test('is moved away by synod import --replace, but not while its server runs', async () => {
    const server = await openFiles(paths.DATA, 'write');
    await expectRefusal('import EXPORT --replace', /the cluster is running/, 73).finally(() => server.close());
    const before = contentOf(paths.DATA);
    const { stderr } = await run('import EXPORT --replace');
    expect(contentOf(/moved the data of .* to (.*)/.exec(stderr)?.[1] ?? '')).toEqual(before);
  });
});
