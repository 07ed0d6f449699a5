/** Tests what a gateway without a majority makes of the requests of an Alertmanager that is set up as docs/how-to/alerts.md says. */

import { addContactMethod } from '../../../../src/chat/features/outbox/contact-methods';
import { HEARTBEAT_KEY } from '../../../../src/chat/values/alerts';
import type { StandbyList, StandbyWebhook } from '../../../../src/chat/values/standby';
import { Outage } from '../../../../src/gateway/standby/outage';
import { readAlerts } from '../../../../src/gateway/webhooks/alertmanager';
import { keyFor } from '../../../support/people';
import { GATEWAY } from '../../chat/on-call';
import { runQuery } from '../../chat/queries';
import { scheduled } from '../../chat/scheduled';
import { ALICE, BOB } from '../../chat/world';
import { allOf } from '../webhooks/steps';

function listWith(heartbeatSeconds: number): StandbyList {
  const world = scheduled();
  world.does(ALICE, { type: 'set-heartbeat', nick: 'monitor', seconds: heartbeatSeconds });
  addContactMethod(world.state, keyFor(BOB), 'mail', 'bob@example.org');
  const [list] = runQuery(world.state, keyFor(GATEWAY), 'standby-list', { known: '' }) ?? [];
  return list as StandbyList;
}

const listedWebhook = (heartbeatSeconds: number) => listWith(heartbeatSeconds).webhooks[0] as StandbyWebhook;

function firing(labels: object, annotations = {}) {
  const alert = { status: 'firing', labels: { ...labels, severity: 'critical' }, annotations };
  return allOf(readAlerts({ alerts: [alert], groupKey: 'group' }, 65_536));
}

test('an alert that is only a heartbeat pages nobody, and is not reported as refused afterwards', () => {
  const outage = Outage.begin(0);
  expect(outage.add(listedWebhook(300), firing({ alertname: 'Watchdog' }), 0)).toEqual([]);
  expect(outage.reports(0)).toEqual([]);
});

test("a job's failure pages although its webhook expects heartbeats", () => {
  const alerts = [{ key: HEARTBEAT_KEY, state: 'firing', severity: 'critical', label: '' }] as const;
  expect(Outage.begin(0).add(listedWebhook(300), [{ alerts, urgent: false }], 0)).toMatchObject([{ revision: 1 }]);
});

test("a refused alert's title has its summary and its place once", () => {
  const reports = firing({ alertname: 'DiskFull', instance: 'db1' }, { summary: 'The disk is full' });
  expect(Outage.begin(0).add(listedWebhook(0), reports, 0)).toMatchObject([{ title: 'The disk is full (db1)' }]);
});

test('a page begins with one alert of each card, so that a storm cannot hide another outage', () => {
  const [outage, webhook] = [Outage.begin(0), listedWebhook(0)];
  outage.add(webhook, firing({ alertname: 'ShopDown' }), 0);
  for (const pod of ['a', 'b', 'c']) outage.add(webhook, firing({ alertname: 'PodDown', pod }), 0);
  const [ring] = outage.step(listWith(0), false, { monotonicMs: 0, wallMs: 0 }).rings;
  expect(ring?.alerts.map(({ title }) => title)).toEqual(['PodDown (c)', 'ShopDown', 'PodDown (b)', 'PodDown (a)']);
});
