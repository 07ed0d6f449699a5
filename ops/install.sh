#!/bin/sh
# Installs Synod on a host from the host's folder, which is the current directory. synod deploy runs this as root, and then starts the unit.
# The argument is the folder of the continuous backup, if there is one.
set -e
umask 022
mkdir -p /usr/local/bin
ln -sfn ../lib/node_modules/synod/src/bin.js /usr/local/bin/synod
systemd-sysusers --inline 'u synod' 'u synod-gateway'
mkdir -pm 700 /var/lib/synod
[ ! -O /var/lib/synod ] || chown -hR synod: /var/lib/synod
# Copy cluster.json last, because synod deploy regards a host that has this file as complete, and sends it no data again.
tar -cf - --exclude cluster.json -- * | runuser -u synod -- tar -xpf - -C /var/lib/synod
sync -f /var/lib/synod
tar -cf - cluster.json | runuser -u synod -- tar -xpf - -C /var/lib/synod
install -m 644 synod.service /etc/systemd/system/
backup_conf=/etc/systemd/system/synod.service.d/backup.conf
rm -f $backup_conf
if [ -n "${1-}" ]; then
  mkdir -pm 700 "$1"
  # Give the backup folder to the user synod only if it is empty, and do not follow a symbolic link.
  [ -n "$(ls -AI lost+found "$1")" ] || chown -h synod: "$1"
  mkdir -p "${backup_conf%/*}"
  # The dash before the path lets the service start even if the backup folder is missing.
  printf '[Service]\nReadWritePaths=-%s\n' "$1" >$backup_conf
fi
systemctl enable --quiet synod

# The rest sets up Caddy. To use another proxy on this host, run systemctl mask caddy, which skips it.
[ -e Caddyfile ] && [ "$(systemctl is-enabled caddy 2>/dev/null)" != masked ] || exit 0
command -v caddy || { apt-get update && apt-get install --yes caddy cron; }
# Install the TLS keys from ../tls so that only Caddy can read them.
if [ -e ../tls/key.pem ]; then install -D -m 640 -g caddy -t /etc/caddy/synod ../tls/*; fi
if [ -e ../tls/root.key ]; then
  tar -cf - -C ../tls root.crt root.key | runuser -u caddy -- sh -c 'umask 077; mkdir -p "$0" && tar -xf - -C "$0"' \
    /var/lib/caddy/.local/share/caddy/pki/authorities/local
fi
install -m 644 Caddyfile /etc/caddy/synod.caddy
grep -qsx 'import synod.caddy' /etc/caddy/Caddyfile || printf '\nimport synod.caddy\n' >> /etc/caddy/Caddyfile
systemctl enable --quiet caddy
systemctl reload-or-restart caddy
install -D -m 755 "$(dirname "$0")/irc-certificate.sh" /etc/cron.hourly/synod-irc-certificate
/etc/cron.hourly/synod-irc-certificate
