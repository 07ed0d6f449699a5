/** Measures the layout of alert cards in the web app during a storm: their height, and what covers their buttons. */

import type { Locator, Page } from 'playwright-core';
import { synod } from '../support/harness/cluster';
import { until } from '../support/harness/until';
import RECORDED from '../unit/gateway/webhooks/alert-requests.json';
import { addDevice, cluster, enter, inspect, invite, PHONE, ports, press, say, sees, testPage } from './browser';

/** Alerts in the manner of kube-prometheus: a name, a severity and a summary. */
const RULES = [
  ['KubePodCrashLooping', 'critical', 'Pod is crash looping.'],
  ['KubeDeploymentReplicasMismatch', 'critical', 'Deployment has not matched the expected number of replicas.'],
  ['CPUThrottlingHigh', 'info', 'Processes experience elevated CPU throttling.'],
  ['KubePersistentVolumeFillingUp', 'critical', 'PersistentVolume is filling up.'],
  ['KubeJobFailed', 'warning', 'Job failed to complete.'],
  ['KubeContainerWaiting', 'critical', 'Pod container waiting longer than 1 hour'],
] as const;

/** Matches only the card of the last request. The card before it has the same words among its labels. */
const LAST_TITLE = /(?<!· )Disk of db1 is 97% full/;

/** Alertmanager's recorded request, with the labels and annotations of a Kubernetes alert. */
function kubernetesRequest(at: number, pods = 1): string {
  const [alertname, severity, summary] = RULES[at % RULES.length] as (typeof RULES)[number];
  const recorded = JSON.parse(RECORDED['alertmanager-webhook-1-fires']);
  const alerts = Array.from({ length: pods }, (_, replica) => {
    const pod = `shop${at}-7d9f8b6c5d-x2k4${replica}`;
    const place = { cluster: 'prod-eu', namespace: 'shop', pod, container: 'server', instance: '10.42.3.17:8080' };
    return {
      ...recorded.alerts[0],
      fingerprint: pod,
      labels: { alertname, severity, ...place, job: 'kube-state-metrics', prometheus: 'monitoring/k8s' },
      annotations: {
        summary,
        description: `Pod shop/${pod} (server) has been in this state for longer than 15 minutes.`,
        runbook_url: `https://runbooks.example.org/kubernetes/${alertname.toLowerCase()}`,
      },
    };
  });
  return JSON.stringify({ ...recorded, groupKey: `group ${at}`, alerts });
}

/** A script that counts the firing cards that are wholly in view. */
const CARDS_IN_VIEW = `[...document.querySelectorAll('.room .alert:not(.closed)')].filter((card) => {
  const [list, own] = [card.closest('.messages'), card].map((one) => one.getBoundingClientRect());
  return own.top >= list.top && own.bottom <= list.bottom;
}).length`;
/** A script that returns the height of the tallest folded card's content, in lines of a message. The row with its button counts as one. */
const MOST_LINES = `Math.max(...[...document.querySelectorAll('.room .alert.folded')].map((card) => {
  const [first, last] = [card.firstChild, card.querySelector('.actions')].map((one) => one.getBoundingClientRect());
  return 1 + (last.top - first.top) / parseFloat(getComputedStyle(document.body).lineHeight);
}))`;
/** A script that lists the buttons of which a corner or the centre is below the toolbar. */
const COVERED = `[...document.querySelectorAll('.conversation :is(button:not(.toolbar *), .framed a)')].filter((button) => {
  const { left, top, width, height } = button.getBoundingClientRect();
  const [xs, ys] = [[left + 1, left + width / 2, left + width - 1], [top + 1, top + height / 2, top + height - 1]];
  return width > 0 && xs.some((x) => ys.some((y) => document.elementFromPoint(x, y)?.closest('.toolbar')));
}).map((button) => button.ariaLabel ?? button.textContent)`;

/** Points at each of the last messages, and expects a toolbar that leads to its menu and covers no button. */
async function expectFreeButtons(page: Page): Promise<void> {
  const indexes = await page.evaluate<string[]>(
    `[...document.querySelectorAll('.room .message')].map((one) => one.dataset.index)`,
  );
  for (const index of indexes.slice(-8)) {
    const message = page.locator(`.room .message[data-index="${index}"]`);
    await message.hover({ position: { x: 4, y: 12 } });
    await message.getByRole('button', { name: 'More', exact: true }).waitFor();
    expect(await page.evaluate(COVERED)).toEqual([]);
  }
}

/** What tells a card's state to somebody who sees no colours: its word, and the shape of its sign. */
async function looksOf(card: Locator) {
  return {
    word: await card.locator('.state').textContent(),
    sign: await card.locator('.state path').getAttribute('d'),
  };
}

testPage('in a storm of 30 alerts the cards are short, show their states, and nothing is in their way', async () => {
  const laptop = await enter(await invite('ann'));
  const phone = await enter(await addDevice(laptop), PHONE);
  await synod(['people', 'role', 'ann', 'admin', '--config', cluster.config]);
  await say(laptop, '/group oncall add ann');
  await press(laptop.locator('dialog'), 'Close');
  const { stdout } = await synod(['webhook', 'add', 'lobby', '--name', 'monitor', '--config', cluster.config]);
  await synod(['webhook', 'set', 'monitor', '--group', 'oncall', '--config', cluster.config]);
  const secret = /\/hooks\/(\S+)/.exec(stdout)?.[1] as string;
  const send = async (body: string, path = `hooks/${secret}`) => {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    expect((await fetch(`http://127.0.0.1:${ports.web}/${path}`, request)).status).toBeLessThan(300);
  };
  await sees(phone, 'You are in @oncall', '.offer');

  await send(kubernetesRequest(0));
  await phone.locator('.escalation').waitFor();
  expect(await phone.locator(':is(.offer, .beginning):visible').count()).toBe(0);
  for (let at = 1; at < 28; at += 1) await send(kubernetesRequest(at, at % 5 === 0 ? 3 : 1));
  await send(RECORDED['alertmanager-webhook-2-second-joins']);
  await send(RECORDED['python-events-1-trigger'].replace('TOKEN', secret), 'v2/enqueue');
  for (const page of [phone, laptop]) await sees(page, LAST_TITLE, '.alert');
  expect(await phone.evaluate(CARDS_IN_VIEW)).toBeGreaterThanOrEqual(3);
  expect(await laptop.evaluate(CARDS_IN_VIEW)).toBeGreaterThanOrEqual(6);
  await inspect(phone, 'cards-storm-phone');
  await inspect(laptop, 'cards-storm-laptop');
  for (const page of [phone, laptop]) expect(await page.evaluate(MOST_LINES)).toBeLessThan(4.5);

  // One key press shows the details. They stay, with the focus, when the card is edited.
  const cardOf = (text: string | RegExp, page = laptop) => page.locator('.room .alert', { hasText: text });
  const [acknowledged, snoozed, resolved] = [cardOf(LAST_TITLE), cardOf('shop27-'), cardOf('shop24-')];
  const growing = cardOf('shop25-');
  expect(await growing.textContent()).not.toMatch(/kube-state-metrics|longer than 15|Silence/);
  await growing.getByRole('button', { name: 'Details' }).press('Enter');
  await growing.getByRole('link', { name: /^Silence/ }).waitFor();
  await send(kubernetesRequest(25, 4));
  await growing.getByText('4 of 4').waitFor();
  await growing.getByText('kube-state-metrics').waitFor();
  await inspect(laptop, 'cards-details-laptop');
  await laptop.keyboard.press('Enter');
  await growing.getByText('kube-state-metrics').waitFor({ state: 'detached' });

  // The second tap on Acknowledge must not land on Resolve, which is the next main action.
  const tapped = cardOf(LAST_TITLE, phone);
  const before = await tapped.getByRole('button', { name: 'Acknowledge' }).boundingBox();
  await press(tapped, 'Acknowledge');
  const after = await tapped.getByRole('button', { name: /^Resolve/ }).boundingBox();
  expect(after?.x).toBeGreaterThan((before?.x ?? 0) + (before?.width ?? Number.NaN));

  await press(snoozed, 'Details');
  await press(snoozed, /^Snooze/);
  await press(laptop, 'For 4 hours');
  await press(snoozed, 'Details');
  await press(resolved, 'Details');
  await press(resolved, /^Resolve/);
  await press(resolved, 'Details');
  const states = [growing, acknowledged, snoozed, resolved, cardOf('shop26-')];
  const words = async () => String((await Promise.all(states.map(looksOf))).map(({ word }) => word));
  await until('five states', async () => (await words()) === 'Unanswered,Acknowledged,Snoozed,Resolved,Firing');
  expect(new Set((await Promise.all(states.map(looksOf))).map(({ sign }) => sign)).size).toBe(states.length);
  await inspect(phone, 'cards-states-phone');
  await inspect(laptop, 'cards-states-laptop');

  // The toolbar of an ordinary message reaches into the row above it, here a card.
  await say(laptop, 'I am looking at the disk.');
  await sees(laptop, 'I am looking', '.message');
  await press(cardOf('shop27-'), 'Details');
  for (const width of [1440, 1000, 700]) {
    await laptop.setViewportSize({ width, height: 900 });
    await expectFreeButtons(laptop);
  }
});
