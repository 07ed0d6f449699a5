/** A new chat's cluster.json names a JSON Schema for editors, which has no effect on the chat. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import Ajv from 'ajv';
import { updateHostFolders } from '../../../../src/cli/hosts/host-folders';
import { setupOf } from '../../../../src/cli/hosts/recovery';
import { type InitFlags, init } from '../../../../src/cli/install/init';
import { loadConfig } from '../../../../src/config/load';
import { ROOT } from '../../../../src/lib/version';

const root = mkdtempSync(path.join(tmpdir(), 'synod-schema-'));
afterAll(() => rmSync(root, { recursive: true }));

const read = (...names: string[]) => JSON.parse(readFileSync(path.join(...names), 'utf8'));
const RELEASED = read(ROOT, 'ops/cluster.schema.json');

/** @returns the folder of the new chat */
async function newChat(flags: Partial<InitFlags>): Promise<string> {
  const out = mkdtempSync(path.join(root, 'chat-'));
  await init({ basePort: 7400, identity: path.join(root, 'admin.pem'), out, ...flags });
  return out;
}

test.each([
  [{ servers: 3 }, '.'],
  [{ url: 'https://chat.example.org' }, '.'],
  [{ url: 'https://chat.example.org', hosts: 'a,b,c' }, '.'],
  [{ url: 'https://chat.example.org', hosts: 'a,b,c' }, 'b'],
])('after synod init with %j, the cluster.json in "%s" names a schema that accepts it', async (flags, folder) => {
  const out = await newChat(flags);
  const config = read(out, folder, 'cluster.json');
  const schema = read(out, folder, config.$schema);
  expect(schema).toEqual(RELEASED);
  expect(new Ajv().validate(schema, config)).toBe(true);
});

test('refreshing the host folders replaces the schema of an earlier release, but adds no $schema', async () => {
  const out = await newChat({ hosts: 'a,b,c' });
  const file = path.join(out, 'cluster.json');
  const folders = [out, path.join(out, 'a')];
  writeFileSync(file, JSON.stringify({ ...read(file), $schema: undefined }));
  for (const folder of folders) writeFileSync(path.join(folder, 'cluster.schema.json'), '{}');
  await updateHostFolders(loadConfig(file));
  for (const folder of folders) {
    expect(read(folder, 'cluster.schema.json')).toEqual(RELEASED);
    expect(read(folder, 'cluster.json')).not.toHaveProperty('$schema');
  }
});

test("$schema changes neither the loaded configuration nor the backup's copy of it", async () => {
  const file = path.join(await newChat({ servers: 1 }), 'cluster.json');
  const loaded = () => [loadConfig(file), setupOf(loadConfig(file))];
  const withSchema = loaded();
  writeFileSync(file, JSON.stringify({ ...read(file), $schema: undefined }));
  expect(loaded()).toEqual(withSchema);
});
