/** Tests what a gateway without a majority makes of the requests of an Alertmanager that is set up as docs/how-to/alerts.md says. */

import { HEARTBEAT_KEY } from '../../../../src/chat/values/alerts';
import type { StandbyWebhook } from '../../../../src/chat/values/standby';
import { Outage } from '../../../../src/gateway/standby/outage';
import { readAlerts } from '../../../../src/gateway/webhooks/alertmanager';
import { keyFor } from '../../../support/people';
import { GATEWAY } from '../../chat/on-call';
import { runQuery } from '../../chat/queries';
import { scheduled } from '../../chat/scheduled';
import { ALICE } from '../../chat/world';
import { allOf } from '../webhooks/steps';

function listedWebhook(heartbeatSeconds: number): StandbyWebhook {
  const world = scheduled();
  world.does(ALICE, { type: 'set-heartbeat', nick: 'monitor', seconds: heartbeatSeconds });
  const [list] = runQuery(world.state, keyFor(GATEWAY), 'standby-list', { known: '' }) ?? [];
  return list?.webhooks[0] as StandbyWebhook;
}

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
