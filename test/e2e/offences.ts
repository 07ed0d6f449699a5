/** Collects the problems that any page of a browser test has had, so that they fail the test. */
import type { BrowserContext } from 'playwright-core';

export const offences: string[] = [];

/** Records each uncaught error, unhandled rejection and violation of the content security policy in a browser's pages. */
export function watchForErrors(context: BrowserContext): void {
  context.on('weberror', (error) => offences.push(String(error.error().stack)));
  context.on('console', (line) => /Content Security/.test(line.text()) && offences.push(line.text()));
}

/** Fails if a page has had a problem since the last call. Call it after each test, once the pages are closed. */
export function expectNoOffences(): void {
  expect([...new Set(offences.splice(0))]).toEqual([]);
}
