"""Everything in which the synchronous client and the asyncio client differ.

The rest of the package is written once, as coroutines that await only a Runtime. The methods of BlockingRuntime block
their thread and never suspend. With that runtime, a coroutine ends in its first step, and needs no event loop.

Each request has an httpx transport to itself. A shared pool inspects all its connections for each request, which makes
it several times slower with many callers.
"""

import asyncio
import contextlib
import os
import socket
import ssl
import threading
import time
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Coroutine
from typing import Any, TypeVar, cast

import httpx

T = TypeVar("T")

MAX_CONCURRENT_CALLS = 64
MAX_IDLE_CONNECTIONS = 128
# A member closes a connection after 130 idle seconds.
SINGLE_CONNECTION = httpx.Limits(max_connections=1, keepalive_expiry=60)


class Runtime(ABC):
    session_mutex: contextlib.AbstractAsyncContextManager[None]
    """Is held while a call creates the client session."""

    def __init__(self, ssl_context: ssl.SSLContext) -> None:
        self._ssl_context = ssl_context
        self._process_id = os.getpid()
        self._max_idle = MAX_IDLE_CONNECTIONS

    def is_obsolete(self) -> bool:
        """Returns whether the runtime belongs to the parent of this process, or to an event loop that has ended."""
        return self._process_id != os.getpid()

    @abstractmethod
    def create_limiter(self) -> contextlib.AbstractAsyncContextManager[None]:
        """Returns a semaphore that keeps a burst of calls from opening a connection each."""

    @abstractmethod
    async def send(self, request: httpx.Request) -> httpx.Response:
        """Sends a request once, and reads the whole response."""

    @abstractmethod
    async def sleep(self, seconds: float) -> None:
        """Waits."""

    @abstractmethod
    def spawn(self, coroutine: Coroutine[Any, Any, None]) -> None:
        """Runs a coroutine in the background."""

    @abstractmethod
    async def close(self) -> None:
        """Closes the idle connections now, and the others when their requests end."""


def run_blocking(coroutine: Awaitable[T]) -> T:
    """Runs a coroutine that uses a BlockingRuntime."""
    try:
        coroutine.__await__().send(None)
    except StopIteration as completion:
        return cast(T, completion.value)
    raise AssertionError("A coroutine of the synchronous client was suspended.")


class BlockingMutex:
    def __init__(self) -> None:
        self._lock = threading.Lock()

    async def __aenter__(self) -> None:
        self._lock.acquire()

    async def __aexit__(self, *exception: object) -> None:
        self._lock.release()


class BlockingRuntime(Runtime):
    def __init__(self, ssl_context: ssl.SSLContext) -> None:
        super().__init__(ssl_context)
        self.session_mutex = BlockingMutex()
        self._idle: list[httpx.HTTPTransport] = []

    def create_limiter(self) -> contextlib.AbstractAsyncContextManager[None]:
        return contextlib.nullcontext()  # The number of threads is the limit.

    async def send(self, request: httpx.Request) -> httpx.Response:
        transport = _pop(self._idle) or httpx.HTTPTransport(verify=self._ssl_context, limits=SINGLE_CONNECTION)
        is_reusable = False
        try:
            with contextlib.closing(transport.handle_request(request)) as response:
                _disable_nagle(response)
                response.read()
            is_reusable = len(self._idle) < self._max_idle
            return response
        finally:
            if is_reusable:
                self._idle.append(transport)
            else:
                transport.close()

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    def spawn(self, coroutine: Coroutine[Any, Any, None]) -> None:
        threading.Thread(target=run_blocking, args=[coroutine], name="ordo-client", daemon=True).start()

    async def close(self) -> None:
        self._max_idle = 0
        while transport := _pop(self._idle):
            transport.close()


class AsyncioRuntime(Runtime):
    def __init__(self, ssl_context: ssl.SSLContext) -> None:
        super().__init__(ssl_context)
        self.session_mutex = asyncio.Lock()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._idle: list[httpx.AsyncHTTPTransport] = []
        self._tasks: set[asyncio.Task[None]] = set()  # The event loop has only weak references to its tasks.

    def is_obsolete(self) -> bool:
        return super().is_obsolete() or (self._loop is not None and self._loop.is_closed())

    def create_limiter(self) -> contextlib.AbstractAsyncContextManager[None]:
        return asyncio.Semaphore(MAX_CONCURRENT_CALLS)

    async def send(self, request: httpx.Request) -> httpx.Response:
        self._loop = self._loop or asyncio.get_running_loop()
        if asyncio.get_running_loop() is not self._loop:
            raise RuntimeError("This AsyncOrdoClient is in use by another event loop. Create one client for each loop.")
        # httpx can swallow a cancellation while it connects, so it must not run in the caller's task.
        exchange = asyncio.create_task(self._exchange(request))
        try:
            await asyncio.wait([exchange])
        except asyncio.CancelledError:
            exchange.cancel()
            exchange.add_done_callback(_ignore_failure)
            raise
        return exchange.result()

    async def _exchange(self, request: httpx.Request) -> httpx.Response:
        transport = _pop(self._idle) or httpx.AsyncHTTPTransport(verify=self._ssl_context, limits=SINGLE_CONNECTION)
        is_reusable = False
        try:
            async with contextlib.aclosing(await transport.handle_async_request(request)) as response:
                await response.aread()
            is_reusable = len(self._idle) < self._max_idle
            return response
        finally:
            if is_reusable:
                self._idle.append(transport)
            else:
                await transport.aclose()

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    def spawn(self, coroutine: Coroutine[Any, Any, None]) -> None:
        task = asyncio.create_task(coroutine, name="ordo-client")
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def close(self) -> None:
        self._max_idle = 0
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        while transport := _pop(self._idle):
            await transport.aclose()


def _ignore_failure(task: asyncio.Task[Any]) -> None:
    if not task.cancelled():
        task.exception()


def _disable_nagle(response: httpx.Response) -> None:
    """Old versions of httpx do not, which delays the body of each later request by 40 ms."""
    response.extensions["network_stream"].get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)


def _pop(items: list[T]) -> T | None:
    """Removes the last item in one step, which is thread-safe."""
    try:
        return items.pop()
    except IndexError:
        return None
