/** Tests that a single-server cluster keeps running when a history file is damaged, and fails only the reads of that file. */
import { eventsOf } from '../../../../src/chat/values/events';
import { ServerHarness, say } from '../harness';

const MESSAGES = 400;
const CLIENT = 1;

/** Creates a server that has written at least three history segments. */
async function served() {
  const server = new ServerHarness({ snapshotBytes: 40_000, snapshotRounds: 100_000 });
  server.enter(1, CLIENT, 'alice');
  for (let seq = 2; seq < MESSAGES + 2; seq += 1) {
    server.submit(1, CLIENT, seq, [say(`line ${seq - 1} ${'x'.repeat(300)}`)]);
    server.pass(20);
    await server.work();
  }
  const segments = (await server.disk.list('history')).map((name) => `history/${name}`);
  expect(segments.length).toBeGreaterThan(2);
  const sendQuery = async (before: number, limit: number) => {
    server.request(1, { type: 'history', id: before, room: 'lobby', before, limit });
    await server.work();
    const page = server.toldTo(1, 'history').find(({ id }) => id === before);
    return { messages: eventsOf(page?.runs ?? []).filter(({ kind }) => kind === 'message'), more: page?.more };
  };
  return { server, segments, sendQuery };
}

test.each([0, 1])(
  'a single server that has lost a history segment (number %d) returns an error for the messages in that segment, and serves all others',
  async (number) => {
    const { server, segments, sendQuery } = await served();
    await server.disk.remove(segments[number] as string);
    const all = await sendQuery(0, MESSAGES);
    const [first] = all.messages;
    expect(all.more).toBe(true);
    expect(all.messages).toHaveLength(MESSAGES + 1 - (first?.index ?? 0));
    expect((await sendQuery(first?.index ?? 0, 10)).messages).toEqual([]);
    expect(server.toldTo(1, 'error').at(-1)).toMatchObject({
      id: first?.index,
      code: 'damaged',
      message: 'a file with these messages is damaged on server 1; ask its operator to run synod verify',
    });
    const logs = server.effects.filter((effect) => effect.type === 'log' && effect.text.includes('damaged'));
    expect(logs).toEqual([expect.objectContaining({ text: expect.stringContaining(segments[number] as string) })]);
    if (number > 0)
      expect((await sendQuery(11, 10)).messages.map(({ index }) => index)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
    // A client that resumes from before the lost segment still catches up.
    server.gone(1);
    server.assign(2);
    server.open(2, CLIENT, 'alice', { resume: true, position: 1 });
    for (let after = 1, isLive = false; !isLive;) {
      server.request(2, { type: 'read', after });
      await server.work();
      const page = server.toldTo(2, 'page').at(-1);
      expect(page?.through).toBeGreaterThan(after);
      after = page?.through ?? 0;
      isLive = page?.live ?? false;
    }
    expect(server.effects.filter(({ type }) => type === 'damaged' || type === 'stop')).toEqual([]);
  },
);
