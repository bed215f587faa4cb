"""Lets one thread or task wait for another."""

import asyncio
import contextlib
import threading
from abc import ABC, abstractmethod


class Signal(ABC):
    """Has one waiter, and remembers a notification until the next wait."""

    @abstractmethod
    def notify(self) -> None:
        """Ends the current or the next wait."""

    @abstractmethod
    async def wait(self, seconds: float) -> bool:
        """Returns False if the time has passed without a notification."""


class BlockingSignal(Signal):
    def __init__(self) -> None:
        # Unlike threading.Event, a plain lock has no Python code that an interrupt could leave unfinished.
        self._lock = threading.Lock()
        self._lock.acquire()

    def notify(self) -> None:
        if self._lock.locked():
            with contextlib.suppress(RuntimeError):  # Another thread was faster.
                self._lock.release()

    async def wait(self, seconds: float) -> bool:
        return self._lock.acquire(timeout=max(0, seconds))


class AsyncioSignal(Signal):
    def __init__(self) -> None:
        self._is_notified = False
        self._waiter: asyncio.Future[None] | None = None

    def notify(self) -> None:
        self._is_notified = True
        self._wake()

    async def wait(self, seconds: float) -> bool:
        if not self._is_notified:
            loop = asyncio.get_running_loop()
            self._waiter = loop.create_future()
            timer = loop.call_later(seconds, self._wake)
            try:
                await self._waiter
            finally:
                timer.cancel()
        was_notified, self._is_notified = self._is_notified, False
        return was_notified

    def _wake(self) -> None:
        if self._waiter is not None and not self._waiter.done():
            self._waiter.set_result(None)
