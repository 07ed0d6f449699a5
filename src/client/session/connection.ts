/**
 * The connection to a server: contacts the balancer, which assigns the client to a server, and detects when either is gone. The
 * session decides what is sent.
 */

import type { ClientLimits } from '../../config/client-limits';
import type { Random } from '../../lib/prng';
import type { RefusalReason } from '../../protocol/transport/security';
import type { ConnectionState } from '../../protocol/transport/transport';
import type { ClientRequest } from '../../protocol/wire/client';
import { type Assignment, OLDEST_VERSION, type ToClientFrame, type Token } from '../../protocol/wire/frames';
import type { EffectQueue } from './effects';
import { formatRefusal } from './refusal';
import { Retry } from './retry';

type FrameOf<Type extends ToClientFrame['type']> = Extract<ToClientFrame, { readonly type: Type }>;

/**
 * How a payload's sequence number relates to the highest one received: `next` follows it directly, `gap` skips at least one
 * number, and `late` is a reordered or duplicate payload.
 */
export type PayloadOrder = 'next' | 'gap' | 'late';

/** A longer pause between calls of `tick`, which normally runs at least once a second, means that the process was suspended. */
const SUSPENDED_MS = 2000;

export class Connection {
  private phase: 'connecting' | 'waiting' | 'assigned' = 'connecting';
  private assignment: Assignment = 0;
  /** The ID of the server that serves this client; 0 if there is none. */
  server = 0;
  /** The cluster's name. If the client did not specify one, it is the name that the balancer reported. */
  clusterName: string;
  private hasMajority = true;
  /** The sequence number of the last payload received from the current server. */
  private lastPayload = 0;
  /** When a server last sent something. */
  lastPayloadMs = 0;
  /** When the client first sent something that the balancer has not answered yet; undefined: everything was answered. */
  private unansweredMs: number | undefined;
  /** The server last assigned, which the next `hello` frame reports to the balancer. */
  private previousServer = 0;
  private heardMs = 0;
  /** When this process was last seen running. */
  private awakeMs = 0;
  private pingedMs = 0;
  /** A value from the balancer that the next ping echoes, so that the balancer knows how far this client has read. */
  private token: Token = 0;
  private helloMs = 0;
  /** The socket's last reported state. While it is `down`, a `hello` frame would only wait in the socket's queue. */
  private socket: 'new' | 'up' | 'down' = 'new';
  /** Why the balancer refuses the connection; '' if it does not. */
  refusal = '';
  private readonly helloRetry: Retry;

  /** `endpoint` is the balancer's address as shown in status and error messages, or '' if it is not known. */
  constructor(
    private readonly cluster: string,
    private readonly endpoint: string,
    private readonly limits: ClientLimits,
    random: Random,
    private readonly out: EffectQueue,
    /** Whether the transport itself detects a silent balancer. If so, no pings are sent. */
    private readonly transportHasHeartbeat: boolean,
    /** A request that is sent along with each `hello` frame, to save a round trip. */
    private readonly firstRequest: ClientRequest | undefined,
  ) {
    this.clusterName = cluster;
    this.helloRetry = new Retry(limits.silenceMs, limits.resendMaxMs, random);
  }

  /** Estimates when the balancer was lost: the time of the first unanswered send, or when this process was suspended, or else now. */
  goneSinceMs(nowMs: number): number {
    this.onAwake(nowMs);
    return this.unansweredMs ?? nowMs;
  }

  /** Detects a suspension of this process. If the balancer then turns out to be gone, the outage is dated from the suspension. */
  private onAwake(nowMs: number): void {
    if (!this.transportHasHeartbeat && nowMs - this.awakeMs > SUSPENDED_MS) this.unansweredMs ??= this.awakeMs;
    this.awakeMs = nowMs;
  }

  isCurrent(assignment: Assignment): boolean {
    return this.phase === 'assigned' && assignment === this.assignment;
  }

  /** Records the arrival of a payload from the server, and classifies it by its number. */
  onPayload(number: number, nowMs: number): PayloadOrder {
    this.lastPayloadMs = nowMs;
    const ahead = (number - this.lastPayload) | 0;
    if (ahead <= 0) return 'late';
    this.lastPayload = number;
    return ahead === 1 ? 'next' : 'gap';
  }

  start(nowMs: number): void {
    this.awakeMs = nowMs;
    this.out.emitStatus('connecting', 0, 'looking for the cluster');
    this.hello(nowMs);
  }

  /**
   * Restarts the timer that detects a dead balancer. It is called for each frame, and also while the client has paused
   * reading, because no frames can arrive then.
   */
  onHeard(nowMs: number): void {
    this.heardMs = nowMs;
    this.awakeMs = nowMs;
    this.unansweredMs = undefined;
  }

  /** Stores the token that the next ping echoes to show how far this client has read. Pings at once for a `check` frame. */
  onToken({ type, token }: FrameOf<'pong' | 'check'>, nowMs: number): void {
    this.token = token;
    if (type === 'check') this.ping(nowMs);
  }

  /** Handles the balancer's assignment of a server. Returns false if the frame only repeats the current assignment. */
  onAssigned({ assignment, server, reason, cluster }: FrameOf<'assigned'>): boolean {
    if (this.isCurrent(assignment)) return false;
    if (this.cluster === '') this.clusterName = cluster;
    if (reason === 'lagged' && server === this.previousServer)
      this.out.emitStatus('rerouted', server, 'this client fell behind and is catching up');
    this.setServer(server);
    this.phase = 'assigned';
    this.assignment = assignment;
    this.lastPayload = 0;
    this.helloRetry.disarm();
    return true;
  }

  /** Records the current server, and reports a change. `server` is 0 if the client's gateway has no server yet. */
  setServer(server: number): void {
    if (server && this.previousServer && server !== this.previousServer)
      this.out.emitStatus('rerouted', server, `was on server ${this.previousServer}, now on server ${server}`);
    this.server = server;
    this.previousServer = server || this.previousServer;
  }

  /** Records the server's report of whether a majority of the servers follows a leader. */
  onMajority(hasMajority: boolean, reason: string): void {
    this.hasMajority = hasMajority;
    if (!hasMajority) this.out.emitStatus('no-majority', this.server, reason);
  }

  /** Emits the status `online` once the client has caught up, unless the cluster has no majority. */
  emitOnline(): void {
    if (this.hasMajority) this.out.emitStatus('online', this.server, `served by server ${this.server}`);
  }

  /** Reports that the server is rate-limiting this client's posts. */
  emitSlowed(perSecond: number): void {
    const reason = `each client may post ${perSecond} messages a second; yours are waiting`;
    if (this.hasMajority) this.out.emitStatus('slowed', this.server, reason);
  }

  /** Handles the balancer's notice that no server is available for this client yet. */
  onWait({ reason, connected, needed }: FrameOf<'wait'>): void {
    this.unassign('waiting');
    this.helloRetry.disarm();
    if (reason === 'starting') {
      const more = connected < needed ? '' : '; they are starting';
      this.out.emitStatus('waiting', 0, `${connected} of ${needed} servers connected${more}`, connected);
      return;
    }
    // Derive the cluster size, 2f + 1, from the majority that is needed, f + 1.
    const missing = connected < needed ? `${needed} needed` : 'no leader yet';
    const count = `${connected} of ${2 * needed - 1} servers connected, ${missing}`;
    if (reason === 'no-majority') this.out.emitStatus('no-majority', 0, `${count}; what you post waits`, connected);
    else this.out.emitStatus('waiting', 0, `no server can take clients yet (${count})`, connected);
  }

  /** Asks for a server again, because the balancer has forgotten this client. @returns false if that is already under way */
  onUnknown(nowMs: number): boolean {
    // The client is already asking for a server, so this `unknown` frame answers something that it sent before.
    if (this.phase === 'connecting') return false;
    this.unassign('connecting');
    this.hello(nowMs);
    return true;
  }

  /**
   * Called when the socket connects or disconnects.
   * @param refused why the balancer refused the connection
   * @returns whether the client has lost its server
   */
  onSocket(state: ConnectionState, nowMs: number, refused?: RefusalReason): boolean {
    const before = this.socket;
    this.socket = state;
    if (state === 'up') {
      this.refusal = '';
      // The balancer forgets disconnected clients, so resend `hello` on a reconnect. On the first connect it is already queued.
      if (before === 'down' && this.phase === 'connecting') this.hello(nowMs);
      return false;
    }
    this.unassign('connecting');
    this.helloRetry.arm(nowMs);
    const refusal = refused && { address: this.endpoint || 'the balancer', bound: false, why: refused };
    this.refusal = refusal ? formatRefusal(refusal, 'this client') : '';
    this.out.emitStatus('connecting', 0, this.refusal || 'the connection to the balancer is lost');
    return true;
  }

  /** Milliseconds until `tick` next has work to do, while the client is assigned to a server. */
  idleMs(nowMs: number): number {
    if (this.transportHasHeartbeat) return Number.POSITIVE_INFINITY;
    const dueMs = Math.min(this.pingedMs + this.limits.pingMs, this.heardMs + this.limits.silenceMs);
    return Math.min(Math.ceil(dueMs - nowMs), SUSPENDED_MS / 2);
  }

  /** Sends pings and retries the hello when they are due. @returns whether the client has lost its server */
  tick(nowMs: number): boolean {
    this.onAwake(nowMs);
    if (this.phase === 'connecting') {
      if (this.helloRetry.due(nowMs)) this.onNoAnswer(nowMs);
      return false;
    }
    if (this.transportHasHeartbeat) return false;
    if (nowMs - this.heardMs >= this.limits.silenceMs) {
      this.unassign('connecting');
      this.emitNoAnswer();
      this.hello(nowMs);
      return true;
    }
    if (nowMs - this.pingedMs >= this.limits.pingMs) this.ping(nowMs);
    return false;
  }

  /** Sends a request to the server. Without a server the request is dropped: the caller repeats it when there is one. */
  request(request: ClientRequest | Promise<ClientRequest>, nowMs: number): void {
    if (this.phase !== 'assigned') return;
    this.unansweredMs ??= nowMs;
    this.out.send({ type: 'data', assignment: this.assignment }, request);
  }

  private ping(nowMs: number): void {
    this.pingedMs = nowMs;
    this.unansweredMs ??= nowMs;
    this.out.send({ type: 'ping', assignment: this.assignment, token: this.token });
  }

  bye(): void {
    this.out.send({ type: 'bye', assignment: this.assignment });
  }

  /** Retries the hello, but not while the socket is down: the socket would queue the retries and send them all at once. */
  private onNoAnswer(nowMs: number): void {
    this.emitNoAnswer();
    // The reported socket state may be stale, so after `resendMaxMs` the `hello` frame is resent even if the socket seems down.
    if (this.socket === 'up' || nowMs - this.helloMs >= this.limits.resendMaxMs) this.sendHello(nowMs);
  }

  private emitNoAnswer(): void {
    const { endpoint } = this;
    const text = endpoint === '' ? 'the balancer does not answer' : `nothing answers at ${endpoint}`;
    this.out.emitStatus('connecting', 0, `${text}: is the cluster running?`);
  }

  private hello(nowMs: number): void {
    this.helloRetry.arm(nowMs);
    this.sendHello(nowMs);
  }

  private sendHello(nowMs: number): void {
    this.helloMs = nowMs;
    this.pingedMs = nowMs;
    this.out.send(
      { type: 'hello', version: OLDEST_VERSION, cluster: this.cluster, previous: this.previousServer },
      this.firstRequest,
    );
  }

  private unassign(phase: 'connecting' | 'waiting'): void {
    this.phase = phase;
    this.assignment = 0;
    this.server = 0;
  }
}
