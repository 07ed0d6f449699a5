import { shownText } from '../../../src/client/text/events';
import { linksIn, markLinks } from '../../../src/client/text/links';
import { sanitizeLine } from '../../../src/client/text/sanitize';
import { view } from '../../../src/terminal/screen';
import { CODES, markLabel, withLinks } from '../../../src/terminal/view/links';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { message, roomEvent } from '../client/events';
import { Story } from './window-model';

test.each([
  ['see https://example.org/a?b=c#d, and http://b.org.', ['https://example.org/a?b=c#d', 'http://b.org']],
  [
    '(https://en.wikipedia.org/wiki/Paxos_(computer_science))',
    ['https://en.wikipedia.org/wiki/Paxos_(computer_science)'],
  ],
  ['<mailto:bob@example.org> "synod://lobby/4"', ['mailto:bob@example.org', 'synod://lobby/4']],
  ['https://example.org/Ä', ['https://example.org/%C3%84']],
  ['https://example.org/a\u001b]8;;http://evil.org\u001b\\b\u0007c\u0001d\u0002', ['https://example.org/abcd']],
  ['HTTPS://[::1]:80/', ['HTTPS://[::1]:80/']],
  ['file:///etc/passwd javascript:alert(1) https:// http://. xhttp://a.org 10:30', []],
  [`https://a${')'.repeat(100_000)}`, ['https://a']],
])('link detection finds only the valid URLs in the text %.80j', (text, links) => {
  expect(linksIn(text)).toEqual(links);
});

test.each([20, 40, 80])(
  'at %i columns, a URL that wraps over several rows has no margin marker inside it',
  (columns) => {
    const link = `https://example.org/${'x'.repeat(90)}`;
    const story = Story.online({ columns, rows: 24 }).hear(message({ index: 2, text: `see ${link}\nand more` }));
    const rows = view(story.state, UNICODE_GLYPHS).conversation.slice(-20).join('\n');
    // biome-ignore lint/suspicious/noControlCharactersInRegex: sequences of colours and links
    const text = rows.replace(/\u001b(?:\[[\d;]*m|\][^\u001b]*\u001b\\)/g, '');
    expect(text.replace(/\n */g, '')).toContain(`${link}and more`);
  },
);

test.each([20, 80])(
  "at %i columns, a bot's labelled link shows the target's host name, and a click or /open opens the full URL",
  (columns) => {
    const address = `https://bank.example@build.example.org/${'x'.repeat(90)}`;
    const story = Story.online({ columns, rows: 24 }).hear(message({ index: 2, bot: true, text: `log (${address})` }));
    const rows = view(story.state, UNICODE_GLYPHS).conversation.join('\n');
    const text = rows.split(CODES).filter((_, at) => at % 2 === 0);
    expect(text.join('').replace(/[\s┊]/g, '')).toMatch(/log\(build\.example\.org\)$/);
    expect([...new Set(rows.match(/(?<=id=synod;)[!-~]+/g))]).toEqual([address]);
    expect(story.enter('/open').effects()).toContainEqual({ type: 'open-link', address });
  },
);

describe('/open', () => {
  const story = () =>
    Story.online().hear(
      message({ index: 2, text: 'https://one.org https://two.org' }),
      roomEvent({ index: 2, position: 3, event: 'topic', text: 'https://topic.org' }),
      message({ index: 3, position: 4, text: 'no link' }),
    );

  test.each([
    ['/open', 'https://topic.org'],
    ['/open 2', 'https://two.org'],
    ['/open 3', 'https://one.org'],
  ])('counts links from the newest: the input %s opens the URL %s', (line, address) => {
    expect(story().enter(line).effects()).toContainEqual({ type: 'open-link', address });
  });

  test('says how many links there are', () => {
    const done = story().enter('/open 4');
    expect(done.effects().some(({ type }) => type === 'open-link')).toBe(false);
    expect(done.chat.notices.at(-1)).toMatchObject({
      text: 'there is no such link: the loaded messages of this room have 3 links',
    });
  });

  test('jumps to the message if the link is a message link', () => {
    const done = story().hear(message({ index: 4, position: 5, text: 'synod://lobby/2' }));
    done.effects();
    expect(done.enter('/open').effects()).toContainEqual(
      expect.objectContaining({ type: 'query', query: { type: 'place', room: 'lobby', time: 0, position: 2 } }),
    );
  });
});

test("the download token is added to an attachment's link, but never to a link to another host", () => {
  const plain = 'https://chat.example/files/f/a';
  const url = `${plain}?ticket=1.x`;
  const foreign = `https://evil.example/?${plain}`;
  const text = `${foreign} ${plain}`;
  expect(shownText({ text, file: { id: 'f', name: 'a', bytes: 1, type: '', url } })).toBe(`${foreign} ${url}`);
  expect(withLinks([markLinks(text)], url)[0]?.match(/(?<=id=synod;)[!-~]+/g)).toEqual([foreign, url]);
});

test.each(['\ufeff', '\u2028'])('an invisible %j cannot leak the download token to another link', (gap) => {
  const plain = 'https://chat.example/files/f/a';
  const file = { id: 'f', name: 'a', bytes: 1, type: '', url: `${plain}?ticket=1.x` };
  const line = sanitizeLine(shownText({ text: `https://evil.example/?${gap}${plain}`, file }));
  expect(linksIn(line).filter((link) => link.includes('ticket'))).toEqual([file.url]);
});

test("invisible characters in a message cannot change a link's target", () => {
  const [, hidden] = /x(.*)/su.exec(markLabel('x', 'https://evil.example').slice(0, -1)) ?? [];
  const story = Story.online().hear(message({ index: 2, text: `https://a.org${hidden} [b${hidden}](https://b.org)` }));
  const rows = view(story.state, UNICODE_GLYPHS).conversation.join('\n');
  expect(rows.match(/(?<=id=synod;)[!-~]+/g)).toEqual(['https://a.org', 'https://b.org']);
});
