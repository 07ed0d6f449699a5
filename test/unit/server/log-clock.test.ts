/**
 * Tests that one wrong server clock cannot corrupt the log's time. The log has two times: the timestamp that messages show, and a
 * monotonic time, which does not follow clock jumps.
 */
import { ChatMachine } from '../../../src/chat/machine';
import { LogClock } from '../../../src/server/state/log-clock';

const STEP_MS = 10_000;
const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
const START_MS = 1_700_000_000_000;

/** A simulated server that has only a `LogClock`. Its monotonic clock restarts from zero whenever the server starts. */
class Server {
  /** How far this server's wall clock is ahead of the correct time, in milliseconds. */
  aheadMs = 0;
  /** The rate at which this server's wall clock gains time. With a drift of 1, it runs at twice the correct speed. */
  drift = 0;
  isUp = true;
  readonly warnings: string[] = [];
  clock: LogClock;

  constructor(
    readonly id: number,
    private readonly servers: readonly number[],
    private readonly time: () => number,
    private readonly chat: ChatMachine,
  ) {
    this.clock = this.started();
  }

  started(): LogClock {
    const startMs = this.time() - 5;
    const clock = { monotonicMs: () => this.time() - startMs, wallMs: () => this.time() + this.aheadMs };
    const options = { id: this.id, servers: this.servers, clock };
    return new LogClock(options, this.chat, (text) => this.warnings.push(text));
  }
}

/** Simulated servers that exchange their clock readings every few seconds. Each time, the leader commits an empty batch. */
class Cluster {
  timeMs = START_MS;
  readonly chat = new ChatMachine();
  readonly servers: readonly Server[];
  /** While this is true, the leader commits nothing, as in a cluster where nobody posts. */
  isIdle = false;
  private leader = 0;
  private round = 0;

  constructor(count: number) {
    const ids = Array.from({ length: count }, (_, at) => at + 1);
    this.servers = ids.map((id) => new Server(id, ids, () => this.timeMs, this.chat));
    this.pass(0);
    this.lead(1);
    this.pass(2000);
  }

  server(id: number): Server {
    return this.servers[id - 1] as Server;
  }

  lead(id: number): void {
    this.leader = id;
    for (const { clock } of this.up) clock.onLeader(this.server(id).clock === clock);
  }

  /** Restarts a server, which keeps only the log, and lets it receive the clock readings of the other servers. */
  restart(id: number): void {
    const server = this.server(id);
    server.isUp = true;
    server.clock = server.started();
    this.hear();
  }

  pass(ms: number): void {
    for (const end = this.timeMs + ms; ;) {
      this.hear();
      for (const { clock } of this.up) clock.tick();
      if (this.leader > 0 && !this.isIdle) this.commit();
      if (this.timeMs >= end) return;
      const stepMs = Math.min(STEP_MS, end - this.timeMs);
      this.timeMs += stepMs;
      for (const server of this.servers) server.aheadMs += server.drift * stepMs;
    }
  }

  /** How far the log's timestamp and its monotonic time are from the correct time, in seconds. */
  get error(): readonly [date: number, monotonicTime: number] {
    const { time, monotonicTime } = this.chat;
    return [Math.round((time - this.timeMs) / 1000), Math.round((monotonicTime - this.timeMs) / 1000)];
  }

  private get up(): readonly Server[] {
    return this.servers.filter(({ isUp }) => isUp);
  }

  private hear(): void {
    for (const from of this.up) {
      for (const to of this.up) if (to !== from) to.clock.onHeard(from.id, this.timeMs + from.aheadMs);
    }
  }

  private commit(): void {
    this.chat.apply(this.round, { ...this.server(this.leader).clock.now, entries: [] });
    this.round += 1;
    for (const { clock } of this.up) clock.onApplied(this.chat);
  }
}

describe.each([
  ['the leader', 1],
  ['a follower', 2],
])('in a cluster of three, log timestamps ignore a wrong clock on %s', (_, id) => {
  test.each([60 * DAY_MS, -60 * DAY_MS])('when the clock is %d ms ahead', (aheadMs) => {
    const cluster = new Cluster(3);
    cluster.server(id).aheadMs = aheadMs;
    for (let minute = 0; minute < 90; minute += 1) {
      cluster.pass(MINUTE_MS);
      expect(cluster.error).toEqual([0, 0]);
    }
    cluster.server(id).aheadMs = 0;
    cluster.pass(2000);
    expect(cluster.error).toEqual([0, 0]);
  });

  test('while the clock drifts', () => {
    const cluster = new Cluster(3);
    cluster.server(id).drift = 0.5;
    cluster.pass(3 * HOUR_MS);
    expect(cluster.error).toEqual([0, 0]);
  });

  test('even if that server restarts and becomes the leader while another server is down', () => {
    const cluster = new Cluster(3);
    cluster.server(id).aheadMs = 60 * DAY_MS;
    cluster.server(3).isUp = false;
    cluster.pass(2 * HOUR_MS);
    expect(cluster.error).toEqual([0, 0]);
    cluster.restart(id);
    cluster.lead(id);
    cluster.pass(0);
    expect(cluster.error).toEqual([0, 0]);
    cluster.pass(2 * HOUR_MS);
    expect(cluster.error).toEqual([0, 0]);
  });
});

describe.each([1, 3])("if a majority of the servers' wall clocks jump (cluster size: %d),", (count) => {
  test.each([60 * DAY_MS, -60 * DAY_MS])(
    "message timestamps follow the jump, but the log's monotonic time does not (jump: %d ms)",
    (aheadMs) => {
      const cluster = new Cluster(count);
      const set = (ms: number) => {
        for (const server of cluster.servers.slice(0, 2)) server.aheadMs = ms;
      };
      set(aheadMs);
      cluster.pass(3 * HOUR_MS);
      expect(cluster.error).toEqual([aheadMs / 1000, 0]);
      cluster.lead(count);
      cluster.pass(2 * HOUR_MS);
      expect(cluster.error).toEqual([aheadMs / 1000, 0]);
      set(0);
      cluster.pass(2 * HOUR_MS);
      expect(cluster.error).toEqual([0, 0]);
      const how = aheadMs > 0 ? ['ahead', 'back'] : ['back', 'ahead'];
      const said = how.map(
        (where) => `the clocks of most servers jumped 60 days ${where}: new messages get the new time`,
      );
      const warnings = [cluster.server(1), cluster.server(count)].map((server) => server.warnings);
      expect(warnings[0]).toContainEqual(expect.stringContaining(said[0] ?? ''));
      expect(warnings[1]).toContainEqual(expect.stringContaining(said[1] ?? ''));
    },
  );
});

test("if the clocks jump while the cluster is idle, the next leader does not add the jump to the log's monotonic time", () => {
  const cluster = new Cluster(3);
  cluster.isIdle = true;
  cluster.pass(MINUTE_MS);
  for (const server of cluster.servers) server.aheadMs = 60 * DAY_MS;
  cluster.pass(MINUTE_MS);
  cluster.lead(2);
  cluster.isIdle = false;
  cluster.pass(2 * HOUR_MS);
  expect(cluster.error).toEqual([(60 * DAY_MS) / 1000, 0]);
});

describe('downtime of the whole cluster', () => {
  function back(count: number, aheadMs: number): Cluster {
    const cluster = new Cluster(count);
    cluster.timeMs += 10 * DAY_MS;
    for (const server of cluster.servers) {
      server.aheadMs = aheadMs;
      cluster.restart(server.id);
    }
    cluster.lead(count);
    return cluster;
  }

  test.each([1, 3])("is added to the log's monotonic time one hour after the restart (cluster size: %d)", (count) => {
    const cluster = back(count, 0);
    cluster.pass(59 * MINUTE_MS);
    expect(cluster.error).toEqual([0, (-10 * DAY_MS) / 1000]);
    cluster.pass(2 * MINUTE_MS);
    expect(cluster.error).toEqual([0, 0]);
    expect(cluster.server(count).clock.downtimeAddedAtMs).toBeGreaterThan(0);
    cluster.pass(2 * HOUR_MS);
    expect(cluster.error).toEqual([0, 0]);
  });

  test('does not include the error of a clock that is wrong at startup and is corrected within an hour', () => {
    const cluster = back(1, 60 * DAY_MS);
    cluster.pass(30 * MINUTE_MS);
    cluster.server(1).aheadMs = 0;
    cluster.pass(HOUR_MS);
    expect(cluster.error).toEqual([0, 0]);
  });

  test("is not added to the log's monotonic time if only one server was restarted while the others kept running", () => {
    const cluster = new Cluster(3);
    cluster.server(3).isUp = false;
    cluster.pass(DAY_MS / 8);
    cluster.restart(3);
    cluster.pass(MINUTE_MS);
    cluster.lead(3);
    cluster.pass(2 * HOUR_MS);
    expect(cluster.error).toEqual([0, 0]);
  });
});

test('every server warns once about a wrong clock in the cluster, and logs again when that clock is corrected', () => {
  const cluster = new Cluster(3);
  const wrong = cluster.server(2);
  wrong.aheadMs = -3 * HOUR_MS;
  cluster.pass(MINUTE_MS);
  expect(wrong.clock.ownAheadMs).toBe(-3 * HOUR_MS);
  expect(cluster.server(1).clock.ownAheadMs).toBe(0);
  wrong.aheadMs = 20;
  cluster.pass(MINUTE_MS);
  expect(wrong.clock.ownAheadMs).toBe(0);
  const texts = (whose: string) => [
    `the clock of ${whose} is 3 h behind the others: set it right`,
    `the clock of ${whose} is right again`,
  ];
  expect(cluster.server(1).warnings).toEqual(texts('server 2'));
  expect(wrong.warnings).toEqual(texts('this server'));
});

test("one delayed message does not cause a warning about the sender's clock", () => {
  const cluster = new Cluster(3);
  cluster.server(2).aheadMs = -30_000;
  cluster.pass(1000);
  cluster.server(2).aheadMs = 0;
  cluster.pass(5000);
  expect(cluster.servers.flatMap(({ warnings }) => warnings)).toEqual([]);
});

test('a new leader advances its monotonic time if it applies a round of the previous leader that has a later one', () => {
  const { clock } = new Server(1, [1, 2, 3], () => START_MS, new ChatMachine());
  clock.onLeader(true);
  const later = clock.now.monotonicTime + HOUR_MS;
  clock.onApplied({ time: START_MS, monotonicTime: later });
  expect(clock.now.monotonicTime).toBe(later);
});

test.each([9 * DAY_MS, -9 * DAY_MS])(
  'the first leader of a new cluster uses the earlier of two clocks that differ by %d ms, and its monotonic time does not jump when a third clock is heard',
  (aheadMs) => {
    let nowMs = START_MS;
    const { clock } = new Server(1, [1, 2, 3], () => nowMs, new ChatMachine());
    clock.onHeard(2, nowMs + aheadMs);
    clock.onLeader(true);
    const earlier = START_MS + Math.min(0, aheadMs);
    expect(clock.now).toEqual({ time: earlier, monotonicTime: earlier });
    for (; nowMs < START_MS + 2 * HOUR_MS; nowMs += STEP_MS) {
      clock.onHeard(3, nowMs);
      clock.tick();
    }
    expect(clock.now).toEqual({ time: nowMs, monotonicTime: earlier + 2 * HOUR_MS });
  },
);
