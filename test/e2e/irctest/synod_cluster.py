"""The part of our irctest controller that uses Synod's code and command line. It does not import irctest, so that
test/e2e/irctest.test.ts can run it where irctest is not installed.
"""
from concurrent.futures import ThreadPoolExecutor, wait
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

# A Node script that creates an account with an IRC password that the test has chosen. Synod itself generates only random passwords.
REGISTER = """
const [synod, keys, nick, password] = process.argv.slice(1);
const secret = require(synod + '/dist/config/keys/gateway-secret').readGatewaySecret(keys + '/gateway.secret');
require(synod + '/dist/gateway/sessions/accounts').keyOfPassword(secret, nick, password).then(async (pair) => {
  const [d, x] = pair.split('.');
  const key = require('crypto').createPrivateKey({ key: { kty: 'OKP', crv: 'Ed25519', d, x }, format: 'jwk' });
  const identity = `${keys}/${x}.pem`;
  require('fs').writeFileSync(identity, key.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 });
  await (await require(synod + '/dist/client/library').connect({ key: keys + '/client.key', nick, identity })).close();
});
"""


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
        inherited = {name: value for name, value in os.environ.items() if not name.startswith("SYNOD_")}
        self.environment = {**inherited, **{f"XDG_{k}_HOME": str(self.folder / k) for k in ("DATA", "CONFIG", "STATE")}}
        self.processes: List[subprocess.Popen] = []
        self.started = ThreadPoolExecutor(1).submit(self.start)

    def start(self) -> None:
        base = str(free_base_port(2 + 2 * SERVERS))
        init = ["init", "--open", "--servers", str(SERVERS), "--storage", STORAGE, "--base-port", base, "--out", str(self.config.parent)]
        subprocess.run(BIN + init, env=self.environment, check=True, stdout=subprocess.DEVNULL)
        config = json.loads(self.config.read_text())
        config.setdefault("people", {})["anonymousUsers"] = True
        self.config.write_text(json.dumps(config))
        for part in [["balancer"], *(["server", "--id", str(i + 1)] for i in range(SERVERS))]:
            self.processes.append(self.run([*part, "--config", str(self.config)]))
        # Registering an account waits until the cluster serves clients, so that no test has to wait for that.
        self.register("first", "first")

    def gateway(self, host: str, port: int, tls: Optional[Tuple[Path, Path]], web_port: Optional[int]) -> subprocess.Popen:
        """Starts a gateway, which the caller must stop. `tls` is a certificate and its key. Raises if the cluster did not start."""
        self.started.result()
        # Some tests want the server to call itself My.Little.Server.
        command = ["gateway", "--name", "My.Little.Server", "--config", str(self.config), "--host", host, "--port", str(port)]
        if tls:
            command += ["--tls-cert", str(tls[0]), "--tls-key", str(tls[1])]
        if web_port:
            command += ["--web-port", str(web_port)]
        return self.run(command)

    def register(self, name: str, password: str) -> None:
        command = ["node", "-e", REGISTER, str(SYNOD), str(self.config.parent / "keys"), name, password]
        subprocess.run(command, env=self.environment, check=True, timeout=30)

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
