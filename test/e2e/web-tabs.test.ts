/** Tests what the web app does by itself: following new messages, taking over from a closed tab, keeping the focus, and updating times. */

import type { Page } from 'playwright-core';
import { synod } from '../support/harness/cluster';
import type { JsonClient } from '../support/harness/json-client';
import { until } from '../support/harness/until';
import {
  cluster,
  enter,
  inspect,
  invite,
  LAPTOP,
  network,
  openSettings,
  PHONE,
  press,
  say,
  sees,
  sharedCluster,
} from './browser';

const LIST = `document.querySelector('.room .messages')`;
const FILE = { name: 'dump.log', mimeType: 'text/plain', buffer: Buffer.from('dump') };

const DAY_MS = 86_400_000;

let ann: JsonClient;
const testPage = sharedCluster({}, async () => {
  ann = cluster.client('ann');
  await ann.joined();
});

const isAtEnd = (page: Page) =>
  until('the end', () => page.evaluate(`${LIST}.scrollHeight - ${LIST}.scrollTop - ${LIST}.clientHeight < 8`));

/** Scrolls the message list up. Retries, because the list ignores a scroll that happens in the same animation frame as a resize. */
async function scrollUp(page: Page, pixels: number): Promise<void> {
  await until('the list is scrolled up', async () => {
    await page.evaluate(`${LIST}.scrollTop = ${LIST}.scrollHeight - ${LIST}.clientHeight - ${pixels}`);
    return page.locator('.to-end').isVisible();
  });
}

testPage(
  "the message list scrolls to new messages and sent files, and the caption of a closed tab's unsent file becomes a draft in another tab",
  async () => {
    const net = await network();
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

    // Make the last row taller without a re-render, as happens when a picture loads. The list must stay scrolled to its end.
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

/** Presses a button with the keyboard, in the dialog if one is open. */
async function activate(page: Page, name: string | RegExp): Promise<void> {
  await page
    .getByRole('button', { name, exact: true })
    .and(page.locator('dialog *, body:not(:has(dialog)) *'))
    .press('Enter');
}

const hasFocus = (page: Page, selector: string) => page.locator(selector).and(page.locator(':focus')).waitFor();

testPage(
  'when the focused element is removed, the focus moves to a neighbouring element, to the control that opened it, or to the input',
  async () => {
    const page = await enter(await invite('cat'));
    await say(page, '/join focus');
    await activate(page, /^Create the public room/);
    await hasFocus(page, '.room textarea[aria-label$=focus]');

    // The button that opens the menu exists only while the mouse is over the message.
    await say(page, 'a note');
    await page.locator('.message').hover();
    await press(page, 'More');
    await page.locator('.menu').hover();
    await page.locator('.toolbar').waitFor({ state: 'detached' });
    await activate(page, 'Save for later');
    await activate(page, 'Save to my inbox, without a reminder');
    await hasFocus(page, '.message');
    await page.locator('.toast button').press('Enter');
    await hasFocus(page, '.room textarea');
    await activate(page, /^Inbox/);
    await activate(page, 'Done');
    await hasFocus(page, '.panel *');

    await openSettings(page, 'Notifications');
    await activate(page, '1 hour: Pause notifications');
    await hasFocus(page, '[aria-label="Resume: Notifications"]');
    for (const word of ['one', 'two']) {
      await page.getByLabel('New keyword').fill(word);
      await activate(page, 'Add: Keyword');
      await page.getByLabel(`Remove: ${word}`).waitFor();
    }
    await activate(page, 'Remove: one');
    await hasFocus(page, '[aria-label="Remove: two"]');
    await page.evaluate('document.activeElement.disabled = true');
    await hasFocus(page, '[name=word]');
    await page.keyboard.press('Escape');
    await hasFocus(page, '.sidebar .foot button');

    // In a smaller window, the side panel covers the room, so the focus must move from the room's input field to the panel.
    await page.focus('.room textarea');
    await page.setViewportSize({ width: 800, height: 600 });
    await hasFocus(page, '.panel h2');

    const phone = await enter(await invite('dan'), PHONE);
    ann.write(JSON.stringify({ type: 'post', id: 'call', room: 'lobby', text: '@dan help', urgent: true }));
    await phone
      .locator('.escalation')
      .getByRole('button', { name: /^Acknowledge/ })
      .press('Enter');
    await hasFocus(phone, '.room .messages');
  },
);

testPage('a chosen theme applies to all tabs, and after a reload before the web app has loaded', async () => {
  const page = await enter(await invite('eve'), { ...LAPTOP, serviceWorkers: 'block' });
  const other = await page.context().newPage();
  await other.goto(page.url());
  const COLOURS = `getComputedStyle(document.documentElement).backgroundColor + document.querySelector('[name=theme-color]').content`;
  const LIGHT = 'rgb(255, 255, 255)'.repeat(2);
  const DARK = 'rgb(25, 27, 33)'.repeat(2);
  const shows = (tab: Page, colours: string) => until(colours, async () => (await tab.evaluate(COLOURS)) === colours);
  await openSettings(page, 'Theme');
  await inspect(page, 'appearance');
  await page.getByLabel('Colours').selectOption('Dark');
  for (const tab of [page, other]) await shows(tab, DARK);
  await other.route('**/main.js', (route) => route.abort());
  await other.reload();
  expect(await other.evaluate(COLOURS)).toBe(DARK);

  await page.emulateMedia({ colorScheme: 'dark' });
  await page.getByLabel('Colours').selectOption('Light');
  await shows(page, LIGHT);
  await page.getByLabel('Colours').selectOption('Same as the system');
  await shows(page, DARK);
  await page.emulateMedia({ colorScheme: 'light' });
  await shows(page, LIGHT);
});

testPage('times follow the locale, and labels such as Today change overnight without any event', async () => {
  // Choose a time zone in which it is now about noon, so that the test never runs across midnight.
  const east = 12 - new Date().getUTCHours();
  const timezoneId = `Etc/GMT${east > 0 ? '-' : '+'}${Math.abs(east)}`;
  const net = await network();
  const page = await enter(await invite('fay', '--url', net.url), { ...LAPTOP, locale: 'en-US', timezoneId });
  await say(page, '/join days');
  await press(page, /^Create the public room/);
  await page.locator('textarea[aria-label$=days]').waitFor();
  await say(page, 'a question');
  await page.locator('.room .message').press('Enter');
  await press(page, 'Save for later');
  await press(page, /^Remind me on Monday at 9:00\sAM$/);
  await sees(page, /with a reminder on Monday, \w+ \d+, \d+ at 9:00\sAM/, '.toasts');
  await say(page, '/pause 1d');
  await sees(page, /Paused until \w+ \d+, (\d+, )?\d+:\d\d\s[AP]M/, '.sidebar');
  await page.locator('.room .message').press('Enter');
  await press(page, 'Reply');
  await say(page, 'an answer', '.thread');
  await sees(page, /^Today, /, '.room .message');
  await sees(page, 'Today', '.thread .day > h2');
  const other = await page.context().newPage();
  await other.goto(page.url());
  await press(other, /^Inbox/);
  await sees(other, /Today, /, '.inbox .where');

  // Cut the network first. Otherwise the clock jump would make the web app reconnect and redraw everything, which would hide whether the
  // app updates the displayed times by itself.
  net.set('down');
  await page.clock.setFixedTime(Date.now() + DAY_MS - 3_600_000);
  for (const where of ['.room .day > h2', '.thread .day > h2', '.room .message']) await sees(page, /^Yesterday/, where);
  await sees(other, /Yesterday, /, '.inbox .where');
  await sees(page, /Paused until \d+:\d\d\s[AP]M/, '.sidebar');
  expect(await page.getByText('Today').count()).toBe(0);
});

testPage('the offline copy has the history of a room in which nothing was posted since the page loaded', async () => {
  const page = await enter(await invite('hal'));
  await say(page, 'before the reload');
  await sees(page, 'before the reload', '.message:not(.echo)');
  await page.addInitScript(`localStorage.removeItem('last seen 3')`);
  await page.reload();
  await until('the copy', () => page.evaluate(`localStorage['last seen 3']?.includes('before the reload')`));
});

testPage("without a network, the offline copy drops messages past the room's or the chat's retention", async () => {
  const net = await network();
  const page = await enter(await invite('gus', '--url', net.url));
  await synod(['people', 'role', 'gus', 'admin', '--config', cluster.config]);
  const stored = () => page.evaluate<string>(`localStorage['last seen 3'] ?? ''`);
  await say(page, '/msg ann a private word');
  await say(page, '/retain all 5d');
  await sees(page, 'whole chat is now', '.toasts');
  await say(page, '/join lobby');
  await page.locator('textarea[aria-label$=lobby]').waitFor();
  await say(page, '/retain 2d');
  await sees(page, 'kept here');
  await say(page, 'a public word');
  await until('a worker', () => page.evaluate('!!navigator.serviceWorker.controller'));
  await until('the copy', async () => /public word/.test(await stored()) && /private word/.test(await stored()));
  await page.goto('about:blank');
  net.set('down');

  await page.clock.install({ time: Date.now() + DAY_MS });
  await page.goto(net.url);
  await sees(page, 'a public word', '.past');
  await page.clock.fastForward(2 * DAY_MS);
  await page.locator('.past').first().waitFor({ state: 'detached' });
  expect([/public word/.test(await stored()), /private word/.test(await stored())]).toEqual([false, true]);

  await page.goto('about:blank');
  await page.clock.setFixedTime(Date.now() + 6 * DAY_MS);
  await page.goto(net.url);
  await page.locator('.room textarea').waitFor();
  expect(await stored()).not.toContain('private word');
});

testPage('a room whose messages have expired says so, instead of looking new', async () => {
  const page = await enter(await invite('ida'));
  await say(page, 'a short-lived word');
  await sees(page, 'a short-lived word');
  await synod(['people', 'role', 'ann', 'admin', '--config', cluster.config]);
  ann.write(JSON.stringify({ type: 'set-chat-retention', ageMs: 1000, confirmed: true }));
  await sees(page, 'Earlier messages were deleted', '.beginning');
  ann.write(JSON.stringify({ type: 'set-chat-retention', ageMs: 0 }));
});
