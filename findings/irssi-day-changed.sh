#!/bin/sh
# Guess: the date of a line in irssi's log is that of the last "Log opened" or "Day changed" above it.
# So instead: irssi compares only the day of the month. A line from the 2nd of March that follows one from the 2nd of January
# gets no "Day changed", so whoever reads the log dates it two months early. Here the server gives the times, as a bouncer does.
# Seen with irssi 1.4.3 (Debian 12):
#   --- Day changed Thu Jan 02 2020
#   10:00 < ann> said on 2020-01-02
#   10:00 < ann> said on 2020-03-02
#   --- Day changed Tue Mar 03 2020
#   10:00 < ann> said on 2020-03-03
set -u
expected=$(sed -n 's/^#   //p' "$0")
work=$(mktemp -d) || exit 2
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 2
{ apt-get download irssi=1.4.3-2 && dpkg -x irssi*.deb . && usr/bin/irssi --version; } >install.log 2>&1 ||
  { tail -3 install.log; echo "could not install the package"; exit 2; }

mkdir home
echo "settings = { \"fe-common/core\" = { log_server_time = \"on\"; autolog = \"yes\"; autolog_path = \"$work/\$0.log\"; }; };" >home/config
cat >server.py <<'END'
import os, socket, subprocess

server = socket.create_server(("127.0.0.1", 0))
server.settimeout(30)
command = ["usr/bin/irssi", "--home=home", "-n", "me", "-c", "127.0.0.1", "-p", str(server.getsockname()[1])]
irssi = subprocess.Popen(command, stdin=os.openpty()[1], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
try:
    client = server.accept()[0]
    client.settimeout(30)
    days = ["2020-01-01", "2020-01-02", "2020-03-02", "2020-03-03"]
    said = [f"@time={day}T10:00:00.000Z :ann!u@h PRIVMSG #room :said on {day}" for day in days]
    client.sendall("\r\n".join([":s 001 me :hello", ":me!u@h JOIN #room", *said, "PING :done", ""]).encode())
    next(line for line in client.makefile() if line.startswith("PONG"))
finally:
    irssi.kill()
    irssi.wait()
END
TERM=xterm TZ=UTC LC_ALL=C python3 server.py || exit 2
seen=$(sed -n '/Jan 02 2020/,/2020-03-03/p' '#room.log')
echo "$seen"
[ "$seen" = "$expected" ] && echo "still so" || { echo "changed"; exit 1; }
