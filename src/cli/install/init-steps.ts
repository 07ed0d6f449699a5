/** The instructions that `synod init` prints. */
import path from 'node:path';
import { webAppAddress } from '../../config/keys/invitation-link';
import { type ClusterConfig, hostOf } from '../../config/schema';
import { shellWord } from '../../lib/format';
import { ownName } from '../../lib/processes';
import { canBePublic } from '../hosts/caddyfile';
import { folderOf, hostsIn } from '../hosts/host-folders';

/** The steps for a cluster on this host that has no web app. */
export function localSteps(config: ClusterConfig): readonly string[] {
  return ['Start it:', `  ${ownName()} run --config ${shellWord(config.file)}`, ...firstCommands(config)];
}

/** The steps for `--url` without `--hosts`. @param clientsPort the port to which terminal clients connect */
export function oneHostSteps(folder: string, url: string, clientsPort: number): readonly string[] {
  const out = shellWord(folder);
  const ifProxy = (line: string) => (url.startsWith('https:') ? [line] : []);
  return [
    `${folder}: all that this host needs for ${webAppAddress(url)}. Keep it secret: it has the keys.`,
    ...ifProxy(
      `Let ${hostOf(url)} lead to this host. Open the ports ${webPorts(url)}, and ${clientsPort} for terminals.`,
    ),
    importStep(folder),
    'Start it in one of three ways. Its last line is your invitation: open it, and you are the admin.',
    'With systemd, as root:',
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
    ...(url ? dnsSteps(url, hostsIn(config)) : ['Without --url there is no web app, and no IRC.']),
    importStep(folder),
    'Install and start it on all hosts. That needs ssh as root, and systemd and Node on each:',
    `  ${ownName()} deploy ${flag}`,
    'Or copy each host its folder, and start it there, with Caddy if the folder has a Caddyfile:',
    ...hostsIn(config).map((host) => `  ${ownName()} run --config ${shellWord(folderOf(host))}`),
    ...(firstNick === undefined ? [...firstCommands(config), ...inBrowser] : byLink),
  ];
}

/** The DNS records that the web app needs for these hosts, and a warning about names that get no certificate. */
export function dnsSteps(url: string, hosts: readonly string[]): readonly string[] {
  const unnamed = hosts.filter((host) => !canBePublic(host));
  const warning = `${unnamed.join(', ')}: no public DNS name, so no certificate: browsers cannot move there when their host dies. Use names like a.example.org, or set balancers[].url`;
  return [
    `Open the ports ${webPorts(url)} on each host. DNS needs these records (AAAA for IPv6):`,
    ...hosts.filter(canBePublic).map((host) => `  ${host}.  A  <the address of that host>`),
    ...hosts.map((host) => `  ${hostOf(url)}.  A  <the address of ${host}>`),
    ...(unnamed.length > 0 ? [warning] : []),
  ];
}

function webPorts(url: string): string {
  return `80 and ${new URL(url).port || 443}`;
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
