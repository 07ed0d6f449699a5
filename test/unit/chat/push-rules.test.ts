/** The rules of a contact method's queue: what enters and leaves it, its backoff, and which notification is due next. */

import type { Command, CommandOf } from '../../../src/chat/api/commands';
import {
  type Contact,
  type ContactMethod,
  Contacts,
  PushSender,
  touchedContacts,
} from '../../../src/chat/features/outbox/contact-methods';
import { MAX_NOTIFICATIONS_OF_ROOM } from '../../../src/chat/features/outbox/queue';
import { ACTIVE_MS } from '../../../src/chat/features/outbox/web-push';
import { NotificationTests } from '../../../src/chat/rules/notification-tests';
import { DAY_MS, MAX_CONTACT_METHODS_OF_ONE, MINUTE_MS } from '../../../src/chat/values/limits';
import { dueOf } from '../../../src/server/outbox/due';
import { findNotifications } from '../../../src/server/outbox/recipients';
import { keyFor } from '../../support/people';
import { pass } from './monitor';
import { BOT, CAROL, GATEWAY, post, team } from './on-call';
import { runQuery } from './queries';
import { endpointOf, subscribing, VAPID } from './subscribing';
import { ALICE, BOB, code, id, say, verdicts, type World } from './world';

const PHONE = id(0xf0);
const PAGE: Command = { type: 'say', room: 'lobby', text: '@bob wake up', kind: 'urgent' };
const web = (name: string) => subscribing(name, { form: 'web' });

/** A gateway sends notifications, and Bob has subscribed in the web app on his laptop. */
function subscribed(): World {
  const world = team();
  world.open(GATEWAY, '', { visit: 'reading' });
  world.does(GATEWAY, { type: 'send-pushes', vapid: VAPID, position: 0 });
  world.does(BOB, web('laptop'));
  return world;
}

function addDevice(world: World, session: string, addedBy = BOB): void {
  world.does(addedBy, { type: 'invite', code: code(session) });
  world.open(session, '', { code: code(session) });
}

const subscriberOf = ({ state }: World) => state.table(Contacts).get(keyFor(BOB)) as Contact;
const laptopOf = (world: World) => subscriberOf(world).methods[0] as ContactMethod;
const endpoints = (world: World) => subscriberOf(world).methods.map(({ address }) => address);
/** The indexes of the messages in the queue of Bob's laptop. */
const queued = (world: World) => laptopOf(world).notifications.map(({ index }) => index);
const nextPush = (world: World, nowMs = world.timeMs) =>
  dueOf(world.state, subscriberOf(world), laptopOf(world), nowMs);
const setActive = (world: World, session: string, on = true) => world.apply({ type: 'active', session, on });

/** Alice mentions Bob, and the gateway queues the notification. @returns the gateway's command */
function mention(world: World): CommandOf<'add-notification'> {
  const { events } = post(world, ALICE, say('lobby', '@bob hello'));
  const [found] = findNotifications(world.state, { events, through: world.state.position }).notifications;
  const command = { type: 'add-notification', ...found } as CommandOf<'add-notification'>;
  world.does(GATEWAY, command);
  return command;
}

function report(world: World, result: 'done' | 'failed', more: { shown?: number; ended?: number[] } = {}): void {
  world.does(GATEWAY, { type: 'pushed', subscription: laptopOf(world).number, result, shown: 0, ended: [], ...more });
}

function failTimes(world: World, count: number): void {
  for (let failures = 0; failures < count; failures += 1) report(world, 'failed');
}

describe('a push contact method', () => {
  test('is refused to bots and to anonymous users', () => {
    const world = subscribed().governedBy(ALICE, { gatewayKey: keyFor(GATEWAY), anonymousUsers: true });
    expect(world.knock(id(0xa0), 'stranger', { anonymous: true })).toBe('in');
    const results = [BOT, id(0xa0)].flatMap((session) => verdicts(world.does(session, subscribing('phone'))));
    expect(results).toEqual(['not-allowed', 'not-allowed']);
  });

  test('of the web app is replaced neither by an IRC client on its device, nor by the web app on another device', () => {
    const world = subscribed();
    addDevice(world, PHONE);
    world.does(BOB, subscribing('irc'));
    world.does(PHONE, web('phone'));
    expect(endpoints(world)).toEqual(['laptop', 'irc', 'phone'].map(endpointOf));
  });

  test('is not evicted at the limit while its device has an unread security notice', () => {
    const world = subscribed();
    const tablet = id(0xf1);
    const ofPhone = Array.from({ length: MAX_CONTACT_METHODS_OF_ONE - 1 }, (_, at) => `phone-${at}`);
    addDevice(world, PHONE);
    world.does(PHONE, ...ofPhone.map((name) => subscribing(name)));
    addDevice(world, tablet, PHONE);
    world.does(tablet, subscribing('tablet'));
    expect(endpoints(world)).toEqual(['laptop', ...ofPhone.slice(1), 'tablet'].map(endpointOf));
  });

  test('makes the query `push` report a subscription on its own device only', () => {
    const world = subscribed();
    addDevice(world, PHONE);
    world.does(PHONE, web('phone'));
    const answerTo = (session: string) => runQuery(world.state, keyFor(session), 'push');
    expect(answerTo(BOB)).toEqual([{ vapid: VAPID, subscribed: true }]);
    expect(answerTo(CAROL)).toEqual([{ vapid: VAPID, subscribed: false }]);
    world.does(BOB, { type: 'unsubscribe', endpoint: endpointOf('laptop') });
    expect(answerTo(BOB)).toEqual([{ vapid: VAPID, subscribed: false }]);
    expect(runQuery(team().state, keyFor(BOB), 'push')).toEqual([]);
  });
});

describe("the sender's saved log position", () => {
  const savedPosition = ({ state }: World) => state.table(PushSender).of().position;

  test('skips the messages from before the first subscription, but not those before a later one', () => {
    const world = subscribed();
    const { position } = world.state;
    world.say(ALICE, 'lobby', '@bob hello');
    world.does(CAROL, web('other'));
    expect(savedPosition(world)).toBe(position);
  });

  test('never exceeds the end of the log, where it would skip future messages', () => {
    const world = subscribed();
    world.say(ALICE, 'lobby', 'hello');
    world.does(GATEWAY, { type: 'send-pushes', vapid: VAPID, position: world.state.position + 100 });
    expect(savedPosition(world)).toBe(world.state.position);
  });
});

describe('a notification', () => {
  test('is refused from a gateway that is not the sender', () => {
    const world = subscribed();
    const command = mention(world);
    world.open(id(0xd01), '', { key: keyFor(GATEWAY), visit: 'reading' });
    expect(verdicts(world.does(id(0xd01), command))).toEqual(['not-allowed']);
  });

  test('that has left the queue does not return when a new sender reads its message again', () => {
    const world = subscribed();
    const command = mention(world);
    report(world, 'done', { ended: [command.position] });
    world.does(GATEWAY, command);
    expect(queued(world)).toEqual([]);
  });

  test('that was shown is evicted from a full queue before an older one that was not', () => {
    const world = subscribed();
    const positions = Array.from({ length: MAX_NOTIFICATIONS_OF_ROOM }, () => mention(world).position);
    report(world, 'done', { shown: positions[1] as number });
    mention(world);
    expect(queued(world).slice(0, 2)).toEqual([1, 3]);
  });

  test('is dropped unsent if its recipient is still active more than ten minutes after the message', () => {
    const world = subscribed();
    mention(world);
    world.timeMs += 10 * MINUTE_MS;
    setActive(world, BOB);
    expect(nextPush(world)?.type).toBe('later');
    world.timeMs += 1;
    setActive(world, BOB);
    expect(nextPush(world)).toMatchObject({ type: 'withdraw', notifications: [{ why: 'quietly' }] });
  });

  test.each([
    ['by a push if its message is read on another device', PHONE, 'read'],
    ['without a push if its message is read on the same device', BOB, 'quietly'],
  ])('in the web app is dismissed %s', (_, reader, why) => {
    const world = subscribed();
    addDevice(world, PHONE);
    report(world, 'done', { shown: mention(world).position });
    world.does(reader, { type: 'read', room: 'lobby', index: 1 });
    setActive(world, reader);
    expect(nextPush(world)).toMatchObject({ type: 'withdraw', notifications: [{ why }] });
  });

  test('stays held back while its recipient is active, even if they put another device away', () => {
    const world = subscribed();
    addDevice(world, PHONE);
    setActive(world, BOB);
    mention(world);
    setActive(world, PHONE, false);
    expect(nextPush(world)).toEqual({ type: 'later', afterMs: ACTIVE_MS });
  });

  test.each<[string, string, Command]>([
    ['has removed the reminder', BOB, { type: 'later', room: 'den', index: 1, at: 0, on: false }],
    ['was kicked from its private room', ALICE, { type: 'kick', room: 'den', who: 'bob', text: '' }],
  ])('of a reminder is not sent if its recipient %s', (_, session, command) => {
    const world = subscribed();
    world.does(ALICE, { type: 'join', room: 'den', create: true });
    world.join(BOB, 'den');
    world.does(ALICE, { type: 'set-room-option', room: 'den', option: 'invite-only', on: true });
    const { position = 0, author = 0 } = world.say(ALICE, 'den', 'hello').events[0] ?? {};
    const messages = [{ room: 'den', index: 1, position, author, isText: true, isDeleted: false }];
    const resolved = (from: string, one: Command) =>
      world.apply({ type: 'resolved', group: world.group(from, one), messages, erasedAt: 0, resolved: [] });
    resolved(BOB, { type: 'later', room: 'den', index: 1, at: world.timeMs + MINUTE_MS, on: true });
    pass(world, 2 * MINUTE_MS);
    expect(nextPush(world)).toMatchObject({ type: 'announce', notifications: [{ isReminder: true }] });
    resolved(session, command);
    expect(nextPush(world)).toMatchObject({ type: 'withdraw', notifications: [{ why: 'quietly' }] });
  });
});

test('an activity report from a person who has no contact method is ignored', () => {
  const world = subscribed();
  setActive(world, CAROL);
  expect(world.state.table(Contacts).has(keyFor(CAROL))).toBe(false);
});

describe('after failed pushes,', () => {
  test('a successful push resets the backoff', () => {
    const world = subscribed();
    const { position } = mention(world);
    failTimes(world, 5);
    report(world, 'done', { shown: position });
    mention(world);
    failTimes(world, 1);
    expect(nextPush(world)).toEqual({ type: 'later', afterMs: 2000 });
  });

  test('the queue is kept for 150 retries, and emptied when the last of them fails', () => {
    const world = subscribed();
    mention(world);
    failTimes(world, 150);
    expect(queued(world)).toEqual([1]);
    failTimes(world, 1);
    expect(queued(world)).toEqual([]);
  });

  test('a page is retried within half a minute, even if ordinary notifications are waiting too', () => {
    const world = subscribed();
    mention(world);
    post(world, ALICE, PAGE);
    failTimes(world, 12);
    expect(nextPush(world)).toEqual({ type: 'later', afterMs: 30_000 });
  });

  test('the backoff ends if the clocks are set far back', () => {
    const world = subscribed();
    world.timeMs += 2 * DAY_MS;
    mention(world);
    failTimes(world, 1);
    expect(nextPush(world, world.timeMs - DAY_MS)?.type).toBe('announce');
  });

  test('a test notification is not retried, and the other notifications are', () => {
    const world = subscribed();
    const { position } = mention(world);
    world.does(BOB, { type: 'test-notifications' });
    expect(queued(world)).toHaveLength(2);
    failTimes(world, 1);
    expect(laptopOf(world).notifications).toMatchObject([{ position }]);
  });
});

describe('a page', () => {
  test('is not sent again once the gateway has reported its step as shown', () => {
    const world = subscribed();
    world.timeMs += MINUTE_MS;
    post(world, ALICE, PAGE);
    const { number: subscription, notifications } = laptopOf(world);
    const { position: shown = 0, time = 0 } = notifications[0] ?? {};
    world.does(GATEWAY, { type: 'pushed-call', subscription, result: 'done', shown, ended: [], time });
    expect([queued(world), nextPush(world)]).toEqual([[1], undefined]);
  });

  test("that somebody else acknowledges makes the server look at its recipient's queue, to dismiss it", () => {
    const world = subscribed();
    post(world, ALICE, { ...PAGE, text: '@bob @carol wake up' });
    world.does(CAROL, { type: 'acknowledge', room: 'lobby', index: 1 });
    expect(touchedContacts(world.state)).toEqual([keyFor(BOB)]);
  });
});

describe('a test notification', () => {
  const statuses = ({ state }: World) =>
    state
      .table(NotificationTests)
      .of(keyFor(BOB))
      .results.map(({ status }) => status);

  test('keeps waiting when the gateway reports an earlier push, and fails if the push service refuses it', () => {
    const world = subscribed();
    const { position } = mention(world);
    world.does(BOB, { type: 'test-notifications' });
    report(world, 'done', { shown: position });
    expect(statuses(world)).toEqual(['waiting']);
    report(world, 'done', { ended: [laptopOf(world).notifications.at(-1)?.position ?? 0] });
    expect(statuses(world)).toEqual(['failed']);
  });

  test('gets a result for each contact method, and stays on the screen of one that has shown it', () => {
    const world = subscribed();
    world.does(BOB, subscribing('irc'), { type: 'test-notifications' });
    const { position: shown = 0 } = laptopOf(world).notifications[0] ?? {};
    for (const { number: subscription } of subscriberOf(world).methods)
      world.does(GATEWAY, { type: 'pushed', subscription, result: 'done', shown, ended: [] });
    expect(statuses(world)).toEqual(['accepted', 'accepted']);
    expect(laptopOf(world).notifications).toMatchObject([{ isShown: true }]);
  });
});
