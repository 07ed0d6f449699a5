/** Key files. Each contains the secret key of a server, the balancers or the clients, and only its owner may read it. */
import { createPrivateKey, createPublicKey } from 'node:crypto';
import path from 'node:path';
import * as z from 'zod';
import { InvariantError } from '../../lib/assert';
import { baseUrlOf } from '../../lib/format';
import { isZ85Key, z85, z85Decoded } from '../../lib/z85';
import type { KeyPair, Security } from '../../protocol/transport/security';
import { ConfigError } from '../problems';
import { isAddress, isWebAppUrl, MAX_BALANCERS } from '../schema';
import { CLIENT, roleOf } from './holders';
import { OWNER_ONLY, parsed, requireOwnerOnly, textOf, writeAtomically } from './text-file';

/** The PKCS#8 encoding of an X25519 private key is this prefix followed by the key's bytes (RFC 8410). */
const PKCS8_HEAD = Buffer.from('302e020100300506032b656e04220420', 'hex');

const key = z.string().refine(isZ85Key);
const others = z.array(z.string().refine(isAddress)).max(MAX_BALANCERS - 1);

const schema = z.strictObject({
  cluster: z.string(),
  holder: z.string().refine((text) => roleOf(text) !== undefined),
  publicKey: key,
  secretKey: key,
  /** Only in the clients' key file: the balancers' addresses (the first, then any others) and their shared public key. */
  balancer: z.strictObject({ address: z.string(), others: others.optional(), publicKey: key }).optional(),
  /** Only for clients: the public URL of the web app. */
  url: z.string().refine(isWebAppUrl).optional(),
  /** Set if the chat at `url` has not confirmed this balancer key, so that only a link vouches for it (ADR 69). */
  isUnconfirmed: z.boolean().optional(),
});

/** The content of a key file: everything that its holder needs to connect. */
export type KeyFile = z.output<typeof schema>;

/** Reads a key file. Throws a `ConfigError` if the file is missing, is damaged, or may be read by other users. */
export function readKeyFile(file: string): KeyFile {
  const named = path.basename(file, '.key');
  const holder = roleOf(named) === undefined ? CLIENT : named;
  const remedy = `copy it from the folder that synod init made, or create a new one with synod keygen --for ${holder}`;
  const content = parsed(
    file,
    textOf(file, remedy),
    schema,
    'is damaged, or not a key file written by synod keygen',
    remedy,
  );
  if (publicKeyOf(z85Decoded(content.secretKey)) !== content.publicKey)
    throw new ConfigError([`${file}: is damaged, as its secret key does not match its public key; ${remedy}`]);
  requireOwnerOnly(file);
  return content;
}

export function publicKeyOf(secret: Uint8Array): string {
  const key = createPrivateKey({ key: Buffer.concat([PKCS8_HEAD, secret]), format: 'der', type: 'pkcs8' });
  return z85(createPublicKey(key).export({ format: 'der', type: 'spki' }).subarray(-secret.length));
}

/**
 * Whether two public keys have most of their characters in common. Two generated keys never do, so if such keys differ, one is a
 * damaged copy of the other, and not an outdated key.
 */
export function resembles(one: string, other: string): boolean {
  return [...one].filter((character, at) => character === other[at]).length > one.length / 2;
}

/** Writes a key file that only its owner may read, replacing any existing one. */
export function writeKeyFile(file: string, content: KeyFile): Promise<void> {
  return writeAtomically(file, content, OWNER_ONLY);
}

export function pairOf({ publicKey, secretKey }: KeyFile): KeyPair {
  return { publicKey, secretKey };
}

// ---- clients that have a key file but no configuration --------------------------------------------------------------

export interface KeyTarget {
  /** The balancers' addresses for clients. */
  readonly endpoints: readonly string[];
  /** The chat's URL, if it has one. */
  readonly url?: string | undefined;
  readonly cluster: string;
  readonly security: Security;
  readonly isUnconfirmed?: boolean | undefined;
}

/**
 * The ID after which a chat's files on this device are named. For an unconfirmed chat it includes the URL, so that a
 * forged link cannot reach the files of the chat whose balancer key it claims.
 */
export function chatIdOf({ security, endpoints, url = '', isUnconfirmed }: KeyTarget): string {
  const balancerKey = security.connecting(endpoints[0] ?? '').theirs;
  return isUnconfirmed ? `${balancerKey} ${baseUrlOf(url)}` : balancerKey;
}

/** Returns the chat that a client key file leads to. Throws a `ConfigError` if it is not a client's key, or has no balancer address. */
export function targetOfKey(file: string, key = readClientKey(file)): KeyTarget {
  const { balancer, cluster, url, isUnconfirmed } = key;
  if (!balancer)
    throw new ConfigError([
      `${file}: does not say where the balancer is; create a new one with synod keygen --for ${key.holder}`,
    ]);
  const security: Security = {
    binding: () => {
      throw new InvariantError('tried to listen on a port with a client key, which can only connect');
    },
    connecting: () => ({ own: pairOf(key), theirs: balancer.publicKey }),
    admits: () => false,
    onChange: () => {},
  };
  return { endpoints: [balancer.address, ...(balancer.others ?? [])], url, cluster, security, isUnconfirmed };
}

/** Reads a key file, and throws a `ConfigError` unless it has the clients' key. */
export function readClientKey(file: string): KeyFile {
  const key = readKeyFile(file);
  if (roleOf(key.holder) !== 'client')
    throw new ConfigError([`${file}: found the key of ${key.holder}; a client's key is needed, such as client.key`]);
  return key;
}
