/** Tests pages from urgent messages, the /group command, and the warnings about people who cannot be reached. */

import type { RowOf } from '../../../src/chat/api/queries';
import type { Urgency } from '../../../src/chat/values/urgency';
import type { ClientEvent } from '../../../src/client/session/events';
import { menuFor } from '../../../src/ui/completion';
import { setDraft } from '../../../src/ui/drafts';
import { currentEscalation } from '../../../src/ui/escalations';
import { inboxCount } from '../../../src/ui/inbox';
import { inputNotes } from '../../../src/ui/input-notes';
import { setUrgent } from '../../../src/ui/reach';
import { message, roomEvent, settingsNews, sidebar, TIME } from '../client/events';
import { TestClient } from './driver';

const PAGE = message({ index: 2, text: '@alice wake up', urgent: true });
const REFUSED = { type: 'error', code: 'upgrading', message: 'not upgraded' } as const;
const news = (what: string, rows: readonly object[]) =>
  ({ type: 'answer', what, args: {}, rows, isNews: true }) as ClientEvent;
const listed = (state = 'waiting', room = 'lobby') => news('urgent-messages', [{ room, index: 2, state }]);
const step = (position: number, called = [1]) =>
  roomEvent({ event: 'urgency', state: 'waiting', called, target: 2, index: 2, position });
const fetched = (urgency: Partial<Urgency> = {}): ClientEvent => ({
  ...{ type: 'history', room: 'lobby', more: false },
  messages: [{ ...PAGE, urgency: { state: 'waiting', called: [1], nick: '_synod', time: TIME, ...urgency } }],
});
const rings = (client: TestClient) => client.effects().filter((effect) => effect.type === 'notify');
const commands = (client: TestClient) => client.effects().flatMap((one) => (one.type === 'post' ? one.command : []));
const queries = (client: TestClient) => client.effects().flatMap((one) => (one.type === 'query' ? one.query : []));
const escalation = (client: TestClient) => client.hear(PAGE, step(3), listed()).answer('escalation', fetched());
const paused = () => TestClient.online().hear(settingsNews({ pausedUntil: TIME + 1 }));
const muted = () => TestClient.online().hear(news('levels', [{ room: 'lobby', level: 'muted' }]));

describe('an urgent message that pages the user', () => {
  test.each([
    ['in view', () => TestClient.online()],
    ['out of view', () => TestClient.online().focus(false)],
    ['during a pause', paused],
    ['in a muted room', muted],
    ['with notifications off', () => TestClient.online().prefer({ notify: 'off' })],
  ])('rings exactly once (case: %s)', (_, client) => {
    expect(rings(escalation(client()))).toMatchObject([
      { isUrgentPage: true, how: 'bell', title: 'Urgent: bob in #lobby' },
    ]);
  });

  test.each([paused, muted])(
    'is shown without ringing during a pause or in a muted room if the user has opted out of urgent messages',
    (client) => {
      const optedOut = escalation(client().hear(news('urgent-setting', [{ on: false }])));
      expect([rings(optedOut), currentEscalation(optedOut.chat)?.index]).toEqual([[], 2]);
    },
  );

  test('rings again each time that the page is repeated, but not twice for the same repetition', () => {
    const client = escalation(TestClient.online());
    client.effects();
    expect(rings(client.hear(step(4)).answer('escalation', fetched()))).toHaveLength(0);
    expect(rings(client.hear(step(5)).answer('escalation', fetched({ time: TIME + 1 })))).toHaveLength(1);
  });

  test('does not ring for a repeated page that the client receives late, if the message has been acknowledged meanwhile', () => {
    const client = escalation(TestClient.online());
    client.effects();
    client.hear(step(4)).answer('escalation', fetched({ state: 'acknowledged', called: undefined, time: TIME + 1 }));
    expect([rings(client), client.hear(news('urgent-messages', [])).chat.escalations]).toEqual([[], []]);
  });

  test('rings without showing its text if the text cannot be fetched, unless the user has opted out of urgent messages', () => {
    const fails = (client: TestClient) => rings(client.hear(listed()).answer('escalation', REFUSED));
    expect(fails(TestClient.online())).toMatchObject([{ isUrgentPage: true, title: 'Urgent: #lobby' }]);
    expect(fails(paused().hear(news('urgent-setting', [{ on: false }])))).toEqual([]);
  });

  test('is shown and rings even if it was sent before the client started', () => {
    const client = TestClient.online().hear(listed());
    expect([currentEscalation(client.chat)?.index, rings(client.answer('escalation', fetched())).length]).toEqual([
      2, 1,
    ]);
  });

  test('rings only for its recipients: another user gets one ordinary notification', () => {
    const client = TestClient.online().focus(false);
    client.hear({ ...PAGE, notifies: 'everyone' }, step(3, [3])).hearAt(TIME + 300_000, step(4, [3]));
    expect(rings(client)).toEqual([
      { type: 'notify', how: 'bell', title: 'synod #lobby', text: 'bob: @alice wake up' },
    ]);
  });

  test('counts once in the inbox, whether or not the user has read it', () => {
    const client = escalation(TestClient.online().focus(false)).hear(sidebar({ read: 1, messages: 2, mentions: [2] }));
    expect([inboxCount(client.chat), inboxCount(client.hear(sidebar({ read: 2 })).chat)]).toEqual([1, 1]);
  });

  test('is acknowledged by /ack, even from another room', () => {
    const client = TestClient.online().enter('/ack');
    expect([commands(client), client.notices.at(-1)]).toEqual([[], 'no urgent message waits for you']);
    client.hear(listed('waiting', 'ops')).enter('/ack');
    expect(commands(client)).toEqual([{ type: 'acknowledge', room: 'ops', index: 2 }]);
  });
});

describe('a draft', () => {
  const QUIET = { nick: 'bob', person: 2, why: 'quiet-hours' } as const;
  const answer = (...rows: RowOf<'unreachable'>[]): ClientEvent => ({
    ...{ type: 'answer', what: 'unreachable', rows },
    args: { room: 'lobby', nicks: ['bob'], urgent: false },
  });
  const later = (ms: number, client: TestClient, typed = '') =>
    client.act((model) => setDraft(model, model.current.draft + typed, 0), undefined, TIME + ms);
  const checks = (client: TestClient) => queries(client).filter((one) => 'what' in one && one.what === 'unreachable');

  test('is checked for unreachable recipients after a delay, by sending only the mentioned names, and again if those change or the result is old', () => {
    const client = TestClient.online().type('Secret: @b').type('ob the password is `@x`');
    expect(checks(client)).toEqual([]);
    expect(checks(later(500, client))).toEqual([
      { type: 'query', what: 'unreachable', args: { room: 'lobby', nicks: ['bob'], urgent: false } },
    ]);
    expect(inputNotes(client.answer('reach', answer(QUIET)).chat)).toEqual(['bob is in quiet hours.']);
    expect(checks(later(60_000, later(5000, client, ' more')))).toEqual([]);
    expect(checks(later(61_000, client, '!'))).toHaveLength(1);
    expect(checks(later(63_000, later(62_000, client, ' @carol')))).toMatchObject([
      { args: { nicks: ['bob', 'carol'] } },
    ]);
  });

  test('without a mention is checked for unreachable people in a direct message, but not in a room', () => {
    expect(queries(later(500, TestClient.online().type('hello')))).toEqual([]);
    expect(checks(later(500, TestClient.online().enter('/msg bob').type('hello')))).toMatchObject([
      { args: { room: '@bob' } },
    ]);
  });

  test('whose check for unreachable people fails shows no warning, and is not checked again', () => {
    const client = later(500, TestClient.online().type('@bob hi')).answer('reach', REFUSED).answer('groups', REFUSED);
    client.effects();
    expect([checks(later(90_000, client, '!')), inputNotes(client.chat), client.notices]).toEqual([[], [], []]);
  });

  test('that mentions a group with many unreachable members shows one combined warning', () => {
    const rows = ['a', 'b', 'c', 'd', 'e'].map((nick, at) => ({ ...QUIET, nick, person: 5 + at }));
    const client = later(500, TestClient.online().type('@ops')).answer('reach', answer(...rows));
    expect(inputNotes(client.chat)).toEqual(['5 people cannot be reached now: a, b, c and 2 more.']);
  });

  test('once sent, causes a notice only about those unreachable people who were not already named in a warning while typing', () => {
    const client = later(500, TestClient.online().type('@bob @carol')).answer('reach', answer(QUIET));
    client.enter().hear(answer(QUIET, { ...QUIET, nick: 'carol', person: 3 }));
    expect([inputNotes(client.chat), client.notices]).toEqual([[], ['carol is in quiet hours']]);
  });

  test('that is urgent but mentions nobody shows a warning, and is sent only by a second Enter', () => {
    const client = TestClient.online().type('/urgent @channel help');
    expect(inputNotes(client.chat)).toEqual([expect.stringContaining('would page nobody')]);
    expect([commands(client.enter()), commands(client.enter())]).toMatchObject([[], [{ kind: 'urgent' }]]);
  });

  test('is urgent only for the one message after the Urgent button is pressed, including a retry of that message', () => {
    const client = TestClient.online()
      .act((model) => setUrgent(model, true))
      .enter('@bob help')
      .enter('thanks')
      .hear({ ...REFUSED, id: '1' })
      .enter('/retry');
    expect(commands(client)).toMatchObject([
      { kind: 'urgent' },
      { kind: 'message' },
      { kind: 'urgent', text: '@bob help' },
    ]);
  });

  test('that contains an @ fetches the groups once, and offers them for completion', () => {
    const client = TestClient.online().type('@').type('o');
    expect(queries(client)).toMatchObject([{ what: 'groups' }]);
    const row = { id: 9, name: 'oncall', members: [{ person: 2, nick: 'bob' }], managers: [], mayManage: false };
    client.answer('groups', { type: 'answer', what: 'groups', args: {}, rows: [row] });
    expect(menuFor(client.chat)?.candidates).toEqual([{ text: '@oncall', note: 'group: bob' }]);
  });
});

test.each([
  ['set @bob, carol', [{ type: 'set-group', group: 'oncall', nicks: ['bob', 'carol'] }]],
  ['set -', [{ type: 'set-group', group: 'oncall', nicks: [] }]],
  ['set', []],
  ['remove bob', [{ type: 'set-group', group: 'oncall', nicks: ['bob'], change: 'remove' }]],
  ['managers rota', [{ type: 'set-group-managers', group: 'oncall', nicks: ['rota'] }]],
  ['fallback @leads 10', [{ type: 'set-group-fallback', group: 'oncall', fallback: 'leads', afterMinutes: 10 }]],
  ['fallback off', [{ type: 'set-group-fallback', group: 'oncall', fallback: '', afterMinutes: 15 }]],
  ['fallback leads 60', []],
  ['delete', [{ type: 'remove-group', group: 'oncall' }]],
  ['delete bob', []],
])(
  '/group turns valid arguments into group commands, and sends nothing for invalid ones (/group @oncall %s sends %j)',
  (typed, sent) => {
    expect(commands(TestClient.online().enter(`/group @oncall ${typed}`))).toEqual(sent);
  },
);

test('/mail with an argument that is not a confirmation code shows its usage', () => {
  const client = TestClient.online().enter('/mail unread');
  expect([commands(client), client.notices.at(-1)]).toEqual([[], expect.stringContaining('unread on|off')]);
});
