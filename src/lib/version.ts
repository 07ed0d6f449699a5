import { readFileSync } from 'node:fs';
import path from 'node:path';

/** The version of Synod that this process runs. Read at its start, because an update replaces the file. */
export const VERSION: string = JSON.parse(readFileSync(path.join(__dirname, '../../package.json'), 'utf8')).version;
