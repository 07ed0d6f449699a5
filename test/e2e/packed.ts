/** The package as others get it: built, packed, and installed in a project of its own. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

const ROOT = path.resolve(__dirname, '../..');
const TSC = path.join(ROOT, 'node_modules/typescript/bin/tsc');

/** With the certificates that `own-data.ts` has put aside. */
export const NPM_ENV = { ...process.env, NODE_EXTRA_CA_CERTS: process.env.NPM_EXTRA_CA_CERTS };

/** A module with all that a careful project asks of its types. */
const STRICT = {
  compilerOptions: {
    strict: true,
    exactOptionalPropertyTypes: true,
    noUncheckedIndexedAccess: true,
    skipLibCheck: false,
    module: 'nodenext',
    moduleResolution: 'nodenext',
    target: 'es2023',
    lib: ['es2023'],
    types: ['node'],
  },
};

/** @returns a folder whose modules can import `synod`, with the examples in it, compiled */
export function projectWithPackage(): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-packed-'));
  const source = path.join(folder, 'source');
  const project = path.join(folder, 'project');
  const examples = path.join(project, 'node_modules/synod/examples');
  mkdirSync(project, { recursive: true });

  // Built elsewhere than in dist/, which other tests run meanwhile.
  for (const file of ['package.json', 'src/bin.js', 'config', 'docs', 'examples']) {
    cpSync(path.join(ROOT, file), path.join(source, file), { recursive: true });
  }
  run(process.execPath, [TSC, '-p', ROOT, '--noCheck', '--outDir', path.join(source, 'dist')], ROOT);
  require('../../scripts/build').writeImports(path.join(source, 'dist'));
  require('../../scripts/bundle').bundle(path.join(source, 'dist'));
  run('npm', ['pack', '--ignore-scripts', '--silent', '--pack-destination', folder], source);
  const packed = readdirSync(folder).find((name) => name.endsWith('.tgz')) ?? '';

  writeFileSync(path.join(project, 'package.json'), JSON.stringify({ type: 'module' }));
  const { devDependencies } = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8'));
  const types = `@types/node@${devDependencies['@types/node']}`;
  run('npm', ['install', '--prefer-offline', '--no-audit', '--no-fund', path.join(folder, packed), types], project);

  writeFileSync(path.join(project, 'tsconfig.json'), JSON.stringify(STRICT));
  for (const name of readdirSync(examples)) copyFileSync(path.join(examples, name), path.join(project, name));
  run(process.execPath, [TSC], project);
  return project;
}

function run(command: string, args: readonly string[], cwd: string): void {
  try {
    execFileSync(command, args, { cwd, env: NPM_ENV, encoding: 'utf8', stdio: 'pipe' });
  } catch (error) {
    const { stdout, stderr } = error as { stdout?: string; stderr?: string };
    throw new Error(`${path.basename(command)} ${args.join(' ')} failed:\n${stdout}${stderr}`);
  }
}
