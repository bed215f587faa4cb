#!/usr/bin/python3 -B
"""Prints the API of the .NET, Python and TypeScript packages. Each line is one fact that a program can rely on."""

import subprocess
import sys
from pathlib import Path

import python_api

FOLDER = Path(__file__).resolve().parent
ROOT = FOLDER.parents[1]


def list_api() -> set[str]:
    # The analyzers of `eng/lint build` ensure that the PublicAPI files match the code.
    declared = read_dotnet_api("Shipped") | read_dotnet_api("Unshipped")
    removals = {line for line in declared if "*REMOVED*" in line}
    dotnet = declared - removals - {line.replace("*REMOVED*", "") for line in removals}

    sys.path.insert(0, str(ROOT / "clients/python"))
    python = {f"python {line}" for line in python_api.list_exports()}

    output = subprocess.check_output(["node", FOLDER / "typescript-api.cjs"], text=True)
    return dotnet | python | {f"typescript {line}" for line in output.splitlines()}


def read_dotnet_api(kind: str) -> set[str]:
    return {
        f"dotnet {path.parent.name}: {line}"
        for folder in ("src", "integrations")
        for path in (ROOT / folder).glob(f"*/PublicAPI.{kind}.txt")
        for line in path.read_text(encoding="utf-8-sig").splitlines()
        if line and not line.startswith("#")
    }


if __name__ == "__main__":
    print("\n".join(sorted(list_api())))
