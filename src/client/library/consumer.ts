/**
 * A durable consumer: delivers the events after its stored log position (ADR 44). One `advance` command does a compare-and-swap
 * on that position and posts the program's answers to the handled events, atomically. This alone ensures that no answer is lost
 * or duplicated, despite concurrent instances, crashes and retries. The rest of this file only avoids wasted work.
 */

import { ANSWERS, type AnswerCommand, type Command } from '../../chat/api/commands';
import { type Machine, settledWithin, Timer } from '../../lib/machine';
import type { AckEvent, ErrorEvent } from '../session/events';
import { withRoomId } from '../session/posts';
import { refusalOf } from '../session/sendable';
import { badOption, commandOf, messageCommandOf } from './arguments';
import type { Answers, Chat, ChatEvent, ConsumeOptions } from './chat';
import { errorOf, SynodError } from './error';
import { EventQueue } from './event-queue';

/** Max delay before the consumer's position is committed, if the program posts nothing in response to the events. */
const LAZY_MS = 500;
/** The consumer's position is committed at once when this many handled events are uncommitted. */
const MAX_UNCOMMITTED = 1000;
/** How often a standby instance of a consumer polls the stored position, to check that the active instance makes progress. */
const POLL_MS = 500;
/** A standby instance takes over after this many consecutive polls in which the stored position has not advanced. */
const STALLED_POLLS = 4;

/** The operations of the chat connection that a consumer uses. */
export interface ConsumerSource extends Pick<Chat, 'send' | 'query'> {
  readonly machine: Machine;
  readonly textBytes: number;
  post(command: Command): Promise<AckEvent | ErrorEvent>;
  /** Starts filling the queue with the events after a position. @returns a function that stops reading */
  read(after: number, queue: EventQueue): () => void;
  /** Resolves when the server that handles the program's queries and commands has applied the log up to `position`. */
  untilApplied(position: number): Promise<void>;
}

export class Consumer {
  private readonly queue = new EventQueue();
  private readonly lazyCommit: Timer;
  /** The consumer's position, assuming that every `advance` sent so far is accepted. */
  private position = 0;
  /** The position of the last event whose handler has ended. */
  private handled = 0;
  /** Events given to the loop but not known to be committed. They are requeued if another instance takes over. */
  private uncommitted: ChatEvent[] = [];
  private isOvertaken = false;
  private isStopped = false;
  private wake = Promise.withResolvers<void>();

  constructor(
    private readonly name: string,
    private readonly source: ConsumerSource,
    private readonly options: ConsumeOptions,
  ) {
    this.lazyCommit = new Timer(source.machine, () => void this.advance([]));
  }

  async *events(): AsyncGenerator<ChatEvent & Answers, void, undefined> {
    let stopReading = () => {};
    try {
      await this.source.send({ type: 'add-consumer', name: this.name });
      this.position = await this.storedPosition();
      if (!this.isStopped) stopReading = this.source.read(this.position, this.queue);
      while (await this.queue.peek()) {
        if (!this.isOvertaken) yield* this.handle();
        if (this.isOvertaken) await this.standBy();
      }
    } catch (error) {
      if (!this.isStopped) throw error;
      // If the consumer was stopped because the chat failed, `peek` throws that failure.
      await this.queue.peek();
    } finally {
      this.stop();
      stopReading();
    }
  }

  /** Ends the program's loop over the events, which throws `failure` if that is given. Answers of a running handler are dropped. */
  stop(failure?: SynodError): void {
    if (this.isStopped) return;
    this.isStopped = true;
    void this.advance([]);
    this.queue.end(failure);
    this.wake.resolve();
  }

  private async *handle(): AsyncGenerator<ChatEvent & Answers, void, undefined> {
    const event = this.queue.shift();
    if (!event || event.position <= this.position) return;
    this.uncommitted.push(event);
    // The event may have come from another server than the one that answers the program's queries. Wait until that
    // server has applied it too, so that a handler never reads state from before the event.
    await this.source.untilApplied(event.position);
    if (this.isStopped) return;
    const buffer = new AnswerBuffer(event, this.source.textBytes);
    try {
      yield { ...event, ...buffer.methods };
    } finally {
      buffer.isClosed = true;
    }
    if (this.isStopped) return;
    this.handled = event.position;
    const isDue = buffer.answers.length > 0 || this.uncommitted.length >= MAX_UNCOMMITTED;
    if (!isDue) this.lazyCommit.within(LAZY_MS);
    const error = isDue ? await this.advance(buffer.answers) : undefined;
    if (error && error.code !== 'consumer-moved') {
      // If the servers refused only a reply of the program, they still stored the new position. Otherwise the commit failed.
      if ((await this.storedPosition()) < event.position) throw errorOf(error);
      this.onCommitted(event.position);
      this.isOvertaken = false;
      buffer.refusals.push(errorOf(error));
    }
    const { onRefused = warn } = this.options;
    if (!this.isOvertaken) for (const refusal of buffer.refusals) onRefused(refusal, event);
  }

  /** Commits the position of the last handled event. Calls may overlap, because a session's commands are applied in order. */
  private async advance(answers: readonly AnswerCommand[]): Promise<ErrorEvent | undefined> {
    const { name: consumer, position: from, handled: to } = this;
    this.lazyCommit.clear();
    if (to <= from || this.isOvertaken) return undefined;
    this.position = to;
    const outcome = await this.source.post({ type: 'advance', consumer, from, to, answers });
    if (outcome.type === 'ack') return void this.onCommitted(to);
    this.isOvertaken = true;
    return outcome;
  }

  private onCommitted(position: number): void {
    this.uncommitted = this.uncommitted.filter((event) => event.position > position);
  }

  /** Waits while another instance of this consumer is active, discarding the events it has handled. Returns once it stalls. */
  private async standBy(): Promise<void> {
    this.lazyCommit.clear();
    this.position = await this.storedPosition();
    // Requeue the uncommitted events, because the other instance may not have got as far as this one.
    this.queue.requeue(this.uncommitted.splice(0));
    this.handled = 0;
    for (let polls = 0; polls < STALLED_POLLS;) {
      const next = await this.queue.peek();
      if (!next) return;
      if (next.position <= this.position) {
        this.queue.shift();
        continue;
      }
      this.wake = Promise.withResolvers<void>();
      await settledWithin(POLL_MS, this.wake.promise, this.source.machine);
      const position = await this.storedPosition();
      polls = position > this.position ? 0 : polls + 1;
      this.position = Math.max(position, this.position);
    }
    this.isOvertaken = false;
  }

  /** Queries the consumer's stored position. The answer reflects every `advance` sent before. */
  private async storedPosition(): Promise<number> {
    const [found] = await this.source.query('consumers', { name: this.name });
    if (!found) throw new SynodError('no-such-consumer', `the consumer ${this.name} was removed`);
    return found.position;
  }
}

/**
 * Buffers a program's answers to one event. An answer that cannot be sent is recorded as refused instead of throwing: the event
 * would be redelivered after a crash, and crash the program again.
 */
class AnswerBuffer {
  readonly answers: AnswerCommand[] = [];
  readonly refusals: SynodError[] = [];
  readonly methods: Answers;
  isClosed = false;

  constructor(
    event: ChatEvent,
    private readonly textBytes: number,
  ) {
    const target = event.type === 'message' ? event.index : event.target;
    // Address the event's room by ID, because its name may belong to another room or person by the time the answer is
    // committed.
    const add = (command: Command) =>
      this.add(withRoomId(command, (room) => (room === event.room && event.roomId) || room));
    this.methods = {
      reply: (content, options) =>
        add(messageCommandOf(event.room, content, { ...options, ...(target && { target }) })),
      post: (room, content, options) => add(messageCommandOf(room, content, options)),
      send: (command) => add(commandOf(command)),
    };
  }

  private add(command: Command): void {
    if (this.isClosed)
      throw new SynodError(
        'too-late',
        'the consumer has moved on to the next event; await all work for an event inside the loop body',
      );
    if (!ANSWERS.some((type) => type === command.type)) throw badOption('type', 'react, edit, delete or topic');
    const answers = [...this.answers, command as AnswerCommand];
    const refusal = refusalOf({ type: 'advance', consumer: 'any', from: 0, to: 0, answers }, this.textBytes);
    if (refusal) this.refusals.push(errorOf(refusal));
    else this.answers.push(command as AnswerCommand);
  }
}

function warn({ code, message }: SynodError, { room }: ChatEvent): void {
  process.emitWarning(`a response to an event in ${room} was refused: ${message}`, { type: 'SynodWarning', code });
}
