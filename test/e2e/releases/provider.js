/**
 * Preloaded into a gateway to answer its requests to the identity provider. A real provider would need a free port, which would change the
 * issuer, and with it every account link in an export. An authorization code is simply the claims, as JSON.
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
