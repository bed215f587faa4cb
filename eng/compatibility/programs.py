"""Runs the programs whose data is recorded, and packs that data."""

import subprocess
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

Process = subprocess.Popen[bytes]


@contextmanager
def running(command: Sequence[str], folder: Path, environment: Mapping[str, str] | None = None) -> Iterator[Process]:
    """Runs a server during a block, and then kills it. Its output goes to a file in the folder."""
    with open(folder / "output.log", "ab") as log:
        process = subprocess.Popen(command, cwd=folder, env=environment, stdout=log, stderr=log)
    try:
        yield process
    finally:
        process.kill()
        process.wait()


def wait_until(description: str, condition: Callable[[], object]) -> None:
    """A connection that fails counts as a false condition, because the server may still be starting."""
    deadline = time.monotonic() + 60
    while time.monotonic() < deadline:
        with suppress(OSError):
            if condition():
                return
        time.sleep(0.1)
    raise TimeoutError(f"Timed out waiting until {description}.")


def pack(folder: Path, archive: Path) -> None:
    names = sorted(path.name for path in folder.iterdir())
    subprocess.check_call(["tar", "-czf", archive, "--exclude", "spare-*", "-C", folder, *names])
