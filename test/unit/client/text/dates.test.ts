import { dateTimeOf, parseFutureTime } from '../../../../src/client/text/dates';

test.each<[string, string | undefined]>([
  ['90m', '2027-01-04 11:30'],
  ['14:00', '2027-01-04 14:00'],
  ['8:30', '2027-01-05 08:30'],
  ['5pm', '2027-01-04 17:00'],
  ['12am', '2027-01-05 00:00'],
  ['12 PM', '2027-01-04 12:00'],
  ['friday 9:30am', '2027-01-08 09:30'],
  ['Tomorrow', '2027-01-05 09:00'],
  ['monday', '2027-01-11 09:00'],
  ['friday 16:00', '2027-01-08 16:00'],
  ['2027-03-01 7:05', '2027-03-01 07:05'],
  ...['', '0m', 'today', 'soon', '25:00', '13pm', '0am', '2027-02-30', '2026-01-01'].map(
    (typed): [string, undefined] => [typed, undefined],
  ),
])(
  'a typed time or duration is parsed as a moment in the future, or rejected (now: Monday, 4 January, 10:00; typed: "%s"; result: %s)',
  (typed, expected) => {
    const time = parseFutureTime(typed, new Date(2027, 0, 4, 10).getTime());
    expect(time && dateTimeOf(time)).toBe(expected);
  },
);
