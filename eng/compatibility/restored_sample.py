"""Creates the state that only a restored cluster has. It cannot share a cluster with the other sample."""

from pathlib import Path

from cluster_sample import INVOICES
from member import Member, Request

NAMES = ("named", "suspended", "snapshot.resumed", "log.resumed")


def create_backup(original: Member, restored: Member) -> Path:
    """Backs up a restored cluster. A sequence that is still suspended must be named after the next restore."""
    with original.serving():
        for name in NAMES:
            Request("POST", f"sequences/{name}/next", {"count": 7}).send()
            Request("PUT", f"sequences/{name}-invoices", INVOICES).send()
            Request("POST", f"sequences/{name}-invoices/next", {"date": "2026-01-05"}).send()
        original.run("backup", "ordo.backup")

    restored.restore(original.folder / "ordo.backup")
    with restored.serving():
        for name in ("suspended", "suspended-invoices", "snapshot.resumed", "log.resumed"):
            Request("POST", f"sequences/{name}/resume", {"omitted": {"skip": 0}}).send()
        restored.run("backup", "ordo.backup")
    return restored.folder / "ordo.backup"


def write(prefix: str) -> list[Request]:
    """Resumes some sequences, and returns the probes."""
    Request("POST", f"sequences/{prefix}.resumed/resume", {"omitted": {"skip": 100}}).send()
    Request("POST", f"sequences/{prefix}.resumed-invoices/resume", {"used": {"numbers": ["INV-2026-004"]}}).send()
    Request("PUT", f"sequences/{prefix}.new").send()
    return [
        *(Request("POST", f"sequences/{name}/next") for name in (*NAMES, f"{prefix}.new")),
        Request("POST", f"sequences/{prefix}.resumed-invoices/next", {"date": "2026-01-06"}),
        Request("PUT", f"sequences/{prefix}.newer"),
    ]
