/** Undoing what wrong clocks have caused in a schedule that is at its limits. */
import { rewind } from '../../../src/chat/features/on-call/shifts';
import type { Schedule } from '../../../src/chat/state/schedules';
import { DAY_MS, MAX_OVERRIDES } from '../../../src/chat/values/limits';

test('an override that has ended too early does not come back at the cost of one that was made since', () => {
  const overrideWith = (id: number) => ({ id, person: 1, by: 1, from: DAY_MS, to: 2 * DAY_MS });
  const overrides = Array.from({ length: MAX_OVERRIDES }, (_, at) => overrideWith(at + 2));
  const schedule: Schedule = {
    ...{ group: 1, people: [1], holder: 1, since: 0, notified: [], skipped: [], dueAt: 0 },
    ...{ start: '1970-01-08T00:00', days: 7, timeZone: 'UTC', handovers: [7 * DAY_MS], pastHandovers: [] },
    overrides,
    pastOverrides: [overrideWith(1)],
  };
  expect(rewind(schedule, 0, () => true).overrides).toEqual(overrides);
});
