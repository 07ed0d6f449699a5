/** Tests the retention limit for the whole chat, and what happens to reminders, alerts and pins whose message expires (ADR 90). */

import fc from 'fast-check';
import type { Command } from '../../../src/chat/api/commands';
import { Reminders } from '../../../src/chat/features/notifications/reminders';
import { roomOfKey } from '../../../src/chat/rules/application';
import { UrgentMessages } from '../../../src/chat/rules/escalations';
import { conversationKey } from '../../../src/chat/state/rooms';
import { MAX_EXPIRING_ROOMS } from '../../../src/chat/sweep';
import type { ChatEvent } from '../../../src/chat/values/events';
import { withoutCommand } from '../../../src/chat/values/ids';
import { DAY_MS, FIRST_LIMITS, HOUR_MS, MINUTE_MS } from '../../../src/chat/values/limits';
import { AUDIT_ROOM } from '../../../src/chat/values/names';
import { keyFor } from '../../support/people';
import { VERSION_0_5 } from '../../support/releases';
import { fullDigest } from './full-digest';
import { monitored, openAlerts, pass, report, urgencies } from './monitor';
import { post, team } from './on-call';
import { runQuery } from './queries';
import { ALICE, audited, BOB, id, restored, say, sweepDue, told, verdicts, World } from './world';

const CAROL = id(0xc);
const DIRECT = conversationKey(keyFor(ALICE), keyFor(BOB));
const forChat = (ageMs: number, confirmed = true): Command => ({ type: 'set-chat-retention', ageMs, confirmed });
const forRoom = (ageMs: number): Command => ({ type: 'retain', room: 'lobby', ageMs, confirmed: true });
const floorIn = ({ state }: World, key: string) => state.roomsByKey.get(key)?.floor.index;
const chat = (version?: number) => {
  const world = new World({ ...FIRST_LIMITS, offlineAfterMs: 1e12, sessionTtlMs: 1e12 }, version);
  world.open(ALICE, 'alice');
  world.open(BOB, 'bob');
  for (const one of [ALICE, BOB]) world.join(one, 'lobby');
  return world.governedBy(ALICE);
};

const texts = ({ events }: { readonly events: readonly { text: string }[] }) => events.map(({ text }) => text);
/** Applies a command that refers to the lobby's first message, together with the result of the server's lookup of that message. */
function aboutFirst(world: World, command: Command, who = BOB) {
  const { position, author } = world.history.find(
    ({ room, kind }) => room === 'lobby' && kind === 'message',
  ) as ChatEvent;
  const messages = [{ room: 'lobby', index: 1, position, author, isText: true, isDeleted: false }];
  return world.apply({ type: 'resolved', group: world.group(who, command), messages, erasedAt: 0, resolved: [] });
}

describe('the retention limit for the whole chat', () => {
  test("deletes nothing if the leader's request to expire messages is outdated when it is applied, or names messages that are not old enough yet", () => {
    const world = chat();
    world.does(ALICE, forChat(DAY_MS), say('@bob', 'one'), say('@bob', 'two'));
    const { position, monotonicTime: time } = world.state;
    const expire = (back: number) => {
      const to = { position: position - back, index: 2 - back, time, nextTime: time };
      world.apply({ type: 'expire-messages', room: DIRECT, to });
      return floorIn(world, DIRECT);
    };
    expect(expire(1)).toBe(0);
    world.timeMs += 2 * DAY_MS;
    expect([expire(-1), expire(0), expire(1)]).toEqual([0, 2, 2]);
  });

  test('is previewed with the number of messages to delete, then deletes them in rooms and direct messages, but not in the audit room', () => {
    const world = chat();
    world.does(ALICE, forChat(100 * DAY_MS), say('lobby', 'old'), say('@bob', 'old'), say('@bob', 'old too'));
    world.timeMs += 2 * DAY_MS;
    world.does(ALICE, say('lobby', 'new'), say('@bob', 'new'));
    expect(world.does(ALICE, forChat(DAY_MS, false)).outcomes[0]?.refusal).toEqual({
      code: 'deletes-messages',
      message: 'this would delete 3 messages from before 2 January 1970 in all rooms and direct messages',
    });
    expect(sweepDue(world.state, world.timeMs)).toBe(false);
    world.does(ALICE, forChat(DAY_MS));
    const { attention } = world.sweep(0);
    expect(['lobby', DIRECT, AUDIT_ROOM].map((key) => floorIn(world, key))).toEqual([1, 2, 0]);
    expect(attention).toContainEqual({ person: keyFor(BOB), room: DIRECT });
    expect(audited(world).at(-1)).toContain('set retention of the whole chat: 1 day (before: 100 days)');
  });

  test("cannot be exceeded by a room's own limit, and the room's settings and events show whichever limit is in effect", () => {
    const world = chat();
    const shown = () => runQuery(world.state, keyFor(BOB), 'settings', { room: 'lobby' })?.[0]?.retentionMs;
    world.does(ALICE, forRoom(9 * DAY_MS), forChat(DAY_MS));
    expect(shown()).toBe(DAY_MS);
    expect(verdicts(world.does(ALICE, forRoom(2 * DAY_MS), forRoom(HOUR_MS)))).toEqual(['not-allowed', 'ok']);
    expect(shown()).toBe(HOUR_MS);
    expect(told(world.does(ALICE, forRoom(0)))).toEqual(['retain lobby alice: 1 day']);
  });

  test('deletes no direct message too early, and none more than 10% too late, even after a restart', async () => {
    const pauses = fc.array(fc.integer({ min: 1, max: 3000 }), { minLength: 1, maxLength: 300, size: 'max' });
    const check = fc.property(pauses, (all) => {
      const world = chat();
      world.does(ALICE, forChat(MINUTE_MS));
      const times = all.map((ms) => {
        world.timeMs += ms;
        world.does(ALICE, say('@bob', 'x'));
        return world.timeMs;
      });
      const later = world.timeMs + MINUTE_MS / 2;
      expect(sweepDue(restored(world.state), later)).toBe(sweepDue(world.state, later));
      world.sweep(MINUTE_MS / 2);
      const olderThan = (ms: number) => times.filter((time) => time < later - ms).length;
      expect(floorIn(world, DIRECT)).toBeLessThanOrEqual(olderThan(MINUTE_MS));
      expect(floorIn(world, DIRECT)).toBeGreaterThanOrEqual(olderThan(1.1 * MINUTE_MS));
    });
    await fc.assert(check, { seed: 90, numRuns: 15 });
  });

  test('is applied to a bounded number of rooms in one periodic cleanup, and to the remaining rooms in the next', () => {
    const world = chat();
    for (let at = 0; at <= MAX_EXPIRING_ROOMS; at += 1) {
      const application = world.state.newApplication(1, 1, 1);
      application.addEvent(roomOfKey(world.state, `r${at}`, `r${at}`), withoutCommand('x'), {
        kind: 'message',
        text: 'x',
      });
    }
    world.does(ALICE, forChat(DAY_MS));
    const expired = () => [...world.state.roomsByKey.values()].filter(({ floor }) => floor.position > 0).length;
    expect([world.sweep(2 * DAY_MS).cleanUp, expired()]).toEqual(['partial', MAX_EXPIRING_ROOMS]);
    expect([world.sweep(0).cleanUp, expired()]).toEqual(['complete', MAX_EXPIRING_ROOMS + 2]);
  });
});

describe('when retention deletes a message,', () => {
  function withReminder(version?: number): World {
    const world = chat(version);
    world.does(ALICE, forRoom(HOUR_MS), say('lobby', 'call the bank'));
    const messages = [
      { room: 'lobby', index: 1, position: world.state.position, author: 1, isText: true, isDeleted: false },
    ];
    const group = world.group(BOB, { type: 'later', room: 'lobby', index: 1, at: DAY_MS, on: true });
    world.apply({ type: 'resolved', group, messages, erasedAt: 0, resolved: [] });
    expect(world.state.table(Reminders).size).toBe(1);
    world.sweep(2 * HOUR_MS);
    return world;
  }

  test('a reminder about it still comes due, can be postponed, and is deleted with the room', () => {
    const world = withReminder();
    const listed = () => runQuery(world.state, keyFor(BOB), 'reminders');
    world.sweep(DAY_MS);
    expect([floorIn(world, 'lobby'), listed()]).toEqual([1, [{ room: 'lobby', index: 1, at: DAY_MS, due: true }]]);
    world.does(BOB, { type: 'later', room: 'lobby', index: 1, at: 2 * DAY_MS, on: true });
    expect(listed()).toMatchObject([{ due: false }]);
    world.does(ALICE, { type: 'delete-room', room: 'lobby', confirmed: true });
    expect(world.state.table(Reminders).size).toBe(0);
  });

  test('a reminder about the message is deleted too while the cluster still runs the protocol of 0.4.0', () => {
    expect(withReminder(VERSION_0_5 - 1).state.table(Reminders).size).toBe(0);
  });

  test('an open alert whose card was that message gets a placeholder card, keeps paging, and regains its text at its next report', () => {
    const world = monitored();
    const event = { key: 'k', severity: 'critical', label: 'secret host' } as const;
    const card = { title: 'secret title' };
    world.does(ALICE, forChat(MINUTE_MS));
    report(world, event, { card });
    expect(urgencies(pass(world, 90_000))).toEqual(['2 waiting']);
    expect(openAlerts(world)).toMatchObject([{ key: 'k', index: 2, title: 'An alert whose card has expired' }]);
    expect(JSON.stringify(world.state.image().lists)).not.toContain('secret ');
    expect(fullDigest(restored(world.state))).toBe(fullDigest(world.state));
    report(world, event, { card });
    expect(openAlerts(world)).toMatchObject([{ index: 2, title: 'secret title', label: 'secret host', reports: 2 }]);
    expect(report(world, event, { card }).events).toEqual([]);
    expect(urgencies(report(world, { ...event, state: 'resolved' }))).toEqual(['2 resolved']);
    pass(world, 3 * MINUTE_MS);
    expect(floorIn(world, 'lobby')).toBe(world.state.roomsByKey.get('lobby')?.messages);
  });

  test('an urgent message is replaced by a placeholder that keeps paging and can be acknowledged', () => {
    const world = team();
    world.does(ALICE, forChat(MINUTE_MS));
    post(world, ALICE, { type: 'say', room: 'lobby', text: '@bob the secret', kind: 'urgent' });
    const { events } = pass(world, 90_000);
    expect(events[0]?.text).toBe('An urgent message from alice has expired, and nobody has acknowledged it yet.');
    expect(runQuery(world.state, keyFor(BOB), 'urgent-messages')).toMatchObject([{ index: 2, state: 'waiting' }]);
    world.does(BOB, { type: 'acknowledge', room: 'lobby', index: 2 });
    pass(world, 2 * MINUTE_MS);
    expect(world.state.table(UrgentMessages).size).toBe(0);
  });

  test('an unanswered urgent message stays in the inbox as a placeholder for the usual week', () => {
    const world = team();
    world.does(ALICE, forChat(2 * HOUR_MS));
    post(world, ALICE, { type: 'say', room: 'lobby', text: '@bob the secret', kind: 'urgent' });
    pass(world, 5 * HOUR_MS);
    expect(JSON.stringify(world.history.at(-2))).toContain('An urgent message from alice has expired');
    expect(runQuery(world.state, keyFor(BOB), 'urgent-messages')).toMatchObject([{ state: 'unanswered' }]);
    world.sweep(8 * DAY_MS);
    expect(world.state.table(UrgentMessages).size).toBe(0);
  });

  test.each([
    ['once, if the retention limit is very short', 1, 1],
    ['each time, if the retention limit is an hour', HOUR_MS, 3],
  ])(
    'an open alert that is not reported again gets a placeholder card in place of the deleted one (%s)',
    (_, ageMs, expected) => {
      const world = monitored();
      world.does(ALICE, forChat(ageMs));
      report(world, { key: 'k' });
      const { events } = pass(world, 3.5 * HOUR_MS);
      expect(events.filter(({ text }) => text.includes('has expired'))).toHaveLength(expected);
    },
  );

  test('an alert gets no new card in an archived room, where nobody could resolve it', () => {
    const world = monitored();
    report(world, { key: 'k' });
    // A room cannot be archived while a webhook pages in it.
    world.does(ALICE, { type: 'set-alert-group', nick: 'monitor', severity: 'critical' });
    world.does(ALICE, forChat(HOUR_MS), { type: 'set-room-option', room: 'lobby', option: 'archived', on: true });
    expect(texts(pass(world, 4 * HOUR_MS))).toEqual(['The retention limit has deleted 1 open alert card.']);
  });

  test('a retention limit below one hour leaves one notice in the room, instead of a placeholder for an alert summary or an unanswered urgent message', () => {
    const alerting = monitored();
    const paging = team();
    for (const world of [alerting, paging]) world.does(ALICE, forChat(10 * MINUTE_MS));
    report(alerting, { key: 'k' }, { card: undefined });
    expect(texts(pass(alerting, HOUR_MS))).toEqual(['The retention limit has deleted 1 open alert card.']);
    post(paging, ALICE, { type: 'say', room: 'lobby', text: '@bob the secret', kind: 'urgent' });
    expect(texts(pass(paging, 2 * HOUR_MS)).filter((one) => one.startsWith('The retention'))).toEqual([
      'The retention limit has deleted 1 unanswered urgent message.',
    ]);
  });

  test.each([
    [VERSION_0_5, ['The retention limit has deleted 1 pinned message.']],
    [VERSION_0_5 - 1, []],
  ])(
    'a pinned message is unpinned, and the room is told so only from 0.5.0 on (protocol version %i, notices: %j)',
    (version, expected) => {
      const world = chat(version);
      world.does(ALICE, forRoom(HOUR_MS), say('lobby', 'the door code'));
      aboutFirst(world, { type: 'pin', room: 'lobby', index: 1 });
      expect(texts(pass(world, 3 * HOUR_MS))).toEqual(expected);
    },
  );

  test.each([
    [VERSION_0_5, 'delete', 1],
    [VERSION_0_5, 'erase', 1],
    [VERSION_0_5 - 1, 'delete', 0],
    [VERSION_0_5 - 1, 'erase', 0],
  ])(
    'or a user deletes it earlier, a reminder about the message is kept only from 0.5.0 on (protocol version %i, command: %s, reminders left: %i)',
    (version, how, left) => {
      const world = chat(version);
      world.open(CAROL, 'carol');
      world.join(CAROL, 'lobby');
      world.does(CAROL, say('lobby', 'call the bank'));
      const later = { type: 'later', room: 'lobby', index: 1, at: DAY_MS, on: true } as const;
      aboutFirst(world, later);
      expect(world.state.table(Reminders).size).toBe(1);
      if (how === 'delete') aboutFirst(world, { type: 'delete', room: 'lobby', index: 1 }, CAROL);
      else world.does(ALICE, { type: 'erase-person', who: 'carol', confirmed: true });
      expect(world.state.table(Reminders).size).toBe(left);
      expect(verdicts(aboutFirst(world, { ...later, at: 2 * DAY_MS })).includes('ok')).toBe(left > 0);
    },
  );

  test("an alert's card is replaced even if the monitor gave it the same title as a placeholder card", () => {
    const world = monitored();
    world.does(ALICE, forChat(MINUTE_MS));
    report(world, { key: 'k' }, { card: { title: 'An alert whose card has expired' } });
    pass(world, 90_000);
    expect(openAlerts(world)).toMatchObject([{ key: 'k', index: 2 }]);
  });

  test('members can still reply in the thread of an expired announcement, but cannot start a new thread on it, which would show in the room', () => {
    const world = chat();
    world.does(ALICE, { type: 'set-room-option', room: 'lobby', option: 'announcements', on: true });
    const follow = (index: number): Command => ({ type: 'follow', room: 'lobby', index, on: true });
    const reply = (target: number) => ({ ...say('lobby', 'hi'), target }) as Command;
    world.does(ALICE, forChat(HOUR_MS), say('lobby', 'one'), say('lobby', 'two'), follow(1));
    world.sweep(DAY_MS);
    expect(verdicts(world.does(BOB, reply(1), follow(2), reply(2)))).toEqual([
      'ok',
      'no-such-message',
      'announcements',
    ]);
  });
});
