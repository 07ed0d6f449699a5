/**
 * The routing frame: the first of the two frames of every message between clients, balancer and servers. The balancer reads only
 * this frame. It forwards the second one, the payload, unread.
 *
 *   client  ── hello, data, ping, bye ──────────▶ balancer ── beat, assign, data, gone, refused ─▶ server
 *   client  ◀─ assigned, wait, data, check, … ── balancer ◀── beat, data, unassign, leaving ───── server
 *
 * An **assignment** binds one client to one server. The balancer identifies each assignment by a new number, so a late message
 * from an earlier assignment never reaches the wrong client or server.
 */

import { invariant } from '../../lib/assert';
import { attempt } from '../../lib/attempt';
import {
  count,
  countTo,
  flag,
  fromRow,
  listOf,
  type Of,
  oneOf,
  optional,
  record,
  type Schema,
  text,
  textLike,
  textTo,
  toRow,
  typed,
  union,
} from '../../lib/schema';
import { MAX_SERVERS, ServerId } from '../../paxos/ballot';
import { readU32, writeU32 } from './bytes';
import { MAX_FAN_OUT } from './limits';

/** The newest protocol version that this program supports. Servers switch to it once all of them have been upgraded. */
export const PROTOCOL_VERSION = 22;
/** The protocol version of the previous release. `hello` and a server's heartbeat carry it, so that the previous release accepts them. */
export const OLDEST_VERSION = 21;
/**
 * The lowest version of a client or server that is let in. The previous release announces its own `OLDEST_VERSION`, which is one
 * below ours.
 */
export const LOWEST_ANNOUNCED_VERSION = OLDEST_VERSION - 1;

/** Whether a client's `hello` or a server's heartbeat comes from this release or the previous one. */
export function isSupportedVersion(announced: number): boolean {
  return announced >= LOWEST_ANNOUNCED_VERSION && announced <= PROTOCOL_VERSION;
}

const Assignment = countTo(2 ** 32 - 1);
export type Assignment = number;

/** An unguessable number for flow control. By echoing it, a client proves that it has read the message that contained it. */
const Token = count;
export type Token = number;

export const NO_PAYLOAD = new Uint8Array(0);

/** Only the name of a rehearsal has a `~` (ADR 108). */
const ClusterName = textLike(/^[\w.~-]{0,64}$/, 'the name of a cluster');
/** Identifies a running process: 16 random hexadecimal digits. */
const Instance = textLike(/^[0-9a-f]{16}$/, 'an instance');
const version = countTo(255);

/**
 * Pads a message beyond one Ethernet packet. A link that drops large packets would otherwise pass heartbeats but no posts. With padding
 * its heartbeats fail too, so it is handled like a broken link (ADR 62).
 */
export const PADDING = ' '.repeat(1500);
export const Padding = optional(textTo(PADDING.length));

/**
 * A recipient of a payload. `number` counts the payloads that the server has sent on this assignment: 1, 2, 3, …, modulo 2³².
 * From a gap the client detects lost payloads, and then reads what it missed.
 */
export interface Addressee {
  readonly assignment: Assignment;
  readonly number: number;
}

// ---- Between a client and the balancer ----------------------------------------------------------------------------

export const FromClient = union(
  /**
   * Asks the balancer to assign a server. `previous` is the client's last server, or 0. `cluster` is the cluster name
   * that the client expects, or '' for any. If the frame has a payload and a server is assigned at once, the payload
   * is forwarded to it.
   */
  typed('hello', { version, cluster: ClusterName, previous: ServerId }),
  /** A keepalive. It echoes the balancer's last flow-control token (0 if none), which proves how far the client has read. */
  typed('ping', { assignment: Assignment, token: Token }),
  typed('bye', { assignment: Assignment }),
  /** Requests the balancer's status. Needs no prior `hello`. */
  typed('info-request', {}),
  /** Requests the cluster's addresses. Needs no prior `hello`. */
  typed('addresses-request', {}),
  /** Sent before `hello`: the servers that this client prefers, as long as they can serve. An empty list means any server (ADR 77). */
  typed('prefer', { servers: listOf(ServerId, MAX_SERVERS) }),
);

/** From a client to the balancer. */
export type ClientFrame =
  | Of<typeof FromClient>
  /** Carries a payload, which the balancer forwards to the server that the client is assigned to. */
  | { readonly type: 'data'; readonly assignment: Assignment };

/**
 * Checks a client's `hello`.
 * @param clients how many other clients are connected
 * @returns the reason for refusing the client; undefined if it is accepted
 */
export function refuseHello(
  hello: Extract<ClientFrame, { readonly type: 'hello' }>,
  cluster: string,
  clients: number,
  maxClients: number,
): string | undefined {
  if (!isSupportedVersion(hello.version))
    return `this cluster speaks protocol version ${LOWEST_ANNOUNCED_VERSION} to ${PROTOCOL_VERSION}, not ${hello.version}; reload the web app, or update synod`;
  if (hello.cluster !== '' && hello.cluster !== cluster) return `this is cluster ${cluster}, not ${hello.cluster}`;
  return clients >= maxClients ? `the cluster is full: ${clients} clients` : undefined;
}

/** Why a client got a new assignment. */
const AssignReason = oneOf([
  'new',
  /** Any reason that is not in this list. */
  'moved',
  /** The client did not keep up with reading its messages. */
  'lagged',
  'balancer-restarted',
  /** The previous server closed its connection or timed out. */
  'lost',
  /** The previous server shut down cleanly. */
  'left',
  'cannot-serve',
  /** The previous server's chat history had diverged from that of the other servers. */
  'differed',
]);
export type AssignReason = Of<typeof AssignReason>;

/**
 * Why a session had no server: the server failed (`lost`), was stopped (`left`), had diverged from the others (`differed`) or
 * could not serve; the client read too slowly; its connection to the balancer broke; or it was moved to another server.
 */
const OutageReason = oneOf(['lost', 'left', 'cannot-serve', 'differed', 'too-slow', 'connection', 'moved']);
export type OutageReason = Of<typeof OutageReason>;

/** Why a client has no server. */
const WaitReason = oneOf(['starting', 'no-server', 'no-majority']);

const BalancerInfo = record({
  cluster: ClusterName,
  pid: count,
  phase: oneOf(['starting', 'serving', 'waiting']),
  clients: count,
  uptimeMs: count,
  connected: listOf(ServerId, MAX_SERVERS),
});
export type BalancerInfo = Of<typeof BalancerInfo>;

const Addresses = record({
  /** The chat's URL. */
  url: optional(text),
  /** The balancers' addresses for clients. */
  balancers: listOf(text),
  /** The public URLs of the hosts' own gateways. */
  gateways: listOf(text),
});
export type Addresses = Of<typeof Addresses>;

export const ToClient = union(
  /** The client is now assigned to this server, and should open its session there. */
  typed('assigned', {
    assignment: Assignment,
    server: ServerId,
    reason: AssignReason,
    /** How many milliseconds the previous server had not been serving when the balancer noticed; 0 if not known. */
    unservedMs: count,
    cluster: ClusterName,
  }),
  /** No server is available yet: `connected` of `needed` servers are up. Any previous assignment is void. */
  typed('wait', { reason: WaitReason, connected: count, needed: count }),
  typed('pong', { token: Token }),
  /** Flow control: the client must ping with this token at once, and is sent nothing more until it does. */
  typed('check', { token: Token }),
  /** The client exceeded the rate limit of `framesPerSec` frames per second, so some frames were dropped unread. */
  typed('throttled', { framesPerSec: count }),
  /** The balancer does not know this client or assignment. The client must send `hello` (again). */
  typed('unknown', {}),
  /** The client is of another cluster or protocol version, and must not retry. */
  typed('refused', { reason: textTo(255) }),
  typed('info', { info: BalancerInfo }),
  typed('addresses', { addresses: Addresses }),
  /** Sent by a gateway that had no server for `afterMs` and now has one. The session is still open, but its requests may have been lost. */
  typed('moved', { server: ServerId, reason: OutageReason, afterMs: count }),
  /**
   * The response to `prefer`. `servingMs` is the longest time for which any of the preferred servers has been able to
   * serve without a break.
   */
  typed('preferred', { servingMs: count }),
);

/** From the balancer to a client. */
export type ToClientFrame = Of<typeof ToClient> | ({ readonly type: 'data' } & Addressee);

// ---- Between a server and the balancer ----------------------------------------------------------------------------

export const FromServer = union(
  /** Registers the server with the balancer, and is repeated as a heartbeat. */
  typed('beat', {
    version,
    cluster: ClusterName,
    server: ServerId,
    /** Distinguishes a restarted server from a second process with the same server ID. */
    instance: Instance,
    /** Whether the server can serve clients now: there is a leader, and this server has caught up. */
    serving: flag,
    /** Whether the server is the leader. */
    leads: flag,
    /** Whether the server sees a live leader with a majority. */
    majority: flag,
    /** Whether this cluster has served clients before. Then a restarted balancer waits only for a majority of the servers, not for all. */
    established: flag,
    clients: count,
    padding: Padding,
  }),
  /** The server has stopped serving this client, which must ask the balancer for a server again (`hello`). */
  typed('unassign', { assignment: Assignment }),
  /** Asks the balancer to move this server's clients: it is shutting down, or its history differs from the majority's. */
  typed('leaving', { differs: flag }),
  /** Exempts `bytes` of accepted file chunks from this client's rate limit, because the server paces uploads itself. */
  typed('refund', { assignment: Assignment, bytes: count }),
  /** This client is a gateway, and serves `clients` clients of its own, which count towards the server's load. */
  typed('gateway', { assignment: Assignment, clients: count }),
);

/** From a server to the balancer. */
export type ServerFrame =
  | Of<typeof FromServer>
  /** The payload is for each of these clients. */
  | { readonly type: 'data'; readonly to: readonly Addressee[] };

const RefuseReason = oneOf(['unknown-server', 'duplicate-server', 'other-cluster', 'other-version']);
export type RefuseReason = Of<typeof RefuseReason>;

/** The text shown for each refusal: what is wrong, and what to do. */
export const REFUSAL_TEXTS: Readonly<Record<RefuseReason, string>> = {
  'unknown-server':
    'the balancer has no server of this id in its configuration; give the balancer and the servers the same configuration',
  'duplicate-server':
    'a server with this id is running already; stop that one first, or start this one with another id',
  'other-cluster': 'it belongs to another cluster; give balancer and servers the same configuration',
  'other-version': 'its version of Synod is too far from that of the balancer; install the same version on all hosts',
};

export const ToServer = union(
  /**
   * The balancer's heartbeat. `instance` changes when the balancer restarts or the server registers again. A change
   * tells the server that its earlier client assignments are no longer valid. `padding` echoes the padding of the
   * server's last heartbeat, so that large packets are tested in both directions.
   */
  typed('beat', { instance: Instance, padding: Padding }),
  typed('assign', { assignment: Assignment }),
  /**
   * A client's assignment to this server has ended. `hasLeft` is true if the client itself left or stopped reading, and
   * false if the balancer moved it.
   */
  typed('gone', { assignment: Assignment, hasLeft: flag }),
  typed('refused', { reason: RefuseReason }),
);

/** From the balancer to a server. */
export type ToServerFrame = Of<typeof ToServer> | { readonly type: 'data'; readonly assignment: Assignment };

// ---- Bytes --------------------------------------------------------------------------------------------------------
//
// The first byte says who sends the frame to whom, and whether it is a `data` frame. Every payload comes with a `data` frame, so
// these are written by hand, four bytes for each number. The others are JSON.
//
// Decoders never throw. They return undefined for anything that is not exactly one frame of their kind.

const KINDS = { client: 1, toClient: 2, server: 3, toServer: 4 } as const;
const DATA = 16;
/** The maximum size of a JSON frame. A longer one is refused unparsed, so that parsing cannot tie up the balancer. */
const MAX_JSON_BYTES = 2048;
/** The maximum size of a JSON frame to a client. It is larger, because such a frame may list the addresses of all hosts. */
const MAX_JSON_BYTES_TO_CLIENT = 16 * 1024;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function encodeClient(frame: ClientFrame): Uint8Array {
  return frame.type === 'data'
    ? encodeData(KINDS.client, frame.assignment)
    : encodeJson(KINDS.client, FromClient, frame);
}

export function decodeClient(bytes: Uint8Array): ClientFrame | undefined {
  if (bytes[0] !== KINDS.client + DATA) return decodeJson(KINDS.client, FromClient, bytes);
  return bytes.length === 5 ? { type: 'data', assignment: readU32(bytes, 1) } : undefined;
}

export function encodeToClient(frame: ToClientFrame): Uint8Array {
  if (frame.type === 'data') return encodeData(KINDS.toClient, frame.assignment, frame.number);
  return encodeJson(KINDS.toClient, ToClient, frame);
}

export function decodeToClient(bytes: Uint8Array): ToClientFrame | undefined {
  if (bytes[0] !== KINDS.toClient + DATA) return decodeJson(KINDS.toClient, ToClient, bytes);
  if (bytes.length !== 9) return undefined;
  return { type: 'data', assignment: readU32(bytes, 1), number: readU32(bytes, 5) };
}

export function encodeServer(frame: ServerFrame): Uint8Array {
  if (frame.type !== 'data') return encodeJson(KINDS.server, FromServer, frame);
  const { to } = frame;
  invariant(to.length <= MAX_FAN_OUT, `a payload may have at most ${MAX_FAN_OUT} recipients, but has ${to.length}`);
  // Eight bytes for each client. The frame's length tells how many there are.
  const bytes = new Uint8Array(1 + 8 * to.length);
  bytes[0] = KINDS.server + DATA;
  let at = 1;
  for (const { assignment, number } of to) {
    writeU32(bytes, at, assignment);
    writeU32(bytes, at + 4, number);
    at += 8;
  }
  return bytes;
}

export function decodeServer(bytes: Uint8Array): ServerFrame | undefined {
  if (bytes[0] !== KINDS.server + DATA) return decodeJson(KINDS.server, FromServer, bytes);
  const readers = (bytes.length - 1) / 8;
  if (!Number.isInteger(readers) || readers > MAX_FAN_OUT) return undefined;
  const to = new Array<Addressee>(readers);
  for (let index = 0; index < readers; index += 1) {
    to[index] = { assignment: readU32(bytes, 1 + 8 * index), number: readU32(bytes, 5 + 8 * index) };
  }
  return { type: 'data', to };
}

export function encodeToServer(frame: ToServerFrame): Uint8Array {
  return frame.type === 'data'
    ? encodeData(KINDS.toServer, frame.assignment)
    : encodeJson(KINDS.toServer, ToServer, frame);
}

export function decodeToServer(bytes: Uint8Array): ToServerFrame | undefined {
  if (bytes[0] !== KINDS.toServer + DATA) return decodeJson(KINDS.toServer, ToServer, bytes);
  return bytes.length === 5 ? { type: 'data', assignment: readU32(bytes, 1) } : undefined;
}

function encodeData(kind: number, ...numbers: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(1 + 4 * numbers.length);
  bytes[0] = kind + DATA;
  for (let index = 0; index < numbers.length; index += 1) writeU32(bytes, 1 + 4 * index, numbers[index] as number);
  return bytes;
}

function encodeJson<Frame>(kind: number, schema: Schema<Frame>, frame: Frame): Uint8Array {
  return encoder.encode(String.fromCharCode(kind) + JSON.stringify(toRow(schema, frame)));
}

function decodeJson<Frame>(kind: number, schema: Schema<Frame>, bytes: Uint8Array): Frame | undefined {
  const maxBytes = kind === KINDS.toClient ? MAX_JSON_BYTES_TO_CLIENT : MAX_JSON_BYTES;
  if (bytes[0] !== kind || bytes.length > maxBytes) return undefined;
  return attempt(() => fromRow(schema, JSON.parse(decoder.decode(bytes.subarray(1))), 'frame'));
}

/** How many frames a message counts as towards the rate limit (see `throttled`). A large payload counts as several. */
export function countedFrames(payloadBytes: number, frameBytes: number): number {
  return 1 + Math.floor(payloadBytes / frameBytes);
}
