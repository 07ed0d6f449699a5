/**
 * The addresses at which a client can reach its cluster (ADR 60): those that it was given in a key file, link, token or
 * configuration, and those that the cluster last reported. The given balancers are kept, as they may be the only way through a NAT.
 * A given URL that the cluster does not report may have been given up, and its next owner could pose as the chat.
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
  /** What the cluster last reported; the given addresses until it has. */
  reported: Addresses;

  /**
   * @param file keeps the reported addresses for the next process
   * @param source whether the given addresses are those of an unconfirmed chat, or of a token
   */
  constructor(
    private readonly given: Addresses,
    private readonly file?: string,
    private readonly source?: 'unconfirmed' | 'token',
  ) {
    const stored = file ? attempt(() => schema.parse(JSON.parse(readFileSync(file, 'utf8')))) : undefined;
    this.reported = stored ?? given;
  }

  /** Whether this is an unconfirmed chat that has never reported its addresses, as a gateway does after a login. */
  get isNew(): boolean {
    return this.source === 'unconfirmed' && this.reported === this.given;
  }

  get url(): string | undefined {
    return this.reported.url ?? this.given.url;
  }

  /** The balancers among which to choose at the start: the given ones, unless the cluster has others by now. */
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
    // Links of a chat without a URL have the default one, at which anything may listen on this machine.
    return [...this.balancers, ...new Set(urls.map(baseUrlOf).filter((one) => one !== baseUrlOf(DEFAULT_URL)))];
  }

  /** Whether the cluster has reported this balancer, or a URL on its host, under whose name links list it (`linkedEndpointsOf`). */
  isReported(balancer: string): boolean {
    const [{ url, balancers }, host] = [this.reported, hostOf(balancer)];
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
    // A token needs a file only once its URL is outdated. The next process would otherwise send its posts there in an outage.
    if (this.source === 'token' && !isOutdated) return;
    // With a read-only home folder, each process learns the addresses anew.
    if (file) attempt(() => replaceFile(file, JSON.stringify(reported)));
  }
}

/** The addresses of a chat, with what earlier processes have learned. A token proves no balancer key, so it has a file of its own. */
export function knownAddressesOf(given: Addresses, chat: KeyTarget, isByToken: boolean): KnownAddresses {
  if (isByToken) return new KnownAddresses(given, addressesFile(`token ${chatIdOf(chat)} ${given.url}`), 'token');
  return new KnownAddresses(given, addressesFile(chatIdOf(chat)), chat.isUnconfirmed ? 'unconfirmed' : undefined);
}

/** The file for the addresses of a chat. @param chatId see `chatIdOf` */
function addressesFile(chatId: string): string {
  const name = `addresses-${createHash('sha256').update(chatId).digest('hex').slice(0, 16)}.json`;
  return path.join(xdgFolder(process.env, 'XDG_STATE_HOME', '.local/state'), 'synod', name);
}
