/** Runs `/schedule` or `/cover` once the schedules have been fetched. The web app loads this file when it is needed. Pure. */

import { queryOf } from '../chat/api/queries';
import { parseScheduleInput } from '../client/commands/schedules';
import { setDraft } from './drafts';
import type { Effect, Updated } from './effects';
import type { ChatModel } from './model';
import { run } from './run-command';

export function runScheduleInput(before: ChatModel, input: Extract<Effect, { readonly type: 'schedule' }>): Updated {
  const { time: now, person, settings, current } = before;
  const action = parseScheduleInput(input, { groups: input.groups, now, person, timeZone: settings.timeZone });
  const { model, effects } = run(before, action);
  // Input that the client or the servers refuse returns to the draft, so that the user can correct it.
  const typed = `/${input.name} ${input.typed}`;
  if (action.type === 'problem' && current.draft === '')
    return { model: setDraft(model, typed, typed.length), effects };
  if (action.type !== 'command' || !('group' in action.command)) return { model, effects };
  const id = String(model.posts);
  const { type, group } = action.command;
  const entered = { typed, room: current.key, root: current.root, id, unreachable: [] };
  const shows = queryOf(type === 'remove-schedule' ? 'groups' : 'shifts', { group });
  return { model: { ...model, entered, onAck: { id, shows, coverage: { group } } }, effects };
}
