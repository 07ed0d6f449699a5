import fc from 'fast-check';
import { type AlertReport, textOfReport } from '../../../../src/chat/values/alerts';
import { maxCardBytes, refuseCards, textOfCards } from '../../../../src/chat/values/cards';
import { findMentions } from '../../../../src/chat/values/mentions';
import { refuseText, utf8Length } from '../../../../src/chat/values/text';
import { refusalOf } from '../../../../src/client/session/sendable';
import { severityOf } from '../../../../src/gateway/webhooks/alerts';
import { readEvent } from '../../../../src/gateway/webhooks/pagerduty';
import { readWebhook, type WebhookMessage } from '../../../../src/gateway/webhooks/parse';
import recorded from './alert-requests.json';

const TEXT_BYTES = 65_536;
const url = 'https://example.org/a';

const read = (payload: object, textBytes = TEXT_BYTES) =>
  readWebhook(Buffer.from(JSON.stringify(payload)), 'application/json', textBytes) as WebhookMessage;
const reportsOf = (payload: object) => read(payload).reports as readonly [AlertReport, ...AlertReport[]];
const recordedReport = (name: keyof typeof recorded) => reportsOf(JSON.parse(recorded[name]))[0];

function expectValid({ text, reports = [] }: WebhookMessage, textBytes: number): void {
  expect(reports.length).toBeGreaterThan(0);
  expect(refuseText(text, { textBytes })).toBeUndefined();
  for (const report of reports) {
    const cards = report.card ? [report.card] : [];
    const names = report.alerts.map(({ key, label }) => `${key} ${label}.`).join('');
    expect(refusalOf({ type: 'alert', room: '', ...report }, textBytes)).toBeUndefined();
    expect(refuseText(names, { textBytes: TEXT_BYTES })).toBeUndefined();
    expect(report.card && refuseCards(cards, { textBytes })).toBeUndefined();
    expect(utf8Length(textOfCards(cards))).toBeLessThanOrEqual(0.75 * maxCardBytes({ textBytes }));
  }
}

test('an alert that comes alone has its summary as the title, and a label for when others join it', () => {
  const { card, alerts } = recordedReport('alertmanager-webhook-1-fires');
  expect(card).toEqual({
    title: 'Disk of db1 is 97% full',
    fields: [{ name: 'instance', value: 'db1.example.org:9100' }],
    buttons: [
      { label: 'Source', url: 'http://prom.example.org/graph' },
      { label: 'Silence', url: expect.stringContaining(':9093/#/silences/new?filter=%7Balertname%3D%22DiskFull') },
    ],
    footer: 'DiskFull',
  });
  expect(alerts[0]).toEqual({
    key: 'b891d98623478b02',
    state: 'firing',
    severity: 'critical',
    label: 'db1.example.org:9100 · Disk of db1 is 97% full',
    startsAt: Date.parse('2027-01-02T01:53:05.138Z'),
  });
});

test('alerts of one name share a card, and each has its own state', () => {
  const { card, cardKey, alerts } = recordedReport('alertmanager-webhook-3-first-ends');
  expect([card?.title, cardKey]).toEqual(['DiskFull', recordedReport('alertmanager-webhook-1-fires').cardKey]);
  expect(alerts.slice(0, 2)).toMatchObject([
    { state: 'firing', label: 'db2.example.org:9100 · Disk of db2 is 97% full' },
    { state: 'resolved', endsAt: Date.parse('2027-01-02T01:53:20.145Z') },
  ]);
});

test('alerts without a fingerprint are keyed by their labels, in any order', () => {
  const labelSets = [{ a: '1', b: '2' }, { b: '2', a: '1' }, { a: '1' }];
  const [one, same, other] = labelSets.map((labels) => reportsOf({ alerts: [{ labels }] })[0].alerts[0]?.key);
  expect([one === same, one === other]).toEqual([true, false]);
});

test('what differs between alerts is in their labels and in the fields of the card', () => {
  const alertOf = (mount: string) => ({
    labels: { alertname: 'Full', instance: 'db1:9100', mount },
    annotations: { summary: 'bob: disk is full', description: `${mount} grows`, runbook_url: url },
  });
  const [report] = reportsOf({ alerts: ['/a', '/b'].map(alertOf) });
  expect(report.alerts.slice(0, 2)).toMatchObject([{ label: 'mount=/a' }, { label: 'mount=/b' }]);
  expect(report.card).toMatchObject({
    title: '\u2060bob: disk is full (db1:9100)',
    fields: [{ name: 'instance' }, { name: 'description', value: '/a grows\n/b grows' }],
    buttons: [{ label: 'Runbook', url }],
  });
  expect(findMentions(textOfReport(report), () => 1).mentions).toEqual([]);
});

test("Grafana's links become buttons, and its message is shown unless it is the default", () => {
  const alerts = [
    { labels: { alertname: 'Slow' }, values: { A: 3 }, dashboardURL: url, panelURL: '', silenceURL: url },
  ];
  const usual = { alerts, title: '[FIRING:1] Slow', message: '**Firing**\n\nValue: A=3\nLabels:' };
  expect(reportsOf(usual)[0].card).toEqual({
    title: 'Slow',
    fields: [{ name: 'values', value: 'A: 3' }],
    buttons: ['Dashboard', 'Silence'].map((label) => ({ label, url })),
  });
  expect(reportsOf({ alerts, title: 'Shop', message: 'Call Ann' })[0].card?.text).toBe('Shop\nCall Ann');
});

test.each([
  ['critical', ['critical', 'page', 'CRIT', 'P1']],
  ['error', ['error', 'high', 'P2', 'odd', undefined]],
  ['warning', ['warning', 'warn', 'P3']],
  ['info', ['info', 'none', 'P4', 'P5']],
])('the severity %s stands for %j', (severity, names) => {
  expect(names.map(severityOf)).toEqual(names.map(() => severity));
});

test.each([
  [1, ''],
  [1000, '中'.repeat(200)],
])('a storm with %d names is split into valid commands, and the most severe names have cards', (names, summary) => {
  const alerts = Array.from({ length: 1200 }, (_, at) => ({
    labels: { alertname: `N${at % names}`, instance: `h${at}`, severity: at === 999 ? 'critical' : 'warning' },
    annotations: { summary: summary && at + summary },
  }));
  const message = read({ alerts });
  expectValid(message, TEXT_BYTES);
  const { reports = [] } = message;
  const labels = reports.flatMap((one) => one.alerts.flatMap(({ state, label }) => (state === 'firing' ? label : [])));
  expect([labels.length, reports[0]?.alerts[0]?.severity]).toEqual([1200, 'critical']);
  expect(new Set(reports.flatMap(({ card, cardKey }) => (card ? [cardKey] : []))).size).toBe(Math.min(names, 50));
  expect(labels.at(-1)).toMatch(names > 1 ? /^N998: h998/ : /^h1199$/);
});

test('an event of the Events API has its details as fields and its links as buttons, and no start', () => {
  const payload = { summary: '[FIRING:2] Down', source: 'db1', class: 'disk', timestamp: '2020-01-01T00:00:00Z' };
  const links = { client: 'Kuma', client_url: url, links: [{ href: url, text: 'Graph' }], images: [{ src: url }] };
  const event = { event_action: 'trigger', payload: { ...payload, custom_details: { free: 3 } }, ...links };
  expect(readEvent(event, 'new', TEXT_BYTES).reports).toEqual([
    {
      alerts: [{ key: 'new', state: 'firing', severity: 'error', label: '' }],
      card: {
        title: 'Down',
        fields: Object.entries({ source: 'db1', class: 'disk', free: '3' }).map(([name, value]) => ({ name, value })),
        buttons: ['Kuma', 'Graph', 'Image'].map((label) => ({ label, url })),
      },
      urgent: false,
    },
  ]);
});

test('a card that is too long keeps its title and links, and says that the rest is missing', () => {
  const annotations = { description: 'a'.repeat(9000), runbook: url };
  expect(reportsOf({ alerts: [{ labels: { alertname: 'Long' }, annotations }] })[0].card).toMatchObject({
    title: 'Long',
    buttons: [{ url }],
    footer: '[the rest was left out]',
  });
});

test('any alerts and any event give reports that the servers accept', () => {
  const unit = fc.constantFrom(...'a😀 \n\u0000\u001b`@:', '\ud83d', url, '中'.repeat(700));
  const words = fc.string({ unit, maxLength: 4 });
  const leaf = fc.oneof({ weight: 3, arbitrary: words }, fc.jsonValue({ maxDepth: 1 }));
  const name = fc.oneof(fc.constantFrom('alertname', 'severity', 'instance', 'summary', 'description'), words);
  const wide = words.map((value) => Object.fromEntries(Array.from({ length: 40 }, (_, at) => [`k${at}`, value])));
  const texts = fc.oneof(fc.dictionary(name, leaf, { maxKeys: 5 }), wide);
  const times = { startsAt: leaf, endsAt: leaf };
  const alert = fc.record({ labels: texts, annotations: texts, fingerprint: leaf, generatorURL: leaf, ...times });
  const alerts = fc.array(alert, { minLength: 1, maxLength: 3 });
  const payload = fc.record({ alerts, groupKey: leaf, externalURL: leaf, message: leaf, truncatedAlerts: leaf });
  const details = fc.record({
    summary: words.map((one) => `${one}.`),
    source: leaf,
    custom_details: fc.oneof(texts, leaf),
  });
  const event = fc.record({
    payload: details,
    dedup_key: leaf,
    links: fc.array(fc.record({ href: leaf, text: leaf })),
  });
  const property = fc.property(payload, event, fc.constantFrom(64, 4096, TEXT_BYTES), (sent, other, textBytes) => {
    expectValid(read(sent, textBytes), textBytes);
    expectValid(readEvent({ ...other, event_action: 'trigger' }, 'new', textBytes), textBytes);
  });
  fc.assert(property, { numRuns: 100 });
});
