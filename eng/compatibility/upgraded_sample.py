"""Creates the state that only a cluster has which began at feature level 1."""

import subprocess
from pathlib import Path

from member import Member, Request
from programs import wait_until

FIRST_BASELINE = Path(__file__).resolve().parent / "1.0.0-rc.1/raft.tar.gz"


def copy_old_data(member: Member) -> None:
    subprocess.check_call(["tar", "-xf", FIRST_BASELINE, "-C", member.folder, "member-1"])


def write(prefix: str) -> list[Request]:
    """Changes some of the old data once the level has risen, and returns the probes. The rest has no hour of use."""
    wait_until("the feature level has risen", lambda: Request("GET", "cluster").send()["featureLevel"] > 1)
    Request("POST", f"sequences/{prefix}.ids/next").send()
    # The other register keeps the counters of the period that it has trimmed at level 1.
    if prefix == "log":
        Request("POST", "sequences/log.invoices/trim", {"throughPeriod": "2023"}).send()
    return [Request("GET", f"sequences/{prefix}.invoices/periods/2023")]
