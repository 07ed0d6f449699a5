/**
 * Looks up who wrote the lines that a group's commands are about, such as one that is to be deleted. Applying a round cannot read
 * the history. So the answer goes into the log with the group, and every server decides by it (ADR 37).
 *
 * Later groups of the session wait meanwhile, so that all stay in order.
 */

import { type Group, messagesAskedBy } from '../../chat/commands';
import type { ChatEvent, CheckedMessage } from '../../chat/events';
import { MESSAGE_KINDS } from '../../chat/features/messages';
import type { PersonKey } from '../../chat/ids';
import { withoutErased } from '../../chat/scrub';
import { encodeEntry } from '../../protocol/wire/batch';
import { messageAt } from '../../store/history/reading';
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

export class MessageChecks {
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
      if (messagesAskedBy(first.group).length > 0) return this.check(client, first.group, waiting);
      waiting.shift();
      this.onChecked(client, first.group, first.bytes);
    }
    this.waiting.delete(client);
  }

  /** It counts as a question, so one person's checks hold up nobody else. */
  private check(client: AttachedClient, group: Group, waiting: Submitted[]): void {
    const { questions, files } = this.parts;
    const { session, person } = client;
    const giveUp = () => void this.waiting.delete(client);
    const start = (done: (bytes: number) => void) => {
      const erasedAt = this.parts.chat.lastErasure.round;
      const onFound = (messages: readonly CheckedMessage[], bytes: number) => {
        done(bytes);
        waiting.shift();
        this.onChecked(client, group, encodeEntry({ type: 'checked', group, messages, erasedAt }));
        this.next(client, waiting);
      };
      const onNone = () => onFound([], 0);
      if (files.read(() => this.lookUp(person, group), onFound, onNone)) return;
      done(0);
      giveUp();
    };
    this.waiting.set(client, waiting);
    if (!questions.ask(`checks of ${session}`, start, payerFor(this.parts.chat, person))) giveUp();
  }

  private *lookUp(person: PersonKey, group: Group): Work<readonly CheckedMessage[]> {
    const { chat, history } = this.parts;
    const found: CheckedMessage[] = [];
    for (const { room: name, index } of messagesAskedBy(group).slice(0, MAX_LOOKED_UP)) {
      const room = chat.resolveRoom(person, name);
      if (room === undefined || index === 0 || index > (chat.roomsByKey.get(room)?.messages ?? 0)) continue;
      const { owed } = history;
      const run = yield* unlessDamaged(messageAt(history, room, index));
      const [message] = withoutErased(run ? [run] : [], [...owed, ...history.owed, chat.unerased]);
      if (message) found.push(checkedOf(message));
    }
    return found;
  }
}

function checkedOf({ room, index, position, round, seq, author, kind }: Omit<ChatEvent, 'text'>): CheckedMessage {
  // Neither a command nor an import made it, as with the notice of a recovery. Whoever caused that must not hide it.
  const isOfNobody = seq === 0 && round > 0;
  const isText = MESSAGE_KINDS.some((one) => one === kind);
  return {
    room,
    index,
    position,
    author: isOfNobody ? 0 : author,
    isText,
    isDeleted: kind === 'deleted' || kind === 'lost',
  };
}
