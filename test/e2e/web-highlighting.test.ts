/** Tests the time limit for syntax highlighting in the web app. */

import { invite, join, LAPTOP, say, sees, testPage, visit } from './browser';

/** A replacement for the highlighter's worker script. It simulates a language grammar whose matching never finishes. */
const ENDLESS = `addEventListener('message', ({ data }) => {
  if (!data.text.includes('endless')) return;
  postMessage('began');
  for (;;);
});`;

testPage('a code block whose highlighting never finishes stays plain, and the next one is highlighted', async () => {
  const page = await visit(await invite('ann'), { ...LAPTOP, serviceWorkers: 'block' });
  let workers = 0;
  await page.context().route('**/syntax-worker.js', async (route) => {
    workers += 1;
    const response = await route.fetch();
    await route.fulfill({ response, body: ENDLESS + (await response.text()) });
  });
  await join(page);
  const ended = page.waitForEvent('worker').then((worker) => new Promise((resolve) => worker.on('close', resolve)));
  for (const word of ['endless', 'endless', 'quick']) await say(page, `\`\`\`js\nreturn "${word}";\n\`\`\``);
  await sees(page, '"quick"', '.message .hljs-string');
  await ended;
  expect(await page.locator('.message pre code').allTextContents()).toEqual(
    ['endless', 'endless', 'quick'].map((word) => `return "${word}";`),
  );
  expect([await page.locator('.hljs-string').count(), workers]).toEqual([1, 2]);
});
