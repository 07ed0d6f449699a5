/** The version before this one, for tests and measurements of upgrades: its packed package, without the documents and the page. */
import { execFileSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import path from 'node:path';
import { OLDEST_VERSION } from '../src/wire/frames';

const ROOT = path.join(__dirname, '..');

/** Unpacks it into a folder. It uses the dependencies of this checkout. @returns its executable */
export function installVersionBefore(folder: string): string {
  execFileSync('tar', ['-xzf', path.join(ROOT, `test/e2e/versions/protocol-${OLDEST_VERSION}.tgz`), '-C', folder]);
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'package/node_modules'));
  return path.join(folder, 'package/src/bin.js');
}
