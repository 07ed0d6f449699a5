/** Tests that a read marker which is set on one device can be queried from the person's other devices. */
import { openRequest, salt } from '../../../support/people';
import { ServerHarness, say } from '../harness';

test("a person's read markers can be queried by all of that person's sessions, and by nobody else", () => {
  const server = new ServerHarness();
  server.enter(1, 1, 'alice');
  server.enter(2, 2, 'bob');
  server.submit(2, 2, 2, [say('one'), say('two')]);
  server.told.splice(0);
  server.submit(1, 1, 2, [
    { type: 'read', room: 'lobby', index: 2 },
    { type: 'read', room: 'attic', index: 1 },
  ]);
  expect(server.told.map(({ assignments, message }) => [assignments, message.type])).toEqual([
    [[1], 'failed'],
    [[1], 'acks'],
  ]);
  server.assign(3);
  server.request(3, openRequest(1, server.nonce(3), { nick: 'al', salt: salt(9) }));
  server.pass(100);
  for (const assignment of [2, 3]) server.request(assignment, { type: 'query', id: 5, what: 'markers', args: {} });
  expect(server.toldTo(3, 'answer')).toEqual([
    { type: 'answer', id: 5, what: 'markers', rows: [{ room: 'lobby', index: 2 }] },
  ]);
  expect(server.toldTo(2, 'answer')).toEqual([{ type: 'answer', id: 5, what: 'markers', rows: [] }]);
});
