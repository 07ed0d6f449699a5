/** The files that a browser must load to show the web app: index.html, and everything that it references. */
import { readFileSync, statSync } from 'node:fs';
import path from 'node:path';

export const WEB_APP = path.join(__dirname, '../../../dist/web');

/** The referenced files, except the home screen icon, which is loaded only when the web app is installed. */
export function firstLoad(): readonly string[] {
  return readFileSync(path.join(WEB_APP, 'index.html'), 'utf8').match(/(?<=(?:src|href)=")[^"]+(?<!\.png)(?=")/g) ?? [];
}

/** The total transfer size. index.html is sent uncompressed. */
export function firstLoadBytes(encoding: 'br' | 'gzip'): number {
  const files = ['index.html', ...firstLoad().map((name) => `${name}.${encoding}`)];
  return files.reduce((sum, name) => sum + statSync(path.join(WEB_APP, name)).size, 0);
}
