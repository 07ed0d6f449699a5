/** A gateway's shared connection against the real balancer core, with one scripted server. */
import fc from 'fast-check';
import { Balancer } from '../../src/balancer/core';
import type { BalancerEffect } from '../../src/balancer/effects';
import { defaultLimits } from '../../src/config/limits';
import { GatewayConnection } from '../../src/gateway/shared-connection';
import { thisMachine } from '../../src/lib/machine';
import type { Frames, OnConnectionChange } from '../../src/protocol/transport/transport';
import { decodeBundle, encodeBundle } from '../../src/protocol/wire/bundles';
import {
  decodeClient,
  decodeToClient,
  encodeClient,
  encodeToClient,
  PROTOCOL_VERSION,
} from '../../src/protocol/wire/frames';
import { ADDRESSES, LIMITS, NOTHING } from '../balancer/world';

const HELLO = [encodeClient({ type: 'hello', version: PROTOCOL_VERSION, cluster: '', previous: 0 }), NOTHING];

class Scene {
  /** The server's assignments, each with the number of its last payload. */
  readonly assigned = new Map<number, number>();
  /** The bytes of each message that has crossed the connection. */
  readonly crossed: number[] = [];
  /** For each of the next messages, in either direction: whether it gets lost. */
  losses: boolean[] = [];
  isGatewayStopped = false;
  private nowMs = 0;
  private agenda: (() => void)[] = [];
  private unread: Frames[] = [];
  private beat = () => {};
  private toGateway: (frames: Frames) => unknown = () => {};
  readonly balancer: Balancer;
  readonly connection: GatewayConnection;

  constructor(limits = LIMITS) {
    let token = 0;
    const options = { cluster: 'test', serverIds: [1], hasSiblings: false, instance: '0'.repeat(16), pid: 1, limits };
    this.balancer = new Balancer({ ...options, addresses: ADDRESSES, newToken: () => ++token }, 0);
    const connectDealer = (
      _: string,
      onFrames: (frames: Frames) => unknown,
      onConnectionChange: OnConnectionChange,
    ) => {
      this.toGateway = onFrames;
      this.agenda.push(() => onConnectionChange('up'));
      return { send: (frames: Frames) => this.cross(frames, () => this.toBalancer(frames)), close: () => {} };
    };
    const every = (_: number, act: () => void) => {
      this.beat = act;
      return () => {};
    };
    const timers = { ...thisMachine.timers, every, soon: (act: () => void) => void this.agenda.push(act) };
    const where = { endpoints: [''], cluster: 'test', transport: { connectDealer, keyAt: () => '' } };
    this.connection = new GatewayConnection({
      ...where,
      machine: { ...thisMachine, timers },
      limits: defaultLimits().client,
    });
    this.pass(1);
  }

  /** A fake client that says hello whenever a real session would. */
  client(ready: () => Promise<void> | undefined = () => undefined) {
    const client = {
      assignment: 0,
      hellos: 0,
      numbers: [] as number[],
      close: () => dealer.close(),
      stall: () => dealer.onStall?.(),
    };
    const hello = () => {
      client.hellos += 1;
      dealer.send(HELLO);
    };
    const dealer = this.connection.open(
      ([route = NOTHING]) => {
        const frame = decodeToClient(route);
        if (frame?.type === 'assigned') client.assignment = frame.assignment;
        if (frame?.type !== 'data') return undefined;
        client.numbers.push(frame.number);
        return ready();
      },
      (state) => {
        client.assignment = 0;
        if (state === 'up') hello();
      },
    );
    this.drain();
    return client;
  }

  /** The server sends the same to all its clients. */
  deliver(bytes: number): void {
    const to = Array.from(this.assigned, ([assignment, last]) => ({ assignment, number: last + 1 }));
    for (const { assignment, number } of to) this.assigned.set(assignment, number);
    this.perform(this.balancer.onServer('server', { type: 'data', to }, new Uint8Array(bytes), this.nowMs));
    this.drain();
  }

  pass(seconds: number): void {
    const beat = {
      type: 'beat',
      version: PROTOCOL_VERSION,
      cluster: 'test',
      server: 1,
      instance: '1'.repeat(16),
    } as const;
    const serves = { serving: true, leads: true, majority: true, established: true, clients: 0 };
    for (let quarter = 1; quarter <= 4 * seconds; quarter += 1) {
      this.nowMs += 250;
      this.perform(this.balancer.onServer('server', { ...beat, ...serves }, NOTHING, this.nowMs));
      this.perform(this.balancer.tick(this.nowMs));
      if (quarter % 4 === 0 && !this.isGatewayStopped) this.beat();
      this.drain();
    }
  }

  private drain(): void {
    if (!this.isGatewayStopped) for (const frames of this.unread.splice(0)) this.toGateway(frames);
    for (let act = this.agenda.shift(); act; act = this.agenda.shift()) act();
  }

  private cross(frames: Frames, arrive: () => void): void {
    this.crossed.push(frames.reduce((bytes, { length }) => bytes + length, 0));
    if (!this.losses.shift()) this.agenda.push(arrive);
  }

  private toBalancer(frames: Frames): void {
    const { balancer, nowMs } = this;
    const bundle = decodeBundle(frames);
    const frame = decodeClient(frames[0] as Uint8Array);
    this.perform(
      bundle ? balancer.onBundle('gateway', bundle, nowMs) : balancer.onClient('gateway', frame, NOTHING, nowMs),
    );
  }

  private perform(effects: readonly BalancerEffect[]): void {
    const send = (frames: Frames) =>
      this.cross(frames, () => (this.isGatewayStopped ? this.unread.push(frames) : this.toGateway(frames)));
    for (const effect of [...effects, ...this.balancer.flush()]) {
      if (effect.type === 'toConnection') send(encodeBundle(effect.bundle));
      if (effect.type === 'toClient') send([encodeToClient(effect.frame), NOTHING]);
      if (effect.type === 'toServer' && effect.frame.type === 'assign') this.assigned.set(effect.frame.assignment, 0);
      if (effect.type === 'toServer' && effect.frame.type === 'gone') this.assigned.delete(effect.frame.assignment);
    }
  }
}

function crowd(scene: Scene, length: number) {
  return Array.from({ length }, () => scene.client());
}

test("a broadcast crosses a gateway's connection once, and an idle one carries only heartbeats and status", () => {
  const scene = new Scene();
  const clients = crowd(scene, 50);
  scene.crossed.length = 0;
  scene.deliver(5000);
  expect(scene.crossed.reduce((sum, bytes) => sum + bytes)).toBeLessThan(6000);
  scene.pass(1);
  scene.crossed.length = 0;
  scene.pass(20);
  expect(scene.crossed.filter((bytes) => bytes === 9)).toHaveLength(40);
  expect(scene.crossed.length).toBeLessThan(85);
  for (const client of clients) expect(client).toMatchObject({ hellos: 1, numbers: [1] });
  expect(scene.assigned.size).toBe(50);
});

test('despite any frame losses, the server ends up with exactly the clients that are still open', () => {
  const step = fc.oneof(fc.constantFrom('open', 'close', 'deliver', 'second', 'stop'), fc.array(fc.boolean()));
  const property = fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
    const scene = new Scene();
    const clients = crowd(scene, 2);
    for (const one of steps) {
      if (one === 'open') clients.push(scene.client());
      else if (one === 'close') clients.shift()?.close();
      else if (one === 'deliver') scene.deliver(6000);
      else if (one === 'second') scene.pass(1);
      else if (one === 'stop') {
        scene.isGatewayStopped = true;
        scene.pass(11);
        expect(scene.assigned.size).toBe(0);
        scene.isGatewayStopped = false;
      } else scene.losses = [...one];
    }
    scene.pass(30);
    expect(new Set(scene.assigned.keys())).toEqual(new Set(clients.map(({ assignment }) => assignment)));
  });
  fc.assert(property);
});

test('clients lose their server while the balancer is silent, and are reassigned when it returns', () => {
  const scene = new Scene();
  const client = scene.client();
  scene.losses = Array(10).fill(true);
  scene.pass(4);
  expect(client.assignment).toBe(0);
  scene.pass(2);
  expect([...scene.assigned.keys()]).toEqual([client.assignment]);
});

test('a client that does not read delays no other, and loses its oldest queued payloads', async () => {
  const scene = new Scene();
  let readOn = () => {};
  const stuck = new Promise<void>((resolve) => {
    readOn = resolve;
  });
  const [slow, quick] = [scene.client(() => stuck), scene.client()];
  for (let count = 0; count < 30; count += 1) scene.deliver(50_000);
  expect([slow.numbers, quick.numbers.length]).toEqual([[1], 30]);
  readOn();
  await new Promise(setImmediate);
  expect(slow.numbers).toEqual([1, ...quick.numbers.slice(10)]);
});

test('a gateway that does not read is sent a bounded amount, and its clients are assigned again when it does', () => {
  const scene = new Scene();
  const clients = crowd(scene, 20);
  scene.isGatewayStopped = true;
  for (let count = 0; count < 100; count += 1) scene.deliver(50_000);
  expect(scene.crossed.reduce((sum, bytes) => sum + bytes)).toBeLessThan(9 * LIMITS.clientQueueBytes);
  expect(scene.assigned.size).toBe(0);
  scene.isGatewayStopped = false;
  scene.pass(3);
  expect([...scene.assigned.keys()]).toEqual(clients.map(({ assignment }) => assignment));
});

test('a connection that timed out with a large unread backlog recovers, with all its clients', () => {
  const scene = new Scene({ ...LIMITS, checkBytes: 1000 });
  crowd(scene, 20);
  scene.isGatewayStopped = true;
  for (let count = 0; count < 300; count += 1) scene.deliver(2000);
  scene.pass(11);
  scene.isGatewayStopped = false;
  scene.pass(5);
  expect(scene.assigned.size).toBe(20);
});

test('a connection that sends too many frames on unused channels is closed', () => {
  const scene = new Scene();
  const client = scene.client();
  const parcels = Array(LIMITS.framesAtOnce + 4 * LIMITS.clients + 1).fill({
    routes: [{ channel: 9, route: NOTHING }],
    payload: NOTHING,
  });
  const effects = scene.balancer.onBundle('gateway', { connectionId: 1, number: 3, parcels }, 1000);
  expect(effects).toMatchObject([{ frame: { type: 'gone', assignment: client.assignment, hasLeft: false } }]);
});

test("the balancer's client limit also applies to the clients of a shared connection", () => {
  const scene = new Scene();
  crowd(scene, LIMITS.clients + 1);
  expect(scene.assigned.size).toBe(LIMITS.clients);
});

test('a stalled client makes the gateway report "not ready" only if nothing was delivered recently', () => {
  const scene = new Scene();
  const client = scene.client();
  scene.pass(5);
  scene.deliver(1);
  client.stall();
  expect(scene.connection.problem).toBe('');
  scene.pass(4);
  client.stall();
  expect(scene.connection.problem).toBe('nothing is confirmed');
  scene.deliver(1);
  expect(scene.connection.problem).toBe('');
});
