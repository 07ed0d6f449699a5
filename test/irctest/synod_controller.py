"""Runs irctest, the test suite that IRC servers share, on the gateway of Synod (`synod gateway`). docs/TESTING.md has the commands.

Each test gets a cluster with an empty log, because nicks belong to people: in an old log the `foo` of the test before would refuse the
next one. The cluster is started while the test before runs (GATEWAY_SPARE=0: not). It has GATEWAY_SERVERS servers (1), which keep their data
in memory (GATEWAY_STORAGE=disk: on disk). GATEWAY_SHARED=1 takes one cluster for all tests, and a new gateway for each: that is faster.
"""
import atexit
import functools
import json
import os
from pathlib import Path
import shutil
import signal
import socket
import subprocess
import tempfile
import threading

from typing import Any, List, Optional, Set, Type

from irctest.basecontrollers import BaseServerController, DirectoryBasedController
from irctest.specifications import Capabilities, OptionalBehaviors

SYNOD = Path(os.environ.get("GATEWAY_SYNOD", ".")).resolve()
SERVERS = int(os.environ.get("GATEWAY_SERVERS", "1"))
STORAGE = os.environ.get("GATEWAY_STORAGE", "memory")
SHARED = os.environ.get("GATEWAY_SHARED", "0") == "1"
SPARE = os.environ.get("GATEWAY_SPARE", "1") == "1" and not SHARED
BIN = ["node", str(SYNOD / "src" / "bin.js")]

# Some tests want the server to call itself My.Little.Server.
GATEWAY = ["gateway", "--shared", "--secret", "{secret}", "--config", "{config}", "--host", "{host}", "--port", "{port}"]
GATEWAY += ["--name", "My.Little.Server"]
GATEWAY_PASSWORD = ["--password-file", "{password}"]
GATEWAY_TLS = ["--tls-cert", "{cert}", "--tls-key", "{key}"]
GATEWAY_WEBSOCKET = ["--web-port", "{port}"]
REGISTER = "gateway --config {config} --secret {secret} --register {name}"
# The tests log in as this operator. Its key follows from its password and the secret of the gateway.
SECRET = "ab" * 32
OPERATOR_KEY = """
const { keyOfPassword, signerOfKey } = require(process.argv[1] + '/dist/gateway/accounts');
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
        self.ready = threading.Event()
        threading.Thread(target=self.start, daemon=True).start()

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
        self.ready.set()

    def register(self, name: str, password: str) -> None:
        command = [part.format(config=self.config, secret=self.secret, name=name) for part in REGISTER.split(" ")]
        subprocess.run(BIN + command, env=self.environment, check=True, timeout=30, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, input=f"{password}\n".encode())

    def run(self, command: List[str], **kwargs: Any) -> subprocess.Popen:
        log = open(self.folder / f"{command[0]}.log", "ab")
        return subprocess.Popen(BIN + command, env=self.environment, stdout=log, stderr=log, start_new_session=True, **kwargs)

    def stop(self) -> None:
        self.ready.wait(60)
        for process in self.processes:
            try:
                os.killpg(process.pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
            process.wait()
        shutil.rmtree(self.folder, ignore_errors=True)


class SynodController(BaseServerController, DirectoryBasedController):
    software_name = "Synod"
    supported_sasl_mechanisms: Set[str] = {"PLAIN"}
    supports_sts = False
    # What one client says reaches another after a round of the log: the PONG of the other one does not wait for it.
    sync_sleep_time = float(os.environ.get("GATEWAY_SYNC", "0.1"))

    # What the gateway must offer: a test that finds one of these missing fails instead of being skipped.
    capabilities = frozenset(
        (
            Capabilities.ACCOUNT_TAG,
            Capabilities.AWAY_NOTIFY,
            Capabilities.BATCH,
            Capabilities.ECHO_MESSAGE,
            Capabilities.EXTENDED_JOIN,
            Capabilities.LABELED_RESPONSE,
            Capabilities.MESSAGE_TAGS,
            Capabilities.MULTI_PREFIX,
            Capabilities.READ_MARKER,
            Capabilities.SERVER_TIME,
        )
    )
    optional_behaviors = frozenset((OptionalBehaviors.CAP_REQ_MINUS, OptionalBehaviors.MULTI_JOIN))
    isupport = {"CASEMAPPING": "ascii", "UTF8ONLY": None}

    spare: Optional[Cluster] = None
    cluster: Optional[Cluster] = None

    def run(
        self,
        hostname: str,
        port: int,
        *,
        password: Optional[str],
        ssl: bool,
        run_services: bool,
        faketime: Optional[str],
        websocket_hostname: Optional[str],
        websocket_port: Optional[int],
    ) -> None:
        self.create_config()
        self.hostname, self.port = hostname, port
        self.cluster = type(self).spare or Cluster()
        type(self).spare = self.cluster if SHARED else Cluster() if SPARE else None
        self.cluster.ready.wait(60)
        arguments = [*GATEWAY]
        if password:
            (self.cluster.folder / "password").write_text(password)
            arguments += GATEWAY_PASSWORD
        if ssl:
            self.gen_ssl()
            arguments += GATEWAY_TLS
        if websocket_port:
            arguments += [part.replace("{port}", str(websocket_port)) for part in GATEWAY_WEBSOCKET]
        values = dict(config=self.cluster.config, secret=self.cluster.secret, host=hostname, port=port, password=self.cluster.folder / "password")
        if ssl:
            values |= dict(cert=self.pem_path, key=self.key_path)
        self.proc = self.cluster.run([part.format(**values) for part in arguments])

    def registerUser(self, case: Any, username: str, password: Optional[str] = None) -> None:
        assert self.cluster
        self.cluster.register(username, password or "")

    def wait_for_services(self) -> None:
        """The gateway is all there is."""

    def kill(self) -> None:
        super().kill()
        if self.cluster and not SHARED:
            self.cluster.stop()
        self.cluster = None


@atexit.register
def _stop_spare() -> None:
    if SynodController.spare:
        SynodController.spare.stop()


def get_irctest_controller_class() -> Type[SynodController]:
    return SynodController
