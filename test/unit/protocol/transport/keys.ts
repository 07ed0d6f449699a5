/** Keys for socket tests. Each port has one key pair, and accepts the keys of one domain, such as servers or clients. */
import { type Domain, type KeyPair, newKeyPair, type Security } from '../../../../src/protocol/transport/security';

/** The key pair and domain of a port, and the keys that it accepts. */
export interface Port {
  pair: KeyPair;
  domain: Domain;
  admitted: Set<string>;
}

/** Security settings for tests. All instances share the given ports, but each has its own key pair for connecting. */
export class TestSecurity implements Security {
  private readonly changes: ((revoked: readonly Domain[]) => void)[] = [];

  constructor(
    private readonly ports: (address: string) => Port,
    private readonly own: KeyPair = newKeyPair(),
  ) {}

  get publicKey(): string {
    return this.own.publicKey;
  }

  binding(address: string) {
    const { pair, domain } = this.ports(address);
    return { own: pair, domain };
  }

  connecting(address: string) {
    return { own: this.own, theirs: this.ports(address).pair.publicKey };
  }

  admits(domain: string, publicKey: string): boolean {
    const port = this.ports('');
    return port.domain === domain && port.admitted.has(publicKey);
  }

  onChange(act: (revoked: readonly Domain[]) => void): void {
    this.changes.push(act);
  }

  changed(revoked: readonly Domain[] = []): void {
    for (const act of this.changes) act(revoked);
  }
}
