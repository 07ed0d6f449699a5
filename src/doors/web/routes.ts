/** All routes of the web server, and what their answers have in common. Each subject has its routes in a file of its own. */
import { Hono } from 'hono';
import { pageFiles } from './page-files';

/** Every answer has these, unless its route sets others. */
const HEADERS = {
  'content-security-policy': [
    ...['default-src', 'base-uri', 'form-action', 'frame-ancestors'].map((name) => `${name} 'none'`),
    ...['script', 'style', 'img', 'connect', 'manifest'].map((name) => `${name}-src 'self'`),
  ].join('; '),
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cache-control': 'no-cache',
};

export function createRoutes(warn: (text: string) => void): Hono {
  return new Hono()
    .use(async (context, next) => {
      await next();
      const { headers } = context.res;
      for (const [name, value] of Object.entries(HEADERS)) if (!headers.has(name)) headers.set(name, value);
    })
    .route('/', pageFiles)
    .notFound((context) => context.text('There is no such page.\n', 404))
    .onError((error, context) => {
      warn(`a request failed: ${error.stack}`);
      return context.text('This door has a fault.\n', 500);
    });
}

/** The answer to a request that reaches no route, because it has no valid address. */
export function badRequest(): Response {
  return new Response('The address or the Host header is not valid.\n', { status: 400, headers: HEADERS });
}
