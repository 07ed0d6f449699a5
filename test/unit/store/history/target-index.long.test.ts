/** Tests that a history page includes the later events (edits, reactions and replies) that refer to its messages. */

import fc from 'fast-check';
import { type ChatEvent, eventsOf, runOf } from '../../../../src/chat/values/events';
import { startOfMerge } from '../../../../src/store/history/erasing';
import { History } from '../../../../src/store/history/history';
import {
  editedMessage,
  MAX_LATER,
  MAX_OTHER_BYTES,
  type Page,
  readPageWithLater,
} from '../../../../src/store/history/reading';
import { type Events, readSegment, type Segment, writeSegment } from '../../../../src/store/history/segment';
import { MAX_INDEXED, MAX_OF_AUTHOR } from '../../../../src/store/history/target-index';
import { erase, filled, forget } from './store';

class Room {
  readonly events: ChatEvent[] = [];
  messages = 0;

  say(count: number): this {
    for (let left = count; left > 0; left -= 1) {
      this.messages += 1;
      this.add({ kind: 'message', text: `line ${this.messages}` });
    }
    return this;
  }

  mark(target: number, author = 1): this {
    return this.add({ kind: 'tags', text: '', target, author, details: `{"at":${this.events.length}}` });
  }

  add(fields: Partial<ChatEvent> & Pick<ChatEvent, 'kind' | 'text'>): this {
    const position = this.events.length + 1;
    const who = { session: '0'.repeat(16), nick: 'ann', author: 1, seq: 0 };
    this.events.push({ position, round: position, time: 0, room: 'lobby', index: this.messages, ...who, ...fields });
    return this;
  }
}

const pageOf = (before: number, limit: number) => ({ room: 'lobby', before, limit, floor: 0 });
const incompleteIn = (later: Page['runs']) =>
  later.flatMap(({ kind, target }) => (kind === 'incomplete' ? target : []));
const briefly = (events: readonly ChatEvent[]) =>
  events.map(({ position, target, details }) => [position, target, details]);

test('a history page includes exactly the later events that refer to its messages, wherever they are stored', async () => {
  const steps = fc.array(fc.tuple(fc.integer({ min: 1, max: 40 }), fc.nat()), { minLength: 1, maxLength: 25 });
  const filling = fc.record({ every: fc.integer({ min: 20, max: 200 }), late: fc.nat(2) });
  await fc.assert(
    fc.property(steps, filling, fc.nat(), fc.integer({ min: 1, max: 200 }), (all, how, at, limit) => {
      const room = new Room();
      for (const [messages, target] of all) room.say(messages).mark(1 + (target % room.messages), target % 3);
      const { history, store } = filled(room.events, how);
      const before = 2 + (at % room.messages);
      const { later } = store.run(readPageWithLater(history, pageOf(before, limit)));
      const expected = room.events.filter(({ target }) => target && target < before && target >= before - limit);
      expect(briefly(eventsOf(later))).toEqual(briefly(expected));
    }),
    { numRuns: 40 },
  );
});

test('an old history page takes the same number of disk reads however many events were added since', () => {
  const reads = [2, 40].map((segments) => {
    const room = new Room().say(200).mark(7);
    for (let left = segments; left > 0; left -= 1) room.say(200).mark(room.messages - 50);
    const { history, store } = filled(room.mark(8).say(200).events, { every: 200, late: 0 });
    store.reads = 0;
    expect(store.run(readPageWithLater(history, pageOf(51, 50))).later).toHaveLength(2);
    return store.reads;
  });
  expect(reads).toEqual([3, 3]);
});

test('a history page includes reactions that arrive while it is being read', () => {
  const room = new Room().say(10).mark(3).say(30);
  const { history, store } = filled(room.events, { every: 20, late: 0 });
  const work = readPageWithLater(history, pageOf(6, 5));
  function* withMarks() {
    let step = work.next();
    while (!step.done) {
      history.append([runOf(room.mark(4).events.at(-1) as ChatEvent)]);
      step = work.next(yield step.value);
    }
    return step.value;
  }
  const { later } = store.run(withMarks());
  expect(briefly(eventsOf(later))).toEqual(briefly(room.events.filter(({ target }) => target)));
  expect(later.length).toBeGreaterThan(2);
});

test("one author's flood of reactions to a message does not hide those of others", () => {
  const room = new Room().say(5).mark(5, 2);
  for (let left = 2 * MAX_LATER; left > 0; left -= 1) room.mark(5);
  const { history, store } = filled(room.events, { every: 400, late: 0 });
  const { later } = store.run(readPageWithLater(history, pageOf(6, 5)));
  expect([later.length, later[0]?.author, later.at(-1)?.position]).toEqual([2 + MAX_OF_AUTHOR, 2, history.position]);
  expect(incompleteIn(later)).toEqual([5]);
});

test('only messages whose reactions were left out are marked as incomplete', () => {
  const room = new Room().say(3).mark(1).mark(3, 2);
  for (let left = MAX_OF_AUTHOR; left > 0; left -= 1) room.mark(2);
  const { history, store } = filled(room.events, { every: 1000, late: 0 });
  history.onKept(store.run(writeSegment(history.takeSegment() as Events)));
  expect(incompleteIn(store.run(readPageWithLater(history, pageOf(4, 3))).later)).toEqual([1]);
});

test('a message with too many reactions is marked as incomplete, but a message with equally many replies is not, and keeps its reaction', () => {
  const room = new Room().say(2).mark(2);
  for (let at = 0; at <= MAX_LATER; at += 1) {
    room.mark(1, 3 + at).messages += 1;
    room.add({ kind: 'message', text: 'a', target: 2, author: 3 + at, details: '{"threadOnly":true}' });
  }
  const { history, store } = filled(room.events, { every: 3000, late: 0 });
  const laterOf = (index: number) => store.run(readPageWithLater(history, pageOf(index + 1, 1))).later;
  expect(incompleteIn(laterOf(1))).toEqual([1]);
  expect(laterOf(2).filter(({ kind }) => kind !== 'reply')).toMatchObject([{ kind: 'tags' }]);
});

test('a history page has an `omitted` marker where it leaves out join events', () => {
  const room = new Room().say(1);
  for (let left = 50; left > 0; left -= 1) room.add({ kind: 'join', text: '' });
  const { history, store } = filled(room.events, { every: 7, late: 0 });
  const { runs } = store.run(readPageWithLater(history, pageOf(2, 1)));
  expect(runs.map(({ kind }) => kind)).toEqual(['message', 'omitted', 'join', 'join', 'join']);
});

test('requesting a page that spans many files a second time causes no further reads', () => {
  const room = new Room();
  for (let at = 1; at <= 20; at += 1) room.say(1).mark(at);
  const { history, store } = filled(room.events, { every: 2, late: 0 });
  const read = () => [eventsOf(store.run(readPageWithLater(history, pageOf(21, 20))).runs), store.reads];
  expect(read()).toEqual(read());
});

test('a history page has fewer messages if they have very many reactions, and the next page has the rest', () => {
  const room = new Room().say(100);
  for (let author = 1; author <= 30; author += 1)
    for (let index = 1; index <= 100; index += 1) room.mark(index, author);
  const { history, store } = filled(room.events, { every: 1000, late: 0 });
  const page = store.run(readPageWithLater(history, pageOf(101, 100)));
  const messages = eventsOf(page.runs).filter(({ kind }) => kind === 'message');
  expect([messages.length, page.more, page.later.length]).toEqual([68, true, 68 * 30]);
  const rest = store.run(readPageWithLater(history, pageOf(messages[0]?.index ?? 0, 100)));
  expect([rest.more, rest.later.length]).toEqual([false, 32 * 30]);
});

test('the index of reactions is deleted when retention prunes its events', () => {
  const room = new Room().say(5);
  for (let left = 95; left > 0; left -= 1) room.mark(2);
  const { history, store } = filled(room.events, { every: 100, late: 0 });
  expect(history.segments.flatMap((info) => store.run(readSegment(info)))).toHaveLength(2);
  forget(history, store, 'lobby', { position: 100, index: 5 });
  expect(history.segments).toEqual([]);
});

test('a fully pruned segment is deleted even if it holds many reaction indexes', () => {
  const room = new Room().say(640);
  for (let index = 1; index < 640; index += 64) room.mark(index);
  const { history, store } = filled(room.events, { every: 650, late: 0 });
  forget(history, store, 'lobby', { position: 650, index: 640 });
  expect(history.segments).toEqual([]);
});

test('many reactions do not push other events out of a history page', () => {
  const room = new Room().say(1).add({ kind: 'topic', text: 'new' });
  for (let left = 50; left > 0; left -= 1) room.mark(1);
  const { history, store } = filled(room.events, { every: 1000, late: 0 });
  const { runs } = store.run(readPageWithLater(history, pageOf(2, 1)));
  expect(runs.map(({ kind }) => kind)).toEqual(['message', 'topic', 'tags', 'tags', 'tags']);
});

test("a page and a search return a message's latest edit, however many reactions follow it", () => {
  const room = new Room().say(100);
  for (const text of ['second', 'third']) room.add({ kind: 'edit', target: 7, text }).say(50);
  for (let left = 2 * MAX_OF_AUTHOR; left > 0; left -= 1) room.mark(7);
  const { history, store } = filled(room.events, { every: 120, late: 0 });
  const { runs, later } = store.run(readPageWithLater(history, pageOf(9, 3)));
  expect(eventsOf(runs).map(({ text, details }) => [text, details])).toEqual([
    ['line 6', undefined],
    ['third', '{"edited":true}'],
    ['line 8', undefined],
  ]);
  expect(later.map(({ kind }) => kind)).not.toContain('edit');
  expect(store.run(editedMessage(history, pageOf(10, 10).room, 7))?.texts.at(0)).toBe('third');
});

const textsOf = ({ runs }: Page) => eventsOf(runs).flatMap(({ kind, text }) => (kind === 'message' ? text : []));

test("more reactions to one message than the history index can hold hide neither that message's edit nor another message's reactions", () => {
  const room = new Room().say(2).add({ kind: 'edit', target: 1, text: 'right' }).mark(2);
  for (let left = MAX_INDEXED + 2000; left > 0; left -= 1) room.mark(1, 2 + (left % 70));
  const { history, store } = filled(room.events, { every: 1000, late: 0 });
  expect(store.run(editedMessage(history, 'lobby', 1))?.texts.at(0)).toBe('right');
  expect(textsOf(store.run(readPageWithLater(history, pageOf(2, 1))))).toEqual(['right']);
  expect(store.run(readPageWithLater(history, pageOf(3, 1))).later).toHaveLength(1);
});

test('many long edits that a later edit has replaced add only a few bytes to a history read, even after a restart', () => {
  const LONG = 40_000;
  const room = new Room().say(4);
  for (let at = 0; at < 120; at += 1) room.add({ kind: 'edit', target: 1 + (at % 2), text: `${at}`.padEnd(LONG) });
  for (const target of [1, 2, 1, 2]) room.add({ kind: 'edit', target, text: 'short' });
  const { history, store } = filled(room.events, { every: 4, late: 0 });
  const restarted = new History(history.segments, history.position);
  store.bytesRead = 0;
  expect(store.run(editedMessage(restarted, 'lobby', 1))?.texts.at(0)).toBe('short');
  expect(store.bytesRead).toBeLessThan(LONG);
  for (const info of restarted.segments) store.run((store.run(restarted.open(info)) as Segment).loadTargets());
  for (const one of [history, restarted]) {
    store.bytesRead = 0;
    expect(store.run(editedMessage(one, 'lobby', 4))?.texts.at(0)).toBe('line 4');
    expect(store.bytesRead).toBeLessThan(LONG);
    const page = store.run(readPageWithLater(one, pageOf(Number.POSITIVE_INFINITY, 3)));
    expect([textsOf(page), page.more]).toEqual([['short', 'line 3', 'line 4'], true]);
    expect(store.bytesRead).toBeLessThan(MAX_OTHER_BYTES + 2 * LONG);
  }
});

test('a history read that skips long superseded edits loses no message, latest text or reaction', async () => {
  const step = fc.tuple(fc.constantFrom(0, 0, 0, 0, 9), fc.nat(), fc.constantFrom(9, 9000, 65_000, 65_000), fc.nat());
  const steps = fc.array(step, { minLength: 60, maxLength: 80 });
  await fc.assert(
    fc.property(steps, fc.integer({ min: 5, max: 90 }), fc.integer({ min: 40, max: 200 }), (all, every, limit) => {
      const room = new Room().say(1);
      const latest = new Map<number, string>();
      for (const [messages, at, length, marked] of all) {
        const target = 1 + (at % room.say(messages).messages);
        const text = `edit ${room.events.length}`;
        room.add({ kind: 'edit', target, text: text.padEnd(length) }).mark(1 + (marked % room.messages));
        latest.set(target, text);
      }
      const { history, store } = filled(room.events, { every, late: 1 });
      const page = store.run(readPageWithLater(history, pageOf(Number.POSITIVE_INFINITY, limit)));
      const texts = Array.from({ length: room.messages }, (_, at) => latest.get(at + 1) ?? `line ${at + 1}`);
      expect([textsOf(page).map((text) => text.trim()), page.more]).toEqual([
        texts.slice(-limit),
        texts.length > limit,
      ]);
      const marks = room.events.filter(({ kind, target = 0 }) => kind === 'tags' && target > room.messages - limit);
      expect(briefly(eventsOf(page.later))).toEqual(briefly(marks));
    }),
    { numRuns: 10 },
  );
});

test('frequent erasures of new messages leave old segments untouched, and merge the small new ones into a few files', () => {
  const room = new Room().say(1000);
  const { history, store } = filled(room.events, { every: 1000, late: 0 });
  const [first] = history.segments;
  for (let left = 31; left > 0; left -= 1) {
    const message = room.say(1).events.at(-1) as ChatEvent;
    history.append([runOf(message)]);
    history.onKept(store.run(writeSegment(history.takeSegment() as Events)));
    erase(history, store, { messages: [{ ...message, by: 1 }] }, startOfMerge(history, 0, history.position));
    // If the server repeats this checkpoint after a restart, it must find no more segments to merge.
    expect(startOfMerge(history, 0, history.position)).toBe(history.position);
  }
  expect(history.segments[0]).toBe(first);
  expect(history.segments.map(({ after, through }) => through - after)).toEqual([1000, 16, 8, 4, 2, 1]);
});

test('a message read from the history lists the numbers of its replies', () => {
  const room = new Room().say(300);
  room.messages += 1;
  room.add({ kind: 'message', text: 'an answer', target: 2 }).say(100);
  const { history, store } = filled(room.events, { every: 100, late: 0 });
  const { later } = store.run(readPageWithLater(history, pageOf(3, 1)));
  expect(eventsOf(later)).toMatchObject([{ kind: 'reply', target: 2, text: '', details: '{"replyIndex":301}' }]);
});

test('erasing removes every byte of a message and its edits, and nothing else, for any segment layout', async () => {
  const steps = fc.array(fc.tuple(fc.integer({ min: 1, max: 60 }), fc.nat()), { minLength: 1, maxLength: 12 });
  const gone = fc.record({ messages: fc.array(fc.nat(), { maxLength: 5 }), floor: fc.nat(), since: fc.nat(6) });
  await fc.assert(
    fc.property(steps, fc.integer({ min: 10, max: 150 }), gone, (all, every, how) => {
      const room = new Room();
      for (const [messages, at] of all) {
        const target = 1 + (at % room.say(messages).messages);
        room.add({ kind: 'edit', target, text: `line ${target} again` });
      }
      const { history, store } = filled(room.events, { every, late: 0 });
      const rest = history.takeSegment();
      if (rest) history.onKept(store.run(writeSegment(rest)));
      const messages = room.events.filter(({ kind }) => kind === 'message');
      const floor = how.floor % Math.ceil(messages.length / 2);
      const deleted = how.messages.map((at) => messages[at % messages.length] as ChatEvent);
      const read = () =>
        eventsOf(store.run(readPageWithLater(history, pageOf(1000, 1000))).runs).filter(({ kind }) => kind !== 'edit');
      const isDeleted = ({ index }: ChatEvent) => deleted.some((one) => one.index === index);
      const expected = read()
        .slice(floor)
        .map((message) =>
          isDeleted(message) ? { ...message, kind: 'deleted', text: '', details: undefined } : message,
        );
      // `floor` counts the messages that retention deletes. As in the chat, its position is that of the last of them.
      const to = { position: messages[floor - 1]?.position ?? 0, index: floor };
      const floors = [{ room: 'lobby', from: { position: 0, index: 0 }, to }];
      erase(history, store, { floors, messages: deleted.map((message) => ({ ...message, by: 1 })) }, how.since * every);
      expect(read()).toEqual(expected);
      expect(history.segments.filter(({ after }) => after >= how.since * every).length).toBeLessThan(2);
      const bytes = Buffer.concat(history.segments.flatMap(({ name }) => store.files.get(name) ?? [])).toString(
        'latin1',
      );
      const left = new Set(Array.from(bytes.matchAll(/line (\d+) again/g), ([, index]) => Number(index)));
      expect(
        messages.filter((message) => left.has(message.index) && (isDeleted(message) || message.index <= floor)),
      ).toEqual([]);
    }),
    // In this example, the last message that retention deletes is the first event of a segment.
    {
      numRuns: 60,
      examples: [
        [
          [54, 20, 1, 51, 19, 28].map((count): [number, number] => [count, 0]),
          20,
          { messages: [], floor: 78, since: 5 },
        ],
      ],
    },
  );
});
