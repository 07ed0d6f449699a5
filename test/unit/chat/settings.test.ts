/** Tests a person's settings that apply on all their devices: how the state stores them, and how they are sent to the devices. */

import type { Command } from '../../../src/chat/api/commands';
import { isPaused } from '../../../src/chat/features/settings/quiet-hours';
import { DEFAULT_SETTINGS, MAX_KEYWORDS, ownSettings } from '../../../src/chat/features/settings/settings';
import { refusalOf } from '../../../src/client/session/sendable';
import { keyFor } from '../../support/people';
import { VERSION_0_5 } from '../../support/releases';
import { ServerHarness } from '../server/harness';
import { ALICE, BOB, restored, World } from './world';

const keyword = (text: string, on = true): Command => ({ type: 'keyword', text, on });
const ignore = (nick: string): Command => ({ type: 'ignore', nick, on: true });
const favourite = (room: string): Command => ({ type: 'favourite', room, on: true });
const quiet = (from: string, to: string, timeZone = 'UTC'): Command => ({ type: 'quiet-hours', from, to, timeZone });

test('settings cause no event, belong to one person, and are in the snapshot', () => {
  const world = World.withTwo();
  const words = [keyword('a'), keyword('b'), keyword('B'), keyword('A', false)];
  expect(world.does(ALICE, ...words, ignore('BOB'), favourite('lobby'), quiet('22:00', '07:00')).events).toEqual([]);
  const state = restored(world.state);
  expect(ownSettings(state, keyFor(BOB))).toEqual(DEFAULT_SETTINGS);
  expect(ownSettings(state, keyFor(ALICE))).toEqual({
    favourites: ['lobby'],
    keywords: ['B'],
    ignored: [{ person: 2, nick: 'bob' }],
    pausedUntil: 0,
    quietHours: { from: '22:00', to: '07:00' },
    timeZone: 'UTC',
  });
});

test.each([
  [keyword('more'), 'list-full'],
  [keyword('w0'), undefined],
  [keyword('two words'), 'bad-text'],
  [keyword('x'.repeat(65)), 'bad-text'],
  [keyword('\u001b'), 'bad-text'],
  [ignore('alice'), 'not-allowed'],
  [ignore('nobody'), 'no-such-nick'],
  [quiet('24:00', '07:00'), 'bad-text'],
  [quiet('07:00', '07:00'), 'bad-text'],
  [quiet('22:00', '07:00', ''), 'bad-text'],
  [quiet('22:00', '07:00', 'Mars/Olympus'), 'bad-text'],
])(
  'an invalid or over-limit change of keywords, ignored people or quiet hours is refused (command: %j, error code: %s)',
  (command, code) => {
    const world = World.withTwo();
    for (let at = 0; at < MAX_KEYWORDS; at += 1) world.does(ALICE, keyword(`w${at}`));
    expect((refusalOf(command, 1000) ?? world.does(ALICE, command).outcomes[0]?.refusal)?.code).toBe(code);
  },
);

test('settings are sent only to their owner, and again when an ignored nick or a favourite room changes', () => {
  const server = new ServerHarness();
  server.enter(1, 1, 'ann');
  server.enter(2, 2, 'bob');
  const after = (who: number, seq: number, ...commands: Command[]) => {
    server.submit(who, who, seq, commands);
    // Alice's own changes are sent to her at once. Changes that other people cause are sent in periodic batches, so the test waits longer.
    server.pass(who === 1 ? 20 : 500);
    return server.toldTo(1, 'sync').at(-1)?.updates[0]?.added.rows[0];
  };
  after(1, 2, { type: 'join', room: 'dev' }, favourite('dev'), ignore('bob'));
  expect(after(2, 2, { type: 'nick', nick: 'rob' })).toMatchObject({ ignored: [{ nick: 'rob' }] });
  expect(after(1, 5, { type: 'rename-room', room: 'dev', name: 'ops' })).toMatchObject({ favourites: ['ops'] });
  expect(after(1, 6, { type: 'leave', room: 'ops', text: '' })).toMatchObject({ favourites: [] });
  expect(server.toldTo(2, 'sync')).toEqual([]);
});

// Daylight saving time begins during these cases: in the night before 28 March 2027, Paris goes from UTC+1 to UTC+2.
test.each([
  ['22:00', '07:00', '27T20:59', false],
  ['22:00', '07:00', '27T21:00', true],
  ['22:00', '07:00', '28T04:59', true],
  ['22:00', '07:00', '28T05:00', false],
  ['00:00', '02:30', '27T22:59', false],
  ['00:00', '02:30', '27T23:10', true],
  ['00:00', '02:30', '28T01:00', false],
])(
  "quiet hours from %s to %s follow the user's Paris time zone (at %s UTC, paused: %s)",
  (from, to, time, expected) => {
    const settings = { pausedUntil: 0, quietHours: { from, to }, timeZone: 'Europe/Paris' };
    expect(isPaused(settings, Date.parse(`2027-03-${time}Z`))).toBe(expected);
  },
);

test('erasing a person erases their settings', () => {
  const world = World.withTwo().governedBy(ALICE);
  world.does(BOB, keyword('secret'));
  world.does(ALICE, { type: 'erase-person', who: 'bob', confirmed: true });
  expect(ownSettings(world.state, keyFor(BOB))).toEqual(DEFAULT_SETTINGS);
});

test.each([
  ['26T23:00', '27T05:00', false],
  ['26T23:00', '27T23:00', true],
  ['26T20:59', '26T21:01', true],
  ['27T22:00', '28T04:00', false],
])(
  'resuming notifications at %s UTC lifts the quiet hours only for the current night (checked at %s, notifications paused: %s)',
  (resumed, now, expected) => {
    const at = (time: string) => Date.parse(`2027-03-${time}Z`);
    const quietHours = { from: '22:00', to: '07:00', resumedAt: at(resumed) };
    expect(isPaused({ pausedUntil: 0, quietHours, timeZone: 'Europe/Paris' }, at(now))).toBe(expected);
  },
);

test("setting quiet hours in another time zone keeps the person's own time zone, and resuming notifications keeps the quiet hours", () => {
  const world = World.withTwo();
  for (const timeZone of ['Europe/Paris', 'UTC'])
    world.does(BOB, { type: 'quiet-hours', from: '22:00', to: '07:00', timeZone });
  world.does(BOB, { type: 'pause', minutes: 0 });
  expect(ownSettings(world.state, keyFor(BOB))).toMatchObject({
    timeZone: 'Europe/Paris',
    quietHours: { timeZone: 'UTC', resumedAt: world.state.time },
  });
});

describe('an abbreviation that Node would take for some time zone', () => {
  const answers = (world: World, timeZone: string) =>
    [{ type: 'set-profile', who: '', timeZone } as const, quiet('22:00', '07:00', timeZone)].map(
      (command) => world.does(BOB, command).outcomes[0]?.refusal?.message ?? 'ok',
    );

  test.each(['BST', 'ist', 'PST'])('such as %s is refused for the profile and for quiet hours', (timeZone) => {
    expect(answers(World.withTwo(), timeZone)).toEqual(Array(2).fill(expect.stringContaining('Europe/London')));
  });

  test.each(['UTC', 'gmt', 'CET', 'EST', 'GB'])('differs from the zone %s, which is accepted', (timeZone) => {
    expect(answers(World.withTwo(), timeZone)).toEqual(['ok', 'ok']);
  });

  test('is accepted by the rules of 0.5.0', () => {
    expect(answers(World.withTwo(undefined, VERSION_0_5), 'BST')).toEqual(['ok', 'ok']);
  });
});
