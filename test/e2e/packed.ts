/** Packs Synod with npm and installs it in a separate project, so that tests see the package as its users do. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

const ROOT = path.resolve(__dirname, '../..');
const TSC = path.join(ROOT, 'node_modules/typescript-native/bin/tsc');

/** The environment for npm, with the extra CA certificates that `own-data.ts` removed from the tests' environment. */
const NPM_ENV = { NODE_EXTRA_CA_CERTS: process.env.NPM_EXTRA_CA_CERTS, ...process.env };

/** The strictest compiler options that a user of the package is likely to have. */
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

/** Packs this checkout, and installs it with `others` in a new project in that folder. */
export function installPackage(project: string, ...others: string[]): void {
  mkdirSync(project, { recursive: true });
  run('npm', ['pack', '--silent', ROOT], project);
  const packed = readdirSync(project).find((name) => name.endsWith('.tgz')) ?? '';
  writeFileSync(path.join(project, 'package.json'), JSON.stringify({ type: 'module' }));
  run('npm', ['install', '--prefer-offline', '--no-audit', '--no-fund', `./${packed}`, ...others], project);
}

/** @returns a folder whose modules can import `synod`, with the examples in it, compiled */
export function projectWithPackage(): string {
  const project = path.join(mkdtempSync(path.join(tmpdir(), 'synod-packed-')), 'project');
  const examples = path.join(project, 'node_modules/synod/examples');
  const { devDependencies } = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8'));
  installPackage(project, `@types/node@${devDependencies['@types/node']}`);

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
