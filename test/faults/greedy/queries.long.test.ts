/** Tests a server against abusive readers, whose queries and subscriptions cost much work but have small or unchanged results. */

import type { Command } from '../../../src/chat/api/commands';
import { PUBLIC_QUERIES, QUERIES, type QueryCall, queryOf } from '../../../src/chat/api/queries';
import { keyOfCall } from '../../../src/chat/api/subscriptions';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { seededRandom } from '../../../src/lib/prng';
import type { ClientRequest } from '../../../src/protocol/wire/client';
import { Greed, spellingOf } from '../../support/greedy/greed';
import { personKey, salt } from '../../support/people';
import { code } from '../../unit/chat/world';
import { LIMITS, ServerHarness, say } from '../../unit/server/harness';

const ANN = 1;
const MAL = 2;
const CAT = 3;
const HALL = 'announcements';
const MEMBERS = 100;
/** A sixteenth of the default per-person query budget, so that the tests exhaust it quickly. */
const SMALL_BUDGET = { answerBytesPerSec: 1024 * 1024, answerBytesAtOnce: 128 * 1024 };
/**
 * The most profile rows per second that a server may build for one person under `SMALL_BUDGET`. The default budget allows 12,800 rows per
 * second, which take about a tenth of a second to build.
 */
const ROWS_PER_SECOND = 800;

const lettersOf = (number: number, alphabet = 'abcdefghjk') =>
  `${number}`.replace(/\d/g, (digit) => alphabet[Number(digit)] as string);
const times = <Item>(length: number, make: (at: number) => Item) => Array.from({ length }, (_, at) => make(at));

/** A server with three people in one room: the admin Ann, the abusive member Mal, and the ordinary member Cat. */
class Scene extends ServerHarness {
  private readonly sent = new Map<number, number>();
  private readonly digests = new Map<string, number>();
  private requests = 0;

  constructor(limits = {}) {
    super(limits, undefined, { ...OPEN_TO_ALL, firstAdmin: personKey(ANN), anonymousUsers: true });
    for (const [at, nick] of ['ann', 'mal', 'cat'].entries()) {
      this.enter(at + 1, at + 1, nick);
      this.does(at + 1, { type: 'join', room: HALL });
    }
  }

  does(who: number, ...commands: Command[]): void {
    for (let from = 0; from < commands.length; from += 100) {
      const last = this.sent.get(who) ?? 1;
      const group = commands.slice(from, from + 100);
      this.sent.set(who, last + group.length);
      this.submit(who, who, last + 1, group, last);
      while (!this.acked(who, who).some(({ firstSeq, count }) => firstSeq + count > last + group.length)) {
        expect(this.toldTo(who, 'failed')).toEqual([]);
        this.pass(10);
      }
    }
  }

  /** Invites people, and adds them to rooms. */
  fill(rooms: readonly string[], count = MEMBERS, nickOf = (at: number) => `x${lettersOf(at)}`): void {
    const nicks = times(count, nickOf);
    this.does(
      ANN,
      ...nicks.map((nick, at): Command => ({ type: 'invite-person', nick, code: code(`link${lettersOf(at)}`) })),
    );
    for (const room of rooms)
      this.does(ANN, { type: 'join', room }, ...nicks.map((nick): Command => ({ type: 'add-to-room', room, nick })));
  }

  /** Subscribes to the queries. The server may handle only some of them per request, so the request is repeated until all are done. */
  subscribe(who: number, calls: readonly QueryCall[]): void {
    do {
      const subscriptions = calls.map((call) => ({ call, digest: this.digests.get(who + keyOfCall(call)) ?? 0 }));
      this.ask(who, { type: 'sync', subscriptions });
      for (const { call, digest } of this.toldTo(who, 'sync').at(-1)?.updates ?? [])
        this.digests.set(who + keyOfCall(call), digest);
    } while (this.toldTo(who, 'sync').at(-1)?.more);
  }

  /** Sends a request, and waits for its response. */
  ask(who: number, request: object): void {
    this.requests += 1;
    const id = this.requests;
    const from = this.told.length;
    this.request(who, { ...request, id } as ClientRequest);
    while (!this.told.slice(from).some(({ message }) => 'id' in message && message.id === id)) this.pass(10);
  }

  /** Measures how many times per second the server lets `act` run, after the initial burst allowance has been used up. */
  rateOf(act: () => void): number {
    const during = (ms: number) => {
      let count = 0;
      for (const end = this.nowMs + ms; this.nowMs < end; count += 1) act();
      return count;
    };
    during(200);
    const startMs = this.nowMs;
    return (1000 * during(1000)) / (this.nowMs - startMs);
  }

  /** Measures how many profile rows per second the server builds to recheck subscriptions, while the admin keeps changing a setting. */
  rowsPerSecond(): number {
    const answers = jest.spyOn(QUERIES.get('profiles') as { answer(...args: never[]): unknown }, 'answer');
    const startMs = this.nowMs;
    for (let count = 0; count < 6; count += 1) {
      this.does(ANN, { type: 'favourite', room: HALL, on: count % 2 === 0 });
      this.pass(500);
    }
    const rows = answers.mock.results.reduce((sum, { value }) => sum + value.length, 0);
    return (1000 * rows) / (this.nowMs - startMs);
  }
}

afterEach(() => jest.restoreAllMocks());

const profilesOfHall = (count: number, first = 0) =>
  times(count, (at) => queryOf('profiles', { room: spellingOf(HALL, first + at) }));

test.each<[string, (scene: Scene) => readonly number[]]>([
  [
    'a guest',
    (scene) => {
      scene.does(ANN, { type: 'make-guest', who: 'mal', until: 0 });
      return [MAL];
    },
  ],
  [
    "a member's sessions",
    (scene) =>
      times(4, (at) => {
        scene.assign(10 + at);
        scene.open(10 + at, MAL, 'mal', { salt: salt(10 + at) });
        return 10 + at;
      }),
  ],
  [
    "a member's bots",
    (scene) =>
      times(4, (at) => {
        const nick = `bot${lettersOf(at)}`;
        scene.does(MAL, { type: 'add-bot', nick, room: HALL, renew: false, code: code(nick) });
        scene.assign(10 + at);
        scene.open(10 + at, 10 + at, '', { code: nick });
        return 10 + at;
      }),
  ],
  [
    'many anonymous users and sessions without an account',
    (scene) =>
      times(4, (at) => {
        scene.assign(10 + at);
        scene.open(10 + at, 10 + at, `anon${lettersOf(at)}`, at % 2 === 0 ? { anonymous: true } : { visit: 'reading' });
        return 10 + at;
      }),
  ],
])(
  "the server's work to recheck unchanged subscriptions is limited by a single query budget if they belong to %s",
  (_, enter) => {
    const scene = new Scene(SMALL_BUDGET);
    scene.fill([HALL]);
    const sessions = enter(scene);
    scene.pass(1000);
    for (const who of sessions) scene.subscribe(who, profilesOfHall(40 / sessions.length, who));
    const rows = scene.rowsPerSecond();
    expect(rows).toBeGreaterThan(MEMBERS);
    expect(rows).toBeLessThan(ROWS_PER_SECOND);
  },
);

test("a member who subscribes to the member lists of many large rooms does not delay other members' subscription updates", () => {
  const scene = new Scene();
  const rooms = times(16, (at) => `room${at}`);
  scene.fill(rooms, 500);
  const spellings = [false, true];
  scene.subscribe(
    MAL,
    rooms.flatMap((room) => spellings.map((capped) => queryOf('names', { room, capped }))),
  );
  // Measure two queries whose changes the server finds only by periodically rechecking all subscriptions, which the abusive member could
  // slow down. The abusive member also subscribes to the second of them.
  const calls = [queryOf('settings', { room: HALL }), queryOf('names', { room: 'room15', capped: true })];
  scene.subscribe(CAT, calls);
  const delays = calls.map(({ what }, at) => {
    scene.pass(2000);
    const startMs = scene.nowMs;
    const from = scene.toldTo(CAT, 'sync').length;
    scene.does(
      ANN,
      at === 0 ? { type: 'set-room-option', room: HALL, option: 'auto-join', on: true } : { type: 'away', text: 'tea' },
    );
    const updates = () =>
      scene
        .toldTo(CAT, 'sync')
        .slice(from)
        .flatMap((one) => one.updates);
    while (!updates().some(({ call }) => call.what === what)) scene.pass(10);
    return scene.nowMs - startMs;
  });
  // The server sends subscription updates every 100 ms, so this allows for one such interval and no further delay.
  expect(Math.max(...delays)).toBeLessThanOrEqual(110);
});

test.each<[string, object, (scene: Scene) => void]>([
  [
    'similar names, among names that are slow to compare',
    queryOf('similar', { room: 'x' }),
    (scene) => scene.fill([], MEMBERS, (at) => lettersOf(at, 'бгджзилпфц').padStart(30, 'Ж')),
  ],
  [
    'the place of a time, among messages that are still in memory',
    { type: 'place', room: HALL, time: 1, position: 0 },
    (scene) => scene.does(ANN, ...times(3000, () => say('x', HALL))),
  ],
  [
    'a sidebar without unread messages, but with many followed threads in other rooms',
    { type: 'sidebar', room: '', onlyConversations: false, from: 0, watch: false },
    (scene) => {
      scene.does(MAL, ...times(200, () => say('x', HALL)), { type: 'read', room: HALL, index: 200 });
      scene.does(MAL, ...times(200, (at): Command => ({ type: 'follow', room: HALL, index: at + 1, on: true })));
      scene.does(MAL, ...times(20, (at): Command => ({ type: 'join', room: `room${at}` })));
    },
  ],
])(
  'an expensive query with a small result is rate-limited by the work that it causes (a query for %s)',
  (_, request, grow) => {
    const scene = new Scene(SMALL_BUDGET);
    const before = scene.rateOf(() => scene.ask(MAL, request));
    grow(scene);
    expect(scene.rateOf(() => scene.ask(MAL, request))).toBeLessThan(before / 2);
    expect(scene.toldTo(MAL, 'error')).toEqual([]);
  },
);

test('the generator that simulates an abusive member subscribes to every query', () => {
  const greed = new Greed('g', { random: seededRandom(1), limits: LIMITS.chat, maxBytes: 100, others: () => ['ann'] });
  const holdings = { rooms: [HALL], nicks: ['mal'], consumers: [] };
  const isMade = (query: (typeof PUBLIC_QUERIES)[number]) =>
    times(10, () => greed.subscriptions(2, holdings, query)).flat().length > 0;
  expect(PUBLIC_QUERIES.filter((query) => !isMade(query)).map(({ what }) => what)).toEqual([]);
});
