import assert from 'node:assert/strict';
import fc from 'fast-check';
import { brokenRelations } from '../../../src/config/conflicts';
import {
  DEFAULT_LIMITS,
  DEFAULT_TIMEOUTS,
  defaultLimits,
  type LimitSettings,
  limitsOf,
} from '../../../src/config/limits';
import { clusterSchema } from '../../../src/config/schema';
import { DEFAULT_PAXOS_LIMITS } from '../../../src/paxos/options';

const settings = { electionTimeoutMs: fc.integer({ min: 200, max: 600_000 }) };
/** The lowest and the highest value of each setting. */
const BOUNDS = {
  textBytes: [64, 65_536],
  clients: [1, 200_000],
  rooms: [1000, 10_000_000],
  roomsPerPerson: [1, 4096],
  sessionsPerPerson: [1, 200_000],
  invitationsPerMember: [0, 5],
  botsPerMember: [0, 200_000],
  nameChars: [16, 128],
  postsPerSecond: [1, 1_000_000],
  postBurst: [1, 1_000_000],
  fileBytes: [0, 2 ** 32],
  fileQuotaPerPerson: [0, 2 ** 38],
  fileQuota: [0, 2 ** 38],
  batchBytes: [8192, 262_144],
  snapshotBytes: [65_536, 1_073_741_824],
} as const satisfies Record<keyof LimitSettings, readonly [number, number]>;
const NAMES = Object.keys(BOUNDS) as (keyof LimitSettings)[];
const limits = mapLimits(([min, max]) => fc.integer({ min, max }));
const balancers = [{ id: 1, clients: 'tcp://127.0.0.1:1', servers: 'tcp://127.0.0.1:2' }];

test('every valid configuration gives consistent limits above 0', async () => {
  await fc.assert(
    fc.property(fc.record(settings), fc.record(limits), (timeouts, limits) => {
      for (const part of Object.values(limitsOf({ ...DEFAULT_TIMEOUTS, ...timeouts }, limits))) {
        for (const [name, value] of Object.entries<number>(part)) {
          // These limits may be 0, which means for example that only admins can invite, or that nobody can send files.
          assert.ok(/^(.*PerMember|fileBytes|fileQuota.*)$/.test(name) ? value >= 0 : value > 0, name);
        }
      }
    }),
  );
});

test('the default limits are consistent, and equal the limits that a client uses when it has no configuration', () => {
  expect(brokenRelations({ servers: [], balancers })).toEqual([]);
  expect(defaultLimits()).toEqual(limitsOf(DEFAULT_TIMEOUTS, DEFAULT_LIMITS));
  expect(defaultLimits().paxos).toEqual(DEFAULT_PAXOS_LIMITS);
  const { timeouts, limits } = clusterSchema.shape;
  expect([timeouts.parse({}), limits.parse({})]).toEqual([DEFAULT_TIMEOUTS, DEFAULT_LIMITS]);
});

test('the lowest and the highest settings give consistent limits', () => {
  const min = { ...DEFAULT_TIMEOUTS, electionTimeoutMs: 200 };
  const max = mapLimits(([, max]) => max);
  const { server, balancer } = limitsOf(min, max);
  expect(server.beatMs).toBeLessThanOrEqual(balancer.deadAfterMs / 2);
});

test.each(NAMES)('the setting %s is rejected below its minimum and above its maximum', (name) => {
  const { limits } = clusterSchema.shape;
  for (const bound of BOUNDS[name]) expect(limits.parse({ [name]: bound })).toMatchObject({ [name]: bound });
  const [min, max] = BOUNDS[name];
  for (const beyond of [min - 1, max + 1, min + 0.5, String(min)]) {
    expect(limits.safeParse({ [name]: beyond }).success).toBe(false);
  }
});

test('changing any setting changes the derived limits', () => {
  const before = limitsOf(DEFAULT_TIMEOUTS, DEFAULT_LIMITS);
  for (const name of NAMES) {
    expect(limitsOf(DEFAULT_TIMEOUTS, { ...DEFAULT_LIMITS, [name]: Math.abs(DEFAULT_LIMITS[name] - 1) })).not.toEqual(
      before,
    );
  }
});

test('with the defaults, the queues of a server fit into its memory', () => {
  const { server } = defaultLimits();
  const readings = server.readingsAtOnce * server.pageBytes;
  // A Node process needs about 80 MiB by itself, so a server then needs at most 200 MiB.
  expect(server.pendingBytesOfAll + server.waitingBytes + readings).toBeLessThanOrEqual(120 * 1024 * 1024);
});

test('a small batchBytes lowers the maximum message size', () => {
  expect(limitsOf(DEFAULT_TIMEOUTS, { ...DEFAULT_LIMITS, batchBytes: 8192 }).chat.textBytes).toBe(4096);
});

test('the consistency check reports limits that contradict each other', () => {
  expect(() => limitsOf(DEFAULT_TIMEOUTS, { ...DEFAULT_LIMITS, textBytes: 70_000 })).toThrow('the log accepts');
});

function mapLimits<Value>(of: (bounds: readonly [number, number]) => Value): Record<keyof LimitSettings, Value> {
  return Object.fromEntries(NAMES.map((name) => [name, of(BOUNDS[name])])) as Record<keyof LimitSettings, Value>;
}
