/** The help dialog: keyboard shortcuts, message formatting and slash commands. */

import type { CommandEntry } from '../../client/commands/entry';
import type { HelpRow } from '../../client/commands/input';
import { PEOPLE_FOR_ADMINS } from '../../client/commands/people';
import { COMMANDS, helpOf } from '../../client/commands/table';
import { CONTROL } from '../core/screen';
import { ACKNOWLEDGE_KEY } from '../view/urgent';
import { Group } from './layout';
import { useDialogContext } from './queries';

const KEYS: readonly HelpRow[] = [
  [`${CONTROL} K`, 'Go to a room, a person or a setting'],
  ['Alt ↑, Alt ↓', 'Previous or next room'],
  ['Alt Shift ↑, Alt Shift ↓', 'Previous or next unread room'],
  [`${CONTROL} B, ${CONTROL} I`, 'Bold, italic'],
  ['Enter, Shift Enter', 'Send, or start a new line'],
  ['↑', 'Edit your last message (if the input is empty)'],
  ['Tab', 'Complete a username'],
  ['Shift Tab', 'Move the focus to the messages'],
  ['↑, ↓, Enter', 'In the messages: select one, and open its menu'],
  [ACKNOWLEDGE_KEY, 'Acknowledge the urgent message that is paging you'],
  ['PgUp, PgDn', 'Scroll'],
  ['Esc', 'Close, cancel, or go back to the input. Otherwise, mark the room as read'],
];
const FORMATTING: readonly HelpRow[] = [
  ['**bold** *italic* ~~struck~~ `code`', 'Emphasis'],
  ['```js', 'Code block with syntax highlighting'],
  ['> text', 'Quote'],
  ['- text', 'List'],
  ['- [ ] text', 'Task'],
  ['## Text', 'Heading'],
  ['@username @here #room :tada:', 'Mentions, rooms and emoji, completed as you type'],
  ['//text', 'Send a message that starts with a slash'],
];

/** The names of the commands under each heading. A command that is not named here is listed under "Other commands". */
const HEADINGS = {
  'Message commands':
    'msg me urgent ack reply react thread pin unpin pins later edit delete copy more retry cancel search goto open',
  'Room commands': 'join create leave rooms names topic invite level mute',
  'Profile and people commands': 'profile nick status devices set whois ignore people groups group allow-urgent',
  'Moderator commands': 'options op silence kick retain rename delete-room',
  'Bot, webhook and lock commands': 'bot webhook lock unlock locks',
};
/** Commands that need a terminal's screen or file system. */
const TERMINAL_ONLY = ['clear', 'inbox', 'save', 'upload'];

function headingOf({ name, admins }: CommandEntry): string {
  if (admins) return 'Admin commands';
  return Object.entries(HEADINGS).find(([, names]) => names.split(' ').includes(name))?.[0] ?? 'Other commands';
}

function commandsUnder(heading: string): readonly HelpRow[] {
  return COMMANDS.filter((command) => headingOf(command) === heading && !TERMINAL_ONLY.includes(command.name)).map(
    (command) => [`/${command.name} ${command.usage}`, helpOf(command)],
  );
}

export function Help() {
  const { profiles, nick } = useDialogContext().chat.model;
  return (
    <>
      <Section title="Keyboard shortcuts" rows={KEYS} Term="kbd" />
      <Section title="Formatting" rows={FORMATTING} />
      {[...Object.keys(HEADINGS), 'Other commands'].map((heading) => (
        <Section key={heading} title={heading} rows={commandsUnder(heading)} />
      ))}
      {profiles?.of(nick)?.admin && (
        <Section title="Admin commands" rows={[...PEOPLE_FOR_ADMINS, ...commandsUnder('Admin commands')]} />
      )}
    </>
  );
}

function Section({ title, rows, Term = 'code' }: { title: string; rows: readonly HelpRow[]; Term?: 'kbd' | 'code' }) {
  return (
    <Group title={title}>
      <dl class="help" tabIndex={0}>
        {rows.map(([typed, does]) => (
          <div key={typed}>
            <dt>
              {typed.split(', ').map((one) => (
                <Term key={one}>{one}</Term>
              ))}
            </dt>
            <dd>{does}</dd>
          </div>
        ))}
      </dl>
    </Group>
  );
}
