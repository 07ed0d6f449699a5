#!/bin/sh
# Guess: asking for mouse reports changes nothing about the keyboard.
# So instead: while a program in GNU screen has mouse reports on, screen holds back the Esc key
# until the next key, however long that takes. The program then reads both at once, which means
# Alt and that key. `maptimeout` does not help. Leave the mouse off where STY is set.
# Seen with screen 4.9.0 (Debian 12), for Esc and, three seconds later, "e":
#   mouse off: b'\x1b' b'e'
#   mouse on: b'\x1be'
set -u
expected=$(sed -n 's/^#   //p' "$0")
work=$(mktemp -d) || exit 2
trap 'rm -rf "$work"' EXIT
cd "$work" || exit 2
{
  apt-get download screen=4.9.0-4 && dpkg -x screen*.deb . && usr/bin/screen --version
} >install.log 2>&1 || { tail -3 install.log; echo "could not install the package"; exit 2; }

cat >program.py <<'END'
import os, sys, tty
# A program that notes each of its reads, until the letter e.
tty.setraw(0)
os.write(1, (b"\x1b[?1000h\x1b[?1006h" if sys.argv[1] == "on" else b"") + b"ready")
reads = [os.read(0, 100)]
while b"e" not in reads[-1]:
    reads.append(os.read(0, 100))
with open("seen", "a") as seen:
    print(f"mouse {sys.argv[1]}:", *reads, file=seen)
END
cat >terminal.py <<'END'
import os, pty, signal, sys, time
# A terminal in which somebody presses Esc, waits, and presses e.
process, terminal = pty.fork()
if process == 0:
    os.environ.update(TERM="xterm-256color", SCREENDIR=os.getcwd() + "/sockets")
    os.system("stty rows 24 cols 80")
    os.execv(sys.argv[1], sys.argv[1:])
signal.alarm(30)
written = b""
while b"ready" not in written:
    written += os.read(terminal, 4096)
os.write(terminal, b"\x1b")
time.sleep(3)
os.write(terminal, b"e")
os.waitpid(process, 0)
END
mkdir -m 700 sockets
echo 'maptimeout 5' >screenrc
for mouse in off on; do python3 terminal.py usr/bin/screen -c screenrc python3 program.py $mouse || exit 2; done
cat seen
[ "$(cat seen)" = "$expected" ] && echo "still so" || { echo "changed"; exit 1; }
