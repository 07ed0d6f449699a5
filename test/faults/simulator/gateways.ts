/** Gateways in the virtual cluster: the real multiplexer, and clients that reach it as browsers do, over a reliable connection. */
import type { BalancerConnection, OnFrames, SharedConnection } from '../../../src/client/session/balancers';
import { Multiplexer } from '../../../src/gateway/multiplexer/multiplexer';
import { type Random, randomInt } from '../../../src/lib/prng';
import type { OnConnectionChange } from '../../../src/protocol/transport/transport';
import { decodeToClient } from '../../../src/protocol/wire/frames';
import { person } from '../../support/people';
import type { VirtualCluster } from './cluster';
import { GATEWAY } from './config';
import { pick } from './fault-context';
import { Host, type VirtualProcess } from './process';

/** The time that a frame takes between a client and its gateway. It is constant, so frames keep their order. */
const TRAVEL_MS = 1;
const RECONNECT_MS = { min: 20, max: 300 };

export class VirtualGateway {
  readonly process: VirtualProcess;
  readonly multiplexer: Multiplexer;
  /** For each client, the function that breaks its connection. */
  readonly links = new Set<() => void>();

  constructor(cluster: VirtualCluster, name: string, signer = person(GATEWAY)) {
    const { balancers, limits, cluster: clusterName } = cluster.config;
    const machine = cluster.process(new Host(name));
    const where = { endpoints: balancers.map(({ clients }) => clients), cluster: clusterName };
    const options = { ...where, transport: cluster.transportOf(machine), machine, limits: limits.client, signer };
    this.process = machine;
    this.multiplexer = new Multiplexer({ ...options, log: cluster.logOf(name) }, limits.balancer);
    machine.whenKilled(() => {
      for (const breakLink of this.links) breakLink();
    });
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
      // A gateway may take long to notice that a client is gone.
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
  const { process, links } = cluster.gateways[at] as VirtualGateway;
  const { name } = process.host;
  const [dice, forMs] = [random.next(), 3000 * random.next() ** 2];
  if (dice < 0.15) {
    process.kill();
    cluster.gateways[at] = new VirtualGateway(cluster, name);
    return `${name} is killed, and starts again`;
  }
  if (dice < 0.3) {
    process.pause(forMs);
    return `${name} is paused`;
  }
  if (dice < 0.6) {
    for (const { host } of cluster.balancers) cluster.conditions.cut(host.name, name, cluster.nowMs + forMs);
    // These reach the gateway in a replay, in which each side of a conversation must get its own view.
    for (const member of cluster.members) member.process.guard(() => member.direct())();
    return `${name} hears no balancer`;
  }
  pick([...links], random.next())?.();
  return `${name} loses a client`;
}
