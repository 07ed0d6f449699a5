/** Tests that a gateway without a majority pages by the chat's rules for the default threshold and for new outages (ADR 106). */

import { type AlertEvent, type AlertReport, HEARTBEAT_KEY, type Threshold } from '../../../../src/chat/values/alerts';
import { HOUR_MS, MINUTE_MS } from '../../../../src/chat/values/limits';
import type { StandbyWebhook } from '../../../../src/chat/values/standby';
import { Outage } from '../../../../src/gateway/standby/outage';
import { Storm } from '../../../../src/gateway/webhooks/storm';
import { allOf } from '../webhooks/steps';

/** Whether a warning with this card key pages at a time. */
function pages(threshold: Threshold, cardKey: string, owned: StandbyWebhook['owned'] = [], wallMs = 0): boolean {
  const webhook = { author: 1, nick: 'monitor', secretIds: [], snoozedUntil: 0, mayShowTitles: true, levels: [] };
  const alerts = [{ key: 'shop', state: 'firing', severity: 'warning', label: '' }] as const;
  const report: AlertReport = { alerts, cardKey, urgent: false };
  return Outage.begin(0)
    .add({ ...webhook, threshold, owned }, [report], wallMs)
    .some(({ revision }) => revision > 0);
}

test('a warning pages only if it comes through the Events API, and no threshold was chosen', () => {
  expect([pages('default', 'page:a'), pages('default', 'a'), pages('error', 'page:a')]).toEqual([true, false, false]);
});

test('an acknowledged alert pages again if a sender that does not repeat reports it after half an hour', () => {
  const snoozed = { key: 'shop', severity: 'warning', until: 4 * HOUR_MS } as const;
  const acknowledged = { ...snoozed, reportedAt: 0 };
  expect(pages('default', 'page-once:a', [acknowledged], 30 * MINUTE_MS)).toBe(true);
  expect(pages('default', 'page-once:a', [acknowledged], 29 * MINUTE_MS)).toBe(false);
  expect(pages('default', 'page:a', [acknowledged], HOUR_MS)).toBe(false);
  expect(pages('default', 'page-once:a', [snoozed], HOUR_MS)).toBe(false);
});

test("a job's failure pages, and its success is noted only if it ends a failure", () => {
  const webhook = {
    author: 1,
    nick: 'job',
    secretIds: [],
    snoozedUntil: 0,
    mayShowTitles: true,
    levels: [],
    owned: [],
  };
  const outage = Outage.begin(0);
  const add = (state: AlertEvent['state']) => {
    const alerts = [{ key: HEARTBEAT_KEY, state, severity: 'critical', label: '' }] as const;
    return outage.add({ ...webhook, threshold: 'default' }, [{ alerts, urgent: false }], 0);
  };
  expect(add('resolved')).toEqual([]);
  expect(add('firing')).toMatchObject([{ isFiring: true, revision: 1 }]);
  expect(add('resolved')).toMatchObject([{ isFiring: false }]);
});

test("a storm's report that nothing is left out or unread is not listed as a refused alert", () => {
  const webhook = { author: 1, nick: 'monitor', secretIds: [], snoozedUntil: 0, mayShowTitles: true, levels: [] };
  const storm = new Storm();
  const alerts = [{ status: 'firing', labels: { alertname: 'DiskFull' }, fingerprint: 'disk' }];
  storm.write(Buffer.from(JSON.stringify({ alerts, groupKey: 'group' })));
  const outage = Outage.begin(0);
  outage.add({ ...webhook, threshold: 'default', owned: [] }, allOf(storm.reports(65_536)), 0);
  expect(outage.reports(0)).toMatchObject([{ refused: [{ key: 'disk' }], total: 1 }]);
});
