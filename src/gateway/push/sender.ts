/**
 * Sends pushes (ADR 46). Every gateway with the gateways' secret has one of these. One of them is the sender, and the others wait until it is
 * gone. All that has to outlive it is in the log: it only knows which pushes are under way.
 *
 *   ask ──▶ add the new calls to the log ──▶ ask ──▶ deliver ──▶ tell the log what became of it ──▶ ask …
 */

import type { CommandOf } from '../../chat/commands';
import { ChatSession, type SessionHooks } from '../../client/session/chat-session';
import type { Client } from '../../client/session/client';
import type { ErrorEvent } from '../../client/session/events';
import type { Answer } from '../../client/session/queries';
import type { Logger } from '../../lib/log';
import { Alarm, type Cancel, type Machine, settledWithin } from '../../lib/machine';
import { Throttle } from '../../lib/rate';
import { type DuePush, type PushesAnswer, packBusy } from '../../protocol/wire/pushes';

/** What a device gets. */
export interface PushMessage {
  /** '': there is nothing to tell it. */
  readonly payload: string;
  /** The positions of the calls that it ends. */
  readonly ended: readonly number[];
}

/** `refused`: the service will never take this push. `gone`: nor any other one for this subscription. `why`: for the log. */
export type Delivery = { readonly result: 'taken' | 'failed' | 'refused' | 'gone'; readonly why: string };

/** @param topic a push that still waits at the service is replaced by a later one with the same topic */
export type Deliver = (to: DuePush, payload: string, topic: number) => Promise<Delivery>;

export interface SenderOptions {
  readonly connect: (hooks: SessionHooks & { readonly onPushesDue: () => void }) => Client;
  /** The public key with which it connects. */
  readonly doorKey: string;
  /** The public key with which `deliver` signs. */
  readonly vapid: string;
  readonly write: (push: DuePush) => PushMessage;
  readonly deliver: Deliver;
  readonly machine: Pick<Machine, 'clock' | 'timers'>;
  readonly log: Logger;
}

/** The least time between two questions. So a busy chat is looked at in batches. */
const PAUSE_MS = 50;
/** After so many events without a call, the position goes into the log all the same. */
const UNSAVED_EVENTS = 2000;
/** The first pause after the chat has refused the gateway, and how often it doubles. A new leader may not have told the log the key yet. */
const REFUSED_MS = 500;
const TRIES = 7;
/** After these the gateway gives up in the end, as each try takes a round. Others pass, such as a cluster that is full. */
const WRONG_KEY: readonly string[] = ['not-invited', 'not-allowed'];
const ERROR_MS = 5000;
const GOODBYE_MS = 1000;
/** The least time between two warnings about push services. */
const WARN_MS = 60_000;

export class PushSender {
  /** False if the chat is known to have no subscription. */
  isInUse = true;
  private link: { readonly session: ChatSession; readonly client: Client } | undefined;
  private readonly alarm: Alarm;
  private readonly underWay = new Map<number, number>();
  /** The calls of the lines up to here were added. */
  private after = 0;
  private isAsking = false;
  /** Whether the answer may have changed since the last question. */
  private isStale = false;
  private isSending = false;
  private refusals = 0;
  private cancelRetry: Cancel = () => {};
  private stopAsking: Cancel = () => {};
  private askedMs = Number.NEGATIVE_INFINITY;
  private readonly warnings = new Throttle(WARN_MS);

  constructor(private readonly options: SenderOptions) {
    this.alarm = new Alarm(options.machine, () => void this.step());
    this.open();
  }

  get vapid(): string {
    return this.options.vapid;
  }

  /** Lets another gateway take over at once. */
  async close(): Promise<void> {
    const { link } = this;
    this.link = undefined;
    this.alarm.clear();
    this.cancelRetry();
    this.stopAsking();
    if (link) await settledWithin(GOODBYE_MS, link.session.close(), this.options.machine);
    link?.session.drop();
  }

  private open(): void {
    const onPushesDue = () => this.askSoon();
    let client!: Client;
    const connect = (hooks: SessionHooks) => {
      client = this.options.connect({ ...hooks, onPushesDue });
      return client;
    };
    const session: ChatSession = new ChatSession(connect, {
      onEvent: ({ type }) => {
        if (this.link?.session !== session) return;
        if (type === 'ended') this.onRefused(session.problem.code);
        if (type !== 'welcome') return;
        // It may be another log.
        this.after = 0;
        this.askSoon();
      },
    });
    this.link = { session, client };
  }

  private onRefused(code: string): void {
    const { machine, log, doorKey } = this.options;
    void this.close();
    this.refusals = Math.min(TRIES, this.refusals + 1);
    if (this.refusals < TRIES || !WRONG_KEY.includes(code)) {
      this.cancelRetry = machine.timers.after(REFUSED_MS * 2 ** this.refusals, () => this.open());
      return;
    }
    const remedy = `give it the irc.secret of the cluster, or set people.doorKey to ${doorKey}, and start it again`;
    log.warn(`sends no pushes: ${remedy}`);
  }

  private askSoon(afterMs = 0): void {
    this.isStale ||= afterMs === 0;
    const pauseMs = this.askedMs + PAUSE_MS - this.options.machine.clock.monotonicMs();
    if (this.link && !this.isAsking) this.alarm.within(Math.max(afterMs, pauseMs));
  }

  private async step(): Promise<void> {
    const { link, after } = this;
    if (!link) return;
    [this.isAsking, this.isStale] = [true, false];
    this.askedMs = this.options.machine.clock.monotonicMs();
    const question = { type: 'pushes', after, busy: packBusy(this.underWay) } as const;
    const answered = new Promise<Answer | ErrorEvent | undefined>((resolve) => {
      this.stopAsking = () => resolve(undefined);
      link.client.askQuietly(question, resolve);
    });
    const answer = await answered;
    let againMs: number | undefined = ERROR_MS;
    if (answer?.type === 'pushes') againMs = await this.onAnswer(link.session, answer);
    this.isAsking = false;
    if (answer?.type === 'error' && answer.code === 'not-allowed') this.onRefused(answer.code);
    else if (this.isStale) this.askSoon();
    else if (againMs !== undefined) this.askSoon(againMs);
  }

  /** @returns when to ask again */
  private async onAnswer(session: ChatSession, answer: PushesAnswer): Promise<number | undefined> {
    const { sender, calls, through, saved, pushes } = answer;
    const { vapid, log } = this.options;
    this.refusals = 0;
    this.isInUse = answer.isInUse;
    if (sender === 'you' && !this.isSending) log.info('sends the pushes of the cluster');
    this.isSending = sender === 'you';
    if (sender === 'another') return undefined;
    if (sender === 'nobody') return session.post({ type: 'send-pushes', vapid, position: 0 }).then(() => 0);
    for (const push of pushes) void this.push(session, push);
    const posts = calls.map((call) => session.post({ type: 'add-call', ...call }));
    // The position must not pass a call that was refused, as when another gateway was the sender for a moment.
    if ((await Promise.all(posts)).some(({ type }) => type !== 'ack')) return 0;
    this.after = through;
    if (calls.length > 0 || (answer.isInUse && through - saved >= UNSAVED_EVENTS))
      void session.post({ type: 'send-pushes', vapid, position: through });
    return answer.againMs;
  }

  private async push(session: ChatSession, push: DuePush): Promise<void> {
    const { subscription, message } = push;
    this.underWay.set(subscription, push.person);
    const { payload, ended } = this.options.write(push);
    const position = message[0]?.position ?? 0;
    const { result } =
      payload === '' ? { result: 'taken' } : await this.deliver(push, payload, position || Math.max(...ended));
    const outcome: Omit<CommandOf<'pushed'>, 'type' | 'subscription'> = result === 'failed' || result === 'gone'
      ? { result, shown: 0, ended: [] }
      : result === 'taken'
        ? { result: 'done', shown: position, ended }
        : { result: 'done', shown: 0, ended: position > 0 ? [position] : ended };
    await session.post({ type: 'pushed', subscription, ...outcome });
    this.underWay.delete(subscription);
    this.askSoon();
  }

  private async deliver(push: DuePush, payload: string, topic: number): Promise<Delivery> {
    const { deliver, machine, log } = this.options;
    const delivery = await deliver(push, payload, topic).catch(
      (error): Delivery => ({ result: 'failed', why: String(error) }),
    );
    if (delivery.why !== '' && this.warnings.pass(machine.clock.monotonicMs()) !== undefined)
      log.warn(`a push for ${push.nick} was not delivered: ${delivery.why}`);
    return delivery;
  }
}
