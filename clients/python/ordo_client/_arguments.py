"""Checks arguments against the cluster's limits. Each check takes the argument's name, and returns its value."""

import datetime
import re
import reprlib
from collections.abc import Mapping
from typing import NoReturn

from ._models import LockFence, TopicCursor

MAX_INT64 = 2**63 - 1
MAX_MESSAGE_BYTES = 1_000_000
MAX_HEADERS_BYTES = 8192
HEADER_OVERHEAD_BYTES = 32


def fail(error: type[Exception], argument: str, value: object, expected: str) -> NoReturn:
    found = f"of type {type(value).__name__}" if error is TypeError else reprlib.repr(value)
    raise error(f"Invalid {argument} {found}. Use {expected}.")


class TextCheck:
    def __init__(self, pattern: str, expected: str) -> None:
        self._pattern = re.compile(pattern)
        self._expected = expected

    def __call__(self, argument: str, value: object) -> str:
        if not isinstance(value, str):
            fail(TypeError, argument, value, f"a str with {self._expected}")
        if not self._pattern.fullmatch(value):
            fail(ValueError, argument, value, self._expected)
        # A subclass, such as a member of an enum, could format itself as another text.
        return str.__str__(value)

    def optional(self, argument: str, value: object) -> str | None:
        return None if value is None else self(argument, value)


name = TextCheck(r"[A-Za-z0-9._:-]{1,200}", "1 to 200 letters, digits, '.', '_', ':' or '-'")
key = TextCheck(r"[!-~]{1,200}", "1 to 200 visible ASCII characters, without spaces")
series = TextCheck(r"[A-Za-z0-9._-]{1,40}", "1 to 40 letters, digits, '.', '_' or '-'")
period = TextCheck(r"[A-Za-z0-9-]{1,20}", "the name of a period, such as '2026' or '2026-12'")
period_length = TextCheck(r"never|year|quarter|month|week|day", "'never', 'year', 'quarter', 'month', 'week' or 'day'")
year_start = TextCheck(r"[0-9]{2}-[0-9]{2}", "a month and a day, such as '07-01'")
number_format = TextCheck(r"[^\x00-\x1f\ud800-\udfff]+", "one line of text, such as 'INV-{yyyy}-{id:00000}'")
number = TextCheck(r"[^\x00-\x1f\ud800-\udfff]{1,200}", "1 to 200 characters in one line")
reason = TextCheck(r"(?=.*\S)[^\x00-\x1f\ud800-\udfff]{1,500}", "1 to 500 characters in one line")
reference = TextCheck(r"(?=.*\S)[^\x00-\x1f\ud800-\udfff]{1,100}", "1 to 100 characters in one line")
content_type = TextCheck(r"[ -~]{0,200}", "at most 200 printable ASCII characters")
uuid = TextCheck(r"(?i)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "a UUID with hyphens")
text = TextCheck(r"[^\ud800-\udfff]*", "valid Unicode")


def integer(argument: str, value: object, minimum: int, maximum: int) -> int:
    if not isinstance(value, int) or isinstance(value, bool):
        fail(TypeError, argument, value, "an int")
    if not minimum <= value <= maximum:
        fail(ValueError, argument, value, f"{minimum:,} to {maximum:,}")
    return value


def seconds(argument: str, value: object, minimum: float, maximum: float) -> float:
    if not isinstance(value, (int, float)) or isinstance(value, bool):
        fail(TypeError, argument, value, "a number of seconds")
    if not minimum <= value <= maximum:
        fail(ValueError, argument, value, f"{minimum:,} to {maximum:,} seconds")
    return value


def boolean(argument: str, value: object) -> bool:
    if not isinstance(value, bool):
        fail(TypeError, argument, value, "True or False")
    return value


def date(argument: str, value: object) -> datetime.date:
    # The date of a datetime depends on the time zone, which only the application knows.
    if not isinstance(value, datetime.date) or isinstance(value, datetime.datetime):
        fail(TypeError, argument, value, "a datetime.date without a time")
    if not 2001 <= value.year <= 2099:
        fail(ValueError, argument, value, "a date from 2001 to 2099")
    return value


def fence(argument: str, value: object) -> LockFence | None:
    if value is None:
        return None
    if not isinstance(value, LockFence):
        fail(TypeError, argument, value, "the attribute `fence` of a held lock")
    return LockFence(
        name(f"{argument}.lock_name", value.lock_name), integer(f"{argument}.token", value.token, 1, MAX_INT64)
    )


def cursor(argument: str, value: object) -> TopicCursor | None:
    if value is None:
        return None
    if not isinstance(value, TopicCursor):
        fail(TypeError, argument, value, "a TopicCursor, such as the attribute `next_cursor` of a message")
    integer(f"{argument}.offset", value.offset, 1, MAX_INT64)
    integer(f"{argument}.topic_id", value.topic_id, 1, MAX_INT64)
    return value


def period_start_ids(argument: str, value: object) -> dict[str, int]:
    if not isinstance(value, Mapping):
        fail(TypeError, argument, value, "a mapping from the name of a period to its first ID")
    return {period(f"{argument} name", key): integer(f"{argument} value", value[key], 0, MAX_INT64) for key in value}


def data(argument: str, value: object) -> bytes:
    encoded = text(argument, value).encode() if isinstance(value, str) else value
    if not isinstance(encoded, (bytes, bytearray)):
        fail(TypeError, argument, value, "bytes or a str")
    if len(encoded) > MAX_MESSAGE_BYTES:
        fail(ValueError, argument, value, f"at most {MAX_MESSAGE_BYTES:,} bytes")
    return bytes(encoded)


def headers(argument: str, value: object) -> dict[str, str]:
    if value is None:
        return {}
    if not isinstance(value, Mapping):
        fail(TypeError, argument, value, "a mapping from str to str")
    checked = {name(f"{argument} name", header): text(f"{argument} value", value[header]) for header in value}
    size = sum(HEADER_OVERHEAD_BYTES + len(header) + len(checked[header].encode()) for header in checked)
    if size > MAX_HEADERS_BYTES:
        limit = f"at most {MAX_HEADERS_BYTES:,} bytes, including {HEADER_OVERHEAD_BYTES} for each header"
        fail(ValueError, argument, value, limit)
    return checked
