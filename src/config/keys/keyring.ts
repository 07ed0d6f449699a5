/** The transport keys of one process. Its sockets get their keys here, and check here whether to admit each connection. */
import { type BigIntStats, stat } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { invariant } from '../../lib/assert';
import type { Logger } from '../../lib/log';
import { DOMAINS, type Domain, type KeyPair, type Security } from '../../protocol/transport/security';
import { ConfigError } from '../problems';
import type { ClusterConfig } from '../schema';
import { ADMITTED_ROLE, BALANCER, isAdmitted, type Port, partsOf, portsOf, roleOf } from './holders';
import { type PublicKeys, publicKeysFile, readPublicKeys } from './public-keys';

/** How often to check whether the list of public keys has changed, milliseconds. */
const CHECK_MS = 1000;

const ANY_BALANCER = { domain: 'clients', holder: BALANCER } as const;

export class Keyring implements Security {
  private ports: readonly Port[];
  private readonly onChanges: ((revoked: readonly Domain[]) => void)[] = [];
  private checking: NodeJS.Timeout | undefined;
  /** Identifies the version of the file that was read last. */
  private lastRead = '';

  /**
   * @param known the public keys of the servers, balancers and clients
   * @param keyPairs this process's key pair for each kind of port that it uses: ports for servers, ports for clients
   * @param needed names such as `server-2`. A reloaded public.json is rejected unless it has a key for each of them
   */
  constructor(
    private config: ClusterConfig,
    private known: PublicKeys,
    private readonly keyPairs: Readonly<Partial<Record<Domain, KeyPair>>>,
    private needed: readonly string[] = partsOf(config),
  ) {
    this.ports = portsOf(config);
  }

  /** The holder of a public key, such as `server-2`; undefined if the key is unknown. */
  holderOf(publicKey: string): string | undefined {
    for (const [holder, key] of this.known) if (key === publicKey) return holder;
    return undefined;
  }

  /**
   * Applies a changed list of servers. A removed server cannot reconnect; its open connections end when its key is removed.
   * @throws ConfigError if a server has no key; then nothing has changed
   */
  setServers(config: ClusterConfig): void {
    const fresh = readPublicKeys(config);
    // Only add keys here. The periodic reload in `follow` handles removed and replaced keys.
    this.known = new Map([...fresh, ...this.known]);
    this.lastRead = '';
    this.needed = partsOf(config);
    this.config = config;
    // Keep the ports of removed servers, because a server that is still starting may try to connect to them.
    this.ports = [...portsOf(config), ...this.ports];
  }

  binding(address: string): { readonly own: KeyPair; readonly domain: Domain } {
    const { domain } = this.portAt(address);
    return { own: this.pairFor(domain), domain };
  }

  connecting(address: string): { readonly own: KeyPair; readonly theirs: string } {
    // A client may connect to balancers outside the configuration, which it learned from the cluster or from --connect.
    const { domain, holder } = this.keyPairs.servers ? this.portAt(address) : ANY_BALANCER;
    const theirs = this.known.get(holder);
    invariant(theirs !== undefined, `the public key of ${holder} is not known`);
    return { own: this.pairFor(domain), theirs };
  }

  admits(domain: string, publicKey: string): boolean {
    const holder = this.holderOf(publicKey);
    return holder !== undefined && isAdmitted(this.config, holder, domain);
  }

  onChange(act: (revoked: readonly Domain[]) => void): void {
    this.onChanges.push(act);
  }

  /**
   * Reads the list of public keys again whenever its file changes, until `unfollow`. If the new list cannot be used,
   * logs a warning and keeps the old one.
   */
  follow(log: Pick<Logger, 'info' | 'warn'>): void {
    this.checking = setInterval(() => this.check(log), CHECK_MS).unref();
  }

  unfollow(): void {
    clearInterval(this.checking);
  }

  /** Reloads the public keys if their file changed. The first check always does, in case it changed since construction. */
  private check(log: Pick<Logger, 'info' | 'warn'>): void {
    stat(publicKeysFile(this.config), { bigint: true }, (_, found: BigIntStats | undefined) => {
      const now = found ? `${found.dev} ${found.ino} ${found.size} ${found.mtimeNs} ${found.ctimeNs}` : 'none';
      if (now === this.lastRead) return;
      this.lastRead = now;
      this.reload(log);
    });
  }

  private reload(log: Pick<Logger, 'info' | 'warn'>): void {
    const before = this.known;
    try {
      this.known = readPublicKeys(this.config, this.needed);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      for (const problem of error.problems) log.warn(`${problem}; still using the earlier keys`);
      return;
    }
    if (isDeepStrictEqual(before, this.known)) return;
    log.info(`the keys in ${publicKeysFile(this.config)} have changed`);
    const revoked = DOMAINS.filter((domain) =>
      [...before].some(
        ([holder, key]) =>
          roleOf(holder) === ADMITTED_ROLE[domain] && this.known.get(holder) !== key && !this.admits(domain, key),
      ),
    );
    for (const act of this.onChanges) act(revoked);
  }

  private portAt(address: string): Port {
    const port = this.ports.find((one) => one.address === address);
    invariant(port !== undefined, `${address} is not an address in the configuration`);
    return port;
  }

  private pairFor(domain: Domain): KeyPair {
    const pair = this.keyPairs[domain];
    invariant(pair !== undefined, `this process has no key pair for the ports to which ${domain} connect`);
    return pair;
  }
}
