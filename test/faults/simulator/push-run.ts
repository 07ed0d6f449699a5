/** A simulated cluster with real clients and real push senders. A fifth of all pushes fail, and have to be retried. */
import { ChatSession } from '../../../src/client/session/chat-session';
import { Client, type ConnectOptions } from '../../../src/client/session/client';
import type { Limits } from '../../../src/config/limits';
import type { OidcConfig } from '../../../src/config/schema';
import { webMessage } from '../../../src/gateway/channels/web-push/web-message';
import { type Deliver, webPushChannel } from '../../../src/gateway/channels/web-push/web-push';
import { OutboxSender } from '../../../src/gateway/outbox/sender';
import { createLogger } from '../../../src/lib/log';
import { person } from '../../support/people';
import { VAPID } from '../../unit/chat/subscribing';
import { RULES } from '../../unit/chat/vouching';
import { VirtualCluster } from './cluster';
import { GATEWAY } from './config';
import { FAULT_KINDS, planOf, streamOf } from './plan';
import { Host, type VirtualProcess } from './process';
import { Trace } from './trace';

export class PushRun {
  readonly trace = new Trace(false);
  readonly cluster: VirtualCluster;
  /** The pushes that the push services have accepted. */
  readonly pushed: string[] = [];
  /** How many pushes went to services that never answer. */
  stuck = 0;
  private readonly random;
  private readonly gateways: VirtualProcess[] = [];

  constructor(
    seed: number,
    readonly plan = planOf(seed, { servers: 3, kinds: FAULT_KINDS.filter((_, at) => (at + seed) % 3 === 0) }),
    limits?: Limits,
    gateways = 0,
  ) {
    this.cluster = new VirtualCluster({ ...plan, clients: 0, gateways }, this.trace);
    const config = { ...this.cluster.config, ...(limits && { limits }) };
    const signIn = { oidc: {} as OidcConfig, rules: { ...RULES, checkIntervalMs: 1000 } };
    this.cluster.config = { ...config, signIn };
    this.random = streamOf(seed, 46);
    this.cluster.start();
  }

  client(machine: VirtualProcess, number: number, more: Partial<ConnectOptions> & Pick<ConnectOptions, 'onEvent'>) {
    const { config } = this.cluster;
    const where = { endpoints: config.balancers.map(({ clients }) => clients), cluster: config.cluster };
    const who = { nick: machine.host.name, signer: person(number), device: 'test', history: 0 };
    const transport = this.cluster.transportOf(machine);
    return new Client({ ...where, ...who, limits: config.limits.client, transport, machine, ...more });
  }

  enter(nick: string, number: number): ChatSession {
    const machine = this.cluster.process(new Host(nick));
    return new ChatSession((hooks) => this.client(machine, number, hooks), { onEvent: () => {} });
  }

  /** Starts gateway number `place`, which runs only a push sender. If a gateway with that number is running, it is killed first. */
  startGateway(place: number): void {
    this.gateways[place]?.kill();
    const machine = this.cluster.process(new Host(`gateway-${place}`));
    this.gateways[place] = machine;
    const deliver: Deliver = ({ nick }, payload) =>
      new Promise((resolve) => {
        if (nick === 'stuck') return void this.stuck++;
        const result = this.random.next() < 0.8 ? 'accepted' : 'retry';
        machine.timers.after(300 * this.random.next(), () => {
          if (result === 'accepted') this.pushed.push(JSON.parse(payload).body);
          machine.timers.after(100 * this.random.next(), () => resolve({ result, detail: '' }));
        });
      });
    const log = createLogger('gateway', 'error', () => {});
    const connect = (hooks: Pick<ConnectOptions, 'onEvent'>) =>
      this.client(machine, GATEWAY, { ...hooks, visit: 'reading' });
    new OutboxSender({
      connect,
      vapid: VAPID,
      channels: { 'web-push': webPushChannel(webMessage, deliver) },
      derive: () => new Uint8Array(32),
      chatUrl: () => 'https://chat.example/',
      pageLinkOf: () => 'ack',
      machine,
      log,
    });
  }

  /** Runs the cluster until the condition holds, or for at most `ms`. */
  async until(condition: () => boolean, ms = 120_000): Promise<void> {
    const { scheduler } = this.cluster;
    for (const endMs = scheduler.nowMs + ms; !condition() && scheduler.nextMs <= endMs;) {
      scheduler.step();
      await new Promise(process.nextTick);
      if (this.cluster.violation) throw this.cluster.violation;
    }
  }

  async settled<Result>(promise: Promise<Result>): Promise<Result | undefined> {
    let result: Result | undefined;
    void promise.then((value) => {
      result = value;
    });
    await this.until(() => result !== undefined);
    return result;
  }
}
