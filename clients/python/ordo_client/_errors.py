"""The three kinds of failure."""


class OrdoError(Exception):
    """A failed call. The subclass says whether it took effect, and `code` identifies the cause."""

    code: str


class OrdoRejectedError(OrdoError):
    """The request had no effect, and fails again until the cause is fixed. An example of `code` is "period-closed"."""

    def __init__(self, message: str, code: str = "rejected") -> None:
        # Frameworks such as Celery rebuild an error from its class and its `args`.
        super().__init__(message, code)
        self.code = code

    def __str__(self) -> str:
        return f"{self.args[0]} ({self.code})"


class OrdoUnavailableError(OrdoError):
    """The request had no effect. It is safe to retry."""

    code = "unavailable"


class OrdoOutcomeUnknownError(OrdoError):
    """The request may have taken effect, or may still. Only a retry with the same idempotency key is safe."""

    code = "outcome-unknown"
