/** Tests message search on servers that use the real search index. */

import fc from 'fast-check';
import type { Command } from '../../../src/chat/api/commands';
import { eventsOf } from '../../../src/chat/values/events';
import { placesOf } from '../../../src/chat/values/search-words';
import { inflectedTermsOf } from '../../../src/chat/values/word-forms';
import { NO_PROGRESS } from '../../../src/store/search/tasks';
import { searchRequest } from '../store/search/in-memory';
import { ServerHarness, say, UNLIMITED_QUERIES } from './harness';
import { VirtualCluster } from './virtual';

const NICKS = ['ann', 'bob'];
const ROOMS = ['lobby', 'dev'];
const word = fc.constantFrom('tea', 'Téa', 'team', 'teams', 'milk', 'milked', '会議', '議', 'https://a.example');
const text = fc.array(word, { minLength: 1, maxLength: 3 }).map((words) => words.join(' '));
const step = fc.record({
  act: fc.constantFrom('say', 'say', 'edit', 'delete', 'wait', 'search'),
  who: fc.nat(1),
  which: fc.nat(),
  text,
});
const query = fc.record({
  text: fc.oneof(
    text,
    text.map((words) => `"${words}"`),
  ),
  room: fc.constantFrom('', '', ...ROOMS),
  from: fc.constantFrom('', '', ...NICKS),
  hasLink: fc.oneof(fc.constant(false), fc.boolean()),
  limit: fc.constantFrom(1, 100),
});

interface Said {
  readonly who: number;
  readonly room: string;
  readonly index: number;
  text: string;
}

test('an indexed search returns the same messages as a linear scan, newest first', async () => {
  const property = fc.property(fc.array(fc.tuple(step, query), { size: 'medium', maxLength: 60 }), async (steps) => {
    const server = new ServerHarness({ snapshotBytes: 1500, erasePauseMs: 100, ...UNLIMITED_QUERIES });
    const seqs = [1, 1];
    const does = async (who: number, command: Command) => {
      seqs[who] = (seqs[who] as number) + 1;
      server.submit(who + 1, who + 1, seqs[who], [command]);
      await server.work();
      server.pass(20);
    };
    for (const [who, nick] of NICKS.entries()) {
      server.enter(who + 1, who + 1, nick);
      await does(who, { type: 'join', room: 'dev' });
    }
    const all: Said[] = [];
    for (const [{ act, who, which, text }, requested] of steps) {
      const message = all[which % all.length];
      if (act === 'say') {
        const room = ROOMS[which % 2] as string;
        all.push({ who, room, index: 1 + all.filter((one) => one.room === room).length, text });
        await does(who, say(text, room));
      } else if (act === 'wait') server.pass(6000, 1000);
      else if (act !== 'search' && message?.text) {
        await does(message.who, { type: act, room: message.room, index: message.index, text });
        message.text = act === 'edit' ? text : '';
      } else {
        const found: string[] = [];
        let before = 0;
        do {
          const answers = server.toldTo(1, 'found').length;
          server.request(1, searchRequest(requested.text, { ...requested, before }));
          while (server.toldTo(1, 'found').length === answers) {
            await server.work();
            server.pass(10);
          }
          const answer = server.toldTo(1, 'found')[answers];
          expect(answer?.indexed).toBe(100);
          found.push(...eventsOf(answer?.runs ?? []).map((one) => `${one.room} ${one.index} ${one.text}`));
          before = answer?.before ?? 0;
        } while (before > 0);
        const wanted = all
          .filter((one) => [one.room, ''].includes(requested.room) && [NICKS[one.who], ''].includes(requested.from))
          .filter((one) => !requested.hasLink || one.text.includes('https'))
          .filter((one) => placesOf(inflectedTermsOf(requested.text), one.text).every(({ length }) => length > 0));
        expect(found).toEqual(wanted.reverse().map((one) => `${one.room} ${one.index} ${one.text}`));
      }
    }
    server.index.close();
  });
  await fc.assert(property, { numRuns: 15 });
});

test('a search scans a bounded amount of text per response, and returns a cursor to continue from', () => {
  const server = new ServerHarness();
  server.enter(1, 1, 'ann');
  for (const seq of [2, 3]) server.submit(1, 1, seq, [say('tea '.repeat(9000))]);
  server.request(1, searchRequest('tea'));
  server.pass(100);
  expect(server.toldTo(1, 'found')).toMatchObject([{ runs: [{ index: 2 }], before: server.core.status().position }]);
});

test('a search returns only messages between `since` and `until`', () => {
  const server = new ServerHarness();
  server.enter(1, 1, 'ann');
  for (const seq of [2, 3, 4]) {
    server.submit(1, 1, seq, [say('tea')]);
    server.pass(1000);
  }
  const found = (more = {}) => {
    server.request(1, searchRequest('tea', more));
    return eventsOf(server.toldTo(1, 'found').at(-1)?.runs ?? []);
  };
  const time = found()[1]?.time;
  expect([{ since: time }, { until: time }].map((more) => found(more).map(({ index }) => index))).toEqual([
    [3, 2],
    [1],
  ]);
});

describe('in a cluster', () => {
  const limits = { snapshotBytes: 4000, erasePauseMs: 100 };
  const places = (cluster: VirtualCluster, id: number, text: string) =>
    cluster.index(id).run({ ...searchRequest(text), type: 'find', rooms: ['lobby'], author: 0, before: 1e9 }).found
      ?.places;

  async function withMessages(): Promise<{ cluster: VirtualCluster; leader: number; other: number }> {
    const cluster = await VirtualCluster.start({ limits });
    const leader = cluster.leader();
    await cluster.enter(leader, 1);
    await cluster.say(leader, 1, 2, 300);
    await cluster.until(
      'all is indexed',
      () => cluster.equal() && cluster.ids.every((id) => places(cluster, id, '"301"')?.length),
    );
    return { cluster, leader, other: (leader % 3) + 1 };
  }

  test('a server that was down during an erasure of deleted messages rebuilds its search index before it reports the erasure as done', async () => {
    const { cluster, leader, other } = await withMessages();
    cluster.kill(other);
    await cluster.do(leader, 1, 302, { type: 'delete', room: 'lobby', index: 76 });
    await cluster.pass(5000);
    expect([leader, other].map((id) => places(cluster, id, '"77"')?.length)).toEqual([0, 1]);
    await cluster.startServer(other);
    await cluster.until('it has erased', () =>
      cluster
        .core(leader)
        .figures()
        .servers.every(({ erased }) => erased > 0),
    );
    expect(places(cluster, other, '"77"')).toEqual([]);
    await cluster.enter(other, 2);
    expect(await cluster.sendQuery(other, 2, searchRequest('"78"'), 'found')).toMatchObject({
      indexed: 100,
      runs: [{ index: 77 }],
    });
  });

  test('a small number of new messages is not added to the search index until the next search', async () => {
    const cluster = await VirtualCluster.start({ limits });
    const leader = cluster.leader();
    const tasks = jest.spyOn(cluster.index(leader), 'run');
    await cluster.enter(leader, 1);
    await cluster.say(leader, 1, 2, 20);
    await cluster.pass(20_000);
    expect(tasks).not.toHaveBeenCalled();
    expect(await cluster.sendQuery(leader, 1, searchRequest('"21"'), 'found')).toMatchObject({
      indexed: 100,
      runs: [{}],
    });
  });

  test('when indexing is slow, a search waits until the latest messages are indexed', async () => {
    const cluster = await VirtualCluster.start({ limits });
    const leader = cluster.leader();
    cluster.indexMs = 1500;
    await cluster.enter(leader, 1);
    await cluster.say(leader, 1, 2, 1);
    expect(await cluster.sendQuery(leader, 1, searchRequest('line'), 'found')).toMatchObject({
      indexed: 100,
      runs: [{}],
    });
  });

  test('while the search index cannot be built, search results say so, and posting still works', async () => {
    const { cluster, leader } = await withMessages();
    const broken = jest
      .spyOn(cluster.index(leader), 'run')
      .mockReturnValue({ progress: NO_PROGRESS, isChecked: true, failure: 'disk full' });
    await cluster.say(leader, 1, 302, 1);
    expect(await cluster.sendQuery(leader, 1, searchRequest('line'), 'found')).toMatchObject({ indexed: 0, runs: [] });
    expect(broken.mock.calls.length).toBeLessThan(10);
    broken.mockRestore();
    await cluster.pass(6000);
    expect(await cluster.sendQuery(leader, 1, searchRequest('302'), 'found')).toMatchObject({
      indexed: 100,
      runs: [{ index: 301 }],
    });
  });
});

test('a search also finds inflected forms of an English word, and returns those forms for highlighting', () => {
  const server = new ServerHarness();
  server.enter(1, 1, 'ann');
  server.submit(1, 1, 2, [say('the Invoice is paid'), say('invoices to pay'), say('an invoker')]);
  server.request(1, searchRequest('invoices'));
  server.pass(100);
  expect(eventsOf(server.toldTo(1, 'found')[0]?.runs ?? []).map(({ text, details }) => [text, details])).toEqual([
    ['invoices to pay', undefined],
    ['the Invoice is paid', '{"forms":["invoice"]}'],
  ]);
});
