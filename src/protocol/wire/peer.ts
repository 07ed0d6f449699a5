/**
 * The payloads between servers: `[version, cluster, log ID, from, request number, clock, message, tip, padding]`. A message is either part
 * of Paxos, or requests or carries a status, a file of the store or a digest.
 */

import { Rescue } from '../../chat/features/accounts/people';
import { BackupHealth, BackupReport, MAX_BACKUP_SUBJECTS } from '../../chat/values/backup-report';
import { ChannelHealth, WatchdogFailure } from '../../chat/values/channel-health';
import { MemberChange, Ticket } from '../../chat/values/cluster';
import { CoverageGap } from '../../chat/values/coverage';
import { DiskEvent } from '../../chat/values/disk-events';
import { Tip } from '../../chat/values/epochs';
import { LogId } from '../../chat/values/log-id';
import { Refusal } from '../../chat/values/refusals';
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
  RETIRED,
  record,
  text,
  textLike,
  typed,
  union,
} from '../../lib/schema';
import { Ballot, MAX_SERVERS, ServerId } from '../../paxos/ballot';
import { PaxosMessage, type Prepare } from '../../paxos/messages';
import { SERVER_STATES } from './client';
import { PADDING, Padding } from './frames';
import { type Bad, packPayload, unpackPayload } from './msgpack';

// ---- The status of a server ---------------------------------------------------------------------------------------

/** A signed integer, zigzag-encoded as an unsigned one. */
const signed = converted(
  count,
  (written) => (written % 2 === 0 ? written / 2 : -(written + 1) / 2),
  (value) => (value >= 0 ? 2 * value : -2 * value - 1),
);

/** Printable ASCII without spaces, so it is safe to write to a terminal. */
const word = textLike(/^[!-~]{0,300}$/, 'a word');

/**
 * The result of a server's latest health check of a gateway. `isLocal` is true if the check was sent to the server's
 * own host, bypassing DNS.
 */
const Probe = record({
  url: text,
  isLocal: flag,
  /** The HTTP status; 0 without a response, and then `error` says why. */
  status: count,
  error: word,
  /** The validity of the TLS certificate, in milliseconds since 1970. */
  certificate: optional(record({ fromMs: count, untilMs: count })),
});
export type Probe = Of<typeof Probe>;

export const ServerStatus = record({
  id: ServerId,
  pid: count,
  state: oneOf(SERVER_STATES),
  /** How much of the history a restoring server has fetched, in thousandths. 1000 if the server is not restoring. */
  restored: countTo(1000),
  /** The ballot that the server follows or leads, as `counter.server`. */
  ballot: text,
  leader: ServerId,
  committed: count,
  applied: count,
  clients: count,
  uptimeMs: count,
  logId: LogId,
  /** The log position of the last event that the server has applied. */
  position: count,
  /** A hash of the chat state at `position`. Servers that have applied the same Paxos rounds must have the same hash. */
  digest: text,
  /** The servers whose chat state differed from this server's when they were last compared. */
  differs: listOf(ServerId, MAX_SERVERS),
  /** How far the server's clock is ahead of most servers' clocks. Negative if behind, and 0 if the skew is negligible. */
  clockAheadMs: signed,
  /** The number of uploaded files, the bytes that they use, and the quota in bytes. */
  files: count,
  fileBytes: count,
  fileQuota: count,
  /** The log round and the age of the last backup. If there has been no backup, `round` is 0 and `ageMs` is the age of the cluster. */
  backup: optional(record({ round: count, ageMs: count })),
  /** The IDs of the balancers that answer this server. */
  balancers: optional(listOf(count, 64)),
  disk: optional(record({ freeBytes: count, sizeBytes: count })),
  probes: optional(listOf(Probe, 64)),
});
export type ServerStatus = Of<typeof ServerStatus>;

/**
 * Asks a server for its status. Sent by the `synod status` command, which is not a server and so uses the sender ID 0.
 * After a backup, `synod backup` sets `backedUp` to its round, and the server proposes to record that.
 */
const StatusRequest = typed('StatusRequest', { backedUp: optional(count) });

const StatusReply = typed('StatusReply', { status: ServerStatus });

/**
 * Asks for the disk events (data loss, revert, repair) that no admin has acknowledged, and for the state of the backups. If `report` is
 * set, the server proposes to record that backup result in the log.
 */
const FullHealthRequest = typed('FullHealthRequest', { report: optional(BackupReport) });

const FullHealthReply = typed('FullHealthReply', {
  incidents: listOf(DiskEvent),
  backups: listOf(BackupHealth, MAX_BACKUP_SUBJECTS),
});

/** Asks which webhooks' pages would not reach those on call, and which channels work. */
const CoverageRequest = typed('CoverageRequest', {});

const CoverageReply = typed('CoverageReply', {
  gaps: listOf(CoverageGap),
  channels: listOf(ChannelHealth),
  watchdogFailures: listOf(WatchdogFailure),
});

/** A digest of the sender's chat state, sent to all servers every second. After the same rounds all of them must have the same state. */
const StateDigest = typed('StateDigest', {
  /** The digest is of the state after all rounds below this one. */
  round: count,
  digest: text,
  /** A hash of the log's content, including message texts, from Paxos round `since` on. It is kept only in memory. */
  values: text,
  since: count,
  /** For each other server: the latest round at which its state was the same as the sender's. */
  equal: listOf(record({ server: ServerId, round: count }), MAX_SERVERS),
  /** Content that users deleted up to this log position has been physically erased from the sender's disk. */
  erased: count,
  /** The free space on the sender's disk, if known. */
  freeBytes: optional(count),
});
export type StateDigest = Of<typeof StateDigest>;

// ---- For `synod doctor` -------------------------------------------------------------------------------------------

/** The result of a connection attempt to a port. */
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

/** `syncUs` is the median time of several test syncs. `error` is the system error code if they failed, else ''. */
const DiskCheck = record({ syncUs: count, error: word, isMemory: flag });
export type DiskCheck = Of<typeof DiskCheck>;

/** The results of the checks that a process ran on its host for `synod doctor`. */
const Checkup = record({
  version: word,
  protocol: count,
  /** A digest of the host's list of public keys, or '' if the list is unusable. */
  keys: word,
  /** A digest of the settings that should be the same on all hosts. */
  settings: word,
  ports: listOf(record({ address: word, reach: Reach }), 256),
  disk: optional(DiskCheck),
});
export type Checkup = Of<typeof Checkup>;

/** Runs the host checks of `synod doctor`. They take seconds, so one request starts them and later ones poll for the result. */
const CheckupRequest = typed('CheckupRequest', { begin: flag });

const CheckupReply = typed('CheckupReply', { checkup: optional(Checkup) });

/** The round-trip time from the sender to another server: the shortest of several measurements. */
const RoundTrip = record({ server: ServerId, ms: count });
export type RoundTrip = Of<typeof RoundTrip>;

/** Asks for the round-trip times that the last `CheckupRequest` measured. */
const RoundTripsRequest = typed('RoundTripsRequest', {});

const RoundTripsReply = typed('RoundTripsReply', { roundTrips: listOf(RoundTrip, MAX_SERVERS) });

// ---- Changes of members -------------------------------------------------------------------------------------------

const Ids = listOf(ServerId, MAX_SERVERS);

const MemberReport = record({
  id: ServerId,
  /** The newest protocol version that the server supports. */
  speaks: count,
  /** The protocol version that the cluster has enabled, according to this server's log. */
  version: count,
  logId: LogId,
  generation: count,
  members: Ids,
  /** The IDs of all servers that have ever been members. */
  used: listOf(ServerId),
  /** The servers whose broadcasts this server receives. */
  connected: Ids,
  committed: count,
  /** The progress of fetching a peer's history, 0 to 1000. Undefined if the server is not fetching one. */
  restored: optional(countTo(1000)),
  votes: flag,
  leads: flag,
  ticket: optional(Ticket),
});
export type MemberReport = Of<typeof MemberReport>;

/** Sent by the `synod members` command to query the membership. If `change` is set, the server proposes it to the cluster. */
const MembersRequest = typed('MembersRequest', { change: optional(MemberChange) });

const MembersReply = typed('MembersReply', { report: MemberReport });

/** Asks a server to give somebody admin access when all admins are locked out. Only holders of a server's key can send it. */
const RescueRequest = typed('RescueRequest', { rescue: Rescue });

const RescueReply = typed('RescueReply', { isDone: flag, refusal: optional(Refusal) });

// ---- Files for a server that lacks them ---------------------------------------------------------------------------

/** A round number. The upper bound keeps it within the 15 digits of a snapshot's file name. */
const snapshotRound = countTo(2 ** 47);

const FileName = textLike(/^(history|snapshots|parts)\/\d{15}-[0-9a-f]{32}$/, 'the name of a file');

/** An immutable file of the store. Its name includes a hash of its content. */
export const FileInfo = record({ name: FileName, bytes: countFrom(1, 2 ** 32) });
export type FileInfo = Of<typeof FileInfo>;

/** Requests the name and round of the receiver's latest snapshot. */
const FindSnapshot = typed('FindSnapshot', {});

const LatestSnapshot = typed('LatestSnapshot', {
  /** The snapshot includes all rounds below this one. 0 if there is no snapshot. */
  round: snapshotRound,
  /** The first Paxos round that the sender can still supply from its log. */
  logFrom: snapshotRound,
  file: optional(FileInfo),
});
export type LatestSnapshot = Of<typeof LatestSnapshot>;

const chunk = { name: FileName, offset: count };

/** Requests a chunk of a file, starting at the byte `offset`. */
const FetchChunk = typed('FetchChunk', chunk);
export type FetchChunk = Of<typeof FetchChunk>;

const FileChunk = typed('FileChunk', {
  ...chunk,
  /** Empty if the sender lacks the file, or cannot read it yet. In the latter case, `waitMs` says when to retry. */
  bytes,
  /** How long the receiver must wait before its next request. */
  waitMs: countTo(60_000),
});
export type FileChunk = Of<typeof FileChunk>;

export type RestoreMessage = Of<typeof FindSnapshot> | LatestSnapshot | FetchChunk | FileChunk;

// ---- Between servers that do not have the same log ----------------------------------------------------------------

/**
 * Announces that the sender has no log yet. If the sender was restored from a backup, `disk` is the ID of its data
 * folder; otherwise it is ''.
 */
const NoLogId = typed('NoLogId', { disk: textLike(/^([0-9a-f]{16})?$/, 'the name of a folder') });
export type NoLogId = Of<typeof NoLogId>;

/** Rejects a request from a server that may have a different log. `isForked`: the two logs are known to have diverged. */
const Declined = typed('Declined', { isForked: flag });
export type Declined = Of<typeof Declined>;

/** The maximum number of people in one `Typing` message. */
export const MAX_TYPING = 32;

/** Typing indicators from the sending server's clients. `person` and `room` are internal keys, not display names. */
const Typing = typed('Typing', { people: listOf(record({ person: text, room: text, on: flag }), MAX_TYPING) });
export type Typing = Of<typeof Typing>;

/** Asks all servers to test now whether their links pass large packets (ADR 78). */
const ProbeLinks = typed('ProbeLinks', {});
export type ProbeLinks = Of<typeof ProbeLinks>;

/** The messages that servers exchange with each other, as opposed to those for command-line tools. */
export type MessageOfServer = PaxosMessage | RestoreMessage | StateDigest | NoLogId | Declined | Typing | ProbeLinks;

// ---- The payload --------------------------------------------------------------------------------------------------

/** A Prepare with its sender's incarnation number. The codec sends a Prepare in this form, and converts it back. */
const FullPrepare = typed('FullPrepare', { ballot: Ballot, from: count, incarnation: count });

/** Add new messages at the end, because a message's type is encoded as its index. */
export const PeerMessage = union(
  ...PaxosMessage.members,
  StatusRequest,
  StatusReply,
  FindSnapshot,
  LatestSnapshot,
  FetchChunk,
  FileChunk,
  StateDigest,
  CheckupRequest,
  CheckupReply,
  MembersRequest,
  MembersReply,
  NoLogId,
  Declined,
  RescueRequest,
  RescueReply,
  Typing,
  RETIRED,
  RETIRED,
  ProbeLinks,
  RoundTripsRequest,
  RoundTripsReply,
  CoverageRequest,
  CoverageReply,
  FullHealthRequest,
  FullHealthReply,
  FullPrepare,
);
export type PeerMessage = Exclude<Of<typeof PeerMessage>, { readonly type: 'Prepare' | 'FullPrepare' }> | Prepare;

export const PeerEnvelope = record({
  /** The ID of the sender's log, or '' if it has no log yet. */
  logId: LogId,
  /** The id of the sender; 0 if the sender is not a server. */
  from: ServerId,
  /** On REQ/REP: the request number, which the response echoes. On PUB/SUB: the sender's newest protocol version. */
  requestId: count,
  /** The time on the sender's clock, milliseconds since the epoch; 0 if the sender is not a server. */
  wallMs: count,
  message: PeerMessage,
  /** Where the sender's log ends; undefined if it has no events, or the sender is not a server. */
  tip: optional(Tip),
  padding: Padding,
});
type WireEnvelope = Of<typeof PeerEnvelope>;
export type PeerEnvelope = Omit<WireEnvelope, 'message'> & { readonly message: PeerMessage };

/**
 * Returns the padding to add to a message, which tests whether a link passes large packets. While a test runs, state
 * digests are padded, and so are the empty batches that an idle follower forwards to its leader. Pre-votes are always
 * padded, so that a server whose link drops large packets cannot win an election.
 */
export function paddingOf(message: PeerEnvelope['message'], isTesting: boolean): string | undefined {
  const isProbe = message.type === 'StateDigest' || (message.type === 'Forward' && message.commands.length === 0);
  return (isProbe && isTesting) || ['PreVote', 'PreVoteReply'].includes(message.type) ? PADDING : undefined;
}

export type PeerCodec = ReturnType<typeof createPeerCodec>;

/** @param newestVersion the newest protocol version that the codec accepts */
export function createPeerCodec(cluster: string, newestVersion?: number) {
  return {
    /** @param version the protocol version, by default the lowest. Receivers that do not support it drop the message */
    encodePeer: (envelope: PeerEnvelope, version?: number) =>
      packPayload(cluster, PeerEnvelope, toWire(envelope), version),
    decodePeer: (payload: Uint8Array): PeerEnvelope | Bad => {
      const envelope = unpackPayload(cluster, PeerEnvelope, payload, undefined, newestVersion);
      return 'bad' in envelope ? envelope : fromWire(envelope);
    },
  };
}

function toWire(envelope: PeerEnvelope): WireEnvelope {
  const { message } = envelope;
  if (message.type !== 'Prepare' || message.incarnation === undefined) return envelope;
  return { ...envelope, message: { ...message, type: 'FullPrepare', incarnation: message.incarnation } };
}

function fromWire(envelope: WireEnvelope): PeerEnvelope {
  const { message } = envelope;
  if (message.type !== 'FullPrepare') return envelope as PeerEnvelope;
  return { ...envelope, message: { ...message, type: 'Prepare' } };
}
