/** Tests that the contents of snapshots and history segments depend only on the log, and not on when a server writes them. */

import fc from 'fast-check';
import { SnapshotReader } from '../../../../src/chat/snapshot';
import { OPEN_TO_ALL } from '../../../../src/chat/values/access-rules';
import type { ServerLimits } from '../../../../src/config/server-limits';
import { SchemaError } from '../../../../src/lib/schema';
import { encodeEntry } from '../../../../src/protocol/wire/batch';
import type { Restoring } from '../../../../src/server/peers/restoring';
import type { FileWork } from '../../../../src/server/state/file-work';
import { StorageError } from '../../../../src/store/journal/storage';
import { personKey } from '../../../support/people';
import { ServerHarness, say } from '../harness';

const ROOMS = ['lobby', 'yard', 'attic'];
const LIMITS = { snapshotBytes: 3000, touchMs: 100, erasePauseMs: 1e9 };

/** A server whose rooms have a very short retention, so that they keep only a few messages. */
class Server extends ServerHarness {
  /** The names of all snapshots that this server has written, keyed by their log round. */
  readonly snapshots = new Map<string, string>();
  seq = 2;

  constructor(limits: Partial<ServerLimits> = {}) {
    super({ ...LIMITS, ...limits }, undefined, { ...OPEN_TO_ALL, firstAdmin: personKey(1) });
    this.enter(7, 1, 'alice');
    for (const room of ROOMS.slice(1)) this.post({ type: 'join', room });
    ROOMS.forEach((room, at) => {
      this.post({ type: 'retain', room, ageMs: 300 + 600 * at, confirmed: true });
    });
  }

  post(command: Parameters<ServerHarness['submit']>[3][number]): void {
    this.submit(7, 1, this.seq, [command]);
    this.seq += 1;
  }

  /** Runs at most `tasks` of the server's pending file tasks. */
  async write(tasks: number): Promise<void> {
    for (let done = 0; done < tasks && this.files.length > 0; done += 1) {
      await this.work(1);
      for (const { name } of await this.storage.list('snapshots')) {
        this.snapshots.set(name.slice(0, name.indexOf('-')), name);
      }
    }
  }
}

/** Makes every read of a segment fail as damaged, and prevents any repair from a peer. */
function damageSegments(server: Server) {
  const context = server.core as unknown as { readonly files: FileWork; readonly restoring: Restoring };
  const requested = jest.spyOn(context.restoring, 'repair').mockReturnValue(undefined);
  const reading = jest.spyOn(server.storage, 'read').mockImplementation(async (file) => {
    throw new StorageError('damaged-file', 'it is damaged', { file });
  });
  return { context, requested, reading };
}

const step = fc.record({
  room: fc.nat(ROOMS.length - 1),
  messages: fc.integer({ min: 1, max: 12 }),
  tasks: fc.nat(12),
});

test('a server with delayed disk writes produces the same snapshots as a fast one, while retention deletes messages', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20, maxLength: 40, size: 'max' }), async (steps) => {
      const prompt = new Server();
      const late = new Server();
      for (const { room, messages, tasks } of steps) {
        for (const server of [prompt, late]) {
          for (let index = 0; index < messages; index += 1) server.post(say('x'.repeat(100), ROOMS[room]));
          server.pass(200);
          // The test puts the `erase` entry into both logs itself. Otherwise the slow server would propose it later, and the two
          // logs would differ.
          if (messages % 3 === 0) server.propose(encodeEntry({ type: 'erase' }));
        }
        await prompt.write(Number.POSITIVE_INFINITY);
        await late.write(tasks);
      }
      await late.write(Number.POSITIVE_INFINITY);
      expect(late.core.status().digest).toBe(prompt.core.status().digest);
      expect(late.snapshots.size).toBeGreaterThan(0);
      // The delayed server may skip snapshots, so only those that it wrote are compared.
      for (const [round, name] of late.snapshots) expect(name).toBe(prompt.snapshots.get(round));
    }),
    { numRuns: 6, endOnFailure: true },
  );
});

test('a server pauses snapshots while a segment is damaged, and then writes the same ones as a healthy server', async () => {
  const whole = new Server();
  const damaged = new Server();
  const { context, requested, reading } = damageSegments(damaged);
  const talk = async (times: number) => {
    for (let time = 0; time < times; time += 1) {
      for (const server of [whole, damaged]) {
        for (let index = 0; index < 8; index += 1) server.post(say('x'.repeat(100), ROOMS[time % ROOMS.length]));
        server.pass(200);
        await server.write(Number.POSITIVE_INFINITY);
      }
    }
  };
  await talk(60);
  const early = damaged.snapshots.size;
  expect(early).toBeLessThan(whole.snapshots.size);
  expect(requested).toHaveBeenCalled();
  reading.mockRestore();
  for (const [{ name }] of requested.mock.calls) context.files.onRepaired(name);
  await talk(6);
  expect(damaged.snapshots.size).toBeGreaterThan(early);
  for (const [round, name] of damaged.snapshots) expect(name).toBe(whole.snapshots.get(round));
});

test('posts wait while history writes are far behind, and resume when they catch up', async () => {
  const server = new Server({ waitingBytes: 5 * LIMITS.snapshotBytes });
  const { position } = server.core.status();
  const applied = () => server.core.status().position - position;
  for (let index = 0; index < 40; index += 1) server.post(say('x'.repeat(1000)));
  expect(applied()).toBeGreaterThan(10);
  expect(applied()).toBeLessThanOrEqual(15);
  await server.write(Number.POSITIVE_INFINITY);
  expect(applied()).toBe(40);
});

test('a leader steps down when its write backlog reaches twice the limit, and leads again once it clears', async () => {
  const server = new Server({ waitingBytes: 5 * LIMITS.snapshotBytes });
  const { position } = server.core.status();
  for (let index = 0; index < 60; index += 1) {
    server.forward(1, server.seq + index, [say('x'.repeat(1000))]);
    server.pass(10);
  }
  expect(server.core.status().position - position).toBeGreaterThan(20);
  expect(server.core.status().position - position).toBeLessThanOrEqual(30);
  expect(server.core.status().leader).toBe(0);
  expect(server.effects).toContainEqual({ type: 'log', level: 'warn', text: expect.stringContaining('too slow') });
  await server.write(Number.POSITIVE_INFINITY);
  server.pass(1000);
  expect(server.core.status().state).toBe('leader');
});

test('an overloaded server accepts no clients, even while it is still the leader', () => {
  const server = new Server({ waitingBytes: 5 * LIMITS.snapshotBytes });
  const isOverloaded = () => server.effects.some((effect) => effect.type === 'log' && effect.level === 'warn');
  for (let index = 0; index < 60 && !isOverloaded(); index += 1) {
    server.pass(10);
    expect(server.core.figures().isServing).toBe(true);
    server.forward(1, server.seq + index, [say('x'.repeat(1000))]);
  }
  expect(server.core.figures()).toMatchObject({ isServing: false, status: { leader: 1 } });
});

test('posts are not blocked by a damaged history segment', async () => {
  const server = new Server({ waitingBytes: 5 * LIMITS.snapshotBytes });
  const { requested } = damageSegments(server);
  for (let time = 0; time < 60; time += 1) {
    const { position } = server.core.status();
    for (let index = 0; index < 8; index += 1) server.post(say('x'.repeat(100)));
    server.pass(200);
    await server.write(Number.POSITIVE_INFINITY);
    expect(server.core.status().position).toBe(position + 8);
  }
  expect(requested).toHaveBeenCalled();
});

test('small commands that cause many events trigger a snapshot, as large commands do', async () => {
  const server = new Server({ snapshotBytes: 100_000 });
  for (let room = 0; room < 100; room += 1) server.post({ type: 'join', room: `room${room}` });
  for (let change = 0; change < 20; change += 1) server.post({ type: 'nick', nick: `alice${change % 2}` });
  await server.write(Number.POSITIVE_INFINITY);
  expect(server.snapshots.size).toBe(1);
});

test('the log is not truncated if the new snapshot cannot be read back', async () => {
  const server = new Server();
  const cuts = () => server.effects.filter((effect) => effect.type === 'persist' && effect.write.cut !== undefined);
  const talk = async () => {
    for (let index = 0; index < 12; index += 1) {
      server.post(say('x'.repeat(1000)));
      await server.write(Number.POSITIVE_INFINITY);
    }
  };
  const reading = jest.spyOn(SnapshotReader.prototype, 'end').mockImplementation(() => {
    throw new SchemaError('it is inconsistent');
  });
  await talk();
  reading.mockRestore();
  expect([cuts(), await server.storage.list('snapshots')]).toEqual([[], []]);
  expect(server.effects).toContainEqual({ type: 'log', level: 'error', text: expect.stringContaining('read back') });
  await talk();
  expect(cuts()).not.toEqual([]);
});

test('commands that are postponed because a log round has reached its work limit are proposed again until all are applied', () => {
  const server = new Server();
  for (let room = 0; room < 200; room += 1) server.post({ type: 'join', room: `room${room}` });
  const { position, applied } = server.core.status();
  const nicks = Array.from({ length: 10 }, (_, at) => ({ type: 'nick', nick: `alice${at % 2}` }) as const);
  server.submit(7, 1, server.seq, nicks);
  server.pass(200);
  expect(server.core.status().position - position).toBe(10 * (200 + ROOMS.length));
  expect(server.core.status().applied - applied).toBeGreaterThanOrEqual(5);
});
