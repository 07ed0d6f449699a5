/**
 * A real identity provider that rotates its refresh tokens: `node oidc-provider.js PORT SECRET REDIRECT_URI...`. Any password works.
 * A test changes `settings` by sending a message, and waits for the reply.
 */
'use strict';
const { createServer } = require('node:http');
const { Provider } = require('oidc-provider');

const [port, secret, ...redirectUris] = process.argv.slice(2);
/** The provider's behaviour, which tests can change. `forged` holds claims that replace the real ones in the ID token of a sign-in. */
const settings = { isDown: false, disabled: [], forged: {} };
/** All tokens that were issued. */
const tokens = [];

const provider = new Provider(`http://127.0.0.1:${port}`, {
  clients: [
    {
      client_id: 'synod',
      client_secret: secret,
      redirect_uris: redirectUris,
      grant_types: ['authorization_code', 'refresh_token'],
    },
  ],
  claims: { email: ['email', 'email_verified'], profile: ['name', 'preferred_username'] },
  rotateRefreshToken: true,
  findAccount(_, sub) {
    const claims = {
      sub,
      name: `${sub} Lopez`,
      preferred_username: sub,
      email: `${sub}@example.org`,
      email_verified: sub !== 'Unverified',
    };
    return settings.disabled.includes(sub) ? undefined : { accountId: sub, claims: () => claims };
  },
});
provider.use(async (context, next) => {
  await next();
  const { body } = context;
  // Remove the font import from the provider's pages, so that the browser does not contact the internet.
  if (typeof body === 'string') context.body = body.replace(/@import url\(.*?\);/, '');
  if (!body?.id_token) return;
  const [head, payload, signature] = body.id_token.split('.');
  const claims = { ...JSON.parse(Buffer.from(payload, 'base64url')), ...(context.oidc.params.code && settings.forged) };
  body.id_token = [head, Buffer.from(JSON.stringify(claims)).toString('base64url'), signature].join('.');
  tokens.push(body.access_token, body.refresh_token);
});

const server = createServer(provider.callback()).listen(port, '127.0.0.1', () => process.send?.(tokens));
process.on('disconnect', () => process.exit());
process.on('message', (change) => {
  Object.assign(settings, change);
  const reply = () => process.send(tokens);
  if (settings.isDown) server.close(reply).closeAllConnections();
  else if (server.listening) reply();
  else server.listen(port, '127.0.0.1', reply);
});
