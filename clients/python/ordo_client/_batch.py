"""One write as the cluster sees it, which serves one or more callers. It is a pure state machine."""

import copy

from . import _batch_codec as codec
from ._attempts import Attempts, Retry, outcome_unknown
from ._errors import OrdoError, OrdoRejectedError
from ._http import AttemptError, Request
from ._models import Json
from ._signals import Signal

SEPARABLE_REJECTIONS = frozenset(["exhausted", "invalid", "quota-exceeded"])
"""These can be due to one of the callers, or to their number. The others apply to each caller alike."""


class Caller:
    def __init__(self, request: Request, started_at: float, signal: Signal) -> None:
        self.request = request
        self.started_at = started_at
        self.signal = signal
        """The driver notifies it once the caller's wait has ended."""
        self.is_waiting = True
        self.outcome: Json | OrdoError | None = None
        """If it is still None after the wait, the caller must send its request alone."""
        self.is_in_doubt = False
        """Whether the request that it must send alone may have taken effect already. It then has a key."""

    def end(self, outcome: Json | OrdoError | None) -> None:
        if self.is_waiting:
            self.outcome = outcome
            self.is_waiting = False


class BatchAbandonedError(Exception):
    """No caller waits for the batch anymore."""


class Batch:
    """While an attempt may have taken effect, every retry has the same content, even if some callers have left."""

    def __init__(self, kind: codec.Kind, retry: Retry) -> None:
        self.kind = kind
        self.attempts = Attempts(retry)
        self.callers: list[Caller] = []
        """The callers in the order of their shares. One that has left keeps its place until `seal` removes it."""
        self.timeout_starts_at: float | None = None
        """No caller's timeout starts before this time. It is None while the batch waits for its turn."""
        self._size = 0

    def try_add(self, caller: Caller) -> bool:
        size = self._size + codec.measure(caller.request)
        if not codec.fits(self.kind, len(self.callers) + 1, size):
            return False
        self._size = size
        self.callers.append(caller)
        return True

    def check_awaited(self) -> None:
        if not any(caller.is_waiting for caller in self.callers):
            raise BatchAbandonedError

    def seal(self) -> Request:
        """Returns the request of the next attempt, which counts as sent from now on."""
        callers = self.callers
        if not self.attempts.may_have_taken_effect:
            callers = [caller for caller in callers if caller.is_waiting]
        if not callers:
            raise BatchAbandonedError
        self.callers = callers
        self.attempts.begin()
        return codec.merge(self.kind, [caller.request for caller in callers])

    def time_out(self, caller: Caller, recent_failures: dict[str, AttemptError] | None = None) -> None:
        if caller.is_waiting:
            caller.end(self.attempts.to_timeout_error(recent_failures))

    def complete(self, response: Json) -> None:
        shares = codec.split(self.kind, [caller.request for caller in self.callers], response)
        if shares is None:
            self.fail(outcome_unknown("The member's response does not match the request."))
            return
        for caller, share in zip(self.callers, shares, strict=True):
            caller.end(self.attempts.to_error_of_part(share) if isinstance(share, AttemptError) else share)

    def fail(self, error: OrdoError) -> None:
        if self.attempts.retry is Retry.BY_KEY and self.attempts.has_missed_route and len(self.callers) > 1:
            # The cluster recognizes a key in any request, so these calls can be regrouped even after an effect.
            for caller in self.callers:
                caller.is_in_doubt = self.attempts.may_have_taken_effect
                caller.end(None)
            return
        if isinstance(error, OrdoRejectedError) and error.code in SEPARABLE_REJECTIONS and len(self.callers) > 1:
            self.dissolve()
            return
        for caller in self.callers:
            caller.end(copy.copy(error))  # Raising an error changes its traceback.

    def dissolve(self) -> None:
        """Lets each waiting caller send its request alone, unless an attempt may have taken effect."""
        for caller in self.callers:
            if caller.is_waiting:
                is_in_doubt = self.attempts.may_have_taken_effect
                caller.end(outcome_unknown("The client could not finish its batch.") if is_in_doubt else None)
