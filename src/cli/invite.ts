/** `synod invite`: prints a link with which somebody takes part in a browser, or takes one back. */
import { randomBytes } from 'node:crypto';
import type { Command } from '../chat/commands';
import { badRoom, DEFAULT_ROOM, fold, roomName } from '../chat/names';
import type { ChatSession } from '../client/session/chat-session';
import { EXIT, ExitError } from '../lib/exit';
import { hashOfCode } from '../wire/proof';
import { tell } from './context';
import type { IdentityFlags } from './identity';
import { withOwnSession } from './own-session';
import { type TargetFlags, targetOf } from './target';

export interface InviteFlags extends TargetFlags, IdentityFlags {
  readonly url: string;
  readonly room: string;
  readonly day?: boolean;
  readonly revoke?: boolean;
}

const CODE_BYTES = 16;
/** Elsewhere browsers make no keys without TLS. */
const SECURE = /^(?:https:\/\/[^#]+|http:\/\/(?:localhost|127(?:\.\d+){3}|\[::1\])(?::\d+)?(?:\/[^#]*)?)$/;

/** @returns the exit status */
export async function invite(nick: string, flags: InviteFlags): Promise<number> {
  const target = targetOf(flags);
  const { limits } = target;
  const room = roomName(flags.room, limits.chat);
  if (room === undefined)
    throw new ExitError(EXIT.usage, `--room ${flags.room}: ${badRoom(flags.room, limits.chat).message}`);
  if (!SECURE.test(flags.url) || !URL.canParse(flags.url)) {
    throw new ExitError(
      EXIT.usage,
      `--url ${flags.url}: write it like https://chat.example.org, or http://localhost:6680`,
    );
  }
  await withOwnSession(target, flags, ({ session, inTime }) => inTime(carryOut(session, nick, { ...flags, room })));
  return EXIT.ok;
}

async function carryOut(
  session: ChatSession,
  nick: string,
  { url, room, day = false, revoke }: InviteFlags,
): Promise<void> {
  const post = async (command: Command) => {
    const outcome = await session.post(command);
    if (outcome.type === 'error') throw new ExitError(EXIT.failure, outcome.message);
  };
  await session.opened;
  const isSelf = fold(nick) === fold(session.nick);
  if (revoke) {
    await post(isSelf ? { type: 'invite', code: '' } : { type: 'uninvite', nick });
    return tell(`the link for ${nick} no longer works`);
  }
  if (isSelf && day)
    throw new ExitError(EXIT.usage, `--day: ${nick} is you, and a link for yourself works only once; leave out --day`);
  const secret = randomBytes(CODE_BYTES).toString('hex');
  const code = hashOfCode(secret);
  await post(isSelf ? { type: 'invite', code } : { type: 'invite-person', nick, code, forDay: day });
  if (!isSelf) await letIn(session, nick, room);
  const works = isSelf
    ? 'once, within ten minutes'
    : day
      ? 'on any number of devices for a day'
      : 'once, within a week';
  tell(`whoever opens this link is ${isSelf ? 'you' : nick}; it works ${works}`);
  process.stdout.write(`${new URL(url)}#${new URLSearchParams({ join: secret, room })}\n`);
}

/** Invites into the room if it is private. The link is valid by now, so a failure is only a warning. */
async function letIn(session: ChatSession, nick: string, room: string): Promise<void> {
  const rules = await session.query('rules', room);
  // In a new cluster, nobody has made the usual room yet.
  if (!rules && room === DEFAULT_ROOM) return;
  if (!rules) return tell(`you see no #${room}: ${nick} will create it, unless it exists and is private`);
  if (!rules.some(({ name }) => name === 'invite-only')) return;
  const outcome = await session.post({ type: 'ask-in', room, nick });
  if (outcome.type === 'error') tell(`${nick} cannot join #${room} without an /invite: ${outcome.message}`);
}
