"""All that the controller for irctest uses of Synod's code and command line. It imports nothing of irctest, so that
test/e2e/irctest.test.ts can run it.
"""
from concurrent.futures import ThreadPoolExecutor, wait
import functools
import json
import os
from pathlib import Path
import shutil
import signal
import socket
import subprocess
import tempfile
from typing import List, Optional, Tuple

SYNOD = Path(os.environ.get("GATEWAY_SYNOD", ".")).resolve()
SERVERS = int(os.environ.get("GATEWAY_SERVERS", "1"))
STORAGE = os.environ.get("GATEWAY_STORAGE", "memory")
BIN = ["node", str(SYNOD / "src" / "bin.js")]

# The tests log in as this operator. Its key follows from its password and the secret of the gateway.
SECRET = "ab" * 32
OPERATOR_KEY = """
const { keyOfPassword } = require(process.argv[1] + '/dist/gateway/accounts');
const { signerOfKey } = require(process.argv[1] + '/dist/lib/secret-keys');
keyOfPassword(Buffer.from(process.argv[2], 'hex'), 'operuser', 'operpassword')
  .then(signerOfKey)
  .then(({ key }) => console.log(Buffer.from(key).toString('base64url')));
"""


@functools.cache
def operator_key() -> str:
    return subprocess.check_output(["node", "-e", OPERATOR_KEY, str(SYNOD), SECRET], text=True).strip()


def free_base_port(count: int) -> int:
    first, last = map(int, os.environ.get("GATEWAY_PORTS", "23800-23999").split("-"))
    offset = (os.getpid() * 16 + free_base_port.calls * 16) % max(1, last - first - count)  # type: ignore[attr-defined]
    free_base_port.calls += 1  # type: ignore[attr-defined]
    for at in range(last - first):
        base = first + (offset + at) % max(1, last - first - count)
        held = []
        try:
            for port in range(base, base + count):
                s = socket.socket()
                held.append(s)
                s.bind(("127.0.0.1", port))
            return base
        except OSError:
            continue
        finally:
            for s in held:
                s.close()
    raise RuntimeError("no ports are free: set GATEWAY_PORTS")


free_base_port.calls = 0  # type: ignore[attr-defined]


class Cluster:
    """A balancer and its servers, in a folder of their own."""

    def __init__(self) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="synod-irctest-"))
        self.config = self.folder / "c" / "cluster.json"
        self.secret = self.folder / "secret"
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("SYNOD_")}
        self.environment = {**inherited, **{f"XDG_{k}_HOME": str(self.folder / k) for k in ("DATA", "CONFIG", "STATE")}}
        self.processes: List[subprocess.Popen] = []
        self.started = ThreadPoolExecutor(1).submit(self.start)

    def start(self) -> None:
        base = str(free_base_port(2 + 2 * SERVERS))
        self.secret.write_text(SECRET + "\n")
        self.secret.chmod(0o600)
        init = ["init", "--open", "--servers", str(SERVERS), "--storage", STORAGE, "--base-port", base, "--out", str(self.config.parent), "--operator", operator_key()]
        subprocess.run(BIN + init, env=self.environment, check=True, stdout=subprocess.DEVNULL)
        config = json.loads(self.config.read_text())
        config.setdefault("people", {})["guests"] = True
        self.config.write_text(json.dumps(config))
        for part in [["balancer"], *(["server", "--id", str(i + 1)] for i in range(SERVERS))]:
            self.processes.append(self.run([*part, "--config", str(self.config)]))
        self.register("operuser", "operpassword")

    def gateway(self, host: str, port: int, password: Optional[str], tls: Optional[Tuple[Path, Path]], web_port: Optional[int]) -> subprocess.Popen:
        """Starts a gateway, which the caller has to end. `tls`: certificate and key. Raises what kept the cluster from starting."""
        self.started.result()
        # Some tests want the server to call itself My.Little.Server.
        command = ["gateway", "--shared", "--name", "My.Little.Server", *self.flags(), "--host", host, "--port", str(port)]
        if password:
            (self.folder / "password").write_text(password)
            command += ["--password-file", str(self.folder / "password")]
        if tls:
            command += ["--tls-cert", str(tls[0]), "--tls-key", str(tls[1])]
        if web_port:
            command += ["--web-port", str(web_port)]
        return self.run(command)

    def flags(self) -> List[str]:
        return ["--config", str(self.config), "--secret", str(self.secret)]

    def register(self, name: str, password: str) -> None:
        command = ["gateway", *self.flags(), "--register", name]
        subprocess.run(BIN + command, env=self.environment, check=True, timeout=30, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, input=f"{password}\n".encode())

    def run(self, command: List[str]) -> subprocess.Popen:
        log = open(self.folder / f"{command[0]}.log", "ab")
        return subprocess.Popen(BIN + command, env=self.environment, stdout=log, stderr=log, start_new_session=True)

    def stop(self) -> None:
        wait([self.started])
        for process in self.processes:
            try:
                os.killpg(process.pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
            process.wait()
        shutil.rmtree(self.folder, ignore_errors=True)
