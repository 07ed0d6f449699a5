/** Tests the conversion of local times, on which the handovers of schedules depend. */
import { toInstant } from '../../../src/lib/time-zones';

test.each([
  ['an ordinary local time', 'that time', '2027-01-04T09:00', '2027-01-04T08:00Z'],
  ['a time that the clocks skip', 'a time before the change', '2027-03-28T02:30', '2027-03-28T01:30Z'],
  ['a time that the clocks repeat', 'its first occurrence', '2027-10-31T02:30', '2027-10-31T00:30Z'],
])('%s is converted with the offset of %s', (_, __, local, utc) => {
  expect(toInstant(local, 'Europe/Berlin')).toBe(Date.parse(utc));
});

test.each(['Mars/Olympus', '+01:00', '2027-01-04T09:00Z', 'T12-05', 't1200Z'])(
  '%s is refused, because it is not the name of a known time zone',
  (timeZone) => {
    expect(() => toInstant('2027-01-04T09:00', timeZone)).toThrow(/time zone/i);
  },
);
