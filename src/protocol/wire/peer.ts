/**
 * The payloads between servers: `[version, cluster, birth, from, question, clock, message, tip]`. A message belongs to Paxos, or it
 * asks for or brings a status, a file of the store or a digest.
 */

import { MemberChange, Ticket } from '../../chat/cluster';
import { Tip } from '../../chat/epochs';
import { Rescue } from '../../chat/features/people';
import { BirthId } from '../../chat/log-id';
import {
  bytes,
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
  textLike,
  typed,
  union,
} from '../../lib/schema';
import { MAX_SERVERS, ServerId } from '../../paxos/ballot';
import { PaxosMessage } from '../../paxos/messages';
import { SERVER_STATES } from './client';
import { type Bad, packPayload, unpackPayload } from './msgpack';

// ---- The status of a server ---------------------------------------------------------------------------------------

/** A whole number that may be negative. */
const difference = converted(
  count,
  (written) => (written % 2 === 0 ? written / 2 : -(written + 1) / 2),
  (value) => (value >= 0 ? 2 * value : -2 * value - 1),
);

export const ServerStatus = record({
  id: ServerId,
  pid: count,
  state: oneOf(SERVER_STATES),
  /** How much of the history it has received while it restores, 0 to 1000; otherwise 1000. */
  restored: countTo(1000),
  /** `counter.server`, the ballot it follows or leads. */
  ballot: text,
  leader: ServerId,
  committed: count,
  applied: count,
  clients: count,
  uptimeMs: count,
  birth: BirthId,
  /** The last position applied and a digest of the chat state there: equal on all servers at equal rounds. */
  position: count,
  digest: text,
  /** The servers whose chat state differed from this server's when they were last compared. */
  differs: listOf(ServerId, MAX_SERVERS),
  /** How far its clock is ahead of most servers' clocks, milliseconds; negative: behind; 0: no difference that matters. */
  clockAheadMs: difference,
  /** How many files there are, and how many bytes of their quota they take. */
  files: count,
  fileBytes: count,
  fileQuota: count,
});
export type ServerStatus = Of<typeof ServerStatus>;

/** Sent by `synod status`, with `from` 0. */
const StatusRequest = typed('StatusRequest', {});

const StatusReply = typed('StatusReply', { status: ServerStatus });

/**
 * A digest of the sender's chat state, sent to all servers every second. After the same rounds all of them must have the same
 * state.
 */
const StateDigest = typed('StateDigest', {
  /** The state is the one after all rounds below this one. */
  round: count,
  digest: text,
  /** A digest of the values of the rounds from `since` on, with all their texts. It is stored nowhere. */
  values: text,
  since: count,
  /** For each other server: the latest round at which its state was the same as the sender's. */
  equal: listOf(record({ server: ServerId, round: count }), MAX_SERVERS),
  /** The sender has erased all that was deleted up to this position. */
  erased: count,
  /** What is free on its disk, if it knows. */
  freeBytes: optional(count),
});
export type StateDigest = Of<typeof StateDigest>;

// ---- For `synod status --watch` and `synod doctor` ----------------------------------------------------------------

/** What a server has counted since its start. `agreeUs`: how long it took to agree on these rounds, in all. */
const Traffic = record({ uptimeMs: count, posts: count, rounds: count, agreeUs: count });
export type Traffic = Of<typeof Traffic>;

const TrafficRequest = typed('TrafficRequest', {});

const TrafficReply = typed('TrafficReply', { traffic: Traffic });

/** Safe to print. */
const word = textLike(/^[!-~]{0,300}$/, 'a word');

/** What came of trying to connect to a port. */
const Reach = oneOf([
  'open',
  'closed',
  'silent',
  'unknown-name',
  'not-admitted',
  'other-key',
  'no-handshake',
  'slow-name',
]);
export type Reach = Of<typeof Reach>;

/** `syncUs` is the median of some syncs. `error` is the system's code if they failed, else ''. */
const DiskCheck = record({ syncUs: count, error: word, freeBytes: count, sizeBytes: count, isMemory: flag });
export type DiskCheck = Of<typeof DiskCheck>;

/** What a process found on its host. */
const Checkup = record({
  version: word,
  protocol: count,
  /** A digest of its list of public keys; '' if that cannot be used. */
  keys: word,
  /** A digest of what all hosts should have configured alike. */
  settings: word,
  ports: listOf(record({ address: word, reach: Reach }), 256),
  disk: optional(DiskCheck),
});
export type Checkup = Of<typeof Checkup>;

/** A checkup takes seconds. So the first question begins it, and later ones get it once it is done. */
const CheckupRequest = typed('CheckupRequest', { begin: flag });

const CheckupReply = typed('CheckupReply', { checkup: optional(Checkup) });

// ---- Changes of members -------------------------------------------------------------------------------------------

const Ids = listOf(ServerId, MAX_SERVERS);

const MemberReport = record({
  id: ServerId,
  /** The newest version that it speaks, and the one that its log has switched on. */
  speaks: count,
  version: count,
  birth: BirthId,
  generation: count,
  members: Ids,
  /** All that have ever been members. */
  used: listOf(ServerId),
  /** The servers whose broadcasts it gets. */
  linked: Ids,
  committed: count,
  /** How much of a peer's history it has received, 0 to 1000; undefined: it is not fetching one. */
  restored: optional(countTo(1000)),
  votes: flag,
  leads: flag,
  ticket: optional(Ticket),
});
export type MemberReport = Of<typeof MemberReport>;

/** Sent by `synod members`, with `from` 0. If it has a change, the server proposes it. */
const MembersRequest = typed('MembersRequest', { change: optional(MemberChange) });

const MembersReply = typed('MembersReply', { report: MemberReport });

/** Asks the server to propose this. */
const RescueRequest = typed('RescueRequest', { rescue: Rescue });

/** `refusal`: why it cannot be done; '' if it can. */
const RescueReply = typed('RescueReply', { isDone: flag, refusal: text });

// ---- Files for a server that lacks them ---------------------------------------------------------------------------

/** The highest round or position. File names have room for 15 digits. */
const place = countTo(2 ** 47);
/** How many milliseconds the receiver must wait before it asks again. */
const wait = countTo(60_000);

const FileName = textLike(/^(history|snapshots)\/\d{15}-[0-9a-f]{32}$/, 'the name of a file');

/** A file of the store that never changes. Its name has a hash of its content. */
export const FileInfo = record({ name: FileName, bytes: countFrom(1, 2 ** 32) });
export type FileInfo = Of<typeof FileInfo>;

/** Asks for the latest snapshot. */
const FindSnapshot = typed('FindSnapshot', {});

const LatestSnapshot = typed('LatestSnapshot', {
  /** It has the chat after all rounds below this one; 0: there is no snapshot. */
  round: place,
  /** The sender can send all values from this round on. */
  logFrom: place,
  file: optional(FileInfo),
});
export type LatestSnapshot = Of<typeof LatestSnapshot>;

const piece = { name: FileName, offset: count };

/** Asks for a piece of a file, from `offset` on. */
const FetchPiece = typed('FetchPiece', piece);
export type FetchPiece = Of<typeof FetchPiece>;

const FilePiece = typed('FilePiece', {
  ...piece,
  /** Empty if the sender does not have the file, or cannot read it yet: then `waitMs` says when to ask again. */
  bytes,
  /** How long to wait before the next question. */
  waitMs: wait,
});
export type FilePiece = Of<typeof FilePiece>;

export type RestoreMessage = Of<typeof FindSnapshot> | LatestSnapshot | FetchPiece | FilePiece;

// ---- Between servers that do not have the same log ----------------------------------------------------------------

/** The sender has no log yet. `disk` is the name of its folder if that was restored, else '' (server/peers/founding.ts). */
const Unborn = typed('Unborn', { disk: textLike(/^([0-9a-f]{16})?$/, 'the name of a folder') });
export type Unborn = Of<typeof Unborn>;

/** The answer to any question of a server that is not known to have the same log (server/peers/peer-logs.ts). */
const Declined = typed('Declined', { isForked: flag });
export type Declined = Of<typeof Declined>;

/** The most people in one `Typing`. */
export const MAX_TYPING = 32;

/** Clients of the sender write in these rooms, or have stopped. People and rooms are named by their keys. */
const Typing = typed('Typing', { people: listOf(record({ person: text, room: text, on: flag }), MAX_TYPING) });
export type Typing = Of<typeof Typing>;

/** What servers say to each other. */
export type MessageOfServer = PaxosMessage | RestoreMessage | StateDigest | Unborn | Declined | Typing;

// ---- The payload --------------------------------------------------------------------------------------------------

/** New messages are added at the end. */
export const PeerMessage = union(
  ...PaxosMessage.members,
  StatusRequest,
  StatusReply,
  FindSnapshot,
  LatestSnapshot,
  FetchPiece,
  FilePiece,
  StateDigest,
  TrafficRequest,
  TrafficReply,
  CheckupRequest,
  CheckupReply,
  MembersRequest,
  MembersReply,
  Unborn,
  Declined,
  RescueRequest,
  RescueReply,
  Typing,
);

export const PeerEnvelope = record({
  /** The birth id of the sender's log; '' if it has none yet. */
  birth: BirthId,
  /** The id of the sender; 0 if the sender is not a server. */
  from: ServerId,
  /** On REQ/REP: the number of the question, which its answer repeats. On PUB/SUB: the newest version that the sender speaks. */
  requestId: count,
  /** The time on the sender's clock, milliseconds since the epoch; 0 if the sender is not a server. */
  wallMs: count,
  message: PeerMessage,
  /** Where the sender's log ends; undefined if it has no events, or the sender is not a server. */
  tip: optional(Tip),
});
export type PeerEnvelope = Of<typeof PeerEnvelope>;

export interface PeerCodec {
  /** @param version receivers that do not speak it drop the message. By default the oldest one */
  encodePeer(envelope: PeerEnvelope, version?: number): Buffer;
  /**
   * Returns Bad for malformed bytes, another protocol version or another cluster. Texts and long binary fields of the result
   * are views of `bytes`.
   */
  decodePeer(bytes: Uint8Array): PeerEnvelope | Bad;
}

/** @param speaks the newest version that it reads */
export function createPeerCodec(cluster: string, speaks?: number): PeerCodec {
  return {
    encodePeer: (envelope, version) => packPayload(cluster, PeerEnvelope, envelope, version),
    decodePeer: (payload) => unpackPayload(cluster, PeerEnvelope, payload, undefined, speaks),
  };
}
