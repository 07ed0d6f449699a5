import { eventsOf } from '../../../src/chat/values/events';
import { ServerHarness, say } from './harness';

test('a history page includes its messages and all their reactions, even if there are many reactions', async () => {
  const server = new ServerHarness({ pageBytes: 8000 });
  server.enter(1, 1, 'alice');
  const reactions = Array.from(
    { length: 40 },
    (_, at) => ({ type: 'react', room: 'lobby', index: 1, emoji: `${at}`, on: true }) as const,
  );
  server.submit(1, 1, 2, [say('one'), say('two'), ...reactions]);
  server.pass(1000);
  server.request(1, { type: 'history', id: 1, room: 'lobby', before: 0, limit: 50 });
  await server.work();
  const [page] = server.toldTo(1, 'history');
  expect(eventsOf(page?.runs ?? []).flatMap(({ text }) => text || [])).toEqual(['one', 'two']);
  expect(page?.later).toHaveLength(40);
});
