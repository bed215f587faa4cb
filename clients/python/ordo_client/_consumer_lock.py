"""Keeps other processes from handling the messages of a consumer.

Acknowledgments do not use the fence of this lock. They cover only finished messages and never move a consumer back, so
a late one is harmless. With the fence, a handler that blocks the event loop could get the same message forever.
"""

from ._leases import Lease, Leases
from ._locks import LockAcquirer

MAX_NAME_LENGTH = 200
TTL = 10


class ConsumerLock:
    def __init__(self, leases: Leases, topic: str, consumer: str) -> None:
        # Members know this form, so that a permission on the consumer covers the lock.
        name = f"{topic}:consumer:{consumer}"
        if len(name) > MAX_NAME_LENGTH:
            raise ValueError("Invalid consumer. Use at most 190 characters together with the topic, or pass a lock.")
        if leases.holds(name):
            raise RuntimeError(
                f"This client already holds the lock '{name}', so the call would wait for itself. If you have acquired "
                "the lock, pass it as `lock`. Otherwise, end the other call."
            )
        self._acquirer = LockAcquirer(leases, name, TTL, wait=None)
        self._lease: Lease | None = None

    @property
    def is_held(self) -> bool:
        return self._lease is not None and self._lease.is_valid

    async def ensure_held(self) -> None:
        if not self.is_held:
            self._lease, _ = await self._acquirer.acquire()

    async def release(self) -> None:
        await self._acquirer.release()
