/** Checks who may change a schedule, and builds the schedule that a change would give. Commands and their previews share this. */

import { countFrom, listOf, nameOrId, optional, textTo, type ValuesOf } from '../../../lib/schema';
import { mayManageGroup, refuseOnCall } from '../../rules/paging-rights';
import { maySeeGroups } from '../../rules/visibility';
import type { Person } from '../../state/people';
import {
  type HandoverPlan,
  type Override,
  peopleIn,
  type Schedule,
  scheduleOf,
  type Timing,
} from '../../state/schedules';
import { groupNamed, type UserGroup } from '../../state/user-groups';
import { Name, type PersonRef } from '../../values/ids';
import { DAY_MS, MAX_DAYS_AHEAD, MAX_IN_ROTATION, MAX_SHIFT_DAYS } from '../../values/limits';
import { isLocalTime } from '../../values/local-times';
import { type Refusal, refuse } from '../../values/refusals';
import { Settings, TimeZone } from '../settings/settings';
import { advance, availabilityIn, regularPerson, rotated } from './shifts';
import type { Asker } from './user-groups';
import { findMembers, groupToManage, withoutAt } from './user-groups';

const DEFAULT_SHIFT_DAYS = 7;

type AskerAt = Asker & { readonly time: number };

export const SCHEDULE_FIELDS = {
  group: Name,
  nicks: listOf(nameOrId, MAX_IN_ROTATION),
  days: optional(countFrom(1, MAX_SHIFT_DAYS)),
  start: optional(textTo(64)),
  timeZone: optional(TimeZone),
  present: optional(nameOrId),
};
export type ScheduleFields = ValuesOf<typeof SCHEDULE_FIELDS>;

/** Whether somebody may know of a group's schedule. A guest may if it puts them on call. */
export function maySeeSchedule({ state, actor }: Asker, group: UserGroup): boolean {
  const schedule = scheduleOf(state, group);
  const { number = 0 } = state.people.get(actor.person) ?? {};
  return maySeeGroups(state, actor) || (schedule !== undefined && peopleIn(schedule).includes(number));
}

export function findVisibleGroup(asker: Asker, name: string): UserGroup | Refusal {
  const group = groupNamed(asker.state, withoutAt(name));
  return group && maySeeSchedule(asker, group) ? group : refuse('no-such-group', withoutAt(name));
}

export function findScheduled(asker: Asker, name: string) {
  const group = findVisibleGroup(asker, name);
  if ('code' in group) return group;
  const schedule = scheduleOf(asker.state, group);
  return schedule ? { group, schedule } : refuse('no-schedule', group.name);
}

/** Whether somebody may put themselves on call. */
export function mayCover({ state, actor }: Asker, group: UserGroup, { people }: Schedule): boolean {
  return people.includes(state.people.get(actor.person)?.number ?? 0) || mayManageGroup(state, actor, group);
}

/** Cancelling an override puts somebody else on call, so a member may cancel only one that they have made. */
export function mayCancel({ state, actor }: Asker, group: UserGroup, { by }: Override): boolean {
  return by === state.people.get(actor.person)?.number || mayManageGroup(state, actor, group);
}

function presentSchedule({ state, time }: AskerAt, name: string): Schedule | undefined {
  const group = groupNamed(state, withoutAt(name));
  const stored = group && scheduleOf(state, group);
  return stored && advance(stored, time, availabilityIn(state));
}

/** Completes the fields of a change with those of the present schedule, or with the defaults. */
export function timingOf(asker: AskerAt, fields: ScheduleFields): Timing | Refusal {
  const { state, actor } = asker;
  const before = presentSchedule(asker, fields.group);
  // Programs often write seconds, which a handover does not have.
  const start = fields.start?.replace(/(T\d\d:\d\d):00$/, '$1') ?? before?.start ?? '';
  const timeZone = fields.timeZone ?? before?.timeZone ?? state.table(Settings).of(actor.person).timeZone;
  if (!isLocalTime(start)) return refuse('bad-handover');
  return timeZone
    ? { start, days: fields.days ?? before?.days ?? DEFAULT_SHIFT_DAYS, timeZone }
    : refuse('bad-time-zone');
}

function refusePlan({ handovers: [first], start, timeZone }: HandoverPlan, time: number): Refusal | undefined {
  if (first === undefined) return refuse('unknown-time-zone', timeZone);
  if (first <= time) return refuse('handover-in-past', start, timeZone);
  return first > time + MAX_DAYS_AHEAD * DAY_MS ? refuse('too-far-ahead') : undefined;
}

/**
 * Returns the schedule that `set-schedule` would give, and its group. A group that does not exist yet has the number 0.
 * @param planOf gives the instants of a timing; undefined if they are not known
 */
export function proposedSchedule(
  asker: AskerAt,
  fields: ScheduleFields,
  planOf: (timing: Timing) => HandoverPlan | undefined,
): { group: UserGroup; schedule: Schedule } | Refusal {
  const { state, time } = asker;
  const group = groupToManage(asker, fields.group);
  if ('code' in group) return group;
  if (fields.nicks.length === 0) return refuse('empty-rotation');
  const numbersOf = (nicks: readonly PersonRef[]) => {
    const found = findMembers(asker, nicks);
    return 'code' in found ? found : found.map(({ number }: Person) => number);
  };
  const listed = numbersOf(fields.nicks);
  if ('code' in listed) return listed;
  if (listed.length < fields.nicks.length) return refuse('twice-in-rotation');
  const chosen = numbersOf(fields.present === undefined ? [] : [fields.present]);
  if ('code' in chosen) return chosen;

  const isAvailable = availabilityIn(state);
  const before = presentSchedule(asker, fields.group);
  const timing = timingOf(asker, fields);
  if ('code' in timing) return timing;
  const plan = planOf(timing);
  if (!plan) return refuse('schedule-not-planned');
  const [onlyMember] = group.members.length === 1 ? group.members : [];
  const holder = chosen[0] ?? before?.holder ?? onlyMember ?? (listed[0] as number);
  // A changed list without a new start continues after the present person, who could otherwise get two shifts in a row.
  const beginsWithNext = fields.start !== undefined || listed.join() === before?.people.join();
  const people = beginsWithNext ? listed : rotated(listed, listed.indexOf(holder) + 1);
  const { overrides = [], pastOverrides = [], notified = [], skipped = [] } = before ?? {};
  const since = before && regularPerson(before, isAvailable) === holder ? before.since : time;
  const kept = { overrides, pastOverrides, notified, skipped };
  const schedule = { group: group.number, people, holder, since, ...plan, ...kept, pastHandovers: [], dueAt: 0 };
  const known = before ? peopleIn(before) : group.members;
  const added = peopleIn(schedule).filter((one) => !known.includes(one));
  return refusePlan(plan, time) ?? refuseOnCall(state, group.number, added) ?? { group, schedule };
}
