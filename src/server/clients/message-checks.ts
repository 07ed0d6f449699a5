/**
 * Looks up the authors of the messages that a group of commands refers to, such as a message to delete. The state machine cannot
 * read the history, so the result is logged with the group, and every server decides from that copy (ADR 37).
 *
 * Mentions and threads are resolved in the same step (resolve.ts). Later groups of the same session queue behind the lookup, to preserve their order.
 */

import { countOfAll, type Group, messagesNeededBy } from '../../chat/commands';
import type { ChatEvent, CheckedMessage } from '../../chat/events';
import { MESSAGE_KINDS } from '../../chat/features/messages';
import type { PersonKey } from '../../chat/ids';
import { withoutErased } from '../../chat/scrub';
import { encodeEntry } from '../../protocol/wire/batch';
import { messageAt } from '../../store/history/reading';
import { unlessDamaged, type Work } from '../../store/journal/file-tasks';
import type { ServerContext } from '../context';
import type { AssignedClient } from './assigned';
import { payerFor } from './invitation-tree-rate';
import { entriesOf, type ResolvedGroup, refersToMessages, resolveTexts, resolveWithHistory } from './resolve';

type Found = Pick<ResolvedGroup, 'messages' | 'resolved'>;

interface Submitted {
  readonly group: Group;
  readonly bytes: Uint8Array;
}

/** The maximum queue length per client. Further groups are dropped, and the client resends them. */
const MAX_WAITING = 32;
/** The maximum number of messages looked up for one group of commands. Commands that need more are refused, and must be retried. */
const MAX_LOOKED_UP = 128;

export class MessageChecks {
  /** Each client's queue of groups. The first group is the one being checked. */
  private readonly waiting = new WeakMap<AssignedClient, Submitted[]>();

  /** @param onChecked called for each group in order, with the encoded entry to propose */
  constructor(
    private readonly context: ServerContext,
    private readonly onChecked: (client: AssignedClient, group: Group, entry: Uint8Array) => void,
  ) {}

  /** @param bytes the group as the client has encoded it */
  add(client: AssignedClient, group: Group, bytes: Uint8Array): void {
    const waiting = this.waiting.get(client);
    if (!waiting) this.next(client, [{ group, bytes }]);
    else if (waiting.length < MAX_WAITING) waiting.push({ group, bytes });
  }

  private next(client: AssignedClient, waiting: Submitted[]): void {
    for (let first = waiting[0]; first; first = waiting[0]) {
      const { group, bytes } = first;
      const { chat, pending } = this.context;
      const { session, firstSeq } = group;
      const [logged, count] = [chat.sessions.get(session)?.lastSeq ?? 0, countOfAll(group.commands)];
      // The rate limit does not count a group that will be dropped, so its texts must not be parsed either.
      const isNew = firstSeq + count - 1 > logged && pending.accepts(session, logged, firstSeq, count, bytes.length);
      if (isNew && (messagesNeededBy(group).length > 0 || refersToMessages(group)))
        return this.check(client, group, waiting);
      waiting.shift();
      const resolved = isNew ? resolveTexts(chat, client.person, group) : [];
      if (resolved.length === 0) this.onChecked(client, group, bytes);
      else this.propose(client, { group, messages: [], erasedAt: 0, resolved });
    }
    this.waiting.delete(client);
  }

  /** Runs the lookup through the query queue, so that it counts against the person's rate limit. */
  private check(client: AssignedClient, group: Group, waiting: Submitted[]): void {
    const { queries, files } = this.context;
    const { session, person } = client;
    const giveUp = () => void this.waiting.delete(client);
    const start = (done: (bytes: number) => void) => {
      const erasedAt = this.context.chat.lastErasure.round;
      const onFound = (found: Found, bytes: number) => {
        done(bytes);
        waiting.shift();
        this.propose(client, { group, erasedAt, ...found });
        this.next(client, waiting);
      };
      const onNone = () => onFound({ messages: [], resolved: resolveTexts(this.context.chat, person, group) }, 0);
      if (files.read(() => this.lookUp(person, group), onFound, onNone)) return;
      done(0);
      giveUp();
    };
    this.waiting.set(client, waiting);
    // The lookup is urgent because the session's later messages wait for it.
    if (!queries.enqueue(`checks of ${session}`, start, payerFor(this.context.chat, person), { isUrgent: true }))
      giveUp();
  }

  private propose(client: AssignedClient, whole: ResolvedGroup): void {
    for (const entry of entriesOf(whole)) this.onChecked(client, entry.group, encodeEntry(entry));
  }

  private *lookUp(person: PersonKey, group: Group): Work<Found> {
    const { chat, history } = this.context;
    const found: CheckedMessage[] = [];
    for (const { room: name, index } of messagesNeededBy(group).slice(0, MAX_LOOKED_UP)) {
      const room = chat.resolveRoom(person, name);
      if (room === undefined || index === 0 || index > (chat.roomsByKey.get(room)?.messages ?? 0)) continue;
      const { owed } = history;
      const run = yield* unlessDamaged(messageAt(history, room, index));
      const [message] = withoutErased(run ? [run] : [], [...owed, ...history.owed, chat.unerased]);
      if (message) found.push(checkedOf(message));
    }
    return { messages: found, resolved: yield* resolveWithHistory(this.context, person, group) };
  }
}

function checkedOf({ room, index, position, round, seq, author, kind }: Omit<ChatEvent, 'text'>): CheckedMessage {
  // A system message, such as a recovery notice, gets no author, so that the person who caused it cannot delete it as their own.
  const isSystem = seq === 0 && round > 0;
  const isText = MESSAGE_KINDS.some((one) => one === kind);
  return {
    room,
    index,
    position,
    author: isSystem ? 0 : author,
    isText,
    isDeleted: kind === 'deleted' || kind === 'lost',
  };
}
