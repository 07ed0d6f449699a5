/**
 * Gives each host its own Linux network namespace, with this process's namespace as the router between them. Faults are injected in the
 * router, so that a sender gets no local error and sees only what it would see in a real network. The chat clients run in the router's
 * namespace. This module changes system settings, so use it only in a process that was started with `OWN_NAMESPACES`.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { run } from './tools';

export const ROUTER = '10.0.0.1';

export type Heal = () => Promise<unknown>;

export class Network {
  /** The hosts, each named after its process. */
  private readonly hosts: string[] = [];

  private constructor(private readonly badlink: string) {}

  static async create(badlink: string): Promise<Network> {
    // Linux keeps the names of network namespaces in /run. Mount a private /run, so that concurrent chaos runs can use the same names.
    await run('mount', ['-t', 'tmpfs', 'run', '/run']);
    writeFileSync('/proc/sys/net/ipv4/ip_forward', '1');
    // Turn off reverse path filtering. With it, blocking one direction of a link would make the kernel drop the other direction too.
    for (const devices of ['all', 'default']) writeFileSync(`/proc/sys/net/ipv4/conf/${devices}/rp_filter`, '0');
    await ip(['link set lo up', `address add ${ROUTER} dev lo`]);
    return new Network(badlink);
  }

  /** Creates a host. @returns its IP address */
  async add(host: string): Promise<string> {
    this.hosts.push(host);
    const address = this.addressOf(host);
    await ip([
      `netns add ${host}`,
      `link add name ${host} up type veth peer name eth0 netns ${host}`,
      `route add ${address} dev ${host}`,
    ]);
    const own = ['link set lo up', 'link set eth0 up', `address add ${address} peer ${ROUTER} dev eth0`];
    await ip([...own, `route add default via ${ROUTER}`], '-netns', host);
    return address;
  }

  /** The command prefix that runs a program on this host. */
  enter(host: string): string[] {
    return ['ip', 'netns', 'exec', host];
  }

  /** Drops all packets from some hosts to others, or only those to a range of `ports`, such as `7400-7403`. */
  cut(from: readonly string[], to: readonly string[], ports?: string): Promise<Heal> {
    return addRules(this.between(from, to).map((packets) => `${packets}${ports ? ` dport ${ports}` : ''} blackhole`));
  }

  /** Routes all packets between a host and the others through the `badlink` program, whose `option` sets a delay or a loss rate. */
  async degrade(host: string, others: readonly string[], option: string): Promise<Heal> {
    const table = 1000 + this.hosts.indexOf(host);
    const device = `bad${table}`;
    const link = spawn(this.badlink, [`-device=${device}`, option], { stdio: ['pipe', 'pipe', 'inherit'] });
    const ended = once(link, 'exit');
    await Promise.race([once(link.stdout, 'data'), ended]);
    await ip([
      `link set ${device} up`,
      `address add ${ROUTER} dev ${device}`,
      `route add default dev ${device} table ${table}`,
    ]);
    const both = [...this.between([host], others), ...this.between(others, [host])];
    const deleteRules = await addRules(both.map((packets) => `${packets} table ${table}`));
    return async () => {
      await deleteRules();
      link.stdin.end();
      const [status] = await ended;
      if (status !== 0) throw new Error(`badlink ended with ${status}`);
    };
  }

  private between(from: readonly string[], to: readonly string[]): string[] {
    return from.flatMap((sender) => to.map((receiver) => `iif ${sender} to ${this.addressOf(receiver)}`));
  }

  private addressOf(host: string): string {
    const number = this.hosts.indexOf(host);
    return `10.1.${Math.floor(number / 250)}.${1 + (number % 250)}`;
  }
}

let lastPriority = 0;

/** Adds routing rules. Each call uses a new priority, because two faults may need the same rule and must remove it separately. */
async function addRules(rules: readonly string[]): Promise<Heal> {
  lastPriority += 1;
  const own = rules.map((rule) => `priority ${lastPriority} ${rule}`);
  await ip(own.map((rule) => `rule add ${rule}`));
  return () => ip(own.map((rule) => `rule delete ${rule}`));
}

function ip(commands: readonly string[], ...options: string[]): Promise<string> {
  return run('ip', [...options, '-batch', '-'], `${commands.join('\n')}\n`);
}
