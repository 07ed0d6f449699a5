/** Runs the balancer as a process: connects the core, which makes all decisions, to two ROUTER sockets and a timer. */

import { addressesOf, type BalancerConfig, type ClusterConfig } from '../config/schema';
import type { Logger } from '../lib/log';
import { type Machine, pause, Timer } from '../lib/machine';
import { pushTo } from '../lib/multimap';
import type { Frames, PeerKey, Router, RouterHandlers, Transport } from '../protocol/transport/transport';
import { bundled, type Message, unbundled } from '../protocol/wire/bundles';
import { decodeClient, decodeServer, encodeToClient, encodeToServer, NO_PAYLOAD } from '../protocol/wire/frames';
import { Balancer } from './core';
import type { BalancerEffect } from './effects';

const LINGER_MS = 100;
/** The size of a flow-control token. Six bytes fit exactly in a JavaScript number. */
const TOKEN_BYTES = 6;

export interface RunBalancerOptions {
  readonly config: ClusterConfig;
  /** Which of the configured balancers this process is; by default the first. */
  readonly self?: BalancerConfig;
  readonly transport: Transport;
  readonly machine: Machine;
  readonly log: Logger;
  /** Called once, when the balancer starts to assign clients to servers. */
  readonly onOpened?: () => void;
}

export type RunningBalancer = Awaited<ReturnType<typeof runBalancer>>;

/** Runs the balancer until it is closed. @throws TransportError if an address cannot be bound */
export async function runBalancer(options: RunBalancerOptions) {
  const { config, self = config.balancers[0], transport, machine, log, onOpened } = options;
  const now = () => machine.clock.monotonicMs();
  const core = new Balancer(
    {
      cluster: config.cluster,
      serverIds: config.servers.map(({ id }) => id),
      addresses: addressesOf(config),
      hasSiblings: config.balancers.length > 1,
      instance: Buffer.from(machine.randomBytes(8)).toString('hex'),
      pid: machine.pid,
      limits: config.limits.balancer,
      newToken: () => Buffer.from(machine.randomBytes(TOKEN_BYTES)).readUIntBE(0, TOKEN_BYTES) || 1,
    },
    now(),
  );
  let routers: { clients: Router; servers: Router } | undefined;
  /** Effects produced before both sockets were bound, to be performed afterwards. */
  const early: Performed[] = [];
  let timer: Timer | undefined;
  /** Set while reading from clients is paused; resolves when the pause ends. */
  let paused: Promise<void> | undefined;
  const perform = (effects: readonly BalancerEffect[]) => {
    const toServers = new Map<PeerKey, Message[]>();
    for (const effect of effects) {
      if (effect.type === 'pause') paused = pause(machine, effect.ms).then(() => (paused = undefined));
      else if (effect.type === 'opened') onOpened?.();
      else if (routers) performOne(effect, routers.clients, toServers, log);
      else early.push(effect);
    }
    for (const [peer, messages] of toServers)
      for (const frames of bundled(messages)) routers?.servers.send(peer, frames);
    timer?.within(core.tickMs);
  };
  const ofClients: RouterHandlers = {
    onMessage: (peer, frames) => {
      perform(core.onClient(peer, frameOf(frames, decodeClient), payloadOf(frames), now()));
      return paused;
    },
    onUndelivered: (peer, _, reason) => perform(core.onUndelivered('client', peer, reason, now())),
    onDisconnect: () => perform(core.onDisconnect('client')),
  };
  const clients = await transport.bindRouter(self.clients, ofClients, config.limits.clientIntake);
  const servers = await transport.bindRouter(self.servers, {
    onMessage: (peer, all) =>
      perform(
        unbundled(all).flatMap((frames) =>
          core.onServer(peer, frameOf(frames, decodeServer), payloadOf(frames), now()),
        ),
      ),
    onUndelivered: (peer, _, reason) => perform(core.onUndelivered('server', peer, reason, now())),
    onDisconnect: () => perform(core.onDisconnect('server')),
  });
  routers = { clients, servers };
  timer = new Timer(machine, () => perform(core.tick(now())));
  perform(early.splice(0));
  log.info(`started; clients at ${self.clients}, servers at ${self.servers}`);
  return {
    /** Never resolves, because nothing ends a balancer except `close`. */
    failed: new Promise<never>(() => {}),
    clients: () => core.peerCount,
    figures: () => core.figures(now()),
    setServers: (ids: readonly number[]) => perform(core.setServers(ids, now())),
    async close() {
      timer?.clear();
      timer = undefined;
      await transport.close(LINGER_MS);
    },
  };
}

type Performed = Exclude<BalancerEffect, { readonly type: 'pause' | 'opened' }>;

function performOne(effect: Performed, clients: Router, toServers: Map<PeerKey, Message[]>, log: Logger): void {
  switch (effect.type) {
    case 'toClient':
      clients.send(effect.peer, [encodeToClient(effect.frame), NO_PAYLOAD]);
      break;
    case 'toServer':
      pushTo(toServers, effect.peer, [encodeToServer(effect.frame), effect.payload ?? NO_PAYLOAD]);
      break;
    case 'payloadToClients':
      for (const { peer, addressee } of effect.to) {
        clients.send(peer, [encodeToClient({ type: 'data', ...addressee }), effect.payload]);
      }
      break;
    case 'log':
      log[effect.level](effect.text);
      break;
  }
}

/** Decodes the routing frame of a message. @returns undefined unless the message is exactly that frame and a payload */
function frameOf<Frame>(frames: Frames, decode: (bytes: Uint8Array) => Frame | undefined): Frame | undefined {
  return frames.length === 2 && frames[0] ? decode(frames[0]) : undefined;
}

function payloadOf(frames: Frames): Uint8Array {
  return frames[1] ?? NO_PAYLOAD;
}
