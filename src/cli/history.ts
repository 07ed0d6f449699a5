/** `synod history`: prints what was said in a room of a running cluster. Reads it page by page. */
import { AUDIT_ROOM, badRoom, roomName } from '../chat/names';
import { MAX_HISTORY } from '../client/commands/look-ups';
import type { AnswerTo } from '../client/session/chat-session';
import type { MessageEvent } from '../client/session/events';
import type { Question } from '../client/session/questions';
import { datedLine } from '../client/text/events';
import { EXIT, ExitError } from '../lib/exit';
import type { IdentityFlags } from './identity';
import { type OwnSession, withOwnSession } from './own-session';
import { type TargetFlags, targetOf } from './target';

export interface HistoryFlags extends TargetFlags, IdentityFlags {
  readonly room: string;
  readonly from?: number;
  readonly to?: number;
  readonly search?: string;
  readonly json?: boolean;
}

/** A search prints its results each time that it has searched this many lines. */
const SEARCHED_LINES = 50_000;

/** @returns the exit status */
export async function history(flags: HistoryFlags): Promise<number> {
  const target = targetOf(flags);
  const room = flags.room === AUDIT_ROOM ? AUDIT_ROOM : roomName(flags.room, target.limits.chat);
  if (room === undefined) {
    throw new ExitError(EXIT.usage, `--room ${flags.room}: ${badRoom(flags.room, target.limits.chat).message}`);
  }
  const { from = 1, to = Number.MAX_SAFE_INTEGER, search, json } = flags;
  if (from > to) throw new ExitError(EXIT.usage, `--from ${from}: must not be above --to ${to}`);
  await withOwnSession(target, flags, 'reading', async (own) => {
    const reader = new RoomReader(own, room);
    const pages = search === undefined ? reader.lines(from, to) : reader.search(search, from, to);
    for await (const lines of pages) {
      await print(lines.map((line) => (json ? JSON.stringify(line) : datedLine(line))));
    }
  });
  return EXIT.ok;
}

/** Prints lines. @returns a promise if the output is read slowly: the next lines have to wait for it */
function print(lines: readonly string[]): Promise<void> | undefined {
  if (lines.length === 0 || process.stdout.write(`${lines.join('\n')}\n`)) return undefined;
  return new Promise((resolve) => process.stdout.once('drain', () => resolve()));
}

/** Reads the lines of a room, with one question at a time. */
class RoomReader {
  constructor(
    private readonly own: OwnSession,
    private readonly room: string,
  ) {}

  /** The lines from index `from` to index `to`, in order, page by page. */
  async *lines(from: number, to: number): AsyncGenerator<readonly MessageEvent[]> {
    const end = Math.min(to, (await this.before(0, 1)).at(-1)?.index ?? 0);
    for (let next = await this.firstKept(from, end); next <= end; next += MAX_HISTORY) {
      yield await this.page(next, Math.min(next + MAX_HISTORY - 1, end));
    }
  }

  /** Only the lines that contain the text. */
  async *search(text: string, from: number, to: number): AsyncGenerator<readonly MessageEvent[]> {
    const end = Math.min(to, (await this.before(0, 1)).at(-1)?.index ?? 0);
    for (let next = await this.firstKept(from, end); next <= end; next += SEARCHED_LINES) {
      yield await this.found(text, next, Math.min(next + SEARCHED_LINES - 1, end));
    }
  }

  /**
   * All lines from index `from` to index `to`. A server may send fewer than it is asked for, so this asks until all are
   * there.
   */
  private async page(from: number, to: number): Promise<readonly MessageEvent[]> {
    let lines: readonly MessageEvent[] = [];
    for (let before = to + 1; before > from; before = lines[0]?.index ?? from) {
      const some = await this.before(before, before - from);
      if (some.length === 0) break;
      lines = [...some.filter(({ index }) => index >= from), ...lines];
    }
    return lines;
  }

  /** All matches from index `from` to index `to`. The server searches backwards; the result is in order. */
  private async found(text: string, from: number, to: number): Promise<readonly MessageEvent[]> {
    let lines: readonly MessageEvent[] = [];
    for (let before = to + 1; before > from; ) {
      const found = await this.ask({ type: 'search', room: this.room, text, before, limit: MAX_HISTORY });
      lines = [...found.lines.filter(({ index }) => index >= from), ...lines];
      before = found.before;
    }
    return lines;
  }

  /** The first index from `from` on whose line still exists. A room may delete its oldest lines. */
  private async firstKept(from: number, end: number): Promise<number> {
    let [low, high] = [from, end + 1];
    if (low < high && (await this.before(low + 1, 1)).length > 0) return low;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if ((await this.before(middle + 1, 1)).length > 0) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** The last lines below an index, at most `limit` of them. Index 0: the last lines of the room. */
  private async before(index: number, limit: number): Promise<readonly MessageEvent[]> {
    const answer = await this.ask({ type: 'history', room: this.room, before: index, limit });
    return answer.lines.filter((line) => line.type === 'message').filter((line) => index === 0 || line.index < index);
  }

  private async ask<Asked extends Exclude<Question, { readonly type: 'query' }>>(
    question: Asked,
  ): Promise<AnswerTo<Asked>> {
    return (await this.own.done(this.own.session.ask(question))) as AnswerTo<Asked>;
  }
}
