/** Copies of a consumer against a model of the log, on a clock that the test moves. */
import type { Command } from '../../../src/chat/commands';
import type { Answers, ChatEvent } from '../../../src/client/library';
import { Consumer, type ConsumerSource } from '../../../src/client/library/consumer';
import type { EventQueue } from '../../../src/client/library/event-queue';
import { thisMachine } from '../../../src/lib/machine';

const pass = (ms: number) => jest.advanceTimersByTimeAsync(ms);
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

class Log {
  position = 0;
  advances = 0;
  /** The error that the next `advance` gets, without counting. */
  trouble = '';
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

  /** By default it answers what begins with `!`. */
  copy(work: (event: ChatEvent & Answers) => unknown = () => {}) {
    const source = {
      machine: thisMachine,
      textBytes: 100,
      send: async () => {},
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

test('events without answers move the position together, also while a handler is slow', async () => {
  const log = new Log();
  log.say('a', 'b', 'c', '!slow');
  log.copy(({ text }) => text === '!slow' && sleep(5000));
  await pass(1000);
  expect([log.position, log.advances, log.answers]).toEqual([3, 1, []]);
  await pass(5000);
  expect([log.position, log.advances, log.answers]).toEqual([4, 2, ['!slow']]);
});

test('the second copy stands by while the first one works or nothing happens, and takes over when that one stops', async () => {
  const log = new Log();
  const [first, second] = [log.copy(), log.copy(() => sleep(10))];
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

test('a copy that has lost to one that was not as far handles the rest again', async () => {
  const log = new Log();
  log.say('a', 'b', '!c');
  const { handled } = log.copy(() => {
    log.position ||= 1;
  });
  await pass(3000);
  expect([handled, log.answers]).toEqual([['a', 'b', '!c', 'b', '!c'], ['!c']]);
});

test('two copies with slow handlers answer each event once', async () => {
  const log = new Log();
  const texts = ['!1', '!2', 'a', '!3', '!4', '!5'];
  log.say(...texts);
  for (const ms of [7000, 2600]) log.copy(() => sleep(ms));
  await pass(120_000);
  expect(log.answers).toEqual(texts.filter((text) => text !== 'a'));
});

test('an advance that did not count ends the loop, and does not skip its event', async () => {
  const log = new Log();
  log.say('!1', '!2');
  log.trouble = 'unconfirmed';
  expect([await log.copy().ended, log.position]).toEqual(['unconfirmed', 0]);
});

test('the answers of a handler that throws, or that is stopped, do not count', async () => {
  const log = new Log();
  log.say('a', '!b');
  await log.copy(({ text }) => text === '!b' && Promise.reject({})).ended;
  const stopped = log.copy(() => stopped.consumer.stop());
  await stopped.ended;
  expect([stopped.handled, log.position, log.answers]).toEqual([['!b'], 1, []]);
});

test('an answer after has moved on to the next event is an error', async () => {
  const log = new Log();
  log.say('a');
  const kept = await new Promise<Answers>((resolve) => log.copy(resolve));
  await pass(1);
  expect(() => kept.reply('late')).toThrow('has moved on to the next event');
});
