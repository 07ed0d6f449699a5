/** Gateways in the virtual cluster: the real multiplexer, and clients that reach it as browsers do, over a reliable connection. */
import type { BalancerConnection, OnFrames, SharedConnection } from '../../../src/client/session/balancers';
import type { BalancerConfig } from '../../../src/config/schema';
import type { Home } from '../../../src/gateway/multiplexer/homing';
import { Multiplexer } from '../../../src/gateway/multiplexer/multiplexer';
import { type Random, randomInt } from '../../../src/lib/prng';
import type { OnConnectionChange } from '../../../src/protocol/transport/transport';
import { decodeToClient } from '../../../src/protocol/wire/frames';
import { person } from '../../support/people';
import type { VirtualCluster } from './cluster';
import { GATEWAY } from './config';
import { pick } from './fault-context';
import { Host, type VirtualProcess } from './process';
import { Violation } from './trace';

/** The time that a frame takes between a client and its gateway. It is constant, so frames keep their order. */
const TRAVEL_MS = 1;
const RECONNECT_MS = { min: 20, max: 300 };
/**
 * A gateway's "home" is the server and the balancer on its own host. After a gateway has failed over to another host, its home must be
 * healthy for this long before the gateway switches back for the first time (ADR 77).
 */
const PROBATION_MS = 3000;
/** How long a gateway may take to switch back to its own host's server, counted from the end of the waiting time `PROBATION_MS`. */
const RETURN_MS = 30_000;
/** How long `checkReturns` disables a gateway's own server or balancer. This is long enough for the gateway to fail over. */
const HOME_FAULT_MS = { min: 3000, max: 5000 };

type Until = (condition: () => boolean, atMs: number) => Promise<void>;

export class VirtualGateway {
  readonly process: VirtualProcess;
  readonly multiplexer: Multiplexer;
  /** For each client, the function that breaks its connection. */
  readonly links = new Set<() => void>();

  /** The times at which the gateway switched back to the server and balancer on its own host. */
  readonly returnsMs: number[] = [];

  constructor(
    private readonly cluster: VirtualCluster,
    name: string,
    signer = person(GATEWAY),
    readonly home?: Home,
  ) {
    const { balancers, limits, cluster: clusterName } = cluster.config;
    const machine = cluster.process(new Host(name));
    const where = { endpoints: balancers.map(({ clients }) => clients), cluster: clusterName };
    const options = { ...where, transport: cluster.transportOf(machine), machine, limits: limits.client, signer };
    this.process = machine;
    const log = cluster.logOf(name);
    const info = (text: string) => {
      log.info(text);
      if (text.startsWith('returning')) this.onReturn();
    };
    this.multiplexer = new Multiplexer({ ...options, home, log: { ...log, info } }, limits.balancer);
    machine.whenKilled(() => {
      for (const breakLink of this.links) breakLink();
    });
  }

  /** Whether the gateway uses the server on its own host, and is connected only to that host's balancer. */
  get isHome(): boolean {
    const [one, another] = [...this.cluster.network.connections].filter(({ process }) => process === this.process);
    return !another && one?.address === this.home?.endpoint && !!this.home?.servers.includes(this.server);
  }

  get server(): number {
    return this.multiplexer.upstream.server;
  }

  /**
   * How long the gateway's own server and balancer must be healthy before it may switch back to them. The gateway doubles this time with
   * each switch, and resets it only after a period that is longer than any simulation.
   */
  get probationMs(): number {
    return PROBATION_MS * 2 ** this.returnsMs.length;
  }

  private onReturn(): void {
    const { cluster, returnsMs, probationMs } = this;
    const afterMs = Math.round(cluster.nowMs - (returnsMs.at(-1) ?? 0));
    const text = `${this.process.host.name} returns again after ${afterMs} ms, instead of ${probationMs}`;
    if (afterMs < probationMs) cluster.violate(new Violation('stays', text));
    cluster.checks.paths.take(returnsMs.length === 0 ? 'a gateway returned home' : 'a gateway returned home again');
    returnsMs.push(cluster.nowMs);
  }
}

/** Assigns a gateway the server and the balancer that it treats as local. The simulated links to them can still fail like any others. */
export function homeOf({ config: { balancers, founders } }: VirtualCluster, id: number): Home {
  const { clients } = balancers[(id - 1) % balancers.length] as BalancerConfig;
  return { endpoint: clients, servers: [1 + ((id - 1) % founders.length)] };
}

/**
 * Checks that every gateway switches back to the server and balancer on its own host. Then makes those fail twice for one gateway, and
 * checks that it does not switch back before they have been healthy for the required time (`probationMs`).
 */
export async function checkReturns(cluster: VirtualCluster, random: Random, until: Until): Promise<void> {
  const serverOf = ({ home }: VirtualGateway) => cluster.servers.find(({ id }) => home?.servers.includes(id));
  const comeHome = async (gateway: VirtualGateway, fromMs: number) => {
    const endMs = fromMs + gateway.probationMs + RETURN_MS;
    await until(() => cluster.nowMs >= fromMs && gateway.isHome, endMs);
    if (cluster.violation || gateway.isHome) return;
    cluster.violate(new Violation('returns', `${gateway.process.host.name} stays away, at server ${gateway.server}`));
  };
  const gateways = cluster.gateways.filter(serverOf);
  for (const gateway of gateways) await comeHome(gateway, cluster.nowMs);
  const gateway = pick(gateways, random.next());
  const balancer = cluster.balancers.find(({ self }) => self.clients === gateway?.home?.endpoint);
  if (!gateway || !balancer) return;
  for (let failures = 0; failures < 2 && gateway.returnsMs.length < 2 && !cluster.violation; failures += 1) {
    const { probationMs, returnsMs, process } = gateway;
    const returns = returnsMs.length;
    const forMs = randomInt(random, HOME_FAULT_MS.min, HOME_FAULT_MS.max);
    const healedMs = cluster.nowMs + forMs;
    cluster.note('fault', `the home of ${process.host.name} fails for ${forMs} ms`);
    if (random.next() < 0.5) balancer.process?.pause(forMs);
    else cluster.conditions.cut(serverOf(gateway)?.host.name ?? '', balancer.host.name, healedMs);
    await comeHome(gateway, healedMs);
    const afterMs = Math.round((returnsMs[returns] ?? Number.POSITIVE_INFINITY) - healedMs);
    const text = `${process.host.name} returns after ${afterMs} ms of health, instead of ${probationMs}`;
    if (afterMs < probationMs) cluster.violate(new Violation('stays', text));
  }
}

/** Connects a client to a random gateway, and to another one whenever that connection breaks. */
export class GatewayLink implements SharedConnection {
  private current: { readonly gateway: VirtualGateway; readonly channel: BalancerConnection } | undefined;

  constructor(
    private readonly cluster: VirtualCluster,
    private readonly client: VirtualProcess,
    private readonly random: Random,
  ) {}

  open(onFrames: OnFrames, onConnectionChange: OnConnectionChange): BalancerConnection {
    const close = () => this.atGateway((channel) => channel.close());
    this.client.whenKilled(close);
    this.dial(onFrames, onConnectionChange);
    return { send: (frames) => this.atGateway((channel) => channel.send(frames)), close };
  }

  private atGateway(act: (channel: BalancerConnection) => void): void {
    const { current } = this;
    current?.gateway.process.timers.after(TRAVEL_MS, () => act(current.channel));
  }

  private dial(onFrames: OnFrames, onConnectionChange: OnConnectionChange): void {
    const { cluster, client, random } = this;
    const gateway = pick(cluster.gateways, random.next()) as VirtualGateway;
    const atClient = (act: () => void) =>
      client.timers.after(TRAVEL_MS, () => this.current?.channel === channel && act());
    let busy: Promise<void> | undefined;
    const channel = gateway.multiplexer.open(
      (frames) => {
        if (decodeToClient(frames[0] as Uint8Array)?.type === 'moved')
          cluster.checks.paths.take('a session moved with its gateway');
        atClient(() => {
          busy = onFrames(frames);
        });
        return busy;
      },
      (state) => atClient(() => onConnectionChange(state)),
    );
    const breakLink = () => {
      gateway.links.delete(breakLink);
      // Half of the time, do not tell the gateway of the disconnection, as a real one may take long to notice that a client is gone.
      if (random.next() < 0.5) this.atGateway(() => channel.close());
      this.current = undefined;
      client.timers.soon(() => onConnectionChange('down'));
      const pauseMs = randomInt(random, RECONNECT_MS.min, RECONNECT_MS.max);
      client.timers.after(pauseMs, () => this.dial(onFrames, onConnectionChange));
    };
    this.current = { gateway, channel };
    gateway.links.add(breakLink);
  }
}

/** Restarts, pauses or cuts off a gateway, or disconnects one of its clients. @returns a description of the fault */
export function disturbGateway(cluster: VirtualCluster, random: Random): string {
  const at = randomInt(random, 0, cluster.gateways.length);
  const { process, links, home } = cluster.gateways[at] as VirtualGateway;
  const { name } = process.host;
  const dice = random.next();
  const forMs = 3000 * random.next() ** 2;
  if (dice < 0.15) {
    process.kill();
    cluster.gateways[at] = new VirtualGateway(cluster, name, undefined, home);
    return `${name} is killed, and starts again`;
  }
  if (dice < 0.3) {
    process.pause(forMs);
    return `${name} is paused`;
  }
  if (dice < 0.6) {
    for (const { host } of cluster.balancers) cluster.conditions.cut(host.name, name, cluster.nowMs + forMs);
    // Send direct messages while the gateway is cut off. It later receives all missed events in one batch, and must show each message to
    // both the sender and the recipient, in a conversation that is named after the other person.
    for (const member of cluster.members) member.process.guard(() => member.direct())();
    return `${name} hears no balancer`;
  }
  pick([...links], random.next())?.();
  return `${name} loses a client`;
}
