/** Tests that untrusted text, wherever the window shows it, changes only its own cells and never the terminal's state. */

import type { Size } from '../../../src/terminal/state/state';
import { message, OWN, roomEvent, TIME } from '../client/events';
import { HOSTILE, LONG } from './hostile-text';
import { disposeShown, Shown } from './shown';
import { Story } from './window-model';

afterEach(disposeShown);

const WIDE: Size = { columns: 102, rows: 24 };
const NARROW: Size = { columns: 40, rows: 12 };
/** The columns of the message pane in the wide window. */
const CONVERSATION = { from: 19, to: 83 };
/** The messages that follow the hostile text. */
const AFTER = ['next 1', 'next 2', 'next 3'];
const BEFORE = 'said before';
/** The length of a word that takes a row of its own in both window sizes. */
const WORD = 32;

interface TextSite {
  readonly tell: (story: Story, text: string) => void;
  /** Whether the text appears in the message pane, where it may take any number of rows. */
  readonly isSaid?: true;
  /** Returns whether the text may change this cell outside the message pane in the wide window, such as the title row for a room name. */
  readonly own?: (row: number, column: number) => boolean;
  /** Whether the text is in the input, where it moves the cursor. */
  readonly isTyped?: true;
  readonly isNotice?: true;
}

const inTitle = (row: number) => row === 0;
const amongPeople = (row: number, column: number) => row > 0 && row < 22 && column > CONVERSATION.to;

const PLACES: Readonly<Record<string, TextSite>> = {
  'a message': { isSaid: true, tell: (story, text) => story.hear(message({ text, index: 3 })) },
  'a /me action': { isSaid: true, tell: (story, text) => story.hear(message({ text, action: true, index: 3 })) },
  'a nick': { isSaid: true, tell: (story, nick) => story.hear(message({ nick, index: 3 })) },
  'the nick of a joining user': {
    isSaid: true,
    own: amongPeople,
    tell: (story, nick) => story.hear(roomEvent({ nick, index: 2, position: 3 })),
  },
  'a topic': {
    isSaid: true,
    own: inTitle,
    tell: (story, text) => story.hear(roomEvent({ event: 'topic', text, index: 2, position: 3 })),
  },
  'a leave message': {
    isSaid: true,
    tell: (story, text) => story.hear(roomEvent({ event: 'leave', text, index: 2, position: 3 })),
  },
  'a name in the room list': {
    own: (row, column) => row === 3 && column < CONVERSATION.from - 1,
    tell: (story, text) => story.hear(message({ room: `@${text}`, index: 1, position: 3 })),
  },
  'the current room name': {
    own: (row, column) => row === 0 || row === 22 || (row === 3 && column < CONVERSATION.from - 1),
    // Makes the room with the hostile name the current one, so that the messages that the test posts afterwards go there.
    tell: (story, text) => {
      story.hear(message({ room: `x${text}`, index: 1, position: 3 }));
      story.change({ current: story.rooms.at(-1) ?? story.chat.current });
    },
  },
  'a connection error': {
    own: (row) => row === 1,
    // The banner shows the server's reason only during the first connection attempt, so the window is put back into that state.
    tell: (story, reason) => {
      story.change({ connecting: { what: 'connecting', until: 0 } });
      story.hear({ type: 'status', state: 'waiting', server: 0, reason });
    },
  },
  'a file name': {
    isSaid: true,
    tell: (story, name) => story.hear(message({ text: name, index: 3, file: { id: 'f', name, bytes: 1, type: '' } })),
  },
  'an error': { isNotice: true, tell: (story, text) => story.hear({ type: 'error', code: 'x', message: text }) },
  'a query result': {
    own: (row) => row === 2,
    tell: (story, name) =>
      story.hear({
        type: 'answer',
        what: 'rooms',
        args: {},
        rows: [{ name, topic: name, members: 2, private: false }],
      }),
  },
  'a search result': {
    own: (row, column) => row === 2 && column >= CONVERSATION.from,
    tell: (story, text) =>
      story.enter('/search x').answer('search', {
        type: 'found',
        room: '',
        text: 'x',
        messages: [{ ...message({ text, index: 3 }), matches: [[0, 1]] }],
        before: 0,
      }),
  },
  // An "x" is typed first, because the status line shows a different hint for an empty draft, which would count as a changed cell.
  'a draft': { isTyped: true, tell: (story, text) => story.type('x').happen({ type: 'paste', text, time: TIME }) },
};

/** A window that shows the text at `place`, between other messages. */
function around(place: TextSite, text: string, size: Size): Story {
  const story = Story.online(size).hear(message({ nick: 'carol', text: BEFORE, index: 2 }));
  // A second room, so that the list of rooms is shown.
  story.hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN, index: 0 })).change({ notices: [] });
  place.tell(story, text);
  const { current } = story;
  AFTER.forEach((next, at) => {
    story.hear(message({ nick: 'carol', text: next, room: current, index: 4 + at, position: 4 + at }));
  });
  return story;
}

/** The state of a terminal, apart from its cells. */
interface Watched {
  readonly told: string[];
  readonly modes: string;
  readonly type: string;
  readonly cursor: string;
}

function watched(shown: Shown, told: string[], place: TextSite): Watched {
  const { terminal } = shown.screen;
  const { cursorX, cursorY, type } = terminal.buffer.active;
  const cursor = place.isTyped ? 'anywhere' : `${cursorX}, ${cursorY}`;
  return { told: told.splice(0), modes: JSON.stringify(terminal.modes), type, cursor };
}

/** Records all sequences that reach the terminal, other than characters, colours and cursor moves. */
function listen({ screen: { terminal } }: Shown): string[] {
  const told: string[] = [];
  // The window's own title is allowed, if it has no control characters.
  terminal.onTitleChange((title) => /^[^\p{Cc}\p{Cf}]*synod$/u.test(title) || told.push(`title ${title}`));
  terminal.onBell(() => told.push('bell'));
  for (const code of [4, 7, 8, 9, 10, 11, 12, 22, 50, 52, 99, 104, 110, 133, 633, 777, 1337]) {
    terminal.parser.registerOscHandler(code, () => told.push(`OSC ${code}`) > 0);
  }
  terminal.onData((answer) => told.push(`answer ${JSON.stringify(answer)}`));
  return told;
}

/** A reference screen with harmless text in place of the hostile one. */
interface Calm {
  readonly rows: readonly (readonly string[])[];
  /** The row of the first message after the text. */
  readonly to: number;
  readonly status: number;
  readonly watched: Watched;
}

/** One reference screen for each number of rows that the text may take. */
async function calmScreens(place: TextSite, size: Size): Promise<readonly Calm[]> {
  const shown = new Shown(around(place, 'calm', size));
  const words = Array.from(
    { length: place.isNotice ? 2 * size.rows : place.isSaid || place.isTyped ? size.rows : 0 },
    () => 'w'.repeat(WORD),
  );
  const screens: Calm[] = [];
  // The reference texts include a single letter, because it may fit at the end of a row where every longer text would wrap.
  for (const text of ['c', 'calm', ...words.map((_, at) => words.slice(0, at + 1).join(' '))]) {
    shown.story = around(place, text, size);
    shown.paint();
    const rows = await shown.screen.allCells();
    screens.push({ rows, to: goesOnAt(rows), status: statusAt(rows), watched: watched(shown, [], place) });
  }
  return screens;
}

/** The row of the first of the messages that come after the text. */
function goesOnAt(rows: readonly (readonly string[])[]): number {
  return rows.findLastIndex((cells) => textOf(cells).includes(AFTER[0] as string));
}

function statusAt(rows: readonly (readonly string[])[]): number {
  return rows.findLastIndex((cells) => textOf(cells).startsWith(' alice |'));
}

function textOf(cells: readonly string[]): string {
  return cells.map((cell) => cell[0]).join('');
}

/** The cells that differ from the reference screen, apart from the text's own. */
function changedCells(
  place: TextSite,
  size: Size,
  calm: Calm,
  found: readonly (readonly string[])[],
): readonly string[] {
  const isWide = size.columns === WIDE.columns;
  const from = calm.rows.findIndex((cells) => textOf(cells).includes(BEFORE)) + 1;
  const isOwn = (row: number, column: number) => {
    const isThere = !isWide || (column >= CONVERSATION.from && column < CONVERSATION.to);
    if (place.isNotice) return row > calm.status && row < size.rows - 1;
    if (place.isTyped) return row > calm.status;
    return (place.isSaid && row >= from && row < calm.to && isThere) || place.own?.(row, column) === true;
  };
  const changed: string[] = [];
  calm.rows.forEach((cells, row) => {
    cells.forEach((cell, column) => {
      const other = found[row]?.[column];
      if (other !== cell && !isOwn(row, column)) changed.push(`${row}, ${column}: ${cell} is ${other}`);
    });
  });
  return changed;
}

/** Shows all texts one after the other on the same screen, so that any terminal state left behind by one text is noticed with the next. */
async function checkAll(place: TextSite, size: Size, texts: readonly string[]): Promise<void> {
  const calm = await calmScreens(place, size);
  const shown = new Shown(around(place, 'calm', size));
  shown.paint();
  await shown.screen.settled();
  const told = listen(shown);
  for (const text of texts) {
    shown.story = around(place, text, size);
    shown.paint();
    const found = await shown.screen.allCells();
    // The screen is compared with the reference screens (drawn with harmless text) that have the same layout. There can be several of those
    // if the text fills the whole screen.
    const to = goesOnAt(found);
    const status = statusAt(found);
    const alike = calm.filter((screen) => screen.to === to && screen.status === status);
    const changes = alike.map((like) => changedCells(place, size, like, found));
    const [changed = ['it goes on nowhere']] = changes.sort((one, other) => one.length - other.length);
    const seen = { text: text.slice(0, 100), changed: changed.slice(0, 5), ...watched(shown, told, place) };
    expect(seen).toEqual({ text: text.slice(0, 100), changed: [], ...calm[0]?.watched });
  }
}

test('the corpus of terminal injection attacks has at least 200 texts', () => {
  expect(new Set(HOSTILE).size).toBeGreaterThanOrEqual(200);
});

test.each(Object.keys(PLACES))('malicious text in %s changes nothing elsewhere on the terminal screen', (name) =>
  checkAll(PLACES[name] as TextSite, WIDE, HOSTILE),
);

test('a malicious message changes nothing elsewhere on a narrow terminal screen', () =>
  checkAll(PLACES['a message'] as TextSite, NARROW, HOSTILE));

test('a hostile message cannot control the terminal in the copy view (F3)', async () => {
  const place = PLACES['a message'] as TextSite;
  const shown = new Shown(around(place, 'calm', WIDE).press('f3'));
  shown.paint();
  await shown.screen.settled();
  const told = listen(shown);
  const calm = { ...watched(shown, told, place), cursor: '' };
  for (const text of HOSTILE) {
    shown.story = around(place, text, WIDE).press('f3');
    const lines = await shown.lines();
    const seen = { ...watched(shown, told, place), cursor: '' };
    expect({ text, last: lines.findLast((line) => line !== ''), ...seen }).toEqual({
      text,
      last: `09:10 carol: ${AFTER.at(-1)}`,
      ...calm,
    });
  }
});

test.each(['a message', 'a topic', 'a connection error'])(
  'long malicious text in %s changes nothing elsewhere on the terminal screen',
  (name) => checkAll(PLACES[name] as TextSite, WIDE, LONG),
);
