/** Locks. IRC has no commands for them, so the answers are notices. So are the events that the room gets. */

import { answerLines } from '../../../client/text/events';
import type { Connection } from '../connection';
import { ERR } from '../numerics';
import { plain } from '../text';
import { type Call, type Commands, roomIn } from './entry';

export const LOCK_COMMANDS: Commands = {
  LOCK: { help: 'LOCK [#room] name [why]: take a lock, such as staging, or wait in line for it', least: 1, run: lock },
  UNLOCK: {
    help: 'UNLOCK name [nick]: give up a lock or your place in line, or end that of nick',
    least: 1,
    run: unlock,
  },
  LOCKS: { help: 'LOCKS [name]: who holds which lock, and who waits', run: list },
};

async function lock(connection: Connection, { params, reply }: Call): Promise<void> {
  const room = roomIn(params[0] ?? '');
  const [name, ...why] = params.slice(room === undefined ? 0 : 1);
  if (!name) return reply.numeric(ERR.NEEDMOREPARAMS, 'LOCK', 'Not enough parameters');
  const claim = { name, claim: '', room: room ?? '', text: plain(why.join(' ')), leaseMs: 0, wait: true };
  const outcome = await connection.session.post({ type: 'lock', ...claim });
  if (outcome.type === 'error') connection.notice(outcome.message);
}

async function unlock(connection: Connection, { params: [name = '', nick = ''] }: Call): Promise<void> {
  const outcome = await connection.session.post({ type: 'unlock', name, claim: '', nick });
  if (outcome.type === 'error') connection.notice(outcome.message);
}

async function list(connection: Connection, { params: [name = ''] }: Call): Promise<void> {
  const answer = await connection.session.ask({ type: 'query', what: 'locks', name });
  connection.notice(...(answer.type === 'answer' ? answerLines(answer) : [answer.message]));
}
