"""Runs irctest, a conformance suite for IRC servers, against Synod's gateway (`synod gateway`). docs/how-to/test.md has the commands.

Each test gets a new, empty cluster, because tests reuse nicks such as `foo`, and a nick stays reserved for the account that first took it.
The next cluster starts while the previous test runs, unless GATEWAY_SPARE=0. It has GATEWAY_SERVERS servers (default 1), which keep their
data in memory, or on disk with GATEWAY_STORAGE=disk. GATEWAY_SHARED=1 is faster: all tests share one cluster, and each gets a new gateway.
"""
import atexit
import os
from typing import Any, Optional, Set, Type

from irctest.basecontrollers import BaseServerController, DirectoryBasedController, NotImplementedByController
from irctest.specifications import Capabilities, OptionalBehaviors
from synod_cluster import Cluster

SHARED = os.environ.get("GATEWAY_SHARED", "0") == "1"
SPARE = os.environ.get("GATEWAY_SPARE", "1") == "1" and not SHARED


class SynodController(BaseServerController, DirectoryBasedController):
    software_name = "Synod"
    supported_sasl_mechanisms: Set[str] = {"PLAIN"}
    supports_sts = False
    # How long irctest waits for one client's message to reach another. Its usual PING and PONG are not enough, because a message must first
    # be committed to the log, and the gateway answers the receiver's PING without waiting for that.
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
        if password is not None:
            raise NotImplementedByController("a password of the server")
        self.create_config()
        self.hostname, self.port = hostname, port
        self.cluster = type(self).spare or Cluster()
        type(self).spare = self.cluster if SHARED else Cluster() if SPARE else None
        if ssl:
            self.gen_ssl()
        tls = (self.pem_path, self.key_path) if ssl else None
        self.proc = self.cluster.gateway(hostname, port, tls, websocket_port)

    def registerUser(self, case: Any, username: str, password: Optional[str] = None) -> None:
        assert self.cluster
        self.cluster.register(username, password or "")

    def wait_for_services(self) -> None:
        """Does nothing, because Synod has no separate IRC services (such as NickServ) to wait for."""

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
