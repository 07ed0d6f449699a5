/** Tests for the faults in paging that paging.property.long.test.ts has found. */

import { Contacts } from '../../../src/chat/features/outbox/contact-methods';
import { HOUR_MS, MINUTE_MS } from '../../../src/chat/values/limits';
import { keyFor } from '../../support/people';
import { monitored, pass, report, urgencies } from './monitor';
import { CAROL, GATEWAY, post, setGroup } from './on-call';
import { subscribing, VAPID } from './subscribing';
import { ALICE, BOB, verdicts, type World } from './world';

/** Creates a chat whose webhook pages Bob, who has a phone. No push is ever delivered. */
function withPhone(): World {
  const world = monitored();
  world.open(GATEWAY, '', { key: keyFor(GATEWAY), visit: 'reading' });
  world.does(GATEWAY, { type: 'send-pushes', vapid: VAPID, position: 0 });
  world.does(BOB, subscribing('phone'));
  return world;
}

const fire = (world: World, key: string, cardKey = key) => report(world, { key, severity: 'critical' }, { cardKey });

/** The indexes of the messages that wait to be pushed to Bob's phone. */
function queued({ state }: World) {
  const [phone] = state.table(Contacts).get(keyFor(BOB))?.methods ?? [];
  return phone?.notifications.map(({ index }) => index);
}

test("a page that waits to be pushed is not displaced by the room's urgent messages", () => {
  const world = withPhone();
  const flood = () => {
    for (let sent = 0; sent < 10; sent += 1)
      post(world, ALICE, { type: 'say', room: 'lobby', text: '@bob', kind: 'urgent' });
  };
  flood();
  fire(world, 'db');
  flood();
  expect(queued(world)).toContain(11);
});

describe('when retention replaces cards that page', () => {
  const retainBriefly = (world: World) =>
    world.does(ALICE, { type: 'retain', room: 'lobby', ageMs: HOUR_MS, confirmed: true });

  test('a page that has not been pushed yet is pushed for the new card', () => {
    const world = withPhone();
    retainBriefly(world);
    fire(world, 'db');
    world.sweep(2 * HOUR_MS);
    expect(queued(world)).toContain(2);
  });

  test('the new cards go on sharing one page, and nobody is paged early', () => {
    const world = withPhone();
    retainBriefly(world);
    for (const key of ['db', 'web', 'cache']) fire(world, key);
    pass(world, 5 * MINUTE_MS);
    expect(urgencies(world.sweep(2 * HOUR_MS))).toEqual(['1 waiting', '4 waiting', '5 held', '6 held']);
  });
});

test('a paging webhook stays in its room when a moderator kicks its owner, who is the only admin', () => {
  const world = withPhone();
  world.does(ALICE, { type: 'set-moderator', room: 'lobby', who: 'carol', on: true });
  expect(verdicts(world.does(CAROL, { type: 'kick', room: 'lobby', who: 'alice', text: '' }))).toEqual(['ok']);
  expect(urgencies(fire(world, 'db'))).toEqual(['1 waiting']);
});

test('acknowledging an earlier page does not cover a card that only later pages have named', () => {
  const world = withPhone();
  world.does(ALICE, { type: 'set-alert-group', nick: 'monitor', group: 'oncall', severity: 'error' });
  report(world, { key: 'disk' });
  fire(world, 'db');
  const revision = world.state.position;
  expect(urgencies(pass(world, 5 * MINUTE_MS))).toEqual(['1 held', '2 waiting']);
  const done = world.does(BOB, { type: 'acknowledge-alerts', room: 'lobby', index: 2, revision });
  expect(urgencies(done)).toEqual(['1 waiting', '2 acknowledged']);
});

test('a maintenance window and a snooze that end in the same sweep cause one page', () => {
  const world = withPhone();
  for (const key of ['db', 'web']) fire(world, key);
  world.does(BOB, { type: 'snooze', room: 'lobby', index: 2, minutes: 30 });
  world.does(BOB, { type: 'snooze-webhook', nick: 'monitor', minutes: 30 });
  expect(urgencies(world.sweep(HOUR_MS)).filter((one) => one.endsWith('waiting'))).toEqual(['1 waiting']);
});

test('a quiet hour resets the wait of follow-ups, also if the next page is for a snooze that has ended', () => {
  const world = withPhone();
  const acknowledge = () =>
    world.does(BOB, { type: 'acknowledge-alerts', room: 'lobby', index: 1, revision: world.state.position });
  fire(world, 'host 1', 'hosts');
  world.does(BOB, { type: 'snooze', room: 'lobby', index: 1, minutes: 150 });
  fire(world, 'host 2', 'hosts');
  pass(world, 5 * MINUTE_MS);
  acknowledge();
  expect(urgencies(pass(world, 145 * MINUTE_MS))).toEqual(['1 waiting']);
  acknowledge();
  fire(world, 'host 3', 'hosts');
  expect(urgencies(pass(world, 15 * MINUTE_MS))).toEqual(['1 waiting']);
});

test('somebody who becomes an admin while the pages in a private room reach nobody is paged by Synod', () => {
  const world = withPhone();
  world.does(ALICE, setGroup('oncall'), { type: 'set-room-option', room: 'lobby', option: 'invite-only', on: true });
  for (const session of [BOB, ALICE]) world.does(session, { type: 'leave', room: 'lobby', text: '' });
  fire(world, 'db');
  pass(world, MINUTE_MS);
  world.does(ALICE, { type: 'role', who: 'bob', role: 'admin' });
  pass(world, 2 * MINUTE_MS);
  expect(queued(world)).toHaveLength(1);
});
