/** `synod demo`: starts a temporary three-server cluster, bots, the web app and a chat window. Closing the window stops them all. */

import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fold } from '../../chat/values/names';
import { linkOf, newCode } from '../../client/session/invitations';
import { defaultLimits } from '../../config/limits';
import { endpointsOf } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { thisMachine } from '../../lib/machine';
import { keyText } from '../../lib/signer';
import { fileProblem } from '../../lib/system-errors';
import { type ChatFlags, chat, settingsOf } from '../chat/chat';
import { signerFor } from '../chat/identity';
import { targetOf } from '../chat/target';
import { withUserSession } from '../chat/user-session';
import { configOf, tell } from '../common/context';
import { usageError } from '../common/errors';
import { freePorts } from '../common/free-ports';
import { rescue } from '../common/rescue';
import { init } from '../install/init';
import { connectBots, conversation, monitor, talk } from './bots';
import { DemoControls } from './controls';
import { STANDBY_MS } from './hints';
import { Phone } from './phone';
import { DemoProcesses } from './processes';

/** The demo invites the user to kill a server. With three servers, the other two still form a majority. */
const SERVERS = ['server 1', 'server 2', 'server 3'];
const BALANCERS = ['balancer 1', 'balancer 2'];
/** Two ports for each server and balancer, one for the user's phone, and a last one for the web app. */
const PORTS = 2 * (SERVERS.length + BALANCERS.length) + 2;

/** Runs `synod demo`. @returns the exit status of the chat */
export async function demo(flags: Omit<ChatFlags, 'config' | 'connect'>): Promise<number> {
  // The demo has its own cluster and keys, so ignore the variables that point to another cluster.
  for (const variable of ['SYNOD_KEY', 'SYNOD_CONFIG', 'SYNOD_TOKEN']) delete process.env[variable];
  // Check the flags before anything is started.
  const { mode, nick, room } = settingsOf(flags, defaultLimits());
  if (flags.anonymous) throw usageError("--anonymous: you are the demo's admin; leave it out");
  const folder = await makeDemoFolder(tmpdir());
  const processes = new DemoProcesses(folder);
  try {
    const basePort = await freePorts(PORTS);
    const identity = flags.identity ?? path.join(folder, 'identity.pem');
    const admin = keyText(signerFor({ identity }).key);
    await init({ servers: SERVERS.length, balancers: BALANCERS.length, basePort, out: folder, open: true, admin });
    const config = path.join(folder, 'cluster.json');
    const phonePort = basePort + PORTS - 2;
    const pagers = { webhook: { url: `http://127.0.0.1:${phonePort}/` } };
    const settings = { maxBackupAgeHours: 0, pagers, timeouts: { standbyMs: STANDBY_MS } };
    await writeFile(config, JSON.stringify({ ...JSON.parse(await readFile(config, 'utf8')), ...settings }));
    for (const name of ['balancer 1', ...SERVERS]) processes.start(name);
    // Pass the balancers' addresses explicitly, so that the client saves nothing about this cluster in the user's home
    // folder.
    const connect = endpointsOf(configOf({ config })).join();
    const chatFlags = { ...flags, identity, config, connect };
    if (mode !== 'window') {
      processes.start('balancer 2');
      const greeting = [`This cluster ends with the chat. To join in another terminal: npx synod chat -c ${folder}`];
      return await chat(chatFlags, { greeting });
    }
    const webPort = String(basePort + PORTS - 1);
    const url = `http://localhost:${webPort}/`;
    // A short invitation code keeps the link on one terminal row. It is safe because the gateway rate-limits guesses.
    const visitor = { nick: fold(nick) === 'web' ? 'www' : 'web', code: newCode('invite', thisMachine) };
    const link = linkOf(url, { join: visitor.code, nick: visitor.nick });
    const phone = new Phone(configOf({ config }), phonePort);
    // Start the bots and the gateway only after the user has joined. The first client is assigned to the leader, so the
    // user sees a failover when the leader is killed.
    const controls = new DemoControls(processes, [...SERVERS, ...BALANCERS], phone, async (user) => {
      processes.start('balancer 2');
      processes.start('gateway', ['--port', '0', '--web-port', webPort, '--connect', connect]);
      const [bots] = await Promise.all([
        connectBots({ config, connect }, room, user),
        rescue(configOf({ config }), visitor),
        withUserSession(targetOf(chatFlags), chatFlags, 'command', (session) => phone.setUp(session)),
      ]);
      return (tally) =>
        Promise.all([talk(bots, room, conversation(user, link), tally), monitor(bots, room, user, processes.faults)]);
    });
    const status = await chat({ ...chatFlags, url }, { greeting: [`in a browser: ${link}`], controls });
    const farewell = [...controls.summary, 'For a chat that stays: npm start, as in docs/tutorial.md.'];
    if (status === EXIT.ok) for (const line of farewell) tell(line);
    return status;
  } finally {
    await processes.stop();
  }
}

/**
 * Creates the temporary folder for the demo's cluster.
 * @param parent the folder for temporary files
 */
export function makeDemoFolder(parent: string): Promise<string> {
  return mkdtemp(path.join(parent, 'synod-')).catch((cause) => {
    const problem = fileProblem(parent, 'cannot take temporary files', cause);
    throw new ExitError(EXIT.system, `${problem}, or name another folder with TMPDIR`, { cause });
  });
}
