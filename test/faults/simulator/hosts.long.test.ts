/** Tests three hosts in the standard layout, each with a server, a balancer and a gateway. Time is virtual. */
import { ChatSession } from '../../../src/client/session/chat-session';
import type { ClientEvent } from '../../../src/client/session/events';
import { defaultLimits } from '../../../src/config/limits';
import { PADDING } from '../../../src/protocol/wire/frames';
import { homeOf, VirtualGateway } from './gateways';
import { planOf } from './plan';
import { PushRun } from './push-run';

const HOSTS = [1, 2, 3];
const namesOn = (host: number) => ['server', 'balancer', 'gateway'].map((part) => `${part}-${host}`);

class Hosts extends PushRun {
  readonly ownGateways = HOSTS.map(
    (id) => new VirtualGateway(this.cluster, `gateway-${id}`, undefined, homeOf(this.cluster, id)),
  );
  readonly events = HOSTS.map((): ClientEvent[] => []);
  readonly users = this.ownGateways.map(
    ({ process, multiplexer: sharedConnection }, at) =>
      new ChatSession((hooks) => this.client(process, at + 1, { nick: `user${at}`, sharedConnection, ...hooks }), {
        onEvent: (event) => this.events[at]?.push(event),
      }),
  );

  static async start(): Promise<Hosts> {
    const hosts = new Hosts(1, { ...planOf(1, { servers: 3, kinds: [] }), balancers: 3 }, defaultLimits());
    await hosts.settled(Promise.all(hosts.users.map((user) => user.post({ type: 'join', room: 'dev' }))));
    await hosts.until(() => hosts.areHome, 10_000);
    await hosts.pass(1000);
    for (const events of hosts.events) events.length = 0;
    return hosts;
  }

  get areHome(): boolean {
    return this.ownGateways.every(({ isHome }) => isHome);
  }

  get follower(): number {
    return this.cluster.leader?.id === 1 ? 2 : 1;
  }

  pass(ms: number): Promise<void> {
    return this.until(() => false, ms);
  }

  /** Calls `act` for each link between this host and the others, in both directions. */
  forLinksOf(host: number, act: (from: string, to: string) => void): void {
    for (const inside of namesOn(host))
      for (const outside of HOSTS.filter((other) => other !== host).flatMap(namesOn)) {
        act(inside, outside);
        act(outside, inside);
      }
  }

  /** @returns how long a post of this host's user waits for its confirmation */
  async waitAt(host: number, text = 'hello'): Promise<number> {
    const sinceMs = this.cluster.nowMs;
    const posted = (this.users[host - 1] as ChatSession).post({ type: 'say', room: 'dev', text, kind: 'message' });
    expect((await this.settled(posted))?.type).toBe('ack');
    return this.cluster.nowMs - sinceMs;
  }

  /** Runs the cluster for `ms`. @returns the size in bytes of each broadcast that the leader sent to one follower meanwhile */
  async broadcastsIn(ms: number): Promise<readonly number[]> {
    const { network, leader } = this.cluster;
    const sent = jest.spyOn(network.tap, 'sent');
    await this.pass(ms);
    const calls = sent.mock.calls.filter(
      ([from, to, channel]) => from === leader?.process && to === `server-${this.follower}` && channel === 'publish',
    );
    sent.mockRestore();
    return calls.map(([, , , [payload]]) => payload?.length ?? 0);
  }

  outagesAt(host: number) {
    return this.events[host - 1]?.filter((event) => event.type === 'outage');
  }
}

test("when a follower's host fails and comes back, users of the other hosts are neither delayed nor moved", async () => {
  const hosts = await Hosts.start();
  const { cluster, follower } = hosts;
  const others = HOSTS.filter((host) => host !== follower);
  hosts.forLinksOf(follower, (from, to) => cluster.conditions.cut(from, to, cluster.nowMs + 4000));
  for (let turn = 0; turn < 16; turn += 1) {
    for (const host of others) expect(await hosts.waitAt(host)).toBeLessThan(50);
    await hosts.pass(500);
  }
  expect(others.map((host) => hosts.outagesAt(host))).toEqual([[], []]);
  await hosts.until(() => hosts.areHome, 10_000);
  expect(hosts.areHome).toBe(true);
});

test("when a host's server hangs, its users fail over to another server, and switching back later is reported as a move, not as a failure", async () => {
  const hosts = await Hosts.start();
  const { cluster, follower } = hosts;
  cluster.servers[follower - 1]?.process?.pause(5000);
  expect(await hosts.waitAt(follower)).toBeLessThan(1500);
  await hosts.pass(10_000);
  expect(hosts.areHome).toBe(true);
  expect(hosts.outagesAt(follower)).toMatchObject([
    { reason: 'lost', from: follower },
    { reason: 'moved', to: follower, lost: 0, doubled: 0 },
  ]);
});

test('an idle leader sends fewer heartbeats, even while it scrubs its disk, and pads them to a large size only after somebody posts', async () => {
  const hosts = await Hosts.start();
  await hosts.pass(3000);
  const idle = await hosts.broadcastsIn(3000);
  expect(idle.length).toBeLessThan(3 * 15);
  expect(Math.max(...idle)).toBeLessThan(PADDING.length);
  await hosts.waitAt(hosts.follower);
  expect(Math.max(...(await hosts.broadcastsIn(1100)))).toBeGreaterThan(PADDING.length);
});

test.each([
  ['follower', 'sent'],
  ['leader', 'received'],
])(
  'after an idle period, a %s stops serving clients soon after the next post if the network drops all large packets %s by that server',
  async (role, direction) => {
    const hosts = await Hosts.start();
    const { cluster, ownGateways, users } = hosts;
    const host = role === 'leader' ? (cluster.leader?.id as number) : hosts.follower;
    const isServing = () =>
      ['leader', 'follower'].includes(cluster.servers[host - 1]?.watched?.core.status().state ?? '');
    const isReady = () => ownGateways[host - 1]?.multiplexer.upstream.problem === '';
    await hosts.pass(3000);
    hosts.forLinksOf(host, (from, to) => {
      if (namesOn(host).includes(direction === 'sent' ? from : to)) cluster.conditions.dropLarge(from, to);
    });
    await hosts.pass(1500);
    expect(isReady()).toBe(true);
    void users[host - 1]?.post({ type: 'say', room: 'dev', text: 'x'.repeat(2000), kind: 'message' });
    await hosts.until(() => !isReady(), 3000);
    expect(isReady()).toBe(false);
    // The server may serve again briefly: a new connection works until the next large packet (a state digest) is dropped and blocks it. The
    // server notices that within an election timeout, so check that it never serves for two seconds in a row.
    const samples: boolean[] = [];
    while (samples.length < 40) samples.push(await hosts.pass(250).then(isServing));
    expect(samples.map(Number).join('')).not.toContain('1'.repeat(8));
    expect(await hosts.waitAt((host % 3) + 1, 'x'.repeat(2000))).toBeLessThan(50);
  },
);
