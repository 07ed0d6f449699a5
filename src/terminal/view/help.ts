/** The contents of the help pane (F1): the most common tasks, and on another page all commands and keys. Pure. */

import { BOTS_AND_LOCKS } from '../../client/commands/bots-and-locks';
import { DEVICES } from '../../client/commands/devices';
import type { CommandEntry } from '../../client/commands/entry';
import { type HelpRow, helpOn, withUsage } from '../../client/commands/input';
import { MESSAGING, UNSENT_MESSAGES } from '../../client/commands/messaging';
import { ON_CALL } from '../../client/commands/on-call';
import { QUERY_COMMANDS } from '../../client/commands/queries';
import { ROOM_OPTIONS } from '../../client/commands/room-options';
import { COMMANDS, helpOf, MESSAGE_COMMANDS } from '../../client/commands/table';
import { memoizeLast } from '../../lib/memoize';
import { shortcutOf } from '../state/actions';
import { wrap } from '../state/cells';
import { ON_CALL_KEYS } from '../state/on-call';
import type { HelpPage } from '../state/state';
import { SGR } from './style';

/** Rows of help, grouped by their heading. */
type Sections = Readonly<Record<string, readonly HelpRow[]>>;

/** The most common tasks. They fit two screens of an 80x24 terminal, and the first three sections fill the first. */
const COMMON_TASKS: Sections = {
  Write: [
    ['Enter, Alt-Enter', 'send; insert a line break (often Shift-Enter too)'],
    ['Tab', 'complete a username, room, command, :emoji: or path'],
    ['Up', 'edit your last message (with the mouse off: Ctrl-X Up)'],
    ['Shift-Up, Enter', 'select a message; open its thread to reply'],
    ['Alt-R', 'react to the last or selected message'],
    ['/upload PATH', 'upload a file; a caption may follow the path'],
  ],
  Read: [
    ['PgUp PgDn', 'scroll; Alt-End jumps to the latest message'],
    ['Alt-A', 'go to the next room or thread with unread messages'],
    ['F4', 'show your mentions, threads and direct messages'],
    ['/search TEXT', 'search messages'],
  ],
  'Get around': [
    ['Ctrl-K', 'find a room, a person or an action'],
    ['Ctrl-N Ctrl-P', 'go to the next or previous room'],
    ['/rooms, /join', 'list all rooms; join one'],
    ['Ctrl-X', 'then A is Alt-A, and 4 is F4, in any terminal'],
    ['/quit', 'quit'],
  ],
  More: [
    ['/msg USERNAME', 'write a direct message'],
    ['Alt-E, Alt-X', 'edit, delete the selected message or your last one'],
    ['/open, /save', 'open the last link or file; download the file'],
    ['/urgent, Ctrl-O', 'page those whom you mention; acknowledge a page'],
    ['Alt-C', 'show the open alerts of all rooms, and who is on call'],
    ['/mute, /pause 2h', 'mute this room; pause all notifications'],
    ['F2, F3', 'show the servers; show plain text, for copying'],
    ['/help COMMAND', 'explain a command; typing / suggests them'],
  ],
};

const COMMAND_GROUPS: Readonly<Record<string, readonly CommandEntry[]>> = {
  'Rooms and messages': [...MESSAGING, ...UNSENT_MESSAGES],
  'Search and look up': QUERY_COMMANDS,
  'Urgent messages, alerts and groups': ON_CALL,
  'Manage a room': ROOM_OPTIONS,
  'Devices, bots and locks': [DEVICES, ...BOTS_AND_LOCKS],
};

/** The message to which a shortcut applies if none is selected, where that is not the last one. */
const DEFAULT_TARGETS: Readonly<Record<string, string>> = { own: 'your last one', open: 'the one that pages you' };

export const KEYS: Sections = {
  'Keys: panes': [
    ['F1', 'the common tasks; pressed again, all commands and keys'],
    ['F2', 'the state of your connection and of the servers'],
    ['F3', 'plain view of the messages, to select and copy text'],
    ['F4', 'your inbox: mentions, unread threads and direct messages'],
    ['Alt-C', 'the On call screen: open alerts, and who is on call'],
    ['Ctrl-X', 'the next key acts as with Alt; 1 to 9 as F1 to F9, 0 as F12'],
    ['mouse', 'scroll, open a room or link; Shift selects text'],
  ],
  'Keys: messages': [
    ['PgUp PgDn', 'scroll, loading earlier messages as needed'],
    ['Alt-Home Alt-End', 'jump to the first loaded message; to the latest'],
    ['Shift-Up Shift-Down', 'select a message (also with Ctrl); Esc deselects'],
    ...MESSAGE_COMMANDS.map(
      (command): HelpRow => [
        shortcutOf(command),
        `${command.title.toLowerCase()}: the selected message, or ${DEFAULT_TARGETS[command.of ?? ''] ?? 'the last one'}`,
      ],
    ),
    ['Enter', 'on an empty line: open the selected thread, or load a gap'],
    ['Ctrl-O', 'acknowledge the urgent message that pages you; same as /ack'],
    ['Alt-V', 'add those whom you mentioned, but who are not in the room'],
  ],
  'Keys: in a thread': [
    ['Alt-S', 'also send the next reply to the room'],
    ['Alt-I', 'follow or unfollow'],
    ['Esc', 'close the thread; its draft is kept'],
  ],
  'Keys: on the On call screen': ON_CALL_KEYS.map(({ key, help }) => [key, help]),
  'Keys: rooms': [
    ['Ctrl-K Alt-K', 'find a room, a person or an action; in a draft only Alt-K'],
    ['Alt-1…9 Ctrl-N Ctrl-P', 'room 1 to 9, next, previous'],
    ['Alt-/', 'return to the room you were in before'],
    ['Alt-A, Alt-N', 'the next unread room or thread; the first unread message'],
  ],
  'Keys: editing': [
    ['Tab Shift-Tab', 'complete a command, username, room, :emoji: or path'],
    ['Up Down', 'edit your last message; move through rows, suggestions or your input history'],
    ['Alt-Enter Shift-Enter', 'insert a line break; so does Enter after ```'],
    ['Ctrl-X Ctrl-E', 'edit the draft in $VISUAL or $EDITOR'],
    ['Ctrl-A Ctrl-E, Alt-< Alt->', 'go to the start, end of the line; of the draft'],
    ['Ctrl-B Ctrl-F, Alt-B Alt-F', 'go back, forward by a character; by a word'],
    ['Ctrl-H Ctrl-D', 'delete the character before, after the cursor'],
    ['Ctrl-W Alt-D Ctrl-U Ctrl-K', 'cut the word before, after; to the line start, end'],
    ['Ctrl-Y', 'insert what was cut last'],
    ['Ctrl-_ Alt-_', 'undo, redo'],
    ['Alt-U', 'make a word upper case'],
  ],
  'Keys: window': [
    ['Ctrl-L', 'redraw the screen'],
    ['Ctrl-Z', 'suspend; fg in the shell resumes'],
    ['Ctrl-C twice', 'quit; so does Ctrl-D on an empty line'],
  ],
};

export const HELP_TITLES = { basics: 'Help (F1 again: all commands and keys)', all: 'Help', admins: 'Help for admins' };

export const helpRows = memoizeLast((page: HelpPage, width: number): readonly string[] => {
  if (page === 'basics') return withHeadings(COMMON_TASKS, width);
  const { rows, last } = helpOn(page === 'admins', 'window');
  const remark = wrap(last, width, '    ');
  if (page === 'admins') return [...inColumns(rows, width), ...remark];
  return [...withHeadings(commandSections(), width), '', ...remark, '', ...withHeadings(KEYS, width)];
});

/** Groups the commands that non-admins may use into help sections. Commands in none of `COMMAND_GROUPS` come last. */
function commandSections(): Sections {
  const grouped = Object.values(COMMAND_GROUPS).flat();
  const groups = { ...COMMAND_GROUPS, 'Settings and more': COMMANDS.filter((entry) => !grouped.includes(entry)) };
  return Object.fromEntries(
    Object.entries(groups).map(([heading, entries]) => [
      heading,
      entries.filter(({ admins }) => !admins).map((entry): HelpRow => [withUsage(entry), helpOf(entry)]),
    ]),
  );
}

/** Renders sections with an empty row between them. Their explanations all start in the same column. */
function withHeadings(sections: Sections, width: number): readonly string[] {
  const left = columnOf(Object.values(sections).flat());
  return Object.entries(sections)
    .flatMap(([heading, rows]) => [
      '',
      ...wrap(heading, width, '').map((row) => `${SGR.bold}${row}${SGR.reset}`),
      ...inColumns(rows, width, left),
    ])
    .slice(1);
}

/** The column in which the explanations start. */
function columnOf(rows: readonly HelpRow[]): number {
  return Math.max(...rows.map(([what]) => what.length)) + 2;
}

/** Renders each key or command with its explanation beside it, or below it if the pane is narrow. */
function inColumns(rows: readonly HelpRow[], width: number, left = columnOf(rows)): readonly string[] {
  if (left < width / 2) return rows.flatMap(([what, does]) => wrap(what.padEnd(left) + does, width, ' '.repeat(left)));
  return rows.flatMap(([what, does]) => [...wrap(what, width, '  '), ...wrap(`  ${does}`, width, '  ')]);
}
