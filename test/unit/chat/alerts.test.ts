/** Alerts in the replicated state: one card for each, whom they call, storms, and heartbeats. */

import fc from 'fast-check';
import type { Command } from '../../../src/chat/api/commands';
import { withoutErased } from '../../../src/chat/api/scrub';
import { AlertCards, Alerts, FLAPPING_MS, MAX_ALERTS, REMEMBERED_MS } from '../../../src/chat/state/alerts';
import { type AlertEvent, MAX_ALERTS_IN_REPORT, STALE_MS } from '../../../src/chat/values/alerts';
import { DAY_MS, FIRST_LIMITS, HOUR_MS, MINUTE_MS, URGENT_PER_HOUR } from '../../../src/chat/values/limits';
import { utf8Length } from '../../../src/chat/values/text';
import { keyFor } from '../../support/people';
import { fullDigest } from './full-digest';
import {
  alert,
  cardsOf,
  HOOK,
  monitored,
  openAlerts,
  pass,
  report,
  roomOf,
  START_MS,
  threadOf,
  urgencies,
} from './monitor';
import { BOT, CAROL, post } from './on-call';
import { runQuery } from './queries';
import { ALICE, BOB, restored, say, verdicts, type World } from './world';

const CRITICAL = { severity: 'critical' } as const;
const RESOLVED = { state: 'resolved' } as const;
const acknowledge = (index: number): Command => ({ type: 'acknowledge', room: 'lobby', index });
const resolve = (index: number): Command => ({ type: 'resolve-alert', room: 'lobby', index });
const inboxOf = ({ state }: World, session: string) =>
  runQuery(state, keyFor(session), 'notifications')?.map(({ index }) => index);
const numbered = (count: number, from = 0) => Array.from({ length: count }, (_, at) => ({ key: `k${from + at}` }));

/** Sends a command about the first message, with what a server would look up about it. */
function aboutFirst(world: World, session: string, command: Command) {
  const { position, author } = world.history.find(({ kind }) => kind === 'message') ?? { position: 0, author: 0 };
  const messages = [{ room: 'lobby', index: 1, position, author, isText: true, isDeleted: false }];
  return world.apply({ type: 'resolved', group: world.group(session, command), messages, erasedAt: 0, resolved: [] });
}

describe('an alert', () => {
  test('is one message, whose repetitions add no event, and which says in the end how long it took', () => {
    const world = monitored();
    const card = { title: 'Disk full', text: 'web1 is at 95 %' };
    report(world, { key: 'disk' }, { card });
    expect(roomOf(world)).toEqual(['[FIRING, error] Disk full\nweb1 is at 95 %']);
    pass(world, 12 * MINUTE_MS);
    expect([1, 2].flatMap(() => report(world, { key: 'disk' }, { card }).events)).toEqual([]);
    expect(openAlerts(world)).toMatchObject([{ key: 'disk', index: 1, title: 'Disk full', reports: 3, stale: false }]);
    report(world, { key: 'disk', ...RESOLVED }, { card: undefined });
    expect(roomOf(world)).toEqual(['[RESOLVED after 12 min] Disk full\nweb1 is at 95 %']);
    expect(cardsOf(world)).toMatchObject([{ cards: [card], alert: { state: 'resolved', reports: 3 } }]);
    expect(cardsOf(world)[0]).not.toHaveProperty('edited');
    expect(threadOf(world, 1)).toEqual(['[RESOLVED after 12 min] Disk full']);
    expect(openAlerts(world)).toEqual([]);
    pass(world, REMEMBERED_MS + 2 * HOUR_MS);
    expect([Alerts, AlertCards].map((table) => world.state.table<unknown, string, unknown>(table).size)).toEqual([
      0, 0,
    ]);
  });

  test('whose end is repeated for days is not shown again', () => {
    const world = monitored();
    const event = { key: 'disk', startsAt: START_MS };
    report(world, event);
    report(world, { ...event, ...RESOLVED });
    for (let repeats = 0; repeats < 4; repeats += 1) {
      pass(world, REMEMBERED_MS / 2);
      expect(report(world, { ...event, ...RESOLVED }).events).toEqual([]);
    }
  });

  test('that its monitor resolved by mistake fires again, once its repetition cannot be a late one', () => {
    const world = monitored();
    const event = { key: 'disk', startsAt: START_MS };
    for (const state of ['firing', 'resolved'] as const) report(world, { ...event, state });
    const openAfter = (ms: number) => {
      pass(world, ms);
      report(world, event);
      return openAlerts(world).length;
    };
    expect([6 * MINUTE_MS, 6 * MINUTE_MS].map(openAfter)).toEqual([0, 1]);
  });

  test('shares its card with those that the same request brings, and the card counts those that still fire', () => {
    const world = monitored();
    const [one, two] = [
      { key: 'a', label: 'web1' },
      { key: 'b', label: 'web2' },
    ];
    const more = { card: { title: 'Down' }, cardKey: 'group' };
    report(world, one, more);
    // The monitor's routes were edited, so the key of its group has changed.
    report(world, [two, one], { ...more, cardKey: 'edited' });
    report(world, [{ ...one, ...RESOLVED }, two], more);
    expect(roomOf(world)).toEqual(['[FIRING 1 of 2, error] Down\n✗ web2\n✓ web1']);
    expect(threadOf(world, 1).map((text) => text.split('\n')[1])).toEqual(['✗ web2', '✓ web1']);
  });

  test('keeps its card while it flaps, and is seen in the room again only after a pause', () => {
    const world = monitored();
    const fireAfter = (ms: number) => {
      report(world, { key: 'a', ...RESOLVED });
      pass(world, ms);
      report(world, { key: 'a' });
      return [roomOf(world).length, cardsOf(world).length];
    };
    report(world, { key: 'a' });
    expect([MINUTE_MS, 10 * MINUTE_MS, FLAPPING_MS].map(fireAfter)).toEqual([
      [1, 1],
      [2, 1],
      [3, 2],
    ]);
  });

  test('that is resolved without being known is shown only if its monitor says when it began', () => {
    const world = monitored();
    expect(report(world, { key: 'job', ...RESOLVED }).events).toEqual([]);
    report(world, { key: 'a', ...RESOLVED, startsAt: START_MS - 5 * MINUTE_MS, endsAt: START_MS - 2 * MINUTE_MS });
    expect(roomOf(world)).toEqual(['[RESOLVED after 3 min] a']);
  });

  test('with a start far in the future does not make later outages look old', () => {
    const world = monitored();
    for (const state of ['firing', 'resolved'] as const)
      report(world, { key: 'a', state, startsAt: START_MS + DAY_MS });
    report(world, { key: 'a', startsAt: START_MS });
    expect(openAlerts(world)).toHaveLength(1);
  });

  test('becomes stale but stays open, until a person resolves it; its monitor can then fire it again', () => {
    const world = monitored();
    report(world, { key: 'a', startsAt: START_MS });
    world.sweep(STALE_MS + 1);
    expect(openAlerts(world)).toMatchObject([{ stale: true }]);
    world.open(BOT, '', {});
    expect(verdicts(world.does(BOT, resolve(1)))).toEqual(['not-allowed']);
    world.does(CAROL, resolve(1), resolve(1));
    expect(threadOf(world, 1)).toEqual(['[RESOLVED by carol after 24 h] a']);
    report(world, { key: 'a', startsAt: START_MS });
    expect(cardsOf(world)).toMatchObject([{ alert: { state: 'firing' } }]);
  });

  test('notifies whom its card mentions once, and the followers of its thread of each change', () => {
    const world = monitored();
    const card = { title: 'Down', text: 'ask @carol' };
    report(world, { key: 'a' }, { card });
    const { text = '', mentions = [] } = cardsOf(world)[0] ?? {};
    expect(mentions.map(({ from, to }) => text.slice(from, to))).toEqual(['@carol']);
    aboutFirst(world, BOB, { type: 'follow', room: 'lobby', index: 1, on: true });
    report(world, { key: 'a', ...RESOLVED }, { card });
    expect([inboxOf(world, CAROL), inboxOf(world, BOB)]).toEqual([[1], [2]]);
    expect(cardsOf(world)[0]?.notified).toEqual({ mention: [expect.any(Number)] });
  });

  test('is forgotten with its message, so that the next repetition posts it again; and cannot be edited', () => {
    const world = monitored();
    post(world, BOT, alert({ key: 'a' }));
    expect(verdicts(aboutFirst(world, BOT, { type: 'edit', room: 'lobby', index: 1, text: 'fine' }))).toEqual([
      'not-allowed',
    ]);
    aboutFirst(world, ALICE, { type: 'delete', room: 'lobby', index: 1 });
    expect(openAlerts(world)).toEqual([]);
    post(world, BOT, alert({ key: 'a' }));
    expect(openAlerts(world)).toMatchObject([{ index: 2, sender: 'rota' }]);
  });

  test('leaves no word in the history once its message is deleted, not even in the replies about its changes', () => {
    const world = monitored();
    for (const state of ['firing', 'resolved'] as const) report(world, { key: 'secret', label: 'secret', state });
    aboutFirst(world, ALICE, { type: 'delete', room: 'lobby', index: 1 });
    const left = withoutErased(world.runs, [world.state.unerased]).map(({ texts, details }) => texts.at(0) + details);
    expect(left.filter((one) => one.includes('secret'))).toEqual([]);
  });

  test('of one sender cannot be resolved by another sender of the same key', () => {
    const world = monitored();
    report(world, { key: 'a' });
    post(world, BOT, alert({ key: 'a', ...RESOLVED }));
    expect(openAlerts(world)).toHaveLength(1);
  });

  test('keeps to the limit of a message with the longest card and labels', () => {
    const world = monitored();
    const alerts = numbered(20).map((one) => ({ ...one, label: '€'.repeat(200), ...CRITICAL }));
    const more = { card: { text: 'x'.repeat(FIRST_LIMITS.textBytes) } };
    report(world, alerts, more);
    report(
      world,
      alerts.map((one) => ({ ...one, ...RESOLVED })),
      more,
    );
    expect(Math.max(...world.history.map(({ text }) => utf8Length(text)))).toBeLessThanOrEqual(FIRST_LIMITS.textBytes);
    expect(verdicts(report(world, { key: 'b' }, { card: { text: `${more.card.text}x` } }))).toEqual(['text-too-long']);
  });
});

describe('an alert of the severity that calls a group', () => {
  test('calls once however often it is reported, and a repetition does not undo the acknowledgement', () => {
    const world = monitored();
    expect(urgencies(report(world, { key: 'mild' }))).toEqual([]);
    expect([1, 2].flatMap(() => urgencies(report(world, { key: 'a', ...CRITICAL })))).toEqual(['2 waiting']);
    expect(cardsOf(world)[1]).toMatchObject({
      urgent: true,
      text: '[FIRING, critical] a\n@oncall',
      groups: [{ from: 21 }],
    });
    world.does(BOB, acknowledge(2));
    expect([...urgencies(report(world, { key: 'a', ...CRITICAL })), ...urgencies(pass(world, 2 * HOUR_MS))]).toEqual(
      [],
    );
    expect(urgencies(report(world, { key: 'a', ...RESOLVED }))).toEqual([]);
  });

  test.each([
    ['resolved by its monitor', (world: World) => report(world, { key: 'a', ...RESOLVED }), 'resolved'],
    ['resolved by hand', (world: World) => world.does(CAROL, resolve(1)), 'resolved'],
    [
      'acknowledged by its monitor',
      (world: World) => report(world, { key: 'a', state: 'acknowledged' }),
      'acknowledged',
    ],
  ])('is no longer repeated once it is %s', (_, end, state) => {
    const world = monitored();
    report(world, { key: 'a', ...CRITICAL });
    expect([...urgencies(end(world)), ...urgencies(pass(world, 2 * HOUR_MS))]).toEqual([`1 ${state}`]);
  });

  test('calls when it worsens, when it fires again, and when a new outage begins without an end of the last', () => {
    const world = monitored();
    const calls = (event: Partial<AlertEvent>) => {
      const found = urgencies(report(world, { key: 'a', ...CRITICAL, ...event }));
      world.does(BOB, acknowledge(1));
      return found.join();
    };
    const events = [
      { severity: 'warning', startsAt: 1 },
      { startsAt: 1 },
      { startsAt: 2 },
      RESOLVED,
      { startsAt: 3 },
    ] as const;
    expect(events.map(calls)).toEqual(['', '1 waiting', '1 waiting', '', '1 waiting']);
  });

  test('keeps its group from being removed, until the webhook no longer names it', () => {
    const world = monitored();
    const remove = () => verdicts(world.does(ALICE, { type: 'remove-group', group: 'oncall' }));
    expect(remove()).toEqual(['not-allowed']);
    world.does(ALICE, { type: 'set-alert-group', nick: 'monitor', severity: 'critical' });
    expect(remove()).toEqual(['ok']);
  });

  test('that joins an acknowledged outage calls only after an hour', () => {
    const world = monitored();
    const join = (key: string) => urgencies(report(world, { key, ...CRITICAL }, { cardKey: 'group' }));
    join('a');
    world.does(BOB, acknowledge(1));
    expect(join('b')).toEqual([]);
    pass(world, HOUR_MS);
    expect(join('c')).toEqual(['1 waiting']);
  });

  test('is held while three others call, and calls instead of one that is resolved unanswered', () => {
    const world = monitored();
    const states = numbered(5).flatMap((one) => urgencies(report(world, { ...one, ...CRITICAL })));
    expect(states).toEqual(['1 waiting', '2 waiting', '3 waiting', '4 held', '5 held']);
    expect(inboxOf(world, BOB)).toHaveLength(3);
    expect(urgencies(report(world, { key: 'k0', ...RESOLVED }))).toEqual(['1 resolved']);
    expect(urgencies(pass(world, 10_000))).toEqual(['4 waiting']);
    expect(urgencies(world.does(BOB, acknowledge(2)))).toEqual(['2 acknowledged']);
    expect(urgencies(pass(world, MINUTE_MS))).toEqual([]);
  });

  test('that is held does not call while a storm is resolved card by card', () => {
    const world = monitored();
    for (const one of numbered(20)) report(world, { ...one, ...CRITICAL });
    const states = numbered(20).flatMap((one) => urgencies(report(world, { ...one, ...RESOLVED })));
    expect([...states, ...urgencies(pass(world, MINUTE_MS))].filter((one) => !one.endsWith('resolved'))).toEqual([]);
  });

  const script = (world: World, event: Parameters<typeof alert>[0]) =>
    urgencies(post(world, CAROL, alert(event, { card: { title: '@bob' }, urgent: true })));

  test('calls as soon as the allowance is back, if others have spent it', () => {
    const world = monitored();
    for (const one of numbered(URGENT_PER_HOUR.member))
      for (const state of ['firing', 'resolved'] as const) script(world, { ...one, state });
    pass(world, 50 * MINUTE_MS);
    const states = [...script(world, { key: 'real' }), ...urgencies(pass(world, 11 * MINUTE_MS))];
    expect(states).toEqual(['11 over-allowance', '11 waiting']);
  });

  test('calls at once although another has been flapping', () => {
    const world = monitored();
    for (let flaps = 0; flaps < 10; flaps += 1)
      for (const state of ['firing', 'resolved'] as const) script(world, { key: 'flapping', state });
    expect(script(world, { key: 'real' })).toEqual(['21 waiting']);
  });

  test("calls whom it mentions if a person's script reports it as urgent", () => {
    const world = monitored();
    const done = post(world, CAROL, alert({ key: 'a' }, { card: { title: 'Backup failed, @bob' }, urgent: true }));
    expect(urgencies(done)).toEqual(['1 waiting']);
  });

  test('that is held still pages after its recipient has acknowledged an alert in another room', () => {
    const world = monitored();
    world.does(CAROL, { type: 'join', room: 'ops', create: true });
    world.join(BOB, 'ops');
    const pageIn = (room: string, event: { key: string }) =>
      urgencies(post(world, CAROL, { ...alert(event, { card: { title: '@bob' }, urgent: true }), room }));
    for (const one of numbered(3)) pageIn('lobby', one);
    expect(pageIn('ops', { key: 'elsewhere' })).toEqual(['1 held']);
    expect(urgencies(world.does(BOB, acknowledge(2)))).toEqual(['2 acknowledged']);
    const events = pass(world, MINUTE_MS).events.filter(({ room }) => room === 'ops');
    expect(urgencies({ events })).toEqual(['1 waiting']);
  });
});

describe('a storm', () => {
  test('of 5,000 requests posts 51 cards, calls three times, and lists every alert', () => {
    const world = monitored();
    for (const one of numbered(5000)) {
      report(world, { ...one, ...CRITICAL });
      pass(world, 10);
    }
    pass(world, MINUTE_MS);
    expect(roomOf(world)).toHaveLength(51);
    expect(world.history.length).toBeLessThan(200);
    expect(urgencies({ events: world.history }).filter((one) => one.endsWith('waiting'))).toHaveLength(3);
    expect(cardsOf(world)[50]?.text).toMatch(
      /^\[FIRING 4950 of 4950, critical\] Further alerts\n.*\n✗ k4999\n.*and 4942 more$/s,
    );
    expect(openAlerts(world)).toHaveLength(5000);
    for (let from = 0; from < 5000; from += MAX_ALERTS_IN_REPORT)
      report(
        world,
        numbered(MAX_ALERTS_IN_REPORT, from).map((one) => ({ ...one, ...RESOLVED })),
        { card: undefined },
      );
    expect(cardsOf(world).map((one) => one.alert?.state)).toEqual(Array(51).fill('resolved'));
    expect(fullDigest(restored(world.state))).toBe(fullDigest(world.state));
  });

  test('beyond the rows of its sender says so, still calls, and forgets ended alerts first', () => {
    const world = monitored();
    const flood = (from: number, count: number, event = {}) =>
      report(
        world,
        numbered(count, from).map((one) => ({ ...one, ...event })),
        { card: undefined },
      );
    for (let from = 0; from < MAX_ALERTS.ofOne; from += 256) flood(from, 256);
    flood(0, 2, RESOLVED);
    flood(10_000, 2);
    pass(world, MINUTE_MS);
    expect(roomOf(world).join()).not.toContain('can be remembered');
    flood(20_000, 1);
    expect([1, 2].flatMap(() => urgencies(flood(20_001, 1, CRITICAL)))).toEqual(['1 waiting']);
    pass(world, MINUTE_MS);
    expect(roomOf(world)).toEqual([expect.stringContaining('can be remembered')]);
    expect(world.state.table(Alerts).size).toBe(MAX_ALERTS.ofOne);
    world.does(BOB, resolve(1));
    expect(openAlerts(world)).toEqual([]);
  });
});

test("a storm that has ended leaves its rows to the other senders of its owner's budget", () => {
  const world = monitored();
  for (const state of ['firing', 'resolved'] as const)
    for (let from = 0; from < MAX_ALERTS.ofOne; from += 256)
      report(
        world,
        numbered(256, from).map((one) => ({ ...one, state })),
        { card: undefined },
      );
  post(world, ALICE, alert({ key: 'disk' }));
  expect(openAlerts(world)).toMatchObject([{ key: 'disk', title: 'disk' }]);
});

describe('events that arrive twice, late and in any order', () => {
  const key = fc.constantFrom('a', 'b', 'c');
  const state = fc.constantFrom('firing', 'resolved');
  type Event = Pick<AlertEvent, 'key' | 'state' | 'startsAt'>;
  const requestsOf = (event: fc.Arbitrary<Event>, pauseMs: number) =>
    fc.array(
      fc.record({
        events: fc.array(event, { minLength: 1, maxLength: 3 }),
        cardKey: fc.constantFrom(undefined, 'group'),
        afterMs: fc.constantFrom(0, 0, 30_000, pauseMs),
      }),
      { maxLength: 16 },
    );

  /** Checks after each request that exactly the expected keys fire, and that the cards say what the rows do. */
  function check(event: fc.Arbitrary<Event>, pauseMs: number, fires: (soFar: readonly Event[]) => boolean) {
    const property = fc.property(requestsOf(event, pauseMs), (requests) => {
      const world = monitored();
      const arrived: Event[] = [];
      for (const { events, cardKey, afterMs } of requests) {
        world.sweep(afterMs);
        report(
          world,
          events.map((one) => ({ ...one, ...CRITICAL })),
          { cardKey },
        );
        arrived.push(...events);
        const open = openAlerts(world);
        const expected = ['a', 'b', 'c'].filter((name) => fires(arrived.filter((one) => one.key === name)));
        expect(open.map((one) => one.key).sort()).toEqual(expected);
        for (const { index, alert: shown } of cardsOf(world)) {
          const firing = open.filter((one) => one.index === index).length;
          expect([shown?.state, shown?.firing]).toEqual([firing > 0 ? 'firing' : 'resolved', firing]);
          const last = urgencies({ events: world.history }).findLast((one) => one.startsWith(`${index} `));
          if (firing === 0) expect(last ?? 'resolved').toMatch(/resolved$/);
          else expect(last).not.toMatch(/resolved$/);
        }
      }
      expect(fullDigest(restored(world.state))).toBe(fullDigest(world.state));
    });
    fc.assert(property, { numRuns: 60 });
  }

  test('leave an alert firing exactly if its latest outage has not been resolved, where they say when it began', () => {
    check(fc.record({ key, state, startsAt: fc.integer({ min: 1, max: 3 }) }), 30_000, (events) => {
      const latest = events.filter(({ startsAt = 0 }) => events.every((other) => (other.startsAt ?? 0) <= startsAt));
      return latest.length > 0 && latest.every((one) => one.state === 'firing');
    });
  });

  test('are decided by their order of arrival otherwise', () => {
    check(fc.record({ key, state }), FLAPPING_MS, (events) => events.at(-1)?.state === 'firing');
  });
});

describe('a heartbeat', () => {
  const expecting = (seconds: number): Command => ({ type: 'set-heartbeat', nick: 'monitor', seconds });
  const isFiring = (world: World) => openAlerts(world).length > 0;
  function everyHour(): World {
    const world = monitored();
    world.does(ALICE, expecting(3600));
    return world;
  }
  /** The minutes until the alert fires. */
  function minutesLeft(world: World): number {
    let minutes = 0;
    for (; !isFiring(world) && minutes < 1000; minutes += 1) pass(world, MINUTE_MS);
    return minutes;
  }

  test('posts none of its requests, calls when one is overdue, and is resolved by the next', () => {
    const world = everyHour();
    const cards: Command = { type: 'post-cards', room: '', cards: [{ title: 'alive' }], urgent: false };
    for (const beat of [say('', 'done'), alert({ key: 'Watchdog' }), cards, { type: 'heartbeat' } as const]) {
      pass(world, 59 * MINUTE_MS);
      const done = post(world, HOOK, beat);
      expect([verdicts(done), roomOf(world)]).toEqual([['ok'], []]);
    }
    expect(urgencies(pass(world, HOUR_MS))).toEqual(['1 waiting']);
    expect(roomOf(world)).toEqual([expect.stringMatching(/^\[FIRING, critical\] No heartbeat from monitor\n/)]);
    pass(world, 3 * MINUTE_MS);
    expect(urgencies(world.does(HOOK, { type: 'heartbeat' }))).toEqual(['1 resolved']);
    expect(roomOf(world)).toEqual([expect.stringMatching(/^\[RESOLVED after 3 min\]/)]);
    expect(minutesLeft(world)).toBe(60);
  });

  test('fires again if its card is deleted while it is overdue', () => {
    const world = everyHour();
    pass(world, HOUR_MS);
    aboutFirst(world, ALICE, { type: 'delete', room: 'lobby', index: 1 });
    expect([isFiring(world), minutesLeft(world)]).toEqual([false, 1]);
  });

  test('is refused while its alert could not be posted, so that the sender does not rely on it', () => {
    const world = everyHour();
    const archive = (on: boolean) =>
      world.does(ALICE, { type: 'set-room-option', room: 'lobby', option: 'archived', on });
    expect(verdicts(archive(true))).toEqual(['ok']);
    expect(verdicts(world.does(HOOK, { type: 'heartbeat' }))).toEqual(['archived']);
    archive(false);
    expect(verdicts(world.does(HOOK, { type: 'heartbeat' }))).toEqual(['ok']);
  });

  test('is not given by a report that only resolves', () => {
    const world = everyHour();
    pass(world, 50 * MINUTE_MS);
    report(world, { key: 'Watchdog', ...RESOLVED, startsAt: 1 });
    expect([roomOf(world), minutesLeft(world)]).toEqual([[], 10]);
  });

  test.each([
    ['without a majority', 'timeMs'],
    ['with all servers stopped', 'jumpMs'],
  ] as const)('gets a whole interval after a time %s, but only once', (_, clock) => {
    const world = everyHour();
    pass(world, 50 * MINUTE_MS);
    world[clock] += 3 * HOUR_MS;
    pass(world, 50 * MINUTE_MS);
    world[clock] += 3 * HOUR_MS;
    expect(minutesLeft(world)).toBe(11);
  });

  test('is refused for a webhook with open alerts, and its removal resolves its alert', () => {
    const world = monitored();
    report(world, { key: 'a' });
    expect(verdicts(world.does(ALICE, expecting(60)))).toEqual(['not-allowed']);
    report(world, { key: 'a', ...RESOLVED });
    world.does(ALICE, expecting(60));
    expect(minutesLeft(world)).toBe(1);
    world.does(ALICE, expecting(0));
    expect([isFiring(world), verdicts(world.does(HOOK, { type: 'heartbeat' }))]).toEqual([false, ['bad-text']]);
  });
});
