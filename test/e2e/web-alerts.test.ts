/** Cards and alerts in the web app. */

import { hashOfCode } from '../../src/chat/values/codes';
import { synod } from '../support/harness/cluster';
import { filesWith } from '../support/harness/files';
import { until } from '../support/harness/until';
import { cluster, enter, inspect, invite, openSettings, PHONE, ports, press, say, sees, testPage } from './browser';

const AT_END = `(({ scrollHeight, scrollTop, clientHeight }) => scrollHeight - scrollTop - clientHeight < 8)(
  document.querySelector('.room .messages'))`;
/** A script that does what the service worker does when somebody acknowledges in an outdated notification of message 7. */
const PRESS_OUTDATED_NOTIFICATION = `caches.open('acknowledgements').then(async (cache) => {
  await cache.put('tag', Response.json({ room: 'lobby', index: 7, revision: 1, time: Date.now() }));
  navigator.serviceWorker.dispatchEvent(new MessageEvent('message', { data: 'acknowledge' }));
})`;

testPage(
  'an alert is one card that counts repetitions, pages a group, can be snoozed, and shrinks when it is resolved',
  async () => {
    const ann = await enter(await invite('ann'), PHONE);
    await synod(['people', 'role', 'ann', 'admin', '--config', cluster.config]);
    await say(ann, '/group oncall add ann');
    await press(ann.locator('dialog'), 'Close');
    await openSettings(ann, 'Bots and webhooks');
    await ann.getByLabel('New bot').fill('monitor');
    await press(ann, 'Add: bot');
    const token = await ann.getByRole('textbox', { name: 'Token' }).inputValue();
    // A token's first login encrypts its secret with the secret's hash (ADR 97). The browser has registered the token's public key
    // instead, so no server file may contain that hash.
    expect(filesWith(cluster.folder, hashOfCode(token.slice('synod_'.length, token.indexOf('.'))))).toEqual([]);
    await press(ann, 'Done');
    await press(ann, 'Alerts: monitor');
    await ann.getByLabel('Group to page').selectOption('@oncall');
    await sees(ann, 'ann has no contact method that works', 'dialog');
    await ann.getByLabel('Acknowledgements last').selectOption('12 hours');
    await ann.getByLabel('Maintenance window').selectOption('1 hour');
    await sees(ann, /Snoozed by ann until/, 'dialog');
    await inspect(ann, 'alert-settings');
    await press(ann, 'End the snooze: monitor');
    await ann.getByLabel('Maintenance window').waitFor();
    await ann.reload();

    const send = async (command: string, body: object) => {
      const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
      const request = { method: 'POST', headers, body: JSON.stringify({ room: 'lobby', ...body }) };
      expect((await fetch(`http://127.0.0.1:${ports.web}/api/${command}`, request)).status).toBe(200);
    };
    // A room opens at its first unread message, so the tab must be connected before the cards come.
    await send('post', { text: 'ready' });
    await sees(ann, 'ready');
    const buttons = [{ label: 'bank.example', url: 'https://bank.example@other.example/' }];
    const cards = [{ color: 'green', title: 'Deployed', text: 'for @ann', buttons }, { text: 'line\n'.repeat(20) }];
    for (const _ of [1, 2, 3]) await send('post', { cards });
    await sees(ann, 'other.example', '.framed a > small');
    await sees(ann, '@ann', '.framed .mention');
    const disks = ['db-1', 'db-2'].map((key) => ({ key, label: key, severity: 'critical' }));
    await send('alert', { alerts: disks.slice(0, 1), card: { title: 'Disk full' } });
    await send('alert', { alerts: disks, card: { title: 'Disk full', text: 'Less than 1 % is free.' } });
    await send('alert', { alerts: [{ key: 'slow', severity: 'warning' }], card: { title: 'Slow queries' } });
    const card = ann.locator('.alert', { hasText: 'Disk full' });
    await sees(ann, /critical · 2 of 2 · /);
    await inspect(ann, 'alerts');
    expect(await ann.evaluate(AT_END)).toBe(true);
    await press(card, 'Acknowledge');
    await sees(ann, /acknowledged by ann/);
    const third = { key: 'db-3', severity: 'critical' };
    await send('alert', { alerts: [...disks, third], card: { title: 'Disk full', text: 'Less than 1 % is free.' } });
    await sees(ann, /not acknowledged; pages at/);
    await ann.evaluate(PRESS_OUTDATED_NOTIFICATION);
    await sees(ann, /Not acknowledged: message 7 has changed/, '.toasts');
    await press(card, 'Acknowledge');
    await sees(ann, /acknowledged by ann/);
    await press(card, 'Details');
    await press(card, 'Snooze: Disk full');
    await press(ann, 'For 4 hours');
    await sees(ann, /snoozed by ann until/);
    await press(card, 'Timeline: Disk full');
    await sees(ann, 'ann was paged as a member of @oncall, but has no contact method that works', 'dialog');
    const fourth = { key: 'db-4', severity: 'critical' };
    await send('alert', { alerts: [...disks, fourth], card: { title: 'Disk full', text: 'Less than 1 % is free.' } });
    await ann.locator('dialog .entry', { hasText: 'waits until' }).nth(1).waitFor();
    await inspect(ann, 'timeline');
    await press(ann.locator('dialog'), 'Close');
    await press(card, 'Details');
    await say(ann, '/timeline #9');
    await sees(ann, 'below the severity at which its sender pages', 'dialog');
    await press(ann.locator('dialog'), 'Close');

    await press(ann, '2 firing');
    await press(ann, '4 alerts');
    await sees(ann, 'db-2', '.panel');
    expect(await ann.locator('.panel .card').allTextContents()).toEqual(['Disk full', 'Slow queries']);
    await inspect(ann, 'open-alerts');
    await press(ann, 'Resolve: Disk full');
    await until('one alert is left', async () => (await ann.locator('.panel .card').count()) === 1);
    await press(ann, /^Slow queries/);
    await sees(ann, 'Slow queries', '.highlighted');
    await sees(ann, /by ann/, '.alert.closed');
    expect(await card.textContent()).not.toMatch(/is free|edited/);
    await press(card, 'Details');
    await sees(ann, 'Less than 1 % is free.');
  },
);

testPage('a test alert rings for a member who is not in its room, and the admin page lists the coverage', async () => {
  const [ann, bob] = [await enter(await invite('ann')), await enter(await invite('bob'))];
  await synod(['people', 'role', 'ann', 'admin', '--config', cluster.config]);
  await synod(['webhook', 'add', 'ops', '--name', 'monitor', '--config', cluster.config]);
  await say(ann, '/group oncall add bob');
  await press(ann.locator('dialog'), 'Close');
  await synod(['webhook', 'set', 'monitor', '--group', 'oncall', '--config', cluster.config]);
  await say(ann, '/webhook test monitor');
  await sees(bob, 'monitor in #ops: Test alert from monitor', '.escalation');
  await press(bob.locator('.escalation'), /^Acknowledge/);
  await ann.locator('.escalation').waitFor({ state: 'detached' });
  await bob.locator('.escalation').waitFor({ state: 'detached' });

  await press(ann, 'Administration');
  await sees(ann, /at once, @oncall: bob has no contact method/, 'dialog');
  await press(ann, 'Page this group');
  await sees(ann, 'They page @oncall', 'dialog');
  await press(ann, 'Page the admins');
  await sees(ann, 'They page the admins', 'dialog');
});
