"""A connection that waits in its caller's thread.

The socket never blocks, so that the caller can check on a silent member while it waits. The modules `socket`, `ssl` and
`select` are consulted for each use, because gevent can patch them at any time.
"""

import functools
import os
import socket
import ssl
from collections.abc import Callable
from typing import TypeVar

from ._connection import Connection, StallTimer, is_from_network, is_ready, to_network_error
from ._wire import Exchange, Response

T = TypeVar("T")

RECEIVE_BYTES = 65536
"""It exceeds a TLS record, so no decrypted data stays behind where a poll cannot see it."""


class BlockingConnection(Connection):
    _socket: socket.socket

    async def open(self, ip: str, port: int, tls: ssl.SSLContext | None, host: str, timer: StallTimer) -> None:
        try:
            self._connect(ip, port, timer)
            if tls is not None:
                self._socket = tls.wrap_socket(self._socket, server_hostname=host, do_handshake_on_connect=False)
                self._complete(self._socket.do_handshake, timer)
        except OSError as error:
            if is_from_network(error):
                raise to_network_error(error) from error
            raise

    async def exchange(self, exchange: Exchange, wait: float, timer: StallTimer) -> Response:
        try:
            self._send(memoryview(exchange.request), timer)
            return self._receive(exchange, wait, timer)
        except OSError as error:
            if is_from_network(error):
                raise to_network_error(error) from error
            raise

    def is_quiet(self) -> bool:
        return not is_ready(self._socket, 0, is_write=False)

    def close(self) -> None:
        if hasattr(self, "_socket"):
            self._socket.close()

    def _connect(self, ip: str, port: int, timer: StallTimer) -> None:
        self._socket = socket.socket(socket.AF_INET6 if ":" in ip else socket.AF_INET)
        self._socket.setblocking(False)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        try:
            self._socket.connect((ip, port))
        except BlockingIOError:
            self._wait(timer, is_write=True)
            if code := self._socket.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
                raise OSError(code, os.strerror(code)) from None

    def _send(self, data: memoryview, timer: StallTimer) -> None:
        while data:
            timer.restart()
            sent = self._complete(functools.partial(self._socket.send, data), timer, is_write=True)
            data = data[sent:]
            if data:
                self._wait(timer, is_write=True)

    def _receive(self, exchange: Exchange, wait: float, timer: StallTimer) -> Response:
        while True:
            timer.restart(wait)
            self._wait(timer, is_write=False)
            if response := exchange.feed(self._complete(lambda: self._socket.recv(RECEIVE_BYTES), timer)):
                return response

    def _complete(self, operation: Callable[[], T], timer: StallTimer, is_write: bool = False) -> T:
        """Repeats an operation until the socket is ready for it."""
        while True:
            try:
                return operation()
            except BlockingIOError:
                must_write = is_write
            except ssl.SSLWantReadError:
                must_write = False
            except ssl.SSLWantWriteError:
                must_write = True
            self._wait(timer, must_write)

    def _wait(self, timer: StallTimer, is_write: bool) -> None:
        while not is_ready(self._socket, timer.get_wait(), is_write):
            pass
