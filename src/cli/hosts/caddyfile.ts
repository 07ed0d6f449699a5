/** The Caddyfile of a host. Caddy gets and renews the certificates, and passes requests on to the host's gateway. */
import { webAppAddress } from '../../config/keys/invitation-link';
import { type ClusterConfig, hostOf, hostUrlOf } from '../../config/schema';

/** How often each other host may be asked for a challenge. Simultaneous requests share the turns, so once is not enough. */
const TRIES_PER_PEER = 6;

/** Whether a public CA could issue a certificate for this host name. */
export function canBePublic(host: string): boolean {
  return /\.[a-z][a-z\d-]*$/.test(host) && !/\.(local|localhost|localdomain|internal|lan|home|arpa)$/.test(host);
}

/** @returns undefined unless the host has a gateway that expects a local proxy */
export function caddyfileOf(config: ClusterConfig, host: string): string | undefined {
  const { url, formerHost, gateway, balancers } = config;
  const balancer = balancers.find(({ clients }) => hostOf(clients) === host);
  if (!balancer || !url?.startsWith('https:') || !gateway?.proxies.includes('127.0.0.1')) return undefined;
  const chat = new URL(webAppAddress(url));
  const own = new URL(hostUrlOf(config, balancer) ?? chat);
  const former = Object.assign(new URL(chat), { hostname: formerHost ?? chat.hostname });
  const shared = former.origin === chat.origin ? [chat] : [chat, former];
  const sites = new Set([...shared.map(({ origin }) => origin), ...(canBePublic(own.hostname) ? [own.origin] : [])]);
  const peers = [...new Set(balancers.map(({ clients }) => hostOf(clients)))].filter((other) => other !== host);
  const toGateway = block(`reverse_proxy 127.0.0.1:${gateway.webPort}`, [
    '# Holds requests while the gateway restarts. A 502 would end an EventSource for good.',
    'lb_try_duration 30s',
  ]);
  const { pathname } = chat;
  const below = [`redir ${pathname.slice(0, -1)} ${pathname}`, ...block(`handle_path ${pathname}*`, toGateway)];
  const onlyHttpChallenge = [
    '# The CA may ask any host, and only the HTTP challenge can be passed on.',
    ...block('tls', block('issuer acme', ['disable_tlsalpn_challenge'])),
  ];
  return [
    '# Synod writes this file from cluster.json, and replaces it when the hosts change.',
    ...block([...sites].join(', '), [
      ...(pathname === '/' ? toGateway : below),
      ...(peers.length > 0 ? onlyHttpChallenge : []),
    ]),
    ...(peers.length > 0 ? shared.flatMap((site) => challengeForwarding(site, peers)) : []),
    '',
  ].join('\n');
}

/** The site on port 80. Caddy answers its own ACME challenges before any route, so only those of other hosts get here. */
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
