/**
 * Works out from a schedule who is on call when (ADR 105). Each instant from the schedule's `since` on belongs to exactly one
 * shift, because a shift ends where the next begins, and the last one has no end.
 */

import { countScan } from '../../../lib/steps';
import { isLockedOut } from '../../rules/visibility';
import type { Override, Schedule } from '../../state/schedules';
import type { ChatState } from '../../state/state';
import { DAY_MS } from '../../values/limits';
import { addDays } from '../../values/local-times';

/** `override` is the ID of the override that causes the shift. */
export interface Shift {
  readonly person: number;
  readonly from: number;
  readonly to: number | undefined;
  readonly override: number | undefined;
}

/** Tells whether the person with this numeric ID can take a shift. */
export type Availability = (person: number) => boolean;

/** Somebody who has not joined yet, is suspended or has no credential could not answer a page, and so takes no shift. */
export function availabilityIn(state: ChatState): Availability {
  return (number) => state.personNumbered(number)?.state === 'active' && !isLockedOut(state, number);
}

/** Returns a list that begins at this place, and continues in a circle. */
export function rotated<Item>(items: readonly Item[], place: number): readonly Item[] {
  const at = ((place % items.length) + items.length) % items.length;
  return [...items.slice(at), ...items.slice(0, at)];
}

/**
 * Returns who holds the shift after this many handovers, and the rotation then. A negative number undoes handovers. If nobody
 * is available, nobody is skipped.
 */
function afterTurns(people: readonly number[], turns: number, isAvailable: Availability) {
  const available = people.filter(isAvailable);
  const holder = rotated(available.length > 0 ? available : people, turns - 1)[0] as number;
  return { holder, people: rotated(people, people.indexOf(holder) + 1) };
}

/** Who is on call in the present shift if no override applies. The next person stands in for a holder who is unavailable. */
export function regularPerson({ holder, people }: Schedule, isAvailable: Availability): number {
  return [holder, ...people].find(isAvailable) ?? holder;
}

/**
 * Counts the handovers that have passed at `time`, and returns the last of them and those that remain. Where the schedule has no
 * instants, it counts whole days, which is wrong by an hour at most. That happens after an outage of months, and when a clock
 * that was far ahead is corrected. The handovers that this clock has caused are undone, or one person would stay on call until
 * that time comes again.
 */
function handoversAt({ handovers, days, since }: Schedule, time: number) {
  const shiftMs = days * DAY_MS;
  const estimateFrom = (at: number) => {
    const known = handovers[at] as number;
    const more = Math.floor((time - known) / shiftMs) + 1;
    return { turns: at + more, last: known + (more - 1) * shiftMs, remaining: [known + more * shiftMs] };
  };
  const previous = (handovers[0] ?? 0) - shiftMs;
  // A rotation whose first handover is still far away has had no previous one.
  if (since > time + DAY_MS && previous > time && previous < since + DAY_MS) return estimateFrom(0);
  const turns = handovers.filter((at) => at <= time).length;
  if (turns > 0 && turns === handovers.length) return estimateFrom(turns - 1);
  return { turns, last: handovers[turns - 1] ?? 0, remaining: handovers.slice(turns) };
}

/** Returns a schedule without the handovers and overrides that have passed at `time`. */
export function advance(schedule: Schedule, time: number, isAvailable: Availability): Schedule {
  const { since, start, days } = schedule;
  const { turns, last, remaining } = handoversAt(schedule, time);
  const limits = schedule.overrides.flatMap(({ from, to }) => [from, to]).filter((at) => at <= time);
  // Like a handover, the start of an override is not undone if the clocks are set back a little.
  const hasBegun = ({ from }: Override) => time < from && from <= since && since <= time + DAY_MS;
  return {
    ...schedule,
    ...(turns !== 0 && afterTurns(schedule.people, turns, isAvailable)),
    since: Math.min(time, Math.max(since, last, ...limits)),
    start: addDays(start, days * turns),
    handovers: remaining,
    overrides: schedule.overrides
      .filter(({ to }) => to > time)
      .map((one) => (hasBegun(one) ? { ...one, from: time } : one)),
  };
}

/** Lists the present shift of a schedule that was advanced to the present, and the later ones that begin before `until`. */
export function shiftsOf(schedule: Schedule, isAvailable: Availability, until = Number.POSITIVE_INFINITY): Shift[] {
  const { since } = schedule;
  const overrides = schedule.overrides.filter(({ person }) => isAvailable(person));
  const handovers = [...schedule.handovers];
  const limits = [since, ...handovers, ...overrides.flatMap(({ from, to }) => [from, to])].filter((at) => at >= since);
  let turn = { holder: regularPerson(schedule, isAvailable), people: schedule.people };
  const starts: Omit<Shift, 'to'>[] = [];
  for (const from of [...new Set(limits)].sort((a, b) => a - b)) {
    countScan(overrides.length + 1);
    const isHandover = handovers[0] === from;
    for (; (handovers[0] ?? Number.POSITIVE_INFINITY) <= from; handovers.shift())
      turn = afterTurns(turn.people, 1, isAvailable);
    const override = overrides.findLast((one) => one.from <= from && from < one.to);
    const last = starts.at(-1);
    if (last && last.override === override?.id && (override || !isHandover)) continue;
    starts.push({ person: override?.person ?? turn.holder, from, override: override?.id });
    if (last && from >= until) break;
  }
  const shifts = starts.map((one, at) => ({ ...one, to: starts[at + 1]?.from }));
  return shifts.filter(({ from }, at) => at === 0 || from < until);
}

/** The shifts at whose start somebody else takes over. */
export function takeovers(shifts: readonly Shift[]): readonly Shift[] {
  return shifts.filter(({ person }, at) => at > 0 && person !== shifts[at - 1]?.person);
}
