/** What the web app does without being asked: it follows a room's end, and takes over from a tab that has closed. */

import type { Page } from 'playwright-core';
import { until } from '../support/harness/until';
import { cluster, enter, invite, network, press, say, sees, testPage } from './browser';

const LIST = `document.querySelector('.room .messages')`;
const FILE = { name: 'dump.log', mimeType: 'text/plain', buffer: Buffer.from('dump') };

const isAtEnd = (page: Page) =>
  until('the end', () => page.evaluate(`${LIST}.scrollHeight - ${LIST}.scrollTop - ${LIST}.clientHeight < 8`));

/** The list ignores a scroll in the frame in which it is resized, so this tries again. */
async function scrollUp(page: Page, pixels: number): Promise<void> {
  await until('the list is scrolled up', async () => {
    await page.evaluate(`${LIST}.scrollTop = ${LIST}.scrollHeight - ${LIST}.clientHeight - ${pixels}`);
    return page.locator('.to-end').isVisible();
  });
}

testPage(
  'a view that reaches the end follows it, a sent file comes into view, and an open tab gets the caption of a closed one',
  async () => {
    const [ann, net] = [cluster.client('ann'), await network()];
    await ann.joined();
    const page = await enter(await invite('bob', '--url', net.url), { viewport: { width: 1440, height: 500 } });
    await say(page, 'first');
    for (let at = 0; at < 25; at += 1) ann.post(`${at}`, `talk ${at}`);
    await sees(page, 'talk 24');
    await scrollUp(page, 300);
    await page.setInputFiles('[type=file]', FILE);
    await press(page, 'Send');
    await sees(page, 'dump.log');
    await page.locator('.upload').waitFor({ state: 'detached' });
    await isAtEnd(page);

    // A row grows without a render, as when a picture loads.
    await page.evaluate(`${LIST}.querySelector('.row:last-child').style.height = '200px'`);
    await isAtEnd(page);
    await scrollUp(page, 100);
    await page.setViewportSize({ width: 1440, height: 1600 });
    await page.locator('.to-end').waitFor({ state: 'detached' });

    const other = await page.context().newPage();
    await other.setViewportSize({ width: 1440, height: 1600 });
    await other.goto(net.url);
    await sees(other, 'first');
    await page.locator('.message').first().hover();
    await press(page, 'Reply');
    await page.locator('.thread textarea').waitFor();
    net.set('down');
    await page.setInputFiles('.thread [type=file]', FILE);
    await say(page, 'my analysis', '.thread');
    await page.locator('.upload').waitFor();
    await page.close();
    net.set('up');
    net.reset();
    await sees(other, /dump.log was not sent to a thread in #lobby/, '.toast');
    await other.locator('.message').first().hover();
    await press(other, 'Reply');
    expect([await other.inputValue('.thread textarea'), await other.inputValue('.room textarea')]).toEqual([
      'my analysis',
      '',
    ]);
  },
);
