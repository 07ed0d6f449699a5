/**
 * The test network: three hosts and three client sites, each a network namespace behind one router, with no route to anywhere else. Faults
 * are injected in the router, so that a sender gets no local error, as in a real outage. This process runs at the "office" site. Use this
 * module only in a process that was started with `OWN_NAMESPACES`.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { run } from '../../test/faults/chaos/tools';

export const HOSTS = ['node1', 'node2', 'node3'];
/** The networks in which clients run. From `hotel`, only port 443 is reachable. Clients at `home` never use the host that will fail. */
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

/** Returns firewall rules that reset connections, so that clients at the "home" site leave `host` and all other clients move to it. */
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
  // Each default route sets the TCP congestion control to CUBIC, so that the results do not depend on this machine's setting.
  const connect = (place: string) => `
    ip -n router link add name ${place} up type veth peer name eth0 netns ${place}
    ip -n router address add ${subnetOf(place)}.1/24 dev ${place}
    ip -n ${place} address add ${addressOf(place)}/24 dev eth0
    ip -n ${place} link set lo up
    ip -n ${place} link set eth0 up
    ip -n ${place} route add default via ${subnetOf(place)}.1 congctl cubic`;
  // The script mounts an empty file system on /run. If /etc/resolv.conf is a link into /run, its target must then be created again.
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

/** One direction of a network path with added delay. `name` is the name of the path's network device in the router. */
export interface Line {
  readonly name: string;
  readonly from: readonly string[];
  readonly to: readonly string[];
  readonly delayMs: number;
  /** The bandwidth in Mbit/s. By default there is no limit. */
  readonly mbits?: number;
}

let lastTable = 0;

/** Delays each packet on these network paths. @returns a function that ends the delay */
export async function delayPackets(...lines: readonly Line[]): Promise<() => void> {
  const links: ChildProcessWithoutNullStreams[] = [];
  for (const { name, from, to, delayMs, mbits = 'Inf' } of lines) {
    const flags = [`-device=${name}`, `-delay=${delayMs}ms`, `-mbits=${mbits}`];
    const link = spawn('ip', ['netns', 'exec', 'router', './badlink', ...flags]);
    links.push(link);
    await Promise.race([once(link.stdout, 'data'), once(link, 'exit')]);
    const table = ++lastTable;
    const divert = (source: string) =>
      to.map((target) => `ip -n router rule add iif ${source} to ${addressOf(target)} table ${table}`);
    await shell(`
      ip -n router link set ${name} txqueuelen 10000 up
      ip -n router route add default dev ${name} table ${table}
      ${from.flatMap(divert).join('\n')}`);
  }
  // Ending the program that delays the packets is enough: its network device disappears, and so does the route through that device.
  return () => {
    for (const link of links) link.stdin.end();
  };
}

/** The total size of all IP packets that were sent over a delayed network path, in bytes. */
export async function bytesOn({ name }: Line): Promise<number> {
  return JSON.parse(await shell(`ip -n router -json -statistics link show ${name}`))[0].stats64.tx.bytes;
}

export interface Connection {
  /** The client's address and port. */
  readonly id: string;
  readonly host: string;
  readonly receivedBytes: number;
  /** The command line of the process that owns the connection, or of the program that started that process. */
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
