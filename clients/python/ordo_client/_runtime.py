"""Everything in which the synchronous client and the asyncio client differ.

The rest of the package is written once, as coroutines that await only a Runtime. The methods of BlockingRuntime block
their thread and never suspend. With that runtime, a coroutine ends in its first step, and needs no event loop.

Each request has an httpx transport to itself. A shared pool inspects all its connections for each request, which makes
it several times slower with many callers.

A signal handler can raise any exception in the caller's thread. CPython runs handlers when a function starts, after a
call and at the end of a loop's body. State that must be reset therefore expires, or a `finally` block resets it before
it calls anything.
"""

import _thread
import asyncio
import contextlib
import contextvars
import os
import socket
import ssl
import sys
import threading
import time
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, TypeVar, cast

import httpx

T = TypeVar("T")
Check = Callable[[], float]
"""Runs while its caller waits. It returns the seconds until it runs again, or ends the wait by raising."""

MAX_CONCURRENT_CALLS = 64
MAX_IDLE_CONNECTIONS = 128
# A member closes a connection after 130 idle seconds.
SINGLE_CONNECTION = httpx.Limits(max_connections=1, keepalive_expiry=60)

# A child in a new PID namespace can have the ID of its parent. Servers that fork in C can skip this hook.
_forks: list[None] = []
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=lambda: _forks.append(None))


class Runtime(ABC):
    def __init__(self, get_ssl_context: Callable[[], ssl.SSLContext]) -> None:
        self._get_ssl_context = get_ssl_context
        self._process = (os.getpid(), len(_forks))
        self._max_idle = MAX_IDLE_CONNECTIONS

    def is_obsolete(self) -> bool:
        """Returns whether the runtime belongs to the parent of this process, or to an event loop that has ended."""
        return self._process != (os.getpid(), len(_forks))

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
    def spawn(self, coroutine: Coroutine[Any, Any, None]) -> object:
        """Runs a coroutine in the background."""

    @abstractmethod
    async def isolate(self, coroutine: Coroutine[Any, Any, T], check: Check | None = None) -> T:
        """Runs a coroutine in its own thread or task, where it cannot catch an exception meant for the caller."""

    @abstractmethod
    async def shield(self, coroutine: Coroutine[Any, Any, None]) -> None:
        """Like isolate, but the coroutine always continues if the caller is interrupted or canceled."""

    @abstractmethod
    def close_idle_connections(self) -> None:
        """Makes the next request open a new connection."""

    async def close(self) -> None:
        """Closes the idle connections now, and the others when their requests end."""
        self._max_idle = 0
        self.close_idle_connections()


def run_blocking(coroutine: Awaitable[T]) -> T:
    """Runs a coroutine that uses a BlockingRuntime."""
    try:
        coroutine.__await__().send(None)
    except StopIteration as completion:
        return cast(T, completion.value)
    raise AssertionError("A coroutine of the synchronous client was suspended.")


class BlockingRuntime(Runtime):
    def __init__(self, get_ssl_context: Callable[[], ssl.SSLContext]) -> None:
        super().__init__(get_ssl_context)
        self._idle: list[httpx.HTTPTransport] = []

    def create_limiter(self) -> contextlib.AbstractAsyncContextManager[None]:
        return contextlib.nullcontext()  # The number of threads is the limit.

    async def send(self, request: httpx.Request) -> httpx.Response:
        transport = _pop(self._idle) or httpx.HTTPTransport(verify=self._get_ssl_context(), limits=SINGLE_CONNECTION)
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
        # An interrupt can corrupt the locks in threading.Thread.start. Under gevent, this starts a greenlet.
        _thread.start_new_thread(contextvars.copy_context().run, (run_blocking, coroutine))

    async def isolate(self, coroutine: Coroutine[Any, Any, T], check: Check | None = None) -> T:
        if sys.is_finalizing():
            return await coroutine  # No other thread runs anymore.
        results: list[T] = []
        errors: list[BaseException] = []
        running = threading.Lock()
        running.acquire()

        async def run() -> None:
            try:
                results.append(await coroutine)
            except BaseException as error:
                errors.append(error)
            finally:
                running.release()

        work = run()
        try:
            self.spawn(work)
        except RuntimeError as error:
            if "interpreter shutdown" not in str(error):
                raise
            await work  # Python 3.12 starts no threads in an atexit handler.
        while not running.acquire(timeout=check() if check else -1):
            pass
        if errors:
            raise errors.pop()
        return results.pop()

    async def shield(self, coroutine: Coroutine[Any, Any, None]) -> None:
        await self.isolate(coroutine)

    def close_idle_connections(self) -> None:
        while transport := _pop(self._idle):
            transport.close()


class AsyncioRuntime(Runtime):
    def __init__(self, get_ssl_context: Callable[[], ssl.SSLContext]) -> None:
        super().__init__(get_ssl_context)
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
        transport = _pop(self._idle) or httpx.AsyncHTTPTransport(
            verify=self._get_ssl_context(), limits=SINGLE_CONNECTION
        )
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

    def spawn(self, coroutine: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        task = asyncio.create_task(coroutine, name="ordo-client")
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    async def isolate(self, coroutine: Coroutine[Any, Any, T], check: Check | None = None) -> T:
        task = asyncio.create_task(coroutine)
        try:
            while not task.done():
                await asyncio.wait([task], timeout=check() if check else None)
        except (asyncio.CancelledError, Exception):
            task.cancel()
            task.add_done_callback(_ignore_failure)
            raise
        return task.result()

    async def shield(self, coroutine: Coroutine[Any, Any, None]) -> None:
        await asyncio.shield(self.spawn(coroutine))

    def close_idle_connections(self) -> None:
        while transport := _pop(self._idle):
            self.spawn(transport.aclose())

    async def close(self) -> None:
        await super().close()
        # The locks of canceled tasks must be released before the event loop ends.
        if self._tasks:
            await asyncio.wait(self._tasks)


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
