import fc from 'fast-check';
import { textOfCards } from '../../../../src/chat/values/cards';
import { KEYWORD_UNITS, KeywordIndex } from '../../../../src/chat/values/keywords';
import { findMentions, NO_KEYWORDS } from '../../../../src/chat/values/mentions';
import { eventOf } from '../../../../src/client/session/log-events';
import { blocksOf } from '../../../../src/client/text/markdown';
import { readWebhook, withNote } from '../../../../src/gateway/webhooks/parse';
import type { WireEvent } from '../../../../src/protocol/wire/events';

/** Converts a webhook payload, and returns the text that the servers scan for mentions and keywords. */
function read(payload: object, maxBytes = 4096): string {
  const { text = '', cards } = readWebhook(Buffer.from(JSON.stringify(payload)), 'application/json', maxBytes) ?? {};
  return cards ? textOfCards(cards) : text;
}
const mentionsIn = (text: string) =>
  findMentions(text, (nick) => (['bob', 'room-bot', 'oncall'].includes(nick) ? 7 : undefined)).mentions.map(
    ({ from, to }) => text.slice(from, to),
  );
const keywords = new KeywordIndex<string>();
for (const word of ['bob', 'fire', '500']) keywords.set(word, [word]);
const section = (type: string, text: string, more = {}) => ({ type: 'section', text: { type, text, ...more } });
const text = '@bob <!here|@here>';

test.each<[object, string]>([
  [{ text }, '@bob,@here'],
  [{ text, link_names: 1 }, '@bob,@here'],
  [{ text, parse: 'full' }, '@bob,@here'],
  [{ text, link_names: false }, '@here'],
  [{ content: 'bob: @here', allowed_mentions: { parse: [] } }, ''],
  [{ content: '@here', allowed_mentions: { parse: ['everyone'] } }, '@here'],
  [{ text, parse: 'none' }, '@here'],
  [{ text, mrkdwn: false, link_names: true }, ''],
  [{ attachments: [{ fields: [{ value: text }] }], link_names: false }, '@here'],
  [{ blocks: [section('mrkdwn', text)] }, '@bob,@here'],
  [{ blocks: [section('mrkdwn', text, { verbatim: true })] }, '@here'],
  [{ blocks: [{ type: 'markdown', text }] }, '@here'],
  [{ blocks: [{ type: 'image', alt_text: text, image_url: text }] }, ''],
  [{ text: '@bob look', blocks: [section('mrkdwn', '<@U1|bob> look')] }, '@bob'],
  [{ text: '&lt;@bob&gt; <@bob <https://a.org|@bob> <!date^1^x|@bob>', link_names: false }, ''],
  [{ blocks: [section('mrkdwn', '<https://a.org|ticket @channel> <!date^1^x|@all> @bob')] }, '@bob'],
  [{ text: '<https://a.org|@bob> 1 < 2 | @here > 0', link_names: true }, '@here'],
  [{ text: 'cc<@U1|bob><@U1|bob>s' }, '@bob,@bob'],
  [{ text: '<!subteam^S1|@all> <!subteam^here> <!subteam^>here <!subteam^S1|@>here <!other|here> <!other|bob>' }, ''],
  [{ text: 'cc<!subteam^S1|@oncall><!subteam^S2|oncall>s <!subteam^S3|x @all>', link_names: false }, '@oncall,@oncall'],
  [{ text: '<!subteam^S1|@oncall>', mrkdwn: false }, ''],
  [{ embeds: [{ title: '<!subteam^S1|@oncall> @oncall' }] }, ''],
  [{ text: '<!subteam^S1|@oncall>', blocks: [{ type: 'usergroup', usergroup_id: 'S1' }] }, '@oncall'],
  [{ text: '<@U1|all> <@U2|@here now> <@channel> <@U3|x @all> <#C1|x @all>' }, ''],
  [{ text: '<!here|@channel> <!channel|you> <!all>', parse: 'none' }, '@here,@channel,@all'],
  [{ blocks: [{ type: 'markdown', text: '<@bob said> <@all!> <!subteam^S1|@all>' }] }, ''],
  [{ attachments: [{ title: '@all', author_name: '@all', footer: '@all', fallback: '@room' }], link_names: 1 }, ''],
  [
    { attachments: [{ pretext: '@bob', text: '@here', fields: [{ title: '@all', value: '@bob' }] }] },
    '@bob,@here,@bob',
  ],
  [{ text: 'x', title: '@all', ticket: '@all', link_names: false }, ''],
  [{ blocks: [{ type: 'divider', block_id: '@all' }] }, ''],
  [{ message: '@all', mrkdwn: false }, ''],
  [{ ticket: '@all', mrkdwn: false }, ''],
  [{ content: '@bob', embeds: [{ title: '@all', description: '@here' }] }, '@bob'],
  [{ content: '@bob @everyone', allowed_mentions: { parse: ['users'] } }, '@bob'],
  [{ content: 'bob: @bob @everyone', allowed_mentions: { parse: ['everyone'] } }, '@everyone'],
  [{ text: '<!here|@here>deploy <!everyone|@everyone><https://a.org|b>' }, '@here,@everyone'],
  [{ text: '<@U3|room-bot> <@U4|all.>' }, '@room-bot'],
  [{ embeds: [{ title: 'bob: hi' }] }, ''],
  [{ text: '<https://a.org|bob: hi>' }, ''],
  [{ attachments: [{ title: 'bob: hi' }] }, ''],
  [{ blocks: [{ type: 'usergroup', usergroup_id: 'bob' }] }, ''],
  [{ embeds: [{ title: '```', description: '``` @all ```' }] }, ''],
  [{ embeds: [{ fields: [{ name: 'a', value: '> @all' }] }] }, ''],
  [
    {
      embeds: [
        { title: 'a', url: 'https://a.org/"@all' },
        { title: 'a', url: 'see @all' },
      ],
    },
    '',
  ],
  [{ content: 'a', components: [{ components: [{ label: '@all', url: 'https://a.org' }] }] }, ''],
  [{ cards: [{ title: '@bob', fields: [{ name: 'a', value: '@here' }] }] }, '@bob,@here'],
])(
  'a webhook payload mentions people only from the fields and markup that are meant for mentions (payload: %j, mentions: "%s")',
  (payload, expected) => {
    expect(mentionsIn(read(payload)).join()).toBe(expected);
  },
);

test.each<[object, string]>([
  [{ text: 'fire', link_names: false }, 'fire'],
  [{ text: 'fire\r500\n- *fire*\n`a` fire ```\nb\n``` fire', mrkdwn: false }, ''],
  [{ text: '>\u0338 fire', mrkdwn: false }, ''],
  [{ blocks: [{ type: 'header', text: { type: 'plain_text', text: 'fire' } }, section('mrkdwn', '500')] }, '500'],
  [{ embeds: [{ title: 'fire', fields: [{ name: 'a', value: 'fire' }] }], allowed_mentions: { parse: [] } }, ''],
  [{ content: 'fire', allowed_mentions: { parse: [] } }, ''],
  [{ blocks: [section('plain_text', 'a fire'), section('mrkdwn', 'error 500')] }, '500'],
  [{ blocks: [{ type: 'image', alt_text: 'fire' }, { rows: [[{ type: 'raw_text', text: 'a\nfire' }]] }] }, ''],
])(
  'only the formatted parts of a webhook payload trigger keyword notifications (payload: %j, matched keywords: "%s")',
  (payload, expected) => {
    expect(keywords.ownersIn(read(payload)).join()).toBe(expected);
  },
);

test.each([
  ['rm *tmp* now', 'rm `*tmp*` now'],
  ['see __init__.py, (_a_b c_) ~x~', 'see `__init__.py,` `(_a_b` c_) `~x~`'],
  ['a *_b_* *c https://a.org/?f[_id_]=1 d*', 'a `*_b_*` `*c` https://a.org/?f[_id_]=1 d*'],
  ['so x=*a* y:_b_ {~~c~~} 1~2,*d* é*e*', 'so `x=*a*` `y:_b_` `{~~c~~}` `1~2,*d*` `é*e*`'],
  ['2*3 4*5 /*/*.ts é_a_é www.a.org/?x=_a_', '2*3 4*5 /*/*.ts é_a_é www.a.org/?x=_a_'],
  ['2 * 3 * 4, a_b_c, ~5 s, ` *a* `', '2 * 3 * 4, a_b_c, ~5 s, ` *a* `'],
])('the plain text "%s" is escaped so that its Markdown characters stay visible', (plain, expected) => {
  expect(read({ text: plain, mrkdwn: false })).toBe(NO_KEYWORDS + expected);
  expect(read({ blocks: [section('plain_text', plain)] })).toBe(NO_KEYWORDS + expected);
});

test("a webhook's plain text is never shown as bold, italic or struck through, as long as it contains no backticks", async () => {
  const unit = fc.constantFrom(...'**__~~ ab=:,("é中./\\');
  await fc.assert(
    fc.property(fc.string({ unit, maxLength: 12, size: 'max' }), (plain) => {
      const shown = JSON.stringify(blocksOf(read({ text: `x ${plain}`, mrkdwn: false })));
      expect(shown).not.toMatch(/"(bold|italic|strike)"/);
    }),
    { numRuns: 2000 },
  );
});

test('a keyword inside a code span is ignored, even if the span closes after the part of the text that is scanned', () => {
  expect(keywords.ownersIn(`\`fire ${'x'.repeat(KEYWORD_UNITS)}\``)).toEqual([]);
});

test('the last word of a message that is still being streamed is not matched as a keyword, because it may be incomplete', () => {
  expect(keywords.ownersIn('500 fire\u2060…')).toEqual(['500']);
});

test('list and quotation markers in plain text stay at the start of their lines', () => {
  expect(read({ text: '- a\n1. b\n> c\n*d*', mrkdwn: false })).toBe('- \u2063a\n1. \u2063b\n> c\n`*d*`');
});

test.each(['message', 'edit'] as const)(
  'the client that receives a %s event sees the plain text as it was sent, with correct mention positions',
  (kind) => {
    const stored = read({ blocks: [section('plain_text', '483920\n~/bin/x'), section('mrkdwn', '@bob')] });
    const details = JSON.stringify(findMentions(stored, () => 7));
    expect(eventOf({ kind, room: 'lobby', text: stored, details } as WireEvent)).toMatchObject({
      text: '483920\n~/bin/x\n@bob',
      mentions: [{ from: 15, to: 19 }],
    });
  },
);

test('a button whose label is its URL shows it once', () => {
  const url = 'https://a.org';
  expect(read({ blocks: [{ type: 'button', text: { type: 'plain_text', text: url }, url }] })).toBe(url);
});

test('neither a note that is appended to a message nor a code span that is truncated to make room for the note can mention anybody', () => {
  for (const maxBytes of [64, 200])
    expect(mentionsIn(withNote(`@bob \` @all ${'x'.repeat(50)}\``, '[@here]', maxBytes))).toEqual(['@bob']);
});

test('code, URLs and e-mail addresses in plain text stay exactly as they were sent', () => {
  const sent = 'a@b.org `npm i @types/node` https://a.org/@bob\n```\n<!DOCTYPE html> @Test\n```';
  expect(read({ text: sent, mrkdwn: false })).toBe(`\u2063${sent}`);
});

test("a webhook's plain text never notifies anybody, however it is split, cleaned or truncated", async () => {
  const pieces = '@,＠,bob,bob:,@bob,@all,<!here>,<@bob>,<,>,&lt;,`,```,\n, ,a,_,:x:,mailto:,://,\u0001,\u001b,\u2060';
  const words = fc.array(fc.constantFrom(...pieces.split(',')), { maxLength: 50, size: 'max' });
  const property = fc.property(words, (start) => {
    const parts = [...start, '\n.'];
    const elements = parts.map((part) => ({ type: 'text', text: part }));
    for (const payload of [
      { text: parts.join(''), mrkdwn: false },
      { blocks: [section('plain_text', parts.join(''))], link_names: true },
      { attachments: [{ blocks: [{ type: 'rich_text_section', elements }] }] },
    ])
      expect(mentionsIn(read(payload, 64))).toEqual([]);
    expect(keywords.ownersIn(read({ text: parts.join(''), mrkdwn: false }, 64))).toEqual([]);
  });
  await fc.assert(property, { numRuns: 1000, seed: 1 });
});

test("a webhook's plain text never notifies anybody, however it is spread over the parts of cards", async () => {
  const unit = fc.constantFrom('@all', ' fire ', 'bob:', '`', '```', '\n', ' ', '> ', 'https://a.org/', '"', '\u0001');
  const plain = fc.string({ unit, maxLength: 4 }).map((words) => ({ type: 'plain_text', text: words }));
  const block = fc.oneof(
    fc.record({ type: fc.constantFrom('header', 'section'), text: plain }),
    fc.record({ type: fc.constant('section'), fields: fc.array(plain, { maxLength: 2 }) }),
    fc.record({ type: fc.constant('context'), elements: fc.array(plain, { maxLength: 2 }) }),
    plain.map((label) => ({ type: 'actions', elements: [{ type: 'button', text: label, url: 'https://a.org' }] })),
  );
  const property = fc.property(fc.array(block, { maxLength: 4 }), fc.constantFrom(64, 4096), (blocks, maxBytes) => {
    const stored = read({ attachments: [{ color: 'danger', blocks }] }, maxBytes);
    expect([...mentionsIn(stored), ...keywords.ownersIn(stored)]).toEqual([]);
  });
  await fc.assert(property, { numRuns: 1000 });
});

test('the client that receives a card sees its plain text as it was sent', () => {
  const cards = [{ title: `${NO_KEYWORDS}~/bin/x` }];
  const event = { kind: 'message', room: 'lobby', text: textOfCards(cards), details: JSON.stringify({ cards }) };
  expect(eventOf(event as WireEvent)).toMatchObject({ cards: [{ title: '~/bin/x' }] });
});
