/**
 * Preloaded into a gateway to fake the responses of an OIDC identity provider. A real provider would listen on a different port in each
 * test run. That would change its issuer URL, which an export stores with every linked account. In this fake, an authorization code is
 * simply the user's claims as JSON.
 */
'use strict';
const issuer = 'https://id.example.org';
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

globalThis.fetch = async (url, { body }) => {
  if (!String(url).endsWith('/token'))
    return Response.json({ issuer, authorization_endpoint: `${issuer}/auth`, token_endpoint: `${issuer}/token` });
  const iat = Math.floor(Date.now() / 1000);
  const claims = { iss: issuer, aud: 'synod', iat, exp: iat + 3600, ...JSON.parse(body.get('code')) };
  const idToken = `${encode({ alg: 'RS256' })}.${encode(claims)}.${encode('unchecked')}`;
  return Response.json({ token_type: 'Bearer', access_token: 'access', refresh_token: 'refresh', id_token: idToken });
};
