#!/bin/sh
# Guess: an OAuth provider answers a bad code or refresh token with `invalid_grant`, and blames the client only for a bad secret.
# So instead: Gitea says `unauthorized_client` for both, which is Keycloak's word for a wrong secret. With a code, only the
# description tells the two apart. An application that takes this for a mistake in its configuration retries a dead token for ever.
# Needs micromamba, git and curl. Seen with Gitea 1.25.5:
#   authorization_code, right secret: 400 unauthorized_client (client is not authorized)
#   authorization_code, wrong secret: 400 unauthorized_client (invalid client secret)
#   refresh_token, right secret: 400 unauthorized_client (unable to parse refresh token)
#   refresh_token, wrong secret: 400 invalid_client (invalid client secret)
set -u
expected=$(sed -n 's/^#   //p' "$0")
work=$(mktemp -d) || exit 2
pid=
trap '[ -z "$pid" ] || { kill "$pid"; wait "$pid"; }; rm -rf "$work"' EXIT
cd "$work" || exit 2
micromamba create -q -y -p "$work/env" -c conda-forge --no-deps gitea=1.25.5 >install.log 2>&1 ||
  { tail -3 install.log; echo "could not install Gitea"; exit 2; }

mkdir site
printf '%s\n' '[server]' 'HTTP_ADDR = 127.0.0.1' 'HTTP_PORT = 27570' 'DISABLE_SSH = true' '[database]' 'DB_TYPE = sqlite3' \
  '[security]' 'INSTALL_LOCK = true' '[cron.update_checker]' 'ENABLED = false' >site/app.ini
set -- env HOME="$work/site" env/bin/gitea -w "$work/site" -c "$work/site/app.ini"
# Gitea does not run as root.
if [ "$(id -u)" = 0 ]; then chmod 755 .; chown -R nobody site; set -- setpriv --reuid=nobody --regid=nogroup --clear-groups "$@"; fi
{ "$@" migrate && "$@" admin user create --admin --username boss --password long-enough --email boss@example.org; } >gitea.log 2>&1 ||
  { tail -3 gitea.log; exit 2; }
"$@" web >gitea.log 2>&1 &
pid=$!
curl -sf --retry 90 --retry-delay 1 --retry-connrefused -u boss:long-enough -H 'content-type: application/json' -o client.json \
  -d '{"name":"chat","redirect_uris":["http://localhost/"],"confidential_client":true}' \
  http://127.0.0.1:27570/api/v1/user/applications/oauth2 || { tail -3 gitea.log; exit 2; }

cat >try.mjs <<'END'
import { readFileSync } from 'node:fs';
const { client_id, client_secret: right } = JSON.parse(readFileSync('client.json'));
for (const grant_type of ['authorization_code', 'refresh_token']) {
  for (const [name, client_secret] of Object.entries({ right, wrong: 'wrong' })) {
    const body = new URLSearchParams({ grant_type, client_id, client_secret, code: 'unknown', refresh_token: 'unknown' });
    const answer = await fetch('http://127.0.0.1:27570/login/oauth/access_token', { method: 'POST', body });
    const { error, error_description } = await answer.json();
    console.log(`${grant_type}, ${name} secret: ${answer.status} ${error} (${error_description})`);
  }
}
END
seen=$(node try.mjs) || exit 2
echo "$seen"
[ "$seen" = "$expected" ] && echo "still so" || { echo "changed"; exit 1; }
