/** What the answers of all routes have in common. Each subject has its routes in a file of its own. */
import { getRequestListener } from '@hono/node-server';
import { Hono } from 'hono';

/** Every answer has these, unless its route sets others. */
const HEADERS = {
  'content-security-policy': [
    ...['default-src', 'base-uri', 'form-action', 'frame-ancestors'].map((name) => `${name} 'none'`),
    ...['script', 'style', 'img', 'media', 'connect', 'manifest'].map((name) => `${name}-src 'self'`),
  ].join('; '),
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cache-control': 'no-cache',
};

export function createRoutes(routes: Hono, warn: (text: string) => void): Hono {
  return new Hono()
    .use(async (context, next) => {
      await next();
      const { headers } = context.res;
      for (const [name, value] of Object.entries(HEADERS)) if (!headers.has(name)) headers.set(name, value);
    })
    .route('/', routes)
    .notFound((context) => context.text('There is no such page.\n', 404))
    .onError((error, context) => {
      warn(`a request failed: ${error.stack}`);
      return context.text('This gateway has a fault.\n', 500);
    });
}

/** What a server of Node does with a request. */
export function listenerFor(routes: Hono): ReturnType<typeof getRequestListener> {
  return getRequestListener(routes.fetch, {
    // The name stands in for a missing Host header: health checks of proxies send none.
    hostname: 'localhost',
    errorHandler: () =>
      new Response('The address or the Host header is not valid.\n', { status: 400, headers: HEADERS }),
    // With the library's own `Response`, an answer to HEAD lacks the common headers.
    overrideGlobalObjects: false,
  });
}
