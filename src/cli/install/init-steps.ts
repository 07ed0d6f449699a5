/** The instructions that `synod init` prints. */
import { isIP } from 'node:net';
import path from 'node:path';
import { portsOf } from '../../config/keys/holders';
import { webAppAddress } from '../../config/keys/invitation-link';
import { type ClusterConfig, hostOf, portOf } from '../../config/schema';
import { shellWord } from '../../lib/format';
import { ownName } from '../../lib/processes';
import { canBeCertified, forwardsChallenges, httpsPortOf } from '../hosts/caddyfile';
import { OWN_FILES, tlsPath } from '../hosts/certificates';
import { folderOf, hostsIn } from '../hosts/host-folders';
import { bare } from '../hosts/host-names';
import { ROOT_FILES } from '../hosts/local-ca';

/** The steps for a cluster on this host that has no web app. */
export function localSteps(config: ClusterConfig): readonly string[] {
  return ['Start it:', `  ${ownName()} run --config ${shellWord(config.file)}`, ...firstCommands(config)];
}

/** The steps for `--url` without `--hosts`. */
export function oneHostSteps(config: ClusterConfig, url: string): readonly string[] {
  const folder = path.dirname(config.file);
  const forTerminals = portOf(config.balancers[0].clients);
  const inner = portsOf(config).map(({ address }) => portOf(address));
  const out = shellWord(folder);
  const ifProxy = (line: string) => (url.startsWith('https:') ? [line] : []);
  return [
    `${folder}: all that this host needs for ${webAppAddress(url)}. Keep it secret: it has the keys.`,
    ...ifProxy(
      `Let ${hostOf(url)} lead to this host. Open the ports ${webPorts(config)}, and ${forTerminals} for terminals.`,
    ),
    innerPorts(
      config,
      inner.filter((port) => port !== forTerminals),
    ),
    ...certificateSteps(config, url),
    importStep(folder),
    'Start it in one of three ways. Its last line is your invitation: open it, and you are the admin.',
    'With systemd, as root or with sudo rights:',
    `  ${ownName()} deploy --config ${out}`,
    'With Docker, after "docker build --tag synod ." in a checkout:',
    `  cd ${out} && docker compose up --detach && docker compose logs --follow synod`,
    'By hand:',
    ...ifProxy(`  caddy start --config ${shellWord(path.join(folder, 'Caddyfile'))}`),
    `  ${ownName()} run --config ${out}`,
  ];
}

/** The steps for `--hosts`. */
export function hostsSteps(config: ClusterConfig): readonly string[] {
  const { url, firstNick } = config;
  const folder = path.dirname(config.file);
  const flag = `--config ${shellWord(folder)}`;
  const inBrowser = url ? ['Then get your link for a browser:', `  ${ownName()} invite YOU ${flag}`] : [];
  const byLink = [
    `deploy ends with the link that makes you ${firstNick}, the admin. Without deploy, get it with:`,
    `  ${ownName()} people recover ${firstNick} --server-key ${flag}`,
  ];
  return [
    `Keep ${folder} secret, and keep a copy: it has all keys.`,
    ...networkSteps(config),
    ...(url ? certificateSteps(config, url) : ['Without --url there is no web app, and no IRC.']),
    importStep(folder),
    'Install and start it on all hosts. That needs ssh as root or with sudo, and systemd and Node on each:',
    `  ${ownName()} deploy ${flag}`,
    'Or copy each host its folder, and start it there, with Caddy if the folder has a Caddyfile:',
    ...hostsIn(config).map((host) => `  ${ownName()} run --config ${shellWord(folderOf(host))}`),
    ...(firstNick === undefined ? [...firstCommands(config), ...inBrowser] : byLink),
  ];
}

/** The step that tests the backup, the mail server, the pagers and the watchdog, if there are any. */
export function serviceSteps({ backup, mail, pagers, watchdog, file }: ClusterConfig): readonly string[] {
  if (!backup && !mail && !watchdog && pagers.length === 0) return [];
  return ['Once it runs, test its services:', `  ${ownName()} doctor --config ${shellWord(path.dirname(file))}`];
}

/** The ports and DNS records that several hosts need, and a warning about names that get no certificate. */
export function networkSteps(config: ClusterConfig): readonly string[] {
  const { url, gateway } = config;
  const hosts = hostsIn(config);
  const portsOn = (host: string) =>
    portsOf(config).flatMap(({ address }) => (hostOf(address) === host ? portOf(address) : []));
  const forTerminals = [...new Set(config.balancers.map(({ clients }) => portOf(clients)))];
  const between = [
    `Open these ports for the other hosts and for this machine. Terminals use ${listOf(forTerminals)}.`,
    ...hosts.map(
      (host) => `  ${host}: ${listOf([...portsOn(host), ...(url && forwardsChallenges(config) ? [80] : [])])}`,
    ),
  ];
  if (!url || !gateway) return between;
  const unnamed = hosts.filter((host) => !canBeCertified(config, host));
  const named = hosts.filter((host) => !unnamed.includes(host) && !isIP(bare(host)) && host !== hostOf(url));
  const warning = `${unnamed.join(', ')}: no public DNS name, so no certificate: browsers cannot move there when their host dies. Use names like a.example.org, or set balancers[].url`;
  return [
    ...between,
    innerPorts(config, []),
    `Open the ports ${webPorts(config)} on each host. DNS needs these records (AAAA for IPv6):`,
    ...named.map((host) => `  ${host}.  A  <the address of that host>`),
    ...hosts.map((host) => `  ${hostOf(url)}.  A  <the address of ${host}>`),
    ...(unnamed.length > 0 ? [warning] : []),
  ];
}

/** What the admin must do so that browsers accept the certificate. */
function certificateSteps(config: ClusterConfig, url: string): readonly string[] {
  const { certificates = 'public' } = config;
  const [certificate, key] = OWN_FILES.map((name) => tlsPath(config, name));
  const names = `${hostOf(url)}${config.balancers.length > 1 ? " and the hosts' names" : ''}`;
  if (certificates === 'public') return [];
  if (certificates === 'own') return [`Put the certificate for ${names} into ${certificate}, and its key into ${key}.`];
  if (certificates !== 'local')
    return [`The certificates come from ${certificates}. The hosts must trust that server.`];
  return [
    `The certificate for ${hostOf(url)} comes from Caddy's local CA; --certificates chooses another source.`,
    `deploy issues its root as ${tlsPath(config, ROOT_FILES[0])}. Import that as a trusted authority in each browser, and name it in NODE_EXTRA_CA_CERTS for terminals.`,
  ];
}

function innerPorts({ gateway }: ClusterConfig, others: readonly number[]): string {
  const ports = [...others, gateway?.port, gateway?.webPort].filter((port) => port !== undefined);
  return `The ports ${listOf(ports)} must be free, and can stay closed.`;
}

function webPorts(config: ClusterConfig): string {
  return `80 and ${httpsPortOf(config)}`;
}

function listOf(ports: readonly number[]): string {
  return new Intl.ListFormat('en-GB').format(ports.toSorted((a, b) => a - b).map(String));
}

function importStep(folder: string): string {
  return `Coming from Slack? First run: ${ownName()} import EXPORT.zip --me YOU --config ${shellWord(folder)}`;
}

function firstCommands({ file }: ClusterConfig): readonly string[] {
  const config = `--config ${shellWord(file)}`;
  return [
    'Chat, check the servers, and invite somebody:',
    `  ${ownName()} chat ${config} --nick YOU`,
    `  ${ownName()} status ${config}`,
    `  ${ownName()} invite USERNAME ${config}`,
  ];
}
