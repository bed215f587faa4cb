"""Makes one attempt at a request, and classifies its failure."""

from collections.abc import Callable
from dataclasses import dataclass, field
from urllib.parse import urlencode

import httpx

from ._models import Json, LockFence
from ._runtime import Check, Runtime


@dataclass
class Request:
    method: str
    path: str
    """The part of the path after /v1/."""
    query: Json = field(default_factory=dict)
    """Parameters whose value is None are omitted."""
    body: Json = field(default_factory=dict)
    fence: LockFence | None = None
    wait: float = 0
    """How many seconds the member may wait for an event before it responds."""
    before_attempt: Callable[[], None] = lambda: None


class AttemptError(Exception):
    """A failed attempt. Its `kind` and `code` are those of the HTTP API, also if no member has responded."""

    def __init__(self, kind: str, detail: str, code: str = "", problem: Json | None = None) -> None:
        super().__init__(detail)
        self.kind = kind
        self.code = code or kind
        self.is_from_member = code != ""
        self.problem = problem or {}


async def send(
    runtime: Runtime, origin: str, request: Request, headers: dict[str, str], timeout: float, check: Check | None
) -> Json:
    """Returns the body of a successful response, or raises AttemptError."""
    # httpx mistakes the TimeoutError of a signal handler for its own, can deadlock after an interrupt, and can swallow
    # a cancellation while it connects.
    return await runtime.isolate(_exchange(runtime, origin, request, headers, timeout), check)


async def _exchange(runtime: Runtime, origin: str, request: Request, headers: dict[str, str], timeout: float) -> Json:
    query = {name: value for name, value in request.query.items() if value is not None}
    query["int64"] = "number"  # Python reads every integer exactly, so a large one need not be a string.
    if request.wait > 0:
        query["wait"] = format_duration(request.wait)
    body = dict(request.body)
    if request.fence is not None:
        body["fence"] = {"lockName": request.fence.lock_name, "token": request.fence.token}
    message = httpx.Request(
        request.method,
        f"{origin}/v1/{request.path}?{urlencode(query)}",
        headers=headers,
        json=body or None,
        extensions={"timeout": {"connect": timeout, "write": timeout, "read": timeout + request.wait}},
    )

    try:
        response = await runtime.send(message)
    except (httpx.ConnectError, httpx.ConnectTimeout) as error:
        raise AttemptError("unavailable", _describe(error)) from error
    except (httpx.RequestError, OSError) as error:
        # If a NAT has forgotten this connection, each of the other idle ones would also take an attempt to fail.
        runtime.close_idle_connections()
        raise AttemptError("outcome-unknown", _describe(error)) from error
    return _parse(response)


def format_duration(seconds: float) -> str:
    return f"{seconds:.3f}s"


def _parse(response: httpx.Response) -> Json:
    if response.status_code == httpx.codes.NO_CONTENT:
        return {}
    try:
        body = response.json()
    except ValueError:
        body = None
    if isinstance(body, dict) and response.is_success:
        return body
    if isinstance(body, dict) and {"kind", "detail", "code"} <= body.keys():
        raise AttemptError(body["kind"], body["detail"], body["code"], body)
    # A proxy can report an error after it has forwarded the request.
    raise AttemptError(
        "outcome-unknown", f"Unexpected response {response.status_code}: {response.text.strip()[:100]!r}"
    )


def _describe(error: Exception) -> str:
    description = f"{type(error).__name__} {error}".rstrip(". ")
    if "CERTIFICATE_VERIFY_FAILED" in description:
        return f"{description}. Check the host name and ca_certificate."
    return f"{description}."
