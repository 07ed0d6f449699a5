/** Helpers shared by all commands: loading the configuration, logging, messages to the user, and the transport. */

import { existsSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import { REHEARSAL } from '../../chat/values/rehearsal';
import { formatRefusal } from '../../client/session/refusal';
import { writeAtomically } from '../../config/keys/text-file';
import { checkConfig, loadConfig } from '../../config/load';
import { ConfigError } from '../../config/problems';
import { type ClusterConfig, listeningAddresses, type ServerConfig } from '../../config/schema';
import { attempt } from '../../lib/attempt';
import { shellWord } from '../../lib/format';
import { announce, type Logger, logOf, warnEvery } from '../../lib/log';
import { freshRandom } from '../../lib/machine';
import { ownName } from '../../lib/processes';
import { ROOT } from '../../lib/version';
import type { OnName } from '../../protocol/transport/names';
import type { Security } from '../../protocol/transport/security';
import type { Transport } from '../../protocol/transport/transport';
import { createZeroMqTransport } from '../../protocol/transport/zeromq';
import { writeOutput } from './output';
import { clearProgress } from './progress';

/**
 * The default configuration: the three-server cluster that `npm start` runs. Only a source checkout has this file,
 * because an installed package would keep the cluster's data in node_modules, where the next update deletes them.
 */
export const DEFAULT_CONFIG = path.join(ROOT, 'config/cluster-3.json');

export interface ConfigFlags {
  readonly config?: string;
}

export interface ReportFlags extends ConfigFlags {
  readonly json?: boolean;
}

/**
 * Loads the configuration that --config or SYNOD_CONFIG names, or the default one. A folder stands for its
 * cluster.json.
 * @throws ConfigError
 */
export function configOf(flags: ConfigFlags): ClusterConfig {
  const named = flags.config ?? (process.env.SYNOD_CONFIG || DEFAULT_CONFIG);
  if (named === DEFAULT_CONFIG && !existsSync(named)) {
    throw new ConfigError([
      'no configuration: name one with --config, create one with synod init, or join with synod chat LINK',
    ]);
  }
  // If `stat` fails, reading the path reports a clearer error.
  const isFolder = attempt(() => statSync(named).isDirectory());
  return loadConfig(isFolder ? path.join(named, 'cluster.json') : named);
}

/** @throws ConfigError if the cluster is a rehearsal, whose data must never reach a backup or the hosts of a real chat */
export function refuseRehearsal({ cluster, file }: ClusterConfig, command: string): void {
  if (cluster === REHEARSAL)
    throw new ConfigError([`${file}: synod ${command} does not work on a rehearsal; name the real chat with --config`]);
}

/** Validates new content for a configuration file, and writes it. Keeps the file's mode, and a symbolic link. @throws ConfigError */
export async function saveConfig(file: string, written: unknown): Promise<ClusterConfig> {
  const config = checkConfig(file, written);
  await writeAtomically(realpathSync(file), written, statSync(file).mode);
  return config;
}

/** The shell command that opens a chat on this cluster when run in the current working directory. */
export function chatCommand({ file }: Pick<ClusterConfig, 'file'>): string {
  if (path.resolve(file) === DEFAULT_CONFIG) return 'npm run chat';
  return `${ownName()} chat --config ${shellWord(file)}`;
}

export function idsOf({ servers }: ClusterConfig): string {
  return servers.map(({ id }) => id).join(', ');
}

/** Finds the server that --id names. @throws ConfigError */
export function serverOf(config: ClusterConfig, id: number): ServerConfig {
  const server = config.servers.find((one) => one.id === id);
  if (server) return server;
  throw new ConfigError([`${config.file}: servers: no server has the id ${id}, allowed: ${idsOf(config)}`]);
}

/** Writes lines to standard output. */
export function print(...lines: readonly string[]): void {
  void writeOutput(lines.map((line) => `${line}\n`).join(''));
}

/** Prints the result of a command: with --json a line for each object, otherwise the lines of text. */
export function printResult(
  flags: ReportFlags,
  json: object | readonly object[],
  text: string | readonly string[],
): void {
  const lines = flags.json ? [json].flat().map((one) => JSON.stringify(one)) : [text].flat();
  for (const line of lines) print(line);
}

/** Prints an informational message on standard error. */
export function tell(text: string): void {
  clearProgress();
  announce('synod', 'info', text);
}

/** Creates the ZeroMQ transport with the configured limits. Warnings about dropped messages and refused connections are rate-limited. */
export function transportOf(config: ClusterConfig, security: Security): Transport {
  const log = logOf('sockets');
  const onDrop = warnEvery(1000, log);
  const onRefusal = warnEvery(10_000, log);
  return createZeroMqTransport({
    limits: config.limits.transport,
    random: freshRandom(),
    security,
    listening: listeningAddresses(config),
    onDrop: ({ address, direction, reason, bytes }) =>
      onDrop(`dropped a message ${direction} at ${address}: ${reason}, ${bytes} bytes`),
    onRefusal: (refusal) => onRefusal(formatRefusal(refusal)),
    onName: namesTo(log),
  });
}

/** Returns a callback that logs changed and failed DNS lookups of host names. */
export function namesTo(log: Logger): OnName {
  return ({ name, addresses, trouble, error }) => {
    if (!trouble) return log.info(`the name ${name} now stands for ${addresses.join(', ')}`);
    const meanwhile = addresses.length > 0 ? `, so its last address is used (${addresses.join(', ')})` : '';
    if (trouble === 'unknown name')
      return log.warn(`the name ${name} is unknown${meanwhile}; check its spelling, or add it to DNS or /etc/hosts`);
    const what = error === undefined ? 'is slow' : `failed with ${error}${meanwhile}`;
    log.warn(`the lookup of the name ${name} ${what}; check the name server, or add the name to /etc/hosts`);
  };
}
