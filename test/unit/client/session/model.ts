/**
 * A simulated cluster for testing client sessions. It has one log that commits in order and feeds the real state machine. Its network loses
 * frames, its leader loses commands, and its balancer can move clients to another server at any time.
 */

import type { Entry } from '../../../../src/chat/api/commands';
import { isPostedMessage } from '../../../../src/chat/api/event-kinds';
import { listOwnRooms } from '../../../../src/chat/features/notifications/read-markers';
import { ownSettings, Settings } from '../../../../src/chat/features/settings/settings';
import { ChatMachine } from '../../../../src/chat/machine';
import type { Chunk } from '../../../../src/chat/snapshot';
import type { Opened } from '../../../../src/chat/state/applied';
import type { Session } from '../../../../src/chat/state/sessions';
import { asPerson } from '../../../../src/chat/values/actor';
import { type ChatEvent, type EventRun, eventsOf, type Outcome, runOf } from '../../../../src/chat/values/events';
import type { PersonKey } from '../../../../src/chat/values/ids';
import { explain, type Refusal } from '../../../../src/chat/values/refusals';
import { type Random, randomInt } from '../../../../src/lib/prng';
import { keyText } from '../../../../src/lib/signer';
import { decodeGroup } from '../../../../src/protocol/wire/batch';
import type { ClientRequest, ServerMessage } from '../../../../src/protocol/wire/client';
import type { ClientFrame, ToClientFrame } from '../../../../src/protocol/wire/frames';
import { PROTOCOL_VERSION } from '../../../../src/protocol/wire/frames';
import { hashOfCode, NONCE_BYTES, sessionOf } from '../../../../src/protocol/wire/proof';
import { resolveTexts } from '../../../../src/server/clients/resolve';
import { viewOf } from '../../../../src/server/state/delivery';
import { lastMessages } from '../../../../src/store/history/reading';
import { wasIn } from '../../chat/queries';
import { fromChunks } from '../../chat/world';
import { syncOf } from '../rows';

export interface Upward {
  readonly frame: ClientFrame;
  readonly request?: ClientRequest;
}

export interface Downward {
  readonly frame: ToClientFrame;
  readonly message?: ServerMessage;
}

/** A client as the balancer and the servers see it. Its frames are queued, so they arrive in order. */
interface RoomEntry {
  readonly up: Upward[];
  readonly down: Downward[];
  assignment: number;
  known: boolean;
  session: string;
  /** The session's owner; '' until the session is open. */
  person: string;
  /** The ID by which log entries refer to the client's current server assignment. */
  openId: string;
  live: boolean;
  /** The sequence number of the last payload. */
  number: number;
}

/** A backup of the simulated cluster, as `ModelCluster.copy` returns it. */
export interface Copy {
  readonly chunks: readonly Chunk[];
  readonly runs: number;
  readonly round: number;
}

/** The number of events in a page. It is small, so that tests exercise paging through the log. */
const PAGE_EVENTS = 3;
const SERVERS = 3;
/** The fields of a client that has no open session. */
const CLOSED = { session: '', person: '', live: false };

export class ModelCluster {
  /** All events of the log. */
  events: ChatEvent[] = [];
  chat = new ChatMachine();
  private readonly entries: RoomEntry[];
  private log: Entry[] = [];
  private round = 0;
  /** The log's clock, which keeps increasing across rollbacks. */
  private time = 0;
  private assignments = 0;
  /** How often the servers were started. */
  private starts = 1;
  /** The percentage of frames and commands that are lost. */
  losses = 0;

  constructor(
    clients: number,
    private readonly random: Random,
  ) {
    this.entries = Array.from({ length: clients }, () => {
      return {
        up: [],
        down: [],
        assignment: 0,
        known: false,
        session: '',
        person: '',
        openId: '',
        live: false,
        number: 0,
      };
    });
    this.chat.apply(0, {
      time: 0,
      monotonicTime: 0,
      entries: [
        { type: 'log-id', id: 'f'.repeat(16), version: PROTOCOL_VERSION },
        { type: 'version', version: 18 },
      ],
    });
  }

  send(client: number, upward: Upward): void {
    this.entryOf(client).up.push(upward);
  }

  /** Delivers a client's next frame to the cluster, unless the network loses it. */
  arrive(client: number): void {
    const entry = this.entryOf(client);
    const upward = entry.up.shift();
    if (!upward || this.loses()) return;
    const { frame, request } = upward;
    if (frame.type === 'hello') this.assign(client);
    else if (frame.type === 'ping') {
      this.emit(entry, { frame: entry.known && entry.assignment === frame.assignment ? PONG : UNKNOWN });
    }
    if (frame.type === 'data' && frame.assignment === entry.assignment && request) this.onRequest(entry, request);
  }

  /** Returns the next frame for a client, or undefined if there is none or the network loses it. */
  next(client: number): Downward | undefined {
    const downward = this.entryOf(client).down.shift();
    return downward && !this.loses() ? downward : undefined;
  }

  /** Whether no frame or command is in flight. */
  get quiet(): boolean {
    return this.log.length === 0 && this.entries.every(({ up, down }) => up.length === 0 && down.length === 0);
  }

  /** Assigns the client to a server. */
  assign(client: number): void {
    const entry = this.entryOf(client);
    this.assignments += 1;
    Object.assign(entry, { assignment: this.assignments, known: true, ...CLOSED, openId: '', number: 0 });
    const server = 1 + randomInt(this.random, 0, SERVERS);
    const why = { reason: 'moved', unservedMs: 0, cluster: 'm' } as const;
    const assigned = { type: 'assigned', assignment: this.assignments, server, ...why } as const;
    this.emit(entry, { frame: assigned });
  }

  /** Simulates a restart of the balancer, which forgets all clients. */
  restartBalancer(): void {
    for (const entry of this.entries) Object.assign(entry, { assignment: 0, known: false, ...CLOSED });
  }

  /** A backup of the cluster's state, for `rollBack`. */
  copy(): Copy {
    const chunks: Chunk[] = [];
    const walk = this.chat.beginSnapshot();
    for (let chunk = walk.next(99); chunk !== undefined; chunk = walk.next(99)) chunks.push(chunk);
    return { chunks, runs: this.events.length, round: this.round };
  }

  /** Simulates stopping all servers, restoring them from this copy, and starting them again. */
  rollBack({ chunks, runs, round }: Copy): void {
    this.restartBalancer();
    this.starts += 1;
    this.log = [];
    this.round = round;
    this.chat = fromChunks(chunks);
    this.events = this.events.slice(0, runs);
  }

  /** Takes the client's server away without assigning another, so that the client has to wait. */
  wait(client: number): void {
    const entry = this.entryOf(client);
    Object.assign(entry, { assignment: 0, ...CLOSED });
    this.emit(entry, { frame: { type: 'wait', reason: 'no-server', connected: 1, needed: 2 } });
  }

  /** Assigns a server to each waiting client. */
  serveAll(): void {
    this.entries.forEach((entry, client) => {
      if (entry.known && entry.assignment === 0) this.assign(client);
    });
  }

  /**
   * Sends each client the server's heartbeat. The heartbeat has a sequence number, from which a client can tell that it missed
   * a payload.
   */
  beat(): void {
    for (const entry of this.entries) if (entry.live) this.answer(entry, { type: 'alive' });
  }

  /** Commits the next proposed entry, unless it is lost as in a crash of the leader. */
  commit(): void {
    const entry = this.log.shift();
    if (!entry) return;
    if (!this.loses()) this.apply(entry);
    // A server proposes a lost `open` again until it is committed, as long as the client is still connected.
    else if (entry.type === 'open' && this.entries.some(({ openId }) => openId === entry.assignment))
      this.log.push(entry);
  }

  /** Creates a person who has invited a second device. @param key the key of their first device */
  invite(key: PersonKey, nick: string, code: string): void {
    const session = '1234567890abcdef';
    const who = { session, key, device: '', code: '', nick, named: false, anonymous: false };
    const nothing = { position: 0, epoch: '', settled: 0 };
    this.apply({ type: 'open', ...who, server: 1, assignment: 'setup', resume: false, ...nothing });
    const commands = [{ type: 'invite', code: hashOfCode(code) }, { type: 'close' }] as const;
    this.apply({ type: 'group', session, firstSeq: 1, settled: 0, commands });
  }

  expire(client: number): void {
    const session = this.chat.sessions.get(this.entryOf(client).session);
    if (!session) return;
    Object.assign(session, { online: false, lastActive: Number.NEGATIVE_INFINITY });
    this.apply({ type: 'sweep' });
  }

  private onRequest(entry: RoomEntry, request: ClientRequest): void {
    if (request.type === 'greet') this.answer(entry, { type: 'challenge', nonce: new Uint8Array(NONCE_BYTES) });
    else if (request.type === 'open') {
      const { key, salt, device, code, nick, named, anonymous, resume, position, epoch, settled } = request;
      const session = sessionOf(key, salt);
      // The client that had this session before is disconnected from it.
      for (const other of this.entries) if (other !== entry && other.session === session) Object.assign(other, CLOSED);
      Object.assign(entry, { ...CLOSED, session });
      entry.openId = `start ${this.starts}.`.padEnd(8, '.') + entry.assignment;
      const seen = { position, epoch, settled };
      const who = { session, key: keyText(key), device, code: hashOfCode(code), nick, named, anonymous };
      this.log.push({ type: 'open', ...who, server: 1, assignment: entry.openId, resume, ...seen });
    } else if (entry.session === '') {
      // Another client has since opened the same session. A real server sends this error too in that case.
      this.answer(entry, { type: 'error', id: 0, seq: 0, code: 'not-open', message: 'no session is open here' });
    } else if (request.type === 'submit') {
      const group = decodeGroup(request.group);
      if ('bad' in group) throw new Error(group.bad);
      const resolved = resolveTexts(this.chat, asPerson(entry.person), group);
      this.log.push(resolved.length > 0 ? { type: 'resolved', group, messages: [], erasedAt: 0, resolved } : group);
    } else if (entry.person === '') {
      return; // The client will ask again.
    } else if (request.type === 'read') {
      const missed = this.events.filter(({ room, position }) => {
        return position > request.after && wasIn(this.chat, entry.person, room, position);
      });
      const events = missed.slice(0, PAGE_EVENTS);
      const through = missed.length > events.length ? (events.at(-1) as ChatEvent).position : this.chat.position;
      entry.live = through >= this.chat.position;
      const runs = events.map((event) => viewOf(runOf(event), entry.person, this.chat));
      const epoch = this.chat.epochs.at(through);
      this.answer(entry, { type: 'page', after: request.after, through, live: entry.live, epoch, runs });
    } else if (request.type === 'history') {
      const { id, room, before, limit } = request;
      const query = { room: String(room), before: before === 0 ? Number.POSITIVE_INFINITY : before, limit, floor: 0 };
      const ofRoom = this.events.filter((event) => event.room === this.chat.resolveRoom(entry.person, room));
      const { runs, more } = lastMessages(ofRoom.map(runOf), query);
      const seen = runs.map((run) => viewOf(run, entry.person, this.chat));
      this.answer(entry, { type: 'history', id, room, runs: seen, more, later: [] });
    } else if (request.type === 'query' && (request.what === 'absent' || request.what === 'unreachable')) {
      this.answer(entry, { type: 'answer', id: request.id, what: request.what, rows: [] });
    } else if (request.type === 'sync') {
      this.answer(entry, { type: 'sync', id: request.id, updates: [], more: false });
    }
  }

  /** Commits an entry. */
  apply(entry: Entry): void {
    this.round += 1;
    const { chat, round } = this;
    this.time += 1;
    const applied = chat.apply(round, { time: this.time, monotonicTime: this.time, entries: [entry] });
    this.events.push(...eventsOf(applied.runs));
    for (const { session: id, assignment, position, nick, refusal } of applied.opened) {
      const entry = this.entries.find(({ openId, session }) => session === id && openId === assignment);
      if (entry && refusal) this.refuse(entry, { ...refusal, nick });
      else if (entry) this.welcome(entry, id, position);
    }
    for (const { session, firstSeq, count, firstPosition, refusal } of applied.outcomes) {
      const entry = this.entries.find((each) => each.session === session);
      if (!entry) continue;
      if (refusal) this.answer(entry, { type: 'failed', seq: firstSeq, ...explain(refusal) });
      else if (!entry.live || !areSaid({ session, firstSeq, count }, applied.runs)) {
        this.answer(entry, { type: 'acks', runs: [{ firstSeq, count, firstPosition, round }] });
      }
    }
    for (const entry of this.entries) {
      if (chat.table(Settings).changes.some(({ key }) => key === entry.person))
        this.answer(entry, syncOf({ what: 'own-settings', args: {}, rows: [ownSettings(chat, entry.person)] }));
      const mine = applied.runs.filter((_, index) => applied.audiences[index]?.includes(entry.person));
      if (entry.live && mine.length > 0) {
        const epoch = chat.epochs.at(eventsOf(mine).at(-1)?.position ?? 0);
        this.answer(entry, { type: 'deliver', epoch, runs: mine.map((run) => viewOf(run, entry.person, chat)) });
      }
    }
    for (const { session: id, refusal } of applied.closed) {
      // A client whose `open` is still pending (its `person` is '') is skipped here. It is refused when that `open` is applied.
      const entry = this.entries.find(({ session, person }) => session === id && person !== '');
      if (entry) this.refuse(entry, { ...refusal, nick: '' });
    }
  }

  private refuse(entry: RoomEntry, refusal: Refusal & Pick<Opened, 'nick'>): void {
    this.answer(entry, { type: 'refused', session: entry.session, nick: refusal.nick, ...explain(refusal) });
    Object.assign(entry, CLOSED);
  }

  private welcome(entry: RoomEntry, id: string, position: number): void {
    const { chat } = this;
    const { person, lastSeq } = chat.sessions.get(id) as Session;
    const { logId, time } = chat;
    entry.person = person;
    const nick = chat.nickOf(person);
    const rooms = listOwnRooms(chat, asPerson(person), Number.POSITIVE_INFINITY);
    this.answer(entry, {
      type: 'welcome',
      payer: 0,
      session: id,
      server: 1,
      nick,
      position,
      logId,
      time,
      lastSeq,
      rooms,
      person: chat.people.get(person)?.number ?? 0,
    });
  }

  private answer(entry: RoomEntry, message: ServerMessage): void {
    const { assignment } = entry;
    if (assignment === 0) return;
    entry.number += 1;
    this.emit(entry, { frame: { type: 'data', assignment, number: entry.number }, message });
  }

  private emit(entry: RoomEntry, downward: Downward): void {
    entry.down.push(downward);
  }

  private loses(): boolean {
    return randomInt(this.random, 0, 100) < this.losses;
  }

  private entryOf(client: number): RoomEntry {
    const entry = this.entries[client];
    if (!entry) throw new Error(`no client ${client}`);
    return entry;
  }
}

const PONG = { type: 'pong', token: 0 } as const;
const UNKNOWN = { type: 'unknown' } as const;

/** Returns whether each of these commands appears as a message among the events. If so, the server needs no separate acknowledgement. */
function areSaid(
  { session, firstSeq, count }: Pick<Outcome, 'session' | 'firstSeq' | 'count'>,
  runs: readonly EventRun[],
) {
  const said = eventsOf(runs.filter((run) => run.session === session && isPostedMessage(run)));
  return said.filter(({ seq }) => seq >= firstSeq && seq < firstSeq + count).length === count;
}
