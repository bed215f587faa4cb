"""Numbers the requests of a client session, in which the cluster executes each number at most once."""

import threading
from time import monotonic

from ._models import Json

WINDOW_SIZE = 1024
"""The cluster rejects a number that is this far above the lowest pending one."""

STORED_REJECTIONS = frozenset(
    [
        "configuration-mismatch",
        "exhausted",
        "format-mismatch",
        "not-empty",
        "not-found",
        "number-trimmed",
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
        self._lock = threading.RLock()
        self._next_number = 1
        self._lowest_pending = 1
        self._deadlines: dict[int, float] = {}
        """The pending requests. One that an interrupt leaves behind holds back the window only until its deadline."""

    @property
    def is_idle(self) -> bool:
        return self._advance_window() == self._next_number

    def begin_request(self, deadline: float) -> int | None:
        """Returns the number of a new request, or None until the oldest request has completed."""
        with self._lock:
            if self._next_number - self._advance_window() >= WINDOW_SIZE:
                return None
            number = self._next_number
            self._next_number += 1
            self._deadlines[number] = deadline
            return number

    def complete_request(self, number: int) -> None:
        self._deadlines.pop(number, None)

    def get_fields(self, number: int, nonce: int) -> Json:
        lowest = min(number, self._advance_window())
        return {"session": {"sessionId": self.id, "requestNumber": number, "lowestPending": lowest, "nonce": nonce}}

    def _advance_window(self) -> int:
        """Returns the lowest pending number."""
        with self._lock:
            number = self._lowest_pending
            while number < self._next_number and self._deadlines.get(number, 0) <= monotonic():
                self.complete_request(number)
                number += 1
            self._lowest_pending = number
            return number
