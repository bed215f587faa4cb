"""Reads registers and topics page by page."""

from collections.abc import AsyncGenerator
from time import monotonic

from ._attempts import Retry
from ._errors import OrdoRejectedError
from ._http import Request
from ._invoker import POLL_WAIT, Invoker, logger
from ._locks import BaseHeldLock
from ._models import Json, RegisterEntry, TopicCursor, TopicMessage, to_message, to_register_entry

PAGE_SIZE = 1000
ACKNOWLEDGE_INTERVAL = 1


async def list_entries(invoker: Invoker, sequence: str, filters: Json) -> AsyncGenerator[RegisterEntry, None]:
    query = {**filters, "limit": PAGE_SIZE}
    while True:
        page = await invoker.call(Request("GET", f"sequences/{sequence}/register", query))
        for entry in page["entries"]:
            yield to_register_entry(entry)
        if "nextAfter" not in page:
            return
        query["after"] = page["nextAfter"]


async def watch(
    invoker: Invoker, topic: str, start: TopicCursor | None, must_exist: bool
) -> AsyncGenerator[TopicMessage, None]:
    path = f"topics/{topic}/messages"
    query = {} if start is None else {"offset": start.offset, "topicId": start.topic_id}
    page = await _call_when_topic_exists(invoker, Request("GET", path, query), Retry.HARMLESS, must_exist)
    while True:
        for message in page["messages"]:
            yield to_message(message)
        query = {"offset": page["nextOffset"], "topicId": page["topicId"]}
        page = await invoker.poll(Request("GET", path, query, wait=POLL_WAIT))


class ConsumerReader:
    def __init__(self, invoker: Invoker, topic: str, consumer: str, lock: BaseHeldLock | None) -> None:
        self._invoker = invoker
        self._path = f"topics/{topic}/consumers/{consumer}"
        self._lock = lock
        self._fence = None if lock is None else lock.fence
        self._processed_ack_id: str | None = None
        """Covers the messages that the caller has processed, until they are acknowledged."""

    async def read(self, must_exist: bool) -> AsyncGenerator[TopicMessage, None]:
        creation = Request("PUT", self._path, fence=self._fence)
        await _call_when_topic_exists(self._invoker, creation, Retry.IN_SESSION, must_exist)
        fetch = Request("GET", f"{self._path}/messages", wait=POLL_WAIT, before_attempt=self._check_lock)
        try:
            while True:
                page = await self._invoker.poll(fetch)
                acknowledge_at = monotonic() + ACKNOWLEDGE_INTERVAL
                # During a replay of dead letters, even an empty page must be acknowledged.
                self._processed_ack_id = None if page["messages"] else page.get("ackId")
                for message in page["messages"]:
                    self._invoker.check_usable()
                    self._check_lock()
                    yield to_message(message)
                    self._processed_ack_id = message["ackId"]
                    if monotonic() >= acknowledge_at:
                        break
                await self._acknowledge()
        finally:
            if self._processed_ack_id is not None and not self._invoker.runtime.is_obsolete():
                await self._invoker.clean_up(self._create_acknowledgment())

    async def _acknowledge(self) -> None:
        try:
            if self._processed_ack_id is not None:
                await self._invoker.poll(self._create_acknowledgment())
        except OrdoRejectedError as error:
            # After a move, the next page starts at the consumer's new position.
            if error.code != "consumer-moved":
                raise
        self._processed_ack_id = None

    def _create_acknowledgment(self) -> Request:
        return Request(
            "POST",
            f"{self._path}/acknowledge",
            {"ackId": self._processed_ack_id},
            fence=self._fence,
            before_attempt=self._check_lock,
        )

    def _check_lock(self) -> None:
        if self._lock is not None and not self._lock.is_held:
            message = f"The lock '{self._lock.fence.lock_name}' is no longer held. Acquire it again."
            raise OrdoRejectedError(message, "stale-fencing-token")


async def _call_when_topic_exists(invoker: Invoker, request: Request, retry: Retry, must_exist: bool) -> Json:
    """A reader can start before the first publisher, which creates the topic."""
    while True:
        try:
            return await invoker.call(request, retry)
        except OrdoRejectedError as error:
            if must_exist or error.code != "topic-not-found" or "topicId" in request.query:
                raise
            if "offset" not in request.query:
                logger.warning("Waiting for the topic. %s", error)
                # Starting at the oldest message would silently skip those that are trimmed before the next attempt.
                request.query["offset"] = 1
        await invoker.runtime.sleep(POLL_WAIT)
