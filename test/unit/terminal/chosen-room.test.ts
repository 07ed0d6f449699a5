/** Tests that a message goes to the room that the user chose, or nowhere, even during an outage or after a slow or refused join. */

import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Command } from '../../../src/chat/api/commands';
import { draftsToSave } from '../../../src/terminal/draft-saver';
import { type Remembered, toRemember } from '../../../src/terminal/remembered-rooms';
import { openRoomsFile } from '../../../src/terminal/window-files';
import { FIRST_JOIN, passToSession, type SessionOfView } from '../../../src/ui/effects';
import { offlineCopyOf, withOfflineCopy } from '../../../src/web/core/offline-copy';
import { OWN, roomEvent, TIME } from '../client/events';
import { idOfRoom } from '../client/rows';
import { Story } from './window-model';

const LOBBY = idOfRoom('lobby');
const INCIDENT = idOfRoom('incident');
const OTHER_ID = 987_654;
const REMEMBERED: Remembered = {
  nick: 'alice',
  rooms: [
    { name: 'lobby', rememberedId: LOBBY, isPrivate: false },
    { name: 'incident', rememberedId: INCIDENT, isPrivate: true },
  ],
};

const offline = (start: ConstructorParameters<typeof Story>[2] = {}) =>
  new Story(undefined, 'login-name', { isDefaultRoom: true, ...start });
const names = (story: Story) => story.rooms.map(({ name }) => name);
const joinOf = (room: string) => roomEvent({ room, nick: 'alice', session: OWN, index: 1, position: 90 });

/** Delivers the server's welcome message, which ends the outage. `rooms` maps the names of the user's rooms to their IDs. */
function welcome(story: Story, rooms: Record<string, number>): Story {
  const listed = { rooms: Object.keys(rooms), roomIds: Object.values(rooms) };
  return story.hear(
    { type: 'welcome', session: OWN, server: 2, person: 1, nick: 'alice', position: 0, ...listed },
    { type: 'status', state: 'online', server: 2, reason: '' },
  );
}

/** Enters a line. @returns the resulting commands and uploads, each with the name or ID of its room */
function sent(story: Story, line: string): readonly string[] {
  story.effects();
  const commands: string[] = [];
  const post = (command: Command) => void commands.push(`${command.type} ${'room' in command && command.room}`);
  for (const effect of story.type(line).press('return').effects()) {
    if (effect.type === 'post') passToSession({ post } as unknown as SessionOfView, effect, story.chat);
    if (effect.type === 'upload') commands.push(`upload ${effect.room}`);
  }
  return commands;
}

describe.each<[string, (story: Story) => Story]>([
  ['/join', (story) => story.enter('/join incident')],
  ['/create', (story) => story.enter('/create incident')],
  ['Ctrl-K', (story) => story.press('C-k').type('incident').press('return')],
])('after the user chooses a room with %s while no server is reachable,', (_, choose) => {
  const interrupted = () => Story.online().hear({ type: 'status', state: 'waiting', server: 0, reason: '' });

  test.each([
    ['a window that has never been online', offline],
    ['a window that has lost its connection', interrupted],
  ])('%s sends messages, actions, files and room options to the chosen room', (_, start) => {
    const story = choose(start());
    const lines = ['secret', '/me whispers', '/upload notes.txt', '/private on'];
    expect(lines.flatMap((line) => sent(story, line))).toEqual(
      ['say', 'say', 'upload', 'set-room-option'].map((type) => `${type} incident`),
    );
  });

  test("a window that knows the chosen room from its last run addresses a message to the room's ID, not its name", () => {
    expect(sent(choose(offline({ remembered: REMEMBERED })), 'secret')).toEqual([`say ${INCIDENT}`]);
  });

  test('the chosen room stays on screen if the user turns out to have been removed from it', () => {
    const story = welcome(choose(offline({ remembered: REMEMBERED })), { lobby: LOBBY });
    expect(story.notices).toContain('you are not in incident; /join incident');
    expect(sent(story, 'secret')).toEqual([`say ${INCIDENT}`]);
  });
});

describe('while online,', () => {
  test('the window stays in a room whose /join was refused, and closes that room once the user switches to another', () => {
    const story = Story.online().enter('/join incident');
    story.hear({ type: 'error', code: 'invite-only', message: 'no', id: '1' });
    expect(story.current).toBe('incident');
    expect(names(story.press('M-1'))).toEqual(['lobby']);
  });

  test('if the room given by --room is refused, a typed message is not posted to another room instead', () => {
    const story = welcome(offline({ room: 'incident', isDefaultRoom: false }), { lobby: LOBBY });
    story.hear({ type: 'error', code: 'invite-only', message: 'no', id: FIRST_JOIN });
    expect(sent(story, 'secret')).toEqual(['say incident']);
  });

  test('the late confirmation of an earlier /join does not switch away from the room of a later /join', () => {
    const story = Story.online().enter('/join dev').enter('/join incident').hear(joinOf('dev'));
    expect(sent(story, 'secret')).toEqual(['say incident']);
  });

  test('a half-typed message does not go to the next room when its room is deleted', () => {
    const story = Story.online().enter('/join incident').hear(joinOf('incident')).type('the password is');
    story.hear(roomEvent({ room: 'incident', event: 'room-deleted', position: 91 }));
    expect(sent(story, ' tulip')).toEqual(['say incident']);
  });

  test('a message does not go to the next room when its room is deleted just before the user starts typing', () => {
    const story = Story.online().enter('/join incident').hear(joinOf('incident'));
    story.hear(roomEvent({ room: 'incident', event: 'room-deleted', position: 91 }));
    expect(sent(story, 'secret')).toEqual(['say incident']);
  });

  test('the window switches to the next room after the user deletes the current room in this window', () => {
    const story = Story.online().enter('/join incident').hear(joinOf('incident'));
    story.hear(roomEvent({ room: 'incident', event: 'room-deleted', session: OWN, position: 91 }));
    expect(names(story)).toEqual(['lobby']);
  });

  test('a message is not sent while /goto is opening another room; pressing Enter again posts it in the current room and cancels the jump', () => {
    const story = Story.online().enter('/goto synod://incident/7');
    expect(sent(story, 'secret')).toEqual([]);
    expect(story.notices.at(-1)).toBe('#incident is not open yet. Send it again to post in #lobby.');
    expect(sent(story, '')).toEqual([`say ${LOBBY}`]);
    const rows = [{ name: 'incident', topic: '', members: 1, private: false }];
    expect(story.answer('jump', { type: 'answer', what: 'rooms', args: {}, rows }).current).toBe('lobby');
  });

  test('after /goto fails to open a link, the next typed message is not posted to the previous room', () => {
    const story = Story.online().enter('/goto synod://incident/7');
    story.answer('jump', { type: 'answer', what: 'rooms', args: {}, rows: [] });
    expect(sent(story, 'secret')).toEqual(['say incident']);
  });
});

describe('a window that has saved its list of rooms in an earlier run', () => {
  const opened = (start = {}) => offline({ remembered: REMEMBERED, ...start });

  test('shows the saved rooms and username before a server answers, and then saves the list that the server sends', () => {
    const story = opened();
    expect([story.chat.nick, story.current, names(story)]).toEqual(['alice', 'lobby', ['lobby', 'incident']]);
    expect(toRemember(welcome(story, { lobby: LOBBY, incident: INCIDENT }).chat)).toEqual(REMEMBERED);
  });

  test('starts in the first saved room if the user is not in the default room', () => {
    expect(names(offline({ remembered: { ...REMEMBERED, rooms: REMEMBERED.rooms.slice(1) } }))).toEqual(['incident']);
  });

  test('addresses a post to the default room by ID, so that the post cannot recreate a deleted room', () => {
    expect(sent(opened(), 'hello')).toEqual([`say ${LOBBY}`]);
  });

  test('sends a half-typed message to its original room, even if that was renamed and another room has taken the old name', () => {
    const story = opened().press('M-2').type('the password is');
    welcome(story, { lobby: LOBBY, renamed: INCIDENT, incident: OTHER_ID });
    expect([story.current, ...sent(story, ' tulip')]).toEqual(['renamed', `say ${INCIDENT}`]);
  });

  test('silently closes a room that no longer exists, and keeps its saved draft', () => {
    const drafts = [{ name: 'incident', text: 'half a thought' }];
    const story = welcome(opened({ drafts }), { lobby: LOBBY });
    expect([names(story), story.notices, draftsToSave(story.state)]).toEqual([['lobby'], [], drafts]);
  });

  test('adopts the new room IDs after the chat was imported', () => {
    const story = welcome(opened(), { lobby: OTHER_ID, incident: OTHER_ID + 1 });
    expect([names(story), story.notices, sent(story, 'hi')]).toEqual([['lobby', 'incident'], [], [`say ${OTHER_ID}`]]);
  });
});

test("a message written in the web app's offline copy is addressed to the room's ID", () => {
  const copy = offlineCopyOf(Story.online().chat, () => Number.POSITIVE_INFINITY);
  const story = offline();
  story.change({ ...withOfflineCopy(story.chat, copy), time: TIME });
  expect(sent(story, 'hello')).toEqual([`say ${LOBBY}`]);
});

test("the file with the saved list of rooms is private, is shared by the user's windows, and does no harm if damaged or deleted", () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-rooms-'));
  const file = path.join(folder, 'rooms-owner.json');
  const open = (isOwn = true) => openRoomsFile(folder, 'owner', () => isOwn);
  try {
    open().save(REMEMBERED);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect([open().found, open().found, open(false).found]).toEqual([REMEMBERED, REMEMBERED, undefined]);
    writeFileSync(file, '{');
    expect(open().found).toBeUndefined();
    open().save(undefined);
    expect(readdirSync(folder)).toEqual([]);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
