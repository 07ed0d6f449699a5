/** Finds the cluster that a client command connects to: by a configuration, a key file, a link or an address. */
import { existsSync } from 'node:fs';
import { badRoom, roomName } from '../../chat/names';
import { explain } from '../../chat/refusals';
import { CLIENT, keyFileOf } from '../../config/keys/holders';
import { baseLinkOf, DEFAULT_URL, joinedKeyFile } from '../../config/keys/invitation-link';
import { type KeyFile, readClientKey, targetOfKey } from '../../config/keys/key-file';
import { identityOfToken, parseToken } from '../../config/keys/token';
import { type Limits, limitsWithoutConfig } from '../../config/limits';
import { loadConfig } from '../../config/load';
import {
  A_URL,
  type ClusterConfig,
  endpointsOf,
  isAddress,
  isWebAppUrl,
  linkedEndpointsOf,
  MAX_BALANCERS,
} from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import type { SocketSecurity } from '../../protocol/transport/security';
import { type ConfigFlags, configOf, DEFAULT_CONFIG, tell } from '../context';
import { usageError } from '../errors';
import { addressesForServers, clientSecurity, hasServerKey, insecureAt } from '../security';

const NEEDS_KEY = 'add the key of a client of that cluster with --key FILE, or --insecure if the cluster runs that way';

export interface TargetFlags extends ConfigFlags {
  /** Addresses of balancers, separated by commas. */
  readonly connect?: string;
  /** A client's key file, instead of the one that belongs to the configuration. */
  readonly key?: string;
  /** The URL of the web app; overrides the one in the configuration or the key file. */
  readonly url?: string;
}

export interface Target {
  /** The balancers' addresses for clients. */
  readonly endpoints: readonly string[];
  /** The expected cluster name; '' accepts any cluster. */
  readonly cluster: string;
  readonly limits: Limits;
  readonly security: SocketSecurity;
  /** The base of every invitation link to this cluster: web app URL, endpoints and client key (config/keys/invitation-link.ts). */
  readonly baseLink: string;
  /** The cluster's configuration. Set only if this host has a server key, and neither --key nor --insecure is given. */
  readonly hostConfig?: ClusterConfig | undefined;
  readonly signIn?: ClusterConfig['signIn'];
  /** The bot's identity, if SYNOD_TOKEN is set. */
  readonly byToken?: ReturnType<typeof identityOfToken>;
}

/** The options that identify the user. They conflict with SYNOD_TOKEN, which carries its own identity. */
const IDENTITY_FLAGS = ['nick', 'identity', 'join', 'anonymous'] as const;

/**
 * Like `targetOf`, for commands that a bot can run. With SYNOD_TOKEN no file is needed: the token holds the bot's identity and
 * the cluster's addresses, which flags can override.
 * @throws ConfigError, ExitError
 */
export function chatTargetOf(
  flags: TargetFlags & { readonly [Name in (typeof IDENTITY_FLAGS)[number]]?: unknown },
  linked?: KeyFile,
): Target {
  const text = process.env.SYNOD_TOKEN?.trim();
  if (!text) return targetOf(flags, linked);
  const other = IDENTITY_FLAGS.find((name) => flags[name] !== undefined);
  if (other) throw usageError(`--${other} and SYNOD_TOKEN: use only one of them`);
  const token = parseToken(text);
  if (!token) throw new ExitError(EXIT.config, 'SYNOD_TOKEN: not a token; copy the whole output of synod bot add');
  return { ...targetOf(flags, token.clientKey), byToken: identityOfToken(token.secret) };
}

/**
 * Finds the cluster to connect to.
 * @param linked the client key from an invitation link or token; ignored with --config, --key or --insecure
 * @throws ConfigError, ExitError
 */
export function targetOf(flags: TargetFlags, linked?: KeyFile): Target {
  const { config, connect, url } = flags;
  if (url !== undefined && !isWebAppUrl(url)) throw usageError(`--url ${url}: allowed: ${A_URL.error}`);
  const named = connect === undefined ? undefined : [...new Set(connect.split(','))];
  if (named && named.length > MAX_BALANCERS) {
    throw usageError(`--connect ${connect}: name at most ${MAX_BALANCERS} addresses`);
  }
  if (named && !named.every(isAddress)) {
    throw usageError(`--connect ${connect}: not an address; write it like tcp://127.0.0.1:7300`);
  }
  if (flags.insecure && flags.key !== undefined) {
    throw usageError('--insecure and --key: use only one of them');
  }
  if (linked && config === undefined && flags.key === undefined && !flags.insecure)
    return byKeyFile('the link', linked, flags, named);
  const hasConfig = config !== undefined || (process.env.SYNOD_CONFIG ?? '') !== '';
  const defaultKey = () => process.env.SYNOD_KEY || (hasConfig ? undefined : joinedKey());
  const key = flags.insecure ? undefined : (flags.key ?? defaultKey());
  if (hasConfig || (connect === undefined && key === undefined)) return byConfiguration(flags, key, named);
  if (key !== undefined) return byKeyFile(key, readClientKey(key), flags, named);
  if (!flags.insecure) throw usageError(`--connect ${connect}: ${NEEDS_KEY}`);
  const endpoints = named ?? [];
  const baseLink = baseLinkOf(url ?? DEFAULT_URL, endpoints, undefined);
  return { endpoints, cluster: '', security: insecureAt(endpoints, tell), limits: limitsWithoutConfig(), baseLink };
}

/**
 * The path of the client key saved from an invitation link, if any. Undefined in a source checkout that has set up its own
 * development cluster, so that commands connect to that cluster.
 */
export function joinedKey(): string | undefined {
  const hasLocalCluster = existsSync(DEFAULT_CONFIG) && existsSync(loadConfig(DEFAULT_CONFIG).keys);
  return !hasLocalCluster && existsSync(joinedKeyFile()) ? joinedKeyFile() : undefined;
}

function byConfiguration(flags: TargetFlags, key: string | undefined, named?: readonly string[]): Target {
  const written = configOf(flags);
  const endpoints = named ?? endpointsOf(written);
  // List the --connect addresses as additional balancers, so that they are authenticated with the balancers' public key.
  const elsewhere = (named ?? []).map((clients) => ({ ...written.balancers[0], clients }));
  const config = { ...written, balancers: [...written.balancers, ...elsewhere] as const };
  if (addressesForServers(written).some((address) => endpoints.includes(address))) {
    const where = endpointsOf(written).join(' or ');
    throw usageError(`--connect ${flags.connect}: only servers connect there; clients connect to ${where}`);
  }
  const security = clientSecurity(config, key, flags);
  const clientKey = flags.insecure ? undefined : readClientKey(key ?? keyFileOf(config, CLIENT));
  const baseLink = baseLinkOf(flags.url ?? config.url ?? DEFAULT_URL, named ?? linkedEndpointsOf(written), clientKey);
  const hostConfig = !flags.insecure && flags.key === undefined && hasServerKey(written) ? written : undefined;
  return {
    endpoints,
    cluster: config.cluster,
    limits: config.limits,
    security,
    baseLink,
    hostConfig,
    signIn: config.signIn,
  };
}

/** Builds the target from a client key file alone. @param from the key's origin, for error messages */
function byKeyFile(from: string, key: KeyFile, { url }: TargetFlags, named?: readonly string[]): Target {
  const target = targetOfKey(from, key);
  const endpoints = named ?? target.endpoints;
  return {
    ...target,
    endpoints,
    limits: limitsWithoutConfig(),
    baseLink: baseLinkOf(url ?? key.url ?? DEFAULT_URL, endpoints, key),
  };
}

/** Validates and normalizes a room's name. @param source the argument that the error names @throws ExitError */
export function roomOf(name: string, { chat }: Limits, source = `--room ${name}`): string {
  const room = roomName(name, chat);
  if (room === undefined) throw usageError(`${source}: ${explain(badRoom(name, chat)).message}`);
  return room;
}
