/** Finds out which of the people whom the user has addressed are absent, or cannot be reached. */

import { decodeDetails } from '../../chat/api/event-kinds';
import { type ArgsOf, queryOf, type RowsOf } from '../../chat/api/queries';
import { MAX_MENTIONS } from '../../chat/values/limits';
import { findMentions, mentionedName } from '../../chat/values/mentions';
import { fold, isConversation } from '../../chat/values/names';
import { isSendableName } from '../../config/client-limits';
import type { WireEvent } from '../../protocol/wire/client';
import type { EffectQueue } from './effects';
import type { MessageEvent } from './events';
import type { Queries } from './queries';

/** The kinds of event after which the sender is warned of absent people. */
export const MAY_MENTION: ReadonlySet<string> = new Set(['message', 'action', 'edit']);

/** Min interval between two warnings that the same mentioned person is absent from a room, in milliseconds. */
const WARNING_INTERVAL_MS = 5 * 60_000;
/** Max pairs of room and nick whose last check is remembered. */
const MAX_REMEMBERED = 1024;
/** With this many queries pending, nobody is checked for absence, so that bulk posts cannot fill the session's queue. */
const BUSY_QUERIES = 32;

/**
 * The words after each `@` that may be a mention, keyed by offset. A name may have several words, and only the servers
 * know where it ends.
 */
export function phrasesIn(text: string): Map<number, string> {
  const phrases = new Map<number, string>();
  findMentions(
    text,
    () => undefined,
    (phrase, from) => void phrases.set(from, phrase),
  );
  return phrases;
}

/** Removes duplicate and invalid names, and keeps only as many as the queries `absent` and `unreachable` accept. */
export function sendableNames(names: Iterable<string>): string[] {
  return [...new Set(names)].filter(isSendableName).slice(0, MAX_MENTIONS);
}

export class Mentions {
  /** When the servers were last queried about a person's absence, keyed by room and nick. */
  private readonly requested = new Map<string, number>();

  constructor(
    private readonly queries: Queries,
    private readonly out: EffectQueue,
  ) {}

  /** After the user posts a message, warns them if somebody whom it addresses will not see it now. */
  onOwnMessage({ kind, room, text, details }: WireEvent, nowMs: number): void {
    const phrases = phrasesIn(text);
    const decoded: Pick<MessageEvent, 'mentions' | 'groups' | 'urgent'> = decodeDetails(kind, details) ?? {};
    const { mentions = [], groups = [], urgent = false } = decoded;
    if ((phrases.size + mentions.length === 0 && !isConversation(room)) || this.queries.size >= BUSY_QUERIES) return;
    for (const [key, atMs] of this.requested) {
      if (nowMs - atMs <= WARNING_INTERVAL_MS) break;
      this.requested.delete(key);
    }
    const isDue = (key: string) => {
      if (this.requested.size >= MAX_REMEMBERED || this.requested.has(key)) return urgent;
      this.requested.set(key, nowMs);
      return true;
    };
    // Warnings about people and groups are rate-limited. A name that matched nobody is reported every time.
    for (const { from, to } of [...mentions.filter(({ person }) => person > 0), ...groups]) {
      const name = mentionedName(text, { from, to });
      if (isDue(`${room} ${fold(name)}`)) phrases.set(from, phrases.get(from) ?? name);
      else phrases.delete(from);
    }
    const nicks = sendableNames(phrases.values());
    if (!(isConversation(room) && isDue(room)) && nicks.length === 0) return;
    const args = { room, nicks, urgent };
    this.rowsOf('unreachable', args, (unreachable) => {
      if (nicks.length === 0) this.report(args, [], unreachable);
      else this.rowsOf('absent', { room, nicks }, (absent) => this.report(args, absent, unreachable));
    });
  }

  /** Sends one of the queries about mentioned people, and passes its rows to `then`. If the query fails, the list is empty. */
  private rowsOf<What extends 'absent' | 'unreachable'>(
    what: What,
    args: ArgsOf<What>,
    then: (rows: RowsOf<What>) => void,
  ): void {
    this.queries.queryQuietly(queryOf(what, args), (answer) =>
      then(answer.type === 'answer' ? (answer.rows as RowsOf<What>) : []),
    );
  }

  /**
   * Emits the warnings. If both queries report the same problem for a person, only the more informative row is kept.
   */
  private report(
    args: ArgsOf<'unreachable'> & { room: string },
    absent: RowsOf<'absent'>,
    unreachable: RowsOf<'unreachable'>,
  ): void {
    const { room, nicks } = args;
    const rows = absent.filter(
      ({ person, why }) => why !== 'offline' || !unreachable.some((one) => one.person === person),
    );
    const others = unreachable.filter(
      ({ person, why }) => why !== 'outside' || !rows.some((one) => one.person === person),
    );
    if (rows.length > 0) this.out.emit({ type: 'answer', what: 'absent', args: { room, nicks }, rows });
    if (others.length > 0) this.out.emit({ type: 'answer', what: 'unreachable', args, rows: others });
  }
}
