/**
 * Retention normally finds expired messages through marks, which record a room's position at known times. Direct messages from
 * before 0.5.0 have no such marks, so the leader searches the history for the expired ones (ADR 90).
 */

import { NO_MARK } from '../../../src/chat/state/retention';
import { conversationKey } from '../../../src/chat/state/rooms';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { eventsOf } from '../../../src/chat/values/events';
import { DAY_MS } from '../../../src/chat/values/limits';
import { EXPIRED_FIELDS } from '../../../src/chat/values/retention';
import { Texts } from '../../../src/chat/values/text';
import { seededRandom } from '../../../src/lib/prng';
import { encodeEntry } from '../../../src/protocol/wire/batch';
import { expireOverdueMessages } from '../../../src/server/housekeeping/overdue-messages';
import type { ServerContext } from '../../../src/server/state/context';
import { Events } from '../../../src/store/history/segment';
import type { DiskFile } from '../../../src/store/journal/disk';
import { personKey } from '../../support/people';
import { VERSION_0_5 } from '../../support/releases';
import { ServerHarness, say, UNLIMITED_QUERIES } from './harness';

test('direct messages from before 0.5.0 expire by their own age, are erased from disk, and are not deleted early when clocks jump ahead', async () => {
  const access = { ...OPEN_TO_ALL, firstAdmin: personKey(1) };
  const limits = { ...UNLIMITED_QUERIES, snapshotBytes: 1500, erasePauseMs: 100 };
  const server = new ServerHarness(limits, undefined, access, undefined, VERSION_0_5 - 1);
  server.enter(1, 1, 'ann');
  server.enter(2, 2, 'bob');
  let seq = 2;
  const pass = async (days: number) => {
    server.nowMs += days * DAY_MS;
    for (let second = 0; second < 90; second += 1) {
      server.pass(1000, 100);
      await server.work();
    }
  };
  const kept = async () => {
    server.request(1, { type: 'history', id: 1, room: '@bob', before: 0, limit: 99 });
    await server.work();
    return eventsOf(server.toldTo(1, 'history').at(-1)?.runs ?? []).map(({ text }) => text);
  };
  const isOnDisk = async (text: string) => {
    const files: Map<string, DiskFile> = Object(server.disk).files;
    const contents = await Promise.all(Array.from(files.values(), async (one) => one.read(0, await one.size())));
    return Buffer.concat(contents).includes(text);
  };
  for (const text of ['ancient', 'older', 'newer', 'newest']) {
    server.submit(1, 1, seq++, [say(text, '@bob')]);
    await pass(10);
  }
  server.options.maxVersion = VERSION_0_5;
  server.propose(encodeEntry({ type: 'version', version: VERSION_0_5 }));
  server.submit(1, 1, seq++, [{ type: 'set-chat-retention', ageMs: 35 * DAY_MS, confirmed: true }]);
  await pass(0);
  expect(await kept()).toEqual(['older', 'newer', 'newest']);
  expect([await isOnDisk('ancient'), await isOnDisk('older')]).toEqual([false, true]);

  const { position, applied } = server.core.status();
  server.aheadMs = 20 * DAY_MS;
  await pass(0);
  expect(server.core.status()).toMatchObject({ position, applied });
  server.aheadMs = 0;
  await pass(8);
  expect(await kept()).toEqual(['newer', 'newest']);
});

const NOW = 100 * DAY_MS;

/** Mocks a leader with a retention of one day. Each conversation has three messages, and no marks that record when they were posted. */
function leaderWith(conversations: number, history: object, propose = jest.fn()): ServerContext {
  const rooms = Array.from({ length: conversations }, (_, at) => ({
    key: conversationKey(personKey(1), personKey(at + 2)),
    ...{ floor: NO_MARK, marks: [], messages: 3, lastPosition: 3, lastTime: NOW },
  }));
  const context = {
    chat: { table: () => ({ of: () => ({ ageMs: DAY_MS }) }), roomsByKey: new Map(rooms.map((one) => [one.key, one])) },
    logClock: { now: { time: NOW, monotonicTime: NOW } },
    options: { random: seededRandom(1) },
    files: { read: (reading: () => Generator) => propose(reading().next().value) },
    history,
  };
  return context as unknown as ServerContext;
}

test('conversations with an unreadable history do not prevent the leader from checking the other conversations for expired messages', () => {
  const searched = new Set<number>();
  const sourcesWith = (hash: number) => {
    searched.add(hash);
    return [];
  };
  const leader = leaderWith(200, { sourcesWith });
  for (let pass = 0; pass < 20; pass += 1) expireOverdueMessages(leader);
  expect(searched.size).toBe(200);
});

test.each([
  ['the next message is recent', NOW, 1],
  ['the next message has expired', 2, 3],
])(
  'a message whose timestamp was lost to disk damage expires only when the next readable message does (%s)',
  (_, time, floor) => {
    const room = conversationKey(personKey(1), personKey(2));
    const events = new Events(0);
    const message = (index: number) =>
      ({ ...EXPIRED_FIELDS, kind: 'message', room, index, position: index, time: 1, texts: Texts.of(['a']) }) as const;
    for (const run of [message(1), { ...message(2), kind: 'lost' }, { ...message(3), time }] as const) events.add(run);
    const history = {
      sourcesWith: () => [events],
      open: () => done({ partsOf: () => [{ chunkWith: () => 0 }] }),
      read: () => done([...events.blocks()]),
    };
    const propose = jest.fn();
    expireOverdueMessages(leaderWith(1, history, propose));
    const to = { position: floor, index: floor, time: floor === 1 ? 1 : time, nextTime: time };
    expect(propose).toHaveBeenCalledWith([encodeEntry({ type: 'expire-messages', room, to })]);
  },
);

/** Wraps a result as file work that finishes without any disk access. */
function* done<Result>(result: Result) {
  yield* [];
  return result;
}
