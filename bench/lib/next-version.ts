/** A stand-in for the version after this one, for tests and measurements of upgrades: this build with higher version numbers. */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { FORMAT } from '../../src/storage/folder';
import { PROTOCOL_VERSION } from '../../src/wire/frames';

const ROOT = path.join(__dirname, '../..');

/** Copies the build into a folder. It uses the dependencies of this checkout. @returns its executable */
export function installNextVersion(folder: string): string {
  const root = path.join(folder, 'next-version');
  for (const name of ['dist', 'src/bin.js', 'package.json']) {
    cpSync(path.join(ROOT, name), path.join(root, name), { recursive: true });
  }
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(root, 'node_modules'));
  raise(path.join(root, 'dist/wire/frames.js'), 'PROTOCOL_VERSION', PROTOCOL_VERSION);
  raise(path.join(root, 'dist/storage/folder.js'), 'FORMAT', FORMAT);
  return path.join(root, 'src/bin.js');
}

function raise(file: string, name: string, value: number): void {
  const [code, line] = [readFileSync(file, 'utf8'), `exports.${name} = ${value};`];
  if (!code.includes(line)) throw new Error(`${file}: ${name} is not ${value}; run npm run build`);
  writeFileSync(file, code.replace(line, `exports.${name} = ${value + 1};`));
}
