import { findMentions } from '../../../../src/chat/values/mentions';
import { emojiNamed, emojiOf } from '../../../../src/client/text/emoji';
import { emojiName, mrkdwnOf } from '../../../../src/gateway/slack/mrkdwn';

test.each([
  ['@ann: a < b && c > d, @here', '<@U0000000007>: a &lt; b &amp;&amp; c &gt; d, <!here>'],
  ['ann: hi @nobody @all', '<@U0000000007>: hi @nobody <!channel>'],
  ['<@U0000000001>', '&lt;@U0000000001&gt;'],
  ['**bold @ann** *it* _it_ ~~no~~ 2*3*4', '*bold <@U0000000007>* _it_ _it_ ~no~ 2*3*4'],
  ["'*.js' or '*.ts'\nrm *tmp*\n*[a](https://a.org)*", "'*.js' or '*.ts'\nrm *tmp*\n_<https://a.org|a>_"],
  ['`**@ann** <b> 👍 https://a.org`', '`**@ann** &lt;b&gt; 👍 https://a.org`'],
  ['see https://a.org/?x=1&y=2.', 'see <https://a.org/?x=1&amp;y=2>.'],
  ['[the docs](https://a.org/b) bob@a.org', '<https://a.org/b|the docs> <mailto:bob@a.org|bob@a.org>'],
  ['👋👍🏽 🤔 ❤️ 1️⃣ 🇩🇪 #1 ©', ':wave::+1::skin-tone-4: :thinking_face: :heart: :one: :de: #1 ©'],
])('the message %s is converted for Slack bots to the mrkdwn text %s', (text, expected) => {
  expect(mrkdwnOf({ text, ...findMentions(text, (nick) => (nick === 'ann' ? 7 : undefined)) })).toBe(expected);
});

test('every emoji, with any skin tone, converts to its Slack name and back', () => {
  const names = emojiNamed('', Infinity).filter(({ name }) => !name.startsWith('skin-tone'));
  const all = names.flatMap(({ name }) => [emojiOf(`:${name}:`), emojiOf(`:${name}::skin-tone-3:`)]);
  expect(all.filter((emoji) => emojiOf(`:${emojiName(emoji)}:`) !== emoji)).toEqual([]);
  expect([':our-logo:', 'ok!'].map(emojiName)).toEqual(['our-logo', 'ok!']);
});
