/** Tests subscriptions to queries (the sync stream), with a real server and the row stores that real clients use. */

import type { Command } from '../../../../src/chat/api/commands';
import { QUERIES, type QueryCall, queryOf } from '../../../../src/chat/api/queries';
import { OPEN_TO_ALL } from '../../../../src/chat/values/access-rules';
import { EffectQueue } from '../../../../src/client/session/effects';
import type { Queries } from '../../../../src/client/session/queries';
import { RowStore } from '../../../../src/client/session/row-store';
import { createClientCodec } from '../../../../src/protocol/wire/client';
import { MAX_SUBSCRIBED } from '../../../../src/protocol/wire/limits';
import { Sync } from '../../../../src/server/clients/sync';
import { QueryQueue } from '../../../../src/server/state/query-queue';
import { personKey, salt } from '../../../support/people';
import { code } from '../../chat/world';
import { ServerHarness, say } from '../harness';

const ANN = 1;
const BOB = 2;
const CAT = 3;
const NAMES = queryOf('names', { room: 'lobby' });
const profileOf = (nick: string) => queryOf('profile', { nick });
const away = (text: string): Command => ({ type: 'away', text });
const KICK_BOB: Command = { type: 'kick', room: 'lobby', who: 'bob', text: '' };
const codec = createClientCodec('test');

/** A server on which the admin Ann and the members Bob and Cat are in the lobby. */
class Scene extends ServerHarness {
  private readonly sent = new Map<number, number>();

  constructor(limits = {}) {
    super(limits, undefined, { ...OPEN_TO_ALL, firstAdmin: personKey(ANN) });
    for (const [at, nick] of ['ann', 'bob', 'cat'].entries()) this.enter(at + 1, at + 1, nick);
    this.pass(1000);
  }

  does(who: number, ...commands: Command[]): void {
    const last = this.sent.get(who) ?? 1;
    this.sent.set(who, last + commands.length);
    this.submit(who, who, last + 1, commands);
    this.pass(600);
    expect(this.toldTo(who, 'failed')).toEqual([]);
  }
}

class Subscriber {
  readonly store = new RowStore(
    {
      size: 0,
      queryQuietly: (query, then) => {
        this.requests += 1;
        this.scene.request(this.assignment, codec.decodeRequest(codec.encodeRequest({ ...query, id: this.requests })));
        this.scene.pass(100);
        then(this.receive().findLast(({ id }) => id > 0) as never);
      },
    } as Queries,
    new EffectQueue(),
  );
  requests = 0;
  /** The number of sync messages that this subscriber has processed. A test increments it to simulate a lost message. */
  received = 0;

  constructor(
    private readonly scene: Scene,
    private assignment: number,
    ...calls: QueryCall[]
  ) {
    this.store.subscribe('test', calls);
    this.store.sync();
  }

  receive() {
    const messages = this.scene.toldTo(this.assignment, 'sync').slice(this.received);
    this.received += messages.length;
    for (const update of messages.flatMap(({ updates }) => updates)) this.store.apply(update);
    return messages;
  }

  rows(call: QueryCall) {
    this.receive();
    this.store.sync();
    return this.store.get(call)?.rows;
  }

  /** Disconnects, runs `meanwhile`, and resumes the session. @returns the kinds of query whose rows the server sent again */
  sleep(meanwhile: () => void): readonly string[] {
    const { scene, assignment: who } = this;
    scene.gone(who);
    meanwhile();
    Object.assign(this, { assignment: who + 10, received: 0 });
    this.store.onOpening();
    scene.assign(this.assignment);
    scene.open(this.assignment, who, 'bob', { resume: true });
    this.store.sync();
    return scene.toldTo(this.assignment, 'sync').flatMap(({ updates }) => updates.map(({ call }) => call.what));
  }
}

afterEach(() => jest.restoreAllMocks());
const spyOnAnswers = (what: QueryCall['what']) =>
  jest.spyOn(QUERIES.get(what) as { answer(...args: never[]): unknown }, 'answer');

test('the list of people with paused notifications is computed once for all subscribers, and is updated when a pause expires', () => {
  const scene = new Scene();
  const call = queryOf('paused');
  const subscribers = [ANN, CAT].map((who) => new Subscriber(scene, who, call));
  scene.does(BOB, { type: 'pause', minutes: 1 });
  expect(subscribers.map((one) => one.rows(call)?.length)).toEqual([1, 1]);
  const answers = spyOnAnswers('paused');
  scene.pass(75_000);
  expect([subscribers.map((one) => one.rows(call)), answers.mock.calls.length]).toEqual([[[], []], 5]);
});

test("an urgent direct message appears in the recipient's subscribed query with the next batch of updates, and disappears when the recipient replies", () => {
  const scene = new Scene();
  const call = queryOf('urgent-messages');
  const bob = new Subscriber(scene, BOB, call);
  scene.does(ANN, { type: 'say', room: '@bob', text: 'wake up', kind: 'urgent' });
  expect(bob.rows(call)).toEqual([{ room: '@ann', index: 1, state: 'waiting' }]);
  scene.does(BOB, { type: 'say', room: '@ann', text: 'awake', kind: 'message' });
  expect(bob.rows(call)).toEqual([]);
});

test('a change to one room member is sent as a single row, in one message that is shared by all subscribers', () => {
  const scene = new Scene();
  const subscribers = [ANN, CAT].map((who) => new Subscriber(scene, who, NAMES));
  scene.does(BOB, away('lunch'));
  expect(scene.told.filter(({ message }) => message.type === 'sync' && message.id === 0)).toMatchObject([
    { assignments: [ANN, CAT], message: { updates: [{ added: { rows: [{ name: 'bob' }] } }] } },
  ]);
  for (const one of subscribers)
    expect(one.rows(NAMES)).toMatchObject([{ name: 'ann' }, { away: 'lunch' }, { name: 'cat' }]);
});

test('a member who leaves and rejoins a room between two batches of updates moves to the end of the subscribed member list', () => {
  const scene = new Scene();
  const ann = new Subscriber(scene, ANN, NAMES);
  scene.does(BOB, { type: 'leave', room: 'lobby', text: '' }, { type: 'join', room: 'lobby' });
  expect(ann.rows(NAMES)).toMatchObject([{ name: 'ann' }, { name: 'cat' }, { name: 'bob' }]);
});

test('a subscribed member list is not recomputed after ordinary posts or read markers, or once it has no subscribers', () => {
  const scene = new Scene();
  const [ann] = [ANN, CAT].map((who) => new Subscriber(scene, who, NAMES));
  const answers = spyOnAnswers('names');
  scene.does(BOB, say('hello'), { type: 'read', room: 'lobby', index: 1 });
  ann?.store.subscribe('test', []);
  ann?.store.sync();
  scene.gone(CAT);
  scene.does(BOB, away('lunch'));
  expect(answers).not.toHaveBeenCalled();
});

test('a subscribed query that depends on read markers is updated within five seconds', () => {
  const scene = new Scene();
  const markers = queryOf('markers');
  const ann = new Subscriber(scene, ANN, markers);
  scene.does(BOB, say('hello'));
  scene.does(ANN, { type: 'read', room: 'lobby', index: 1 });
  scene.pass(5000);
  expect(ann.rows(markers)).toMatchObject([{ index: 1 }]);
});

test('after a reconnect, the server resends only those subscribed queries whose results have changed', () => {
  const scene = new Scene();
  const bob = new Subscriber(scene, BOB, NAMES, profileOf('ann'), profileOf('cat'), queryOf('threads'));
  expect(bob.sleep(() => scene.does(CAT, { type: 'set-profile', who: '', name: 'Cat Lee' }))).toEqual(['profile']);
  expect(bob.rows(profileOf('cat'))).toMatchObject([{ name: 'Cat Lee' }]);
});

test('after a lost update, the client does not apply the next update, and fetches all rows again', () => {
  const scene = new Scene();
  const ann = new Subscriber(scene, ANN, NAMES);
  scene.does(BOB, away('lunch'));
  ann.received += 1;
  scene.does(CAT, away('tea'));
  expect(ann.rows(NAMES)).toMatchObject([{ away: '' }, { away: 'lunch' }, { away: 'tea' }]);
});

test("a late duplicate of an earlier subscription request does not cancel any of the client's subscriptions", () => {
  const scene = new Scene();
  const ann = new Subscriber(scene, ANN, NAMES);
  scene.request(ANN, { type: 'sync', id: 0, subscriptions: [] });
  scene.does(ANN, KICK_BOB);
  expect(ann.rows(NAMES)).toHaveLength(2);
});

test.each(['connected', 'asleep'])(
  'a guest who is kicked from a room while %s loses all subscribed data about the room and its members',
  (state) => {
    const scene = new Scene();
    scene.does(ANN, say('hello'), { type: 'make-guest', who: 'bob', until: 0 });
    const first = { room: 'lobby', index: 1, on: true };
    scene.does(
      BOB,
      { type: 'pin', ...first },
      { type: 'follow', ...first },
      { type: 'level', room: 'lobby', level: 'all' },
    );
    const calls = [
      NAMES,
      profileOf('cat'),
      queryOf('profile', { nick: scene.toldTo(CAT, 'welcome')[0]?.person ?? 0 }),
      queryOf('pins', { room: 'lobby' }),
      queryOf('threads'),
      queryOf('levels'),
    ];
    const cat = new Subscriber(scene, CAT, ...calls);
    const bob = new Subscriber(scene, BOB, ...calls);
    const counts = () => calls.map((call) => bob.rows(call)?.length);
    expect(counts()).toEqual([3, 1, 1, 1, 1, 1]);
    if (state === 'asleep') bob.sleep(() => scene.does(ANN, KICK_BOB));
    else scene.does(ANN, KICK_BOB);
    expect(counts()).toEqual([0, 0, 0, 0, 0, 0]);
    expect(cat.rows(NAMES)).toHaveLength(2);
    scene.does(ANN, { type: 'add-to-room', room: 'lobby', nick: 'bob' });
    expect(counts().slice(0, 4)).toEqual([3, 1, 1, 1]);
  },
);

test("a subscribed profile is updated when another person's action changes it, such as taking a lookalike username", () => {
  const scene = new Scene();
  scene.does(BOB, { type: 'set-profile', who: '', name: 'Bob Lee' });
  const ann = new Subscriber(scene, ANN, profileOf('bob'));
  scene.does(CAT, { type: 'nick', nick: 'bob_lee' });
  expect(ann.rows(profileOf('bob'))).toMatchObject([{ displayName: 'Bob Lee (@bob)' }]);
  for (const count of [0, 1]) {
    scene.does(ANN, { type: 'set-invitations', who: 'bob', count });
    expect(ann.rows(profileOf('bob'))).toMatchObject([{ mayInvite: count > 0 }]);
  }
  scene.does(BOB, { type: 'invite-person', nick: 'ivy', code: code('ivy') });
  scene.assign(4);
  scene.open(4, 4, 'ivy', { code: 'ivy' });
  scene.pass(600);
  expect(ann.rows(profileOf('bob'))).toMatchObject([{ mayInvite: false }]);
});

test('a client with the maximum number of subscriptions gets all their results within two requests', () => {
  const calls = Array.from({ length: MAX_SUBSCRIBED }, (_, at) => profileOf(`nobody${at}`));
  const ann = new Subscriber(new Scene(), ANN, ...calls);
  // Every client has three built-in subscriptions, which count toward the maximum.
  expect(calls.filter((call) => ann.rows(call))).toHaveLength(MAX_SUBSCRIBED - 3);
  expect(ann.requests).toBe(2);
});

test("updates to one person's many subscriptions are throttled by that person's query budget", () => {
  // These updates cost several times this burst.
  const scene = new Scene({ answerBytesAtOnce: 2 * 1024 * 1024 });
  for (const who of openSessions(scene, 3)) {
    subscribeAll(scene, who, (at) => queryOf('pins', { room: `${at}`.padEnd(120, 'x') }));
    scene.pass(2000);
  }
  const answers = spyOnAnswers('pins');
  scene.submit(BOB, BOB, 2, [away('lunch')]);
  scene.pass(100);
  expect(answers.mock.calls.length).toBeLessThan(600);
  scene.pass(1000);
  expect(answers).toHaveBeenCalledTimes(1200);
});

test("during a burst of commands by one person, that person's subscribed queries are recomputed only for the first few commands and once at the end", () => {
  const scene = new Scene();
  const bob = new Subscriber(scene, BOB, queryOf('threads'));
  const answers = spyOnAnswers('threads');
  for (let seq = 2; seq <= 60; seq += 1)
    scene.submit(BOB, BOB, seq, [{ type: 'keyword', text: `w${seq >> 1}`, on: seq % 2 === 0 }]);
  expect(answers.mock.calls.length).toBeLessThan(30);
  scene.pass(100);
  expect(bob.rows(queryOf('own-settings'))).toMatchObject([{ keywords: ['w30'] }]);
});

/** Opens more sessions for Bob. @returns their assignments */
function openSessions(scene: Scene, length: number): readonly number[] {
  const assignments = Array.from({ length }, (_, at) => 10 + at);
  for (const who of assignments) {
    scene.assign(who);
    scene.open(who, BOB, 'bob', { salt: salt(who) });
  }
  scene.pass(1000);
  return assignments;
}

/** Subscribes without a row store, as a hostile client would. */
function subscribeAll(scene: Scene, who: number, callAt: (at: number) => QueryCall, id = 1): void {
  const subscriptions = Array.from({ length: 400 }, (_, at) => ({ call: callAt(at), digest: 0 }));
  scene.request(who, { type: 'sync', id, subscriptions });
}

test('the response to a subscription request with the ID 0 is limited in size like any other response', () => {
  const scene = new Scene();
  subscribeAll(scene, BOB, () => NAMES, 0);
  expect(scene.toldTo(BOB, 'sync').map(({ more }) => more)).toEqual([true]);
});

test.each<[string, (text: string) => QueryCall]>([
  ['unknown usernames', profileOf],
  ['queries that are computed separately for each subscriber', (room) => queryOf('pins', { room })],
])("one member's many subscriptions to %s do not delay the updates of others", (_, callOf) => {
  const scene = new Scene();
  for (const who of openSessions(scene, 20)) {
    subscribeAll(scene, who, (at) => callOf(`x${who}-${at}`));
    scene.pass(100);
    expect(scene.toldTo(who, 'sync')).toHaveLength(1);
  }
  const whois = queryOf('whois', { nick: 'cat' });
  const ann = new Subscriber(scene, ANN, whois);
  for (const text of ['lunch', 'tea']) {
    scene.does(CAT, away(text));
    expect(ann.rows(whois)).toMatchObject([{ away: text }]);
  }
});

test("subscriptions beyond one person's memory limit are refused until another of their sessions ends", () => {
  const scene = new Scene();
  const sessions = openSessions(scene, 40);
  const isRefused = (who: number, id: number) => {
    subscribeAll(scene, who, (at) => profileOf(`x${at}`), id);
    scene.pass(200);
    return scene.toldTo(who, 'sync').at(-1)?.updates.at(-1)?.refusal !== '';
  };
  expect(sessions.filter((who) => isRefused(who, 1)).length).toBeGreaterThan(0);
  expect([isRefused(BOB, 1), isRefused(ANN, 1)]).toEqual([true, false]);
  scene.gone(sessions[0] as number);
  expect(isRefused(BOB, 2)).toBe(false);
});

test("the server frees a client's subscriptions as soon as it disconnects, without waiting for the periodic cleanup", () => {
  const requests = jest.spyOn(Sync.prototype, 'onRequest');
  const scene = new Scene();
  new Subscriber(scene, BOB, NAMES, queryOf('devices'));
  for (const who of [ANN, BOB, CAT]) scene.gone(who);
  expect(requests.mock.contexts[0]).toHaveProperty('feeds.size', 0);
});

test("after a room is renamed, recomputing a subscription to its old name counts against each subscriber's query budget", () => {
  const scene = new Scene();
  scene.does(ANN, { type: 'join', room: 'dev' });
  for (const who of [BOB, CAT]) new Subscriber(scene, who, queryOf('names', { room: 'dev' }));
  const answers = spyOnAnswers('names');
  const isSaturated = jest.spyOn(QueryQueue.prototype, 'isSaturated', 'get');
  scene.submit(ANN, ANN, 3, [{ type: 'rename-room', room: 'dev', name: 'ops' }]);
  isSaturated.mockReturnValue(true);
  scene.pass(600);
  expect(answers.mock.results).toEqual([]);
  isSaturated.mockRestore();
  scene.pass(100);
  expect(answers).toHaveBeenCalledTimes(2);
});
