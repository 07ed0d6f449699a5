/**
 * `synod server`: runs one server of the cluster until a signal stops it.
 *
 * If its journal is damaged, or its history differs from that of a majority, the server repairs itself: it moves the damaged data
 * aside, restarts as a server that has lost its state, and fetches what is missing from the others. That is safe only while the
 * other voting servers form a majority, because they then have everything that was committed. Otherwise it exits, and an operator
 * has to salvage the data.
 */

import path from 'node:path';
import {
  gatewayKeyOf,
  gatewaySecretFile,
  makeGatewaySecret,
  readGatewaySecret,
} from '../../config/keys/gateway-secret';
import { serverHolder } from '../../config/keys/holders';
import { ConfigError } from '../../config/problems';
import type { ClusterConfig, ServerConfig } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import type { Logger } from '../../lib/log';
import { logOf } from '../../lib/log';
import { freshRandom, thisMachine } from '../../lib/machine';
import { keyText } from '../../lib/signer';
import { checkHost, portsUsedBy } from '../../monitor/checkup';
import { DiskProbe } from '../../monitor/disk';
import { STARTING, serverHealth, serverMetrics, type Watched } from '../../monitor/metrics';
import type { Transport } from '../../protocol/transport/transport';
import { type RunningServer, runServer } from '../../server/process';
import { HistoryError } from '../../store/history/bytes';
import { ownerOf, SEARCH } from '../../store/journal/folder';
import { FolderDisk } from '../../store/journal/folder-disk';
import { memoryStorage, openStorage, restoreOwner } from '../../store/journal/server-storage';
import { setAside } from '../../store/journal/set-aside';
import type { Storage, StorageIdentity } from '../../store/journal/storage';
import { StorageError } from '../../store/journal/storage';
import { indexInThread } from '../../store/search/thread';
import { signerFor } from '../chat/identity';
import { type ConfigFlags, configOf, transportOf } from '../context';
import { identityOf, refuseOtherMembers, withoutOwner } from '../folders';
import { keygen } from '../maintain/keygen';
import { look, votersOf } from '../maintain/status';
import { type SecurityFlags, securityOf } from '../security';
import { followServers } from './follow-servers';
import { type Running, untilSignal } from './lifetime';
import { type MonitorFlags, monitor } from './monitor';
import { exitWithParent } from './supervise';

export interface ServerFlags extends ConfigFlags, SecurityFlags, MonitorFlags {
  readonly id: number;
  readonly keygen?: boolean;
}

/** @returns the exit status */
export async function server(flags: ServerFlags): Promise<number> {
  const config = configOf(flags);
  exitWithParent();
  return untilSignal(startServer(flags, config), config.limits.process);
}

/** @throws ConfigError, ExitError, StorageError */
export async function startServer(flags: ServerFlags, first: ClusterConfig): Promise<Running> {
  let config = first;
  const self = config.servers.find(({ id }) => id === flags.id);
  if (!self)
    throw new ExitError(
      EXIT.config,
      `${config.file}: servers: no server has the id ${flags.id}, allowed: ${ids(config.servers)}`,
    );
  await refuseOtherMembers(config);
  let running: RunningServer | undefined;
  if (flags.keygen) await keygen({ config: config.file });
  const { firstAdmin = startingUserKey(flags), gatewayKey = flags.keygen ? ownGatewayKey(config) : undefined } =
    config.access;
  const access = { ...config.access, firstAdmin, gatewayKey };
  const random = freshRandom();
  const log = logOf(`server ${self.id}`);
  const security = await securityOf(config, serverHolder(self.id), flags, log);
  followServers(config, security, log, (next) => {
    config = next;
    running?.setServers(next.servers);
  });
  const watch = await monitor('server', flags, log);
  const disk = config.storage === 'disk' ? new DiskProbe(self.dataDir) : undefined;
  const start = async (damage?: Error) => {
    const transport = transportOf(config, random, security);
    const check = () => checkHost(config, transport, portsUsedBy(self.id, config), disk);
    const startOn = (storage: Storage) =>
      runServer({
        config: { ...config, access },
        id: self.id,
        storage,
        index: indexInThread(disk && path.join(self.dataDir, SEARCH)),
        freeBytes: async () => (await disk?.space())?.freeBytes,
        transport,
        machine: thisMachine,
        random,
        log,
        checkHost: check,
      });
    if (config.storage === 'memory') return startOn(memoryStorage());
    if (damage) await repair(config, self, damage, transport, log);
    return startOnDisk(self.dataDir, identityOf(config, self), startOn);
  };
  return startRepairing(async (damage) => {
    if (damage) watch(STARTING);
    running = await start(damage);
    // The configuration file may have changed while the server was starting.
    running.setServers(config.servers);
    watch(watched(running, disk));
    return running;
  });
}

/** The public key of the user who starts the server. With --keygen there was no `synod init`, so this user is the first admin. */
function startingUserKey(flags: ServerFlags): string | undefined {
  try {
    return flags.keygen ? keyText(signerFor({}).key) : undefined;
  } catch (error) {
    // A service account may have no home folder for a key. The first admin is then created with a server key.
    if (error instanceof ConfigError) return undefined;
    throw error;
  }
}

function watched(running: RunningServer, disk: DiskProbe | undefined): Watched {
  return {
    health: () => serverHealth(running.figures()),
    metrics: async () => serverMetrics(running.figures(), await disk?.space()),
  };
}

/**
 * Starts a server, and restarts it whenever its data turn out to be damaged, at startup or later.
 * @param start receives the error if the data are damaged, and must then not use them
 */
async function startRepairing(start: (damage?: Error) => Promise<Running>): Promise<Running> {
  let running = await start().catch((error) => {
    if (!isDamage(error)) throw error;
    return start(error);
  });
  const untilFailed = async (): Promise<Error> => {
    for (;;) {
      const failure = await running.failed;
      if (!isDamage(failure.cause)) return failure;
      try {
        running = await start(failure.cause);
      } catch (error) {
        return error as Error;
      }
    }
  };
  return { failed: untilFailed(), close: () => running.close() };
}

/** Opens the data folder and starts with it. Closes it if that fails. */
async function startOnDisk<Result>(
  folder: string,
  identity: StorageIdentity,
  start: (storage: Storage) => Promise<Result>,
): Promise<Result> {
  const storage = await openStorage(folder, identity);
  try {
    return await start(storage);
  } catch (error) {
    await storage.close();
    throw error;
  }
}

function ids(servers: readonly ServerConfig[]): string {
  return servers.map(({ id }) => id).join(', ');
}

// ---- repair ---------------------------------------------------------------------------------------------------------

/** Whether the error means that the data are damaged. */
export function isDamage(error: unknown): error is StorageError | HistoryError {
  return (
    error instanceof HistoryError ||
    (error instanceof StorageError && (error.code === 'corrupt' || error.code === 'differs'))
  );
}

/**
 * Whether a server may discard its data: only if the other voters form a majority without it.
 * @param voters how many other servers vote
 */
export function mayRepair(voters: number, servers: number): boolean {
  return 2 * voters > servers;
}

/**
 * Moves the damaged data aside.
 * @param damage what is wrong with it
 * @throws ExitError if it is not safe to continue without it
 */
async function repair(
  config: ClusterConfig,
  { id, dataDir }: ServerConfig,
  damage: Error,
  transport: Transport,
  log: Logger,
): Promise<void> {
  const disk = new FolderDisk(dataDir);
  if (await restoreOwner(dataDir, identityOf(config, { id })))
    return log.warn(`${dataDir}/owner.json was damaged; wrote it again, as the journal says whose data it is`);
  // Never repair a folder unless its owner.json names this server of this cluster.
  const owner = await ownerOf(disk);
  if (!owner) throw withoutOwner(dataDir, damage);
  if (owner.cluster !== config.cluster || owner.server !== id) throw damage;
  if (config.servers.length === 1) throw new ExitError(EXIT.data, damage.message, { cause: damage });
  const report = await look(config, transport, { servers: true, balancer: false });
  const healthy = votersOf(report).filter((voter) => voter !== id).length;
  if (!mayRepair(healthy, report.members.length)) {
    const needed = Math.floor(report.members.length / 2) + 1;
    const when = `this server can repair itself once ${needed} other servers are up and voting; now ${healthy} are`;
    throw new ExitError(EXIT.data, `${damage.message}; ${when}`, { cause: damage });
  }
  const isOnlyJournal = damage instanceof StorageError && damage.code === 'corrupt';
  const aside = await setAside(disk, dataDir, !isOnlyJournal).catch((error) => {
    log.error(damage.message);
    throw error;
  });
  log.warn(`${damage.message}; moved it to ${dataDir}/${aside}, and getting what is missing from the other servers`);
}

/** Derives the gateway key from the local secret, creating that if needed. With --keygen, the gateways run on this host too. */
function ownGatewayKey(config: ClusterConfig): string {
  const file = gatewaySecretFile(config);
  makeGatewaySecret(file);
  return gatewayKeyOf(readGatewaySecret(file));
}
