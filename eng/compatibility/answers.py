"""Asks a member about all of its data. StoredAnswersTests repeats the requests, and expects the same answers."""

from collections.abc import Iterator
from dataclasses import asdict
from typing import Any

from member import Request

PREFIXES = ("snapshot", "log")
# These fields are written for people, or depend on the clock, the machine or what a member logs when it starts.
UNSTABLE_FIELDS = {"title", "detail", "position", "remainingTtl", "lagAge", "historyStart", "auditOffset"}
UNSTABLE_FIELDS |= {"memory", "disk", "kinds"}
# A write during the test gets its time and its position in the log from the test. A restore also gives out new IDs.
FIELDS_OF_WRITES = {"metadata", "keyRetentionEndsAt"}
FIELDS_OF_RESTORES = {"topicId", "ackId"}


def record_answers(probes: list[Request], audit_record_count: int, is_restored: bool) -> list[dict[str, Any]]:
    answers = []
    for request in [*list_reads(audit_record_count), *probes]:
        status, response = request.try_send()
        omitted = set(UNSTABLE_FIELDS)
        if request.method != "GET" and not response.get("replayed"):
            omitted |= FIELDS_OF_WRITES
        if is_restored:
            omitted |= FIELDS_OF_RESTORES | ({"id"} if request.path.startswith("topics") else set())
        if request.path.startswith("audit"):
            omitted.add("nextAfter")
        elif "nextAfter" in response:
            raise RuntimeError(f"The member has ended the list {request.path} early. Try again on an idle machine.")
        if request.path == "cluster/quotas":
            # The audit records that a member adds count against the other owners.
            response["users"] = [user if user["name"] in PREFIXES else {} for user in response["users"]]
        answers.append({**asdict(request), "expected": {"status": status, "response": omit(response, omitted)}})
    return answers


def list_reads(audit_record_count: int) -> Iterator[Request]:
    # A later release may append to the audit log when it starts, so only the stored records are read.
    paths = [f"audit?limit={audit_record_count}"]
    paths += ["sequences", "sequences?deleted=true", "topics", "users", "leases", "locks"]
    paths += ["cluster/settings", "cluster/quotas"]
    for prefix in PREFIXES:
        paths += [f"audit?name={prefix}.invoices", f"tree/subtree/{prefix}"]
    for sequence in Request("GET", "sequences").send()["sequences"]:
        paths.append(f"sequences/{sequence['name']}")
        if "format" in sequence:
            paths.append(f"sequences/{sequence['name']}/register")
    for topic in Request("GET", "topics").send()["topics"]:
        path = f"topics/{topic['name']}"
        paths += [f"{path}/messages?oldest=true", f"{path}/consumers"]
        for consumer in Request("GET", f"{path}/consumers").send()["consumers"]:
            paths.append(f"{path}/consumers/{consumer['name']}/messages")
    paths += [f"locks/{lock['name']}" for lock in Request("GET", "locks").send()["locks"]]
    return (Request("GET", path) for path in paths)


def omit(value: Any, fields: set[str]) -> Any:
    if isinstance(value, dict):
        return {name: omit(child, fields) for name, child in value.items() if name not in fields}
    return [omit(item, fields) for item in value] if isinstance(value, list) else value
