"""Writes HTTP/1.1 requests, and reads responses with h11. It performs no I/O, so both clients share it."""

from dataclasses import dataclass

import h11

ANY_REQUEST = h11.Request(method="GET", target="/", headers=[("Host", "ordo")])
"""h11 expects a request before a response. It reads the response in the same way for all methods of this client."""


class NetworkError(Exception):
    """A connection has failed. No signal handler raises this type, which is not true of OSError."""


@dataclass
class Response:
    status: int
    body: bytes
    keeps_connection: bool


class Exchange:
    """One request, and the reading of its response."""

    def __init__(self, method: str, target: str, headers: dict[str, str], body: bytes) -> None:
        self._protocol = h11.Connection(h11.CLIENT)
        self._status = 0
        self._chunks: list[bytes] = []
        self._protocol.send(ANY_REQUEST)
        self.request = _format_head(method, target, headers, len(body)) + body

    def feed(self, data: bytes) -> Response | None:
        """Returns the response once it is complete. Empty data means that the peer has closed the connection."""
        self._protocol.receive_data(data)
        try:
            return self._read_events()
        except h11.RemoteProtocolError as error:
            if not data:
                raise NetworkError("The connection was closed before the response was complete") from error
            raise NetworkError(f"The response is not valid HTTP/1.1 ({str(error)[:100]})") from error

    def _read_events(self) -> Response | None:
        while (event := self._protocol.next_event()) is not h11.NEED_DATA:
            if isinstance(event, h11.Response):
                self._status = event.status_code
            elif isinstance(event, h11.Data):
                self._chunks.append(event.data)
            elif isinstance(event, h11.EndOfMessage):
                # The next request would take surplus data for its own response.
                is_reusable = self._protocol.their_state is h11.DONE and self._protocol.trailing_data == (b"", False)
                return Response(self._status, b"".join(self._chunks), is_reusable)
            elif not isinstance(event, h11.InformationalResponse):
                raise NetworkError("The connection was closed before the response was complete")
        return None


def _format_head(method: str, target: str, headers: dict[str, str], body_size: int) -> bytes:
    """h11 could do this too, but its checks would take a third of a call's CPU time."""
    lines = [f"{method} {target} HTTP/1.1", *[f"{name}: {value}" for name, value in headers.items()]]
    if method != "GET":
        lines.append(f"Content-Length: {body_size}")
    text = "".join(lines)
    if " " in target or not text.isascii() or not text.isprintable():
        # The message must not show a header's value, which can be a token.
        raise ValueError("Invalid HTTP request. Its path or a header has an invalid character.")
    return "\r\n".join([*lines, "", ""]).encode()
