/** Starts Synod for the crowd benchmark as a small team would run it: one server, with `synod init --url` and `synod run`. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { freePorts } from '../../test/support/harness/ports';
import { temporaryFolder } from '../lib/folders';
import { familyOf } from '../lib/usage';
import { type Chat, untilOpen } from './chats';
import { ircSeat } from './irc-seat';

export async function startHost(bin: string): Promise<Chat> {
  const out = path.join(temporaryFolder('bench'), 'host');
  const base = await freePorts(8);
  const init = ['init', '--url', `http://localhost:${base + 7}`, '--base-port', String(base), '--out', out];
  execFileSync(process.execPath, [bin, ...init]);
  const file = path.join(out, 'cluster.json');
  const config = JSON.parse(readFileSync(file, 'utf8'));
  writeFileSync(file, JSON.stringify({ ...config, people: { ...config.people, anonymousUsers: true } }));
  const child = spawn(process.execPath, [bin, 'run', '--config', file], { stdio: 'ignore' });
  process.once('exit', () => child.kill());
  const { port } = config.gateway;
  await untilOpen(port);
  return {
    enter: (visitor) => ircSeat(port, visitor),
    pids: () => familyOf(child.pid as number),
    stop: async () => void (child.kill() && (await once(child, 'exit'))),
  };
}
