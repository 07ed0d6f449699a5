import fc from 'fast-check';
import { Cards, refuseCards, textOfCards } from '../../../../src/chat/values/cards';
import { NO_KEYWORDS } from '../../../../src/chat/values/mentions';
import { refuseText } from '../../../../src/chat/values/text';
import { colorOf } from '../../../../src/gateway/webhooks/cards';
import { readWebhook, type WebhookMessage } from '../../../../src/gateway/webhooks/parse';
import { cardsOfSlack } from '../../../../src/gateway/webhooks/slack-cards';
import { fromRow, toRow } from '../../../../src/lib/schema';

const read = (payload: unknown, textBytes = 65_536) =>
  readWebhook(Buffer.from(JSON.stringify(payload)), 'application/json', textBytes) as WebhookMessage;
const cardsOf = (payload: object) =>
  JSON.parse(JSON.stringify(read(payload).cards ?? null).replaceAll(NO_KEYWORDS, ''));

const url = 'https://ci.example.org/7';
const mrkdwn = (text: string) => ({ type: 'mrkdwn', text });
const plain = (text: string) => ({ type: 'plain_text', text });
const section = (text: string, more = {}) => ({ type: 'section', text: mrkdwn(text), ...more });
const button = (text: string, to?: string) => ({ type: 'button', text: plain(text), url: to });
const many = <Item>(count: number, item: (at: number) => Item) => Array.from({ length: count }, (_, at) => item(at));

test.each([
  ['red', ['danger', '#D63232', 'E01E5A', '#f00', 'red']],
  ['yellow', ['warning', '#ECB22E', '#FFA500', '#ff0']],
  ['green', ['good', '#36a64f', '#2EB67D']],
  ['blue', ['#439FE0', '#00ffff', '#6f42c1']],
  ['gray', ['#000', '#ffffff', '#95a5a6']],
  [undefined, ['', '#12', 'constructor', null]],
])("a card gets the colour %s if the webhook's colour is one of %j", (color, values) => {
  expect(values.map(colorOf)).toEqual(values.map(() => color));
});

test.each<[string, object, object[] | null]>([
  ['only text', { text: 'a', blocks: [section('b')], attachments: [{ text: 'c' }], content: 'd' }, null],
  [
    'an attachment',
    {
      text: 'a',
      attachments: [
        {
          color: 'danger',
          pretext: 'b',
          author_name: 'ann',
          title: 'c &amp; d',
          title_link: url,
          text: '*e*',
          fields: [{ title: 'f', value: 1 }],
          image_url: `${url}.png`,
          actions: [{ type: 'button', text: 'g', url }],
          footer: 'h',
        },
      ],
    },
    [
      { text: 'a' },
      { text: 'b' },
      {
        color: 'red',
        title: 'c & d',
        url,
        text: `**e**\n[image] ${url}.png`,
        fields: [{ name: 'f', value: '1' }],
        buttons: [{ label: 'g', url }],
        footer: 'ann · h',
      },
    ],
  ],
  [
    'blocks beside their summary',
    {
      text: 'Build failed',
      blocks: [
        { type: 'header', text: plain('Build 7 failed') },
        section('a', { fields: [mrkdwn('*Branch:*\nmain'), mrkdwn('*By:* ann'), mrkdwn('*very* slow')] }),
        { type: 'context', elements: [mrkdwn('b')] },
        { type: 'actions', elements: [button('Log', url)] },
        { type: 'divider' },
        section('c', { accessory: button('More', url) }),
        { type: 'actions', elements: [button('Retry')] },
      ],
    },
    [
      {
        title: 'Build 7 failed',
        text: 'a',
        fields: [
          { name: 'Branch', value: 'main' },
          { name: 'By', value: 'ann' },
          { name: '', value: '**very** slow' },
        ],
        buttons: [{ label: 'Log', url }],
        footer: 'b',
      },
      { text: 'c', buttons: [{ label: 'More', url }] },
      { text: '[Retry]' },
    ],
  ],
  [
    "Discord's embeds and link buttons",
    {
      embeds: [
        { color: 0x2ecc71, title: 'up since <t:1800000000>', url },
        { color: 0, description: 'a' },
      ],
      components: [{ type: 1, components: [{ type: 2, style: 5, label: 'b', url }] }],
    },
    [
      { color: 'green', title: 'up since 2027-01-15 08:00 UTC', url },
      { text: 'a' },
      { buttons: [{ label: 'b', url }] },
    ],
  ],
  ["Apprise's type", { title: 'a', message: 'b', type: 'failure' }, [{ color: 'red', title: 'a', text: 'b' }]],
  [
    "Grafana's legacy alert",
    { title: '[OK] a', ruleName: 'a', ruleUrl: url, state: 'ok', message: 'b' },
    [{ color: 'green', title: '[OK] a', url, text: 'b\nruleName: a' }],
  ],
  [
    'our own cards',
    { cards: [{ color: 'blue', title: 'a\u001b[0m', url, fields: [{ name: 'b', value: 2 }], footer: 'c' }] },
    [{ color: 'blue', title: 'a', url, fields: [{ name: 'b', value: '2' }], footer: 'c' }],
  ],
  [
    'links that are not for the web',
    { cards: [{ color: 'red', title: 'a', url: 'ssh://b', buttons: [{ label: 'c', url: 'javascript:d' }] }] },
    [{ color: 'red', text: 'a (ssh://b)\nc (javascript:d)' }],
  ],
])('a webhook payload with %s is converted to the expected cards', (_, payload, cards) => {
  expect(cardsOf(payload)).toEqual(cards);
});

test.each([
  [{ cards: [{ header: { title: 'a' } }] }, 'title: a'],
  [{ content: 'a', components: [{ type: 10, content: 'b' }] }, 'content: b'],
])('the unrecognized parts of the payload %j are included in the message text', (payload, line) => {
  expect(read(payload).text).toContain(line);
});

test.each<[string, object[]]>([
  ['cards', many(21, (at) => ({ color: 'good', title: `last${20 - at}` }))],
  ['fields', [{ color: 'good', fields: many(26, (at) => ({ title: 'a', value: `last${25 - at}` })) }]],
  ['buttons', [{ color: 'good', actions: many(11, (at) => ({ text: `last${10 - at}`, url })) }]],
  ['bytes', [{ color: 'good', text: `${'a'.repeat(9000)} last0` }]],
])(
  'a message with too many %s for cards is posted in full as plain text, with a status symbol in place of its colour',
  (_, attachments) => {
    expect(read({ attachments })).toEqual({ kind: 'message', text: expect.stringMatching(/^✓ .*last0/s) });
  },
);

test('cards that exceed the message size limit keep their titles and links, and say that the rest was left out', () => {
  const attachments = many(3, (at) => ({ title: `T${at}`, title_link: url, text: 'a'.repeat(1000) }));
  expect(read({ attachments }, 500).text).toMatch(/^(?:T\d \(\S+\)\na+…\n){3}\[the rest was left out\]$/);
});

test("cards from Slack's API show mentioned user IDs as usernames, and a text-only message yields no cards", () => {
  const workspace = { nameOf: () => 'ann' };
  expect(cardsOfSlack({ attachments: [{ color: 'good', text: '<@U1>' }] }, 4096, workspace)).toEqual([
    { color: 'green', text: '@ann' },
  ]);
  expect(cardsOfSlack({ text: 'a', blocks: [section('a')] }, 4096)).toBeUndefined();
});

test('an arbitrary JSON payload is converted to cards that the servers accept, and to a plain text with the same content', async () => {
  const unit = fc.constantFrom(...'a😀 \n\r\u0000\u001b\u2060\u2063`*<>@:', '\ud83d', 'https://a.org/', 'http:///');
  const leaf = fc.oneof(
    { weight: 4, arbitrary: fc.string({ unit, maxLength: 4 }) },
    fc.constantFrom('danger', url, 'a'.repeat(5000)),
    fc.jsonValue({ maxDepth: 1 }),
  );
  const objectOf = (names: string, more = {}) =>
    fc.record({ ...Object.fromEntries(names.split(' ').map((name) => [name, leaf])), ...more }, { requiredKeys: [] });
  const listOf = (item: fc.Arbitrary<unknown>) => fc.oneof(fc.array(item, { maxLength: 3 }), leaf);
  const fields = listOf(objectOf('name title value text'));
  const links = listOf(objectOf('label text url'));
  const type = fc.constantFrom('header', 'section', 'context', 'actions', 'image');
  const blocks = listOf(objectOf('text accessory', { type, fields, elements: links }));
  const payload = objectOf('title message text type ruleName ruleUrl allowed_mentions', {
    blocks,
    attachments: listOf(objectOf('color title title_link text footer fallback', { fields, actions: links, blocks })),
    embeds: listOf(objectOf('color title url description footer', { fields })),
    cards: listOf(objectOf('color title url text footer', { fields, buttons: links })),
    components: links,
  });
  let withCards = 0;
  const words = (text: string) => text.replace(/[\s:\u2060\u2063]/g, '');
  const property = fc.property(payload, fc.constantFrom(64, 4096, 65_536), (sent, textBytes) => {
    const { text, cards } = read(sent, textBytes);
    if (text !== '') expect(refuseText(text, { textBytes })).toBeUndefined();
    if (!cards) return;
    withCards += 1;
    expect(refuseCards(fromRow(Cards, toRow(Cards, cards), 'cards'), { textBytes })).toBeUndefined();
    if (textBytes > 64) expect(words(textOfCards(cards))).toBe(words(text));
  });
  await fc.assert(property, { numRuns: 300 });
  expect(withCards).toBeGreaterThan(40);
});
