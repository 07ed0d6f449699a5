import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openInBrowser } from '../../../src/terminal/browser';

const LINK = "https://example.org/?a=$(id)&b='";
const { PATH } = process.env;
const folder = mkdtempSync(join(tmpdir(), 'synod-browser-'));

afterAll(() => {
  rmSync(folder, { recursive: true });
});

function program(name: string, script: string): string {
  const path = join(folder, name);
  writeFileSync(path, `#!/bin/sh\n${script}\n`);
  chmodSync(path, 0o755);
  return path;
}

/** Opens a link, and collects the notices that are shown to the user until one equals `last`. */
function told(environment: NodeJS.ProcessEnv, last: string): Promise<readonly string[]> {
  const texts: string[] = [];
  return new Promise((resolve) => {
    openInBrowser(LINK, environment, (text) => texts.push(text) && text === last && resolve(texts));
  });
}

test('without a browser, the URL is printed instead', async () => {
  expect(await told({ PATH: folder }, LINK)).toEqual([LINK]);
  expect(await told({ PATH: folder, BROWSER: program('fails', 'exit 1') }, LINK)).toEqual([`opening ${LINK}`, LINK]);
});

test('the first program in BROWSER that works is given the unchanged URL', async () => {
  const file = join(folder, 'opened');
  const browser = program('works', `printf '%s|' "$@" >${file}.part; mv ${file}.part ${file}`);
  await told({ PATH, BROWSER: `${folder}/missing:${browser} --new %s` }, `opening ${LINK}`);
  const read = () => {
    try {
      return readFileSync(file, 'utf8');
    } catch {
      return '';
    }
  };
  while (read() === '') await new Promise((resolve) => setTimeout(resolve, 20));
  expect(read()).toBe(`--new|${LINK}|`);
});
