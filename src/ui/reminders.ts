/** Announces the changes of the messages that the user keeps for later. Pure. */

import { isPaused } from '../chat/features/settings/quiet-hours';
import type { AnswerEvent, ClientEvent } from '../client/session/events';
import { clockOf, formatDay } from '../client/text/dates';
import { withMentionNames } from '../client/text/names';
import { noteOf } from '../client/text/notifications';
import { sanitizeLine } from '../client/text/sanitize';
import { type Effect, noEffects, type PurposeOf, queryFor, type Updated } from './effects';
import type { ChatModel } from './model';
import { notice } from './rooms';

/** Stores the rows, and fetches the messages of the reminders that have just fired. */
export function onReminders(model: ChatModel, { rows }: AnswerEvent<'reminders'>): Updated {
  const waiting = model.reminders.filter(({ due }) => !due);
  const effects = rows
    .filter(
      ({ room, index, at, due }) =>
        due && waiting.some((one) => one.at === at && one.index === index && one.room === room),
    )
    .map(({ room, index, at }) =>
      queryFor({ type: 'reminder', at }, { type: 'history', room, before: index + 1, limit: 1 }),
    );
  return { model: { ...model, reminders: rows }, effects };
}

export function onReminderMessage(model: ChatModel, { at }: PurposeOf<'reminder'>, event: ClientEvent): Updated {
  const message = event.type === 'history' && event.messages.findLast((one) => one.type === 'message');
  if (!message) return noEffects(model);
  const note = noteOf({ ...withMentionNames(model.profiles, message), time: at }, model.nick, true);
  const how = model.preferences.notify;
  const effect: Effect = { type: 'notify', how, title: sanitizeLine(note.title), text: note.body, note };
  const isSilent = how === 'off' || isPaused(model.settings, model.time);
  return { model: notice(model, `${note.title}. The message is in your inbox`), effects: isSilent ? [] : [effect] };
}

/** What to tell the user once the servers have accepted a `later` command. */
export function laterConfirmation({ at, on }: { readonly at: number; readonly on: boolean }): string {
  if (!on) return 'Removed from your inbox';
  return at === 0
    ? 'Saved in your inbox'
    : `Saved in your inbox, with a reminder on ${formatDay(at)} at ${clockOf(at)}`;
}
