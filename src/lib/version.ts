import { readFileSync } from 'node:fs';
import path from 'node:path';

/** The folder of package.json. Files of the build are as deep as this one, wherever their source is. */
export const ROOT = path.join(__dirname, '../..');

/** The version of Synod that this process runs. Read at its start, because an update replaces the file. */
export const VERSION: string = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8')).version;
