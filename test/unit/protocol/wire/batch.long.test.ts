import fc from 'fast-check';
import { type Command, type Entry, type Group, toGroupCommands } from '../../../../src/chat/api/commands';
import type { Messages } from '../../../../src/chat/features/messages/messages';
import {
  CHAT_BOUNDS,
  type ChatLimits,
  FIRST_LIMITS,
  MAX_GROUP_COMMANDS,
  MAX_TOUCH_SESSIONS,
} from '../../../../src/chat/values/limits';
import { decodeBatch, decodeGroup, encodeBatch, encodeEntry } from '../../../../src/protocol/wire/batch';
import { PROTOCOL_VERSION } from '../../../../src/protocol/wire/frames';
import { groups, ownEntries } from './arbitraries';
import { describeCodec } from './codec-suite';
import { mutated, packed, prefixes, samples, unpacked } from './hostile';

// codec-suite.ts spies on a schema's `read` function. The real `withDefault` keeps a copy of that function and would bypass the spy, so
// this mock looks the function up at each call.
jest.mock('../../../../src/lib/schema', () => {
  const actual = jest.requireActual('../../../../src/lib/schema');
  const withDefault = (schema: { read(...args: unknown[]): unknown }, fallback: unknown) =>
    actual.withDefault({ ...schema, read: (...args: unknown[]) => schema.read(...args) }, fallback);
  return { ...actual, withDefault };
});

const SESSION = '0123456789abcdef';
const AT = { time: 1_700_000_000_000, monotonicTime: 5 };
const entries: fc.Arbitrary<Entry> = fc.oneof(groups, ownEntries);
const say = (text: string): Command => ({ type: 'say', room: 'lobby', text, kind: 'message' });
const group = (commands: readonly Command[], firstSeq = 1): Group => ({
  type: 'group',
  session: SESSION,
  firstSeq,
  settled: 0,
  commands: toGroupCommands(commands),
});

/** Decodes a single entry by wrapping it in a batch. */
function decodeEntry(bytes: Uint8Array): Entry | { readonly bad: string } {
  const batch = decodeBatch(encodeBatch(AT, [bytes]));
  if ('bad' in batch) return batch;
  const [entry] = batch.entries;
  return entry ?? { bad: 'passed over' };
}

/** Classifies a group by its first command. */
const commandKinds = ({ commands }: Group) => commands[0]?.type ?? '';

describeCodec('command groups', { values: groups, kindOf: commandKinds, encode: encodeEntry, decode: decodeGroup });
describeCodec('log entries', { values: entries, kindOf: ({ type }) => type, encode: encodeEntry, decode: decodeEntry });

describe('decoding a command group', () => {
  test('refuses a log entry of another type', async () => {
    for (const entry of await samples(ownEntries, 30)) expect(decodeGroup(encodeEntry(entry))).toHaveProperty('bad');
  });

  test('refuses an empty group, a group with too many commands, and an out-of-range sequence number', () => {
    const many = (count: number) => group(new Array<Command>(count).fill(say('')));
    expect(decodeGroup(encodeEntry(many(MAX_GROUP_COMMANDS)))).toEqual(many(MAX_GROUP_COMMANDS));
    expect(decodeGroup(encodeEntry(many(MAX_GROUP_COMMANDS + 1)))).toHaveProperty('bad');
    expect(decodeGroup(encodeEntry(group([])))).toHaveProperty('bad');
    expect(decodeGroup(encodeEntry(group([say('x')], 0)))).toHaveProperty('bad');
    expect(decodeGroup(encodeEntry(group([say('x')], Number.MAX_SAFE_INTEGER)))).toHaveProperty('bad');
  });

  test("refuses a group whose `settled` field claims that the group's own commands have already been acknowledged", () => {
    const known = (settled: number) => ({ ...group([say('x')], 5), settled });
    expect(decodeGroup(encodeEntry(known(4)))).toEqual(known(4));
    for (const settled of [5, 6, -1, 0.5]) expect(decodeGroup(encodeEntry(known(settled)))).toHaveProperty('bad');
  });

  test('refuses a malformed session ID', () => {
    for (const session of ['', 'alice', SESSION.toUpperCase(), `${SESSION}0`, `${SESSION.slice(1)}\n`]) {
      expect(decodeGroup(encodeEntry({ ...group([say('x')]), session }))).toHaveProperty('bad');
    }
  });

  test('refuses unknown kinds of commands and entries', () => {
    const fields = unpacked(encodeEntry(group([say('x')])));
    expect(decodeGroup(packed([...fields.slice(0, 4), [[99, 'lobby']]]))).toEqual({ bad: 'commands: unknown kind' });
    expect(decodeGroup(packed([99]))).toEqual({ bad: 'entry: unknown kind' });
  });

  test('yields U+FFFD in place of a lone surrogate', () => {
    for (const half of ['\ud83d', '\ude42', `a${'\ud800'.repeat(40)}`, `${'x'.repeat(100)}\udfff`]) {
      const decoded = decodeGroup(encodeEntry(group([say(half)])));
      if ('bad' in decoded) throw new Error(decoded.bad);
      expect((decoded.commands[0] as Messages).texts.at(0)).toMatch(/^[ax]*\ufffd+$/);
    }
  });
});

test('texts round-trip at each MessagePack length boundary, up to 64 KiB', () => {
  for (const length of [31, 32, 255, 256, 65_535, 65_536]) {
    const long = group([say('x'.repeat(length))]);
    expect(decodeGroup(encodeEntry(long))).toEqual(long);
  }
  expect(decodeGroup(encodeEntry(group([say('x'.repeat(65_537))])))).toHaveProperty('bad');
});

test('a keep-alive log entry (`touch`) with too many sessions is refused', () => {
  const touch = (count: number) => ({
    type: 'touch' as const,
    server: 1,
    sessions: new Array<string>(count).fill(SESSION),
  });
  expect(decodeEntry(encodeEntry(touch(MAX_TOUCH_SESSIONS)))).toEqual(touch(MAX_TOUCH_SESSIONS));
  expect(decodeEntry(encodeEntry(touch(MAX_TOUCH_SESSIONS + 1)))).toHaveProperty('bad');
});

test('a `limits` entry with a missing or out-of-range limit is refused', () => {
  const limits = (more: Partial<ChatLimits> = {}) => ({
    type: 'limits' as const,
    limits: { ...FIRST_LIMITS, ...more },
  });
  expect(decodeEntry(encodeEntry(limits()))).toEqual(limits());
  for (const [name, [min, max]] of Object.entries(CHAT_BOUNDS)) {
    for (const limit of [min, max]) {
      expect(decodeEntry(encodeEntry(limits({ [name]: limit })))).toEqual(limits({ [name]: limit }));
    }
    for (const limit of [min - 1, max + 1, min + 0.5]) {
      expect(decodeEntry(encodeEntry(limits({ [name]: limit })))).toHaveProperty('bad');
    }
  }
  const [kind, ...values] = unpacked(encodeEntry(limits()));
  expect(decodeEntry(packed([kind, ...values.slice(1)]))).toHaveProperty('bad');
});

describe('a batch of log entries', () => {
  const batches = fc.record({
    time: fc.maxSafeNat(),
    monotonicTime: fc.maxSafeNat(),
    entries: fc.array(entries, { maxLength: 8 }),
  });

  test('round-trips through encoding', async () => {
    await fc.assert(
      fc.property(batches, (batch) => {
        const encoded = batch.entries.map(encodeEntry);
        const sizes = encoded.map(({ length }) => length);
        expect(decodeBatch(encodeBatch(batch, encoded))).toEqual({ ...batch, sizes });
      }),
      { numRuns: 300 },
    );
  });

  test('contains the bytes of its entries unchanged', async () => {
    const commands = (await samples(entries, 5)).map(encodeEntry);
    const batch = encodeBatch(AT, commands);
    for (const command of commands) expect(batch.includes(command)).toBe(true);
  });

  test('skips an entry that cannot be decoded, and keeps the others', async () => {
    const good = await samples(entries, 4);
    const bad = [
      new Uint8Array(0),
      Uint8Array.from([0xc1]),
      Uint8Array.from([0x93, 0x01]),
      packed([99]),
      packed([{ a: 1 }]),
      Buffer.concat([encodeEntry(good[0] as Entry), Buffer.from([0])]),
    ];
    for (let place = 0; place <= good.length; place += 1) {
      const commands = good.map(encodeEntry);
      commands.splice(place, 0, ...bad.map((bytes) => Buffer.from(bytes)));
      const sizes = good.map((entry) => encodeEntry(entry).length);
      expect(decodeBatch(encodeBatch(AT, commands))).toEqual({ ...AT, entries: good, sizes });
    }
  });

  test('is refused if it ends in the middle of an entry or has an invalid time', () => {
    const bytes = encodeBatch(AT, [
      encodeEntry({ type: 'sweep' }),
      encodeEntry({ type: 'log-id', id: SESSION, version: PROTOCOL_VERSION }),
    ]);
    const ends = [16, 16 + 4 + 2];
    const taken = [...prefixes(bytes)].filter((part) => !('bad' in decodeBatch(part))).map((part) => part.length);
    expect(taken).toEqual(ends);
    for (const time of [Number.NaN, -1, -0, 1.5, 2 ** 53, Number.POSITIVE_INFINITY]) {
      for (const at of [0, 8]) {
        const other = Buffer.from(bytes);
        other.writeDoubleBE(time, at);
        expect(decodeBatch(other)).toHaveProperty('bad');
      }
    }
    expect(() => encodeBatch({ ...AT, time: 1.5 }, [])).toThrow('time');
  });

  test('made of arbitrary bytes is either refused or round-trips', async () => {
    const valid = batches.map((batch) => encodeBatch(batch, batch.entries.map(encodeEntry)));
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 60 }), mutated(valid)), (bytes) => {
        const batch = decodeBatch(bytes);
        if ('bad' in batch) return;
        const again = decodeBatch(encodeBatch(batch, batch.entries.map(encodeEntry)));
        expect(again).toEqual(batch);
      }),
      { numRuns: 400 },
    );
  });
});
