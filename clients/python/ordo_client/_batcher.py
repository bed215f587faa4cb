"""Lets each caller join the open batch of its kind. It is a pure state machine."""

from ._attempts import Retry
from ._batch import Batch, Caller
from ._batch_codec import Kind


class Batcher:
    """The unsent batches of one kind. Only the newest is open, and it stays open until the sender takes it."""

    def __init__(self, kind: Kind, retry: Retry) -> None:
        self.kind = kind
        self._retry = retry
        self._batches: list[Batch] = []

    @property
    def has_open_batch(self) -> bool:
        return bool(self._batches)

    def add(self, caller: Caller) -> Batch:
        if self._batches and self._batches[-1].try_add(caller):
            return self._batches[-1]
        batch = Batch(self.kind, self._retry)
        if not batch.try_add(caller):
            raise AssertionError("A request that can be merged does not fit into an empty batch.")
        self._batches.append(batch)
        return batch

    def take(self) -> list[Batch]:
        """Returns all batches, oldest first. No caller can join them afterward."""
        batches, self._batches = self._batches, []
        return batches
