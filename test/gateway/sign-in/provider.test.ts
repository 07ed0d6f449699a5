/** The providers' refusals that have a description were recorded from Gitea 1.25.5 and Keycloak 26.7.3. */

import { once } from 'node:events';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { checkProvider } from '../../../src/cli/maintain/doctor-sign-in';
import type { OidcConfig } from '../../../src/config/schema';
import { Provider } from '../../../src/gateway/sign-in/provider';
import { systemClock } from '../../../src/lib/machine';

// Jest cannot load ES modules, but Node can. The package then uses Node's own `fetch`, so the provider needs a real port.
jest.mock('openid-client', () =>
  require('node:vm').runInThisContext('process').getBuiltinModule('module').createRequire(__filename)('openid-client'),
);

type Reply = readonly [status: number, body: object | string, location?: string];
let replies: Readonly<Record<string, Reply>> = {};
let config: OidcConfig;

const folder = mkdtempSync(path.join(tmpdir(), 'synod-provider-'));
const clientSecretFile = path.join(folder, 'secret');
const server = createServer(({ url = '' }, response) => {
  const { issuer } = config;
  const endpoints = ['authorization', 'token', 'userinfo'].map((name) => [`${name}_endpoint`, `${issuer}/${name}`]);
  const [status, body, location = ''] = replies[url.split(/[/?]/)[1] as string] ?? [
    200,
    { issuer, ...Object.fromEntries(endpoints) },
  ];
  const type = typeof body === 'string' ? 'text/html; charset=utf-8' : 'application/json';
  response.writeHead(status, { 'content-type': type, location, connection: 'close' });
  response.end(typeof body === 'string' ? body : JSON.stringify(body));
});

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  config = { issuer, clientId: 'synod', clientSecretFile, groups: ['chat'], groupsClaim: 'groups' } as OidcConfig;
});
beforeEach(() => writeFileSync(clientSecretFile, 'secret', { mode: 0o600 }));
afterAll(() => {
  server.close();
  rmSync(folder, { recursive: true });
});

const refusal = (status: number, error: string, description: string): Reply => [
  status,
  { error, error_description: description },
];
const BAD_TOKEN = refusal(400, 'invalid_grant', 'Invalid refresh token');
const BAD_CLIENT = refusal(401, 'unauthorized_client', 'Invalid client or Invalid client credentials');

async function check(given: typeof replies) {
  replies = given;
  const provider = await Provider.discover(config, 'secret', systemClock);
  return provider.check({ subject: '3', refreshToken: 'old', expiresAt: undefined });
}

test.each<[Reply, string]>([
  [refusal(400, 'unauthorized_client', 'token was already used'), 'expired'],
  [refusal(400, 'unauthorized_client', 'invalid client secret'), 'failed'],
  [refusal(400, 'invalid_client', 'invalid client secret'), 'failed'],
  [BAD_CLIENT, 'failed'],
  [refusal(400, 'invalid_grant', 'User disabled'), 'denied'],
  [refusal(400, 'invalid_grant', 'Offline user session not found'), 'invalid'],
  [[200, 'Down for maintenance'], 'lost'],
])('a token refresh that gets the provider response %j is classified as "%s"', async (token, result) => {
  expect(await check({ token })).toMatchObject({ result });
});

test('a token refresh refused with an unknown error code counts as expired, but a 429 as a failed check', async () => {
  expect(await check({ token: refusal(400, 'invalid_request', '') })).toMatchObject({ result: 'expired' });
  expect(await check({ token: refusal(403, 'blocked', '') })).toMatchObject({ result: 'expired' });
  expect(await check({ token: refusal(429, 'too_many_requests', '') })).toMatchObject({ result: 'failed' });
});

test.each<[string, Reply, string]>([
  ['chat', [200, { sub: '3' }], 'confirmed'],
  ['chat', [200, { sub: '3', groups: null }], 'denied'],
  ['chat', [200, 'Sign-In Prohibited'], 'denied'],
  ['chat', [502, 'Bad Gateway'], 'confirmed'],
  ['chat', [303, '', '/user/settings/change_password'], 'confirmed'],
  ['other', [303, '', '/user/settings/change_password'], 'denied'],
])(
  'checking a person with the token group "%s" and the userinfo response %j gives the result "%s"',
  async (group, userinfo, result) => {
    const claims = { iss: config.issuer, aud: 'synod', sub: '3', iat: 1, exp: 2 ** 40, groups: [group] };
    const parts = [{ alg: 'RS256' }, claims, {}].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'));
    const tokens = { token_type: 'bearer', access_token: 'a', refresh_token: 'new', id_token: parts.join('.') };
    expect(await check({ token: [200, tokens], userinfo })).toMatchObject({ result, grant: { refreshToken: 'new' } });
  },
);

async function complaints(given: typeof replies): Promise<string> {
  replies = { token: BAD_TOKEN, ...given };
  let found = '';
  for await (const { level, text } of checkProvider(config, 'https://chat.example.org/sign-in/callback'))
    if (level !== 'ok') found += `${level}: ${text}`;
  return found;
}

test.each<[typeof replies, RegExp]>([
  [{}, /^$/],
  [{ token: refusal(400, 'unauthorized_client', 'unable to parse refresh token') }, /^$/],
  [{ token: BAD_CLIENT }, /^problem.*client secret$/],
  [{ authorization: [400, 'Invalid parameter: redirect_uri'] }, /^problem.*status 400$/],
  [{ authorization: [302, '', '/sign-in/callback?error=invalid_scope'] }, /^problem.*invalid_scope$/],
  [{ '.well-known': [404, ''] }, /^problem: discovery.*404$/],
  [{ '.well-known': [200, { issuer: 'https://id.example.org' }] }, /^problem.*its issuer is "https:..id.example.org"/],
])('synod doctor says if single sign-on works, given the provider responses %j', async (given, expected) => {
  expect(await complaints(given)).toMatch(expected);
});

test('the doctor refuses a secret that others can read, and only warns of a missing one', async () => {
  chmodSync(clientSecretFile, 0o644);
  await expect(complaints({})).rejects.toThrow('chmod 600');
  rmSync(clientSecretFile);
  expect(await complaints({})).toMatch(/^warning.*not found$/);
});
