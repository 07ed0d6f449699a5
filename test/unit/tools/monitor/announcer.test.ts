import { HealthNotices } from '../../../../src/chat/features/alerts/health-notices';
import type { ClusterConfig } from '../../../../src/config/schema';
import { randomInt, seededRandom } from '../../../../src/lib/prng';
import { PagingHealthCache } from '../../../../src/server/reports/paging-health';
import { Announcer, CHECK_MS } from '../../../../src/tools/monitor/announcer';
import type { ClusterReport } from '../../../../src/tools/monitor/checks';
import { VERSION_0_5 } from '../../../support/releases';
import { pagesIn, withTwoAdmins } from '../../chat/own-problems';
import { ALICE, sweepDue, World } from '../../chat/world';
import {
  checked,
  DAY_MS,
  expiringIn,
  GIB,
  IDS,
  report,
  server,
  WITHOUT_GATEWAY_3,
  WITHOUT_NODE_3,
  withAll,
  withThird,
} from './reports';

const MINUTE_MS = 60_000;
const WELL = report();
const withFree = (gib: number) => withThird({ disk: { freeBytes: gib * GIB, sizeBytes: 100 * GIB } });

function withOneAdmin(version?: number): World {
  const world = new World({ textBytes: 1000 }, version).governedBy(ALICE);
  world.open(ALICE, 'alice');
  return world;
}

/** A leader's announcer of health notices, together with the chat that applies its log entries. */
class Watch {
  announcer = new Announcer();
  /** The times of the urgent reports that the announcer has made, in minutes. */
  readonly urgentAt: number[] = [];
  /** Whether the log loses the announcer's entries. */
  isLosing = false;
  private readonly paging = new PagingHealthCache();

  constructor(readonly world = withOneAdmin()) {}

  /** The texts of the messages that the admin has got. */
  get messages(): readonly string[] {
    return this.world.history.flatMap(({ kind, nick, text }) => (kind === 'message' && nick === '_synod' ? text : []));
  }

  /** Lets time pass while the cluster is in the state `found`, and returns the messages that the admin gets meanwhile. */
  during(ms: number, found: ClusterReport, config?: Partial<ClusterConfig>): readonly string[] {
    const { world } = this;
    const checks = checked(found, config);
    const before = this.messages.length;
    for (const end = world.timeMs + ms; world.timeMs < end; world.timeMs += CHECK_MS) {
      const { state, timeMs } = world;
      const paging = this.paging.read(state, timeMs, timeMs);
      const due = this.announcer.onChecks(
        checks,
        state.table(HealthNotices).rows(),
        '2 of 3 servers are up',
        timeMs,
        paging,
      );
      if (due.some(({ urgent }) => urgent)) this.urgentAt.push(Math.floor(timeMs / MINUTE_MS));
      const entries = due.map((one) =>
        world.state.isEnabled(VERSION_0_5) ? one : ({ ...one, type: 'announce' } as const),
      );
      if (due.length > 0 && !this.isLosing) world.apply(...entries);
    }
    return this.messages.slice(before);
  }

  /** Like `during`, but also runs the chat's timed work, and returns who is paged meanwhile. */
  pagedDuring(minutes: number, found: ClusterReport): readonly string[] {
    const { world } = this;
    const before = world.history.length;
    for (let left = minutes; left > 0; left -= 1) {
      this.during(MINUTE_MS, found);
      if (sweepDue(world.state, world.timeMs)) world.sweep(0);
    }
    return [...new Set(pagesIn(world, { events: world.history.slice(before) }))];
  }
}

test('a dead host causes one health notice for all its processes within two minutes, and one notice when it is back', () => {
  const watch = new Watch();
  const servers = [server(1), server(2), { id: 3, state: 'unreachable' } as const];
  expect(watch.during(20_000, report({ servers }))).toEqual([]);
  expect(watch.during(100_000, WITHOUT_NODE_3)).toEqual([
    [
      '[FIRING 3 of 3, critical] server 3 on node3 does not answer',
      'Now 2 of 3 servers are up. What to do: run synod doctor to see why.',
      '✗ balancer 3 on node3 does not answer',
      '✗ server 3 on node3 does not answer',
      '✗ https://node3/ does not answer (timeout)',
    ].join('\n'),
  ]);
  expect(watch.during(60 * MINUTE_MS, WITHOUT_NODE_3)).toEqual([]);
  expect(watch.during(30_000, WITHOUT_GATEWAY_3)).toEqual([]);
  expect(watch.during(MINUTE_MS, WELL)).toEqual([
    [
      '[RESOLVED after 62 min] server 3 on node3 does not answer',
      '✓ balancer 3 on node3 is up',
      '✓ server 3 on node3 is up',
      '✓ https://node3/ is ready',
    ].join('\n'),
  ]);
  expect(watch.during(60 * MINUTE_MS, WELL)).toEqual([]);
});

test('a health notice raised while a server still ran 0.4.0 is a plain message instead of an alert card, and so is its resolution after the upgrade', () => {
  const watch = new Watch(withOneAdmin(VERSION_0_5 - 1));
  expect(watch.during(2 * MINUTE_MS, WITHOUT_NODE_3)).toEqual([
    'Health notice: server 3 on node3 does not answer; balancer 3 on node3 does not answer; https://node3/ does not answer (timeout). Now 2 of 3 servers are up. What to do: run synod doctor to see why.',
  ]);
  watch.world.apply({ type: 'version', version: VERSION_0_5 });
  expect(watch.during(10 * MINUTE_MS, WITHOUT_NODE_3)).toEqual([]);
  expect(watch.during(2 * MINUTE_MS, WELL)).toEqual([
    'Resolved: server 3 on node3 is up; balancer 3 on node3 is up; https://node3/ is ready.',
  ]);
});

test.each<[string, ClusterReport]>([
  ['balancer 3 on node3 does not answer', withAll({ balancers: [1, 2] })],
  ['https://node3/ does not answer', WITHOUT_GATEWAY_3],
  ['server 1 on node1 has only 5 GB', withAll({ disk: { freeBytes: 5 * GIB, sizeBytes: 100 * GIB } })],
  ['Renewal can fail while DNS still lists a host that is down', withAll({}, () => ({ certificate: expiringIn(9) }))],
  ['the last backup is 3 days old', withAll({ backup: { round: 1, ageMs: 3 * DAY_MS } })],
])('the problem "%s" causes one alert, and one "RESOLVED" message when it ends', (text, found) => {
  const watch = new Watch();
  expect(watch.during(10 * MINUTE_MS, found)).toEqual([expect.stringContaining(text)]);
  expect(watch.during(10 * MINUTE_MS, WELL)).toEqual([expect.stringContaining('RESOLVED')]);
});

test('a one-minute restart, or a server that is joining, causes no health notice', () => {
  const watch = new Watch();
  for (let restart = 0; restart < 3; restart += 1)
    expect([...watch.during(MINUTE_MS, WITHOUT_NODE_3), ...watch.during(5 * MINUTE_MS, WELL)]).toEqual([]);
  expect(watch.during(10 * MINUTE_MS, { ...withThird({ state: 'restoring' }), members: [1] })).toEqual([]);
});

test('a host that keeps crashing causes a health notice, although it is never down for long', () => {
  const watch = new Watch();
  const crash = () => [...watch.during(20_000, WITHOUT_NODE_3), ...watch.during(20_000, WELL)];
  expect(Array.from({ length: 100 }, crash).flat()).toEqual([expect.stringContaining('] server 3')]);
});

test('a new leader does not repeat an open health notice, and can resolve it', () => {
  const watch = new Watch();
  watch.during(2 * MINUTE_MS, WITHOUT_NODE_3);
  watch.announcer = new Announcer();
  expect(watch.during(10 * MINUTE_MS, WITHOUT_NODE_3)).toEqual([]);
  watch.announcer = new Announcer();
  expect(watch.during(2 * MINUTE_MS, WELL)).toEqual([expect.stringContaining('RESOLVED')]);
});

test.each([
  ['the server of a host whose gateway is down dies', WITHOUT_GATEWAY_3, WITHOUT_NODE_3],
  ['a nearly full disk gets below 1 GB', withFree(5), withFree(0.5)],
])('the admins get one more message about an open health alert when %s', (_, bad, worse) => {
  const watch = new Watch();
  const counts = [bad, worse, bad, worse].map((found) => watch.during(10 * MINUTE_MS, found).length);
  expect(counts).toEqual([1, 1, 0, 0]);
});

test('a full-disk health notice stays open when its server dies, and is resolved when the server is removed', () => {
  const watch = new Watch();
  watch.during(2 * MINUTE_MS, withFree(5));
  expect(watch.during(10 * MINUTE_MS, WITHOUT_NODE_3)).toEqual([expect.stringContaining('] server 3')]);
  const shrunk = report({ members: [1], servers: [server(1)] });
  expect(watch.during(2 * MINUTE_MS, shrunk)).toContainEqual(expect.stringContaining('✓ disk 3 is no longer in use'));
});

test.each([1, 2, 5, 30, 200])(
  'a host that flaps about every %i minutes causes at most 16 messages a day',
  (minutes) => {
    const watch = new Watch();
    const random = seededRandom(minutes);
    const texts: string[] = [];
    for (let turn = 0; watch.world.timeMs < DAY_MS; turn += 1)
      texts.push(...watch.during(randomInt(random, 1, 12 * minutes) * CHECK_MS, turn % 2 ? WELL : WITHOUT_GATEWAY_3));
    expect(texts.length).toBeGreaterThan(0);
    expect(texts.length).toBeLessThanOrEqual(16);
  },
);

test('a restart soon after an outage was resolved causes no second health notice', () => {
  const watch = new Watch();
  expect([...watch.during(2 * MINUTE_MS, WITHOUT_NODE_3), ...watch.during(MINUTE_MS, WELL)]).toHaveLength(2);
  expect(watch.during(CHECK_MS, WITHOUT_NODE_3)).toEqual([]);
});

const GAP = { author: 7, text: 'the pages of monitor reach nobody', advice: 'put somebody on call', isProblem: true };

test('each gap in the coverage has a health notice of its own, which is resolved while a host or another webhook still fails', () => {
  const watch = new Watch();
  const other = { ...GAP, author: 8, text: 'the pages of nagios reach nobody', isProblem: false };
  expect(watch.during(2 * MINUTE_MS, report({ gaps: [GAP, other] }))).toEqual([
    '[FIRING, critical] the pages of monitor reach nobody\nWhat to do: put somebody on call.',
    '[FIRING, warning] the pages of nagios reach nobody\nWhat to do: put somebody on call.',
  ]);
  expect(watch.during(MINUTE_MS, { ...WITHOUT_NODE_3, gaps: [other] })).toEqual([
    expect.stringMatching(/^\[RESOLVED.* the pages of monitor reach nobody/),
  ]);
});

describe('paging for a problem', () => {
  const ADMINS = ['alice', 'bob'];
  const watching = (version?: number) => new Watch(withTwoAdmins(version));

  test.each<[string, ClusterReport]>([
    ['one of three hosts is down, so that one more failure would stop posting', WITHOUT_NODE_3],
    ['a disk has less than 1 GB free', withFree(0.5)],
    ["a webhook's pages reach nobody", report({ gaps: [GAP] })],
  ])('the admins are paged after 15 minutes when %s, and no longer once that is over', (_, found) => {
    const watch = watching();
    expect([watch.pagedDuring(15, found), watch.pagedDuring(1, found)]).toEqual([[], ADMINS]);
    expect(watch.pagedDuring(60, WELL)).toEqual([]);
  });

  test('a warning never pages, and the 15 minutes begin when it becomes a problem', () => {
    const watch = watching();
    expect([...watch.pagedDuring(60, withFree(5)), ...watch.pagedDuring(15, withFree(0.5))]).toEqual([]);
    expect(watch.pagedDuring(1, withFree(0.5))).toEqual(ADMINS);
  });

  test('the 15 minutes are measured by the clock, however seldom the checks could run', () => {
    const watch = watching();
    watch.pagedDuring(2, WITHOUT_NODE_3);
    watch.world.timeMs += 13 * MINUTE_MS;
    expect(watch.pagedDuring(1, WITHOUT_NODE_3)).toEqual(ADMINS);
  });

  test('the report is repeated hourly without a message or a recurrence, so that an acknowledgement expires', () => {
    const watch = watching();
    watch.pagedDuring(16, WITHOUT_NODE_3);
    watch.world.does(ALICE, { type: 'acknowledge', room: '@_synod', index: 1 });
    expect([watch.pagedDuring(299, WITHOUT_NODE_3), watch.pagedDuring(1, WITHOUT_NODE_3)]).toEqual([[], ADMINS]);
    expect(watch.urgentAt).toEqual([15, 75, 135, 195, 255, 315]);
    expect(watch.messages).toHaveLength(ADMINS.length);
    expect(watch.world.state.table(HealthNotices).rows()).toMatchObject([
      { incidents: 1, text: expect.stringContaining('https://node3/ does not answer') },
    ]);
  });

  test('a report that the log has lost is made again at once', () => {
    const watch = watching();
    watch.pagedDuring(15, WITHOUT_NODE_3);
    watch.isLosing = true;
    expect(watch.pagedDuring(1, WITHOUT_NODE_3)).toEqual([]);
    watch.isLosing = false;
    expect(watch.pagedDuring(1, WITHOUT_NODE_3)).toEqual(ADMINS);
  });

  test('a problem that an admin has resolved by hand pages again, but not at once', () => {
    const watch = new Watch();
    watch.pagedDuring(16, WITHOUT_NODE_3);
    watch.world.does(ALICE, { type: 'resolve-alert', room: '@_synod', index: 1 });
    expect([watch.pagedDuring(29, WITHOUT_NODE_3), watch.pagedDuring(31, WITHOUT_NODE_3)]).toEqual([[], ['alice']]);
  });

  test.each([
    [1, 1, 16],
    [2, 2, 16],
    [10, 6, 49],
  ])('a host that is down for %i minutes and up for %i in turns pages within %i minutes', (down, up, minutes) => {
    const watch = watching();
    while (watch.world.timeMs <= minutes * MINUTE_MS) {
      watch.pagedDuring(down, WITHOUT_NODE_3);
      watch.pagedDuring(up, WELL);
    }
    expect(watch.urgentAt[0]).toBeLessThanOrEqual(minutes);
  });

  test('a rolling upgrade in which each host is down for ten minutes pages nobody, and neither does a reboot soon after it', () => {
    const watch = watching();
    const without = (down: number) =>
      report({ servers: IDS.map((id) => (id === down ? { id, state: 'unreachable' } : server(id))) });
    const pages = IDS.flatMap((id) => watch.pagedDuring(10, without(id)));
    expect([...pages, ...watch.pagedDuring(6, WELL), ...watch.pagedDuring(5, without(3))]).toEqual([]);
  });

  /** Creates a chat in which the notice about a host stays open for an hour, because that host has failed three times. */
  function withLingeringNotice(): Watch {
    const watch = watching();
    for (let times = 0; times < 3; times += 1) {
      watch.pagedDuring(2, WITHOUT_NODE_3);
      watch.pagedDuring(15, WELL);
    }
    expect(watch.world.state.table(HealthNotices).rows()[0]?.announced).not.toEqual([]);
    return watch;
  }

  test('a reboot pages nobody while an old notice about the host is still open, even if the leader has just started', () => {
    const watch = withLingeringNotice();
    expect([...watch.pagedDuring(10, WITHOUT_NODE_3), ...watch.pagedDuring(15, WELL)]).toEqual([]);
    watch.announcer = new Announcer();
    expect(watch.pagedDuring(4, WITHOUT_NODE_3)).toEqual([]);
  });

  test('several short restarts page nobody while an old notice about the host is still open', () => {
    const watch = withLingeringNotice();
    const restart = () => [...watch.pagedDuring(1, WITHOUT_NODE_3), ...watch.pagedDuring(7, WELL)];
    expect(Array.from({ length: 4 }, restart).flat()).toEqual([]);
  });

  test('a problem pages although the leader restarts every six minutes, and a new leader does not report it again early', () => {
    const watch = watching();
    for (let starts = 0; starts < 10; starts += 1) {
      watch.announcer = new Announcer();
      watch.pagedDuring(6, WITHOUT_NODE_3);
    }
    expect(watch.urgentAt).toEqual([17]);
  });
});

test('the admins are told of a restore test that has not run only after an hour, and a restart does not resolve that', () => {
  const watch = new Watch();
  const backup = { subject: 's3://chat', problem: '', isOnDataDisk: false, successAgeMs: 1, succeededAt: 1 };
  const config = { backup: { to: backup.subject, everyMinutes: 5, keepDays: 7 } };
  const upFor = (uptimeMs: number) => ({ ...withAll({ uptimeMs }), backups: [backup] });
  expect(watch.during(10 * MINUTE_MS, upFor(59 * MINUTE_MS), config)).toEqual([]);
  expect(watch.during(10 * MINUTE_MS, upFor(60 * MINUTE_MS), config)).toHaveLength(1);
  expect(watch.during(10 * MINUTE_MS, upFor(1), config)).toEqual([]);
});
