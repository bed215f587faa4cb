"""Sends concurrent calls for one sequence or topic as batches.

A caller that finds no other call of its kind sends its request itself. Those who arrive in the meantime join a batch.
One background sender for each kind takes the batches as soon as it is free, so no call waits for a batch to fill.
Because no caller sends a batch, an interrupt or a cancellation affects only its own call.
"""

import sys
import threading
from time import monotonic

from . import _batch_codec as codec
from ._attempts import Retry
from ._batch import Batch, BatchAbandonedError, Caller
from ._batcher import Batcher
from ._errors import OrdoError
from ._http import Request
from ._invoker import Invoker, logger
from ._models import Json
from ._signals import Signal

ROUTE_RETRY_INTERVAL = 60
"""The seconds for which the client forms no groups after a member has lacked their route."""
MIN_GRACE_TIME = 0.05
"""The seconds that the sender has to read a response once the timeout of a caller has passed."""


class Sender:
    def __init__(self, batcher: Batcher, signal: Signal) -> None:
        self.batcher = batcher
        self.signal = signal
        self.has_started = False


class Merger:
    def __init__(self, invoker: Invoker) -> None:
        self._invoker = invoker
        self._runtime = invoker.runtime
        self._lock = threading.RLock()
        self._senders: dict[codec.Kind, Sender] = {}
        self._lone_calls: dict[codec.Kind, None] = {}
        """The kinds whose callers are sending a request themselves. If threads race, one more request is sent."""
        self._groups_resume_at = 0.0

    async def call(self, request: Request, retry: Retry) -> Json:
        """Sends a request for numbers or a message, and returns the response that it would get on its own."""
        # A token function must run in the context of each caller, because it can depend on that caller's user.
        kind = None if self._invoker.settings.has_token_function else codec.classify(request)
        lacks_route = kind is not None and kind.form == "group" and monotonic() < self._groups_resume_at
        if kind is None or lacks_route or sys.is_finalizing():
            return await self._invoker.call(request, retry)

        sender = self._senders.get(kind)
        if kind in self._lone_calls or (sender is not None and sender.batcher.has_open_batch):
            return await self._call_in_batch(kind, request, retry)
        try:
            self._lone_calls[kind] = None
            return await self._invoker.call(request, retry)
        finally:
            self._lone_calls.pop(kind, None)

    async def _call_in_batch(self, kind: codec.Kind, request: Request, retry: Retry) -> Json:
        self._invoker.check_open()
        self._runtime.check_caller()
        caller = Caller(request, monotonic(), self._runtime.create_signal())
        try:
            if batch := self._join(kind, retry, caller):
                await self._wait(batch, caller)
        except BaseException:
            caller.is_waiting = False
            self._forget_unstarted_sender(kind)
            raise
        if caller.outcome is None:
            return await self._invoker.call(request, retry, caller.started_at, caller.is_in_doubt)
        if isinstance(caller.outcome, OrdoError):
            self._forget_unstarted_sender(kind)
            raise caller.outcome
        return caller.outcome

    def _join(self, kind: codec.Kind, retry: Retry, caller: Caller) -> Batch | None:
        """Returns None if no sender can be started."""
        with self._lock:
            sender = self._senders.get(kind)
            if sender is None:
                sender = Sender(Batcher(kind, retry), self._runtime.create_signal())
                # Others find the sender only once it is sure to run, even if this caller is interrupted.
                if not self._runtime.try_spawn(self._run(sender)):
                    return None
                self._senders[kind] = sender
            batch = sender.batcher.add(caller)
        sender.signal.notify()
        return batch

    def _forget_unstarted_sender(self, kind: codec.Kind) -> None:
        """A task that is canceled before its first step runs no `finally` block. Later calls need a new sender."""
        with self._lock:
            if kind in self._senders and not self._senders[kind].has_started:
                del self._senders[kind]

    async def _wait(self, batch: Batch, caller: Caller) -> None:
        calls = self._invoker.calls
        while caller.is_waiting:
            starts_at = calls.advanced_at if batch.timeout_starts_at is None else batch.timeout_starts_at
            remaining = max(caller.started_at, starts_at) + self._invoker.settings.timeout - monotonic()
            if remaining > 0:
                await caller.signal.wait(remaining)
                continue
            if batch.attempts.may_have_taken_effect:
                # After a pause of this process, the response may have arrived long ago. A caller that is late has
                # seen such a pause, so it waits longer for the sender.
                await caller.signal.wait(min(max(MIN_GRACE_TIME, -remaining), self._invoker.settings.stall_timeout))
            with self._lock:
                batch.time_out(caller, self._invoker.recent_failures)

    async def _run(self, sender: Sender) -> None:
        sender.has_started = True
        try:
            while batches := await self._take(sender):
                *full, newest = batches
                for batch in full:
                    if not self._runtime.try_spawn(self._send(batch)):
                        self._dissolve(batch)
                await self._send(newest)
        finally:
            with self._lock:
                if self._senders.get(sender.batcher.kind) is sender:
                    del self._senders[sender.batcher.kind]
                for batch in sender.batcher.take():
                    self._dissolve(batch)

    async def _take(self, sender: Sender) -> list[Batch]:
        while True:
            with self._lock:
                if batches := sender.batcher.take():
                    return batches
            if not self._runtime.idle_time or not await sender.signal.wait(self._runtime.idle_time):
                return []

    async def _send(self, batch: Batch) -> None:
        def seal() -> Request:
            with self._lock:
                return batch.seal()

        request = Request("POST", batch.kind.path, before_attempt=batch.check_awaited, get_content=seal)
        try:
            async with self._invoker.calls.admit(max(caller.started_at for caller in batch.callers)) as deadline:
                batch.timeout_starts_at = self._invoker.calls.advanced_at
                response = await self._invoker.execute(request, deadline, batch.attempts)
            with self._lock:
                batch.complete(response)
        except OrdoError as error:
            if batch.attempts.has_missed_route:
                self._groups_resume_at = monotonic() + ROUTE_RETRY_INTERVAL
            with self._lock:
                batch.fail(error)
        except BatchAbandonedError:
            pass
        except Exception:
            # For example, the client is closed. Each caller gets that error itself when it sends its request.
            logger.debug("Failed to send a batch.", exc_info=True)
        finally:
            self._dissolve(batch)

    def _dissolve(self, batch: Batch) -> None:
        """Resumes all callers. Each that has no outcome yet sends its own request."""
        with self._lock:
            batch.dissolve()
        for caller in batch.callers:
            caller.signal.notify()
