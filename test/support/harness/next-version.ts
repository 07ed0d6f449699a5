/** A stand-in for the version after this one, for tests and measurements of upgrades: this build with higher version numbers. */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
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
  const assignment = new RegExp(`\\b${name}=\\s*${value}\\b`, 'g');
  const file = path.join(root, 'dist/program/main.js');
  const program = readFileSync(file, 'utf8');
  if (program.match(assignment)?.length !== 1)
    throw new Error(`${file}: does not set ${name} to ${value} just once; run npm run build`);
  writeFileSync(file, program.replace(assignment, `${name}=${value + 1}`));
}
