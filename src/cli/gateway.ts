/**
 * `synod gateway`: a gateway for IRC clients and browsers. This process is its front (gateway/front.ts), and keeps a worker running (gateway-worker.ts). It loads
 * neither the configuration nor ZeroMQ, so that it stays small and need not be updated with them.
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { isLocalRequest, isLoopback } from '../gateway/addresses';
import { Front, type Step } from '../gateway/front';
import { ircOverWebSocket, listenForIrc } from '../gateway/irc/sockets';
import type { Listener, OnClient, Place } from '../gateway/listen';
import { GatewayTls } from '../gateway/tls';
import { EXIT, ExitError } from '../lib/exit';
import { type Logger, logOf } from '../lib/log';
import { thisMachine } from '../lib/machine';
import { A_NETWORK, isNetwork } from '../lib/networks';
import { ownName } from '../lib/processes';
import { Certificates } from '../monitor/certificates';
import { type GatewayFigures, gatewayHealth, gatewayMetrics, type Pulse, STUCK_MS } from '../monitor/metrics';
import type { IdentityFlags } from './identity';
import { nextSignal } from './lifetime';
import { isBelowRun, type MonitorFlags, monitor } from './monitor';
import { exitWithParent, RestartPause, spawnBound, synod } from './supervise';
import type { TargetFlags } from './target';

export interface GatewayFlags extends TargetFlags, IdentityFlags, MonitorFlags {
  readonly host: string;
  readonly port: number;
  readonly name?: string;
  /** For everybody, instead of only for the people of this machine. */
  readonly shared?: boolean;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  /** A port on all interfaces for IRC with TLS. The certificate is then only for this one. */
  readonly tlsPort?: number;
  readonly webPort?: number;
  /** The addresses and ranges of proxies that are believed, separated by commas. */
  readonly proxy?: string;
  readonly passwordFile?: string;
  readonly secret?: string;
  /** The name of an account that gets a password, instead of opening the gateway. */
  readonly register?: string;
  /** Whether a front has started this process. */
  readonly worker?: boolean;
  readonly keygen?: boolean;
  /** The code with which the password joins somebody who has another device. */
  readonly join?: string;
}

/** The first message of a worker. */
export interface Ready {
  readonly filePort: number | undefined;
  /** The address of the page. */
  readonly url: string;
}

const SERVER_NAME = /^[A-Za-z\d][A-Za-z\d.-]{0,62}$/;
/** How often a port in use is tried again. */
const RETRY_MS = 3000;

/** @returns the exit status */
export async function gateway(flags: GatewayFlags): Promise<number> {
  if (flags.register !== undefined) return (await import('./gateway-worker')).register(flags, flags.register);
  if (flags.worker) return (await import('./gateway-worker')).work(flags);
  if (flags.join !== undefined) throw new ExitError(EXIT.usage, '--join: say with --register NAME who gets a password');
  checkPlace(flags);
  exitWithParent();
  const log = logOf('gateway');
  const certificates = new Certificates(thisMachine, log);
  const tls = tlsOf(flags, certificates, log);
  const front = new Front(thisMachine.timers);
  let isOpen = false;
  const watchProxy = (ready: Ready | undefined) =>
    isOpen && ready && flags.proxy !== undefined && certificates.watchProxy(ready.url);
  const workers = new Workers(front, log, watchProxy);
  const reload = () => {
    tls?.reread();
    workers.replace();
  };
  const signalled = nextSignal(reload).then((signal) => 128 + constants.signals[signal]);
  // The signal that did this before SIGHUP. It would otherwise end the gateway.
  process.on('SIGUSR2', reload);
  const watch = await monitor('gateway', flags, log);
  const open = () => listen(flags, tls, (socket) => front.onClient(socket), workers, log);
  const listeners = await Promise.race([
    workers.start().then<number | readonly Listener[]>((failure) => failure ?? open()),
    signalled,
  ]);
  if (typeof listeners === 'number') return listeners;
  isOpen = true;
  watchProxy(workers.ready);
  if (flags.webPort && workers.ready && !isBelowRun())
    log.info(`the page is at ${workers.ready.url} (${ownName()} invite NICK lets a browser in)`);
  const figures = () => ({ ...workers.figures(), certificates: certificates.figures() });
  watch({ health: () => gatewayHealth(figures()), metrics: async () => gatewayMetrics(figures()) });
  const status = await signalled;
  front.close();
  await Promise.all([workers.close(), ...listeners.map((listener) => listener.close())]);
  return status;
}

/** @throws ExitError */
function tlsOf(
  { tlsCert: cert, tlsKey: key }: GatewayFlags,
  certificates: Certificates,
  log: Logger,
): GatewayTls | undefined {
  if (cert === undefined || key === undefined) return undefined;
  const tls = new GatewayTls({ cert, key }, (text) => log.warn(text));
  certificates.onOwn(cert, tls.pems.cert);
  tls.onRenewed((pems) => {
    log.info(`${cert} has a new certificate, which new connections get`);
    certificates.onOwn(cert, pems.cert);
  });
  return tls;
}

/** Keeps one worker at work. */
class Workers {
  /** What the present worker has said. */
  ready: Ready | undefined;
  private readonly pause = new RestartPause();
  private current: ChildProcess | undefined;
  private isStarting = false;
  /** Whether the program may have changed since the last worker began to start. */
  private isOutdated = false;
  private isClosed = false;
  private starts = 0;
  private pulse: Pulse | undefined;
  private heardAtMs = 0;
  private stuck: NodeJS.Timeout | undefined;

  constructor(
    private readonly front: Front,
    private readonly log: Logger,
    private readonly onReady: (ready: Ready) => void,
  ) {}

  /**
   * Starts a worker from the program as it is on disk now. The present one works until the new one is ready.
   * @returns its exit status if it could not start; it has said why
   */
  async start(): Promise<number | undefined> {
    if (this.isStarting || this.isClosed) return undefined;
    this.isStarting = true;
    this.starts += 1;
    this.isOutdated = false;
    const startedMs = performance.now();
    const child = spawnBound(synod([...process.argv.slice(2), '--worker']), 'inherit');
    child.on('error', (error) => this.log.error(`cannot start a worker: ${error.message}`));
    // Unlike `exit`, `close` comes after the last message.
    const ended = new Promise((resolve) => child.once('close', resolve)).then(() => this.onEnded(child, startedMs));
    const ready = await Promise.race([new Promise<Ready>((resolve) => child.once('message', resolve)), ended]);
    if (child.connected && this.current) {
      this.current.kill('SIGKILL');
      await once(this.current, 'close');
    }
    this.isStarting = false;
    if (this.isOutdated) setImmediate(() => this.start());
    if (!child.connected || !ready) return child.exitCode || EXIT.failure;
    this.current = child;
    this.ready = ready;
    this.onPulse(undefined);
    child.on('message', (said: Step[] | Pulse) =>
      Array.isArray(said) ? this.front.onSteps(said) : this.onPulse(said),
    );
    // If sending fails, the next worker gets all of it.
    this.front.onWorker((events) => child.send(events, () => {}));
    const reloader = isBelowRun() ? process.ppid : process.pid;
    this.log.info(`worker ${child.pid} is ready; after an update, kill -HUP ${reloader} replaces it`);
    this.onReady(ready);
    return undefined;
  }

  /** Starts a new worker: now, or after the one that is starting. */
  replace(): void {
    this.isOutdated = true;
    void this.start();
  }

  async close(): Promise<void> {
    this.isClosed = true;
    const { current } = this;
    if (!current?.connected || current.exitCode !== null || current.signalCode !== null) return;
    current.disconnect();
    await once(current, 'exit');
  }

  figures(): Omit<GatewayFigures, 'certificates'> {
    const silentMs = performance.now() - this.heardAtMs;
    return {
      connections: this.front.connections,
      workerStarts: this.starts,
      pulse: this.current && this.pulse,
      silentMs,
    };
  }

  private onPulse(pulse: Pulse | undefined): void {
    this.pulse = pulse;
    this.heardAtMs = performance.now();
    clearTimeout(this.stuck);
    // Only the worker of a gateway that is watched sends pulses.
    if (pulse) this.stuck = setTimeout(() => this.onStuck(), STUCK_MS);
  }

  private onStuck(): void {
    if (!this.current || this.isClosed) return;
    this.log.warn(`worker ${this.current.pid} is stuck; replaces it while clients stay connected`);
    void this.start();
  }

  private onEnded(child: ChildProcess, startedMs: number): undefined {
    if (child === this.current) {
      this.current = undefined;
      this.ready = undefined;
      this.front.onWorkerGone(child.killed ? 'replaced' : 'failed');
      if (child.killed || this.isClosed) return;
      this.log.warn(`worker ${child.pid} ended with ${child.signalCode ?? child.exitCode}; clients stay connected`);
    }
    setTimeout(() => this.current ?? this.start(), this.pause.after(performance.now() - startedMs));
  }
}

async function listen(
  { host, port, shared, tlsPort, webPort, passwordFile, proxy }: GatewayFlags,
  tls: GatewayTls | undefined,
  onClient: OnClient,
  workers: Pick<Workers, 'ready'>,
  log: Logger,
): Promise<readonly Listener[]> {
  const place = { host, port, tls: tlsPort === undefined ? tls : undefined, proxies: proxy?.split(',') };
  const warn = (text: string) => log.warn(text);
  const forIrc = (where: Place) => listenForIrc(where, onClient, warn);
  const filePort = () => workers.ready?.filePort;
  const hasProxy = () => !workers.ready || !isLocalRequest({ host: new URL(workers.ready.url).host });
  const overWebSocket = ircOverWebSocket(shared === true || passwordFile !== undefined, hasProxy);
  const forWeb = async (where: Place) =>
    (await import('../gateway/http/server')).listenForWeb(where, onClient, warn, overWebSocket, filePort);
  const irc = await whenFree(place, log, forIrc);
  const secure = tlsPort !== undefined && (await whenFree({ ...place, host: '::', port: tlsPort, tls }, log, forIrc));
  const web = webPort !== undefined && (await whenFree({ ...place, port: webPort }, log, forWeb));
  const more = [
    place.tls && ' with TLS',
    web && `, and for browsers at port ${web.port}`,
    secure && `; for IRC with TLS everywhere at port ${secure.port}`,
  ];
  log.info(`open for IRC clients at ${host} port ${irc.port}${more.filter(Boolean).join('')}`);
  return [irc, secure, web].filter((listener) => listener !== false);
}

/** Opens a port. While something else uses it, the gateway waits: the cluster that it belongs to must not end for that. */
async function whenFree(place: Place, log: Logger, open: (place: Place) => Promise<Listener>): Promise<Listener> {
  const where = `${place.host} port ${place.port}`;
  for (let tries = 0; ; tries += 1) {
    try {
      return await open(place);
    } catch (cause) {
      if (cause instanceof ExitError) throw cause;
      const { code } = cause as NodeJS.ErrnoException;
      if (code !== 'EADDRINUSE') {
        const advice = code === 'EACCES' ? 'choose a port above 1023' : 'name an address of this host with --host';
        throw new ExitError(EXIT.system, `${where}: cannot listen there (${code}); ${advice}`, { cause });
      }
      if (tries === 0) log.warn(`${where} is in use; waits until it is free, or choose another port`);
      await sleep(RETRY_MS);
    }
  }
}

/** @throws ExitError if the flags do not fit together, or if strangers could come in as somebody else, or read passwords on their way */
function checkPlace({ host, port, webPort, name, shared, tlsCert, tlsKey, tlsPort, proxy }: GatewayFlags): void {
  if (port !== 0 && webPort === port)
    throw new ExitError(EXIT.usage, `--web-port ${webPort}: IRC clients have this port (--port); choose another one`);
  if (name !== undefined && !SERVER_NAME.test(name))
    throw new ExitError(EXIT.usage, `--name ${name}: IRC allows letters, digits, dots and dashes, up to 63`);
  if ((tlsCert === undefined) !== (tlsKey === undefined)) {
    throw new ExitError(EXIT.usage, '--tls-cert and --tls-key: use both of them');
  }
  if (
    tlsPort !== undefined &&
    (tlsCert === undefined || !shared || (tlsPort !== 0 && [port, webPort].includes(tlsPort)))
  )
    throw new ExitError(
      EXIT.usage,
      `--tls-port ${tlsPort}: needs a port of its own, --shared, --tls-cert and --tls-key`,
    );
  if (proxy !== undefined && !proxy.split(',').every(isNetwork))
    throw new ExitError(EXIT.usage, `--proxy ${proxy}: allowed: ${A_NETWORK}; several with commas`);
  if (proxy !== undefined && !shared)
    throw new ExitError(EXIT.usage, `--proxy ${proxy}: anybody behind it could be you; add --shared`);
  if (isLoopback(host)) return;
  if (!shared)
    throw new ExitError(EXIT.usage, `--host ${host}: anybody there could be you; add --shared, or leave out --host`);
  if (proxy === undefined && (tlsCert === undefined || tlsPort !== undefined)) {
    const advice = tlsCert === undefined ? 'add --tls-cert and --tls-key' : 'leave out --tls-port';
    throw new ExitError(
      EXIT.usage,
      `--host ${host}: passwords would travel unencrypted; ${advice}, or name a proxy with --proxy`,
    );
  }
}
