/** A bot shares the rate limits of its owner, so that nobody can multiply their own limits by creating bots. */

import type { Command } from '../../../src/chat/api/commands';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { encodeEntry } from '../../../src/protocol/wire/batch';
import { SESSIONS_AT_FULL_RATE } from '../../../src/server/state/rate-limiter';
import { NOTHING_SEEN, personKey, sessionId } from '../../support/people';
import { code } from '../chat/world';
import { ServerHarness, say } from './harness';

const ADMIN = 1;
const MAL = 2;
const HONEST = 3;
const SECONDS = 20;
const POSTS_PER_SECOND = 10;
const QUERIES_PER_SECOND = 40;
/** The number of posts and queries that the rate limits allow one person in `SECONDS`, not counting bursts. */
const POSTS_OF_ONE = SESSIONS_AT_FULL_RATE * POSTS_PER_SECOND * SECONDS;
const QUERIES_OF_ONE = QUERIES_PER_SECOND * SECONDS;

/** A server on which a malicious member (Mal) has created twelve bots, and has also invited one honest member. */
class Crowd {
  readonly server = new ServerHarness(
    {
      postsPerSecond: POSTS_PER_SECOND,
      postBurst: 10,
      answerBytesPerSec: QUERIES_PER_SECOND * 16_400,
      answerBytesAtOnce: 100_000,
    },
    undefined,
    { ...OPEN_TO_ALL, firstAdmin: personKey(ADMIN) },
  );
  readonly greedy = Array.from({ length: 12 }, (_, at) => 10 + at);
  private readonly sent = new Map([ADMIN, MAL].map((who) => [who, 1]));

  constructor() {
    const { server } = this;
    server.enter(ADMIN, ADMIN, 'admin');
    server.enter(MAL, MAL, 'mal');
    for (const who of [HONEST, ...this.greedy]) {
      const account = { nick: nickOf(who), code: code(nickOf(who)) };
      const isBot = who !== HONEST;
      this.does(
        MAL,
        isBot ? { type: 'add-bot', room: 'lobby', renew: false, ...account } : { type: 'invite-person', ...account },
      );
      server.pass(200);
      server.assign(who);
      server.open(who, who, '', { code: account.nick });
      this.does(who, { type: 'join', room: 'lobby' });
    }
    server.pass(5000, 100);
  }

  does(who: number, command: Command): void {
    const seq = (this.sent.get(who) ?? 0) + 1;
    this.sent.set(who, seq);
    this.server.submit(who, who, seq, [command]);
  }

  /** Lets each account post and query as fast as the server answers. @returns how many posts and queries each account completed */
  race(racers: readonly number[]): ReadonlyMap<number, { posts: number; queries: number }> {
    const { server } = this;
    const done = new Map(racers.map((who) => [who, { posts: 0, queries: 0 }]));
    const post = (who: number) => this.does(who, say('x'));
    const sendQuery = (who: number) => server.request(who, { type: 'query', id: 1, what: 'consumers', args: {} });
    server.told.length = 0;
    for (const who of racers) for (const send of [post, sendQuery]) send(who);
    for (let ms = 0; ms < 1000 * SECONDS; ms += 20) {
      server.pass(20, 20);
      for (const {
        assignments: [who = 0],
        message,
      } of server.told.splice(0)) {
        const counts = done.get(who);
        if (!counts || (message.type !== 'acks' && message.type !== 'answer')) continue;
        counts[message.type === 'acks' ? 'posts' : 'queries'] += 1;
        (message.type === 'acks' ? post : sendQuery)(who);
      }
    }
    return done;
  }

  /** Returns the total posts and queries of the malicious member's bots, as multiples of one person's limit. */
  inPeople(done: ReturnType<Crowd['race']>): readonly number[] {
    const sum = (what: 'posts' | 'queries') => this.greedy.reduce((all, who) => all + (done.get(who)?.[what] ?? 0), 0);
    return [sum('posts') / POSTS_OF_ONE, sum('queries') / QUERIES_OF_ONE].map(Math.round);
  }
}

const nickOf = (who: number) => `x${'abcdefghjkmnpqrstuvwxyz'[who]}`;

test("bots share their owner's rate limits, and do not slow down a member whom the owner has invited", () => {
  const crowd = new Crowd();
  const done = crowd.race([...crowd.greedy, HONEST]);
  expect(crowd.inPeople(done)).toEqual([1, 1]);
  expect(done.get(HONEST)?.posts).toBeGreaterThanOrEqual(POSTS_PER_SECOND * SECONDS);
});

test("a bot with its own budget gets a full rate limit, instead of sharing its owner's", () => {
  const crowd = new Crowd();
  crowd.does(ADMIN, { type: 'set-bot-budget', nick: nickOf(10), own: true });
  expect(crowd.race(crowd.greedy).get(10)?.posts).toBeGreaterThanOrEqual(POSTS_PER_SECOND * SECONDS);
});

test("a person's commands on another server count against their rate limit on this one", () => {
  const server = new ServerHarness({ postsPerSecond: 1, postBurst: 10 });
  server.enter(MAL, MAL, 'mal');
  const elsewhere = { session: sessionId(9), key: personKey(MAL), server: 2, assignment: 'elsewhere', resume: false };
  const open = { ...elsewhere, ...NOTHING_SEEN, device: '', code: '', nick: '', named: false, anonymous: false };
  server.propose(encodeEntry({ type: 'open', ...open }));
  server.pass(20);
  server.forward(9, 1, new Array(SESSIONS_AT_FULL_RATE * 10).fill(say('there')));
  server.pass(20);
  server.submit(MAL, MAL, 2, [say('here')]);
  expect(server.toldTo(MAL, 'slowed')).toHaveLength(1);
});
