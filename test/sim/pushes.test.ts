/** Real senders of pushes on the simulator's cluster and under its faults, while gateways are killed and push services fail. */
import type { Command } from '../../src/chat/commands';
import { MAX_SUBSCRIPTIONS_OF_ONE } from '../../src/chat/features/push';
import { ChatSession } from '../../src/client/session/chat-session';
import { Client, type ConnectOptions } from '../../src/client/session/client';
import { type Deliver, PushSender } from '../../src/gateway/push/sender';
import { webMessage } from '../../src/gateway/push/web-message';
import { createLogger } from '../../src/lib/log';
import { subscribing, VAPID } from '../chat/subscribing';
import { person, personKey } from '../people';
import { VirtualCluster } from './cluster';
import { FAULT_KINDS, planOf, streamOf } from './plan';
import { Host, type VirtualProcess } from './process';
import { Trace } from './trace';
import { Trouble } from './trouble';

const [GATEWAY, WRITER, FIRST_READER] = [9200, 9201, 9202];
/** The service of the first one never answers. */
const READERS = ['stuck', 'ann', 'bob', 'cy'];
/** No more than a subscription keeps of one room. */
const MESSAGES = 8;
const SEEDS = Array.from({ length: Number(process.env.PUSH_SEEDS ?? 3) }, (_, at) => at + 1);

class Run {
  readonly cluster: VirtualCluster;
  /** What the services have taken. */
  readonly pushed: string[] = [];
  /** How many pushes went to services that never answer. */
  stuck = 0;
  private readonly random;
  private readonly gateways: VirtualProcess[] = [];

  constructor(
    seed: number,
    readonly plan = planOf(seed, { servers: 3, kinds: FAULT_KINDS.filter((_, at) => (at + seed) % 3 === 0) }),
  ) {
    this.cluster = new VirtualCluster({ ...plan, clients: 0 }, new Trace(false));
    const { config } = this.cluster;
    this.cluster.config = { ...config, access: { ...config.access, gatewayKey: personKey(GATEWAY) } };
    this.random = streamOf(seed, 46);
    this.cluster.start();
  }

  private client(
    machine: VirtualProcess,
    number: number,
    more: Partial<ConnectOptions> & Pick<ConnectOptions, 'onEvent'>,
  ) {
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

  /** Kills the gateway in this place, and starts another one. */
  startGateway(place: number): void {
    this.gateways[place]?.kill();
    const machine = this.cluster.process(new Host(`gateway-${place}`));
    this.gateways[place] = machine;
    const deliver: Deliver = ({ nick }, payload) =>
      new Promise((resolve) => {
        if (nick === 'stuck') return void this.stuck++;
        const result = this.random.next() < 0.8 ? 'taken' : 'failed';
        machine.timers.after(300 * this.random.next(), () => {
          if (result === 'taken') this.pushed.push(JSON.parse(payload).body);
          machine.timers.after(100 * this.random.next(), () => resolve({ result, why: '' }));
        });
      });
    const log = createLogger('gateway', 'error', () => {});
    const connect = (hooks: Pick<ConnectOptions, 'onEvent'>) =>
      this.client(machine, GATEWAY, { ...hooks, visit: 'reading' });
    new PushSender({ connect, gatewayKey: '', vapid: VAPID, write: webMessage, deliver, machine, log });
  }

  /** Goes on until it is so, or for that long. */
  async until(isSo: () => boolean, ms = 120_000): Promise<void> {
    const { agenda } = this.cluster;
    for (const endMs = agenda.nowMs + ms; !isSo() && agenda.nextMs <= endMs; ) {
      agenda.step();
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

test.each(SEEDS)('no push is missed, and one service that hangs holds up no other: seed %d', async (seed) => {
  const run = new Run(seed);
  const { cluster, plan, pushed } = run;
  for (const place of [0, 1]) run.startGateway(place);
  const writer = run.enter('writer', WRITER);
  while ((await run.settled(writer.query('push')))?.length === 0);
  for (const [at, nick] of READERS.entries()) {
    const reader = run.enter(nick, FIRST_READER + at);
    expect(await run.settled(reader.post(subscribing(nick, { form: 'web' })))).toMatchObject({ type: 'ack' });
    void reader.close();
  }
  const trouble = new Trouble(cluster);
  for (const fault of plan.faults) trouble.plan({ ...fault, atMs: cluster.nowMs + fault.atMs });
  const wanted: string[] = [];
  for (let index = 0; index < MESSAGES; index += 1) {
    for (const nick of READERS) {
      const text = `line ${index} for ${nick}`;
      void writer.post({ type: 'direct', nick, text, kind: 'message' });
      if (nick !== 'stuck') wanted.push(text);
    }
    await run.until(() => false, 30 * index);
    if (index % 3 === 2) run.startGateway(index % 2);
    await run.until(() => false, plan.durationMs / MESSAGES);
  }
  trouble.repair();
  await run.until(() => new Set(pushed).size === wanted.length);
  for (const index of cluster.indexes.values()) index.close();
  expect([...new Set(pushed)].sort()).toEqual(wanted.sort());
});

test('a crowd gets its pushes, while one member subscribes again and again at services that hang', async () => {
  const run = new Run(1, planOf(1, { servers: 3, kinds: [] }));
  run.startGateway(0);
  const writer = run.enter('writer', WRITER);
  while ((await run.settled(writer.query('push')))?.length === 0);
  const all = (name: string) => Array.from({ length: MAX_SUBSCRIPTIONS_OF_ONE }, (_, at) => subscribing(name + at));
  const does = (session: ChatSession, commands: readonly Command[]) =>
    run.settled(Promise.all(commands.map((one) => session.post(one))));
  const greedy = run.enter('stuck', FIRST_READER);
  for (let turn = 0; turn < 3; turn += 1) {
    await does(greedy, all(`turn-${turn}-`));
    await does(writer, [{ type: 'direct', nick: 'stuck', text: 'hello', kind: 'message' }]);
    await run.until(() => false, 1000);
  }
  const nicks = Array.from({ length: Number(process.env.PUSH_CROWD ?? 8) }, (_, at) => `reader-${at.toString(3)}`);
  const join: Command = { type: 'join', room: 'lobby' };
  for (const [at, nick] of nicks.entries()) {
    const reader = run.enter(nick, FIRST_READER + 1 + at);
    await does(reader, [join, { type: 'level', room: 'lobby', level: 'all' }, ...all(nick)]);
    void reader.close();
  }
  await does(writer, [join, { type: 'say', room: 'lobby', text: 'to all', kind: 'message' }]);
  const wanted = nicks.length * MAX_SUBSCRIPTIONS_OF_ONE;
  await run.until(() => run.pushed.length === wanted);
  for (const index of run.cluster.indexes.values()) index.close();
  expect([run.pushed.length, run.stuck]).toEqual([wanted, MAX_SUBSCRIPTIONS_OF_ONE]);
});
