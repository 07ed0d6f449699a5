import { HealthNotices } from '../../../../src/chat/features/alerts/health-notices';
import { VERSION_0_5 } from '../../../../src/chat/values/cluster';
import { randomInt, seededRandom } from '../../../../src/lib/prng';
import { Announcer, CHECK_MS } from '../../../../src/tools/monitor/announcer';
import type { ClusterReport } from '../../../../src/tools/monitor/checks';
import { ALICE, World } from '../../chat/world';
import {
  checked,
  DAY_MS,
  expiringIn,
  GIB,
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

/** A leader's announcer of health notices, together with the chat that applies its log entries. */
class Watch {
  readonly world: World;
  announcer = new Announcer();

  constructor(version?: number) {
    this.world = new World({ textBytes: 1000 }, version).governedBy(ALICE);
    this.world.open(ALICE, 'alice');
  }

  /** The texts of the messages that the admin has got. */
  get messages(): readonly string[] {
    return this.world.history.flatMap(({ kind, nick, text }) => (kind === 'message' && nick === '_synod' ? text : []));
  }

  /** Lets time pass while the cluster is in the state `found`, and returns the messages that the admin gets meanwhile. */
  during(ms: number, found: ClusterReport): readonly string[] {
    const { world } = this;
    const checks = checked(found);
    const before = this.messages.length;
    for (const end = world.timeMs + ms; world.timeMs < end; world.timeMs += CHECK_MS) {
      const due = this.announcer.onChecks(checks, world.state.table(HealthNotices).rows(), '2 of 3 servers are up');
      const entries = due.map((one) =>
        world.state.isEnabled(VERSION_0_5) ? one : ({ ...one, type: 'announce' } as const),
      );
      if (due.length > 0) world.apply(...entries);
    }
    return this.messages.slice(before);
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
  const watch = new Watch(VERSION_0_5 - 1);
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
