/** The two ends of a search. The index only finds places: rights come from the state, and texts from the history. */

import type { EventRun } from '../../chat/events';
import type { PersonKey } from '../../chat/ids';
import { decodeDetails } from '../../chat/kinds';
import { AUDIT_ROOM } from '../../chat/names';
import { placesOf, searchedText, termsOf } from '../../chat/search-words';
import type { ChatState } from '../../chat/state';
import { mayRead } from '../../chat/visibility';
import type { History } from '../../store/history/history';
import { editedMessage } from '../../store/history/reading';
import { unlessDamaged, type Work } from '../../store/journal/work';
import type { Place } from '../../store/search/tasks';

/** The keys of the rooms and conversations that a person may read. The audit room is only searched by its name. */
export function searchedRooms(chat: ChatState, person: PersonKey, onlyJoined: boolean): readonly string[] {
  if (onlyJoined) return [...(chat.people.get(person)?.rooms.keys() ?? [])];
  return [...chat.roomsByKey.keys()].filter((key) => key !== AUDIT_ROOM && mayRead(chat, person, key));
}

export interface Found {
  readonly runs: readonly EventRun[];
  /** The position of the last place that was read, if others are left; else 0. */
  readonly before: number;
  /** Of the texts that were looked through. */
  readonly bytes: number;
}

/** The lines at these places that have the words now. Stops after about so many bytes of texts. */
export function* readFound(history: History, places: readonly Place[], text: string, mostBytes: number): Work<Found> {
  const terms = termsOf(text);
  const runs: EventRun[] = [];
  let bytes = 0;
  for (const { position, room, messageIndex } of places) {
    const run = yield* unlessDamaged(editedMessage(history, room, messageIndex));
    if (run?.position !== position || run.kind === 'lost') continue;
    const { file }: { readonly file?: { readonly name: string } } = decodeDetails(run.kind, run.details) ?? {};
    if (placesOf(terms, searchedText(run.texts.at(0), file?.name)).every(({ length }) => length > 0)) runs.push(run);
    bytes += run.texts.bytes.length + (run.details?.length ?? 0);
    if (bytes >= mostBytes) return { runs, before: position, bytes };
  }
  return { runs, before: 0, bytes };
}
