"""Creates and renews the leases that hold locks."""

import threading
from time import monotonic

from ._http import Request, format_duration
from ._invoker import Invoker, logger
from ._runtime import Runtime

USABLE_FRACTION = 0.9
"""The part of the time to live (TTL) that the client relies on. The rest covers clock drift and late timers."""
RENEWALS_PER_TTL = 4
MAX_LEASES_PER_RENEWAL = 1000
CHECK_INTERVAL = 0.05


class Lease:
    """Tracks until when the client may rely on a lease. Its expiry depends only on the clock, and on no timer."""

    def __init__(self, runtime: Runtime, id: int, ttl: float, requested_at: float) -> None:
        self.runtime = runtime
        self.id = id
        self.ttl = ttl
        self._renewed_at = requested_at
        self.has_ended = False
        self.lock_name: str | None = None
        """The lock that has been granted to this lease."""

    @property
    def is_valid(self) -> bool:
        if monotonic() >= self._renewed_at + USABLE_FRACTION * self.ttl or self.runtime.is_obsolete():
            self.has_ended = True
        return not self.has_ended

    @property
    def needs_renewal(self) -> bool:
        return monotonic() >= self._renewed_at + self.ttl / RENEWALS_PER_TTL

    def extend(self, sent_at: float) -> None:
        """The cluster has restarted the TTL at some time since the request was sent, so only that time is safe."""
        if self.is_valid:
            self._renewed_at = sent_at


class Leases:
    """The leases of one client. While there are any, one thread or task renews them together."""

    def __init__(self, invoker: Invoker) -> None:
        self.invoker = invoker
        self._lock = threading.RLock()
        self._leases: set[Lease] = set()
        self._is_renewing = False

    async def create(self, ttl: float) -> Lease:
        requested_at = monotonic()

        def note_time() -> None:
            nonlocal requested_at
            requested_at = monotonic()

        # Each attempt creates its own lease, so the time before the successful attempt does not count.
        request = Request("POST", "leases", {"ttl": format_duration(ttl)}, before_attempt=note_time)
        response = await self.invoker.call(request)
        return Lease(self.invoker.runtime, response["id"], ttl, requested_at)

    def start_renewing(self, lease: Lease) -> None:
        with self._lock:
            self._leases.add(lease)
            if not self._is_renewing:
                self.invoker.runtime.spawn(self._keep_alive())
                self._is_renewing = True

    async def delete(self, lease: Lease) -> None:
        """Ends a lease, which releases its lock. If the cluster is unavailable, the lease expires by itself."""
        lease.has_ended = True
        if lease.runtime.is_obsolete():
            return  # After a fork, the parent still uses the lease.
        await self.invoker.clean_up(Request("DELETE", f"leases/{lease.id}"))

    def holds(self, lock_name: str) -> bool:
        with self._lock:
            return any(lease.lock_name == lock_name and lease.is_valid for lease in self._leases)

    def end_all(self) -> None:
        """Tells all holders that their locks are lost. Each lock stays taken until its holder stops or it expires."""
        with self._lock:
            for lease in self._leases:
                lease.has_ended = True

    async def _keep_alive(self) -> None:
        while True:
            await self.invoker.runtime.sleep(CHECK_INTERVAL)
            with self._lock:
                leases = [lease for lease in self._leases if lease.is_valid]
                self._leases = set(leases)
                if not leases:
                    self._is_renewing = False
                    return
            # A frozen member must leave time to renew the shortest lease at another one.
            timeout = min(min(lease.ttl for lease in leases) / RENEWALS_PER_TTL, self.invoker.settings.stall_timeout)
            due = sorted((lease for lease in leases if lease.needs_renewal), key=lambda lease: lease.ttl)
            if due:
                await self._renew(due[:MAX_LEASES_PER_RENEWAL], timeout)

    async def _renew(self, leases: list[Lease], timeout: float) -> None:
        sent_at = monotonic()
        request = Request("POST", "leases/keep-alive", body={"ids": [lease.id for lease in leases]})
        try:
            renewed_ids = set((await self.invoker.send(request, sent_at + timeout))["renewedIds"])
        except Exception as error:  # The application's token function can raise anything.
            logger.warning("Failed to renew the leases of %d locks. %s", len(leases), error)
            await self.invoker.runtime.sleep(max(0, sent_at + timeout - monotonic()))
            return
        for lease in leases:
            if lease.id in renewed_ids:
                lease.extend(sent_at)
            else:
                lease.has_ended = True
