/** Tests what members and admins do besides chatting, using only the web app's buttons. Adding devices is in web.test.ts. */

import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Page } from 'playwright-core';
import { synod } from '../support/harness/cluster';
import { unzipped } from '../support/harness/files';
import { until } from '../support/harness/until';
import {
  addDevice,
  cluster,
  enter,
  inspect,
  invite,
  LAPTOP,
  openMenu,
  openSettings,
  PHONE,
  ports,
  press,
  say,
  sees,
  shown,
  testPage,
} from './browser';

const field = (page: Page, name: string | RegExp) => page.locator('dialog').getByRole('textbox', { name, exact: true });
const flip = (page: Page, name: RegExp) => page.getByRole('switch', { name }).click();
const says = (page: Page, text: string | RegExp) => sees(page, text, 'dialog');
const isClosed = (page: Page) => page.locator('dialog').waitFor({ state: 'detached' });

/** Types into a field and sends its form. */
async function submit(page: Page, name: string | RegExp, text: string): Promise<void> {
  await field(page, name).fill(text);
  await page.keyboard.press('Enter');
}

/** Presses a button, and accepts the confirmation prompt that follows. */
async function confirm(page: Page, name: string, prompt: RegExp): Promise<void> {
  await press(page, name);
  await page.getByRole('alertdialog', { name: prompt }).getByRole('button').last().click();
}

/** Selects the currently open private room in a list of rooms, and checks that it was not preselected. */
async function choosePrivateRoom(page: Page, label: string): Promise<void> {
  expect(await page.getByLabel(label).inputValue()).toBe('');
  await page.getByLabel(label).selectOption('launch-plan');
}

/** Adds a restore point to a continuous backup, and tests it. */
async function backUpContinuously(): Promise<void> {
  const config = path.join(path.dirname(cluster.config), 'with-backup.json');
  const backup = { to: path.join(cluster.folder, 'continuous') };
  writeFileSync(config, JSON.stringify({ ...JSON.parse(readFileSync(cluster.config, 'utf8')), backup }));
  for (const flags of [[], ['--check']])
    expect(await synod(['backup', ...flags, '--config', config])).toMatchObject({ status: 0 });
}

async function close(page: Page): Promise<void> {
  await press(page, 'Close');
  await page.locator('.dialog').waitFor({ state: 'detached' });
  if (await page.locator('.drawer').isVisible()) await press(page, 'Close');
  await isClosed(page);
}

testPage(
  'an admin on a laptop and a member on a phone manage a room, its bots and its members',
  async () => {
    const ann = cluster.client('ann');
    await ann.joined();
    const olga = await enter(await invite('olga'));
    await ann.command('/people role olga admin');

    // The admin creates a private room, and an invitation link for it.
    await press(olga, 'New room');
    await olga.getByRole('radio', { name: /^Private/ }).check();
    await submit(olga, 'Name', 'lobby');
    await says(olga, /^The name #lobby is taken/);
    expect(await ann.command('/rooms')).toMatchObject({ rows: [{ name: 'lobby', private: false }] });
    await submit(olga, 'Name', 'launch plan');
    await sees(olga, 'launch-plan', 'h1');
    await press(olga, 'Invite people');
    await choosePrivateRoom(olga, 'Their first room');
    await submit(olga, 'Their username or full name', 'bob');
    const link = await field(olga, 'Link').inputValue();
    await inspect(olga, 'invitation');
    const bob = await enter(link, PHONE);
    await sees(bob, 'launch-plan', 'h1');
    expect(await ann.command('/rooms')).toMatchObject({ rows: [{ name: 'lobby' }] });

    // The room's dialog must not offer an ordinary member any action that needs more rights.
    await press(bob.locator('h1'), /launch-plan/);
    await says(bob, 'Who can post');
    expect(await bob.locator('dialog :is(input, button.danger)').allTextContents()).toEqual(['Leave']);
    expect(await shown(bob, 'dialog')).not.toMatch(/Locks|Bots/);
    await says(olga, 'bob has joined');
    await close(olga);
    await say(olga, '/lock printer');
    await press(bob, /^Locks/);
    await say(olga, '/unlock printer');
    await says(bob, 'Nobody holds a lock.');
    await submit(bob, 'Lock', 'staging');
    await says(bob, 'holds it');
    await inspect(bob, 'locks');
    await press(bob, 'Back');
    await says(bob, 'Who can post');
    await close(bob);

    // Webhook URLs and bot tokens work until they are renewed or removed.
    await openSettings(olga, 'Bots and webhooks');
    await choosePrivateRoom(olga, 'Room of the webhook');
    await submit(olga, /^New webhook/, 'alerts');
    const webhook = await field(olga, 'URL').inputValue();
    const post = async () => (await fetch(webhook, { method: 'POST', body: 'the disk is full' })).ok;
    expect(await post()).toBe(true);
    await sees(bob, 'the disk is full');
    await press(olga, 'Done');
    await choosePrivateRoom(olga, 'Room of the bot');
    await submit(olga, /^New bot/, 'deployer');
    const headers = { authorization: `Bearer ${await field(olga, 'Token').inputValue()}` };
    expect(await (await fetch(`http://127.0.0.1:${ports.web}/api/me`, { headers })).text()).toContain('deployer');
    await press(olga, 'Done');
    await confirm(olga, 'Renew: alerts', /will stop working/);
    expect(await field(olga, 'URL').inputValue()).not.toBe(webhook);
    expect(await post()).toBe(false);
    await close(olga);
    expect(await olga.evaluate('JSON.stringify(localStorage) + document.body.innerHTML')).not.toMatch(/hooks\/|synod_/);

    // With the keyboard, Esc closes the prompt but not the dialog, and the focus returns to where it was.
    await say(bob, 'the last line');
    await sees(olga, 'the last line');
    await press(olga, 'Room settings');
    await olga.getByRole('spinbutton', { name: 'Days' }).fill('0.00000001');
    await olga.keyboard.press('Enter');
    await olga.getByRole('alertdialog').waitFor();
    await inspect(olga, 'room-settings');
    await olga.keyboard.press('Escape');
    await olga.locator('[name=days]:focus').waitFor();
    expect(await olga.getByRole('alertdialog').count()).toBe(0);
    await submit(olga, 'Name', 'launch');
    await sees(bob, /^#?launch$/, 'h1');

    // In an Announcements room, a member's message menu has no Pin.
    await bob.locator('.message', { hasText: 'the last line' }).press('Enter');
    const pin = bob.locator('.menu').getByRole('button', { name: 'Pin', exact: true });
    await pin.waitFor();
    await flip(olga, /^Announcements/);
    await pin.waitFor({ state: 'detached' });
    await flip(olga, /^Announcements/);
    await pin.waitFor();
    await bob.keyboard.press('Escape');

    // The admin manages a member through the member's profile card.
    await press(olga, /^Members/);
    await press(olga, /^bob/);
    await press(bob, /^Rooms/);
    await bob.getByRole('button', { name: 'Browse rooms' }).waitFor();
    const inviteButton = bob.getByRole('button', { name: 'Invite people' });
    expect(await inviteButton.count()).toBe(0);
    expect(await shown(bob, 'nav')).not.toContain('Administration');
    await press(olga, /^Manage account/);
    await olga.getByRole('spinbutton', { name: 'Invitations left' }).fill('2');
    await olga.keyboard.press('Enter');
    await inviteButton.waitFor();
    await confirm(olga, 'Release', /will lose all locks/);
    await press(olga, 'Recover');
    await says(olga, 'No other account is affected.');
    await press(olga, 'Cancel');
    await press(olga, 'Back');
    await press(bob, 'Close');
    await isClosed(bob);
    // The open profile card must keep referring to the same member, even after another user has taken that member's old username.
    await openSettings(bob, 'Profile');
    await submit(bob, 'Username', 'rob');
    await says(olga, 'rob');
    await ann.command('/nick bob');
    await flip(olga, /^Silenced here/);
    await sees(bob, /rob was silenced/);
    await ann.command('/nick ann');
    await submit(bob, 'Username', 'bob');
    await sees(bob, /rob is now called bob/);
    await close(bob);
    await inspect(olga, 'person');
    await press(olga, 'Remove from room');
    await submit(olga, /^Reason/, 'until Monday');
    await says(olga, 'Not in this room');
    expect(await ann.command('/locks')).toMatchObject({ rows: [] });
    await close(olga);
    await sees(bob, 'You are no longer in #launch', '.prompt');
    await say(bob, 'let me back');
    await sees(bob, 'Not posted: you are not in launch.');

    await press(bob, /^Rooms/);
    await press(bob, 'Browse rooms');
    await says(bob, 'lobby');
    await inspect(bob, 'rooms');
    await bob.getByRole('searchbox').fill('launch');
    await press(bob, 'Join');
    await says(bob, 'only for people who were invited');
    await bob.getByRole('searchbox').fill('');
    await press(bob, 'Open: lobby');
    await isClosed(bob);
    await press(bob, 'Join room');
    await bob.locator('textarea').waitFor();
    await sees(bob, 'lobby', 'h1');
    await press(bob, /^Rooms/);
    await press(bob, /launch/);
    await press(bob, 'Close the room');
    await sees(bob, /olga|lobby/, 'h1');

    await press(olga, 'Room settings');
    await confirm(olga, 'Delete', /deletes #launch with/);
    await isClosed(olga);

    // Before a removal, the admin sees the person's webhooks, and keeps one working.
    const cleo = cluster.client('cleo', await invite('cleo'));
    await cleo.joined();
    const { link: pager } = await cleo.command('/webhook add pager');
    await cleo.command('/bot add backups');
    await cleo.command('/profile name Cleo Park');
    await press(olga, 'Administration');
    await says(olga, 'Last backup: never');
    await press(olga, /Last backup: never/);
    await backUpContinuously();
    await says(olga, /backed up .* restore test passed/i);
    await inspect(olga, 'backups');
    await press(olga, 'Back');
    await olga.getByLabel('Who can delete history').selectOption('moderators');
    await inspect(olga, 'admin');
    await press(olga, /^Audit log/);
    await says(olga, 'who may delete history: moderators');
    await press(olga, 'Back');
    await press(olga, /^Manage people/);
    await press(olga, /^Cleo Park/);
    await press(olga, 'Remove');
    await says(olga, 'Cleo Park will be signed out');
    await says(olga, 'backups');
    await inspect(olga, 'removal');
    await confirm(olga, 'Take over: pager', /stays the same/);
    await olga.getByRole('button', { name: 'Take over: pager' }).waitFor({ state: 'detached' });
    await submit(olga, /^Reason/, 'has left');
    await says(olga, /^Restore the account/);
    expect(
      (
        await fetch(`http://127.0.0.1:${ports.web}/hooks/${String(pager).split('/').at(-1)}`, {
          method: 'POST',
          body: 'up',
        })
      ).ok,
    ).toBe(true);
    await press(olga, 'Back');
    await press(olga, /^bob/);
    const [ofBob] = await Promise.all([olga.waitForEvent('download'), confirm(olga, 'Export', /They will be told/)]);
    await openSettings(bob, 'Profile');
    const [own] = await Promise.all([bob.waitForEvent('download'), press(bob, 'Export')]);
    for (const copy of [ofBob, own]) {
      expect(copy.suggestedFilename()).toBe('bob.zip');
      expect((await unzipped(await copy.path()))['messages.txt']).toContain('Username: bob');
    }
    await confirm(olga, 'Erase', /would remove bob/);
    await sees(bob, /olga has removed you/, 'main');
    await says(olga, /^Restore the account/);
  },
  { closed: true },
);

testPage(
  "the web app offers to turn on notifications in a single banner, and a user's settings also apply on their new device",
  async () => {
    const ann = cluster.client('ann');
    await ann.joined();
    const page = await enter(await invite('bob'), { ...LAPTOP, permissions: ['notifications'] });
    await page.getByTitle('notifications are off in this browser').waitFor();
    await press(page, 'Turn on notifications');
    await press(page, 'Notification level');
    await press(page, 'Add to favourites');
    await sees(page, 'Favourites', 'nav');
    ann.post('1', 'spam');
    await sees(page, 'spam');
    await say(page, '/keyword deploy');
    await say(page, '/ignore ann');
    await until('the message is hidden', async () => (await shown(page)) === '');
    const phone = await enter(await addDevice(page), { ...PHONE, timezoneId: 'Asia/Tokyo' });
    expect([await shown(page), await shown(page, '.offer:has-text("notifications")'), await shown(phone)]).toEqual([
      '',
      '',
      '',
    ]);
    await press(phone, 'Options');
    await sees(phone, 'Remove from favourites', '.menu');
    await press(phone, 'Pause notifications…');
    await sees(phone, 'deploy', 'dialog');
    await press(phone, '1 hour: Pause notifications');
    await sees(page, 'Paused until', 'nav');
    await phone.getByRole('switch', { name: /^Quiet hours/ }).click();
    await sees(phone, 'Asia/Tokyo', 'dialog');
    await inspect(phone, 'quiet-hours');
    await press(phone, 'Stop ignoring: ann');
    await sees(page, 'spam');
  },
  { showsNotifications: true },
);

testPage('editing a status keeps its end time, and an admin deletes a message without being a moderator', async () => {
  const ann = cluster.client('ann');
  await ann.joined();
  const olga = await enter(await invite('olga'));
  for (const [time, end] of [
    ['', '2099)'],
    ['14:30', '2099, 2:30 PM)'],
  ] as const) {
    await openSettings(olga, 'Set a status');
    await olga.getByLabel('Last day').fill('2099-03-01');
    await olga.getByLabel('Time (optional)').fill(time);
    await submit(olga, 'Your status', 'Away');
    await says(olga, `Away (until Sunday, March 1, ${end}`);
    await close(olga);
    await openSettings(olga, 'Set a status');
    await submit(olga, 'Your status', 'Sailing');
    await says(olga, `Sailing (until Sunday, March 1, ${end}`);
    await close(olga);
  }

  await ann.command('/people role olga admin');
  await sees(olga, 'Administration', 'nav');
  ann.post('1', 'spam');
  await openMenu(olga.locator('.message', { hasText: 'spam' }));
  await press(olga, 'Delete');
  await press(olga.locator('.prompt'), 'Delete');
  await olga.locator('.message', { hasText: 'spam' }).waitFor({ state: 'detached' });
});

testPage(
  "creating a token shows a security notice on the user's other device until it is read; creating a webhook shows none",
  async () => {
    await cluster.client('ann').joined();
    const laptop = await enter(await invite('bob'));
    const phone = await enter(await addDevice(laptop));
    const securityNoticeOn = (page: Page) => page.locator('nav .count.notifying');
    for (const text of ['/webhook add pager', '/devices token calendar']) {
      await say(phone, text);
      await close(phone);
    }
    await securityNoticeOn(laptop).waitFor();
    await phone.locator('nav .lists').getByText('bob', { exact: true }).click();
    await sees(phone, /New token calendar, added with your device/);
    await laptop.reload();
    await securityNoticeOn(laptop).getByText('1').waitFor();
    expect(await securityNoticeOn(phone).count()).toBe(0);
    await inspect(laptop, 'alarm');

    await laptop.bringToFront();
    await securityNoticeOn(laptop).click();
    await sees(laptop, /New token calendar/);
    await securityNoticeOn(laptop).waitFor({ state: 'detached' });
    await openSettings(laptop, 'Devices');
    await laptop.locator('dialog').getByText('token of the webhook pager').scrollIntoViewIfNeeded();
    await inspect(laptop, 'additions');
  },
  { closed: true },
);

testPage(
  'removing a person revokes the join links, unless the admin chooses to keep them',
  async () => {
    const ann = cluster.client('ann');
    await ann.joined();
    const olga = await enter(await invite('olga'));
    for (const nick of ['bob', 'cleo', 'dan', 'eve']) await cluster.client(nick, await invite(nick)).joined();
    await ann.command('/people role olga admin');
    await ann.command('/people link');
    await press(olga, 'Administration');
    await press(olga, /^Manage people/);
    for (const [nick, status] of [
      ['bob', 'open'],
      ['cleo', 'revoked'],
    ] as const) {
      await press(olga, new RegExp(`^${nick}`));
      await press(olga, 'Remove');
      if (status === 'open') await olga.getByRole('checkbox', { name: /^Keep the join links/ }).check();
      await inspect(olga, 'removal-with-links');
      await submit(olga, /^Reason/, 'has left');
      await says(olga, /^Restore the account/);
      expect(await ann.command('/people links')).toMatchObject({ rows: [{ status }] });
      await press(olga, 'Back');
    }

    await ann.command('/people link');
    const remove = async (...words: string[]) =>
      (await synod(['people', 'remove', ...words, '--config', cluster.config])).stderr;
    expect(await remove('dan', '--keep-links')).toContain('join link 2, which dan may know, is still open');
    expect(await remove('eve')).toContain('join link 2, which eve may know, was revoked');
  },
  { closed: true },
);
