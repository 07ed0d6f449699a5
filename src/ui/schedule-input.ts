/** Runs `/schedule` or `/cover` once the schedules have been fetched. The web app loads this file when it is needed. Pure. */

import { dateTimeOf } from '#local-times';
import type { Command } from '../chat/api/commands';
import { queryOf } from '../chat/api/queries';
import type { ByName } from '../chat/values/room-address';
import { parseScheduleInput } from '../client/commands/schedules';
import type { Query } from '../client/session/queries';
import { toDate } from '../lib/format';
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
  const shows = action.type === 'command' && confirmationOf(action.command);
  if (!shows) return { model, effects };
  const id = String(model.posts);
  const entered = { typed, room: current.key, root: current.root, id, unreachable: [] };
  return { model: { ...model, entered, onAck: { id, shows } }, effects };
}

/** What to show once the servers have accepted a command. */
function confirmationOf(command: ByName<Command>): string | Query | undefined {
  if (command.type === 'set-schedule') return queryOf('shifts', { group: command.group });
  if (command.type === 'remove-schedule')
    return `@${command.group} has no schedule now; whoever was on call stays its member`;
  if (command.type === 'cancel-override') return `the override in @${command.group} is cancelled`;
  if (command.type !== 'add-override') return undefined;
  const { group, nick, from, to } = command;
  const [start = 'now', end = 'the next handover'] = [from, to].map((one) => one && dateTimeOf(toDate(one).getTime()));
  return `${nick ? `${nick} is` : 'you are'} on call in @${group} from ${start} until ${end}; /cover cancel undoes it`;
}
