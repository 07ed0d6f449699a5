#!/bin/sh
# Guess: a write that waits at a follower when etcd's leader dies succeeds or fails as soon as there is a new leader.
# So instead: it waits for the server's request timeout of 7 s, while the same follower already confirms newer writes.
# A client with a fixed number of outstanding writes and no deadline of its own sees a pause of 7 s, however short the election is.
# Needs micromamba. Seen with etcd 3.4.16, and by hand with 3.7.5:
#   a newer write to the same follower is confirmed first: true
#   the older write ends after 7 s: etcdserver: request timed out
set -u
expected=$(sed -n 's/^#   //p' "$0")
work=$(mktemp -d) || exit 2
pids=
trap 'kill -9 $pids 2>/dev/null; wait; rm -rf "$work"' EXIT
cd "$work" || exit 2
micromamba create -q -y -p "$work/env" -c conda-forge --no-deps etcd=3.4.16 >install.log 2>&1 ||
  { tail -3 install.log; echo "could not install etcd"; exit 2; }

client=http://127.0.0.1:2758
peer=http://127.0.0.1:2759
for id in 0 1 2; do
  env/bin/etcd --name "n$id" --initial-cluster "n0=${peer}0,n1=${peer}1,n2=${peer}2" \
    --listen-client-urls "$client$id" --advertise-client-urls "$client$id" \
    --listen-peer-urls "$peer$id" --initial-advertise-peer-urls "$peer$id" >"$id.log" 2>&1 &
  pids="$pids $!"
done

cat >try.mjs <<'END'
import { setTimeout as sleep } from 'node:timers/promises';
const [url, ...pids] = process.argv.slice(2);
const call = async (id, path, body, signal) =>
  (await fetch(`${url}${id}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), signal })).json();
const put = (id, signal) => call(id, 'kv/put', { key: btoa('key'), value: btoa('value') }, signal);
async function untilWritten(id) {
  while (!(await put(id, AbortSignal.timeout(300)).catch(() => ({}))).header) await sleep(50);
}
for (const id of pids.keys()) await untilWritten(id);
const states = await Promise.all(pids.map((_, id) => call(id, 'maintenance/status', {})));
const leader = states.findIndex((state) => state.leader === state.header.member_id);
const follower = (leader + 1) % 3;

process.kill(Number(pids[leader]), 'SIGKILL');
await sleep(100);
const began = Date.now();
const older = put(follower);
const newerIsFirst = await Promise.race([older.then(() => false), untilWritten(follower).then(() => true)]);
console.log(`a newer write to the same follower is confirmed first: ${newerIsFirst}`);
const { message } = await older;
// Depending on when the election ended, etcd appends a possible cause after a comma.
console.log(`the older write ends after ${Math.round((Date.now() - began) / 1000)} s: ${message?.split(',')[0]}`);
END
seen=$(timeout 90 node try.mjs "$client" $pids) || exit 2
echo "$seen"
[ "$seen" = "$expected" ] && echo "still so" || { echo "changed"; exit 1; }
