/** Turns the results of the hosts' checks into the findings and advice that `synod doctor` prints. */

import type { Port } from '../../config/keys/holders';
import { isLoopbackHost } from '../../config/schema';
import { counted, formatDuration } from '../../lib/format';
import type { Checkup, DiskCheck, Reach, RoundTrip } from '../../protocol/wire/peer';
import type { Check } from './checks';
import { type Finding, fails, ok, problem, type Verdict, warning } from './findings';
import type { WebProbe } from './web-probe';

/** The tolerated clock skew. A clock that is further off is evidently not synchronized. */
const CLOCK_MS = 1000;
/** An fsync slower than this is reported, because users notice the delay. */
const SLOW_SYNC_MS = 50;
/**
 * The election timeout, as a multiple of the round-trip time between hosts, that leaves TCP time to retransmit lost
 * packets. `synod doctor` warns below `least` and recommends `advised`, which is higher so that a slightly slower
 * measurement does not cause another warning.
 */
const TIMEOUT_ROUND_TRIPS = { least: 8, advised: 10 };
const PROCESSES: readonly Check['subject'][] = ['cluster', 'servers', 'balancers'];
/** Used in place of a host name for an IP address that belongs to none of the hosts, such as that of a load balancer. */
export const ELSEWHERE = '';

/** A server, or the host on which the command runs. */
export interface Host {
  readonly name: string;
  readonly isServer: boolean;
  readonly checkup: Checkup | 'silent';
  /** How far this host's clock is ahead of the clock where the command runs, accurate to within `errorMs`. */
  readonly clock?: { readonly aheadMs: number; readonly errorMs: number };
  readonly roundTrips?: readonly RoundTrip[];
}

export interface Examination {
  readonly hosts: readonly Host[];
  readonly ports: readonly Port[];
  readonly checks: readonly Check[];
  /** For each IP address that the chat's DNS name resolves to, the host with that address, or `ELSEWHERE`. */
  readonly chatHosts: readonly string[];
  readonly electionTimeoutMs: number;
  /** The result of probing the chat's URL from this host. */
  readonly webApp?: WebProbe | undefined;
  readonly signIn?: readonly Verdict[] | undefined;
  readonly notifications?: readonly Verdict[] | undefined;
  /** The checks that failed or timed out. No other line then says that their subject is ok. */
  readonly unfinished?: readonly Finding[];
}

type Checked = Checkup & Pick<Host, 'name' | 'isServer'>;

/** Lists the results of all checks, likely root causes first. Checks for which no data were collected are omitted. */
export function diagnose(examination: Examination): readonly Finding[] {
  const { hosts, ports, checks, electionTimeoutMs, webApp, signIn, unfinished = [] } = examination;
  const about = (wanted: Check['subject']) => checks.filter(({ subject }) => subject === wanted);
  const checked = hosts.flatMap(({ name, isServer, checkup }) =>
    typeof checkup === 'string' ? [] : [{ name, isServer, ...checkup }],
  );
  const subjects = {
    ports: ofPorts(checked, ports),
    keys: ofKeys(checked),
    versions: ofVersions(checked),
    settings: ofSettings(checked),
    clocks: ofClocks(hosts),
    distance: ofDistance(hosts, electionTimeoutMs),
    disks: [
      ...checked.filter(({ isServer }) => isServer).flatMap(({ name, disk }) => ofDisk(name, disk, electionTimeoutMs)),
      ...about('disks'),
    ],
    data: about('data'),
    cluster: ofProcesses(checks, hosts),
    gateways: about('gateways'),
    web: webApp ? [ofWebApp(webApp)] : [],
    // Certificates are sorted by expiry. Show the first to expire, and all that fail.
    tls: about('tls').filter((check, at) => at === 0 || fails(check)),
    backup: about('backup'),
    redundancy: ofRedundancy(examination),
    'sign-in': signIn ?? [],
    paging: about('paging'),
    channels: [...about('channels'), ...(examination.notifications ?? [])],
  };
  return Object.entries(subjects).flatMap(([subject, verdicts]) => {
    const open = unfinished.filter((one) => one.subject === subject);
    return [...verdicts.filter((one) => fails(one) || open.length === 0), ...open].map((one) => ({ ...one, subject }));
  });
}

const SAME_KEYS = 'copy the newest keys/public.json to all hosts';

/** For each kind of connection failure: its description, and the advice for the operator. */
const REACH_TEXTS: Readonly<Record<Exclude<Reach, 'open'>, readonly [string, string]>> = {
  closed: [
    'the connection is refused',
    'start that process. If it runs, check its address, its "listen" setting and the firewall',
  ],
  silent: ['no answer', 'check that its host is up, and that firewalls and routes let TCP through in this direction'],
  'unknown-name': ['the name is unknown', 'add the name to DNS or /etc/hosts, or put an IP address into cluster.json'],
  'slow-name': [
    'the lookup of the name is slow or gets no answer',
    'check the name servers in /etc/resolv.conf, or add the name to /etc/hosts',
  ],
  'not-admitted': ['the other side rejects the key', `${SAME_KEYS}, and restart a process that got a new key`],
  'other-key': ['it does not have the expected key', `${SAME_KEYS}, and restart it if it got a new key`],
  'no-handshake': [
    'the port is open, but there is no handshake',
    'check whether that process hangs, or another program is using the port',
  ],
};

function ofPorts(hosts: readonly Checked[], ports: readonly Port[]): readonly Verdict[] {
  const tries = hosts.flatMap(({ name, ports: tried }) => tried.map((one) => ({ name, ...one })));
  const ownerOf = (address: string) => ports.find((port) => port.address === address)?.owner ?? 'a process';
  const failures = tries.flatMap(({ reach, ...one }) => (reach === 'open' ? [] : [{ reach, ...one }]));
  // Merge a process's ports into one finding if the same hosts fail to reach them in the same way.
  const byPort = grouped(failures, ({ address, reach }) => `${address} ${reach}`).map((same) => {
    return { ...same[0], who: `${names(same)} cannot reach ${ownerOf(same[0].address)}` };
  });
  const verdicts = grouped(byPort, ({ who, reach }) => `${who} ${reach}`).map((same) => {
    const [what, advice] = REACH_TEXTS[same[0].reach];
    return problem(`${same[0].who} at ${listed(same.map(({ address }) => address))}: ${what}`, advice);
  });
  return orElse(verdicts, `${counted(tries.length, 'connection')} made, from ${names(hosts)}`);
}

function ofKeys(hosts: readonly Checked[]): readonly Verdict[] {
  const readable = hosts.filter(({ keys }) => keys !== '');
  if (hosts.length < 2 || readable.length === 0) return [];
  const groups = grouped(readable, ({ keys }) => keys);
  const unreadable = hosts
    .filter(({ keys }) => keys === '')
    .map(({ name }) => problem(`${name} cannot use its public.json, and would not start again`, 'its log says why'));
  const differing = groups.length > 1 ? [problem(`public.json differs: ${sides(groups)}`, SAME_KEYS)] : [];
  return orElse([...unreadable, ...differing], `the same list on ${names(hosts)}`);
}

function versionOf({ version, protocol }: Checkup): string {
  return `${version} (protocol ${protocol})`;
}

function ofVersions(checked: readonly Checked[]): readonly Verdict[] {
  const versions = grouped(checked, versionOf).map((same) => `${versionOf(same[0])} on ${names(same)}`);
  const advice = 'finish the update: install one version everywhere, and restart one process after the other';
  return [versions.length > 1 ? warning(versions.join('; '), advice) : ok(versions.join())];
}

/** Compares settings only between hosts with the same version, because defaults differ between versions. */
function ofSettings(hosts: readonly Checked[]): readonly Verdict[] {
  const advice = 'copy the same cluster.json to all hosts, and restart the processes that started with a different one';
  return grouped(hosts, versionOf)
    .filter((same) => same.length > 1)
    .map((same) => {
      const groups = grouped(same, ({ settings }) => settings);
      if (groups.length === 1) return ok(`the same on ${names(same)}`);
      return warning(`the configuration differs: ${sides(groups)}`, advice);
    });
}

function ofClocks(hosts: readonly Host[]): readonly Verdict[] {
  const clocks = hosts
    .flatMap(({ name, isServer, clock }) => (clock ? [{ name, isServer, ...clock }] : []))
    .sort((one, other) => one.aheadMs - other.aheadMs);
  // Compare each clock with the servers' median. If their number is even, include this host's clock to get a middle value.
  const servers = clocks.filter(({ isServer }) => isServer);
  const deciding = servers.length % 2 === 1 ? servers : clocks;
  const middle = deciding[deciding.length >> 1];
  if (!middle || servers.length === 0) return [];
  const verdicts = clocks.flatMap(({ name, isServer, aheadMs, errorMs }) => {
    const offMs = aheadMs - middle.aheadMs;
    if (Math.abs(offMs) <= CLOCK_MS + errorMs + middle.errorMs) return [];
    const text = `${name} is ${formatDuration(Math.abs(offMs))} ${offMs > 0 ? 'ahead of' : 'behind'} the others`;
    return [(isServer ? problem : warning)(text, 'synchronize its clock: timedatectl set-ntp true')];
  });
  const bounds = clocks.flatMap(({ aheadMs, errorMs }) => [aheadMs - errorMs, aheadMs + errorMs]);
  return orElse(verdicts, `within ${Math.ceil(Math.max(...bounds) - Math.min(...bounds))} ms on ${names(clocks)}`);
}

function ofDistance(hosts: readonly Host[], electionTimeoutMs: number): readonly Verdict[] {
  const trips = hosts.flatMap(({ name, roundTrips = [] }) =>
    roundTrips.map(({ server, ms }) => ({ pair: listed([name, `server ${server}`].sort()), ms })),
  );
  // Both servers of a pair measure the round trip between them. Use the shorter time, because load can only make it
  // look longer.
  const pairs = grouped(trips, ({ pair }) => pair).map((same) => same.sort((one, other) => one.ms - other.ms)[0]);
  if (pairs.length === 0) return [];
  const text = `round trips: ${pairs.map(({ pair, ms }) => `${ms} ms between ${pair}`).join(', ')}`;
  const longestMs = Math.max(...pairs.map(({ ms }) => ms));
  if (TIMEOUT_ROUND_TRIPS.least * longestMs <= electionTimeoutMs) return [ok(text)];
  const advisedMs = 100 * Math.ceil((TIMEOUT_ROUND_TRIPS.advised * longestMs) / 100);
  const advice = `lost packets may cause needless elections: raise timeouts.electionTimeoutMs from ${electionTimeoutMs} to ${advisedMs} on all hosts`;
  return [warning(text, advice)];
}

function ofDisk(name: string, disk: DiskCheck | undefined, electionTimeoutMs: number): readonly Verdict[] {
  if (!disk || disk.isMemory) {
    return [warning(`${name} has its data in memory only`, 'use "storage": "disk", and a "dataDir" on a real disk')];
  }
  if (disk.error !== '') {
    const text = `${name} cannot write to its data folder (${disk.error})`;
    return [problem(text, 'check the free space, the owner of the folder, and dmesg')];
  }
  const syncMs = disk.syncUs / 1000;
  const text = `${name}: a sync takes ${syncMs.toFixed(1)} ms`;
  if (syncMs <= SLOW_SYNC_MS) return [ok(text)];
  const advice =
    'slow disk syncs delay posts and leader elections: put "dataDir" on a local SSD that nothing else keeps busy';
  return [(syncMs > electionTimeoutMs ? problem : warning)(text, advice)];
}

/** The failing checks of the cluster, its servers and its balancers, or a single "ok" line if none fails. */
function ofProcesses(checks: readonly Check[], hosts: readonly Host[]): readonly Verdict[] {
  const failing = checks.filter(({ subject }) => PROCESSES.includes(subject)).filter(fails);
  const isNamed = ({ name }: Host) => failing.some((check) => check.name === name);
  const silent = hosts.filter((host) => host.checkup === 'silent' && !isNamed(host));
  const advice = 'fix the problems listed above, and try again. If none are listed, read the logs of the servers';
  const verdicts = [...failing, ...(silent.length > 0 ? [problem(`${names(silent)} could not be checked`)] : [])];
  return orElse(
    verdicts.map((verdict) => ({ advice, ...verdict })),
    'all servers and balancers are up and in step',
  );
}

/** Warns about each host that is a single point of failure, given what is already down. */
function ofRedundancy({ checks, chatHosts }: Examination): readonly Verdict[] {
  const working = (subject: Check['subject']) =>
    checks.flatMap((check) => (check.subject === subject && check.host && !fails(check) ? check.host : []));
  const servers = working('servers');
  const balancers = working('balancers');
  const gateways = working('gateways');
  const members = checks.filter(({ subject, host }) => subject === 'servers' && host).length;
  if (2 * servers.length <= members) return [];
  const isServing = (host: string) =>
    checks.every((check) => check.host !== host || check.subject !== 'gateways' || !fails(check));
  const named = chatHosts.filter(isServing);
  const verdicts = [...new Set([...servers, ...balancers, ...gateways])].flatMap((host) => {
    const isOnly = (some: readonly string[]) => some.length > 0 && some.every((one) => one === host);
    const left = servers.filter((one) => one !== host).length;
    const reasons = [
      2 * left <= members && (members === 1 ? 'it has the only server' : `${left} of ${members} servers would be left`),
      isOnly(balancers) && 'it has the only working balancer',
      isOnly(gateways) && 'it has the only working gateway',
      isOnly(named) && "it is the only working host that the chat's name leads to",
    ].filter((reason) => reason !== false);
    const advice = checks.some((check) => check.host && fails(check))
      ? 'restart the processes that are down, or replace their hosts'
      : "use three hosts, each with a server, a balancer and a gateway, and point the chat's DNS name at all three";
    const text = `losing ${isLoopbackHost(host) ? 'this host' : host} would stop the chat: ${reasons.join('; ')}`;
    return reasons.length > 0 ? [warning(text, advice)] : [];
  });
  return orElse(verdicts, 'the chat goes on if any one host is lost');
}

function ofWebApp({ url, status, error, distrust }: WebProbe): Verdict {
  // An unreachable web app is only a warning: some networks do not let a host reach its own public address.
  if (status === 0)
    return warning(
      `this host cannot reach ${url}: ${error}`,
      'check the name in DNS, the firewall, and the proxy and its log',
    );
  if (status === 200)
    return problem(
      `${url} answers, but WebSockets do not get through`,
      'let the proxy send the headers Upgrade and Connection',
    );
  if (status !== 101)
    return problem(
      `${url} answers with ${status}`,
      'check that the gateway runs, and that the proxy leads to its web port',
    );
  const text = `${url} answers, and WebSockets get through`;
  if (!distrust) return ok(text);
  return warning(
    `${text}, but this host does not trust its certificate: ${distrust}`,
    'get one for this name, with its whole chain, or name the root of your own CA in NODE_EXTRA_CA_CERTS',
  );
}

function orElse(verdicts: readonly Verdict[], allIsWell: string): readonly Verdict[] {
  return verdicts.length > 0 ? verdicts : [ok(allIsWell)];
}

function grouped<Item>(items: readonly Item[], keyOf: (item: Item) => string): readonly [Item, ...Item[]][] {
  const keys = [...new Set(items.map(keyOf))];
  return keys.map((key) => items.filter((item) => keyOf(item) === key) as [Item, ...Item[]]);
}

function sides(groups: readonly (readonly Checked[])[]): string {
  return groups.map((same, at) => `${at === 0 ? 'one' : 'another'} on ${names(same)}`).join('; ');
}

function names(hosts: readonly { readonly name: string }[]): string {
  return listed(hosts.map(({ name }) => name).sort());
}

function listed(words: readonly string[]): string {
  return new Intl.ListFormat('en-GB').format(words);
}
