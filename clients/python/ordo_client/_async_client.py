"""The asyncio client. The synchronous client runs the same methods, so they use only the members of BaseClient."""

import base64
import datetime
from collections.abc import AsyncGenerator, Callable, Mapping
from contextlib import AbstractAsyncContextManager
from typing import Literal, Self

from . import _arguments as check
from . import _handlers, _readers
from ._attempts import Retry
from ._base_client import BaseClient
from ._errors import OrdoRejectedError
from ._http import Request, format_duration
from ._invoker import Invoker
from ._locks import AsyncHeldLock, AsyncLockScope, BaseHeldLock, LockAcquirer
from ._merger import Merger
from ._models import (
    DocumentNumber,
    Json,
    LockFence,
    RegisterEntry,
    SequenceInfo,
    TopicCursor,
    TopicMessage,
    to_document_numbers,
    to_sequence_info,
)
from ._runtime import AsyncioRuntime


class AsyncOrdoClient(BaseClient):
    """A client for asyncio. Share one among all tasks of an event loop.

    A call fails over to other members, and takes effect at most once. It raises a subclass of OrdoError if it fails,
    and TypeError or ValueError for an invalid argument. A write that you cancel may still take effect.
    """

    _runtime_type = AsyncioRuntime

    async def create_sequence(
        self: BaseClient,
        sequence: str,
        *,
        start: int = 1,
        step: int = 1,
        key_retention: float | None = None,
        format: str | None = None,
        period: Literal["never", "year", "quarter", "month", "week", "day"] | None = None,
        year_start: str | None = None,
        chronological: bool = False,
        period_start_ids: Mapping[str, int] | None = None,
        max_length: int | None = None,
        fence: LockFence | None = None,
    ) -> SequenceInfo:
        """Creates a sequence. It also succeeds if the sequence exists with the same settings.

        Args:
            start: The first ID, from 0 to 2**63 - 1. With a format, it is the first ID of each period.
            step: The distance between IDs, from 1 to 1,000,000,000. With a format, it must be 1.
            key_retention: The seconds for which idempotency keys are kept, from 1 to 2,592,000. The default is 7 days.
            format: Makes the sequence issue document numbers, such as "INV-{yyyy}-{id:00000}". The following settings
                need a format.
            period: When the numbering restarts. By default, it never does.
            year_start: The month and day on which a year starts, such as "07-01".
            chronological: Whether no number may be dated earlier than the one before it.
            period_start_ids: The first IDs of individual periods, such as {"2026": 418}.
            max_length: The maximum length of a number in UTF-16 code units, from 1 to 200.

        Raises:
            OrdoRejectedError: For example with "configuration-mismatch" if the sequence has other settings, or with
                "sequence-deleted" if it could repeat the numbers of a deleted sequence.
        """
        path = f"sequences/{check.name('sequence', sequence)}"
        body: Json = {
            "start": check.integer("start", start, 0, check.MAX_INT64),
            "step": check.integer("step", step, 1, 1_000_000_000),
            "format": check.number_format.optional("format", format),
            "period": check.period_length.optional("period", period),
            "yearStart": check.year_start.optional("year_start", year_start),
            "chronological": check.boolean("chronological", chronological),
        }
        if key_retention is not None:
            body["keyRetention"] = format_duration(check.seconds("key_retention", key_retention, 1, 2_592_000))
        if period_start_ids is not None:
            body["periodStartIds"] = check.period_start_ids("period_start_ids", period_start_ids)
        if max_length is not None:
            body["maxLength"] = check.integer("max_length", max_length, 1, 200)
        request = Request("PUT", path, body=body, fence=check.fence("fence", fence))
        return to_sequence_info(await self._current.invoker.call(request, Retry.IN_SESSION))

    async def get_sequence(self: BaseClient, sequence: str) -> SequenceInfo | None:
        """Returns the settings and the state of a sequence, or None if it does not exist."""
        request = Request("GET", f"sequences/{check.name('sequence', sequence)}")
        response = await _call_if_sequence_exists(self._current.invoker, request, Retry.HARMLESS)
        return None if response is None else to_sequence_info(response)

    async def delete_sequence(
        self: BaseClient, sequence: str, *, purge: bool = False, fence: LockFence | None = None
    ) -> bool:
        """Deletes a sequence and its idempotency keys. Returns False if it does not exist.

        Args:
            purge: Whether the cluster also forgets the name. The sequence can then start over and repeat its numbers.

        Raises:
            OrdoRejectedError: For example with "not-empty" if its register has entries.
        """
        path = f"sequences/{check.name('sequence', sequence)}"
        query = {"purge": "true" if check.boolean("purge", purge) else None}
        request = Request("DELETE", path, query, fence=check.fence("fence", fence))
        return await _call_if_sequence_exists(self._current.invoker, request, Retry.IN_SESSION) is not None

    async def next_id(
        self: BaseClient,
        sequence: str,
        *,
        must_exist: bool = False,
        idempotency_key: str | None = None,
        fence: LockFence | None = None,
    ) -> int:
        """Returns the next ID. By default, the cluster creates a missing sequence, which starts at 1.

        Args:
            sequence: The name of the sequence, which has 1 to 200 letters, digits, ".", "_", ":" or "-".
            must_exist: Whether a missing sequence is rejected with "sequence-not-found" instead of being created.
            idempotency_key: 1 to 200 visible ASCII characters. The same call with the same key gets the same result,
                even in another process. A key lasts 7 days by default. That of a document number does not expire.
            fence: The `fence` of a lock that must still be held when the cluster applies the write.
        """
        body = {"mustExist": check.boolean("must_exist", must_exist)}
        response = await _request_next(self._current.merger, sequence, body, idempotency_key, fence)
        return int(response["first"])

    async def next_range(
        self: BaseClient,
        sequence: str,
        count: int,
        *,
        must_exist: bool = False,
        idempotency_key: str | None = None,
        fence: LockFence | None = None,
    ) -> range:
        """Like next_id, but returns 1 to 100,000 consecutive IDs."""
        body = {
            "count": check.integer("count", count, 1, 100_000),
            "mustExist": check.boolean("must_exist", must_exist),
        }
        response = await _request_next(self._current.merger, sequence, body, idempotency_key, fence)
        return range(response["first"], response["last"] + 1, response.get("step", 1))

    async def next_number(
        self: BaseClient,
        sequence: str,
        date: datetime.date,
        *,
        series: str | None = None,
        reference: str | None = None,
        idempotency_key: str | None = None,
        fence: LockFence | None = None,
    ) -> DocumentNumber:
        """Returns the next document number of a sequence that has a format. See next_id for the other arguments.

        Args:
            date: The date of the document in the time zone of the business, from 2001 to 2099. It selects the period.
            series: Selects the counter if the format contains {series}.
            reference: Names the document in the register, such as the ID of an order. It has up to 100 characters.

        Raises:
            OrdoRejectedError: For example with "sequence-not-found", "period-closed" or "number-voided". If the key
                was used with another date, the code is "key-reused", and the error has the stored `number` and `date`.
        """
        numbers = await AsyncOrdoClient.next_numbers(
            self, sequence, date, 1, series=series, reference=reference, idempotency_key=idempotency_key, fence=fence
        )
        return numbers[0]

    async def next_numbers(
        self: BaseClient,
        sequence: str,
        date: datetime.date,
        count: int,
        *,
        series: str | None = None,
        reference: str | None = None,
        idempotency_key: str | None = None,
        fence: LockFence | None = None,
    ) -> list[DocumentNumber]:
        """Like next_number, but returns 1 to 1,000 consecutive document numbers. It issues all of them or none."""
        body = {
            "date": check.date("date", date).isoformat(),
            "count": check.integer("count", count, 1, 1000),
            "series": check.series.optional("series", series),
            "reference": check.reference.optional("reference", reference),
        }
        return to_document_numbers(await _request_next(self._current.merger, sequence, body, idempotency_key, fence))

    async def void_number(
        self: BaseClient, sequence: str, number: str, reason: str, *, fence: LockFence | None = None
    ) -> None:
        """Records in the register that a number never became a document. The reason has up to 500 characters.

        Raises:
            OrdoRejectedError: For example with "not-found", or with "number-voided" if it is void already.
        """
        path = f"sequences/{check.name('sequence', sequence)}/void"
        body = {"number": check.number("number", number), "reason": check.reason("reason", reason)}
        request = Request("POST", path, body=body, fence=check.fence("fence", fence))
        await self._current.invoker.call(request, Retry.IN_SESSION)

    def list_entries(
        self: BaseClient,
        sequence: str,
        *,
        period: str | None = None,
        series: str | None = None,
        reference: str | None = None,
        idempotency_key: str | None = None,
    ) -> AsyncGenerator[RegisterEntry, None]:
        """Yields the entries of a register that match all given filters. A period has a name such as "2026".

        It reads 1,000 entries at a time, so a later entry can reflect a later state.
        """
        filters = {
            "period": check.period.optional("period", period),
            "series": check.series.optional("series", series),
            "reference": check.reference.optional("reference", reference),
            "idempotencyKey": check.key.optional("idempotency_key", idempotency_key),
        }
        return _readers.list_entries(self._current.invoker, check.name("sequence", sequence), filters)

    async def publish(
        self: BaseClient,
        topic: str,
        data: bytes | str,
        *,
        content_type: str = "",
        headers: Mapping[str, str] | None = None,
        must_exist: bool = False,
        idempotency_key: str | None = None,
        fence: LockFence | None = None,
    ) -> int:
        """Appends a message, and returns its offset. See next_id for the other arguments.

        Args:
            data: Up to 1,000,000 bytes. A str is encoded as UTF-8.
            content_type: The media type, such as "application/json".
            headers: Up to 8,192 bytes of metadata. Their names follow the rules for the names of sequences.
            must_exist: Whether a missing topic is rejected with "topic-not-found" instead of being created.
        """
        message = {
            "dataBase64": base64.b64encode(check.data("data", data)).decode(),
            "contentType": check.content_type("content_type", content_type),
            "headers": check.headers("headers", headers),
        }
        body = {"messages": [message], "mustExist": check.boolean("must_exist", must_exist)}
        request = Request("POST", f"topics/{check.name('topic', topic)}/publish", body=body)
        response = await _write(self._current.merger, request, idempotency_key, fence)
        return int(response["first"])

    def watch(
        self: BaseClient, topic: str, *, start: TopicCursor | None = None, must_exist: bool = False
    ) -> AsyncGenerator[TopicMessage, None]:
        """Yields each message once and in order, from `start` or from the oldest message, and then waits for more.

        It waits for the topic to be created, unless `must_exist` is True. Once it has begun, it waits through outages.

        Raises:
            OrdoRejectedError: With "offset-out-of-range" if unread messages were trimmed, or the cursor is from a
                topic that was recreated or restored.
        """
        topic, start = check.name("topic", topic), check.cursor("start", start)
        return _readers.watch(self._current.invoker, topic, start, check.boolean("must_exist", must_exist))

    async def consume(
        self: BaseClient,
        topic: str,
        consumer: str,
        handler: Callable[[TopicMessage], object],
        *,
        lock: BaseHeldLock | None = None,
        must_exist: bool = False,
    ) -> None:
        """Passes each message to a handler, and acknowledges it once the handler has returned.

        The cluster stores the position under the name `consumer`. Finished messages are acknowledged together within
        about a second, and when the call ends, so a crash can repeat the last ones. The call waits for the topic and
        through outages like watch, and ends only with an exception.

        It waits for the lock "TOPIC:consumer:NAME", so only one process handles messages. After a crash, the next one
        continues within about 10 seconds. If the lock is lost, the call waits for it again after the current message.

        Args:
            handler: Gets one message at a time, in order. AsyncOrdoClient awaits its result, and OrdoClient calls it in
                the caller's thread. If it raises, so does this call, and the next call starts with that message.
            lock: A held lock to use instead. Once it is lost, the call raises OrdoRejectedError with
                "stale-fencing-token".

        Raises:
            RuntimeError: If this client holds the consumer's lock, but you have not passed it.
            TypeError: If the handler returns unfinished work, such as a future or a generator.
        """
        if lock is not None and not isinstance(lock, BaseHeldLock):
            check.fail(TypeError, "lock", lock, "a held lock")
        topic, consumer = check.name("topic", topic), check.name("consumer", consumer)
        check.boolean("must_exist", must_exist)
        handle = _handlers.adapt(handler, can_await=self._runtime_type is AsyncioRuntime)
        await _readers.ConsumerReader(self._current.leases, topic, consumer, lock).run(handle, must_exist)

    def lock(
        self, name: str, *, ttl: float = 10, wait: float | None = None
    ) -> AbstractAsyncContextManager[AsyncHeldLock]:
        """Like OrdoClient.lock, but for `async with`. A task renews the lock, so a blocked event loop can lose it."""

        async def hold() -> AsyncGenerator[AsyncHeldLock, None]:
            acquirer = LockAcquirer(self._current.leases, name, ttl, wait)
            try:
                yield AsyncHeldLock(*await acquirer.acquire())
            finally:
                await acquirer.release()

        return AsyncLockScope(hold())

    async def aclose(self) -> None:
        """Ends the client session, and closes the connections. Locks that are still held are lost."""
        await self._close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.aclose()


async def _call_if_sequence_exists(invoker: Invoker, request: Request, retry: Retry) -> Json | None:
    try:
        return await invoker.call(request, retry)
    except OrdoRejectedError as error:
        if error.code != "sequence-not-found":
            raise
        return None


async def _request_next(merger: Merger, sequence: str, body: Json, key: str | None, fence: LockFence | None) -> Json:
    request = Request("POST", f"sequences/{check.name('sequence', sequence)}/next", body=body)
    return await _write(merger, request, key, fence)


async def _write(merger: Merger, request: Request, key: str | None, fence: LockFence | None) -> Json:
    request.body["idempotencyKey"] = check.key.optional("idempotency_key", key)
    request.fence = check.fence("fence", fence)
    return await merger.call(request, Retry.IN_SESSION if key is None else Retry.BY_KEY)
