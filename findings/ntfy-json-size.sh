#!/bin/sh
# Guess: ntfy accepts a message of up to 4,095 bytes, however the JSON of the request is written.
# So instead: the JSON has a limit of its own, twice that of the message, and it counts each escape. Python's `json.dumps` writes a
# Cyrillic letter as six bytes by default. So a text of 1,400 such letters is refused with 413, although the same text without escapes is
# accepted. The URLs of a message's buttons count against that limit too.
# Seen with ntfy 2.21.0:
#   2800 bytes of text in 2829 bytes of JSON: 200
#   2800 bytes of text in 8429 bytes of JSON: 413 JSON body too large
set -u
expected=$(sed -n 's/^#   //p' "$0")
work=$(mktemp -d) || exit 2
trap 'kill ${ntfy-} 2>/dev/null; rm -rf "$work"' EXIT
cd "$work" || exit 2
micromamba create -qy -p ./env -c conda-forge ntfy=2.21.0 >install.log 2>&1 ||
  { tail -3 install.log; echo "could not install the package"; exit 2; }
env/bin/ntfy serve --listen-http 127.0.0.1:18480 >ntfy.log 2>&1 &
ntfy=$!

cat >try.py <<'END'
import http.client, json, time

def request(method, path, body=None):
    connection = http.client.HTTPConnection('127.0.0.1', 18480)
    connection.request(method, path, body)
    response = connection.getresponse()
    return f"{response.status} {json.load(response).get('error', '')}".strip()

for _ in range(60):
    try:
        request('GET', '/v1/health')
        break
    except OSError:
        time.sleep(0.5)
text = '\u044f' * 1400
for escapes in (False, True):
    body = json.dumps({'topic': 'a', 'message': text}, ensure_ascii=escapes).encode()
    print(f"{len(text.encode())} bytes of text in {len(body)} bytes of JSON: {request('POST', '/', body)}")
END
seen=$(python3 try.py) || { tail -3 ntfy.log; echo "could not reach ntfy"; exit 2; }
echo "$seen"
[ "$seen" = "$expected" ] && echo "still so" || { echo "changed"; exit 1; }
