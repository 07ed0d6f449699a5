/**
 * `public.json`: the list of public keys in a cluster, by holder. It is not secret, and the same on every host. Running
 * processes read it again when it changes.
 */
import path from 'node:path';
import * as z from 'zod';
import { attempt } from '../../lib/attempt';
import { shellWord } from '../../lib/format';
import { isZ85Key } from '../../lib/z85';
import { ConfigError } from '../problems';
import type { ClusterConfig } from '../schema';
import { HOLDERS, holdersOf, keyFileOf, partsOf, roleOf } from './holders';
import { readKeyFile, resembles } from './key-file';
import { parsed, refuseWriters, textOf, writeAtomically } from './text-file';

const READABLE_FOR_ALL = 0o644;

const schema = z.strictObject({
  cluster: z.string(),
  keys: z.record(z.string(), z.string().refine(isZ85Key)),
});

/** Maps the name of a key's owner, such as `server-2`, to the public key in ZeroMQ's Z85 text encoding. */
export type PublicKeys = ReadonlyMap<string, string>;

export function publicKeysFile({ keys }: ClusterConfig): string {
  return path.join(keys, 'public.json');
}

/** The path of the lock file that is held while the keys are changed, so that concurrent changes do not overwrite each other. */
export function changeLock({ keys }: ClusterConfig): string {
  return path.join(keys, 'changing');
}

/**
 * @param needed the key owners that must be listed, such as `server-2`. By default the balancer and all servers
 * @throws ConfigError if the file is damaged, if one of them has none, or if two holders have the same key
 */
export function readPublicKeys(config: ClusterConfig, needed: readonly string[] = partsOf(config)): PublicKeys {
  const file = publicKeysFile(config);
  const text = textOf(file, `create the keys with: ${keygenCommand(config)}`);
  // Anyone who can write or replace this list could admit their own key to the cluster.
  refuseWriters(file);
  const wrong = 'is damaged, or not a list of public keys written by synod keygen';
  const { cluster, keys } = parsed(file, text, schema, wrong, withoutList(config));
  const damaged = damagedEntryOf(config, cluster, keys);
  if (damaged) throw new ConfigError([`${file}: is damaged: see ${damaged}; ${withoutList(config)}`]);
  if (cluster !== config.cluster) {
    throw new ConfigError([
      `${file}: these are the keys of cluster ${cluster}, but ${config.file} is for ${config.cluster}; correct "cluster" or "keys" there`,
    ]);
  }
  const known = new Map(Object.entries(keys));
  const problems = problemsOf(config, known, needed);
  if (problems.length > 0) throw new ConfigError(problems.map((problem) => `${file}: ${problem}`));
  return known;
}

/** Compares the list with the intact key files on this host. @returns the name of an entry that those prove to be damaged */
function damagedEntryOf(config: ClusterConfig, cluster: string, keys: Readonly<Record<string, string>>) {
  for (const holder of holdersOf(config)) {
    const own = attempt(() => readKeyFile(keyFileOf(config, holder)));
    if (own?.holder !== holder || !Object.values(keys).some((key) => resembles(key, own.publicKey))) continue;
    if (keys[holder] !== own.publicKey) return `keys.${holder}`;
    if (cluster !== own.cluster && own.cluster === config.cluster) return 'cluster';
  }
  return undefined;
}

/** The advice in error messages for a keys folder whose public.json is missing or unreadable. */
export function withoutList(config: ClusterConfig): string {
  const anew = `write it again in the folder that has all keys: ${keygenCommand(config)} --public`;
  return `copy it from another host of the cluster, or ${anew}`;
}

export function keygenCommand({ file }: ClusterConfig): string {
  return `npx synod keygen --config ${shellWord(file)}`;
}

export function writePublicKeys(config: ClusterConfig, keys: PublicKeys): Promise<void> {
  const content = { cluster: config.cluster, keys: Object.fromEntries(keys) };
  return writeAtomically(publicKeysFile(config), content, READABLE_FOR_ALL);
}

function problemsOf(config: ClusterConfig, known: PublicKeys, needed: readonly string[]): readonly string[] {
  const missing = needed.filter((holder) => !known.has(holder));
  const unknown = [...known.keys()].filter((holder) => roleOf(holder) === undefined);
  const holders = [...known];
  const shared = holders.filter(([, key], index) => holders.findIndex(([, other]) => other === key) < index);
  return [
    ...missing.map((holder) => `${holder} has no key; create one with: ${keygenCommand(config)} --for ${holder}`),
    ...unknown.map((holder) => `found ${holder}, allowed: ${HOLDERS}; delete that line`),
    ...shared.map(
      ([holder]) =>
        `${holder} has the same key as another holder; delete its line, then run: ${keygenCommand(config)} --for ${holder}`,
    ),
  ];
}
