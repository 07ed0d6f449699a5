/**
 * A client normally sends a token's secret only in encrypted ("sealed") form. A server of 0.5.0 cannot decrypt it, and needs the plain
 * secret at the token's first use. These tests check when the client falls back to sending the plain secret (ADR 97).
 */
import { requestsIn, Script } from './script';

const TOKEN = { code: 'sealed', tokenSecret: 'secret' };
const GATEWAY = { url: 'https://former/', chatUrl: undefined };
const codesOf = (script: Script) => requestsIn(script.look(), 'open').map(({ code }) => code);

test('a client sends a balancer the plain token secret only after the sealed one was refused, and gives up after a second refusal', () => {
  const script = new Script(TOKEN).assigned(1).refused('bad-code').refused('bad-code');
  expect([codesOf(script), script.session.ended]).toEqual([['sealed', 'secret'], true]);
});

test('a client never sends the plain token secret to a gateway, even if the gateway refuses the sealed one', () => {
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
