/** Helpers that build log rounds with posts, and compute the chat state that results from them. */

import { toGroupCommands } from '../../../src/chat/api/commands';
import { ChatMachine } from '../../../src/chat/machine';
import type { EventRun } from '../../../src/chat/values/events';
import { decodeBatch, encodeBatch, encodeEntry } from '../../../src/protocol/wire/batch';
import { PROTOCOL_VERSION } from '../../../src/protocol/wire/frames';
import { NOTHING_SEEN, personKey, sessionId } from '../../support/people';
import { say } from './harness';

export const BALLOT = { counter: 1, server: 2 };
const TIME = 1_700_000_000_000;

export const STATE = {
  promised: BALLOT,
  committed: 0,
  incarnation: 1,
  standing: 'voter',
  vector: [1, 1, 1],
  voteSummary: [],
} as const;

/** Rounds in which somebody joins and posts messages, one message in each round. */
export function roundsOf(
  messages: number,
  text = (seq: number) => `line ${seq}`,
  version = PROTOCOL_VERSION,
): readonly Uint8Array[] {
  const session = sessionId(1);
  const who = { session, key: personKey(1), device: 'laptop', code: '', nick: 'alice', named: false, anonymous: false };
  const open = { type: 'open', ...who, server: 2, assignment: 'x', resume: false, ...NOTHING_SEEN } as const;
  const entries = [encodeEntry({ type: 'log-id', id: '0123456789abcdef', version }), encodeEntry(open)];
  for (let seq = 1; seq <= messages + 1; seq += 1) {
    const commands = toGroupCommands([seq === 1 ? { type: 'join', room: 'lobby' } : say(text(seq))]);
    entries.push(encodeEntry({ type: 'group', session, firstSeq: seq, settled: 0, commands }));
  }
  return entries.map((entry, at) => encodeBatch({ time: TIME + at, monotonicTime: TIME + at }, [entry]));
}

/** Applies the rounds to an empty chat, and returns the resulting state and all events. */
export function played(rounds: readonly Uint8Array[]): { chat: ChatMachine; runs: readonly EventRun[] } {
  const chat = new ChatMachine();
  const runs = rounds.flatMap((value, round) => {
    if (value.length === 0) return [];
    const batch = decodeBatch(value);
    if ('bad' in batch) throw new Error(batch.bad);
    return chat.apply(round, batch).runs;
  });
  return { chat, runs };
}
