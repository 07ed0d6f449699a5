/** Random commands about nicks and devices, commands of operators, and ways to open a session. */

import fc from 'fast-check';
import { ACCESS_MODES } from '../../src/chat/access';
import { idOfSecret } from '../../src/chat/attachments';
import type { Command, Entry, Open } from '../../src/chat/commands';
import { auditedLines } from '../../src/chat/features/people';
import type { PersonKey, SessionId } from '../../src/chat/ids';
import { LEVELS } from '../../src/chat/levels';
import { ROOM_RULES } from '../../src/chat/rooms';
import type { ChatState } from '../../src/chat/state';
import { keyFor } from '../people';
import { code, id } from './world';

/** Hashes of codes for devices. */
export const CODES = ['one', 'two', 'three'].map(code);
const hash = fc.constantFrom(...CODES);
const secret = fc.constantFrom('a'.repeat(32), 'b'.repeat(32));
const file = secret.map(idOfSecret);
const NAMES = ['laptop', 'phone'];
/** Sessions that are not open at first, and the keys of their devices, which belong to nobody yet. */
export const SPARE = [0xd1, 0xd2].map(id);
export const SPARE_KEYS: readonly PersonKey[] = SPARE.map(keyFor);

/** Most sessions are opened by a device of their own, some by others; with a code or without. */
export function opens(sessions: readonly SessionId[], nick: fc.Arbitrary<string>): fc.Arbitrary<Open> {
  const all = [...sessions, ...SPARE, ...SPARE];
  const fields = fc.record({
    type: fc.constant('open' as const),
    session: fc.constantFrom(...all),
    device: fc.constantFrom(...NAMES),
    code: fc.oneof(fc.constant(''), hash),
    nick,
    named: fc.constantFrom(false, false, true),
    guest: fc.constantFrom(false, false, false, true),
    server: fc.constantFrom(1, 2),
    attachment: fc.constantFrom('one', 'two'),
    resume: fc.constantFrom(false, false, true),
    position: fc.oneof(fc.constant(0), fc.nat(40)),
    epoch: fc.constantFrom('', 'one', 'two'),
    settled: fc.constantFrom(0, 0, 3),
    visit: fc.constantFrom(undefined, undefined, undefined, 'reading', 'command', 'passer-by'),
  });
  const other = fc.option(fc.constantFrom(...all.map(keyFor)), { freq: 2 });
  return fc.tuple(fields, other).map(([open, key]) => ({ ...open, key: key ?? keyFor(open.session) }));
}

/** @param key those that people have at first */
export function deviceCommands(key: fc.Arbitrary<PersonKey>): fc.Arbitrary<Command> {
  const nick = fc.constantFrom('eve', 'bob');
  const device = fc.oneof(fc.constantFrom(...NAMES, ...SPARE_KEYS), key);
  return fc.oneof(
    { weight: 3, arbitrary: fc.record({ type: fc.constant('invite' as const), code: fc.constantFrom('', ...CODES) }) },
    { weight: 1, arbitrary: fc.record({ type: fc.constant('remove' as const), device }) },
    {
      weight: 1,
      arbitrary: fc.record({
        type: fc.constant('invite-person' as const),
        nick,
        code: hash,
      }),
    },
    {
      weight: 1,
      arbitrary: fc.record({ type: fc.constant('add-password' as const), name: fc.constantFrom(...NAMES), code: hash }),
    },
    { weight: 1, arbitrary: fc.record({ type: fc.constant('uninvite' as const), nick }) },
  );
}

/** @param who nicks and keys */
export function personCommands(
  nick: fc.Arbitrary<string>,
  who: fc.Arbitrary<string>,
  room: fc.Arbitrary<string>,
  text: fc.Arbitrary<string>,
): fc.Arbitrary<Command> {
  return fc.oneof(
    fc.record({ type: fc.constant('kick' as const), room, who, text }),
    fc.record({
      type: fc.constantFrom('appoint' as const, 'silence' as const, 'let-speak' as const),
      room,
      who,
      on: fc.boolean(),
    }),
    fc.record({ type: fc.constant('ask-in' as const), room, nick: who }),
    fc.record({ type: fc.constant('set-rule' as const), room, rule: fc.constantFrom(...ROOM_RULES), on: fc.boolean() }),
    fc.record({ type: fc.constant('tags' as const), room, text, next: fc.boolean() }),
    fc.record({
      type: fc.constant('tags' as const),
      room: nick.map((called) => `@${called}`),
      text,
      next: fc.boolean(),
    }),
    fc.record({ type: fc.constant('level' as const), room, level: fc.constantFrom(...LEVELS) }),
    fc.record({
      type: fc.constant('direct' as const),
      nick: fc.tuple(nick, nick).map(String),
      text,
      kind: fc.constant('message' as const),
    }),
    fc.record({ type: fc.constant('depart' as const), text }),
    fc.record({ type: fc.constant('role' as const), who, role: fc.constantFrom('operator', 'member') }),
    fc.record({ type: fc.constant('recover' as const), nick: who, code: hash }),
    fc.record({ type: fc.constant('remove-person' as const), who, text }),
    fc.record({ type: fc.constant('mute' as const), who, on: fc.boolean(), text }),
    fc.record({ type: fc.constant('join' as const), room, create: fc.boolean() }),
    fc.record({ type: fc.constant('rename-room' as const), room, name: room }),
    fc.record({ type: fc.constant('delete-room' as const), room, confirmed: fc.boolean() }),
    fc.record({
      type: fc.constant('react' as const),
      room,
      index: fc.nat(2),
      emoji: fc.constant('x'),
      on: fc.boolean(),
    }),
    fc.record({ type: fc.constant('upload' as const), secret, room, bytes: fc.nat(2), previewBytes: fc.nat(1) }),
    fc.record({ type: fc.constant('cancel-upload' as const), file }),
    fc.record({ type: fc.constant('share' as const), room, file, name: text, text, isLink: fc.boolean() }),
    fc.record({ type: fc.constant('slow' as const), room, pauseMs: fc.constantFrom(0, 500, 5000) }),
  );
}

/** What whoever runs the servers does. Here `audited` says by how many lines a rescue is late: see `timed`. */
export function serverEntries(nick: fc.Arbitrary<string>, key: fc.Arbitrary<PersonKey>): fc.Arbitrary<Entry> {
  const rescue = fc.record({ nick, code: hash });
  const rules = fc.record({
    mode: fc.constantFrom(...ACCESS_MODES),
    firstOperator: key,
    unlimited: fc.subarray([...SPARE_KEYS]),
    guests: fc.boolean(),
  });
  return fc.oneof(
    fc.record({ type: fc.constant('rescue' as const), rescue, audited: fc.constantFrom(0, 0, 1) }),
    fc.record({ type: fc.constant('access' as const), rules }),
  );
}

/** Makes a random entry fit the state to which it will be applied. */
export function timed(state: ChatState, entry: Entry): Entry {
  return entry.type === 'rescue' ? { ...entry, audited: Math.max(0, auditedLines(state) - entry.audited) } : entry;
}
