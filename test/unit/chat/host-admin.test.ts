/** The host admin: an operator who uses a server's key instead of an account. */

import type { Command, Entry } from '../../../src/chat/api/commands';
import { answerQuery, QUERIES } from '../../../src/chat/api/queries';
import { auditedMessages } from '../../../src/chat/features/accounts/people';
import { HOST_TOKEN_MS } from '../../../src/chat/rules/host-admin';
import { MAX_DEVICES } from '../../../src/chat/state/credentials';
import { HOST_ADMIN } from '../../../src/chat/values/ids';
import { HOST_ADMIN_NICK } from '../../../src/chat/values/names';
import { keyFor, sender } from '../../support/people';
import { queriesWith } from './queries';
import { ALICE, audited, BOB, code, id, restored, say, sweepDue, verdicts, World } from './world';

const HOST = id(1);
const OTHER = id(2);
const NEW = id(3);

function grant({ state }: World, secret: string): Entry {
  return { type: 'rescue', rescue: { nick: HOST_ADMIN_NICK, code: code(secret) }, audited: auditedMessages(state) };
}

function withHostAdmin(world = World.withTwo({ offlineAfterMs: 1e12 }).governedBy(ALICE, { mode: 'closed' })): World {
  world.apply(grant(world, 'token'));
  expect(world.knock(HOST, '', { code: code('token'), visit: 'command' })).toBe('in');
  return world;
}

test('the host admin manages accounts, and the audit room records it', () => {
  const world = withHostAdmin();
  const commands: Command[] = [
    { type: 'invite-person', nick: 'carol', code: code('link') },
    { type: 'role', who: 'bob', role: 'admin' },
    { type: 'remove-person', who: 'alice', text: '' },
    { type: 'recover', nick: 'alice', code: code('back') },
    { type: 'add-webhook', nick: 'alerts', room: 'lobby', renew: false, code: code('webhook') },
    { type: 'remove-bot', nick: 'alerts' },
  ];
  expect(verdicts(world.does(HOST, ...commands))).toEqual(commands.map(() => 'ok'));
  expect(audited(world).filter((line) => line.startsWith(HOST_ADMIN_NICK))).toHaveLength(1 + commands.length);
  expect(world.knock(NEW, '', { code: code('link') })).toBe('in');
  expect(world.state.conversations(HOST_ADMIN)).toEqual([]);
});

test("the host admin (an operator who uses a server's key) appears in no query result, even after a snapshot is restored", () => {
  const { state: first } = withHostAdmin();
  for (const state of [first, restored(first)])
    for (const what of QUERIES.keys())
      for (const query of ['', 'server-key', HOST_ADMIN_NICK, HOST_ADMIN].flatMap((name) => queriesWith(what, name))) {
        const { answer } = answerQuery(query, { state, ...sender(keyFor(ALICE), keyFor(ALICE)) });
        if ('rows' in answer) expect(JSON.stringify(answer)).not.toContain('server-key');
      }
});

test('the host admin cannot chat, and cannot be addressed or removed', () => {
  const world = withHostAdmin();
  const own = world.does(HOST, { type: 'join', room: 'lobby' }, { type: 'nick', nick: 'ghost' }, say('@bob', 'boo'));
  expect(verdicts(own)).toEqual(['not-allowed', 'not-allowed', 'not-allowed']);
  for (const who of [HOST_ADMIN_NICK, HOST_ADMIN, keyFor(HOST)]) {
    const direct = { type: 'say', room: `@${who}`, text: 'hello', kind: 'message' } as const;
    const done = world.does(ALICE, direct, { type: 'remove-person', who, text: '' });
    expect(verdicts(done)).toEqual(['no-such-nick', 'no-such-person']);
  }
  expect(verdicts(world.does(BOB, { type: 'nick', nick: HOST_ADMIN_NICK }))).toEqual(['bad-nick']);
});

test('the host admin does not count as an admin account: the configured first admin can still join, and the last admin cannot be removed', () => {
  const world = withHostAdmin(new World().governedBy(ALICE, { mode: 'closed' }));
  expect(world.knock(ALICE, 'alice')).toBe('in');
  expect([...world.state.admins]).toEqual([keyFor(ALICE)]);
  expect(verdicts(world.does(HOST, { type: 'remove-person', who: 'alice', text: '' }))).toEqual(['last-admin']);
});

test('each host admin token admits one device, and expires even while it is in use', () => {
  const world = withHostAdmin();
  const late = grant(world, 'second');
  world.apply(late);
  expect(world.knock(NEW, '', { code: code('token') })).toBe('bad-code');
  expect(world.knock(OTHER, '', { code: code('second') })).toBe('in');
  expect(sweepDue(world.state, HOST_TOKEN_MS + 1)).toBe(true);
  expect(world.sweep(HOST_TOKEN_MS + 1).closed.map(({ session }) => session)).toEqual([HOST, OTHER]);
  world.apply(late);
  expect([world.knock(HOST, ''), world.knock(NEW, '', { code: code('second') })]).toEqual([
    'device-removed',
    'bad-code',
  ]);
});

test('the host admin has a bounded number of tokens', () => {
  const world = withHostAdmin();
  for (let count = 0; count < 3 * MAX_DEVICES; count += 1) world.apply(grant(world, `token ${count}`));
  const state = restored(world.state);
  expect([state.credentialsOf(HOST_ADMIN).length, state.revokedOf(HOST_ADMIN).length]).toEqual([
    MAX_DEVICES,
    MAX_DEVICES,
  ]);
});
