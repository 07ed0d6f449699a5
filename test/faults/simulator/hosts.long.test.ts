/** Tests three hosts in the standard layout, each with a server, a balancer and a gateway. Time is virtual. */
import { senderOf } from '../../../src/chat/features/outbox/senders';
import { ChatSession } from '../../../src/client/session/chat-session';
import type { ClientEvent } from '../../../src/client/session/events';
import { defaultLimits } from '../../../src/config/limits';
import type { Channel } from '../../../src/gateway/channels/channel';
import { AS_GATEWAY } from '../../../src/gateway/multiplexer/upstream';
import { OutboxSender } from '../../../src/gateway/outbox/sender';
import { PADDING } from '../../../src/protocol/wire/frames';
import { subscribing, VAPID } from '../../unit/chat/subscribing';
import { GATEWAY } from './config';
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

  static async start(seed = 1): Promise<Hosts> {
    const hosts = new Hosts(seed, { ...planOf(seed, { servers: 3, kinds: [] }), balancers: 3 }, defaultLimits());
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

describe('the gateway that sends notifications', () => {
  /** Starts three hosts, of which the one with this role sends all channels. The user of another host has a phone. */
  async function sending(role: 'leader' | 'follower', seed = 1) {
    const hosts = await Hosts.start(seed);
    const { cluster } = hosts;
    const host = role === 'leader' ? (cluster.leader?.id as number) : hosts.follower;
    const [reader = 0, writer = 0] = HOSTS.filter((other) => other !== host);
    const sentBy: number[] = [];
    for (const id of [host, reader, writer]) {
      startSender(hosts, id, () => sentBy.push(id));
      await hosts.pass(500);
    }
    const post = (id: number, command: Parameters<ChatSession['post']>[0]) =>
      (hosts.users[id - 1] as ChatSession).post(command);
    await hosts.settled(post(reader, subscribing('phone', { form: 'web' })));
    await hosts.pass(2000 + 137 * seed);
    return {
      hosts,
      cluster,
      host,
      server: cluster.servers[host - 1]?.process,
      processes: [cluster.servers, cluster.balancers, hosts.ownGateways].map((all) => all[host - 1]?.process),
      /** @returns how long a page takes, and which hosts send it */
      async page() {
        const sinceMs = cluster.nowMs;
        void post(writer, { type: 'say', room: 'dev', text: `@user${reader - 1} help`, kind: 'urgent' });
        await hosts.until(() => sentBy.length > 0);
        return { afterMs: cluster.nowMs - sinceMs, sentBy };
      },
      /** Runs the cluster for `ms`. @returns how often another gateway has taken over the pushes, and the mails */
      async takeoversIn(ms: number) {
        const seen = (['web-push', 'mail'] as const).map((name) => ({
          name,
          senders: [senderOf(cluster.checks.chat, name)],
        }));
        await hosts.until(() => {
          for (const { name, senders } of seen) {
            const sender = senderOf(cluster.checks.chat, name);
            if (sender !== '' && sender !== senders.at(-1)) senders.push(sender);
          }
          return false;
        }, ms);
        return seen.map(({ senders }) => senders.length - 1);
      },
    };
  }

  function startSender(hosts: Hosts, host: number, onSent: () => void): void {
    const { process: machine, multiplexer: sharedConnection } = hosts.ownGateways[host - 1] as VirtualGateway;
    const channel: Channel = {
      async send() {
        onSent();
        return { result: 'accepted', detail: '' };
      },
    };
    new OutboxSender({
      connect: (hooks) => hosts.client(machine, GATEWAY, { ...AS_GATEWAY, sharedConnection, ...hooks }),
      vapid: VAPID,
      channels: { 'web-push': channel, mail: channel },
      derive: () => new Uint8Array(32),
      chatUrl: () => 'https://chat.example/',
      pageLinkOf: () => 'ack',
      machine,
      log: hosts.cluster.logOf(machine.host.name),
    });
  }

  const CASES = [1, 2, 3].flatMap((seed) => (['leader', 'follower'] as const).map((role) => ({ role, seed })));

  test.each(CASES)(
    "is replaced within 1.9 s when its host, the $role's, is killed (seed $seed)",
    async ({ role, seed }) => {
      const { cluster, processes, page } = await sending(role, seed);
      // The simulator lets some connections die silently. That is the case of a silent host, which is replaced after 3 s.
      cluster.conditions.fastReconnectUntilMs = Number.POSITIVE_INFINITY;
      for (const process of processes) process?.kill();
      const { afterMs } = await page();
      expect(afterMs).toBeLessThan(1900);
    },
  );

  test.each(CASES)(
    "is replaced three seconds after its host, the $role's, has fallen silent, also if an election comes between (seed $seed)",
    async ({ role, seed }) => {
      const { processes, page } = await sending(role, seed);
      for (const process of processes) process?.pause(60_000);
      const { afterMs } = await page();
      expect(afterMs).toBeGreaterThan(2700);
      expect(afterMs).toBeLessThan(3200);
    },
  );

  test.each(CASES)('stays when only its server, the $role, is killed (seed $seed)', async ({ role, seed }) => {
    const { server, takeoversIn, page, host } = await sending(role, seed);
    server?.kill();
    expect(await takeoversIn(6000)).toEqual([0, 0]);
    expect((await page()).sentBy).toEqual([host]);
  });

  test.each(CASES)('stays when only its server, the $role, hangs (seed $seed)', async ({ role, seed }) => {
    const { server, takeoversIn } = await sending(role, seed);
    server?.pause(60_000);
    expect(await takeoversIn(6000)).toEqual([0, 0]);
  });

  test.each(CASES)(
    'stays when only its server, the $role, is killed while messages take up to 100 ms (seed $seed)',
    async ({ role, seed }) => {
      const { cluster, server, takeoversIn } = await sending(role, seed);
      cluster.conditions.degrade({ slow: 1, slowMs: 100 });
      server?.kill();
      expect(await takeoversIn(6000)).toEqual([0, 0]);
    },
  );

  test.each(CASES)(
    'stays when it survives its server, the $role, and its balancer (seed $seed)',
    async ({ role, seed }) => {
      const { processes, takeoversIn } = await sending(role, seed);
      for (const process of processes.slice(0, 2)) process?.kill();
      expect(await takeoversIn(6000)).toEqual([0, 0]);
    },
  );

  test('stays when its host pauses for two seconds, which causes an election', async () => {
    const { cluster, host, processes, takeoversIn } = await sending('leader');
    for (const process of processes) process?.pause(2000);
    expect(await takeoversIn(6000)).toEqual([0, 0]);
    expect(cluster.leader?.id).not.toBe(host);
  });

  test('does not take its channels back when it returns after it was replaced', async () => {
    const { processes, takeoversIn } = await sending('leader');
    for (const process of processes) process?.pause(5000);
    expect(await takeoversIn(30_000)).toEqual([1, 1]);
  });
});
