import { readFileSync } from 'node:fs';
import path from 'node:path';

/** The folder of package.json. It is two levels up both from this source file and from every built bundle. */
export const ROOT = path.join(__dirname, '../..');

/** The version of Synod that this process runs. Read at startup, because an upgrade replaces package.json. */
export const VERSION: string = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8')).version;
