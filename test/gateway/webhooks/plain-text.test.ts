import fc from 'fast-check';
import { findMentions } from '../../../src/chat/notifications/mentions';
import { readWebhook } from '../../../src/gateway/webhooks/parse';

const read = (payload: object, maxBytes = 4096) =>
  readWebhook(Buffer.from(JSON.stringify(payload)), 'application/json', maxBytes) ?? '';
const mentionsIn = (text: string) =>
  findMentions(text, (nick) => (nick === 'bob' ? 7 : undefined)).mentions.map(({ from, to }) => text.slice(from, to));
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
])('the payload %j mentions "%s"', (payload, expected) => {
  expect(mentionsIn(read(payload)).join()).toBe(expected);
});

test('code, URLs and e-mail addresses in plain text stay exactly as they were sent', () => {
  const sent = 'a@b.org `npm i @types/node` https://a.org/@bob\n```\n<!DOCTYPE html> @Test\n```';
  expect(read({ text: sent, mrkdwn: false })).toBe(sent);
});

test('no plain text mentions anybody, however it is split, cleaned or truncated', () => {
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
  });
  fc.assert(property, { numRuns: 1000, seed: 1 });
});
