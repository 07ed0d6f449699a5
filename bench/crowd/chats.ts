/** The chat systems that the crowd workload (many simulated users) runs against: Synod with a gateway, and the IRC server Ergo. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { statusKeys } from '../../src/cli/common/security';
import { newCode } from '../../src/client/session/invitations';
import { readGatewaySecret } from '../../src/config/keys/gateway-secret';
import { loadConfig } from '../../src/config/load';
import { freshRandom, thisMachine } from '../../src/lib/machine';
import { newKey, signerOfKey } from '../../src/lib/secret-keys';
import { createZeroMqTransport } from '../../src/protocol/transport/zeromq';
import { freePorts } from '../../test/support/harness/ports';
import { type Launch, RealCluster } from '../../test/support/harness/real-cluster';
import { temporaryFolder } from '../lib/folders';
import { familyOf } from '../lib/usage';
import { ircSeat } from './irc-seat';
import type { Seat, Visitor } from './people';
import { webSeat } from './web-seat';

export const WAYS = ['irc', 'password', 'web'] as const;
export type Way = (typeof WAYS)[number];

export interface Chat {
  enter(visitor: Visitor): Seat;
  pids(): readonly number[];
  stop(): Promise<void>;
}

const run = promisify(execFile);
/** How many accounts are created concurrently. Each is created over its own connection, because every build supports that method. */
const REGISTERED_AT_ONCE = 100;

type ClientModules = typeof import('../../src/client/session/chat-session') &
  typeof import('../../src/client/session/client') &
  typeof import('../../src/gateway/sessions/accounts') &
  typeof import('../../src/gateway/sessions/cluster-connection');

/** Loads the client modules of the build whose executable is `bin`, because that build may speak another protocol version. */
function clientModulesOf(bin: string): ClientModules {
  const load = (module: string) => require(path.join(bin, '../../dist', module));
  // Releases up to 0.4.0 have no folder gateway/sessions.
  const sessions = existsSync(path.join(bin, '../../dist/gateway/sessions')) ? 'gateway/sessions' : 'gateway';
  return {
    ...load('client/session/chat-session'),
    ...load('client/session/client'),
    ...load(`${sessions}/accounts`),
    ...load(`${sessions}/cluster-connection`),
  };
}

export class Synod extends RealCluster implements Chat {
  private port = 0;
  /** The numbers of the hosts whose gateways run, from 1. */
  private hosts: readonly number[] = [];
  /** The host to which each browser last connected. */
  private readonly hostOf = new Map<Visitor, number>();
  private connections = 0;
  private way: Way = 'irc';
  private readonly accounts = new Map<string, { readonly key: string; readonly password: string }>();

  /** If `isSupervised` is set, the processes run under supervisors, as with `npm start`. */
  private constructor(private readonly isSupervised: boolean) {
    super(temporaryFolder('bench'));
  }

  /** Starts three servers. `hosts` says how many of them get a balancer and a gateway beside them. */
  static async start(bin: string, { isSupervised = false, hosts = 1 } = {}): Promise<Synod> {
    const synod = new Synod(isSupervised);
    synod.bin = bin;
    await synod.init(3, isSupervised ? 2 : hosts);
    synod.configure((config) => {
      config.people = { ...config.people, anonymousUsers: true };
    });
    synod.startAll();
    synod.port = await freePorts(1 + hosts);
    synod.hosts = Array.from({ length: hosts }, (_, at) => at + 1);
    for (const host of synod.hosts) await synod.startGateway(host);
    while ((await synod.leader()) === 0) await sleep(100);
    return synod;
  }

  /** Creates accounts for the crowd, unless it connects anonymously. */
  async expect(count: number, way: Way): Promise<void> {
    this.way = way;
    if (way === 'irc') return;
    const { ChatSession, connectOver, keyOfPassword } = clientModulesOf(this.bin);
    const config = loadConfig(this.file);
    const { limits, cluster, balancers } = config;
    const { security } = statusKeys(config);
    const transport = createZeroMqTransport({ limits: limits.transport, random: freshRandom(), security });
    const endpoints = balancers.map(({ clients }) => clients);
    const where = { endpoints, cluster, limits: limits.client, transport, machine: thisMachine };
    // Find the gateway's secret file by its extension, because release 0.3.0 gives the file a different name.
    const secretFile = readdirSync(config.keys).find((name) => name.endsWith('.secret')) as string;
    const secret = readGatewaySecret(path.join(config.keys, secretFile));
    const register = async (nick: string) => {
      const password = newCode('add-password', thisMachine);
      const key = way === 'web' ? newKey() : await keyOfPassword(secret, nick, password);
      const connect = connectOver(where);
      const session = new ChatSession((hooks) => connect({ nick, key, anonymous: false }, hooks), {
        onEvent: () => {},
      });
      this.accounts.set(nick, { key, password });
      await session.opened;
      await session.close();
    };
    const nicks = Array.from({ length: count }, (_, number) => `u${number}`);
    while (nicks.length > 0) await Promise.all(nicks.splice(0, REGISTERED_AT_ONCE).map(register));
    await transport.close();
  }

  enter(visitor: Visitor): Seat {
    const { key, password } = this.accounts.get(visitor.nick) ?? {};
    if (key && this.way === 'web')
      return webSeat(clientModulesOf(this.bin).Client, () => this.webPortFor(visitor), visitor, signerOfKey(key));
    return ircSeat(this.port, visitor, password);
  }

  /** Spreads connections over the gateways that run, as a load balancer does. */
  private webPortFor(visitor: Visitor): number {
    this.connections += 1;
    const host = this.hosts[this.connections % this.hosts.length] as number;
    this.hostOf.set(visitor, host);
    return this.port + host;
  }

  /** Starts the gateway of a host, and waits until it listens. Only the first host's gateway serves IRC. */
  private async startGateway(host: number): Promise<void> {
    const ports = ['--port', String(host === 1 ? this.port : 0), '--web-port', String(this.port + host)];
    this.start(`gateway ${host}`, ['gateway', ...ports]);
    await untilOpen(this.port + host);
  }

  /** Permanently kills the leader with its balancer and its gateway. @returns the browsers that were connected there */
  async killHost(): Promise<ReadonlySet<Visitor>> {
    const host = await this.leader();
    const displaced = [...this.hostOf.keys()].filter((visitor) => this.hostOf.get(visitor) === host);
    this.hosts = this.hosts.filter((one) => one !== host);
    const names = [`server ${host}`, host === 1 ? 'balancer' : `balancer ${host}`, `gateway ${host}`];
    await Promise.all(names.map((name) => this.signal(name, 'SIGKILL')));
    return new Set(displaced);
  }

  pids(): readonly number[] {
    return [...this.logs.keys()].flatMap((name) => familyOf(this.pidOf(name)));
  }

  /** Ends the gateway, and starts it again. Resolves when it listens. */
  async restartGateway(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    await this.signal('gateway 1', signal);
    await this.startGateway(1);
  }

  /** Kills a process, and starts it again. */
  async kill(whom: 'leader' | 'balancer' | 'gateway'): Promise<void> {
    if (whom === 'gateway') return this.restartGateway('SIGKILL');
    const leader = await this.leader();
    await this.signal(whom === 'leader' ? `server ${leader}` : 'balancer', 'SIGKILL');
    if (whom === 'leader') this.startServer(leader);
    else this.startBalancer();
  }

  /** How often the balancer has declared a server dead because it was silent. */
  get silentServers(): number {
    return (this.logs.get('balancer') ?? '').split('has been silent').length - 1;
  }

  /** Runs a synod command with no input and a separate home folder. @returns its output, whatever its exit status */
  async command(...words: readonly string[]): Promise<string> {
    const env = { ...process.env, HOME: this.folder, XDG_CONFIG_HOME: this.folder, XDG_STATE_HOME: this.folder };
    const running = run(process.execPath, [this.bin, ...words], { env });
    running.child.stdin?.end();
    return (await running.catch((failure) => failure)).stdout;
  }

  override start(...how: Parameters<RealCluster['start']>) {
    if (!this.logs.has(how[0])) this.logs.set(how[0], '');
    return super.start(...how);
  }

  protected override launchOf(): Launch {
    return { supervised: this.isSupervised };
  }

  /** @returns the leader's ID, or 0 if there is none or clients are not served yet */
  private async leader(): Promise<number> {
    const { leader = 0, balancer } = JSON.parse(
      (await this.command('status', '--json', '--config', this.file)) || '{}',
    );
    return balancer?.phase === 'serving' ? leader : 0;
  }
}

/** Starts Ergo with its defaults, but without rate and connection limits. @throws Error if it is not installed */
export async function startErgo(): Promise<Chat> {
  const folder = temporaryFolder('bench');
  const port = await freePorts(1);
  const config = {
    network: { name: 'bench' },
    server: {
      name: 'ergo.test',
      casemapping: 'ascii',
      listeners: { [`127.0.0.1:${port}`]: {} },
      'max-sendq': '8M',
      'ip-limits': { count: false, throttle: false },
    },
    datastore: { path: 'ircd.db', autoupgrade: true },
    channels: { 'max-channels-per-client': 100 },
    limits: { nicklen: 32, identlen: 20, channellen: 64, awaylen: 390, kicklen: 390, topiclen: 390 },
    history: { enabled: true, 'channel-length': 2048, 'client-length': 256 },
  };
  writeFileSync(path.join(folder, 'ircd.yaml'), JSON.stringify(config));
  const child = spawn('ergo', ['run', '--quiet'], { cwd: folder, stdio: ['ignore', 'ignore', 'inherit'] });
  process.once('exit', () => child.kill('SIGKILL'));
  await once(child, 'spawn').catch(() => {
    throw new Error('Ergo is not installed: put its program, ergo, on the PATH');
  });
  await untilOpen(port);
  return {
    enter: (visitor) => ircSeat(port, visitor),
    pids: () => [child.pid as number],
    stop: async () => void child.kill('SIGKILL'),
  };
}

export async function untilOpen(port: number): Promise<void> {
  for (let tries = 0; tries < 600; tries += 1) {
    const socket = connect(port, '127.0.0.1');
    const isOpen = await once(socket, 'connect').then(
      () => true,
      () => false,
    );
    socket.destroy();
    if (isOpen) return;
    await sleep(100);
  }
  throw new Error(`nothing listens at port ${port}`);
}
