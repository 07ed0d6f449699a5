/** The secret that all gateways of a cluster share, and the keys derived from it. Servers know only the public signing key. */
import { createECDH, hkdfSync, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { keyOfSeed, signerOfKey } from '../../lib/secret-keys';
import { keyText, type Signer } from '../../lib/signer';
import { fileProblem } from '../../lib/system-errors';
import { ConfigError } from '../problems';
import type { ClusterConfig, OidcConfig } from '../schema';
import { createSecretFile, requireOwnerOnly, textOf } from './text-file';

const SECRET_BYTES = 32;
const FILE = 'gateway.secret';
/** The name of the file up to version 0.3.0. */
const OLD_FILE = 'irc.secret';

/** Returns the path of the gateways' secret file. Throws a `ConfigError` if the file still has its old name. */
export function gatewaySecretFile({ keys }: Pick<ClusterConfig, 'keys'>): string {
  const file = path.join(keys, FILE);
  refuseOldName(file);
  return file;
}

/**
 * Throws if the secret file is missing at the given path, but exists under its other name: the one up to 0.3.0, or the
 * current one. The secret would otherwise count as missing, and a new one would be generated.
 */
function refuseOldName(file: string): void {
  if (existsSync(file)) return;
  const beside = (name: string) => path.join(path.dirname(file), name);
  if (path.basename(file) === FILE && existsSync(beside(OLD_FILE)))
    throw new ConfigError([`${beside(OLD_FILE)}: this file has a new name; rename it to ${FILE}`]);
  if (path.basename(file) === OLD_FILE && existsSync(beside(FILE)))
    throw new ConfigError([`${file}: this file has a new name; use --secret ${beside(FILE)}`]);
}

export function newGatewaySecret(): Uint8Array {
  return randomBytes(SECRET_BYTES);
}

/**
 * Creates the secret file atomically, so concurrent calls are safe.
 * @returns false if the file exists already
 * @throws ConfigError if it cannot be written
 */
export function makeGatewaySecret(file: string, secret = newGatewaySecret()): boolean {
  if (existsSync(file)) return false;
  refuseOldName(file);
  try {
    return createSecretFile(file, `${Buffer.from(secret).toString('hex')}\n`);
  } catch (cause) {
    throw new ConfigError([fileProblem(file, 'cannot be written', cause)], { cause });
  }
}

/** Reads the gateways' shared secret. Throws a `ConfigError` if the file is unusable. */
export function readGatewaySecret(file: string): Uint8Array {
  const remedy = 'copy it from another gateway or a backup: passwords and push notifications depend on it';
  const [secret = ''] = textOf(file, remedy).split(/\r?\n/);
  if (!/^[0-9a-f]{64}$/.test(secret))
    throw new ConfigError([`${file}: is damaged, as it is not ${2 * SECRET_BYTES} hexadecimal digits; ${remedy}`]);
  requireOwnerOnly(file);
  return Buffer.from(secret, 'hex');
}

/** The key with which a gateway authenticates to the servers. */
export function gatewaySigner(secret: Uint8Array): Signer {
  // "door" is the gateway's former name. The label must stay, because changing it would change `people.gatewayKey`.
  return signerOfKey(keyOfSeed(derived(secret, 'synod door')));
}

/** The gateways' public key, as it appears in the configuration under `people.gatewayKey`. */
export function gatewayKeyOf(secret: Uint8Array): string {
  return keyText(gatewaySigner(secret).key);
}

/** The advice for a secret file whose key is not the cluster's. */
export function wrongSecretAdvice(secret: Uint8Array): string {
  const ifLost = `set people.gatewayKey to ${gatewayKeyOf(secret)} and restart the servers; everybody then needs a new IRC password`;
  return `${FILE} is damaged, or is another cluster's; copy it from a gateway that works, or from the folder that synod init made. If all copies are lost, ${ifLost}`;
}

/** The VAPID key pair (P-256, RFC 8292) with which gateways sign Web Push requests, in base64url. */
export function vapidKeysOf(secret: Uint8Array): { readonly publicKey: string; readonly privateKey: string } {
  const key = derived(secret, 'synod vapid');
  // A P-256 private key must be less than the curve's order, which is just below 2^256. Clearing the top bit ensures that.
  key[0] = (key[0] as number) & 0x7f;
  const curve = createECDH('prime256v1');
  curve.setPrivateKey(key);
  return { publicKey: curve.getPublicKey('base64url'), privateKey: key.toString('base64url') };
}

/** The key with which gateways encrypt pending sign-ins, refresh tokens, and the URLs that Slack bots get. */
export function sealingKeyOf(secret: Uint8Array): Uint8Array {
  return derived(secret, 'synod single sign-on');
}

/** Reads the OpenID Connect client secret, which only gateways need. Throws a `ConfigError` if its file is unusable. */
export function readClientSecret({ clientSecretFile: file }: OidcConfig): string {
  const remedy = 'put the client secret from the identity provider into it';
  const secret = textOf(file, remedy).trim();
  if (secret === '') throw new ConfigError([`${file}: is empty; ${remedy}`]);
  return secret;
}

/** The key from which gateways derive the codes in transactional mails. */
export function mailKeyOf(secret: Uint8Array): Uint8Array {
  return derived(secret, 'synod letters');
}

function derived(secret: Uint8Array, purpose: string): Buffer {
  return Buffer.from(hkdfSync('sha256', secret, '', purpose, SECRET_BYTES));
}
