/** Tests the OpenID Connect client. Error responses with a description were recorded from Gitea 1.25.5 and Keycloak 26.7.3. */

import { once } from 'node:events';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { checkHealth, checkProvider } from '../../../../src/cli/install/doctor-sign-in';
import type { OidcConfig } from '../../../../src/config/schema';
import { Provider } from '../../../../src/gateway/sign-in/provider';
import { systemClock } from '../../../../src/lib/machine';

// Jest cannot load ES modules, but Node can. The package then uses Node's own `fetch`, so the provider needs a real port.
jest.mock('openid-client', () =>
  require('node:vm').runInThisContext('process').getBuiltinModule('module').createRequire(__filename)('openid-client'),
);

type Reply = readonly [status: number, body: object | string, location?: string];
let replies: Readonly<Record<string, Reply>> = {};
let config: OidcConfig;
let usedBasic = false;

const folder = mkdtempSync(path.join(tmpdir(), 'synod-provider-'));
const clientSecretFile = path.join(folder, 'secret');
const server = createServer(({ url = '', headers }, response) => {
  usedBasic = headers.authorization?.startsWith('Basic') === true;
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

function tokensWith(more: object) {
  const claims = { iss: config.issuer, aud: 'synod', sub: '3', iat: 1, exp: 2 ** 40, ...more };
  const parts = [{ alg: 'RS256' }, claims, {}].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'));
  return { token_type: 'bearer', access_token: 'a', refresh_token: 'new', id_token: parts.join('.') };
}

async function check(given: typeof replies, preset = 'keycloak') {
  replies = given;
  const provider = await Provider.discover({ ...config, preset }, 'secret', systemClock);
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
])(
  'a failed token refresh is classified by the identity provider\'s response (response: %j, classification: "%s")',
  async (token, result) => {
    expect(await check({ token })).toMatchObject({ result });
  },
);

test('a token refresh that is refused with an unknown error code counts as an expired token, but HTTP status 429 counts as a failed check', async () => {
  expect(await check({ token: refusal(400, 'invalid_request', '') })).toMatchObject({ result: 'expired' });
  expect(await check({ token: refusal(403, 'blocked', '') })).toMatchObject({ result: 'expired' });
  expect(await check({ token: refusal(429, 'too_many_requests', '') })).toMatchObject({ result: 'failed' });
});

test.each<[string, Reply, string]>([
  ['chat', [200, { sub: '3' }], 'confirmed'],
  ['chat', [200, { sub: '3', groups: null }], 'left'],
  ['chat', [200, 'Sign-In Prohibited'], 'denied'],
  ['chat', [502, 'Bad Gateway'], 'confirmed'],
  ['chat', [303, '', '/user/settings/change_password'], 'confirmed'],
  ['other', [303, '', '/user/settings/change_password'], 'left'],
])(
  'the periodic account check prefers the groups in the userinfo response, and uses those in the token if userinfo is unavailable (group in the token: "%s", userinfo: %j, result: "%s")',
  async (group, userinfo, result) => {
    const tokens = tokensWith({ groups: [group] });
    expect(await check({ token: [200, tokens], userinfo })).toMatchObject({ result, grant: { refreshToken: 'new' } });
  },
);

async function discoverWith(metadata: object, settings: Partial<OidcConfig> = {}) {
  const { issuer } = { ...config, ...settings };
  const standard = { issuer, token_endpoint: `${config.issuer}/token`, scopes_supported: ['offline_access'] };
  replies = { [issuer.split('/')[3] ?? '.well-known']: [200, { ...standard, ...metadata }], token: BAD_TOKEN };
  return Provider.discover({ ...config, ...settings }, 'secret', systemClock);
}
const BINDING = { state: 'state', nonce: 'nonce', verifier: 'verifier' };

test.each([
  ['google', 'access_type=offline&prompt=consent', false, '/o/oauth2/v2/auth', '', ''],
  ['entra', '', false, '/tenant/oauth2/v2.0/authorize', '/tenant/v2.0', ''],
  ['okta', '', true, '/oauth2/v1/authorize', '', ''],
  ['okta', '', true, '/oauth2/default/v1/authorize', '/oauth2/default', ''],
  ['keycloak', 'prompt=consent', false, '/realms/v2.0/protocol/openid-connect/auth', '/realms/v2.0', ''],
  ['authentik', 'prompt=consent', false, '/application/o/authorize/', '/application/o/chat/', ''],
  ['authelia', 'prompt=consent', true, '/api/oidc/authorization', '', ''],
  ['gitlab', 'prompt=consent', false, '/oauth/authorize', '', '/oauth/discovery/keys'],
  ['gitea', 'prompt=consent', false, '/login/oauth/authorize', '', ''],
  ['standard', 'prompt=consent', false, '/oauth/authorize', '', ''],
])(
  'the gateway recognizes %s as the kind of identity provider from its metadata, and adapts its requests (extra parameters: "%s", HTTP Basic: %s, authorization path: %s)',
  async (name, parameters, isBasic, page, issuer, keys) => {
    const metadata = { authorization_endpoint: config.issuer + page, jwks_uri: config.issuer + keys };
    const provider = await discoverWith(metadata, { issuer: config.issuer + issuer });
    const url = await provider.authorizationUrl('https://chat.example.org', BINDING, false);
    await provider.check({ subject: '3', refreshToken: 'old', expiresAt: undefined });
    const sent = url.match(/(access_type|prompt)=\w+/g)?.join('&') ?? '';
    expect([provider.preset.name, sent, usedBasic]).toEqual([name, parameters, isBasic]);
  },
);

test('Entra ID\'s error code for a disabled account is classified as "denied"', async () => {
  const token = refusal(400, 'invalid_grant', 'AADSTS50057: disabled');
  expect(await check({ token }, 'entra')).toMatchObject({ result: 'denied' });
});

test.each([
  ['openid offline_access', true],
  ['openid', false],
])(
  'a refresh token from Keycloak is kept only if it has the scope offline_access (scopes: "%s", kept: %s)',
  async (scope, isUsable) => {
    const provider = await discoverWith({}, { preset: 'keycloak' });
    replies = { token: [200, { ...tokensWith({ nonce: 'nonce' }), scope }] };
    const { grant } = await provider.signIn(new URL('https://chat.example.org/?code=c&state=state'), BINDING);
    expect(grant !== undefined).toBe(isUsable);
  },
);

test.each<[object, RegExp]>([
  [{}, /^ok: 2 of 2 linked people can be checked[^,]*$/],
  [{ checked: 1 }, /^warning: 1 of 2/],
  [{ linked: 0, checked: 0 }, /^warning: nobody uses single sign-on/],
  [{ undecided: ['https://old.example'] }, /^problem: .*old.example/],
  [{ lack: 'the claim groups', at: 2e8 }, /warning: the last refused .* lacked the claim groups/],
  [{ lack: 'the claim groups' }, /ok: the last refused/],
])(
  "`synod doctor` turns the servers' single sign-on statistics into a verdict (statistics: %j, expected output: %s)",
  (given, expected) => {
    const verdicts = [...checkHealth({ linked: 2, checked: 2, undecided: [], lack: '', at: 0, ...given }, 2e8)];
    expect(verdicts.map(({ level, text }) => `${level}: ${text}`).join()).toMatch(expected);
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
  [{ '.well-known': [404, ''] }, /^problem: OpenID Connect discovery.*404$/],
  [{ '.well-known': [200, { issuer: 'https://id.example.org' }] }, /^problem.*its issuer is "https:..id.example.org"/],
])(
  "`synod doctor` reports a problem with single sign-on only if the identity provider's responses show a misconfiguration (responses: %j)",
  async (given, expected) => {
    expect(await complaints(given)).toMatch(expected);
  },
);

test('synod doctor fails if the client secret file is readable by others, and only warns if the file is missing', async () => {
  chmodSync(clientSecretFile, 0o644);
  await expect(complaints({})).rejects.toThrow('chmod 600');
  rmSync(clientSecretFile);
  expect(await complaints({})).toMatch(/^warning.*not found$/);
});
