import { readFileSync } from 'node:fs';
import { DEFAULT_CONFIG } from '../../../src/cli/context';
import { checkConfig } from '../../../src/config/load';
import type { OidcConfig } from '../../../src/config/schema';
import { isInRequiredGroups, personIn } from '../../../src/gateway/sign-in/claims';

function configOf(more: object): OidcConfig {
  const oidc = { issuer: 'https://id.example.org', clientId: 'synod', clientSecretFile: 'missing', ...more };
  return checkConfig('cluster.json', { ...JSON.parse(readFileSync(DEFAULT_CONFIG, 'utf8')), signIn: { oidc } }).signIn
    ?.oidc as OidcConfig;
}

test('the single sign-on configuration must say who may join, and name a secure issuer', () => {
  expect(() => configOf({})).toThrow(/say who may join/);
  expect(() => configOf({ anyone: true, groups: ['staff'] })).toThrow(/say who may join/);
  expect(() => configOf({ domains: [] })).toThrow(/at least one/);
  expect(() => configOf({ anyone: true, issuer: 'http://127.0.0.1.example.org' })).toThrow(/http only on localhost/);
});

test.each([
  ['Kim@Example.org', true, 'kim@example.org', true],
  ['kim@example.org', 'false', '', false],
  ['kim@example.org', undefined, '', false],
  ['\u212aim@example.org', true, '', false],
  ['kim@notexample.org', true, 'kim@notexample.org', false],
  ['kim@evil.test@example.org', true, 'kim@evil.test@example.org', false],
])('only a verified email in an allowed domain may join: %s, verified: %s', (given, verified, email, mayJoin) => {
  expect(personIn(configOf({ domains: ['example.org'] }), { email: given, email_verified: verified })).toMatchObject({
    email,
    mayJoin,
  });
});

test('required groups match by their exact name, and a missing groups claim matches none', () => {
  const config = configOf({ groups: ['staff'] });
  const claimed = [['staff'], 'staff', 'ex-staff', undefined];
  expect(claimed.map((groups) => isInRequiredGroups(config, { groups }))).toEqual([true, true, false, false]);
  expect(personIn(config, {}).inAdminGroup).toBe(false);
});
