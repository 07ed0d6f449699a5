/** Tests tokens that are registered by their public key instead of by a secret code (ADR 97). */
import type { Command } from '../../../src/chat/api/commands';
import { hashOfKey } from '../../../src/chat/values/codes';
import { keyFor } from '../../support/people';
import { VERSION_0_5 } from '../../support/releases';
import { ALICE, BOB, code, id, verdicts, World } from './world';

const PROGRAM = id(0xa4);
const OTHER = id(0xa5);
const KEY = keyFor(PROGRAM);
const addToken = (key = KEY): Command => ({ type: 'add-token', name: '', code: key });
const addBot = (key = KEY, renew = false): Command => ({ type: 'add-bot', nick: 'ci', room: '', renew, code: key });
const nickOf = ({ state }: World, key: string) => state.nickOf(state.personOf(key));

describe.each<[string, Command]>([
  ['alice', addToken()],
  ['ci', addBot()],
  ['hook', { type: 'add-webhook', nick: 'hook', room: 'lobby', renew: false, code: KEY }],
])('a token for %s that is registered by its public key', (nick, command) => {
  test.each(['', code('unknown')])('admits that key, and no other, when the login sends the code "%s"', (sent) => {
    const world = World.withTwo();
    expect(verdicts(world.does(ALICE, command))).toEqual(['ok']);
    expect(world.knock(OTHER, '', { code: sent })).not.toBe('in');
    expect([world.knock(PROGRAM, '', { code: sent }), nickOf(world, KEY)]).toEqual(['in', nick]);
  });

  test('cannot be created until all servers are upgraded from 0.5.0', () => {
    expect(verdicts(World.withTwo({}, VERSION_0_5).does(ALICE, command))).toEqual(['bad-code']);
  });
});

test("while a server still runs 0.5.0, a token's public key alone is not enough to log in without the token's secret code", () => {
  const world = World.withTwo({}, VERSION_0_5);
  world.does(ALICE, addToken(hashOfKey(KEY)));
  expect(world.knock(PROGRAM, '', { code: code('unknown') })).toBe('bad-code');
});

test('renewing an unused token revokes its key, and that key cannot be registered again', () => {
  const world = World.withTwo();
  world.does(ALICE, addBot(), addBot(keyFor(OTHER), true));
  expect([PROGRAM, OTHER].map((who) => world.knock(who, '', { code: code('unknown') }))).toEqual(['bad-code', 'in']);
  expect(verdicts(world.does(BOB, addToken()))).toEqual(['bad-code']);
});

test('a key that is registered as a device code, not as a token, cannot log in without a code', () => {
  const world = World.withTwo();
  world.does(ALICE, { type: 'invite', code: hashOfKey(KEY) });
  expect(world.knock(PROGRAM, '', { code: code('unknown') })).toBe('bad-code');
});

describe("a member who registers somebody else's public key as a token", () => {
  test('does not lock out the device that really owns that key', () => {
    const world = World.withTwo();
    world.does(BOB, addToken(keyFor(ALICE)));
    expect([world.knock(ALICE, ''), nickOf(world, keyFor(ALICE))]).toEqual(['in', 'alice']);
  });

  test("does not capture the real owner's new device into the member's account if that device signs up under its own username", () => {
    const world = World.withTwo();
    world.does(BOB, addToken());
    expect([world.knock(PROGRAM, 'cy'), nickOf(world, KEY)]).toEqual(['in', 'cy']);
  });

  test("does not capture the real owner's new device into the member's account if that device signs in with a valid device code", () => {
    const world = World.withTwo();
    world.does(BOB, addToken());
    world.does(ALICE, { type: 'invite', code: code('device') });
    expect([world.knock(PROGRAM, '', { code: code('device') }), nickOf(world, KEY)]).toEqual(['in', 'alice']);
  });
});
