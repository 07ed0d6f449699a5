/** A chat whose group `@oncall` follows a schedule. */

import type { Command, CommandOf } from '../../../src/chat/api/commands';
import { nextExtension } from '../../../src/chat/features/on-call/handover-times';
import { groupNamed } from '../../../src/chat/state/user-groups';
import { keyFor } from '../../support/people';
import { monitored } from './monitor';
import { nicksOf, post } from './on-call';
import { ALICE, type Done, sweepDue, type World } from './world';

/** A Monday, at 13:00 in Berlin. */
export const NOW = '2027-01-04T12:00Z';

export function setSchedule(more: Partial<CommandOf<'set-schedule'>> = {}): Command {
  const timing = { days: 7, start: '2027-01-11T09:00', timeZone: 'Europe/Berlin' };
  return { type: 'set-schedule', group: 'oncall', nicks: ['carol', 'dave', 'bob'], ...timing, ...more };
}

/** Creates a chat in which Bob is the fixed member of `@oncall`. Only the wall clock is in 2027, so that no session expires. */
export function unscheduled(): World {
  const world = monitored();
  world.jumpMs = Date.parse(NOW) - world.timeMs;
  world.apply();
  return world;
}

/** Like `unscheduled`, with Bob on call until next Monday, then Carol, and then Dave. */
export function scheduled(more: Partial<CommandOf<'set-schedule'>> = {}): World {
  const world = unscheduled();
  post(world, ALICE, setSchedule(more));
  return world;
}

/** Sets the wall clock, and does what a leader then would. @returns the events of that work */
export function goTo(world: World, time: string | number): Pick<Done, 'events'> {
  const before = world.history.length;
  const instant = new Date(time).getTime();
  world.jumpMs = instant - world.timeMs;
  for (let round = 0; round < 20; round += 1) {
    const isDue = world.state.time !== instant || sweepDue(world.state, world.timeMs);
    const { extension } = nextExtension(world.state, instant) ?? {};
    if (isDue) world.sweep(0);
    if (extension) world.apply({ type: 'extend-schedule', ...extension });
    if (!isDue && !extension) return { events: world.history.slice(before) };
  }
  throw new Error('the leader finds no end of its work');
}

export function onCall(world: World, group = 'oncall'): string {
  return nicksOf(world, groupNamed(world.state, group)?.members);
}

/** The texts that a person got in their conversation with themselves. */
export function noticesTo(session: string, { events }: Pick<Done, 'events'>): readonly string[] {
  const key = keyFor(session);
  return events.filter(({ kind, room }) => kind === 'notice' && room.split(key).length === 3).map(({ text }) => text);
}

/** The message of a command's refusal, or `ok`. */
export function answerTo(world: World, session: string, command: Command): string {
  const { refusal } = post(world, session, command).outcomes[0] ?? {};
  return refusal?.message ?? 'ok';
}
