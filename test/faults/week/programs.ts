/** Starts the programs of a run, and writes its log. The run has its own PID namespace, so all of them end with it. */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { PATIENCE_S } from '../chaos/tools';

export function timeOf(at: number): string {
  return new Date(at).toISOString().slice(11, 19);
}

export function log(text: string): void {
  console.log(`${timeOf(Date.now())} ${text}`);
}

/** Starts a program whose output goes to the file `NAME.log` in the working directory, which is the run's folder. */
export function launch(name: string, [program = '', ...words]: readonly string[], env = {}, cwd = '.'): ChildProcess {
  const file = openSync(`${name}.log`, 'a');
  const child = spawn(program, words, { cwd, env: { ...process.env, ...env }, stdio: ['ignore', file, file] });
  closeSync(file);
  return child;
}

/** Waits until a URL answers with success. */
export async function untilServing(url: string): Promise<void> {
  const deadlineMs = performance.now() + 1000 * PATIENCE_S;
  while (!(await fetch(url, { signal: AbortSignal.timeout(3000) }).catch(() => {}))?.ok) {
    if (performance.now() > deadlineMs) throw new Error(`${url} has not answered for ${PATIENCE_S} s`);
    await sleep(500);
  }
}
