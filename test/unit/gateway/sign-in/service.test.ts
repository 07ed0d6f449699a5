/** Tests the steps of single sign-on that need neither a provider nor a cluster. test/e2e/sign-in.test.ts covers the rest. */
import { generateKeyPairSync, sign } from 'node:crypto';
import type { Command } from '../../../../src/chat/api/commands';
import { Requests } from '../../../../src/gateway/http/requests';
import { SingleSignOn, type SingleSignOnOptions } from '../../../../src/gateway/sign-in/service';
import { createLogger } from '../../../../src/lib/log';
import { thisMachine } from '../../../../src/lib/machine';
import { signedAnswer } from '../../../../src/protocol/wire/sign-in';
import { personKey } from '../../../support/people';
import { identityOf, issuer, RULES } from '../../chat/vouching';

const mockSignIn = jest.fn();
jest.mock('../../../../src/gateway/sign-in/provider', () => ({
  Provider: {
    discover: async () => ({
      authorizationUrl: async () => 'https://id.example.org/auth',
      signIn: mockSignIn,
      preset: {},
    }),
  },
}));

let nowMs = 0;

async function serve(more: object = {}) {
  const machine = { ...thisMachine, clock: { wallMs: () => nowMs, monotonicMs: () => nowMs } };
  const log = createLogger('gateway', 'error', () => {});
  const options: object = {
    oidc: { issuer },
    rules: RULES,
    readSecret: () => 'secret',
    sealingKey: new Uint8Array(32),
    url: 'https://chat.example.org',
    machine,
    log,
    ...more,
  };
  const service = new SingleSignOn(options as SingleSignOnOptions);
  await service.close();
  const routes = service.routes(new Requests(machine.timers, log));
  return async (step: string, address = 'office', fields = `key=${personKey(1)}`) =>
    routes.request(
      `/sign-in/${step}`,
      { method: step.startsWith('callback') ? 'GET' : 'POST' },
      { incoming: { headers: { 'synod-sign-in': fields }, readableEnded: true }, outgoing: {}, address },
    );
}

test('an unfinished single sign-on attempt expires after ten minutes, and attempts are rate-limited by client address', async () => {
  const send = await serve();
  const { state } = (await (await send('start')).json()) as { state: string };
  expect((await send(`callback?code=c&state=${state}`)).status).toBe(303);
  nowMs += 10 * 60_000 + 1;
  expect(await (await send(`callback?code=c&state=${state}`)).text()).toMatch(/has expired/);
  for (let attempt = 0; attempt < 200; attempt += 1) await send('start');
  expect([(await send('start')).status, (await send('start', 'home')).status]).toEqual([429, 200]);
});

/**
 * Signs a user in at a provider whose issuer URL has changed, and which issues no refresh token.
 * @returns the HTTP status, and the last command that the gateway submitted to the servers
 */
async function signIn(settings: object, claims: object = {}) {
  const post = jest.fn(async (command: Command) =>
    command.type === 'vouch' && !command.mayJoin
      ? { type: 'error', code: 'not-allowed', message: 'not kim' }
      : { type: 'ack' },
  );
  const sendQuery = async () => ({ type: 'answer', rows: [{ issuerOfLinks: 'https://old.example' }] });
  const oidc = { issuer, groupsClaim: 'groups', allowUnchecked: true, ...settings };
  const send = await serve({ oidc, gatewaySession: { get: () => ({ post, sendQuery }) } });
  mockSignIn.mockResolvedValue({ subject: 'kim', claims: { email: 'kim@example.org', ...claims } });
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  const started = await send('start', 'office', `key=${publicKey.export({ format: 'jwk' }).x}`);
  const answer = `state=${((await started.json()) as { state: string }).state}`;
  const signature = sign(null, signedAnswer(answer), privateKey).toString('base64url');
  const { status } = await send('finish', 'office', String(new URLSearchParams({ answer, signature })));
  return [status, post.mock.lastCall?.[0]];
}

test.each([
  ['a usable refresh token', { allowUnchecked: false }, {}],
  ['the claim groups', { groups: ['chat'] }, {}],
  ['a required group in the claim groups', { groups: ['chat'] }, { groups: ['other'] }],
  ['the claim email_verified with the value true', { domains: ['example.org'] }, {}],
  ['an address in one of the domains', { domains: ['other.org'] }, { email_verified: true }],
])(
  'a sign-in that lacks %s is refused, and the refusal is reported without identifying the person',
  async (lack, settings, claims) => {
    expect(await signIn(settings, claims)).toEqual([403, { type: 'report-refusal', lack }]);
  },
);

test('with the setting allowUnchecked, a sign-in needs no refresh token, and a person keeps their identity after the issuer URL has changed', async () => {
  expect(await signIn({})).toMatchObject([200, { issuer, token: '', id: identityOf('https://old.example kim') }]);
});
