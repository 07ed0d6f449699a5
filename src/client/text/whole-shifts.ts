/** The shifts that somebody can cover, which `/cover` and the web app's dialog share. */

import type { ShiftRow } from '../../chat/values/schedules';

/** Returns the shifts that are not over at `time`. The parts of a shift that overrides interrupt are joined into one. */
export function wholeShifts(parts: readonly ShiftRow[], time: number): readonly ShiftRow[] {
  const shifts: ShiftRow[] = [];
  for (const part of parts.filter(({ to }) => !to || to > time)) {
    const at = shifts.findLastIndex(({ override }) => !override);
    const regular = shifts[at];
    const isRest = !part.override && regular?.person === part.person && regular.to !== part.from;
    if (isRest) shifts[at] = { ...regular, to: part.to };
    else shifts.push(part);
  }
  return shifts;
}
