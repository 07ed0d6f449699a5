/** Applies a batch: its entries in order, with the events and outcomes that follow. */

import { unreachable } from '../lib/assert';
import type { Fields } from '../lib/schema';
import type { Application, Request } from './application';
import { applyAccess, applyOpen, NOBODY } from './apply-open';
import { isExempt, sessionsInPool } from './budgets';
import { withChange, withVersion } from './cluster';
import {
  type Batch,
  carriedBy,
  countOf,
  countOfAll,
  type Detach,
  type Entry,
  type Group,
  GroupCommand,
  type PlainCommand,
  type Touch,
} from './commands';
import type { CheckedMessage, Outcome } from './events';
import { applyAdvance, applyOnce } from './exactly-once';
import type { CommandDescription, Result } from './feature';
import { applyExpire } from './features/locks';
import { applyMessages } from './features/messages';
import { applyRescue } from './features/people';
import { applyActive, applySenderCommand, isSenderCommand } from './features/push';
import { applyPiece } from './features/uploads';
import { endRescueLinks, forgetOverdue } from './forgetting';
import { HOST_ADMIN_COMMANDS, NOT_A_MEMBER } from './host-admin';
import { HOST_ADMIN } from './ids';
import { endSlowMode } from './legacy-slow-mode';
import { isBorn } from './log-id';
import { isConversation } from './names';
import { pushOutcome } from './outcomes';
import { isBot } from './people';
import type { Refusal } from './refusals';
import { dueFloor } from './retention';
import { isAbandoned } from './rooms';
import { type EditableSession, SESSION_GONE, type Session } from './sessions';
import type { ChatState } from './state';
import { clipped, Texts } from './text';

/** The longest message of a refusal, in UTF-16 units. Sessions keep them with their outcomes. */
const MAX_REFUSAL_UNITS = 300;
const ONLY_POSTS: Refusal = { code: 'not-allowed', message: 'a hook only posts into its room' };
const NO_MESSAGES: readonly CheckedMessage[] = [];

/** @see ChatMachine.apply */
export function applyBatch(application: Application, batch: Batch): void {
  const { state, round } = application;
  for (const entry of batch.entries) {
    const hadOperator = state.operators.size > 0;
    applyEntry(application, entry);
    if (!hadOperator && state.operators.size > 0) endRescueLinks(application);
  }
  if (batch.entries.some(({ type }) => type === 'erase')) application.erasure = state.takeErasure(round + 1);
}

function applyEntry(application: Application, entry: Entry): void {
  const { state } = application;
  if (entry.type === 'birth') {
    // Only the first birth counts. A leader that did not know it yet may have proposed another.
    if (isBorn(state.birth)) return;
    state.birth = entry.id;
    if (entry.access) state.setAccess(entry.access);
    return;
  }
  // Paxos follows a change of members even if the birth was lost with its leader.
  if (!isBorn(state.birth) && entry.type !== 'members') return;
  switch (entry.type) {
    case 'group':
      return applyGroup(application, entry, NO_MESSAGES);
    case 'checked':
      return isStale(state, entry)
        ? skipStale(application, entry.group)
        : applyGroup(application, entry.group, entry.messages);
    case 'piece':
      return applyPiece(application, entry);
    case 'expire':
      return applyExpire(application, entry);
    case 'active':
      return applyActive(application, entry);
    case 'erase':
      return; // It counts for the end of its round.
    case 'limits':
      state.limits = entry.limits;
      return;
    case 'version':
      state.cluster = withVersion(state.cluster, entry.version);
      endSlowMode(state);
      return;
    case 'members':
      state.cluster = withChange(state.cluster, entry.change);
      return;
    case 'access':
      return applyAccess(application, entry.rules);
    case 'rescue':
      return applyRescue(application, entry.rescue, entry.audited);
    case 'open':
      return applyOpen(application, entry);
    case 'touch':
      return applyTouch(application, entry);
    case 'detach':
      return applyDetach(application, entry);
    case 'sweep':
      return applySweep(application);
    default:
      return unreachable(entry);
  }
}

/**
 * Applies each command exactly once and in order. A repeated command gets its first outcome again. A group that
 * arrives before its predecessor is refused as a gap: otherwise the predecessor would later count as a repeat, and
 * its posts would be lost. Outcomes are dropped once the client has them, or when there are too many; a repeated
 * command then gets none. Commands for which the round has no room are deferred.
 */
function applyGroup(application: Application, group: Group, checked: readonly CheckedMessage[]): void {
  const { session: id, firstSeq, settled, commands } = group;
  const { state, outcomes, work, deferred, round, steady } = application;
  const known = state.sessions.get(id);
  const count = countOfAll(commands);
  if (state.lastErasure.round > 0 && mayBeOlder(known, firstSeq, state.lastErasure.round))
    state.unerased.hasCopies = true;
  if (!work.admits(known?.person ?? '')) return void deferred.add(id);
  if (!known) {
    work.addOutcomes(count);
    const [firstPosition, refusal] = [state.position, SESSION_GONE];
    for (let seq = firstSeq; seq < firstSeq + count; seq += 1) {
      outcomes.push({ session: id, firstSeq: seq, count: 1, round, firstPosition, refusal });
    }
    return;
  }
  if (firstSeq > known.lastSeq + 1) {
    application.gaps.push({ session: id, expectedSeq: known.lastSeq + 1 });
    return;
  }
  const session = state.edit(id);
  session.lastActive = steady;
  const repeated = Math.min(count, session.lastSeq - firstSeq + 1);
  if (repeated < count) application.comeOnline(session);
  if (repeated > 0) {
    const earlier = session.outcomes.of(firstSeq, repeated);
    outcomes.push(...earlier);
    work.addOutcomes(earlier.length);
  }
  const newOutcomes: Outcome[] = [];
  let seq = firstSeq;
  for (const command of commands) {
    const next = seq + countOf(command);
    if (next - 1 > session.lastSeq) {
      if (seq > firstSeq + repeated && !work.admits(session.person)) {
        deferred.add(id);
        break;
      }
      applyNewCommand(application, session, command, session.lastSeq + 1 - seq, newOutcomes, checked);
    }
    seq = next;
  }
  for (const outcome of newOutcomes) {
    session.outcomes.add(outcome);
    pushOutcome(outcomes, outcome);
  }
  // A client cannot know outcomes that do not exist yet, even if it says so.
  session.outcomes.drop(Math.max(Math.min(settled, session.lastSeq), session.lastSeq - state.limits.sessionWindow));
  limitOutcomes(application, session);
}

/** A line may have been deleted and erased since it was looked up. The state no longer knows that, and an edit would bring text back. */
function isStale(
  { lastErasure, sessions }: ChatState,
  { group, erasedAt }: Extract<Entry, { type: 'checked' }>,
): boolean {
  const isNew =
    group.firstSeq + countOfAll(group.commands) - 1 >
    (sessions.get(group.session)?.lastSeq ?? Number.POSITIVE_INFINITY);
  return (
    erasedAt !== lastErasure.round && isNew && group.commands.flatMap(carriedBy).some(({ type }) => type === 'edit')
  );
}

function skipStale({ state, stale }: Application, { session }: Group): void {
  stale.add(session);
  state.unerased.hasCopies = true;
}

/** Whether a command may have been applied before this round already. */
function mayBeOlder(session: Session | undefined, seq: number, round: number): boolean {
  if (session && seq > session.lastSeq) return false;
  return (session?.outcomes.of(seq, 1)[0]?.round ?? 0) < round;
}

/**
 * Outcomes that a client has not confirmed cannot be dropped while its session lasts. So if a person keeps too many, the session
 * with the most ends. Its client finds out from the log which of its posts arrived.
 */
function limitOutcomes(application: Application, { person, outcomes }: Session): void {
  const { state } = application;
  const { outcomesPerPerson, sessionsPerPerson } = state.limits;
  if (outcomes.size * sessionsPerPerson <= outcomesPerPerson || isExempt(state, person)) return;
  const sessions = sessionsInPool(state, person);
  if (sessions.reduce((sum, one) => sum + one.outcomes.size, 0) <= outcomesPerPerson) return;
  const fullest = sessions.reduce((found, one) => (one.outcomes.size > found.outcomes.size ? one : found));
  application.end(state.edit(fullest.id));
}

/** @param repeated how many of the command's lines were applied before */
function applyNewCommand(
  application: Application,
  session: EditableSession,
  command: GroupCommand,
  repeated: number,
  outcomes: Outcome[],
  checked: readonly CheckedMessage[],
): void {
  const { state, runs, work, round } = application;
  const { id } = session;
  const before = state.position;
  const addOutcome = (count: number, firstPosition: number, whole?: Refusal) => {
    const refusal = whole && { code: whole.code, message: clipped(whole.message, MAX_REFUSAL_UNITS) };
    if (refusal || firstPosition <= before) work.addOutcomes(1);
    pushOutcome(outcomes, { session: id, firstSeq: session.lastSeq + 1, count, round, firstPosition, refusal });
    session.lastSeq += count;
  };
  let position = before;
  if (!state.sessions.has(id)) {
    for (let left = countOf(command) - repeated; left > 0; left -= 1) addOutcome(1, position, SESSION_GONE);
  } else if (!state.people.has(session.person)) {
    if (isSenderCommand(command)) return addOutcome(1, position, applySenderCommand(application, id, command));
    const isEnd = command.type === 'close';
    for (let left = countOf(command) - repeated; left > 0; left -= 1)
      addOutcome(1, position, isEnd ? undefined : NOBODY);
    if (isEnd) application.end(session);
  } else if (session.person === HOST_ADMIN && !HOST_ADMIN_COMMANDS.has(command.type)) {
    for (let left = countOf(command) - repeated; left > 0; left -= 1) addOutcome(1, position, NOT_A_MEMBER);
  } else if (command.type === 'messages') {
    const { type, room, texts, kind, tags, target } = command;
    // Copying field by field is much faster than spreading.
    const messages = { type, room, texts: texts.slice(repeated, texts.count), kind, tags, target };
    for (const { count, refusal } of applyMessages(application, session, messages)) {
      addOutcome(count, refusal ? position : position + 1, refusal);
      if (!refusal) position += count;
    }
  } else {
    const first = runs.length;
    const result = applyCommand(application, session, command, checked);
    work.charge(session.person, runs, first);
    // The session may have ended by its first command, which is counted only now.
    if (!state.sessions.has(id)) state.rememberEnded(id);
    if (typeof result === 'number') addOutcome(1, result);
    else addOutcome(1, state.position > position ? position + 1 : position, result);
  }
}

const FEATURE_COMMANDS = new Map<string, unknown>(GroupCommand.members.map((one) => [one.type, one]));

/**
 * Has the feature of a command carry it out, as the next one of its session.
 * @returns a position if it was carried out there before
 */
function applyCommand(
  application: Application,
  session: EditableSession,
  command: Exclude<GroupCommand, { readonly type: 'messages' }>,
  checked: readonly CheckedMessage[],
): Result | number {
  const { state } = application;
  const person = state.editPerson(session.person);
  const author = { session: session.id, seq: session.lastSeq + 1, nick: person.nick, number: person.number };
  const emit: Request['emit'] = (room, happening) =>
    application.addEvent(room, author, { ...happening, ...(isBot(person) && { bot: true }) });
  const request = { application, state, person, author, checked, emit };
  const run = (one: PlainCommand): Result => {
    if (one.type === 'say')
      return applyMessages(application, session, { ...one, type: 'messages', texts: Texts.of([one.text]) })[0]?.refusal;
    if (person.role === 'hook' && !isForWebhooks(state, one)) return ONLY_POSTS;
    return (FEATURE_COMMANDS.get(one.type) as CommandDescription<string, Fields, boolean>).apply(request, one);
  };
  if (command.type === 'once') return applyOnce(request, command, run);
  return command.type === 'advance' ? applyAdvance(request, command, run) : run(command);
}

/** Besides posting text, a webhook may end its session, and post files in its room. */
function isForWebhooks(state: ChatState, command: PlainCommand): boolean {
  if (command.type === 'upload' || command.type === 'share') return !state.isLegacy && !isConversation(command.room);
  return command.type === 'close' || (command.type === 'cancel-upload' && !state.isLegacy);
}

function applyTouch(application: Application, { server, sessions }: Touch): void {
  const { state, steady } = application;
  for (const id of sessions) {
    if (state.sessions.get(id)?.server !== server) continue;
    const session = state.edit(id);
    application.comeOnline(session);
    session.lastActive = steady;
  }
}

function applyDetach(application: Application, { session: id, attachment }: Detach): void {
  const { state } = application;
  if (state.sessions.get(id)?.attachment === attachment) application.goOffline(state.edit(id));
}

/** Checks every session, person and room. With the most that are allowed that takes milliseconds, a few times a minute. */
function applySweep(application: Application): void {
  const { state, steady } = application;
  for (const session of [...state.sessions.values()]) {
    if (state.isExpired(session, steady)) application.end(state.edit(session.id));
  }
  forgetOverdue(application);
  for (const table of state.tables) table.onSweep?.(steady);
  for (const room of state.roomsByKey.values()) {
    if (isAbandoned(room, steady)) {
      state.removeRoom(room.key);
      continue;
    }
    const floor = dueFloor(room, steady);
    if (floor) state.moveFloor(state.editRoom(room.key), floor);
  }
}
