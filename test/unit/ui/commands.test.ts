/** What entered text and slash commands do. */

import { message, OWN, roomEvent, sidebar } from '../client/events';
import { TestClient } from './driver';

function names(client: TestClient): readonly string[] {
  return client.rooms.map(({ name }) => name);
}

describe('a /retain that deletes messages', () => {
  const refusal = (id: string) =>
    ({ type: 'error', code: 'deletes-messages', message: 'this would delete 3 of the 9 messages', id }) as const;
  const requested = (client: TestClient) =>
    client.effects().flatMap((effect) => {
      return effect.type === 'post' && effect.command.type === 'retain'
        ? [[effect.command.room, effect.command.confirmed]]
        : [];
    });

  test('first says how many it would delete, and deletes them when it is entered again', () => {
    const client = TestClient.online().enter('/retain 1d').hear(refusal('1'));
    expect(requested(client)).toEqual([['lobby', false]]);
    expect(client.notices).toEqual([
      'this would delete 3 of the 9 messages. Nothing was changed: enter /retain 1d again to confirm',
    ]);
    expect(requested(client.enter('/retain 1d'))).toEqual([['lobby', true]]);
    // A confirmation is valid only once.
    expect(requested(client.enter('/retain 1d'))).toEqual([['lobby', false]]);
  });

  test('is not confirmed by entering it again with a different limit, in a different room, or after other input', () => {
    const again = '/retain 1d';
    expect(requested(TestClient.online().enter(again).enter(again))).toEqual(Array(2).fill(['lobby', false]));
    const told = () => {
      const client = TestClient.online().hear(roomEvent({ nick: 'alice', session: OWN, room: 'dev', index: 2 }));
      client.show(1).enter(again).hear(refusal('1')).effects();
      return client;
    };
    expect(requested(told().enter('/retain 2d'))).toEqual([['lobby', false]]);
    expect(requested(told().enter('hi').enter(again))).toEqual([['lobby', false]]);
    expect(requested(told().show(2).enter(again))).toEqual([['dev', false]]);
  });
});

test('an error that is unrelated to any post is shown in the current room', () => {
  const client = TestClient.online().enter('/topic x').hear({ type: 'error', code: 'x', message: 'no', id: '1' });
  client.hear({ type: 'error', code: 'x', message: 'neither' });
  expect(client.notices).toEqual(['no', 'neither']);
});

describe('quitting', () => {
  test('/quit closes the session once, without leaving any room', () => {
    const client = TestClient.online().enter('/quit').enter('/quit');
    expect(client.effects()).toEqual([{ type: 'close' }]);
    expect(names(client)).toEqual(['lobby']);
  });
});

test('/join of an unknown room does not create it, and suggests similar names', () => {
  const client = TestClient.online().enter('/join carol');
  expect(client.effects()).toEqual([
    { type: 'post', id: '1', command: { type: 'join', room: 'carol', create: false } },
  ]);
  client.hear({ type: 'error', code: 'no-such-room', message: '', id: '1' });
  expect(client.effects()).toMatchObject([{ query: { what: 'similar', args: { room: 'carol' } } }]);
  client.hear({
    type: 'answer',
    what: 'similar',
    args: { room: 'carol' },
    rows: [{ name: '@carol' }, { name: 'carols' }],
  });
  expect(client.notices.join('\n')).toMatch(
    /there is no #carol; did you mean \/msg carol or \/join carols\?\n.*\/create carol /,
  );
  expect(client.show(1).rooms).toHaveLength(1);
  expect(client.enter('/create carol').effects()).toMatchObject([{ command: { room: 'carol', create: true } }]);
});

test('/delete-room deletes messages only when it is entered again, after the warning', () => {
  const client = TestClient.online();
  const confirms = () => client.enter('/delete-room').effects();
  const warn = (id: string) =>
    client.hear({ type: 'error', code: 'deletes-messages', message: 'this would delete', id });
  expect([confirms(), confirms()].flat()).toMatchObject(Array(2).fill({ command: { confirmed: false } }));
  expect(warn('2').notices.join()).toContain(
    'this would delete. Nothing was changed: enter /delete-room again to confirm',
  );
  client.enter('/names').effects();
  expect(confirms()).toMatchObject([{ command: { confirmed: false } }]);
  warn('3');
  expect(confirms()).toMatchObject([{ command: { type: 'delete-room', room: 'lobby', confirmed: true } }]);
});

test.each([
  ['/people remove bob', { command: { type: 'remove-person' } }],
  ['/people recover bob', { invitation: { type: 'recover' } }],
])(
  'the command %s first lists the webhooks and bots that it would stop, and runs when entered again',
  (typed, effect) => {
    const client = TestClient.online();
    expect(client.enter(typed).effects()).toMatchObject([
      { query: { what: 'owned-bots', args: { owner: 'bob' } } },
      { query: { what: 'command' in effect ? 'join-links' : 'recovery-effect' } },
    ]);
    client.answer('review', { type: 'answer', what: 'join-links', args: {}, rows: [] });
    expect(client.notices.join('\n')).toContain('enter it again to confirm');
    expect(client.enter(typed).effects()).toMatchObject([effect]);
  },
);

test('/devices stolen first lists the credentials that it would revoke, and takes effect when it is entered again', () => {
  const client = TestClient.online();
  const typed = '/devices stolen my phone since 2026-11-24 keep 4, 7';
  const args = { device: 'my phone', since: new Date(2026, 10, 24).getTime(), keep: [4, 7] };
  expect(client.enter(typed).effects()).toMatchObject([{ query: { what: 'made-with', args } }]);
  // Nothing can be confirmed before the list has arrived.
  expect(client.enter(typed).effects()).toMatchObject([{ query: { what: 'made-with' } }]);
  client.answer('review', { type: 'answer', what: 'made-with', args, rows: [] });
  expect(client.notices).toEqual(['what would end: none', expect.stringContaining('enter it again to confirm')]);
  expect(client.enter(typed).effects()).toMatchObject([{ command: { ...args, stolen: true } }]);
});

test('a deleted room closes with a notice, and its draft is kept', () => {
  const client = TestClient.online().hear(message({ room: 'dev' }));
  client.show(2).type('a draft');
  client.hear(roomEvent({ room: 'dev', event: 'room-deleted', position: 2 }));
  expect(client.notices.join('\n')).toMatch(/your draft in #dev is saved.*\n.*bob deleted #dev/);
  expect([client.show(1).current, client.rooms.length]).toEqual(['lobby', 1]);
});

test('a generated IRC password is printed on a line of its own', () => {
  const client = TestClient.online().hear({ type: 'invited', what: 'add-password', nick: 'alice', code: 'ABCD-EFGH' });
  expect(client.notices.join('\n')).toMatch(/log in to IRC as alice with this password.*\n *ABCD-EFGH$/);
});

test.each(['/bot add x', '/webhook add x', '/people invite x guest'])(
  'the command %s needs confirmation only in a private room',
  (typed) => {
    const effect = typed.endsWith('guest') ? [{ query: { what: 'invitation-effect' } }] : [];
    const client = TestClient.online();
    const invitation = [...effect, { invitation: { room: 'lobby' } }];
    expect(client.enter(typed).effects()).toMatchObject(invitation);
    client.hear(sidebar({ private: true })).effects();
    expect(client.enter(typed).effects()).toEqual([]);
    expect(client.notices.join('\n')).toContain('Let x into the private room #lobby?');
    expect(client.enter().effects()).toMatchObject(invitation);
  },
);

describe('the input', () => {
  test.each(['/usr/bin/env is missing', '/tmp is full', '// a comment', '/.git'])(
    '%s is posted as a message, although it starts with a slash',
    (text) => {
      expect(TestClient.online().enter(text).effects()).toMatchObject([{ command: { type: 'say', text } }]);
    },
  );
});

describe('/cluster acknowledge', () => {
  const typed = '/cluster acknowledge';
  const health = (...alerts: string[]) =>
    ({ type: 'answer', what: 'health', args: {}, rows: [{ lastBackup: 0, alerts }] }) as const;

  test('first lists the disk events, and acknowledges only those when it is entered again', () => {
    const client = TestClient.online();
    expect(client.enter(typed).effects()).toMatchObject([{ query: { what: 'health' } }]);
    client.answer('review', health('Incident: one.', 'A disk is full.', 'Incident: two.'));
    expect(client.notices.join()).toMatch(/Incident: one.*enter it again/s);
    expect(client.enter(typed).effects()).toMatchObject([
      { command: { type: 'acknowledge-incident', shown: 'Incident: one.' } },
      { command: { type: 'acknowledge-incident', shown: 'Incident: two.' } },
    ]);
    expect(client.notices.join()).not.toContain('are acknowledged');
    client.hear({ type: 'ack', id: '2', seq: 3, position: 9, round: 9 });
    expect(client.notices.at(-1)).toBe('the listed disk events are acknowledged');
    expect(client.enter(typed).effects()).toMatchObject([{ query: { what: 'health' } }]);
  });

  test.each([health(), { type: 'error', code: 'not-found', message: 'only admins may' } as const])(
    'sends nothing if the $type has listed no disk event',
    (answer) => {
      const client = TestClient.online().enter(typed).answer('review', answer);
      client.effects();
      expect(client.enter(typed).effects()).toEqual([]);
      expect(client.notices.at(-1)).toContain('no disk event');
    },
  );
});
