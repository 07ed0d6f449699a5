/** IP addresses and ranges of them, as an operator writes them: `10.0.0.7`, `172.16.0.0/12`, `fd00::/8`. */
import { BlockList, isIP, isIPv6 } from 'node:net';

export const A_NETWORK = 'an IP address or a range, like 127.0.0.1 or 172.16.0.0/12';

export function isNetwork(text: string): boolean {
  const [, address = '', bits = '0'] = /^([^/%]+)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
  return isIP(address) !== 0 && Number(bits) <= bitsOf(address);
}

/** @returns a predicate for whether an address is in one of the networks. IPv4-mapped IPv6 addresses match IPv4 networks */
export function inNetworks(networks: readonly string[]): (address: string) => boolean {
  const list = new BlockList();
  for (const network of networks) {
    const [address = '', bits = bitsOf(address)] = network.split('/');
    list.addSubnet(address, Number(bits), familyOf(address));
  }
  return (address) => networks.length > 0 && list.check(address, familyOf(address));
}

export function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIPv6(address) ? 'ipv6' : 'ipv4';
}

function bitsOf(address: string): number {
  return isIPv6(address) ? 128 : 32;
}
