/** The Caddyfile of a host. Caddy gets and renews the certificates, and passes requests on to the host's gateway. */
import { webAppAddress } from '../../config/keys/invitation-link';
import { type ClusterConfig, hostOf, hostUrlOf } from '../../config/schema';

/**
 * How many times an ACME challenge may be forwarded to each other host. Concurrent requests share one round-robin
 * counter, so a single try per host could skip the right one.
 */
const TRIES_PER_PEER = 6;
/** Where ops/install.sh puts the certificate and key that the operator supplies. */
const OWN_CERTIFICATE = '/etc/caddy/synod/cert.pem /etc/caddy/synod/key.pem';
const PRIVATE_NAME = /\.(local|localhost|localdomain|internal|intranet|private|corp|lan|home|arpa)$/;

/** Whether a public CA could issue a certificate for this host name. */
export function canBePublic(host: string): boolean {
  return /\.[a-z][a-z\d-]*$/.test(host) && !PRIVATE_NAME.test(host);
}

/** Whether Caddy can get a certificate for this host name. */
export function canBeCertified({ certificates = 'public' }: ClusterConfig, host: string): boolean {
  return certificates !== 'public' || canBePublic(host);
}

export function httpsPortOf({ url }: ClusterConfig): number {
  return Number((url && new URL(url).port) || 443);
}

/** Whether the hosts pass ACME challenges on to each other, on port 80. */
export function forwardsChallenges({ certificates = 'public', balancers }: ClusterConfig): boolean {
  return !['local', 'own'].includes(certificates) && new Set(balancers.map(({ clients }) => hostOf(clients))).size > 1;
}

/**
 * The addresses that a host's Caddy serves. `shared` lists the chat's URLs, which all hosts serve, and `all` adds this host's own URL.
 * Undefined unless the host has a gateway that expects a local proxy.
 */
export function sitesOf(config: ClusterConfig, host: string) {
  const { url, formerHost, gateway, balancers } = config;
  const balancer = balancers.find(({ clients }) => hostOf(clients) === host);
  if (!balancer || !url?.startsWith('https:') || !gateway?.proxies.includes('127.0.0.1')) return undefined;
  const chat = new URL(webAppAddress(url));
  const own = new URL(hostUrlOf(config, balancer) ?? chat);
  const former = Object.assign(new URL(chat), { hostname: formerHost ?? chat.hostname });
  const shared = former.origin === chat.origin ? [chat] : [chat, former];
  const all = [...shared, ...(canBeCertified(config, own.hostname) ? [own] : [])];
  return { chat, shared, all: [...new Set(all.map(({ origin }) => origin))] };
}

/** Generates a host's Caddyfile. @returns undefined unless the host has a gateway that expects a local proxy */
export function caddyfileOf(config: ClusterConfig, host: string): string | undefined {
  const sites = sitesOf(config, host);
  if (!sites) return undefined;
  const { chat, shared, all } = sites;
  const peers = [...new Set(config.balancers.map(({ clients }) => hostOf(clients)))].filter((other) => other !== host);
  const toGateway = block(`reverse_proxy 127.0.0.1:${config.gateway?.webPort}`, [
    '# Holds requests while the gateway restarts. A 502 would end an EventSource for good.',
    'lb_try_duration 30s',
  ]);
  const { pathname } = chat;
  const below = [`redir ${pathname.slice(0, -1)} ${pathname}`, ...block(`handle_path ${pathname}*`, toGateway)];
  return [
    '# Synod writes this file from cluster.json, and replaces it when the hosts change.',
    ...block(all.join(', '), [...(pathname === '/' ? toGateway : below), ...tlsOf(config)]),
    ...(forwardsChallenges(config) ? shared.flatMap((site) => challengeForwarding(site, peers)) : []),
    '',
  ].join('\n');
}

function tlsOf(config: ClusterConfig): readonly string[] {
  const { certificates = 'public' } = config;
  if (certificates === 'local') return ['tls internal'];
  if (certificates === 'own') return [`tls ${OWN_CERTIFICATE}`];
  const onlyHttpChallenge = [
    '# The CA may ask any host, and only the HTTP challenge can be passed on.',
    'disable_tlsalpn_challenge',
  ];
  const options = [
    ...(certificates === 'public' ? [] : [`dir ${certificates}`]),
    ...(forwardsChallenges(config) ? onlyHttpChallenge : []),
  ];
  return options.length > 0 ? block('tls', block('issuer acme', options)) : [];
}

/**
 * The site on port 80, which forwards ACME challenges to the other hosts, because the CA may ask any of them. Caddy
 * answers its own challenges before any route, so only those of other hosts get here.
 */
function challengeForwarding({ hostname, origin }: URL, peers: readonly string[]): readonly string[] {
  const toPeers = block(`reverse_proxy /.well-known/acme-challenge/* ${peers.map((peer) => `${peer}:80`).join(' ')}`, [
    'header_up Synod-Forwarded 1',
    'lb_policy round_robin',
    `lb_retries ${TRIES_PER_PEER * peers.length}`,
    'lb_try_duration 8s',
    'lb_try_interval 10ms',
    ...block('transport http', ['dial_timeout 1s', 'response_header_timeout 1s', 'keepalive off']),
  ]);
  const route = block('route', [
    '# A host hangs up on a forwarded challenge that is not its own, so that the sender tries the next host.',
    'abort @forwarded',
    ...toPeers,
    `redir ${origin}{uri} 308`,
  ]);
  return block(`http://${hostname}`, ['@forwarded header Synod-Forwarded 1', ...route]);
}

function block(head: string, lines: readonly string[]): readonly string[] {
  return [`${head} {`, ...lines.map((line) => `\t${line}`), '}'];
}
