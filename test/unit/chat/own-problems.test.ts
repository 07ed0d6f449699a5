/** Tests whom Synod's own problems page. When the leader reports a problem as urgent is tested in tools/monitor/announcer.test.ts. */

import type { Command } from '../../../src/chat/api/commands';
import { HealthNotices } from '../../../src/chat/features/alerts/health-notices';
import { coverageGaps } from '../../../src/chat/features/on-call/coverage';
import { HOUR_MS, MINUTE_MS } from '../../../src/chat/values/limits';
import { keyFor } from '../../support/people';
import { VERSION_0_5 } from '../../support/releases';
import { alert, HOOK, pass } from './monitor';
import { CAROL, post, setGroup } from './on-call';
import { pagesIn, withTwoAdmins } from './own-problems';
import { endpointOf, subscribing } from './subscribing';
import { ALICE, BOB, code, restored, verdicts, type World } from './world';

const LOSS = { type: 'incident', id: '1', kind: 'loss', text: '3 messages are lost' } as const;
const ACKNOWLEDGE: Command = { type: 'acknowledge', room: '@_synod', index: 1 };
const LOSE_PHONE: Command = { type: 'unsubscribe', endpoint: endpointOf(CAROL) };

function announce(world: World, state: 'firing' | 'resolved', urgent = state === 'firing') {
  return world.apply({
    type: 'announce-alerts',
    key: 'host',
    after: world.state.table(HealthNotices).get('host')?.changedAt ?? 0,
    announced: state === 'firing' ? [{ name: 'server 3', isProblem: true }] : [],
    text: `plainly ${state}`,
    alerts: [{ key: 'server 3', state, severity: 'critical', label: '' }],
    card: { title: 'server 3 does not answer' },
    cardKey: 'host',
    urgent,
  });
}

const pagesWithin = (world: World, ms: number) => pagesIn(world, pass(world, ms));

describe('without a group for them', () => {
  test('a health notice pages nobody until it is reported as urgent, and then pages every admin until it is resolved', () => {
    const world = withTwoAdmins();
    expect([...pagesIn(world, announce(world, 'firing', false)), ...pagesWithin(world, HOUR_MS)]).toEqual([]);
    const urgent = announce(world, 'firing');
    expect(pagesIn(world, urgent)).toEqual(['alice', 'bob']);
    expect(urgent.events.filter(({ kind }) => kind !== 'urgency')).toEqual([]);
    expect(pagesWithin(world, 5 * MINUTE_MS)).toEqual(['alice', 'bob']);
    expect([...pagesIn(world, announce(world, 'resolved')), ...pagesWithin(world, HOUR_MS)]).toEqual([]);
  });

  test("one admin's acknowledgement ends the pages of all admins, until a report comes four hours later", () => {
    const world = withTwoAdmins();
    announce(world, 'firing');
    expect(verdicts(world.does(BOB, ACKNOWLEDGE))).toEqual(['ok']);
    expect(restored(world.state).digest()).toBe(world.state.digest());
    const hour = () => [...pagesWithin(world, HOUR_MS), ...pagesIn(world, announce(world, 'firing'))];
    expect([hour(), hour(), hour(), hour()]).toEqual([[], [], [], ['alice', 'bob']]);
  });

  test('somebody who becomes an admin is not paged for a problem that another admin owns', () => {
    const world = withTwoAdmins();
    announce(world, 'firing');
    world.does(BOB, ACKNOWLEDGE);
    world.does(ALICE, { type: 'role', who: 'carol', role: 'admin' });
    expect([...pagesIn(world, announce(world, 'firing')), ...pagesWithin(world, HOUR_MS)]).toEqual([]);
  });

  test("an admin's maintenance window holds back the pages until its end, and a member cannot open one", () => {
    const world = withTwoAdmins();
    const snooze: Command = { type: 'snooze-webhook', nick: '_synod', minutes: 60 };
    expect([...verdicts(world.does(CAROL, snooze)), ...verdicts(world.does(BOB, snooze))]).toEqual([
      'missing-role',
      'ok',
    ]);
    expect([...pagesIn(world, announce(world, 'firing')), ...pagesWithin(world, 59 * MINUTE_MS)]).toEqual([]);
    expect(pagesWithin(world, MINUTE_MS)).toEqual(['alice', 'bob']);
  });

  test('the acknowledgement of one problem does not cover a different one', () => {
    const world = withTwoAdmins();
    announce(world, 'firing');
    world.does(BOB, ACKNOWLEDGE);
    expect(pagesIn(world, world.apply(LOSS))).toEqual(['alice', 'bob']);
  });

  test('a former admin is no longer paged', () => {
    const world = withTwoAdmins();
    announce(world, 'firing');
    world.does(ALICE, { type: 'role', who: 'bob', role: 'member' });
    expect(pagesWithin(world, 5 * MINUTE_MS)).toEqual(['alice']);
  });

  test('lost data pages every admin at once, until one acknowledges the disk event', () => {
    const world = withTwoAdmins();
    expect(pagesIn(world, world.apply(LOSS))).toEqual(['alice', 'bob']);
    world.does(ALICE, { type: 'acknowledge-incidents' });
    expect(pagesWithin(world, HOUR_MS)).toEqual([]);
  });

  test.each([
    ['a repair of a disk', { ...LOSS, kind: 'repair' }, undefined],
    ['lost data while a server runs 0.5.0', LOSS, VERSION_0_5],
  ] as const)('%s pages nobody', (_, entry, version) => {
    const world = withTwoAdmins(version);
    expect([...pagesIn(world, world.apply(entry)), ...pagesWithin(world, HOUR_MS)]).toEqual([]);
  });
});

describe('with a group for them', () => {
  function withHealthGroup(): World {
    const world = withTwoAdmins();
    world.does(ALICE, setGroup('infra', 'carol'), { type: 'set-health-group', group: 'infra', room: 'lobby' });
    return world;
  }

  test('a problem pages the group instead of the admins, and its acknowledgement covers them', () => {
    const world = withHealthGroup();
    expect(pagesIn(world, announce(world, 'firing'))).toEqual(['carol in lobby']);
    expect(pagesWithin(world, 5 * MINUTE_MS)).toEqual(['carol in lobby']);
    expect(verdicts(world.does(CAROL, { ...ACKNOWLEDGE, room: 'lobby' }))).toEqual(['ok']);
    expect(pagesWithin(world, 3 * HOUR_MS)).toEqual([]);
    pass(world, HOUR_MS);
    expect(pagesIn(world, announce(world, 'firing'))).toEqual(['carol in lobby']);
  });

  test('lost data pages the group at once', () => {
    const world = withHealthGroup();
    expect(pagesIn(world, world.apply(LOSS))).toEqual(['carol in lobby']);
  });

  test('each admin is paged once if the group reaches nobody, and no longer when it does again', () => {
    const world = withHealthGroup();
    announce(world, 'firing');
    world.does(CAROL, LOSE_PHONE);
    expect(coverageGaps(world.state)).toMatchObject([{ author: 0, isProblem: true }]);
    expect(pagesWithin(world, MINUTE_MS)).toEqual(['alice', 'bob']);
    world.does(CAROL, subscribing(CAROL));
    expect(new Set(pagesWithin(world, HOUR_MS))).toEqual(new Set(['carol in lobby']));
  });

  test('the admins are not woken when a member of the group resolves the card by hand, and a later report pages the group again', () => {
    const world = withHealthGroup();
    announce(world, 'firing');
    expect(verdicts(world.does(CAROL, { type: 'resolve-alert', room: 'lobby', index: 1 }))).toEqual(['ok']);
    expect(pagesWithin(world, 4 * HOUR_MS)).toEqual([]);
    expect(pagesIn(world, announce(world, 'firing'))).toEqual(['carol in lobby']);
  });

  test('a problem that is paging goes to the admins when the group is taken away', () => {
    const world = withHealthGroup();
    announce(world, 'firing');
    const done = world.does(ALICE, { type: 'set-health-group', room: '' });
    expect([...pagesIn(world, done), ...pagesWithin(world, MINUTE_MS)]).toEqual(['alice', 'bob']);
  });

  test('a member cannot choose the group', () => {
    const done = withHealthGroup().does(CAROL, { type: 'set-health-group', room: '' });
    expect(verdicts(done)).not.toEqual(['ok']);
  });
});

describe('an alert in a private room that reaches nobody on call, while no admin is in the room', () => {
  const SECRET = { key: 'payroll', severity: 'critical' } as const;
  const report = (world: World, state: 'firing' | 'resolved') =>
    post(world, HOOK, { ...alert({ ...SECRET, state }), room: 'vault' });

  function withUnreachableAlert(): World {
    const world = withTwoAdmins();
    world.join(CAROL, 'vault');
    const outcomes = [
      world.does(CAROL, { type: 'set-room-option', room: 'vault', option: 'invite-only', on: true }),
      world.does(ALICE, setGroup('oncall', 'carol'), {
        type: 'set-group-managers',
        group: 'oncall',
        nicks: ['carol'],
      }),
      world.does(CAROL, { type: 'add-webhook', nick: 'monitor', room: 'vault', renew: false, code: code('monitor') }),
      world.does(
        CAROL,
        { type: 'set-alert-group', nick: 'monitor', group: 'oncall', severity: 'critical' },
        LOSE_PHONE,
      ),
    ];
    expect(new Set(outcomes.flatMap(verdicts))).toEqual(new Set(['ok']));
    world.open(HOOK, '', { code: code('monitor') });
    report(world, 'firing');
    return world;
  }

  test('pages the admins with a card that names the webhook, but neither the room nor the alert', () => {
    const world = withUnreachableAlert();
    expect(pagesWithin(world, 10_000)).toEqual(['alice', 'bob']);
    const seen = world.history.filter((_, at) => world.audiences[at]?.includes(keyFor(BOB)));
    expect(seen.map(({ text }) => text)).toContainEqual(expect.stringContaining('An alert of monitor reaches nobody'));
    expect(JSON.stringify([seen, coverageGaps(world.state)])).not.toMatch(/vault|payroll/);
  });

  test.each<[string, (world: World) => void]>([
    ['the alert is resolved', (world) => report(world, 'resolved')],
    ['the person on call acknowledges it', (world) => world.does(CAROL, { ...ACKNOWLEDGE, room: 'vault' })],
    ['the person on call can be reached again', (world) => world.does(CAROL, subscribing(CAROL))],
    ['an admin acknowledges their card', (world) => world.does(BOB, ACKNOWLEDGE)],
  ])('stops paging the admins when %s', (_, act) => {
    const world = withUnreachableAlert();
    pass(world, MINUTE_MS);
    act(world);
    expect(pagesWithin(world, HOUR_MS).filter((page) => page !== 'carol in vault')).toEqual([]);
  });
});
