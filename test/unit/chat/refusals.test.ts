/** The replicated state stores the reason and the arguments of a refusal, but not its wording, so that the wording may change (ADR 26). */

import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import fc from 'fast-check';
import type { Batch } from '../../../src/chat/api/commands';
import { ChatMachine } from '../../../src/chat/machine';
import { REFUSAL_TEXTS } from '../../../src/chat/values/refusal-texts';
import { explain, Refusal, refuse } from '../../../src/chat/values/refusals';
import { fromRow, toRow } from '../../../src/lib/schema';
import { batchesOf, logs } from './snapshot-log';
import { BOB, World } from './world';

const GROUPS = Object.values(REFUSAL_TEXTS) as unknown as Record<string, () => string>[];

function snapshotOf(state: ChatMachine): string {
  const walk = state.beginSnapshot();
  const chunks: unknown[] = [];
  for (let chunk = walk.next(100); chunk !== undefined; chunk = walk.next(100)) chunks.push(chunk);
  return JSON.stringify(chunks);
}

function replay(batches: readonly Batch[]) {
  const state = new ChatMachine();
  return batches.map((batch, round) => {
    const { outcomes, opened, closed, work } = state.apply(round, batch);
    return {
      replicated: [state.chain, work.total, snapshotOf(state)],
      messages: [...outcomes, ...opened, ...closed].flatMap(({ refusal }) => (refusal ? explain(refusal).message : [])),
    };
  });
}

afterEach(() => jest.restoreAllMocks());

test('changing the wording of every refusal changes the error messages, but not the state digest, the snapshot or the work charged', async () => {
  const samples = (await fc.sample(logs, { seed: 1, numRuns: 12 })).map(batchesOf);
  const before = samples.flatMap(replay);
  for (const texts of GROUPS)
    for (const reason of Object.keys(texts)) jest.spyOn(texts, reason).mockReturnValue(`reworded ${reason}`);
  const after = samples.flatMap(replay);

  const messages = [...new Set(after.flatMap((round) => round.messages))];
  expect(messages.length).toBeGreaterThan(15);
  expect(messages.filter((message) => !message.startsWith('reworded'))).toEqual([]);
  expect(after.map((round) => round.replicated)).toEqual(before.map((round) => round.replicated));
});

test('every defined refusal reason is used in the source code', () => {
  const folder = path.join(__dirname, '../../../src/chat');
  const code = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts') && name !== 'refusal-texts.ts')
    .map((name) => readFileSync(path.join(folder, name), 'utf8'))
    .join('');
  expect(GROUPS.flatMap(Object.keys).filter((reason) => !code.includes(`'${reason}'`))).toEqual([]);
});

test('the slash commands and CLI commands that a refusal suggests appear only in its hint, never in its main message', () => {
  const namesCommand = (text: unknown) => /[ (]\/[a-z]|synod [a-z]/.test(` ${text}`);
  const anyArguments = new Array(8).fill(['own']);
  const all = GROUPS.flatMap(Object.values).map((text) => [text(...anyArguments)].flat());
  expect(all.filter(([, hint]) => namesCommand(hint)).length).toBeGreaterThan(15);
  expect(all.filter(([message]) => namesCommand(message))).toEqual([]);
});

test('each refusal reason belongs to only one error code', () => {
  const reasons = GROUPS.flatMap(Object.keys);
  expect(reasons).toEqual([...new Set(reasons)]);
});

test('long names and lists in a refusal are truncated, and the refusal is unchanged after being stored and read back', () => {
  const refusal = refuse('only-moderators', 'set-topic', '\u{1f600}'.repeat(5000), [...'abcdefgh']);
  expect(explain(refusal).message).toBe(
    `only moderators of #${'\u{1f600}'.repeat(64)} (a, b, c, d, …) may set the topic`,
  );
  expect(fromRow(Refusal, toRow(Refusal, refusal), 'refusal')).toEqual(refusal);
});

test("a muted person is told the admin's reason, which is not kept in the stored outcome", () => {
  const world = World.withTwo();
  const session = () => world.state.sessions.get(BOB);
  world.state.editPerson(session()?.person ?? '').muted = { by: 'alice', reason: 'too loud' };
  expect(world.say(BOB, 'lobby', 'x').outcomes[0]?.refusal?.message).toBe('you are silenced by alice: too loud');
  expect([...(session()?.outcomes ?? [])].at(-1)?.refusal).toEqual(refuse('muted', 'alice'));
});
