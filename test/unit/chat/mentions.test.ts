/** Tests which words of a message count as mentions or notification keywords, and how they are highlighted. */

import { KeywordIndex } from '../../../src/chat/values/keywords';
import { findMentions, mayMention } from '../../../src/chat/values/mentions';
import { fold } from '../../../src/chat/values/names';
import { blocksOf } from '../../../src/client/text/markdown';
import { plainMessage } from '../../../src/client/text/slack/slack-message';

const NICKS = ['bob', 'will', 'john.doe', 'am\u00e9lie', 'नमस', '田中', '田中太郎', 'a_b_'];
const find = (text: string) => findMentions(text, (nick) => NICKS.indexOf(fold(nick)) + 1 || undefined);

test.each([
  ...[
    '@bobさん、',
    '请@bob看一下',
    '@bob님',
    '@bobครับ',
    '_@bob_',
    '***@bob***',
    '~~@bob~~',
    '(@bob)',
    '😀 @bob.',
    'so...@bob...look',
    "@bob's",
    '> no\n@bob',
    '>= 5, @bob',
    '`😀` @bob',
    'https://a.org/x、@bobさん',
    '@bob--look',
    '⚠️@bob',
    '1️⃣@bob',
    'و@bob',
    'ל-@bob',
    '``a`` @bob `b`',
    '[x](https://a.org)を@bobさん',
    'Node.js/Reactは@bobさん',
  ].map((text) => [text, '@bob']),
  ['＠BOB', '＠BOB'],
  ['will: ask @john.doe.', 'will @john.doe'],
  ['@will/@bob', '@will @bob'],
  ['Ame\u0301lie: hi', 'Ame\u0301lie'],
  ['@田中太郎さん@田中さん', '@田中太郎 @田中'],
  ['田中：はい', '田中'],
])(
  'the mention parser finds the people whom a message addresses by @name or a leading "name:" (message: %j, mentions: %s)',
  (text, expected) => {
    expect(
      find(text)
        .mentions.map(({ from, to }) => text.slice(from, to))
        .join(' '),
    ).toBe(expected);
    expect(mayMention(Buffer.from(text))).toBe(true);
  },
);

test.each([
  'It will rain',
  'my will: none',
  '@bobby',
  '@bob-2',
  '@bob_x',
  '@bob.smith',
  '@john',
  '@नमस्ते',
  'me@bob',
  '@bob:matrix.org',
  '@bob@social.example',
  'https://a.org/?q=(@bob)',
  'a.org/#@here',
  'www.a.org?@bob',
  '/home/@bob',
  'C:\\@bob',
  'npm i @bob/tools',
  'bob://x',
  'bob:8080',
  '> @bob',
  '- > @all',
  '- - > @bob',
  '``a ` @bob``',
  '[x](https://a.org/?(y)@bob)',
  '> `x` @bob',
  '`@bob`',
  '```\n@channel',
  '@allowed',
])('the message %j mentions nobody', (text) => expect(find(text)).toEqual({ mentions: [] }));

test('@channel has several spellings, and takes precedence over @here in the same message', () => {
  const texts = ['@All', '@everyone!', '@channel @here', '@here'];
  expect(texts.map((text) => find(text).everyone)).toEqual(['channel', 'channel', 'channel', 'here']);
});

test.each([
  ['the _Deploy_ failed', true],
  ['C++ or what?', true],
  ['本番障害です', true],
  ['今deployします', true],
  ['redeployed, old', false],
  ['`deploy` /srv/deploy deploy.sh x.deploy deploy@a.org https://a.org?deploy\n> deploy', false],
])(
  'the message %j triggers a keyword notification only for a keyword in plain prose (expected: %s)',
  (text, expected) => {
    const index = new KeywordIndex<string>();
    index.set('bob', ['old', 'deploy']);
    index.set('bob', ['deploy', 'c++', '障害']);
    expect(index.ownersIn(text)).toEqual(expected ? ['bob'] : []);
  },
);

test('only the mentions recorded in a message are highlighted', () => {
  const text = '_@bob_ @a_b_ @nobody';
  expect(blocksOf(text, find(text).mentions)).toMatchObject([
    {
      spans: [
        { text: '@bob', italic: true, mention: 1 },
        { text: ' ' },
        { text: '@a_b_', mention: 8 },
        { text: ' @nobody' },
      ],
    },
  ]);
});

test.each(['down<!channel>', '<!everyone|everyone>down', '<https://a.org|graph><!channel>', ':warning:<!channel>'])(
  'the Slack payload %j notifies the whole room',
  (text) => expect(find(plainMessage({ text }, { nameOf: () => undefined } as never)).everyone).toBe('channel'),
);
