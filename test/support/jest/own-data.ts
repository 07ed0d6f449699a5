/** Global setup: keeps the keys and state that tests create in a temporary folder, which is removed at the end. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

export default function setUp(): void {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-people-'));
  // environment.js gives each test file a home in it.
  process.env.SYNOD_TEST_HOMES = folder;
  // With further certificates, Node takes three times as long to start. Tests start it very often, and only npm needs them.
  process.env.NPM_EXTRA_CA_CERTS ??= process.env.NODE_EXTRA_CA_CERTS ?? '';
  delete process.env.NODE_EXTRA_CA_CERTS;
  process.env.SYNOD_TEST_CODE_CACHE = mkdtempSync(path.join(folder, 'code-'));
  const preload = JSON.stringify(path.join(__dirname, 'code-cache.js'));
  process.env.NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} --require ${preload}`;
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
}
