/** Watches the configuration file, so that a running server or balancer picks up the servers that `synod members` adds or removes. */
import { watchFile } from 'node:fs';
import { readFile } from 'node:fs/promises';
import type { Keyring } from '../../config/keys/keyring';
import { loadConfig } from '../../config/load';
import { ConfigError } from '../../config/problems';
import type { ClusterConfig, ServerConfig } from '../../config/schema';
import type { Logger } from '../../lib/log';
import { Timer, thisMachine } from '../../lib/machine';
import { idsOf } from '../common/context';

const CHECK_MS = 1000;

/**
 * Applies changes to the list of servers; any other change needs a restart. An invalid file is logged and ignored.
 * @param onChange called once the new servers' keys are loaded, with the configuration now in effect (`config`) and the file's content
 * (`loaded`), which may also have changes that need a restart
 */
export function followServers(
  first: ClusterConfig,
  keyring: Keyring,
  log: Logger,
  onChange: (config: ClusterConfig, loaded: ClusterConfig) => void,
): void {
  let config = first;
  let used = '';
  let warned = '';
  const adopt = (next: ClusterConfig) => {
    if (idsOf(next) !== idsOf(config)) {
      keyring.setServers(next);
      log.info(`the servers in ${config.file} are now ${idsOf(next)}`);
    }
    config = next;
  };
  const check = async () => {
    const text = await readFile(config.file, 'utf8').catch(() => used);
    if (text === used) return;
    let loaded: ClusterConfig;
    try {
      loaded = loadConfig(config.file);
      // A server that is not yet a member may get a corrected address. Treat that as removing the server and adding it again.
      const kept = config.servers.filter((server) => !isMovedNewcomer(server, loaded));
      const next = withServersOf(loaded, { ...config, servers: kept }, log);
      if (kept.length < config.servers.length) {
        adopt({ ...config, servers: kept });
        onChange(config, loaded);
      }
      adopt(next);
      used = text;
      warned = '';
    } catch (error) {
      const problem = error instanceof ConfigError ? error.problems.join('; ') : (error as Error).message;
      if (problem !== warned) log.warn(`${problem}; still using the earlier configuration`);
      warned = problem;
      // Retry, because the key of a new server may be copied here after the configuration.
      return again.within(CHECK_MS);
    }
    onChange(config, loaded);
  };
  const again = new Timer(thisMachine, check);
  // The file may have changed since it was loaded.
  again.within(CHECK_MS);
  watchFile(config.file, { interval: CHECK_MS, persistent: false }, check);
}

function isMovedNewcomer({ id, pub }: ServerConfig, { servers, members }: ClusterConfig): boolean {
  return members?.includes(id) === false && servers.some((server) => server.id === id && server.pub !== pub);
}

function withServersOf(
  { cluster, founders, generation, servers }: ClusterConfig,
  config: ClusterConfig,
  log: Logger,
): ClusterConfig {
  if (cluster !== config.cluster || founders.join() !== config.founders.join()) {
    throw new ConfigError([
      `${config.file}: now describes another cluster, or its servers were changed without synod members; put the earlier file back`,
    ]);
  }
  if ((generation ?? -1) < (config.generation ?? -1)) {
    throw new ConfigError([`${config.file}: is older than the last membership change; copy the newest one here`]);
  }
  const asBefore = servers.map((server) => config.servers.find(({ id }) => id === server.id) ?? server);
  const moved = servers.filter(({ pub, rep }, at) => pub !== asBefore[at]?.pub || rep !== asBefore[at].rep);
  for (const { id } of moved)
    log.warn(`${config.file}: server ${id} has a new address; restart this process to use it`);
  return { ...config, generation, servers: asBefore };
}
