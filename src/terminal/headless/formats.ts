/** The line formats of the line-based client: how `--plain` and `--json` parse input lines and print events. */

import { DEFAULT_SETTINGS, type OwnSettings } from '../../chat/features/settings/settings';
import { MAX_WELCOME_CONVERSATIONS } from '../../chat/values/limits';
import { AUDIT_ROOM, isConversation, roomLabel } from '../../chat/values/names';
import type { Action } from '../../client/commands/actions';
import { helpLines, parseInput, parseJsonInput } from '../../client/commands/input';
import type { AnswerEvent, ClientEvent } from '../../client/session/events';
import { listsOf } from '../../client/session/inbox';
import { clusterLines } from '../../client/text/cluster';
import { formatDay, isSameDay } from '../../client/text/dates';
import {
  answerLines,
  auditLines,
  foundLines,
  inboxLines,
  invitationLines,
  logLine,
  missingText,
  outageText,
  settingsLines,
  threadLines,
} from '../../client/text/events';
import type { RecentMessages } from '../../client/text/recent-messages';
import { type Ignored, isIgnored, withoutIgnored } from '../../client/text/relevance';
import { sanitizeLine } from '../../client/text/sanitize';

/** How lines are read and printed. Each returned text includes its line breaks; '' prints nothing. */
export interface LineFormat {
  /**
   * Parses a line of input.
   * @param room the current room
   * @returns the requested action, and an ID to echo in its result
   */
  parse(line: string, room: string): { readonly action: Action; readonly id: string };
  /**
   * Formats an event.
   * @param nick the user's nick before the event
   * @param recent earlier messages, for quoting in replies
   */
  show(event: ClientEvent, nick: string, recent?: RecentMessages): string;
  /**
   * Formats the output of /help.
   * @param about the argument of /help
   */
  help(about: string): string;
  /** Formats the notice that input now goes to `room`. */
  switched(room: string): string;
  /** Whether errors are printed like other events, and not on standard error. */
  readonly errorsAreEvents: boolean;
}

// ---- --json: one JSON object a line ----------------------------------------------------------------------------

/** Events about the progress of a post are not printed, because a script waits only for the outcome. */
const PROGRESS_EVENTS: ReadonlySet<ClientEvent['type']> = new Set(['sent', 'cancelled', 'restored', 'typing']);

export const jsonFormat: LineFormat = {
  errorsAreEvents: true,
  parse: parseJsonInput,
  show(event) {
    const printed = event.type === 'inbox' ? { type: event.type, ...listsOf(event), id: event.id } : event;
    return PROGRESS_EVENTS.has(event.type) ? '' : `${JSON.stringify(printed)}\n`;
  },
  switched: () => '',
  help: (about) => `${JSON.stringify({ type: 'help', lines: helpLines(about, 'json') })}\n`,
};

// ---- --plain: for pipes, simple terminals and screen readers ------------------------------------------------------

/**
 * Creates the human-readable format of `--plain`.
 * @param now the current time in milliseconds since the epoch. The first date heading is printed when a message from
 * another day appears.
 */
export function plainFormat(now: number): LineFormat {
  let settings: OwnSettings = DEFAULT_SETTINGS;
  let isOpen = false;
  let lastTime = now;
  /** Inserts a date heading before the first message of each day. */
  const dated = (time: number, line: string) => {
    const isNewDay = !isSameDay(time, lastTime);
    lastTime = time;
    return isNewDay ? [`-- ${formatDay(time)} --`, line] : [line];
  };
  const onSettings = (event: AnswerEvent<'own-settings'>) => {
    const lines = event.isNews && !isOpen ? [] : settingsLines(event, settings);
    settings = event.rows[0] ?? DEFAULT_SETTINGS;
    return notices(lines);
  };
  return {
    errorsAreEvents: false,
    parse: (line, room) => ({ action: parseInput(line, room, 'plain'), id: '' }),
    show: (event, nick, recent) => {
      isOpen ||= event.type === 'welcome';
      if (event.type === 'answer' && event.isNews && event.what === (isOpen ? 'branding' : 'levels')) return '';
      const isSettings = event.type === 'answer' && event.what === 'own-settings';
      const lines = isSettings ? onSettings(event) : linesOf(event, { nick, ignored: settings.ignored }, dated, recent);
      return lines.length === 0 ? '' : `${lines.join('\n')}\n`;
    },
    help: (about) => `${helpLines(about, 'plain').join('\n')}\n`,
    switched: (room) => `-- what you type goes to ${sanitizeLine(roomLabel(room))} now\n`,
  };
}

function linesOf(
  event: ClientEvent,
  { nick, ignored }: { nick: string; ignored: Ignored },
  dated: (time: number, line: string) => readonly string[],
  recent?: RecentMessages,
): readonly string[] {
  switch (event.type) {
    case 'room-event':
      // Do not print the edit of an alert's card. Each change of an alert is also posted as a reply, and that reply is printed.
      if (event.room === '' || event.again || (event.event === 'edit' && event.alert)) return [];
      return isIgnored(ignored, event) ? [] : dated(event.time, logLine(event, ignored));
    case 'message': {
      const answered = event.target === undefined ? undefined : recent?.targetOf(event);
      return isIgnored(ignored, event) ? [] : dated(event.time, logLine(event, ignored, answered));
    }
    case 'history':
      if (event.room === AUDIT_ROOM) return notices(auditLines(event));
      return withoutIgnored(ignored, event.messages)
        .filter((message) => message.type === 'message' || message.event === 'omitted')
        .flatMap((message) => dated(message.time, logLine(message, ignored)));
    case 'status':
      return notices([`${event.state}: ${sanitizeLine(event.reason)}`]);
    case 'outage':
      return notices([outageText(event)]);
    case 'discontinuity':
      return notices([missingText(event)]);
    case 'found':
      return notices(foundLines(event, ignored));
    case 'thread':
      return notices(threadLines(event, ignored));
    case 'inbox':
      return notices(inboxLines(event, ignored));
    case 'answer':
      return notices(answerLines(event, ignored));
    case 'cluster':
      return notices(clusterLines(event));
    case 'welcome':
      return notices([
        ...(event.nick === nick ? [] : [`your username here is ${sanitizeLine(event.nick)}`]),
        ...(event.rooms.filter(isConversation).length < MAX_WELCOME_CONVERSATIONS
          ? []
          : [`you have ${MAX_WELCOME_CONVERSATIONS}+ unread conversations; /inbox lists all`]),
      ]);
    case 'error': // Printed on standard error.
    case 'erased': // The deletion itself was printed already.
    case 'ack':
    case 'sent':
    case 'cancelled':
    case 'restored':
    case 'place': // The line-based client never requests these events.
    case 'sidebar':
    case 'sidebar-rows':
    case 'typing':
    case 'upload':
    case 'ended':
      return [];
    case 'invited':
      return notices(invitationLines(event));
  }
}

/** Prefixes the client's own notices with `--`, to distinguish them from posted messages. */
function notices(lines: readonly string[]): readonly string[] {
  return lines.map((line) => `-- ${line}`);
}
