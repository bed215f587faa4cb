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
    """The failed attempts of one request, and what they prove about its outcome."""

    def __init__(self, retry: Retry) -> None:
        self._retry = retry
        self._may_have_taken_effect = False
        self._latest: dict[str, AttemptError] = {}

    def record(self, address: str, failure: AttemptError, was_sent: bool, addresses: list[str]) -> Exception | None:
        """Returns the error that ends the request, or None if another attempt may succeed."""
        self._latest[address] = failure
        if failure.code == "request-number-reused":
            return SessionEndedError()  # A copy of this process used the number first, so no attempt can be executed.
        if failure.code in ("session-not-found", "response-discarded"):
            return _outcome_unknown(str(failure)) if self._may_have_taken_effect else SessionEndedError()
        if failure.kind != "rejected":
            if was_sent and failure.kind != "unavailable" and self._retry is not Retry.HARMLESS:
                self._may_have_taken_effect = True
            return None
        if failure.code == "response-quota-exceeded":
            return None
        if failure.code == "cluster-mismatch" and not all(map(self._is_in_other_cluster, addresses)):
            return None

        applies_to_all_attempts = was_sent and self._retry is Retry.IN_SESSION and failure.code in STORED_REJECTIONS
        if self._may_have_taken_effect and not applies_to_all_attempts:
            return _outcome_unknown(f"Its retry was rejected. {failure}")
        return OrdoRejectedError(str(failure), failure.code, failure.problem.get("number"), failure.problem.get("date"))

    def to_timeout_error(self) -> OrdoError:
        reasons = [f"{address}: {failure}" for address, failure in self._latest.items()]
        detail = " ".join(["No member returned a result in time.", *reasons])
        if self._may_have_taken_effect:
            return _outcome_unknown(detail)
        # After a restore, some of the old addresses may be gone for good.
        codes = {failure.code for failure in self._latest.values() if failure.is_from_member}
        if codes == {"cluster-mismatch"}:
            return OrdoRejectedError(detail, "cluster-mismatch")
        return OrdoUnavailableError(detail)

    def _is_in_other_cluster(self, address: str) -> bool:
        return address in self._latest and self._latest[address].code == "cluster-mismatch"


def _outcome_unknown(detail: str) -> OrdoOutcomeUnknownError:
    return OrdoOutcomeUnknownError(f"The request may have taken effect. {detail}")
