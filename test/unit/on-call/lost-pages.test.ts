/** Tests the rare ways in which a monitor's report, or a change to its webhook, could leave a firing alert without a page. */

import { coverageGaps } from '../../../src/chat/features/on-call/coverage';
import { MAX_ALERTS, MAX_ALERTS_IN_REPORT } from '../../../src/chat/values/alerts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../src/chat/values/limits';
import { pass, START_MS } from '../chat/monitor';
import { CAROL, DAVE } from '../chat/on-call';
import { BOB, code, id, type World } from '../chat/world';
import { answerTo, fire, must, noticesTo, pages, roomOption, staffed } from './staffed';

const DATABASE = { key: 'db', severity: 'critical' } as const;

function acknowledgeAll(world: World): void {
  for (const { index } of world.history.filter(({ kind, room }) => kind === 'message' && room === 'ops'))
    world.does(BOB, { type: 'acknowledge-alerts', room: 'ops', index, revision: world.state.position });
}

describe("an alert whose start is earlier than in its monitor's last report", () => {
  const LATER = { ...DATABASE, startsAt: START_MS };
  const EARLIER = { ...DATABASE, startsAt: START_MS - 9000 };

  test('is taken for a late report for ten minutes after the end, and then pages', () => {
    const world = staffed();
    fire(world, LATER);
    fire(world, { ...LATER, state: 'resolved' });
    pass(world, 9 * MINUTE_MS);
    expect(pages(world, fire(world, EARLIER))).toEqual([]);
    pass(world, MINUTE_MS);
    expect(pages(world, fire(world, EARLIER))).toEqual(['bob']);
  });

  test('pages if it has become critical', () => {
    const world = staffed();
    fire(world, { ...LATER, severity: 'warning' });
    expect(pages(world, fire(world, EARLIER))).toEqual(['bob']);
  });

  test('lets an acknowledgement expire', () => {
    const world = staffed();
    fire(world, LATER);
    acknowledgeAll(world);
    pass(world, 4 * HOUR_MS);
    expect(pages(world, fire(world, EARLIER))).toEqual(['bob']);
  });
});

test('a summary card shows a critical alert before it pages for it', () => {
  const world = staffed();
  for (let n = 0; n <= 50; n += 1) fire(world, { key: `w${n}`, severity: 'warning' });
  const done = fire(world, DATABASE);
  expect(pages(world, done)).toEqual(['bob']);
  expect(done.events.find(({ kind }) => kind === 'edit')?.text).toMatch(/^\[FIRING 2 of 2, critical\].*✗ db/s);
});

describe('while more alerts fire than can be stored', () => {
  function overflowing(): World {
    const world = staffed();
    fire(world, DATABASE);
    for (let first = 0; first <= MAX_ALERTS.ofOne; first += MAX_ALERTS_IN_REPORT) {
      const alerts = Array.from({ length: MAX_ALERTS_IN_REPORT }, (_, at) => ({ ...DATABASE, key: `k${first + at}` }));
      fire(world, alerts, { cardKey: 'storm' });
    }
    return world;
  }

  test('their page can be acknowledged after another card was resolved by hand', () => {
    const world = overflowing();
    must(world, BOB, { type: 'resolve-alert', room: 'ops', index: 1 });
    acknowledgeAll(world);
    expect(pages(world, pass(world, HOUR_MS))).toEqual([]);
  });

  test('an alert that is reported only once pages 30 minutes after the acknowledgement', () => {
    const world = overflowing();
    acknowledgeAll(world);
    fire(world, { ...DATABASE, key: 'once' });
    expect(pages(world, pass(world, 29 * MINUTE_MS))).toEqual([]);
    expect(pages(world, pass(world, MINUTE_MS))).toEqual(['bob']);
  });
});

test('the people on call are reminded of an alert that its monitor has acknowledged', () => {
  const world = staffed();
  fire(world, DATABASE);
  fire(world, { ...DATABASE, state: 'acknowledged' });
  expect(noticesTo(BOB, pass(world, DAY_MS))).toEqual([expect.stringMatching(/^monitor still owns 1 firing alert/)]);
});

test('a renewed URL is a gap until the monitor has used it', () => {
  const world = staffed();
  must(world, DAVE, { type: 'add-webhook', nick: 'monitor', room: '', renew: true, code: code('new') });
  expect(coverageGaps(world.state)).toMatchObject([{ text: expect.stringContaining('renewed'), isProblem: false }]);
  world.open(id(0x400d), '', { code: code('new') });
  expect(coverageGaps(world.state)).toEqual([]);
});

test('the people on call are told when a moderator silences their webhook', () => {
  const world = staffed();
  const done = must(world, DAVE, { type: 'silence', room: 'ops', who: 'monitor', on: true });
  expect(noticesTo(BOB, done)).toEqual([expect.stringContaining('monitor cannot page @oncall')]);
});

describe('a maintenance window', () => {
  const SNOOZE = { type: 'snooze-webhook', nick: 'monitor', minutes: 600 } as const;

  test("is announced in the webhook's room", () => {
    const { events } = must(staffed(), CAROL, SNOOZE);
    expect(events.find(({ room }) => room === 'ops')?.text).toMatch(
      /^carol has snoozed all alerts of monitor for 10 h/,
    );
  });

  test('ends when the person who opened it is kicked from the private room', () => {
    const world = staffed();
    must(world, DAVE, roomOption('invite-only'));
    must(world, CAROL, SNOOZE);
    fire(world, DATABASE);
    must(world, DAVE, { type: 'kick', room: 'ops', who: 'carol', text: '' });
    expect(pages(world, pass(world, MINUTE_MS))).toEqual(['bob']);
  });

  test('refuses a test alert, which would page nobody', () => {
    const world = staffed();
    must(world, CAROL, SNOOZE);
    expect(answerTo(world, BOB, { type: 'test-alert', nick: 'monitor' })).toMatch(/^all alerts of monitor are snoozed/);
  });
});

test('a snooze that names an outdated revision says that the card has changed', () => {
  const world = staffed();
  fire(world, DATABASE);
  const snooze = { type: 'snooze', room: 'ops', index: 1, minutes: 60, revision: 1 } as const;
  expect(answerTo(world, BOB, snooze)).toBe('message 1 has changed; look at it again, and then snooze it');
});

test('an acknowledgement of what was shown during a snooze does not cover the alert once the snooze has ended', () => {
  const world = staffed();
  fire(world, DATABASE);
  must(world, CAROL, { type: 'snooze', room: 'ops', index: 1, minutes: 1 });
  const revision = world.state.position;
  pass(world, MINUTE_MS);
  must(world, BOB, { type: 'acknowledge-alerts', room: 'ops', index: 1, revision });
  expect(pages(world, pass(world, 5 * MINUTE_MS))).toEqual(['bob']);
});
