/** What becomes of the timed work of an account that loses its access (ADR 98). */

import type { Command } from '../../../src/chat/api/commands';
import { FEATURES } from '../../../src/chat/api/features';
import { TABLES } from '../../../src/chat/snapshot';
import { VERSION_0_5, VERSION_0_6 } from '../../../src/chat/values/cluster';
import { DAY_MS, FIRST_LIMITS, HOUR_MS, MINUTE_MS } from '../../../src/chat/values/limits';
import { NOTICE_SENDER_NICK } from '../../../src/chat/values/names';
import { storedDetails } from '../../../src/chat/values/notified';
import { keyFor } from '../../support/people';
import { alert, pass, START_MS, urgencies } from './monitor';
import { GATEWAY, nicksOf, post, setFallback, setGroup } from './on-call';
import { runQuery } from './queries';
import { checking, RULES, vouching } from './vouching';
import { ALICE, BOB, code, type Done, id, sweepDue, verdicts, World } from './world';

const MAX = id(0x3a);
const HOOK = id(0x400c);
const BOT = id(0xb07);
const BOBS_LAPTOP = id(0xb1);
const CAROL = id(0xc);
const REMOVAL: Command = { type: 'remove-person', who: 'max', text: '' };
const RENEWAL: Command = { type: 'add-webhook', nick: 'hook', room: '', renew: true, code: code('renewed') };

function must(world: World, session: string, ...commands: readonly Command[]): Done {
  const done = world.does(session, ...commands);
  expect(verdicts(done)).toEqual(commands.map(() => 'ok'));
  return done;
}

/** Alice is the admin, and Carol is on call. Bob has invited Max from his laptop. Max owns a bot and a webhook, which page Carol. */
function withMax(version?: number): World {
  const world = World.withTwo({ ...FIRST_LIMITS }, version).governedBy(ALICE, { gatewayKey: keyFor(GATEWAY) });
  world.timeMs = START_MS;
  world.open(CAROL, 'carol');
  must(world, ALICE, setGroup('oncall', 'carol'), { type: 'set-invitations', who: 'bob', count: 1 });
  must(world, BOB, { type: 'invite', code: code('laptop') });
  world.open(BOBS_LAPTOP, '', { code: code('laptop'), device: 'stolen' });
  must(world, BOBS_LAPTOP, { type: 'invite-person', nick: 'max', code: code('max') });
  world.open(MAX, '', { code: code('max') });
  for (const session of [CAROL, MAX]) world.join(session, 'lobby');
  for (const [type, nick, session] of [
    ['add-webhook', 'hook', HOOK],
    ['add-bot', 'bot', BOT],
  ] as const) {
    must(world, MAX, { type, nick, room: 'lobby', renew: false, code: code(nick) });
    must(world, MAX, { type: 'set-alert-group', nick, group: 'oncall', severity: 'error' });
    world.open(session, '', { code: code(nick) });
  }
  return world;
}

function suspendAtProvider(world: World): void {
  world.apply({ type: 'sign-in-rules', rules: RULES });
  world.open(GATEWAY, '', { visit: 'reading' });
  must(world, MAX, { type: 'invite', code: code('consent') });
  must(world, GATEWAY, vouching('max', MAX, { consent: code('consent') }));
  for (let check = 0; check < 2; check += 1) {
    world.timeMs += RULES.checkIntervalMs;
    must(world, GATEWAY, ...checking('max', 'revoked'));
  }
}

const reportTheft = (world: World) => must(world, BOB, { type: 'remove-device', device: 'stolen', stolen: true });

const LOCK_OUTS: Record<string, (world: World) => unknown> = {
  removed: (world) => must(world, ALICE, REMOVAL),
  erased: (world) => must(world, ALICE, { type: 'erase-person', who: 'max', confirmed: true }),
  recovered: (world) => must(world, ALICE, { type: 'recover', nick: 'max', code: code('recovery') }),
  'suspended after a theft': reportTheft,
};

const urgent = (session: string) => (world: World) =>
  post(world, session, { type: 'say', room: 'lobby', text: '@carol wake up', kind: 'urgent' });

/** Three cards page, and the fourth is held. */
const storm = (session: string) => (world: World) => {
  for (const key of ['a', 'b', 'c', 'd'])
    post(world, session, alert({ key }, { card: { title: '@carol' }, urgent: true }));
};

const heartbeat = (world: World) => must(world, MAX, { type: 'set-heartbeat', nick: 'hook', seconds: 3600 });

/** For each table with timed work: how Max or his bots start that work, or why it needs no end besides its own. */
const TIMED_TABLES: Record<string, string | Record<string, (world: World) => unknown>> = {
  urgentMessages: { 'urgent message': urgent(MAX), "bot's urgent message": urgent(BOT) },
  alertCards: { 'own alerts': storm(MAX), "bot's alerts": storm(BOT), "webhook's alerts": storm(HOOK) },
  heartbeats: { "webhook's heartbeat": heartbeat },
  monitorAlerts: 'only their cards page',
  alertGroups: 'it has no time',
  urgentAllowances: 'it only limits new messages',
  urgentOptOuts: 'it has no time',
  erasures: 'it has no time',
  grants: 'they only record the past, which a recovery must still follow',
  people: 'a removal clears the status, and an account that expires is only deleted',
  guestEndDates: 'the date must still apply if the guest is let back in',
  reminders: 'a removal deletes them, and they notify only their own person',
  subscribers: 'they end with their devices, and test/unit/server/mails.test.ts covers waiting pages',
  identities: 'a removal or suspension stops the checks',
  rooms: 'it only records when a former name ended',
  settings: 'a pause only expires',
  mailService: 'it belongs to no account',
};

const pagesIn = (done: Pick<Done, 'events'>) => urgencies(done).filter((one) => one.endsWith('waiting'));
const listedFor = ({ state }: World, session: string) => runQuery(state, keyFor(session), 'urgent-messages', {});
const noticesTo = ({ history, state }: World, session: string) =>
  history
    .filter(({ room, text }) => room.includes(state.personOf(keyFor(session))) && /lost access/.test(text))
    .map(({ text }) => text);
const repliesIn = ({ runs }: World) =>
  runs.filter((run) => run.room === 'lobby' && /lost access/.test(run.texts.at(0)));

test('each table that a sweep acts on, or that has a deadline, says what happens when its account is locked out', () => {
  const ofTimedWork = FEATURES.flatMap(({ timedWork, tables }) => (timedWork ? tables : []));
  // A row with `expiresAt` is only deleted at its time.
  const withDeadline = TABLES.filter(
    ({ row, expiresAt }) => !expiresAt && /(due|retry|again)At|until/i.test(JSON.stringify(row.holds)),
  );
  const names = new Set([...ofTimedWork, ...withDeadline].map(({ name }) => name));
  expect([...names].sort()).toEqual(Object.keys(TIMED_TABLES).sort());
});

const SCENARIOS = Object.values(TIMED_TABLES).flatMap((one) => (typeof one === 'string' ? [] : Object.entries(one)));

describe.each(SCENARIOS)("Max's %s", (name, start) => {
  test('would page within two hours if he stayed', () => {
    const world = withMax();
    start(world);
    expect(pagesIn(pass(world, 2 * HOUR_MS))).not.toEqual([]);
  });

  test.each(Object.entries(LOCK_OUTS))('will page nobody and leave no work once he is %s', (_, lockOut) => {
    const world = withMax();
    start(world);
    lockOut(world);
    expect(listedFor(world, CAROL)).toEqual([]);
    // The first sweep comes late, so that the next page is due in it.
    expect(pagesIn(world.sweep(6 * MINUTE_MS))).toEqual([]);
    expect(pass(world, 2 * HOUR_MS).events).toEqual([]);
    expect(sweepDue(world.state, world.timeMs)).toBe(false);
  });

  test('will go on after the provider has suspended him only if a webhook sends it', () => {
    const world = withMax();
    start(world);
    suspendAtProvider(world);
    expect(pagesIn(pass(world, 2 * HOUR_MS)).length > 0).toBe(name.startsWith('webhook'));
  });

  test('will outlast a removal under the rules of 0.5.0, and end with the upgrade', () => {
    const world = withMax(VERSION_0_5);
    start(world);
    must(world, ALICE, REMOVAL);
    expect(pagesIn(pass(world, name.includes('heartbeat') ? 61 * MINUTE_MS : 6 * MINUTE_MS))).not.toEqual([]);
    world.apply({ type: 'version', version: VERSION_0_6 });
    expect(pagesIn(pass(world, 2 * HOUR_MS))).toEqual([]);
    expect(repliesIn(world)).not.toEqual([]);
  });
});

test("a former member's urgent message ends with their last day as a guest", () => {
  const world = withMax();
  post(world, CAROL, { type: 'say', room: 'lobby', text: '@bob wake up', kind: 'urgent' });
  must(world, ALICE, { type: 'make-guest', who: 'carol', until: world.timeMs + MINUTE_MS });
  expect(pagesIn(world.sweep(6 * MINUTE_MS))).toEqual([]);
  expect(repliesIn(world)).toHaveLength(1);
});

test("a thief's pages do not resume when the owner of the recovered account returns at once", () => {
  const world = withMax();
  storm(MAX)(world);
  must(world, ALICE, { type: 'recover', nick: 'max', code: code('recovery') });
  expect(world.knock(id(0x3b), '', { code: code('recovery') })).toBe('in');
  expect(pagesIn(pass(world, 2 * HOUR_MS))).toEqual([]);
});

test('a group whose only member is suspended escalates to its fallback at once', () => {
  const world = withMax();
  must(world, ALICE, setGroup('first', 'max'), setFallback('first', 'oncall'));
  reportTheft(world);
  post(world, ALICE, { type: 'say', room: 'lobby', text: '@first wake up', kind: 'urgent' });
  expect(listedFor(world, CAROL)).toHaveLength(1);
});

test('a held alert whose turn has come does not page if its sender is suspended before the sweep', () => {
  const world = withMax();
  storm(HOOK)(world);
  post(world, HOOK, alert({ key: 'a', state: 'resolved' }));
  reportTheft(world);
  expect(pagesIn(world.sweep(0))).toEqual([]);
});

test('pages that do not fit into the round of the removal end in the sweeps that follow at once', () => {
  const world = withMax();
  for (const session of [MAX, BOT, HOOK]) urgent(session)(world);
  world.apply({ type: 'limits', limits: { ...world.state.limits, roundWork: 1024 } });
  expect(must(world, ALICE, REMOVAL).cleanUp).toBe('partial');
  expect(repliesIn(world).length).toBeLessThan(3);
  for (let sweep = 0; sweep < 3; sweep += 1) world.sweep(0);
  expect(repliesIn(world)).toHaveLength(3);
});

test("the end of a removed person's urgent message does not notify its recipient once more", () => {
  const world = withMax();
  urgent(MAX)(world);
  must(world, ALICE, REMOVAL);
  expect(repliesIn(world).map((run) => storedDetails(run).notified?.mention)).toEqual([[]]);
});

describe('alerts whose pages end', () => {
  test('say so in replies, which notify those who were paged, and the admins get one notice', () => {
    const world = withMax();
    storm(HOOK)(world);
    expect(urgencies(must(world, ALICE, REMOVAL))).toEqual(['1 unanswered', '2 unanswered', '3 unanswered']);
    pass(world, MINUTE_MS);
    const replies = repliesIn(world).map((run) => {
      const { notified, threadOnly } = storedDetails(run);
      return `${run.nick} to ${run.target}: ${threadOnly ? 'in the thread' : nicksOf(world, notified?.mention)}`;
    });
    expect(replies).toEqual([
      ...[1, 2, 3].map((index) => `${NOTICE_SENDER_NICK} to ${index}: carol`),
      `${NOTICE_SENDER_NICK} to 4: in the thread`,
    ]);
    expect(noticesTo(world, ALICE)).toEqual([expect.stringMatching(/^hook has lost access.* 4 open alert cards/)]);
  });

  test('are reported to an owner who still has access, and not to the admins', () => {
    const world = withMax();
    storm(HOOK)(world);
    must(world, MAX, { type: 'remove-bot', nick: 'hook' });
    expect([noticesTo(world, MAX).length, noticesTo(world, ALICE).length]).toEqual([1, 0]);
  });

  test('page again for a new alert on their card once the webhook is renewed', () => {
    const world = withMax();
    post(world, HOOK, alert({ key: 'a' }));
    must(world, ALICE, REMOVAL, RENEWAL);
    world.open(id(0x400d), '', { code: code('renewed') });
    expect(pagesIn(post(world, id(0x400d), alert([{ key: 'a' }, { key: 'b' }])))).toEqual(['1 waiting']);
  });

  test('are not posted again when retention deletes them', () => {
    const world = withMax();
    must(world, ALICE, { type: 'retain', room: 'lobby', ageMs: DAY_MS, confirmed: true });
    post(world, HOOK, alert({ key: 'a' }));
    must(world, ALICE, REMOVAL);
    expect(world.sweep(3 * DAY_MS).events.flatMap(({ kind, text }) => (kind === 'message' ? text : []))).toEqual([
      'The retention limit has deleted 1 open alert card and 1 unanswered urgent message.',
    ]);
  });
});

test.each<[string, readonly Command[]]>([
  ['renews the webhook', [RENEWAL]],
  ['takes the webhook over before removing its owner', [{ type: 'take-over-bot', nick: 'hook' }, REMOVAL]],
])('alerts go on paging if an admin %s', (_, commands) => {
  const world = withMax();
  post(world, HOOK, alert({ key: 'a' }));
  must(world, ALICE, ...commands);
  expect(pagesIn(pass(world, 6 * MINUTE_MS))).toEqual(['1 waiting']);
});

test('a heartbeat is paused with one notice during a suspension, and gets a whole interval when that is undone', () => {
  const world = withMax();
  heartbeat(world);
  // The first outage restarts the interval. A pause must do so even after that.
  world.sweep(10 * MINUTE_MS);
  pass(world, 50 * MINUTE_MS);
  reportTheft(world);
  pass(world, 2 * HOUR_MS);
  expect(noticesTo(world, ALICE)).toEqual([expect.stringMatching(/^hook has lost access.*heartbeat/)]);
  const ids = runQuery(world.state, keyFor(ALICE), 'waiting-accounts', {})?.map((row) => row.id) ?? [];
  must(world, ALICE, { type: 'confirm-accounts', ids, on: true });
  expect(pagesIn(pass(world, 59 * MINUTE_MS))).toEqual([]);
  expect(pagesIn(pass(world, 2 * MINUTE_MS))).toHaveLength(1);
});

test("the replies to one account's many held alerts are spread over several rounds", () => {
  const world = withMax();
  for (let key = 0; key < 40; key += 1) post(world, HOOK, alert({ key: `${key}` }));
  world.apply({ type: 'limits', limits: { ...world.state.limits, roundWork: 4096 } });
  must(world, ALICE, REMOVAL);
  expect(repliesIn(world).length).toBeLessThan(20);
  expect(pagesIn(pass(world, 6 * MINUTE_MS))).toEqual([]);
  expect(repliesIn(world)).toHaveLength(40);
});
