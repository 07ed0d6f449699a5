/**
 * Sends push notifications (ADR 46). Every gateway with the shared gateway secret runs a `PushSender`. One is active, and the
 * others stand by. All durable state is in the log; the sender itself only tracks the pushes in flight.
 *
 *   poll ──▶ add the new notifications to the log ──▶ poll ──▶ deliver ──▶ record the result in the log ──▶ poll …
 */

import { storedDetails } from '../../chat/values/notified';
import { ChatSession, type SessionHooks } from '../../client/session/chat-session';
import type { Client } from '../../client/session/client';
import type { ErrorEvent } from '../../client/session/events';
import type { QueryReply } from '../../client/session/queries';
import type { Logger } from '../../lib/log';
import { type Cancel, type Machine, settledWithin, Timer } from '../../lib/machine';
import { Throttle } from '../../lib/rate';
import { type DuePush, type MailsAnswer, type PushesAnswer, packBusy } from '../../protocol/wire/pushes';
import { Mailer, type MailerOptions } from './mailer';

/** The content of one push to a device. */
export interface PushMessage {
  /** The push payload; '' if nothing needs to be sent. */
  readonly payload: string;
  /** The log positions of the notifications that this push dismisses. */
  readonly ended: readonly number[];
}

/** The result of a push. `refused`: do not retry it. `gone`: the device's subscription has ended for good. `why`: text for the log. */
export type Delivery = { readonly result: 'taken' | 'failed' | 'refused' | 'gone'; readonly why: string };

/**
 * Sends one push.
 * @param topic if the push service still holds an undelivered push with this topic, the new one replaces it
 */
export type Deliver = (to: DuePush, payload: string, topic: number) => Promise<Delivery>;

export interface SenderOptions {
  readonly connect: (hooks: SessionHooks & { readonly onPushesDue: () => void }) => Client;
  /** The public key with which `deliver` signs. */
  readonly vapid: string;
  readonly write: (push: DuePush) => PushMessage;
  readonly deliver: Deliver;
  /** Set if this gateway has a mail server. */
  readonly mail?: MailerOptions | undefined;
  readonly machine: Pick<Machine, 'clock' | 'timers'>;
  readonly log: Logger;
}

/** The minimum interval between polls, so that the events of a busy chat are handled in batches. */
const MIN_POLL_INTERVAL_MS = 50;
/** After this many events that notify nobody, the gateway saves its log position, so that a gateway taking over need not rescan them. */
const UNSAVED_EVENTS = 2000;
const ERROR_RETRY_MS = 5000;
const CLOSE_TIMEOUT_MS = 1000;
/** The minimum interval between warnings about push services. */
const WARN_MS = 60_000;

export class PushSender {
  /** Whether any device may have subscribed to push notifications. True until the first poll says otherwise. */
  isInUse = true;
  private connection: { readonly session: ChatSession; readonly client: Client } | undefined;
  private mailer: Mailer | undefined;
  private readonly timer: Timer;
  private readonly inFlight = new Map<number, number>();
  /** The log position up to which chat events have been checked for notifications to send. */
  private after = 0;
  private isQuerying = false;
  /** Whether another poll is needed, because something changed after the last poll was sent. */
  private isStale = false;
  private isSending = false;
  private cancelRetry: Cancel = () => {};
  private cancelQuery: Cancel = () => {};
  private sentMs = Number.NEGATIVE_INFINITY;
  private readonly warnings = new Throttle(WARN_MS);

  constructor(private readonly options: SenderOptions) {
    this.timer = new Timer(options.machine, () => void this.poll());
    this.open();
  }

  get vapid(): string {
    return this.options.vapid;
  }

  /** Closes the session, so that another gateway can take over as the sender at once. */
  async close(): Promise<void> {
    const { connection } = this;
    this.connection = undefined;
    this.mailer?.close();
    this.timer.clear();
    this.cancelRetry();
    this.cancelQuery();
    if (connection) await settledWithin(CLOSE_TIMEOUT_MS, connection.session.close(), this.options.machine);
    connection?.session.drop();
  }

  private open(): void {
    const onPushesDue = () => this.querySoon();
    let client!: Client;
    const connect = (hooks: SessionHooks) => {
      client = this.options.connect({ ...hooks, onPushesDue });
      return client;
    };
    const session: ChatSession = new ChatSession(connect, {
      onEvent: ({ type }) => {
        if (this.connection?.session !== session) return;
        if (type === 'ended') this.onRefused();
        if (type === 'outage') this.querySoon();
        if (type !== 'welcome') return;
        // Forget the saved log position, because the cluster may have been restored from a backup since the last session.
        this.after = 0;
        this.querySoon();
      },
    });
    this.connection = { session, client };
    const { mail, machine, log } = this.options;
    this.mailer = mail && new Mailer({ ...mail, machine, log }, onPushesDue);
  }

  private onRefused(): void {
    void this.close();
    this.cancelRetry = this.options.machine.timers.after(ERROR_RETRY_MS, () => this.open());
  }

  private querySoon(afterMs = 0): void {
    this.isStale ||= afterMs === 0;
    const pauseMs = this.sentMs + MIN_POLL_INTERVAL_MS - this.options.machine.clock.monotonicMs();
    if (this.connection && !this.isQuerying) this.timer.within(Math.max(afterMs, pauseMs));
  }

  private async poll(): Promise<void> {
    const { connection, after, mailer } = this;
    if (!connection) return;
    this.isQuerying = true;
    this.isStale = false;
    this.sentMs = this.options.machine.clock.monotonicMs();
    const pushes = { type: 'pushes', after, busy: packBusy(this.inFlight) } as const;
    const query = mailer ? ({ ...pushes, type: 'mails', mailing: [...mailer.busy] } as const) : pushes;
    const answer = await new Promise<QueryReply | ErrorEvent | undefined>((resolve) => {
      this.cancelQuery = () => resolve(undefined);
      connection.client.queryQuietly(query, resolve);
    });
    let againMs: number | undefined = ERROR_RETRY_MS;
    if (answer?.type === 'mails') mailer?.onAnswer(connection.session, answer);
    if (answer?.type === 'pushes' || answer?.type === 'mails')
      againMs = await this.onAnswer(connection.session, answer);
    this.isQuerying = false;
    if (answer?.type === 'error' && answer.code === 'not-allowed') this.onRefused();
    else if (this.isStale) this.querySoon();
    else if (againMs !== undefined) this.querySoon(againMs);
  }

  /** Handles the answer to a poll. @returns milliseconds until the next poll; undefined to poll only when `onPushesDue` is called */
  private async onAnswer(session: ChatSession, answer: PushesAnswer | MailsAnswer): Promise<number | undefined> {
    const { sender, notifications, through, saved, pushes } = answer;
    const { vapid, log } = this.options;
    this.isInUse = answer.isInUse;
    if (sender === 'you' && !this.isSending) log.info('this gateway now sends the pushes of the cluster');
    this.isSending = sender === 'you';
    if (sender === 'another') return undefined;
    if (sender === 'nobody') return session.post({ type: 'send-pushes', vapid, position: 0 }).then(() => 0);
    for (const push of pushes) void this.push(session, push);
    const posts = notifications.map((notification) => session.post({ type: 'add-notification', ...notification }));
    // If a notification was not committed, as when another gateway briefly took over, poll again from the same log position.
    if ((await Promise.all(posts)).some(({ type }) => type !== 'ack')) return 0;
    this.after = through;
    if (notifications.length > 0 || (answer.isInUse && through - saved >= UNSAVED_EVENTS))
      void session.post({ type: 'send-pushes', vapid, position: through });
    return answer.againMs;
  }

  private async push(session: ChatSession, push: DuePush): Promise<void> {
    const { subscription, message } = push;
    this.inFlight.set(subscription, push.person);
    const { payload, ended } = this.options.write(push);
    const position = message[0]?.position ?? 0;
    const topic = position || Math.max(...ended);
    const result = payload === '' ? 'taken' : await this.deliver(push, payload, topic);
    const report = { subscription, ...outcomeOf(result, position, ended) };
    const urgentRun = message.find((run) => storedDetails(run).urgent);
    await session.post(
      urgentRun ? { type: 'pushed-call', ...report, time: urgentRun.time } : { type: 'pushed', ...report },
    );
    this.inFlight.delete(subscription);
    this.querySoon();
  }

  private async deliver(push: DuePush, payload: string, topic: number): Promise<Delivery['result']> {
    const { deliver, machine, log } = this.options;
    const delivery = await deliver(push, payload, topic).catch(
      (error): Delivery => ({ result: 'failed', why: String(error) }),
    );
    if (delivery.why !== '' && this.warnings.pass(machine.clock.monotonicMs()) !== undefined)
      log.warn(`a push notification for ${push.nick} was not delivered: ${delivery.why}`);
    return delivery.result;
  }
}

/** The delivery result to record in the log. A push that was rejected for good is recorded as done, to prevent retries. */
function outcomeOf(result: Delivery['result'], position: number, ended: readonly number[]) {
  if (result === 'taken') return { result: 'done', shown: position, ended } as const;
  if (result === 'refused')
    return { result: 'done', shown: 0, ended: position > 0 ? [position, ...ended] : ended } as const;
  return { result, shown: 0, ended: [] };
}
