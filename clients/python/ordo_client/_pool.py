"""Opens connections, and keeps them for later requests."""

import ipaddress
import ssl
from collections.abc import Callable
from time import monotonic

from ._connection import Connection, StallTimer
from ._runtime import Runtime
from ._wire import NetworkError

MAX_IDLE_CONNECTIONS = 128
MAX_IDLE_TIME = 60
"""A member closes a connection after 130 idle seconds."""


class ConnectionPool:
    """A connection is in the pool only between two requests, so one that an interrupt abandons is never used again."""

    def __init__(self, runtime: Runtime, get_ssl_context: Callable[[], ssl.SSLContext | None]) -> None:
        self._runtime = runtime
        self._get_ssl_context = get_ssl_context
        self._idle: dict[str, list[Connection]] = {}
        self._max_idle = MAX_IDLE_CONNECTIONS

    async def acquire(self, address: str, timer: StallTimer) -> Connection:
        self._runtime.check_caller()
        while connection := _pop(self._idle.get(address, [])):
            if monotonic() - connection.idle_since < MAX_IDLE_TIME and connection.is_quiet():
                return connection
            connection.close()

        host, _, port = address.rpartition(":")
        host = host.strip("[]")
        *first_ips, last_ip = [host] if _is_ip(host) else await self._runtime.resolve(host, timer)
        for ip in first_ips:
            try:
                return await self._open(ip, int(port), host, timer)
            except NetworkError as error:
                # The host has answered, so an error from its next address would hide the cause.
                if isinstance(error.__cause__, ssl.SSLError):
                    raise
        return await self._open(last_ip, int(port), host, timer)

    def release(self, address: str, connection: Connection) -> None:
        idle = self._idle.setdefault(address, [])
        if len(idle) < self._max_idle:
            connection.idle_since = monotonic()
            idle.append(connection)
        else:
            connection.close()

    def close_idle_connections(self) -> None:
        for idle in self._idle.copy().values():
            while connection := _pop(idle):
                connection.close()

    def close(self) -> None:
        """Closes the idle connections now, and the others when their requests end."""
        self._max_idle = 0
        self.close_idle_connections()

    async def _open(self, ip: str, port: int, host: str, timer: StallTimer) -> Connection:
        connection = self._runtime.create_connection()
        try:
            tls = self._get_ssl_context()
            timer.restart()
            await connection.open(ip, port, tls, host, timer)
        except BaseException:
            connection.close()
            raise
        return connection


def _is_ip(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True


def _pop(connections: list[Connection]) -> Connection | None:
    """Removes the last connection in one step, which is thread-safe."""
    try:
        return connections.pop()
    except IndexError:
        return None
