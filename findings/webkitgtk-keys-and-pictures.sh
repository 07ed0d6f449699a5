#!/bin/sh
# Guess: generating an Ed25519 key does not fail, and a pasted picture is a file in the `paste` event.
# So instead: WebKitGTK rejects about one call of `generateKey` in a hundred. The event of a pasted picture has no types and no
# files, although its handler can read the picture with `navigator.clipboard.read()`.
# Needs Debian 12's packages webkit2gtk-driver, xvfb, xauth and xclip, which are too large to unpack here.
# Seen with WebKitGTK 2.50.6:
#   1500 keys: some fail with OperationError
#   paste: 0 types, 0 files; the clipboard has image/png
set -u
expected=$(sed -n 's/^#   //p' "$0")
for program in WebKitWebDriver xvfb-run xclip; do
  command -v $program >/dev/null || { echo "$program is not installed"; exit 2; }
done
work=$(mktemp -d) || exit 2
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 2

cat >try.mjs <<'END'
import { execSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
const listen = async (server) => (await once(server.listen(0, '127.0.0.1'), 'listening'), server.address().port);
const site = await listen(createServer((_, answer) => answer.setHeader('content-type', 'text/html').end('<textarea></textarea>')));
const free = createServer(), port = await listen(free);
free.close();
const driver = spawn('WebKitWebDriver', [`--port=${port}`], { stdio: 'ignore', detached: true });
process.on('exit', () => process.kill(-driver.pid));
await sleep(2000);
const post = async (path, body) => {
  const { value } = await (await fetch(`http://127.0.0.1:${port}/session${path}`, { method: 'POST', body: JSON.stringify(body) })).json();
  if (value?.error) throw new Error(value.message);
  return value;
};
const options = { binary: execSync('ls /usr/lib/*/webkit2gtk-4.*/MiniBrowser').toString().split('\n')[0], args: ['--automation'] };
const { sessionId } = await post('', { capabilities: { alwaysMatch: { timeouts: { script: 120000 }, 'webkitgtk:browserOptions': options } } });
const run = (code) => post(`/${sessionId}/execute/sync`, { script: `return (async () => { ${code} })()`, args: [] });
await post(`/${sessionId}/url`, { url: `http://localhost:${site}/` });

console.log('1500 keys:', await run(`const errors = [];
  for (let at = 0; at < 1500; at += 1) await crypto.subtle.generateKey('Ed25519', false, ['sign']).catch(({ name }) => errors.push(name));
  return errors.length > 0 && errors.length < 100 ? 'some fail with ' + [...new Set(errors)] : errors.length + ' fail'`));

const picture = await run(`return document.createElement('canvas').toDataURL().split(',')[1]`);
spawn('xclip', ['-selection', 'clipboard', '-t', 'image/png'], { stdio: ['pipe', 'ignore', 'ignore'] }).stdin.end(Buffer.from(picture, 'base64'));
await sleep(1000);
await run(`document.querySelector('textarea').focus();
  window.pasted = new Promise((resolve) => addEventListener('paste', async ({ clipboardData: { types, files } }) =>
    resolve(types.length + ' types, ' + files.length + ' files; the clipboard has ' + (await navigator.clipboard.read())[0].types)))`);
const actions = [['keyDown', '\uE009'], ['keyDown', 'v'], ['keyUp', 'v'], ['keyUp', '\uE009']].map(([type, value]) => ({ type, value }));
await post(`/${sessionId}/actions`, { actions: [{ type: 'key', id: 'keyboard', actions }] });
console.log('paste:', await run('return pasted'));
process.exit();
END
seen=$(HOME=$work WEBKIT_DISABLE_COMPOSITING_MODE=1 xvfb-run -a node try.mjs) || { echo "could not drive the browser"; exit 2; }
echo "$seen"
[ "$seen" = "$expected" ] && echo "still so" || { echo "changed"; exit 1; }
