/**
 * Works out from a schedule who is on call when (ADR 105). Each instant from the schedule's `since` on belongs to exactly one
 * shift, because a shift ends where the next begins, and the last one has no end.
 */

import { countScan } from '../../../lib/steps';
import { hasAccess, isLockedOut } from '../../rules/visibility';
import type { Schedule } from '../../state/schedules';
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

/** An invitee counts as available, so that a schedule can be made before everybody has joined. */
export function availabilityIn(state: ChatState): Availability {
  return (number) => {
    const person = state.personNumbered(number);
    if (!person) return false;
    return person.state === 'invited' || (hasAccess(state, person.key) && !isLockedOut(state, number));
  };
}

/** Returns a list that begins at this place, and continues in a circle. */
export function rotated<Item>(items: readonly Item[], place: number): readonly Item[] {
  const at = ((place % items.length) + items.length) % items.length;
  return [...items.slice(at), ...items.slice(0, at)];
}

/** Returns who takes the next shift, and the rotation after that. If nobody is available, nobody is skipped. */
function nextTurn(people: readonly number[], isAvailable: Availability) {
  const at = Math.max(0, people.findIndex(isAvailable));
  return { holder: people[at] as number, people: rotated(people, at + 1) };
}

/** Who is on call in the present shift if no override applies. The next person stands in for a holder who is unavailable. */
export function regularPerson({ holder, people }: Schedule, isAvailable: Availability): number {
  return [holder, ...people].find(isAvailable) ?? holder;
}

/** Returns a schedule without the handovers and overrides that have passed at `time`. */
export function advance(before: Schedule, time: number, isAvailable: Availability): Schedule {
  const schedule = before.since > time + DAY_MS ? rewind(before, time) : before;
  const passed = schedule.handovers.filter((at) => at <= time);
  const { holder, people } = passed.reduce((turn) => nextTurn(turn.people, isAvailable), {
    holder: schedule.holder,
    people: schedule.people,
  });
  const limits = schedule.overrides.flatMap(({ from, to }) => [from, to]).filter((at) => at <= time);
  return {
    ...schedule,
    holder,
    people,
    since: Math.max(schedule.since, ...passed, ...limits),
    start: addDays(schedule.start, schedule.days * passed.length),
    handovers: schedule.handovers.slice(passed.length),
    overrides: schedule.overrides.filter(({ to }) => to > time),
  };
}

/**
 * Undoes the handovers that a wrong clock has caused, so that nobody stays on call until that time comes again. The leader
 * then plans their instants anew, and those that have really passed happen again.
 */
function rewind(schedule: Schedule, time: number): Schedule {
  const { since, days, start } = schedule;
  const turns = Math.ceil((since - time) / (days * DAY_MS)) + 1;
  const people = rotated(schedule.people, -turns);
  const holder = people.at(-1) as number;
  return { ...schedule, people, holder, since: time, start: addDays(start, -turns * days), handovers: [] };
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
      turn = nextTurn(turn.people, isAvailable);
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
