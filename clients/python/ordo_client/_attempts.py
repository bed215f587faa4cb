"""Decides whether a request is retried, and which kind of failure its caller gets."""

import enum

from ._errors import OrdoError, OrdoOutcomeUnknownError, OrdoRejectedError, OrdoUnavailableError
from ._http import AttemptError
from ._session import STORED_REJECTIONS


class Retry(enum.Enum):
    """Why a request is safe to send again."""

    HARMLESS = enum.auto()
    """The caller does not need to know whether an attempt took effect. Reads and lease requests are examples."""
    BY_KEY = enum.auto()
    IN_SESSION = enum.auto()


class SessionEndedError(Exception):
    """The session has ended, or a copy of this process uses it. No attempt of the request was executed in it."""


class Attempts:
    """The attempts of one request, and what they prove about its outcome."""

    def __init__(self, retry: Retry, is_in_doubt: bool = False) -> None:
        self.retry = retry
        self._is_awaiting_response = False
        self._is_in_doubt = is_in_doubt
        self._latest: dict[str, AttemptError] = {}

    @property
    def may_have_taken_effect(self) -> bool:
        # Another thread can be in `record`, which notes the doubt before it ends the wait.
        return self._is_awaiting_response or self._is_in_doubt

    @property
    def has_missed_route(self) -> bool:
        return any(failure.is_missing_route for failure in self._latest.values())

    def begin(self) -> None:
        """Notes that an attempt is being sent. Only a batch needs this, whose callers can leave at any time."""
        self._is_awaiting_response = True

    def record_rejected_token(self) -> None:
        self._is_awaiting_response = False

    def record(self, address: str, failure: AttemptError, was_sent: bool, addresses: list[str]) -> Exception | None:
        """Returns the error that ends the request, or None if another attempt may succeed."""
        self._latest[address] = failure
        error = self._classify(failure, was_sent, addresses)
        self._is_awaiting_response = False
        return error

    def to_error_of_part(self, failure: AttemptError) -> OrdoError:
        """Classifies the error of one request in a group. A session stores it, so it then applies to all attempts."""
        if failure.kind != "rejected":
            return outcome_unknown(str(failure))
        if self._is_in_doubt and self.retry is not Retry.IN_SESSION:
            return outcome_unknown(f"Its retry was rejected. {failure}")
        return _rejected(failure)

    def _classify(self, failure: AttemptError, was_sent: bool, addresses: list[str]) -> Exception | None:
        if failure.code == "request-number-reused":
            self._is_in_doubt = False  # A copy of this process used the number first, so no attempt can be executed.
            return SessionEndedError()
        if failure.code in ("session-not-found", "response-discarded"):
            return outcome_unknown(str(failure)) if self._is_in_doubt else SessionEndedError()
        if failure.kind != "rejected":
            if was_sent and failure.kind != "unavailable" and self.retry is not Retry.HARMLESS:
                self._is_in_doubt = True
            return None
        if failure.is_missing_route and self._is_in_doubt and self.retry is Retry.IN_SESSION:
            return None  # Only a newer member can report the outcome. With keys, single requests can too.
        if failure.code == "response-quota-exceeded":
            return None
        if failure.code == "cluster-mismatch" and not all(map(self._is_in_other_cluster, addresses)):
            return None

        if was_sent and self.retry is Retry.IN_SESSION and failure.code in STORED_REJECTIONS:
            self._is_in_doubt = False  # The rejection applies to all attempts.
        return outcome_unknown(f"Its retry was rejected. {failure}") if self._is_in_doubt else _rejected(failure)

    def to_timeout_error(self, recent_failures: dict[str, AttemptError] | None = None) -> OrdoError:
        """The recent failures of other requests explain the timeout of a request that had to wait for them."""
        latest = (self._latest or recent_failures or {}).copy()
        reasons = [f"{address}: {failure}" for address, failure in latest.items()]
        detail = " ".join(["No member returned a result in time.", *reasons])
        if self.may_have_taken_effect:
            return outcome_unknown(detail)
        # After a restore, some of the old addresses may be gone for good.
        codes = {failure.code for failure in latest.values() if failure.is_from_member}
        if codes == {"cluster-mismatch"}:
            return OrdoRejectedError(detail, "cluster-mismatch")
        return OrdoUnavailableError(detail)

    def _is_in_other_cluster(self, address: str) -> bool:
        return address in self._latest and self._latest[address].code == "cluster-mismatch"


def _rejected(failure: AttemptError) -> OrdoRejectedError:
    return OrdoRejectedError(str(failure), failure.code, failure.problem.get("number"), failure.problem.get("date"))


def outcome_unknown(detail: str) -> OrdoOutcomeUnknownError:
    return OrdoOutcomeUnknownError(f"The request may have taken effect. {detail}")
