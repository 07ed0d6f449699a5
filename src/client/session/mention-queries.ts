/** Finds out which of the people whom the user has mentioned are absent. */

import { decodeDetails } from '../../chat/api/event-kinds';
import { MAX_MENTIONS } from '../../chat/values/limits';
import { findMentions } from '../../chat/values/mentions';
import { fold } from '../../chat/values/names';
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

export class Mentions {
  /** When the servers were last queried about a person's absence, keyed by room and nick. */
  private readonly requested = new Map<string, number>();

  constructor(
    private readonly queries: Queries,
    private readonly out: EffectQueue,
  ) {}

  /** After the user posts a message, warns them with an `absent` event if somebody they @mentioned will not see it now. */
  onOwnMessage({ kind, room, text, details }: WireEvent, nowMs: number): void {
    const phrases = new Map<number, string>();
    findMentions(
      text,
      () => undefined,
      (phrase, from) => void phrases.set(from, phrase),
    );
    const { mentions = [] }: Pick<MessageEvent, 'mentions'> = decodeDetails(kind, details) ?? {};
    if (phrases.size + mentions.length === 0 || this.queries.size >= BUSY_QUERIES) return;
    for (const [key, atMs] of this.requested) {
      if (nowMs - atMs <= WARNING_INTERVAL_MS) break;
      this.requested.delete(key);
    }
    // A name that has mentioned nobody is reported every time.
    for (const { from, to } of mentions.filter(({ person }) => person > 0)) {
      const name = text.slice(from, to).replace(/^[@＠]/, '');
      const key = `${room} ${fold(name)}`;
      if (this.requested.size >= MAX_REMEMBERED || this.requested.has(key)) phrases.delete(from);
      else {
        this.requested.set(key, nowMs);
        phrases.set(from, phrases.get(from) ?? name);
      }
    }
    const nicks = [...new Set(phrases.values())].filter(isSendableName).slice(0, MAX_MENTIONS);
    if (nicks.length === 0) return;
    const args = { room, nicks };
    this.queries.sendQuery({ type: 'query', what: 'absent', args }, { onError: () => {} }, ({ what, rows }) => {
      if (what === 'absent' && rows.length > 0) this.out.emit({ type: 'answer', what, args, rows });
    });
  }
}
