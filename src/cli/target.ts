/** Finds the cluster that a client command connects to: by a configuration, a key file or an address. */
import { type Limits, limitsWithoutConfig } from '../config/limits';
import { endpointsOf, isAddress, MAX_BALANCERS } from '../config/schema';
import { targetOfKey } from '../keys/key-file';
import { EXIT, ExitError } from '../lib/exit';
import type { SocketSecurity } from '../transport/security';
import { type ConfigFlags, configOf, tell } from './context';
import { addressesForServers, clientSecurity, insecureAt, type SecurityFlags } from './security';

const NEEDS_KEY = 'add the key of a client of that cluster with --key FILE, or --insecure if the cluster runs that way';

export interface TargetFlags extends ConfigFlags, SecurityFlags {
  /** Addresses of balancers, separated by commas. */
  readonly connect?: string;
  /** A client's key file, instead of the one that belongs to the configuration. */
  readonly key?: string;
}

export interface Target {
  /** The balancers' addresses for clients. */
  readonly endpoints: readonly string[];
  /** '' accepts any cluster. */
  readonly cluster: string;
  readonly limits: Limits;
  readonly security: SocketSecurity;
}

/** @throws ConfigError, ExitError */
export function targetOf(flags: TargetFlags): Target {
  const { config, connect, key = process.env.SYNOD_KEY || undefined } = flags;
  const named = connect === undefined ? undefined : [...new Set(connect.split(','))];
  if (named && named.length > MAX_BALANCERS) {
    throw new ExitError(EXIT.usage, `--connect ${connect}: name at most ${MAX_BALANCERS} addresses`);
  }
  if (named && !named.every(isAddress)) {
    throw new ExitError(EXIT.usage, `--connect ${connect}: not an address; write it like tcp://127.0.0.1:7300`);
  }
  if (flags.insecure && flags.key !== undefined) {
    throw new ExitError(EXIT.usage, '--insecure and --key: use only one of them');
  }
  const hasConfig = config !== undefined || (process.env.SYNOD_CONFIG ?? '') !== '';
  if (hasConfig || (connect === undefined && key === undefined)) return byConfiguration(flags, key, named);
  return { ...byKey(flags, key, named), limits: limitsWithoutConfig() };
}

function byConfiguration(flags: TargetFlags, key: string | undefined, named?: readonly string[]): Target {
  const written = configOf(flags);
  const endpoints = named ?? endpointsOf(written);
  // The key of the balancers is expected at the named addresses, too.
  const elsewhere = (named ?? []).map((clients) => ({ ...written.balancers[0], clients }));
  const config = { ...written, balancers: [...written.balancers, ...elsewhere] as const };
  if (addressesForServers(written).some((address) => endpoints.includes(address))) {
    const where = endpointsOf(written).join(' or ');
    throw new ExitError(
      EXIT.usage,
      `--connect ${flags.connect}: only servers connect there; clients connect to ${where}`,
    );
  }
  return {
    endpoints,
    cluster: config.cluster,
    limits: config.limits,
    security: clientSecurity(config, key, flags, tell),
  };
}

/** For a client without a configuration. It has a key file, or only an address. */
function byKey(
  { connect, insecure }: TargetFlags,
  key: string | undefined,
  named?: readonly string[],
): Omit<Target, 'limits'> {
  if (insecure || key === undefined) {
    if (!insecure) throw new ExitError(EXIT.usage, `--connect ${connect}: ${NEEDS_KEY}`);
    const endpoints = named ?? [''];
    return { endpoints, cluster: '', security: insecureAt(endpoints, tell) };
  }
  const target = targetOfKey(key);
  return { ...target, endpoints: named ?? target.endpoints };
}
