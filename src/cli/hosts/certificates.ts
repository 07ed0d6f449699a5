/** Locates the folder `tls` beside the configuration, and validates the certificate that an operator has put there. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import path from 'node:path';
import { textOf } from '../../config/keys/text-file';
import { ConfigError } from '../../config/problems';
import type { ClusterConfig } from '../../config/schema';
import { attempt } from '../../lib/attempt';
import { toDate } from '../../lib/format';
import { systemClock } from '../../lib/machine';

export const OWN_FILES = ['cert.pem', 'key.pem'] as const;

export function tlsPath({ file }: ClusterConfig, name = ''): string {
  return path.join(path.dirname(file), 'tls', name);
}

/** Reads one of `OWN_FILES`. A missing file counts as empty. @throws ConfigError */
export function readOwnFile(config: ClusterConfig, name: (typeof OWN_FILES)[number]): string {
  const file = tlsPath(config, name);
  return existsSync(file) ? textOf(file, 'put it back') : '';
}

/**
 * Checks that the operator's certificate matches its key, has not expired, and covers all `names`.
 * @throws ConfigError
 */
export function checkOwnCertificate(config: ClusterConfig, names: readonly string[]): void {
  const file = tlsPath(config, OWN_FILES[0]);
  const keyFile = tlsPath(config, OWN_FILES[1]);
  const chain = readOwnFile(config, OWN_FILES[0]);
  const key = readOwnFile(config, OWN_FILES[1]);
  const certificate = attempt(() => new X509Certificate(chain));
  if (!certificate) throw new ConfigError([`${file}: missing or invalid; put your certificate chain there, in PEM`]);
  if (!attempt(() => certificate.checkPrivateKey(createPrivateKey(key))))
    throw new ConfigError([`${keyFile}: missing or wrong; put the key of ${file} there, in PEM, without a password`]);
  if (toDate(certificate.validTo).getTime() < systemClock.wallMs())
    throw new ConfigError([`${file}: the certificate has expired; replace it`]);
  const covers = (name: string) =>
    isIP(name) ? certificate.checkIP(name) : certificate.checkHost(name, { subject: 'never' });
  const lacking = names.filter((name) => !covers(name));
  if (lacking.length > 0)
    throw new ConfigError([`${file}: the certificate does not cover ${lacking.join(', ')}; replace it`]);
}
