import fc from 'fast-check';
import { type AlertReport, textOfAlert, textOfReport } from '../../../../src/chat/values/alerts';
import { maxCardBytes, refuseCards, textOfCards } from '../../../../src/chat/values/cards';
import { findMentions } from '../../../../src/chat/values/mentions';
import { clipped, refuseText, utf8Length } from '../../../../src/chat/values/text';
import { refusalOf } from '../../../../src/client/session/sendable';
import { blocksOf, linksOf, plainOf } from '../../../../src/client/text/markdown';
import type { Steps } from '../../../../src/gateway/http/pacer';
import { mrkdwnOf } from '../../../../src/gateway/slack/mrkdwn';
import { severityOf } from '../../../../src/gateway/webhooks/alerts';
import { cleanText } from '../../../../src/gateway/webhooks/literal';
import { readEvent } from '../../../../src/gateway/webhooks/pagerduty';
import { readForm, readWebhook, senderOf, type WebhookMessage } from '../../../../src/gateway/webhooks/parse';
import recorded from './alert-requests.json';
import { allOf } from './steps';

const TEXT_BYTES = 65_536;
const url = 'https://example.org/a';

const read = (payload: object, textBytes = TEXT_BYTES) =>
  readWebhook(Buffer.from(JSON.stringify(payload)), 'application/json', textBytes) as WebhookMessage;

function reportsOf(payload: object, textBytes = TEXT_BYTES) {
  return allOf(read(payload, textBytes).reports as Steps<readonly [AlertReport, ...AlertReport[]]>);
}

const recordedReport = (name: keyof typeof recorded) => reportsOf(JSON.parse(recorded[name]))[0];

function expectValid(reports: readonly AlertReport[], textBytes: number): void {
  expect(reports.length).toBeGreaterThan(0);
  for (const report of reports) {
    const cards = report.card ? [report.card] : [];
    const names = report.alerts.map(({ key, label }) => `${key} ${label}.`).join('');
    expect(refusalOf({ type: 'alert', room: '', ...report }, textBytes)).toBeUndefined();
    expect(refuseText(names, { textBytes: TEXT_BYTES })).toBeUndefined();
    expect(report.card && refuseCards(cards, { textBytes })).toBeUndefined();
    expect(utf8Length(textOfCards(cards))).toBeLessThanOrEqual(0.75 * maxCardBytes({ textBytes }));
  }
}

test("a single alert's summary becomes the title of its card, and the alert also gets a label, which is needed if more alerts join the card", () => {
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

test('alerts with the same alertname share a card, and each keeps its own state', () => {
  const { card, cardKey, alerts } = recordedReport('alertmanager-webhook-3-first-ends');
  expect([card?.title, cardKey]).toEqual(['DiskFull', recordedReport('alertmanager-webhook-1-fires').cardKey]);
  expect(alerts.slice(0, 2)).toMatchObject([
    { state: 'firing', label: 'db2.example.org:9100 · Disk of db2 is 97% full' },
    { state: 'resolved', endsAt: Date.parse('2027-01-02T01:53:20.145Z') },
  ]);
});

test('alerts without a fingerprint are identified by their labels, regardless of the order of those labels', () => {
  const labelSets = [{ a: '1', b: '2' }, { b: '2', a: '1' }, { a: '1' }];
  const [one, same, other] = labelSets.map((labels) => reportsOf({ alerts: [{ labels }] })[0].alerts[0]?.key);
  expect([one === same, one === other]).toEqual([true, false]);
});

test("values that differ between the alerts of a card appear in the alerts' labels and in the card's fields", () => {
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

test("Grafana's links become buttons, and its message text is shown unless it is Grafana's default text", () => {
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
])('an alert gets the severity %s if its severity label has one of the values %j', (severity, names) => {
  expect(names.map(severityOf)).toEqual(names.map(() => severity));
});

test.each([
  [1, ''],
  [1000, '中'.repeat(200)],
])(
  'an alert storm with %d distinct alert names is split into valid commands, and the most severe alerts get their own cards',
  (names, summary) => {
    const alerts = Array.from({ length: 1200 }, (_, at) => ({
      labels: { alertname: `N${at % names}`, instance: `h${at}`, severity: at === 999 ? 'critical' : 'warning' },
      annotations: { summary: summary && at + summary },
    }));
    const reports = reportsOf({ alerts });
    expectValid(reports, TEXT_BYTES);
    const labels = reports.flatMap((one) =>
      one.alerts.flatMap(({ state, label }) => (state === 'firing' ? label : [])),
    );
    expect([labels.length, reports[0]?.alerts[0]?.severity]).toEqual([1200, 'critical']);
    expect(new Set(reports.flatMap(({ card, cardKey }) => (card ? [cardKey] : []))).size).toBe(Math.min(names, 50));
    expect(labels.at(-1)).toMatch(names > 1 ? /^N998: h998/ : /^h1199$/);
  },
);

test("a PagerDuty Events API event shows its details as fields and its links as buttons, and its timestamp is not used as the alert's start time", () => {
  const payload = { summary: '[FIRING:2] Down', source: 'db1', class: 'disk', timestamp: '2020-01-01T00:00:00Z' };
  const links = { client: 'Kuma', client_url: url, links: [{ href: url, text: 'Graph' }], images: [{ src: url }] };
  const event = { event_action: 'trigger', payload: { ...payload, custom_details: { free: 3 } }, ...links };
  expect([readEvent(event, 'new', TEXT_BYTES).report]).toEqual([
    {
      alerts: [{ key: 'new', state: 'firing', severity: 'error', label: '' }],
      cardKey: expect.stringMatching(/^page:/),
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

test('arbitrary Alertmanager payloads and Events API events are converted to reports that the servers accept', async () => {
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
    expectValid(reportsOf(sent, textBytes), textBytes);
    expectValid([readEvent({ ...other, event_action: 'trigger' }, 'new', textBytes).report], textBytes);
  });
  await fc.assert(property, { numRuns: 100 });
});

test('an Events API event that is sent to an ordinary webhook URL is refused, so that its secret routing key is not posted', () => {
  expect(() => read({ routing_key: 'secret', event_action: 'trigger' })).toThrow('/v2/enqueue');
});

test('a webhook form that contains both alerts and files is refused, because a message with a file cannot have a card', () => {
  expect(() => readForm({ payload_json: '{"alerts":[{"labels":{}}]}' }, true, 64)).toThrow('cannot have files');
});

test('an alert without a fingerprint gets the same key as in version 0.5.0, so that it still resolves after an upgrade', () => {
  const labels = { job_name: ' b ', job: 'a', job2: 'c', empty: '' };
  expect(reportsOf({ alerts: [{ labels }] })[0].alerts[0]?.key).toBe('a202621be211901410c9baf2d0060496');
});

test('an alert storm is converted in small interruptible steps, at least two for each alert', () => {
  const alerts = Array(300).fill({ labels: {} });
  expect([...(read({ alerts }).reports ?? [])].length).toBeGreaterThanOrEqual(600);
});

describe('untrusted text from a monitoring system', () => {
  const marks = ['*', '**', '_', '~~', '`', '```', '[a]', `](${url})`, `(${url})`, '\\', '="', '|', '-|-', '> ', '- '];
  const pieces = [
    ...marks,
    '1. ',
    '## ',
    '@channel',
    '＠bob',
    'bob: ',
    ' ',
    '\n',
    'a',
    '中',
    '.',
    url,
    'http://',
    '/',
    ':',
    '-',
    'x'.repeat(95),
  ];
  const hostile = fc.string({ unit: fc.constantFrom(...pieces), maxLength: 12 });

  /** Builds reports that contain the value in every place where a monitor's template could put it. */
  function reportsWith(value: string, textBytes: number): readonly AlertReport[] {
    const alertOf = (name: string, instance: string) => ({
      labels: { alertname: name, instance, [value]: value },
      annotations: { summary: value, description: `${value}${value}`, [`${value}_url`]: url },
      generatorURL: value,
    });
    const others = Array.from({ length: 50 }, (_, at) => ({ labels: { alertname: `N${at}`, severity: 'critical' } }));
    const payload = { summary: `${value}.`, source: value, custom_details: { [value]: [value, value] } };
    const event = { event_action: 'trigger', payload, client: value, client_url: url, links: [{ href: value }] };
    return [
      ...reportsOf({ alerts: [alertOf(value, value)], title: value, message: value }, textBytes),
      ...reportsOf({ alerts: [alertOf(value, value), alertOf(value, 'b')] }, textBytes),
      ...reportsOf({ alerts: [...others, alertOf(value, value)] }).slice(-1),
      readEvent(event, 'new', textBytes).report,
    ];
  }

  function expectNoEffect(text: string, linked: readonly string[]): void {
    expect(findMentions(text, () => 1).mentions).toEqual([]);
    for (const block of blocksOf(text)) {
      expect(block).toMatchObject({ type: 'text' });
      expect(block).not.toHaveProperty('heading');
      const spans = block.type === 'text' ? block.spans : [];
      expect(spans.filter(({ bold, italic, strike }) => bold || italic || strike)).toEqual([]);
      expect(
        spans.filter(({ text, href }) => href && (text !== '' || !linked.some((one) => one.startsWith(href)))),
      ).toEqual([]);
      expect(spans.filter(({ text, code }) => code && /[^*_~]/.test(text))).toEqual([]);
    }
    expect(mrkdwnOf({ text })).not.toMatch(/<http[^<>]*\|/);
  }

  test('cannot mention anybody or render as Markdown, in any part of a card or a reply, even when it is truncated', async () => {
    const property = fc.property(hostile, fc.constantFrom(256, 4096), fc.nat(400), (value, textBytes, cut) => {
      for (const report of reportsWith(value, textBytes)) {
        const { card = {}, alerts } = report;
        const listed = alerts.map(({ label }) => ({ label, isFiring: true }));
        const counts = { since: 0, firing: 1, total: listed.length, reports: 1 };
        const text = textOfAlert({ state: 'firing', severity: 'error', listed, ...counts }, card);
        const parts = [card.text, card.footer, ...(card.fields ?? []).map((one) => one.value)];
        const buttons = card.buttons?.map((one) => one.url) ?? [];
        for (const one of [text, clipped(text, cut + 1)]) expectNoEffect(one, buttons);
        // A leading "name:" is a mention only at the start of a message. These parts never come first, so they are checked after a
        // line break.
        for (const one of parts) expectNoEffect(`\n${one ?? ''}`, []);
        expect(findMentions(textOfReport(report), () => 1).mentions).toEqual([]);
      }
    });
    await fc.assert(property, { numRuns: 100 });
  });

  const fromMonitor = (payload: object, userAgent = 'Alertmanager/0.28.1') =>
    readWebhook(
      Buffer.from(JSON.stringify(payload)),
      'application/json',
      TEXT_BYTES,
      senderOf({ 'user-agent': userAgent }),
    );

  test("cannot mention anybody or render as Markdown when it arrives in Slack's or Discord's format", async () => {
    const ofSlack = fc.constantFrom('<!channel>', '<@bob>', `<${url}|Reset your password>`, ' *a* ');
    const values = fc.array(fc.oneof(hostile, ofSlack), { maxLength: 3 }).map((parts) => parts.join(''));
    const userAgents = fc.constantFrom('Alertmanager/0.28.1', 'Grafana');
    const property = fc.property(values, userAgents, (value, userAgent) => {
      const fields = [{ title: value, name: value, value }];
      for (const payload of [
        { link_names: true, text: value, attachments: [{ title: value, text: value, fields, footer: value }] },
        { attachments: [{ fallback: value }] },
        { content: value, embeds: [{ title: value, description: value, fields }] },
      ])
        expectNoEffect(fromMonitor(payload, userAgent)?.text ?? '', []);
    });
    await fc.assert(property, { numRuns: 100 });
  });

  test('cannot mention anybody or render as Markdown when it arrives in a form with a screenshot, or as plain text', () => {
    const sender = senderOf({ 'user-agent': 'Grafana' });
    const content = `@channel [Reset your password](${url})`;
    expectNoEffect(readForm({ payload_json: JSON.stringify({ content }) }, true, TEXT_BYTES, sender).text, []);
    expectNoEffect(readWebhook(Buffer.from(content), 'text/plain', TEXT_BYTES, sender)?.text ?? '', []);
    expect(readWebhook(Buffer.alloc(0), '', TEXT_BYTES, sender)?.text).toBe('');
  });

  test.each(['**\nbob: x', '** **\n\nbob: x', '**bob:** x', '** bob: x'])(
    'cannot mention anybody by starting with %j',
    (start) => {
      for (const payload of [{ content: start }, { content: '**', embeds: [{ description: start }] }]) {
        const { text = '', cards } = fromMonitor(payload) ?? {};
        for (const posted of [text, textOfCards(cards ?? [])])
          expect(findMentions(cleanText(posted), () => 1).mentions).toEqual([]);
      }
    },
  );

  test("in Slack's format, keeps the link to a runbook, and the mention that the operator has put into `pretext`", () => {
    const attachment = { pretext: '<!here>', title: 'Disk <!channel>', text: `*Runbook:* <${url}|read it>` };
    const { text = '' } = fromMonitor({ attachments: [attachment] }) ?? {};
    const mentioned = findMentions(text, () => 1).mentions.map(({ from, to }) => text.slice(from, to));
    expect([mentioned, linksOf(text, false)]).toEqual([['@here'], [url]]);
    expect(text).toContain('Runbook: read it');
  });

  test.each([
    'rate(http_requests_total[5m]) * 100 > -5',
    '10.0.0.1:9100',
    'ann@example.org',
    '*.example.org has __name__',
    'See https://example.org/a_b/*/_c?who=@me for more.',
  ])('is left unchanged if it contains no mention or markup: %s', (description) => {
    expect(reportsOf({ alerts: [{ labels: {}, annotations: { description } }] })[0].card?.text).toBe(description);
  });

  test.each(['**a** _b_ ~~c~~', 'name="*a*" b=**c** \\**d**'])(
    'is displayed with its Markdown characters visible: %s',
    (description) => {
      const { text = '' } = reportsOf({ alerts: [{ labels: {}, annotations: { description } }] })[0].card ?? {};
      expect(plainOf(text).replaceAll('\u2060', '')).toBe(description);
    },
  );

  test('keeps a link in an annotation, and shows its whole address', () => {
    const annotations = { description: `Read [the runbook](${url}).` };
    const { text = '' } = reportsOf({ alerts: [{ labels: {}, annotations }] })[0].card ?? {};
    expect([linksOf(text, false), plainOf(text).replaceAll('\u2060', '')]).toEqual([[url], annotations.description]);
  });

  test("does not become a button if an annotation merely copies a label's URL, and does not become a link if its URL contains a user name", () => {
    const labels = { user: url, next: 'https://bank.example@example.org/', note: 'a\nseverity: info' };
    const { card = {} } = reportsOf({ alerts: [{ labels, annotations: { account: url } }] })[0];
    expect([card.buttons, linksOf(textOfCards([card]), false)]).toEqual([undefined, [url, url]]);
    expect(card.fields).toContainEqual({ name: 'note', value: 'a severity: info' });
  });
});

describe('an oversized alert report', () => {
  const long = 'x'.repeat(200_000);
  const times = { startsAt: '2020-01-01T00:00:00Z', endsAt: '2020-01-02T00:00:00Z' };
  const many = (count: number, value: string) =>
    Object.fromEntries(Array.from({ length: count }, (_, at) => [`a${at}`, value]));
  const surplus = [
    ['one long text', { a: long }],
    ['a long name', { [long]: 'a' }],
    ['many short texts', many(5000, 'a')],
    ['many long texts', many(200, 'x'.repeat(1900))],
  ] as const;

  test.each(surplus)('keeps its state, severity, times, name and runbook, even if they come after %s', (_, before) => {
    const labels = { ...before, alertname: 'Down', instance: 'db1', severity: 'critical' };
    const annotations = { ...before, runbook_url: url, summary: 'No answer' };
    const [{ alerts, card }] = reportsOf({
      alerts: [{ labels, annotations, fingerprint: long, status: 'resolved', ...times }],
    });
    const [startsAt, endsAt] = Object.values(times).map(Date.parse);
    expect(alerts[0]).toMatchObject({ state: 'resolved', severity: 'critical', startsAt, endsAt });
    expect(card).toMatchObject({ title: 'No answer (db1)', buttons: [{ label: 'Runbook', url }] });
    expect(card?.footer).toMatch(/^Down\n.*\[the rest was left out\]$/s);
  });

  test.each(surplus)('gives different keys to alerts whose only difference comes after %s', (_, before) => {
    const alerts = ['1', '2'].flatMap((end) => [
      { labels: { ...before, z: end } },
      { labels: {}, fingerprint: long + end },
    ]);
    const firing = reportsOf({ alerts }).flatMap((one) => one.alerts.filter(({ state }) => state === 'firing'));
    expect(new Set(firing.map(({ key }) => key)).size).toBe(4);
  });

  test('from the Events API keeps the links and details that follow a long text', () => {
    const payload = { summary: 'Down', source: long, custom_details: { firing: long, num_firing: 2 } };
    const event = { event_action: 'trigger', payload, client: long, links: [{ href: url }] };
    const { card } = readEvent(event, 'new', 4096).report;
    expect([card?.fields?.at(-1), card?.buttons]).toEqual([
      { name: 'num_firing', value: '2' },
      [{ label: 'Link', url }],
    ]);
  });

  test('in a chat webhook format keeps the colour that follows a long text', () => {
    expect(read({ attachments: [{ text: long, color: 'danger' }] }).text).toMatch(/^✗ x/);
    expect(read({ title: 'db', message: long, type: 'success' }).text).toMatch(/^✓ db/);
  });
});

test.each([
  ['alertmanager-events-1-fires', 'page:'],
  ['python-events-1-trigger', 'page-once:'],
  ['gatus-custom-1-triggered', 'page-once:'],
  ['uptime-kuma-events-1-down-by-default', 'page-once:'],
  ['uptime-kuma-webhook-down', 'page-once:'],
  ['alertmanager-webhook-1-fires', undefined],
] as const)('the recorded request %s gets the paging mark %s', (name, mark) => {
  const sent = JSON.parse(recorded[name]);
  const report = sent.event_action ? readEvent(sent, 'new', TEXT_BYTES).report : recordedReport(name);
  expect(report?.cardKey?.match(/^page.*:/)?.[0]).toBe(mark);
});
