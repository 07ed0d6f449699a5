/** What a browser needs to show the web app: index.html, and all that this names. */
import { readFileSync, statSync } from 'node:fs';
import path from 'node:path';

export const WEB_APP = path.join(__dirname, '../../../dist/web');

/** Without the icon for the home screen, which is loaded when the web app is put there. */
export function firstLoad(): readonly string[] {
  return readFileSync(path.join(WEB_APP, 'index.html'), 'utf8').match(/(?<=(?:src|href)=")[^"]+(?<!\.png)(?=")/g) ?? [];
}

/** index.html is sent as it is. */
export function firstLoadBytes(encoding: 'br' | 'gzip'): number {
  const files = ['index.html', ...firstLoad().map((name) => `${name}.${encoding}`)];
  return files.reduce((sum, name) => sum + statSync(path.join(WEB_APP, name)).size, 0);
}
