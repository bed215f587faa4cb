"""Reads registers and topics page by page."""

import contextlib
import math
from collections.abc import AsyncGenerator, Awaitable, Callable
from time import monotonic

from ._attempts import Retry
from ._consumer_lock import ConsumerLock
from ._errors import OrdoRejectedError
from ._http import Request
from ._invoker import POLL_WAIT, Invoker, logger
from ._leases import Leases
from ._locks import BaseHeldLock
from ._models import Json, RegisterEntry, TopicCursor, TopicMessage, to_message, to_register_entry

PAGE_SIZE = 1000
MAX_BATCH_TIME = 1
"""The seconds after which finished messages are acknowledged, even while the handler is busy with a later one."""
BATCH_CHECK_INTERVAL = 0.25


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
    def __init__(self, leases: Leases, topic: str, consumer: str, lock: BaseHeldLock | None) -> None:
        self._invoker = leases.invoker
        self._path = f"topics/{topic}/consumers/{consumer}"
        self._lock = lock
        self._own_lock = ConsumerLock(leases, topic, consumer) if lock is None else None
        self._fence = None if lock is None else lock.fence
        self._finished_ack_id: str | None = None
        """Covers the messages whose handler has returned."""
        self._stored_ack_id: str | None = None
        self._batch_ends_at = math.inf
        self._has_ended = False

    async def run(self, handle: Callable[[TopicMessage], Awaitable[None]], must_exist: bool) -> None:
        creation = Request("PUT", self._path, fence=self._fence)
        await _call_when_topic_exists(self._invoker, creation, Retry.IN_SESSION, must_exist)
        fetch = Request("GET", f"{self._path}/messages", wait=POLL_WAIT, before_attempt=self._check_lock)
        try:
            self._invoker.runtime.spawn(self._acknowledge_during_slow_handlers())
            while True:
                if self._own_lock is not None:
                    await self._own_lock.ensure_held()
                await self._handle_batch(await self._invoker.poll(fetch), handle)
                await self._acknowledge(self._invoker.poll)
        finally:
            self._has_ended = True
            try:
                if not self._invoker.runtime.is_obsolete():
                    await self._acknowledge(self._invoker.clean_up)
            finally:
                if self._own_lock is not None:
                    await self._own_lock.release()

    async def _handle_batch(self, page: Json, handle: Callable[[TopicMessage], Awaitable[None]]) -> None:
        """A slow handler gets only a part of the page. The next fetch then also shows a move or a replay."""
        # During a replay of dead letters, even an empty page must be acknowledged.
        self._finished_ack_id = None if page["messages"] else page.get("ackId")
        self._batch_ends_at = monotonic() + MAX_BATCH_TIME
        for message in page["messages"]:
            self._invoker.check_usable()
            self._check_lock()
            if self._own_lock is not None and not self._own_lock.is_held:
                break
            await handle(to_message(message))
            self._finished_ack_id = message["ackId"]
            if monotonic() >= self._batch_ends_at:
                break
        self._batch_ends_at = math.inf

    async def _acknowledge_during_slow_handlers(self) -> None:
        """Runs beside the handler. That needs no lock, because a repeated or late acknowledgment changes nothing."""
        while not self._has_ended and not self._invoker.is_closed:
            if monotonic() >= self._batch_ends_at:
                # The reader repeats a failed acknowledgment at the end of the batch, and raises the error there.
                with contextlib.suppress(Exception):
                    await self._acknowledge(self._invoker.call)
            await self._invoker.runtime.sleep(BATCH_CHECK_INTERVAL)

    async def _acknowledge(self, send: Callable[[Request], Awaitable[object]]) -> None:
        ack_id = self._finished_ack_id
        if ack_id is None or ack_id == self._stored_ack_id:
            return
        path = f"{self._path}/acknowledge"
        try:
            await send(Request("POST", path, {"ackId": ack_id}, fence=self._fence, before_attempt=self._check_lock))
        except OrdoRejectedError as error:
            # After a move, the next page starts at the consumer's new position.
            if error.code != "consumer-moved":
                raise
        self._stored_ack_id = ack_id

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
