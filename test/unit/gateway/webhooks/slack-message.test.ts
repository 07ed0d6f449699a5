import fc from 'fast-check';
import { plainMessage } from '../../../../src/client/text/slack/slack-message';

function read(message: unknown) {
  const leftOut: string[] = [];
  const text = plainMessage(message, {
    nameOf: (id) => (id === 'U1' ? 'ann' : undefined),
    mayQuote: (id) => (id === 'G1' ? false : undefined),
    leaveOut: (what) => leftOut.push(what),
  });
  return { text, leftOut };
}

const marked = (text: string) => ({ type: 'mrkdwn', text });
const words = (text: string, style = {}) => ({ type: 'text', text, style });
const section = (...elements: object[]) => ({ type: 'rich_text_section', elements });
const rich = (...elements: object[]) => ({ type: 'rich_text', elements });
const URL = 'https://example.org/a';

test.each([
  ['2 <warnings> & a < b > c', '2 <warnings> & a < b > c'],
  [`<${URL}|a &gt; b> <${URL}> <mailto:a@b.org|a@b.org>`, `a > b (${URL}) ${URL} a@b.org`],
  ['<@U1|old> <@U2|bob> <!subteam^S1|@devs>', '@ann @bob @devs'],
  ['<!date^1800000000^since {date_short} at {time}|15 January>', 'since 2027-01-15 08:00 UTC'],
  [`<!date^1800000007^{date_num} {time_secs}^${URL}|then>`, `2027-01-15 08:00:07 UTC (${URL})`],
  ['<!date^soon^{date}|May 17> <!date^1^no token|May 18>', 'May 17 May 18'],
  ['done:tada::+1::skin-tone-2: :flag-de: :thumbsup: :simple_smile:', 'done🎉👍🏻 🇩🇪 👍 🙂'],
  [':woman-shrugging::skin-tone-4: :v::skin-tone-6: :ours::skin-tone-2:', '🤷🏽‍♀️ ✌🏿 :ours:'],
  [':people_holding_hands::skin-tone-2-6:', '🧑🏻‍🤝‍🧑🏿'],
  [
    `std::thread::id 1:100:2 ${URL}/:x:/ \`\`\`\n\`:x:\n\`\`\``,
    `std::thread::id 1:100:2 ${URL}/:x:/ \`\`\`\n\`:x:\n\`\`\``,
  ],
])('the Slack markup %s is converted to chat text', (text, expected) => {
  expect(read({ text })).toEqual({ text: expected, leftOut: [] });
});

test.each<[string, object, string]>([
  [
    'a section',
    {
      fields: [marked('b')],
      type: 'section',
      text: marked('a'),
      accessory: { type: 'button', text: marked('c'), value: 'id' },
    },
    'a\nb\n[c]',
  ],
  ['a date', rich(section({ type: 'date', timestamp: 1800000000, format: '{ago}' })), '2027-01-15 08:00 UTC'],
  ['two bold lines', rich(section(words('a\nb ', { bold: true }))), '**a**\n**b** '],
  ['a context', { type: 'context', elements: [marked('a'), marked('b')] }, 'a b'],
  [
    'a link as a button',
    { type: 'actions', elements: [{ type: 'button', text: marked('a'), url: URL }] },
    `a (${URL})`,
  ],
  ['an image', { type: 'image', alt_text: 'a', image_url: `${URL}?t=xoxe-1-f` }, `[image: a] ${URL}`],
  ['Markdown', { type: 'markdown', text: '<b> &amp;' }, '<b> &amp;'],
  [
    'a table',
    { type: 'table', rows: [[rich(section(words('a'))), null, { type: 'raw_number', value: 0 }]] },
    'a |  | 0',
  ],
  ['a chart', { type: 'data_visualization', title: 'a', chart: { segments: [{ label: 'b', value: 2 }] } }, 'a\nb: 2'],
  ['an unknown type', { type: 'new', block_id: 'id', title: 'a', inner: [{ block: marked('b') }] }, 'a\nb'],
  [
    'rich text',
    rich(
      section(
        words('a ', { bold: true }),
        { type: 'user', user_id: 'U1' },
        { type: 'emoji', name: 'wave', skin_tone: 3 },
      ),
      { type: 'rich_text_list', style: 'ordered', indent: 1, offset: 1, elements: [section(words('<b>'))] },
      { type: 'rich_text_quote', elements: [words('c\n'), { type: 'link', url: `${URL}?a&amp;b` }] },
      { type: 'rich_text_preformatted', elements: [words(':x:')] },
    ),
    `**a** @ann👋🏼\n  2. <b>\n> c\n> ${URL}?a&b\n\`\`\`:x:\`\`\``,
  ],
])('converts a Slack block to text: %s', (_, block, text) => {
  expect(read({ blocks: [block, { type: 'divider' }] })).toEqual({ text, leftOut: [] });
});

test('the text and the blocks of a message are merged without duplicates', () => {
  const list = {
    type: 'rich_text_list',
    style: 'ordered',
    elements: [section(words('se', { code: true }), words('e '), { type: 'usergroup', usergroup_id: 'S1' })],
  };
  expect(read({ text: 'a. `see` <!subteam^S1|@devs>', blocks: [rich(list)] }).text).toBe('a. `see` @devs');
  expect(read({ text: 'built', blocks: [marked('built 41'), marked('3 min')] }).text).toBe('built 41\n3 min');
  expect(read({ text: 'a b', blocks: [marked('a'), marked('✓')] }).text).toBe('a b\n✓');
  expect(read({ text: 'a', blocks: [{ rows: [[marked('a')]] }, marked('a')] }).text).toBe('a\na');
});

test.each<[string, object, string]>([
  [
    'all its parts',
    {
      pretext: 'a',
      author_name: 'b',
      title: 'c',
      title_link: URL,
      text: 'd',
      fields: [{ title: 'e', value: 0 }],
      blocks: [marked('f')],
      actions: [{ type: 'button', text: 'g' }],
      footer: 'h',
      fallback: 'short',
    },
    `a\nb\nc (${URL})\nd\nf\ne: 0\n[g]\nh`,
  ],
  [
    'a fallback that repeats the title',
    { title: 'a', title_link: URL, fallback: `a | ${URL}`, fields: null },
    `a (${URL})`,
  ],
  ['a fallback that says more', { title: 'a', fallback: 'b' }, 'a\nb'],
  [
    'a forwarded message',
    { is_share: true, from_url: `${URL}/archives/C9/p1`, author_name: 'ann', text: 'a\nb' },
    '> ann: a\n> b',
  ],
])('a Slack attachment with %s is converted to text', (_, attachment, text) => {
  expect(read({ text: URL.replace('/a', '/z'), attachments: [attachment] })).toEqual({
    text: `https://example.org/z\n${text}`,
    leftOut: [],
  });
});

test('a file in a Slack message is converted to text with its title, link, preview and comment', () => {
  const file = { name: 'a.txt', title: 'Plan', permalink: URL, preview: 'b', initial_comment: { comment: 'c' } };
  expect(read({ file }).text).toBe(`[file: Plan, a.txt] ${URL}\n> b\nc`);
  expect(read({ text: `<${URL}|Plan>: c`, file }).text).toBe(`Plan (${URL}): c\n> b`);
});

test.each<[string, object]>([
  ['the preview of a link', { attachments: [{ from_url: URL, text: 'x' }] }],
  [
    'a message that was quoted from a private channel',
    { attachments: [{ is_share: true, channel_id: 'G1', text: 'x' }] },
  ],
  ['a button that only some people saw', { blocks: [{ type: 'button', text: 'x', visible_to_user_ids: ['U1'] }] }],
  ['a block without words', { blocks: [{ type: 'call', call_id: 'x' }] }],
  ['a block that is nested too deeply', { blocks: JSON.parse(`${'['.repeat(100)}"x"${']'.repeat(100)}`) }],
])('converting a Slack message drops unsupported content and reports it: %s', (what, more) => {
  expect(read({ text: URL, ...more })).toEqual({ text: URL, leftOut: [what] });
});

test('converting arbitrary JSON as a Slack message never throws', async () => {
  const key = fc.constantFrom(
    'type',
    'text',
    'blocks',
    'attachments',
    'files',
    'elements',
    'rows',
    'fields',
    'indent',
    'style',
  );
  const type = fc.constantFrom('rich_text_list', 'text', 'emoji', 'context', 'image');
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 5 },
      fc.jsonValue({ maxDepth: 1 }),
      type,
      fc.array(tie('value'), { maxLength: 3 }),
      fc.dictionary(key, tie('value')),
    ),
  }));
  await fc.assert(fc.property(fc.dictionary(key, value), (message) => typeof read(message).text === 'string'));
});
