"""The settings and the state of both clients."""

from collections.abc import Callable

from . import _arguments as check
from ._invoker import Invoker
from ._leases import Leases
from ._merger import Merger
from ._runtime import Runtime
from ._settings import FilePath, Settings


class BaseClient:
    _runtime_type: type[Runtime]

    def __init__(
        self,
        connection_string: str,
        *,
        token: str | Callable[[], str] | None = None,
        token_file: FilePath | None = None,
        ca_certificate: FilePath | None = None,
        certificate: FilePath | None = None,
        certificate_key: FilePath | None = None,
        allow_insecure_token: bool = False,
        cluster_id: str | None = None,
        timeout: float = 10,
        stall_timeout: float = 2,
    ) -> None:
        """Checks the settings. The first call connects.

        Args:
            connection_string: "HOST:PORT,HOST:PORT" or "Endpoints=https://HOST:PORT;Token=TOKEN". The client discovers
                the other members. All use TLS if one endpoint does, or if you pass a certificate.
            token: The bearer token, or a function that returns the current one without blocking, in any thread. With
                a function, calls do not share requests.
            token_file: A file with the bearer token, instead of `token`. The client reads it for each attempt, and
                keeps the last token while the file is missing or empty.
            ca_certificate: A PEM file with the CAs that verify the members, instead of the system's trust store.
            certificate: A PEM file with a certificate that authenticates the client.
            certificate_key: An unencrypted PEM file with the private key of that certificate.
            allow_insecure_token: Whether the token may be sent without TLS to addresses other than loopback.
            cluster_id: The UUID of the expected cluster. By default, the client stays with the first that it reaches.
            timeout: The seconds for which a call is retried, from 0.01 to 600.
            stall_timeout: The seconds after which the client leaves a member that does not respond, from 0.1 to 600.
        """
        tls_files = (ca_certificate, certificate, certificate_key)
        self._settings = Settings(
            connection_string, token, token_file, tls_files, allow_insecure_token, timeout, stall_timeout
        )
        self._state = self._create_state(check.uuid.optional("cluster_id", cluster_id))

    @property
    def _current(self) -> "ClientState":
        """Starts again after a fork. A child that used its parent's connections could receive its parent's numbers."""
        state = self._state
        while state.invoker.runtime.is_obsolete():
            state.invoker.check_open()
            # No lock can be used here, because a thread of the parent may have held it. The first append wins.
            state.successors.append(self._create_state(state.invoker.members.cluster_id))
            state = self._state = state.successors[0]
        return state

    def _create_state(self, cluster_id: str | None) -> "ClientState":
        return ClientState(Invoker(self._settings, self._runtime_type(), cluster_id))

    async def _close(self) -> None:
        state = self._state
        state.invoker.is_closed = True
        if not state.invoker.runtime.is_obsolete():
            state.leases.end_all()
            await state.invoker.close()


class ClientState:
    """What a client must not share with another process or event loop."""

    def __init__(self, invoker: Invoker) -> None:
        self.invoker = invoker
        self.leases = Leases(invoker)
        self.merger = Merger(invoker)
        self.successors: list[ClientState] = []
