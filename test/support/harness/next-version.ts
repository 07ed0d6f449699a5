/** A stand-in for the version after this one, for tests and measurements of upgrades: this build with higher version numbers. */
import { cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { PROTOCOL_VERSION } from '../../../src/protocol/wire/frames';
import { FORMAT } from '../../../src/store/journal/folder';

const ROOT = path.join(__dirname, '../../..');

/** Copies the build into a folder. It uses the dependencies of this checkout. @returns its executable */
export function installNextVersion(folder: string): string {
  const root = path.join(folder, 'next-version');
  for (const name of ['dist/program', 'dist/web', 'src/bin.js', 'package.json']) {
    cpSync(path.join(ROOT, name), path.join(root, name), { recursive: true });
  }
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(root, 'node_modules'));
  raise(root, 'PROTOCOL_VERSION', PROTOCOL_VERSION);
  raise(root, 'FORMAT', FORMAT);
  return path.join(root, 'src/bin.js');
}

function raise(root: string, name: string, value: number): void {
  const folder = path.join(root, 'dist/program');
  const line = `var ${name} = ${value};`;
  const files = readdirSync(folder).map((one) => path.join(folder, one));
  const [file, ...others] = files.filter((one) => readFileSync(one, 'utf8').includes(line));
  if (!file || others.length > 0) throw new Error(`${folder}: not just one file has "${line}"; run npm run build`);
  writeFileSync(file, readFileSync(file, 'utf8').replace(line, `var ${name} = ${value + 1};`));
}
