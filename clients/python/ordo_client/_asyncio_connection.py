"""A connection that waits in an event loop."""

import asyncio
import ssl
from collections import deque
from collections.abc import Coroutine
from typing import Any, TypeVar, cast

from ._connection import Connection, StallTimer, is_ready, to_network_error
from ._signals import AsyncioSignal
from ._wire import Exchange, Response

T = TypeVar("T")

SEND_BYTES = 65536
"""A request is written in pieces of this size, so that a slow upload shows its progress."""


class AsyncioConnection(Connection, asyncio.Protocol):
    _transport: asyncio.Transport

    def __init__(self) -> None:
        self._signal = AsyncioSignal()
        self._received: deque[bytes] = deque()
        self._is_paused = False
        self._is_closed = False
        self._error: Exception | None = None

    async def open(self, ip: str, port: int, tls: ssl.SSLContext | None, host: str, timer: StallTimer) -> None:
        loop = asyncio.get_running_loop()
        server_hostname = None if tls is None else host
        await run_timed(loop.create_connection(lambda: self, ip, port, ssl=tls, server_hostname=server_hostname), timer)

    async def exchange(self, exchange: Exchange, wait: float, timer: StallTimer) -> Response:
        for start in range(0, len(exchange.request), SEND_BYTES):
            if self._transport.is_closing():
                break
            timer.restart()
            self._transport.write(exchange.request[start : start + SEND_BYTES])
            while self._is_paused and not self._is_closed:
                await self._signal.wait(timer.get_wait())

        while True:
            timer.restart(wait)
            while not self._received and not self._is_closed:
                await self._signal.wait(timer.get_wait())
            if not self._received and isinstance(self._error, OSError):
                raise to_network_error(self._error) from self._error
            if response := exchange.feed(self._received.popleft() if self._received else b""):
                return response

    def is_quiet(self) -> bool:
        if self._received or self._is_closed or self._transport.is_closing():
            return False
        # An event loop that was blocked or stopped has not seen the end of the connection yet.
        endpoint = self._transport.get_extra_info("socket")
        return endpoint is not None and not is_ready(endpoint, 0, is_write=False)

    def close(self) -> None:
        was_closed, self._is_closed = self._is_closed, True
        if hasattr(self, "_transport") and not was_closed:
            self._transport.abort()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        if self._is_closed:
            self._transport.abort()

    def data_received(self, data: bytes) -> None:
        self._received.append(data)
        self._signal.notify()

    def connection_lost(self, error: Exception | None) -> None:
        self._is_closed = True
        self._error = error
        self._signal.notify()

    def pause_writing(self) -> None:
        self._is_paused = True

    def resume_writing(self) -> None:
        self._is_paused = False
        self._signal.notify()


async def run_timed(operation: Coroutine[Any, Any, T], timer: StallTimer) -> T:
    """Runs a step of connecting in its own task, which is canceled if the timer ends the wait."""
    task = asyncio.create_task(operation)
    try:
        while not task.done():
            await asyncio.wait([task], timeout=timer.get_wait())
    except (asyncio.CancelledError, Exception):
        task.cancel()
        task.add_done_callback(_ignore_failure)
        raise
    if isinstance(error := task.exception(), OSError):
        raise to_network_error(error) from error
    return task.result()


def _ignore_failure(task: asyncio.Task[Any]) -> None:
    if not task.cancelled():
        task.exception()
