/** Applies a batch: its entries in order, with the events and outcomes that follow. */

import { unreachable } from '../lib/assert';
import type { Fields } from '../lib/schema';
import { applyAccess, applyOpen, NOBODY } from './apply-open';
import { keyOfFile } from './attachments';
import { isBorn } from './birth';
import { isExempt, payerOf, sessionsInPool } from './budgets';
import { roomOfKey } from './checks';
import { withChange, withVersion } from './cluster';
import {
  type Active,
  type Batch,
  type CheckedLine,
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
import type { Erasure } from './erasure';
import type { Applied, Closed, EventRun, Gap, Opened, Outcome, Refusal } from './events';
import { applyAdvance, applyOnce } from './exactly-once';
import type { CommandDescription, Result } from './feature';
import { applyLines } from './features/lines';
import { applyExpire } from './features/locks';
import { applyRescue } from './features/people';
import { applyPiece } from './features/uploads';
import type { StoredFile } from './files';
import { endRescueLinks, forgetOverdue, GUEST_MS } from './forgetting';
import { HOST_ADMIN_COMMANDS, NOT_A_MEMBER } from './host-admin';
import { HOST_ADMIN, NO_SESSION, type PersonKey, type SessionId, withoutCommand } from './ids';
import { type EventKind, encodeDetails, type Happening, LINES } from './kinds';
import { endSlowMode } from './legacy-slow-mode';
import { AUDIT_ROOM, isConversation } from './names';
import { pushOutcome } from './outcomes';
import { type EditablePerson, endMembership, isBot, type Person } from './people';
import { applySenderCommand, isSenderCommand } from './pushes';
import { dueFloor, EVENT_BYTES, markBefore } from './retention';
import { type EditableRoom, isAbandoned, listenersOf, type Room } from './rooms';
import { type EditableSession, SESSION_GONE, type Session } from './sessions';
import type { ChatState } from './state';
import { clipped, Texts, utf8Length } from './text';
import { Work } from './work';

/** How far the clocks of two leaders may normally differ, milliseconds. */
const LEADERS_DIFFER_MS = 1000;
/** How many conversations get an event when somebody changes their nick: the latest ones. */
const MAX_TOLD_CONVERSATIONS = 256;
/** The longest message of a refusal, in UTF-16 units. Sessions keep them with their outcomes. */
const MAX_REFUSAL_UNITS = 300;
const ONLY_POSTS: Refusal = { code: 'not-allowed', message: 'a hook only posts into its room' };
const NO_LINES: readonly CheckedLine[] = [];

/** Who caused an event. */
export interface Author {
  readonly session: SessionId;
  /** The sequence of their command; 0: no command caused it. */
  readonly seq: number;
  readonly nick: string;
  /** The person's number; 0 for nobody. */
  readonly number: number;
}

/** A command of a person, while it is carried out. */
export interface Request {
  readonly application: Application;
  readonly state: ChatState;
  readonly person: EditablePerson;
  readonly author: Author;
  /** The lines that the commands of its group are about (`aboutLine`). */
  readonly checked: readonly CheckedLine[];
  /** Adds an event by this command to a room. */
  emit(room: Room, happening: Happening): undefined;
}

/** Collects the events and outcomes of a batch while it is applied. */
export class Application implements Applied {
  readonly runs: EventRun[] = [];
  readonly audiences: (readonly PersonKey[])[] = [];
  readonly outcomes: Outcome[] = [];
  readonly gaps: Gap[] = [];
  readonly deferred = new Set<SessionId>();
  readonly stale = new Set<SessionId>();
  readonly opened: Opened[] = [];
  readonly closed: Closed[] = [];
  readonly changed = new Map<PersonKey, string>();
  readonly newLevels = new Set<PersonKey>();
  readonly work: Work;
  erasure: Erasure | undefined;

  constructor(
    readonly state: ChatState,
    readonly round: number,
    readonly time: number,
    /** Time on the log's steady clock, which measures durations. */
    readonly steady: number,
  ) {
    this.work = new Work(state.limits.roundWork, (key) => (state.isLegacy ? key : payerOf(state, key)));
  }

  /** Adds an event to a room. It gets the next position, and the next index if it is a line. */
  addEvent({ key }: Room, author: Author, happening: Happening): undefined {
    const { kind, text = '', target } = happening;
    this.addRun(this.state.editRoom(key), author, kind, Texts.of([text]), target, encodeDetails(happening));
  }

  /** Adds one event for each text, with the same result as adding them one by one. Only lines may be several. */
  addRun(room: EditableRoom, author: Author, kind: EventKind, texts: Texts, target?: number, details?: string): void {
    const { state, round, time, steady } = this;
    const isLine = LINES.has(kind);
    const position = state.position + 1;
    const index = isLine ? room.lines + 1 : room.lines;
    // Nobody can limit what a conversation keeps.
    const hasMarks = !isConversation(room.key);
    const eventBytes = EVENT_BYTES + (details === undefined ? 0 : utf8Length(details));
    for (let offset = 0; offset < texts.count; offset += 1) {
      const size = eventBytes + texts.lengthOf(offset);
      if (hasMarks) markBefore(room, steady, size, kind === 'retain');
      state.position += 1;
      room.lastPosition = state.position;
      room.lastTime = steady;
      room.bytes += size;
      if (isLine) room.lines += 1;
    }
    const { session, seq, nick, number } = author;
    const { key } = room;
    const run = {
      kind,
      position,
      round,
      time,
      room: key,
      index,
      session,
      nick,
      author: number,
      seq,
      texts,
      target,
      details,
    };
    this.runs.push(run);
    this.work.addRun(run);
    this.audiences.push(listenersOf(room));
  }

  /** Adds a piece of a file. It gets the next position, and goes to nobody. */
  addPiece({ number, author }: StoredFile, index: number, bytes: Uint8Array): void {
    const { state, round, time } = this;
    state.position += 1;
    const where = { position: state.position, round, time, room: keyOfFile(number), index };
    const texts = new Texts(bytes, [bytes.length]);
    const run = { kind: 'piece', ...where, session: NO_SESSION, nick: '', author, seq: 0, texts } as const;
    this.runs.push(run);
    this.work.addRun(run);
    this.audiences.push([]);
  }

  /** Adds an event about a person, which none of their own commands caused. @param by the number of whoever did it */
  addAbout(room: Room, { nick, number }: Person, happening: Happening, by = number): void {
    this.addEvent(room, withoutCommand(nick, by), happening);
  }

  /** Adds such an event to every room that the person is in, in the order of joining. */
  addEverywhere(person: Person, happening: Happening, by = person.number): void {
    for (const key of person.rooms.keys()) this.addAbout(this.state.editRoom(key), person, happening, by);
  }

  /** Adds a line to the audit room. */
  audit(author: Author, text: string): void {
    this.addEvent(roomOfKey(this.state, AUDIT_ROOM, AUDIT_ROOM), author, { kind: 'audit', text });
  }

  /** Puts a person into a room. @param author the command with which they join; without it, somebody else did it */
  enter(person: EditablePerson, room: EditableRoom, author?: Author): undefined {
    room.members = [...room.members, person.key];
    room.invited = room.invited.filter((one) => one !== person.key);
    person.rooms.set(room.key, this.state.position + 1);
    // Those in the room may not know it.
    if (person.away !== '') this.onChanged(person);
    const happening = {
      kind: 'join',
      guest: person.role === 'guest' || undefined,
      bot: isBot(person) || undefined,
    } as const;
    if (author) this.addEvent(room, author, happening);
    else this.addAbout(room, person, happening);
  }

  /** Removes a person from a room without an event. */
  remove(person: EditablePerson, room: EditableRoom): void {
    room.members = room.members.filter((key) => key !== person.key);
    endMembership(person, room.key, this.state.position);
    this.state.pushes.touch(person.key);
  }

  /** Removes a person from all their rooms. @param text the reason that others see */
  removeEverywhere(person: EditablePerson, text: string, kind: 'leave' | 'quit' = 'leave'): void {
    this.addEverywhere(person, { kind, text });
    for (const key of [...person.rooms.keys()]) this.remove(person, this.state.editRoom(key));
  }

  /** Calls a person by another nick, which must be free. The people with whom they have conversations see it as well. */
  rename(person: EditablePerson, nick: string, { session, seq } = { session: NO_SESSION, seq: 0 }): void {
    const { state } = this;
    const author = { session, seq, nick: person.nick, number: person.number };
    const conversations = state.conversations(person.key).slice(-MAX_TOLD_CONVERSATIONS);
    for (const key of [...person.rooms.keys(), ...conversations]) {
      this.addEvent(state.editRoom(key), author, { kind: 'nick', text: nick });
    }
    this.onChanged(person);
    state.setNick(person, nick);
  }

  /** Any sign of life brings an offline session back online. */
  comeOnline(session: EditableSession): void {
    if (session.online) return;
    if (!this.state.isOnline(session.person)) this.onAttendance(session.person);
    session.online = true;
    this.noteUse(session);
  }

  goOffline(session: EditableSession): void {
    if (!session.online) return;
    session.online = false;
    session.lastActive = this.steady;
    this.noteUse(session);
    this.state.pushes.touch(session.person);
    if (!this.state.isOnline(session.person)) this.onAttendance(session.person);
  }

  private noteUse({ person: key, device }: Session): void {
    if (!this.state.people.has(key)) return;
    const person = this.state.editPerson(key);
    person.devices = person.devices.map((one) => (one.key === device ? { ...one, lastUse: this.time } : one));
  }

  /** Ends a session. Its person stays in their rooms. @param refusal the reason that its client gets */
  end(session: EditableSession, refusal: Refusal = SESSION_GONE): void {
    this.goOffline(session);
    this.state.removeSession(session.id);
    if (session.lines > 0 && this.state.people.has(session.person))
      this.state.editPerson(session.person).lines += session.lines;
    this.closed.push({ session: session.id, refusal });
    // If it was opened in this round, its client gets the refusal instead of a welcome.
    this.opened.forEach((one, at) => {
      if (one.session === session.id && !one.refusal) this.opened[at] = { ...one, refusal };
    });
  }

  /** A person has come or gone. */
  private onAttendance(key: PersonKey): void {
    const person = this.state.people.get(key);
    if (!person) return;
    this.onChanged(person);
    if (person.role === 'guest') this.state.editPerson(key).until = this.steady + GUEST_MS;
  }

  /** To be called before the person changes. */
  onChanged({ key, nick }: Person): void {
    if (!this.changed.has(key)) this.changed.set(key, nick);
  }
}

/** @see ChatState.apply */
export function applyBatch(state: ChatState, round: number, batch: Batch): Applied {
  // A larger step back means that wrong clocks were corrected.
  state.time = batch.time < state.time - LEADERS_DIFFER_MS ? batch.time : Math.max(state.time, batch.time);
  state.steady = Math.max(state.steady, batch.steady);
  const application = new Application(state, round, state.time, state.steady);
  for (const entry of batch.entries) {
    const hadOperator = state.operators.size > 0;
    applyEntry(application, entry);
    if (!hadOperator && state.operators.size > 0) endRescueLinks(application);
  }
  if (batch.entries.some(({ type }) => type === 'erase')) application.erasure = state.takeErasure(round + 1);
  return application;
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
      return applyGroup(application, entry, NO_LINES);
    case 'checked':
      return isStale(state, entry)
        ? skipStale(application, entry.group)
        : applyGroup(application, entry.group, entry.lines);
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
function applyGroup(application: Application, group: Group, checked: readonly CheckedLine[]): void {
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
  checked: readonly CheckedLine[],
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
  } else if (command.type === 'lines') {
    const { type, room, texts, kind, tags, target } = command;
    // Copying field by field is much faster than spreading.
    const lines = { type, room, texts: texts.slice(repeated, texts.count), kind, tags, target };
    for (const { count, refusal } of applyLines(application, session, lines)) {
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
  command: Exclude<GroupCommand, { readonly type: 'lines' }>,
  checked: readonly CheckedLine[],
): Result | number {
  const { state } = application;
  const person = state.editPerson(session.person);
  const author = { session: session.id, seq: session.lastSeq + 1, nick: person.nick, number: person.number };
  const emit: Request['emit'] = (room, happening) =>
    application.addEvent(room, author, { ...happening, ...(isBot(person) && { bot: true }) });
  const request = { application, state, person, author, checked, emit };
  const run = (one: PlainCommand): Result => {
    if (one.type === 'say')
      return applyLines(application, session, { ...one, type: 'lines', texts: Texts.of([one.text]) })[0]?.refusal;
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

function applyActive({ state, work, time }: Application, { session: id, on }: Active): void {
  const session = state.sessions.get(id);
  work.addOutcomes(1);
  if (session) state.pushes.setActive(session, on, time);
}

/** Checks every session, person and room. With the most that are allowed that takes milliseconds, a few times a minute. */
function applySweep(application: Application): void {
  const { state, steady } = application;
  for (const session of [...state.sessions.values()]) {
    if (state.isExpired(session, steady)) application.end(state.edit(session.id));
  }
  forgetOverdue(application);
  state.dropFiles(state.overdueUploads(steady));
  state.usedKeys.sweep(steady);
  for (const room of state.roomsByKey.values()) {
    if (isAbandoned(room, steady)) {
      state.removeRoom(room.key);
      continue;
    }
    const floor = dueFloor(room, steady);
    if (floor) state.moveFloor(state.editRoom(room.key), floor);
  }
}
