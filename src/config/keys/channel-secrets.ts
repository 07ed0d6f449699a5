/** The secrets with which gateways authenticate to the mail server and to the pager services. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { PAGER_SERVICES, type PagerService } from '../../chat/values/pager-services';
import { ConfigError } from '../problems';
import type { ClusterConfig } from '../schema';
import { requireOwnerOnly, textOf } from './text-file';

export const MAIL_PASSWORD = /^[^\0\r\n]+$/;
export const PAGER_SECRET = /^[!-~]+$/;

/** The files that each gateway needs for the configured channels. */
export function channelSecretFiles(config: ClusterConfig): readonly string[] {
  return [
    ...mailPasswordFiles(config),
    ...config.pagers.flatMap(({ service }) => pagerSecretFile(config, service) ?? []),
  ];
}

/**
 * The path of the mail password file, as a list of one. The list is empty if `mail.url` has no user, or includes the
 * password.
 */
export function mailPasswordFiles({ keys, mail }: Pick<ClusterConfig, 'keys' | 'mail'>): readonly string[] {
  const url = mail && new URL(mail.url);
  return url?.username && !url.password ? [path.join(keys, 'mail.password')] : [];
}

/** Reads the password for the mail server. Throws a `ConfigError` if its file is unusable. */
export function readMailPassword(config: Pick<ClusterConfig, 'keys' | 'mail'>): string {
  const [file] = mailPasswordFiles(config);
  if (!file) return config.mail ? decodeURIComponent(new URL(config.mail.url).password) : '';
  requireOwnerOnly(file);
  const remedy = 'put the password for the mail server into it';
  const password = textOf(file, remedy).replace(/\r?\n$/, '');
  if (!MAIL_PASSWORD.test(password)) throw new ConfigError([`${file}: is empty or damaged; ${remedy}`]);
  return password;
}

/** The path of a pager service's secret; undefined if the secret is optional and the file does not exist. */
export function pagerSecretFile({ keys }: ClusterConfig, service: PagerService): string | undefined {
  const { secretFile, isSecretOptional } = PAGER_SERVICES[service];
  const file = path.join(keys, secretFile);
  return isSecretOptional && !existsSync(file) ? undefined : file;
}

/** Reads a pager service's secret, or returns '' if it has none. Throws a `ConfigError` if its file is unusable. */
export function readPagerSecret(config: ClusterConfig, service: PagerService): string {
  const file = pagerSecretFile(config, service);
  if (!file) return '';
  const remedy = `put the secret for pagers.${service} into it, as docs/how-to/pagers.md describes`;
  const secret = textOf(file, remedy).trim();
  if (!PAGER_SECRET.test(secret)) throw new ConfigError([`${file}: does not contain exactly one word; ${remedy}`]);
  requireOwnerOnly(file);
  return secret;
}

/** Throws a `ConfigError` if the secret of a configured pager service is unusable. */
export function checkPagerSecrets(config: ClusterConfig): void {
  for (const { service } of config.pagers) readPagerSecret(config, service);
}
