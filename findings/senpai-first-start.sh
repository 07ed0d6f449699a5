#!/bin/sh
# Guess: an IRC client with `draft/chathistory` fetches what was missed, so a server need not replay it.
# So instead: at its first start, senpai fetches the history of rooms, but asks only for the conversations that were active
# since that start. A direct message from an hour ago is not fetched. The server here is a minimal script.
# Seen with senpai 0.4.1 (Debian 13):
#   first start: fetches #room
#   last used in 2020: fetches #room carol
set -u
expected=$(sed -n 's/^#   //p' "$0")
work=$(mktemp -d) || exit 2
trap 'rm -rf "$work"' EXIT
cd "$work" && mkdir lists || exit 2
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages] http://deb.debian.org/debian trixie main" >sources.list
trixie() {
  apt-get -o APT::Sandbox::User="$(id -un)" -o Dir::Cache="$PWD" -o Dir::State::Lists="$PWD/lists" \
    -o Dir::Etc::SourceList="$PWD/sources.list" -o Dir::Etc::SourceParts=- "$@"
}
{ tmux -V && trixie update && trixie download senpai=0.4.1-1 && dpkg -x ./*.deb . && usr/bin/senpai -version; } >install.log 2>&1 ||
  { tail -3 install.log; echo "could not install the packages"; exit 2; }

cat >server.py <<'END'
import socket, subprocess, time
from pathlib import Path

HOUR_AGO = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(time.time() - 3600))
CAPABILITIES = "batch server-time message-tags draft/chathistory"

def serve(client):
    def send(*lines):
        client.sendall("".join(line + "\r\n" for line in lines).encode())
    client.settimeout(20)
    for line in client.makefile():
        match line.replace(" :", " ").split():
            case ["CAP", "LS", *_]:
                send(f":s CAP * LS :{CAPABILITIES}")
            case ["CAP", "REQ", name]:
                send(f":s CAP * {'ACK' if name in CAPABILITIES.split() else 'NAK'} {name}")
            case ["CAP", "END"]:
                send(":s 001 alice :hello", ":s 005 alice CHATHISTORY=100 :are supported", ":s 422 alice :no MOTD")
            case ["CHATHISTORY", "TARGETS", one, other, _]:
                send(":s BATCH +t draft/chathistory-targets")
                if min(one, other) < f"timestamp={HOUR_AGO}" < max(one, other):
                    send(f"@batch=t :s CHATHISTORY TARGETS carol {HOUR_AGO}")
                send(":s BATCH -t", ":alice!a@h JOIN #room", ":s 366 alice #room :end", "PING done")
            case ["CHATHISTORY", _, target, *_]:
                yield target
            case ["PONG", *_]:
                return

def fetched(cache):
    tmux = ["tmux", "-S", f"{cache}.socket", "-f", "/dev/null"]
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(20)
        Path("config").write_text(f"address 127.0.0.1:{server.getsockname()[1]}\nnickname alice\ntls false\n")
        subprocess.run([*tmux, "new", "-d", f"HOME=$PWD XDG_CACHE_HOME=$PWD/{cache} usr/bin/senpai -config config"], check=True)
        try:
            return sorted(set(serve(server.accept()[0])))
        finally:
            subprocess.run([*tmux, "kill-server"])

print("first start: fetches", *fetched("new"))
Path("used/senpai").mkdir(parents=True)
Path("used/senpai/laststamp.txt").write_text("2020-01-01T00:00:00Z")
print("last used in 2020: fetches", *fetched("used"))
END
seen=$(python3 server.py) || exit 2
echo "$seen"
[ "$seen" = "$expected" ] && echo "still so" || { echo "changed"; exit 1; }
