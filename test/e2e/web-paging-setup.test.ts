/** The web app's dialog that sets up paging, with real servers for ntfy and mail. */

import { writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Page } from 'playwright-core';
import { synod } from '../support/harness/cluster';
import { MailSink } from '../support/harness/mail-sink';
import { NTFY_TOKEN, startNtfy } from '../support/harness/pager-services';
import { closedLater } from '../support/harness/programs';
import { until } from '../support/harness/until';
import RECORDED from '../unit/gateway/webhooks/alert-requests.json';
import {
  addDevice,
  cluster,
  enter,
  inspect,
  invite,
  openSettings,
  PHONE,
  ports,
  press,
  sees,
  testPage,
} from './browser';

let ntfy: Awaited<ReturnType<typeof startNtfy>>;
let sink: MailSink;

async function configure(): Promise<void> {
  ntfy = await startNtfy();
  cluster.configure((written) => Object.assign(written, { pagers: { ntfy: { url: ntfy.url } } }));
  writeFileSync(path.join(path.dirname(cluster.config), 'keys', 'ntfy.token'), NTFY_TOKEN, { mode: 0o600 });
}

async function configureMail(): Promise<void> {
  sink = closedLater(await MailSink.start());
  cluster.configure((written) => Object.assign(written, { mail: sink.config }));
}

async function untilDone(page: Page, steps: number): Promise<void> {
  const done = page.locator('.steps > li > button .tag');
  await until(`${steps} steps are done`, async () => (await done.count()) === steps);
}

async function openFromSwitcher(page: Page): Promise<void> {
  await page.locator('header .members').waitFor();
  await page.keyboard.press('Control+k');
  await page.getByRole('combobox', { name: 'Go to' }).fill('paging');
  await page.getByRole('option', { name: 'Set up paging' }).click();
}

testPage(
  'one dialog leads an admin from nothing to an acknowledged test alert, and resumes after a reload and on another device',
  async () => {
    const ann = await enter(await invite('ann'));
    const phone = await enter(await addDevice(ann), PHONE);
    await synod(['people', 'role', 'ann', 'admin', '--config', cluster.config]);
    await press(ann, 'Administration');
    await press(ann, /^Set up paging/);
    await ann.locator('.preview li').first().waitFor();
    await inspect(ann, 'cards-setup-schedule');
    await press(ann, 'Save the schedule');
    await sees(ann, '@oncall: ann is on call', 'dialog');

    await ann.getByLabel('Alerts that page @oncall').selectOption('Error or worse');
    await inspect(ann, 'cards-setup-webhook');
    await press(ann, 'Create the webhook');
    const url = new URL(await ann.getByRole('textbox', { name: 'URL' }).inputValue());
    await press(ann, 'Done');
    await sees(ann, 'monitor in #alerts · Error or worse', 'dialog');

    await openSettings(phone, 'Administration');
    await press(phone, /^Set up paging/);
    await untilDone(phone, 2);
    await inspect(phone, 'cards-setup-contact-phone');
    await press(phone, 'Set up: ntfy');
    const pages = await ntfy.subscribe(await phone.getByLabel('Your topic', { exact: true }).inputValue());
    const pageWith = async (title: RegExp) => {
      const find = () => pages.find((event) => title.test(event.title ?? ''));
      await until(`a page with the title ${title}`, () => find() !== undefined);
      return find()?.actions?.[0]?.url as string;
    };
    await fetch(await pageWith(/^Test page for ann/), { method: 'POST' });
    await sees(phone, 'Pages reach you by ntfy', 'dialog');
    await phone.close();

    await press(ann, 'Send a test alert');
    await sees(ann, 'Waiting for the acknowledgement', 'dialog');
    await pageWith(/Test alert from monitor/);
    await ann.reload();
    await openFromSwitcher(ann);
    await sees(ann, /ntfy.*accepted/i, '.step');
    await untilDone(ann, 3);
    await inspect(ann, 'cards-setup-test');
    await press(ann.locator('dialog .escalation'), /^Acknowledge/);
    await sees(ann, 'Paging is set up', 'dialog');
    await inspect(ann, 'cards-setup-done');
    await ann.reload();
    await openFromSwitcher(ann);
    await untilDone(ann, 4);

    const request = { method: 'POST', body: RECORDED['alertmanager-webhook-1-fires'] };
    expect((await fetch(`http://127.0.0.1:${ports.web}${url.pathname}`, request)).ok).toBe(true);
    await sees(ann, /monitor in #alerts: Disk/, 'dialog .escalation');
  },
  { closed: true, programs: ['ntfy'], configure },
);

testPage(
  'an admin who has scheduled only a colleague confirms her mail address, and the dialog shows it as her contact method',
  async () => {
    const ann = await enter(await invite('ann'));
    await cluster.client('bob', await invite('bob')).joined();
    await synod(['people', 'role', 'ann', 'admin', '--config', cluster.config]);
    await press(ann, 'Administration');
    await press(ann, /^Set up paging/);
    await press(ann, 'Add people');
    await press(ann, 'Add: bob');
    await press(ann, 'Done');
    await press(ann, 'Remove: ann');
    await press(ann, 'Save the schedule');
    await sees(ann, '@oncall: bob is on call', 'dialog');

    await press(ann, /Your contact method/);
    await ann.getByLabel('Your e-mail address').fill('ann@example.org');
    await press(ann, 'Add: E-mail address');
    const { text } = await sink.mailTo('ann@example.org', /^Confirm/);
    await ann.getByLabel('Code from the mail').fill(/code is (\S+)/.exec(text)?.[1] ?? '');
    await press(ann, 'Confirm');
    await sees(ann, 'Pages reach you by e-mail', 'dialog');
    await ann.reload();
    await openFromSwitcher(ann);
    await untilDone(ann, 2);
  },
  { closed: true, configure: configureMail },
);
