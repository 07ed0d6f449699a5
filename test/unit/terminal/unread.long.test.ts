/** Unread messages and the divider, compared with what the screen has shown. */

import fc from 'fast-check';
import type { HistoryEvent, MessageEvent } from '../../../src/client/session/events';
import { view } from '../../../src/terminal/screen';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import type { Purpose } from '../../../src/ui/effects';
import type { RoomModel } from '../../../src/ui/room-model';
import { inboxEvent, message, OTHER, OWN, roomEvent, sidebar } from '../client/events';
import { Story } from './window-model';

// biome-ignore lint/suspicious/noControlCharactersInRegex: our own colours
const SGR = /\u001b\[[\d;]*m/g;
const NEW = ' -- new --';
const GAP = /^ -- (loading )?\d+ messages?( not|$)/;
const ROOMS = ['lobby', 'dev'] as const;
/** The number of messages from before the window opens. */
const BEFORE = 30;

type RoomName = (typeof ROOMS)[number];

function rows(story: Story): readonly string[] {
  return view(story.state, UNICODE_GLYPHS).conversation.map((row) => row.replace(SGR, '').trimEnd());
}

function roomOf(story: Story, name: string): RoomModel {
  const room = story.rooms.find((each) => each.name === name);
  if (!room) throw new Error(`there is no ${name}`);
  return room;
}

/** The index of the message that ends in this row, or 0. */
function indexIn(row: string): number {
  return Number(/ line (\d+)$/.exec(row)?.[1] ?? 0);
}

/** A log with two rooms, a window on it, and a record of the messages that were on screen. */
class Reader {
  readonly story = Story.online({ columns: 80, rows: 14 });
  readonly said: Record<RoomName, MessageEvent[]> = { lobby: [], dev: [] };
  /** For each room, the last message that was on screen. */
  readonly met: Record<RoomName, number> = { lobby: BEFORE, dev: BEFORE };
  /** The expected position of each room's divider, if any. */
  readonly mark: Record<RoomName, number | undefined> = { lobby: undefined, dev: undefined };
  private readonly delivered: Record<RoomName, number> = { lobby: BEFORE, dev: BEFORE };
  private readonly requested: { room: string; before: number; limit: number; purpose: Purpose | undefined }[] = [];
  private positions = 1;
  /** Whether the last response made the window jump to a message. */
  isGoing = false;
  /** Whether a message arrived in the visible room while nothing was unread there. */
  private seesArrival = false;
  /** The read markers that the servers have. */
  readonly stored: Record<RoomName, number> = { lobby: BEFORE, dev: BEFORE };
  readonly told: Record<string, number> = {};

  constructor() {
    for (const room of ROOMS) for (let index = 1; index <= BEFORE; index += 1) this.say(room, 'bob');
    const { story } = this;
    for (const room of ROOMS) {
      story.enter(`/join ${room}`);
      story.hear(...this.said[room].slice(-20).map((message): MessageEvent => ({ ...message, earlier: true })));
      story.hear(roomEvent({ room, nick: 'alice', session: OWN, index: BEFORE, position: this.next() }));
    }
    story
      .hear(sidebar(...ROOMS.map((room) => ({ room, read: BEFORE }))))
      .press('M-1')
      .effects();
  }

  private next(): number {
    this.positions += 1;
    return this.positions;
  }

  get isLooking(): boolean {
    return this.story.chat.focused && !this.story.state.overlay;
  }

  say(room: RoomName, nick: string): void {
    const index = this.said[room].length + 1;
    const session = nick === 'alice' ? OWN : OTHER;
    // Some messages take two rows, and only the second row identifies the message.
    const text = `${index % 3 === 0 ? 'two rows\n' : ''}line ${index}`;
    this.said[room].push(message({ room, index, nick, session, text, position: this.next() }));
  }

  /** Delivers the room's next message to the window, after dropping `skipped` messages as if they had been lost. */
  deliver(room: RoomName, skipped: number): void {
    const index = this.delivered[room] + skipped + 1;
    const message = this.said[room][index - 1];
    if (!message) return;
    this.delivered[room] = index;
    this.seesArrival ||= this.story.current === room && this.unreadIn(room) === 0;
    this.story.hear(message);
  }

  /** Delivers a join, unless the room still has undelivered messages. */
  come(room: RoomName): void {
    if (this.delivered[room] < this.said[room].length) return;
    const position = this.next();
    this.story.hear(roomEvent({ room, nick: `n${position}`, index: this.delivered[room], position }));
  }

  /** Posts and delivers many messages. */
  burst(room: RoomName): void {
    for (let count = 0; count < 30; count += 1) {
      this.say(room, count % 7 === 0 ? 'alice' : 'bob');
      this.deliver(room, 0);
    }
  }

  /** Answers the oldest pending query. */
  answer(): void {
    const query = this.requested.shift();
    this.isGoing = query?.purpose?.type === 'jump';
    if (!query) return;
    this.page(query.room as RoomName, query.before, query.limit, query.purpose);
  }

  /** Delivers a history page, which may include undelivered messages. */
  page(room: RoomName, before: number, limit: number, purpose?: Purpose): void {
    const all = this.said[room].filter(({ index }) => before === 0 || index < before);
    const event: HistoryEvent = {
      type: 'history',
      room,
      messages: all.slice(-limit),
      more: all.length > limit,
      ...(purpose && { purpose }),
    };
    this.story.hear(event);
  }

  /** The expected unread count. It covers other people's messages after the last one that was on screen, and messages not loaded yet. */
  unreadIn(room: RoomName): number {
    const messages = [...roomOf(this.story, room).entries].flatMap((entry) =>
      entry.type === 'message' ? [entry] : [],
    );
    const positions = messages.map(({ position }) => position);
    expect(positions).toEqual([...new Set(positions)].sort((a, b) => a - b));
    const here = messages.filter(({ index }) => index > this.met[room]);
    const missing = Math.max(0, (messages.at(-1)?.index ?? 0) - this.met[room]) - here.length;
    return missing + here.filter(({ session }) => session !== OWN).length;
  }

  /** Records the visible messages, and the read markers that the window sends. */
  look(wasScrolled: boolean): void {
    const { current } = this.story;
    const inSight = rows(this.story)
      .map(indexIn)
      .filter((index) => index > 0);
    const met = this.met[current as RoomName];
    // A jump leaves the skipped messages unread, unless the user goes to the end on purpose.
    const room = roomOf(this.story, current);
    const isHere = (index: number) =>
      [...room.entries].some((entry) => entry.type === 'message' && entry.index === index);
    const passed = this.said[current as RoomName].slice(met, Math.min(...inSight) - 1);
    const follows = passed.every(({ session, index }) => session === OWN && isHere(index));
    const isAllRead = !room.scrolled && ((wasScrolled && !room.highlighted) || this.seesArrival);
    const beforeGap = inSight.filter(
      (index) =>
        index <= met || isAllRead || this.said[current as RoomName].slice(met, index).every((one) => isHere(one.index)),
    );
    if (this.isLooking && (follows || isAllRead)) this.met[current as RoomName] = Math.max(met, ...beforeGap);
    this.seesArrival = false;
    for (const effect of this.story.effects()) {
      if (effect.type === 'query' && effect.query.type === 'history')
        this.requested.push({ ...effect.query, room: String(effect.query.room), purpose: effect.purpose });
      if (effect.type !== 'read') continue;
      expect(effect.index).toBeGreaterThan(this.told[effect.room] ?? 0);
      // The user's own messages count as read.
      const beyond = this.said[effect.room as RoomName].slice(this.met[effect.room as RoomName], effect.index);
      expect(beyond.filter(({ session }) => session !== OWN)).toEqual([]);
      this.told[effect.room] = effect.index;
    }
  }
}

const room = fc.constantFrom(...ROOMS);
const step = fc.oneof(
  { weight: 6, arbitrary: fc.record({ what: fc.constant('say'), room, nick: fc.constantFrom('bob', 'alice') }) },
  { weight: 6, arbitrary: fc.record({ what: fc.constant('deliver'), room, skipped: fc.constantFrom(0, 0, 0, 1, 4) }) },
  { weight: 1, arbitrary: fc.record({ what: fc.constant('burst'), room }) },
  { weight: 1, arbitrary: fc.record({ what: fc.constant('come'), room }) },
  { weight: 3, arbitrary: fc.record({ what: fc.constant('answer') }) },
  { weight: 1, arbitrary: fc.record({ what: fc.constant('page'), room, back: fc.nat(6) }) },
  { weight: 1, arbitrary: fc.record({ what: fc.constant('marker'), room, back: fc.nat(3) }) },
  { weight: 1, arbitrary: fc.record({ what: fc.constant('focus'), focused: fc.boolean() }) },
  {
    weight: 8,
    arbitrary: fc.record({
      what: fc.constant('press'),
      key: fc.constantFrom('pageup', 'pageup', 'pagedown', 'M-1', 'M-2', 'M-a', 'M-n', 'f1', 'escape'),
    }),
  },
);

type Step = {
  readonly what: string;
  readonly room?: RoomName;
  readonly nick?: string;
  readonly skipped?: number;
  readonly back?: number;
  readonly focused?: boolean;
  readonly key?: string;
};

function take(reader: Reader, { what, room = 'lobby', nick = '', skipped = 0, back = 0, ...rest }: Step): void {
  if (what === 'say') return reader.say(room, nick);
  if (what === 'deliver') return reader.deliver(room, skipped);
  if (what === 'burst') return reader.burst(room);
  if (what === 'come') return reader.come(room);
  if (what === 'answer') return reader.answer();
  if (what === 'page') return reader.page(room, reader.said[room].length + 1 - back, 8);
  if (what === 'focus') {
    reader.story.happen({ type: 'focus', focused: rest.focused === true });
    return;
  }
  if (what === 'marker') {
    const index = Math.max(
      1,
      [...roomOf(reader.story, room).entries].filter(({ type }) => type === 'message').length - back,
    );
    reader.stored[room] = Math.max(reader.stored[room], index);
    reader.story.hear(sidebar({ room, read: reader.stored[room] }));
    // The sidebar update above makes the window resend any read marker that the servers lack, so expect that marker to be sent again.
    reader.told[room] = reader.stored[room];
    reader.met[room] = Math.max(reader.met[room], index);
    return;
  }
  reader.story.press(rest.key ?? '');
}

const say = (nick: string) => ({ what: 'say', room: 'lobby', nick }) as const;
const come = (skipped: number) => ({ what: 'deliver', room: 'lobby', skipped }) as const;
const focus = (focused: boolean) => ({ what: 'focus', focused }) as const;
const press = (key: string) => ({ what: 'press', key }) as const;
/**
 * Steps that reproduce a past bug. The history page with the first unread message also had later messages, and the divider before new
 * messages wrongly moved to those.
 */
const FOUND: readonly Step[] = [
  say('bob'),
  say('alice'),
  say('bob'),
  come(0),
  say('bob'),
  press('pageup'),
  say('bob'),
  say('alice'),
  say('bob'),
  come(0),
  say('bob'),
  say('bob'),
  come(4),
  press('M-n'),
  { what: 'answer' },
  { what: 'answer' },
];

test('exactly the messages that were never on screen are unread, and the divider precedes them', async () => {
  await fc.assert(
    fc.property(fc.array<Step>(step, { maxLength: 80, size: 'max' }), (steps) => {
      const reader = new Reader();
      const { story } = reader;
      for (const one of steps) {
        const was = {
          chat: story.chat,
          current: story.current,
          rows: rows(story),
          unread: ROOMS.map((name) => reader.unreadIn(name)),
        };
        const met = { ...reader.met };
        take(reader, one);
        const marked = { ...reader.met };
        // The user did not see the messages of a history page arrive, so they get the divider even if they all fit on the screen.
        const fetched = ROOMS.map((name) => ['page', 'answer'].includes(one.what) && reader.unreadIn(name) > 0);
        reader.look(was.current === story.current && was.chat.current.scrolled !== undefined);
        for (const [at, name] of ROOMS.entries()) {
          const unread = reader.unreadIn(name);
          expect(roomOf(story, name)).toMatchObject({ unread, mentions: 0 });
          const isTurnedTo = story.chat.focused && !was.chat.focused && name === story.current;
          const isLeft = name === was.current && name !== story.current;
          if (isTurnedTo || isLeft) reader.mark[name] = was.unread[at] === 0 ? undefined : met[name];
          if (was.unread[at] === 0 && (unread > 0 || fetched[at])) reader.mark[name] = met[name];
          if (one.what === 'marker' && one.room === name && marked[name] > met[name])
            reader.mark[name] = unread > 0 ? marked[name] : name === story.current ? reader.mark[name] : undefined;
          expect(markIn(story, name)).toEqual(markedIn(reader, name));
        }
        // Incoming events must not move a view that is scrolled up. Returning to an unscrolled view may show its first unread message.
        const isStill =
          !(one.what === 'focus' && !was.chat.current.scrolled) &&
          one.what !== 'press' &&
          !(one.what === 'answer' && reader.isGoing) &&
          story.rooms.some(({ name, scrolled }) => name === story.current && scrolled);
        // The watched row may change only if it shows the unread divider, which can move on, or a gap of unloaded messages, which
        // can be filled.
        const last = was.rows.at(-2) ?? '';
        if (isStill && last !== NEW && !GAP.test(last)) expect(rows(story).at(-2)).toBe(last);
      }
    }),
    {
      numRuns: 8,
      examples: [[[...FOUND]], [[say('bob'), { what: 'page' }]], [[focus(false), { what: 'burst' }, focus(true)]]],
    },
  );
});

/** The message that follows a room's divider, on a screen tall enough for the whole room. */
function markIn(story: Story, name: string): readonly number[] {
  const tall = new Story();
  tall.state = { ...story.state, overlay: undefined, size: { columns: 80, rows: 400 } };
  tall.change({ current: { ...roomOf(story, name), scrolled: undefined } });
  const all = rows(tall);
  return all.flatMap((row, at) =>
    row === NEW
      ? [
          all
            .slice(at)
            .map(indexIn)
            .find((index) => index > 0) ?? 0,
        ]
      : [],
  );
}

function markedIn({ story, mark }: Reader, name: RoomName): readonly number[] {
  const { [name]: after } = mark;
  if (after === undefined) return [];
  const first = [...roomOf(story, name).entries].find(
    (entry) => entry.type === 'message' && entry.index > after && entry.session !== OWN,
  );
  return first?.type === 'message' ? [first.index] : [];
}

describe('the divider before new messages', () => {
  const messages = (from: number, to: number, fields: Partial<MessageEvent> = {}) =>
    Array.from({ length: to - from + 1 }, (_, at) =>
      message({ index: from + at, text: `line ${from + at}`, ...fields }),
    );
  const joining = (index: number, position = index) => roomEvent({ nick: 'alice', session: OWN, index, position });
  const marked = (story: Story) => markIn(story, story.current);

  /** A window whose user had read up to this message. Nothing of the room is loaded yet. */
  function coming(index: number): Story {
    const story = new Story().hear({
      type: 'welcome',
      session: OWN,
      server: 1,
      person: 1,
      nick: 'alice',
      position: 0,
      rooms: [],
    });
    story.hear({ type: 'status', state: 'online', server: 1, reason: '' });
    return story.hear(sidebar({ room: 'lobby', read: index }));
  }

  test("comes after the user's own messages from an earlier window", () => {
    const story = coming(7);
    story.hear(...messages(6, 7, { earlier: true }), ...messages(8, 8, { earlier: true, nick: 'alice' }));
    story.hear(...messages(9, 10, { earlier: true }), joining(10, 11));
    expect(marked(story)).toEqual([9]);
    expect(roomOf(story, 'lobby')).toMatchObject({ unread: 0, readThrough: 10 });
  });

  test('is absent when all new messages are own messages', () => {
    const story = coming(7);
    story.hear(
      ...messages(7, 7, { earlier: true }),
      ...messages(8, 9, { earlier: true, nick: 'alice' }),
      joining(9, 10),
    );
    story.hear(...messages(10, 11));
    expect(marked(story)).toEqual([]);
  });

  test('comes after the messages already read, in a room that was left and rejoined', () => {
    const story = coming(3);
    story.hear(...messages(2, 5, { earlier: true }), joining(5, 6), ...messages(6, 8, { position: 7 }));
    story.hear({ ...joining(8, 11), event: 'leave' });
    story.hear(...messages(2, 8, { earlier: true }), joining(8, 12));
    expect(marked(story)).toEqual([]);
  });

  test('is before messages that came while the session was lost', () => {
    const story = coming(5);
    story.hear(...messages(2, 5, { earlier: true }), joining(5, 6)).enter('/query bob');
    story.effects();
    story.hear(...messages(6, 9, { earlier: true }), ...messages(10, 10, { earlier: true, text: 'alice: line 10' }));
    story.hear(joining(10, 12));
    expect(roomOf(story, 'lobby')).toMatchObject({ unread: 5, mentions: 1, readThrough: 5 });
    expect(story.effects().filter(({ type }) => type === 'read')).toEqual([]);
    expect(marked(story.press('M-1'))).toEqual([6]);
    expect(story.effects()).toContainEqual({ type: 'read', room: 'lobby', index: 10 });
  });

  test('is before messages that came while no window was open', () => {
    const story = new Story();
    story.hear({ type: 'welcome', session: OWN, server: 1, person: 1, nick: 'alice', position: 90, rooms: ['lobby'] });
    story.hear(...messages(91, 93));
    story.hear({ type: 'status', state: 'online', server: 1, reason: '' });
    story.hear(sidebar({ read: 90, messages: 93 }));
    expect(roomOf(story, 'lobby')).toMatchObject({ unread: 0, readThrough: 93 });
    expect(marked(story)).toEqual([91]);
  });

  test('is gone when the user returns to the room and nothing new has arrived', () => {
    const story = Story.online().happen({ type: 'focus', focused: false });
    story.hear(...messages(2, 3)).happen({ type: 'focus', focused: true });
    expect(marked(story)).toEqual([2]);
    story.happen({ type: 'focus', focused: false }).happen({ type: 'focus', focused: true });
    expect(marked(story)).toEqual([]);
  });
});

test('mentions are counted until the person has scrolled past them', () => {
  const story = Story.online({ columns: 80, rows: 14 });
  story.hear(...Array.from({ length: 30 }, (_, at) => message({ index: 2 + at }))).press('pageup');
  story.hear(...Array.from({ length: 40 }, (_, at) => message({ index: 32 + at, text: at % 30 ? 'x' : '@alice?' })));
  expect(roomOf(story, 'lobby')).toMatchObject({ unread: 40, mentions: 2 });
  expect(roomOf(story.press('M-n'), 'lobby')).toMatchObject({ unread: 32, mentions: 1 });
  expect(roomOf(story.press('M-a'), 'lobby')).toMatchObject({ unread: 23, mentions: 1 });
});

test('/clear marks everything as read', () => {
  const story = Story.online({ columns: 80, rows: 14 });
  story.hear(...Array.from({ length: 30 }, (_, at) => message({ index: 2 + at }))).press('pageup');
  story.hear(message({ index: 32 })).enter('/clear');
  expect(roomOf(story, 'lobby')).toMatchObject({ unread: 0, divider: undefined, readThrough: 32, scrolled: undefined });
  // The cleared pane must stay empty until the user scrolls up, so leaving the room and returning must not fetch its history.
  story.enter('/query bob').effects();
  const queriesMessages = (key: string) =>
    story
      .press(key)
      .effects()
      .some(({ type }) => type === 'query');
  expect([queriesMessages('M-1'), queriesMessages('pageup')]).toEqual([false, true]);
});

test('the inbox shows capped unread counts with a plus sign', () => {
  const story = Story.online({ columns: 80, rows: 14 }).press('f4');
  const conversations = [{ room: '@bob', unread: 999, capped: true }] as const;
  const threads = [{ room: 'lobby', root: message({ index: 1 }), unread: 1000 }];
  story.hear(inboxEvent({ conversations, threads }));
  expect(rows(story).join()).toMatch(/999\+ unread messages.*1000\+ replies/);
});
