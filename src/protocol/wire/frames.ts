/**
 * The routing frame: the first of the two frames of every message between clients, balancer and servers. The balancer reads
 * only this frame. It passes on the second one, the payload, unread.
 *
 *   client  ── hello, data, ping, bye ──────────▶ balancer ── beat, attach, data, gone, refused ─▶ server
 *   client  ◀─ attached, wait, data, check, … ── balancer ◀── beat, data, detach, leaving ─────── server
 *
 * An **attachment** is one assignment of one client to one server: a number that the balancer gives out, new for each
 * assignment. So a late message from an earlier assignment never reaches the wrong client or server.
 */

import { invariant } from '../../lib/assert';
import {
  count,
  countTo,
  flag,
  fromRow,
  listOf,
  type Of,
  oneOf,
  record,
  type Schema,
  textLike,
  textTo,
  toRow,
  typed,
  union,
} from '../../lib/schema';
import { MAX_SERVERS, ServerId } from '../../paxos/ballot';
import { readU32, writeU32 } from './bytes';
import { MAX_FAN_OUT } from './limits';

/** The newest version of the protocol that this program speaks. Servers use it among themselves once the log switches it on. */
export const PROTOCOL_VERSION = 18;
/** The oldest one. Routing frames and the messages of clients have only been added to since, so they carry this number. */
export const OLDEST_VERSION = 17;
export const SPOKEN_VERSIONS = versionsUpTo(PROTOCOL_VERSION);

export function versionsUpTo(newest: number): string {
  return newest === OLDEST_VERSION ? `${newest}` : `${OLDEST_VERSION} to ${newest}`;
}

export function isSpoken(version: number, newest = PROTOCOL_VERSION): boolean {
  return version >= OLDEST_VERSION && version <= newest;
}

const Attachment = countTo(2 ** 32 - 1);
export type Attachment = number;

/** A number that cannot be guessed. A client that sends it back has read the message that contained it. */
const Token = count;
export type Token = number;

const ClusterName = textLike(/^[\w.-]{0,64}$/, 'the name of a cluster');
/** Random for each process: 16 hexadecimal digits. */
const Instance = textLike(/^[0-9a-f]{16}$/, 'an instance');
const version = countTo(255);

/**
 * A client that a payload is for. `number` counts the payloads that the server has sent to this attachment: 1, 2, 3, …, modulo
 * 2³². A gap tells the client that payloads were lost, and it reads what it missed.
 */
export interface Addressee {
  readonly attachment: Attachment;
  readonly number: number;
}

// ---- Between a client and the balancer ----------------------------------------------------------------------------

export const FromClient = union(
  /** I want a server. `previous`: the server that served me last; 0 for none. `cluster`: its name, or '' for any cluster. */
  typed('hello', { version, cluster: ClusterName, previous: ServerId }),
  /** I am here. `token`: the last one that I was told, 0 for none. It shows that I have read all that came before it. */
  typed('ping', { attachment: Attachment, token: Token }),
  typed('bye', { attachment: Attachment }),
  /** Asks how the balancer is; needs no hello. */
  typed('info-request', {}),
);

/** From a client to the balancer. */
export type ClientFrame =
  | Of<typeof FromClient>
  /** The payload is for the server of this attachment. */
  | { readonly type: 'data'; readonly attachment: Attachment };

/** Why a client got this attachment. */
const AttachReason = oneOf([
  'new',
  /** Any reason that is not in this list. */
  'moved',
  /** The client did not read. */
  'lagged',
  'balancer-restarted',
  /** Its server closed its connection, or is silent. */
  'lost',
  /** Its server was stopped as it should be. */
  'left',
  'cannot-serve',
  /** Its server had another history than the others. */
  'differed',
]);
export type AttachReason = Of<typeof AttachReason>;

/** Why a client has no server. */
const WaitReason = oneOf(['starting', 'no-server', 'no-majority']);
export type WaitReason = Of<typeof WaitReason>;

const BalancerInfo = record({
  cluster: ClusterName,
  pid: count,
  phase: oneOf(['starting', 'serving', 'waiting']),
  clients: count,
  uptimeMs: count,
  connected: listOf(ServerId, MAX_SERVERS),
});
export type BalancerInfo = Of<typeof BalancerInfo>;

export const ToClient = union(
  /** You are served by this server now: open your session there. */
  typed('attached', {
    attachment: Attachment,
    server: ServerId,
    reason: AttachReason,
    /** How many milliseconds the previous server had not been serving when the balancer noticed; 0 if not known. */
    unservedMs: count,
    cluster: ClusterName,
  }),
  /** No server for you yet: `connected` of `needed` servers are there. An attachment that you had is void. */
  typed('wait', { reason: WaitReason, connected: count, needed: count }),
  typed('pong', { token: Token }),
  /** Much was sent to you. Ping at once with this token: until you do, you get nothing more. */
  typed('check', { token: Token }),
  /** You send more than `framesPerSec` frames a second: some were dropped unread. */
  typed('throttled', { framesPerSec: count }),
  /** I do not know you, or not this attachment: say hello (again). */
  typed('unknown', {}),
  /** Another cluster, another version: do not try again. */
  typed('refused', { reason: textTo(255) }),
  typed('info', { info: BalancerInfo }),
);

/** From the balancer to a client. */
export type ToClientFrame = Of<typeof ToClient> | ({ readonly type: 'data' } & Addressee);

// ---- Between a server and the balancer ----------------------------------------------------------------------------

export const FromServer = union(
  /** Registers the server. Repeated as a sign of life. */
  typed('beat', {
    version,
    cluster: ClusterName,
    server: ServerId,
    /** Tells a restarted server from a second one with its id. */
    instance: Instance,
    /** Whether it can serve clients now: there is a leader, and this server has caught up. */
    serving: flag,
    /** Whether it is the leader. */
    leads: flag,
    /** Whether it knows of a living leader with a majority. */
    majority: flag,
    /**
     * Whether this cluster has served clients before. Then a restarted balancer waits only for a majority of the servers, not
     * for all.
     */
    established: flag,
    clients: count,
  }),
  /** The server has ended this attachment. The client has to say hello again. */
  typed('detach', { attachment: Attachment }),
  /** Move my clients: this server is stopped, or its history differs from that of a majority. */
  typed('leaving', { differs: flag }),
);

/** From a server to the balancer. */
export type ServerFrame =
  | Of<typeof FromServer>
  /** The payload is for each of these clients. */
  | { readonly type: 'data'; readonly to: readonly Addressee[] };

const RefuseReason = oneOf(['unknown-server', 'duplicate-server', 'other-cluster', 'other-version']);
export type RefuseReason = Of<typeof RefuseReason>;

/** What people read about a refusal: what is wrong, and what to do. */
export const REFUSAL_TEXTS: Readonly<Record<RefuseReason, string>> = {
  'unknown-server':
    'the balancer has no server of this id in its configuration; give balancer and servers the same one',
  'duplicate-server':
    'a server with this id is running already; stop that one first, or start this one with another id',
  'other-cluster': 'it is of another cluster; give balancer and servers the same configuration',
  'other-version': 'it speaks another version of the protocol; upgrade one version of synod at a time',
};

export const ToServer = union(
  /**
   * I am here; `instance` is new for each balancer process and registration: attachments that were given out under another one
   * are void.
   */
  typed('beat', { instance: Instance, connected: count, needed: count }),
  typed('attach', { attachment: Attachment }),
  typed('gone', { attachment: Attachment }),
  typed('refused', { reason: RefuseReason }),
);

/** From the balancer to a server. */
export type ToServerFrame = Of<typeof ToServer> | { readonly type: 'data'; readonly attachment: Attachment };

// ---- Bytes --------------------------------------------------------------------------------------------------------
//
// The first byte says who sends the frame to whom, and whether it is a `data` frame. Every payload comes with a `data` frame, so
// these are written by hand, four bytes for each number. The others are JSON.
//
// Decoders never throw. They return undefined for anything that is not exactly one frame of their kind.

const KINDS = { client: 1, toClient: 2, server: 3, toServer: 4 } as const;
const DATA = 16;
/** The most bytes of a frame in JSON. A longer one is refused before it is parsed, which would keep the balancer busy. */
const MAX_JSON_BYTES = 2048;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function encodeClient(frame: ClientFrame): Uint8Array {
  return frame.type === 'data' ? laid(KINDS.client, frame.attachment) : written(KINDS.client, FromClient, frame);
}

export function decodeClient(bytes: Uint8Array): ClientFrame | undefined {
  if (bytes[0] !== KINDS.client + DATA) return read(KINDS.client, FromClient, bytes);
  return bytes.length === 5 ? { type: 'data', attachment: readU32(bytes, 1) } : undefined;
}

export function encodeToClient(frame: ToClientFrame): Uint8Array {
  if (frame.type === 'data') return laid(KINDS.toClient, frame.attachment, frame.number);
  return written(KINDS.toClient, ToClient, frame);
}

export function decodeToClient(bytes: Uint8Array): ToClientFrame | undefined {
  if (bytes[0] !== KINDS.toClient + DATA) return read(KINDS.toClient, ToClient, bytes);
  if (bytes.length !== 9) return undefined;
  return { type: 'data', attachment: readU32(bytes, 1), number: readU32(bytes, 5) };
}

export function encodeServer(frame: ServerFrame): Uint8Array {
  if (frame.type !== 'data') return written(KINDS.server, FromServer, frame);
  const { to } = frame;
  invariant(to.length <= MAX_FAN_OUT, `a payload for ${to.length} clients, at most ${MAX_FAN_OUT}`);
  // Eight bytes for each client. The frame's length tells how many there are.
  const bytes = new Uint8Array(1 + 8 * to.length);
  bytes[0] = KINDS.server + DATA;
  let at = 1;
  for (const { attachment, number } of to) {
    writeU32(bytes, at, attachment);
    writeU32(bytes, at + 4, number);
    at += 8;
  }
  return bytes;
}

export function decodeServer(bytes: Uint8Array): ServerFrame | undefined {
  if (bytes[0] !== KINDS.server + DATA) return read(KINDS.server, FromServer, bytes);
  const readers = (bytes.length - 1) / 8;
  if (!Number.isInteger(readers) || readers > MAX_FAN_OUT) return undefined;
  const to = new Array<Addressee>(readers);
  for (let index = 0; index < readers; index += 1) {
    to[index] = { attachment: readU32(bytes, 1 + 8 * index), number: readU32(bytes, 5 + 8 * index) };
  }
  return { type: 'data', to };
}

export function encodeToServer(frame: ToServerFrame): Uint8Array {
  return frame.type === 'data' ? laid(KINDS.toServer, frame.attachment) : written(KINDS.toServer, ToServer, frame);
}

export function decodeToServer(bytes: Uint8Array): ToServerFrame | undefined {
  if (bytes[0] !== KINDS.toServer + DATA) return read(KINDS.toServer, ToServer, bytes);
  return bytes.length === 5 ? { type: 'data', attachment: readU32(bytes, 1) } : undefined;
}

function laid(kind: number, ...numbers: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(1 + 4 * numbers.length);
  bytes[0] = kind + DATA;
  for (let index = 0; index < numbers.length; index += 1) writeU32(bytes, 1 + 4 * index, numbers[index] as number);
  return bytes;
}

function written<Frame>(kind: number, schema: Schema<Frame>, frame: Frame): Uint8Array {
  return encoder.encode(String.fromCharCode(kind) + JSON.stringify(toRow(schema, frame)));
}

function read<Frame>(kind: number, schema: Schema<Frame>, bytes: Uint8Array): Frame | undefined {
  if (bytes[0] !== kind || bytes.length > MAX_JSON_BYTES) return undefined;
  try {
    return fromRow(schema, JSON.parse(decoder.decode(bytes.subarray(1))), 'frame');
  } catch {
    return undefined;
  }
}

/** A large frame counts as several towards the limit that `throttled` names. This says how many. */
export function countedFrames(payloadBytes: number, frameBytes: number): number {
  return 1 + Math.floor(payloadBytes / frameBytes);
}
