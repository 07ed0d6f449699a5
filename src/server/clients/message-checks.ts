/**
 * Looks up who wrote the lines that a group's commands are about, such as one that is to be deleted. Applying a round cannot read
 * the history. So the answer goes into the log with the group, and every server decides by it (ADR 37).
 *
 * Later groups of the session wait meanwhile, so that all stay in order.
 */

import { type Group, linesNeededBy } from '../../chat/commands';
import type { ChatEvent, CheckedLine } from '../../chat/events';
import { LINE_KINDS } from '../../chat/features/messages';
import type { PersonKey } from '../../chat/ids';
import { withoutErased } from '../../chat/scrub';
import { encodeEntry } from '../../protocol/wire/batch';
import { lineAt } from '../../store/history/reading';
import { unlessDamaged, type Work } from '../../store/journal/work';
import type { ServerParts } from '../parts';
import type { AttachedClient } from './assigned';
import { payerFor } from './tree-rate';

interface Submitted {
  readonly group: Group;
  readonly bytes: Uint8Array;
}

/** More groups than this do not wait. The client sends them again. */
const MAX_WAITING = 32;
/** The most lines that are looked up for one group. Only the answers of many consumers can ask for more, and are told to try again. */
const MAX_LOOKED_UP = 128;

export class LineChecks {
  /** The first of each client is being checked. */
  private readonly waiting = new WeakMap<AttachedClient, Submitted[]>();

  /** @param onChecked gets each group in its turn, and the entry for the log */
  constructor(
    private readonly parts: ServerParts,
    private readonly onChecked: (client: AttachedClient, group: Group, entry: Uint8Array) => void,
  ) {}

  /** @param bytes the group as the client has encoded it */
  add(client: AttachedClient, group: Group, bytes: Uint8Array): void {
    const waiting = this.waiting.get(client);
    if (!waiting) this.next(client, [{ group, bytes }]);
    else if (waiting.length < MAX_WAITING) waiting.push({ group, bytes });
  }

  private next(client: AttachedClient, waiting: Submitted[]): void {
    for (let first = waiting[0]; first; first = waiting[0]) {
      if (linesNeededBy(first.group).length > 0) return this.check(client, first.group, waiting);
      waiting.shift();
      this.onChecked(client, first.group, first.bytes);
    }
    this.waiting.delete(client);
  }

  /** It counts as a question, so one person's checks hold up nobody else. */
  private check(client: AttachedClient, group: Group, waiting: Submitted[]): void {
    const { queries, files } = this.parts;
    const { session, person } = client;
    const giveUp = () => void this.waiting.delete(client);
    const start = (done: (bytes: number) => void) => {
      const erasedAt = this.parts.chat.lastErasure.round;
      const onFound = (lines: readonly CheckedLine[], bytes: number) => {
        done(bytes);
        waiting.shift();
        this.onChecked(client, group, encodeEntry({ type: 'checked', group, lines, erasedAt }));
        this.next(client, waiting);
      };
      const onNone = () => onFound([], 0);
      if (files.read(() => this.lookUp(person, group), onFound, onNone)) return;
      done(0);
      giveUp();
    };
    this.waiting.set(client, waiting);
    if (!queries.enqueue(`checks of ${session}`, start, payerFor(this.parts.chat, person))) giveUp();
  }

  private *lookUp(person: PersonKey, group: Group): Work<readonly CheckedLine[]> {
    const { chat, history } = this.parts;
    const found: CheckedLine[] = [];
    for (const { room: name, index } of linesNeededBy(group).slice(0, MAX_LOOKED_UP)) {
      const room = chat.resolveRoom(person, name);
      if (room === undefined || index === 0 || index > (chat.roomsByKey.get(room)?.lines ?? 0)) continue;
      const { owed } = history;
      const run = yield* unlessDamaged(lineAt(history, room, index));
      const [line] = withoutErased(run ? [run] : [], [...owed, ...history.owed, chat.unerased]);
      if (line) found.push(checkedOf(line));
    }
    return found;
  }
}

function checkedOf({ room, index, position, round, seq, author, kind }: Omit<ChatEvent, 'text'>): CheckedLine {
  // Neither a command nor an import made it, as with the notice of a recovery. Whoever caused that must not hide it.
  const isOfNobody = seq === 0 && round > 0;
  const isText = LINE_KINDS.some((one) => one === kind);
  return {
    room,
    index,
    position,
    author: isOfNobody ? 0 : author,
    isText,
    isDeleted: kind === 'deleted' || kind === 'lost',
  };
}
