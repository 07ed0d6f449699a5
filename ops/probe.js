// synod deploy runs this on the hosts, as root. It changes nothing. Its argument is a task in JSON, and each answer is a line
// of JSON, with `problem` if there is one.
//
//   {host, ports}  listens on the free ports, and answers with the `targets` for other hosts. Then reads all hosts' targets,
//                  connects to them, and answers again. It listens until its input ends. With `chat`, it checks that name too.
//   {url, ca}      says whether Synod serves here, and with `url` also Caddy.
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

/** Only warns, because the name may rightly lead to a load balancer, or to a router that does NAT. */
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

/** Replies only to other probes. A running server may connect too, and must not get a wrong greeting. */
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
  // A single host that has just got its name listens on loopback until it restarts.
  return outside && !sockets.includes(' 127.0.0.1:') ? [{ host: task.host, port: outside, isProbe: !error }] : [];
}

/** Where a probe listens, its reply also shows that the name has led to the right host. */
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

/** `synod run` tells systemd "serving", or which parts are not ready. The text outlasts the process. */
async function probeService() {
  const show = (property) => outputOf('systemctl', 'show', '--value', '-p', property, 'synod');
  const state = show('ActiveState') === 'active' ? show('StatusText') : show('SubState');
  if (state !== 'serving') throw new Error(`${state}; see journalctl -u synod there`);
  const problem = task.url && (await problemOfCaddy());
  if (problem) throw new Error(`${task.url}: ${problem}; check the name in DNS, and see journalctl -u caddy there`);
}

/** Only the local CA's root is known here, so other certificates are not verified. */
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
