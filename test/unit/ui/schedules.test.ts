/** Tests `/schedule`, `/cover` and `/oncall`, and the subscription to the rooms that have alerts. */

import type { OnCallRow } from '../../../src/chat/values/schedules';
import { parseInput } from '../../../src/client/commands/input';
import { parseScheduleInput } from '../../../src/client/commands/schedules';
import { formatAlertState, formatReachability } from '../../../src/client/text/on-call';
import { menuFor } from '../../../src/ui/completion';
import { runScheduleInput } from '../../../src/ui/schedule-input';
import { MINUTE } from '../client/alerts';
import { roomEvent, TIME } from '../client/events';
import { ALICE, alertRow, BOB, CAROL, monday, onCallRow } from '../client/schedules';
import { TestClient } from './driver';

const HOUR = 60 * MINUTE;
const iso = (time: number) => new Date(time).toISOString();

function parse(typed: string, groups: readonly OnCallRow[] = [onCallRow()], now = TIME) {
  const input = parseInput(typed, 'lobby', 'window');
  const action =
    input.type === 'schedule' ? parseScheduleInput(input, { groups, now, person: 1, timeZone: 'Europe/Paris' }) : input;
  return action.type === 'command' ? action.command : action;
}

describe('/schedule', () => {
  /** It is Sunday 22:00 in London, 23:00 in Paris, and already Monday 11:00 in Auckland and 07:00 in Tokyo. */
  const SUNDAY = Date.parse('2027-01-10T22:00Z');

  test.each([
    [
      'db alice, @bob carol every 7d from mon 09:00 Europe/Berlin',
      { nicks: ['alice', 'bob', 'carol'], days: 7, start: '2027-01-11T09:00', timeZone: 'Europe/Berlin' },
    ],
    ['db alice from Monday 9am in Pacific/Auckland', { start: '2027-01-18T09:00', timeZone: 'Pacific/Auckland' }],
    ['db alice from 2027-03-28 2:30 every 2 weeks UTC', { days: 14, start: '2027-03-28T02:30', timeZone: 'UTC' }],
    ['db alice every day from 22:30', { days: 1, start: '2027-01-11T22:30' }],
    ['db alice bob', { days: undefined, start: '2027-01-11T09:00', timeZone: 'Europe/Paris' }],
    ['oncall from sun 23:30', { nicks: ['alice', 'carol', 'bob'], start: '2027-01-17T23:30', timeZone: 'Asia/Tokyo' }],
    ['@oncall bob @from now @bob', { group: 'oncall', nicks: ['bob', 'from'], start: undefined, present: 'bob' }],
  ])('%s sets a schedule, with a weekday in the zone of the schedule', (typed, fields) => {
    expect(parse(`/schedule ${typed}`, undefined, SUNDAY)).toMatchObject({ type: 'set-schedule', ...fields });
  });

  test('with only a group shows its shifts, and with off removes its schedule', () => {
    expect(parse('/schedule @oncall')).toMatchObject({ query: { what: 'shifts', args: { group: 'oncall' } } });
    expect(parse('/schedule oncall off')).toEqual({ type: 'remove-schedule', group: 'oncall' });
  });

  test.each([
    ['db every 7d', 'needs the usernames'],
    ['db alice every 12h', 'whole days or weeks'],
    ['db alice every', 'whole days or weeks'],
    ['db alice from someday', 'a weekday or a date'],
    ['db alice from mon 25:00', 'a time up to 23:59'],
    ['db alice from', 'a weekday or a date'],
    ['db alice Europe/Atlantis', 'not Europe/Atlantis'],
    ['db alice from mon from tue', 'only once'],
    ['db alice now', 'one username after now'],
  ])('%s is refused in one line with an example', (typed, why) => {
    expect(parse(`/schedule ${typed}`)).toEqual({
      type: 'problem',
      message: expect.stringMatching(new RegExp(`${why}.*, as in /schedule oncall .*$`)),
    });
  });
});

describe('/cover', () => {
  const saturday = monday(0) + (5 * 24 + 9) * HOUR;
  const db = onCallRow({ group: 'db', shifts: [{ ...CAROL, from: monday(0) }] });

  test.each([
    ['now', {}],
    ['4h', { to: iso(TIME + 4 * HOUR) }],
    ['@oncall now for 90 min', { to: iso(TIME + 90 * MINUTE) }],
    ['oncall from sat 18:00 for 6h', { from: iso(saturday), to: iso(saturday + 6 * HOUR) }],
    ['from sat 6pm until 09:00', { from: iso(saturday), to: iso(saturday + 15 * HOUR) }],
    ['from sat 18:00', { from: iso(saturday) }],
    ['for bob', { to: iso(monday(1)) }],
    ['for @carol', { from: iso(monday(2)), to: iso(monday(3)) }],
    ['for bob from 2026-12-01', { from: iso(monday(3)), to: iso(monday(4)) }],
    ['for carol for 1d by bob', { nick: 'bob', from: iso(monday(2)), to: iso(monday(2) + 24 * HOUR) }],
  ])('%s adds an override', (typed, fields) => {
    expect(parse(`/cover ${typed}`)).toEqual({ type: 'add-override', group: 'oncall', ...fields });
  });

  test("covers all of a colleague's shift that an override interrupts", () => {
    const shifts = [
      { ...BOB, from: monday(0), to: saturday },
      { ...CAROL, from: saturday, to: saturday + HOUR, override: 7 },
      { ...BOB, from: saturday + HOUR, to: monday(1) },
      { ...ALICE, from: monday(1), to: monday(2) },
    ];
    expect(parse('/cover for bob', [onCallRow({ shifts })])).toMatchObject({ to: iso(monday(1)) });
  });

  test('finds the group by the colleague or by where the user may cover, and otherwise asks for it', () => {
    expect(parse('/cover for bob', [db, onCallRow()])).toMatchObject({ group: 'oncall' });
    expect(parse('/cover now', [{ ...db, mayCover: false }, onCallRow()])).toMatchObject({ group: 'oncall' });
    expect(parse('/cover now', [db, onCallRow()])).toMatchObject({
      message: expect.stringContaining('/cover @db now'),
    });
  });

  test.each([
    ['', 'needs a time or a colleague, as in'],
    ['oncall', 'needs a time or a colleague, as in'],
    ['bob', 'does not understand "bob"'],
    ['@nothing now', '@nothing has no schedule'],
    ['for dana', 'dana has no coming shift'],
    ['for', 'one username after for'],
    ['from 2020-01-01', 'a future time'],
    ['until never', 'an end that is after its start'],
    ['for 2h until 18:00', 'one start and one end'],
    ['cancel', 'no such override'],
  ])('"%s" puts nobody on call, and says why', (typed, why) => {
    expect(parse(`/cover ${typed}`)).toEqual({ type: 'problem', message: expect.stringContaining(why) });
  });

  test("cancel takes the user's only override, and asks for the number if there are several", () => {
    const override = (id: number, who: typeof BOB) => ({ id, ...who, from: TIME, to: monday(1), mayCancel: true });
    const groups = (...overrides: OnCallRow['overrides']) => [onCallRow({ overrides })];
    const cancel = { type: 'cancel-override', group: 'oncall' };
    expect(parse('/cover cancel', groups(override(7, BOB), override(8, ALICE)))).toEqual({ ...cancel, override: 8 });
    const two = groups(override(1_230_007, ALICE), override(1_230_008, ALICE));
    expect(parse('/cover cancel', two)).toMatchObject({
      message: expect.stringMatching(/cancel 0007 .* or .*cancel 0008 /),
    });
    expect(parse('/cover cancel 0007', two)).toEqual({ ...cancel, override: 1_230_007 });
  });
});

describe('the model', () => {
  /** Enters a command, answers its query, and runs the effect as a view does. */
  function entered(typed: string): TestClient {
    const client = TestClient.online().enter(typed);
    client.answer('schedule', { type: 'answer', what: 'on-call', args: {}, rows: [onCallRow()] });
    const input = client.effects().find((effect) => effect.type === 'schedule');
    return client.act((model) => (input ? runScheduleInput(model, input) : model));
  }

  test('shows the next shifts once a schedule is accepted', () => {
    const client = entered('/schedule oncall bob alice');
    expect(client.effects()).toMatchObject([{ command: { type: 'set-schedule' } }]);
    client.hear({ type: 'ack', id: String(client.chat.posts), seq: 1, position: 2, round: 2 });
    expect(client.effects()[0]).toMatchObject({ query: { what: 'shifts', args: { group: 'oncall' } } });
  });

  test('confirms an override with its times', () => {
    const client = entered('/cover for carol');
    client.hear({ type: 'ack', id: String(client.chat.posts), seq: 1, position: 2, round: 2 });
    expect(client.notices).toEqual([
      'you are on call in @oncall from 2026-12-07 09:00 until 2026-12-14 09:00; /cover cancel undoes it',
    ]);
  });

  test('puts input that the client or the servers refuse back into the draft', () => {
    expect(entered('/schedule oncall bob every 3h').room.draft).toBe('/schedule oncall bob every 3h');
    const client = entered('/cover for bob');
    client.hear({ type: 'error', id: String(client.chat.posts), code: 'forbidden', message: 'no' });
    expect([client.room.draft, client.notices]).toEqual(['/cover for bob', ['no']]);
  });

  test('shows why the schedules cannot be fetched, and posts nothing', () => {
    const client = TestClient.online().enter('/cover now');
    client.effects();
    client.answer('schedule', { type: 'error', code: 'upgrading', message: 'not upgraded' });
    expect([client.effects(), client.notices]).toEqual([[], ['not upgraded']]);
  });

  test('asks the view for the On call screen after /oncall', () => {
    expect(TestClient.online().enter('/oncall').effects()).toEqual([{ type: 'on-call' }]);
  });

  test('keeps the rooms that have alerts current', () => {
    const rows = [{ room: 'ops', firing: 2, unowned: 1 }];
    const client = TestClient.online().hear({ type: 'answer', what: 'alert-rooms', args: {}, rows, isNews: true });
    expect(client.subscribed).toContainEqual(expect.objectContaining({ what: 'alert-rooms' }));
    expect(client.chat.alertRooms).toEqual(rows);
  });

  test.each([
    ['/schedule on', 'oncall'],
    ['/schedule oncall bob al', 'alice'],
    ['/cover on', 'oncall'],
    ['/cover for b', 'bob'],
    ['/webhook prom pages @on', '@oncall'],
  ])('completes %s with %s', (typed, word) => {
    const client = TestClient.online()
      .hear(roomEvent({ nick: 'bob', index: 2 }))
      .type(typed);
    client.answer('groups', {
      type: 'answer',
      what: 'groups',
      args: {},
      rows: [{ name: 'oncall', members: [] }] as never,
    });
    expect(menuFor(client.chat)?.candidates.map(({ text }) => text)).toEqual([word]);
  });
});

test('the state of an open alert and the reachability of a person are put into words', () => {
  const rows = [
    alertRow(1, { pagesMe: true }),
    alertRow(2),
    alertRow(3, { state: 'acknowledged', owner: BOB }),
    alertRow(4, { state: 'snoozed', owner: BOB, until: TIME + HOUR }),
    alertRow(5, { state: 'quiet' }),
  ];
  expect(rows.map((row) => formatAlertState(row, TIME))).toEqual([
    'paging you',
    'not acknowledged',
    'acknowledged by bob',
    'snoozed by bob until 10:10',
    'pages nobody',
  ]);
  expect(formatReachability({ ...BOB, by: ['push', 'mail'] })).toBe('is paged by push and mail');
  expect(formatReachability({ ...BOB, by: ['push'], why: 'declined' })).toBe('has turned urgent messages off');
});
