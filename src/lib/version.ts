import { readFileSync } from 'node:fs';
import path from 'node:path';

/** The folder of package.json. The path also holds in the build, where every bundle is two folders deep like this file. */
export const ROOT = path.join(__dirname, '../..');

/** The version of Synod that this process runs. Read at startup, because an upgrade replaces package.json. */
export const VERSION: string = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8')).version;
