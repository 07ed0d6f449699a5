#!/bin/sh
# Copies Caddy's certificate for IRC, if cluster.json names chat.pem (for the chat's name) or host.pem (for this host's).
cd /var/lib/synod && umask 077 || exit
sites=$(grep -m 1 ^https: /etc/caddy/synod.caddy | grep -oP '//\K[^:, ]+')
if grep -q '"chat.pem"' cluster.json; then file=chat.pem name=$(echo "$sites" | head -1)
elif grep -q '"host.pem"' cluster.json; then file=host.pem name=$(echo "$sites" | tail -1)
else exit 0; fi
pem=$(grep -q 'tls /etc/caddy/synod/' /etc/caddy/synod.caddy && awk 1 /etc/caddy/synod/cert.pem /etc/caddy/synod/key.pem) ||
  pem=$(runuser -u caddy -- sh -c 'crt=$(ls -t ~caddy/.local/share/caddy/certificates/*/$0/$0.crt | head -1) && cat "$crt" "${crt%crt}key"' "$name" 2>/dev/null) ||
  # If Caddy has no certificate yet, create a self-signed one, so that the gateway can start.
  { [ ! -e "$file" ] || exit 0; pem=$(openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj "/CN=$name" -keyout - 2>/dev/null); }
echo "$pem" | runuser -u synod -- sh -c 'cat > $0.new && mv $0.new $0' "$file"
