/**
 * Runs a folder of scenario files as tests. Each block in a file has commands, a line of dashes, and the expected trace.
 * With `SYNOD_REWRITE=1` the traces are recorded again; review the diff afterwards.
 */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const DASHES = '----';

/** The system under test, as the commands of one file drive it. */
export interface Story {
  play(command: string): void;
  /** Returns the trace since the last call. */
  take(): readonly string[];
}

/** Declares one test for each `.txt` file. `title` has a `%s` for the file's name. */
export function testScenarios(title: string, folder: string, begin: () => Story): void {
  const files = readdirSync(folder).filter((name) => name.endsWith('.txt'));
  test.each(files)(title, (name) => {
    const path = join(folder, name);
    const written = readFileSync(path, 'utf8');
    const story = begin();
    const blocks = written.split(/\n\n+/).map((block) => playBlock(story, block.trimEnd()));
    const played = `${blocks.join('\n\n')}\n`;
    if (process.env.SYNOD_REWRITE === '1') writeFileSync(path, played);
    else expect(played).toBe(written);
  });
}

function playBlock(story: Story, block: string): string {
  const lines = block.split('\n');
  const dashes = lines.indexOf(DASHES);
  const commands = dashes < 0 ? lines : lines.slice(0, dashes);
  for (const command of commands) if (!command.startsWith('#')) story.play(command);
  const trace = story.take();
  return [...commands, ...(trace.length > 0 || dashes >= 0 ? [DASHES, ...trace] : [])].join('\n');
}
