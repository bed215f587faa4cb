"""The values that the client returns, and their conversion from the JSON of the HTTP API."""

import base64
import datetime
from collections.abc import Mapping
from dataclasses import dataclass, field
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
    replayed: bool = field(default=False, compare=False)
    """Whether an earlier request with the same idempotency key had received this number. Equality ignores it."""

    def __str__(self) -> str:
        return self.number


@dataclass(frozen=True)
class SequenceInfo:
    """The settings and the state of a sequence."""

    name: str
    start: int
    step: int
    last_id: int
    """The last ID that was issued, or start - step before the first."""
    key_retention: float | None
    """The seconds for which idempotency keys are kept. It is None if the sequence was deleted during its creation."""
    format: str | None
    """The newest format, if the sequence issues document numbers."""
    last_number: str | None
    """The last document number of the newest period that has one."""
    suspended: bool
    """Whether the sequence issues no numbers until it is resumed after a restore."""
    already_existed: bool | None
    """Whether create_sequence has found the sequence instead of creating it. It is None after get_sequence."""
    last_used_at: datetime.datetime | None = field(default=None, compare=False)
    """The start of the hour of the last use, or None while a member runs version 1.0.0-rc.1. Equality ignores it."""


@dataclass(frozen=True)
class RegisterEntry:
    """One document number, or a range of skipped numbers."""

    number: str
    id: int
    period: str | None
    series: str | None
    date: datetime.date | None
    """It is None if the number was skipped or restored."""
    kind: str
    """One of "issued", "void", "skipped" and "restored"."""
    last_number: str | None
    """The end of a range. It is None if the entry has only one number."""
    last_id: int | None
    created_at: datetime.datetime
    """When the number was issued, skipped or accounted for after a restore."""
    created_by: str | None
    created_by_subject: str | None
    """The subject of the JSON Web Token with which the number was skipped or accounted for."""
    reason: str | None
    """Why the number was skipped or accounted for."""
    reference: str | None
    idempotency_key: str | None
    voided_at: datetime.datetime | None
    voided_by: str | None
    voided_by_subject: str | None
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
    replayed = response.get("replayed", False)
    numbers = enumerate(response["numbers"], response["first"])
    return [DocumentNumber(number, id, date, replayed) for id, number in numbers]


def to_sequence_info(sequence: Json) -> SequenceInfo:
    return SequenceInfo(
        name=sequence["name"],
        start=sequence["start"],
        step=sequence["step"],
        last_id=sequence["lastId"],
        key_retention=float(sequence["keyRetention"].removesuffix("s")) if "keyRetention" in sequence else None,
        format=sequence.get("format"),
        last_number=sequence.get("lastNumber"),
        suspended=sequence["suspended"],
        already_existed=sequence.get("alreadyExisted"),
        last_used_at=datetime.datetime.fromisoformat(sequence["lastUsedAt"]) if "lastUsedAt" in sequence else None,
    )


def to_register_entry(entry: Json) -> RegisterEntry:
    return RegisterEntry(
        number=entry["number"],
        id=entry["id"],
        period=entry.get("period"),
        series=entry.get("series"),
        date=datetime.date.fromisoformat(entry["date"]) if "date" in entry else None,
        kind=entry["kind"],
        last_number=entry.get("lastNumber"),
        last_id=entry.get("lastId"),
        created_at=datetime.datetime.fromisoformat(entry["createdAt"]),
        created_by=entry.get("createdBy"),
        created_by_subject=entry.get("createdBySubject"),
        reason=entry.get("reason"),
        reference=entry.get("reference"),
        idempotency_key=entry.get("idempotencyKey"),
        voided_at=datetime.datetime.fromisoformat(entry["voidedAt"]) if "voidedAt" in entry else None,
        voided_by=entry.get("voidedBy"),
        voided_by_subject=entry.get("voidedBySubject"),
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
