"""Creates the state that only a restored cluster has. It cannot share a cluster with the other sample."""

import shutil

from cluster_sample import INVOICES, start_session
from member import Member, Request

NAMES = ("named", "suspended", "snapshot.resumed", "log.resumed")
DELETED_NAMES = ("unconfirmed", "snapshot.deleted", "log.deleted")
MAX_ID = 2**63 - 1


def restore_twice(original: Member, restored: Member, final: Member) -> None:
    """A sequence that stays suspended after the first restore must be named after the second."""
    with original.serving():
        for name in NAMES:
            Request("POST", f"sequences/{name}/next", {"count": 7}).send()
            Request("PUT", f"sequences/{name}-invoices", INVOICES).send()
            Request("POST", f"sequences/{name}-invoices/next", {"date": "2026-01-05"}).send()
        for name in DELETED_NAMES:
            Request("POST", f"sequences/{name}/next", {"count": 7}).send()
            Request("DELETE", f"sequences/{name}").send()
        original.run("backup", "ordo.backup")

    restored.restore(original.folder / "ordo.backup")
    with restored.serving():
        for name in ("suspended", "suspended-invoices", "snapshot.resumed", "log.resumed"):
            Request("POST", f"sequences/{name}/resume", {"omitted": {"skip": 0}}).send()
        restored.run("backup", "ordo.backup")
        Request("POST", "sequences/suspended/next").send()

    # The retired data is newer than the backup, so every resume needs the ID of its export.
    shutil.copytree(restored.folder / "member-1", final.folder / "retired")
    final.restore(restored.folder / "ordo.backup", "--export-newer", "newer.json")


def write(prefix: str) -> list[Request]:
    """Resumes some sequences, and returns the probes."""
    evidence = {"used": {"numbers": ["8"]}}
    preview = Request("POST", "sequences/suspended/resume/preview", evidence)
    (export_id,) = preview.send()["awaitedExportIds"]

    def resume(name: str, **fields: object) -> None:
        Request("POST", f"sequences/{prefix}.{name}/resume", dict(fields, exportIds=[export_id])).send()

    resume("resumed", omitted={"skip": 100})
    resume("resumed-invoices", used={"numbers": ["INV-2026-004"]})
    resume("deleted", used={"numbers": ["20"]})
    Request("PUT", f"sequences/{prefix}.exhausted", {"start": str(MAX_ID - 5)}).send()
    resume("exhausted", used={"numbers": [str(MAX_ID)]})
    Request("PUT", f"sequences/{prefix}.new").send()

    # A client session stores this rejection.
    recreate = Request("PUT", "sequences/unconfirmed", {"start": 8, "session": start_session()})
    recreate.try_send()
    return [
        preview,
        recreate,
        Request("POST", "sequences/suspended/resume", evidence),
        Request("POST", f"sequences/{prefix}.exhausted/next"),
        *(Request("PUT", f"sequences/{prefix}.deleted", {"start": start}) for start in (20, 21)),
        *(Request("POST", f"sequences/{name}/next") for name in (*NAMES, f"{prefix}.new")),
        Request("POST", f"sequences/{prefix}.resumed-invoices/next", {"date": "2026-01-06"}),
        Request("PUT", f"sequences/{prefix}.newer"),
    ]
