import { PROTOCOL_0_3 } from '../../src/chat/limits';
import { keyFor } from '../people';
import { ALICE, BOB, code, id, restored, say, told, verdicts, World } from './world';

const [PHONE, WEBHOOK] = [id(3), id(4)];
const slow = (pauseMs: number) => ({ type: 'slow', room: 'lobby', pauseMs }) as const;
const postsTwice = (world: World, who: string) => verdicts(world.does(who, say('lobby', 'x'), say('lobby', 'y')));

/** Alice, who is an admin, and Bob in a lobby with slow mode, under the rules of 0.2.0. */
function slowLobby(): World {
  const world = World.withTwo({}, PROTOCOL_0_3 - 1);
  expect(told(world.governedBy(ALICE).does(ALICE, slow(10_000)))[0]).toBe('slow lobby alice: 10000');
  return world;
}

describe('under the rules of 0.2.0', () => {
  test('a person posts once with all devices, and then waits', () => {
    const world = slowLobby();
    world.open(PHONE, '', { key: keyFor(BOB) });
    expect(postsTwice(world, BOB)).toEqual(['ok', 'slow-mode']);
    world.timeMs += 4000;
    const early = world.say(PHONE, 'lobby', 'x');
    expect(early.outcomes[0]?.refusal?.message).toBe('#lobby is in slow mode: one post every 10 s; wait 6 s');
    world.timeMs += 6000;
    expect(verdicts(world.say(PHONE, 'lobby', 'x'))).toEqual(['ok']);
    expect(world.state.roomsByKey.get('lobby')?.recentPosts).toEqual([{ key: keyFor(BOB), time: 10_000 }]);
    const react = { type: 'react', room: 'lobby', index: 1, emoji: 'x', on: true } as const;
    expect(verdicts(world.does(BOB, react, { type: 'nick', nick: 'x' }))).toEqual(['slow-mode', 'slow-mode']);
    expect(verdicts(world.does(BOB, slow(0)))).toEqual(['missing-role']);
    world.does(ALICE, slow(0));
    expect(postsTwice(world, BOB)).toEqual(['ok', 'ok']);
  });

  test('admins and webhooks never wait', () => {
    const world = slowLobby();
    world.does(BOB, { type: 'add-webhook', nick: 'alerts', room: 'lobby', renew: false, code: code('alerts') });
    world.open(WEBHOOK, '', { code: code('alerts') });
    expect([...postsTwice(world, ALICE), ...postsTwice(world, WEBHOOK)]).toEqual(['ok', 'ok', 'ok', 'ok']);
  });

  test('a snapshot and the entry that switches on the version of 0.2.0 keep it', () => {
    const world = slowLobby();
    world.say(BOB, 'lobby', 'first');
    Object.assign(world, { state: restored(world.state) });
    world.apply({ type: 'version', version: PROTOCOL_0_3 - 1 });
    expect(verdicts(world.say(BOB, 'lobby', 'second'))).toEqual(['slow-mode']);
  });
});

test('the next version ends it in every room, and it cannot be set again', () => {
  const world = slowLobby();
  world.say(BOB, 'lobby', 'first');
  world.apply({ type: 'version', version: PROTOCOL_0_3 });
  expect(world.state.roomsByKey.get('lobby')).toMatchObject({ pauseMs: 0, recentPosts: [] });
  const refused = world.does(ALICE, slow(10_000));
  expect([verdicts(refused), refused.events]).toEqual([['not-allowed'], []]);
  expect(postsTwice(world, BOB)).toEqual(['ok', 'ok']);
});
