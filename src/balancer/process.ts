/** Runs the balancer as a process: connects the core, which makes all decisions, to two ROUTER sockets and a timer. */
import type { BalancerConfig, ClusterConfig } from '../config/schema';
import type { ExitError } from '../lib/exit';
import type { Logger } from '../lib/log';
import type { Machine } from '../lib/machine';
import type { Frames, Router, RouterHandlers, Transport } from '../transport/transport';
import { CHANNELS, decodeClient, decodeServer, encodeToClient, encodeToServer, type Token } from '../wire/frames';
import { Balancer, type BalancerFigures } from './core';
import type { BalancerEffect } from './effects';

/** How often the core's `tick` is called, milliseconds. */
const TICK_MS = 100;
const LINGER_MS = 100;
/** A number holds this many random bytes exactly. */
const TOKEN_BYTES = 6;
const NO_PAYLOAD = new Uint8Array(0);

export interface RunBalancerOptions {
  readonly config: ClusterConfig;
  /** Which of the balancers this is; by default the first. */
  readonly self?: BalancerConfig;
  readonly transport: Transport;
  readonly machine: Machine;
  readonly log: Logger;
  /** Called once, when clients are served. */
  readonly onOpened?: () => void;
}

export interface RunningBalancer {
  /** Never resolves, because nothing ends a balancer except `close`. */
  readonly failed: Promise<ExitError>;
  /** The number of clients that have said hello and are still here. */
  readonly clients: () => number;
  /** The same with the clients of other balancers that are looking for a better one. */
  readonly peers: () => number;
  figures(): BalancerFigures;
  /** Says which servers may register from now on. */
  setServers(ids: readonly number[]): void;
  close(): Promise<void>;
}

/** Runs the balancer until it is closed. @throws TransportError if an address cannot be bound */
export async function runBalancer({
  config,
  self = config.balancers[0],
  transport,
  machine,
  log,
  onOpened,
}: RunBalancerOptions): Promise<RunningBalancer> {
  const now = () => machine.clock.monotonicMs();
  const core = new Balancer(
    {
      cluster: config.cluster,
      serverIds: config.servers.map(({ id }) => id),
      hasSiblings: config.balancers.length > 1,
      instance: Buffer.from(machine.randomBytes(8)).toString('hex'),
      pid: machine.pid,
      limits: config.limits.balancer,
      newToken: () => tokenOf(machine.randomBytes(TOKEN_BYTES)),
    },
    now(),
  );
  let routers: { clients: Router; servers: Router } | undefined;
  /** Effects from before both sockets were bound. */
  const early: Performed[] = [];
  const perform = (effects: readonly BalancerEffect[]) => {
    for (const effect of effects) {
      if (effect.type === 'rest') rest = restOf(effect.ms);
      else if (effect.type === 'opened') onOpened?.();
      else if (routers) performOne(effect, routers, log);
      else early.push(effect);
    }
  };
  /** Until this resolves, nothing is read from clients. */
  let rest: Promise<void> | undefined;
  const restOf = (ms: number) => {
    return new Promise<void>((resolve) => {
      machine.timers.after(ms, () => {
        rest = undefined;
        resolve();
      });
    });
  };
  const ofClients: RouterHandlers = {
    onMessage: (peer, frames) => {
      perform(core.onClient(peer, frameOf(frames, decodeClient), payloadOf(frames), now()));
      return rest;
    },
    onUndelivered: (peer, _, reason) => perform(core.onUndelivered('client', peer, reason, now())),
    onDisconnect: () => perform(core.onDisconnect('client')),
  };
  const clients = await withChannels(ofClients, (handlers) =>
    transport.bindRouter(self.clients, handlers, config.limits.clientIntake),
  );
  const servers = await transport.bindRouter(self.servers, {
    onMessage: (peer, frames) => perform(core.onServer(peer, frameOf(frames, decodeServer), payloadOf(frames), now())),
    onUndelivered: (peer, _, reason) => perform(core.onUndelivered('server', peer, reason, now())),
    onDisconnect: () => perform(core.onDisconnect('server')),
  });
  routers = { clients, servers };
  perform(early.splice(0));
  const stopTicking = machine.timers.every(TICK_MS, () => perform(core.tick(now())));
  log.info(`started; clients at ${self.clients}, servers at ${self.servers}`);
  return {
    failed: new Promise(() => {}),
    clients: () => core.clientCount,
    figures: () => core.figures(now()),
    peers: () => core.peerCount,
    setServers: (ids) => perform(core.setServers(ids, now())),
    async close() {
      stopTicking();
      await transport.close(LINGER_MS);
    },
  };
}

/** The last frames of a message by its channel: one with the number, or at `CHANNELS` none. */
const CHANNEL_FRAMES: readonly Frames[] = [
  ...Array.from({ length: CHANNELS }, (_, number) => [Buffer.from([number])]),
  [],
];

/** Makes a peer of each channel of a connection. The first character of its key is the channel. */
async function withChannels(
  handlers: RouterHandlers,
  bind: (handlers: RouterHandlers) => Promise<Router>,
): Promise<Router> {
  const split = (peer: string, frames: Frames): [string, Frames] => {
    const channel =
      frames.length === 3 && frames[2]?.length === 1 ? Math.min(frames[2][0] as number, CHANNELS) : CHANNELS;
    return [String.fromCharCode(channel) + peer, channel < CHANNELS ? frames.slice(0, 2) : frames];
  };
  const router = await bind({
    onMessage: (peer, frames) => handlers.onMessage(...split(peer, frames)),
    onUndelivered: (peer, frames, reason) => handlers.onUndelivered(...split(peer, frames), reason),
    onDisconnect: () => handlers.onDisconnect(),
  });
  return {
    send: (key, frames) => router.send(key.slice(1), [...frames, ...(CHANNEL_FRAMES[key.charCodeAt(0)] as Frames)]),
    close: () => router.close(),
  };
}

type Performed = Exclude<BalancerEffect, { readonly type: 'rest' | 'opened' }>;

function performOne(effect: Performed, routers: { clients: Router; servers: Router }, log: Logger): void {
  switch (effect.type) {
    case 'toClient':
      routers.clients.send(effect.peer, [encodeToClient(effect.frame), NO_PAYLOAD]);
      break;
    case 'toServer':
      routers.servers.send(effect.peer, [encodeToServer(effect.frame), NO_PAYLOAD]);
      break;
    case 'payloadToServer': {
      const route = encodeToServer({ type: 'data', attachment: effect.attachment });
      routers.servers.send(effect.peer, [route, effect.payload]);
      break;
    }
    case 'payloadToClients':
      for (const { peer, addressee } of effect.to) {
        routers.clients.send(peer, [encodeToClient({ type: 'data', ...addressee }), effect.payload]);
      }
      break;
    case 'log':
      log[effect.level](effect.text);
      break;
  }
}

function tokenOf(random: Uint8Array): Token {
  return random.reduce((token, byte) => 256 * token + byte, 0) || 1;
}

/** A message has two frames. The first one says what to do with the second. */
function frameOf<Frame>(frames: Frames, decode: (bytes: Uint8Array) => Frame | undefined): Frame | undefined {
  return frames.length === 2 && frames[0] ? decode(frames[0]) : undefined;
}

function payloadOf(frames: Frames): Uint8Array {
  return frames[1] ?? NO_PAYLOAD;
}
