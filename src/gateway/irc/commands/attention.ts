/** What calls for the person. IRC has no commands for that, so the answers are notices. */

import { LEVELS } from '../../../chat/levels';
import { answerLines, inboxLines } from '../../../client/text/events';
import type { Connection } from '../connection';
import { type Call, type Commands, refuse, roomOrNickIn } from './entry';

export const ATTENTION_COMMANDS: Commands = {
  INBOX: { help: 'INBOX: mentions of you, and unread conversations', run: inbox },
  LEVEL: { help: 'LEVEL [#room|nick all|mentions|muted]: what notifies you in the window and the page', run: level },
};

async function inbox(connection: Connection): Promise<void> {
  const answer = await connection.session.ask({ type: 'inbox' });
  connection.notice(...(answer.type === 'inbox' ? inboxLines(answer, []) : [answer.message]));
}

async function level(connection: Connection, { params: [target, word], reply }: Call): Promise<void> {
  const { session } = connection;
  const chosen = LEVELS.find((one) => one === word?.toLowerCase());
  if (target !== undefined && !chosen) return connection.notice('LEVEL takes a room, and all, mentions or muted');
  const outcome =
    target && chosen && (await session.post({ type: 'level', room: roomOrNickIn(target), level: chosen }));
  if (outcome && outcome.type === 'error') return refuse(reply, outcome, target);
  const rows = (await session.query('levels')) ?? [];
  connection.notice(...answerLines({ type: 'answer', what: 'levels', name: '', rows }));
}
