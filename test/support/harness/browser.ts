/** Runs the installed Chromium headless. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import type { Browser } from 'playwright-core';

/** The path of a program on the PATH; undefined if there is none. */
export function findProgram(name: string): string | undefined {
  return process.env.PATH?.split(path.delimiter)
    .map((folder) => path.join(folder, name))
    .find(existsSync);
}

export const CHROMIUM = ['chromium', 'chromium-browser', 'google-chrome'].map(findProgram).find(Boolean);

export async function launchBrowser(executablePath = CHROMIUM): Promise<Browser> {
  if (!executablePath) throw new Error('there is no chromium on the PATH; install it');
  const { chromium } = await import('playwright-core');
  return chromium.launch({ executablePath, args: ['--disable-gpu', '--disable-quic'] });
}
