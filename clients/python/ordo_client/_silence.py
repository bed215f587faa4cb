"""Decides when the client leaves a member that owes it a response and has been silent for a short time.

A machine that loses power closes no connections, so its clients only notice silence. A slow link, a long upload and a
pause of the client look the same. The client therefore asks the other endpoints, and moves only if the cluster has gone
on without that member. Every request of this client is safe to send again.

A silent follower causes no election, and the cluster needs over a second to report it. The client therefore also asks
the silent member for its status. It moves if that member ignores the inquiry while another one answers a later one.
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
MIN_HEAD_START = 0.1
"""How much earlier the silent member must have been asked than a member that has answered."""
ROUND_TRIPS_OF_HEAD_START = 3
"""On a slow link or in a busy client, the head start grows with the time that the answer took."""


def has_cluster_left(member_id: int, status: Json) -> bool:
    """Every working member soon reports a new term, so a member with an older term has missed an election."""
    silent = next((member for member in status.get("members", []) if member.get("id") == member_id), None)
    if silent is None or not status.get("backend", {}).get("healthy"):
        return False
    has_other_leader = status.get("leader") not in (None, member_id)
    has_missed_election = has_other_leader and silent.get("term") is not None and silent["term"] < status["term"]
    return bool(has_missed_election or silent.get("role") == "unreachable")


def is_frozen_follower(member_id: int, status: Json, head_start: float, round_trip: float) -> bool:
    """No other member could serve the request while the silent one is still their leader."""
    works_without_it = status.get("backend", {}).get("healthy") and status.get("leader") != member_id
    return bool(works_without_it) and head_start >= max(MIN_HEAD_START, ROUND_TRIPS_OF_HEAD_START * round_trip)


class SilenceDetector:
    """Shares the inquiries among all waiting attempts, so that each endpoint has at most one in progress."""

    def __init__(self, runtime: Runtime, read_status: Callable[[str, dict[str, str]], Awaitable[Json]]) -> None:
        self._runtime = runtime
        self._read_status = read_status
        self._lock = threading.RLock()
        self._ask_at: dict[str, float] = {}
        self._statuses: dict[str, tuple[float, float, Json]] = {}
        """The start of the latest successful inquiry at each endpoint, its duration and its result."""
        self._unanswered_since: dict[str, float] = {}
        """The start of the inquiry that is in progress at each endpoint."""

    def check(self, member_id: int, address: str, due_at: float, others: set[str], headers: dict[str, str]) -> float:
        """Returns the seconds until the next check of an attempt, or raises AttemptError if the client should move."""
        now = monotonic()
        silence = now - due_at
        if silence < MIN_SILENCE:
            return MIN_SILENCE - silence
        for other in others:
            asked_at, round_trip, status = self._statuses.get(other, (due_at, 0, {}))
            if asked_at <= due_at:
                continue  # An older status may describe an outage from which the member has recovered.
            head_start = asked_at - self._unanswered_since.get(address, asked_at)
            if has_cluster_left(member_id, status) or is_frozen_follower(member_id, status, head_start, round_trip):
                raise AttemptError("outcome-unknown", "The member is silent, and the cluster has gone on without it.")
        for endpoint in [address, *others]:
            with self._lock:
                if now >= self._ask_at.get(endpoint, 0):
                    # This limit expires in case an interrupt prevents the inquiry, which has three timed phases.
                    self._ask_at[endpoint] = now + 3 * INQUIRY_TIMEOUT
                    self._runtime.try_spawn(self._ask(endpoint, headers, silence))
        return CHECK_INTERVAL

    async def _ask(self, endpoint: str, headers: dict[str, str], silence: float) -> None:
        asked_at = self._unanswered_since[endpoint] = monotonic()
        try:
            status = await self._read_status(endpoint, headers)
            self._statuses[endpoint] = (asked_at, monotonic() - asked_at, status)
        except AttemptError:
            pass  # The attempt still ends at its stall timeout.
        finally:
            self._unanswered_since.pop(endpoint, None)
        # The interval grows, so that the clients of an overloaded cluster add little to its load.
        self._ask_at[endpoint] = asked_at + max(MIN_INQUIRY_INTERVAL, silence / 8)
