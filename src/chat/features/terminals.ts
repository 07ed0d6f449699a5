/**
 * Signs a terminal in by approval in a browser (ADR 55). The terminal makes up a secret, shows a short code that is derived from the
 * secret and its name, and polls a gateway. Nothing is stored until a member enters that code.
 *
 * The progress is kept in the member's one-time code (`Person.code`), so it expires and is cancelled like one:
 *
 * | stage       | `Person.code`                        | set by                                   |
 * | ----------- | ------------------------------------ | ---------------------------------------- |
 * | `expected`  | `?` and the short code               | the member, with `expect-terminal`       |
 * | `announced` | the secret's hash, a space, the name | a gateway, with `announce-terminal`      |
 * | `approved`  | the secret's hash                    | the member, with `invite` (devices.ts)   |
 *
 * Only the last has the form of a hash, so only it can open a session.
 */
import { oneOf, text, textLike, textTo } from '../../lib/schema';
import { command, feature, gatewayCommand, query, type Result } from '../feature';
import { CODE_HASH } from '../ids';
import { MAX_TERMINAL_NAME } from '../limits';
import { refuseDevice } from '../people/people';
import { refuse } from '../refusals';
import { CODE_MS } from './devices';

const expect = command('expect-terminal', { code: text }, ({ application, state, person }, { code }): Result => {
  const refusal = refuseDevice(person);
  if (refusal) return refusal;
  if (!/^[2-9A-HJ-NP-Z]{12}$/.test(code)) return refuse('bad-terminal-code');
  const expected = `?${code}`;
  if (state.hasCode(expected) && person.code !== expected) return refuse('terminal-code-taken');
  state.setCode(person, expected, application.monotonicTime + CODE_MS, person.key);
});

/** A gateway reports the terminal that shows the short code. It has checked that `code` follows from the secret and `device`. */
const announce = gatewayCommand(
  'announce-terminal',
  { code: text, hash: textLike(CODE_HASH, 'the hash of a code'), device: textTo(MAX_TERMINAL_NAME) },
  ({ state, monotonicTime }, { code, hash, device }): Result => {
    const [person, announced] = [state.invitedBy(`?${code}`, monotonicTime), `${hash} ${device}`];
    if (!person || state.hasCode(announced)) return refuse('terminal-not-expected');
    state.setCode(state.editPerson(person.key), announced, person.codeUntil, person.key);
  },
);

const waiting = query('terminal', {
  summary: 'the terminal that waits for your approval to sign in, if there is one',
  row: { hash: text, device: text },
  answer: ({ state, person }) => {
    const { code, codeUntil = 0 } = state.people.get(person) ?? {};
    if (code === undefined) return 'this device has no account';
    const [, hash, device = ''] = /^(\w+) (.*)$/s.exec(code) ?? [];
    return hash && codeUntil >= state.monotonicTime ? [{ hash, device }] : [];
  },
  format: (rows) => rows.map(({ device }) => device),
});

const progress = query('terminal-stage', {
  summary: "how far a terminal's sign-in has come",
  args: { code: text, hash: text, device: text },
  row: { stage: oneOf(['expected', 'announced', 'approved']), nick: text },
  isForGateways: true,
  answer: ({ state }, { code, hash, device }) => {
    const codes = { approved: hash, announced: `${hash} ${device}`, expected: `?${code}` };
    for (const stage of ['approved', 'announced', 'expected'] as const) {
      const person = state.invitedBy(codes[stage], state.monotonicTime);
      if (person?.code === codes[stage] && person.codeBy === person.key) return [{ stage, nick: person.nick }];
    }
    return [];
  },
  format: (rows) => rows.map(({ stage }) => stage),
});

export const terminals = feature({
  commands: [expect, announce],
  queries: [waiting, progress],
});
