/** Turns blocks of the history into the rows that the search index stores. */

import { ALL_MESSAGE_KINDS, decodeDetails, SEARCHED } from '../../chat/api/event-kinds';
import { withoutCauses, withoutErased } from '../../chat/api/scrub';
import { Erasure } from '../../chat/state/erasure';
import { DELETED_CHANGE, isAlertChange } from '../../chat/values/alerts';
import { Digest } from '../../chat/values/digest';
import { type ChatEvent, eventsOf, lastPositionOf } from '../../chat/values/events';
import { fold } from '../../chat/values/names';
import { searchedText, spacedWordsOf } from '../../chat/values/search-words';
import { blocksIn, runsOf } from '../history/block';
import type { IndexTask } from './tasks';

const LINK = /(?:https?:\/\/|\bwww\.)\S/i;

export interface Row extends Pick<ChatEvent, 'position' | 'room' | 'index' | 'author' | 'time'> {
  /** A hash of the nick. */
  readonly nick: number;
  /** The name of the attached file. */
  readonly file: string | null;
  readonly words: string;
}

/**
 * Decodes the history blocks of an indexing task.
 * @returns in `rows`, the messages in those blocks, in position order and with their edits applied; in `edits`, the
 * latest edit of each message that an earlier task indexed
 */
export function decodeRows(task: Extract<IndexTask, { type: 'add' }>): { rows: Row[]; edits: ChatEvent[] } {
  const { after, position: through } = task;
  const erasures = task.erasures.map((stored) => new Erasure(stored));
  const rows: Row[] = [];
  const edits = new Map<string, ChatEvent>();
  // Decode one block at a time, so that its events are short-lived and the garbage collector never has to copy them.
  for (const block of blocksIn(task.blocks)) {
    const runs = runsOf(block).filter(
      (run) => SEARCHED.has(run.kind) && lastPositionOf(run) > after && run.position <= through,
    );
    for (const event of eventsOf(withoutErased(runs, erasures))) {
      const { kind, position, room, target } = event;
      if (position <= after || position > through) continue;
      if (kind === 'edit') edits.set(`${target} ${room}`, event);
      else if (ALL_MESSAGE_KINDS.has(kind) && kind !== 'deleted' && kind !== 'lost' && !repeatsCard(event))
        rows.push(rowOf(event));
    }
  }
  for (const [at, row] of edits.size > 0 ? rows.entries() : []) {
    const key = `${row.index} ${row.room}`;
    const edit = edits.get(key);
    if (edit) rows[at] = { ...row, words: storedWords(edit.text, row.file) };
    edits.delete(key);
  }
  return { rows: rows.sort((a, b) => a.position - b.position), edits: [...edits.values()] };
}

/** Whether a reply only repeats an alert's card. A search should find the card instead, which has the latest state. */
function repeatsCard(event: ChatEvent): boolean {
  return isAlertChange(event) && (!event.details?.includes('"searchable":') || event.text === DELETED_CHANGE);
}

/** The token of the replies that are erased with the card that has this index. */
export function tokenOfCard(index: number): string {
  return `!card${index}`;
}

function rowOf({ kind, position, room, index, author, nick, time, text, details, target = 0 }: ChatEvent): Row {
  const decoded: { readonly file?: { readonly name: string } } = decodeDetails(kind, details) ?? {};
  const file = decoded.file?.name ?? null;
  // Guests may not learn why a bot has stopped, so a search must not match that part of a notice.
  const words = storedWords(kind === 'notice' ? withoutCauses(text) : text, file);
  const card = isAlertChange({ details }) ? `${tokenOfCard(target)} ` : '';
  return { position, room, index, author, nick: hashOfNick(nick), time, file, words: words + card };
}

export function hashOfNick(nick: string): number {
  return new Digest().text(fold(nick)).firstWord >>> 1;
}

/**
 * The text that the index stores for a message: its words, and the tokens for the filters `has:file` and `has:link`,
 * each surrounded by spaces.
 */
export function storedWords(text: string, file: string | null): string {
  const marks = `${file === null ? '' : '!file '}${LINK.test(text) ? '!link ' : ''}`;
  return spacedWordsOf(searchedText(text, file ?? undefined)) + marks;
}
