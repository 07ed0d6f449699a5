/** `synod demo` with its real processes. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ChatWindow } from '../support/harness/chat-window';
import { PATIENCE_MS } from '../support/harness/constants';
import { KEYS, openDemo, TOUR, WAITING_MESSAGE } from './demo-window';

jest.setTimeout(4 * PATIENCE_MS);

const RETRY_MS = 2000;

let folder: string;
let window: ChatWindow;
beforeEach(() => {
  folder = mkdtempSync(path.join(os.tmpdir(), 'synod-demo-test-'));
});
afterEach(async () => {
  await window.dispose();
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});

/** The processes that have inherited the demo's environment, and all files in its home and temporary folders. */
function leftovers(): readonly string[] {
  const isOfDemo = (pid: string) => {
    try {
      return readFileSync(`/proc/${pid}/environ`, 'utf8').includes(folder);
    } catch {
      return false;
    }
  };
  const files = [...readdirSync(folder), ...readdirSync(path.join(folder, 'home-alice'))];
  return [...readdirSync('/proc').filter(isOfDemo), ...files.filter((name) => name !== 'home-alice')];
}

async function expectNoLeftovers(): Promise<void> {
  for (let waitedMs = 0; leftovers().length > 0 && waitedMs < PATIENCE_MS; waitedMs += 100) await sleep(100);
  expect(leftovers()).toEqual([]);
}

test("following the demo's hints breaks the cluster in every way, but loses no message and leaves no file or process", async () => {
  window = openDemo({ folder, rows: 120 });
  await window.until(/ada \(bot\).*@alice.*1 reply/s);
  for (const [shown, keys] of TOUR) {
    await window.until(shown);
    window.write(keys);
    // The demo refuses to wipe a server's data while another server is slow to answer, which can happen on a busy machine. So retry.
    while (keys === KEYS.wipe && (await window.until(/\d wiped|not wiped/)) === 'not wiped') {
      window.write(keys);
      await sleep(RETRY_MS);
    }
  }
  const sent = Number(await window.until(/Bots: (\d+) sent/));
  await window.until(new RegExp(`Bots: (?!${sent} )(\\d+) sent, \\1 confirmed, 0 lost, 0 doubled`));
  expect(window.text).toMatch(/RESOLVED server \d is down · after/);
  expect(window.text).not.toMatch(/firing|URGENT/i);
  expect(window.text.split(WAITING_MESSAGE)).toHaveLength(2);
  expect(await window.quit()).toBe(0);
  expect(window.text).toMatch(
    /You killed server (\d), wiped server \1, .*balancer \d\.\n.*paused.* \d\.\d\d s.*\n.*waited.*\n.*Nothing was lost/,
  );
  await expectNoLeftovers();
});

test('the demo refuses a wipe while another server is frozen, and killing the demo also ends the frozen server', async () => {
  window = openDemo({ folder });
  await window.until(/Bots: [1-9].*Press\s+F5/s);
  window.write(KEYS.hints);
  const selected = Number(await window.until(/▸ server (\d).*doubled ─*\n +F5 kill/s));
  window.write(KEYS.select.repeat(6 - selected) + KEYS.freeze + KEYS.select + KEYS.wipe);
  await window.until(/server 2 was not wiped/);
  await window.until(/server 1 frozen/);
  expect(leftovers()).not.toEqual([]);
  await window.dispose();
  await expectNoLeftovers();
});

test("the demo's counter detects a message that is withheld from a bot, and one that a bot gets twice", async () => {
  window = openDemo({ folder, program: path.join(__dirname, 'withhold-message.js') });
  await window.until(/confirmed, 1 lost, 1 doubled/);
});
