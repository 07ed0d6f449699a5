/**
 * Looks up the authors of the messages that a group of commands refers to, such as a message to delete. The state
 * machine cannot read the history, so the authors are written into the log together with the commands, and every
 * server checks permissions against those logged authors (ADR 37). Mentions and threads are resolved in the same step
 * (resolve.ts). Later commands of the same session wait for the lookup, to preserve their order.
 *
 * The rate limit for commands cannot protect these checks: it applies only after them, and does not count duplicate or
 * dropped commands. So the checks have their own budget (`ServerContext.checks`), which is charged before the work is
 * done.
 */

import { countOfAll, type Group, messagesNeededBy } from '../../chat/api/commands';
import { withoutErased } from '../../chat/api/scrub';
import { MESSAGE_KINDS } from '../../chat/features/messages/messages';
import { Settings } from '../../chat/features/settings/settings';
import { budgetOwnerOf, isExempt } from '../../chat/rules/budgets';
import type { Actor } from '../../chat/values/actor';
import type { ChatEvent, CheckedMessage } from '../../chat/values/events';
import type { PersonKey, SessionId } from '../../chat/values/ids';
import { storedDetails } from '../../chat/values/notified';
import { addCount } from '../../lib/multimap';
import { encodeEntry } from '../../protocol/wire/batch';
import { messageAt } from '../../store/history/reading';
import { unlessDamaged, type Work } from '../../store/journal/file-tasks';
import type { AssignedClient } from '../state/assigned';
import type { ServerContext } from '../state/context';
import { MATCHING_COST, STEP_BYTES } from '../state/query-queue';
import {
  entriesOf,
  mayNotify,
  type ResolvedGroup,
  refersToMessages,
  resolveHandovers,
  resolveTexts,
  resolveWithHistory,
  scheduleChangesIn,
} from './resolve';

type Found = Pick<ResolvedGroup, 'messages' | 'resolved'>;
/**
 * The work that a group of commands needs: resending its outcomes (`repeat`), parsing its texts for mentions (`parse`),
 * or also reading messages from the history (`look-up`).
 */
type Check = 'repeat' | 'parse' | 'look-up';

interface Submitted {
  readonly group: Group;
  readonly bytes: Uint8Array;
  readonly budgetOwner: PersonKey;
}

/** The approximate memory that a queued group of commands uses in addition to its encoded bytes. */
const OVERHEAD_BYTES = 1024;
/**
 * The fixed cost of checking one command, in bytes, which are the unit of the budget for checks. The command's text is
 * charged separately.
 */
const COMMAND_COST_BYTES = 1024;
/**
 * The additional cost of a command for each person who has notification keywords. It covers checking whether that
 * person is in the command's room.
 */
const OWNER_BYTES = 8;
/** The cost of converting the handovers of one schedule to instants. */
const PLAN_COST_BYTES = 256 * 1024;
/** The maximum number of messages looked up for one group of commands. Commands that need more are refused, and must be retried. */
const MAX_LOOKED_UP = 128;

export class MessageChecks {
  /** Each client's queue of command groups that wait to be checked. The first group is being checked now. */
  private readonly waiting = new WeakMap<AssignedClient, Submitted[]>();
  private readonly bytesByBudgetOwner = new Map<PersonKey, number>();

  /**
   * @param onChecked called for each group of commands, in order, once it is checked. `entry` is the log entry to
   * propose, or undefined if the commands are duplicates that need no proposal
   */
  constructor(
    private readonly context: ServerContext,
    private readonly onChecked: (client: AssignedClient, group: Group, entry?: Uint8Array) => void,
    private readonly onSlowed: (session: SessionId) => void,
  ) {}

  /**
   * Queues a group of commands for checking. The group is dropped if its budget owner already has too many bytes
   * waiting; the client then resends it.
   * @param bytes the encoded group
   */
  add(client: AssignedClient, group: Group, bytes: Uint8Array): void {
    const { chat, options } = this.context;
    const budgetOwner = budgetOwnerOf(chat, client.person);
    const waiting = this.waiting.get(client);
    if (waiting && (this.bytesByBudgetOwner.get(budgetOwner) ?? 0) > options.limits.server.pendingBytes) return;
    addCount(this.bytesByBudgetOwner, budgetOwner, bytes.length + OVERHEAD_BYTES);
    if (waiting) waiting.push({ group, bytes, budgetOwner });
    else this.next(client, [{ group, bytes, budgetOwner }]);
  }

  private next(client: AssignedClient, waiting: Submitted[]): void {
    for (let first = waiting[0]; first; first = waiting[0]) {
      const { group, bytes } = first;
      const work = this.workFor(client, first);
      if (work === 'none') this.onChecked(client, group, bytes);
      else if (work !== 'drop' && this.check(client, first, work, waiting)) return;
      this.shift(waiting);
    }
    this.waiting.delete(client);
  }

  private workFor(client: AssignedClient, { group, bytes }: Submitted): Check | 'none' | 'drop' {
    const { chat, clients, pending } = this.context;
    const { session, firstSeq, commands } = group;
    const logged = chat.sessions.get(session)?.lastSeq ?? 0;
    const count = countOfAll(commands);
    if (clients.ofSession(session) !== client) return 'drop';
    if (firstSeq + count - 1 <= logged) return 'repeat';
    if (!pending.accepts(session, logged, firstSeq, count, bytes.length)) return firstSeq <= logged ? 'repeat' : 'drop';
    if (messagesNeededBy(group).length > 0 || refersToMessages(group)) return 'look-up';
    const hasJoin = commands.some(({ type }) => type === 'join');
    return mayNotify(chat, group) || hasJoin || scheduleChangesIn(group).length > 0 ? 'parse' : 'none';
  }

  /**
   * Checks the first group in `waiting`.
   * @returns true if the check has to wait for its budget or for the disk. It then calls `next` itself when it is done
   */
  private check(
    client: AssignedClient,
    { group, bytes, budgetOwner }: Submitted,
    work: Check,
    waiting: Submitted[],
  ): boolean {
    const { chat, checks, files } = this.context;
    const { person, device } = client;
    const actor = { person, device };
    // If the check finishes before `enqueue` returns, the loop in `next` removes it from the queue. If it finishes
    // later (`isLate`), it removes itself and restarts that loop.
    let isDone = false;
    let isLate = false;
    const start = (done: (bytes: number) => void) => {
      const erasedAt = this.context.chat.lastErasure.round;
      const finish = (readBytes = 0, steps = 0) => {
        done(readBytes + STEP_BYTES * steps);
        isDone = true;
        if (!isLate) return;
        this.shift(waiting);
        this.next(client, waiting);
      };
      const onFound = (found: Found, readBytes?: number, steps?: number) => {
        const plans = resolveHandovers(this.context.chat, actor, group, this.context.logClock.now.time);
        if (work !== 'look-up' && found.resolved.length + plans.length === 0) this.onChecked(client, group, bytes);
        else this.propose(client, { group, erasedAt, ...found, plans });
        finish(readBytes, steps);
      };
      const parse = (readBytes?: number, steps?: number) =>
        onFound({ messages: [], resolved: resolveTexts(this.context.chat, actor, group) }, readBytes, steps);
      if (work === 'repeat') {
        this.onChecked(client, group);
        finish();
      } else if (work === 'parse') parse();
      else if (!files.read(() => this.lookUp(actor, group), onFound, parse)) finish();
    };
    this.waiting.set(client, waiting);
    // Charge for the worst case, in which the text contains a keyword of every person who has keywords.
    const commandCost = COMMAND_COST_BYTES + OWNER_BYTES * chat.table(Settings).customIndex.owners.size;
    const planCost = PLAN_COST_BYTES * scheduleChangesIn(group).length;
    const cost = MATCHING_COST * bytes.length + commandCost * countOfAll(group.commands) + planCost;
    if (checks.isOverdrawn(budgetOwner)) this.onSlowed(group.session);
    isLate = checks.enqueue(group.session, start, budgetOwner, { cost: isExempt(chat, person) ? 0 : cost }) && !isDone;
    return isLate;
  }

  private shift(waiting: Submitted[]): void {
    const { budgetOwner, bytes } = waiting.shift() as Submitted;
    addCount(this.bytesByBudgetOwner, budgetOwner, -bytes.length - OVERHEAD_BYTES);
  }

  private propose(client: AssignedClient, whole: ResolvedGroup): void {
    for (const entry of entriesOf(whole)) this.onChecked(client, entry.group, encodeEntry(entry));
  }

  private *lookUp(actor: Actor, group: Group): Work<Found> {
    const { chat, history } = this.context;
    const found: CheckedMessage[] = [];
    for (const { room: name, index } of messagesNeededBy(group).slice(0, MAX_LOOKED_UP)) {
      const room = chat.resolveRoom(actor.person, name);
      if (room === undefined || index === 0 || index > (chat.roomsByKey.get(room)?.messages ?? 0)) continue;
      const { owed } = history;
      const run = yield* unlessDamaged(messageAt(history, room, index));
      const [message] = withoutErased(run ? [run] : [], [...owed, ...history.owed, chat.unerased]);
      if (message) found.push(checkedOf(message));
    }
    return { messages: found, resolved: yield* resolveWithHistory(this.context, actor, group) };
  }
}

function checkedOf(message: Omit<ChatEvent, 'text'>): CheckedMessage {
  const { room, index, position, round, seq, author, kind, target } = message;
  const { root = target, threadOnly } = storedDetails(message);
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
    threadRoot: threadOnly ? root : undefined,
  };
}
