"""Decides when the client leaves a member that owes it a response and has been silent for a short time.

A machine that loses power closes no connections, so its clients only notice silence. A slow link, a long upload and a
pause of the client look the same. The client therefore asks the other endpoints, and moves only if the cluster has gone
on without that member. Every request of this client is safe to send again.
"""

import threading
from collections.abc import Awaitable, Callable
from time import monotonic

from ._http import AttemptError
from ._models import Json
from ._runtime import Runtime

MIN_SILENCE = 0.25
"""The silence after which the client asks. It is just below the shortest default election timeout."""
MIN_INQUIRY_INTERVAL = 0.04
INQUIRY_TIMEOUT = 1
CHECK_INTERVAL = 0.02


def has_cluster_left(member_id: int, status: Json) -> bool:
    """Every working member soon reports a new term, so a member with an older term has missed an election."""
    silent = next((member for member in status.get("members", []) if member.get("id") == member_id), None)
    if silent is None or not status.get("backend", {}).get("healthy"):
        return False
    has_other_leader = status.get("leader") not in (None, member_id)
    has_missed_election = has_other_leader and silent.get("term") is not None and silent["term"] < status["term"]
    return bool(has_missed_election or silent.get("role") == "unreachable")


class SilenceDetector:
    """Shares the inquiries among all waiting attempts, so that each endpoint has at most one in progress."""

    def __init__(self, runtime: Runtime, read_status: Callable[[str, dict[str, str]], Awaitable[Json]]) -> None:
        self._runtime = runtime
        self._read_status = read_status
        self._lock = threading.RLock()
        self._ask_at: dict[str, float] = {}
        self._statuses: dict[str, tuple[float, Json]] = {}
        """The time of the latest successful inquiry at each endpoint, and its result."""

    def check(self, member_id: int, due_at: float, others: set[str], headers: dict[str, str]) -> float:
        """Returns the seconds until the next check of an attempt, or raises AttemptError if the client should move."""
        now = monotonic()
        silence = now - due_at
        if silence < MIN_SILENCE:
            return MIN_SILENCE - silence
        for other in others:
            # An older status may describe an outage from which the member has recovered.
            asked_at, status = self._statuses.get(other, (due_at, {}))
            if asked_at > due_at and has_cluster_left(member_id, status):
                raise AttemptError("outcome-unknown", "The member is silent, and the cluster has gone on without it.")
            with self._lock:
                if now >= self._ask_at.get(other, 0):
                    # This limit expires in case an interrupt prevents the inquiry, which has three timed phases.
                    self._ask_at[other] = now + 3 * INQUIRY_TIMEOUT
                    self._runtime.spawn(self._ask(other, headers, silence))
        return CHECK_INTERVAL

    async def _ask(self, endpoint: str, headers: dict[str, str], silence: float) -> None:
        asked_at = monotonic()
        try:
            self._statuses[endpoint] = (asked_at, await self._read_status(endpoint, headers))
        except AttemptError:
            pass  # The attempt still ends at its stall timeout.
        # The interval grows, so that the clients of an overloaded cluster add little to its load.
        self._ask_at[endpoint] = asked_at + max(MIN_INQUIRY_INTERVAL, silence / 8)
