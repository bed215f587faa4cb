"""Calls the handlers of consumers. A message is acknowledged after the call, so its work must be done by then."""

import inspect
from collections.abc import Awaitable, Callable
from concurrent.futures import Future

from . import _arguments as check
from ._models import TopicMessage

Handler = Callable[[TopicMessage], object]


def adapt(handler: Handler, can_await: bool) -> Callable[[TopicMessage], Awaitable[None]]:
    """Returns a function that raises TypeError if the handler returns before it has done its work."""
    if not callable(handler):
        check.fail(TypeError, "handler", handler, "a function that takes a message")
    if inspect.iscoroutinefunction(handler) and not can_await:
        raise TypeError("Invalid handler. OrdoClient cannot await an async function. Use AsyncOrdoClient.")

    async def handle(message: TopicMessage) -> None:
        result = handler(message)
        if can_await and inspect.isawaitable(result):
            result = await result
        if _is_deferred(result):
            if inspect.iscoroutine(result):
                result.close()  # Otherwise, Python would also warn that it was never awaited.
            raise TypeError(
                f"Invalid handler. It returned an object of type {type(result).__name__}, whose work may not be done, "
                f"so the message at offset {message.offset} was not acknowledged. Finish the work in the handler."
            )

    return handle


def _is_deferred(result: object) -> bool:
    return (
        inspect.isawaitable(result)
        or inspect.isgenerator(result)
        or inspect.isasyncgen(result)
        or isinstance(result, Future)
    )
