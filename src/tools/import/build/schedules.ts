/** Imports the schedule of a group. The instants of its handovers are computed anew, by this machine's time zone data. */

import { keptHandovers, nextExtension, planHandovers } from '../../../chat/features/on-call/handover-times';
import { presentStateOf } from '../../../chat/features/on-call/handovers';
import type { ChatMachine } from '../../../chat/machine';
import { type Schedule, Schedules } from '../../../chat/state/schedules';
import { type UserGroup, UserGroups } from '../../../chat/state/user-groups';
import { requireTemporal } from '../../../lib/time-zones';
import { badInput, type RecordOf, shown } from '../../export/records';

/**
 * Adds a schedule as it is now, which may be many handovers after the export. One whose people are all missing is left out.
 * @param numbersOf finds the numeric IDs of those among the named people whom a group can have
 * @throws ExitError
 */
export function addSchedule(
  state: ChatMachine,
  group: UserGroup,
  { people: names, present, overrides: written = [], ...timing }: NonNullable<RecordOf<'group'>['schedule']>,
  numbersOf: (names: readonly string[]) => readonly number[],
): void {
  requireTemporal();
  const plan = planHandovers(timing);
  if (plan.handovers.length === 0)
    throw badInput(`the group ${shown(group.name)}`, `this machine knows no time zone ${shown(timing.timeZone)}`);
  const people = [...new Set(numbersOf(names))];
  const numberOf = (name: string | undefined) => numbersOf(name ? [name] : [])[0];
  const overrides = written.flatMap(({ nick, from, to, by }) =>
    numbersOf([nick]).map((person) => ({ id: state.newNumber(), person, from, to, by: numberOf(by) ?? 0 })),
  );
  const rotation = {
    group: group.number,
    people,
    holder: numberOf(present) ?? people[0] ?? 0,
    since: state.time,
    ...plan,
    overrides,
  };
  let schedule: Schedule = { ...rotation, pastHandovers: [], pastOverrides: [], notified: [], skipped: [], dueAt: 0 };
  for (;;) {
    const now = presentStateOf(state, schedule, state.time);
    if (!now) return;
    // Nobody has been told of a coming shift in this chat yet. The first sweep does that.
    state.table(Schedules).put({ ...now.schedule, notified: [] });
    state.table(UserGroups).put({ ...group, members: [now.onCall] });
    const { extension } = nextExtension(state, state.time) ?? {};
    if (!extension) return;
    schedule = { ...now.schedule, handovers: [...keptHandovers(now.schedule), ...extension.handovers] };
  }
}
