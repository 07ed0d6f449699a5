/**
 * Issues the root certificate of Caddy's local CA, for a chat without a public DNS name.
 *
 * Every host has the root's key, and every user's browser trusts the root, so a stolen key could impersonate any
 * website. Unlike the root that Caddy would create, this one therefore has name constraints (RFC 5280, 4.2.1.10):
 * browsers accept it only for the chat's names.
 */
import { spawnSync } from 'node:child_process';
import { createHash, generateKeyPairSync } from 'node:crypto';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { isIP, isIPv4 } from 'node:net';
import { createSecretFile } from '../../config/keys/text-file';
import type { ClusterConfig } from '../../config/schema';
import { BY_UMASK, makeFolder } from '../../lib/directories';
import { EXIT, ExitError } from '../../lib/exit';
import { print } from '../common/context';
import { tlsPath } from './certificates';

export const ROOT_FILES = ['root.crt', 'root.key'] as const;
/** The prefix of the root certificate's subject, by which `synod deploy` recognises a root that Synod has issued. */
export const ROOT_NAME = 'Synod local CA';
const [CERTIFICATE, KEY] = ROOT_FILES;
/** The OpenSSL configuration from which the root was made. It is kept as the record of which names the root permits. */
const REQUEST = 'root.cnf';
const VALID_DAYS = 3650;
/**
 * Dummy entries for the root's name constraints. A root with no DNS constraint would be valid for all DNS names, and likewise for IP
 * addresses, so it always gets one entry of each kind that matches nothing real.
 */
const UNUSABLE_NAMES = ['invalid', '0.0.0.0'];

/** The root certificate in PEM, once `synod deploy` has issued it. */
export function localRootOf(config: ClusterConfig): string | undefined {
  return config.certificates === 'local' ? readTlsFile(config, CERTIFICATE) : undefined;
}

/** The SHA-256 of the root's key file, in hexadecimal. A missing file counts as empty. */
export function rootKeyHashOf(config: ClusterConfig): string {
  return createHash('sha256')
    .update(readTlsFile(config, KEY) ?? '')
    .digest('hex');
}

/**
 * Issues the root certificate, unless the existing one already permits these names. A new certificate keeps the key and the subject, so
 * browsers that trust only the old certificate go on accepting the old names.
 * @param names IP addresses and DNS names. A DNS name also permits its subdomains
 * @throws ExitError if OpenSSL is missing or fails
 */
export function issueLocalRoot(config: ClusterConfig, names: readonly string[]): void {
  const wasIssued = ROOT_FILES.every((name) => existsSync(tlsPath(config, name)));
  const constraints = (wasIssued && readTlsFile(config, REQUEST)?.split(/, |\n/)) || [];
  const lacking = names.filter((name) => !permits(constraints, name));
  if (lacking.length === 0) return;
  makeFolder(tlsPath(config), BY_UMASK);
  if (!existsSync(tlsPath(config, KEY))) createSecretFile(tlsPath(config, KEY), newKey());
  const next = `${REQUEST}.next`;
  writeFileSync(tlsPath(config, next), requestOf(`${ROOT_NAME} ${rootKeyHashOf(config).slice(0, 8)}`, names));
  const words = `req -x509 -new -sha256 -days ${VALID_DAYS} -config ${next} -key ${KEY} -out ${CERTIFICATE}`.split(' ');
  const { status, error, stderr } = spawnSync('openssl', words, { cwd: tlsPath(config), encoding: 'utf8' });
  const file = tlsPath(config, CERTIFICATE);
  if (error) throw new ExitError(EXIT.failure, `cannot create ${file} without openssl; install it on this machine`);
  if (status !== 0) throw new ExitError(EXIT.failure, `cannot create ${file}: openssl says ${stderr.split('\n')[0]}`);
  renameSync(tlsPath(config, next), tlsPath(config, REQUEST));
  if (wasIssued) print(`${file} is new. Browsers and terminals refuse ${lacking.join(', ')} until they trust it.`);
}

function readTlsFile(config: ClusterConfig, name: string): string | undefined {
  const file = tlsPath(config, name);
  return existsSync(file) ? readFileSync(file, 'utf8') : undefined;
}

function newKey(): string | Buffer {
  return generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'sec1', format: 'pem' });
}

/** The root's OpenSSL configuration (x509v3_config(5)). `pathlen:1` allows Caddy's intermediate certificate. */
function requestOf(subject: string, names: readonly string[]): string {
  return `[req]
prompt = no
string_mask = utf8only
distinguished_name = subject
x509_extensions = extensions
[subject]
CN = ${subject}
[extensions]
basicConstraints = critical, CA:true, pathlen:1
keyUsage = critical, keyCertSign, cRLSign
extendedKeyUsage = serverAuth
subjectKeyIdentifier = hash
nameConstraints = critical, ${constraintsOf(names).join(', ')}
`;
}

function constraintsOf(names: readonly string[]): readonly string[] {
  // A name without a dot, such as `chat`, may also be a top-level domain. Exclude its subdomains, unless a host uses
  // one.
  const dotless = names.filter((name) => !/[.:]/.test(name) && !names.some((other) => other.endsWith(`.${name}`)));
  return [...[...UNUSABLE_NAMES, ...names].map(permitted), ...dotless.map(excludedBelow)];
}

function permits(constraints: readonly string[], name: string): boolean {
  const labels = name.split('.');
  const above = labels.slice(1).map((_, index) => labels.slice(index + 1).join('.'));
  const isPermitted = [name, ...above].some((one) => constraints.includes(permitted(one)));
  return isPermitted && !above.some((one) => constraints.includes(excludedBelow(one)));
}

function permitted(name: string): string {
  if (!isIP(name)) return `permitted;DNS:${name}`;
  return `permitted;IP:${name}/${isIPv4(name) ? '255.255.255.255' : 'ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff'}`;
}

function excludedBelow(name: string): string {
  return `excluded;DNS:.${name}`;
}
