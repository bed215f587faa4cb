"""Merges the requests of a batch's callers into one, and splits the response into their shares.

Only requests for one number or one message are merged. Plain IDs become a request with a count, and messages become a
request with a list. Requests with a key or a date differ from each other, so they form a group.
"""

import dataclasses
from typing import Any, Literal, NamedTuple

from ._http import AttemptError, Request
from ._models import Json

MAX_IDS = 100_000
MAX_DISTINCT_REQUESTS = 64
MAX_MESSAGE_SIZE = 8192
"""Merging would save little for a larger message. Like the next limit, it counts characters, with data in Base64."""
MAX_MERGED_SIZE = 65536

Share = Json | AttemptError
"""The response that a caller would have received on its own, or the error that applies to it alone."""


class Kind(NamedTuple):
    """Requests of the same kind can be merged. No field is hashed by Python code, which a signal could interrupt."""

    path: str
    form: Literal["count", "group", "messages"]
    options: tuple[object, ...]


def classify(request: Request) -> Kind | None:
    """Returns the kind of a request for numbers or a message, or None if it must be sent alone."""
    body, fence = request.body, request.fence
    has_key = body.get("idempotencyKey") is not None
    conditions = (body.get("mustExist"), fence and (fence.lock_name, fence.token))
    if "messages" in body:
        is_plain = not has_key and measure(request) <= MAX_MESSAGE_SIZE
        return Kind(request.path, "messages", conditions) if is_plain else None
    if body.get("count", 1) != 1:
        return None
    if has_key or "date" in body:
        return Kind(request.path, "group", (has_key, "date" in body)) if fence is None else None
    return Kind(request.path, "count", conditions)


def measure(request: Request) -> int:
    """Returns the size of a request's message, or 0 if it has none."""
    if "messages" not in request.body:
        return 0
    (message,) = request.body["messages"]
    return len(message["dataBase64"]) + sum(len(name) + len(value) for name, value in message["headers"].items())


def fits(kind: Kind, count: int, size: int) -> bool:
    return count <= (MAX_IDS if kind.form == "count" else MAX_DISTINCT_REQUESTS) and size <= MAX_MERGED_SIZE


def merge(kind: Kind, requests: list[Request]) -> Request:
    """Returns the one request that has the effect of all requests, in their order."""
    first = requests[0]
    if len(requests) == 1:
        return first
    if kind.form == "count":
        return dataclasses.replace(first, body=first.body | {"count": len(requests)})
    if kind.form == "messages":
        messages = [request.body["messages"][0] for request in requests]
        return dataclasses.replace(first, body=first.body | {"messages": messages})
    items = [{name: value for name, value in request.body.items() if value is not None} for request in requests]
    return Request("POST", f"{first.path}-group", body={"requests": items})


def split(kind: Kind, requests: list[Request], response: Json) -> list[Share] | None:
    """Returns a share for each request, or None if the response does not have exactly the expected size."""
    if kind.form != "group":
        return _split_range(response, len(requests))
    results = response.get("results") if len(requests) > 1 else [{"next": response}]
    if not isinstance(results, list) or len(results) != len(requests):
        return None
    shares = [_read_result(result, has_number="date" in requests[0].body) for result in results]
    return None if None in shares else [share for share in shares if share is not None]


def _split_range(response: Json, count: int) -> list[Share] | None:
    first, last, step = response.get("first"), response.get("last"), response.get("step", 1)
    if not (isinstance(first, int) and isinstance(last, int) and isinstance(step, int)):
        return None
    if step < 1 or last != first + (count - 1) * step:
        return None
    return [{"first": value, "last": value, "step": step} for value in range(first, last + 1, step)]


def _has_one_number(share: Json) -> bool:
    numbers = share.get("numbers")
    return isinstance(numbers, list) and len(numbers) == 1 and isinstance(share.get("date"), str)


def _read_result(result: Any, has_number: bool) -> Share | None:
    match result:
        case {"next": dict(share)} if _split_range(share, 1):
            return share if not has_number or _has_one_number(share) else None
        case {"problem": {"kind": str(kind), "detail": str(detail), "code": str(code)} as problem}:
            return AttemptError(kind, detail, code, dict(problem))
    return None
