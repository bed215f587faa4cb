"""Gap-free numbers, ordered topics and locks from an Ordo cluster. Start with OrdoClient or AsyncOrdoClient."""

from ._async_client import AsyncOrdoClient
from ._client import OrdoClient
from ._errors import OrdoError, OrdoOutcomeUnknownError, OrdoRejectedError, OrdoUnavailableError
from ._locks import AsyncHeldLock, HeldLock
from ._models import DocumentNumber, LockFence, RegisterEntry, SequenceInfo, TopicCursor, TopicMessage

__all__ = [
    "AsyncHeldLock",
    "AsyncOrdoClient",
    "DocumentNumber",
    "HeldLock",
    "LockFence",
    "OrdoClient",
    "OrdoError",
    "OrdoOutcomeUnknownError",
    "OrdoRejectedError",
    "OrdoUnavailableError",
    "RegisterEntry",
    "SequenceInfo",
    "TopicCursor",
    "TopicMessage",
]
