import type { Command } from '../../../../src/chat/api/commands';
import { ChatRetention } from '../../../../src/chat/state/retention';
import { HOUR_MS } from '../../../../src/chat/values/limits';
import { ALICE, say, World } from '../../chat/world';
import { backupOf, exported } from '../backup/folders';
import { imported, jsonl } from './imported';

test("an export keeps the chat's retention, and a thread whose first message has expired", async () => {
  const world = World.withTwo({ sessionTtlMs: 9 * HOUR_MS }).governedBy(ALICE);
  const reply = { ...say('lobby', 'reply'), target: 1 } as Command;
  world.does(ALICE, { type: 'set-chat-retention', ageMs: HOUR_MS, confirmed: true }, say('lobby', 'root'));
  world.sweep(2 * HOUR_MS);
  world.does(ALICE, reply, reply);
  const records = await exported(await backupOf(world));
  const messages = records.filter((one) => one.type === 'message' && one.room === 'lobby');
  expect(messages).toMatchObject([{ id: 1 }, { id: 2, target: 1, threadOnly: true }]);
  const { chat } = await imported({ all: jsonl(...records) });
  expect(chat.table(ChatRetention).of().ageMs).toBe(HOUR_MS);
});
