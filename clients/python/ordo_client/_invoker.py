"""Retries requests on all members. Deadlines are values of time.monotonic()."""

import contextlib
import dataclasses
import functools
import logging
import random
import secrets
from collections.abc import AsyncIterator, Callable, Iterator
from time import monotonic

from ._attempts import Attempts, Retry, SessionEndedError
from ._errors import OrdoError, OrdoUnavailableError
from ._http import AttemptError, Request
from ._members import Members
from ._models import Json
from ._runtime import Runtime
from ._session import Session
from ._settings import Settings

POLL_WAIT = 2
"""The seconds that one long poll waits. A frozen member is noticed only when its response is overdue."""
MIN_ATTEMPT_TIME = 0.005
INITIAL_DELAY = 0.01
MAX_DELAY = 0.25
MAX_TOKEN_RETRIES = 3
"""A function can return a new token each time. If all are invalid, the caller must get the rejection."""

logger = logging.getLogger("ordo_client")


class CallQueue:
    """Limits concurrent calls. The wait does not count against a call's timeout while earlier calls succeed."""

    def __init__(self, runtime: Runtime, timeout: float) -> None:
        self._limiter = runtime.create_limiter()
        self._timeout = timeout
        self.advanced_at = 0.0
        """When a call last succeeded while others had to wait. No timeout of a waiting call starts earlier."""

    @contextlib.asynccontextmanager
    async def admit(self, started_at: float | None = None) -> AsyncIterator[float]:
        """Provides the deadline of the call."""
        started_at = started_at or monotonic()
        async with self._limiter:
            yield max(started_at, self.advanced_at) + self._timeout
            if self._limiter.locked():
                self.advanced_at = monotonic()


class Invoker:
    def __init__(self, settings: Settings, runtime: Runtime, cluster_id: str | None) -> None:
        self.settings = settings
        self.runtime = runtime
        self.members = Members(settings, runtime, cluster_id)
        self._session: Session | None = None
        self._is_creating_session = False
        self.calls = CallQueue(runtime, settings.timeout)
        # A cleanup must not delay its caller for long, but allows for one frozen member.
        self._cleanups = CallQueue(runtime, min(settings.timeout, 2 * settings.stall_timeout))
        self.is_closed = False
        self.recent_failures: dict[str, AttemptError] = {}
        """The failure at each address that has made a request fail over, since the last attempt that succeeded."""

    async def call(
        self,
        request: Request,
        retry: Retry = Retry.HARMLESS,
        started_at: float | None = None,
        is_in_doubt: bool = False,
    ) -> Json:
        """Sends a request that the member answers at once. In a burst, it waits for its turn."""
        async with self.calls.admit(started_at) as deadline:
            return await self.execute(request, deadline, Attempts(retry, is_in_doubt))

    async def execute(self, request: Request, deadline: float, attempts: Attempts) -> Json:
        """Sends a request whose turn has come."""
        if not attempts.may_have_taken_effect:  # Otherwise, the error would wrongly mean that nothing was sent.
            self.check_usable()
        if attempts.retry is Retry.IN_SESSION:
            return await self._send_in_session(request, deadline, attempts)
        return await self.send(request, deadline, attempts)

    async def poll(self, request: Request) -> Json:
        """Sends a harmless request, and waits through outages. Its `before_attempt` can end the wait by raising."""
        while True:
            self.check_usable()
            try:
                return await self.send(request, monotonic() + self.settings.timeout + request.wait)
            except OrdoUnavailableError as error:
                logger.warning("Waiting for the cluster. %s", error)

    async def clean_up(self, request: Request) -> None:
        """Sends a harmless request whose failure the caller could not handle, even if the caller is canceled."""

        async def try_send() -> None:
            with contextlib.suppress(OrdoError):
                async with self._cleanups.admit() as deadline:
                    await self.send(request, deadline)

        await self.runtime.shield(try_send)

    async def send(
        self,
        request: Request,
        deadline: float,
        attempts: Attempts | None = None,
        get_session_fields: Callable[[], Json] = dict,
    ) -> Json:
        """Tries the members in turn, until there is a result or the deadline passes."""
        token = self.settings.get_token()
        token_retries = 0
        attempts = attempts or Attempts(Retry.HARMLESS)

        def get_timeout() -> float:
            return max(MIN_ATTEMPT_TIME, min(self.settings.stall_timeout, deadline - monotonic()))

        for delay in _delays_until(deadline):
            request.before_attempt()
            address = self.members.addresses[0]
            credentials = {"Authorization": f"Bearer {token}"} if token else {}
            was_sent = False
            try:
                problem = await self.members.probe(address, credentials, get_timeout())
                if problem is not None and attempts.retry is not Retry.HARMLESS:
                    raise AttemptError("unavailable", problem)
                was_sent = True
                content = request if request.get_content is None else request.get_content()
                attempt = dataclasses.replace(content, body=content.body | get_session_fields())
                response = await self.members.send(address, attempt, credentials, get_timeout())
                self.recent_failures.clear()
                return response
            except AttemptError as failure:
                # The attempt had no effect, and the member works. A token can expire during a long poll.
                if failure.code == "unauthenticated" and token_retries < MAX_TOKEN_RETRIES:
                    attempts.record_rejected_token()
                    rejected_token, token = token, self._refresh_token(token)
                    if token != rejected_token:
                        token_retries += 1
                        continue
                if error := attempts.record(address, failure, was_sent, self.members.addresses):
                    raise error from None
                if failure.code != "response-quota-exceeded":
                    self.recent_failures[address] = failure
                    self.members.fail_over(address)
            await self.runtime.sleep(delay)
            token = self._refresh_token(token)
        raise attempts.to_timeout_error(self.recent_failures)

    def check_usable(self) -> None:
        self.check_open()
        if self.runtime.is_obsolete():
            raise RuntimeError("This reader belongs to another process or event loop. Start a new one.")

    def check_open(self) -> None:
        if self.is_closed:
            raise RuntimeError("The Ordo client is closed. Create a new one.")

    async def close(self) -> None:
        session, self._session = self._session, None
        try:
            # Calls in progress, or a copy of this process, may still need the session. It then expires by itself.
            if session is not None and session.is_idle and not session.has_ended:
                await self.clean_up(Request("DELETE", f"sessions/{session.id}"))
        finally:
            self.members.pool.close()
            await self.runtime.close()

    def _refresh_token(self, previous: str | None) -> str | None:
        try:
            return self.settings.get_token()
        except (TypeError, ValueError):
            return previous  # This error would wrongly mean that nothing was sent.

    async def _send_in_session(self, request: Request, deadline: float, attempts: Attempts) -> Json:
        # The nonce distinguishes a retry from the request of a copy of this process, which has the same session and
        # the same state of the module `random`.
        nonce = secrets.randbits(63)
        for delay in _delays_until(deadline):
            session = await self._get_session(deadline)
            if session is not None and (number := session.begin_request(deadline)):
                get_fields = functools.partial(session.get_fields, number, nonce)
                try:
                    return await self.send(request, deadline, attempts, get_fields)
                except SessionEndedError:
                    session.has_ended = True
                finally:
                    session.complete_request(number)
            await self.runtime.sleep(delay)
        if self.recent_failures:
            raise Attempts(Retry.HARMLESS).to_timeout_error(self.recent_failures)
        raise OrdoUnavailableError(
            "The request had no effect. Earlier calls used up its timeout, or the cluster keeps evicting the client's "
            "session. Check the cluster's health and the user's quota."
        )

    async def _get_session(self, deadline: float) -> Session | None:
        """Returns None while another call creates the session. If two threads still create one each, both work."""
        session = self._session
        if session is not None and not session.has_ended:
            return session
        if self._is_creating_session:
            return None
        try:
            self._is_creating_session = True
            response = await self.send(Request("POST", "sessions"), deadline)
            self._session = Session(response["id"])
            return self._session
        finally:
            self._is_creating_session = False


def _delays_until(deadline: float) -> Iterator[float]:
    """Yields the delay after each attempt, as an exponential backoff with jitter, while there is time for one."""
    bound = INITIAL_DELAY
    while (remaining := deadline - monotonic()) > MIN_ATTEMPT_TIME:
        yield min(remaining, random.uniform(bound / 2, bound))
        bound = min(2 * bound, MAX_DELAY)
