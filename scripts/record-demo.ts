/**
 * Records `synod demo` in real time as the animation for the README, while a simulated user follows the demo's hints.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { openDemo, TOUR } from '../test/e2e/demo-window';
import { type Frame, recordingSvg, rowsOf } from './screen-svg';

const FRAME_MS = 100;
/**
 * The simulated user presses keys on this fixed schedule, so that the cluster's delays do not lengthen the recording.
 */
const STEP_MS = 2400;
/** The minimum time for which each hint stays on screen before the next key is pressed. */
const READING_MS = 1200;
/** How long the summary stays at the end. */
const SUMMARY_MS = 4000;
const MAX_MS = 30_000;
const MAX_BYTES = 500_000;

/** Runs the demo and returns it as an animated SVG. Throws if the result is too long or too large for the README. */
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
      throw new Error(
        `the recording is too long or too large (${ms} ms, ${bytes} bytes); try again on an idle machine`,
      );
    return svg;
  } finally {
    clearInterval(timer);
    await window.quit();
    rmSync(folder, { recursive: true });
  }
}
