#!/bin/sh
# Guess: with a long linger, all that a socket has sent before close() arrives, also if the reader is slow.
# So instead: linger ends once the system has taken the bytes. If the reader has ZMTP heartbeats on, it writes to
# the closed connection, and loses what it has not read yet. Neither side gets an error. Wait for an answer before closing.
# Seen with zeromq.js 6.8.0 (libzmq 4.3.5) on Linux, where 31 and 43 of the 500 messages arrived:
#   reader without heartbeats: all arrive
#   reader with heartbeats: some are lost
set -u
expected=$(sed -n 's/^#   //p' "$0")
work=$(mktemp -d) || exit 2
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 2
npm install --no-audit --no-fund zeromq@6.8.0 >install.log 2>&1 ||
  { tail -3 install.log; echo "could not install the packages"; exit 2; }

cat >linger.js <<'END'
const { setTimeout: sleep } = require('node:timers/promises');
const { Dealer, Router } = require('zeromq');
const MESSAGES = 500;
async function outcome(heartbeatInterval) {
  const reader = new Router({ receiveHighWaterMark: 10, receiveTimeout: 2000, heartbeatInterval, heartbeatTimeout: 60000 });
  await reader.bind('tcp://127.0.0.1:*');
  const writer = new Dealer({ linger: 60000 });
  writer.connect(reader.lastEndpoint);
  for (let sent = 0; sent < MESSAGES; sent += 1) await writer.send(Buffer.alloc(2000));
  writer.close();
  try {
    for (let read = 0; read < MESSAGES; read += 1) await reader.receive().then(() => sleep(5));
    return 'all arrive';
  } catch (error) {
    return error.code === 'EAGAIN' ? 'some are lost' : error.code;
  } finally {
    reader.close();
  }
}
(async () => {
  console.log(`reader without heartbeats: ${await outcome(0)}`);
  console.log(`reader with heartbeats: ${await outcome(200)}`);
})();
END
seen=$(node linger.js)
echo "$seen"
[ "$seen" = "$expected" ] && echo "still so" || { echo "changed"; exit 1; }
