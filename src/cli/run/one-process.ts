/**
 * Runs the only server of a cluster, its balancer and its gateway in one process, below `synod run`. Separate processes would need more
 * memory and protect nothing: without its only server the chat is down anyway. The parts still talk over their sockets.
 */
import type { ClusterConfig } from '../../config/schema';
import { targetOf } from '../chat/target';
import { configOf } from '../common/context';
import { type Running, untilSignal } from '../common/lifetime';
import { exitWithParent } from '../common/supervise';
import { startBalancer } from './balancer';
import { checkGateway, startGateway } from './gateway';
import { type HostFlags, type HostPart, partsOf } from './host-parts';
import { startServer } from './server';

/**
 * Runs a server, a balancer and a gateway in this process.
 * @param serverId the server to run; servers added to the configuration later are not started
 * @returns the exit status
 */
export function runInOneProcess(flags: HostFlags, serverId: number): Promise<number> {
  const config = configOf(flags);
  const parts = partsOf(config, flags).filter((part) => part.kind !== 'server' || part.flags.id === serverId);
  exitWithParent();
  return untilSignal(startAll(parts, config), config.limits.process);
}

/**
 * Starts the gateway first, so that the process does not report readiness before the gateway is up. The gateway is also closed
 * first, because it needs a running server to shut down cleanly.
 */
async function startAll(parts: readonly HostPart[], config: ClusterConfig): Promise<Running> {
  const running: Running[] = [];
  const failures: Promise<Error>[] = [];
  for (const part of parts.toReversed()) {
    if (part.kind === 'gateway') {
      checkGateway(part.flags);
      // Not awaited: the gateway waits while its ports are in use, and that must not keep the server from starting.
      const failed = startGateway(part.flags, targetOf(part.flags)).then((gateway) => {
        running.unshift(gateway);
        return gateway.failed;
      });
      failures.push(failed);
    } else {
      const started = await (part.kind === 'server'
        ? startServer(part.flags, config)
        : startBalancer(part.flags, config));
      running.push(started);
      failures.push(started.failed);
    }
  }
  return {
    failed: Promise.race(failures),
    clients: () => running.reduce((sum, { clients }) => sum + (clients?.() ?? 0), 0),
    reload: () => {
      for (const part of running) part.reload?.();
    },
    close: async () => {
      for (const part of running) await part.close();
    },
  };
}
