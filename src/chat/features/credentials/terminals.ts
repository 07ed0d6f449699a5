/**
 * Signs a terminal in by approval in a browser (ADR 55). The terminal makes up a secret, shows a short code that is derived from the
 * secret and its name, and polls a gateway. Nothing is stored until a member enters that code.
 *
 * The sign-in is then `expected`, and `announced` once a gateway has reported the terminal. It is `approved` when the member makes
 * the secret their one-time code, with `invite` (devices.ts). Only then can the terminal open a session.
 */

import { count, oneOf, optional, record, text, textLike, textTo } from '../../../lib/schema';
import { command, feature, gatewayCommand, query, type Result } from '../../rules/feature';
import type { ChatState } from '../../state/state';
import { table } from '../../state/table';
import { CODE_HASH, PersonKey } from '../../values/ids';
import { MAX_TERMINAL_NAME } from '../../values/limits';
import { refuse } from '../../values/refusals';
import { CODE_MS } from './devices';
import { refuseDevice } from './sign-in';

/** A terminal that wants to sign in: `hash` is the hash of its secret, and `device` is its name. */
const TERMINAL = { hash: textLike(CODE_HASH, 'the hash of a code'), device: textTo(MAX_TERMINAL_NAME) };

/**
 * The terminal sign-ins that await approval. Starting such a sign-in replaces the member's one-time code for new devices,
 * and the sign-in expires or is cancelled in the same way as that code.
 */
export const Terminals = table('terminals', {
  row: record({ person: PersonKey, code: textTo(12), announced: optional(record(TERMINAL)), until: count }),
  key: ({ person }) => person,
  indexes: { code: ({ code }) => code },
  unique: ['code'],
  bounds: (limits) => ({ rows: limits.people }),
  expiresAt: ({ until }) => until,
  deleteOn: { personForgotten: ['key'] },
});

function pendingWith(state: ChatState, code: string, monotonicTime: number) {
  const row = state.table(Terminals).first('code', code);
  return row && row.until >= monotonicTime ? row : undefined;
}

const expect = command('expect-terminal', { code: text }, ({ application, state, person }, { code }): Result => {
  const refusal = refuseDevice(state, person, 0);
  if (refusal) return refusal;
  if (!/^[2-9A-HJ-NP-Z]{12}$/.test(code)) return refuse('bad-terminal-code');
  const taken = state.table(Terminals).first('code', code);
  if (taken && taken.person !== person.key) return refuse('terminal-code-taken');
  state.endCode(person);
  state.table(Terminals).put({ person: person.key, code, until: application.monotonicTime + CODE_MS });
});

/** A gateway reports the terminal that shows the short code. It has checked that `code` follows from the secret and `device`. */
const announce = gatewayCommand(
  'announce-terminal',
  { code: text, ...TERMINAL },
  ({ state, monotonicTime }, { code, hash, device }): Result => {
    const row = pendingWith(state, code, monotonicTime);
    if (!row || row.announced) return refuse('terminal-not-expected');
    state.table(Terminals).put({ ...row, announced: { hash, device } });
  },
);

const waiting = query('terminal', {
  summary: 'the terminal that waits for your approval to sign in, if there is one',
  row: { hash: text, device: text },
  answer: ({ state, person }) => {
    if (!state.people.has(person)) return 'this device has no account';
    const row = state.table(Terminals).get(person);
    return row?.announced && row.until >= state.monotonicTime ? [row.announced] : [];
  },
  format: (rows) => rows.map(({ device }) => device),
});

const progress = query('terminal-stage', {
  summary: "how far a terminal's sign-in has come",
  args: { code: text, hash: text },
  row: { stage: oneOf(['expected', 'announced', 'approved']), nick: text },
  isForGateways: true,
  answer: ({ state }, { code, hash }) => {
    const approved = state.credentialWithHash(hash);
    if (approved?.kind === 'device code' && state.isUsable(approved))
      return [{ stage: 'approved', nick: state.nickOf(approved.owner) }];
    const row = pendingWith(state, code, state.monotonicTime);
    return row ? [{ stage: row.announced ? 'announced' : 'expected', nick: state.nickOf(row.person) }] : [];
  },
  format: (rows) => rows.map(({ stage }) => stage),
});

export const terminals = feature({
  commands: [expect, announce],
  queries: [waiting, progress],
  tables: [Terminals],
  triggers: {
    codeChanged: (state, { key }) => state.table(Terminals).delete(key),
    deviceLockedOut: (state, person) => state.table(Terminals).delete(person),
  },
  access: { guests: ['expect-terminal', 'terminal'], credentials: ['expect-terminal'] },
});
