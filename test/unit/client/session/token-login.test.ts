/** When a client sends a token's secret in the clear, which a server of 0.5.0 needs at the first use (ADR 97). */
import { requestsIn, Script } from './script';

const TOKEN = { code: 'sealed', tokenSecret: 'secret' };
const GATEWAY = { url: 'https://former/', chatUrl: undefined };
const codesOf = (script: Script) => requestsIn(script.look(), 'open').map(({ code }) => code);

test('a balancer gets the secret only after the sealed one was refused, and a second refusal ends the session', () => {
  const script = new Script(TOKEN).assigned(1).refused('bad-code').refused('bad-code');
  expect([codesOf(script), script.session.ended]).toEqual([['sealed', 'secret'], true]);
});

test('a gateway that refuses the sealed secret does not get the plain one', () => {
  expect(codesOf(new Script({ ...TOKEN, dialled: GATEWAY }).assigned(1).refused('bad-code'))).toEqual([
    'sealed',
    'sealed',
  ]);
});

test('a client that moves from a balancer to a gateway seals the secret again', () => {
  const options: ConstructorParameters<typeof Script>[0] = { ...TOKEN };
  const script = new Script(options).assigned(1).refused('bad-code');
  options.dialled = GATEWAY;
  expect(codesOf(script.assigned(2))).toEqual(['sealed', 'secret', 'sealed']);
});
