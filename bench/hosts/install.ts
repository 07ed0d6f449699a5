/**
 * Sets up a name server, a certificate authority (CA) and three Synod hosts, which use the files that `synod init` writes. All paths are
 * relative to the working directory, which is the measurement's temporary folder.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { createWriteStream, readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { PATIENCE_S, run } from '../../test/faults/chaos/tools';
import { addressOf, HOSTS, peersOf, shell } from './network';

const CHAT = 'chat.example.org';
export const CHAT_URL = `https://${CHAT}`;
export const SYNOD = 'package/node_modules/.bin/synod';
/** The file with the root certificate of the test CA, which issues the hosts' certificates. */
export const ROOT_CERTIFICATE = 'root.pem';
/**
 * The host names of Let's Encrypt's production and staging CAs, which Caddy tries in this order. Here both resolve to Pebble, a test CA.
 */
const CA_NAMES = ['acme-v02.api.letsencrypt.org', 'acme-staging-v02.api.letsencrypt.org'];
const PEBBLE = {
  listenAddress: ':14000',
  managementListenAddress: ':15000',
  certificate: 'pebble.pem',
  privateKey: 'pebble.key',
  httpPort: 80,
  tlsPort: 443,
};

export const nameOf = (host: string) => `${host}.example.org`;

/**
 * Starts a program in the network namespace `place`, with its own process session and home folder. Its output is copied to `logs/NAME.log`.
 */
export function start(name: string, place: string, command: readonly string[], env = {}) {
  const child: ChildProcessWithoutNullStreams = spawn('ip', ['netns', 'exec', place, ...command], {
    detached: true,
    env: { ...process.env, HOME: path.resolve('homes', name), ...env },
  });
  const log = createWriteStream(`logs/${name}.log`);
  for (const output of [child.stdout, child.stderr]) output.on('data', (data) => log.write(data));
  return child;
}

/** Repeats an attempt until it neither throws nor returns a falsy value. @throws Error that says what it waited for */
export async function until<Result>(what: string, attempt: () => Result): Promise<NonNullable<Awaited<Result>>> {
  let reason = '';
  for (const endMs = Date.now() + 1000 * PATIENCE_S; Date.now() < endMs; await sleep(250)) {
    try {
      const result = await attempt();
      if (result) return result;
    } catch (error) {
      reason = `: ${(error as Error).message}`;
    }
  }
  throw new Error(`waited ${PATIENCE_S} s for ${what}${reason}`);
}

/** Runs a synod command as the operator. @returns its output */
export const synod = (...args: string[]) => run(SYNOD, [...args, '--config', 'chat']);

/** Waits until all servers are healthy. @returns the host of the leader */
export function untilHealthy(): Promise<string> {
  return until(
    'a healthy cluster',
    async () => HOSTS[JSON.parse(await synod('status', '--json', '--check')).leader - 1],
  );
}

/** Makes the chat's name resolve to this host's address first. */
export function putFirst(host: string): Promise<void> {
  return setAddresses(CHAT, [host, ...peersOf(host)]);
}

async function setAddresses(host: string, places: readonly string[]): Promise<void> {
  const body = JSON.stringify({ host, addresses: places.map(addressOf) });
  for (const action of ['clear-a', 'add-a']) await fetch(`http://127.0.0.1:8055/${action}`, { method: 'POST', body });
}

/**
 * Installs and starts the name server, the CA and the hosts.
 * @returns the milliseconds from Caddy's start until every host has a certificate for its own name and one for the chat's name
 */
export async function install(): Promise<number> {
  await startNameServer();
  await startCa();
  await run(SYNOD, ['init', '--hosts', HOSTS.map(nameOf).join(), '--url', CHAT_URL, '--nick', 'ann', '--out', 'chat']);
  for (const host of HOSTS) start(host, host, [SYNOD, 'run', '--config', `chat/${nameOf(host)}`]);
  await untilHealthy();

  const startMs = Date.now();
  for (const host of HOSTS) {
    const caddy = ['caddy', 'run', '--config', `chat/${nameOf(host)}/Caddyfile`];
    start(`${host}-caddy`, host, caddy, { SSL_CERT_FILE: PEBBLE.certificate });
  }
  for (const host of HOSTS) {
    for (const name of [CHAT, nameOf(host)]) {
      const curl = `curl -fsS -m 5 --cacert ${ROOT_CERTIFICATE} --resolve ${name}:443:${addressOf(host)}`;
      await until(`the certificate of ${name} on ${host}`, () => shell(`${curl} https://${name}`));
    }
  }
  return Date.now() - startMs;
}

async function startNameServer(): Promise<void> {
  const unused = ['defaultIPv4', 'defaultIPv6', 'http01', 'https01', 'tlsalpn01'].map((flag) => `-${flag}=`);
  start('dns', 'office', ['pebble-challtestsrv', `-dns01=${addressOf('office')}:53`, ...unused]);
  await until('the name server', () => setAddresses(CHAT, HOSTS).then(() => true));
  for (const host of HOSTS) await setAddresses(nameOf(host), [host]);
  for (const name of CA_NAMES) await setAddresses(name, ['office']);
}

async function startCa(): Promise<void> {
  const { certificate, privateKey, listenAddress, managementListenAddress } = PEBBLE;
  await shell(`
    echo '${JSON.stringify({ pebble: PEBBLE })}' >pebble.json
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble \
      -addext subjectAltName=${CA_NAMES.map((name) => `DNS:${name}`)} -keyout ${privateKey} -out ${certificate}`);
  // By default pebble sleeps up to 15 s before it validates, rejects some nonces, and skips some validations.
  const env = { PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '0', PEBBLE_AUTHZREUSE: '0' };
  start('pebble', 'office', ['pebble', '-config', 'pebble.json'], env);
  // Caddy asks for the ACME directory at the URL that Let's Encrypt uses. Redirect it to Pebble's port and path, which differ.
  createServer({ key: readFileSync(privateKey), cert: readFileSync(certificate) }, ({ headers }, response) => {
    response.writeHead(307, { location: `https://${headers.host}${listenAddress}/dir` }).end();
  }).listen(443);
  const root = `https://${CA_NAMES[0]}${managementListenAddress}/roots/0`;
  await until('pebble', () => shell(`curl -fsS --cacert ${certificate} ${root} | tee ${ROOT_CERTIFICATE}`));
}
