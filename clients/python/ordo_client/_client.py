"""The synchronous client."""

import functools
import inspect
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator
from contextlib import AbstractContextManager
from types import GenericAlias
from typing import ParamSpec, Self, TypeVar, get_args

from ._async_client import AsyncOrdoClient
from ._base_client import BaseClient
from ._locks import HeldLock, LockAcquirer, LockScope
from ._runtime import BlockingRuntime, run_blocking

P = ParamSpec("P")
T = TypeVar("T")


def _blocking(method: Callable[P, Awaitable[T]]) -> Callable[P, T]:
    @functools.wraps(method)
    def call(*args: P.args, **kwargs: P.kwargs) -> T:
        return run_blocking(method(*args, **kwargs))

    return call


def _blocking_iterator(method: Callable[P, AsyncGenerator[T, None]]) -> Callable[P, Generator[T, None, None]]:
    @functools.wraps(method)
    def call(*args: P.args, **kwargs: P.kwargs) -> Generator[T, None, None]:
        return _iterate(method(*args, **kwargs))

    # Otherwise, help() would show the return type of the asynchronous method.
    signature = inspect.signature(method)
    item_type = get_args(signature.return_annotation)[0]
    vars(call)["__signature__"] = signature.replace(return_annotation=GenericAlias(Generator, (item_type, None, None)))
    return call


def _iterate(items: AsyncGenerator[T, None]) -> Generator[T, None, None]:
    try:
        while True:
            yield run_blocking(anext(items))
    except StopAsyncIteration:
        return
    finally:
        run_blocking(items.aclose())


class OrdoClient(BaseClient):
    """A synchronous client. Share one among all threads. A forked child can keep using it.

    A call fails over to other members, and takes effect at most once. It raises a subclass of OrdoError if it fails,
    and TypeError or ValueError for an invalid argument.
    """

    _runtime_type = BlockingRuntime

    create_sequence = _blocking(AsyncOrdoClient.create_sequence)
    get_sequence = _blocking(AsyncOrdoClient.get_sequence)
    delete_sequence = _blocking(AsyncOrdoClient.delete_sequence)
    next_id = _blocking(AsyncOrdoClient.next_id)
    next_range = _blocking(AsyncOrdoClient.next_range)
    next_number = _blocking(AsyncOrdoClient.next_number)
    next_numbers = _blocking(AsyncOrdoClient.next_numbers)
    void_number = _blocking(AsyncOrdoClient.void_number)
    list_entries = _blocking_iterator(AsyncOrdoClient.list_entries)
    publish = _blocking(AsyncOrdoClient.publish)
    watch = _blocking_iterator(AsyncOrdoClient.watch)
    consume = _blocking(AsyncOrdoClient.consume)

    def lock(self, name: str, *, ttl: float = 10, wait: float | None = None) -> AbstractContextManager[HeldLock]:
        """Holds a lock during a `with` block, and renews it from a thread. The lock is not reentrant.

        Waiters are served in order. Once the caller is in the queue, it keeps waiting through outages.

        Args:
            ttl: The seconds after which the lock of a dead holder is released, from 1 to 3,600.
            wait: The seconds to wait for the lock. None waits without a limit.

        Raises:
            OrdoRejectedError: With "lock-held" if someone else still holds the lock after `wait`.
        """

        def hold() -> Generator[HeldLock, None, None]:
            acquirer = LockAcquirer(self._current.leases, name, ttl, wait)
            try:
                yield HeldLock(*run_blocking(acquirer.acquire()))
            finally:
                # The renewal must end before the first call, because a signal handler can interrupt any call.
                if acquirer.lease is not None:
                    acquirer.lease.has_ended = True
                run_blocking(acquirer.release())

        return LockScope(hold())

    def close(self) -> None:
        """Ends the client session, and closes the connections. Locks that are still held are lost."""
        run_blocking(self._close())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()
