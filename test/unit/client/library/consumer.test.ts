/** Tests instances of an event consumer against a simulated log, with fake timers. */
import type { Command } from '../../../../src/chat/api/commands';
import type { Answers, ChatEvent } from '../../../../src/client/library';
import { Consumer, type ConsumerSource } from '../../../../src/client/library/consumer';
import type { EventQueue } from '../../../../src/client/library/event-queue';
import { thisMachine } from '../../../../src/lib/machine';

const pass = (ms: number) => jest.advanceTimersByTimeAsync(ms);
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

class Log {
  position = 0;
  advances = 0;
  /** The error with which the next `advance` fails. */
  trouble = '';
  applied: Promise<unknown> = Promise.resolve();
  readonly answers: string[] = [];
  private readonly events: ChatEvent[] = [];
  private readonly queues: EventQueue[] = [];

  say(...texts: string[]): void {
    for (const text of texts) {
      const position = this.events.length + 1;
      const event = { type: 'message', room: 'ops', index: position, position, text } as ChatEvent;
      this.events.push(event);
      for (const queue of this.queues) queue.add(event);
    }
  }

  /** Starts an instance of the consumer, which replies to messages that begin with `!`. */
  copy(work: (event: ChatEvent & Answers) => unknown = () => {}) {
    const source = {
      machine: thisMachine,
      textBytes: 100,
      send: async () => {},
      untilApplied: () => this.applied,
      query: async () => [{ position: this.position }],
      post: async (command: Command) => this.advance(command),
      read: (after: number, queue: EventQueue) => {
        for (const event of this.events.slice(after)) queue.add(event);
        this.queues.push(queue);
        return () => {};
      },
    };
    const consumer = new Consumer('bot', source as unknown as ConsumerSource, {});
    const handled: string[] = [];
    const run = async () => {
      for await (const event of consumer.events()) {
        handled.push(event.text);
        if (event.text.startsWith('!')) event.reply(event.text);
        await work(event);
      }
    };
    return { consumer, handled, ended: run().catch(({ code }) => code) };
  }

  private advance(command: Command) {
    if (command.type !== 'advance') throw new Error(command.type);
    const code = this.trouble || (command.from === this.position ? '' : 'consumer-moved');
    this.trouble = '';
    if (code !== '') return { type: 'error', code, message: '' };
    this.advances += 1;
    this.position = command.to;
    this.answers.push(...command.answers.map((one) => ('text' in one ? one.text : '')));
    return { type: 'ack' };
  }
}

test('an event consumer saves its position once for a series of events without replies, even while the handler of the next event is slow', async () => {
  const log = new Log();
  log.say('a', 'b', 'c', '!slow');
  log.copy(({ text }) => text === '!slow' && sleep(5000));
  await pass(1000);
  expect([log.position, log.advances, log.answers]).toEqual([3, 1, []]);
  await pass(5000);
  expect([log.position, log.advances, log.answers]).toEqual([4, 2, ['!slow']]);
});

test('a second instance of an event consumer stays on standby, and takes over when the first one stops', async () => {
  const log = new Log();
  const first = log.copy();
  const second = log.copy(() => sleep(10));
  for (const text of ['!1', 'a', '!2', 'b', 'c', 'd', 'e', '!3']) {
    log.say(text);
    await pass(text === '!2' ? 60_000 : 700);
  }
  first.consumer.stop();
  log.say('!4', '!5');
  await pass(1900);
  expect(second.handled).toEqual(['!1']);
  await pass(200);
  expect(second.handled).toEqual(['!1', '!4', '!5']);
  expect(log.answers).toEqual(['!1', '!2', '!3', '!4', '!5']);
});

test('if another instance of a consumer saves an earlier position first, this instance handles the events after that position again', async () => {
  const log = new Log();
  log.say('a', 'b', '!c');
  const { handled } = log.copy(() => {
    log.position ||= 1;
  });
  await pass(3000);
  expect([handled, log.answers]).toEqual([['a', 'b', '!c', 'b', '!c'], ['!c']]);
});

test('two consumer instances with slow handlers reply to each event exactly once', async () => {
  const log = new Log();
  const texts = ['!1', '!2', 'a', '!3', '!4', '!5'];
  log.say(...texts);
  for (const ms of [7000, 2600]) log.copy(() => sleep(ms));
  await pass(120_000);
  expect(log.answers).toEqual(texts.filter((text) => text !== 'a'));
});

test('a failure to save the position stops the consumer without skipping the event', async () => {
  const log = new Log();
  log.say('!1', '!2');
  log.trouble = 'unconfirmed';
  expect([await log.copy().ended, log.position]).toEqual(['unconfirmed', 0]);
});

test('replies are discarded if their handler throws or the consumer is stopped', async () => {
  const log = new Log();
  log.say('a', '!b');
  await log.copy(({ text }) => text === '!b' && Promise.reject({})).ended;
  const stopped = log.copy(() => stopped.consumer.stop());
  await stopped.ended;
  expect([stopped.handled, log.position, log.answers]).toEqual([['!b'], 1, []]);
});

test('reply() throws once the consumer has moved on to the next event', async () => {
  const log = new Log();
  log.say('a');
  const kept = await new Promise<Answers>((resolve) => log.copy(resolve));
  await pass(1);
  expect(() => kept.reply('late')).toThrow('has moved on to the next event');
});

test("a consumer delays an event until the server that answers the consumer's queries has applied that event", async () => {
  const log = new Log();
  log.applied = sleep(1000);
  log.say('a');
  const { handled } = log.copy();
  await pass(999);
  expect(handled).toEqual([]);
  await pass(2);
  expect(handled).toEqual(['a']);
});
