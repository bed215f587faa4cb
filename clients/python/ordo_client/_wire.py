"""Writes and reads HTTP/1.1 messages with h11. It performs no I/O, so both clients share it."""

from dataclasses import dataclass

import h11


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
        if method != "GET":
            headers = {**headers, "Content-Length": str(len(body))}
        try:
            head = h11.Request(method=method, target=target, headers=list(headers.items()))
        except (h11.LocalProtocolError, UnicodeEncodeError):
            # The message of h11 would show the header's value, which can be a token.
            raise ValueError("Invalid HTTP request. Its path or a header has an invalid character.") from None
        events = (head, h11.Data(body), h11.EndOfMessage())
        self.request = b"".join(self._protocol.send(event) or b"" for event in events)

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
