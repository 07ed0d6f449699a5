/** Tests the service worker's notifications for urgent messages, with in-memory fakes of the browser's APIs. */

import { URGENT_REPEAT_MS } from '../../../src/chat/values/limits';
import { type Note, noteOf, tagOf } from '../../../src/client/text/notifications';
import { FIRING } from '../client/alerts';
import { message } from '../client/events';

// Uses `require`, because an import would need the browser's types, which the tests are not compiled with.
const { onClick, onMessageOfWebApp, onPush } = require('../../../src/web/worker/push');
const { sendAcknowledgements } = require('../../../src/web/core/saved-acknowledgements');

interface Shown {
  readonly title: string;
  readonly tag: string;
  readonly data?: Note;
  close(): void;
}

const GATEWAYS = ['https://a.example/chat/', 'https://b.example/chat/', 'https://c.example/chat/'];

let onScreen: Map<string, Shown>;
let alerts: string[];
let tabs: object[];
const openWindow = jest.fn();

/** Calls the handlers of an IndexedDB request or transaction once the caller has set them. */
function pending(result: unknown, handler: 'onsuccess' | 'oncomplete', fields = {}) {
  const request: Record<string, unknown> = { result, ...fields };
  const fire = () => (request[handler] as () => void)();
  void Promise.resolve().then(() => (handler === 'onsuccess' ? fire() : queueMicrotask(fire)));
  return request;
}

beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ['queueMicrotask', 'nextTick', 'setImmediate'] });
  onScreen = new Map();
  alerts = [];
  tabs = [];
  openWindow.mockClear();
  let tags: unknown;
  const store = { get: () => pending(tags, 'onsuccess'), put: (value: unknown) => (tags = value) };
  const database = { transaction: () => pending(undefined, 'oncomplete', { objectStore: () => store }), close() {} };
  const cached = new Map<string, Response>();
  const cache = {
    put: (key: string, response: Response) => cached.set(key, response),
    match: (key: string) => cached.get(key)?.clone(),
    delete: (key: string) => cached.delete(key),
    keys: () => [...cached.keys()],
  };
  let isLocked = false;
  const registration = {
    getNotifications: ({ tag = '' } = {}) => [...onScreen.values()].filter((one) => !tag || one.tag === tag),
    showNotification(title: string, options: { tag: string; silent?: boolean }) {
      // The worker must hold its Web Lock here, because Chromium loses a notification that is shown while a tab is listing notifications.
      if (!isLocked && 'data' in options) throw new Error('a message is shown without the lock');
      if (!options.silent && !onScreen.has(options.tag)) alerts.push(options.tag);
      onScreen.set(options.tag, { title, ...options, close: () => onScreen.delete(options.tag) });
    },
  };
  const locks = {
    async request(_name: string, _options: object, work: () => unknown) {
      isLocked = true;
      await work();
      isLocked = false;
    },
  };
  Object.assign(globalThis, {
    self: { registration, navigator: { locks }, clients: { matchAll: () => tabs, openWindow } },
    indexedDB: { open: () => pending(database, 'onsuccess') },
    caches: { has: () => true, open: () => cache, match: () => Response.json({ gateways: GATEWAYS }) },
  });
});
afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});

const urgent = message({ room: 'ops', nick: 'ann', index: 3, position: 7, urgent: true });
const step = (time: number) => noteOf({ ...urgent, time }, 'bob');
const ordinary = (position: number) => noteOf(message({ room: 'ops', index: position, position, time: 1 }), 'bob');

async function acknowledged(afterMs = 0): Promise<unknown[]> {
  const sent: unknown[] = [];
  await sendAcknowledgements(Date.now() + afterMs, (one: unknown) => sent.push(one));
  return sent;
}

test('an urgent notification is labelled as urgent, stays on screen and has an Acknowledge button, unlike a reminder about the same message', async () => {
  await onPush(step(1));
  await onPush(noteOf({ ...urgent, time: 2 }, 'bob', true));
  const [call, reminder] = onScreen.values();
  const actions = [{ action: 'acknowledge', title: 'Acknowledge' }];
  expect(call).toMatchObject({ title: 'Urgent: ann in #ops', requireInteraction: true, actions });
  expect(reminder?.title).toBe('Reminder: ann in #ops');
  expect(reminder).not.toHaveProperty('actions');
});

test('each repetition of a page notifies once, whether it arrives by push or from an open tab, and replaces the previous notification', async () => {
  await onMessageOfWebApp(step(1));
  await onPush(step(1));
  await onPush(step(2));
  await onMessageOfWebApp(step(2));
  await onPush(step(1));
  expect([alerts, [...onScreen.keys()]]).toEqual([['7-1', '7-2'], ['7-2']]);
});

test('a dismissal push closes the notification of its urgent message, whichever repetition that shows, and closes no other notification', async () => {
  await onPush(step(1));
  await onPush(ordinary(77));
  await onPush({ close: [tagOf({ position: 7, time: 2 })] });
  expect([...onScreen.keys()]).toEqual(['77-1']);
});

test('a burst of messages in its room does not displace an urgent notification', async () => {
  await onPush(step(1));
  for (let position = 10; position < 30; position += 1) await onPush(ordinary(position));
  expect([onScreen.has('7-1'), onScreen.size]).toEqual([true, 9]);
});

test('the Acknowledge button opens the same URL as a tap on the notification, and also stores an acknowledgement that is sent once', async () => {
  await onPush(step(1));
  const [shown] = onScreen.values();
  await onClick(shown, '');
  expect(await acknowledged()).toEqual([]);
  await onClick(shown, 'acknowledge');
  expect(openWindow.mock.calls).toEqual([['./#synod://ops/7'], ['./#synod://ops/7']]);
  expect([await acknowledged(), await acknowledged()]).toEqual([[{ room: 'ops', index: 3 }], []]);
});

test("the Acknowledge button of an alert's notification stores the revision that the notification has shown", async () => {
  await onPush(noteOf({ ...urgent, alert: { ...FIRING, revision: 9 } }, 'bob'));
  await onClick([...onScreen.values()][0], 'acknowledge');
  expect(await acknowledged()).toEqual([{ room: 'ops', index: 3, revision: 9 }]);
});

test('the service worker tells an open tab to send a stored acknowledgement', async () => {
  const tab = { postMessage: jest.fn(), focus() {}, navigate() {} };
  tabs.push(tab);
  await onPush(step(1));
  await onClick(onScreen.get('7-1'), 'acknowledge');
  expect([tab.postMessage.mock.calls, openWindow.mock.calls]).toEqual([[['acknowledge']], []]);
});

test('the Acknowledge button of a pushed page posts its link to one host after another until one takes it, and a tap posts nothing', async () => {
  await onPush({ ...step(1), pagePath: 'ack-2/TOKEN' });
  const shown = onScreen.get('7-1');
  const posted = jest
    .spyOn(globalThis, 'fetch')
    .mockRejectedValueOnce(new Error('the host is down'))
    .mockResolvedValueOnce(new Response('a gateway of 0.5.0', { status: 404 }))
    .mockResolvedValue(new Response('Acknowledged'));
  await onClick(shown, '');
  await onClick(shown, 'acknowledge');
  expect(posted.mock.calls.map(([url, options]) => `${options?.method} ${url}`)).toEqual([
    'POST ack-2/TOKEN',
    'POST https://a.example/chat/ack-2/TOKEN',
    'POST https://b.example/chat/ack-2/TOKEN',
  ]);
});

test('if no host takes the link of a pushed page, a tab still sends the acknowledgement', async () => {
  await onPush({ ...step(1), pagePath: 'ack-2/TOKEN' });
  jest.spyOn(globalThis, 'fetch').mockRejectedValue(new Error('the host is down'));
  await onClick(onScreen.get('7-1'), 'acknowledge');
  expect([openWindow.mock.calls.length, await acknowledged()]).toEqual([1, [{ room: 'ops', index: 3 }]]);
});

test('a stored acknowledgement is dropped if no tab has sent it by the time the page is repeated', async () => {
  await onPush(step(1));
  await onClick(onScreen.get('7-1'), 'acknowledge');
  expect([await acknowledged(URGENT_REPEAT_MS), await acknowledged()]).toEqual([[], []]);
});

test("the notification for an alert card begins with the alert's state, and leaves out the links", () => {
  const text = `[FIRING, error] db (https://example.org/${'a'.repeat(999)})\ndisk full`;
  expect(noteOf(message({ text, cards: [{}] }), 'bob').body).toBe('[FIRING, error] db disk full');
});
