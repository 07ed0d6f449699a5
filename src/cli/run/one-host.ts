/** What `synod init --url` adds, so that one host serves a team: a gateway behind Caddy, and the files for systemd and Docker. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { nickName } from '../../chat/names';
import { webAppAddress } from '../../config/keys/invitation-link';
import { defaultLimits } from '../../config/limits';
import { hostOf } from '../../config/schema';
import { shellWord } from '../../lib/format';
import { ownName } from '../../lib/processes';
import { userName } from '../../lib/system-errors';
import { ROOT } from '../../lib/version';
import { nickOf } from '../chat/identity';
import { usageError } from '../errors';

/** With the default base port, the gateway gets its standard IRC and web ports. */
const DEFAULTS = { basePort: 7400, port: 6667, webPort: 6680 };
/** Matches URLs without characters that are special in a Caddyfile or in a folder name. */
const PLAIN_URL = /^https?:\/\/[a-z\d][a-z\d.-]*(?::\d+)?(?:\/[\w.~-]+)*\/?$/;
/** System account names, which are not used as the default nick of the first admin. */
const SYSTEM_USERS = ['root', 'node', 'synod'];

function hasProxy(url: string): boolean {
  return url.startsWith('https:');
}

/** Builds the gateway's configuration for `url`. @param freePort the first port after those of the cluster @throws ExitError */
export function gatewayFor(url: string, basePort: number, freePort: number) {
  const { port, webPort } = basePort === DEFAULTS.basePort ? DEFAULTS : { port: freePort, webPort: freePort + 1 };
  const refuse = (why: string) => usageError(`--url ${url}: ${why}`);
  const { href, hostname, port: written, pathname } = new URL(url);
  const publicPort = Number(written || (hasProxy(url) ? 443 : 80));
  if (!PLAIN_URL.test(href)) throw refuse('allowed: a name, a port and a plain path, like https://example.org/chat');
  if (
    (publicPort >= basePort && publicPort < freePort) ||
    publicPort === port ||
    (publicPort === webPort && hasProxy(url))
  )
    throw refuse(`the cluster needs port ${publicPort} itself; take another one, or move the cluster with --base-port`);
  if (hasProxy(url)) return { port, webPort, proxies: ['127.0.0.1'] };
  if (pathname !== '/' || !['localhost', '127.0.0.1'].includes(hostname))
    throw refuse('plain http works only on this host, as in http://localhost:6680; use https for any other address');
  return { port, webPort: publicPort };
}

/** @throws ExitError */
export function firstNickOf(wanted: string | undefined): string {
  const { chat } = defaultLimits();
  if (wanted !== undefined) return nickOf(wanted, chat);
  const nick = nickName(process.env.SUDO_USER ?? userName(), chat);
  return nick === undefined || SYSTEM_USERS.includes(nick) ? 'admin' : nick;
}

/** Returns the deployment files for systemd, Docker Compose and Caddy, as a map from file name to content. */
export function oneHostFiles(url: string, webPort: number): Readonly<Record<string, string>> {
  const shipped = (name: string) => readFileSync(path.join(ROOT, 'ops', name), 'utf8');
  const common = shipped('systemd/synod-.service.d/common.conf');
  const owner = `OWNER=${process.getuid?.()}:${process.getgid?.()}\n`;
  return {
    'synod.service': `${shipped('synod.service')}\n${common.slice(common.indexOf('[Unit]'))}`,
    'compose.yaml': shipped('compose.yaml'),
    '.env': hasProxy(url) ? `${owner}COMPOSE_PROFILES=caddy\n` : owner,
    ...(hasProxy(url) && { Caddyfile: caddyfileOf(new URL(webAppAddress(url)), webPort) }),
  };
}

function caddyfileOf({ host, pathname }: URL, webPort: number): string {
  const toGateway = [
    `reverse_proxy 127.0.0.1:${webPort} {`,
    '\t# Holds requests while the gateway restarts. A 502 would end an EventSource for good.',
    '\tlb_try_duration 30s',
    '}',
  ];
  const indent = (line: string) => `\t${line}`;
  const below = [
    `redir ${pathname.slice(0, -1)} ${pathname}`,
    `handle_path ${pathname}* {`,
    ...toGateway.map(indent),
    '}',
  ];
  return [
    '# Caddy gets the certificate and renews it. It passes WebSockets on, and tells the gateway where each request comes from.',
    `https://${host} {`,
    ...(pathname === '/' ? toGateway : below).map(indent),
    '}\n',
  ].join('\n');
}

/** The instructions that `synod init --url` prints. @param clientsPort the port to which terminal clients connect */
export function oneHostSteps(folder: string, url: string, clientsPort: number): string {
  const out = shellWord(folder);
  const ifProxy = (...lines: readonly string[]) => (hasProxy(url) ? lines : []);
  return [
    `${folder}: all that this host needs for ${webAppAddress(url)}. Keep it secret: it has the keys.`,
    ...ifProxy(
      `Let ${hostOf(url)} lead to this host. Open the ports 80 and ${new URL(url).port || 443}, and ${clientsPort} for terminals.`,
    ),
    `Coming from Slack? First run this, which then prints your invitation: ${ownName()} import EXPORT.zip --me YOU --config ${out}`,
    'Start it in one of three ways. Its last line is your invitation: open it, and you are the admin.',
    '',
    'With systemd, as root:',
    `  mv -T ${out} /var/lib/synod && cd /var/lib/synod`,
    ...ifProxy(
      '  install -m 644 Caddyfile /etc/caddy/ && systemctl restart caddy    # if Caddy has other sites, add it to theirs',
    ),
    "  install -m 644 synod.service /etc/systemd/system/ && systemd-sysusers --inline 'u synod'",
    '  systemctl enable --now synod && journalctl -t synod -o cat -n 2',
    '',
    'With Docker, after "docker build --tag synod ." in a checkout:',
    `  cd ${out} && docker compose up --detach && docker compose logs --follow synod`,
    '',
    'By hand:',
    ...ifProxy(`  caddy start --config ${shellWord(path.join(folder, 'Caddyfile'))}`),
    `  ${ownName()} run --config ${out}`,
  ].join('\n');
}
