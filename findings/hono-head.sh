#!/bin/sh
# Guess: Hono answers HEAD with the route for GET, so both answers have the same headers.
# So instead: @hono/node-server puts a Response of its own in place of the global one. With it, a header that a
# middleware sets on `context.res.headers` after `next()` is missing in the answer to HEAD, if the route returned
# `new Response()`. With `overrideGlobalObjects: false` it is there.
# Seen with hono 4.13.28, @hono/node-server 1.19.20:
#   by default                    GET 12, HEAD none
#   overrideGlobalObjects: false  GET 12, HEAD 12
set -u
expected=$(sed -n 's/^#   //p' "$0")
work=$(mktemp -d) || exit 2
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 2
npm install --no-audit --no-fund hono@4.13.28 @hono/node-server@1.19.20 >install.log 2>&1 ||
  { tail -3 install.log; echo "could not install the packages"; exit 2; }

cat >try.js <<'END'
const { Hono } = require('hono');
const { serve } = require('@hono/node-server');
const app = new Hono()
  .use(async (context, next) => {
    await next();
    context.res.headers.set('x-took-ms', '12');
  })
  .get('/', () => new Response('hello', { headers: { 'content-type': 'text/plain' } }));
serve({ fetch: app.fetch, port: 0, hostname: '127.0.0.1', ...JSON.parse(process.argv[2]) }, async ({ port }) => {
  const took = async (method) => (await fetch(`http://127.0.0.1:${port}`, { method })).headers.get('x-took-ms') ?? 'none';
  console.log(`GET ${await took('GET')}, HEAD ${await took('HEAD')}`);
  process.exit();
});
END
seen="by default                    $(node try.js '{}')
overrideGlobalObjects: false  $(node try.js '{"overrideGlobalObjects":false}')"
echo "$seen"
[ "$seen" = "$expected" ] && echo "still so" || { echo "changed"; exit 1; }
