/** Random commands about nicks and devices, commands of operators, and ways to open a session. */
import fc from 'fast-check';
import type { RulingKind } from '../../src/chat/access';
import type { Command, Open } from '../../src/chat/commands';
import type { PersonKey, SessionId } from '../../src/chat/ids';
import { ROOM_RULES } from '../../src/chat/rooms';
import { keyFor } from '../people';
import { id } from './world';

const RULINGS: readonly RulingKind[] = ['ban', 'mute', 'admit', 'expel'];

/** Hashes of codes for devices. */
export const CODES = ['one', 'two'];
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
    code: fc.constantFrom('', ...CODES),
    nick,
    named: fc.constantFrom(false, false, true),
    guest: fc.constantFrom(false, false, false, true),
    server: fc.constantFrom(1, 2),
    attachment: fc.constantFrom('one', 'two'),
    resume: fc.constantFrom(false, false, true),
    position: fc.oneof(fc.constant(0), fc.nat(40)),
    epoch: fc.constantFrom('', 'one', 'two'),
    settled: fc.constantFrom(0, 0, 3),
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
        code: fc.constantFrom(...CODES),
        forDay: fc.boolean(),
      }),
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
  const ruling = fc.constantFrom(...RULINGS);
  return fc.oneof(
    fc.record({ type: fc.constant('release' as const), nick }),
    fc.record({ type: fc.constant('give' as const), nick, to: who }),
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
    fc.record({ type: fc.constant('depart' as const), text }),
    fc.record({ type: fc.constant('rule' as const), ruling, who, text }),
    fc.record({ type: fc.constant('pardon' as const), ruling, who, text }),
    fc.record({ type: fc.constant('shut' as const), room, text }),
    fc.record({ type: fc.constant('strip' as const), nick, text }),
    fc.record({ type: fc.constant('reopen' as const), room, text }),
    fc.record({ type: fc.constant('slow' as const), room, pauseMs: fc.constantFrom(0, 500, 5000) }),
    fc.record({ type: fc.constant('access' as const), mode: fc.constantFrom('open' as const, 'listed' as const) }),
  );
}
