"""Makes one attempt at a request, and classifies its failure."""

import json
from collections.abc import Callable
from dataclasses import dataclass, field
from urllib.parse import urlencode

from ._connection import Check, StallTimer
from ._models import Json, LockFence
from ._pool import ConnectionPool
from ._wire import Exchange, NetworkError, Response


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
    get_content: Callable[[], "Request"] | None = None
    """Returns what is sent instead of this request. It is called right before each attempt leaves the client."""


class AttemptError(Exception):
    """A failed attempt. Its `kind` and `code` are those of the HTTP API, also if no member has responded."""

    def __init__(self, kind: str, detail: str, code: str = "", problem: Json | None = None) -> None:
        super().__init__(detail)
        self.kind = kind
        self.code = code or kind
        self.is_from_member = code != ""
        self.problem = problem or {}
        self.is_missing_route = self.code == "invalid" and self.problem.get("status") == 404


async def send(
    pool: ConnectionPool, address: str, request: Request, headers: dict[str, str], timeout: float, check: Check | None
) -> Json:
    """Returns the body of a successful response, or raises AttemptError."""
    exchange = _create_exchange(address, request, headers)
    timer = StallTimer(timeout, check)
    try:
        connection = await pool.acquire(address, timer)
    except NetworkError as error:
        raise AttemptError("unavailable", f"{error}.") from error

    is_reusable = False
    try:
        response = await connection.exchange(exchange, request.wait, timer)
        is_reusable = response.keeps_connection
    except NetworkError as error:
        # If a NAT has forgotten this connection, each of the other idle ones would also take an attempt to fail.
        pool.close_idle_connections()
        raise AttemptError("outcome-unknown", f"{error}.") from error
    finally:
        if is_reusable:
            pool.release(address, connection)
        else:
            connection.close()
    return _parse(response)


def format_duration(seconds: float) -> str:
    return f"{seconds:.3f}s"


def _create_exchange(address: str, request: Request, headers: dict[str, str]) -> Exchange:
    # A server would remove the segments "." and "..", so the API expects a space after these names.
    path = "/".join(f"{part}%20" if part in (".", "..") else part for part in request.path.split("/"))
    # Python reads every integer exactly, so a large one need not be a string.
    target = f"/v1/{path}?int64=number"
    query = {name: value for name, value in request.query.items() if value is not None}
    if request.wait > 0:
        query["wait"] = format_duration(request.wait)
    if query:
        target += f"&{urlencode(query)}"

    body = dict(request.body)
    if request.fence is not None:
        body["fence"] = {"lockName": request.fence.lock_name, "token": request.fence.token}
    headers = {"Host": address, **headers}
    if body:
        headers["Content-Type"] = "application/json"
    return Exchange(request.method, target, headers, json.dumps(body).encode() if body else b"")


def _parse(response: Response) -> Json:
    if response.status == 204:
        return {}
    text = response.body.decode(errors="replace")
    try:
        body = json.loads(text)
    except json.JSONDecodeError:
        body = None
    if isinstance(body, dict) and response.status < 300:
        return body
    if isinstance(body, dict) and {"kind", "detail", "code"} <= body.keys():
        raise AttemptError(body["kind"], body["detail"], body["code"], body)
    # A proxy can report an error after it has forwarded the request.
    raise AttemptError("outcome-unknown", f"Unexpected response {response.status}: {text.strip()[:100]!r}")
