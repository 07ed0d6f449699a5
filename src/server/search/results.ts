/** The steps around a search index lookup: choosing the rooms that a person may search, and reading the text of each hit. */

import { decodeDetails } from '../../chat/api/event-kinds';
import { namedLike } from '../../chat/features/profiles/profiles';
import { mayRead, maySee, visiblePerson } from '../../chat/rules/visibility';
import type { ChatState } from '../../chat/state/state';
import type { Actor } from '../../chat/values/actor';
import type { EventRun } from '../../chat/values/events';
import { AUDIT_ROOM } from '../../chat/values/names';
import { storedDetails } from '../../chat/values/notified';
import { placesOf, searchedText, wordsOf } from '../../chat/values/search-words';
import { inflectedTermsOf } from '../../chat/values/word-forms';
import type { WireRun } from '../../protocol/wire/client';
import type { History } from '../../store/history/history';
import { editedMessage } from '../../store/history/reading';
import { unlessDamaged, type Work } from '../../store/journal/file-tasks';
import type { SearchHit } from '../../store/search/tasks';

/** The keys of the rooms and conversations that a person may read. The audit room is left out: it is searched only when named. */
export function searchedRooms(chat: ChatState, actor: Actor): readonly string[] {
  return [...chat.namedRooms, ...chat.conversations(actor.person)].filter(
    (key) => key !== AUDIT_ROOM && mayRead(chat, actor, key),
  );
}

export interface Found {
  readonly runs: readonly EventRun[];
  /** The position of the last hit that was read, if reading stopped early; otherwise 0. */
  readonly before: number;
  /** The bytes of text that were scanned. */
  readonly bytes: number;
}

/** Reads the index's hits, and keeps the messages whose current text still matches. Stops after about `maxBytes` of text. */
export function* readFound(
  history: History,
  places: readonly SearchHit[],
  text: string,
  maxBytes: number,
): Work<Found> {
  const terms = inflectedTermsOf(text);
  const runs: EventRun[] = [];
  let bytes = 0;
  for (const { position, room, messageIndex } of places) {
    const run = yield* unlessDamaged(editedMessage(history, room, messageIndex));
    if (run?.position !== position || run.kind === 'lost') continue;
    const { file }: { readonly file?: { readonly name: string } } = decodeDetails(run.kind, run.details) ?? {};
    if (placesOf(terms, searchedText(run.texts.at(0), file?.name)).every(({ length }) => length > 0)) runs.push(run);
    bytes += run.texts.bytes.length + (run.details?.length ?? 0);
    if (bytes >= maxBytes) return { runs, before: position, bytes };
  }
  return { runs, before: 0, bytes };
}

/**
 * Adds to each search result the inflected forms of the search terms that occur in it, so that clients can highlight
 * them without a stemmer.
 */
export function withForms(runs: readonly WireRun[], text: string): readonly WireRun[] {
  const all = new Set(inflectedTermsOf(text).flatMap(({ forms = [] }) => forms));
  return runs.map((run) => {
    const forms = [...new Set(wordsOf(run.texts.at(0)))].filter((word) => all.has(word));
    return forms.length > 0 ? { ...run, details: JSON.stringify({ ...storedDetails(run), forms }) } : run;
  });
}

/**
 * Resolves a `from:` filter that matches no nick, by returning the numbers of the people whose display names match it.
 */
export function authorsNamed(chat: ChatState, actor: Actor, from: string): readonly number[] {
  if (from === '' || visiblePerson(chat, actor, from)) return [];
  const keys = [...namedLike(chat, from)].filter((key) => maySee(chat, actor.person, key));
  return keys.flatMap((key) => chat.people.get(key)?.number ?? []);
}
