"""Numbers the requests of a client session, in which the cluster executes each number at most once."""

import threading

WINDOW_SIZE = 1024
"""The cluster rejects a number that is this far above the lowest pending one."""

STORED_REJECTIONS = frozenset(
    [
        "exhausted",
        "format-mismatch",
        "not-found",
        "number-archived",
        "number-voided",
        "period-closed",
        "sequence-deleted",
        "sequence-not-found",
        "sequence-suspended",
        "stale-fencing-token",
        "topic-not-found",
    ]
)
"""The session stores these results, so they apply to all attempts of a request. Others apply only to one attempt."""


class Session:
    def __init__(self, id: int) -> None:
        self.id = id
        self.has_ended = False
        self._lock = threading.Lock()
        self._next_number = 1
        self._lowest_pending = 1
        self._completed: set[int] = set()

    @property
    def is_idle(self) -> bool:
        return self._lowest_pending == self._next_number

    def begin_request(self) -> int | None:
        """Returns the number of a new request, or None until the oldest request has completed."""
        with self._lock:
            if self._next_number - self._lowest_pending >= WINDOW_SIZE:
                return None
            self._next_number += 1
            return self._next_number - 1

    def complete_request(self, number: int) -> None:
        with self._lock:
            self._completed.add(number)
            while self._lowest_pending in self._completed:
                self._completed.remove(self._lowest_pending)
                self._lowest_pending += 1

    def get_headers(self, number: int) -> dict[str, str]:
        return {
            "Ordo-Session-Id": str(self.id),
            "Ordo-Request-Number": str(number),
            "Ordo-Lowest-Pending": str(self._lowest_pending),
        }
