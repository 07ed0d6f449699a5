// Checks a host before and after an installation. synod deploy runs this on each host, as root. It changes nothing.
// Its argument is one of two tasks, in JSON. Each answer is a line of JSON, with the field `problem` if a check fails.
//
//   {host, ports}  checks that the hosts can reach each other. It listens on those ports that are free, and answers with
//                  the `targets` to which other hosts should connect. Then it reads all hosts' targets, connects to them,
//                  and answers again. It listens until its input ends. With `chat`, it also checks that DNS name.
//   {url, ca}      checks that Synod is serving on this host and, if `url` is given, that Caddy is too.
'use strict';
const { spawnSync } = require('node:child_process');
const dns = require('node:dns/promises');
const fs = require('node:fs');
const https = require('node:https');
const net = require('node:net');
const os = require('node:os');
const readline = require('node:readline');

const TIMEOUT_MS = 10_000;
const task = JSON.parse(process.argv[1]);
const outputOf = (program, ...words) => spawnSync(program, words, { encoding: 'utf8' }).stdout?.trim() ?? '';
const answer = (result) => console.log(JSON.stringify(result));
const fail = ({ message }) => answer({ problem: message });

async function probePorts() {
  await Promise.all(task.ports.map(listen)).then((targets) => answer({ targets: targets.flat() }), fail);
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const targets = JSON.parse(line).filter(({ host }) => host !== task.host);
    if (task.chat) await checkChatName([task.host, ...targets.map(({ host }) => host)]);
    await Promise.all(targets.map(connect)).then(() => answer({}), fail);
  }
  process.exit(0);
}

/**
 * Warns if the chat's DNS name resolves to an address that is not one of the hosts. That is no error, because the
 * address may be a load balancer or a NAT router.
 */
async function checkChatName(hosts) {
  const lookUp = (name) => dns.lookup(name, { all: true }).catch(() => []);
  const [ofChat, ...ofHosts] = await Promise.all([task.chat, ...new Set(hosts)].map(lookUp));
  const ours = [...ofHosts, ...Object.values(os.networkInterfaces())].flat().map(({ address }) => address);
  const others = ofChat.map(({ address }) => address).filter((address) => !ours.includes(address));
  if (others.length > 0)
    console.error(
      `synod: ${task.chat} leads to ${others.join(', ')}; correct its DNS record, unless that forwards to the hosts`,
    );
}

/**
 * Listens on a port, and replies only to other probes. A running server may connect too, and must not get a wrong
 * reply.
 */
async function listen({ unit, host, port, outside }) {
  const reply = (socket) =>
    socket.on('error', () => {}).once('data', (name) => socket.end(`${name}` === task.host ? name : ''));
  const error = await new Promise((resolve) =>
    net.createServer(reply).on('error', resolve).listen({ host, port }, resolve),
  );
  if (error && error.code !== 'EADDRINUSE') throw new Error(`cannot listen on ${host ?? '*'}:${port} (${error.code})`);
  const sockets = error ? outputOf('ss', '-Hltnp', `sport = :${port}`) : '';
  const owners = [...sockets.matchAll(/"([^"]*)",pid=(\d+)/g)];
  const other = owners.find(
    ([, , pid]) => !fs.readFileSync(`/proc/${pid}/cgroup`, 'utf8').includes(`/${unit}.service`),
  );
  if (error && (other || owners.length === 0)) {
    const otherwise = unit === 'caddy' ? 'make it the proxy, after systemctl mask caddy' : 'configure another port';
    throw new Error(`port ${port} is in use by ${other?.[1] ?? 'another program'}; stop that, or ${otherwise}`);
  }
  // Skip a port that is bound to loopback: a single host that has just been given a name listens there until it
  // restarts.
  return outside && !sockets.includes(' 127.0.0.1:') ? [{ host: task.host, port: outside, isProbe: !error }] : [];
}

/**
 * Connects to another host's port. If a probe listens there, its reply also proves that the name led to the right host.
 */
function connect({ host, port, isProbe }) {
  const socket = net.connect({ host, port, timeout: TIMEOUT_MS });
  return new Promise((resolve, reject) => {
    const refuse = (why) =>
      reject(new Error(`cannot reach ${host} on port ${port} (${why}); check the firewalls and DNS`));
    socket.on('connect', () => (isProbe ? socket.write(host) : resolve()));
    socket.on('data', (name) => (`${name}` === host ? resolve() : refuse('another program answers')));
    socket.on('end', () => refuse('another host answers'));
    socket.on('timeout', () => refuse('no answer'));
    socket.on('error', ({ code }) => refuse(code));
  }).finally(() => socket.destroy());
}

/**
 * Checks the status that `synod run` reports to systemd: "serving", or which parts are not ready. systemd keeps that
 * text after the process has exited, so it counts only while the unit is active.
 */
async function probeService() {
  const show = (property) => outputOf('systemctl', 'show', '--value', '-p', property, 'synod');
  const state = show('ActiveState') === 'active' ? show('StatusText') : show('SubState');
  if (state !== 'serving') throw new Error(`${state}; see journalctl -u synod there`);
  const problem = task.url && (await problemOfCaddy());
  if (problem) throw new Error(`${task.url}: ${problem}; check the name in DNS, and see journalctl -u caddy there`);
}

/**
 * Requests /readyz through this host's Caddy, and returns the problem or ''. The certificate is verified only if it is
 * from the local CA, because no other root is known here.
 */
function problemOfCaddy() {
  const lookup = (_name, _options, found) => setImmediate(found, null, [{ address: '127.0.0.1', family: 4 }]);
  const options = {
    lookup,
    autoSelectFamily: true,
    agent: false,
    ca: task.ca,
    rejectUnauthorized: task.ca !== undefined,
  };
  return new Promise((resolve) =>
    https
      .get(`${task.url}readyz`, { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) })
      .on('response', (response) =>
        resolve(response.resume().statusCode === 200 ? '' : `status ${response.statusCode}`),
      )
      .on('error', ({ code }) => resolve(code === 'EPROTO' ? 'no certificate' : code)),
  );
}

if (task.ports) probePorts();
else probeService().then(() => answer({}), fail);
