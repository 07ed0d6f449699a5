/** Records the real demo, at its real speed, while a user follows its hints. */
import { mkdtempSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { openDemo, TOUR } from '../test/e2e/demo-window';
import { type Frame, recordingSvg, rowsOf } from './screen-svg';

const FRAME_MS = 100;
/** The user presses a key this often, so that the cluster's own delays do not add to the recording's length. */
const STEP_MS = 2400;
/** The user looks at a hint for at least this long. */
const READING_MS = 1200;
/** How long the summary stays at the end. */
const SUMMARY_MS = 4000;
const MAX_MS = 30_000;
const MAX_BYTES = 500_000;

/** @returns an animated SVG @throws Error if it is too long or too large for the README */
export async function recordDemo(): Promise<string> {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'synod-recording-'));
  const window = openDemo({ folder, columns: 110, rows: 26 });
  const frames: Frame[] = [];
  let timer: NodeJS.Timeout | undefined;
  try {
    await window.until(/1 reply/);
    const startMs = performance.now();
    const addFrame = () => frames.push({ atMs: performance.now() - startMs, rows: rowsOf(window.terminal) });
    addFrame();
    timer = setInterval(addFrame, FRAME_MS);
    for (const [step, [shown, keys]] of TOUR.entries()) {
      await window.until(shown);
      const leftMs = startMs + (step + 1) * STEP_MS - performance.now();
      await sleep(keys === '' ? SUMMARY_MS : Math.max(READING_MS, leftMs));
      window.write(keys);
    }
    const ms = Math.round(performance.now() - startMs);
    const svg = recordingSvg(
      window.terminal,
      'The demo: servers are killed and wiped, and no message is lost',
      frames,
      ms,
    );
    const bytes = Buffer.byteLength(svg);
    if (ms > MAX_MS || bytes > MAX_BYTES)
      throw new Error(`the recording has ${ms} ms and ${bytes} bytes; try an idle machine`);
    return svg;
  } finally {
    clearInterval(timer);
    await window.quit();
    rmSync(folder, { recursive: true });
  }
}
