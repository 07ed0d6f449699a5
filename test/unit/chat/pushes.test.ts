/** Web Push in the replicated state: which gateway sends, and how subscriptions are limited and deleted. */

import { type Command, GroupCommand } from '../../../src/chat/api/commands';
import { Contacts, MAX_CONTACT_METHODS, MAX_NOTIFICATIONS } from '../../../src/chat/features/outbox/contact-methods';
import { MAX_NOTIFICATIONS_OF_ROOM } from '../../../src/chat/features/outbox/queue';
import { FIRST_LIMITS, MAX_CONTACT_METHODS_OF_ONE } from '../../../src/chat/values/limits';
import { seededRandom } from '../../../src/lib/prng';
import { beyondBounds } from '../../support/greedy/bounds';
import { Greed } from '../../support/greedy/greed';
import { keyFor } from '../../support/people';
import { fullDigest } from './full-digest';
import { endpointOf, subscribing, VAPID } from './subscribing';
import { ALICE, BOB, code, id, restored, verdicts, World } from './world';

const GATEWAY = id(0xd00);
const OTHER_GATEWAY = id(0xd01);
const PHONE = id(0xf0);
const AS_GATEWAY = { key: keyFor(GATEWAY), visit: 'reading' } as const;
const SEND: Command = { type: 'send-pushes', vapid: VAPID, position: 0 };

/** Creates an invitation-only cluster with the admin Alice and a gateway that sends push notifications. */
function withSender(): World {
  const world = World.withTwo(FIRST_LIMITS).governedBy(ALICE, { mode: 'closed', gatewayKey: keyFor(GATEWAY) });
  world.open(GATEWAY, '', AS_GATEWAY);
  world.does(GATEWAY, SEND);
  return world;
}

const contactMethodsOf = ({ state }: World, session: string) =>
  state.table(Contacts).get(keyFor(session))?.methods ?? [];
const endpoints = (world: World, session = BOB) => contactMethodsOf(world, session).map(({ address }) => address);

describe('the gateway that sends push notifications', () => {
  test('connects to a closed cluster with its key, but gets no account and cannot join rooms', () => {
    const world = withSender();
    expect(world.knock(id(0x51), '', { visit: 'reading' })).toBe('not-invited');
    expect(world.knock(id(0x52), 'gateway', { key: keyFor(GATEWAY) })).toBe('not-invited');
    expect(verdicts(world.does(GATEWAY, { type: 'join', room: 'lobby' }))).toEqual(['not-invited']);
  });

  test('is the only gateway that sends them, until it disconnects and another gateway takes over', () => {
    const world = withSender();
    world.open(OTHER_GATEWAY, '', AS_GATEWAY);
    expect(verdicts(world.does(OTHER_GATEWAY, SEND))).toEqual(['not-allowed']);
    world.unassign(GATEWAY);
    expect(verdicts(world.does(OTHER_GATEWAY, SEND))).toEqual(['ok']);
    const late: Command = { type: 'pushed', subscription: 1, result: 'gone', shown: 0, ended: [] };
    expect(verdicts(world.does(GATEWAY, SEND, late))).toEqual(['not-allowed', 'not-allowed']);
  });

  test('causes all push subscriptions to be dropped when its secret changes, after which its old key is refused', () => {
    const world = withSender();
    world.does(BOB, subscribing('one'));
    world.governedBy(ALICE, { gatewayKey: keyFor(OTHER_GATEWAY) }).open(OTHER_GATEWAY, '', { visit: 'reading' });
    expect(verdicts(world.does(GATEWAY, SEND))).toEqual(['not-allowed']);
    world.does(OTHER_GATEWAY, { ...SEND, vapid: 'another' });
    expect([world.state.table(Contacts).used, verdicts(world.does(BOB, subscribing('one')))]).toEqual([
      0,
      ['not-allowed'],
    ]);
  });
});

describe('a push subscription', () => {
  test.each([{ endpoint: 'http://push.example/' }, { endpoint: 'https://a b' }, { p256dh: 'B' }, { auth: '' }])(
    'is refused if it has the invalid field %j',
    (wrong) => expect(verdicts(withSender().does(BOB, subscribing('one', wrong)))).toEqual(['bad-text']),
  );

  test("replaces the person's earlier subscription for the same endpoint or web app, or their oldest subscription if they have the maximum number", () => {
    const world = withSender();
    world.does(ALICE, subscribing('irc'));
    const web = (name: string) => subscribing(name, { form: 'web' });
    world.does(BOB, subscribing('irc'), web('old'), subscribing('irc'), web('new'));
    expect(endpoints(world)).toEqual(['irc', 'new'].map(endpointOf));
    const names = Array.from({ length: MAX_CONTACT_METHODS_OF_ONE }, (_, at) => `n${at}`);
    world.does(BOB, ...names.map((name) => subscribing(name)), { type: 'unsubscribe', endpoint: endpointOf('irc') });
    expect([endpoints(world), endpoints(world, ALICE)]).toEqual([names.map(endpointOf), [endpointOf('irc')]]);
  });

  test.each<[string, Command, readonly string[]]>([
    [BOB, { type: 'remove-device', device: 'phone' }, ['laptop']],
    [ALICE, { type: 'remove-person', who: 'bob', text: '' }, []],
    [ALICE, { type: 'recover', nick: 'bob', code: code('new') }, []],
  ])(
    'is deleted when its device is removed, its owner is removed, or the account is recovered (session %s sends %j)',
    (by, command, left) => {
      const world = withSender();
      world.does(BOB, { type: 'invite', code: code('phone') }, subscribing('laptop'));
      world.open(PHONE, '', { code: code('phone'), device: 'phone' });
      world.does(PHONE, subscribing('phone'));
      world.does(by, command);
      expect([endpoints(world), restored(world.state).table(Contacts).used]).toEqual([
        left.map(endpointOf),
        left.length,
      ]);
    },
  );

  test('keeps a bounded number of notifications per room and in total, without duplicates', () => {
    const world = withSender();
    world.does(BOB, subscribing('one'));
    const to = contactMethodsOf(world, BOB).map(({ number }) => number);
    const notification = (room: string, position: number) =>
      world.does(GATEWAY, { type: 'add-notification', room, index: position, position, time: 0, isDeleted: false, to });
    const positions = () => contactMethodsOf(world, BOB)[0]?.notifications.map(({ position }) => position);
    notification('quiet', 100);
    for (const position of [...Array(50).keys(), 49, 3]) notification('busy', 101 + position);
    expect(positions()).toEqual([100, ...Array.from({ length: MAX_NOTIFICATIONS_OF_ROOM }, (_, at) => 143 + at)]);
    for (let position = 200; position < 300; position += 1) notification(`room ${position}`, position);
    expect(positions()).toHaveLength(MAX_NOTIFICATIONS);
  });

  test("is accepted only from admins once the cluster's limit is reached", () => {
    const world = withSender();
    const subscribe = (session: string, count: number) =>
      verdicts(world.does(session, ...Array.from({ length: count }, (_, at) => subscribing(`n${at}`))));
    world.governedBy(ALICE, { gatewayKey: keyFor(GATEWAY) });
    for (let at = 0; at < MAX_CONTACT_METHODS / MAX_CONTACT_METHODS_OF_ONE; at += 1) {
      world.open(id(0x1000 + at), `n${at}`);
      subscribe(id(0x1000 + at), MAX_CONTACT_METHODS_OF_ONE);
    }
    expect([subscribe(BOB, 1), subscribe(ALICE, 1), subscribe(id(0x1000), 1)]).toEqual([['list-full'], ['ok'], ['ok']]);
  });
});

test('a flood of push subscriptions and notifications keeps the state bounded, and survives a snapshot', () => {
  const world = withSender();
  const greed = new Greed('g', { random: seededRandom(1), limits: FIRST_LIMITS, maxBytes: 2000, others: () => [] });
  const largest = { endpoint: endpointOf('').padEnd(1020, 'x') };
  for (let round = 0; round < 300; round += 1) {
    if (round % 20 === 0) world.does(BOB, subscribing('', { ...largest, endpoint: largest.endpoint + round }));
    const to = contactMethodsOf(world, BOB).map(({ number }) => number);
    const fitted = (one: Command, at: number): readonly Command[] =>
      one.type === 'add-notification' ? [{ ...one, to, position: 100 * round + at, isDeleted: false }] : [];
    const kinds = GroupCommand.members.filter(({ type }) => type === 'add-notification');
    const commands = greed.burst(8, { rooms: [], nicks: [], consumers: [] }, kinds).flatMap(fitted);
    if (commands.length > 0) world.does(GATEWAY, ...commands);
    world.apply({ type: 'active', session: BOB, on: round % 2 === 0 });
  }
  const copy = restored(world.state);
  expect(contactMethodsOf(world, BOB)[0]?.notifications).toHaveLength(MAX_NOTIFICATIONS);
  expect([beyondBounds(world.state), fullDigest(copy)]).toEqual([[], fullDigest(world.state)]);
  expect([...copy.table(Contacts).byKey]).toEqual([...world.state.table(Contacts).byKey]);
});
