/**
 * The addresses at which a client can reach its cluster (ADR 60). The "given" ones come from a key file, link, token or
 * configuration, and the "reported" ones from the cluster itself. Given balancers are always kept, as they may be the only route
 * through a NAT. A given URL is dropped once the cluster reports another, because its next owner could impersonate the chat.
 */

import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import { attempt } from '../../lib/attempt';
import { replaceFile } from '../../lib/directories';
import { xdgFolder } from '../../lib/files';
import { baseUrlOf } from '../../lib/format';
import type { Addresses } from '../../protocol/wire/frames';
import { hostOf, isAddress, isLoopbackHost, isWebAppUrl, MAX_BALANCERS } from '../schema';
import { DEFAULT_URL } from './invitation-link';
import { chatIdOf, type KeyTarget } from './key-file';

const url = z.string().refine(isWebAppUrl);
const schema = z.object({
  url: url.optional(),
  balancers: z.array(z.string().refine(isAddress)).min(1).max(MAX_BALANCERS),
  gateways: z.array(url).max(MAX_BALANCERS),
});

export class KnownAddresses {
  /** The addresses that the cluster last reported, or the given ones until its first report. */
  reported: Addresses;

  /**
   * @param file where the reported addresses are saved for the next process
   * @param source whether the given addresses come from an unconfirmed link, or from a token
   */
  constructor(
    private readonly given: Addresses,
    private readonly file?: string,
    private readonly source?: 'unconfirmed' | 'token',
  ) {
    const stored = file ? attempt(() => schema.parse(JSON.parse(readFileSync(file, 'utf8')))) : undefined;
    this.reported = stored ?? given;
  }

  /**
   * Whether this chat is known only from a link (it is unconfirmed), and has never reported its addresses. That means
   * that no login there has succeeded yet.
   */
  get isNew(): boolean {
    return this.source === 'unconfirmed' && this.reported === this.given;
  }

  get url(): string | undefined {
    return this.reported.url ?? this.given.url;
  }

  /** The balancers to try first: the given ones, unless the cluster has since reported others. */
  get firstChoice(): readonly string[] {
    const { given, reported } = this;
    return reported.balancers.every((one) => given.balancers.includes(one)) ? given.balancers : reported.balancers;
  }

  get balancers(): readonly string[] {
    return [...new Set([...this.firstChoice, ...this.given.balancers])];
  }

  /** The balancers, the chat's URL and the hosts' own URLs. */
  all(): readonly string[] {
    const urls = [this.url, ...this.reported.gateways].flatMap((one) => one ?? []);
    // Leave out the default localhost URL, which links carry if a chat has no URL. Any local program could be listening
    // there.
    return [...this.balancers, ...new Set(urls.map(baseUrlOf).filter((one) => one !== baseUrlOf(DEFAULT_URL)))];
  }

  /**
   * Whether the cluster has reported this balancer, or a URL on the same host. Links may list a balancer under the
   * URL's host name (`linkedEndpointsOf`).
   */
  isReported(balancer: string): boolean {
    const { url, balancers } = this.reported;
    const host = hostOf(balancer);
    return balancers.includes(balancer) || (url !== undefined && host === hostOf(url) && !isLoopbackHost(host));
  }

  learn(addresses: Addresses): void {
    const { data } = schema.safeParse(addresses);
    if (!data || (!this.isNew && JSON.stringify(data) === JSON.stringify(this.reported))) return;
    this.reported = data;
    this.save();
  }

  private save(): void {
    const { file, given, reported } = this;
    const isOutdated = ![baseUrlOf(DEFAULT_URL), ...this.all()].includes(baseUrlOf(given.url ?? DEFAULT_URL));
    // A client that uses a token saves the reported addresses only once the URL in the token is outdated. Without the
    // saved file, the next process could post to that outdated URL during an outage.
    if (this.source === 'token' && !isOutdated) return;
    // Ignore write errors: with a read-only home folder, each process simply learns the addresses again.
    if (file) attempt(() => replaceFile(file, JSON.stringify(reported)));
  }
}

/**
 * A chat's addresses, including those that earlier processes have saved. Tokens use a separate file, because the
 * balancer key in a token is not verified.
 */
export function knownAddressesOf(given: Addresses, chat: KeyTarget, isByToken: boolean): KnownAddresses {
  if (isByToken) return new KnownAddresses(given, addressesFile(`token ${chatIdOf(chat)} ${given.url}`), 'token');
  return new KnownAddresses(given, addressesFile(chatIdOf(chat)), chat.isUnconfirmed ? 'unconfirmed' : undefined);
}

/** Returns the path of the file that stores a chat's addresses. `chatId` is the result of `chatIdOf`. */
function addressesFile(chatId: string): string {
  const name = `addresses-${createHash('sha256').update(chatId).digest('hex').slice(0, 16)}.json`;
  return path.join(xdgFolder(process.env, 'XDG_STATE_HOME', '.local/state'), 'synod', name);
}
