/**
 * Answers the requests of clients: to open a session, submit commands, read missed events, page back, search, list, and send and get files.
 * Requests are already decoded and well-formed. This file checks whether they are allowed.
 */

import { countOfAll, type Group, versionNeededBy } from '../../chat/commands';
import { type ChatEvent, type EventRun, runOf } from '../../chat/events';
import { maySend } from '../../chat/features/push';
import { Files, isWhole } from '../../chat/features/uploads';
import type { PersonKey, SessionId } from '../../chat/ids';
import { MAX_NAME_UNITS, MAX_WATCHED } from '../../chat/limits';
import { fold } from '../../chat/names';
import { answerQuery } from '../../chat/queries';
import type { Room } from '../../chat/rooms';
import { withoutErased } from '../../chat/scrub';
import { refuseQuery } from '../../chat/search-query';
import { utf8Length } from '../../chat/text';
import { mayRead, missedRanges } from '../../chat/visibility';
import { unreachable } from '../../lib/assert';
import { NO_BALLOT } from '../../paxos/ballot';
import { decodeGroup } from '../../protocol/wire/batch';
import {
  type Agreement,
  type ClientRequest,
  NO_TIMELINE,
  type ServerMessage,
  TOO_MANY_QUESTIONS,
  type WireRun,
} from '../../protocol/wire/client';
import type { Attachment } from '../../protocol/wire/frames';
import type { History } from '../../store/history/history';
import { firstMessage, positionOf, type RoomSpan } from '../../store/history/places';
import {
  eventOfRoom,
  isMessage,
  type Missed,
  type PageQuery,
  readMissed,
  readPageWithLater,
  thinned,
} from '../../store/history/reading';
import type { Work } from '../../store/journal/work';
import { type Find, type IndexResult, NO_PROGRESS } from '../../store/search/tasks';
import type { ServerParts } from '../parts';
import type { PushRequests } from '../push/push-requests';
import { serverSummaries } from '../reports/server-summaries';
import type { Indexer } from '../search/indexer';
import { readFound, searchedRooms } from '../search/results';
import { type AttachedClient, address } from './assigned';
import { messagesOf, presentViewOf, viewOf } from './delivery';
import { readContent } from './downloads';
import { MessageChecks } from './message-checks';
import { Openings } from './openings';
import { payerFor } from './tree-rate';
import type { TypingNews } from './typing-updates';
import type { Uploads } from './uploads';

type RequestOf<Type extends ClientRequest['type']> = Extract<ClientRequest, { readonly type: Type }>;

type Question = RequestOf<'read' | 'history' | 'search' | 'query' | 'why' | 'place' | 'piece' | 'pushes'>;
type Done = (bytes: number) => void;

/** The most bytes that a run of events takes in a message besides its texts, … */
const RUN_BYTES = 512;
/** … and the length of each text. */
const LENGTH_BYTES = 5;
/** What a query pays for each item that it looks at. */
const SCAN_BYTES = 64;

/** The most lines in one answer to a search. */
const MAX_FOUND = 100;
/** What a search pays for each millisecond of the index, and for how many at most. So one person gets half of its time. */
const INDEX_BYTES_PER_MS = 32 * 1024;
const MAX_PAID_MS = 250;
/** So many bytes of texts are looked through for one answer. Each costs as much as so many that are read, as that is slow. */
const MATCHED_BYTES = 32 * 1024;
const MATCHING_COST = 64;
const NO_FILE = 'there is no such file; it may have been deleted';

/**
 * The most commands in one request. They are proposed together, so this limits by how many a session can exceed its
 * `postBurst`.
 */
export const MAX_SUBMITTED = 128;

export class ClientRequests {
  private readonly openings: Openings;
  private readonly checks: MessageChecks;

  constructor(
    private readonly parts: ServerParts,
    private readonly typing: TypingNews,
    private readonly uploads: Uploads,
    private readonly indexer: Indexer,
    private readonly pushes: PushRequests,
  ) {
    this.openings = new Openings(parts);
    this.checks = new MessageChecks(parts, (client, group, entry) => this.onChecked(client, group, entry));
  }

  onRequest(attachment: Attachment, request: ClientRequest | { readonly bad: string }): void {
    const client = this.parts.clients.get(attachment);
    if (!client) {
      // The balancer thinks that this client is attached here. Ending the attachment makes the client reconnect.
      this.parts.send({ type: 'toBalancer', frame: { type: 'detach', attachment } });
      return;
    }
    if ('bad' in request) {
      this.tell(client, { type: 'error', id: 0, seq: 0, code: 'bad-request', message: request.bad });
      return;
    }
    if (request.type === 'greet') this.openings.onGreet(client);
    else if (request.type === 'open') this.openings.onOpen(client, request);
    else if (request.type === 'cluster') this.onClusterAsked(client, request);
    else if (request.type === 'content') this.onContent(client, request);
    else if (client.session === '' || client.opening) this.tellNotOpen(client, request);
    else this.onOpened(client, request);
  }

  /**
   * Proposes again what may be lost with the last leader: first the openings, then each session's commands in order.
   */
  proposeAgain(): void {
    this.openings.proposeAgain();
    this.parts.pending.allAgain();
  }

  /** Proposes again what was proposed more than `retryMs` ago and is not in the log yet. */
  retry(): void {
    this.openings.retry();
    this.parts.pending.overdueAgain(this.parts.options.limits.server.retryMs, this.nowMs());
    this.parts.pending.tidy(this.nowMs());
  }

  tick(): void {
    this.openings.tick();
  }

  /** Tells the client that it posts too fast, and that its commands have to wait. */
  tellSlowed(session: SessionId): void {
    const { clients, options } = this.parts;
    const client = clients.ofSession(session);
    if (client) this.tell(client, { type: 'slowed', perSecond: options.limits.server.postsPerSecond });
  }

  /** A client may ask this without a session, because no session can be opened while there is no majority. */
  private onClusterAsked(client: AttachedClient, request: RequestOf<'cluster'>): void {
    const isTaken = this.parts.questions.ask(`attachment ${client.attachment}`, (done) => {
      if (this.parts.clients.get(client.attachment) === client) this.onCluster(client, request);
      done(0);
    });
    if (!isTaken) this.tellTooMany(client, request.id);
  }

  private onOpened(
    client: AttachedClient,
    request: Exclude<ClientRequest, RequestOf<'greet' | 'open' | 'cluster' | 'content'>>,
  ): void {
    if (request.type === 'submit') return this.onSubmit(client, request);
    if (request.type !== 'read' && request.type !== 'piece' && this.parts.chat.isHook(client.person)) {
      const id = 'id' in request ? request.id : 0;
      return this.tell(client, { type: 'error', id, seq: 0, code: 'not-allowed', message: 'a hook reads nothing' });
    }
    if (request.type !== 'read' && (request.type === 'pushes') !== maySend(this.parts.chat, client.session)) {
      const [id, message] = ['id' in request ? request.id : 0, 'only a gateway asks for pushes, and for nothing else'];
      return this.tell(client, { type: 'error', id, seq: 0, code: 'not-allowed', message });
    }
    if (request.type === 'typing') return this.typing.onClient(client, request.room, request.on);
    if (request.type === 'active') return this.pushes.onActive(client, request.on);
    const { session, person } = client;
    const start = (done: Done) => (this.isOpen(client, session) ? this.onQuestion(client, request, done) : done(0));
    // These may wait for the log or the index, and must not hold up the session's reading.
    const queue = request.type === 'piece' || request.type === 'search' ? `${request.type} ${session}` : session;
    const isTaken = this.parts.questions.ask(queue, start, payerFor(this.parts.chat, person));
    if (!isTaken) this.tellTooMany(client, 'id' in request ? request.id : 0);
  }

  private tellTooMany(client: AttachedClient, id: number): void {
    const message = `${this.parts.options.limits.server.questionsOfClient} questions have no answer yet`;
    this.tell(client, { type: 'error', id, seq: 0, code: TOO_MANY_QUESTIONS, message });
  }

  /** @param done call this exactly once, with the size of the answer in bytes, even if there is no answer */
  private onQuestion(client: AttachedClient, request: Question, done: Done): void {
    switch (request.type) {
      case 'read':
        return this.onRead(client, request, done);
      case 'history':
        return this.onHistory(client, request, done);
      case 'search':
        return this.onSearch(client, request, done);
      case 'query':
        return this.onQuery(client, request, done);
      case 'why':
        return this.onWhy(client, request, done);
      case 'piece':
        return this.uploads.onPiece(client, request, done);
      case 'place':
        return this.onPlace(client, request, done);
      case 'pushes':
        return this.onPushes(client, request, done);
      default:
        return unreachable(request);
    }
  }

  private onSubmit(client: AttachedClient, request: RequestOf<'submit'>): void {
    const group = decodeGroup(request.group);
    if ('bad' in group) {
      this.tell(client, { type: 'error', id: 0, seq: 0, code: 'bad-request', message: group.bad });
      return;
    }
    if (group.session !== client.session) {
      const message = 'the commands belong to another session';
      this.tell(client, { type: 'error', id: 0, seq: group.firstSeq, code: 'bad-session', message });
      return;
    }
    const { firstSeq, commands } = group;
    const count = countOfAll(commands);
    if (count > MAX_SUBMITTED) {
      const message = `a group has at most ${MAX_SUBMITTED} commands`;
      this.tell(client, { type: 'error', id: 0, seq: firstSeq, code: 'bad-request', message });
      return;
    }
    if (versionNeededBy(group) > this.parts.chat.cluster.version) {
      // The client sends the group again, so it is applied once the upgrade is complete.
      const message = 'this command waits until all servers are upgraded; synod members shows their versions';
      this.tell(client, { type: 'error', id: 0, seq: firstSeq, code: 'upgrading', message });
      return;
    }
    if (commands.some(({ type }) => type === 'messages' || type === 'direct')) this.typing.onSubmit(client);
    this.checks.add(client, group, request.group);
  }

  private onChecked(client: AttachedClient, { session: id, firstSeq, commands }: Group, entry: Uint8Array): void {
    if (!this.isOpen(client, id)) return;
    const { chat, pending } = this.parts;
    const count = countOfAll(commands);
    const session = chat.sessions.get(client.session);
    const logged = session?.lastSeq ?? 0;
    if (session && firstSeq + count - 1 <= logged) {
      // All of it is in the log. The client only lacks the outcomes.
      for (const message of messagesOf(session.outcomes.of(firstSeq, count))) this.tell(client, message);
    } else pending.add(client.session, logged, firstSeq, count, entry);
  }

  /** Sends what the person missed, page by page. After the last page the client is live. */
  private onRead(client: AttachedClient, { after, watched = '' }: RequestOf<'read'>, done: Done): void {
    client.watched =
      watched === '' ? [] : watched.split(',', MAX_WATCHED).map((nick) => fold(nick.slice(0, MAX_NAME_UNITS)));
    const { person } = client;
    const { pageEvents, pageBytes } = this.parts.options.limits.server;
    const size = { events: pageEvents, bytes: pageBytes };
    const reading = () => {
      const { chat, history } = this.parts;
      return readMissed(history, missedRanges(chat, person, after), after, size);
    };
    this.read(
      client,
      0,
      done,
      reading,
      (missed) => MATCHING_COST * watched.length + this.tellMissed(client, after, missed),
    );
  }

  /**
   * Reads something for a client.
   * @param answer tells it to the client, and returns the approximate size of the answer, bytes
   */
  private read<Result>(
    client: AttachedClient,
    id: number,
    done: Done,
    reading: () => Work<Result>,
    answer: (result: Result) => number,
  ): void {
    const { session } = client;
    const { files, options } = this.parts;
    const isStarted = files.read(
      () => this.afterErasures(reading),
      (result, read) => done(read + (this.isOpen(client, session) ? answer(result) : 0)),
      () => {
        const message = `a file with these messages is damaged on server ${options.id}; ask who runs it to start synod verify`;
        if (this.isOpen(client, session)) this.tell(client, { type: 'error', id, seq: 0, code: 'damaged', message });
        done(0);
      },
    );
    if (!isStarted) done(0);
  }

  /** Reads again if an erasure was done meanwhile, because `shown` no longer knows what that has erased. */
  private *afterErasures<Result>(reading: () => Work<Result>): Work<Result> {
    for (;;) {
      const { history } = this.parts;
      const { edition } = history;
      const result = yield* reading();
      if (history === this.parts.history && history.edition === edition) return result;
    }
  }

  /** Without what was deleted, and is not erased from the history yet. */
  private shown(runs: readonly EventRun[]): readonly EventRun[] {
    const { chat, history } = this.parts;
    return withoutErased(runs, [...history.owed, chat.unerased]);
  }

  /** @returns the approximate size of the answer, bytes */
  private tellMissed(client: AttachedClient, after: number, missed: Missed): number {
    const { chat } = this.parts;
    const events = this.shown(missed.events.filter((event) => chat.keeps(event)).map(runOf));
    const runs = this.fitting(events);
    // The next page has what does not fit in this one.
    const through = runs.length < events.length ? (runs.at(-1)?.position ?? after) : missed.through;
    const live = through >= chat.position;
    // A live client stays live. If it reads something again, an event was lost or the request came twice or late.
    client.live ||= live && !chat.isHook(client.person);
    this.tell(client, {
      type: 'page',
      after,
      through,
      live,
      epoch: chat.epochs.at(through),
      runs: runs.map((run) => viewOf(run, client.person, chat)),
    });
    return bytesOf(runs);
  }

  private onHistory(client: AttachedClient, request: RequestOf<'history'>, done: Done): void {
    const { id, room } = request;
    const query = this.pageOf(client, request);
    if (!query) return done(0);
    const reading = () => readPageWithLater(this.parts.history, query);
    this.read(client, id, done, reading, (page) => {
      // Other events get half of a page at most. A page without a line would look like the beginning of the room.
      const all = this.shown(page.runs);
      const others = all.filter((run) => !isMessage(run));
      const runs = thinned(all, this.fitting(others.toReversed(), 1 / 2).length);
      if (this.readable(client, id, room) === undefined) return 0;
      // Keeps the latest ones. The client can ask for what is before them.
      const fitting = this.fitting(runs.toReversed()).toReversed();
      const cut = fitting.length < runs.length;
      const later = this.shown(page.later).filter(({ target = 0 }) => target >= (fitting[0]?.index ?? 0));
      const seen = { runs: this.seenBy(client.person, fitting), later: this.seenBy(client.person, later) };
      this.tell(client, { type: 'history', id, room, ...seen, more: page.more || cut });
      return bytesOf(fitting) + bytesOf(later);
    });
  }

  private onSearch(client: AttachedClient, request: RequestOf<'search'>, done: Done): void {
    const { id, room: name, onlyJoined, ...query } = request;
    const { person, session } = client;
    const problem = refuseQuery(request);
    if (problem) this.tell(client, { type: 'error', id, seq: 0, code: 'bad-text', message: problem });
    const room = name === '' || problem ? '' : this.readable(client, id, name);
    if (room === undefined || problem) return done(0);
    const { position, roomsByKey } = this.parts.chat;
    let askedAtMs = 0;
    const task = (): Find => {
      const { chat } = this.parts;
      askedAtMs = this.nowMs();
      const rooms = room === '' ? searchedRooms(chat, person, onlyJoined) : [room];
      const author = chat.people.get(chat.nicks.holderOf(query.from) ?? '')?.number ?? 0;
      const limit = Math.min(Math.max(query.limit, 1), MAX_FOUND);
      return { ...query, type: 'find', rooms, author, before: query.before || position + 1, limit };
    };
    this.indexer.find(task, (result) => {
      const cost = SCAN_BYTES * roomsByKey.size + INDEX_BYTES_PER_MS * Math.min(this.nowMs() - askedAtMs, MAX_PAID_MS);
      if (!this.isOpen(client, session)) return done(cost);
      const { found, progress } = this.indexer.isOfThisLog(result.progress) ? result : { progress: NO_PROGRESS };
      const needed = Math.min(position, (query.before || Number.POSITIVE_INFINITY) - 1);
      const indexed = progress.position >= needed ? 100 : Math.floor((100 * progress.position) / needed);
      this.tellFound(client, request, { places: [], before: 0, ...found, indexed }, (bytes) => done(cost + bytes));
    });
  }

  private tellFound(
    client: AttachedClient,
    { id, text, room }: RequestOf<'search'>,
    { places, before, indexed }: NonNullable<IndexResult['found']> & { readonly indexed: number },
    done: Done,
  ): void {
    const reading = () => readFound(this.parts.history, places, text, MATCHED_BYTES);
    this.read(client, id, done, reading, (found) => {
      if (room !== '' && this.readable(client, id, room) === undefined) return MATCHING_COST * found.bytes;
      const { chat } = this.parts;
      const isShown = (run: EventRun) =>
        run.kind !== 'deleted' && chat.keeps(run) && mayRead(chat, client.person, run.room);
      const runs = this.shown(found.runs).filter(isShown);
      this.tell(client, {
        type: 'found',
        id,
        runs: this.seenBy(client.person, runs),
        before: found.before || before,
        indexed,
      });
      return MATCHING_COST * found.bytes;
    });
  }

  /**
   * Somebody with a session gets the file only if they may read its message. A gateway asks without a session, for whoever has the
   * file's link, which only that message contains. All such clients together get as much as one person.
   */
  private onContent(client: AttachedClient, request: RequestOf<'content'>): void {
    const { id, isPreview } = request;
    const { questions, options } = this.parts;
    const error = (code: string, message: string): ServerMessage => ({ type: 'error', id, seq: 0, code, message });
    const fileNow = () => {
      const { chat } = this.parts;
      const file = chat.table(Files).get(request.file);
      if (file?.room && client.person !== '' && !mayRead(chat, client.person, file.room)) return undefined;
      return file && isWhole(file) && !(isPreview && file.previewBytes === 0) ? file : undefined;
    };
    const file = fileNow();
    if (!file) return this.tell(client, error('no-such-file', NO_FILE));
    const reading = () => readContent(this.parts.history, file, request, options.limits.server.pageBytes / 2);
    const answer = (content: ServerMessage | undefined) => {
      const lost = error('damaged', 'a part of this file was lost with a damaged disk');
      this.tell(client, fileNow()?.number === file.number ? (content ?? lost) : error('no-such-file', NO_FILE));
      return 0;
    };
    const start = (done: Done) => this.read(client, id, done, reading, answer);
    const payer = payerFor(this.parts.chat, client.person || 'links');
    if (!questions.ask(`content ${client.attachment}`, start, payer)) this.tellTooMany(client, id);
  }

  private onPlace(client: AttachedClient, request: RequestOf<'place'>, done: Done): void {
    const room = this.readable(client, request.id, request.room);
    if (room === undefined) return done(0);
    // The room may have ended by the time that it is read.
    const { messages, floor } = this.parts.chat.roomsByKey.get(room) as Room;
    const reading = () => answerPlace(request, { room, messages, floor }, this.parts.history);
    this.read(client, request.id, done, reading, (answer) => {
      this.tell(client, answer);
      return 0;
    });
  }

  private onPushes(client: AttachedClient, request: RequestOf<'pushes'>, done: Done): void {
    const { id } = request;
    this.pushes.onAsked(client);
    const reading = () => this.pushes.read(client, request);
    this.read(client, id, done, reading, (work) => {
      const { answer, lookedAt } = this.pushes.answer(client, id, work, (runs) => this.shown(runs));
      this.tell(client, answer);
      return SCAN_BYTES * lookedAt;
    });
  }

  /** Which lines a client asks for. If it may not read them, tells it so and returns undefined. */
  private pageOf(
    client: AttachedClient,
    { id, room: name, before, limit }: RequestOf<'history'>,
  ): PageQuery | undefined {
    const { chat, options } = this.parts;
    const room = this.readable(client, id, name);
    if (room === undefined) return undefined;
    return {
      room,
      before: before === 0 ? Number.POSITIVE_INFINITY : before,
      limit: Math.min(Math.max(limit, 1), options.limits.server.pageEvents),
      floor: chat.floorOf(room),
      floorIndex: (chat.roomsByKey.get(room) as Room).floor.index,
    };
  }

  /**
   * The key of the room that a client means by this name. If it may not read the room, tells it so and returns undefined. Reading
   * takes a while, and may find lines that were said after the reader left. So ask again before lines are sent.
   */
  private readable(client: AttachedClient, id: number, name: string): string | undefined {
    const { chat } = this.parts;
    const room = chat.resolveRoom(client.person, name);
    if (room !== undefined && mayRead(chat, client.person, room)) return room;
    const message = `there is no room or conversation ${name}`;
    this.tell(client, { type: 'error', id, seq: 0, code: 'no-such-room', message });
    return undefined;
  }

  private seenBy(person: PersonKey, runs: readonly EventRun[]): readonly WireRun[] {
    return runs.map((run) => presentViewOf(run, person, this.parts.chat));
  }

  /** The first of these runs that fit in a page, or in a share of it; and at least one. */
  private fitting(runs: readonly EventRun[], share = 1): readonly EventRun[] {
    const { pageBytes } = this.parts.options.limits.server;
    let bytes = 0;
    const end = runs.findIndex((run) => {
      bytes += bytesOfOne(run);
      return bytes > share * pageBytes;
    });
    return end < 0 ? runs : runs.slice(0, Math.max(1, end));
  }

  /** Reading took a while. Checks that the client is still attached, and with the same session. */
  private isOpen(client: AttachedClient, session: SessionId): boolean {
    const isHere = this.parts.clients.get(client.attachment) === client;
    return isHere && client.session === session && !client.opening;
  }

  private onQuery(client: AttachedClient, { id, what, name }: RequestOf<'query'>, done: Done): void {
    const { chat: state, options } = this.parts;
    const device = state.sessions.get(client.session)?.device ?? '';
    const asking = { state, person: client.person, device, name, limit: options.limits.server.pageEvents };
    const { answer, scanned } = answerQuery(what, asking);
    if (typeof answer === 'string')
      this.tell(client, { type: 'error', id, seq: 0, code: 'not-found', message: answer });
    else this.tell(client, { type: 'answer', id, ...answer });
    done(JSON.stringify(answer).length + SCAN_BYTES * scanned);
  }

  /** Reads the event first, because only the event says which round it is from, and whether it is of this room. */
  private onWhy(client: AttachedClient, request: RequestOf<'why'>, done: Done): void {
    const { id } = request;
    const room = this.readable(client, id, request.room);
    if (room === undefined) return done(0);
    const reading = () => eventOfRoom(this.parts.history, room, request, this.parts.chat.floorOf(room));
    this.read(client, id, done, reading, (event) => {
      if (event && this.parts.chat.keeps(event))
        this.tell(client, { type: 'why', id, agreement: agreementOf(event, this.parts) });
      else this.tell(client, { type: 'error', id, seq: 0, code: 'not-found', message: notThere(request) });
      return 0;
    });
  }

  private onCluster(client: AttachedClient, { id }: RequestOf<'cluster'>): void {
    const { options, view } = this.parts;
    const { role, ballot } = view();
    const servers = serverSummaries(this.parts);
    const followed = role === 'candidate' ? NO_BALLOT : ballot;
    this.tell(client, { type: 'cluster', id, server: options.id, ballot: followed, servers });
  }

  private tellNotOpen(client: AttachedClient, request: ClientRequest): void {
    if (this.openings.isOpening(client)) return; // It sent more before its welcome, and will send that again.
    const id = 'id' in request ? request.id : 0;
    this.tell(client, {
      type: 'error',
      id,
      seq: 0,
      code: 'not-open',
      message: 'no session is open on this connection',
    });
  }

  private tell(client: AttachedClient, message: ServerMessage): void {
    this.parts.send({ type: 'toClients', to: [address(client)], message });
  }

  private nowMs(): number {
    return this.parts.options.clock.monotonicMs();
  }
}

function notThere({ room, index, position }: RequestOf<'why'>): string {
  if (index > 0) return `${room} has no message ${index}, or no longer keeps it`;
  return position === 0 ? `${room} has no messages yet` : `position ${position} is not in ${room}`;
}

/** The most bytes that these runs take in a message. */
function bytesOf(runs: readonly EventRun[]): number {
  return runs.reduce((bytes, run) => bytes + bytesOfOne(run), 0);
}

function bytesOfOne({ texts, details = '' }: EventRun): number {
  return texts.bytes.length + utf8Length(details) + LENGTH_BYTES * texts.count + RUN_BYTES;
}

function* answerPlace(request: RequestOf<'place'>, span: RoomSpan, history: History): Work<ServerMessage> {
  const { id, room, time, position: upTo } = request;
  if (upTo === 0) {
    const index = yield* firstMessage(span, history, (message) => message.time >= time);
    return { type: 'place', id, index: index > span.messages ? 0 : index, position: 0 };
  }
  const index = (yield* firstMessage(span, history, (message) => message.position > upTo)) - 1;
  const position = yield* positionOf(span, history, index);
  if (position !== undefined && position <= upTo) return { type: 'place', id, index, position };
  const message = `${room} no longer has the messages before ${span.floor.index + 1}`;
  return { type: 'error', id, seq: 0, code: 'no-such-message', message };
}

/** The round of an event, and its ballot as long as the log has it. */
function agreementOf({ position, round, time }: ChatEvent, parts: ServerParts): Agreement {
  const ballot = parts.ballotOf(round) ?? NO_BALLOT;
  return {
    position,
    round,
    time,
    server: parts.options.id,
    servers: parts.view().servers.length,
    ballot,
    ...NO_TIMELINE,
  };
}
