import { newFolder } from '../backup/folders';
import { downloadsWith } from './imported';

const FILE = { url: 'https://files.slack.com/F1', maxBytes: 10 };
const status = (code: number, headers = {}) => new Response(null, { status: code, headers });

/** Creates a downloader for a fake Slack that gives these responses and then becomes unreachable. */
function slackWith(responses: Response[], folder = newFolder()) {
  const log: unknown[] = [];
  const downloads = downloadsWith({
    folder,
    token: 'secret',
    sleep: async (ms) => log.push(ms),
    fetch: async (url, options) => {
      log.push(`${url} ${new Headers(options?.headers).get('authorization')} ${options?.redirect}`);
      return responses.shift() ?? Promise.reject(new Error('offline'));
    },
  });
  const get = () => downloads.get(FILE).then((file) => (typeof file === 'string' ? file : `content: ${file.read()}`));
  return { log, get, folder, downloads };
}

test.each([
  'http://files.slack.com/a',
  'https://files.slack.com.example.org/a',
  'https://files.slack.com:8443/a',
  'https://example.org/files.slack.com',
])("the URL %s is outside Slack's file host and is not requested, even after a redirect", async (url) => {
  const { downloads, get, log } = slackWith([status(302, { location: url })]);
  expect(downloads.refuse({ ...FILE, url })).toBe('not stored at Slack');
  expect(await get()).toMatch('refused');
  expect(log).toHaveLength(1);
});

test('a download obeys Retry-After, sends the token only to the file host, and is kept for the next run', async () => {
  const location = 'https://avatars.slack-edge.com/a';
  const { get, log, folder } = slackWith([
    status(429, { 'retry-after': '7' }),
    status(302, { location }),
    new Response('hi'),
  ]);
  expect(await get()).toBe('content: hi');
  expect(log).toEqual([
    `${FILE.url} Bearer secret manual`,
    7000,
    `${FILE.url} Bearer secret manual`,
    `${location} null manual`,
  ]);
  expect(await slackWith([], folder).get()).toBe('content: hi');
});

test.each([
  ['refused', new Response('Sign in', { headers: { 'content-type': 'text/html' } })],
  ['too large', new Response('x'.repeat(11))],
  ['no longer', status(404)],
  ['failed', new Response(new ReadableStream({ pull: (stream) => stream.error(new Error('reset')) }))],
])('a Slack file download that fails with "%s" is not cached', async (why, response) => {
  const { get, folder } = slackWith([response]);
  expect(await get()).toMatch(why);
  expect(await slackWith([new Response('hi')], folder).get()).toBe('content: hi');
});

test('a Slack import stops downloading from an unreachable host', async () => {
  const { get, log, downloads } = slackWith([]);
  for (let file = 0; file < 20; file += 1) await get();
  expect([log.filter((one) => typeof one === 'string').length, downloads.isIncomplete]).toEqual([16, true]);
});
