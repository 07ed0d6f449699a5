/** `synod history`: prints the messages of a room, or searches all rooms, by paging through a running cluster. */

import { setTimeout as sleep } from 'node:timers/promises';
import { AUDIT_ROOM, DEFAULT_ROOM, isConversation } from '../../chat/values/names';
import { ANYTHING, parseQuery } from '../../chat/values/search-query';
import { MAX_HISTORY } from '../../client/commands/queries';
import type { FoundMessage, MessageEvent } from '../../client/session/events';
import { datedLine, foundLine } from '../../client/text/events';
import { EXIT, ExitError } from '../../lib/exit';
import { tell } from '../common/context';
import { usageError } from '../common/errors';
import { exitWhenReaderLeaves, writeOutput } from '../common/output';
import { chatTargetOf, roomOf } from './target';
import { type SessionFlags, type UserSession, withUserSession } from './user-session';

export interface HistoryFlags extends SessionFlags {
  readonly room?: string;
  readonly from?: number;
  readonly to?: number;
  readonly search?: string;
}

/** Delay before retrying a search while the server is building its search index. */
const RETRY_MS = 1000;
/** The search fails after this many consecutive retries in which the index made no progress. */
const MAX_TRIES = 60;
/** The search timeout, in seconds. It is long because a busy server may wait 20 s for its low-priority indexing thread. */
const SEARCH_S = 90;

export async function history(flags: HistoryFlags): Promise<void> {
  exitWhenReaderLeaves();
  const target = chatTargetOf(flags);
  const { room: named = DEFAULT_ROOM, from = 1, to = Number.MAX_SAFE_INTEGER, search, json } = flags;
  const room = named === AUDIT_ROOM || isConversation(named) ? named : roomOf(named, target.limits);
  if (from > to) throw usageError(`--from ${from}: must not be above --to ${to}`);
  if (search !== undefined && (flags.from ?? flags.to) !== undefined)
    throw usageError('--search with --from or --to: write after:DAY or before:DAY in the search instead');
  const problem = search !== undefined && parseQuery(search, ANYTHING);
  if (typeof problem === 'string') throw usageError(`--search: ${problem}`);
  await withUserSession(target, flags, 'reading', async (user) => {
    if (search !== undefined) return printFound(user, search, flags.room === undefined ? '' : room, json);
    for await (const messages of pagesOf(user, room, from, to)) {
      await printPage(messages.map((message) => (json ? JSON.stringify(message) : datedLine(message))));
    }
  });
}

/** Prints all matching messages, newest first. Waits if the server is still building its search index. */
async function printFound({ session, done }: UserSession, text: string, room: string, json = false): Promise<void> {
  const isStyled = process.stdout.isTTY && !process.env.NO_COLOR;
  const shown = (message: FoundMessage) => {
    if (json) return JSON.stringify(message);
    return isStyled ? foundLine(message, (match) => `\u001b[7m${match}\u001b[0m`) : datedLine(message);
  };
  let before = 0;
  let tries = 0;
  let built = -1;
  for (;;) {
    const found = await done(session.sendQuery({ type: 'search', room, text, before, limit: MAX_HISTORY }), SEARCH_S);
    if (found.indexed === undefined) {
      await printPage(found.messages.map(shown));
      before = found.before;
      if (before === 0) return;
      continue;
    }
    if (built < 0) tell(`the server is building its search index (${found.indexed} % done); waiting for it`);
    tries = found.indexed === built ? tries + 1 : 0;
    built = found.indexed;
    if (tries === MAX_TRIES)
      throw new ExitError(EXIT.failure, `building the search index is stuck at ${built} %; see the log of the server`);
    await sleep(RETRY_MS);
  }
}

function printPage(lines: readonly string[]): Promise<unknown> {
  return writeOutput(lines.map((line) => `${line}\n`).join(''));
}

/** Yields a room's messages with indexes `from` to `to`, inclusive, in order and one page at a time. */
async function* pagesOf(user: UserSession, room: string, from: number, to: number) {
  const end = Math.min(to, (await messagesBefore(user, room, 0, 1)).at(-1)?.index ?? 0);
  // Retention may have deleted the room's first messages.
  const oldest = await user.done(user.session.sendQuery({ type: 'place', room, time: 0, position: 0 }));
  for (let next = Math.max(from, oldest.index); next <= end; next += MAX_HISTORY) {
    yield await pageOf(user, room, next, Math.min(next + MAX_HISTORY - 1, end));
  }
}

/** Fetches all messages with indexes `from` to `to`. Repeats the query, as a server may return fewer than requested. */
async function pageOf(user: UserSession, room: string, from: number, to: number): Promise<readonly MessageEvent[]> {
  let messages: readonly MessageEvent[] = [];
  for (let before = to + 1; before > from; before = messages[0]?.index ?? from) {
    const some = await messagesBefore(user, room, before, before - from);
    if (some.length === 0) break;
    messages = [...some.filter(({ index }) => index >= from), ...messages];
  }
  return messages;
}

/** Fetches up to `limit` messages just before an index. With index 0, fetches the room's latest messages. */
async function messagesBefore({ session, done }: UserSession, room: string, before: number, limit: number) {
  const { messages } = await done(session.sendQuery({ type: 'history', room, before, limit }));
  return messages.filter((message) => message.type === 'message').filter(({ index }) => before === 0 || index < before);
}
