/** E-mail in the replicated state: which gateway sends it, and the addresses from single sign-on. */

import type { Command } from '../../../src/chat/api/commands';
import { mailMethodOf } from '../../../src/chat/features/outbox/mail-state';
import { channelProblem, senderOf } from '../../../src/chat/features/outbox/senders';
import { ANONYMOUS_MS } from '../../../src/chat/state/people';
import { FIRST_LIMITS } from '../../../src/chat/values/limits';
import { keyFor } from '../../support/people';
import { VERSION_0_5, VERSION_0_6 } from '../../support/releases';
import { VAPID } from './subscribing';
import { RULES, vouching } from './vouching';
import { ALICE, BOB, code, id, told, verdicts, World } from './world';

const FIRST = id(0xd00);
const SECOND = id(0xd01);
const EVE = id(0xe);
const offer = (problem = ''): Command => ({ type: 'send-mail', problem });

/** Creates a chat with two gateways, of which the first is the sender of push notifications. */
function withGateways(version?: number): World {
  const world = World.withTwo(FIRST_LIMITS, version).governedBy(ALICE, { gatewayKey: keyFor(FIRST) });
  world.apply({ type: 'sign-in-rules', rules: RULES });
  for (const session of [FIRST, SECOND]) world.open(session, '', { key: keyFor(FIRST), visit: 'reading' });
  world.does(FIRST, { type: 'send-pushes', vapid: VAPID, position: 0 });
  return world;
}

test.each([
  ['none', 'a failing one', undefined, 'down', SECOND],
  ['a failing one', 'a working one', 'down', '', SECOND],
  ['a failing one', 'a failing one', 'down', 'down', FIRST],
  ['a working one', 'a working one', '', '', FIRST],
])(
  'a second gateway takes over sending mail only if it has a better mail server (current sender has %s, second gateway has %s)',
  (_, __, first, second, sender) => {
    const world = withGateways();
    if (first !== undefined) world.does(FIRST, offer(first));
    world.does(SECOND, offer(second));
    expect([senderOf(world.state, 'web-push'), channelProblem(world.state, 'mail')]).toEqual([sender, second]);
  },
);

test('the admins get one notice about a mail server that fails again and again, until the health check takes that over', () => {
  const toldAt = (version?: number) => told(withGateways(version).does(FIRST, offer('down'), offer(), offer('down')));
  expect([toldAt(VERSION_0_5), toldAt()]).toEqual([[expect.stringContaining('no mail is sent')], []]);
});

describe('an email address that single sign-on has verified', () => {
  const email = 'eve@example.org';
  const addressOf = ({ state }: World, session: string) => mailMethodOf(state, keyFor(session))?.address;

  test("becomes the person's contact method, but is not added again after the person has removed it", () => {
    const world = withGateways();
    world.does(FIRST, offer(), vouching('eve', EVE, { email }));
    expect(addressOf(world, EVE)).toBe(email);
    world.open(EVE, '');
    world.does(EVE, { type: 'set-mailbox', email: '' });
    expect(verdicts(world.does(FIRST, vouching('eve', EVE, { email, attempt: 'again' })))).toEqual(['ok']);
    expect(addressOf(world, EVE)).toBeUndefined();
  });

  test('is not added automatically if the identity was linked to an existing account, but the person can add it without a confirmation code', () => {
    const world = withGateways();
    world.does(BOB, { type: 'invite', code: code('consent') });
    expect(verdicts(world.does(FIRST, offer(), vouching('bob', BOB, { email, consent: code('consent') })))).toEqual([
      'ok',
      'ok',
    ]);
    expect(addressOf(world, BOB)).toBeUndefined();
    world.does(BOB, { type: 'set-mailbox', email });
    expect(addressOf(world, BOB)).toBe(email);
  });

  test('is distinguished from an address that an admin has set, which the person must still confirm', () => {
    const world = withGateways();
    world.does(FIRST, offer());
    world.does(ALICE, { type: 'set-email', who: 'bob', email });
    world.does(BOB, { type: 'set-mailbox', email });
    expect(addressOf(world, BOB)).toBeUndefined();
  });
});

test('deleting a departed anonymous user schedules no erasure of data on the disks', () => {
  const world = World.withTwo(FIRST_LIMITS).governedBy(ALICE, { anonymousUsers: true });
  expect(world.knock(EVE, 'eve', { anonymous: true })).toBe('in');
  world.does(EVE, { type: 'close' });
  world.sweep(2 * ANONYMOUS_MS);
  expect([world.state.people.size, world.state.unerased.isEmpty]).toEqual([2, true]);
});

test("an invitee's email address that survived their erasure under 0.5.0 is erased when the cluster is upgraded", () => {
  const world = withGateways(VERSION_0_5);
  const hasAddress = () => JSON.stringify(world.state.image().lists).includes('eve@example.org');
  world.does(FIRST, offer());
  world.does(ALICE, { type: 'invite-by-mail', nick: 'eve', email: 'eve@example.org' });
  world.does(ALICE, { type: 'erase-person', who: 'eve', confirmed: true });
  world.apply({ type: 'erase' });
  expect([hasAddress(), world.state.unerased.isEmpty]).toEqual([true, true]);
  const { erasure } = world.apply({ type: 'version', version: VERSION_0_6 });
  expect([hasAddress(), erasure?.hasCopies]).toEqual([false, true]);
});
