/** Groups and urgent messages in the web app, on two phones. */

import { SHOWING_LOCK } from '../../src/web/core/showing-lock';
import { synod } from '../support/harness/cluster';
import { until } from '../support/harness/until';
import { cluster, enter, inspect, invite, openSettings, PHONE, press, say, sees, testPage } from './browser';

/**
 * A script that lists the notifications on screen. Like the web app, it holds `SHOWING_LOCK` meanwhile, because Chromium loses track of a
 * notification that is shown while the notifications are being listed.
 */
const TITLES = `navigator.locks.request('${SHOWING_LOCK}', () => registration.getNotifications())
  .then((all) => all.map(({ title, actions }) => [title, actions[0]?.title]), () => 'stolen')`;
const COUNT_BEEPS =
  'self.beeps = 0; OscillatorNode.prototype.start = new Proxy(OscillatorNode.prototype.start, { apply: (...all) => (Reflect.apply(...all), self.beeps++) }); 0';
/**
 * A script that presses a notification's Acknowledge button. The browser does not let a simulated press open a window, so the script only
 * records the URL, and the test opens it.
 */
const PRESS_ACKNOWLEDGE = `registration.getNotifications().then(([notification]) => {
  clients.openWindow = (url) => (self.opened = url);
  NotificationEvent.prototype.waitUntil = () => {};
  dispatchEvent(new NotificationEvent('notificationclick', { notification, action: 'acknowledge' }));
})`;

testPage(
  "an urgent message pages a new on-call group; a key press or the notification's button acknowledges it, but opening its link does not",
  async () => {
    const ann = await enter(await invite('ann'), PHONE);
    await synod(['people', 'role', 'ann', 'admin', '--config', cluster.config]);
    let bob = await enter(await invite('bob'), PHONE);
    const context = bob.context();
    await openSettings(ann, 'Groups and on-call');
    await ann.getByLabel('New group').fill('oncall');
    await press(ann, 'Create: group');
    await press(ann, 'Add: bob');
    await sees(bob, 'You are in @oncall', '.on-call');
    await context.grantPermissions(['notifications']);
    await press(bob.locator('.on-call'), 'Turn on notifications');
    await sees(bob, 'Notifications are on', '.toasts');

    await bob.evaluate(COUNT_BEEPS);
    await press(ann, 'Write an urgent message');
    await ann.getByRole('button', { name: 'Urgent', pressed: true }).waitFor();
    await say(ann, '@oncall the disk is full');
    await sees(ann, /waiting for bob/);
    await ann.getByRole('button', { name: 'Urgent', pressed: false }).waitFor();
    await sees(bob, 'the disk is full', '.escalation [role=alert]');
    await until('the tab rings', async () => (await bob.evaluate('self.beeps')) === 3);
    const edgeOf = (what: string, edge: string) =>
      bob.evaluate<number>(`document.querySelector('${what}').getBoundingClientRect().${edge}`);
    expect(await edgeOf('.toasts', 'top')).toBeGreaterThan(await edgeOf('.escalation', 'bottom'));
    await inspect(bob, 'urgent-call');
    await bob.keyboard.press('F2');
    await sees(ann, /acknowledged by bob/);
    const worker = context.serviceWorkers()[0] ?? (await context.waitForEvent('serviceworker'));
    const notifies = (titles: string) =>
      until(`the notifications are "${titles}"`, async () => String(await worker.evaluate(TITLES)) === titles);
    await notifies('');

    // A file cannot be urgent, so it is posted separately after the urgent text.
    await press(ann, 'Urgent');
    await ann.setInputFiles('[type=file]', { name: 'df.txt', mimeType: 'text/plain', buffer: Buffer.from('100%') });
    await say(ann, '@oncall now the database is down');
    await sees(bob, 'df.txt');
    await notifies('Urgent: ann in #lobby,Acknowledge');
    const link = await worker.evaluate('registration.getNotifications().then(([{ data }]) => data.link)');
    const url = new URL(`#${link}`, bob.url()).href;
    await bob.close();
    bob = await context.newPage();
    await bob.goto(url);
    await sees(bob, 'the database is down', '.escalation');
    await say(bob, 'only looking');
    await sees(ann, 'only looking');
    expect(await ann.locator('[data-state=waiting]').count()).toBe(1);
    await bob.close();

    await worker.evaluate(PRESS_ACKNOWLEDGE);
    await until('the worker opens the web app', async () => (await worker.evaluate('self.opened')) === `./#${link}`);
    await (await context.newPage()).goto(url);
    await ann.locator('[data-state=acknowledged]').nth(1).waitFor();
  },
  { closed: true, showsNotifications: true },
);
