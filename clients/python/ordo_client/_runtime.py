"""Everything in which the synchronous client and the asyncio client differ.

The rest of the package is written once, as coroutines that await only a Runtime. The methods of BlockingRuntime block
their thread and never suspend. With that runtime, a coroutine ends in its first step, and needs no event loop.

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
import sys
import time
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, TypeVar, cast

from ._asyncio_connection import AsyncioConnection, run_timed
from ._blocking_connection import BlockingConnection
from ._connection import Connection, StallTimer, to_network_error
from ._signals import AsyncioSignal, BlockingSignal, Signal

T = TypeVar("T")
Work = Coroutine[Any, Any, None]

MAX_CONCURRENT_CALLS = 64

# A child in a new PID namespace can have the ID of its parent. Servers that fork in C can skip this hook.
_forks: list[None] = []
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=lambda: _forks.append(None))


class NoLimit(contextlib.nullcontext[None]):
    """The number of threads is the limit."""

    def locked(self) -> bool:
        return False


class Runtime(ABC):
    idle_time: float
    """The seconds for which background work waits for more to do, because starting it again would be expensive."""

    def __init__(self) -> None:
        self._process = (os.getpid(), len(_forks))

    def is_obsolete(self) -> bool:
        """Returns whether the runtime belongs to the parent of this process, or to an event loop that has ended."""
        return self._process != (os.getpid(), len(_forks))

    @abstractmethod
    def check_caller(self) -> None:
        """Raises RuntimeError if the current thread or task must not use this runtime."""

    @abstractmethod
    def create_limiter(self) -> asyncio.Semaphore | NoLimit:
        """Returns a semaphore that keeps a burst of calls from opening a connection each."""

    @abstractmethod
    def create_connection(self) -> Connection:
        """Returns a connection that is not open yet."""

    @abstractmethod
    def create_signal(self) -> Signal:
        """Returns a signal that has not been notified."""

    @abstractmethod
    async def resolve(self, host: str, timer: StallTimer) -> list[str]:
        """Returns the IP addresses of a host name, or raises NetworkError."""

    @abstractmethod
    async def sleep(self, seconds: float) -> None:
        """Waits."""

    @abstractmethod
    def spawn(self, coroutine: Work) -> object:
        """Runs a coroutine in the background."""

    def try_spawn(self, coroutine: Work) -> bool:
        """Like spawn, but returns False if no thread can be started, as in an atexit handler of Python 3.12."""
        if not sys.is_finalizing():
            with contextlib.suppress(ThreadStartError):
                self.spawn(coroutine)
                return True
        coroutine.close()
        return False

    @abstractmethod
    async def shield(self, start: Callable[[], Work]) -> None:
        """Runs repeatable work, and finishes it in the background if the caller is interrupted or canceled."""

    @abstractmethod
    async def close(self) -> None:
        """Waits for the background work that would otherwise be lost."""


class ThreadStartError(RuntimeError):
    """Python has refused to start a thread."""


def run_blocking(coroutine: Awaitable[T]) -> T:
    """Runs a coroutine that uses a BlockingRuntime."""
    try:
        coroutine.__await__().send(None)
    except StopIteration as completion:
        return cast(T, completion.value)
    raise AssertionError("A coroutine of the synchronous client was suspended.")


class BlockingRuntime(Runtime):
    idle_time = 0.1

    def check_caller(self) -> None:
        pass

    def create_limiter(self) -> asyncio.Semaphore | NoLimit:
        return NoLimit()

    def create_connection(self) -> Connection:
        return BlockingConnection()

    def create_signal(self) -> Signal:
        return BlockingSignal()

    async def resolve(self, host: str, timer: StallTimer) -> list[str]:
        results: list[list[str] | OSError] = []
        done = BlockingSignal()

        async def look_up() -> None:
            try:
                results.append([str(info[4][0]) for info in socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)])
            except OSError as error:
                results.append(error)
            done.notify()

        # Neither a timeout nor a signal can end a lookup, so it needs a thread.
        if not self.try_spawn(look_up()):
            await look_up()
        while not results:
            await done.wait(timer.get_wait())
        if isinstance(results[0], OSError):
            raise to_network_error(results[0]) from results[0]
        return results[0]

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    def spawn(self, coroutine: Work) -> None:
        try:
            # An interrupt can corrupt the locks in threading.Thread.start. Under gevent, this starts a greenlet.
            _thread.start_new_thread(contextvars.copy_context().run, (run_blocking, coroutine))
        except RuntimeError as error:
            if "new thread" not in str(error):
                raise  # It comes from a signal handler.
            raise ThreadStartError(*error.args) from None

    async def shield(self, start: Callable[[], Work]) -> None:
        async def repeat() -> None:
            with contextlib.suppress(Exception):  # The caller already has an error.
                await start()

        try:
            await start()
        except BaseException:
            self.try_spawn(repeat())
            raise

    async def close(self) -> None:
        pass


class AsyncioRuntime(Runtime):
    idle_time = 0

    def __init__(self) -> None:
        super().__init__()
        self._loop: asyncio.AbstractEventLoop | None = None
        self._tasks: set[asyncio.Task[None]] = set()  # The event loop has only weak references to its tasks.

    def is_obsolete(self) -> bool:
        return super().is_obsolete() or (self._loop is not None and self._loop.is_closed())

    def check_caller(self) -> None:
        self._loop = self._loop or asyncio.get_running_loop()
        if asyncio.get_running_loop() is not self._loop:
            raise RuntimeError("This AsyncOrdoClient is in use by another event loop. Create one client for each loop.")

    def create_limiter(self) -> asyncio.Semaphore | NoLimit:
        return asyncio.Semaphore(MAX_CONCURRENT_CALLS)

    def create_connection(self) -> Connection:
        return AsyncioConnection()

    def create_signal(self) -> Signal:
        return AsyncioSignal()

    async def resolve(self, host: str, timer: StallTimer) -> list[str]:
        lookup = asyncio.get_running_loop().getaddrinfo(host, None, type=socket.SOCK_STREAM)
        return [str(info[4][0]) for info in await run_timed(lookup, timer)]

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    def spawn(self, coroutine: Work) -> asyncio.Task[None]:
        task = asyncio.create_task(coroutine, name="ordo-client")
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    async def shield(self, start: Callable[[], Work]) -> None:
        await asyncio.shield(self.spawn(start()))

    async def close(self) -> None:
        # The locks of canceled tasks must be released before the event loop ends.
        if self._tasks:
            await asyncio.wait(self._tasks)
        await asyncio.sleep(0)  # A transport closes its socket in the next iteration of the loop.
