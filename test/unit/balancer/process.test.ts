/** Tests the balancer on real sockets. Silence timeouts are disabled, so it detects failures only by closed connections. */

import { type RunningBalancer, runBalancer } from '../../../src/balancer/process';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { defaultLimits } from '../../../src/config/limits';
import type { ClusterConfig } from '../../../src/config/schema';
import { createLogger } from '../../../src/lib/log';
import { thisMachine } from '../../../src/lib/machine';
import type { TransportLimits } from '../../../src/protocol/transport/limits';
import type { Dealer, Frames, Transport } from '../../../src/protocol/transport/transport';
import { unbundled } from '../../../src/protocol/wire/bundles';
import {
  type Addressee,
  type Assignment,
  type ClientFrame,
  decodeToClient,
  decodeToServer,
  encodeClient,
  encodeServer,
  PROTOCOL_VERSION,
  type ServerFrame,
  type ToClientFrame,
  type ToServerFrame,
} from '../../../src/protocol/wire/frames';
import { bytes, freeAddress, text, until } from '../../support/harness/until';
import { createTestTransport } from '../protocol/transport/limits';

const NEVER_MS = 600_000;
const BEAT_MS = 50;
const NOTHING = bytes('');

type Assigned = Extract<ToClientFrame, { readonly type: 'assigned' }>;

describe('the balancer on sockets', () => {
  const transports: Transport[] = [];
  const timers: NodeJS.Timeout[] = [];
  const running: RunningBalancer[] = [];
  const logs: string[] = [];
  let config: ClusterConfig;

  const createTransport = (limits: Partial<TransportLimits> = {}) => {
    const transport = createTestTransport(limits);
    transports.push(transport);
    return transport;
  };

  const startBalancer = async (transport = createTransport()) => {
    const log = createLogger('balancer', 'info', (line) => logs.push(line));
    const balancer = await runBalancer({ config, transport, machine: thisMachine, log });
    running.push(balancer);
    return balancer;
  };

  /** A fake server's connection to the balancer. It sends heartbeats, and records the frames that it receives. */
  class RawServer {
    readonly told: ToServerFrame[] = [];
    readonly payloads: string[] = [];
    readonly assigned = new Set<Assignment>();
    private readonly dealer: Dealer;
    private readonly timer: NodeJS.Timeout;
    private balancer = '';

    constructor(
      readonly id: number,
      readonly instance: string,
    ) {
      this.dealer = createTransport().connectDealer(
        config.balancers[0].servers,
        (all) => {
          for (const frames of unbundled(all)) this.onFrames(frames);
        },
        () => {},
      );
      this.timer = setInterval(() => this.beat(), BEAT_MS);
      timers.push(this.timer);
      this.beat();
    }

    get refused(): string | undefined {
      const last = this.told.at(-1);
      return last?.type === 'refused' ? last.reason : undefined;
    }

    get known(): boolean {
      return this.told.some(({ type }) => type === 'beat');
    }

    send(frame: ServerFrame, payload: Uint8Array = NOTHING): void {
      this.dealer.send([encodeServer(frame), payload]);
    }

    kill(): void {
      clearInterval(this.timer);
      this.dealer.close();
    }

    private beat(): void {
      const { id: server, instance } = this;
      const state = { serving: true, leads: false, majority: true, established: true, clients: this.assigned.size };
      this.send({ type: 'beat', version: PROTOCOL_VERSION, cluster: config.cluster, server, instance, ...state });
    }

    private onFrames([route, payload]: Frames): void {
      const frame = decodeToServer(route as Uint8Array) as ToServerFrame;
      this.told.push(frame);
      if (frame.type === 'data') this.payloads.push(`${frame.assignment} ${text(payload)}`);
      else if (frame.type === 'assign') this.assigned.add(frame.assignment);
      else if (frame.type === 'gone') this.assigned.delete(frame.assignment);
      else if (frame.type === 'beat' && frame.instance !== this.balancer) {
        if (this.balancer !== '') this.assigned.clear();
        this.balancer = frame.instance;
      }
    }
  }

  /** A fake client's connection. Each time it connects, it sends a hello that names its previous server. */
  class RawClient {
    readonly told: ToClientFrame[] = [];
    readonly payloads: string[] = [];
    assigned: Assigned | undefined;
    private readonly dealer: Dealer;
    /** While this is set, nothing is read. */
    private busy: Promise<void> | undefined;
    private goOn = () => {};

    constructor(limits: Partial<TransportLimits> = {}) {
      this.dealer = createTransport(limits).connectDealer(
        config.balancers[0].clients,
        (frames) => {
          this.onFrames(frames);
          return this.busy;
        },
        (state) => {
          if (state === 'up') this.hello();
        },
      );
    }

    get server(): number {
      return this.assigned?.server ?? 0;
    }

    send(frame: ClientFrame, payload: Uint8Array = NOTHING): void {
      this.dealer.send([encodeClient(frame), payload]);
    }

    stopReading(): void {
      this.busy = new Promise((resolve) => {
        this.goOn = resolve;
      });
    }

    readAgain(): void {
      this.busy = undefined;
      this.goOn();
    }

    kill(): void {
      this.dealer.close();
    }

    private hello(): void {
      this.send({ type: 'hello', version: PROTOCOL_VERSION, cluster: '', previous: this.server });
    }

    private onFrames([route, payload]: Frames): void {
      const frame = decodeToClient(route as Uint8Array) as ToClientFrame;
      this.told.push(frame);
      if (frame.type === 'assigned') this.assigned = frame;
      else if (frame.type === 'check') this.send({ type: 'ping', assignment: 0, token: frame.token });
      else if (frame.type === 'data') this.payloads.push(`${frame.number} ${text(payload)}`);
    }
  }

  const startServers = async () => {
    const servers = [1, 2, 3].map((id) => new RawServer(id, `${id}`.repeat(16)));
    await until('all are known', () => servers.every(({ known }) => known));
    return servers as [RawServer, RawServer, RawServer];
  };
  /** Connects clients one at a time, so that the test knows which server each one gets. */
  const joinMany = async (count: number) => {
    const clients: RawClient[] = [];
    for (let index = 0; index < count; index += 1) {
      const client = new RawClient();
      await until('it has a server', () => client.server !== 0);
      clients.push(client);
    }
    return clients;
  };
  const serversOf = (clients: readonly RawClient[]) => clients.map(({ server }) => server);

  beforeEach(async () => {
    const limits = defaultLimits();
    config = {
      file: 'none',
      cluster: 'test',
      servers: [1, 2, 3].map((id) => ({ id, pub: '', rep: '', dataDir: '' })),
      founders: [1, 2, 3],
      balancers: [{ id: 1, clients: await freeAddress(), servers: await freeAddress() }],
      storage: 'memory',
      maxBackupAgeHours: 0,
      scrubHours: 24,
      pagers: [],
      keys: '',
      access: OPEN_TO_ALL,
      limits: {
        ...limits,
        balancer: {
          ...limits.balancer,
          deadAfterMs: NEVER_MS,
          clientDeadAfterMs: NEVER_MS,
          drainAfterMs: NEVER_MS,
          clients: 100,
        },
      },
    };
    logs.length = 0;
  });

  afterEach(async () => {
    for (const timer of timers.splice(0)) clearInterval(timer);
    await Promise.all(running.splice(0).map((balancer) => balancer.close()));
    await Promise.all(transports.splice(0).map((transport) => transport.close()));
  });

  test('tells clients that connect during startup how many servers are up, and spreads them evenly once all are', async () => {
    await startBalancer();
    const early = new RawClient();
    await until('it waits', () => early.told.length > 0);
    expect(early.told[0]).toEqual({ type: 'wait', reason: 'starting', connected: 0, needed: 3 });
    await startServers();
    await until('it has a server', () => early.server !== 0);
    const clients = [early, ...(await joinMany(5))];
    expect(serversOf(clients)).toEqual([1, 2, 3, 1, 2, 3]);
  });

  test("answers a client that connected before the balancer's port for servers was open", async () => {
    const transport = createTransport();
    const bindRouter = transport.bindRouter.bind(transport);
    let heard = false;
    transport.bindRouter = async (address, handlers) => {
      if (address === config.balancers[0].servers) await until('the client was heard', () => heard);
      return bindRouter(address, {
        ...handlers,
        onMessage: (peer, frames) => {
          handlers.onMessage(peer, frames);
          heard = true;
        },
      });
    };
    const client = new RawClient();
    await startBalancer(transport);
    await until('it is answered', () => client.told.length > 0);
    expect(client.told[0]).toEqual({ type: 'wait', reason: 'starting', connected: 0, needed: 3 });
  });

  test('drops messages that do not have two frames or cannot be decoded, and logs that', async () => {
    await startBalancer();
    const answers: (ToClientFrame | undefined)[] = [];
    const stranger = createTransport().connectDealer(
      config.balancers[0].clients,
      ([route]) => void answers.push(decodeToClient(route as Uint8Array)),
      () => {},
    );
    const hello = encodeClient({ type: 'hello', version: PROTOCOL_VERSION, cluster: '', previous: 0 });
    for (const frames of [[hello], [hello, NOTHING, NOTHING], [bytes('junk'), NOTHING]]) stranger.send(frames);
    stranger.send([encodeClient({ type: 'info-request' }), NOTHING]);
    await until('the last one is answered', () => answers.length > 0);
    expect(answers).toMatchObject([{ type: 'info', info: { clients: 0 } }]);
    expect(logs.slice(1)).toEqual(['balancer warn: dropped an undecodable frame from a client\n']);
  });

  test("forwards a client's message to its server, and a server's message to all addressed clients", async () => {
    await startBalancer();
    const [one] = await startServers();
    const clients = (await joinMany(4)).filter(({ server }) => server === 1);
    const to: Addressee[] = clients.map(({ assigned }, index) => ({
      assignment: assigned?.assignment ?? 0,
      number: index + 7,
    }));
    clients[0]?.send({ type: 'data', assignment: to[0]?.assignment ?? 0 }, bytes('up'));
    await until('the server has it', () => one.payloads.length > 0);
    expect(one.payloads).toEqual([`${to[0]?.assignment} up`]);
    one.send({ type: 'data', to }, bytes('down'));
    await until('both have it', () => clients.every(({ payloads }) => payloads.length > 0));
    expect(clients.map(({ payloads }) => payloads)).toEqual([['7 down'], ['8 down']]);
  });

  test('moves the clients of a dead server at once, and assigns new clients to that server when it is back', async () => {
    await startBalancer();
    const [, two] = await startServers();
    const clients = await joinMany(6);
    two.kill();
    await until('they are moved', () => !serversOf(clients).includes(2));
    expect(serversOf(clients)).toEqual([1, 1, 3, 1, 3, 3]);
    expect(clients[1]?.assigned?.reason).toBe('lost');
    expect(logs).toContain('balancer warn: server 2 closed its connection\n');
    const back = new RawServer(2, 'b'.repeat(16));
    await until('it is back', () => back.known);
    expect(serversOf(await joinMany(3))).toEqual([2, 2, 2]);
  });

  test('refuses a server with an unknown ID or with the ID of a live server, but accepts a server that restarted quickly', async () => {
    await startBalancer();
    const [one, two] = await startServers();
    const unknown = new RawServer(9, '9'.repeat(16));
    const second = new RawServer(1, 'a'.repeat(16));
    await until('both are refused', () => unknown.refused !== undefined && second.refused !== undefined);
    expect([unknown.refused, second.refused]).toEqual(['unknown-server', 'duplicate-server']);
    expect(one.told.some(({ type }) => type === 'refused')).toBe(false);
    two.kill();
    const restarted = new RawServer(2, 'b'.repeat(16));
    await until('it is known', () => restarted.known);
    expect(restarted.told.some(({ type }) => type === 'refused')).toBe(false);
  });

  test('notices when the connection of a client closes, and tells its server', async () => {
    await startBalancer();
    const servers = await startServers();
    const [first, second, third] = await joinMany(3);
    second?.kill();
    await until('its server is told', () => servers[1].told.some(({ type }) => type === 'gone'));
    expect(servers[1].assigned.size).toBe(0);
    expect([servers[0].assigned, servers[2].assigned]).toEqual(
      [first, third].map((client) => new Set([client?.assigned?.assignment])),
    );
  });

  test('ends the assignment of a client that does not read, and gives it a new one when it does', async () => {
    await startBalancer(createTransport({ sendHighWaterMark: 5 }));
    const [one] = await startServers();
    const client = new RawClient({ receiveHighWaterMark: 1 });
    await until('it has a server', () => client.server === 1);
    const assignment = client.assigned?.assignment ?? 0;
    client.stopReading();
    const payload = Buffer.alloc(90_000);
    let number = 0;
    const filling = setInterval(() => {
      number += 1;
      one.send({ type: 'data', to: [{ assignment, number }] }, payload);
    }, 2);
    timers.push(filling);
    await until('it is void', () => one.told.some((frame) => frame.type === 'gone' && frame.assignment === assignment));
    clearInterval(filling);
    client.readAgain();
    await until('it has a fresh one', () => client.assigned?.assignment !== assignment);
    expect(client.assigned).toMatchObject({ server: 1, reason: 'lagged' });
  });

  test('keeps all clients on their previous servers when it restarts', async () => {
    const balancer = await startBalancer();
    const servers = await startServers();
    const clients = await joinMany(6);
    const assignments = clients.map(({ assigned }) => assigned?.assignment);
    await balancer.close();
    await startBalancer();
    await until('all have new assignments', () =>
      clients.every(({ assigned }, index) => assigned?.assignment !== assignments[index]),
    );
    expect(serversOf(clients)).toEqual([1, 2, 3, 1, 2, 3]);
    expect(clients.every(({ assigned }) => assigned?.reason === 'balancer-restarted')).toBe(true);
    const assignmentsOf = (id: number) =>
      clients.flatMap(({ assigned }) => (assigned?.server === id ? [assigned] : []));
    await until('each server has its clients, and no others', () =>
      servers.every(({ id, assigned }) => {
        const theirs = assignmentsOf(id);
        return assigned.size === theirs.length && theirs.every(({ assignment }) => assigned.has(assignment));
      }),
    );
  });
});
