/**
 * During a rolling upgrade, old and new servers apply the same log side by side. They must get the same results until the log has enabled
 * the new version (ADR 26). The folder test/unit/chat/released-rules has logs together with the results that each release computed for
 * them. Run this test with SYNOD_REWRITE=1 to record the results of a new release.
 */

import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';
import fc from 'fast-check';
import type { Batch, Command, Entry } from '../../../src/chat/api/commands';
import { ChatMachine } from '../../../src/chat/machine';
import { eventsOf } from '../../../src/chat/values/events';
import { decodeBatch, encodeBatch, encodeEntry } from '../../../src/protocol/wire/batch';
import { keyFor } from '../../support/people';
import { LATEST_RELEASE } from '../../support/releases';
import { batchesOf, logs } from './snapshot-log';
import { checking, RULES, vouching } from './vouching';
import { ALICE, BOB, code, id, World } from './world';

const FOLDER = path.join(__dirname, 'released-rules');
/** A recorded log. `values` has each round's value in base64, and `results` has a hash of the state and the events after each round. */
type Recorded = { readonly values: readonly string[]; readonly results: readonly string[] };

function resultsOf(values: readonly string[]): readonly string[] {
  const state = new ChatMachine();
  return values.map((value, round) => {
    const batch = decodeBatch(Buffer.from(value, 'base64'));
    if ('bad' in batch) return 'invalid';
    // The state's digest leaves out the texts and details of events. They are hashed too, because the history files must be identical.
    const events = eventsOf(state.apply(round, batch).runs).map(({ text, details }) => [text, details]);
    return createHash('sha256')
      .update(JSON.stringify([state.digest(), events]))
      .digest('hex')
      .slice(0, 8);
  });
}

/** Builds a log with a stolen device by hand, because random logs seldom contain a complete theft. */
function logOfTheft(): readonly Batch[] {
  const batches: Batch[] = [];
  const world = new (class extends World {
    override apply(...entries: readonly Entry[]) {
      batches.push({ time: this.timeMs, monotonicTime: this.timeMs, entries });
      return super.apply(...entries);
    }
  })({ sessions: 30, sessionsPerPerson: 9, people: 30 });
  const TOKEN = id(1);
  const PHONE = id(2);
  const IMITATION = id(3);
  const EVE = id(4);
  const GATEWAY = id(5);
  const remove = (device: string, stolen: boolean): Command => ({ type: 'remove-device', device, stolen });
  const addDevice = (maker: string, added: string) => {
    world.does(maker, { type: 'invite', code: code(added) });
    world.open(added, '', { code: code(added), device: 'phone' });
  };
  world.governedBy(ALICE, { gatewayKey: keyFor(GATEWAY) }).apply({ type: 'sign-in-rules', rules: RULES });
  world.open(ALICE, 'alice');
  world.open(BOB, 'bob');
  world.open(GATEWAY, '', { visit: 'reading' });
  world.does(ALICE, { type: 'add-token', name: '', code: code('token') });
  world.does(ALICE, { type: 'add-join-link', days: 7, uses: 9, rooms: [], code: code('team') });
  world.open(EVE, 'eve', { code: code('team') });
  world.open(TOKEN, '', { code: code('token') });
  world.does(TOKEN, { type: 'mute', who: 'eve', on: true, text: '' });
  addDevice(BOB, PHONE);
  world.does(PHONE, { type: 'level', room: '@bob', level: 'muted' }, { type: 'invite', code: code('consent') });
  world.does(GATEWAY, vouching('mallory', PHONE, { consent: code('consent'), email: 'mallory@example.org' }));
  addDevice(PHONE, IMITATION);
  world.does(PHONE, remove('phone', false));
  world.does(BOB, remove('phone 2', true), remove('phone', true));
  for (const _ of [1, 2]) {
    world.timeMs += RULES.checkIntervalMs;
    world.does(GATEWAY, ...checking('mallory', 'revoked'));
  }
  world.does(ALICE, { type: 'recover', nick: 'bob', code: code('link') }, { type: 'unlink-identity', who: 'bob' });
  world.does(ALICE, { type: 'make-guest', who: 'eve', until: 0 }, { type: 'remove-person', who: 'eve', text: '' });
  return batches;
}

async function record(file: string): Promise<void> {
  const all = [logOfTheft(), ...(await fc.sample(logs, { numRuns: 60, seed: 1 })).map(batchesOf)];
  const recorded = all.map((batches): Recorded => {
    const values = batches.map((batch) =>
      Buffer.from(encodeBatch(batch, batch.entries.map(encodeEntry))).toString('base64'),
    );
    return { values, results: resultsOf(values) };
  });
  writeFileSync(file, brotliCompressSync(JSON.stringify(recorded)));
}

test('the logs of the latest release are recorded', async () => {
  const file = path.join(FOLDER, `${LATEST_RELEASE}.json.br`);
  if (process.env.SYNOD_REWRITE && !existsSync(file)) await record(file);
  expect(existsSync(file)).toBe(true);
});

test.each(readdirSync(FOLDER))(
  'replaying the recorded logs in %s gives, in each round, the same result as the release that recorded them',
  (name) => {
    const recorded: readonly Recorded[] = JSON.parse(
      String(brotliDecompressSync(readFileSync(path.join(FOLDER, name)))),
    );
    for (const { values, results } of recorded) expect(resultsOf(values)).toEqual(results);
  },
);
