/**
 * The connection to a server: finds the balancer, which attaches the client to a server, and notices when either is gone. The
 * session decides what is sent.
 */
import type { Random } from '../../lib/prng';
import type { RefusalReason } from '../../protocol/transport/security';
import type { LinkState } from '../../protocol/transport/transport';
import type { ClientRequest } from '../../protocol/wire/client';
import { type Attachment, OLDEST_VERSION, type ToClientFrame, type Token } from '../../protocol/wire/frames';
import { refusalInWords } from '../text/refusal';
import type { EffectQueue } from './effects';
import type { ClientLimits } from './limits';
import { Retry } from './retry';

type FrameOf<Type extends ToClientFrame['type']> = Extract<ToClientFrame, { readonly type: Type }>;

/** The balancer's frames that the session handles itself. */
type SessionFrame = Exclude<ToClientFrame, FrameOf<'pong' | 'check' | 'info'>>;

/**
 * Whether a payload came in order: `next` directly after the one before it, `gap` after at least one was lost, `late` after a
 * later one or a second time.
 */
export type PayloadOrder = 'next' | 'gap' | 'late';

/** `tick` is called at least once a second. A process in which nothing ran for this long was suspended. */
const STOPPED_MS = 2000;

export class Link {
  private phase: 'connecting' | 'waiting' | 'attached' = 'connecting';
  private attachment: Attachment = 0;
  private serverId = 0;
  private name: string;
  private hasMajority = true;
  /** The number of the last payload on this attachment, and when it came. */
  private lastPayload = 0;
  private payloadMs = 0;
  /** When the client first sent something that the balancer has not answered yet; undefined: everything was answered. */
  private unansweredMs: number | undefined;
  /** The last server. The next hello names it. */
  private previous = 0;
  private heardMs = 0;
  /** When this process was last seen running. */
  private awakeMs = 0;
  private pingedMs = 0;
  /** The last token received. The next ping returns it, to show how much this client has read. */
  private token: Token = 0;
  private helloMs = 0;
  /** The state that the socket's monitor reports. While it is `down`, a hello would only wait in the socket's queue. */
  private socket: 'new' | 'up' | 'down' = 'new';
  private refusalText = '';
  private readonly helloAgain: Retry;

  /** @param endpoint the balancer's address for messages; '' if it is not known */
  constructor(
    private readonly cluster: string,
    private readonly endpoint: string,
    private readonly limits: ClientLimits,
    random: Random,
    private readonly out: EffectQueue,
    /** Whether the connection itself notices a silent balancer. Then there are no pings. */
    private readonly transportHasHeartbeat = false,
  ) {
    this.name = cluster;
    this.helloAgain = new Retry(limits.silenceMs, limits.resendMostMs, random);
  }

  /** The server that serves this client; 0: none. */
  get server(): number {
    return this.serverId;
  }

  /** The cluster's name, even if the client did not ask for a certain one. */
  get clusterName(): string {
    return this.name;
  }

  /** Why the balancer refuses the connection; '' if it does not. */
  get refusal(): string {
    return this.refusalText;
  }

  /** Milliseconds until the next attempt to reach the balancer; undefined if none is due. */
  nextTryMs(nowMs: number): number | undefined {
    return this.phase === 'connecting' ? this.helloAgain.leftMs(nowMs) : undefined;
  }

  /** When a server last sent something. */
  get lastPayloadMs(): number {
    return this.payloadMs;
  }

  /**
   * When the balancer went away, as far as this client can tell: when it first left something unanswered, or when this process
   * was suspended, or else now.
   */
  goneSinceMs(nowMs: number): number {
    this.onAwake(nowMs);
    return this.unansweredMs ?? nowMs;
  }

  /** The balancer may have gone while this process was suspended, so it counts as silent since then. */
  private onAwake(nowMs: number): void {
    if (!this.transportHasHeartbeat && nowMs - this.awakeMs > STOPPED_MS) this.unansweredMs ??= this.awakeMs;
    this.awakeMs = nowMs;
  }

  isOf(attachment: Attachment): boolean {
    return this.phase === 'attached' && attachment === this.attachment;
  }

  /** A payload with this number has arrived from the server. */
  onPayload(number: number, nowMs: number): PayloadOrder {
    this.payloadMs = nowMs;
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

  /** The balancer is there: it has sent something, or its silence means nothing. */
  onHeard(nowMs: number): void {
    this.heardMs = nowMs;
    this.awakeMs = nowMs;
    this.unansweredMs = undefined;
  }

  /** @returns the frame, unless it is only about the connection and was handled here */
  onFrame(frame: ToClientFrame, nowMs: number): SessionFrame | undefined {
    this.onHeard(nowMs);
    switch (frame.type) {
      case 'pong':
        this.token = frame.token;
        return undefined;
      case 'check':
        this.token = frame.token;
        this.ping(nowMs);
        return undefined;
      case 'info':
        return undefined;
      default:
        return frame;
    }
  }

  /** @returns whether the attachment is new */
  onAttached({ attachment, server, reason, cluster }: FrameOf<'attached'>): boolean {
    if (this.isOf(attachment)) return false;
    if (this.cluster === '') this.name = cluster;
    if (this.previous !== 0 && server !== this.previous) {
      this.out.emitStatus('rerouted', server, `was on server ${this.previous}, now on server ${server}`);
    } else if (reason === 'lagged') {
      this.out.emitStatus('rerouted', server, 'this client did not read fast enough; it reads what it missed');
    }
    this.phase = 'attached';
    this.attachment = attachment;
    this.lastPayload = 0;
    this.serverId = server;
    this.previous = server;
    this.helloAgain.disarm();
    return true;
  }

  /** The server says whether a majority of the servers follows a leader. */
  onMajority(hasMajority: boolean, reason: string): void {
    this.hasMajority = hasMajority;
    if (!hasMajority) this.out.emitStatus('no-majority', this.serverId, reason);
  }

  /** Reports that the client has caught up. Without a majority of the servers it is not online all the same. */
  emitOnline(): void {
    if (this.hasMajority) this.out.emitStatus('online', this.serverId, `served by server ${this.serverId}`);
  }

  /** Reports that the server does not accept the proof of the person's key. */
  emitRefused(reason: string): void {
    this.out.emitStatus('waiting', this.serverId, reason);
  }

  /** Reports that the server accepts posts more slowly than they come. */
  emitSlowed(perSecond: number): void {
    const reason = `each client may post ${perSecond} messages a second; yours are waiting`;
    if (this.hasMajority) this.out.emitStatus('slowed', this.serverId, reason);
  }

  /** There is no server for this client now. */
  onWait({ reason, connected, needed }: FrameOf<'wait'>): void {
    this.detach('waiting');
    this.helloAgain.disarm();
    if (reason === 'starting') {
      const more = connected < needed ? '' : '; they are starting';
      this.out.emitStatus('waiting', 0, `${connected} of ${needed} servers connected${more}`, connected);
      return;
    }
    // Of 2f + 1 servers, f + 1 are needed.
    const missing = connected < needed ? `${needed} needed` : 'no leader yet';
    const count = `${connected} of ${2 * needed - 1} servers connected, ${missing}`;
    if (reason === 'no-majority') this.out.emitStatus('no-majority', 0, `${count}; what you post waits`, connected);
    else this.out.emitStatus('waiting', 0, `no server can take clients yet (${count})`, connected);
  }

  /** The balancer does not know this client's attachment. @returns whether there was one */
  onUnknown(nowMs: number): boolean {
    // A hello is on its way, so this frame answers an older message.
    if (this.phase === 'connecting') return false;
    this.detach('connecting');
    this.hello(nowMs);
    return true;
  }

  /**
   * The socket's connection has opened or closed.
   * @param refused why the balancer refused it
   * @returns whether the attachment is lost
   */
  onSocket(state: LinkState, nowMs: number, refused?: RefusalReason): boolean {
    const before = this.socket;
    this.socket = state;
    if (state === 'up') {
      this.refusalText = '';
      // The first hello waits in the socket until it connects. After a break, the balancer no longer knows the client.
      if (before === 'down' && this.phase === 'connecting') this.hello(nowMs);
      return false;
    }
    this.detach('connecting');
    this.helloAgain.arm(nowMs);
    const refusal = refused && { address: this.endpoint || 'the balancer', bound: false, why: refused };
    this.refusalText = refusal ? refusalInWords(refusal, 'this client') : '';
    this.out.emitStatus('connecting', 0, this.refusalText || 'the connection to the balancer is lost');
    return true;
  }

  /** How long `tick` has nothing to do while the client is attached, milliseconds. */
  restMs(nowMs: number): number {
    if (this.transportHasHeartbeat) return Number.POSITIVE_INFINITY;
    const dueMs = Math.min(this.pingedMs + this.limits.pingMs, this.heardMs + this.limits.silenceMs);
    return Math.min(Math.ceil(dueMs - nowMs), STOPPED_MS / 2);
  }

  /** @returns whether the attachment is lost */
  tick(nowMs: number): boolean {
    this.onAwake(nowMs);
    if (this.phase === 'connecting') {
      if (this.helloAgain.due(nowMs)) this.onNoAnswer(nowMs);
      return false;
    }
    if (this.transportHasHeartbeat) return false;
    if (nowMs - this.heardMs >= this.limits.silenceMs) {
      this.detach('connecting');
      this.emitNoAnswer();
      this.hello(nowMs);
      return true;
    }
    if (nowMs - this.pingedMs >= this.limits.pingMs) this.ping(nowMs);
    return false;
  }

  /** Sends a request to the server. Without a server the request is dropped: the caller repeats it when there is one. */
  request(request: ClientRequest | Promise<ClientRequest>, nowMs: number): void {
    if (this.phase !== 'attached') return;
    this.unansweredMs ??= nowMs;
    this.out.send({ type: 'data', attachment: this.attachment }, request);
  }

  private ping(nowMs: number): void {
    this.pingedMs = nowMs;
    this.unansweredMs ??= nowMs;
    this.out.send({ type: 'ping', attachment: this.attachment, token: this.token });
  }

  bye(): void {
    this.out.send({ type: 'bye', attachment: this.attachment });
  }

  /** Repeats the hello, but not while the socket is down: it would queue all of them and send them at once. */
  private onNoAnswer(nowMs: number): void {
    this.emitNoAnswer();
    // The socket's monitor may be wrong, so after a while the hello is repeated anyway.
    if (this.socket === 'up' || nowMs - this.helloMs >= this.limits.resendMostMs) this.sayHello(nowMs);
  }

  private emitNoAnswer(): void {
    const { endpoint } = this;
    const words = endpoint === '' ? 'the balancer does not answer' : `nothing answers at ${endpoint}`;
    this.out.emitStatus('connecting', 0, `${words}: is the cluster running?`);
  }

  private hello(nowMs: number): void {
    this.helloAgain.arm(nowMs);
    this.sayHello(nowMs);
  }

  private sayHello(nowMs: number): void {
    this.helloMs = nowMs;
    this.pingedMs = nowMs;
    this.out.send({ type: 'hello', version: OLDEST_VERSION, cluster: this.cluster, previous: this.previous });
  }

  private detach(phase: 'connecting' | 'waiting'): void {
    this.phase = phase;
    this.attachment = 0;
    this.serverId = 0;
  }
}
