/**
 * Three hosts and three sites with clients, each a network namespace behind one router. No route leads anywhere else.
 * Faults are in the router, so that no sender learns of them. This process is in the office. Only for use below `OWN_NAMESPACES`.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { run } from '../../test/faults/chaos/tools';

export const HOSTS = ['node1', 'node2', 'node3'];
/** From the hotel only port 443 can be reached. Clients at home are kept away from the host that will fail. */
const SITES = ['office', 'hotel', 'home'] as const;
export type Site = (typeof SITES)[number];
const PLACES = [...HOSTS, ...SITES];
const HOTEL_FIREWALL = 'iifname hotel tcp dport != 443 drop';

const subnetOf = (place: string) => `10.68.${PLACES.indexOf(place)}`;
export const addressOf = (place: string) => `${subnetOf(place)}.2`;
export const peersOf = (host: string) => HOSTS.filter((other) => other !== host);
const toPeers = (host: string) => `iifname ${host} oifname { ${peersOf(host)} } drop`;
const fromPeers = (host: string) => `iifname { ${peersOf(host)} } oifname ${host} drop`;
const wholeLink = (host: string, rule: string) => [`iifname ${host} ${rule}`, `oifname ${host} ${rule}`];

/** The nftables rules of each fault. */
export const FAULTS: Readonly<Record<string, (host: string) => string[]>> = {
  gone: (host) => wholeLink(host, 'drop'),
  cut: (host) => [toPeers(host), fromPeers(host)],
  mute: (host) => [toPeers(host)],
  deaf: (host) => [fromPeers(host)],
  mtu: (host) => wholeLink(host, 'meta length > 1400 drop'),
};

/** Rules that reset connections, so that those at home leave this host and all others move to it. */
export function steerTo(host: string): string[] {
  return [`iifname home oifname ${host}`, `iifname { office, hotel } oifname { ${peersOf(host)} }`].map(
    (packets) => `${packets} meta l4proto tcp reject with tcp reset`,
  );
}

/** Replaces the router's rules. */
export async function filter(rules: readonly string[]): Promise<void> {
  const chain = ['type filter hook forward priority 0', HOTEL_FIREWALL, ...rules].join('\n');
  writeFileSync('rules.nft', `flush ruleset\ntable ip faults {\nchain forward {\n${chain}\n}\n}\n`);
  await run('ip', ['netns', 'exec', 'router', 'nft', '--file', 'rules.nft']);
}

export async function createNetwork(): Promise<void> {
  writeFileSync('resolv.conf', `nameserver ${addressOf('office')}\n`);
  const connect = (place: string) => `
    ip -n router link add name ${place} up type veth peer name eth0 netns ${place}
    ip -n router address add ${subnetOf(place)}.1/24 dev ${place}
    ip -n ${place} address add ${addressOf(place)}/24 dev eth0
    ip -n ${place} link set lo up
    ip -n ${place} link set eth0 up
    ip -n ${place} route add default via ${subnetOf(place)}.1`;
  // /etc/resolv.conf may be a link into /run, whose new content is empty.
  await shell(`
    mount -t tmpfs run /run
    [ -e /etc/resolv.conf ] || install -D /dev/null "$(readlink -m /etc/resolv.conf)"
    mount --bind resolv.conf /etc/resolv.conf
    ip netns attach office ${process.pid}
    for name in router ${PLACES.filter((place) => place !== 'office').join(' ')}; do ip netns add $name; done
    ip netns exec router sh -c 'cd /proc/sys/net/ipv4; echo 1 >ip_forward; echo 0 | tee conf/*/rp_filter'
    ${PLACES.map(connect).join('')}`);
  await filter([]);
}

/** Delays each packet between the hosts and the office or the hotel. @returns a function that ends the delay */
export async function delayPackets(delayMs: number): Promise<() => void> {
  const link = spawn('ip', ['netns', 'exec', 'router', './badlink', '-device=slow', `-delay=${delayMs}ms`]);
  await Promise.race([once(link.stdout, 'data'), once(link, 'exit')]);
  const divert = (from: string, to: string) => `ip -n router rule add iif ${from} to ${addressOf(to)} table 1`;
  const rules = HOSTS.flatMap((host) =>
    ['office', 'hotel'].flatMap((site) => [divert(host, site), divert(site, host)]),
  );
  await shell(`
    ip -n router link set slow up
    ip -n router route add default dev slow table 1
    ${rules.join('\n')}`);
  // The device ends with the program, and its route with the device.
  return () => link.stdin.end();
}

export interface Connection {
  /** The client's address and port. */
  readonly id: string;
  readonly host: string;
  readonly receivedBytes: number;
  /** The command line of the program that has it, or that started the process that has it. */
  readonly owner: string;
}

/** The open TCP connections from all sites to the hosts. */
export async function connections(): Promise<Connection[]> {
  const listing = await shell(SITES.map((site) => `ss --net ${site} -HOtinp state established`).join('\n'));
  return listing.split('\n').flatMap((line) => {
    const [, id = '', peer, pid] = /(\S+:\d+) +(\S+):\d+ .*pid=(\d+)/.exec(line) ?? [];
    const host = HOSTS.find((one) => addressOf(one) === peer);
    const receivedBytes = Number(/bytes_received:(\d+)/.exec(line)?.[1] ?? 0);
    return host ? [{ id, host, receivedBytes, owner: sessionLeaderOf(Number(pid)) }] : [];
  });
}

function sessionLeaderOf(pid: number): string {
  try {
    const [, , , session] = readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/.*\) /, '').split(' ');
    return readFileSync(`/proc/${session}/cmdline`, 'utf8');
  } catch {
    return ''; // The process has just exited.
  }
}

export function shell(script: string): Promise<string> {
  return run('sh', ['-e'], script);
}
