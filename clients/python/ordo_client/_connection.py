"""What the connections of both clients have in common."""

import select
import socket
import ssl
from abc import ABC, abstractmethod
from collections.abc import Callable
from time import monotonic

from ._wire import Exchange, NetworkError, Response

Check = Callable[[], float]
"""Runs while its caller waits. It returns the seconds until it runs again, or ends the wait by raising."""

NETWORK_PACKAGES = frozenset([__name__.partition(".")[0], "socket", "ssl", "gevent", "eventlet"])


class StallTimer:
    """Ends a wait in which a connection makes no progress."""

    def __init__(self, timeout: float, check: Check | None) -> None:
        self._timeout = timeout
        self._check = check
        self.restart()

    def restart(self, extra_time: float = 0) -> None:
        self._expires_at = monotonic() + self._timeout + extra_time
        self._has_waited = False

    def get_wait(self) -> float:
        """Returns the seconds to wait before the next call, or raises an error if the wait must end."""
        remaining = self._expires_at - monotonic()
        # After a pause of this process, the response may have arrived long ago.
        if remaining <= 0 and self._has_waited:
            raise NetworkError("The member did not respond in time")
        self._has_waited = True
        return max(0, remaining if self._check is None else min(remaining, self._check()))


class Connection(ABC):
    """Carries one request at a time. Its methods report a failure of the network as NetworkError."""

    idle_since = 0.0

    @abstractmethod
    async def open(self, ip: str, port: int, tls: ssl.SSLContext | None, host: str, timer: StallTimer) -> None:
        """Connects. With TLS, the certificate must be valid for `host`."""

    @abstractmethod
    async def exchange(self, exchange: Exchange, wait: float, timer: StallTimer) -> Response:
        """Sends a request, and reads its response, for which the member may take `wait` more seconds."""

    @abstractmethod
    def is_quiet(self) -> bool:
        """Returns whether the peer has neither sent anything nor closed the connection since the last response."""

    @abstractmethod
    def close(self) -> None:
        """Closes the connection without waiting, in any state."""


def is_ready(endpoint: socket.socket, seconds: float, is_write: bool) -> bool:
    """Waits until a socket can be read or written, or has failed. Returns False if the time has passed."""
    # Windows has only `select`, which elsewhere fails for a file descriptor above 1,023.
    if not hasattr(select, "poll"):
        sockets = [endpoint]
        return any(select.select([] if is_write else sockets, sockets if is_write else [], sockets, seconds))
    poll = select.poll()
    poll.register(endpoint, select.POLLOUT if is_write else select.POLLIN)
    return bool(poll.poll(seconds * 1000))


def is_from_network(error: OSError) -> bool:
    """Returns False for the error of a signal handler or another time limit, which must reach the caller."""
    traceback = error.__traceback__
    while traceback is not None and traceback.tb_next is not None:
        traceback = traceback.tb_next
    module = "" if traceback is None else traceback.tb_frame.f_globals.get("__name__", "")
    return error.errno is not None and module.partition(".")[0] in NETWORK_PACKAGES


def to_network_error(error: OSError) -> NetworkError:
    description = f"{type(error).__name__} {error}".rstrip(". ")
    if isinstance(error, ssl.SSLCertVerificationError):
        return NetworkError(f"{description}. Check the host name and ca_certificate")
    return NetworkError(description)
