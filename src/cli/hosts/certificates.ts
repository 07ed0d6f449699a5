/** The folder `tls` beside the configuration, and one's own certificate in it. local-ca.ts keeps its files there too. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import path from 'node:path';
import { ConfigError } from '../../config/problems';
import type { ClusterConfig } from '../../config/schema';
import { attempt } from '../../lib/attempt';
import { toDate } from '../../lib/format';
import { systemClock } from '../../lib/machine';

export const OWN_FILES = ['cert.pem', 'key.pem'] as const;

export function tlsPath({ file }: ClusterConfig, name = ''): string {
  return path.join(path.dirname(file), 'tls', name);
}

/** @param names the names and IP addresses that Caddy will serve @throws ConfigError */
export function checkOwnCertificate(config: ClusterConfig, names: readonly string[]): void {
  const [file, keyFile] = [tlsPath(config, OWN_FILES[0]), tlsPath(config, OWN_FILES[1])];
  const certificate = attempt(() => new X509Certificate(readFileSync(file)));
  if (!certificate) throw new ConfigError([`${file}: put your certificate there, with its chain, in PEM`]);
  if (!attempt(() => certificate.checkPrivateKey(createPrivateKey(readFileSync(keyFile)))))
    throw new ConfigError([`${keyFile}: put the key of ${file} there, in PEM and without a password`]);
  if (toDate(certificate.validTo).getTime() < systemClock.wallMs())
    throw new ConfigError([`${file}: has expired; replace it`]);
  const covers = (name: string) =>
    isIP(name) ? certificate.checkIP(name) : certificate.checkHost(name, { subject: 'never' });
  const lacking = names.filter((name) => !covers(name));
  if (lacking.length > 0) throw new ConfigError([`${file}: is not valid for ${lacking.join(', ')}; get one that is`]);
}
