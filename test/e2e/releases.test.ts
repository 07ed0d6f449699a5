/**
 * What each release left behind, in test/releases: the data folder of a server on which people used the chat, and its export.
 * Later versions must serve the one and import the other. SYNOD_REWRITE=1 adds those of a new version. It never replaces any.
 */
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT, VERSION } from '../../src/lib/version';
import { LOCK } from '../../src/store/journal/folder';
import { until } from '../protocol/transport/until';
import { Cluster, synod } from './cluster';
import type { JsonClient } from './json-client';

const RELEASES = path.join(__dirname, '../releases');
const PICTURE = path.join(ROOT, 'src/web/static/icon.png');

let cluster: Cluster;
beforeEach(async () => {
  cluster = await Cluster.create({ servers: 1 });
  cluster.configure((config) => Object.assign(config, { url: 'https://chat.example.org' }));
});
afterEach(() => cluster.stop());

async function run(...words: string[]): Promise<string> {
  const { stdout, stderr, status } = await synod(
    words[0] === 'export' ? words : [...words, '--config', cluster.config],
  );
  if (status !== 0) throw new Error(`${words[0]}: ${stderr}`);
  return stdout;
}

async function does(client: JsonClient, room: string, ...commands: string[]): Promise<void> {
  for (const command of commands) expect([command, (await client.command(command, room)).type]).not.toContain('error');
}

/** The records of an export. The audit log is left out, as it notes each new configuration. */
const recordsOf = (text: string) =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
    .filter(({ room }) => room !== '!audit');

async function exported(): Promise<string> {
  const backup = path.join(cluster.folder, 'backup');
  await run('backup', backup);
  return run('export', backup);
}

function hasParts(): boolean {
  const parts = path.join(cluster.dataDir(1), 'parts');
  return existsSync(parts) && readdirSync(parts).length > 0;
}

/** Uses what leaves traces in a data folder, both before a snapshot and after it. */
async function keepRelease(folder: string): Promise<void> {
  cluster.configure(({ limits }) => Object.assign(limits, { snapshotBytes: 65_536 }));
  cluster.startAll();
  await cluster.untilServing();
  const ann = cluster.client('ann');
  await ann.joined();
  const bob = cluster.client('bob');
  await bob.joined();
  for (const room of ['plans', 'later']) {
    await does(ann, 'lobby', `/create ${room}`, `/msg bob about ${room}`);
    await does(ann, room, '/topic What comes next', '/private on', '/invite bob', `/lock ${room} deploying`);
    await does(ann, room, `/bot add ${room}-bot`, `/webhook add ${room}-webhook`, '/me thinks', '/me types a secret');
    await does(bob, room, `/join ${room}`, '/reply #1 Grüße, **世界** 🎉', '/react tada #1', '/level all');
    await does(ann, room, '/edit #1 thinks again', '/delete #2', `/people invite ${room}-invitee`);
    await does(ann, room, '/pin #1', '/also #1 for everybody', `/people invite ${room}-guest guest`);
    await does(ann, room, `/chat-name Our ${room}`, `/profile title Head of ${room}`, '/devices recovery');
    await does(bob, room, '/profile name Bob Müller', '/favourite', `/keyword ${room}`, '/quiet-hours 22:00-07:00 UTC');
    await run('post', '--nick', 'ann', '--room', room, '--file', PICTURE, 'a picture');
    if (room === 'later') break;
    // Only a long list is stored in the folder `parts`.
    for (let count = 0; !hasParts(); count += 1) {
      const founder = count % 2 ? ann : bob;
      await does(founder, 'lobby', `/create filler-${count}`);
      await does(founder, `filler-${count}`, `/topic ${'filler '.repeat(70)}`);
    }
    for (const part of 'abcdefghijklmnopqrst') ann.post(part, `filler ${part} `.repeat(400));
    await ann.allAcked();
  }
  ann.post('last', 'The release is out');
  await ann.allAcked();
  await Promise.all([ann.end(), bob.end()]);
  const records = await exported();
  await cluster.signal('server 1', 'SIGTERM');
  cpSync(cluster.dataDir(1), path.join(folder, 'data-folder'), { recursive: true });
  rmSync(path.join(folder, 'data-folder', LOCK));
  writeFileSync(path.join(folder, 'export.jsonl'), records);
}

test('this version has its data folder and its export there', async () => {
  const folder = path.join(RELEASES, VERSION);
  if (process.env.SYNOD_REWRITE && !existsSync(folder)) await keepRelease(folder);
  expect(readdirSync(folder)).toEqual(['data-folder', 'export.jsonl']);
});

test.each(readdirSync(RELEASES))('the data folder of %s is served, and its export is imported', async (version) => {
  const file = path.join(RELEASES, version, 'export.jsonl');
  const records = recordsOf(readFileSync(file, 'utf8'));
  cpSync(path.join(RELEASES, version, 'data-folder'), cluster.dataDir(1), { recursive: true });
  await run('verify');
  cluster.startAll();
  await cluster.untilServing();
  // Exports no longer have the pause of slow mode.
  expect(recordsOf(await exported())).toMatchObject(records.map(({ pauseMs: _, ...record }) => record));
  const newcomer = cluster.client('newcomer', '--history', '1');
  await newcomer.sees(['The release is out']);
  const found = async () => JSON.stringify(await newcomer.command('/search release'));
  await until('the search finds it', async () => (await found()).includes('The release is out'));

  const imported = path.join(cluster.folder, 'imported');
  await run('import', '--out', imported, file);
  const said = (all: typeof records) =>
    all.map(({ type, room, nick, name, text, data }) => [type, room, nick, name, text, data]);
  expect(said(recordsOf(await run('export', imported)))).toEqual(said(records));
});
