import { createHmac } from 'node:crypto';
import { Receiver } from '../../../support/harness/pager-services';
import { closeAll } from '../../../support/harness/programs';
import { dismissalTo, openPager, PAGE, pageTo } from '../../../support/pagers';

const KEY = Buffer.from('the key that signs these webhooks');
const NUMBER = '+4915112345678';

afterEach(closeAll);

async function open(secret = `whsec_${KEY.toString('base64')}`) {
  const receiver = await new Receiver().start();
  return { receiver, ...(await openPager('webhook', `${receiver.url}/ring?key=1`, () => secret)) };
}

test('a page, a test and the end of a page have the documented payloads', async () => {
  const { receiver, send } = await open();
  for (const one of [pageTo(NUMBER), pageTo(NUMBER, { kind: 'test' }), dismissalTo(NUMBER)])
    expect(await send(one)).toMatchObject({ result: 'accepted' });
  const { acknowledgeUrl, ...page } = PAGE;
  const all = { timestamp: expect.stringMatching(/^\d{4}-.*Z$/), person: 'bob', address: NUMBER };
  expect(receiver.requests.map(({ body }) => JSON.parse(body))).toEqual([
    { type: 'page', ...all, page: { id: 'p1', ...page }, acknowledgeUrl },
    { type: 'test', ...all, page: { id: 'p1', ...page }, acknowledgeUrl },
    { type: 'over', ...all, page: { id: 'p1' } },
  ]);
  expect(receiver.requests[0]).toMatchObject({ method: 'POST', url: '/ring?key=1' });
});

test('each attempt is signed anew as the specification says, under the same ID', async () => {
  const { receiver, send, time } = await open();
  const page = pageTo(NUMBER, { page: { ...PAGE, title: 'Überlast 🔥' } });
  await send(page);
  time.pass(600_000);
  await send(page);
  const [first = 0, second = 0] = receiver.requests.map(({ headers, body }) => {
    const timestamp = headers['webhook-timestamp'];
    const signature = createHmac('sha256', KEY).update(`p1-0.${timestamp}.${body}`).digest('base64');
    expect(headers).toMatchObject({ 'webhook-id': 'p1-0', 'webhook-signature': `v1,${signature}` });
    return Number(timestamp);
  });
  expect(second - first).toBeGreaterThanOrEqual(600);
});

test.each([
  [422, 'rejected'],
  [403, 'unavailable'],
  [410, 'unavailable'],
  [404, 'retry'],
  [429, 'retry'],
  [500, 'retry'],
  [504, 'retry'],
])('status %i gives the result %s', async (status, result) => {
  const { receiver, send } = await open();
  receiver.answer = (response) => response.writeHead(status).end();
  expect(await send(pageTo(NUMBER))).toMatchObject({ result });
});

test('the check sends no request', async () => {
  const { receiver, check, send } = await open();
  expect(await check?.()).toBe('');
  await send(pageTo(NUMBER));
  expect(receiver.requests).toHaveLength(1);
});

test('the check fails if an https URL leads to a server without TLS', async () => {
  const { url } = await new Receiver().start();
  const { check } = await openPager('webhook', url.replace('http', 'https'), () => KEY.toString('base64'));
  expect(await check?.()).toMatch(/cannot be reached \(E\w+\)$/);
});

test('a secret that is not base64 fails the check, without being shown', async () => {
  const { check } = await open('open-sesame!');
  expect(await check?.()).toBe("the webhook's secret is not base64; make one with: openssl rand -base64 32");
});
