/** Tests what clients receive when a person is removed or their account is recovered, and when rooms or people are renamed. */

import type { Command } from '../../../src/chat/api/commands';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { eventsOf } from '../../../src/chat/values/events';
import { refuse } from '../../../src/chat/values/refusals';
import type { WireRun } from '../../../src/protocol/wire/client';
import { hashOfCode } from '../../../src/protocol/wire/proof';
import { personKey } from '../../support/people';
import { searchRequest } from '../store/search/in-memory';
import { ServerHarness, say } from './harness';

const REMOVE: Command = { type: 'remove-person', who: 'bob', text: '' };
const RECOVER: Command = { type: 'recover', nick: 'bob', code: hashOfCode('link') };

/** Connects the admin Alice on assignment 1 and the member Bob on assignment 2. Both are in the lobby. */
function two(): ServerHarness {
  const server = new ServerHarness({}, undefined, { ...OPEN_TO_ALL, firstAdmin: personKey(1) });
  server.enter(1, 1, 'alice');
  server.enter(2, 2, 'bob');
  return server;
}

const eventsIn = (messages: readonly { readonly runs: readonly WireRun[] }[]) =>
  messages.flatMap(({ runs }) => eventsOf(runs));

describe.each([
  ['removed', REMOVE],
  ['device-removed', RECOVER],
])('a client whose session the server has ended with the code %s', (code, command) => {
  test('has all further requests refused', () => {
    const server = two();
    server.submit(1, 1, 2, [say('a secret'), command]);
    expect(server.toldTo(2, 'refused')).toMatchObject([{ code }]);
    server.request(2, { type: 'history', id: 1, room: 'lobby', before: 0, limit: 10 });
    server.request(2, { type: 'query', id: 2, what: 'names', args: { room: 'lobby' } });
    server.request(2, { type: 'sync', id: 3, subscriptions: [] });
    server.request(2, { type: 'read', after: 0 });
    server.submit(2, 2, 2, [say('more')]);
    const told = [server.toldTo(2, 'history'), server.toldTo(2, 'answer'), server.toldTo(2, 'page').slice(1)];
    expect(told).toEqual([[], [], []]);
    expect(server.toldTo(2, 'error').map((error) => error.code)).toEqual(new Array(5).fill('not-open'));
  });

  test.each<[string, Command]>([
    ['posts', say('mine')],
    ['closes its session', { type: 'close' }],
  ])(
    'receives no message that follows the end of its session in the same log round, even if the client %s in that round',
    (_, own) => {
      const server = two();
      server.inOneRound(
        () => {
          for (const seq of [2, 3]) server.submit(1, 1, seq, [say('before')]);
        },
        () => {
          server.submit(2, 2, 2, [own]);
          server.submit(1, 1, 4, [command, say('after')]);
        },
      );
      const after = eventsIn(server.toldTo(1, 'deliver')).find(({ text }) => text === 'after');
      expect(server.acked(2, 2).at(-1)).toMatchObject({ firstSeq: 2, round: after?.round });
      expect(eventsIn(server.toldTo(2, 'deliver')).map(({ text }) => text)).not.toContain('after');
    },
  );

  test('causes only a few log rounds, even if it reconnects many times', () => {
    const server = two();
    server.submit(1, 1, 2, [command]);
    const { committed, position } = server.core.status();
    server.assign(3);
    for (let times = 0; times < 40; times += 1) server.open(3, 2, 'bob');
    expect(new Set(server.toldTo(3, 'refused').map((refusal) => refusal.code))).toEqual(new Set([code]));
    expect(server.core.status().committed).toBeLessThanOrEqual(committed + 12);
    expect(server.core.status().position).toBe(position);
  });
});

test('a new invitation-only cluster refuses its very first client, unless that client is the configured first admin', () => {
  const server = new ServerHarness({}, undefined, { ...OPEN_TO_ALL, mode: 'closed', firstAdmin: personKey(1) });
  server.enter(2, 2, 'bob');
  server.enter(1, 1, 'alice');
  expect([server.toldTo(2, 'refused'), server.toldTo(1, 'welcome')]).toMatchObject([
    [{ code: 'not-invited' }],
    [{ nick: 'alice' }],
  ]);
  // The initial access rules are part of the log's first entry, so the audit room has no separate entry for them.
  server.request(1, { type: 'history', id: 1, room: '!audit', before: 0, limit: 10 });
  expect(eventsIn(server.toldTo(1, 'history')).map(({ text }) => text)).toEqual([
    expect.stringMatching(/^is the first /),
  ]);
});

test('an account recovery with a server key is applied only once if it is repeated, and an invalid one reports the reason', () => {
  const server = two();
  const rescue = { nick: 'alice', code: hashOfCode('link') };
  expect(server.core.rescueReport(rescue)).toEqual({ isDone: false, refusal: undefined });
  server.rescue(rescue);
  const { position } = server.core.status();
  server.rescue(rescue);
  expect([server.core.rescueReport(rescue).isDone, server.core.status().position]).toEqual([true, position]);
  expect(server.toldTo(1, 'refused')).toMatchObject([{ code: 'device-removed' }]);
  server.assign(3);
  server.open(3, 3, '', { code: 'link' });
  expect(server.toldTo(3, 'welcome')).toMatchObject([{ nick: 'alice' }]);
  expect(server.core.rescueReport({ ...rescue, nick: 'b0b' }).refusal).toEqual(refuse('nick-lookalike', 'b0b', 'bob'));
});

test('a client that catches up on events sees room names and nicks as they were at the time, but a history query shows the current ones', () => {
  const server = two();
  const { position } = server.core.status();
  server.told.length = 0;
  const rename: Command = { type: 'rename-room', room: 'lobby', name: 'hall' };
  server.submit(1, 1, 2, [say('one'), rename, say('two'), { type: 'nick', nick: 'ann' }, say('three')]);
  server.request(2, { type: 'read', after: position });
  server.request(2, { type: 'history', id: 1, room: 'hall', before: 0, limit: 10 });
  const seen = (type: 'deliver' | 'page' | 'history') =>
    eventsIn(server.toldTo(2, type)).map(({ room, nick, nickNow, text }) => `${room} ${nickNow ?? nick}: ${text}`);
  const asItHappened = [
    'lobby alice: one',
    'lobby alice: hall',
    'hall alice: two',
    'hall alice: ann',
    'hall ann: three',
  ];
  expect([seen('deliver'), seen('page')]).toEqual([asItHappened, asItHappened]);
  expect(seen('history').filter((line) => /one|two|three/.test(line))).toEqual([
    'hall ann: one',
    'hall ann: two',
    'hall ann: three',
  ]);
});

test('a client that catches up gets only the `room-deleted` event of a deleted room, and none of its messages even if the name is reused', () => {
  const server = two();
  server.submit(1, 1, 2, [say('secret'), { type: 'delete-room', room: 'lobby', confirmed: true }]);
  server.told.length = 0;
  const page = { id: 1, room: 'lobby', before: 0, limit: 10 };
  server.request(2, { type: 'read', after: 0 });
  server.request(2, { type: 'history', ...page });
  expect(eventsIn(server.toldTo(2, 'page'))).toMatchObject([{ kind: 'room-deleted', room: 'lobby' }]);
  expect(server.toldTo(2, 'error')).toMatchObject([{ code: 'no-such-room' }]);
  server.submit(2, 2, 2, [{ type: 'join', room: 'lobby' }, say('no secret')]);
  server.request(2, { type: 'history', ...page });
  server.request(2, searchRequest('secret'));
  for (const type of ['history', 'found'] as const) {
    const messages = eventsIn(server.toldTo(2, type)).filter(({ kind }) => kind === 'message');
    expect(messages).toMatchObject([{ room: 'lobby', index: 1, text: 'no secret' }]);
  }
});
