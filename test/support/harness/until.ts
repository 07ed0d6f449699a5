/** Waits for a condition, never for a fixed time. */
import { freePorts } from './ports';

/**
 * The timeout for a condition. No passing test waits this long, even on a busy machine. It is shorter than Jest's timeout, so that a
 * failure reports which condition was not met.
 */
export const PATIENCE_MS = 90_000;

/** A condition is checked less often the longer it takes, so that long waits leave the processor to other tests. */
const MAX_PAUSE_MS = 30;

/** Resolves once the condition holds. @throws Error if it never does */
export async function until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + PATIENCE_MS;
  for (let pauseMs = 1; !(await holds()); pauseMs = Math.min(pauseMs + 1, MAX_PAUSE_MS)) {
    if (performance.now() > deadlineMs) throw new Error(`never: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

/** An address on this host that nobody uses, and that no other test can get. */
export async function freeAddress(): Promise<string> {
  return `tcp://127.0.0.1:${await freePorts(1)}`;
}

export const bytes = (text: string): Uint8Array => Buffer.from(text);
export const text = (frame: Uint8Array | undefined): string => Buffer.from(frame ?? []).toString();
