"""The values that the client returns, and their conversion from the JSON of the HTTP API."""

import base64
import datetime
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

Json = dict[str, Any]


@dataclass(frozen=True)
class DocumentNumber:
    """A number from a sequence with a format."""

    number: str
    """The text for the document, such as INV-2026-00017."""
    id: int
    """The counter within the period and series, such as 17."""
    date: datetime.date
    """The date for the document. In a chronological sequence, it can be later than the requested date."""

    def __str__(self) -> str:
        return self.number


@dataclass(frozen=True)
class RegisterEntry:
    """An issued document number. Its `date` and `issued_at` are None if they were lost in a restore."""

    number: str
    id: int
    period: str | None
    series: str | None
    date: datetime.date | None
    issued_at: datetime.datetime | None
    idempotency_key: str | None
    void_reason: str | None
    """It is None unless the number is void."""


@dataclass(frozen=True)
class LockFence:
    """Makes a write fail with "stale-fencing-token" unless the token still holds the lock."""

    lock_name: str
    token: int
    """The fencing token. It is greater than the tokens of all earlier holders."""


@dataclass(frozen=True)
class TopicCursor:
    """Where a read continues. The topic's ID reveals whether the topic was recreated or restored in the meantime."""

    offset: int
    topic_id: int


@dataclass(frozen=True)
class TopicMessage:
    """A message of a topic. Offsets start at 1, and have no gaps."""

    offset: int
    data: bytes
    content_type: str
    headers: Mapping[str, str]
    published_at: datetime.datetime
    next_cursor: TopicCursor
    """The cursor of the following message."""

    @property
    def text(self) -> str:
        """The data, decoded as UTF-8."""
        return self.data.decode()


def to_document_numbers(response: Json) -> list[DocumentNumber]:
    date = datetime.date.fromisoformat(response["date"])
    return [DocumentNumber(number, id, date) for id, number in enumerate(response["numbers"], response["first"])]


def to_register_entry(entry: Json) -> RegisterEntry:
    return RegisterEntry(
        number=entry["number"],
        id=entry["id"],
        period=entry.get("period"),
        series=entry.get("series"),
        date=datetime.date.fromisoformat(entry["date"]) if "date" in entry else None,
        issued_at=datetime.datetime.fromisoformat(entry["issuedAt"]) if "issuedAt" in entry else None,
        idempotency_key=entry.get("idempotencyKey"),
        void_reason=entry.get("voidReason"),
    )


def to_message(message: Json) -> TopicMessage:
    return TopicMessage(
        offset=message["offset"],
        data=base64.b64decode(message["dataBase64"]) if "dataBase64" in message else message["data"].encode(),
        content_type=message.get("contentType", ""),
        headers=message.get("headers", {}),
        published_at=datetime.datetime.fromisoformat(message["publishedAt"]),
        next_cursor=TopicCursor(message["offset"] + 1, message["topicId"]),
    )
