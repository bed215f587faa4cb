"""The three kinds of failure."""

import datetime


class OrdoError(Exception):
    """A failed call. The subclass says whether it took effect, and `code` identifies the cause."""

    code: str


class OrdoRejectedError(OrdoError):
    """The request had no effect, and fails again until the cause is fixed. An example of `code` is "period-closed"."""

    number: str | None
    """With "key-reused", the first document number of the idempotency key. It is None if a number of it is void."""
    date: datetime.date | None
    """The date of that number. For the same document, repeat the request with this date."""

    def __init__(
        self, message: str, code: str = "rejected", number: str | None = None, date: str | None = None
    ) -> None:
        # Frameworks such as Celery rebuild an error from its class and its `args`, which they store as JSON.
        super().__init__(message, code, *([] if number is None else [number, date]))
        self.code = code
        self.number = number
        self.date = None if date is None else datetime.date.fromisoformat(date)

    def __str__(self) -> str:
        return f"{self.args[0]} ({self.code})"


class OrdoUnavailableError(OrdoError):
    """The request had no effect. It is safe to retry."""

    code = "unavailable"


class OrdoOutcomeUnknownError(OrdoError):
    """The request may have taken effect, or may still. Only a retry with the same idempotency key is safe."""

    code = "outcome-unknown"
