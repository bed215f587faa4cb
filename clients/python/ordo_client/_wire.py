"""Writes and reads HTTP/1.1 messages (RFC 9112). It performs no I/O, so both clients share it."""

import re
from collections.abc import Generator
from dataclasses import dataclass

MAX_HEAD_BYTES = 65536
STATUS_LINE = re.compile(rb"HTTP/1\.([01]) (\d{3})(?: .*)?")
CONTENT_LENGTH = re.compile(rb"\d{1,18}")
CHUNKED = re.compile(rb"chunked")
CHUNK_SIZE = re.compile(rb"([0-9A-Fa-f]{1,15})[ \t]*(?:;.*)?")


class NetworkError(Exception):
    """A connection has failed. No signal handler raises this type, which is not true of OSError."""


@dataclass
class Response:
    status: int
    body: bytes
    keeps_connection: bool


def format_request(method: str, target: str, headers: dict[str, str], body: bytes) -> bytes:
    lines = [f"{method} {target} HTTP/1.1", *[f"{name}: {value}" for name, value in headers.items()]]
    if method != "GET":
        lines.append(f"Content-Length: {len(body)}")
    if not "".join(lines).isprintable():
        raise ValueError("Invalid HTTP request. Its path or a header has a control character.")
    return "\r\n".join(lines).encode("ascii") + b"\r\n\r\n" + body


class ResponseReader:
    """Reads one response. Its generators yield when they need more data."""

    def __init__(self) -> None:
        self._buffer = bytearray()
        self._has_ended = False
        self._response: Response | None = None
        self._steps = self._read_response()

    def feed(self, data: bytes) -> Response | None:
        """Returns the response once it is complete. Empty data means that the peer has closed the connection."""
        self._buffer += data
        self._has_ended = not data
        next(self._steps, None)
        if self._response is None and self._has_ended:
            raise NetworkError("The connection was closed before the response was complete")
        return self._response

    def _read_response(self) -> Generator[None, None, None]:
        status = 100
        while status < 200:
            status, headers, keeps_connection = _parse_head((yield from self._read_until(b"\r\n\r\n")))

        if status in (204, 304):
            body = b""
        elif b"transfer-encoding" in headers:
            _match(CHUNKED, headers[b"transfer-encoding"])
            body = yield from self._read_chunks()
        elif b"content-length" in headers:
            body = yield from self._read_exactly(int(_match(CONTENT_LENGTH, headers[b"content-length"])[0]))
        else:
            while not self._has_ended:
                yield
            body = yield from self._read_exactly(len(self._buffer))
        # The next request would take surplus data for its own response.
        self._response = Response(status, body, keeps_connection and not self._buffer and not self._has_ended)

    def _read_chunks(self) -> Generator[None, None, bytes]:
        chunks = []
        while size := int(_match(CHUNK_SIZE, (yield from self._read_until(b"\r\n")))[1], 16):
            chunks.append((yield from self._read_exactly(size)))
            if (yield from self._read_exactly(2)) != b"\r\n":
                raise NetworkError("A chunk of the response has the wrong size")
        while (yield from self._read_until(b"\r\n")):
            pass  # The client needs no trailer.
        return b"".join(chunks)

    def _read_until(self, separator: bytes) -> Generator[None, None, bytes]:
        while (length := self._buffer.find(separator)) < 0:
            if len(self._buffer) > MAX_HEAD_BYTES:
                raise NetworkError(f"The response has more than {MAX_HEAD_BYTES:,} bytes of headers")
            yield
        data = bytes(self._buffer[:length])
        del self._buffer[: length + len(separator)]
        return data

    def _read_exactly(self, length: int) -> Generator[None, None, bytes]:
        while len(self._buffer) < length:
            yield
        data = bytes(self._buffer[:length])
        del self._buffer[:length]
        return data


def _parse_head(head: bytes) -> tuple[int, dict[bytes, bytes], bool]:
    """Returns the status, the headers in lower case, and whether the peer keeps the connection open."""
    status_line, _, fields = head.partition(b"\r\n")
    minor_version, status = _match(STATUS_LINE, status_line).groups()
    headers: dict[bytes, bytes] = {}
    for line in fields.lower().split(b"\r\n"):
        name, _, value = line.partition(b":")
        headers[name] = headers[name] + b"," + value if name in headers else value.strip()
    return int(status), headers, minor_version == b"1" and b"close" not in headers.get(b"connection", b"")


def _match(pattern: re.Pattern[bytes], text: bytes) -> re.Match[bytes]:
    match = pattern.fullmatch(text)
    if match is None:
        raise NetworkError(f"The response is not valid HTTP/1.1 at {text[:100]!r}")
    return match
