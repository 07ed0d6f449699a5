import { Durations } from '../../../../src/lib/durations';
import type { Timers } from '../../../../src/lib/machine';
import { gatewayHealth, serverHealth, serverMetrics } from '../../../../src/tools/monitor/metrics';
import { keepNotifying } from '../../../../src/tools/monitor/systemd';
import { ServerHarness, say } from '../../server/harness';

function samplesOf({ core }: ServerHarness): Record<string, number> {
  const samples = serverMetrics(core.figures(), undefined).flatMap(({ name, values }) =>
    values.map(({ metricName = name, labels = {}, value }) => [
      [metricName, ...Object.values(labels)].join(' '),
      value,
    ]),
  );
  return Object.fromEntries(samples);
}

test('a histogram bucket counts all durations up to and including its bound', () => {
  const durations = new Durations();
  for (const ms of [0, 1, 1.5, 1e9]) durations.add(ms);
  const counts = Object.fromEntries(durations.buckets().map(({ boundMs, count }) => [boundMs, count]));
  expect(counts).toMatchObject({ 0.5: 1, 1: 2, 2.5: 3, 10000: 3, Infinity: 4 });
});

test('the posts metric counts a resent post once, and does not count joins', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  for (const _ of ['first', 'again']) {
    server.submit(7, 1, 2, [say('one'), say('two'), say('three')]);
    server.pass(50);
  }
  expect(samplesOf(server)).toMatchObject({
    synod_server_posts: 3,
    synod_server_people: 1,
    synod_server_leader_changes: 1,
    'synod_server_state leader': 1,
    'synod_server_state follower': 0,
  });
});

test('the commit latency metric is in seconds, and includes the wait for the disk', () => {
  const server = new ServerHarness();
  server.enter(7, 1, 'alice');
  server.pass(50);
  server.diskWorks = false;
  server.submit(7, 1, 2, [say('one')]);
  server.pass(40);
  server.sync();
  const samples = samplesOf(server);
  const rounds = samples.synod_server_agreement_seconds_count ?? 0;
  expect(samples).toMatchObject({
    synod_server_agreement_seconds_sum: 0.04,
    'synod_server_agreement_seconds_bucket 0.025': rounds - 1,
    'synod_server_agreement_seconds_bucket 0.05': rounds,
    'synod_server_agreement_seconds_bucket +Inf': rounds,
  });
});

test('the readiness probe fails for a server that cannot serve clients or is still recovering', () => {
  const figures = new ServerHarness().core.figures();
  const recovering = { ...figures.status, state: 'recovering' } as const;
  expect(serverHealth(figures)).toEqual({ isReady: true, state: 'leader' });
  expect(serverHealth({ ...figures, isServing: false })).toMatchObject({ isReady: false });
  expect(serverHealth({ ...figures, status: recovering })).toMatchObject({ isReady: false });
});

test('a gateway keeps sending systemd watchdog notifications while it has no balancer', () => {
  const health = gatewayHealth('no balancer');
  const notify = jest.fn();
  const every = jest.fn();
  keepNotifying(notify, () => health, { every } as unknown as Timers, '20000000');
  const [everyMs, tick] = every.mock.calls[0];
  tick();
  expect(everyMs).toBe(5000);
  expect(notify.mock.calls.map((call) => call.join(' '))).toEqual(['READY=1 no balancer', 'WATCHDOG=1 no balancer']);
});
