"""Acquires locks. Each acquisition has its own lease, so deleting that lease undoes it in any state."""

import io
import math
from collections.abc import AsyncGenerator, Generator
from time import monotonic
from typing import NoReturn

from . import _arguments as check
from ._errors import OrdoRejectedError, OrdoUnavailableError
from ._http import Request
from ._invoker import POLL_WAIT, logger
from ._leases import CHECK_INTERVAL, Lease, Leases
from ._models import LockFence
from ._runtime import run_blocking


class BaseHeldLock:
    def __init__(self, lease: Lease, fence: LockFence) -> None:
        self._lease = lease
        self.fence = fence
        """Pass this to writes, or let your database check its token. A process can pause right after `is_held`."""

    @property
    def is_held(self) -> bool:
        """Whether the lock is neither lost nor released. Once it is False, it stays False.

        It reads the clock, so it is correct even right after a pause or a blocked event loop. It is False in a forked
        child, because the lock stays with the parent.
        """
        return self._lease.is_valid

    async def _wait_lost(self, timeout: float | None) -> bool:
        deadline = math.inf if timeout is None else monotonic() + check.seconds("timeout", timeout, 0, math.inf)
        while self.is_held and (remaining := deadline - monotonic()) > 0:
            await self._lease.runtime.sleep(min(remaining, CHECK_INTERVAL))
        return not self.is_held


class HeldLock(BaseHeldLock):
    """One acquisition of a lock by an OrdoClient."""

    def wait_lost(self, timeout: float | None = None) -> bool:
        """Returns True once the lock is lost or released, or False after `timeout` seconds."""
        return run_blocking(self._wait_lost(timeout))


class AsyncHeldLock(BaseHeldLock):
    """One acquisition of a lock by an AsyncOrdoClient."""

    async def wait_lost(self, timeout: float | None = None) -> bool:
        """Returns True once the lock is lost or released, or False after `timeout` seconds."""
        return await self._wait_lost(timeout)


class BaseLockScope:
    """Unlike the context managers of contextlib, a scope is no decorator."""

    _was_entered = False

    def __call__(self, function: object) -> NoReturn:
        # The body of a coroutine or generator would run after the release, and other decorators can hide its kind.
        raise TypeError("A lock cannot decorate a function. Use `with` or `async with` inside the function.")

    def _check_first_use(self) -> None:
        if self._was_entered:
            raise RuntimeError("The result of lock() can be entered only once. Call lock() for each block.")
        self._was_entered = True


class LockScope(BaseLockScope, io.IOBase):
    """Runs a generator that holds a lock, and closes it at the end of the block.

    A signal handler can raise before the first statement of an __exit__ method that is written in Python. The lock
    would then be renewed forever. IOBase.__exit__ is written in C and calls `close`, so nothing can interrupt the way
    to the generator's `finally` block.
    """

    def __init__(self, holder: Generator[HeldLock, None, None]) -> None:
        self._holder = holder
        vars(self)["close"] = holder.close

    def __enter__(self) -> HeldLock:  # type: ignore[override]
        self._check_first_use()
        try:
            return next(self._holder)
        except BaseException:
            self._holder.close()
            raise


class AsyncLockScope(BaseLockScope):
    def __init__(self, holder: AsyncGenerator[AsyncHeldLock, None]) -> None:
        self._holder = holder

    async def __aenter__(self) -> AsyncHeldLock:
        self._check_first_use()
        return await anext(self._holder)

    async def __aexit__(self, *exception: object) -> None:
        await self._holder.aclose()


class LockAcquirer:
    """Performs one acquisition, with as many leases as that takes. Call `release` even if `acquire` fails."""

    def __init__(self, leases: Leases, name: str, ttl: float, wait: float | None) -> None:
        self._leases = leases
        self._invoker = leases.invoker
        self._name = check.name("name", name)
        self._ttl = check.seconds("ttl", ttl, 1, 3600)
        self._wait_until = math.inf if wait is None else monotonic() + check.seconds("wait", wait, 0, math.inf)
        self._has_joined_queue = False
        self.lease: Lease | None = None

    async def acquire(self) -> tuple[Lease, LockFence]:
        while monotonic() < self._wait_until + self._invoker.settings.timeout:
            try:
                if grant := await self._try_with_new_lease():
                    return grant
                logger.warning("The lease for the lock '%s' ended before the grant. Trying a new one.", self._name)
            except OrdoRejectedError as error:
                if error.code not in ("lease-not-found", "lock-not-held"):
                    raise
            except OrdoUnavailableError as error:
                self._tolerate_outage(error)
        raise OrdoUnavailableError(
            f"The lock '{self._name}' was not acquired, because its leases expired before the cluster responded. "
            "Check the cluster's health, or use a longer ttl."
        )

    async def release(self) -> None:
        if self.lease is not None:
            await self._leases.delete(self.lease)
            self.lease = None

    async def _try_with_new_lease(self) -> tuple[Lease, LockFence] | None:
        await self.release()
        # The lease is renewed only once `release` can find it.
        lease = self.lease = await self._leases.create(self._ttl)
        self._leases.start_renewing(lease)
        token = await self._request_token(lease)
        # The response may have been delayed for so long that the lease has expired.
        if token is None or not lease.is_valid:
            return None
        lease.lock_name = self._name
        return lease, LockFence(self._name, token)

    async def _request_token(self, lease: Lease) -> int | None:
        """Returns None if the lease ends during the wait."""
        query = {"leaseId": lease.id, "enqueue": "true" if monotonic() < self._wait_until else None}
        response = await self._invoker.call(Request("POST", f"locks/{self._name}/acquire", query))
        self._has_joined_queue = True
        while "token" not in response and lease.is_valid:
            wait = min(POLL_WAIT, self._wait_until - monotonic())
            if wait <= 0:
                raise OrdoRejectedError(f"The lock '{self._name}' is still held. Wait longer, or retry.", "lock-held")
            request = Request("GET", f"locks/{self._name}/grant", {"leaseId": lease.id}, wait=wait)
            try:
                response = await self._invoker.send(request, monotonic() + wait + self._invoker.settings.timeout)
            except OrdoUnavailableError as error:
                self._tolerate_outage(error)
        return response.get("token")

    def _tolerate_outage(self, error: OrdoUnavailableError) -> None:
        """Only a caller who has reached the queue waits through an outage, so that wrong endpoints are an error."""
        if not self._has_joined_queue or monotonic() >= self._wait_until:
            raise error
        logger.warning("Waiting for the cluster. %s", error)
