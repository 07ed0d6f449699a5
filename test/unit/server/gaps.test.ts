/** What a server does with a session's pending commands when some of them reach the log before earlier ones. */
import { ServerHarness, say } from './harness';

test('a command stays queued if it reaches the log too early, and the missing command follows in the same round', () => {
  // The rate limit lets the join and one post through, so the second post waits in the server's queue.
  const server = new ServerHarness({ postsPerSecond: 1, postBurst: 2 });
  server.enter(1, 1, 'alice');
  server.enter(2, 2, 'bob');
  server.inOneRound(
    () => {
      for (const seq of [2, 3]) server.forward(2, seq, [say('keeps the disk busy')]);
    },
    () => {
      server.forward(1, 3, [say('second')]);
      server.submit(1, 1, 2, [say('first')]);
      server.submit(1, 1, 3, [say('second')]);
    },
  );
  const acknowledged = () => server.acked(1, 1).map(({ firstSeq }) => firstSeq);
  expect(acknowledged()).toEqual([1, 2]);
  server.pass(2000);
  expect(acknowledged()).toEqual([1, 2, 3]);
});
