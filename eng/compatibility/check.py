#!/usr/bin/python3 -B
"""Compares the APIs and the protos with every baseline, and the differences with breaks.txt and the changelog."""

import json
import subprocess
import sys
import tarfile
from collections.abc import Iterator
from pathlib import Path

from api import FOLDER, ROOT, list_api, read_dotnet_api

BUF = ROOT / "artifacts/grpc-js/node_modules/.bin/buf"
BUF_FOUND_VIOLATIONS = 100
STEP_PREFIX = "#### "


def find_problems() -> Iterator[str]:
    baselines = sorted(path.parent for path in FOLDER.glob("*/api.txt"))
    for baseline in baselines:
        if subprocess.run(
            ["sha256sum", "--check", "--quiet", "--strict", baseline / "SHA256SUMS"], cwd=ROOT
        ).returncode:
            yield f"A file of the baseline {baseline.name} has changed. Restore it, because a baseline never changes."

    recorded_apis = [set((baseline / "api.txt").read_text().splitlines()) for baseline in baselines]
    dotnet_apis = [{line for line in api if line.startswith("dotnet ")} for api in recorded_apis]
    if read_dotnet_api("Shipped") not in dotnet_apis:
        yield "The PublicAPI.Shipped.txt files match no baseline. Restore them, and edit only PublicAPI.Unshipped.txt."

    api = list_api()
    breaks = {line for recorded in recorded_apis for line in recorded - api}
    breaks |= {line for baseline in baselines for line in find_proto_breaks(baseline)}
    listed = read_listed_breaks()
    steps = read_upgrade_steps()

    for line in sorted(breaks - listed.keys()):
        yield f"This break is not listed. Undo it, or add the line to eng/compatibility/breaks.txt:\n{line}"
    for line, step in listed.items():
        if step not in steps:
            yield f"CHANGELOG.md lacks the upgrade step '{step}' for this break:\n{line}"
        if line not in breaks and not is_checked_by_tests(line):
            yield f"This is no break. Remove the line from eng/compatibility/breaks.txt:\n{line}"


def find_proto_breaks(baseline: Path) -> Iterator[str]:
    arguments = ["breaking", "proto", "--against", str(baseline / "protos.binpb"), "--error-format", "json"]
    buf = subprocess.run([BUF, *arguments], cwd=ROOT, stdout=subprocess.PIPE, text=True)
    if buf.returncode != BUF_FOUND_VIOLATIONS:
        buf.check_returncode()
    return (f"proto {json.loads(violation)['message']}" for violation in buf.stdout.splitlines())


def is_checked_by_tests(line: str) -> bool:
    """The test that loads an entry of an archive finds its breaks, and rejects the stale lines for that entry."""
    match line.split():
        case ["data", archive, entry, _, *_] if (FOLDER / archive).is_file():
            with tarfile.open(FOLDER / archive) as entries:
                return entry in entries.getnames()
    return False


def read_listed_breaks() -> dict[str, str]:
    """Returns the heading of the upgrade step for each listed break."""
    listed = {}
    step = ""
    for line in (FOLDER / "breaks.txt").read_text().splitlines():
        if line.startswith(STEP_PREFIX):
            step = line
        elif line and not line.startswith("#"):
            listed[line] = step
    return listed


def read_upgrade_steps() -> set[str]:
    steps = set()
    section = ""
    for line in (ROOT / "CHANGELOG.md").read_text().splitlines():
        if line.startswith(("## ", "### ")):
            section = line
        elif line.startswith(STEP_PREFIX) and section == "### Upgrade steps":
            steps.add(line)
    return steps


if __name__ == "__main__":
    sys.exit("\n\n".join(find_problems()) or None)
