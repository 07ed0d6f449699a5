/** What happens while the pane is scrolled up. */

import fc from 'fast-check';
import { formatCounts } from '../../../src/terminal/view/status';
import { MAX_ENTRIES, MAX_ENTRIES_SCROLLED } from '../../../src/ui/messages';
import { message, OWN, roomEvent, sidebar } from '../client/events';
import { inputRows, rows, Story } from './window-model';

function messages(from: number, to: number) {
  return Array.from({ length: to - from + 1 }, (_, at) => message({ index: from + at, text: `line ${from + at}` }));
}

function scrolledUp(): Story {
  const story = Story.online()
    .hear(...messages(2, 60))
    .press('pageup');
  story.effects();
  return story;
}

function room(story: Story) {
  const [only] = story.rooms;
  if (!only) throw new Error('there is a room');
  return only;
}

describe('a message that comes while the pane is scrolled up', () => {
  test('is unread until the person scrolls down to it', () => {
    const story = scrolledUp().hear(message({ index: 61 }), message({ index: 62, text: 'alice: look' }));
    expect(room(story)).toMatchObject({ unread: 2, mentions: 1, readThrough: 60 });
    expect(rows(story).at(-1)).toMatch(/^ \d+ messages below, 2 new: PgDn, Alt-End$/);
    expect(formatCounts(story.chat.current)).toBe(' 2 !1');
    story.press('pagedown', 'pagedown');
    expect(room(story)).toMatchObject({ scrolled: undefined, unread: 0, mentions: 0, readThrough: 62, divider: 60 });
    expect(rows(story).slice(-4)).toEqual([' -- new --', ' bob  09:10', '   hello', ' ! alice: look']);
  });

  test('causes a notification if it mentions the person', () => {
    const story = scrolledUp().hear(message({ index: 61, text: 'alice: look' }));
    expect(story.effects()).toContainEqual({
      type: 'notify',
      how: 'bell',
      title: 'synod #lobby',
      text: 'bob: alice: look',
    });
  });

  test('is not reported as read before the person has scrolled down', () => {
    const story = scrolledUp().hear(sidebar({ room: 'lobby', read: 60 }));
    story.effects();
    story.hear(...messages(61, 100));
    expect(story.effects().filter(({ type }) => type === 'read')).toEqual([]);
    story.press('pagedown', 'pagedown');
    const told = story.effects().flatMap((effect) => (effect.type === 'read' ? [effect.index] : []));
    expect(told.at(-1)).toBeLessThan(100);
    story.press('pagedown', 'pagedown', 'pagedown');
    expect(story.effects()).toContainEqual({ type: 'read', room: 'lobby', index: 100 });
  });

  test('stays unread after the user looks at another room or window', () => {
    const story = scrolledUp().hear(...messages(61, 63));
    story.happen({ type: 'focus', focused: false }).happen({ type: 'focus', focused: true });
    expect(room(story)).toMatchObject({ unread: 3, readThrough: 60 });
    story.enter('/query bob').press('M-1');
    expect(room(story)).toMatchObject({ unread: 3, readThrough: 60, divider: 60 });
  });

  test('is marked read when the user posts, because posting scrolls to the end', () => {
    const story = scrolledUp()
      .hear(...messages(61, 63))
      .enter('hi');
    expect(room(story)).toMatchObject({ scrolled: undefined, unread: 0, readThrough: 63, divider: 60 });
  });
});

describe('the divider before new messages', () => {
  test("does not appear before the user's own messages", () => {
    const story = scrolledUp()
      .hear(...messages(61, 61))
      .press('pagedown', 'pagedown');
    expect(rows(story).join('\n')).toContain('-- new --');
    const other = Story.online().hear(message({ index: 2 }));
    other.hear(sidebar({ room: 'lobby', read: 2 }));
    other.happen({ type: 'focus', focused: false }).happen({ type: 'focus', focused: true });
    other.hear(message({ index: 3, session: OWN, nick: 'alice' }), message({ index: 4 }));
    expect(rows(other).join('\n')).not.toContain('-- new --');
  });

  test('is removed by /clear', () => {
    const story = scrolledUp()
      .hear(...messages(61, 63))
      .press('pagedown', 'pagedown')
      .enter('/clear');
    story.hear(message({ index: 64 }));
    expect(rows(story).join('\n')).not.toContain('-- new --');
  });
});

describe('the indicator of messages below the view', () => {
  test('counts messages that are not loaded', () => {
    const story = scrolledUp();
    const before = Number(/\d+/.exec(rows(story).at(-1) ?? '')?.[0]);
    story.hear(message({ index: 5000 }));
    expect(rows(story).at(-1)).toBe(` ${before + 4940} messages below, 4940 new: PgDn, Alt-End`);
  });
});

describe('a notice while the pane is scrolled up', () => {
  test.each([
    ['an own post that was refused', 'not posted: too long: hello'],
    ['a server that was lost', 'reconnected after'],
  ])('is shown and keeps the scroll position if it reports %s', (what, expected) => {
    const story = scrolledUp().enter('hello').press('pageup');
    const before = rows(story);
    const outage = {
      type: 'outage',
      reason: 'lost',
      from: 1,
      to: 3,
      afterMs: 420,
      lost: 0,
      resent: 1,
      doubled: 0,
    } as const;
    if (what.startsWith('an own')) story.hear({ type: 'error', code: 'x', message: 'too long', id: '1' });
    else story.hear(outage);
    const told = rows(story);
    expect(inputRows(story).join('\n')).toContain(expected);
    expect(told.slice(-11, -1)).toEqual(before.slice(-11, -1));
  });
});

test('a message counts as read if and only if it has been on screen', async () => {
  const happenings = fc.array(
    fc.oneof(fc.constantFrom('hear', 'hear', 'hear', 'own', 'pageup', 'pagedown', 'blur', 'focus', 'away', 'back')),
    { maxLength: 60 },
  );
  await fc.assert(
    fc.property(happenings, (all) => {
      const story = Story.online()
        .hear(...messages(2, 40))
        .enter('/query bob')
        .press('M-1');
      let index = 40;
      for (const what of all) {
        const was = room(story);
        if (what === 'hear') story.hear(message({ index: ++index }));
        else if (what === 'own') story.hear(message({ index: ++index, session: OWN, nick: 'alice', seq: index }));
        else if (what === 'blur' || what === 'focus') story.happen({ type: 'focus', focused: what === 'focus' });
        else if (what === 'away' || what === 'back') story.press(what === 'away' ? 'M-2' : 'M-1');
        else story.press(what);
        const now = room(story);
        const others = [...now.entries].filter((entry) => entry.type === 'message' && entry.session !== OWN);
        const { readThrough = 0 } = now;
        const after = others.filter((entry) => entry.type === 'message' && entry.index > readThrough);
        expect(readThrough).toBeGreaterThanOrEqual(was.readThrough ?? 0);
        expect(now.unread).toBe(after.length);
        if (now.unread > 0) expect(now.divider).toBeLessThanOrEqual(readThrough);
        const isAtEnd = story.chat.focused && story.current === 'lobby' && !now.scrolled;
        if (isAtEnd) expect(now.unread).toBe(0);
        expect(now.entries.length).toBeLessThan(MAX_ENTRIES);
      }
    }),
  );
});

describe('a room whose join is confirmed late', () => {
  const joinOf = (room: string) => roomEvent({ room, nick: 'alice', session: OWN, index: 1, position: 90 });

  test('does not pull the user back from another room; a user who has stayed in it keeps the draft that they typed meanwhile', () => {
    const story = Story.online().enter('/query bob').press('M-1').enter('/join dev').press('M-3');
    story.hear(joinOf('dev'));
    expect(story.current).toBe('@bob');
    expect(inputRows(story)[0]).toBe('-- you joined #dev: /join dev shows it');
    const typing = Story.online().enter('/join dev').type('secr').hear(joinOf('dev'));
    expect([typing.current, typing.room.draft]).toEqual(['dev', 'secr']);
  });
});

test('adding a message to a room that holds the maximum number of loaded messages does not scan all of them', () => {
  let looks = 0;
  const counted = (index: number) => {
    const chatMessage = message({ index });
    return Object.defineProperty(chatMessage, 'text', {
      get: () => {
        looks += 1;
        return 'hello';
      },
    });
  };
  const story = Story.online()
    .hear(...messages(2, 60))
    .press('pageup');
  for (let index = 61; index <= MAX_ENTRIES_SCROLLED + 100; index += 1) story.hear(counted(index));
  looks = 0;
  for (let index = MAX_ENTRIES_SCROLLED + 101; index <= MAX_ENTRIES_SCROLLED + 200; index += 1)
    story.hear(counted(index));
  expect(room(story).unread).toBeGreaterThan(19_000);
  expect(looks).toBeLessThan(1000);
});

test('PgUp does not scroll if there are no earlier messages', () => {
  const story = Story.online({ columns: 20, rows: 5 }).enter('/query bob').press('pageup');
  story.hear(message({ room: '@bob', index: 1, position: 9, text: 'hey' }));
  expect(rows(story).join('\n')).toContain('hey');
});

test('messages that the user jumped over stay unread until the user scrolls through them', () => {
  const story = scrolledUp()
    .hear(...messages(61, 200))
    .enter('/goto #150');
  expect(room(story)).toMatchObject({ unread: 140, readThrough: 60 });
  story.press('M-n');
  expect(room(story).readThrough).toBeGreaterThan(60);
  for (let page = 0; page < 4; page += 1) story.press('pagedown');
  expect(room(story).unread).toBeLessThan(80);
});
