/** `synod post`: posts a text, or all that comes from a pipe, as one message. */
import { isConversation } from '../chat/names';
import { isLongerThan, utf8Length } from '../chat/text';
import { bareRoom } from '../client/commands/actions';
import { asCodeBlock } from '../client/text/code';
import { inertWithTabs } from '../client/text/inert';
import { EXIT, ExitError } from '../lib/exit';
import { tell } from './context';
import type { IdentityFlags } from './identity';
import { withOwnSession } from './own-session';
import { type TargetFlags, targetOf } from './target';

export interface PostFlags extends TargetFlags, IdentityFlags {
  readonly room: string;
  readonly nick?: string;
  readonly code?: boolean;
  readonly json?: boolean;
}

/** Of a long input, only so many UTF-16 units of its end are kept while it is read. More than any message has. */
const KEPT_UNITS = 1024 * 1024;
/** Stands for the start of an input that is too long. */
const CUT = '[the start was left out]';

/** @param words the text; without any, it is read from standard input */
export async function post(words: readonly string[], flags: PostFlags): Promise<number> {
  const target = targetOf(flags);
  if (words.length === 0 && process.stdin.isTTY)
    throw new ExitError(EXIT.usage, 'there is no text; give it as an argument, or pipe it in');
  const input = words.length > 0 ? words.join(' ') : await readInput();
  if (input.trim() === '') {
    tell('the input is empty, so nothing was posted');
    return EXIT.ok;
  }
  const text = messageOf(input, flags.code === true, target.limits.client.textBytes);
  const room = bareRoom(flags.room);
  await withOwnSession(target, flags, 'chat', async ({ session, done }) => {
    const line = { text, kind: 'message' } as const;
    if (!isConversation(room)) await done(session.post({ type: 'join', room }));
    const { position } = await done(
      session.post(
        isConversation(room) ? { type: 'direct', nick: room.slice(1), ...line } : { type: 'say', room, ...line },
      ),
    );
    if (flags.json) process.stdout.write(`${JSON.stringify({ room, position })}\n`);
  });
  return EXIT.ok;
}

/** Reads to the end, however much comes, so that the program before it in the pipe is not stopped. */
async function readInput(): Promise<string> {
  let text = '';
  for await (const part of process.stdin.setEncoding('utf8')) {
    text += part;
    if (text.length > 2 * KEPT_UNITS) text = text.slice(-KEPT_UNITS);
  }
  return text;
}

/**
 * What a program has printed, as a terminal would show it: without colours, and with only the last state of a line that shows
 * progress. If that is too long, its end is kept, where the error is.
 */
export function messageOf(printed: string, isCode: boolean, mostBytes: number): string {
  const lines = printed
    .split('\n')
    .map((line) => inertWithTabs(line.split('\r').findLast((part) => part !== '') ?? ''));
  const whole = lines.join('\n').replace(/\n$/, '');
  const framed = (text: string) => (isCode ? asCodeBlock(text) : text);
  if (!isLongerThan(framed(whole), mostBytes)) return framed(whole);
  let end = whole.slice(-mostBytes);
  const cut = () => `${CUT}\n${framed(end.toWellFormed())}`;
  while (end !== '' && isLongerThan(cut(), mostBytes)) end = end.slice(Math.ceil((utf8Length(cut()) - mostBytes) / 3));
  // From a whole line on, unless that leaves little.
  end = end.slice(end.slice(0, end.length / 4).indexOf('\n') + 1);
  return cut();
}
