/** `synod join-link`: creates, lists and revokes the links with which a whole team joins. */

import { JOIN_LINKS } from '../../chat/values/limits';
import { answerLines, formatInvitation } from '../../client/text/events';
import { printResult, tell } from '../common/context';
import { usageError } from '../common/errors';
import { asAdmin, postAsAdmin } from './admin-session';
import { printLink, tellEffect } from './invite';
import type { SessionFlags } from './user-session';

export function add(flags: SessionFlags & { days: number; uses: number; room?: readonly string[] }): Promise<void> {
  const { days, uses, room: rooms = [] } = flags;
  if (rooms.length > JOIN_LINKS.maxRooms) throw usageError(`--room: name at most ${JOIN_LINKS.maxRooms} rooms`);
  return asAdmin(flags, 'command', async (user) => {
    const { session, done } = user;
    await tellEffect(user, { rooms });
    const invited = await done(session.invite({ type: 'add-join-link', days, uses, rooms }));
    printLink('', invited.link ?? '', formatInvitation(invited), flags);
  });
}

export function list(flags: SessionFlags): Promise<void> {
  return asAdmin(flags, 'reading', async ({ query }) => {
    const answer = await query('join-links');
    printResult(flags, answer.rows, answerLines(answer));
  });
}

export async function revoke(number: number, flags: SessionFlags): Promise<void> {
  await postAsAdmin(flags, { type: 'revoke-join-link', number });
  tell(`join link ${number} no longer works; those who joined with it keep their accounts`);
}
