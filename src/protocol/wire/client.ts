/**
 * The payloads between a client and its server: `[version, cluster, message]`. frames.ts has the routing frames that come with
 * them.
 *
 *   client                                server
 *     │ greet ──────────────────────────────▶│
 *     │◀─────────────────────────── challenge│ a nonce, for this attachment only
 *     │ open ───────────────────────────────▶│ Open signed by the device's key; Open through the log
 *     │◀──────────────────── welcome/refused │
 *     │ read(after) ────────────────────────▶│ what the session missed, in pages; the page with `live` is the last,
 *     │◀────────────────────────────── page  │ everything after it comes as `deliver`
 *     │ submit(group) ──────────────────────▶│ Group through the log
 *     │◀─────────────────────── acks / failed│ what became of commands that `deliver` does not show
 *     │◀───────────────────────────── deliver│ committed events of the person's rooms, own lines among them:
 *     │                                      │ this acknowledges them
 */

import { FileId } from '../../chat/attachments';
import { Visit } from '../../chat/commands';
import { Name, SessionId } from '../../chat/ids';
import { BirthId } from '../../chat/log-id';
import { Answer, QueryKind } from '../../chat/queries';
import { QUERY_FIELDS } from '../../chat/search-query';
import {
  bytes,
  bytesOf,
  converted,
  count,
  countFrom,
  countTo,
  flag,
  listOf,
  type Of,
  oneOf,
  optional,
  record,
  text,
  typed,
  union,
} from '../../lib/schema';
import { KEY_BYTES, SIGNATURE_BYTES } from '../../lib/signer';
import { Ballot, MAX_SERVERS, ServerId } from '../../paxos/ballot';
import { MAX_RUN, runStart, type WireEvent, type WireRun, WireRuns } from './events';
import { MAX_REQUEST_BYTES, MAX_REQUEST_VALUES } from './limits';
import { type Bad, packPayload, unpackPayload } from './msgpack';
import { NONCE_BYTES, SALT_BYTES } from './proof';
import { PushesAnswer, PushesRequest } from './pushes';

export type { WireEvent, WireRun };

/**
 * What a server is doing. Messages hold the index of a state. A new one shifts those that `cluster` adds behind it, so it
 * needs a new version of the protocol.
 */
export const SERVER_STATES = [
  'new',
  'recovering',
  'restoring',
  'catching-up',
  'follower',
  'candidate',
  'leader',
  'starting',
  'outdated',
] as const;

// ---- From a client ------------------------------------------------------------------------------------------------

/** The answer to a request repeats its `id`. Add new requests at the end. */
export const ClientRequest = union(
  /** Asks for a challenge. */
  typed('greet', {}),
  typed('open', {
    /** The device's Ed25519 public key. */
    key: bytesOf(KEY_BYTES),
    /** Chosen by the client. The session's id is derived from the key and this salt (proof.ts). */
    salt: bytesOf(SALT_BYTES),
    /** Proves that the client has the device's private key (proof.ts). */
    signature: bytesOf(SIGNATURE_BYTES),
    /** What the device calls itself. */
    device: Name,
    /** The code with which a new device joins its person; '' for none. */
    code: Name,
    /** For a new person. */
    nick: Name,
    /** Whether the person must have this nick: whoever has another one is refused. */
    named: flag,
    /** Whether a new person is only a guest, and forgotten soon after leaving. */
    guest: flag,
    /** `position`, `epoch` and `settled` say what the client has seen (`Seen` in chat/epochs.ts). */
    position: count,
    epoch: Name,
    settled: count,
    /** The birth id of the log in which `position` was seen; '' if the client has seen none. */
    birth: BirthId,
    resume: flag,
    visit: optional(Visit),
  }),
  /** `group` is an encoded Group (batch.ts) of the client's own session. Its bytes go into the log unchanged. */
  typed('submit', { group: bytes }),
  /** The events after a position that concern this person. From now on it gets the presence of those who have the `watched` nicks, too. Commas are between them. */
  typed('read', { after: count, watched: optional(text) }),
  /** The last `limit` events of a room before an index (0: from the end). */
  typed('history', { id: count, room: text, before: count, limit: count }),
  /** The last `limit` lines that match, before a position (0: from the end). */
  typed('search', { id: count, ...QUERY_FIELDS, before: count, limit: count }),
  typed('query', { id: count, what: QueryKind, name: text }),
  /** How the line at `index` was agreed on; if that is 0, the event at `position`; if both are, the room's last line. */
  typed('why', { id: count, room: text, index: count, position: count }),
  /** The status of all servers. */
  typed('cluster', { id: count }),
  /** The last line of a room up to `position`. If that is 0, the first at or after `time`, milliseconds since the epoch. */
  typed('place', { id: count, room: text, time: count, position: count }),
  /** The person writes in a room, or has stopped. It has no answer, may get lost, and is stored nowhere. */
  typed('typing', { room: Name, on: flag }),
  /** A piece of an upload of this person, by its index from 1. With the index 0 it only asks how far the upload is. */
  typed('piece', { id: count, file: FileId, index: count, bytes }),
  /** At most `length` bytes of a file, or of its preview. It needs no session: the id of the file is the right to it. */
  typed('content', { id: count, file: FileId, isPreview: flag, offset: count, length: count }),
  /** The person has touched this device, or has put it away. It has no answer. While they are active, their pushes wait. */
  typed('active', { on: flag }),
  PushesRequest,
);
export type ClientRequest = Of<typeof ClientRequest>;

// ---- How the servers agree ----------------------------------------------------------------------------------------

/** How a round was agreed on, as far as the answering server knows. */
const Agreement = record({
  position: count,
  round: count,
  /** The log's time of the event, milliseconds since the epoch. */
  time: count,
  /** The id of the answering server, and the number of servers in the cluster. */
  server: ServerId,
  servers: countTo(MAX_SERVERS),
  /** The ballot in which the round was chosen; counter and server are 0 if that is no longer known. */
  ballot: Ballot,
  // Release 0.2.0 sends a timeline of the round here, and its clients require the fields. This version ignores them.
  accepted: listOf(ServerId, MAX_SERVERS),
  repeats: count,
  steps: listOf(record({ what: count, server: ServerId, timeUs: count }), 6 + MAX_SERVERS),
});
export type Agreement = Of<typeof Agreement>;
export const NO_TIMELINE = { accepted: [], repeats: 0, steps: [] } as const;

/** A summary of one server, as far as the answering server knows. */
export const ServerGlance = record({
  id: ServerId,
  /**
   * For servers other than the answering one, only some of these states can be told apart. `silent`: nothing was heard from the
   * server for so long that it counts as gone. `differs`: its chat state differs from that of the answering server.
   */
  state: oneOf([...SERVER_STATES, 'silent', 'differs']),
  /** How many rounds it has committed. */
  committed: count,
  /** How many rounds fewer than the server that has committed most. */
  lag: count,
  clients: count,
  /** Milliseconds since it was last heard; 0 for the answering server. */
  silentMs: count,
  /** It has erased all that was deleted up to this position. */
  erased: count,
});
export type ServerGlance = Of<typeof ServerGlance>;
export type GlanceState = ServerGlance['state'];

// ---- To a client --------------------------------------------------------------------------------------------------

/** Commands `firstSeq` to `firstSeq + count − 1` are committed in `round`, at consecutive positions. */
const AckRun = record({ firstSeq: runStart, count: countTo(MAX_RUN), firstPosition: runStart, round: count });
export type AckRun = Of<typeof AckRun>;

/** A room or conversation: its name, how many lines it has, and the index of the last one that the person has read. */
const RoomState = record({ name: text, messages: count, read: count });
export type RoomState = Of<typeof RoomState>;

/**
 * Whether somebody is here, and their away text; '' if they are not away. `before`: the nick that they had until now. `person`: their
 * number; 0 if they were forgotten.
 */
const Presence = record({ before: text, nick: text, person: count, online: flag, away: text });
export type Presence = Of<typeof Presence>;

/** With the id 0, nobody has asked: the answer has changed. */
const QueryAnswer = {
  type: 'answer',
  ...converted(
    record({ id: count, answer: Answer }),
    ({ id, answer }) => ({ type: 'answer' as const, id, ...answer }),
    (answer) => ({ id: answer.id, answer }),
  ),
};

/** An error code: the session has too many questions without an answer, so this one was ignored. Ask again later. */
export const TOO_MANY_QUESTIONS = 'too-many-questions';

/** New messages are added at the end. */
export const ServerMessage = union(
  /** The client signs the nonce to open a session on this attachment. */
  typed('challenge', { nonce: bytesOf(NONCE_BYTES) }),
  typed('welcome', {
    session: SessionId,
    server: ServerId,
    nick: text,
    /** The last position applied when the session was opened. */
    position: count,
    birth: BirthId,
    /** The log's time, milliseconds since the epoch. */
    time: count,
    /** The sequence of the session's last command in the log. */
    lastSeq: count,
    /** The rooms that the person is in, and their conversations with lines that they have not read. */
    rooms: listOf(RoomState),
    /** The person's number; 0 for a device that only reads. */
    person: count,
  }),
  typed('refused', {
    /** The session that was refused or has ended. The client may have another one by the time that this arrives. */
    session: text,
    /**
     * The nick that the client asked for in its `open`. It may have asked for another one since. '' if the session was open and
     * has ended.
     */
    nick: text,
    code: text,
    message: text,
  }),
  typed('acks', { runs: listOf(AckRun) }),
  typed('failed', { seq: count, code: text, message: text, round: count }),
  /**
   * Committed events, in order of position. Lines that the session posted come back to it here, with the sequence of their
   * command, and get no other acknowledgement. `epoch` is that of the last event.
   */
  typed('deliver', { epoch: Name, runs: WireRuns }),
  /**
   * The answer to `read`: all events of the person's rooms in (after, through]. `live`: later events will come as `deliver`. `epoch`
   * is that of `through`.
   */
  typed('page', { after: count, through: count, live: flag, epoch: Name, runs: WireRuns }),
  /**
   * The answer to `history`. `more`: whether there are earlier events. `later`: the events that have one of these lines as their
   * target, up to now.
   */
  typed('history', { id: count, room: text, runs: WireRuns, more: flag, later: WireRuns }),
  /**
   * The answer to `search`, newest first. Lines from the position `before` on have been searched; ask again for those before it.
   * 0: all have been. `indexed`: below 100, the index has only the oldest so many percent of the log.
   */
  typed('found', { id: count, runs: WireRuns, before: count, indexed: countTo(100) }),
  QueryAnswer,
  typed('why', { id: count, agreement: Agreement }),
  /** All servers in order of their ids, as far as the answering one knows. */
  typed('cluster', {
    id: count,
    /** The answering server. */
    server: ServerId,
    /** The ballot of the leader that it follows; counter and server are 0 if there is none. */
    ballot: Ballot,
    servers: listOf(ServerGlance, MAX_SERVERS),
  }),
  /** `index` is 0 if there is no such line. `position` is the line's, if a position was asked for. */
  typed('place', { id: count, index: count, position: count }),
  /**
   * A request was refused: `message` says why. `seq` is the sequence of its first command; 0 if it has none or cannot be
   * decoded.
   */
  typed('error', { id: count, seq: count, code: text, message: text }),
  /** Whether there is a majority, so that commands can be committed, as far as this server knows. */
  typed('state', { majority: flag, reason: text }),
  /** The session posts too fast. Its commands wait, and at most `perSecond` of them are proposed each second. */
  typed('slowed', { perSecond: count }),
  /**
   * People who came or went, or changed their away text or nick. It goes to themselves, to those who share a room or conversation with them,
   * and to those who watch them. Messages of the same `edition` may repeat somebody.
   */
  typed('presence', { position: count, edition: count, people: listOf(Presence) }),
  /** Has no content. The number in its routing frame shows the client whether earlier messages were lost. */
  typed('alive', {}),
  /** Somebody else writes in one of the person's rooms, or has stopped. `person`: their number. */
  typed('typing', { room: text, nick: text, person: count, on: flag }),
  /** The answer to `piece`: how many pieces the log has, and how the file has to be cut. */
  typed('stored', { id: count, pieces: count, pieceBytes: countFrom(1), previewBytes: count }),
  /** The answer to `content`, maybe with fewer bytes. `media` and `size` are the type and the length of all of it. */
  typed('content', { id: count, media: text, size: count, bytes }),
  PushesAnswer,
  /** The next answer to `pushes` may differ from the last one. */
  typed('pushes-due', {}),
);
export type ServerMessage = Of<typeof ServerMessage>;

// ---- Bytes --------------------------------------------------------------------------------------------------------

export interface ClientCodec {
  encodeRequest(request: ClientRequest): Buffer;
  /**
   * Returns Bad for malformed bytes, another protocol version or another cluster. Texts and long binary fields of the result
   * are views of `bytes`.
   */
  decodeRequest(bytes: Uint8Array): ClientRequest | Bad;
  encodeMessage(message: ServerMessage): Buffer;
  decodeMessage(bytes: Uint8Array): ServerMessage | Bad;
}

const REQUEST_BOUNDS = { bytes: MAX_REQUEST_BYTES, values: MAX_REQUEST_VALUES };

export function createClientCodec(cluster: string): ClientCodec {
  return {
    encodeRequest: (request) => packPayload(cluster, ClientRequest, request),
    decodeRequest: (payload) => unpackPayload(cluster, ClientRequest, payload, REQUEST_BOUNDS),
    encodeMessage: (message) => packPayload(cluster, ServerMessage, message),
    decodeMessage: (payload) => unpackPayload(cluster, ServerMessage, payload),
  };
}
