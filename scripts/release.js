/**
 * `npm run release [FOLDER]`: packs the program with its locked libraries into synod-VERSION.tar.gz, and writes its checksum
 * for `sha256sum -c` beside it. This script needs GNU tar; the packed program needs only Node.
 */
'use strict';
const { execFileSync } = require('node:child_process');
const { createHash } = require('node:crypto');
const { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } = require('node:fs');
const path = require('node:path');
const { releaseFiles } = require('../dist/cli/install/release');
const { version } = require('../package.json');

const root = path.join(__dirname, '..');
const file = path.resolve(process.argv[2] ?? root, `synod-${version}.tar.gz`);
const partial = `${file}.partial`;
// Store neutral owners and modes, so that the builder's user ID and umask do not apply when root unpacks the archive.
const neutral = ['--owner=0', '--group=0', '--numeric-owner', '--mode=u=rwX,go=rX'];
const layout = ['--dereference', '--hard-dereference', `--transform=s,^,synod-${version}/,`];

try {
  mkdirSync(path.dirname(file), { recursive: true });
  execFileSync('tar', ['-czf', partial, ...neutral, ...layout, '-C', root, ...releaseFiles(root)], {
    stdio: 'inherit',
  });
  renameSync(partial, file);
  const checksum = createHash('sha256').update(readFileSync(file)).digest('hex');
  writeFileSync(`${file}.sha256`, `${checksum}  ${path.basename(file)}\n`);
  console.log(file);
} catch (error) {
  rmSync(partial, { force: true });
  console.error(error.message);
  process.exitCode = 1;
}
