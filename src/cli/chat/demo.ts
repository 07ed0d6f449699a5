/** `synod demo`: starts a temporary three-server cluster, the web app and a chat window. Closing the window stops them all. */

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, open, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fold } from '../../chat/names';
import { linkOf, newCode } from '../../client/session/invitations';
import { defaultLimits } from '../../config/limits';
import { EXIT, ExitError } from '../../lib/exit';
import { thisMachine } from '../../lib/machine';
import { isAlive } from '../../lib/processes';
import { keyText } from '../../lib/signer';
import { fileProblem } from '../../lib/system-errors';
import { configOf } from '../context';
import { rescue } from '../maintain/rescue';
import { init } from '../run/init';
import { spawnBound, synod } from '../run/supervise';
import { type ChatFlags, chat, settingsOf } from './chat';
import { signerFor } from './identity';

/** The demo invites the user to kill a server. With three servers, the other two still form a majority. */
const SERVERS = 3;
const BALANCERS = 2;
/** Two ports for each server and balancer, and a last one for the web app. */
const PORTS = 2 * (SERVERS + BALANCERS) + 1;
/** This range is below Linux's ephemeral ports, so that an outgoing connection cannot take a server's port. */
const FIRST_PORT = 20_000;
const LAST_PORT = 32_000;
const PORT_TRIES = 50;

/** @returns the exit status of the chat */
export async function demo(flags: Omit<ChatFlags, 'config' | 'connect'>): Promise<number> {
  // The demo has its own cluster and keys, so ignore the variables that point to another cluster.
  for (const variable of ['SYNOD_KEY', 'SYNOD_CONFIG', 'SYNOD_TOKEN']) delete process.env[variable];
  // Check the flags before anything is started.
  const { mode, nick } = settingsOf(flags, defaultLimits());
  await removeDeadDemos(tmpdir());
  const folder = await makeDemoFolder(tmpdir());
  const children: ChildProcess[] = [];
  try {
    const basePort = await freePorts();
    await init({
      servers: SERVERS,
      balancers: BALANCERS,
      basePort,
      out: folder,
      open: true,
      admin: keyText(signerFor(flags).key),
    });
    const config = path.join(folder, 'cluster.json');
    await writeFile(config, JSON.stringify({ ...JSON.parse(await readFile(config, 'utf8')), maxBackupAgeHours: 0 }));
    const log = await open(path.join(folder, 'cluster.log'), 'a');
    const run = (...args: string[]) =>
      children.push(spawnBound(synod(['supervise', '--', ...args, '--config', config]), log.fd));
    for (let id = 1; id <= BALANCERS; id += 1) run('balancer', '--id', String(id));
    for (let id = 1; id <= SERVERS; id += 1) run('server', '--id', String(id));
    const webPort = basePort + PORTS - 1;
    // The gateway requires a login, so other users of this machine cannot act as the demo's user.
    if (mode === 'window') run('gateway', '--port', '0', '--web-port', String(webPort));
    await log.close();
    const link = mode === 'window' ? inviteBrowser(config, webPort, nick) : undefined;
    return await chat({ ...flags, config }, greetingOf(folder, link));
  } finally {
    await Promise.all(children.map(stop));
    await rm(folder, { recursive: true, force: true });
  }
}

/** Invites a second user for the browser. @returns the invitation link, which works once the cluster has started */
function inviteBrowser(config: string, webPort: number, ownNick: string): string {
  const nick = fold(ownNick) === 'web' ? 'www' : 'web';
  // A short invitation code keeps the link on one terminal row. It is safe because the gateway rate-limits guesses.
  const code = newCode('invite', thisMachine);
  // A failure is ignored here, because the chat window reports what is wrong with the cluster.
  rescue(configOf({ config }), { nick, code }).catch(() => {});
  return linkOf(`http://localhost:${webPort}/`, { join: code, nick });
}

/** The first lines of the demo's window. Each suggested command fits in one 80-column row, so that it can be copied. */
export function greetingOf(folder: string, link?: string): readonly string[] {
  return [
    `This window has its own cluster of three, which ends with it. Its log: ${folder}/cluster.log`,
    ...(link ? ['Be somebody else in a browser:', link] : []),
    'In another terminal, in this folder:',
    `npx synod chat -c ${folder}`,
    `npx synod status -c ${folder}`,
    'Then kill -9 the pid of a server, and keep talking.',
  ];
}

/** Stops a child and waits until it has ended. */
async function stop(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.kill('SIGTERM');
  await once(child, 'exit');
}

/** Finds `PORTS` consecutive free ports. @returns the first of them @throws ExitError */
async function freePorts(): Promise<number> {
  for (let tries = 0; tries < PORT_TRIES; tries += 1) {
    const first = FIRST_PORT + Math.floor(Math.random() * (LAST_PORT - FIRST_PORT));
    const free = await Promise.all(Array.from({ length: PORTS }, (_, offset) => isFree(first + offset)));
    if (free.every(Boolean)) return first;
  }
  const between = `between ${FIRST_PORT} and ${LAST_PORT}`;
  throw new ExitError(EXIT.system, `127.0.0.1: found no ${PORTS} free ports in a row ${between}; try again`);
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}

// ---- the demo's folder ----------------------------------------------------------------------------------------------

/** The prefix of the demo's temporary folder. It is short, so that the whole path fits in the window beside the side panes. */
const PREFIX = 'synod-';
const FOLDER = /^synod-[A-Za-z0-9]{6}$/;
/** Contains the id of the demo's process. */
const PID_FILE = 'demo.pid';

/** @param parent the folder for temporary files */
export async function makeDemoFolder(parent: string): Promise<string> {
  const folder = await mkdtemp(path.join(parent, PREFIX)).catch((cause) => {
    const problem = fileProblem(parent, 'cannot take temporary files', cause);
    throw new ExitError(EXIT.system, `${problem}, or name another folder with TMPDIR`, { cause });
  });
  await writeFile(path.join(folder, PID_FILE), String(process.pid));
  return folder;
}

/** Removes the temporary folders left behind by demos whose process is no longer alive. */
export async function removeDeadDemos(parent: string): Promise<void> {
  const names = (await readdir(parent).catch(() => [])).filter((name) => FOLDER.test(name));
  for (const name of names) {
    const folder = path.join(parent, name);
    const pid = Number(await readFile(path.join(folder, PID_FILE), 'utf8').catch(() => ''));
    if (!Number.isSafeInteger(pid) || pid <= 0 || isAlive(pid)) continue;
    // Ignore a failure: the folder may belong to another user.
    await rm(folder, { recursive: true, force: true }).catch(() => {});
  }
}
